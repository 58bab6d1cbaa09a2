//! Which topics are the copies of mirror links. Those of mode `OffsetPreserving` have a mark; those of `MirrorMaker2` are
//! known by their prefix, or from the workers' report.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use admin::link::{Link, is_switched};
use admin::objects::{names_cluster, text};
use futures::future::join_all;
use serde_json::Value;

use super::links;
use crate::call::Call;
use crate::resources::ObjectKind;
use crate::snapshot::Snapshot;

const AGE_MAX: Duration = Duration::from_secs(30);
const REPORT_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Clone, Default)]
pub struct Copies {
    /// The id of each copy's link.
    pub links: BTreeMap<String, String>,
    /// Why some may be missing.
    pub failure: Option<String>,
}

pub async fn read(call: &Call<'_>, snapshot: &Snapshot, is_for_change: bool) -> Copies {
    let known = call.session.copies.lock().clone();
    let mut copies = match known.filter(|(time, _)| !is_for_change && time.elapsed() < AGE_MAX) {
        Some((_, copies)) => copies,
        None => {
            let copies = unmarked(call, snapshot).await;
            call.session.copies.lock().insert((Instant::now(), copies)).1.clone()
        }
    };
    let marked = snapshot
        .copies
        .iter()
        .map(|(topic, mark)| (topic.clone(), admin::link::marking_link(mark).to_owned()));
    copies.links.extend(marked);
    copies
}

async fn unmarked(call: &Call<'_>, snapshot: &Snapshot) -> Copies {
    let mut copies = Copies::default();
    let mut prefixes = BTreeMap::new();
    if let Some((resources, cluster)) = call.resources() {
        let listed = resources.list(ObjectKind::Link, cluster).await;
        copies.failure = listed.as_ref().as_ref().err().cloned();
        let is_copying = |link: &&Value| {
            let spec = &link["spec"];
            spec["mode"] == "MirrorMaker2"
                && !matches!(text(&spec["state"]), "Promoted" | "FailedOver")
                && names_cluster(link, &spec["target"], cluster)
        };
        prefixes.extend(
            listed.iter().flatten().filter(is_copying).map(|link| (links::id(link), prefix(&link["spec"]))),
        );
    }

    let read = async |id: &str| {
        let link =
            tokio::time::timeout(REPORT_TIME_MAX, Link::read(&call.client, id, /* has_state_topic */ true))
                .await;
        Some((id.to_owned(), link.ok()?.ok()?))
    };
    let reports: BTreeMap<_, _> =
        join_all(links::with_state(snapshot).into_iter().map(read)).await.into_iter().flatten().collect();

    for (id, prefix) in &prefixes {
        match prefix {
            Some(prefix) => {
                let topics = snapshot.metadata.topics.keys().filter(|topic| topic.starts_with(prefix));
                copies.links.extend(topics.map(|topic| (topic.clone(), id.clone())));
            }
            None if reports.contains_key(id) => {}
            None => {
                copies.failure = Some(format!("cannot read topic {}{id}", api::mirror_worker::STATE_PREFIX))
            }
        }
    }

    // A report outlives a link that was deleted.
    for (id, link) in reports.into_iter().filter(|(id, link)| link.has_workers() || prefixes.contains_key(id))
    {
        for topic in link.report.topics.into_values() {
            if is_switched(topic.state) {
                copies.links.remove(&topic.target)
            } else {
                copies.links.insert(topic.target, id.clone())
            };
        }
    }
    copies
}

/// What the names of a link's copies start with; `None` if they keep the names of their sources.
fn prefix(spec: &Value) -> Option<String> {
    let names = &spec["mirrorMaker2"];
    let alias = names["sourceAlias"].as_str().or(spec["source"]["cluster"].as_str()).unwrap_or("source");
    (names["naming"] != "Identity").then(|| format!("{alias}{}", names["separator"].as_str().unwrap_or(".")))
}
