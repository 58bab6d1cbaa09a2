//! Remembers what was found in the groups' backlogs, so that one that does not change is read once.

use std::collections::{BTreeMap, BTreeSet};

use admin::lag::{Backlog, Overheads};
use client::Metadata;
use model::Uuid;
use parking_lot::Mutex;

use crate::session::Session;

/// Beyond this, only the backlogs that are asked for are kept.
const REMEMBERED_MAX: usize = 20_000;

/// The overhead of each backlog, with the id of its topic.
#[derive(Default)]
pub struct Backlogs(Mutex<BTreeMap<Backlog, (Option<Uuid>, i64)>>);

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
