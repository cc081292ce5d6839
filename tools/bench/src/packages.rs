//! `cargo xtask bench packages`: builds clusters of 200 and 2,000 instances with ten objects each.

use std::fs;
use std::path::Path;
use std::process::Command;

use harness::args::Args;
use harness::paths;
use harness::process::{self, Run, median};

const SIZES: [usize; 2] = [200, 2000];
const INSTANCES_PER_NAMESPACE: usize = 20;
pub const PACKAGE: &str = include_str!("package.yaml");

/// Prints the median times and the peak memory of both sizes, and the ratio of their CPU times.
pub fn command(mut args: Args) -> Result<(), String> {
    let rounds = args.number("--rounds")?.unwrap_or(5).max(1);
    let program = args.value("--program")?;
    args.done()?;
    let program = program.map_or_else(corpus::program::fluxlint, |path| Ok(path.into()))?;
    let root = paths::target().join("bench-packages");
    generate(&root).map_err(|error| format!("{}: {error}", root.display()))?;
    let mut runs = Vec::new();
    for _ in 0..rounds {
        runs.push([
            build(&program, &root, SIZES[0])?,
            build(&program, &root, SIZES[1])?,
        ]);
    }
    let [small, large] = [0, 1].map(|side| {
        let runs = || runs.iter().map(|pair| &pair[side]);
        let cpu = median(runs().map(|run| run.cpu).collect()).as_secs_f64();
        let elapsed = median(runs().map(|run| run.wall).collect()).as_secs_f64();
        let peak = runs().map(|run| run.peak).max().unwrap_or(0) >> 20;
        println!(
            "{:>5} instances   elapsed {elapsed:.2} s   CPU {cpu:.2} s   {peak} MiB",
            SIZES[side]
        );
        cpu
    });
    println!("CPU ratio {:.1}", large / small);
    Ok(())
}

fn build(program: &Path, root: &Path, size: usize) -> Result<Run, String> {
    let file = format!("cluster-{size}.yaml");
    let run = process::run(
        Command::new(program)
            .args(["build", &file, "--format", "sealed", "--offline", "--repo"])
            .arg(root),
    )?;
    let objects = String::from_utf8_lossy(&run.stdout)
        .matches("\nkind: ")
        .count();
    match run.code {
        Some(0) if objects > size * 10 => Ok(run),
        code => Err(format!(
            "{file}: fluxlint printed {objects} objects and exited with {code:?}"
        )),
    }
}

fn generate(root: &Path) -> std::io::Result<()> {
    fs::create_dir_all(root.join("packages/service"))?;
    // The surrounding repository ignores the target directory.
    Command::new("git")
        .args(["init", "-q"])
        .arg(root)
        .status()?;
    fs::write(root.join("packages/service/package.yaml"), PACKAGE)?;
    SIZES
        .iter()
        .try_for_each(|size| fs::write(root.join(format!("cluster-{size}.yaml")), cluster(*size)))
}

/// Returns a cluster file whose instances form a binary tree.
pub fn cluster(size: usize) -> String {
    let mut text = String::from(
        "apiVersion: kix.run/v1alpha1\nkind: Cluster\nmetadata: {name: bench}\nspec:\n  packages: [packages]\n  instances:\n",
    );
    for index in 0..size {
        if index % INSTANCES_PER_NAMESPACE == 0 {
            text += &format!("    team{}:\n", index / INSTANCES_PER_NAMESPACE);
        }
        text += &format!("      app{index}:\n        package: service\n");
        if index > 0 {
            let parent = index / 2;
            text += &format!(
                "        deps: {{upstream: ref.team{}.app{parent}}}\n",
                parent / INSTANCES_PER_NAMESPACE
            );
        }
    }
    text
}
