//! A cluster with one node at each of some sites.

use anyhow::{Result, ensure};

use super::Site;
use crate::harness::broker::{Kind, Volume};
use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::process::Process;
use crate::harness::wait::{LIMIT, eventually};

const PORT: u16 = 9092;

/// A running cluster. Its timeouts are the defaults, and its topics have a replica on every node.
pub struct Brokers<'a> {
    kind: Kind,
    nodes: Vec<Node<'a>>,
}

struct Node<'a> {
    site: &'a Site,
    volume: Volume,
    process: Process,
}

impl<'a> Brokers<'a> {
    /// Starts the nodes, with these lines added to their properties, and waits until all are registered. `{id}` in them
    /// stands for the node's id.
    pub fn start(
        context: &Context,
        kind: Kind,
        sites: &'a [Site],
        cluster_id: &str,
        settings: &str,
    ) -> Result<Self> {
        let mut nodes = Vec::new();
        for (index, site) in sites.iter().enumerate() {
            let volume = Volume::new(context, &[])?;
            let settings = settings.replace("{id}", &index.to_string());
            std::fs::write(volume.properties(), properties(sites, index, &volume) + &settings)?;
            let format = Ottla::new(context)?.args(["storage", "format", "-t", cluster_id, "-c"]);
            format.arg(volume.properties()).run()?;
            nodes.push(Node { site, process: spawn(context, kind, site, &volume)?, volume });
        }

        let brokers = Self { kind, nodes };
        eventually("all brokers to register", || {
            let ids = brokers.probe()?.metadata(Some(&[]))?.brokers;
            ensure!(ids.len() == sites.len(), "the brokers are {ids:?}");
            Ok(())
        })?;
        Ok(brokers)
    }

    pub fn bootstrap(&self) -> String {
        Vec::from_iter(self.nodes.iter().map(|node| format!("{}:{PORT}", node.site.address))).join(",")
    }

    /// A connection to the first node from its own site.
    pub fn probe(&self) -> Result<Probe> {
        let site = self.nodes[0].site;
        site.network.inside(|| Probe::connect((site.address, PORT).into(), LIMIT))
    }

    pub fn process_ids(&self) -> Vec<u32> {
        self.nodes.iter().map(|node| node.process.id()).collect()
    }

    /// Kills a node with SIGKILL, and starts it again.
    pub fn crash(&mut self, context: &Context, index: usize) -> Result<()> {
        let node = &mut self.nodes[index];
        node.process.kill()?;
        node.process = spawn(context, self.kind, node.site, &node.volume)?;
        Ok(())
    }

    /// Kills the nodes, and frees their disk space.
    pub fn remove(self) -> Result<()> {
        for mut node in self.nodes {
            node.process.kill()?;
            node.volume.remove()?;
        }
        Ok(())
    }
}

fn spawn(context: &Context, kind: Kind, site: &Site, volume: &Volume) -> Result<Process> {
    let mut command = site.network.wrap(&volume.command(context, kind)?);
    Process::spawn(&format!("{kind} at {}", site.address), &mut command, &volume.file("log"))
}

fn properties(sites: &[Site], index: usize, volume: &Volume) -> String {
    let voters = sites.iter().enumerate().map(|(id, site)| format!("{id}@{}:9093", site.address));
    let voters = Vec::from_iter(voters).join(",");
    let address = sites[index].address;
    let count = sites.len();
    let isr_min = count.min(2);
    format!(
        "process.roles=broker,controller\nnode.id={index}\ncontroller.quorum.voters={voters}\n\
         listeners=PLAINTEXT://{address}:{PORT},CONTROLLER://{address}:9093\ncontroller.listener.names=CONTROLLER\n\
         log.dirs={}\nauto.create.topics.enable=false\ngroup.initial.rebalance.delay.ms=0\n\
         default.replication.factor={count}\nmin.insync.replicas={isr_min}\n\
         offsets.topic.num.partitions=1\noffsets.topic.replication.factor={count}\n\
         transaction.state.log.num.partitions=1\ntransaction.state.log.replication.factor={count}\n\
         transaction.state.log.min.isr={isr_min}\n",
        volume.log_dir().display()
    )
}
