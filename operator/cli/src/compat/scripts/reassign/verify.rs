//! `kafka-reassign-partitions --verify`.

use client::Client;
use env::machine::Machine;

use super::{Options, assignment_of, throttles};
use crate::compat::scripts::{Error, joined, print_line};
use crate::operations::reassignment::format::Target;
use crate::operations::reassignment::log_dirs::Placement;

pub async fn run(client: &Client<Machine>, options: &Options, target: &Target) -> Result<(), Error> {
    let running = client.list_partition_reassignments().await?;
    let (current, _) =
        assignment_of(client, target.replicas.keys().map(|partition| &partition.topic).collect()).await?;
    print_line("Status of partition reassignment:");

    for (partition, desired) in &target.replicas {
        let replicas = current.get(partition).map_or(&[][..], Vec::as_slice);
        print_line(&if running.contains_key(partition) {
            format!("Reassignment of partition {partition} is still in progress.")
        } else if replicas == desired {
            format!("Reassignment of partition {partition} is completed.")
        } else {
            format!(
                "There is no active reassignment of partition {partition}, but replica set is {} rather than {}.",
                joined(replicas, ","),
                joined(desired, ",")
            )
        });
    }

    let placement = Placement::describe(client, &target.log_dirs).await?;
    let mut is_running = !running.is_empty();
    let mut lines = Vec::new();
    for (broker, paths) in &target.log_dirs {
        for (partition, desired) in paths {
            let current = placement.current(*broker, partition);
            let future = placement.future(*broker, partition);
            is_running |= current.is_none() || future.is_some();
            lines.push(match (current, future) {
                (None, _) => format!("Partition {partition} is not found in any live log dir on broker {broker}. There is likely an offline log directory on the broker."),
                (_, Some(future)) if future == desired => format!("Reassignment of replica {partition}-{broker} is still in progress."),
                (_, Some(future)) => format!("Partition {partition} on broker {broker} is being moved to log dir {future} instead of {desired}."),
                (Some(current), None) if current == desired => format!("Reassignment of replica {partition}-{broker} completed successfully."),
                (Some(current), None) => format!("Partition {partition} on broker {broker} is not being moved from log dir {current} to {desired}."),
            });
        }
    }

    print_line(&lines.join("\n"));
    if is_running || options.preserve_throttles {
        Ok(())
    } else {
        throttles::clear(client, &target.replicas).await
    }
}
