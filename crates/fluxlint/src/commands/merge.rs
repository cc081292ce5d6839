//! `fluxlint merge`: combines the JSON reports of `check --shard` or `review --shard`.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use engine::Error;
use report::{MergeError, MergedReport, ShardReport, TextOptions};

use crate::cli::{MergeArgs, ReportFormat, ReviewFormat};
use crate::commands::content::Content;
use crate::commands::review::{Output, publish};
use crate::job_log::{Syntax, escape};
use crate::{Outcome, output};

/// The maximum size of a report in MiB.
const MAX_SIZE: u64 = 512;

/// Merges the reports, and decides the exit status of the whole run.
pub fn run(args: &MergeArgs, quiet: bool) -> Result<Outcome, Error> {
    let texts = args.files.iter().map(|path| read(path));
    let mut texts = texts.peekable();
    if matches!(texts.peek(), Some(Ok(text)) if review::internal::is_review(text)) {
        return merge_reviews(args, texts, quiet);
    }

    let reports = args
        .files
        .iter()
        .zip(texts)
        .map(|(path, text)| parse(path, &text?));
    let merged = report::merge(reports.collect::<Result<_, _>>()?).map_err(to_error)?;
    write(&merged, args, quiet)?;
    if !matches!((args.format, &args.output), (ReportFormat::Text, None)) {
        print_summary(&merged, quiet);
    }

    Ok(if merged.fails(args.fail_on.severity()) {
        Outcome::Findings
    } else {
        Outcome::Clean
    })
}

fn merge_reviews(
    args: &MergeArgs,
    texts: impl Iterator<Item = Result<String, Error>>,
    quiet: bool,
) -> Result<Outcome, Error> {
    let files = args
        .files
        .iter()
        .zip(texts)
        .map(|(path, text)| Ok((path.display().to_string(), text?)));
    let files = files.collect::<Result<Vec<_>, Error>>()?;
    let merged = review::internal::merge(&files, args.fail_on.severity(), args.allow_unproven)?;

    let additional = args
        .reports
        .iter()
        .map(|(format, file)| (*format, Some(file.as_path())));
    let outputs = additional.chain([(args.format, args.output.as_deref())]);
    let outputs = outputs.map(|(format, file)| {
        let format = match format {
            ReportFormat::Text => ReviewFormat::Text,
            ReportFormat::Json => ReviewFormat::Json,
            ReportFormat::Sarif => ReviewFormat::Sarif,
            ReportFormat::Gitlab => ReviewFormat::Gitlab,
            ReportFormat::Github => ReviewFormat::Github,
            ReportFormat::Markdown => ReviewFormat::Markdown,
            ReportFormat::Html => ReviewFormat::Html,
            ReportFormat::Junit => ReviewFormat::Junit,
        };
        Output { format, file }
    });

    let options = TextOptions {
        verbose: args.verbose,
        quiet,
        ..TextOptions::default()
    };
    publish(&merged, &Vec::from_iter(outputs), options)
}

/// Writes all requested reports, or none if one of them cannot be rendered.
fn write(merged: &MergedReport, args: &MergeArgs, quiet: bool) -> Result<(), Error> {
    let additional = args
        .reports
        .iter()
        .map(|(format, file)| (*format, Some(file.as_path())));
    let outputs = additional.chain([(args.format, args.output.as_deref())]);

    let is_json = |(format, _)| matches!(format, ReportFormat::Json);
    let restored = (!outputs.clone().all(is_json)).then(|| report::internal::restore(merged));
    let restored = restored.transpose().map_err(to_error)?;
    for (format, file) in outputs {
        match (&restored, format) {
            // Each shard has redacted its report.
            (None, _) | (_, ReportFormat::Json) => {
                output::write_verbatim(&escape(&merged.json(), Syntax::Plain), file)?;
            }
            (Some(restored), _) => Content {
                report: &restored.report,
                view: restored.view(args.verbose),
                paths: &|file| restored.git_path(file),
                threshold: args.fail_on.severity(),
                fails: merged.fails(args.fail_on.severity()),
                shard: None,
                quiet,
            }
            .write(format, file)?,
        }
    }

    Ok(())
}

/// Prints the findings that no shard has printed, and the totals, to standard error.
fn print_summary(merged: &MergedReport, quiet: bool) {
    for line in merged.deferred_findings() {
        output::eprint(line);
    }
    if !quiet {
        output::eprint(&merged.summary());
    } else if let Some(line) = merged.not_checked() {
        output::eprint(&line);
    }
}

/// Returns the decoded content of a report.
fn read(path: &Path) -> Result<String, Error> {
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
    Ok(text.trim_start_matches('\u{feff}').into())
}

fn parse(path: &Path, text: &str) -> Result<ShardReport, Error> {
    ShardReport::parse(&path.display().to_string(), text).map_err(to_error)
}

fn to_error(error: MergeError) -> Error {
    let message = Error::new(report::clean(&error.message)).help(error.help);
    error
        .cause
        .iter()
        .fold(message, |error, cause| error.because(report::clean(cause)))
}
