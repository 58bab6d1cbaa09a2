//! From the bytes of a properties file to its lines of text.

use std::borrow::Cow;

use super::PropertiesError;

const UTF8_BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The file in UTF-8 if it is UTF-16, and otherwise unchanged. Without a byte order mark, UTF-16 is recognised by the
/// zero byte of its first character.
pub(super) fn without_utf16(bytes: &[u8]) -> Result<Cow<'_, [u8]>, PropertiesError> {
    let unit: fn([u8; 2]) -> u16 = match bytes {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => u16::from_be_bytes,
        _ => return Ok(Cow::Borrowed(bytes)),
    };
    let not_text = |before: &str| PropertiesError::NotText { line: lines(before.as_bytes()).count() };
    let (pairs, odd_byte) = bytes.as_chunks();

    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        text.push(character.map_err(|_| not_text(&text))?);
    }

    if odd_byte.is_empty() { Ok(Cow::Owned(text.into_bytes())) } else { Err(not_text(&text)) }
}

/// The lines, which end in LF, CR or CRLF. What follows the last line ending is a line too, even if it is empty.
pub(super) fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = Some(bytes);
    std::iter::from_fn(move || {
        let bytes = rest.take()?;
        let Some(end) = bytes.iter().position(|byte| matches!(byte, b'\n' | b'\r')) else {
            return Some(bytes);
        };
        let ending = if bytes[end..].starts_with(b"\r\n") { 2 } else { 1 };
        rest = Some(&bytes[end + ending..]);
        Some(&bytes[..end])
    })
}

/// The text of one line; `None` if it has a zero byte. Any line may start with a byte order mark, because
/// configurations are often concatenated from several files.
pub(super) fn decode(line: &[u8]) -> Option<Cow<'_, str>> {
    if line.contains(&0) {
        return None;
    }
    let line = line.strip_prefix(UTF8_BYTE_ORDER_MARK).unwrap_or(line);
    Some(match std::str::from_utf8(line) {
        Ok(text) => Cow::Borrowed(text),
        Err(_) => line.iter().copied().map(char::from).collect(),
    })
}
