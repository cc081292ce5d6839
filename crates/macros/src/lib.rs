//! Splits the format string of `lint`'s `message!` at compile time, which `macro_rules!` cannot do.
//!
//! This crate has no API of its own. The tests are with `message!`.

use proc_macro::{Delimiter, Group, Ident, Literal, Punct, Spacing, Span, TokenStream, TokenTree};

/// Turns `(receiver) "format string" (argument)…` into one method call per part of the string.
///
/// ```text
/// message_parts!((start) "chart `{name}` needs {} first" (object))
///
/// (start)
///     .prose(format_args!("chart "))
///     .quote(format_args!("{name}"))
///     .prose(format_args!(" needs "))
///     .phrase((object).to_message())
///     .prose(format_args!(" first"))
/// ```
#[doc(hidden)]
#[proc_macro]
pub fn message_parts(input: TokenStream) -> TokenStream {
    expand(input).unwrap_or_else(|error| {
        let error = TokenTree::from(Literal::string(error));
        call_macro("compile_error", error.into())
    })
}

type Result<T> = std::result::Result<T, &'static str>;

fn expand(input: TokenStream) -> Result<TokenStream> {
    let mut arguments = input.into_iter();
    let receiver = arguments.next().ok_or("expected a receiver")?;
    let template = arguments.next().ok_or("expected a format string")?;

    // Escapes stay as they are written, because each part becomes a literal again.
    let source = template.to_string();
    let text = source
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
        .ok_or("expected a plain string literal")?;
    if text.matches('`').count() % 2 == 1 {
        return Err("a backtick has no partner");
    }

    let mut chain = Chain {
        calls: receiver.into(),
        arguments,
        span: template.span(),
    };
    for (index, part) in text.split('`').enumerate() {
        if index % 2 == 1 {
            chain.add_formatted("quote", part)?;
        } else {
            chain.add_unquoted(part)?;
        }
    }

    if chain.arguments.next().is_some() {
        return Err("more arguments than placeholders");
    }
    Ok(chain.calls)
}

/// A chain of method calls under construction.
struct Chain {
    calls: TokenStream,
    /// The positional arguments that no placeholder has used yet.
    arguments: proc_macro::token_stream::IntoIter,
    /// The span of the format string, with which `{name}` finds the caller's variable.
    span: Span,
}

impl Chain {
    /// Adds the text between two quotations. Its arguments may have parts of their own.
    fn add_unquoted(&mut self, mut text: &str) -> Result<()> {
        while let Some((before, placeholder, after)) = split_at_placeholder(text) {
            self.add_formatted("prose", before)?;

            let mut value = if placeholder.is_empty() {
                self.next_argument()?.into()
            } else if placeholder.contains(':') {
                self.format_args(&format!("{{{placeholder}}}"))?
            } else {
                TokenTree::from(Ident::new(placeholder, self.span)).into()
            };
            value.extend(call_method("to_message", TokenStream::new()));
            self.calls.extend(call_method("phrase", value));
            text = after;
        }
        self.add_formatted("prose", text)
    }

    fn add_formatted(&mut self, method: &str, text: &str) -> Result<()> {
        let formatted = self.format_args(text)?;
        self.calls.extend(call_method(method, formatted));
        Ok(())
    }

    /// Returns `format_args!` for a part of the format string, with the arguments that it uses.
    fn format_args(&mut self, mut text: &str) -> Result<TokenStream> {
        let literal = format!("\"{text}\"").parse::<Literal>();
        let mut literal = literal.map_err(|_| "unsupported escape")?;
        literal.set_span(self.span);

        let mut input = TokenStream::from(TokenTree::from(literal));
        while let Some((_, placeholder, after)) = split_at_placeholder(text) {
            if placeholder.is_empty() || placeholder.starts_with(':') {
                input.extend([punctuation(','), self.next_argument()?]);
            }
            text = after;
        }
        Ok(call_macro("format_args", input))
    }

    fn next_argument(&mut self) -> Result<TokenTree> {
        let argument = self.arguments.next();
        argument.ok_or("more placeholders than arguments")
    }
}

/// Returns the text before, inside and after the first `{…}`. `{{` is an escaped brace.
fn split_at_placeholder(text: &str) -> Option<(&str, &str, &str)> {
    let start = text.replace("{{", "  ").find('{')?;
    let (placeholder, after) = text[start + 1..].split_once('}')?;
    Some((&text[..start], placeholder, after))
}

/// Returns `.name(input)`.
fn call_method(name: &str, input: TokenStream) -> TokenStream {
    TokenStream::from_iter([punctuation('.'), identifier(name), parenthesised(input)])
}

/// Returns `name!(input)`.
fn call_macro(name: &str, input: TokenStream) -> TokenStream {
    TokenStream::from_iter([identifier(name), punctuation('!'), parenthesised(input)])
}

fn identifier(name: &str) -> TokenTree {
    Ident::new(name, Span::call_site()).into()
}

fn punctuation(character: char) -> TokenTree {
    Punct::new(character, Spacing::Alone).into()
}

fn parenthesised(input: TokenStream) -> TokenTree {
    Group::new(Delimiter::Parenthesis, input).into()
}
