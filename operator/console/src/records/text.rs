//! Records as text: decoded by their schemas, filtered, and shortened.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use records::Record;
use regex::bytes::{Regex, RegexBuilder};
use registry_client::Registry;
use schemas::{Framed, KEY_SCHEMA_HEADER, SchemaId, VALUE_SCHEMA_HEADER};
use serde_json::{Value, json};

use crate::error::{Error, Kind, Result};

const FILTER_BYTES_MAX: usize = 1024;
const HEADERS_MAX: usize = 100;
/// Other data, such as a number, can also start with a zero byte. One step asks for at most this many ids of
/// keys in vain, and as many of values.
const UNUSABLE_IDS_MAX: usize = 100;

pub struct Filter {
    pattern: Regex,
    /// Whether it applies to the key, the value and the headers.
    parts: [bool; 3],
}

impl Filter {
    /// Text is found in any case. A regular expression is taken as it is written.
    pub fn new(text: &str, part: &str, is_regex: bool) -> Result<Option<Self>> {
        if text.len() > FILTER_BYTES_MAX {
            return Err(Kind::Invalid.error(format!("The filter is longer than {FILTER_BYTES_MAX} bytes.")));
        }
        let parts = ["key", "value", "headers"].map(|name| part.is_empty() || part == name);
        if parts == [false; 3] {
            return Err(
                Kind::Invalid.error("A filter applies to the key, the value, the headers, or all of them.")
            );
        }
        let pattern = if is_regex { text.to_owned() } else { regex::escape(text) };
        let pattern = RegexBuilder::new(&pattern).case_insensitive(!is_regex).size_limit(1 << 20).build();
        let pattern =
            pattern.map_err(|error| Kind::Invalid.error(format!("The filter is not valid: {error}")))?;
        Ok((!text.is_empty()).then_some(Self { pattern, parts }))
    }
}

/// Reads the records of one topic for one request.
pub struct Reader {
    registry: Option<Arc<Registry>>,
    /// The subjects of keys and of values.
    subjects: [String; 2],
    filter: Option<Filter>,
    /// Of keys and of values, why each of these schemas cannot be used.
    unusable: [HashMap<SchemaId, String>; 2],
    /// Why nothing more is decoded.
    registry_failure: Option<String>,
}

/// A key or a value.
#[derive(Default)]
pub struct Part {
    pub bytes: Option<Bytes>,
    /// As JSON, by its schema.
    pub decoded: Option<String>,
    schema: Option<SchemaId>,
    /// Why it names a schema but is not decoded.
    problem: Option<String>,
}

pub struct Shown {
    record: Record,
    pub key: Part,
    pub value: Part,
}

impl Reader {
    pub fn new(registry: Option<Arc<Registry>>, topic: &str, filter: Option<Filter>) -> Self {
        let subjects = ["key", "value"].map(|part| format!("{topic}-{part}"));
        Self { registry, subjects, filter, unusable: Default::default(), registry_failure: None }
    }

    /// Why some records that name a schema were not decoded.
    pub fn problem(&self) -> Option<String> {
        let (part, _) = ["keys", "values"]
            .iter()
            .zip(&self.unusable)
            .rfind(|(_, ids)| ids.len() == UNUSABLE_IDS_MAX)
            .unzip();
        let gave_up = part.map(|part| {
            format!(
                "Further {part} were not decoded, because {UNUSABLE_IDS_MAX} of them name no existing schema."
            )
        });
        self.registry_failure.clone().or(gave_up)
    }

    pub async fn matches(&mut self, record: &Record) -> bool {
        let Some(parts) = self.filter.as_ref().map(|filter| filter.parts) else { return true };
        for index in (0..2).filter(|index| parts[*index]) {
            let part = self.part(record, index).await;
            if part
                .decoded
                .as_ref()
                .map(String::as_bytes)
                .or(part.bytes.as_deref())
                .is_some_and(|it| self.finds(it))
            {
                return true;
            }
        }
        let mut texts =
            record.headers.iter().flat_map(|header| [Some(&header.key), header.value.as_ref()]).flatten();
        parts[2] && texts.any(|text| self.finds(text))
    }

    fn finds(&self, text: &[u8]) -> bool {
        self.filter.as_ref().is_some_and(|filter| filter.pattern.is_match(text))
    }

    pub async fn decode(&mut self, record: Record) -> Shown {
        Shown { key: self.part(&record, 0).await, value: self.part(&record, 1).await, record }
    }

    async fn part(&mut self, record: &Record, index: usize) -> Part {
        let (bytes, header) = [(&record.key, KEY_SCHEMA_HEADER), (&record.value, VALUE_SCHEMA_HEADER)][index];
        let mut part = Part { bytes: bytes.clone(), ..Default::default() };
        let header = record.headers.iter().rfind(|it| it.key == header).and_then(|it| it.value.as_deref());
        let framed = bytes.as_deref().and_then(|data| Framed::new(data, header));
        let registry = self.registry.as_ref().filter(|_| self.registry_failure.is_none());
        let Some((framed, registry)) = framed.zip(registry) else { return part };
        let unusable = &mut self.unusable[index];
        if unusable.contains_key(&framed.id) || unusable.len() == UNUSABLE_IDS_MAX {
            part.problem = unusable.get(&framed.id).cloned();
            return part;
        }
        match registry.decoder(framed.id, &self.subjects[index]).await.map_err(Error::from) {
            Ok(decoder) => match decoder.decode(&framed) {
                Ok(json) => (part.decoded, part.schema) = (Some(json), Some(framed.id)),
                Err(error) => part.problem = Some(format!("It does not match schema {}: {error}", framed.id)),
            },
            Err(error) if matches!(error.kind, Kind::NotFound | Kind::Invalid) => {
                let problem =
                    format!("It seems to have schema {}, which cannot be used: {}", framed.id, error.message);
                part.problem = Some(unusable.entry(framed.id).or_insert(problem).clone());
            }
            Err(error) => {
                self.registry_failure =
                    Some(format!("Records are shown and filtered undecoded. {}", error.message));
            }
        }
        part
    }
}

impl Shown {
    /// With at most `bytes_max` of its key and of its value, and as much of its headers.
    pub fn json(&self, partition: i32, bytes_max: usize) -> Value {
        let all = &self.record.headers;
        let header_bytes = (bytes_max / all.len().clamp(1, HEADERS_MAX)).max(64);
        let headers = all.iter().take(HEADERS_MAX.min(bytes_max / 64)).map(|header| {
            json!([
                shorten(&header.key, header_bytes),
                header.value.as_ref().map(|it| shorten(it, header_bytes))
            ])
        });
        json!({
            "partition": partition,
            "offset": self.record.offset.to_string(),
            "timestamp": self.record.timestamp.0,
            "key": self.key.json(bytes_max),
            "value": self.value.json(bytes_max),
            "headers": headers.collect::<Vec<_>>(),
            "headerCount": all.len(),
        })
    }
}

impl Part {
    fn json(&self, bytes_max: usize) -> Value {
        let Some(bytes) = &self.bytes else { return Value::Null };
        let mut json = shorten(self.decoded.as_ref().map_or(bytes, String::as_bytes), bytes_max);
        json["size"] = json!(bytes.len());
        json["schema"] = json!(self.schema.map(|id| id.to_string()));
        json["problem"] = json!(self.problem);
        json
    }
}

/// The start of `bytes` as text or, if it is not text, in hexadecimal.
fn shorten(bytes: &[u8], bytes_max: usize) -> Value {
    let start = &bytes[..bytes.len().min(bytes_max)];
    let text = match std::str::from_utf8(start) {
        // Only the limit has split a character.
        Err(error) if error.error_len().is_none() && start.len() < bytes.len() => {
            std::str::from_utf8(&start[..error.valid_up_to()]).ok()
        }
        text => text.ok(),
    };
    match text
        .filter(|text| !text.contains(|it: char| it.is_ascii_control() && !matches!(it, '\t' | '\n' | '\r')))
    {
        Some(text) => json!({"text": text, "isBinary": false, "isCut": text.len() < bytes.len()}),
        None => {
            let pairs: Vec<String> =
                bytes.iter().take(bytes_max / 3).map(|byte| format!("{byte:02x}")).collect();
            json!({"text": pairs.join(" "), "isBinary": true, "isCut": pairs.len() < bytes.len()})
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_cut_between_characters_and_other_bytes_are_hexadecimal() {
        assert_eq!(shorten("aé".as_bytes(), 2), json!({"text": "a", "isBinary": false, "isCut": true}));
        assert_eq!(shorten(b"a\n", 2), json!({"text": "a\n", "isBinary": false, "isCut": false}));
        assert_eq!(shorten(b"a\xc3", 6), json!({"text": "61 c3", "isBinary": true, "isCut": false}));
        assert_eq!(shorten(&[0, 0, 0, 7], 6), json!({"text": "00 00", "isBinary": true, "isCut": true}));
    }

    #[test]
    fn a_filter_is_text_in_any_case_unless_it_is_an_expression() {
        let finds = |filter, is_regex, text: &str| {
            Filter::new(filter, "", is_regex).unwrap().unwrap().pattern.is_match(text.as_bytes())
        };
        assert!(finds("É.(", false, "xé.(") && !finds("a.c", false, "abc"));
        assert!(finds("^a.c$", true, "abc") && !finds("A", true, "a"));
        assert!(Filter::new("(", "", true).is_err() && Filter::new("a", "offset", false).is_err());
        assert!(
            Filter::new(&"x".repeat(1025), "", false).is_err()
                && Filter::new("", "", false).unwrap().is_none()
        );
    }
}
