//! Which log directory each replica is in, and which it is moving to.

use std::collections::BTreeMap;

use client::{Client, ClientError, LogDir};
use env::machine::Machine;
use model::{NodeId, TopicPartition};

use super::format::LogDirs;

/// The log directories of some brokers.
#[derive(Debug, Default)]
pub struct Placement {
    /// By broker; an error for one that did not respond.
    pub dirs: BTreeMap<NodeId, Result<Vec<LogDir>, ClientError>>,
    current: LogDirs,
    future: LogDirs,
}

impl Placement {
    /// Describes the log directories of those brokers in `desired` that are not fenced.
    pub async fn describe(client: &Client<Machine>, desired: &LogDirs) -> Result<Placement, ClientError> {
        if desired.is_empty() {
            return Ok(Placement::default());
        }
        let metadata = client.refresh().await?;
        let ids: Vec<NodeId> =
            desired.keys().copied().filter(|id| metadata.brokers.contains_key(id)).collect();
        Ok(Placement::new(client.describe_log_dirs(&ids).await.into_iter().collect()))
    }

    pub fn new(dirs: BTreeMap<NodeId, Result<Vec<LogDir>, ClientError>>) -> Placement {
        let mut current = LogDirs::new();
        let mut future = LogDirs::new();
        for (id, described) in &dirs {
            for dir in described.iter().flatten() {
                for replica in &dir.replicas {
                    let paths = if replica.is_future { &mut future } else { &mut current };
                    paths.entry(*id).or_default().insert(replica.partition.clone(), dir.path.clone());
                }
            }
        }
        Placement { dirs, current, future }
    }

    /// The directory that holds a replica.
    pub fn current(&self, id: NodeId, tp: &TopicPartition) -> Option<&String> {
        self.current.get(&id)?.get(tp)
    }

    /// The directory that a replica is moving to.
    pub fn future(&self, id: NodeId, tp: &TopicPartition) -> Option<&String> {
        self.future.get(&id)?.get(tp)
    }

    /// Whether a replica is in the directory at `path`, or is moving there.
    pub fn state(&self, id: NodeId, tp: &TopicPartition, path: &String) -> State {
        match (self.current(id, tp), self.future(id, tp)) {
            (_, Some(future)) if future == path => State::Moving,
            (Some(current), None) if current == path => State::Done,
            _ => State::Different,
        }
    }

    /// The replicas of `desired` that are not in their directory yet.
    pub fn pending(&self, desired: &LogDirs) -> LogDirs {
        select(desired, |id, tp, path| (self.state(id, tp, path) != State::Done).then_some(path))
    }

    /// The current directories of the replicas of `desired` that exist.
    pub fn origins(&self, desired: &LogDirs) -> LogDirs {
        select(desired, |id, tp, _| self.current(id, tp))
    }

    /// The current directories of the replicas of `desired` that are moving to another directory.
    pub fn origins_of_moving(&self, desired: &LogDirs) -> LogDirs {
        select(desired, |id, tp, _| self.future(id, tp).and(self.current(id, tp)))
    }
}

/// The replicas of `desired` that `path` gives a directory for.
fn select<'a>(
    desired: &'a LogDirs,
    path: impl Fn(NodeId, &'a TopicPartition, &'a String) -> Option<&'a String>,
) -> LogDirs {
    let mut selected = LogDirs::new();
    for (id, paths) in desired {
        for (tp, desired) in paths {
            if let Some(path) = path(*id, tp, desired) {
                selected.entry(*id).or_default().insert(tp.clone(), path.clone());
            }
        }
    }
    selected
}

/// The state of a partition relative to its target assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Done,
    Moving,
    /// It has another assignment and is not being reassigned.
    Different,
}
