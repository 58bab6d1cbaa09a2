//! What the workers of a generation know of each other: whether their files agree, and which topics they cannot copy.

use std::collections::BTreeMap;
use std::time::Duration;

use api::mirror_worker::{Problem, Reason};
use env::Env;
use serde::{Deserialize, Serialize};

use crate::link::Session;
use crate::mark::digest;
use crate::problem::for_link;
use crate::retries;

const INTERVAL: Duration = Duration::from_millis(250);

/// The state of a topic's partitions. The variants go from best to worst, and a topic has that of
/// its worst partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Health {
    #[default]
    Copying,
    /// A partition has not been compared with the source yet.
    Starting,
    /// A partition has a problem that may pass by itself.
    Failing,
    /// A partition has a problem that a user must resolve.
    Stopped,
}

impl Health {
    pub(crate) fn from_problem(problem: &Problem) -> Self {
        use Reason::{AclSyncFailed, GroupSyncFailed, SourceUnavailable, TargetUnavailable};
        match problem.reason {
            SourceUnavailable | TargetUnavailable | GroupSyncFailed | AclSyncFailed => Health::Failing,
            _ => Health::Stopped,
        }
    }
}

/// The state record of one rank.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Peer {
    generation: i32,
    /// A digest of the worker's settings and of its source's cluster id.
    settings: u64,
    /// The topics that are not `Copying`.
    topics: BTreeMap<String, Health>,
}

fn key(rank: u32) -> String {
    format!("worker/{rank}")
}

/// This worker's record; `None` until the topics were discovered.
fn own<E: Env>(session: &Session<'_, E>, settings: &str) -> Option<Peer> {
    let routes = session.routes.borrow().clone()?;
    let state = session.link.monitor.lock();
    let mut topics = BTreeMap::new();
    for topic_partition in routes
        .values()
        .flat_map(|route| route.source_partitions())
        .filter(|topic_partition| session.owns(topic_partition))
    {
        let health = match state
            .partitions
            .get(&topic_partition)
            .map(|partition| (&partition.problem, &partition.progress))
        {
            Some((Some(problem), _)) => Health::from_problem(problem),
            Some((None, Some(_))) => continue,
            _ => Health::Starting,
        };
        let worst: &mut Health = topics.entry(topic_partition.topic).or_default();
        *worst = health.max(*worst);
    }

    let settings = digest(&format!("{}{settings}", state.base.source_cluster_id.as_ref()?));
    Some(Peer { generation: session.rank.generation, settings, topics })
}

fn settings<E: Env>(session: &Session<'_, E>) -> String {
    let config = &session.link.config;
    serde_json::json!([config.settings, config.source.prefixes, config.target.prefixes]).to_string()
}

/// The other ranks' records of this generation, as far as the state topic has been read.
fn others<E: Env>(session: &Session<'_, E>) -> Vec<Option<Peer>> {
    let ranks = (0..session.rank.count).filter(|rank| *rank != session.rank.index);
    let is_current = |peer: &Peer| peer.generation == session.rank.generation;
    ranks.map(|rank| session.store.get(&key(rank)).filter(is_current)).collect()
}

/// The topics that are not `Copying` on all workers; `None` until all have reported, and while their files differ.
pub(crate) fn health<E: Env>(session: &Session<'_, E>) -> Option<BTreeMap<String, Health>> {
    let mut own = own(session, &settings(session))?;
    for peer in others(session) {
        for (topic, health) in peer.filter(|peer| peer.settings == own.settings)?.topics {
            let worst = own.topics.entry(topic).or_default();
            *worst = health.max(*worst);
        }
    }
    Some(own.topics)
}

/// Stores this worker's record whenever it changes, and compares it with the others'.
pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let key = key(session.rank.index);
    let settings = settings(session);
    if session.rank.count == 1 {
        return link.monitor.set("peers", Vec::new(), Vec::new());
    }

    loop {
        link.env().sleep(INTERVAL).await;
        let Some(own) = own(session, &settings) else { continue };
        if session.store.get(&key).as_ref() != Some(&own) {
            let stored = session.store.put(&[session.store.record(key.clone(), &own)]).await;
            retries::note(link, "store the state of this worker on the target", stored.as_ref().err());
        }

        let others = others(session);
        let message = || {
            format!(
                "the workers of link {} have different files or sources, so some partitions may not be copied; give them \
                 the same file, or give each link its own name",
                link.id()
            )
        };

        if others.iter().flatten().any(|peer| peer.settings != own.settings) {
            link.monitor.set("peers", vec![for_link(Reason::WorkersDiffer, message())], Vec::new());
        } else if others.iter().all(Option::is_some) {
            link.monitor.set("peers", Vec::new(), Vec::new());
        }
    }
}
