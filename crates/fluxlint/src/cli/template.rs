//! Flags of `fluxlint template`: those of `helm template`.

use std::path::PathBuf;

use clap::{ArgAction, Args};

#[derive(Args)]
pub struct TemplateArgs {
    /// The release name (optional), then the chart directory or archive.
    #[arg(value_name = "NAME|CHART", num_args = 0..)]
    pub positions: Vec<String>,

    #[command(flatten)]
    pub values: ValueArgs,

    /// The release namespace. Default: HELM_NAMESPACE, or else `default`.
    #[arg(short, long, value_name = "NAMESPACE")]
    pub namespace: Option<String>,

    /// A template that generates the release name.
    #[arg(long, value_name = "TEMPLATE")]
    pub name_template: Option<String>,

    /// Generate the release name from the chart name and the time.
    #[arg(short, long)]
    pub generate_name: bool,

    /// Include the CRDs in `crds` directories.
    #[arg(long)]
    pub include_crds: bool,

    /// Additional entries of `.Capabilities.APIVersions`: `group/version` or
    /// `group/version/Kind`. Can be repeated or comma-separated.
    #[arg(short, long, value_name = "VERSION", value_delimiter = ',')]
    pub api_versions: Vec<String>,

    /// The version of Kubernetes.
    #[arg(long, value_name = "VERSION")]
    pub kube_version: Option<String>,

    /// Print only the output of these templates, relative to the chart; `*` is a wildcard. Can
    /// be repeated.
    #[arg(short, long, value_name = "TEMPLATE")]
    pub show_only: Vec<String>,

    /// Omit hooks.
    #[arg(long)]
    pub no_hooks: bool,

    /// Omit test hooks.
    #[arg(long)]
    pub skip_tests: bool,

    /// Set `.Release.IsUpgrade` instead of `.Release.IsInstall`.
    #[arg(long)]
    pub is_upgrade: bool,

    /// Write one file per template into this directory.
    #[arg(long, value_name = "DIR")]
    pub output_dir: Option<PathBuf>,

    /// Add the release name to the path of --output-dir.
    #[arg(long)]
    pub release_name: bool,

    /// Do not validate the values against the chart's schema.
    #[arg(long)]
    pub skip_schema_validation: bool,

    /// Print the rendered output even if it is invalid YAML.
    #[arg(long)]
    pub debug: bool,

    #[command(flatten)]
    pub refused: UnsupportedArgs,

    #[command(flatten)]
    pub ignored: IgnoredArgs,
}

/// Flags that set values.
#[derive(Args)]
pub struct ValueArgs {
    /// A YAML file of values; `-` reads standard input. Can be repeated or comma-separated.
    #[arg(
        short = 'f',
        long = "values",
        value_name = "FILE",
        value_delimiter = ','
    )]
    pub values: Vec<String>,

    /// Set values: `a.b=1,c={d,e}`. Can be repeated.
    #[arg(long, value_name = "VALUES")]
    pub set: Vec<String>,

    /// Set string values. Can be repeated.
    #[arg(long, value_name = "VALUES")]
    pub set_string: Vec<String>,

    /// Set JSON values: `a.b=[1]`, or a whole object. Can be repeated.
    #[arg(long, value_name = "VALUES")]
    pub set_json: Vec<String>,

    /// Set values to the contents of files: `a.b=file`. Can be repeated.
    #[arg(long, value_name = "VALUES")]
    pub set_file: Vec<String>,

    /// Set a literal string value. Can be repeated.
    #[arg(long, value_name = "VALUE")]
    pub set_literal: Vec<String>,
}

/// Helm flags that need a cluster, the network or another program.
#[derive(Args)]
pub struct UnsupportedArgs {
    #[arg(long, hide = true)]
    pub validate: bool,
    #[arg(long, hide = true)]
    pub dependency_update: bool,
    #[arg(long, hide = true)]
    pub enable_dns: bool,
    #[arg(long, hide = true)]
    pub verify: bool,
    #[arg(long, hide = true)]
    pub repo: Option<String>,
    #[arg(long, hide = true)]
    pub post_renderer: Option<String>,
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true)]
    pub dry_run: Option<Option<String>>,
}

impl UnsupportedArgs {
    /// Returns the first flag that is set, and the reason why it is unsupported.
    pub fn first(&self) -> Option<(&'static str, &'static str)> {
        let server = matches!(&self.dry_run, Some(Some(how)) if how == "server");
        let all = [
            (self.validate, "--validate", "it requires a cluster"),
            (server, "--dry-run=server", "it requires a cluster"),
            (
                self.dependency_update,
                "--dependency-update",
                "it uses the network; run `helm dependency update`",
            ),
            (self.enable_dns, "--enable-dns", "it uses the network"),
            (
                self.repo.is_some(),
                "--repo",
                "it uses the network; run `helm pull`",
            ),
            (self.verify, "--verify", "it needs keys"),
            (
                self.post_renderer.is_some(),
                "--post-renderer",
                "it runs a program; pipe the output to that program instead",
            ),
        ];
        let is_set = all.into_iter().find(|(is_set, ..)| *is_set);
        is_set.map(|(_, flag, why)| (flag, why))
    }
}

/// Helm flags that do not affect the output.
#[derive(Args)]
pub struct IgnoredArgs {
    #[arg(long, hide = true)]
    create_namespace: bool,
    #[arg(long, hide = true)]
    force_replace: bool,
    #[arg(long, hide = true)]
    force: bool,
    #[arg(long, hide = true)]
    force_conflicts: bool,
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true)]
    server_side: Option<Option<String>>,
    #[arg(long, hide = true)]
    replace: bool,
    #[arg(long, hide = true)]
    timeout: Option<String>,
    #[arg(long, hide = true)]
    wait_for_jobs: bool,
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true)]
    wait: Option<Option<String>>,
    #[arg(long, hide = true)]
    description: Option<String>,
    #[arg(long, hide = true)]
    devel: bool,
    #[arg(long, hide = true)]
    disable_openapi_validation: bool,
    #[arg(long, hide = true)]
    rollback_on_failure: bool,
    #[arg(long, hide = true)]
    atomic: bool,
    #[arg(long, hide = true)]
    skip_crds: bool,
    #[arg(long, hide = true)]
    render_subchart_notes: bool,
    #[arg(long, hide = true)]
    hide_notes: bool,
    #[arg(long, hide = true)]
    take_ownership: bool,
    #[arg(short, long, hide = true, action = ArgAction::Append)]
    labels: Vec<String>,
    #[arg(long, hide = true)]
    version: Option<String>,
    #[arg(long, hide = true)]
    keyring: Option<String>,
    #[arg(long, hide = true)]
    kube_context: Option<String>,
    #[arg(long, hide = true)]
    kubeconfig: Option<String>,
}
