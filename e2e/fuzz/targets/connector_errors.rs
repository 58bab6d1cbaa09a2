//! The stack trace of a connector, on its way into a status.

#![no_main]

use libfuzzer_sys::fuzz_target;
use plan::connectors::{Redactor, summary};

fuzz_target!(|input: &[u8]| {
    const PASSWORD: &str = "zq-81";
    let text = String::from_utf8_lossy(input);
    let (secret, trace) = text.split_once('\0').unwrap_or(("", &text));
    let mut redactor = Redactor::default();
    redactor.add(secret);
    redactor.add(PASSWORD);
    let line = summary(&redactor.redact(&format!("{trace}{PASSWORD}{secret}")));
    assert!(!line.contains(PASSWORD) && !line.contains(char::is_control), "{line:?}");
    assert!(line.chars().count() < 1300);
});
