//! Applies a strategic merge patch to an object and prints the result, preserving field order
//! and style:
//!
//!     cargo run --example patch -- OBJECT PATCH

use std::error::Error;
use std::process::ExitCode;

use kustomize::tables::Schema;
use kustomize::transform::merge::Merge;
use yaml::{FileId, Limits, Node, parse};

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let files: Vec<String> = std::env::args().skip(1).collect();
    let [object, patch] = files.as_slice() else {
        eprintln!("usage: patch OBJECT PATCH");
        return Ok(ExitCode::from(2));
    };
    // The built-in schemas provide the merge keys of lists.
    let merge = Merge::new(Schema::built_in());
    match merge.apply(first(object)?, first(patch)?)? {
        Some(merged) => print!("{}", yaml::emit_v3(&merged)),
        None => eprintln!("the patch deletes the object"),
    }
    Ok(ExitCode::SUCCESS)
}

/// The first document of a file.
fn first(path: &str) -> Result<Node, Box<dyn Error>> {
    let text = std::fs::read_to_string(path)?;
    let documents = parse(&text, FileId::NONE, &Limits::default())?;
    Ok(documents.into_iter().next().unwrap_or_else(Node::null))
}
