//! The steps of a history.
//!
//! A step is plain data, and does not depend on what the earlier ones did. One that makes no sense in the state that it
//! meets, such as a promotion without a link, is passed over and costs nothing. So any subset of a seed's steps is a
//! history too, and a procedure is whole or abandoned as its steps happen to follow each other.

mod draw;

use std::collections::BTreeSet;

use serde_json::Value;

use super::ledger::{Millis, SECOND};
use super::manifests::Resource;
use super::site::{Site, TopicAt};
use crate::store::Omission;

/// How many steps are drawn. Most of them are passed over or never reached.
pub const DRAWN_COUNT: usize = 400;
pub const PINS: [&str; 2] = ["good", "before-release"];
/// How far a wrong clock is off.
pub const CLOCK_ERROR: Millis = 7200 * SECOND;

/// What a seed has drawn.
#[derive(Debug)]
pub struct History {
    pub setup: Setup,
    pub steps: Vec<Step>,
}

/// The first commit, and the load.
#[derive(Clone, Debug)]
pub struct Setup {
    pub themes: BTreeSet<Theme>,
    pub habit: Habit,
    /// The brokers of the main cluster. The others have one.
    pub broker_count: i32,
    pub default_retention: Millis,
    /// The topics that the history uses, with the `spec` of each.
    pub topics: Vec<(&'static str, Value)>,
    pub is_protected: bool,
    /// How many producers write in transactions at once.
    pub transactor_count: usize,
    /// Whether a new topic is first loaded with records that have old timestamps.
    pub backfills: bool,
}

/// How much the team says of what it wants. The ledger's rules are the same for both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Habit {
    /// It passes no option, such as `adopt`, `deletionPolicy`, `exact` or `groups`, until a status asks for one.
    Defaults,
    /// It passes the options that the manual recommends.
    Manual,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Theme {
    Commits,
    Requests,
    Users,
    Restores,
    Drills,
    Links,
    Disasters,
    Surroundings,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub action: Action,
    /// How long the team then does nothing.
    pub pause: Millis,
}

#[derive(Clone, Debug)]
pub enum Action {
    /// Commits a new resource with this `spec`.
    Add(Resource, Value),
    /// Commits a merge patch of a resource.
    Patch(Resource, Value),
    Rename(Resource),
    Prune(Resource),
    /// Reverts the last commit.
    Revert,
    /// Commits an accident, and reverts it.
    Undo {
        accident: Accident,
        after: Millis,
        /// A resource that is pruned on purpose before the revert.
        meanwhile: Option<Resource>,
    },
    /// Deletes a resource and applies it again, as Argo CD's `Force=true` does.
    Replace(Resource),
    /// Gives a resource a new UID and no status, as a restore of Kubernetes' objects does.
    LoseStatus(Resource),

    /// Sets, or with `None` removes, configs of a topic in Kafka.
    AlterConfigs(TopicAt, Vec<(String, Option<String>)>),
    DeleteRecords(TopicAt),
    DeleteTopic(TopicAt),
    GrantRead {
        user: &'static str,
        topic: &'static str,
    },

    /// Removes a user whose password has leaked, and may add it again before the absence ends.
    CureLeak {
        user: &'static str,
        absence: Absence,
        returns: bool,
    },

    Pin(&'static str),
    Unpin(&'static str),
    /// Restores a topic under another name, with the command line.
    RestoreBeside {
        topic: &'static str,
        point: Pick,
        retention: Option<Millis>,
    },
    /// Deletes a topic and restores it under its own name, both with the command line.
    Undelete(&'static str),
    /// Restores a deleted topic with a commit.
    RestoreInGit {
        topic: &'static str,
        point: Pick,
        restores_group: bool,
    },
    /// Gets an earlier state under the topic's own name: prunes the topic, and then restores it with a commit.
    RollBack {
        topic: &'static str,
        point: Pick,
    },
    ReleaseRetention,
    /// Deletes a topic's records, unless the topic is gone, and then all points so far.
    Erase(&'static str),

    Drill {
        point: Pick,
        is_exact: bool,
        takes_over: bool,
    },
    DrillTakesOver,
    DeleteDrill,

    /// Commits a link from the cluster that the clients use to the other one. After a switch, that is the link back.
    Link {
        retention: Option<Millis>,
    },
    Promote {
        is_reverted: bool,
    },
    FailOver,

    /// Does what the status of an unsettled resource asks for, such as a takeover, an approval or an adoption.
    FollowStatus,

    LoseVolume,
    /// Deletes the main cluster's PVCs while its pods run, and may then commit a change that needs a restart.
    DeletePvcs {
        restarts: bool,
    },
    /// The machines of a cluster stop, and keep their volumes.
    Outage(Site),
    LoseCluster(Site),
    LoseNamespace,
    /// Ends the outages, and builds the lost clusters again.
    Recover {
        point: Pick,
        cleans_up: bool,
    },

    WrongClock {
        ahead: Millis,
        duration: Millis,
        restarts: bool,
    },
    ShortListings {
        omission: Omission,
        duration: Millis,
    },
    KeepEmptyFolders,
    CrashOperator {
        duration: Millis,
    },
}

/// A commit that nobody meant to make.
#[derive(Clone, Debug)]
pub enum Accident {
    Prune(Resource),
    Rename(Resource),
    /// Only the namespace and the Secrets that are not in Git remain.
    PruneAll,
}

/// What is away while a user is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    Nothing,
    /// The resource's finalizer, so the operator gets no chance to delete the user.
    Finalizer,
    /// The cluster has `state: Stopped`.
    Stopped,
    /// The cluster has no resource, and returns on its volumes.
    Pruned,
    /// The cluster is lost, and is built again from this state of the backup.
    Lost(Pick),
    /// The store fails every request. The cluster may be lost before that ends.
    Store {
        loses_cluster: bool,
    },
}

/// Which state of the backup a step asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pick {
    Latest,
    Pin(&'static str),
    /// One of the kept points, by this number modulo their count.
    Kept(usize),
    /// The time this long ago.
    Ago(Millis),
}
