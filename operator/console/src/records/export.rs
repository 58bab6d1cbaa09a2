//! The records that a search has found, whole, as the JSON Lines that `ottla produce --input json` reads.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use admin::record_line::record_json;
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use schemas::SchemaId;
use serde::Deserialize;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

use super::decoded::Decoded;
use super::isolation;
use super::reader::{PARTS, Reader};
use crate::call::{Call, parse_body};
use crate::error::{Kind, Result, needing};

/// A response ends at one of these, and the page asks for the rest.
const RESPONSE_BYTES: usize = 4 << 20;
const RESPONSE_TIME: Duration = Duration::from_secs(2);
const OFFSETS_MAX: usize = 5000;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ExportRequest {
    topic_id: String,
    partition: i32,
    offsets: Vec<String>,
}

/// The lines of the lowest offsets. `done` counts these offsets, and `written` those that still have a record.
pub async fn lines(call: &Call<'_>) -> Result<Value> {
    let requested: ExportRequest = parse_body(&call.body)?;
    let topic = call.current_topic().await?;
    let partition = TopicPartition::new(&topic.name, PartitionIndex(requested.partition));
    if requested.topic_id != topic.id.to_string() || topic.partition(partition.partition).is_none() {
        return Err(Kind::Conflict
            .error(format!("Topic {} was created again since the search. Search again.", partition.topic)));
    }

    let left: Option<BTreeSet<Offset>> =
        requested.offsets.iter().take(OFFSETS_MAX).map(|it| it.parse().ok().map(Offset)).collect();
    let mut left =
        left.ok_or_else(|| Kind::Invalid.error("An offset to export is not a number. Search again."))?;
    let mut reader = Reader::new(call, &topic.name)?;
    let is_decoded = call.text("export") == "decoded";
    let _permit = call.console.reads.acquire().await;
    let count = left.len();
    let started = Instant::now();
    let mut text = String::new();
    let mut written = 0;
    'fetches: while let Some(&first) = left.first().filter(|_| started.elapsed() < RESPONSE_TIME) {
        let fetched = match call.client.fetch_batches_at(isolation(call), &partition, first).await {
            Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => {
                left.pop_first();
                continue;
            }
            fetched => fetched.map_err(needing(format!("Read on topic {}", partition.topic)))?,
        };

        for record in fetched.records() {
            let record = record?;
            if left.contains(&record.offset) {
                left = left.split_off(&record.offset.plus(1));
                let plain = record_json(&partition, &record);
                let decoded =
                    if is_decoded { decoded_line(&plain, reader.decode(record).await) } else { None };
                text.extend([decoded.unwrap_or_else(|| plain.to_string()).as_str(), "\n"]);
                written += 1;
            }
            if text.len() > RESPONSE_BYTES || left.is_empty() {
                break 'fetches;
            }
        }

        left = left.split_off(&fetched.next_offset);
        // A throttled fetch is empty.
        if fetched.bytes.is_empty() {
            tokio::time::sleep(RESPONSE_TIME / 10).await;
        }
    }

    Ok(json!({"text": text, "done": count - left.len(), "written": written, "problem": reader.problem()}))
}

/// With the decoded key and value embedded, as `ottla consume --decode` writes them.
fn decoded_line(plain: &Value, decoded: Decoded) -> Option<String> {
    let mut fields: BTreeMap<String, Box<RawValue>> = serde_json::from_str(&plain.to_string()).ok()?;
    for (name, part) in PARTS.into_iter().zip(decoded.parts) {
        let Some((text, schema)) = part.and_then(|part| Some((part.decoded?, part.schema))) else { continue };
        let embedded = RawValue::from_string(text.clone()).ok().filter(|_| !text.contains(['\n', '\r']));
        fields.insert(name.to_owned(), embedded.or_else(|| to_raw_value(&text).ok())?);
        fields.remove(&format!("{name}Encoding"));
        let id = match schema {
            Some(SchemaId::Id(id)) => json!(id),
            Some(guid) => json!(guid.to_string()),
            None => continue,
        };
        fields.insert(format!("{name}SchemaId"), to_raw_value(&id).ok()?);
    }
    serde_json::to_string(&fields).ok()
}
