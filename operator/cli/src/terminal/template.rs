//! The format strings of `ottla consume --format`. Their placeholders are those of rpk and kcat.

use std::str::FromStr;

use base64::prelude::{BASE64_STANDARD, Engine};
use model::TopicPartition;
use records::Record;

use super::escapes::unescape;

/// A parsed format string.
#[derive(Clone, Debug)]
pub struct Template(Vec<Piece>);

#[derive(Clone, Debug)]
enum Piece {
    Text(String),
    Topic,
    Partition,
    Offset,
    Timestamp,
    Key(Encoding),
    Value(Encoding),
    KeySize,
    ValueSize,
    Headers,
}

#[derive(Clone, Copy, Debug)]
enum Encoding {
    Raw,
    Hex,
    Base64,
}

impl FromStr for Template {
    type Err = String;

    fn from_str(mut rest: &str) -> Result<Self, String> {
        if !rest.contains('%') {
            return Err(r"it has no placeholder: write it as '%k=%v\n', or use -o jsonl for JSON".to_owned());
        }

        let mut pieces = Vec::new();
        while let Some((text, placeholder)) = rest.split_once('%') {
            pieces.push(Piece::text(text));
            rest = placeholder;
            pieces.push(Piece::take(&mut rest)?);
        }
        pieces.push(Piece::text(rest));
        Ok(Self(pieces))
    }
}

impl Template {
    /// Whether the key or its size is printed.
    pub fn has_key(&self) -> bool {
        self.0.iter().any(|piece| matches!(piece, Piece::Key(_) | Piece::KeySize))
    }

    /// Appends a record to `out`. A null key or value is empty, and has the size -1.
    pub fn render(&self, partition: &TopicPartition, record: &Record, out: &mut Vec<u8>) {
        let size = |bytes: Option<&[u8]>| bytes.map_or("-1".to_owned(), |bytes| bytes.len().to_string());
        for piece in &self.0 {
            match piece {
                Piece::Text(text) => out.extend(text.as_bytes()),
                Piece::Topic => out.extend(partition.topic.as_bytes()),
                Piece::Partition => out.extend(partition.partition.0.to_string().as_bytes()),
                Piece::Offset => out.extend(record.offset.0.to_string().as_bytes()),
                Piece::Timestamp => out.extend(record.timestamp.0.to_string().as_bytes()),
                Piece::Key(encoding) => encoding.append(record.key.as_deref().unwrap_or_default(), out),
                Piece::Value(encoding) => encoding.append(record.value.as_deref().unwrap_or_default(), out),
                Piece::KeySize => out.extend(size(record.key.as_deref()).as_bytes()),
                Piece::ValueSize => out.extend(size(record.value.as_deref()).as_bytes()),
                Piece::Headers => append_headers(record, out),
            }
        }
    }
}

/// Appends a record's headers as `a=1,b=null`.
pub fn append_headers(record: &Record, out: &mut Vec<u8>) {
    for (index, header) in record.headers.iter().enumerate() {
        if index > 0 {
            out.push(b',');
        }
        out.extend_from_slice(&header.key);
        out.push(b'=');
        out.extend_from_slice(header.value.as_deref().unwrap_or(b"null"));
    }
}

impl Piece {
    fn text(escaped: &str) -> Self {
        let Ok(text) = unescape(escaped);
        Self::Text(text)
    }

    /// Removes the placeholder at the start of `rest`, whose `%` is already gone.
    fn take(rest: &mut &str) -> Result<Self, String> {
        let mut characters = rest.chars();
        let letter = characters.next().ok_or("it ends with %: write %% for a percent sign")?;
        *rest = characters.as_str();

        let piece = match letter {
            '%' => return Ok(Self::text("%")),
            't' => Self::Topic,
            'p' => Self::Partition,
            'o' => Self::Offset,
            'd' | 'T' => Self::Timestamp,
            'k' => Self::Key(Encoding::take(rest)),
            'v' | 's' => Self::Value(Encoding::take(rest)),
            'K' => Self::KeySize,
            'V' | 'S' => Self::ValueSize,
            'h' => Self::Headers,
            _ => {
                return Err(format!(
                    "%{letter} is not a placeholder: use %t, %p, %o, %d, %k, %v, %K, %V, %h or %%"
                ));
            }
        };

        // rpk has more modifiers, which must not be printed as if they were text.
        if rest.starts_with('{') {
            return Err(format!(
                r"%{letter} has an unknown modifier: %k and %v take {{hex}} or {{base64}}, and \x7b is a brace"
            ));
        }
        Ok(piece)
    }
}

impl Encoding {
    fn take(rest: &mut &str) -> Self {
        for (modifier, encoding) in [("{hex}", Self::Hex), ("{base64}", Self::Base64)] {
            if let Some(after) = rest.strip_prefix(modifier) {
                *rest = after;
                return encoding;
            }
        }
        Self::Raw
    }

    fn append(self, bytes: &[u8], out: &mut Vec<u8>) {
        match self {
            Self::Raw => out.extend(bytes),
            Self::Hex => out.extend(bytes.iter().flat_map(|byte| format!("{byte:02x}").into_bytes())),
            Self::Base64 => out.extend(BASE64_STANDARD.encode(bytes).as_bytes()),
        }
    }
}
