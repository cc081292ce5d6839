//! Parses the arguments of a controller as pflag and the controller's `main` do.

use ecow::{EcoString, eco_format};
use gostd::strconv::{parse_float, parse_int, parse_uint};
use kustomize::label_selector::LabelSelector;
use model::{RenderedEntrypoint, Versions};
use schema::internal::{is_typo, nearest};

use super::table::{Coverage, Interface, LATEST, Program, Release, parse_release};
use super::{Argument, Process};

const BOOLEANS: [&str; 12] = [
    "1", "t", "T", "true", "TRUE", "True", "0", "f", "F", "false", "FALSE", "False",
];

const IDENTITY_GATE: &str = "ObjectLevelWorkloadIdentity";

/// An argument that a controller refuses or ignores.
pub struct BadArgument<'a> {
    /// The argument that has the name or the value.
    pub argument: &'a Argument,
    /// The flag with its dashes, or the feature gate.
    pub name: &'a str,
    /// What is wrong.
    pub fault: ArgumentFault,
    /// Why the controller may accept it after all.
    pub doubt: Option<EcoString>,
}

/// What is wrong with an argument.
#[derive(Clone, PartialEq, Eq)]
pub enum ArgumentFault {
    /// No version of the controller has the name.
    Unknown {
        /// A similar name that it has.
        nearest: Option<&'static str>,
        /// The other controllers that have it.
        owners: Vec<&'static str>,
    },
    /// This release of Flux removed the name.
    Removed(EcoString),
    /// This later release of Flux adds the name.
    NotYet(EcoString),
    /// The value is missing or malformed. Describes the valid ones.
    Invalid(&'static str),
    /// The flag requires this feature gate, which is off.
    NeedsGate(&'static str),
    /// The controller uses the default instead of the value. Describes the valid ones.
    IgnoredValue(&'static str),
    /// The argument is neither a flag nor the value of one.
    Positional,
    /// The feature gate is accepted, but has no effect.
    Retired,
    /// The name is not in the table, and neither is the controller's version.
    Unchecked,
}

impl Process {
    /// Checks the arguments against the version of the image, or else that of the cluster's Flux.
    /// `is_newest` replaces a guessed Flux with the newest release.
    pub fn check(&self, entrypoint: &RenderedEntrypoint, is_newest: bool) -> Vec<BadArgument<'_>> {
        let Some(program) = Program::named(self.controller).filter(|_| self.is_flux) else {
            return Vec::new();
        };
        let versions = &entrypoint.versions;
        let in_flux = |flux: Release| self.check_version(program, program.in_flux(flux)?);

        // `--flux-version` stands for a commit that replaces the images too.
        if let Some(version) = self.version.filter(|_| !versions.replaces_flux_crds) {
            return self.check_version(program, version).unwrap_or_default();
        }

        let assumed = if is_newest {
            Some([2, Versions::NEWEST_FLUX.into(), LATEST])
        } else {
            parse_release(&entrypoint.flux_version)
        };
        let mut found = assumed.and_then(in_flux).unwrap_or_default();
        if found.is_empty() || !versions.flux_is_guess {
            return found;
        }

        for minor in *versions.possible_flux().start()..=Versions::NEWEST_FLUX {
            let Some(others) = in_flux([2, minor.into(), LATEST]) else {
                continue;
            };
            for bad in &mut found {
                if others.iter().all(|other| other.name != bad.name) {
                    bad.doubt = Some(
                        "some releases of Flux accept it; set `fluxVersion` in .fluxlint.yaml"
                            .into(),
                    );
                }
            }
        }
        found
    }

    fn check_version(
        &self,
        program: &'static Program,
        version: Release,
    ) -> Option<Vec<BadArgument<'_>>> {
        let mut parser = Parser {
            process: self,
            interface: program.interface(version)?,
            found: Vec::new(),
        };
        parser.parse();
        Some(parser.found)
    }
}

struct Parser<'a> {
    process: &'a Process,
    interface: Interface,
    found: Vec<BadArgument<'a>>,
}

impl<'a> Parser<'a> {
    fn parse(&mut self) {
        let mut rest = self.process.arguments.iter().peekable();
        let mut values = std::collections::BTreeMap::new();
        while let Some(argument) = rest.next() {
            let text = argument.text.as_str();
            let (name, inline) = match text.split_once('=') {
                Some((name, value)) => (name, Some(value)),
                None => (text, None),
            };
            if text == "--" {
                break;
            }
            if !is_unknown(name) && (!name.starts_with('-') || name == "-") {
                if !name.is_empty() {
                    self.report(argument, name, ArgumentFault::Positional);
                }
                continue;
            }

            let Some(kind) = self.interface.kind(name) else {
                self.report_name(argument, name);
                // Whatever was meant may take the next argument as its value.
                rest.next_if(|next| inline.is_none() && !next.text.starts_with('-'));
                continue;
            };

            let (argument, value) = match inline {
                Some(value) => (argument, value),
                None if kind == "bool" => continue,
                None => match rest.next() {
                    Some(next) => (next, next.text.as_str()),
                    None => {
                        self.report(argument, name, ArgumentFault::Invalid("a value after `=`"));
                        break;
                    }
                },
            };

            if kind == "mapStringBool" {
                self.parse_gates(argument, value);
            } else if !is_unknown(value)
                && let Some(expected) = type_error(kind, value)
            {
                self.report(argument, name, ArgumentFault::Invalid(expected));
            } else {
                values.insert(name, (argument, value));
            }
        }

        // pflag converts every occurrence of a flag, but `main` sees only the last.
        let has_cache = values
            .get("--helm-cache-max-size")
            .is_some_and(|(_, size)| parse_int(size.as_bytes(), 0) > Some(0));
        for (name, (argument, value)) in values {
            if !is_unknown(value)
                && let Some(fault) = self.value_fault(name, value, has_cache)
            {
                self.report(argument, name, fault);
            }
        }
    }

    fn parse_gates(&mut self, argument: &'a Argument, list: &'a str) {
        for pair in list.split(',').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let (name, value) = (name.trim(), value.trim());
            match self.interface.kind(name) {
                None => self.report_name(argument, name),
                Some(_) if !BOOLEANS.contains(&value) && !is_unknown(value) => {
                    self.report(
                        argument,
                        name,
                        ArgumentFault::Invalid("`=true` or `=false`"),
                    );
                }
                Some("retired") => self.report(argument, name, ArgumentFault::Retired),
                Some(_) => {}
            }
        }
    }

    /// Applies the checks that a controller makes after it has parsed its flags.
    fn value_fault(&self, name: &str, value: &str, has_cache: bool) -> Option<ArgumentFault> {
        if !value.is_empty() && self.lacks_identity_gate(name) {
            return Some(ArgumentFault::NeedsGate(IDENTITY_GATE));
        }

        let controller = self.process.controller;
        let is_selector = || LabelSelector::parse(value).is_ok();
        let expected = match name {
            "--interval-jitter-percentage" if parse_uint(value.as_bytes(), 0)? >= 100 => {
                "an integer below 100"
            }
            "--watch-label-selector"
                if !is_selector() || value.contains(['<', '>']) || value.contains("!=") =>
            {
                "a label selector with `=`, `in`, `notin` or `!key`"
            }
            "--watch-configs-label-selector"
                if matches!(
                    controller,
                    super::KUSTOMIZE | super::HELM | "notification-controller"
                ) && !is_selector() =>
            {
                "a label selector"
            }
            "--helm-cache-ttl" | "--helm-cache-purge-interval" if has_cache => {
                type_error("duration", value)?
            }
            "--artifact-digest-algo" | "--snapshot-digest-algo"
                if !["sha1", "sha256", "sha384", "sha512", "blake3"].contains(&value) =>
            {
                "`sha256`, `sha384`, `sha512` or `blake3`"
            }
            "--log-level" if !["trace", "debug", "info", "error"].contains(&value) => {
                return Some(ArgumentFault::IgnoredValue(
                    "`trace`, `debug`, `info` or `error`",
                ));
            }
            "--log-encoding" if !["json", "console"].contains(&value) => {
                return Some(ArgumentFault::IgnoredValue("`json` or `console`"));
            }
            _ => super::conflicts::expected_value(self.process, name.strip_prefix("--")?)?,
        };
        Some(ArgumentFault::Invalid(expected))
    }

    /// Whether a flag sets a default for object identities although their feature gate is off.
    fn lacks_identity_gate(&self, name: &str) -> bool {
        let is_default_identity = match name {
            "--default-decryption-service-account" | "--default-kubeconfig-service-account" => true,
            // These two controllers use the flag for impersonation instead.
            "--default-service-account" => {
                !matches!(self.process.controller, super::KUSTOMIZE | super::HELM)
            }
            _ => false,
        };

        // Flux 2.10 retires the gate, also in the controllers whose table ends before that.
        let has_gate = self.interface.kind(IDENTITY_GATE) == Some("gate")
            && self.interface.coverage != Coverage::NewerMinor;
        let flags = &self.process.flags;
        is_default_identity
            && has_gate
            && !flags.gate(IDENTITY_GATE).unwrap_or(!flags.is_complete())
    }

    /// Reports a flag or gate that the version does not have.
    fn report_name(&mut self, argument: &'a Argument, name: &'a str) {
        if !is_unknown(name) {
            let fault = self
                .other_release(name)
                .unwrap_or_else(|| self.unknown_name(name));
            self.report(argument, name, fault);
        }
    }

    fn other_release(&self, name: &str) -> Option<ArgumentFault> {
        let program = self.interface.program;
        let own = self.interface.versions.end();
        let named = program
            .settings
            .iter()
            .filter(|setting| setting.name == name);
        let ranges = named.map(|setting| &setting.versions);

        if let Some(first) = ranges
            .clone()
            .map(|it| it.start())
            .filter(|it| *it > own)
            .min()
        {
            let flux = program.first_flux(|version| version >= *first)?;
            return Some(ArgumentFault::NotYet(display(flux)));
        }
        let last = ranges.map(|it| it.end()).max()?;
        let flux = program.first_flux(|version| version > *last)?;
        Some(ArgumentFault::Removed(display(flux)))
    }

    fn unknown_name(&self, name: &str) -> ArgumentFault {
        let names = self.interface.settings().map(|setting| setting.name);
        let names = names.filter(|other| other.starts_with('-') == name.starts_with('-'));
        let nearest = nearest(name, names);
        if self.interface.coverage == Coverage::NewerMinor && !is_slip(name, nearest) {
            return ArgumentFault::Unchecked;
        }

        let owners = Program::all()
            .iter()
            .filter(|program| program.settings.iter().any(|setting| setting.name == name));
        ArgumentFault::Unknown {
            nearest,
            owners: owners.map(Program::name).collect(),
        }
    }

    fn report(&mut self, argument: &'a Argument, name: &'a str, fault: ArgumentFault) {
        let is_covered = match (self.interface.coverage, &fault) {
            (Coverage::NewerMinor, _) | (Coverage::NewerPatch, ArgumentFault::NotYet(_)) => false,
            (Coverage::NewerPatch, ArgumentFault::Unknown { nearest, .. }) => {
                is_slip(name, *nearest)
            }
            _ => true,
        };

        let newer = (!is_covered).then(|| {
            let [major, minor, patch] = self.interface.versions.end();
            eco_format!("the flags of version {major}.{minor}.{patch} were used, and the cluster may run a newer one")
        });
        let doubt = argument.doubt.or(self.process.doubt).map(EcoString::from);
        self.found.push(BadArgument {
            argument,
            name,
            fault,
            doubt: doubt.or(newer),
        });
    }
}

/// Whether a name is a mistake in writing, which no later release would adopt.
fn is_slip(name: &str, nearest: Option<&str>) -> bool {
    name.contains(' ') || nearest.is_some_and(|nearest| is_typo(name, nearest))
}

/// Whether Flux or the kubelet replaces a part of the text with something that is not known.
fn is_unknown(text: &str) -> bool {
    yaml::unknown::contains(text) || text.contains("${") || text.contains("$(")
}

/// Describes the values of a type, unless `value` is one of them.
fn type_error(kind: &str, value: &str) -> Option<&'static str> {
    let bytes = value.as_bytes();
    let is_at_most = |limit: u64| parse_uint(bytes, 0).is_some_and(|number| number <= limit);
    let (is_valid, expected) = match kind {
        "bool" => (BOOLEANS.contains(&value), "`true` or `false`"),
        "int" | "int64" => (parse_int(bytes, 0).is_some(), "an integer"),
        "uint8" => (is_at_most(u8::MAX.into()), "an integer from 0 to 255"),
        "uint16" => (is_at_most(u16::MAX.into()), "an integer from 0 to 65535"),
        "float32" | "float64" => (parse_float(bytes).is_some(), "a number"),
        "duration" => (
            gostd::time::parse_duration(value).is_ok(),
            "a duration such as `30s` or `24h`",
        ),
        _ => return None,
    };
    (!is_valid).then_some(expected)
}

fn display([major, minor, patch]: Release) -> EcoString {
    match patch {
        0 | LATEST => eco_format!("{major}.{minor}"),
        _ => eco_format!("{major}.{minor}.{patch}"),
    }
}
