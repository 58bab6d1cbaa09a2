//! A group of the consumer protocol with a dynamic member, a static one, and one that subscribes by regular expression.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::json;

use crate::harness::cluster::exactly_once::Testbed;
use crate::harness::wait::eventually;

pub const GROUP: &str = "handed-over";
/// The topic that the group subscribes to. It stays empty.
pub const INPUT: &str = "input";
/// The member in whose name transactions commit offsets.
pub const COMMITTER: &str = "dynamic";
/// The member that joins or leaves after each move.
const VISITOR: &str = "visitor";
const PARTITION_COUNT: i32 = 6;

/// The members by id.
pub type Members = BTreeMap<String, Member>;

#[derive(Debug, PartialEq, Eq, Deserialize)]
pub struct Member {
    epoch: i32,
    partitions: Vec<i32>,
}

#[derive(Debug, Deserialize)]
struct Description {
    kind: String,
    state: String,
    coordinator: u8,
    /// As the coordinator describes them.
    members: Members,
    /// As the consumers see themselves.
    clients: Members,
}

pub struct Group {
    has_visitor: bool,
}

impl Group {
    pub fn join(testbed: &mut Testbed) -> Result<Group> {
        testbed.cluster.create_topic(INPUT, PARTITION_COUNT)?;
        for request in [
            json!({"group": GROUP, "id": COMMITTER, "topic": INPUT}),
            json!({"group": GROUP, "id": "static", "topic": INPUT, "static": true}),
            json!({"group": GROUP, "id": "pattern", "topic": "in.*t", "pattern": true}),
        ] {
            testbed.call::<()>("join", request)?;
        }
        let group = Group { has_visitor: false };
        group.wait_until_stable(testbed)?;
        Ok(group)
    }

    /// Waits until the consumers agree with the coordinator, each has partitions, and each partition has one owner.
    pub fn wait_until_stable(&self, testbed: &mut Testbed) -> Result<Members> {
        eventually("the group to be stable", || {
            let group = describe(testbed)?;
            let mut owned: Vec<i32> =
                group.members.values().flat_map(|member| member.partitions.clone()).collect();
            owned.sort_unstable();
            let is_stable = (group.kind.as_str(), group.state.as_str()) == ("Consumer", "Stable")
                && group.members == group.clients
                && group.members.values().all(|member| !member.partitions.is_empty())
                && owned.into_iter().eq(0..PARTITION_COUNT);
            ensure!(is_stable, "{group:?}");
            Ok(group.members)
        })
    }

    /// The new coordinator must have loaded the same members and assignments. Their epoch may grow by one, because Kafka
    /// and Ottla hash topic metadata differently.
    pub fn check_unchanged(&self, testbed: &mut Testbed, before: &Members, coordinator: u8) -> Result<()> {
        let group = eventually("the new coordinator to describe the group", || {
            let group = describe(testbed)?;
            ensure!(group.coordinator == coordinator, "{group:?}");
            Ok(group)
        })?;
        let is_unchanged = group.members.keys().eq(before.keys())
            && group.members.values().zip(before.values()).all(|(new, old)| {
                new.partitions == old.partitions && (old.epoch..=old.epoch + 1).contains(&new.epoch)
            });
        ensure!(is_unchanged, "the members were {before:?}, and the group is now {group:?}");
        Ok(())
    }

    /// Adds or removes a member. All others must reach a new epoch, which takes heartbeats to the new coordinator.
    pub fn rebalance(&mut self, testbed: &mut Testbed, before: &Members) -> Result<()> {
        let command = if self.has_visitor { "leave" } else { "join" };
        testbed.call::<()>(command, json!({"group": GROUP, "id": VISITOR, "topic": INPUT}))?;
        self.has_visitor = !self.has_visitor;
        let after = self.wait_until_stable(testbed)?;
        let advanced =
            after.iter().filter(|(id, new)| before.get(*id).is_some_and(|old| new.epoch > old.epoch));
        ensure!(
            advanced.count() == before.len().min(after.len()),
            "the members were {before:?} before the rebalance, and are {after:?}"
        );
        Ok(())
    }
}

/// Fails if a consumer has failed or was fenced.
fn describe(testbed: &mut Testbed) -> Result<Description> {
    testbed.call("group", json!({"group": GROUP}))
}
