//! One record: for its page, or a part of it as a download.

use admin::record_line::record_json;
use bytes::Bytes;
use hyper::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use process::http::{Response, StatusCode};
use records::Record;
use serde_json::json;

use super::decoded::Decoded;
use super::reader::Reader;
use super::{isolation, transactions};
use crate::call::{Call, reply};
use crate::error::{Error, Kind, Result, needing};

/// How much of a key or value the page shows at first, and how much on request.
const DETAIL_BYTES: usize = 128 << 10;
const WHOLE_BYTES: usize = 4 << 20;

fn missing(partition: &TopicPartition, offset: Offset) -> Error {
    Kind::NotFound.error(format!(
        "Partition {partition} has no record at offset {offset}. It may have been deleted by retention or compaction, or \
         belong to a transaction that is not committed."
    ))
}

pub async fn fetch_one(call: &Call<'_>, partition: &TopicPartition, offset: Offset) -> Result<Record> {
    let _permit = call.console.reads.acquire().await;
    Ok(fetch(call, partition, offset).await?.0)
}

/// The record, and what is known of its transaction.
async fn fetch(
    call: &Call<'_>,
    partition: &TopicPartition,
    offset: Offset,
) -> Result<(Record, Option<&'static str>)> {
    let about = needing(format!("Read on topic {}", partition.topic));
    call.client
        .topic(&partition.topic)
        .await
        .map_err(&about)?
        .partition(partition.partition)
        .ok_or_else(|| missing(partition, offset))?;

    let fetched = call.client.fetch_batches_at(isolation(call), partition, offset).await.map_err(
        |error| match error.code() {
            Some(ErrorCode::OffsetOutOfRange) => missing(partition, offset),
            _ => about(error),
        },
    )?;

    let mut records = fetched.records();
    let record = records
        .next()
        .transpose()?
        .filter(|it| it.offset == offset)
        .ok_or_else(|| missing(partition, offset))?;
    Ok((record, transactions::for_last(&records, isolation(call))))
}

pub async fn one(call: &Call<'_>) -> Result<Response> {
    let topic = call.topic().await?;
    let place = call.number::<i32>("partition")?.zip(call.number::<i64>("offset")?);
    let (partition, offset) = place.ok_or_else(|| Kind::Invalid.error("Name a partition and an offset."))?;
    let topic_partition = TopicPartition::new(&topic.name, PartitionIndex(partition));
    let mut reader = Reader::new(call, &topic.name)?;
    let _permit = call.console.reads.acquire().await;
    let (record, transaction) = fetch(call, &topic_partition, Offset(offset)).await?;
    let decoded = reader.decode(record).await;

    if call.text("download").is_empty() {
        let mut shown =
            [decoded
                .shown(partition, if call.text("whole").is_empty() { DETAIL_BYTES } else { WHOLE_BYTES })];
        shown[0]["transaction"] = json!(transaction);
        transactions::complete(&call.client, &topic.name, &mut shown).await;
        let mut page = json!({"problem": reader.problem()});
        page["record"] = shown[0].take();
        return Ok(reply(&page));
    }

    let (name, content) = download(call, &topic_partition, decoded)?;
    let mut response = process::http::text(StatusCode::OK, content);
    let attachment = format!("attachment; filename=\"{topic_partition}-{offset}-{name}\"");
    response
        .headers_mut()
        .extend(HeaderValue::try_from(attachment).map(|value| (CONTENT_DISPOSITION, value)));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    Ok(response)
}

/// The end of the file's name, and its content. A key or value is as stored, unless `decoded` is set.
fn download(
    call: &Call<'_>,
    partition: &TopicPartition,
    Decoded { record, parts: [key, value] }: Decoded,
) -> Result<(String, Bytes)> {
    let (name, part) = match call.text("download") {
        "record" => {
            return Ok(("record.jsonl".to_owned(), format!("{}\n", record_json(partition, &record)).into()));
        }
        "header" => {
            let index: usize = call.number("header")?.unwrap_or_default();
            let header = (record.headers.get(index)).ok_or_else(|| {
                Kind::NotFound.error(format!("The record has no header {index}. Reload its page."))
            })?;
            return Ok((format!("header-{index}.bin"), header.value.clone().unwrap_or_default()));
        }
        "key" => ("key", key),
        _ => ("value", value),
    };
    let (bytes, decoded) = part.map(|part| (part.bytes, part.decoded)).unwrap_or_default();
    Ok(match decoded.filter(|_| !call.text("decoded").is_empty()) {
        Some(text) => (format!("{name}.json"), text.into()),
        None => (format!("{name}.bin"), bytes),
    })
}
