//! `kafka-consumer-groups --delete` and `--delete-offsets`.

use client::{BrokerError, Client, ClientError};
use env::machine::Machine;
use model::{ErrorCode, PartitionIndex, TopicPartition};

use super::{NAME_WIDTH, listed_partitions, print_error, width_of};
use crate::compat::scripts::java::{Exception, name_order};
use crate::compat::scripts::{Error, joined, print_line};

pub async fn groups(client: &Client<Machine>, ids: Vec<String>) {
    let outcomes = client.delete_groups(&name_order(ids, String::as_str)).await;
    let deleted = outcomes.iter().filter(|(_, outcome)| outcome.is_ok()).map(|(id, _)| format!("'{id}'"));
    let deleted = joined(deleted, ", ");
    if outcomes.iter().all(|(_, outcome)| outcome.is_ok()) {
        return print_line(&format!("Deletion of requested consumer groups ({deleted}) was successful."));
    }

    print_error("Deletion of some consumer groups failed:");
    for (id, outcome) in &outcomes {
        if let Err(error) = outcome {
            print_line(&format!("* Group '{id}' could not be deleted due to: {}", exception(error)));
        }
    }

    if !deleted.is_empty() {
        print_line(&format!("\nThese consumer groups were deleted successfully: {deleted}"));
    }
}

/// Kafka's client drops the broker's message for these requests.
fn exception(error: &ClientError) -> Exception {
    match error {
        ClientError::Broker(error) => {
            Exception::from(&ClientError::Broker(BrokerError { message: None, ..error.clone() }))
        }
        _ => Exception::from(error),
    }
}

pub async fn offsets(client: &Client<Machine>, group: &str, topics: &[String]) -> Result<(), Error> {
    let mut partitions = Vec::new();
    let mut unknown = Vec::new();
    for value in topics {
        match listed_partitions(value)? {
            Some(listed) => partitions.extend(listed),
            None => match client.topic(value).await {
                Ok(topic) => partitions
                    .extend(topic.partitions.iter().map(|known| TopicPartition::new(value, known.index))),
                Err(error) => unknown.push((TopicPartition::new(value, PartitionIndex(-1)), Err(error))),
            },
        }
    }

    partitions.sort();
    partitions.dedup();
    let mut outcomes = client.delete_offsets(group, &partitions).await;
    match outcomes.iter().find_map(|(_, outcome)| outcome.as_ref().err()) {
        None => print_line(&format!("Request succeeded for deleting offsets from group {group}.")),
        Some(error) => print_error(&match error.code() {
            Some(
                ErrorCode::InvalidGroupId
                | ErrorCode::GroupIdNotFound
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::NonEmptyGroup,
            ) => exception(error).message,
            Some(
                ErrorCode::GroupSubscribedToTopic
                | ErrorCode::TopicAuthorizationFailed
                | ErrorCode::UnknownTopicOrPartition,
            ) => "Encountered some partition-level error, see the follow-up details.".to_owned(),
            code => format!(
                "Encountered some unknown error: {}",
                code.unwrap_or(ErrorCode::RequestTimedOut).name()
            ),
        }),
    }

    outcomes.extend(unknown);
    outcomes.sort_by_cached_key(|(partition, _)| format!("{}{}", partition.topic, partition.partition));
    let width = width_of(outcomes.iter().map(|(partition, _)| partition.topic.as_str()), NAME_WIDTH);
    let line = |topic: &str, index: &str, status: &str| {
        print_line(&format!("{topic:width$} {index:10} {status:15}"))
    };
    print_line("");
    line("TOPIC", "PARTITION", "STATUS");

    for (partition, outcome) in &outcomes {
        let index = if partition.partition.0 < 0 { "-".to_owned() } else { partition.partition.to_string() };
        let status = outcome
            .as_ref()
            .map_or_else(|error| format!("Error: {}", exception(error)), |()| "Successful".to_owned());
        line(&partition.topic, &index, &status);
    }
    Ok(())
}
