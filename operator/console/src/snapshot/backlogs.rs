//! Remembers what was found in the groups' backlogs, so that one that does not change is read once.

use std::collections::{BTreeMap, BTreeSet};

use admin::lag::{Backlog, Overheads};
use admin::log_range::LogRange;
use client::Metadata;
use model::{Offset, TopicPartition, Uuid};
use parking_lot::Mutex;

use crate::session::Session;

/// Beyond this, only the backlogs that are asked for are kept.
const REMEMBERED_MAX: usize = 20_000;

/// The overhead of each backlog, with the id of its topic.
#[derive(Default)]
pub struct Backlogs(Mutex<BTreeMap<Backlog, (Option<Uuid>, i64)>>);

/// Records that retention has deleted are not waiting to be read.
pub fn backlog(partition: &TopicPartition, committed: Offset, range: LogRange) -> Backlog {
    Backlog { partition: partition.clone(), from: committed.max(range.start), end: range.end }
}

/// Without a committed offset, the lag is known only in an empty partition.
pub fn lag(
    partition: &TopicPartition,
    committed: Option<Offset>,
    range: LogRange,
    overheads: &Overheads,
) -> Option<i64> {
    let committed = committed.or((range.start == range.end).then_some(range.end))?;
    Some(backlog(partition, committed, range).lag(overheads))
}

pub async fn overheads(
    session: &Session,
    metadata: &Metadata,
    mut requested: BTreeSet<Backlog>,
) -> Overheads {
    let id = |backlog: &Backlog| metadata.topics.get(&backlog.partition.topic).map(|topic| topic.id);
    let mut found = Overheads::new();
    requested.retain(|backlog| {
        let known =
            session.backlogs.0.lock().get(backlog).copied().filter(|(topic, _)| *topic == id(backlog));
        found.extend(known.map(|(_, count)| (backlog.clone(), count)));
        known.is_none()
    });
    if let Ok(client) = session.reading_client() {
        found.extend(admin::lag::overheads(&client, requested).await);
    }

    let mut remembered = session.backlogs.0.lock();
    if remembered.len() > REMEMBERED_MAX {
        remembered.clear();
    }

    remembered.extend(found.iter().map(|(backlog, count)| (backlog.clone(), (id(backlog), *count))));
    found
}
