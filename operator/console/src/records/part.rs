//! A key, a value or a header's value, and the decoders that need no schema.

use std::borrow::Cow;

use bytes::Bytes;
use schemas::SchemaId;
use serde::Deserialize;
use serde_json::{Value, json};

use super::json_text;
use super::text::{escaped, hexadecimal, is_text};

/// How the user wants a key or value read. Numbers are big-endian, as Kafka's serializers write them.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum Decoder {
    #[serde(rename = "")]
    Automatic,
    Text,
    Json,
    Schema,
    Short,
    Integer,
    Long,
    Float,
    Double,
    Uuid,
    Hex,
}

impl Decoder {
    /// `None` if it does not convert bytes by itself.
    fn convert(self, bytes: &[u8]) -> Option<Result<String, String>> {
        Some(match self {
            Self::Automatic => Ok(utf16(bytes)?),
            Self::Short => sized(bytes, "a Short").map(|it| i16::from_be_bytes(it).to_string()),
            Self::Integer => sized(bytes, "an Integer").map(|it| i32::from_be_bytes(it).to_string()),
            Self::Long => sized(bytes, "a Long").map(|it| i64::from_be_bytes(it).to_string()),
            Self::Float => sized(bytes, "a Float").map(|it| format!("{:?}", f32::from_be_bytes(it))),
            Self::Double => sized(bytes, "a Double").map(|it| format!("{:?}", f64::from_be_bytes(it))),
            // Kafka's own serializer writes a UUID as text.
            Self::Uuid
                if bytes.len() == 36 && bytes.iter().all(|it| it.is_ascii_hexdigit() || *it == b'-') =>
            {
                return None;
            }
            Self::Uuid => sized(bytes, "a UUID").map(|it| SchemaId::Guid(it).to_string()),
            Self::Json if json_text::parse(&String::from_utf8_lossy(bytes)).is_none() => {
                Err("It is not JSON. Choose another decoder.".to_owned())
            }
            Self::Text | Self::Json | Self::Schema | Self::Hex => return None,
        })
    }
}

fn sized<const N: usize>(bytes: &[u8], what: &str) -> Result<[u8; N], String> {
    let has = || admin::counted(bytes.len(), "byte");
    bytes.try_into().map_err(|_| format!("It has {}, but {what} has {N}. Choose another decoder.", has()))
}

/// Text that starts with UTF-16's byte order mark, and is too long to be a number or a UUID.
fn utf16(bytes: &[u8]) -> Option<String> {
    let (unit, pairs): (fn([u8; 2]) -> u16, _) = match bytes.as_chunks() {
        _ if bytes.len() <= 16 => return None,
        ([[0xff, 0xfe], pairs @ ..], []) => (u16::from_le_bytes, pairs),
        ([[0xfe, 0xff], pairs @ ..], []) => (u16::from_be_bytes, pairs),
        _ => return None,
    };
    char::decode_utf16(pairs.iter().copied().map(unit)).collect::<Result<_, _>>().ok()
}

pub struct Part {
    pub bytes: Bytes,
    pub decoder: Decoder,
    /// What the decoder has made of the bytes.
    pub decoded: Option<String>,
    pub schema: Option<SchemaId>,
    /// With a Protobuf schema.
    pub message: Option<String>,
    /// Why it is not decoded or, if it is, why that is a guess.
    pub problem: Option<String>,
}

impl Part {
    pub fn new(bytes: &Bytes, decoder: Decoder) -> Self {
        let (decoded, problem) = match decoder.convert(bytes).transpose() {
            Ok(decoded) => (decoded, None),
            Err(problem) => (None, Some(problem)),
        };
        Self { bytes: bytes.clone(), decoder, decoded, schema: None, message: None, problem }
    }

    pub fn content(&self) -> &[u8] {
        self.decoded.as_ref().map_or(&self.bytes, String::as_bytes)
    }

    /// Whether it is shown in hexadecimal.
    pub fn is_binary(&self) -> bool {
        match self.decoder {
            Decoder::Hex => true,
            Decoder::Text => false,
            _ => self.decoded.is_none() && !is_text(&self.bytes),
        }
    }

    /// The type that undecoded bytes of this length usually have, and their value if they do.
    pub fn reading(&self) -> Option<(&'static str, String)> {
        let (name, decoder) = match self.bytes.len() {
            4 => ("Integer", Decoder::Integer),
            8 => ("Long", Decoder::Long),
            16 => ("UUID", Decoder::Uuid),
            _ => return None,
        };
        let is_open = self.decoder == Decoder::Automatic && self.is_binary();
        Some((name, decoder.convert(&self.bytes).filter(|_| is_open)?.ok()?))
    }

    /// The content without needless escapes, if it is shown as JSON.
    pub fn as_json(&self) -> Option<Cow<'_, str>> {
        let text = std::str::from_utf8(self.content()).ok();
        let text = text.filter(|_| !matches!(self.decoder, Decoder::Text | Decoder::Hex))?;
        Some(json_text::readable(json_text::parse(text)?.get()))
    }

    /// For the page, with at most `bytes_max` of text.
    pub fn shown(&self, bytes_max: usize) -> Value {
        let json = self.as_json();
        let is_binary = self.is_binary();
        let text = escaped(json.as_deref().map_or(self.content(), str::as_bytes), bytes_max);
        let (main, beside) =
            if is_binary { (hexadecimal(&self.bytes, bytes_max), Some(text.text)) } else { (text, None) };
        json!({
            "text": main.text,
            "isCut": main.is_truncated,
            "isEscaped": main.is_escaped,
            "isBinary": is_binary,
            "isJson": json.is_some() && !is_binary,
            "isDecoded": self.decoded.is_some(),
            "asText": beside,
            "reading": self.reading(),
            "size": self.bytes.len(),
            "schema": self.schema.map(|id| id.to_string()),
            "message": self.message,
            "problem": self.problem,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(bytes: &[u8], decoder: Decoder) -> Value {
        Part::new(&Bytes::copy_from_slice(bytes), decoder).shown(100)
    }

    #[test]
    fn each_decoder_reads_what_its_serializer_writes() {
        let wide: Vec<u8> = "\u{feff}from Windows".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (bytes, decoder, text) in [
            (&(-2_i16).to_be_bytes()[..], Decoder::Short, "-2"),
            (&7_i32.to_be_bytes(), Decoder::Integer, "7"),
            (&i64::MAX.to_be_bytes(), Decoder::Long, "9223372036854775807"),
            (&0.1_f32.to_be_bytes(), Decoder::Float, "0.1"),
            (&1e300_f64.to_be_bytes(), Decoder::Double, "1e300"),
            (&[0xab; 16], Decoder::Uuid, "abababab-abab-abab-abab-abababababab"),
            (b"ab", Decoder::Hex, "61 62"),
            (br#""\u00e9""#, Decoder::Json, r#""é""#),
            (br#""\u00e9""#, Decoder::Text, r#""\u00e9""#),
            (&wide, Decoder::Automatic, "from Windows"),
        ] {
            let part = shown(bytes, decoder);
            assert_eq!((&part["text"], &part["problem"]), (&json!(text), &Value::Null));
        }
    }

    #[test]
    fn what_a_decoder_cannot_read_is_shown_as_it_is() {
        let part = shown(b"abc", Decoder::Long);
        assert_eq!(part["text"], "abc");
        assert_eq!(part["problem"], "It has 3 bytes, but a Long has 8. Choose another decoder.");
        assert!(shown(b"{", Decoder::Json)["problem"].is_string());
        let number = shown(&25_264_387_i64.to_be_bytes(), Decoder::Automatic);
        assert_eq!(number["text"], "00 00 00 00 01 81 81 03");
        assert_eq!(number["reading"], json!(["Long", "25264387"]));
    }
}
