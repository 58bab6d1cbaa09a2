//! A cluster of three nodes, each broker and controller, on hosts of their own.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use client::{Client, ClientConfig, CreateTopic, ElectionType};
use env::machine::Machine;
use model::{ErrorCode, NodeId};

use super::host::{Host, Network};
use super::member::Member;
use crate::harness::broker::Kind;
use crate::harness::certificates::Certificates;
use crate::harness::context::Context;
use crate::harness::process;

/// How many nodes there are.
pub const COUNT: u8 = 3;
/// How long until everything is in sync after a fault.
const HEAL_LIMIT: Duration = Duration::from_secs(180);

/// See the module.
pub struct Cluster {
    pub members: Vec<Member>,
    pub network: Network,
}

/// What a cluster is made of.
pub struct Plan<'a> {
    pub kind: Kind,
    /// Lines of `server.properties` beside those that say where the nodes are.
    pub settings: &'a str,
    pub voters: Voters,
    /// Whether nodes have listeners of their own, by which they know each other by certificates.
    pub is_guarded: bool,
    /// Of each host.
    pub disk_bytes: u64,
}

/// What says who votes in the metadata quorum, which all nodes do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Voters {
    /// The metadata log, where it can be changed.
    Recorded,
    /// `controller.quorum.voters`.
    Configured,
}

impl Cluster {
    /// Starts the nodes and waits until they know each other.
    pub fn start(context: &Context, plan: &Plan<'_>) -> Result<Cluster> {
        let network = Network::new(context)?;
        let mut members = Vec::new();
        let certificates = context.scratch("certificates")?;
        if plan.is_guarded {
            Certificates::issue()?.write(&certificates)?;
        }
        for number in 1..=COUNT {
            let host = Host::new(context, &network, number, plan.disk_bytes)?;
            members.push(Member::new(context, host, COUNT, plan, &certificates)?);
        }
        let mut cluster = Cluster { members, network };
        cluster.members.iter_mut().try_for_each(|member| member.start(context))?;
        process::wait_for_slowly("all nodes to join", HEAL_LIMIT, || {
            cluster.members.iter_mut().try_for_each(Member::alive)?;
            let joined = cluster.ask(|client| async move { Ok(client.refresh().await?.brokers.len()) })?;
            Ok((joined == usize::from(COUNT)).then_some(()))
        })?;
        Ok(cluster)
    }

    /// Creates a topic with a replica on each node.
    pub fn create_topic(&self, name: &str, partition_count: i32) -> Result<()> {
        let topic = CreateTopic {
            name: name.to_owned(),
            partition_count: Some(partition_count),
            replication_factor: Some(i16::from(COUNT)),
            ..CreateTopic::default()
        };
        let created = self.ask(|client| async move {
            for (_, created) in client.create_topics(&[topic], false).await {
                created?;
            }
            Ok(())
        });
        created.with_context(|| format!("create topic {name}"))
    }

    pub fn bootstrap(&self) -> String {
        let address = |member: &Member| format!("{}:9092", member.host.address());
        self.members.iter().map(address).collect::<Vec<_>>().join(",")
    }

    /// Asks the cluster something by a client in its network.
    pub fn ask<T: Send + 'static, F: Future<Output = Result<T>> + Send + 'static>(
        &self,
        question: impl FnOnce(Client<Machine>) -> F + Send,
    ) -> Result<T> {
        let bootstrap = self.bootstrap().split(',').map(str::to_owned).collect();
        self.network.inside(|| {
            env::machine::run(1, |env| {
                let config = ClientConfig { bootstrap, deadline: HEAL_LIMIT, ..ClientConfig::default() };
                let client = Client::new(env, config);
                let answer = client.map(question);
                async move { answer?.await }
            })?
        })
    }

    pub fn member(&mut self, number: u8) -> &mut Member {
        &mut self.members[usize::from(number) - 1]
    }

    pub fn active_controller(&self) -> Result<u8> {
        let leader = self.ask(|client| async move { Ok(client.describe_quorum().await?.leader) })?;
        Ok(u8::try_from(leader.0)?)
    }

    /// The leader of each partition.
    pub fn leaders(&self, topic: &str) -> Result<Vec<u8>> {
        let topic = topic.to_owned();
        let leaders = self.ask(|client| async move {
            let topic = client.topic(&topic).await?;
            Ok(topic.partitions.iter().map(|partition| partition.leader).collect::<Vec<NodeId>>())
        })?;
        leaders.into_iter().map(|leader| Ok(u8::try_from(leader.0)?)).collect()
    }

    /// Gives each partition to its first replica: every node leads some.
    pub fn elect_preferred_leaders(&self, topic: &str) -> Result<()> {
        // The node that says that all replicas are in sync may not have heard that one was missed.
        process::wait_for_slowly("the first replicas to be in sync", HEAL_LIMIT, || {
            self.ask(|client| async move {
                for (_, elected) in client.elect_leaders(ElectionType::Preferred, None).await? {
                    match elected {
                        Err(error) if error.code() == Some(ErrorCode::PreferredLeaderNotAvailable) => {
                            return Ok(None);
                        }
                        elected => elected?,
                    }
                }
                Ok(Some(()))
            })
        })?;
        // The node that is asked may hear of it a moment later.
        process::wait_for_slowly("all nodes to lead", HEAL_LIMIT, || {
            let leaders: BTreeSet<u8> = self.leaders(topic)?.into_iter().collect();
            Ok((leaders.len() == usize::from(COUNT)).then_some(()))
        })
    }

    /// Waits until every replica of every partition is in sync.
    pub fn wait_until_in_sync(&mut self) -> Result<()> {
        let deadline = Instant::now() + HEAL_LIMIT;
        loop {
            self.members.iter_mut().try_for_each(Member::alive)?;
            let behind = self.ask(|client| async move {
                let metadata = client.all_topics().await?;
                let partitions = metadata.topics.iter().flat_map(|(name, topic)| {
                    topic.partitions.iter().map(move |partition| (name.clone(), partition.clone()))
                });
                let behind =
                    partitions.filter(|(_, partition)| partition.isr.len() < partition.replicas.len());
                Ok(behind.map(|(name, partition)| format!("{name} {partition:?}")).collect::<Vec<_>>())
            })?;
            if behind.is_empty() {
                return Ok(());
            }
            if Instant::now() > deadline {
                bail!(
                    "{} partitions are not in sync after {HEAL_LIMIT:?}, such as {}",
                    behind.len(),
                    behind[0]
                );
            }
            std::thread::sleep(Duration::from_millis(200));
        }
    }
}
