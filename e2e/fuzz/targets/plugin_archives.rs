//! The archive of a Kafka Connect plugin: nothing appears beside its directory, and no link in it.

#![no_main]

use std::fs;
use std::io::Write;
use std::path::Path;

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use plugins::{Destination, Limits};

const LIMITS: Limits = Limits { download_bytes: 1 << 20, unpacked_bytes: 1 << 16, entries: 20 };

fn count_entries(dir: &Path) -> u64 {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let paths = paths.inspect(|path| assert!(!path.is_symlink()));
    paths.map(|path| 1 + if path.is_dir() { count_entries(&path) } else { 0 }).sum()
}

fuzz_target!(init: seeds::plugin_archives(), |archive: &[u8]| {
    let dir = tempfile::tempdir().unwrap();
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(archive).unwrap();
    let root = dir.path().join("plugin");
    let _ = plugins::unpack(file, "download", Destination::new(&root, LIMITS).unwrap());
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    assert!(count_entries(&root) <= LIMITS.entries);
});
