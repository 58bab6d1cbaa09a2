//! Collects the overview's problems. `admin::problems` decides what is one, as it does for `ottla status`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use admin::connect::Storage;
use admin::objects::{Objects, names_cluster};
use admin::problems::resources::Declared;
use admin::problems::{self, Area, Problem};
use admin::unread::{Unread, within};
use client::Quorum;
use tokio::sync::Mutex;

use crate::call::Call;
use crate::resources::ObjectKind;
use crate::snapshot::Snapshot;

const CHECK_TIME_MAX: Duration = Duration::from_secs(3);
const CHECKS_AGE_MAX: Duration = Duration::from_secs(4);

/// A session's last checks of what a snapshot does not have.
#[derive(Default)]
pub struct LastChecks(Mutex<Option<Checks>>);

#[derive(Clone)]
struct Checks {
    finished: Instant,
    quorum: Result<Quorum, Unread>,
    own: Vec<Problem>,
    services: Vec<Problem>,
}

/// All problems, the worst first.
pub async fn all(call: &Call<'_>, snapshot: &Snapshot, declared: Declared) -> Vec<Problem> {
    let checks = check(call, snapshot, &declared.connects).await;

    let mut partition_counts = BTreeMap::new();
    for (topic_partition, partition) in snapshot.partitions() {
        *partition_counts.entry(snapshot.health(&topic_partition, partition)).or_default() += 1;
    }
    let broker_problems = problems::brokers::find(&problems::brokers::Observed {
        brokers: &snapshot.brokers,
        unresponsive: &snapshot.unresponsive,
        partition_counts: &partition_counts,
        follower_lags: &snapshot.follower_lags,
        log_dirs: &snapshot.log_dirs,
        tiering: &snapshot.tiering,
        quorum: &checks.quorum,
    });

    declared.merge([broker_problems, checks.own, checks.services, outgoing_links(call).await].concat())
}

/// Under `ottla up` a link has no status, so its source knows only that it exists.
async fn outgoing_links(call: &Call<'_>) -> Vec<Problem> {
    let Some((resources, cluster)) = call.resources() else { return Vec::new() };
    if resources.is_kubernetes() || *call.session.may_describe_cluster.lock() != Some(true) {
        return Vec::new();
    }

    let cause = Unread::Unsupported("its workers report to its target; see that cluster".to_owned());
    let links = resources.list(ObjectKind::Link, cluster).await;
    let outgoing =
        links.iter().flatten().filter(|link| names_cluster(link, &link["spec"]["source"], cluster));
    outgoing
        .map(|link| Problem::unread(Area::Links, &format!("link {}", super::links::id(link)), &cause))
        .collect()
}

async fn check(call: &Call<'_>, snapshot: &Snapshot, declared: &[Storage]) -> Checks {
    let mut last = call.session.checks.0.lock().await;
    if let Some(checks) = last.as_ref().filter(|checks| checks.finished.elapsed() < CHECKS_AGE_MAX) {
        return checks.clone();
    }

    let groups = snapshot.groups.as_ref().map_err(Unread::from);
    let search = problems::services::Search {
        metadata: &snapshot.metadata,
        groups: groups.map(|groups| groups.iter().map(|group| group.listed.clone()).collect()),
        declared,
        connect: &call.session.connect,
        limit: CHECK_TIME_MAX,
    };
    let (quorum, own, services) = tokio::join!(
        within(&call.client, CHECK_TIME_MAX, call.client.describe_quorum()),
        problems::own::read(&call.client, &snapshot.metadata, CHECK_TIME_MAX),
        problems::services::read(&call.client, &search)
    );
    last.insert(Checks { finished: Instant::now(), quorum, own, services }).clone()
}

/// Reads the resources, if the console has any and the user may see them.
pub async fn declared(call: &Call<'_>) -> Declared {
    let Some((resources, cluster)) = call.resources() else { return Declared::default() };
    match call.may_describe_cluster().await {
        Ok(true) => {}
        Ok(false) => {
            return Declared::unread(&Unread::Denied("this needs Describe on the cluster".to_owned()));
        }
        Err(error) => return Declared::unread(&Unread::from(&error)),
    }

    let list = |kind| async move {
        // `ottla up` keeps statuses only for Kafka Connect.
        let has_status =
            resources.is_kubernetes() || matches!(kind, ObjectKind::Connect | ObjectKind::Connector);
        if has_status { resources.list(kind, cluster).await.as_ref().clone() } else { Ok(Vec::new()) }
    };
    let (pods, topics, users, links, groups, schemas, connects, connectors) = tokio::join!(
        list(ObjectKind::Pod),
        list(ObjectKind::Topic),
        list(ObjectKind::User),
        list(ObjectKind::Link),
        list(ObjectKind::Group),
        list(ObjectKind::Schema),
        list(ObjectKind::Connect),
        list(ObjectKind::Connector),
    );
    let objects = Objects {
        clusters: Vec::new(),
        pods,
        topics,
        users,
        links,
        groups,
        schemas,
        connects,
        connectors,
        lacks_other_namespaces: false,
    };

    Declared::from_objects(cluster, &objects)
}
