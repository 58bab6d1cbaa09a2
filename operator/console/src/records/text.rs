//! Bytes as text: with escapes for what cannot be printed, or in hexadecimal.

use std::fmt::Write;

/// Whether bytes are text is decided from this many.
const SAMPLE_BYTES: usize = 4 << 10;

/// A control character, or one that changes the direction of the text around it.
pub fn is_unprintable(character: char) -> bool {
    character.is_control() && !matches!(character, '\t' | '\n' | '\r')
        || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether at least two thirds of the bytes can be printed.
pub fn is_text(bytes: &[u8]) -> bool {
    let sample = &bytes[..bytes.len().min(SAMPLE_BYTES)];
    let odd = sample
        .utf8_chunks()
        .map(|chunk| chunk.invalid().len() + chunk.valid().matches(is_unprintable).count());
    3 * odd.sum::<usize>() <= sample.len()
}

/// The start of some bytes as text.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Excerpt {
    pub text: String,
    pub is_escaped: bool,
    pub is_truncated: bool,
}

/// About `bytes_max` of text, in which an odd byte is written as `\x1b` and an odd character as `\u202e`.
pub fn escaped(bytes: &[u8], bytes_max: usize) -> Excerpt {
    let mut out = Excerpt::default();
    // A character that this splits is never reached.
    for chunk in bytes[..bytes.len().min(bytes_max.saturating_add(4))].utf8_chunks() {
        for item in chunk.valid().chars().map(Ok).chain(chunk.invalid().iter().copied().map(Err)) {
            if out.text.len() + item.map_or(1, char::len_utf8) > bytes_max {
                return Excerpt { is_truncated: true, ..out };
            }
            out.is_escaped |= item.map_or(true, is_unprintable);
            _ = match item {
                Ok(character) if !is_unprintable(character) => out.text.write_char(character),
                Ok(character) if character.is_ascii() => write!(out.text, "\\x{:02x}", u32::from(character)),
                Ok(character) => write!(out.text, "\\u{:04x}", u32::from(character)),
                Err(byte) => write!(out.text, "\\x{byte:02x}"),
            };
        }
    }
    out
}

/// At most `bytes_max` of text such as `00 ff`.
pub fn hexadecimal(bytes: &[u8], bytes_max: usize) -> Excerpt {
    let start = &bytes[..bytes.len().min(bytes_max / 3)];
    let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
    let text = start.iter().flat_map(|byte| [' ', digit(byte >> 4), digit(byte & 15)]).skip(1).collect();
    Excerpt { text, is_escaped: false, is_truncated: start.len() < bytes.len() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_with_odd_bytes_stays_text() {
        for (bytes, text) in [
            (&b"\x1b[31mERROR"[..], r"\x1b[31mERROR"),
            (b"K\xf6ln", r"K\xf6ln"),
            (b"name\0", r"name\x00"),
            ("a\u{202e}b".as_bytes(), r"a\u202eb"),
        ] {
            assert!(is_text(bytes));
            assert_eq!(
                escaped(bytes, 100),
                Excerpt { text: text.into(), is_escaped: true, is_truncated: false }
            );
        }
        assert!(is_text(b"") && !is_text(&25_264_387_i64.to_be_bytes()));
    }

    #[test]
    fn text_is_truncated_between_characters() {
        let truncated = |text: &str| Excerpt { text: text.into(), is_escaped: false, is_truncated: true };
        assert_eq!(escaped("a😀😀".as_bytes(), 2), truncated("a"));
        assert_eq!(escaped(b"a\n", 2), Excerpt { is_truncated: false, ..truncated("a\n") });
        assert_eq!(hexadecimal(&[0, 255, 0, 7], 6), truncated("00 ff"));
    }
}
