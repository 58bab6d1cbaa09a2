//! `ottla reassign plan`: reads the cluster's load, and shows what the balancer makes of it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{BrokerLoadStatus, RebalanceStrategy};
use client::{Client, ClientError};
use env::Env;
use env::machine::Machine;
use local::shell;
use model::{NodeId, TopicPartition};
use plan::cluster::balance::{
    Brokers, Meter, Moves, Options, Partitions, PlacedPartition, TooFewBrokers, Traffic, balance, loads,
    warnings,
};
use serde_json::json;

use super::{Plan, PlanOptions, current, unknown_topics};
use crate::operations::reassignment::file::{self, UNCHANGED};
use crate::operations::reassignment::format::{Assignment, Target};
use crate::operations::reassignment::leader_zones;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, Row, View, counted, join};
use crate::terminal::precheck;
use crate::terminal::size::format_bytes;

pub(super) struct Generated {
    /// The selected partitions as they are now.
    partitions: Partitions,
    /// The size of each leader's log, where it is known.
    sizes: BTreeMap<TopicPartition, i64>,
    moves: Moves,
    loads: Vec<BrokerLoadStatus>,
    warnings: Vec<String>,
}

impl Generated {
    /// The selected partitions after the plan.
    pub(super) fn assignment(self) -> Assignment {
        self.partitions
            .into_iter()
            .map(|(tp, placed)| (tp, placed.replicas))
            .chain(self.moves.targets)
            .collect()
    }

    pub(super) fn note_loads(&self) {
        self.loads.iter().for_each(|load| note(&load.to_string()));
        self.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
    }

    pub(super) fn note_reasons(&self) {
        self.moves.reasons().iter().for_each(|it| note(&format!("{}: {}", it.message, it.names.join("; "))));
    }
}

/// Generates a plan from the command-line options.
pub(super) async fn generate(
    client: &Client<Machine>,
    args: &PlanOptions,
) -> Result<Generated, CommandError> {
    let topics = args.topics()?;
    let brokers = select_brokers(client, args, &topics).await?;
    let traffic = match args.traffic {
        Some(duration) => measure(client, duration).await?,
        None => None,
    };
    let traffic_bytes_max = args.copy_for_traffic.unwrap_or_default();
    let mut options =
        Options { strategy: RebalanceStrategy::Load, traffic, traffic_bytes_max, ..Options::default() };
    let current = current(client).await?;
    options.leader_zones = leader_zones::read(client, current.keys()).await;
    let metadata = client.metadata();
    let mut sizes = BTreeMap::new();
    for (id, dirs) in client.describe_log_dirs(&Vec::from_iter(metadata.brokers.keys().copied())).await {
        let dirs = dirs.inspect_err(|error| {
            note(&format!("the sizes of the replicas on broker {id} are unknown: {error}"))
        });
        for mut dir in dirs.unwrap_or_default() {
            // Topics that this user may not describe count as other files.
            dir.replicas.retain(|it| current.contains_key(&it.partition));
            options.volumes.entry(id).or_default().extend(dir.space().map(|space| (dir.path.clone(), space)));
            let is_led =
                |tp: &TopicPartition| metadata.leader(&tp.topic, tp.partition).is_some_and(|it| it.0 == id);
            let led = dir.replicas.into_iter().filter(|it| !it.is_future && is_led(&it.partition));
            sizes.extend(led.map(|it| (it.partition, it.size_bytes)));
        }
    }
    let all = Partitions::from_iter(current.into_iter().map(|(tp, replicas)| {
        let bytes = sizes.get(&tp).and_then(|size| u64::try_from(*size).ok()).unwrap_or_default();
        (tp, PlacedPartition { replication_factor: replicas.len(), replicas, bytes })
    }));

    let topics = BTreeSet::from_iter(topics);
    let mut partitions = Partitions::new();
    let mut scoped = options.clone();
    for (tp, placed) in &all {
        if args.all_topics || topics.contains(&tp.topic) {
            let replication_factor = args.replication_factor.map_or(placed.replication_factor, usize::from);
            partitions.insert(tp.clone(), PlacedPartition { replication_factor, ..placed.clone() });
        } else {
            scoped.leave_in_place(tp, placed);
        }
    }
    let moves = balance(&partitions, &brokers, &scoped).map_err(
        |TooFewBrokers { partition: tp, replication_factor, brokers }| {
            let message = format!(
                "{tp} needs {}, but can use only {}",
                counted(replication_factor, "replica"),
                counted(brokers, "broker")
            );
            CommandError::new(message, "ottla nodes list")
        },
    )?;
    let loads = loads(&all, &brokers, &options, &moves);
    Ok(Generated {
        warnings: warnings(&partitions, &brokers, &options, &moves, &loads),
        partitions,
        sizes,
        moves,
        loads,
    })
}

/// The brokers to place replicas on. Fails with all unknown brokers and topics.
async fn select_brokers(
    client: &Client<Machine>,
    args: &PlanOptions,
    topics: &[String],
) -> Result<Brokers, CommandError> {
    let brokers = client.describe_cluster().await?.brokers;
    let known = || join(brokers.iter().map(|(broker, _)| broker.id));
    let is_unknown = |id: &&i32| !brokers.iter().any(|(broker, _)| broker.id.0 == **id);
    let unknown = |id| {
        CommandError::new(format!("there is no broker {id}; the brokers are {}", known()), "ottla nodes list")
    };

    let mut problems: Vec<CommandError> = args.onto.iter().filter(is_unknown).map(unknown).collect();
    for id in args.without.iter().filter(is_unknown) {
        note(&format!("warning: --without {id} names no registered broker; the brokers are {}", known()));
    }

    let is_selected = |id: NodeId| {
        if args.onto.is_empty() { !args.without.contains(&id.0) } else { args.onto.contains(&id.0) }
    };
    let mut nodes = Brokers::new();
    for (broker, is_fenced) in brokers.iter().filter(|(broker, _)| is_selected(broker.id)) {
        if *is_fenced {
            let message = format!("broker {} is fenced; restart it, or plan without it", broker.id);
            problems.push(CommandError::new(
                message,
                format!("ottla reassign plan --all-topics --without {}", broker.id),
            ));
        }
        nodes.insert(broker.id, broker.rack.clone());
    }

    problems.extend(unknown_topics(client, topics).await.map(CommandError::from));
    precheck::fail_on(problems, UNCHANGED)?;
    Ok(nodes)
}

/// The traffic during the next `duration`; `None` if a broker cannot report it.
async fn measure(client: &Client<Machine>, duration: Duration) -> Result<Option<Traffic>, CommandError> {
    let env = client.env();
    let mut meter = Meter::default();
    let brokers = Vec::from_iter(client.refresh().await?.brokers.keys().copied());
    match client.describe_traffic(&brokers).await {
        Err(ClientError::Unsupported { .. }) => {
            note("warning: only Ottla 0.3 and later report their traffic; planning without it");
            return Ok(None);
        }
        sample => meter.record(env.now(), sample?),
    }

    note(&format!("measuring the traffic for {duration:?}"));
    env.sleep(duration).await;
    meter.record(env.now(), client.describe_traffic(&brokers).await?);

    let restarted = || {
        CommandError::new(
            "a broker restarted while the traffic was measured; run this command again",
            "ottla nodes list",
        )
    };
    meter.traffic(Duration::ZERO, env.now()).map(Some).ok_or_else(restarted)
}

pub(super) async fn run(client: &Client<Machine>, args: &Plan) -> CommandResult {
    let generated = generate(client, &args.options).await?;
    let Generated { partitions, sizes, moves, loads, warnings } = &generated;
    let mut copied_count = 0;
    let row = |(tp, replicas): (&TopicPartition, &Vec<NodeId>)| {
        let before = &partitions[tp].replicas;
        let cause = moves.causes[tp];
        let added = replicas.iter().filter(|id| !before.contains(id)).count();
        let bytes = sizes.get(tp).map(|size| size * added as i64);
        copied_count += added;
        Row {
            name: tp.to_string(),
            cells: vec![
                tp.topic.clone(),
                tp.partition.to_string(),
                join(before),
                join(replicas),
                format_bytes(bytes),
                cause.message().to_owned(),
            ],
            json: json!({
                "topic": tp.topic,
                "partition": tp.partition.0,
                "currentReplicas": before.iter().map(|id| id.0).collect::<Vec<_>>(),
                "replicas": replicas.iter().map(|id| id.0).collect::<Vec<_>>(),
                "bytesToCopy": bytes,
                "reason": cause.name(),
            }),
        }
    };

    let rows: Vec<Row> = moves.targets.iter().map(row).collect();
    let columns = &["TOPIC", "PARTITION", "REPLICAS", "NEW", "TO-COPY", "REASON"];
    let view = View { kind: "Move", columns, wide_columns: &[], rows };
    output::print_with(&view, args.output, &json!({"brokers": loads, "warnings": warnings}))?;
    if let Some(path) = &args.save {
        file::write(path, &Target { replicas: moves.targets.clone(), ..Target::default() })?;
    }

    generated.note_loads();
    if moves.targets.is_empty() {
        note("nothing to reassign");
        return Ok(0);
    }

    note(&format!(
        "{} to change, {} with {} to copy; nothing was changed yet",
        counted(moves.targets.len(), "partition"),
        counted(copied_count, "replica"),
        format_bytes(Some(moves.bytes as i64))
    ));
    if let Some(path) = &args.save {
        note(&format!("to execute it: ottla reassign execute {} --wait --elect", shell::path(path)));
    }
    Ok(0)
}
