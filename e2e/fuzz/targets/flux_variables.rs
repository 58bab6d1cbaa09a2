//! The substitution of Flux's variables in a rendered manifest.

#![no_main]

use libfuzzer_sys::fuzz_target;
use repository::variables::{Variable, Variables};

const BYTES_MAX: usize = 1 << 16;

fuzz_target!(|input: &[u8]| {
    let Ok(text) = std::str::from_utf8(input) else { return };
    let values = [("a", Variable::Plain(text.to_owned())), ("b", Variable::Encrypted("ENC[b]".to_owned()))];
    let values = values.map(|(name, value)| (name.to_owned(), value));

    let complete = Variables { values: values.into(), is_incomplete: false };
    if let Some(result) = complete.substitute(text, BYTES_MAX) {
        assert!(result.text.len() <= BYTES_MAX);
    }

    // Without any known value, only an escape changes the text.
    let unknown = Variables { is_incomplete: true, ..Variables::default() };
    if !text.contains("$$") {
        assert_eq!(unknown.substitute(text, text.len()).expect("the text does not grow").text, text);
    }
});
