//! The baseline file of `fluxlint check`.

use std::fs::File;
use std::io::ErrorKind;
use std::path::Path;

use baseline::{Baseline, Stale};
use engine::{Analysis, Error};
use lint::{Notice, Selection};

use crate::cli::BaselineArgs;
use crate::output::{self, count};

/// The maximum number of stale entries that a notice lists.
const MAX_LISTED: usize = 3;

/// Records the findings, keeping the entries of entrypoints that were not analysed.
pub fn write(path: &Path, analysis: &Analysis) -> Result<(), Error> {
    let _lock = lock(path);
    let previous = path.exists().then(|| read(path)).transpose()?;
    let baseline = analysis.record_shard_baseline(previous.as_ref());
    output::write_verbatim(&baseline.text(), Some(path))?;
    let findings = count(baseline.len(), "finding", "findings");
    output::write(
        &format!("recorded {findings} in {}\n", path.display()),
        None,
    )
}

/// Suppresses the recorded findings. Stale entries are removed from the file with
/// `--update-baseline`, and are otherwise returned as a notice.
pub fn apply(
    args: &BaselineArgs,
    analysis: &mut Analysis,
    rules: &Selection,
) -> Result<Option<Notice>, Error> {
    let Some(path) = &args.baseline else {
        return Ok(None);
    };
    let _lock = args.update_baseline.then(|| lock(path));
    let stale = analysis.apply_shard_baseline(&read(path)?, rules);
    match (stale.gone, args.update_baseline) {
        (0, _) => Ok(None),
        (_, true) => output::write_verbatim(&stale.rest.text(), Some(path)).map(|()| None),
        (_, false) => Ok(Some(stale_notice(path, &stale))),
    }
}

/// Keeps concurrent shards from overwriting each other's entries, where the file system has
/// locks. The file itself is replaced, so the lock is on its directory.
fn lock(path: &Path) -> Option<File> {
    let path = path
        .canonicalize()
        .or_else(|_| std::path::absolute(path))
        .ok()?;
    let directory = File::open(path.parent()?).ok()?;
    directory.lock().ok().map(|()| directory)
}

fn stale_notice(path: &Path, stale: &Stale) -> Notice {
    let (listed, rest) = stale.names.split_at(stale.names.len().min(MAX_LISTED));
    let more = match rest.len() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    let message = format!(
        "{} recorded in {} and no longer found ({}{more}); --update-baseline removes stale entries",
        count(stale.gone, "finding is", "findings are"),
        path.display(),
        listed.join(", ")
    );
    Notice {
        message: message.into(),
        span: None,
    }
}

fn read(path: &Path) -> Result<Baseline, Error> {
    let name = path.display();
    let bytes = std::fs::read(path).map_err(|cause| {
        let error = Error::new(format!("cannot read the baseline {name}")).because(&cause);
        match cause.kind() {
            ErrorKind::NotFound => error.help(format!(
                "record the current findings: fluxlint check --baseline {name} --write-baseline"
            )),
            _ => error,
        }
    })?;
    let text = config::decode_text(&bytes)
        .map_err(|cause| Error::new(format!("cannot read the baseline {name}")).because(cause))?;
    Baseline::parse(&text).map_err(|cause| {
        Error::new(format!("{name} is not a valid baseline"))
            .because(cause)
            .help("remove the file, then create it again with --write-baseline")
    })
}
