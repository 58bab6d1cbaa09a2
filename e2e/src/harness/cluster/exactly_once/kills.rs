//! Kills the instances of a transactional application, and its brokers, while a transaction is open.
//!
//! An instance is first paused with SIGSTOP in the middle of a transaction; the other instances keep running. A kill counts
//! only if it provably hit that transaction: the records of a killed instance end up aborted, and otherwise the
//! coordinator reports the same open transaction after the brokers were killed.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use client::{DescribedTransaction, IsolationLevel, OffsetSpec};
use model::{ErrorCode, Offset, TopicPartition};
use rustix::process::Signal;

use super::{Testbed, is_still_open};
use crate::harness::cluster::member::Member;
use crate::harness::cluster::nodes::COUNT;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::tally::Checks;
use crate::harness::wait;

/// Settings for [`Testbed::start`], with which each node has a coordinator of either kind.
pub const SETTINGS: &str = "offsets.topic.num.partitions=3\ntransaction.state.log.num.partitions=3\n";

const LIMIT: Duration = Duration::from_secs(240);
/// A kill misses its transaction if the instance was paused just after it sent the commit.
const ATTEMPTS_MAX: usize = 4;

/// What is killed at once.
#[derive(Clone, Copy)]
struct Fault {
    name: &'static str,
    kills_instance: bool,
    brokers: Brokers,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Brokers {
    None,
    TransactionCoordinator,
    GroupCoordinator,
    All,
}

const FAULTS: [Fault; 4] = [
    Fault {
        name: "the transaction coordinator",
        kills_instance: false,
        brokers: Brokers::TransactionCoordinator,
    },
    Fault { name: "an instance", kills_instance: true, brokers: Brokers::None },
    Fault { name: "all brokers", kills_instance: false, brokers: Brokers::All },
    Fault {
        name: "an instance and the group coordinator",
        kills_instance: true,
        brokers: Brokers::GroupCoordinator,
    },
];

/// A process of the application, which can be started again.
pub struct Instance {
    name: String,
    command: Command,
    log: PathBuf,
    process: Option<Process>,
}

impl Instance {
    pub fn start(name: String, command: Command, log: PathBuf) -> Result<Instance> {
        let mut instance = Instance { name, command, log, process: None };
        instance.ensure_started()?;
        Ok(instance)
    }

    fn ensure_started(&mut self) -> Result<()> {
        if self.process.is_none() {
            self.process = Some(Process::spawn(&self.name, &mut self.command, &self.log)?);
        }
        Ok(())
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        self.process.as_ref().with_context(|| format!("{} is not running", self.name))?.signal(signal)
    }

    fn kill(&mut self) -> Result<()> {
        self.process.take().with_context(|| format!("{} is not running", self.name))?.kill().map(drop)
    }

    /// Fails if it has exited without being killed.
    fn alive(&mut self) -> Result<()> {
        if let Some(process) = &mut self.process
            && let Some(status) = process.status()?
        {
            bail!("{} exited ({status})", self.name);
        }
        Ok(())
    }
}

/// A transactional producer of the application.
pub struct Producer {
    /// The index of the instance in which it runs.
    pub instance: usize,
    pub transactional_id: String,
}

/// Finds the producers whose transactions the kills are to hit. There may be none during a rebalance.
pub type FindProducers = Box<dyn Fn(&mut Testbed) -> Vec<Producer>>;

/// An application that keeps writing transactions.
pub struct Application {
    pub instances: Vec<Instance>,
    /// The group in which the instances share their work.
    pub group: &'static str,
    /// The partitions that it writes to, all of them continuously.
    pub outputs: Vec<TopicPartition>,
    pub find_producers: FindProducers,
}

/// The open transaction of a paused instance.
struct Paused {
    instance: usize,
    transaction: DescribedTransaction,
    /// One of its records.
    record: (TopicPartition, Offset),
}

impl Application {
    /// Injects every fault, with one check for each. False at the first failure.
    pub fn survives_kills(&mut self, context: &Context, testbed: &mut Testbed, checks: &mut Checks) -> bool {
        if !checks.check("the application commits records", self.wait_for_progress(testbed)) {
            return false;
        }
        let rounds = context.by_depth(1, 2, 30);
        FAULTS.iter().cycle().take(rounds * FAULTS.len()).all(|fault| {
            let started = Instant::now();
            let result = self.inject_until_hit(context, testbed, *fault);
            println!("  kill -9 of {}: {:.0} s", fault.name, started.elapsed().as_secs_f64());
            checks.check(format_args!("kill -9 of {} during a transaction", fault.name), result)
        })
    }

    /// Prints the end of the logs of its instances and of the nodes.
    pub fn print_logs(&self, testbed: &Testbed) -> Result<()> {
        for instance in &self.instances {
            let log = std::fs::read_to_string(&instance.log)?;
            println!("  log of {}:\n{}", instance.name, process::tail(&log, 40));
        }
        testbed.print_logs()
    }

    fn inject_until_hit(&mut self, context: &Context, testbed: &mut Testbed, fault: Fault) -> Result<()> {
        for _ in 0..ATTEMPTS_MAX {
            if self.inject(context, testbed, fault)? {
                return Ok(());
            }
            println!("  the transaction did not stay open until the kill; repeating it");
        }
        bail!("in {ATTEMPTS_MAX} attempts, the transaction of the paused instance was committed or lost")
    }

    /// Injects a fault and waits for the recovery. True if the fault hit an open transaction.
    fn inject(&mut self, context: &Context, testbed: &mut Testbed, fault: Fault) -> Result<bool> {
        let paused = self.pause_in_transaction(testbed)?;
        let nodes = match fault.brokers {
            Brokers::None => Vec::new(),
            Brokers::TransactionCoordinator => vec![u8::try_from(paused.transaction.coordinator.0)?],
            Brokers::GroupCoordinator => vec![self.group_coordinator(testbed)?],
            Brokers::All => (1..=COUNT).collect(),
        };

        let start_nodes = |testbed: &mut Testbed| {
            nodes.iter().try_for_each(|node| testbed.cluster.member(*node).start(context))
        };
        nodes.iter().try_for_each(|node| testbed.cluster.member(*node).kill())?;
        if fault.brokers == Brokers::All {
            start_nodes(testbed)?;
        }

        let instance = &mut self.instances[paused.instance];
        let mut is_hit = false;
        if fault.kills_instance {
            instance.kill()?;
            // An instance that returns at once fences its predecessor. Otherwise the others take over its work.
            if !nodes.is_empty() {
                instance.ensure_started()?;
            }
        } else {
            let after = testbed.describe_transaction(&paused.transaction.id)?;
            is_hit = is_still_open(&paused.transaction, &after);
            instance.signal(Signal::CONT)?;
        }

        self.wait_for_progress(testbed)?;
        if fault.kills_instance {
            is_hit = is_aborted(testbed, &paused.record)?;
        }
        if fault.brokers != Brokers::All {
            start_nodes(testbed)?;
        }

        self.instances[paused.instance].ensure_started()?;
        testbed.cluster.wait_until_in_sync()?;
        Ok(is_hit)
    }

    fn pause_in_transaction(&mut self, testbed: &mut Testbed) -> Result<Paused> {
        wait::until_slowly("an instance to have an open transaction with records", LIMIT, || {
            self.alive(testbed)?;
            for Producer { instance, transactional_id } in (self.find_producers)(testbed) {
                // Do not slow down an instance that is still starting.
                if self.open_transaction(testbed, instance, &transactional_id)?.is_none() {
                    continue;
                }
                self.instances[instance].signal(Signal::STOP)?;
                if let Some(paused) = self.open_transaction(testbed, instance, &transactional_id)? {
                    return Ok(Some(paused));
                }
                self.instances[instance].signal(Signal::CONT)?;
            }
            Ok(None)
        })
    }

    /// The transaction of `id`, if it is open and has a record in one of the outputs.
    fn open_transaction(&self, testbed: &Testbed, instance: usize, id: &str) -> Result<Option<Paused>> {
        let id = id.to_owned();
        let outputs = self.outputs.clone();
        testbed.cluster.with_client(|client| async move {
            let partitions = client.describe_producers(&outputs).await;
            let transaction = match client.describe_transaction(&id).await {
                Err(error) if error.code() == Some(ErrorCode::TransactionalIdNotFound) => return Ok(None),
                described => described?,
            };
            if transaction.state != "Ongoing" {
                return Ok(None);
            }

            for (partition, producers) in partitions {
                let producer = producers?.into_iter().find(|producer| {
                    (producer.id, producer.epoch) == (transaction.producer_id, transaction.producer_epoch)
                });
                if let Some(offset) = producer.and_then(|producer| producer.transaction_start) {
                    return Ok(Some(Paused { instance, transaction, record: (partition, offset) }));
                }
            }
            Ok(None)
        })
    }

    fn group_coordinator(&self, testbed: &Testbed) -> Result<u8> {
        let group = self.group.to_owned();
        testbed.cluster.with_client(|client| async move {
            let listed = client.list_groups(&[], &[]).await?.into_iter().find(|listed| listed.id == group);
            Ok(u8::try_from(listed.with_context(|| format!("group {group} is not listed"))?.coordinator.0)?)
        })
    }

    /// Waits until the transactions that are open now have ended, and newer ones too, in every output.
    fn wait_for_progress(&mut self, testbed: &mut Testbed) -> Result<()> {
        // The first round can be satisfied by an abort marker alone.
        for _ in 0..2 {
            let ends = self.end_offsets(testbed, IsolationLevel::ReadUncommitted)?;
            let what = format!("the last stable offsets to pass {ends:?}");
            wait::until_slowly(&what, LIMIT, || {
                self.alive(testbed)?;
                let stable = self.end_offsets(testbed, IsolationLevel::ReadCommitted)?;
                Ok(ends.iter().all(|(partition, end)| stable[partition] > *end).then_some(()))
            })?;
        }
        Ok(())
    }

    fn end_offsets(&self, testbed: &Testbed, isolation: IsolationLevel) -> Result<BTreeMap<String, i64>> {
        let expected = self.outputs.iter().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
        testbed.cluster.with_client(|client| async move {
            let mut ends = BTreeMap::new();
            for (partition, listed) in client.list_offsets(&expected, isolation).await {
                ends.insert(partition.to_string(), listed?.offset.context("no end offset")?.0);
            }
            Ok(ends)
        })
    }

    /// Fails if an instance or a node has exited without being killed.
    pub fn alive(&mut self, testbed: &mut Testbed) -> Result<()> {
        self.instances.iter_mut().try_for_each(Instance::alive)?;
        testbed.cluster.members.iter_mut().try_for_each(Member::alive)
    }
}

/// Whether a record below the last stable offset is in the log, but hidden from `read_committed` consumers.
fn is_aborted(testbed: &mut Testbed, (partition, offset): &(TopicPartition, Offset)) -> Result<bool> {
    let mut is_read = |isolation| -> Result<bool> {
        let records = testbed.read(&partition.topic, isolation)?;
        Ok(records
            .iter()
            .any(|record| (record.partition, record.offset) == (partition.partition.0, offset.0)))
    };
    Ok(is_read(IsolationLevel::ReadUncommitted)? && !is_read(IsolationLevel::ReadCommitted)?)
}
