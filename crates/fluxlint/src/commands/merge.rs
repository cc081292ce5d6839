//! `fluxlint merge`: combines the JSON reports of `check --shard`.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use engine::Error;
use report::{MergeError, ShardReport};

use crate::cli::MergeArgs;
use crate::job_log::{Syntax, escape};
use crate::{Outcome, output};

/// The maximum size of a report in MiB.
const MAX_SIZE: u64 = 512;

/// Merges the reports, and decides the exit status of the whole run.
pub fn run(args: &MergeArgs, quiet: bool) -> Result<Outcome, Error> {
    let reports = args.files.iter().map(|path| read(path));
    let merged = report::merge(reports.collect::<Result<_, _>>()?).map_err(to_error)?;
    // Each shard has redacted its report.
    output::write_verbatim(
        &escape(&merged.json(), Syntax::Plain),
        args.output.as_deref(),
    )?;
    for line in merged.deferred_findings() {
        output::eprint(line);
    }
    if !quiet {
        output::eprint(&merged.summary());
    } else if let Some(line) = merged.not_checked() {
        output::eprint(&line);
    }
    Ok(match merged.fails(args.fail_on.severity()) {
        true => Outcome::Findings,
        false => Outcome::Clean,
    })
}

fn read(path: &Path) -> Result<ShardReport, Error> {
    let name = path.display().to_string();
    let unreadable = || Error::new(format!("cannot read the report {name}"));
    let mut bytes = Vec::new();
    let size = File::open(path)
        .and_then(|file| file.take((MAX_SIZE << 20) + 1).read_to_end(&mut bytes))
        .map_err(|cause| {
            let help = "pass the file that each shard wrote with --format json --output FILE";
            unreadable().because(cause).help(help)
        })?;
    if size as u64 > MAX_SIZE << 20 {
        let cause = format!("it is larger than {MAX_SIZE} MiB");
        return Err(unreadable().because(cause).help("use more shards"));
    }
    let text = config::decode_text(&bytes).map_err(|cause| unreadable().because(cause))?;
    ShardReport::parse(&name, text.trim_start_matches('\u{feff}')).map_err(to_error)
}

fn to_error(error: MergeError) -> Error {
    let message = Error::new(report::clean(&error.message)).help(error.help);
    (error.cause.iter()).fold(message, |error, cause| error.because(report::clean(cause)))
}
