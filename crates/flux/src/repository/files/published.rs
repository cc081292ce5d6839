//! Finds the commands that publish files of the repository as an OCI artifact or in a bucket.

use ecow::EcoString;
use rayon::prelude::*;
use vfs::{Kind, Tree};

use super::Address;
use crate::heuristics::script;
use crate::heuristics::words::UPLOAD_COMMANDS;

/// Size in bytes above which a file is not searched.
const MAX_FILE_SIZE: usize = 1 << 20;

/// The character that replaces a variable.
const ANY: char = '*';

/// A command that publishes a directory.
#[derive(Debug, PartialEq, Eq)]
pub struct Publication {
    /// The script, workflow or task file that has it.
    pub file: EcoString,
    /// The published directory, unless a variable or the working directory determines it.
    pub directory: Option<EcoString>,
    /// The destination without scheme and tag, with [`ANY`] for each variable.
    destination: String,
    is_bucket: bool,
}

impl Publication {
    /// Whether this may be the artifact of a source.
    pub fn may_provide(&self, kind: &str, source: &Address) -> bool {
        match kind {
            "OCIRepository" if !self.is_bucket => {
                let url = source.url.trim_start_matches("oci://");
                matches(&self.destination, &url.to_lowercase())
            }
            "Bucket" if self.is_bucket => {
                let name = source.url.rsplit('/').next().unwrap_or_default();
                let mut parts = self.destination.split('/');
                parts.any(|part| matches(part, name))
            }
            _ => false,
        }
    }

    /// Whether the name of the artifact is written out, so that it matches few sources.
    pub fn is_specific(&self) -> bool {
        let name = self.destination.rsplit('/').next().unwrap_or_default();
        !name.contains(ANY)
    }
}

fn matches(pattern: &str, text: &str) -> bool {
    let Some((prefix, pattern)) = pattern.split_once(ANY) else {
        return pattern == text;
    };
    let (middle, suffix) = pattern.rsplit_once(ANY).unwrap_or(("", pattern));
    let rest = text.strip_prefix(prefix);
    let rest = rest.and_then(|rest| rest.strip_suffix(suffix));
    let after = |rest, part| str::split_once(rest, part).map(|(_, after)| after);
    rest.is_some_and(|rest| middle.split(ANY).try_fold(rest, after).is_some())
}

/// Searches the scripts of a repository. They are never executed.
pub fn publications(tree: &Tree) -> Vec<Publication> {
    let mut scripts = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = tree.walk("", &mut |path, kind| {
        if kind == Kind::File && script::may_hold_commands(path) {
            scripts.push(EcoString::from(path));
        }
        true
    });

    let found = scripts.par_iter().filter_map(|path| {
        let bytes = tree
            .read(path)
            .ok()
            .filter(|it| it.len() <= MAX_FILE_SIZE)?;
        Some(in_text(path, str::from_utf8(&bytes).ok()?))
    });
    found.flatten_iter().collect()
}

fn in_text(file: &str, text: &str) -> Vec<Publication> {
    if !UPLOAD_COMMANDS.matches(text) {
        return Vec::new();
    }

    let lines: Vec<&str> = text.lines().collect();
    let mut found = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let Some(name) = UPLOAD_COMMANDS
            .words
            .iter()
            .find(|command| line.contains(*command))
        else {
            continue;
        };
        let rest = &lines[index..];
        let command = without_variables(&rest[..script::command_length(rest)].join(" "));
        let arguments = command.split_once(name).map_or("", |(_, after)| after);
        found.extend(parse(file, name, arguments));
    }

    found
}

fn parse(file: &str, command: &str, arguments: &str) -> Option<Publication> {
    let words = arguments.split(|c: char| c.is_whitespace() || "=\"'\\".contains(c));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let mut operands = words.iter().filter(|word| !word.starts_with('-'));
    let is_bucket = !command.contains("push");
    let (directory, destination) = if is_bucket {
        (operands.next(), operands.next()?)
    } else {
        let flag = words.iter().position(|it| ["--path", "-f"].contains(it));
        let url = words.iter().find(|word| word.starts_with("oci://"));
        (
            flag.and_then(|at| words.get(at + 1)),
            url.or(operands.next())?,
        )
    };
    let address = destination.rsplit("://").next()?.trim_end_matches('/');

    // A colon before the last slash introduces a port.
    let name = address.rfind('/').map_or(0, |at| at + 1);
    let end = address[name..]
        .find(':')
        .map_or(address.len(), |at| name + at);
    Some(Publication {
        file: file.into(),
        directory: directory
            .filter(|path| !path.contains(ANY))
            .and_then(|path| vfs::normalize(path).ok()),
        destination: address[..end].to_lowercase(),
        is_bucket,
    })
}

/// Replaces `$NAME`, `${NAME}`, `$(NAME)`, `${{ name }}` and `{{ name }}` with [`ANY`].
fn without_variables(text: &str) -> String {
    let mut result = String::with_capacity(text.len());
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        if character != '$' && character != '{' {
            result.push(character);
            continue;
        }

        result.push(ANY);
        let mut depth = usize::from(character == '{');
        depth += usize::from(characters.next_if(|c| "{(".contains(*c)).is_some());

        if depth == 0 {
            while characters
                .next_if(|c| c.is_alphanumeric() || *c == '_')
                .is_some()
            {}
        }

        while depth > 0 {
            match characters.next() {
                Some('{' | '(') => depth += 1,
                Some('}' | ')') | None => depth -= 1,
                Some(_) => {}
            }
        }
    }

    result
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(url: &str) -> Address {
        Address {
            url: url.into(),
            reference: "latest".into(),
            directory: None,
            is_overridden: false,
        }
    }

    #[test]
    fn recognises_commands_as_scripts_write_them() {
        let artifact = ("OCIRepository", "oci://example.org:5000/shop/apps");
        for (text, (kind, url), directory, is_specific) in [
            (
                "\tflux push artifact oci://example.org:5000/shop/apps:latest --path ./apps",
                artifact,
                Some("apps"),
                true,
            ),
            (
                "run: |\n  flux push artifact \\\n    oci://${{ env.HOST }}/$OWNER/apps:$(git rev-parse HEAD) \\\n    --path=\"./\"",
                artifact,
                Some(""),
                true,
            ),
            (
                "flux push artifact {{.URL}}:{{.TAG}} --path={{.DIR}}",
                artifact,
                None,
                false,
            ),
            (
                "aws s3 sync --delete deploy/ s3://manifests/",
                ("Bucket", "s3.example.org/manifests"),
                Some("deploy"),
                true,
            ),
        ] {
            let found = in_text("Makefile", text);
            let [one] = &found[..] else {
                panic!("{text}: {found:?}");
            };
            assert!(one.may_provide(kind, &address(url)), "{one:?}");
            assert_eq!(one.directory.as_deref(), directory, "{text}");
            assert_eq!(one.is_specific(), is_specific, "{text}");
            let other = address("oci://example.org/other/crds");
            assert_eq!(one.may_provide("OCIRepository", &other), !is_specific);
        }
    }
}
