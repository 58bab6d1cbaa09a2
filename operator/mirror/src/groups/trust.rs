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

/// Whether the source's offsets in one partition may be copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trust {
    Trusted,
    /// The comparison has failed or found a difference.
    Unconfirmed,
    /// A stored problem keeps groups where they are.
    Stopped,
}

/// Decides the trust in offsets that were fetched before this call. A log can lose records only
/// with a restart or a new leader, so a partition is compared again only after a new connection or
/// leader epoch.
pub(super) async fn assess<E: Env>(
    comparisons: &mut Comparisons,
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    partitions: &BTreeSet<&TopicPartition>,
) -> BTreeMap<TopicPartition, Trust> {
    let link = session.link;
    let opened = link.source.connections_opened();
    let metadata = link.source.metadata();
    let now = |partition: &TopicPartition| {
        (opened, metadata.leader(&partition.topic, partition.partition).map(|(_, epoch)| epoch))
    };
    comparisons.retain(|partition, compared| *compared == now(partition));

    let mut trust = BTreeMap::new();
    let mut due = Vec::new();
    for (partition, route) in
        partitions.iter().filter_map(|partition| Some((*partition, routes.get(&partition.topic)?)))
    {
        let problems = session.findings(&route.copy_id).problems(partition.partition.0);
        // Where offsets are kept, a gap does not stop the groups: the offsets before it still refer
        // to the same records.
        if problems.iter().any(|problem| problem.reason != Reason::RecordsLost || !link.keeps_offsets()) {
            trust.insert(partition.clone(), Trust::Stopped);
        } else if comparisons.contains_key(partition) {
            trust.insert(partition.clone(), Trust::Trusted);
        } else {
            due.push((partition.clone(), Arc::clone(route)));
        }
    }

    let agreeing = if due.is_empty() { Vec::new() } else { copier::agrees(session, &due).await };
    for ((partition, _), agrees) in due.into_iter().zip(agreeing) {
        comparisons.extend(agrees.then(|| (partition.clone(), now(&partition))));
        trust.insert(partition, if agrees { Trust::Trusted } else { Trust::Unconfirmed });
    }
    trust
}
