//! The JSON objects of a token, read as Kafka reads them.

use std::sync::LazyLock;

use regex::Regex;

use super::Claims;

/// `None` if it is no object, or has a name twice. Half a surrogate pair, as in a name that was cut, becomes U+FFFD.
pub(super) fn object(json: &[u8]) -> Option<Claims> {
    static ESCAPES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?i-u)\\ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|(\\ud[89a-f][0-9a-f]{2})|\\\\")
            .expect("it is valid")
    });
    let json = str::from_utf8(json).ok()?;
    let object: Claims = serde_json::from_str(json).ok().or_else(|| {
        let repair = |found: &regex::Captures<'_>| found.get(1).map_or(&found[0], |_| r"\ufffd").to_owned();
        serde_json::from_str(&ESCAPES.replace_all(json, repair)).ok()
    })?;
    (member_count(json) == object.len()).then_some(object)
}

/// Counts the colons of a valid object that are outside its strings and values.
fn member_count(json: &str) -> usize {
    let mut count = 0;
    let mut depth = 0;
    let mut is_quoted = false;
    let mut is_escaped = false;
    for byte in json.bytes() {
        match byte {
            b'"' if !is_escaped => is_quoted = !is_quoted,
            b'{' if !is_quoted => depth += 1,
            b'}' if !is_quoted => depth -= 1,
            b':' if !is_quoted && depth == 1 => count += 1,
            _ => {}
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_name_is_refused_and_half_a_surrogate_pair_is_not() {
        assert_eq!(object(br#"{"sub":"shop","a":[{"b":1}],"s\u0075b":"admin"}"#), None);
        let claims =
            object(br#"{"a:":"\":\\","b":{"c":[{"d":1}]},"name":"\\ud83d \ud83d\uDE00 \ud83d"}"#).unwrap();
        assert_eq!(claims["name"], "\\ud83d \u{1f600} \u{fffd}");
    }
}
