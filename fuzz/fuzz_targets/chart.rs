//! Loads arbitrary bytes as a chart: as a compressed archive, an uncompressed one, and a
//! directory.
#![no_main]

use std::io::Write as _;

use helm::load;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    let limits = load::Limits {
        archive: 16 << 20,
        total: 64 << 20,
        ..load::Limits::default()
    };
    let _ = load::archive_within(bytes, limits);
    // Most inputs are not valid gzip, so compress them to reach the tar reader.
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    if packed.write_all(bytes).is_ok()
        && let Ok(packed) = packed.finish()
    {
        let _ = load::archive_within(&packed, limits);
    }
    if let Ok(text) = std::str::from_utf8(bytes)
        && let Some(tree) = fluxlint_fuzz::tree(text)
    {
        let _ = load::directory(&tree, "");
    }
});
