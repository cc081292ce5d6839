//! Finds the flags and feature gates in a controller's source, which `gofmt` has formatted.
//!
//! A declaration that is not understood is an error, because a missing flag would be reported to
//! users as unknown.

use std::collections::BTreeSet;

use super::modules::{Module, Modules, ORGANISATION};

/// A flag or a feature gate.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Setting {
    /// The name, which for a flag starts with `--`.
    pub name: String,
    /// The type of a flag as pflag names it, `gate` or `retired`.
    pub kind: String,
}

struct Reader<'a> {
    modules: &'a mut Modules,
    go_mod: String,
    found: BTreeSet<Setting>,
}

/// Returns the flags and feature gates of a version of a controller.
pub fn settings(modules: &mut Modules, controller: &Module) -> Result<BTreeSet<Setting>, String> {
    let main = modules
        .read(controller, "cmd", "main.go")
        .or_else(|_| modules.read(controller, "", "main.go"))?
        .replace("flag.CommandLine.", "flag.");
    let features = if main.contains("SupportedFeatures(") {
        Some(modules.read(controller, "internal/features", ".go")?)
    } else {
        None
    };

    let mut reader = Reader {
        go_mod: modules.read(controller, "", "go.mod")?,
        modules,
        found: BTreeSet::new(),
    };
    reader.add_flags(&main, &main, "\tflag.")?;
    for call in main.lines().filter(|it| it.contains("flag.CommandLine")) {
        reader.add_bound_flags(&main, call.trim())?;
    }
    if let Some(features) = features {
        reader.add_gates(&features)?;
    }
    Ok(reader.found)
}

impl Reader<'_> {
    /// Adds the flags that `code`, a part of `package`, declares with calls after `receiver`.
    fn add_flags(&mut self, package: &str, code: &str, receiver: &str) -> Result<(), String> {
        for call in code.split(receiver).skip(1) {
            let (method, arguments) = call.split_once('(').unwrap_or_default();
            let kind = match method.strip_suffix("Var") {
                Some("") if arguments.starts_with("cliflag.NewMapStringBool") => "MapStringBool",
                Some(kind) if !kind.is_empty() => kind,
                _ if method == "Parse" => continue,
                _ => return Err(format!("unknown kind of flag `{method}`")),
            };

            let name = self.string(package, arguments.split(',').nth(1).unwrap_or_default())?;
            self.found.insert(Setting {
                name: format!("--{name}"),
                kind: kind[..1].to_lowercase() + &kind[1..],
            });
        }
        Ok(())
    }

    /// Adds the flags of a call such as `logOptions.BindFlags(flag.CommandLine)`.
    fn add_bound_flags(&mut self, main: &str, call: &str) -> Result<(), String> {
        let declared_type = call.split_once(".BindFlags").and_then(|(variable, _)| {
            let mut declarations = main.lines().filter_map(|line| after_word(line, variable));
            declarations.next()?.split_once('.')
        });
        let (alias, name) = declared_type.ok_or(format!("cannot follow `{call}`"))?;
        let package = self.import(main, alias)?;

        let before = self.found.len();
        for body in blocks(&package, &format!("*{name}) BindFlags")) {
            self.add_flags(&package, body, "\tfs.")?;
        }
        if self.found.len() == before {
            return Err(format!("found no flags for `{call}`"));
        }
        Ok(())
    }

    fn add_gates(&mut self, package: &str) -> Result<(), String> {
        if !package.contains("var features = map[string]bool{") {
            return Err("found no feature gates".to_owned());
        }
        for (variable, kind) in [("features", "gate"), ("retiredFeatures", "retired")] {
            let start = format!("var {variable} = map[");
            for line in blocks(package, &start).flat_map(str::lines) {
                if let Some((key, _)) = line.split_once(':') {
                    self.add_gate(package, key, kind)?;
                }
            }
        }

        // A library can add gates of its own to the map.
        for line in package.lines() {
            let Some(function) = line.trim().strip_suffix("(features)") else {
                continue;
            };
            let (alias, function) = function.split_once('.').unwrap_or_default();
            let library = self.import(package, alias)?;
            for body in blocks(&library, &format!("func {function}(")) {
                for assignment in body.split("\tfeatures[").skip(1) {
                    let (key, _) = assignment.split_once(']').unwrap_or_default();
                    self.add_gate(&library, key, "gate")?;
                }
            }
        }
        Ok(())
    }

    fn add_gate(&mut self, package: &str, key: &str, kind: &str) -> Result<(), String> {
        let name = self.string(package, key)?;
        let kind = kind.to_owned();
        self.found.insert(Setting { name, kind });
        Ok(())
    }

    /// Evaluates a string literal or the name of a constant.
    fn string(&mut self, package: &str, expression: &str) -> Result<String, String> {
        let expression = expression.trim();
        if let ["", literal, ""] = expression.split('"').collect::<Vec<_>>()[..] {
            return Ok(literal.to_owned());
        }
        if let Some((alias, name)) = expression.split_once('.') {
            let imported = self.import(package, alias)?;
            return self.string(&imported, name);
        }

        let value = package.lines().find_map(|line| {
            let line = after_word(line, "const").unwrap_or(line);
            after_word(line, expression)?.strip_prefix('=')
        });
        let value = value.ok_or(format!("cannot evaluate `{expression}`"))?;
        self.string(package, value)
    }

    /// Reads the package that another imports as `alias`, in the version that `go.mod` requires.
    fn import(&mut self, package: &str, alias: &str) -> Result<String, String> {
        let path = package.lines().find_map(|line| {
            let line = after_word(line, "import").unwrap_or(line);
            let (name, path) = line.strip_suffix('"')?.split_once('"')?;
            let name = match name.trim() {
                "" => path.rsplit('/').next()?,
                name => name,
            };
            (name == alias).then_some(path)
        });
        let path = path.ok_or(format!("found no import of `{alias}`"))?;

        let candidates = self.go_mod.lines().filter_map(|line| {
            let mut words = line.split_whitespace();
            let name = words.next()?;
            let directory = std::path::Path::new(path).strip_prefix(name).ok()?;
            let module = Module {
                name: name.strip_prefix(ORGANISATION)?.to_owned(),
                version: words.next()?.to_owned(),
            };
            Some((module, directory.to_str()?))
        });
        let (module, directory) = candidates
            .min_by_key(|(_, directory)| directory.len())
            .ok_or(format!("go.mod has no module for {path}"))?;
        self.modules.read(&module, directory, ".go")
    }
}

/// Returns the rest of a line whose first word is `word`.
fn after_word<'a>(line: &'a str, word: &str) -> Option<&'a str> {
    let (first, rest) = line.trim().split_once(' ')?;
    (first == word).then_some(rest.trim())
}

/// Iterates over the top-level declarations that contain `start`, from there to their end.
fn blocks<'a>(package: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    let rests = package.split(start).skip(1);
    rests.filter_map(|rest| rest.split("\n}").next())
}
