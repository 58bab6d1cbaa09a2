//! What the command line reads: the files of `ottla reassign`, the lines of `ottla produce`, the formats of
//! `ottla consume`, and the cursors, conditions and texts of the console.

#![no_main]

use std::io::BufReader;

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;

// The CLI is a program and cannot be a dependency, so its parsers are compiled in here.
#[allow(dead_code)]
#[path = "../../../operator/console/src/records"]
mod console {
    pub mod condition;
    pub mod cursor;
    pub mod json_text;
    pub mod text;
}
#[path = "../../../operator/cli/src/terminal/escapes.rs"]
mod escapes;
#[allow(dead_code)]
#[path = "../../../operator/cli/src/operations/reassignment/format.rs"]
mod format;
#[allow(dead_code)]
#[path = "../../../operator/cli/src/terminal/lines.rs"]
mod lines;
#[allow(dead_code)]
#[path = "../../../operator/cli/src/terminal/template.rs"]
mod template;
#[allow(dead_code)]
#[path = "../../../broker/credentials/src/text.rs"]
mod text;

fn split(input: &[u8], buffer_bytes: usize) -> (Vec<Vec<u8>>, bool) {
    let mut reader = lines::Lines::new(BufReader::with_capacity(buffer_bytes, input), 200);
    let mut lines = Vec::new();
    let mut read = Ok(true);
    while matches!(read, Ok(true)) {
        read = reader.read(&mut lines);
    }
    (lines, read.is_ok())
}

/// The first line is a condition or a list of columns, and the rest a record's value.
fn browse(input: &[u8]) {
    use console::{condition, json_text};
    assert!(console::text::escaped(input, 20).text.len() < 26);
    let text = String::from_utf8_lossy(input);
    let (query, value) = text.split_once('\n').unwrap_or((&text, &text));
    _ = (condition::parse(query), json_text::unescaped(value));
    let Some(json) = json_text::parse(value) else { return };
    for field in condition::columns(query).unwrap_or_default() {
        assert!(field.find(json).iter().all(|found| value.contains(found.get())));
    }
    let respelt: String = json_text::tokens(&json_text::readable(json.get())).collect();
    assert_eq!(respelt.parse::<serde_json::Value>().ok(), json.get().parse().ok());
}

fuzz_target!(init: seeds::cli_input(), |input: &[u8]| {
    browse(input);
    _ = String::from_utf8_lossy(input).parse::<template::Template>();
    assert_eq!(split(input, 3), split(input, 4096));
    if let Ok(cursor) = String::from_utf8_lossy(input).parse::<console::cursor::Cursor>() {
        assert_eq!(cursor.to_string().parse(), Ok(cursor));
    }
    let Ok(parsed) = text::decode(input).and_then(|text| format::parse(&text)) else { return };
    if let (format::Content::Plan(target), true) = (&parsed.content, parsed.problems.is_empty()) {
        let again = format::parse(&format::print(target).to_string()).expect("what was written can be read");
        assert_eq!(again.content, parsed.content);
    }
});
