//! Partitions as a command line names them.

use client::Client;
use env::machine::Machine;
use model::{PartitionIndex, TopicPartition};

use crate::terminal::failure::CommandError;

/// The partitions that `TOPIC` or `TOPIC:0,2` name.
pub async fn named_partitions(
    client: &Client<Machine>,
    names: &[String],
) -> Result<Vec<TopicPartition>, CommandError> {
    let mut partitions = Vec::new();
    for name in names {
        let (topic, indexes) =
            name.split_once(':').map_or((name.as_str(), None), |(topic, list)| (topic, Some(list)));
        let known = client.topic(topic).await?;
        let Some(indexes) = indexes else {
            partitions.extend(known.partitions.iter().map(|p| TopicPartition::new(topic, p.index)));
            continue;
        };

        for index in indexes.split(',') {
            let index =
                index.parse().map(PartitionIndex).ok().filter(|index| known.partition(*index).is_some());
            let index = index.ok_or_else(|| {
                let next = format!("ottla topics describe {topic}");
                CommandError::usage(format!("'{name}' does not name existing partitions of {topic}"), next)
            })?;
            partitions.push(TopicPartition::new(topic, index));
        }
    }
    Ok(partitions)
}
