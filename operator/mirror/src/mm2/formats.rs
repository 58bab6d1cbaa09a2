//! The records of MirrorMaker 2. Integers are big-endian, and a string is its length in two bytes and UTF-8.

use bytes::{Buf, BufMut};
use model::{PartitionIndex, TopicPartition};
use serde_json::{Value, json};

use crate::store::Pair;

const VERSION: i16 = 0;

fn put_str(bytes: &mut Vec<u8>, text: &str) {
    // The protocol allows no longer name or metadata.
    let text = &text[..text.floor_char_boundary(i16::MAX as usize)];
    bytes.put_i16(text.len() as i16);
    bytes.put_slice(text.as_bytes());
}

fn get_str(bytes: &mut &[u8]) -> Option<String> {
    let length = usize::try_from(bytes.try_get_i16().ok()?).ok()?;
    String::from_utf8(bytes.split_off(..length)?.to_vec()).ok()
}

fn put_partition(bytes: &mut Vec<u8>, partition: &TopicPartition) {
    put_str(bytes, &partition.topic);
    bytes.put_i32(partition.partition.0);
}

fn get_partition(bytes: &mut &[u8]) -> Option<TopicPartition> {
    Some(TopicPartition::new(get_str(bytes)?, PartitionIndex(bytes.try_get_i32().ok()?)))
}

fn get_offsets(bytes: &mut &[u8]) -> Option<(i64, i64)> {
    let offsets = (bytes.try_get_i64().ok()?, bytes.try_get_i64().ok()?);
    Some(offsets)
        .filter(|(source, target)| [source, target].iter().all(|offset| (0..i64::MAX).contains(offset)))
}

pub(crate) fn heartbeat(source_alias: &str, target_alias: &str, time_ms: i64) -> Pair {
    let mut key = Vec::new();
    let mut value = Vec::new();
    put_str(&mut key, source_alias);
    put_str(&mut key, target_alias);
    value.put_i16(VERSION);
    value.put_i64(time_ms);
    (key, value)
}

/// The checkpoint record with the next offsets that a group reads on both sides. The partition has
/// its name on the target.
pub(crate) fn checkpoint(
    group: &str,
    partition: &TopicPartition,
    (source, target): (i64, i64),
    metadata: &str,
) -> Pair {
    let mut key = Vec::new();
    let mut value = Vec::new();
    put_str(&mut key, group);
    put_partition(&mut key, partition);
    value.put_i16(VERSION);
    value.put_i64(source);
    value.put_i64(target);
    put_str(&mut value, metadata);
    (key, value)
}

pub(crate) fn parse_checkpoint(
    mut key: &[u8],
    mut value: &[u8],
) -> Option<((String, TopicPartition), (i64, i64))> {
    value.try_get_i16().ok().filter(|version| *version == VERSION)?;
    Some(((get_str(&mut key)?, get_partition(&mut key)?), get_offsets(&mut value)?))
}

/// The offset sync record with the offsets of one record on both sides. The partition has its name
/// on the source.
pub(crate) fn sync(partition: &TopicPartition, (source, target): (i64, i64)) -> Pair {
    let mut key = Vec::new();
    put_partition(&mut key, partition);
    (key, [source, target].map(i64::to_be_bytes).concat())
}

pub(crate) fn parse_sync(mut key: &[u8], mut value: &[u8]) -> Option<(TopicPartition, (i64, i64))> {
    Some((get_partition(&mut key)?, get_offsets(&mut value)?))
}

/// Kafka Connect's record of the last copied offset. Connect finds a key by its bytes, so the order of fields matters.
pub(crate) fn progress(connector: &str, source_alias: &str, partition: &TopicPartition, last: i64) -> Pair {
    let connector = json!(connector);
    let cluster = json!(source_alias);
    let topic = json!(partition.topic);
    let key = format!(
        r#"[{connector},{{"cluster":{cluster},"partition":{},"topic":{topic}}}]"#,
        partition.partition
    );
    (key.into_bytes(), format!(r#"{{"offset":{last}}}"#).into_bytes())
}

/// The partition of a record of this connector and source, and the offset to copy next, if there is one.
pub(crate) fn parse_progress(
    connector: &str,
    source_alias: &str,
    key: &[u8],
    value: &[u8],
) -> Option<(TopicPartition, Option<i64>)> {
    let key: Value = serde_json::from_slice(key).ok()?;
    if key[0] != connector || key[1]["cluster"] != source_alias {
        return None;
    }
    let index = i32::try_from(key[1]["partition"].as_i64()?).ok()?;
    let last = serde_json::from_slice::<Value>(value).ok().and_then(|value| value["offset"].as_i64());
    let next = last.filter(|last| *last >= 0).and_then(|last| last.checked_add(1));
    Some((TopicPartition::new(key[1]["topic"].as_str()?, PartitionIndex(index)), next))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex((key, value): &Pair) -> String {
        [key, value].map(|bytes| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>()).join(" ")
    }

    #[test]
    fn records_have_mirror_maker_2s_layout() {
        assert_eq!(hex(&heartbeat("a", "b", 1000)), "000161000162 000000000000000003e8");
        let partition = TopicPartition::new("a.t", PartitionIndex(2));
        let record = checkpoint("g", &partition, (10, 7), "");
        assert_eq!(hex(&record), "0001670003612e7400000002 0000000000000000000a00000000000000070000");
        assert_eq!(
            parse_checkpoint(&record.0, &record.1),
            Some((("g".to_owned(), partition.clone()), (10, 7)))
        );
        let (key, value) = sync(&partition, (10, 7));
        assert_eq!(parse_sync(&key, &value), Some((partition.clone(), (10, 7))));
        assert_eq!(parse_sync(&key[..3], &value), None);
    }

    #[test]
    fn connects_offset_is_the_last_one_copied() {
        let partition = TopicPartition::new("t", PartitionIndex(0));
        let (key, value) = progress("c", "a", &partition, 41);
        assert_eq!(key, br#"["c",{"cluster":"a","partition":0,"topic":"t"}]"#);
        assert_eq!(parse_progress("c", "a", &key, &value), Some((partition.clone(), Some(42))));
        assert_eq!(parse_progress("c", "a", &key, b""), Some((partition, None)));
        assert_eq!(parse_progress("MirrorCheckpointConnector", "a", &key, &value), None);
    }
}
