//! `ottla quorum`: describe the metadata quorum, add and remove voters.

use clap::{Args, Subcommand};
use client::{Client, ControllerListener, QuorumReplica};
use env::Env;
use env::machine::Machine;
use model::{NodeId, TimestampMs};
use serde_json::json;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};

/// The command to suggest when the quorum is not in the expected state.
const DESCRIBE: &str = "ottla quorum describe -o wide";

/// Describe the metadata quorum, add and remove voting controllers.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla quorum describe
  ottla quorum add-controller 4")]
pub enum Quorum {
    Describe(Describe),
    AddController(AddController),
    RemoveController(RemoveController),
}

/// Describe the voters and observers of the metadata quorum, and their lag.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quorum describe
  ottla quorum describe -o wide")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

/// Add a controller to the voters. It must be running as an observer and be caught up.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quorum add-controller 4
  ottla quorum add-controller 4 --listener CONTROLLER://node-4:9093")]
pub struct AddController {
    #[command(flatten)]
    connect: Connect,
    /// The controller's node id
    id: i32,
    /// The endpoint at which other controllers reach it; needed if the cluster does not report one
    #[arg(long, value_name = "NAME://HOST:PORT", value_parser = listener)]
    listener: Vec<ControllerListener>,
}

/// Remove a controller from the voters. It continues as an observer.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quorum remove-controller 4")]
pub struct RemoveController {
    #[command(flatten)]
    connect: Connect,
    /// The controller's node id
    id: i32,
}

fn listener(text: &str) -> Result<ControllerListener, String> {
    let parts = || {
        let (name, address) = text.split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
        Some(ControllerListener { name: name.to_uppercase(), host, port: port.parse().ok()? })
    };
    parts().ok_or_else(|| "write it as NAME://host:port, as in CONTROLLER://node-4:9093".to_owned())
}

pub async fn run(env: Machine, command: Quorum) -> CommandResult {
    match command {
        Quorum::Describe(args) => {
            let now = env.wall_clock();
            describe(&args.connect.client(env)?, args.output, now).await
        }
        Quorum::AddController(args) => {
            let client = args.connect.client(env)?;
            add(&client, NodeId(args.id), args.listener).await
        }
        Quorum::RemoveController(args) => {
            let client = args.connect.client(env)?;
            remove(&client, NodeId(args.id)).await
        }
    }
}

async fn describe(client: &Client<Machine>, output: OutputArgs, now: TimestampMs) -> CommandResult {
    let quorum = client.describe_quorum().await?;
    let leader_end = quorum.voters.iter().find(|voter| voter.id == quorum.leader);
    let leader_end = leader_end.map_or(quorum.high_watermark, |leader| leader.log_end_offset);
    let ago = |time: TimestampMs| match time {
        TimestampMs::NONE => "-".to_owned(),
        time => format!("{}ms", (now.0 - time.0).max(0)),
    };
    let row = |replica: &QuorumReplica, role: &str| {
        let lag = (replica.log_end_offset.0 >= 0).then(|| leader_end.0 - replica.log_end_offset.0);
        let listeners = quorum.listeners.get(&replica.id).into_iter().flatten();
        let listeners: Vec<String> =
            listeners.map(|at| format!("{}://{}:{}", at.name, at.host, at.port)).collect();
        Row {
            name: replica.id.to_string(),
            cells: vec![
                replica.id.to_string(),
                role.to_owned(),
                replica.log_end_offset.to_string(),
                lag.map_or("-".to_owned(), |lag| lag.to_string()),
                ago(replica.last_caught_up),
                replica.directory_id.to_string(),
                join(&listeners),
            ],
            json: json!({
                "id": replica.id.0,
                "role": role,
                "directoryId": replica.directory_id.to_string(),
                "logEndOffset": replica.log_end_offset.0,
                "lag": lag,
                "lastFetchTimestamp": replica.last_fetch.0,
                "lastCaughtUpTimestamp": replica.last_caught_up.0,
                "listeners": listeners,
                "leaderEpoch": quorum.leader_epoch.0,
                "highWatermark": quorum.high_watermark.0,
            }),
        }
    };

    let role = |voter: &QuorumReplica| if voter.id == quorum.leader { "leader" } else { "voter" };
    let voters = quorum.voters.iter().map(|voter| row(voter, role(voter)));
    let view = View {
        kind: "QuorumReplica",
        columns: &["NODE", "ROLE", "LOG-END", "LAG", "CAUGHT-UP"],
        wide_columns: &["DIRECTORY", "LISTENERS"],
        rows: voters.chain(quorum.observers.iter().map(|observer| row(observer, "observer"))).collect(),
    };
    output::print(&view, output)?;
    Ok(0)
}

async fn add(client: &Client<Machine>, id: NodeId, listeners: Vec<ControllerListener>) -> CommandResult {
    let quorum = client.describe_quorum().await?;
    if quorum.voters.iter().any(|voter| voter.id == id) {
        return Err(CommandError::new(format!("node {id} is already a voter"), DESCRIBE));
    }

    let Some(observer) = current_observer(&quorum.observers, id) else {
        return Err(CommandError::new(
            format!("node {id} is not an observer of the quorum; start it first"),
            DESCRIBE,
        ));
    };

    let listeners = match (listeners.is_empty(), quorum.listeners.get(&id)) {
        (false, _) => listeners,
        (true, Some(listeners)) => listeners.clone(),
        (true, None) => {
            let message = format!("the cluster does not report a controller listener for node {id}");
            let next = format!("ottla quorum add-controller {id} --listener CONTROLLER://HOST:PORT");
            return Err(CommandError::new(message, next));
        }
    };
    client.add_voter(id, observer.directory_id, &listeners).await?;
    note(&format!("controller {id} added to the voters"));
    Ok(0)
}

/// The observer with the node's current directory id. After a disk is replaced, the quorum still lists the old one for
/// some minutes.
fn current_observer(observers: &[QuorumReplica], id: NodeId) -> Option<&QuorumReplica> {
    observers.iter().filter(|observer| observer.id == id).max_by_key(|observer| observer.last_fetch)
}

async fn remove(client: &Client<Machine>, id: NodeId) -> CommandResult {
    let quorum = client.describe_quorum().await?;
    let Some(voter) = quorum.voters.iter().find(|voter| voter.id == id) else {
        return Err(CommandError::new(format!("node {id} is not a voter"), DESCRIBE));
    };
    if quorum.voters.len() == 1 {
        let message = format!("node {id} is the only voter; add another one first");
        return Err(CommandError::new(message, "ottla quorum add-controller --help"));
    }
    client.remove_voter(id, voter.directory_id).await?;
    note(&format!("controller {id} removed from the voters"));
    Ok(0)
}

#[cfg(test)]
mod tests {
    use model::{Offset, Uuid};

    use super::*;

    #[test]
    fn the_current_directory_of_a_node_becomes_the_voter() {
        let observer = |id: i32, disk: u8, last_fetch: i64| QuorumReplica {
            id: NodeId(id),
            directory_id: Uuid([disk; 16]),
            log_end_offset: Offset(1),
            last_fetch: TimestampMs(last_fetch),
            last_caught_up: TimestampMs(1),
        };
        let observers = [observer(3, 1, 10), observer(3, 2, 20), observer(3, 3, 15), observer(4, 4, 30)];
        assert_eq!(current_observer(&observers, NodeId(3)).unwrap().directory_id, Uuid([2; 16]));
        assert!(current_observer(&observers, NodeId(5)).is_none());
    }
}
