//! Reads the files of `--observed` and `--cluster-state`.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use engine::{Error, Observations, Snapshot};

/// Just above the parser's size limit, so that it rejects a truncated file.
const READ_LIMIT: u64 = 129 << 20;

/// Reads the files; `-` is standard input.
pub fn read(
    snapshot: &Snapshot,
    durations: &[PathBuf],
    cluster_state: Option<&Path>,
) -> Result<Observations, Error> {
    let mut observations = Observations::default();
    if let Some(path) = cluster_state {
        let (name, content) = read_file(path, "the cluster's state")?;
        observations.read_cluster_state(snapshot, &name, &content)?;
    }
    for path in durations {
        let (name, content) = read_file(path, "durations")?;
        observations.read_durations(snapshot, &name, &content)?;
    }
    Ok(observations)
}

/// Returns the display name and the content of a file.
fn read_file(path: &Path, subject: &str) -> Result<(String, Vec<u8>), Error> {
    let mut content = Vec::new();
    let (name, result) = if path == Path::new("-") {
        let result = std::io::stdin().take(READ_LIMIT).read_to_end(&mut content);
        ("standard input".to_owned(), result)
    } else {
        let result =
            File::open(path).and_then(|file| file.take(READ_LIMIT).read_to_end(&mut content));
        (path.display().to_string(), result)
    };
    result
        .map_err(|error| Error::new(format!("cannot read {subject} from {name}")).because(error))?;
    Ok((name, content))
}
