//! What a link's worker parses: its file, its stored state, mirror marks, MirrorMaker 2's records and fetched batches.

#![no_main]

use api::ManifestFile;
use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;

fuzz_target!(init: seeds::mirror(), |input: &[u8]| {
    mirror::fuzz(input);
    if let Ok((config, _)) = (ManifestFile { name: "link.yaml".to_owned(), bytes: input.to_vec() }).parse_worker_config() {
        assert!(config.violations().is_empty());
        mirror::check_filters(&config.settings);
    }
});
