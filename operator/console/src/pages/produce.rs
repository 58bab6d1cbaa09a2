//! Writes one record, which may be a copy of another.

mod source;

use std::time::Duration;

use bytes::Bytes;
use client::{Producer, ProducerConfig, ProducerRecord};
use model::PartitionIndex;
use records::Header;
use registry_client::Version;
use schemas::{Encoder, KEY_SCHEMA_HEADER, VALUE_SCHEMA_HEADER};
use serde::Deserialize;
use serde_json::{Value, json};

use super::ownership::require_not_internal;
use crate::call::{Call, parse_body};
use crate::error::{Kind, Result, needing};

const RECORD_BYTES_MAX: usize = 16 << 20;
const DELIVERY_TIME_MAX: Duration = Duration::from_secs(20);

#[derive(Deserialize)]
struct Form {
    partition: Option<i32>,
    key: Part,
    value: Part,
    #[serde(default)]
    headers: Vec<(String, String)>,
    /// The record to copy. Its headers come before `headers`.
    source: Option<source::Source>,
}

#[derive(Deserialize)]
#[serde(tag = "format", rename_all = "camelCase")]
enum Part {
    Null,
    /// As in the source.
    Copy,
    Text {
        text: String,
    },
    /// JSON, for the latest version of a subject.
    Schema {
        text: String,
        subject: String,
        message: Option<String>,
    },
}

pub async fn send(call: &Call<'_>) -> Result<Value> {
    let form: Form = parse_body(&call.body)?;
    let topic = call.topic().await?;
    let name = &topic.name;
    require_not_internal(call, name).await?;

    let partition = form.partition.map(PartitionIndex);
    if let Some(partition) = partition.filter(|index| topic.partition(*index).is_none()) {
        return Err(
            Kind::Invalid.error(format!("Topic {name} has no partition {partition}. Choose another."))
        );
    }

    let original = match &form.source {
        Some(source) => Some(source.fetch(call).await?),
        None => None,
    };
    let parts = [(&form.key, KEY_SCHEMA_HEADER), (&form.value, VALUE_SCHEMA_HEADER)];

    // The original's schema does not describe a replaced key or value.
    let copied = original
        .iter()
        .flat_map(|record| record.headers.iter())
        .filter(|header| parts.iter().all(|(part, name)| matches!(part, Part::Copy) || header.key != *name));

    // Such a header would override the id in the data.
    let is_overriding =
        |key: &str| parts.iter().any(|(part, header)| matches!(part, Part::Schema { .. }) && key == *header);
    let headers = form.headers.iter().filter(|(key, _)| !is_overriding(key));
    let headers =
        headers.map(|(key, value)| Header { key: key.clone().into(), value: Some(value.clone().into()) });
    let headers = copied.cloned().chain(headers).collect();
    let record = ProducerRecord {
        topic: name.clone(),
        partition,
        headers,
        key: encode(call, "key", form.key, original.as_ref().map(|it| &it.key)).await?,
        value: encode(call, "value", form.value, original.as_ref().map(|it| &it.value)).await?,
        timestamp: None,
    };

    let config = ProducerConfig {
        linger: Duration::ZERO,
        request_bytes_max: RECORD_BYTES_MAX,
        delivery_timeout: DELIVERY_TIME_MAX,
        ..Default::default()
    };

    let producer = Producer::new(call.client.clone(), config);
    let delivered = async { producer.send(record).await?.wait().await };
    let delivered = delivered.await.map_err(needing(format!("Write on topic {name}")))?;
    call.record_change("produced a record", &delivered.partition.to_string());
    Ok(
        json!({"partition": delivered.partition.partition.0, "offset": delivered.offset.map(|it| it.to_string())}),
    )
}

/// Example JSON for the latest version of a subject.
pub async fn template(call: &Call<'_>) -> Result<Value> {
    let subject = call.text("subject");
    let message = Some(call.text("message")).filter(|it| !it.is_empty());
    let encoder = encoder(call, subject, message).await.map_err(|error| {
        error.kind.error(format!("Cannot make a template from subject {subject}: {}", error.message))
    })?;
    let text = encoder.template();
    Ok(json!({"problem": encoder.encode(&text).err().map(|error| error.to_string()), "text": text}))
}

async fn encoder(call: &Call<'_>, subject: &str, message: Option<&str>) -> Result<Encoder> {
    let registry = super::subjects::registry(call)?;
    let stored = registry.version(subject, Version::Latest, /* deleted */ false).await?;
    let id = stored
        .id
        .ok_or_else(|| Kind::Unavailable.error("The schema registry's response has no schema id."))?;
    Encoder::new(registry.resolve(&stored).await?, id, message)
        .map(Encoder::with_quoted_decimals)
        .map_err(|error| Kind::Invalid.error(error.to_string()))
}

async fn encode(
    call: &Call<'_>,
    name: &str,
    part: Part,
    original: Option<&Option<Bytes>>,
) -> Result<Option<Bytes>> {
    let (text, subject, message) = match part {
        Part::Null => return Ok(None),
        Part::Copy => {
            let missing =
                || Kind::Invalid.error(format!("Name the source record whose {name} is to be copied."));
            return original.cloned().ok_or_else(missing);
        }
        Part::Text { text } => return Ok(Some(text.into())),
        Part::Schema { text, subject, message } => (text, subject, message),
    };

    let encoder = encoder(call, &subject, message.as_deref()).await.map_err(|error| {
        error.kind.error(format!("Cannot encode the {name} with subject {subject}: {}", error.message))
    })?;
    let encoded = encoder.encode(&text).map_err(|error| {
        Kind::Invalid.error(format!("The {name} does not match the latest version of {subject}: {error}"))
    });
    Ok(Some(encoded?.into()))
}
