//! The regular expression of a consumer's subscription.

#![no_main]

use coordinator::TopicPattern;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let Ok(text) = std::str::from_utf8(input) else { return };
    match TopicPattern::new(text) {
        Ok(pattern) => _ = pattern.matches("orders-eu.1"),
        Err(error) => assert!(!error.contains('\n'), "{error}"),
    }
    if text.len() <= 249 && !text.contains('\\') {
        let quoted = TopicPattern::new(&format!("\\Q{text}\\E")).expect("quoted text is valid");
        assert!(quoted.matches(text) && !quoted.matches(&format!("{text}x")));
    }
});
