//! `kafka-broker-api-versions`.

use std::ops::RangeInclusive;

use clap::Parser;
use client::{Broker, ClientError, Connection, Lane};
use env::machine::Machine;
use wire::ApiKey;

use super::connection::Bootstrap;
use super::java::Exception;
use super::{Error, joined, print_line};

/// The last API that Kafka's script has a name for.
const LAST_KNOWN: ApiKey = ApiKey::UnregisterController;
/// Only controllers serve these, so they are not listed as unsupported.
const OF_CONTROLLERS: [ApiKey; 12] = [
    ApiKey::Vote,
    ApiKey::BeginQuorumEpoch,
    ApiKey::EndQuorumEpoch,
    ApiKey::AlterPartition,
    ApiKey::Envelope,
    ApiKey::FetchSnapshot,
    ApiKey::BrokerRegistration,
    ApiKey::BrokerHeartbeat,
    ApiKey::AllocateProducerIds,
    ApiKey::ControllerRegistration,
    ApiKey::AssignReplicasToDirs,
    ApiKey::UpdateRaftVoter,
];

/// List the brokers, and the versions of each API that they support.
#[derive(Debug, Parser)]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let client = options.bootstrap.client(env)?;
    // Health checks rely on a failure without retries while the port is closed.
    client.any_broker().await?;
    let metadata = client.refresh().await?;
    if metadata.brokers.is_empty() {
        return Err(Error::failed("the cluster has no broker that is ready; try again later"));
    }
    for broker in metadata.brokers.values() {
        print_versions(broker, client.broker(broker.id, Lane::Shared).await);
    }
    Ok(())
}

/// Prints the APIs of one node, or why it cannot be reached.
pub fn print_versions(broker: &Broker, connection: Result<Connection<Machine>, ClientError>) {
    let versions = match connection {
        Ok(connection) => {
            let lines = ApiKey::ALL.iter().filter_map(|api| line(*api, connection.versions().range(*api)));
            format!("(\n\t{}\n)", joined(lines, ",\n\t"))
        }
        Err(error) => format!("ERROR: {}", Exception::from(&error)),
    };
    print_line(&format!("{} -> {versions}", node(broker)));
}

fn node(Broker { id, host, port, rack }: &Broker) -> String {
    format!("{host}:{port} (id: {id} rack: {} isFenced: false)", rack.as_deref().unwrap_or("null"))
}

fn line(api: ApiKey, supported: Option<RangeInclusive<i16>>) -> Option<String> {
    let name = api.name();
    let key = api.key();
    let is_known = key <= LAST_KNOWN.key();
    let Some((min, max)) = supported.map(RangeInclusive::into_inner) else {
        return (is_known && !OF_CONTROLLERS.contains(&api)).then(|| format!("{name}({key}): UNSUPPORTED"));
    };

    let range = if min == max { min.to_string() } else { format!("{min} to {max}") };
    let usable = match api.versions().into_inner() {
        _ if !is_known => return Some(format!("UNKNOWN({key}): {range}")),
        (_, last) if last < min => "unusable: node too new".to_owned(),
        (first, _) if first > max => "unusable: node too old".to_owned(),
        (_, last) => format!("usable: {}", last.min(max)),
    };
    Some(format!("{name}({key}): {range} [{usable}]"))
}
