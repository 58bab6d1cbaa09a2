//! Decodes records, as text or with the schema of their internal topic.

use std::path::Path;

use admin::record_line::put_bytes;
use bytes::Bytes;
use clap::ValueEnum;
use records::{ControlRecordType, EndTxnMarker, Record};
use serde_json::{Map, Value, json};
use wire::{DecodeError, Limits, Message};
use wire_views::state_records::StateTopic;
use wire_views::{BoxedMessage, Kind, MESSAGES};

/// How records are decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Decoder {
    /// Any records, as text or base64
    Plain,
    /// Records of the metadata log and its snapshots
    Metadata,
    /// Records of __consumer_offsets
    Offsets,
    /// Records of __transaction_state
    Transactions,
    /// Records of __share_group_state
    ShareState,
}

impl Decoder {
    /// Chooses the decoder by the name of the partition directory.
    pub(super) fn for_file(path: &Path) -> Decoder {
        if path.file_name().is_some_and(|name| name == "bootstrap.checkpoint") {
            return Decoder::Metadata;
        }

        // Canonicalize, because a relative path may not include the directory name.
        let full = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let dir = full.parent().and_then(Path::file_name).map(|name| name.to_string_lossy().into_owned());
        match dir.as_deref().and_then(|dir| dir.rsplit_once('-')).map(|(topic, _)| topic) {
            Some("__cluster_metadata") => Decoder::Metadata,
            Some("__consumer_offsets") => Decoder::Offsets,
            Some("__transaction_state") => Decoder::Transactions,
            Some("__share_group_state") => Decoder::ShareState,
            _ => Decoder::Plain,
        }
    }

    /// Decodes a record to JSON. A record with an unknown key type, which Kafka skips, is shown undecoded.
    pub(super) fn decode(self, record: &Record, is_control: bool) -> Result<Value, DecodeError> {
        if is_control {
            return control(record);
        }
        match (self, &record.key, &record.value) {
            (Decoder::Metadata, _, Some(value)) => metadata(value.clone()),
            (Decoder::Offsets, Some(key), _) => keyed(StateTopic::Offsets, key, record),
            (Decoder::Transactions, Some(key), _) => keyed(StateTopic::Transactions, key, record),
            (Decoder::ShareState, Some(key), _) => keyed(StateTopic::ShareState, key, record),
            _ => Ok(plain(record)),
        }
    }
}

fn keyed(topic: StateTopic, key: &Bytes, record: &Record) -> Result<Value, DecodeError> {
    let Some(decoded) = topic.read(key.clone(), record.value.clone())? else { return Ok(plain(record)) };
    let mut json = json!({"type": decoded.name, "key": decoded.key, "value": Value::Null});
    if let Some((version, value)) = decoded.value {
        json["version"] = json!(version);
        json["value"] = value;
    }
    Ok(json)
}

/// Text or base64.
fn plain(record: &Record) -> Value {
    let mut fields = Map::new();
    put_bytes(&mut fields, "key", record.key.as_deref());
    put_bytes(&mut fields, "value", record.value.as_deref());

    let headers = record.headers.iter().map(|header| {
        let mut fields = Map::new();
        fields.insert("key".to_owned(), json!(String::from_utf8_lossy(&header.key)));
        put_bytes(&mut fields, "value", header.value.as_deref());
        Value::Object(fields)
    });

    let headers: Vec<Value> = headers.collect();
    if !headers.is_empty() {
        fields.insert("headers".to_owned(), Value::Array(headers));
    }
    Value::Object(fields)
}

/// A metadata record: a frame version, its type and version as unsigned varints, its body.
fn metadata(value: Bytes) -> Result<Value, DecodeError> {
    let mut decoder = wire::Decoder::new(value, Limits::RECORD);
    let frame_version = decoder.unsigned_varint()?;
    if frame_version != 1 {
        return Err(DecodeError::UnknownType {
            what: "metadata frame version",
            number: i64::from(frame_version),
        });
    }

    let record_type = decoder.unsigned_varint()?;
    let version = i16::try_from(decoder.unsigned_varint()?).unwrap_or(i16::MAX);
    let Some(message) = MESSAGES.iter().find(|message| message.kind == Kind::Metadata(record_type)) else {
        return Err(DecodeError::UnknownType {
            what: "metadata record type",
            number: i64::from(record_type),
        });
    };

    let decoded: BoxedMessage = (message.decode)(&mut decoder, version)?;
    decoder.finish()?;
    Ok(
        json!({"type": message.name.trim_end_matches("Record"), "version": version, "value": decoded.json(version)}),
    )
}

/// A control record: a KRaft record, a snapshot header or footer, or a transaction marker.
fn control(record: &Record) -> Result<Value, DecodeError> {
    let unknown = DecodeError::UnknownType { what: "control record", number: -1 };
    let kind = record.key.as_deref().map(ControlRecordType::from_key);
    let Some(Ok(kind)) = kind else { return Err(unknown) };
    let value = record.value.clone().unwrap_or_default();
    let json = match kind {
        ControlRecordType::Abort | ControlRecordType::Commit => {
            let marker = EndTxnMarker::from_value(&value).map_err(|_| unknown)?;
            json!({"coordinatorEpoch": marker.coordinator_epoch.0})
        }
        ControlRecordType::LeaderChange => versioned::<wire::LeaderChangeMessage>(value)?,
        ControlRecordType::SnapshotHeader => versioned::<wire::SnapshotHeaderRecord>(value)?,
        ControlRecordType::SnapshotFooter => versioned::<wire::SnapshotFooterRecord>(value)?,
        ControlRecordType::KRaftVersion => versioned::<wire::KRaftVersionRecord>(value)?,
        ControlRecordType::KRaftVoters => versioned::<wire::VotersRecord>(value)?,
        ControlRecordType::Unknown(_) => Value::Null,
    };
    Ok(json!({"type": format!("{kind:?}"), "value": json}))
}

/// A message whose first field is its own version.
fn versioned<M: Message + wire_views::Json>(value: Bytes) -> Result<Value, DecodeError> {
    let version = value.first_chunk().map_or(0, |bytes| i16::from_be_bytes(*bytes));
    let version = version.clamp(*M::VERSIONS.start(), *M::VERSIONS.end());
    M::from_bytes(value, version).map(|message| message.json(version))
}

/// A record's JSON for the text format: the type comes first, and the offset and timestamp are omitted.
pub(super) fn one_line(json: &Value) -> String {
    let Value::Object(fields) = json else { return json.to_string() };
    let shown: Map<String, Value> = fields
        .iter()
        .filter(|(name, _)| !matches!(name.as_str(), "type" | "offset" | "timestamp"))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    match fields.get("type").and_then(Value::as_str) {
        Some(name) => format!("{name} {}", Value::Object(shown)),
        None => Value::Object(shown).to_string(),
    }
}
