//! Java properties files: `server.properties`, `meta.properties` and client configurations.
//!
//! The syntax is that of `java.util.Properties.load`. The encoding is detected, because editors and shells write more
//! than Java's ISO 8859-1: a file is UTF-16 if it starts like UTF-16, and otherwise each line is UTF-8 if it is valid
//! UTF-8 and ISO 8859-1 if not. Byte order marks are skipped.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::io::{self, Read};

mod encoding;
#[cfg(test)]
mod tests;

/// The size of the largest file that is read.
pub const BYTES_MAX: usize = 1 << 20;

/// The only characters that Java treats as white space between keys and values.
const BLANKS: [char; 3] = [' ', '\t', '\x0c'];

/// The entries by key. A key that is given twice keeps its last value, as in Java.
pub type Properties = BTreeMap<String, Property>;

/// One entry of a properties file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Property {
    /// The value as Kafka reads a config: without spaces and control characters at either end.
    pub value: String,
    /// The value as Java reads it, with its trailing spaces.
    pub untrimmed: String,
    /// Where the entry is.
    pub place: Place,
    /// The place of the previous entry with the same key, whose value is not used.
    pub replaces: Option<Place>,
}

/// Where an entry is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// The line of the file that it starts on, from 1.
    Line(usize),
    /// An override on the command line.
    CommandLine,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Place::Line(line) => write!(f, "line {line}"),
            Place::CommandLine => f.write_str("--override"),
        }
    }
}

/// Why a file cannot be read as properties. No message contains a value, which may be a password.
#[derive(Debug, thiserror::Error)]
pub enum PropertiesError {
    /// Reading failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file has more than [`BYTES_MAX`] bytes.
    #[error(
        "the file is larger than 1 MiB, the limit for a properties file; check that it is the right file"
    )]
    TooLarge,
    /// The file is binary, in an unsupported encoding, or in several encodings.
    #[error("line {line}: not text in UTF-8, ISO 8859-1 or UTF-16; save the whole file as UTF-8")]
    NotText {
        /// The first such line.
        line: usize,
    },
    /// A `\u` escape is incomplete, or is half of a surrogate pair.
    #[error("line {line}: invalid \\uXXXX escape; write a literal backslash as \\\\")]
    Escape {
        /// The line that the entry starts on.
        line: usize,
    },
}

/// A configuration that is syntactically valid but cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ConfigError {
    /// The location of the error, if it has a single one.
    pub place: Option<Place>,
    /// The error message.
    pub message: String,
}

impl ConfigError {
    /// An error at the place of `key`, if that is given.
    pub fn at(properties: &Properties, key: &str, message: impl Into<String>) -> Self {
        Self { place: properties.get(key).map(|entry| entry.place), message: message.into() }
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place {
            Some(place) => write!(f, "{place}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// Adds an entry, or replaces one.
pub fn insert(properties: &mut Properties, key: &str, value: &str, place: Place) {
    let replaces = properties.get(key).map(|earlier| earlier.place);
    let trimmed = value.trim_matches(|character| character <= ' ').to_owned();
    properties
        .insert(key.to_owned(), Property { value: trimmed, untrimmed: value.to_owned(), place, replaces });
}

/// Reads and parses a file, and stops reading as soon as it exceeds [`BYTES_MAX`].
///
/// # Errors
/// [`PropertiesError`].
pub fn read(file: impl Read) -> Result<Properties, PropertiesError> {
    let mut bytes = Vec::new();
    file.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    parse(&bytes)
}

/// Parses the contents of a file.
///
/// # Errors
/// [`PropertiesError`].
pub fn parse(bytes: &[u8]) -> Result<Properties, PropertiesError> {
    if bytes.len() > BYTES_MAX {
        return Err(PropertiesError::TooLarge);
    }

    let mut properties = Properties::new();
    let mut entry = String::new();
    let mut first_line = 0;
    let utf8 = encoding::without_utf16(bytes)?;
    let mut lines = encoding::lines(&utf8).zip(1..).peekable();
    while let Some((line, number)) = lines.next() {
        let line = encoding::decode(line).ok_or(PropertiesError::NotText { line: number })?;
        let line = line.trim_start_matches(BLANKS);
        if entry.is_empty() {
            if line.starts_with(['#', '!']) {
                continue;
            }
            first_line = number;
        }

        let continues = line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1;
        entry.push_str(&line[..line.len() - usize::from(continues)]);
        if entry.is_empty() || continues && lines.peek().is_some() {
            continue;
        }

        let (key, value) = split(&entry);
        let unescaped = |text| unescape(text).ok_or(PropertiesError::Escape { line: first_line });
        insert(&mut properties, &unescaped(key)?, &unescaped(value)?, Place::Line(first_line));
        entry.clear();
    }
    Ok(properties)
}

/// Splits an entry at the first unescaped `=`, `:` or white space.
fn split(entry: &str) -> (&str, &str) {
    let mut is_escaped = false;
    let end = entry.find(|character| {
        let ends_key = !is_escaped && (character == '=' || character == ':' || BLANKS.contains(&character));
        is_escaped = !is_escaped && character == '\\';
        ends_key
    });
    let (key, rest) = entry.split_at(end.unwrap_or(entry.len()));
    let rest = rest.trim_start_matches(BLANKS);
    (key, rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(BLANKS))
}

/// Resolves escapes. It works in UTF-16, because two `\u` escapes may form one character.
fn unescape(text: &str) -> Option<String> {
    let mut units: Vec<u16> = Vec::with_capacity(text.len());
    let mut characters = text.chars();
    while let Some(mut character) = characters.next() {
        if character == '\\' {
            character = match characters.next()? {
                't' => '\t',
                'n' => '\n',
                'r' => '\r',
                'f' => '\x0c',
                'u' => {
                    let unit =
                        (0..4).try_fold(0, |unit, _| Some(unit << 4 | characters.next()?.to_digit(16)?))?;
                    units.push(unit as u16);
                    continue;
                }
                other => other,
            };
        }
        units.extend_from_slice(character.encode_utf16(&mut [0; 2]));
    }
    String::from_utf16(&units).ok()
}

/// A value as Java writes it to a UTF-8 file; [`parse`] reads it back unchanged.
pub fn escape_value(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for (index, character) in value.char_indices() {
        match character {
            '\\' | '=' | ':' | '#' | '!' => text.extend(['\\', character]),
            ' ' if index == 0 => text.push_str("\\ "),
            '\t' => text.push_str("\\t"),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            '\x0c' => text.push_str("\\f"),
            ..' ' => {
                let _ = write!(text, "\\u{:04X}", u32::from(character));
            }
            _ => text.push(character),
        }
    }
    text
}
