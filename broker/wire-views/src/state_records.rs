//! The records in which coordinators store their state, as JSON.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde_json::Value;
use wire::{ConsumerProtocolAssignment, ConsumerProtocolSubscription, DecodeError, Decoder, Limits, Message};

use crate::{Json, Kind, MESSAGES};

/// By their numbers in the log.
const TRANSACTION_STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];

/// A coordinator's topic. Each numbers its key types independently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateTopic {
    /// `__consumer_offsets`.
    Offsets,
    /// `__transaction_state`.
    Transactions,
    /// `__share_group_state`.
    ShareState,
}

/// A record as Kafka's converters print it.
#[derive(Debug)]
pub struct StateRecord {
    /// The name of its type, such as `OffsetCommit`.
    pub name: &'static str,
    /// The key.
    pub key: Value,
    /// The version and the value, unless it is a tombstone.
    pub value: Option<(i16, Value)>,
}

impl StateTopic {
    fn for_message(name: &str) -> Self {
        if name.starts_with("TransactionLog") {
            Self::Transactions
        } else if name.starts_with("ShareSnapshot") || name.starts_with("ShareUpdate") {
            Self::ShareState
        } else {
            Self::Offsets
        }
    }

    /// Decodes a record of this topic. `None` for an unknown key type, which Kafka skips.
    pub fn read(self, key: Bytes, value: Option<Bytes>) -> Result<Option<StateRecord>, DecodeError> {
        let mut decoder = Decoder::new(key, Limits::RECORD);
        let key_type = decoder.i16()?;
        let find = |kind| MESSAGES.iter().find(|it| it.kind == kind && Self::for_message(it.name) == self);
        let Some((key_message, value_message)) = find(Kind::Key(key_type)).zip(find(Kind::Value(key_type)))
        else {
            return Ok(None);
        };

        let version = *key_message.versions.end();
        let key = (key_message.decode)(&mut decoder, version)?.json(version);
        let mut record = StateRecord { name: key_message.name.trim_end_matches("Key"), key, value: None };
        if let Some(value) = value {
            let mut decoder = Decoder::new(value, Limits::RECORD);
            let version = decoder.i16()?;
            record.value = Some((version, (value_message.decode)(&mut decoder, version)?.json(version)));
        }
        Ok(Some(record))
    }
}

/// The key and value as JSON text for people, or a sentence that says why not. The key starts with the record's
/// `type`. `None` for topics other than `__consumer_offsets` and `__transaction_state`.
pub fn decode(
    topic: &str,
    key: &[u8],
    value: Option<&[u8]>,
) -> Option<Result<(String, Option<String>), String>> {
    let state_topic = match topic {
        "__consumer_offsets" => StateTopic::Offsets,
        "__transaction_state" => StateTopic::Transactions,
        _ => return None,
    };
    Some(match state_topic.read(Bytes::copy_from_slice(key), value.map(Bytes::copy_from_slice)) {
        Ok(Some(StateRecord { name, key, value })) => {
            let fields =
                key.as_object().into_iter().flatten().map(|(name, value)| format!(",\"{name}\":{value}"));
            let key = format!("{{\"type\":\"{name}\"{}}}", fields.collect::<Vec<_>>().concat());
            Ok((key, value.map(|(_, value)| readable(value).to_string())))
        }
        Ok(None) => Err(format!("Its key has a type that this version does not know in {topic}.")),
        Err(error) => Err(format!("It is not a valid record of {topic}: {error}.")),
    })
}

fn readable(mut value: Value) -> Value {
    if let Some(status) = value.get_mut("transactionStatus")
        && let Some(name) =
            status.as_u64().and_then(|number| TRANSACTION_STATES.get(usize::try_from(number).ok()?))
    {
        *status = Value::from(*name);
    }
    if value["protocolType"] == "consumer" {
        for member in value.get_mut("members").and_then(Value::as_array_mut).into_iter().flatten() {
            expand::<ConsumerProtocolSubscription>(&mut member["subscription"]);
            expand::<ConsumerProtocolAssignment>(&mut member["assignment"]);
        }
    }
    value
}

/// Replaces base64 with the message in it, if it is one. A newer version only appends fields.
fn expand<M: Message + Json>(field: &mut Value) -> Option<()> {
    let mut decoder = Decoder::new(Bytes::from(STANDARD.decode(field.as_str()?).ok()?), Limits::RECORD);
    let version = decoder.i16().ok()?.min(*M::VERSIONS.end());
    *field = M::decode(&mut decoder, version).ok()?.json(version);
    Some(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_key_names_its_type_and_other_data_is_not_decoded() {
        let key = b"\0\x01\0\x01g\0\x01t\0\0\0\x02";
        let (text, value) = decode("__consumer_offsets", key, None).unwrap().unwrap();
        let expected = json!({"type": "OffsetCommit", "group": "g", "topic": "t", "partition": 2});
        assert_eq!((text.parse::<Value>().unwrap(), value), (expected, None));
        assert_eq!(decode("orders", key, None), None);
        assert!(decode("__transaction_state", key, None).unwrap().is_err());
        assert!(decode("__consumer_offsets", key, Some(b"\0\x01")).unwrap().is_err());
    }

    #[test]
    fn states_have_names_and_only_consumers_have_subscriptions() {
        assert_eq!(readable(json!({"transactionStatus": 4}))["transactionStatus"], "CompleteCommit");
        assert_eq!(readable(json!({"transactionStatus": 99}))["transactionStatus"], 99);
        let subscription = STANDARD.encode(b"\0\0\0\0\0\x01\0\x01t\xff\xff\xff\xff");
        let group = |kind| json!({"protocolType": kind, "members": [{"subscription": subscription, "assignment": ""}]});
        assert_eq!(readable(group("consumer"))["members"][0]["subscription"]["topics"], json!(["t"]));
        assert_eq!(readable(group("connect")), group("connect"));
    }
}
