//! Finds the fields that a template reads, without executing it.

use std::collections::BTreeMap;

use crate::Error;
use crate::parse::ast::{Ast, Id, Kind, Name, ROOT};
use crate::parse::{Settings, parse};

/// The length in bytes up to which the path of dot or of a variable is followed.
const MAX_PATH: usize = 256;

/// The path of a value in the template's argument, if it is known.
type Origin = Option<String>;

/// Parses a template that may call any function, and returns the paths such as `.A.B` that it
/// reads from its argument. `*` is an item of a `range`. Definitions and calls are not followed.
pub fn inputs(source: &str) -> Result<Vec<String>, Error> {
    let settings = Settings {
        functions: None,
        left: b"{{",
        right: b"}}",
    };
    let (ast, templates) = parse("", source.as_bytes().into(), &settings)?;
    let mut variables = Variables {
        ast: &ast,
        origins: BTreeMap::from([(ROOT, Some(String::new()))]),
    };

    // Each pending node has the origin of its dot. They are visited in the order of the source.
    let children = |list, dot: Origin| {
        ast.list(list)
            .iter()
            .rev()
            .map(move |id| (*id, dot.clone()))
    };
    let main = templates.iter().filter(|it| it.name.is_empty());
    let mut pending = Vec::from_iter(main.flat_map(|it| children(it.list, Some(String::new()))));
    let mut found = Vec::new();
    while let Some((id, dot)) = pending.pop() {
        match &ast.node(id).kind {
            Kind::Field(fields) | Kind::Variable { fields, .. } if !fields.is_empty() => {
                found.extend(variables.origin(id, &dot));
            }
            Kind::Action(pipe) => {
                variables.bind(*pipe, &dot, "");
                pending.push((*pipe, dot));
            }
            Kind::Chain { base: inner, .. }
            | Kind::Template {
                pipe: Some(inner), ..
            } => {
                pending.push((*inner, dot));
            }
            Kind::Pipe { commands: list, .. } | Kind::Command(list) => {
                pending.extend(children(*list, dot));
            }
            kind @ (Kind::If(branch) | Kind::With(branch) | Kind::Range(branch)) => {
                let suffix = if matches!(kind, Kind::Range(_)) {
                    ".*"
                } else {
                    ""
                };
                let value = variables.bind(branch.pipe, &dot, suffix);
                let inner = if matches!(kind, Kind::If(_)) {
                    dot.clone()
                } else {
                    value
                };

                pending.extend(children(branch.otherwise.unwrap_or_default(), dot.clone()));
                pending.extend(children(branch.list, inner));
                pending.push((branch.pipe, dot));
            }
            _ => {}
        }
    }

    Ok(found)
}

/// The origins of a template's variables.
struct Variables<'a> {
    ast: &'a Ast,
    origins: BTreeMap<u32, Origin>,
}

impl Variables<'_> {
    /// Returns the origin of an operand, or of a pipeline that consists of one.
    fn origin(&self, mut id: Id, dot: &Origin) -> Origin {
        while let Kind::Pipe { commands: list, .. } | Kind::Command(list) = &self.ast.node(id).kind
        {
            let [only] = self.ast.list(*list) else {
                return None;
            };
            id = *only;
        }

        match &self.ast.node(id).kind {
            Kind::Dot => dot.clone(),
            Kind::Field(fields) => append(dot, fields),
            Kind::Variable { name, fields } => append(self.origins.get(name)?, fields),
            _ => None,
        }
    }

    /// Records the variables that a pipeline sets, and returns its origin followed by `suffix`.
    fn bind(&mut self, pipe: Id, dot: &Origin, suffix: &str) -> Origin {
        let origin = self.origin(pipe, dot).filter(|it| it.len() <= MAX_PATH);
        let origin = origin.map(|path| path + suffix);
        let Kind::Pipe { declared, .. } = self.ast.node(pipe).kind else {
            return origin;
        };

        // Of two variables, only the last gets the item. The first gets its key.
        let mut item = origin.clone();
        for id in self.ast.list(declared).iter().rev() {
            let value = item.take();
            if let Kind::Variable { name, .. } = self.ast.node(*id).kind {
                // Scopes are not tracked, so a name with two meanings has no known origin.
                let is_ambiguous = self.origins.get(&name).is_some_and(|old| *old != value);
                self.origins
                    .insert(name, if is_ambiguous { None } else { value });
            }
        }
        origin
    }
}

fn append(base: &Origin, fields: &[Name]) -> Origin {
    let mut path = base.clone()?;
    for field in fields {
        path.push('.');
        path.push_str(&String::from_utf8_lossy(field));
    }
    Some(path)
}
