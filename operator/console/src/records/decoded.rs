//! A record with its decoded key and value: its fields, and what the page gets of it.

use bytes::Bytes;
use records::Record;
use serde_json::{Value, json};

use super::condition::field::{Field, Root};
use super::json_text;
use super::part::{Decoder, Part};
use super::text::{escaped, hexadecimal};

/// Headers share the bytes of one value, but each gets at least this many.
const HEADER_BYTES_MIN: usize = 128;
const HEADERS_MAX: usize = 2000;

pub struct Decoded {
    pub record: Record,
    /// The key and the value.
    pub parts: [Option<Part>; 2],
}

impl Decoded {
    /// The values of a field, each as JSON. An array or a repeated header can give several.
    pub fn values(&self, field: &Field) -> Vec<String> {
        let inside = |part: Option<&Part>| {
            let text = part.map_or("null".into(), |part| String::from_utf8_lossy(part.content()));
            let json = json_text::with_finite_numbers(&text);
            // The text `null` is not a null key or a tombstone.
            let is_text = part.is_some_and(|part| part.bytes == "null");
            match (part, json_text::parse(&json).filter(|_| !is_text)) {
                (Some(part), _) if part.is_binary() && field.is_whole() => {
                    let reading = part.reading().map(|(_, value)| value);
                    vec![
                        json!(reading.unwrap_or_else(|| hexadecimal(&part.bytes, usize::MAX).text))
                            .to_string(),
                    ]
                }
                (_, Some(json)) => field.find(json).into_iter().map(|it| it.get().to_owned()).collect(),
                (_, None) if field.is_whole() => vec![json!(text).to_string()],
                (_, None) => Vec::new(),
            }
        };
        match &field.root {
            Root::Key => inside(self.parts[0].as_ref()),
            Root::Value => inside(self.parts[1].as_ref()),
            Root::Header(name) => (self.record.headers.iter().filter(|header| header.key == name))
                .flat_map(|header| {
                    inside(header.value.as_ref().map(|it| Part::new(it, Decoder::Automatic)).as_ref())
                })
                .collect(),
        }
    }

    /// The text of a field's column; null if the record lacks the field.
    pub fn cell(&self, field: &Field, bytes_max: usize) -> Value {
        let plain = |json: &String| {
            serde_json::from_str(json).unwrap_or_else(|_| json_text::readable(json).into_owned())
        };
        let texts: Vec<String> = self.values(field).iter().map(plain).collect();
        let excerpt = escaped(texts.join(", ").as_bytes(), bytes_max);
        json!((!texts.is_empty()).then(|| excerpt.text + if excerpt.is_truncated { "…" } else { "" }))
    }

    /// With at most `bytes_max` of its key and of its value, and about as much of its headers.
    pub fn shown(&self, partition: i32, bytes_max: usize) -> Value {
        let all = &self.record.headers;
        let mut left = bytes_max;
        let mut header_part = |bytes: &Bytes, decoder| {
            let share = left.max(HEADER_BYTES_MIN);
            left = left.saturating_sub(bytes.len());
            Part::new(bytes, decoder).shown(share)
        };

        let headers = all.iter().take(HEADERS_MAX.min(bytes_max / HEADER_BYTES_MIN)).map(|header| {
            json!([
                header_part(&header.key, Decoder::Text),
                header.value.as_ref().map(|value| header_part(value, Decoder::Automatic))
            ])
        });

        let [key, value] = self.parts.each_ref().map(|part| part.as_ref().map(|part| part.shown(bytes_max)));
        json!({
            "partition": partition,
            "offset": self.record.offset.to_string(),
            "timestamp": self.record.timestamp.0,
            "key": key,
            "value": value,
            "headers": headers.collect::<Vec<_>>(),
            "headerCount": all.len(),
        })
    }
}
