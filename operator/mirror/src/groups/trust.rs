//! Decides in which partitions the source's offsets still describe the copy. After a restore or a truncation of the
//! source, a group commits offsets of other records, and may do so before the copier has noticed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::mirror_worker::Reason;
use env::Env;
use model::TopicPartition;

use crate::copier;
use crate::link::Session;
use crate::link::caches::Comparisons;
use crate::route::Route;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trust {
    Trusted,
    /// The comparison has failed or found a difference.
    Unconfirmed,
    /// A stored problem keeps groups where they are.
    Stopped,
}

/// Assesses offsets that were fetched before this call. A log changes only with a restart or a new leader, so only
/// those cause requests.
pub(super) async fn assess<E: Env>(
    comparisons: &mut Comparisons,
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    partitions: &BTreeSet<&TopicPartition>,
) -> BTreeMap<TopicPartition, Trust> {
    let link = session.link;
    let opened = link.source.connections_opened();
    let metadata = link.source.metadata();
    let now =
        |at: &TopicPartition| (opened, metadata.leader(&at.topic, at.partition).map(|(_, epoch)| epoch));
    comparisons.retain(|at, compared| *compared == now(at));
    let mut trust = BTreeMap::new();
    let mut due = Vec::new();
    for (at, route) in partitions.iter().filter_map(|at| Some((*at, routes.get(&at.topic)?))) {
        let problems = session.findings(&route.copy_id).problems(at.partition.0);
        // Where offsets are kept, those before a gap still mean the same.
        if problems.iter().any(|problem| problem.reason != Reason::RecordsLost || !link.keeps_offsets()) {
            trust.insert(at.clone(), Trust::Stopped);
        } else if comparisons.contains_key(at) {
            trust.insert(at.clone(), Trust::Trusted);
        } else {
            due.push((at.clone(), Arc::clone(route)));
        }
    }
    let agreeing = if due.is_empty() { Vec::new() } else { copier::agrees(session, &due).await };
    for ((at, _), agrees) in due.into_iter().zip(agreeing) {
        comparisons.extend(agrees.then(|| (at.clone(), now(&at))));
        trust.insert(at, if agrees { Trust::Trusted } else { Trust::Unconfirmed });
    }
    trust
}
