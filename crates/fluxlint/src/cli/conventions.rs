//! The behaviour that the flags of all commands share.

use std::ffi::OsStr;
use std::path::Path;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, CommandFactory, FromArgMatches};

use super::{Cli, Command, help};
use crate::output;

/// The ID of `--entrypoint` in the commands that also take entrypoints as arguments.
const ENTRYPOINT: &str = "entrypoint_flag";

/// The formats that fit each extension. The first one that a command has is suggested.
const EXTENSIONS: [(&str, &[&str]); 10] = [
    ("json", &["json", "sarif", "gitlab"]),
    ("sarif", &["sarif"]),
    ("xml", &["junit"]),
    ("md", &["markdown", "mermaid"]),
    ("html", &["html"]),
    ("svg", &["svg"]),
    ("dot", &["dot"]),
    ("mmd", &["mermaid"]),
    ("yaml", &["yaml"]),
    ("yml", &["yaml"]),
];

const DRAWINGS: [&str; 3] = ["svg", "dot", "mermaid"];

/// Returns the definition of the command line.
pub fn definition() -> clap::Command {
    help::arrange(Cli::command().mut_subcommands(with_entrypoint_flag))
}

/// Parses the arguments of the process. Exits after `--help` or a usage error.
pub fn parse() -> Cli {
    let mut root = definition();
    if let Some(flag) = flag_with_one_dash(&root) {
        let message = format!("long flags need two dashes; did you mean `-{flag}`?");
        root.error(ErrorKind::UnknownArgument, message).exit();
    }

    let mut matches = root.get_matches_mut();
    if let Some((name, format)) = implied_format(&root, &matches) {
        root = definition().mut_subcommand(name, |command| {
            command.mut_arg("format", |flag| flag.default_value(format))
        });
        matches = root.get_matches_mut();
    }

    let mut cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    if let Some((name, matches)) = matches.subcommand() {
        if let Some(entrypoints) = cli.command.entrypoints() {
            let flags = matches.get_many::<String>(ENTRYPOINT).into_iter().flatten();
            entrypoints.extend(flags.cloned());
        }
        let command = root.find_subcommand(name);
        for hint in command.into_iter().flat_map(|it| format_hints(it, matches)) {
            output::eprint(&hint);
        }
    }

    cli
}

/// Returns the command, and the format that the extension of a drawing selects without `--format`.
/// Other files keep the default format, because scripts may rely on it.
fn implied_format(root: &clap::Command, matches: &ArgMatches) -> Option<(String, &'static str)> {
    let (name, matches) = matches.subcommand()?;
    let mut flags = root.find_subcommand(name)?.get_arguments();
    let offered = flags
        .find(|it| it.get_id() == "format")?
        .get_possible_values();
    if matches.value_source("format") != Some(ValueSource::DefaultValue) {
        return None;
    }

    let file = matches.try_get_raw("output").ok()??.next()?;
    let extension = Path::new(file).extension()?;
    let (_, fitting) = EXTENSIONS
        .iter()
        .find(|it| extension.eq_ignore_ascii_case(it.0))?;
    let format = *fitting.first()?;
    let is_drawing = name == "graph" || DRAWINGS.contains(&format);
    let is_offered = offered.iter().any(|it| it.matches(format, false));
    (is_drawing && is_offered).then(|| (name.into(), format))
}

/// Returns an argument such as `-offline`, as Go programs take it. It would mean `-o ffline`.
fn flag_with_one_dash(root: &clap::Command) -> Option<String> {
    let mut words = std::env::args_os()
        .skip(1)
        .filter_map(|it| it.into_string().ok());
    let command = words.find_map(|word| root.find_subcommand(word))?;
    words.take_while(|word| word != "--").find(|word| {
        let name = word.strip_prefix('-').and_then(|it| it.split('=').next());
        name.is_some() && command.get_arguments().any(|it| it.get_long() == name)
    })
}

impl Command {
    /// Returns the positional entrypoints.
    fn entrypoints(&mut self) -> Option<&mut Vec<String>> {
        Some(match self {
            Command::Check(args) => &mut args.entrypoints,
            Command::Review(args) => &mut args.entrypoints,
            Command::Diff(args) => &mut args.entrypoints,
            Command::Init(args) => &mut args.entrypoints,
            Command::Externals(args) => &mut args.entrypoints,
            Command::Graph(args) => &mut args.entrypoints,
            Command::Timing(args) => &mut args.entrypoints,
            Command::Netpol(args) => &mut args.entrypoints,
            Command::Verdict(args) => &mut args.entrypoints,
            Command::Vendor(args) => &mut args.entrypoints,
            Command::Verify(args) => &mut args.entrypoints,
            _ => return None,
        })
    }
}

fn with_entrypoint_flag(command: clap::Command) -> clap::Command {
    if !command
        .get_positionals()
        .any(|it| it.get_id() == "entrypoints")
    {
        return command;
    }
    let flag = Arg::new(ENTRYPOINT).long("entrypoint").value_name("DIR");
    command.arg(
        flag.action(ArgAction::Append)
            .help("Same as the argument ENTRYPOINT"),
    )
}

/// Returns a warning for each output file whose extension belongs to another format of the command.
fn format_hints(command: &clap::Command, matches: &ArgMatches) -> Vec<String> {
    let flag = command.get_arguments().find(|it| it.get_id() == "format");
    // The file of `verdict` is the evidence, whatever the format of its report.
    let is_exempt = command.get_name() == "verdict" || help::UPSTREAM.contains(&command.get_name());
    let Some(offered) = flag.filter(|_| !is_exempt).map(Arg::get_possible_values) else {
        return Vec::new();
    };

    let values = |id| {
        let raw = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
        raw.filter_map(OsStr::to_str)
    };

    let meant = |format: &str, file: &str| {
        let extension = Path::new(file).extension()?;
        let (_, fitting) = EXTENSIONS
            .iter()
            .find(|it| extension.eq_ignore_ascii_case(it.0))?;
        let mut names = fitting.iter().filter(|_| !fitting.contains(&format));
        names.find(|name| offered.iter().any(|it| it.matches(name, false)))
    };

    let output = values("format").zip(values("output")).map(|it| (it, false));
    let reports = values("reports").filter_map(|it| Some((it.split_once('=')?, true)));
    let hints = output
        .chain(reports)
        .filter_map(|((format, file), is_report)| {
            let meant = meant(format, file)?;
            let flag = if is_report {
                format!("--report {meant}={file}")
            } else {
                format!("--format {meant}")
            };
            Some(format!(
                "warning: {file} is written as {format}; did you mean `{flag}`?"
            ))
        });
    hints.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_with_the_entrypoint_flag_reads_it() {
        let root = definition();
        let has_flag = |it: &&clap::Command| it.get_arguments().any(|it| it.get_id() == ENTRYPOINT);
        let names = Vec::from_iter(
            root.get_subcommands()
                .filter(has_flag)
                .map(|it| it.get_name()),
        );
        assert!(names.contains(&"check"));

        for name in names {
            let required: &[&str] = match name {
                "diff" => &["--base", "main"],
                _ => &["directory"],
            };
            let matches = definition().get_matches_from([&["fluxlint", name], required].concat());
            let mut cli = Cli::from_arg_matches(&matches).unwrap();
            assert!(cli.command.entrypoints().is_some(), "{name}");
        }
    }
}
