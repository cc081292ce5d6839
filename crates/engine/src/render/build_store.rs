//! Stores builds on disk, separately for each build of the program.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use flux::BuildStore;
use rayon::prelude::*;
use source::cache::BuildDirectory;

/// The type and owner of an ELF note that contains a build ID, on a little-endian machine.
const BUILD_ID_NOTE: &[u8] = b"\x03\0\0\0GNU\0";

pub(crate) struct DiskStore {
    directory: BuildDirectory,
    records: BuildDirectory,
    program: Vec<u8>,
}

impl DiskStore {
    /// Returns `None` if the running program cannot be identified.
    pub fn open(cache_directory: &Path, max_bytes: u64) -> Option<Self> {
        // The path may already name a newer program.
        let running = File::open("/proc/self/exe");
        let program = running.or_else(|_| File::open(std::env::current_exe()?));
        Some(DiskStore {
            directory: BuildDirectory::new(cache_directory, max_bytes),
            records: BuildDirectory::of_records(cache_directory, max_bytes),
            program: identify(program.ok()?)?,
        })
    }

    /// Returns a record about builds; empty if there is none.
    pub fn read_record(&self, key: &[u8]) -> Vec<u8> {
        self.records.read(&self.qualify(key)).unwrap_or_default()
    }

    pub fn write_record(&self, key: &[u8], record: &[u8]) {
        // A read-only or full disk must not affect the run.
        if let Ok(1) = self.records.reserve([record.len()].into_iter()) {
            let _ = self.records.write(&self.qualify(key), record);
        }
    }

    fn qualify(&self, key: &[u8]) -> Vec<u8> {
        [self.program.as_slice(), key].concat()
    }
}

impl BuildStore for DiskStore {
    fn read(&self, key: &[u8; 32]) -> Option<Vec<u8>> {
        self.directory.read(&self.qualify(key))
    }

    fn write(&self, entries: &[([u8; 32], Vec<u8>)]) {
        // A read-only or full disk must not affect the run.
        let sizes = entries.iter().map(|(_, entry)| entry.len());
        let count = self.directory.reserve(sizes).unwrap_or(0);
        let _ = entries[..count]
            .par_iter()
            .try_for_each(|(key, entry)| self.directory.write(&self.qualify(key), entry));
    }
}

/// Returns bytes that differ between builds of a program: its size, and the linker's build ID or
/// else its modification time. Hashing the whole file would take longer than loading the builds.
pub(crate) fn identify(program: File) -> Option<Vec<u8>> {
    let metadata = program.metadata().ok()?;
    let mut head = Vec::new();
    program.take(4096).read_to_end(&mut head).ok()?;

    let note = head
        .windows(BUILD_ID_NOTE.len())
        .position(|bytes| bytes == BUILD_ID_NOTE);
    let mut identity = match note.filter(|_| head.starts_with(b"\x7fELF")) {
        Some(at) => head
            .into_iter()
            .skip(at + BUILD_ID_NOTE.len())
            .take(20)
            .collect(),
        None => format!("{:?}", metadata.modified().ok()?).into_bytes(),
    };
    identity.extend(metadata.len().to_le_bytes());

    Some(identity)
}

#[cfg(test)]
mod tests {
    use std::io::{Seek, Write};
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    fn identity(content: &[u8], seconds: u64) -> Vec<u8> {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(content).unwrap();
        file.rewind().unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_secs(seconds))
            .unwrap();
        identify(file).unwrap()
    }

    #[test]
    fn copies_of_a_program_share_builds_only_with_a_build_id() {
        let elf = |id: u8| [b"\x7fELF", BUILD_ID_NOTE, &[id; 20]].concat();
        assert_eq!(identity(&elf(1), 1), identity(&elf(1), 2));
        assert_ne!(identity(&elf(1), 1), identity(&elf(2), 1));
        assert_ne!(identity(b"other", 1), identity(b"other", 2));
    }
}
