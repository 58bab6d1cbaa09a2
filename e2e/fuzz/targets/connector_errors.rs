//! The stack trace of a connector, on its way into a status or the console.

#![no_main]

use admin::connect::Redacted;
use libfuzzer_sys::fuzz_target;
use plan::kinds::connectors::{Instance, Live, LiveStatus, summary};
use plan::rules::redact::Redactor;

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

    let mut live = Live::default();
    live.info.config.insert("password".to_owned(), Some(PASSWORD.to_owned()));
    live.info.config.insert("other".to_owned(), Some(secret.to_owned()));
    let connector = Instance { trace: Some(format!("{trace}{PASSWORD}")), ..Instance::default() };
    live.status = Some(LiveStatus { connector, tasks: Vec::new() });
    let shown = Redacted::new(&live, &[]).instances()[0].to_string();
    assert!(!shown.contains(PASSWORD), "{shown}");
});
