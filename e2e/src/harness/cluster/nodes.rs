//! A cluster of three combined nodes on separate hosts.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use client::{Client, ClientConfig, CreateTopic, ElectionType};
use env::machine::Machine;
use model::{ErrorCode, NodeId};

use super::host::{Host, Network};
use super::member::Member;
use crate::harness::broker::Kind;
use crate::harness::broker::certificates::Certificates;
use crate::harness::broker::kafka::Release;
use crate::harness::context::Context;
use crate::harness::wait::{self, Pace};

/// The number of nodes.
pub const COUNT: u8 = 3;
/// The deadline for all replicas to be in sync after a fault.
const RECOVERY_LIMIT: Duration = Duration::from_secs(180);

/// The nodes and the network that connects them.
pub struct Cluster {
    pub members: Vec<Member>,
    pub network: Network,
    /// The directory of the [`Certificates`], if the nodes use TLS.
    pub certificates: std::path::PathBuf,
}

/// The configuration of a cluster.
pub struct Plan<'a> {
    pub kind: Kind,
    /// Lines of `server.properties`, in addition to the nodes' addresses. `{id}` stands for the node's id.
    pub settings: &'a str,
    pub voters: Voters,
    /// Whether the nodes use mutual TLS on the controller listener and on a separate replication listener.
    pub has_node_tls: bool,
    /// The size of each host's disk.
    pub disk_bytes: u64,
}

/// The kind of metadata quorum. All nodes are voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Voters {
    /// The voters are recorded in the metadata log and can change.
    Dynamic,
    /// The voters are fixed by `controller.quorum.voters`.
    Static,
}

impl Cluster {
    /// Starts the nodes and waits until all brokers are registered.
    pub fn start(context: &Context, plan: &Plan<'_>) -> Result<Cluster> {
        Self::start_release(context, plan, Release::Oracle)
    }

    /// Like [`Cluster::start`], with the feature levels and the Kafka nodes of `release`.
    pub fn start_release(context: &Context, plan: &Plan<'_>, release: Release) -> Result<Cluster> {
        Self::start_in(context, Network::new(context)?, plan, release)
    }

    /// Like [`Cluster::start_release`], in a network that may already have a service which the nodes need.
    pub fn start_in(
        context: &Context,
        network: Network,
        plan: &Plan<'_>,
        release: Release,
    ) -> Result<Cluster> {
        let mut members = Vec::new();
        let certificates = context.scratch("certificates")?;
        if plan.has_node_tls {
            Certificates::issue()?.write(&certificates)?;
        }
        for number in 1..=COUNT {
            let host = Host::new(context, &network, number, plan.disk_bytes)?;
            members.push(Member::new(context, host, COUNT, plan, release, &certificates)?);
        }

        let mut cluster = Cluster { members, network, certificates };
        cluster.members.iter_mut().try_for_each(|member| member.start(context))?;
        wait::until_slowly("all nodes to join", RECOVERY_LIMIT, || {
            cluster.members.iter_mut().try_for_each(Member::alive)?;
            let joined =
                cluster.with_client(|client| async move { Ok(client.refresh().await?.brokers.len()) })?;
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
        let created = self.with_client(|client| async move {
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

    /// Runs `action` with a client inside the cluster's network.
    pub fn with_client<T: Send + 'static, F: Future<Output = Result<T>> + Send + 'static>(
        &self,
        action: impl FnOnce(Client<Machine>) -> F + Send,
    ) -> Result<T> {
        let bootstrap = self.bootstrap().split(',').map(str::to_owned).collect();
        self.network.inside(|| {
            env::machine::run(1, |env| {
                let config = ClientConfig { bootstrap, deadline: RECOVERY_LIMIT, ..ClientConfig::default() };
                let client = Client::new(env, config);
                let pending = client.map(action);
                async move { pending?.await }
            })?
        })
    }

    pub fn member(&mut self, number: u8) -> &mut Member {
        &mut self.members[usize::from(number) - 1]
    }

    pub fn active_controller(&self) -> Result<u8> {
        let leader = self.with_client(|client| async move { Ok(client.describe_quorum().await?.leader) })?;
        Ok(u8::try_from(leader.0)?)
    }

    /// The leader of each partition.
    pub fn leaders(&self, topic: &str) -> Result<Vec<u8>> {
        let topic = topic.to_owned();
        let leaders = self.with_client(|client| async move {
            let topic = client.topic(&topic).await?;
            Ok(topic.partitions.iter().map(|partition| partition.leader).collect::<Vec<NodeId>>())
        })?;
        leaders.into_iter().map(|leader| Ok(u8::try_from(leader.0)?)).collect()
    }

    /// Elects the preferred leader of each partition, so that every node leads some.
    pub fn elect_preferred_leaders(&self, topic: &str) -> Result<()> {
        // The node that reported a full ISR may not have learned yet that a replica was removed from it.
        wait::until_slowly("the preferred replicas to be in sync", RECOVERY_LIMIT, || {
            self.with_client(|client| async move {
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

        // The node that handles the request may learn of the election slightly later.
        wait::until_slowly("all nodes to lead", RECOVERY_LIMIT, || {
            let leaders: BTreeSet<u8> = self.leaders(topic)?.into_iter().collect();
            Ok((leaders.len() == usize::from(COUNT)).then_some(()))
        })
    }

    /// Restarts nodes one after the other as brokers of `kind`, on the same disks.
    pub fn replace(&mut self, numbers: &[u8], kind: Kind, context: &Context) -> Result<()> {
        for number in numbers {
            self.member(*number).stop()?;
            self.member(*number).kind = kind;
            self.member(*number).start(context)?;
            self.wait_until_in_sync()?;
        }
        Ok(())
    }

    /// Waits until every replica of every partition is in sync.
    pub fn wait_until_in_sync(&mut self) -> Result<()> {
        let mut behind = Vec::new();
        let in_sync = wait::poll(Pace::Every(Duration::from_millis(200)), RECOVERY_LIMIT, || {
            self.members.iter_mut().try_for_each(Member::alive)?;
            behind = self.with_client(|client| async move {
                let metadata = client.all_topics().await?;
                let partitions = metadata.topics.iter().flat_map(|(name, topic)| {
                    topic.partitions.iter().map(move |partition| (name.clone(), partition.clone()))
                });
                let behind =
                    partitions.filter(|(_, partition)| partition.isr.len() < partition.replicas.len());
                Ok(behind.map(|(name, partition)| format!("{name} {partition:?}")).collect::<Vec<_>>())
            })?;
            Ok(behind.is_empty().then_some(()))
        })?;

        in_sync.with_context(|| {
            format!(
                "{} partitions are not in sync after {RECOVERY_LIMIT:?}, such as {}",
                behind.len(),
                behind[0]
            )
        })
    }
}
