//! `ottla nodes`: list, describe, unregister.

use std::collections::{BTreeMap, BTreeSet};

use clap::{Args, Subcommand};
use client::{Broker, Client, LogDir, Metadata};
use env::machine::Machine;
use model::{NodeId, TopicPartition};
use serde_json::{Value, json};

use crate::operations::brokers::unresponsive;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Format, OutputArgs, Row, View, counted, join};
use crate::terminal::size::format_bytes;

/// List, describe and unregister nodes.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla nodes list
  ottla nodes describe 1")]
pub enum Nodes {
    List(List),
    Describe(Describe),
    Unregister(Unregister),
}

/// List brokers and controllers with their endpoint, state, leader and replica counts, and size.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla nodes list
  ottla nodes list -o wide
  ottla nodes list -o json")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

/// Describe a node: its log directories, and its leaders and replicas of each topic.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla nodes describe 1
  ottla nodes describe 1 -o json")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The node's id
    id: i32,
}

/// Unregister a broker that has been removed permanently. If it is still running or still has replicas, list those
/// replicas, change nothing and exit 3.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla nodes unregister 3
  ottla nodes unregister 3 --force   # its replicas stay assigned to it, and offline")]
pub struct Unregister {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The broker's id
    id: i32,
    /// Unregister the broker even if it is running or has replicas
    #[arg(long)]
    force: bool,
}

pub async fn run(env: Machine, command: Nodes) -> CommandResult {
    match command {
        Nodes::List(args) => list(&args.connect.client(env)?, &args).await,
        Nodes::Describe(args) => describe(&args.connect.client(env)?, &args).await,
        Nodes::Unregister(args) => unregister(&args.connect.client(env)?, &args).await,
    }
}

/// A node, from the broker registrations and the quorum.
#[derive(Default)]
struct Node {
    /// Its address and whether it is fenced, if it is a broker.
    broker: Option<(Broker, bool)>,
    is_unresponsive: bool,
    is_voter: bool,
    is_active_controller: bool,
}

impl Node {
    fn roles(&self) -> Vec<&'static str> {
        let roles = [(self.broker.is_some(), "broker"), (self.is_voter, "controller")];
        roles.into_iter().filter(|(has_it, _)| *has_it).map(|(_, role)| role).collect()
    }

    /// The broker's state. For a dedicated controller, it is unknown whether the node is running.
    fn state(&self) -> &'static str {
        match &self.broker {
            Some((_, true)) => "fenced",
            Some(_) if self.is_unresponsive => "unresponsive",
            Some((_, false)) => "active",
            None => "-",
        }
    }

    fn endpoint(&self) -> Option<String> {
        self.broker.as_ref().map(|(broker, _)| format!("{}:{}", broker.host, broker.port))
    }

    fn rack(&self) -> Option<&str> {
        self.broker.as_ref()?.0.rack.as_deref()
    }
}

async fn nodes(client: &Client<Machine>) -> Result<BTreeMap<NodeId, Node>, CommandError> {
    let mut nodes: BTreeMap<NodeId, Node> = BTreeMap::new();
    for (broker, is_fenced) in client.describe_cluster().await?.brokers {
        let node = nodes.entry(broker.id).or_default();
        node.broker = Some((broker, is_fenced));
    }
    let quorum = client.describe_quorum().await?;
    for voter in &quorum.voters {
        nodes.entry(voter.id).or_default().is_voter = true;
    }
    nodes.entry(quorum.leader).or_default().is_active_controller = true;
    Ok(nodes)
}

/// [`nodes`], with whether each broker responds.
async fn probed_nodes(client: &Client<Machine>) -> Result<BTreeMap<NodeId, Node>, CommandError> {
    let mut nodes = nodes(client).await?;
    client.refresh().await?;
    for id in unresponsive(client).await {
        nodes.entry(id).and_modify(|node| node.is_unresponsive = true);
    }
    Ok(nodes)
}

fn unknown(id: i32, nodes: &BTreeMap<NodeId, Node>) -> CommandError {
    CommandError::new(
        format!("there is no node {id}; the nodes are {}", join(nodes.keys())),
        "ottla nodes list",
    )
}

/// A node's leader and replica counts for some topics.
#[derive(Clone, Copy, Default)]
struct ReplicaCounts {
    leaders: usize,
    replicas: usize,
    out_of_sync: usize,
}

/// The leader and replica counts of node `id`, by topic.
fn replica_counts(metadata: &Metadata, id: NodeId) -> BTreeMap<&str, ReplicaCounts> {
    let mut replica_counts: BTreeMap<&str, ReplicaCounts> = BTreeMap::new();
    for topic in metadata.topics.values() {
        for partition in topic.partitions.iter().filter(|partition| partition.replicas.contains(&id)) {
            let counts = replica_counts.entry(&topic.name).or_default();
            counts.replicas += 1;
            counts.leaders += usize::from(partition.leader == id);
            counts.out_of_sync += usize::from(!partition.isr.contains(&id));
        }
    }
    replica_counts
}

fn sum<'a>(replica_counts: impl IntoIterator<Item = &'a ReplicaCounts>) -> ReplicaCounts {
    replica_counts.into_iter().fold(ReplicaCounts::default(), |sum, counts| ReplicaCounts {
        leaders: sum.leaders + counts.leaders,
        replicas: sum.replicas + counts.replicas,
        out_of_sync: sum.out_of_sync + counts.out_of_sync,
    })
}

/// The log directories of the brokers that respond.
async fn log_dirs(client: &Client<Machine>, nodes: &BTreeMap<NodeId, Node>) -> BTreeMap<NodeId, Vec<LogDir>> {
    let active =
        nodes.iter().filter(|(_, node)| matches!(node.broker, Some((_, false))) && !node.is_unresponsive);
    let active: Vec<NodeId> = active.map(|(id, _)| *id).collect();
    let described = client.describe_log_dirs(&active).await;
    let mut log_dirs = BTreeMap::new();
    for (id, outcome) in described {
        match outcome {
            Ok(dirs) => drop(log_dirs.insert(id, dirs)),
            Err(error) => note(&error.to_string()),
        }
    }
    log_dirs
}

fn bytes(dir: &LogDir) -> i64 {
    dir.replicas.iter().map(|replica| replica.size_bytes).sum()
}

async fn list(client: &Client<Machine>, args: &List) -> CommandResult {
    let nodes = probed_nodes(client).await?;
    let metadata = client.all_topics().await?;
    let log_dirs = log_dirs(client, &nodes).await;
    let row = |(id, node): (&NodeId, &Node)| {
        let counts = sum(replica_counts(&metadata, *id).values());
        let bytes = log_dirs
            .get(id)
            .filter(|dirs| dirs.iter().all(|dir| dir.error.is_none()))
            .map(|dirs| dirs.iter().map(bytes).sum());
        let mut json = node_json(*id, node);
        json["leaders"] = json!(counts.leaders);
        json["replicas"] = json!(counts.replicas);
        json["outOfSync"] = json!(counts.out_of_sync);
        json["bytes"] = json!(bytes);
        Row {
            name: id.to_string(),
            cells: vec![
                id.to_string(),
                node.roles().join(","),
                node.state().to_owned(),
                node.rack().unwrap_or("-").to_owned(),
                node.endpoint().unwrap_or_else(|| "-".to_owned()),
                counts.leaders.to_string(),
                counts.replicas.to_string(),
                format_bytes(bytes),
                counts.out_of_sync.to_string(),
                if node.is_active_controller { "active" } else { "-" }.to_owned(),
            ],
            json,
        }
    };

    let view = View {
        kind: "Node",
        columns: &["NODE", "ROLES", "STATE", "RACK", "ENDPOINT", "LEADERS", "REPLICAS", "SIZE"],
        wide_columns: &["OUT-OF-SYNC", "CONTROLLER"],
        rows: nodes.iter().map(row).collect(),
    };
    output::print(&view, args.output)?;
    Ok(0)
}

fn node_json(id: NodeId, node: &Node) -> Value {
    json!({
        "node": id.0,
        "roles": node.roles(),
        "fenced": node.broker.as_ref().map(|(_, is_fenced)| *is_fenced),
        "unresponsive": node.is_unresponsive,
        "activeController": node.is_active_controller,
        "rack": node.rack(),
        "endpoint": node.endpoint(),
    })
}

async fn describe(client: &Client<Machine>, args: &Describe) -> CommandResult {
    let id = NodeId(args.id);
    let mut nodes = probed_nodes(client).await?;
    let Some(node) = nodes.remove(&id) else { return Err(unknown(args.id, &nodes)) };
    let metadata = client.all_topics().await?;
    let replica_counts = replica_counts(&metadata, id);
    let only = BTreeMap::from([(id, node)]);
    let log_dirs = log_dirs(client, &only).await.remove(&id).unwrap_or_default();
    let node = &only[&id];

    let mut sizes: BTreeMap<&str, i64> = BTreeMap::new();
    for replica in log_dirs.iter().flat_map(|dir| &dir.replicas) {
        *sizes.entry(&replica.partition.topic).or_default() += replica.size_bytes;
    }

    let topic_row = |(topic, counts): (&&str, &ReplicaCounts)| {
        let bytes = sizes.get(topic).copied();
        Row {
            name: (*topic).to_owned(),
            cells: vec![
                (*topic).to_owned(),
                counts.leaders.to_string(),
                counts.replicas.to_string(),
                counts.out_of_sync.to_string(),
                format_bytes(bytes),
            ],
            json: json!({
                "name": topic,
                "leaders": counts.leaders,
                "replicas": counts.replicas,
                "outOfSync": counts.out_of_sync,
                "bytes": bytes,
            }),
        }
    };

    let topics = View {
        kind: "NodeTopic",
        columns: &["TOPIC", "LEADERS", "REPLICAS", "OUT-OF-SYNC", "SIZE"],
        wide_columns: &[],
        rows: replica_counts.iter().map(topic_row).collect(),
    };

    let dirs = View {
        kind: "LogDir",
        columns: &["LOG-DIR", "STATE", "REPLICAS", "SIZE", "FREE", "TOTAL"],
        wide_columns: &[],
        rows: log_dirs.iter().map(dir_row).collect(),
    };

    if let Format::Table | Format::Wide = args.output.output {
        let controller = if node.is_active_controller { "  active controller" } else { "" };
        output::write(&format!(
            "node {id}  {}  {}{controller}  rack {}  {}\n\n",
            node.roles().join(","),
            node.state(),
            node.rack().unwrap_or("-"),
            node.endpoint().unwrap_or_default(),
        ))?;
        output::print(&dirs, args.output)?;
        output::write("\n")?;
        output::print(&topics, args.output)?;
        return Ok(0);
    }

    let items = |view: View| view.rows.into_iter().map(|row| row.json).collect::<Vec<_>>();
    let mut json = node_json(id, node);
    json["logDirs"] = json!(items(dirs));
    json["topics"] = json!(items(topics));

    let row = Row { name: id.to_string(), cells: Vec::new(), json };
    output::print(&View { kind: "Node", columns: &[], wide_columns: &[], rows: vec![row] }, args.output)?;
    Ok(0)
}

fn dir_row(dir: &LogDir) -> Row {
    let state = match &dir.error {
        Some(_) => "failed",
        None if dir.is_cordoned => "cordoned",
        None => "online",
    };
    Row {
        name: dir.path.clone(),
        cells: vec![
            dir.path.clone(),
            state.to_owned(),
            dir.replicas.len().to_string(),
            format_bytes(Some(bytes(dir))),
            format_bytes(dir.usable_bytes),
            format_bytes(dir.total_bytes),
        ],
        json: json!({
            "path": dir.path,
            "state": state,
            "error": dir.error.as_ref().map(ToString::to_string),
            "replicas": dir.replicas.len(),
            "bytes": bytes(dir),
            "freeBytes": dir.usable_bytes,
            "totalBytes": dir.total_bytes,
        }),
    }
}

async fn unregister(client: &Client<Machine>, args: &Unregister) -> CommandResult {
    let id = NodeId(args.id);
    let nodes = nodes(client).await?;
    let Some(Node { broker: Some((_, is_fenced)), .. }) = nodes.get(&id) else {
        return Err(unknown(args.id, &nodes));
    };

    let names: Vec<String> = client.all_topics().await?.topics.keys().map(ToString::to_string).collect();
    let mut rows = Vec::new();
    let mut lost = BTreeSet::new();
    for (name, topic) in client.describe_topics(&names).await {
        let topic = topic?;
        for partition in topic.partitions.iter().filter(|partition| partition.replicas.contains(&id)) {
            let tp = TopicPartition::new(&name, partition.index);
            // No other replica has all records.
            let is_last = partition.complete_replicas() == [id];
            rows.push(Row {
                name: tp.to_string(),
                cells: vec![
                    name.clone(),
                    partition.index.to_string(),
                    join(&partition.replicas),
                    join(&partition.isr),
                ],
                json: json!({
                    "topic": name,
                    "partition": partition.index.0,
                    "replicas": partition.replicas.iter().map(|id| id.0).collect::<Vec<_>>(),
                    "isr": partition.isr.iter().map(|id| id.0).collect::<Vec<_>>(),
                    "lastInSync": is_last,
                }),
            });
            if is_last {
                lost.insert(tp);
            }
        }
    }

    let replica_count = rows.len();
    let replicas = counted(replica_count, "replica");
    if !args.force && (replica_count > 0 || !is_fenced) {
        let columns = &["TOPIC", "PARTITION", "REPLICAS", "ISR"];
        output::print(&View { kind: "Partition", columns, wide_columns: &[], rows }, args.output)?;
        let (message, next) = match (replica_count, lost.len()) {
            (0, _) => {
                (format!("broker {id} is running and would register again; stop it first"), String::new())
            }
            (_, 0) => (
                format!("broker {id} has {replicas}; reassign its partitions first"),
                format!("ottla reassign plan --all-topics --without {id}"),
            ),
            (_, lost) => (
                format!(
                    "broker {id} has {replicas}, and is the last in-sync replica of {lost} of them; restart it"
                ),
                format!("ottla nodes describe {id}"),
            ),
        };
        return Err(CommandError { exit: DIFFERENT, ..CommandError::new(message, next) });
    }

    client.unregister_broker(id).await?;
    note(&format!("broker {id} unregistered; {replicas} still assigned to it"));
    Ok(0)
}
