//! Finds the components that forward rules in a configuration of Grafana Alloy.

use catalog::internal::Syntax;
use yaml::Node;

use super::lexer::{Kind, Token, tokenize};

/// Returns a label selector for each block of a component. It has only the literal `match_labels`
/// of the block's `rule_selector`, so it may select too much.
pub(super) fn rule_selectors(config: &str, component: &str) -> Vec<Node> {
    let mut blocks: Vec<String> = Vec::new();
    let mut depth = 0;
    for line in config.lines() {
        if line.trim_start().starts_with(component) {
            blocks.push(String::new());
        } else if depth == 0 {
            continue;
        }

        depth = (depth + line.matches('{').count()).saturating_sub(line.matches('}').count());
        if let Some(block) = blocks.last_mut() {
            block.extend([line, "\n"]);
        }
    }

    blocks.iter().map(|block| selector(block)).collect()
}

fn selector(block: &str) -> Node {
    // Alloy has the strings and comments of LogQL.
    let tokens = tokenize(Syntax::LogQl, block).unwrap_or_default();
    let pairs = body(body(&tokens, "rule_selector"), "match_labels");

    let mut labels = Node::map::<&str>([]);
    for pair in pairs.split(|token| token.is(",")) {
        if let [key, _, value] = pair
            && value.kind == Kind::String
        {
            labels.insert(
                key.text.trim_matches('"'),
                Node::string(value.text.trim_matches(['"', '`'])),
            );
        }
    }
    Node::map([("matchLabels", labels)])
}

/// Returns the tokens in the braces that follow a name.
fn body<'a, 't>(tokens: &'a [Token<'t>], name: &str) -> &'a [Token<'t>] {
    let mut open = Vec::new();
    for (at, token) in tokens
        .iter()
        .enumerate()
        .skip_while(|(_, token)| !token.is(name))
    {
        if token.is("{") {
            open.push(at);
        } else if token.is("}")
            && let Some(start) = open.pop()
            && open.is_empty()
        {
            return &tokens[start + 1..at];
        }
    }
    &[]
}
