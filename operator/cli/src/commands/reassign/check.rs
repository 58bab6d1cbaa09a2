//! Validates a whole plan against the cluster. The controller handles each partition separately, so an invalid plan would
//! otherwise be applied in part.

use std::collections::{BTreeMap, BTreeSet};

use client::LogDir;
use model::{NodeId, TopicPartition};

use crate::operations::reassignment::format::{Assignment, Target};
use crate::operations::reassignment::log_dirs::{Placement, State};
use crate::terminal::failure::CommandError;
use crate::terminal::output::{counted, join};

/// Everything in `target` that the cluster would reject. `brokers` are the registered brokers.
pub fn problems(
    target: &Target,
    current: &Assignment,
    brokers: &BTreeSet<NodeId>,
    placement: &Placement,
) -> Vec<CommandError> {
    let mut problems = unknown_partitions(target, current);
    let mut unknown: BTreeMap<NodeId, BTreeSet<&TopicPartition>> = BTreeMap::new();
    for (tp, replicas) in &target.replicas {
        for id in replicas.iter().filter(|id| !brokers.contains(id)) {
            unknown.entry(*id).or_default().insert(tp);
        }
    }

    problems.extend(unknown.into_iter().map(|(id, partitions)| {
        let message = format!(
            "unknown broker {id} in the replicas of {} (the brokers are {})",
            join(partitions),
            join(brokers)
        );
        CommandError::new(message, "ottla nodes list")
    }));

    for (id, paths) in target.log_dirs.iter().filter(|(id, _)| brokers.contains(id)) {
        let next = format!("ottla nodes describe {id}");
        match placement.dirs.get(id) {
            Some(Ok(dirs)) => {
                let moved = paths.iter().filter(|(tp, path)| placement.state(*id, tp, path) != State::Done);
                problems.extend(unusable_log_dirs(*id, dirs, moved).map(|message| CommandError::new(message, &next)));
            }
            Some(Err(error)) => problems.push(error.clone().into()),
            None => problems.push(CommandError::new(
                format!("broker {id} is fenced, so its log directories cannot be checked; start it, or use \"any\""),
                next,
            )),
        }
    }
    problems
}

fn unknown_partitions(target: &Target, current: &Assignment) -> Vec<CommandError> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for tp in current.keys() {
        *counts.entry(&tp.topic).or_default() += 1;
    }

    let mut unknown: BTreeMap<&str, Vec<&TopicPartition>> = BTreeMap::new();
    for tp in target.replicas.keys().filter(|tp| !current.contains_key(tp)) {
        unknown.entry(&tp.topic).or_default().push(tp);
    }

    let problem = |(topic, partitions): (&str, Vec<&TopicPartition>)| match counts.get(topic) {
        None => CommandError::new(format!("there is no topic '{topic}'"), "ottla topics list"),
        Some(count) => CommandError::new(
            format!(
                "there is no partition {} (topic {topic} has {})",
                join(partitions),
                counted(*count, "partition")
            ),
            format!("ottla topics describe {topic}"),
        ),
    };
    unknown.into_iter().map(problem).collect()
}

/// A message for each path in `moved` that broker `id` cannot put replicas in.
fn unusable_log_dirs<'a>(
    id: NodeId,
    dirs: &[LogDir],
    moved: impl Iterator<Item = (&'a TopicPartition, &'a String)>,
) -> impl Iterator<Item = String> {
    let mut by_path: BTreeMap<&String, Vec<&TopicPartition>> = BTreeMap::new();
    for (tp, path) in moved {
        by_path.entry(path).or_default().push(tp);
    }
    by_path.into_iter().filter_map(move |(path, partitions)| {
        let reason = match dirs.iter().find(|dir| dir.path == *path) {
            None => format!("does not exist (the broker has {})", join(dirs.iter().map(|dir| &dir.path))),
            Some(dir) if dir.error.is_some() => "is offline".to_owned(),
            Some(dir) if dir.is_cordoned => "is cordoned".to_owned(),
            Some(_) => return None,
        };
        Some(format!("log directory '{path}' for {} on broker {id} {reason}", join(partitions)))
    })
}

#[cfg(test)]
mod tests {
    use client::{ClientError, LogDirReplica};
    use model::PartitionIndex;

    use super::*;
    use crate::operations::reassignment::format::{Content, parse};

    /// The problems of some entries, where topic `a` has four partitions, broker 1 has `a-0` in a cordoned directory,
    /// and broker 2 is fenced.
    fn messages(entries: &str) -> Vec<String> {
        let tp = |index| TopicPartition::new("a", PartitionIndex(index));
        let dir = |path: &str| LogDir {
            path: path.to_owned(),
            error: None,
            total_bytes: None,
            usable_bytes: None,
            is_cordoned: false,
            replicas: Vec::new(),
        };

        let replicas =
            vec![LogDirReplica { partition: tp(0), size_bytes: 0, offset_lag: 0, is_future: false }];
        let dirs = vec![
            dir("/good"),
            LogDir { is_cordoned: true, replicas, ..dir("/cordoned") },
            LogDir { error: Some(ClientError::ShutDown), ..dir("/failed") },
        ];

        let placement = Placement::new([(NodeId(1), Ok(dirs))].into());
        let current = (0..4).map(|index| (tp(index), vec![NodeId(1)])).collect();
        let Content::Plan(target) = parse(&format!(r#"{{"partitions":[{entries}]}}"#)).unwrap().content
        else {
            panic!("not a plan");
        };

        let problems = problems(&target, &current, &[1, 2].map(NodeId).into(), &placement);
        problems.into_iter().map(|problem| problem.message).collect()
    }

    #[test]
    fn a_replica_may_stay_in_a_cordoned_directory_and_move_to_a_fenced_broker() {
        let entries = r#"{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["/cordoned","any"]},
            {"topic":"a","partition":1,"replicas":[1],"log_dirs":["/good"]}"#;
        assert_eq!(messages(entries), [""; 0]);
    }

    #[test]
    fn every_problem_is_named() {
        let entries = r#"{"topic":"a","partition":0,"replicas":[1,9],"log_dirs":["/typo","/good"]},
            {"topic":"a","partition":1,"replicas":[1,2],"log_dirs":["/cordoned","/good"]},
            {"topic":"a","partition":2,"replicas":[9,1],"log_dirs":["any","/failed"]},
            {"topic":"a","partition":4,"replicas":[1]},
            {"topic":"b","partition":0,"replicas":[1]}"#;
        assert_eq!(
            messages(entries),
            [
                "there is no partition a-4 (topic a has 4 partitions)",
                "there is no topic 'b'",
                "unknown broker 9 in the replicas of a-0,a-2 (the brokers are 1,2)",
                "log directory '/cordoned' for a-1 on broker 1 is cordoned",
                "log directory '/failed' for a-2 on broker 1 is offline",
                "log directory '/typo' for a-0 on broker 1 does not exist (the broker has /good,/cordoned,/failed)",
                "broker 2 is fenced, so its log directories cannot be checked; start it, or use \"any\"",
            ]
        );
    }
}
