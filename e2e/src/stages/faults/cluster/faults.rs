//! The faults that are injected into a cluster under load.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use client::{
    AlterConfig, AlterConfigOp, ConfigResource, ConfigSource, NewPartitions, Producer, ProducerConfig,
    ProducerRecord, QuorumReplica,
};
use model::{NodeId, PartitionIndex, TopicPartition};
use rustix::process::Signal;

use crate::harness::broker::Kind;
use crate::harness::cluster::faults::{FAULT_TIME, Fault, KILLED_LEADER};
use crate::harness::cluster::member::directory_id;
use crate::harness::cluster::nodes::{COUNT, Cluster};
use crate::harness::cluster::workload::TOPIC;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(180);

/// Process, network and disk faults.
pub const FAULTS: &[(&str, Fault)] = &[
    KILLED_LEADER,
    ("kill -9 of the active controller", crash_active_controller),
    ("kill -9 of all nodes", |cluster, context| cluster.crash(&[1, 2, 3], context)),
    ("SIGTERM of one node after the other", |cluster, context| {
        for number in 1..=COUNT {
            let took = cluster.member(number).stop()?;
            println!("  node {number} stopped in {} ms", took.as_millis());
            cluster.member(number).start(context)?;
            cluster.wait_until_in_sync()?;
        }
        Ok(())
    }),
    ("a pause of 30 s", |cluster, _| {
        let leader = cluster.leaders(TOPIC)?[0];
        cluster.member(leader).signal(Signal::STOP)?;
        std::thread::sleep(Duration::from_secs(30));
        cluster.member(leader).signal(Signal::CONT)
    }),
    ("the active controller is isolated", |cluster, _| {
        let active = cluster.active_controller()?;
        cluster.isolate(active)
    }),
    ("a leader can send but not receive", |cluster, _| {
        let leader = cluster.leaders(TOPIC)?[0];
        cluster.partition_network(&[(leader, others(leader))])
    }),
    ("a leader can receive but not send", |cluster, _| {
        let leader = cluster.leaders(TOPIC)?[0];
        cluster.partition_network(&[(others(leader)[0], vec![leader]), (others(leader)[1], vec![leader])])
    }),
    ("two nodes are partitioned from each other, but reach the third", |cluster, _| {
        cluster.partition_network(&[(1, vec![2]), (2, vec![1])])
    }),
    ("all nodes are isolated, so there is no majority", |cluster, _| {
        cluster.partition_network(&[1, 2, 3].map(|number| (number, others(number))))
    }),
    ("a power failure", |cluster, context| {
        let leader = cluster.leaders(TOPIC)?[0];
        let member = cluster.member(leader);
        member.host.cut_power()?;
        member.kill()?;
        member.host.mount_again()?;
        member.start(context)
    }),
    ("a full disk", |cluster, _| {
        let host = &cluster.members[0].host;
        host.fill_disk()?;
        std::thread::sleep(FAULT_TIME);
        cluster.members[0].host.clear_disk()
    }),
    ("a disk that hangs", |cluster, _| {
        cluster.members[1].host.freeze_disk()?;
        std::thread::sleep(FAULT_TIME);
        cluster.members[1].host.thaw_disk()
    }),
    ("a slow disk", |cluster, _| {
        let host = &cluster.members[2].host;
        let begin = Instant::now();
        while begin.elapsed() < FAULT_TIME {
            host.freeze_disk()?;
            std::thread::sleep(SLOW_WRITE);
            host.thaw_disk()?;
        }
        Ok(())
    }),
];

/// Ottla's and Apache Kafka's controllers are removed from the quorum and added again, with the tools of both.
pub const QUORUM_CHANGES: &[(&str, Fault)] = &[
    ("Apache Kafka replaces one node", |cluster, context| cluster.replace(&[3], Kind::Kafka, context)),
    ("ottla removes that voter, and Kafka's tool adds it again", |cluster, context| {
        cluster.ottla(context, &["quorum", "remove-controller", "3"])?;
        cluster.wait_for_voters(&[1, 2])?;
        cluster.members[2].change_quorum(context, &cluster.bootstrap(), &["add-controller"])?;
        cluster.wait_for_voters(&[1, 2, 3])
    }),
    ("Kafka's tool removes the active controller, and ottla adds it again", |cluster, context| {
        let active = cluster.active_controller()?;
        let id = active.to_string();
        let directory = directory_id(active);
        let arguments =
            ["remove-controller", "--controller-id", &id, "--controller-directory-id", &directory];
        cluster.members[0].change_quorum(context, &cluster.bootstrap(), &arguments)?;
        cluster.wait_for_voters(&others(active))?;
        wait::until_slowly("the removed voter to become an observer", LIMIT, || {
            let observers =
                cluster.with_client(|client| async move { Ok(client.describe_quorum().await?.observers) })?;
            Ok(observers.iter().find(|observer| observer.id.0 == i32::from(active)).map(drop))
        })?;

        // Apache Kafka does not report the listeners of observers.
        let listener = format!("CONTROLLER://{}:9093", cluster.member(active).host.address());
        cluster.ottla(context, &["quorum", "add-controller", &id, "--listener", &listener])?;
        cluster.wait_for_voters(&[1, 2, 3])
    }),
    ("Ottla joins automatically with an empty disk", |cluster, context| {
        cluster.create_trimmed_topic()?;
        cluster.join_with_empty_disk(1, context)
    }),
    ("Apache Kafka joins automatically with an empty disk", |cluster, context| {
        cluster.join_with_empty_disk(3, context)
    }),
    ("kill -9 of the active controller", crash_active_controller),
];

/// Ottla replaces Apache Kafka on the same disks, one node after the other, and then Apache Kafka replaces Ottla.
///
/// The mixed cluster gets [`MIXED_FAULTS`] when two nodes are Ottla, and with `full` also when one is.
pub fn replacements(full: bool) -> Vec<(&'static str, Fault)> {
    let one: &[(&str, Fault)] =
        &[("Ottla replaces one node", |cluster, context| cluster.replace(&[1], Kind::Ottla, context))];
    let two: &[(&str, Fault)] =
        &[("Ottla replaces two nodes", |cluster, context| cluster.replace(&[2], Kind::Ottla, context))];
    let all: &[(&str, Fault)] = &[
        ("Ottla replaces all nodes", |cluster, context| cluster.replace(&[3], Kind::Ottla, context)),
        ("Apache Kafka returns, and reads the same metadata from Ottla's snapshots", |cluster, context| {
            cluster.change_metadata()?;
            let known = cluster.metadata()?;
            for member in &cluster.members {
                ensure!(member.snapshot_count()? > 0, "node {} has no snapshot", member.host.number);
            }
            cluster.replace(&[1, 2, 3], Kind::Kafka, context)?;
            let found = cluster.metadata()?;
            ensure!(known == found, "Ottla reported\n{known:#?}\nand Apache Kafka\n{found:#?}");
            Ok(())
        }),
    ];
    [one, if full { MIXED_FAULTS } else { &[] }, two, MIXED_FAULTS, all].concat()
}

/// The faults for a mixed cluster, whichever implementation has the majority.
const MIXED_FAULTS: &[(&str, Fault)] = &[
    ("Apache Kafka leads the quorum", |cluster, _| cluster.elect_controller_of(Kind::Kafka)),
    ("kill -9 of each node after a preferred leader election", |cluster, context| {
        for number in 1..=COUNT {
            cluster.elect_preferred_leaders(TOPIC)?;
            cluster.crash(&[number], context)?;
            cluster.wait_until_in_sync()?;
        }
        cluster.elect_preferred_leaders(TOPIC)
    }),
    ("Ottla leads the quorum", |cluster, _| cluster.elect_controller_of(Kind::Ottla)),
    ("kill -9 of the active controller", crash_active_controller),
    ("ReplicaVerificationTool finds Ottla's and Apache Kafka's replicas identical", |cluster, context| {
        cluster.compare_replicas(context)
    }),
];

const ELECTION_COUNT_MAX: usize = 30;
/// How many reports ReplicaVerificationTool must print. Before each it compares at least one fetch of every partition.
const REPORT_COUNT: usize = 10;

/// How long a write takes at most on a slow disk.
const SLOW_WRITE: Duration = Duration::from_millis(200);

fn crash_active_controller(cluster: &mut Cluster, context: &Context) -> Result<()> {
    let active = cluster.active_controller()?;
    cluster.crash(&[active], context)
}

fn others(number: u8) -> Vec<u8> {
    (1..=COUNT).filter(|other| *other != number).collect()
}

impl Cluster {
    /// Runs `ottla`.
    fn ottla(&self, context: &Context, arguments: &[&str]) -> Result<()> {
        let ottla = Ottla::from_command(self.network.command(context.cli()?));
        ottla.args(arguments).bootstrap_server(&self.bootstrap()).limit(LIMIT).run().map(drop)
    }

    /// Gives a node an empty disk, and waits until it has rejoined the quorum automatically.
    fn join_with_empty_disk(&mut self, number: u8, context: &Context) -> Result<()> {
        let member = self.member(number);
        member.kill()?;
        member.replace_disk(context)?;
        member.start(context)?;
        wait::until_slowly("the voter to have the new directory id", LIMIT, || {
            let voters = self.voters()?;
            let voter = voters.iter().find(|voter| voter.id == NodeId(i32::from(number)));
            let is_new = voter.is_some_and(|voter| voter.directory_id.to_string() != directory_id(number));
            Ok((is_new && voters.len() == usize::from(COUNT)).then_some(()))
        })
    }

    /// Creates a topic and deletes its records, so that a new replica that fetches from offset 0 is out of range.
    fn create_trimmed_topic(&self) -> Result<()> {
        self.create_topic("trimmed", 3)?;
        self.with_client(|client| async move {
            let producer = Producer::new(client.clone(), ProducerConfig::default());
            for number in 0..30 {
                let value = Some(number.to_string().into());
                let record = ProducerRecord {
                    topic: "trimmed".to_owned(),
                    key: value.clone(),
                    value,
                    ..Default::default()
                };
                producer.send(record).await?;
            }

            producer.flush().await;
            let all = (0..3).map(|index| (TopicPartition::new("trimmed", PartitionIndex(index)), None));
            client
                .delete_records(&all.collect())
                .await
                .into_iter()
                .try_for_each(|(_, deleted)| deleted.map(drop))?;
            Ok(())
        })
    }

    /// Creates, alters and deletes topics and configs.
    fn change_metadata(&self) -> Result<()> {
        self.create_topic("gone", 2)?;
        self.create_topic("changed", 2)?;
        self.with_client(|client| async move {
            let set = |name: &str, value: &str| AlterConfig {
                name: name.to_owned(),
                op: AlterConfigOp::Set,
                value: Some(value.to_owned()),
            };
            let changes = BTreeMap::from([
                (ConfigResource::topic("changed"), vec![set("retention.ms", "3600000")]),
                (ConfigResource::broker(None), vec![set("log.cleaner.threads", "2")]),
            ]);
            let altered = client.incremental_alter_configs(&changes, false).await;
            altered.into_iter().try_for_each(|(_, altered)| altered)?;

            let more = NewPartitions { topic: "changed".to_owned(), count: 5, assignments: None };
            client
                .create_partitions(&[more], false)
                .await
                .into_iter()
                .try_for_each(|(_, created)| created)?;
            client
                .delete_topics(&["gone".to_owned()])
                .await
                .into_iter()
                .try_for_each(|(_, deleted)| deleted)?;
            Ok(())
        })
    }

    /// The cluster's topics, replica assignments and dynamic configs.
    fn metadata(&self) -> Result<BTreeMap<String, String>> {
        self.with_client(|client| async move {
            let mut metadata = BTreeMap::new();
            let topics = client.all_topics().await?.topics.clone();
            let mut resources = vec![ConfigResource::broker(None)];
            for (name, topic) in &topics {
                let replicas: Vec<_> = topic.partitions.iter().map(|partition| &partition.replicas).collect();
                metadata.insert(name.clone(), format!("{} {replicas:?}", topic.id));
                resources.push(ConfigResource::topic(name));
            }

            for (resource, entries) in client.describe_configs(&resources, None, false).await {
                let changed = entries?.into_iter().filter(|entry| {
                    entry.source.is_own() || entry.source == ConfigSource::DynamicDefaultBroker
                });
                let changed: BTreeMap<_, _> = changed.map(|entry| (entry.name, entry.value)).collect();
                metadata.insert(resource.to_string(), format!("{changed:?}"));
            }
            Ok(metadata)
        })
    }

    fn voters(&self) -> Result<Vec<QuorumReplica>> {
        self.with_client(|client| async move { Ok(client.describe_quorum().await?.voters) })
    }

    /// Waits until exactly these nodes are voters.
    fn wait_for_voters(&self, expected: &[u8]) -> Result<()> {
        wait::until_slowly("the voters to change", LIMIT, || {
            let mut voters: Vec<i32> = self.voters()?.iter().map(|voter| voter.id.0).collect();
            voters.sort_unstable();
            Ok(voters.iter().copied().eq(expected.iter().map(|id| i32::from(*id))).then_some(()))
        })
    }

    /// Isolates the active controller until a node of `kind` is elected. After a kill Apache Kafka would usually win:
    /// Ottla requests votes at once, and Apache Kafka grants none while it may still hear from the last leader.
    fn elect_controller_of(&mut self, kind: Kind) -> Result<()> {
        for _ in 0..ELECTION_COUNT_MAX {
            let active = self.active_controller()?;
            if self.member(active).kind == kind {
                return Ok(());
            }
            self.isolate(active)?;
            self.wait_until_in_sync()?;
        }
        bail!("{kind} did not lead the quorum in {ELECTION_COUNT_MAX} elections")
    }

    /// Compares the replicas of all partitions from their start with Apache Kafka's own tool, under load.
    fn compare_replicas(&self, context: &Context) -> Result<()> {
        let mut command = self.network.wrap(&context.kafka()?.java(256));
        command.arg("-XX:TieredStopAtLevel=1");
        command.args(["org.apache.kafka.tools.ReplicaVerificationTool", "--broker-list", &self.bootstrap()]);
        command.args(["--topics-include", TOPIC, "--time", "-2", "--report-interval-ms", "1000"]);

        let log = context.scratch("replica-verification")?.join("log");
        // The tool runs until it is killed.
        let mut tool = Process::spawn("ReplicaVerificationTool", &mut command, &log)?;
        let reported = wait::until_slowly("the reports of ReplicaVerificationTool", LIMIT, || {
            if let Some(status) = tool.status()? {
                bail!("ReplicaVerificationTool exited ({status})");
            }
            let reports = std::fs::read_to_string(&log)?.matches("max lag is").count();
            Ok((reports >= REPORT_COUNT).then_some(()))
        });
        tool.kill()?;

        let output = std::fs::read_to_string(&log)?;
        reported.with_context(|| format!("the tool printed:\n{}", process::tail(&output, 20)))?;
        let is_difference = |line: &&str| line.contains("doesn't match") || line.contains("unmatched");
        if let Some(line) = output.lines().find(is_difference) {
            bail!("the replicas differ: {line}");
        }
        Ok(())
    }

    /// Partitions a node from the others for [`FAULT_TIME`].
    fn isolate(&self, number: u8) -> Result<()> {
        let one = others(number)[0];
        let other = others(number)[1];
        self.partition_network(&[(number, others(number)), (one, vec![number]), (other, vec![number])])
    }

    /// For [`FAULT_TIME`], each listed node drops the packets from the nodes that are listed with it.
    fn partition_network(&self, blocked: &[(u8, Vec<u8>)]) -> Result<()> {
        let host = |number: u8| &self.members[usize::from(number) - 1].host;
        for (number, others) in blocked {
            host(*number).block_traffic_from(&others.iter().map(|other| host(*other)).collect::<Vec<_>>())?;
        }
        std::thread::sleep(FAULT_TIME);
        self.members.iter().try_for_each(|member| member.host.unblock_traffic())
    }
}
