//! `kafka-reassign-partitions --execute` and `--cancel`.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use env::machine::Machine;
use model::{ErrorCode, TopicPartition};

use super::{Options, current_json, existing_assignment, plural, terse, throttles};
use crate::compat::scripts::connection::millis;
use crate::compat::scripts::java::Exception;
use crate::compat::scripts::{Error, joined, print, print_line};
use crate::operations::reassignment::format::{LogDirs, Target};
use crate::operations::reassignment::log_dirs::Placement;

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

pub async fn start(client: &Client<Machine>, options: &Options, target: &Target) -> Result<(), Error> {
    if target.replicas.is_empty() {
        return Err(Error::failed("Partition reassignment list cannot be empty"));
    }

    let running = client.list_partition_reassignments().await?;
    if !options.additional && !running.is_empty() {
        return Err(terse(
            "Cannot execute because there is an existing partition assignment.  Use --additional to override this and \
             create a new partition assignment in addition to the existing one. The --additional flag can also be used to \
             change the throttle by resubmitting the current reassignment.",
        ));
    }

    let metadata = client.refresh().await?;
    if let Some(id) = target.replicas.values().flatten().filter(|id| !metadata.brokers.contains_key(id)).min()
    {
        return Err(Error::failed(format!("Unknown broker id {id}")));
    }

    let mut current =
        existing_assignment(client, target.replicas.keys().map(|partition| &partition.topic).collect())
            .await?;
    current.retain(|partition, _| target.replicas.contains_key(partition));

    let missing = joined(target.replicas.keys().filter(|partition| !current.contains_key(partition)), ", ");
    if !missing.is_empty() {
        return Err(Error::failed(format!(
            "org.apache.kafka.common.errors.UnknownTopicOrPartitionException: Unable to find partition: {missing}"
        )));
    }

    print_line(&format!(
        "Current partition replica assignment\n\n{}\n\nSave this to use as the --reassignment-json-file option during rollback",
        current_json(client, &current).await?
    ));

    let [between_brokers, between_dirs] = [options.throttle, options.replica_alter_log_dirs_throttle]
        .map(|rate| rate.filter(|rate| *rate >= 0));
    if between_brokers.or(between_dirs).is_some() {
        print_line(
            "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.",
        );
    }

    if let Some(rate) = between_brokers {
        throttles::limit_copies(client, &running, &current, &target.replicas, rate).await?;
    }
    if let Some(rate) = between_dirs {
        throttles::limit_relocations(client, &target.log_dirs, rate).await?;
    }

    let desired = target
        .replicas
        .iter()
        .map(|(partition, replicas)| (partition.clone(), Some(replicas.clone())))
        .collect();
    let errors = errors(
        client.alter_partition_reassignments(&desired, !options.disallow_replication_factor_change).await,
    );
    if !errors.is_empty() {
        return Err(terse(&format!("Error reassigning partition(s):\n{}", errors.join("\n"))));
    }

    print_line(&format!(
        "Successfully started partition reassignment{} for {}",
        plural(desired.len()),
        joined(desired.keys(), ",")
    ));
    relocate(client, options, target.log_dirs.clone()).await
}

pub async fn cancel(client: &Client<Machine>, options: &Options, target: &Target) -> Result<(), Error> {
    let running = client.list_partition_reassignments().await?.into_keys();
    let cancelled: BTreeMap<TopicPartition, _> = running
        .filter(|partition| target.replicas.contains_key(partition))
        .map(|partition| (partition, None))
        .collect();
    let errors = errors(
        client.alter_partition_reassignments(&cancelled, /* allow_replication_factor_change */ true).await,
    );

    if !errors.is_empty() {
        return Err(terse(&format!(
            "Error cancelling partition reassignment{} for:\n{}",
            plural(errors.len()),
            errors.join("\n")
        )));
    }

    print_line(&match cancelled.len() {
        0 => "None of the specified partition reassignments are active.".to_owned(),
        count => format!(
            "Successfully cancelled partition reassignment{} for: {}",
            plural(count),
            joined(cancelled.keys(), ",")
        ),
    });

    let origins = Placement::describe(client, &target.log_dirs).await?.origins_of_moving(&target.log_dirs);
    if origins.is_empty() {
        print("None of the specified partition moves are active.");
    }

    relocate(client, options, origins).await?;
    if options.preserve_throttles { Ok(()) } else { throttles::clear(client, &target.replicas).await }
}

fn errors(outcomes: Vec<(TopicPartition, Result<(), ClientError>)>) -> Vec<String> {
    let line = |(partition, outcome): (TopicPartition, Result<(), ClientError>)| {
        Some(format!("{partition}: {}", Exception::from(&outcome.err()?).message))
    };
    outcomes.into_iter().filter_map(line).collect()
}

/// Starts moves between log directories. A replica that its broker does not have yet is tried again.
async fn relocate(client: &Client<Machine>, options: &Options, mut pending: LogDirs) -> Result<(), Error> {
    let env = client.env();
    let deadline = env.now() + millis(options.timeout.unwrap_or(10_000));
    loop {
        for (broker, paths) in &mut pending {
            let mut outcomes = client.alter_replica_log_dirs(*broker, paths).await?;
            outcomes.sort_by(|a, b| a.0.cmp(&b.0));
            for (partition, outcome) in outcomes {
                match outcome {
                    Err(error) if error.code() == Some(ErrorCode::ReplicaNotAvailable) => {}
                    Err(error) => {
                        crate::terminal::failure::note(&error.to_string());
                        return Err(Error::failed(format!("Failed to alter dir for {partition}-{broker}")));
                    }
                    Ok(()) => {
                        let path = paths.remove(&partition).unwrap_or_default();
                        print_line(&format!(
                            "Successfully started moving log directory to {path} for replica {partition} with broker {broker} "
                        ));
                    }
                }
            }
        }

        pending.retain(|_, paths| !paths.is_empty());
        if pending.is_empty() {
            return Ok(());
        }

        if env.now() >= deadline {
            let replicas = pending.iter().flat_map(|(broker, paths)| {
                paths.keys().map(move |partition| format!("{partition}-{broker}"))
            });
            let replicas: Vec<String> = replicas.collect();
            return Err(terse(&format!(
                "Timed out before log directory move{} could be started for: {}",
                plural(replicas.len()),
                replicas.join(",")
            )));
        }
        env.sleep(RETRY_INTERVAL).await;
    }
}
