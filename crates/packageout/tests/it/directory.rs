//! A build changes only its own files.

use packageout::{DirectoryUpdate, File};
use testkit::TempRepo;

fn write(output: &TempRepo, paths: &[&str]) -> std::io::Result<()> {
    let file = |path: &&str| File {
        path: (*path).into(),
        documents: vec![yaml::Node::int(1)],
    };
    let files: Vec<_> = paths.iter().map(file).collect();
    DirectoryUpdate::plan(output.path(), &files, "test")?.apply()
}

#[test]
fn stale_files_are_removed_and_foreign_files_stay() {
    let output = TempRepo::from_files(&[("a/notes.txt", "mine")]);
    write(&output, &["a/old.yaml", "b/old.yaml"]).unwrap();
    output.write(
        ".fluxlint-build",
        output.read(".fluxlint-build").replace('\n', "\r\n"),
    );
    write(&output, &["new.yaml"]).unwrap();
    assert_eq!(
        ["a/old.yaml", "b", "a/notes.txt", "new.yaml"].map(|path| output.join(path).exists()),
        [false, false, true, true]
    );
}

#[test]
fn a_foreign_file_in_the_way_fails_before_any_change() {
    for blocked in ["z", "z/below.yaml"] {
        let output = TempRepo::from_files(&[("z", "mine")]);
        write(&output, &["a.yaml", blocked]).unwrap_err();
        assert_eq!(output.read("z"), "mine");
        assert_eq!(output.path().read_dir().unwrap().count(), 1);
    }
}

#[test]
#[cfg(unix)]
fn the_inventory_cannot_name_files_elsewhere() {
    let other = TempRepo::from_files(&[("file", "mine")]);
    let sibling = format!("../{}/file", other.path().file_name().unwrap().display());
    for entry in [other.join("file").to_str().unwrap(), &sibling, "link/file"] {
        let output = TempRepo::new();
        write(&output, &[]).unwrap();
        std::os::unix::fs::symlink(other.path(), output.join("link")).unwrap();
        output.write(".fluxlint-build", output.read(".fluxlint-build") + entry);
        write(&output, &[]).unwrap_err();
        assert_eq!(other.read("file"), "mine");
    }
}
