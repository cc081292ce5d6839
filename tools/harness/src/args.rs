//! Arguments of a command.

/// The arguments after the command name. Each accessor consumes what it matches.
pub struct Args(Vec<String>);

impl Args {
    /// Wraps a list of arguments.
    pub fn new(args: impl IntoIterator<Item = String>) -> Self {
        Args(args.into_iter().collect())
    }

    /// Consumes a flag and returns whether it was present.
    pub fn flag(&mut self, name: &str) -> bool {
        let before = self.0.len();
        self.0.retain(|arg| arg != name);
        self.0.len() != before
    }

    /// Consumes an option and returns its value.
    pub fn value(&mut self, name: &str) -> Result<Option<String>, String> {
        let Some(at) = self.0.iter().position(|arg| arg == name) else {
            return Ok(None);
        };
        self.0.remove(at);
        if at < self.0.len() {
            Ok(Some(self.0.remove(at)))
        } else {
            Err(format!("{name} needs a value"))
        }
    }

    /// Consumes the first argument if it is one of `words`.
    pub fn word(&mut self, words: &[&str]) -> Option<String> {
        let first = self.0.first()?;
        words.contains(&first.as_str()).then(|| self.0.remove(0))
    }

    /// Consumes an option and parses its value as a number.
    pub fn number(&mut self, name: &str) -> Result<Option<u64>, String> {
        let parse = |value: String| {
            value
                .parse()
                .map_err(|_| format!("{name} needs a number, not {value:?}"))
        };
        self.value(name)?.map(parse).transpose()
    }

    /// Returns the remaining arguments. Fails if any is a flag.
    pub fn rest(self) -> Result<Vec<String>, String> {
        match self.0.iter().find(|arg| arg.starts_with('-')) {
            Some(unknown) => Err(format!("unknown flag {unknown}")),
            None => Ok(self.0),
        }
    }

    /// Returns the remaining arguments, including flags meant for another program.
    pub fn foreign(self) -> Vec<String> {
        self.0
    }

    /// Fails if any argument remains.
    pub fn done(self) -> Result<(), String> {
        match self.rest()?.first() {
            Some(extra) => Err(format!("unexpected argument {extra:?}")),
            None => Ok(()),
        }
    }
}
