//! Lists the built-in catalog files, so that adding one needs no Rust.

use std::io::Result;
use std::path::PathBuf;
use std::{env, fs};

fn main() -> Result<()> {
    println!("cargo::rerun-if-changed=data");
    write_list("data", "files.rs")?;
    write_list("data/validation", "validation.rs")
}

/// Writes an expression with the name and text of each YAML file in `source`.
fn write_list(source: &str, output: &str) -> Result<()> {
    let mut names = Vec::new();
    for entry in fs::read_dir(source)? {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    names.retain(|name| name.ends_with(".yaml"));
    names.sort();

    let items = names.iter().map(|name| {
        format!(
            "({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/{source}/\", {name:?}))),"
        )
    });
    let list = format!("&[{}]", items.collect::<String>());
    let directory = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(directory.join(output), list)
}
