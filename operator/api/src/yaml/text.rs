//! From the bytes of a file to text that a YAML parser accepts.

use serde::de::IgnoredAny;

use super::YamlError;

const BYTE_ORDER_MARK: char = '\u{feff}';

/// Decodes UTF-8, or UTF-16 with a byte order mark. Every line of the result ends in a line feed.
///
/// Invalid bytes become U+FFFD, as in kubectl, so that a comment in another encoding does no harm.
pub(super) fn decode(bytes: &[u8]) -> Result<String, YamlError> {
    let decoded = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes).into(),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes).into(),
        _ => String::from_utf8_lossy(bytes),
    };
    let mut text = String::with_capacity(decoded.len() + 1);
    let lines = decoded.lines().flat_map(|line| line.split('\r'));

    for (number, line) in (1..).zip(lines) {
        // The parser would take it for the end of the file.
        if line.contains('\0') {
            let message = "the file contains a NUL byte, so it is not YAML or JSON text: save it as UTF-8";
            return Err(YamlError::new(number, message));
        }
        // Concatenated files have a byte order mark each.
        let line = line.trim_start_matches(BYTE_ORDER_MARK);
        // Unlike YAML, kubectl needs no space between a separator and its comment.
        text.push_str(if line.starts_with("---#") { "---" } else { line });
        text.push('\n');
    }
    Ok(text)
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, odd) = bytes.as_chunks::<2>();
    let characters = char::decode_utf16(pairs.iter().copied().map(unit));
    let characters = characters.map(|character| character.unwrap_or(char::REPLACEMENT_CHARACTER));
    characters.chain(odd.iter().map(|_| char::REPLACEMENT_CHARACTER)).collect()
}

/// Splits text into YAML streams: one for each JSON object that it starts with, since those need no separator, and
/// one for the rest.
pub(super) fn streams(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let (stream, rest) = text.split_at(json_object_end(text).unwrap_or(text.len()));
        text = rest;
        (!stream.is_empty()).then_some(stream)
    })
}

/// Splits a stream before each line that is a document separator.
pub(super) fn split_at_separators(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let mut starts = text.match_indices("\n---").map(|(position, _)| position + 1);
        let end = starts.find(|start| text[start + "---".len()..].starts_with([' ', '\n']));

        let (part, rest) = text.split_at(end.unwrap_or(text.len()));
        text = rest;
        (!part.is_empty()).then_some(part)
    })
}

fn json_object_end(text: &str) -> Option<usize> {
    if !text.trim_start().starts_with('{') {
        return None;
    }
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok().map(|_| values.byte_offset())
}
