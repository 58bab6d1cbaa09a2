//! A properties file, and what the broker and `ottla storage` derive from it.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::node_properties::{self, Directories};
use model::properties;
use ottla_fuzz::seeds;

fuzz_target!(init: seeds::properties(), |file: &[u8]| {
    let Ok(entries) = properties::parse(file) else { return };
    for entry in entries.values() {
        let written = format!("key={}\n", properties::escape_value(&entry.untrimmed));
        let read = properties::parse(written.as_bytes()).expect("what was written can be read");
        assert_eq!(read["key"].untrimmed, entry.untrimmed);
    }
    assert!(node_properties::node_id(&entries).ok().is_none_or(|id| id.0 >= 0));
    assert!(Directories::read(&entries).ok().is_none_or(|directories| !directories.all.is_empty()));
    let _ = node_properties::roles(&entries);
    let _ = node_properties::endpoints(&entries, "listeners");
    let _ = security::audit::AuditPolicy::read(&|_| entries.values().next().map(|entry| entry.value.clone()));
});
