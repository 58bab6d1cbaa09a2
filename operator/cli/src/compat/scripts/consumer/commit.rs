//! A committed offset in `__consumer_offsets`, as the formatters of Kafka 3 and 4 print it.

use model::Uuid;
use records::Record;
use serde_json::json;
use wire::{DecodeError, Decoder, Limits, Message, OffsetCommitKey, OffsetCommitValue};

/// A commit, or the deletion of one.
pub struct Commit {
    key_type: i16,
    key: OffsetCommitKey,
    /// With its version.
    value: Option<(i16, OffsetCommitValue)>,
}

impl Commit {
    /// `None` for the other records of the topic.
    pub fn decode(record: &Record) -> Result<Option<Self>, DecodeError> {
        let Some(key) = &record.key else { return Ok(None) };
        let mut decoder = Decoder::new(key.clone(), Limits::RECORD);
        let key_type = decoder.i16()?;

        // Both types of key have the same fields.
        if !matches!(key_type, 0 | 1) {
            return Ok(None);
        }

        let key = OffsetCommitKey::decode(&mut decoder, 0)?;
        let value = record.value.clone().map(|value| {
            let mut decoder = Decoder::new(value, Limits::RECORD);
            let version = decoder.i16()?;
            Ok((version, OffsetCommitValue::decode(&mut decoder, version)?))
        });
        Ok(Some(Self { key_type, key, value: value.transpose()? }))
    }

    /// Without a line end, as in Kafka.
    pub fn json(&self) -> String {
        let OffsetCommitKey { group, topic, partition } = &self.key;
        let key = format!(
            r#"{{"type":{},"data":{{"group":{},"topic":{},"partition":{partition}}}}}"#,
            self.key_type,
            json!(group),
            json!(topic)
        );

        let value = self.value.as_ref().map_or("null".to_owned(), |(version, value)| {
            let fields = [
                ("offset", json!(value.offset), true),
                ("leaderEpoch", json!(value.leader_epoch), *version >= 3),
                ("metadata", json!(value.metadata), true),
                ("commitTimestamp", json!(value.commit_timestamp), true),
                ("expireTimestamp", json!(value.expire_timestamp), *version == 1),
                ("topicId", json!(value.topic_id.to_string()), value.topic_id != Uuid::ZERO),
            ];
            let fields = fields
                .iter()
                .filter(|(.., is_present)| *is_present)
                .map(|(name, value, _)| format!("\"{name}\":{value}"));
            format!(r#"{{"version":{version},"data":{{{}}}}}"#, crate::compat::scripts::joined(fields, ","))
        });
        format!(r#"{{"key":{key},"value":{value}}}"#)
    }

    pub fn text(&self) -> String {
        let value = self.value.as_ref().map_or("NULL".to_owned(), |(_, value)| {
            let epoch = if value.leader_epoch < 0 { "Optional.empty".to_owned() } else { format!("Optional[{}]", value.leader_epoch) };
            let expiry = if value.expire_timestamp < 0 { "None".to_owned() } else { format!("Some({})", value.expire_timestamp) };
            let OffsetCommitValue { offset, metadata, commit_timestamp, .. } = value;
            format!("OffsetAndMetadata(offset={offset}, leaderEpoch={epoch}, metadata={metadata}, commitTimestamp={commit_timestamp}, expireTimestamp={expiry})")
        });
        format!("[{},{},{}]::{value}\n", self.key.group, self.key.topic, self.key.partition)
    }
}
