//! The record that a copy is made of. Its bytes never pass through the browser.

use std::collections::BTreeSet;

use model::{Offset, PartitionIndex, TopicPartition};
use records::Record;
use serde::Deserialize;

use crate::call::Call;
use crate::error::{Kind, Result};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Source {
    topic: String,
    partition: i32,
    offset: String,
    /// As the page showed it, in JavaScript's precision. It differs if the topic was created again.
    timestamp: Option<f64>,
    /// The positions of the headers that are not copied.
    #[serde(default)]
    omitted_headers: BTreeSet<usize>,
}

impl Source {
    /// The record without its omitted headers, read with the user's permissions.
    pub async fn fetch(&self, call: &Call<'_>) -> Result<Record> {
        model::validate_topic_name(&self.topic).map_err(|error| Kind::Invalid.error(error.to_string()))?;
        let offset = self.offset.parse().map_err(|_| {
            Kind::Invalid.error(format!("The offset to copy must be a whole number, not {:?}.", self.offset))
        })?;
        let partition = TopicPartition::new(&self.topic, PartitionIndex(self.partition));

        let mut record = crate::records::fetch_one(call, &partition, Offset(offset)).await?;
        if self
            .timestamp
            .is_some_and(|shown| (shown - record.timestamp.0 as f64).abs() > shown.abs() * f64::EPSILON)
        {
            return Err(Kind::Conflict.error(format!(
                "Partition {partition} now has another record at offset {offset}. Nothing was written; reload the page."
            )));
        }

        let headers =
            record.headers.iter().enumerate().filter(|(index, _)| !self.omitted_headers.contains(index));
        record.headers = headers.map(|(_, header)| header.clone()).collect();
        Ok(record)
    }
}
