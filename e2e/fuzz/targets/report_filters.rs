//! An object and a log, on their way into the archive of `ottla report`.

#![no_main]

use libfuzzer_sys::fuzz_target;
use review::redact::{FieldFilter, outline_java_log};
use serde_json::{Value, json};

fuzz_target!(|input: &[u8]| {
    const PASSWORD: &str = "zq-81";
    let text = String::from_utf8_lossy(input);
    let parsed: Value = serde_json::from_slice(input).unwrap_or_default();
    let mut objects = json!([parsed, {"annotations": {"ottla.dev/a": text}, "config": {"a.password": PASSWORD, "b": text}}]);

    let mut fields = FieldFilter::default();
    fields.apply(&mut objects);
    let filter = fields.into_text_filter();
    filter.apply_to_strings(&mut objects);

    let log = filter.apply(&format!("{text}{PASSWORD}{}", outline_java_log(&text)));
    assert!(!log.contains(PASSWORD), "{log:?}");
});
