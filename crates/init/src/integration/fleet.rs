//! The fleet that the job of a tenant's or a chart's repository checks out.

/// The location of a fleet on the server that runs the job.
#[derive(Clone, Debug)]
pub struct Fleet {
    /// The path of its Git repository, such as `OWNER/REPO`.
    pub repository: String,
    /// The Flux repository, relative to the root of that Git repository.
    pub directory: String,
    /// The values of `--fleet-source`.
    pub sources: Vec<String>,
}

impl Fleet {
    /// Whether all values can be committed, and need no quoting in YAML or in a script.
    pub(super) fn is_plain(&self) -> bool {
        // Without `@`, a URL has no password.
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=".contains(c);
        let mut values = self
            .sources
            .iter()
            .chain([&self.repository, &self.directory]);
        values.all(|it| it.chars().all(is_plain) && !it.ends_with(':'))
    }

    /// Returns the value of `--fleet` for a clone in the directory `clone`.
    pub(super) fn path_in(&self, clone: &str) -> String {
        format!("{clone}/{}", self.directory)
            .trim_end_matches('/')
            .into()
    }

    /// Returns the `--fleet-source` flags, each after a space.
    pub(super) fn flags(&self) -> String {
        String::from_iter(self.sources.iter().flat_map(|it| [" --fleet-source=", it]))
    }
}
