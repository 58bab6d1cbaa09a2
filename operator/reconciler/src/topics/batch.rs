//! One look at some topics of one cluster: approach → look → own → create and change → say.
//!
//! It may be cut off between any two steps; the next look goes on from what it finds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::KafkaTopicStatus;
use client::{Client, ClientError};
use env::Env;
use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Api;
use kube::core::{DynamicObject, ObjectMeta};
use plan::Health;
use plan::topics::{Approach, Change, Cluster, DRIFT, Live, News, Next, Topic, Verdict};

use super::kafka::{self, Failure, Found};
use super::resource::Resource;
use super::table::{Item, Pace};
use super::write;
use crate::apply::objects;
use crate::clusters;
use crate::context::Context;
use crate::resources::{kafka_clusters, kafka_topics};

/// What says that there are resources of this kind. All go with it, and nobody means their records by that.
const TOPICS_DEFINITION: &str = "kafkatopics.ottla.dev";
/// Writes to the API server at the same time.
const WRITES_MAX: usize = 16;

/// How one resource has come out.
#[derive(Clone, Debug)]
struct Report {
    resource: Arc<Resource>,
    /// What its status shall say; `None` leaves it as it is.
    verdict: Option<Verdict>,
    /// Its topic, when it was seen.
    live: Option<Live>,
    /// What an event shall tell.
    news: Option<News>,
    pace: Pace,
}

/// What is done of a topic.
#[derive(Clone, Debug)]
struct Task {
    resource: Arc<Resource>,
    wanted: Topic,
    /// Of a topic that is there.
    changes: Option<(Live, Vec<Change>)>,
    news: Option<News>,
}

/// Looks at some resources of a cluster, of which nothing is known when it is `None`. Returns each in the newest
/// version, and how soon it is to be looked at again.
pub(super) async fn run<E: Env>(
    context: &Context<E>,
    cluster: Option<&clusters::Cluster<E>>,
    is_complete: bool,
    items: Vec<Item>,
) -> Vec<(Arc<Resource>, Pace)> {
    let client = cluster.and_then(|cluster| cluster.client.as_ref());
    let state = match cluster {
        None if is_complete => Cluster::Missing,
        None => Cluster::Unknown,
        Some(cluster) if cluster.is_deleting => Cluster::Deleting,
        Some(_) if client.is_none() => Cluster::Unreachable,
        Some(_) => Cluster::Reachable,
    };
    let surroundings =
        futures::try_join!(surroundings_end(context, state, &items), ending_namespaces(context, &items));
    let (state, ending) = match surroundings {
        Ok((true, ending)) if state != Cluster::Missing => (Cluster::Deleting, ending),
        // It has been there for too short a time, or nobody can read what it says.
        Ok((false, ending)) if state == Cluster::Missing => (Cluster::Unreachable, ending),
        Ok((_, ending)) => (state, ending),
        Err(error) => {
            tracing::warn!(%error, "look whether a cluster or its namespace is being deleted");
            return items.into_iter().map(|item| (item.resource, Pace::Failed)).collect();
        }
    };
    let is_taken = |resource: &Resource| {
        cluster.is_none_or(|cluster| cluster.takes_topics_of(&resource.cluster(), &resource.key.namespace))
    };
    let state_for = |resource: &Resource| match state {
        _ if ending.contains(&resource.key.namespace) => Cluster::Deleting,
        Cluster::Deleting => state,
        _ if !is_taken(resource) => Cluster::Closed,
        _ => state,
    };

    let (mut reports, mut releases, mut deletions, mut looks) = (vec![], vec![], vec![], vec![]);
    // Nobody says any more how many replicas their topics have.
    let mut left = Vec::new();
    for Item { resource, mut rivals } in items {
        // Who may have no topic here stands in nobody's way.
        rivals.retain(|rival| is_taken(rival));
        let state = state_for(&resource);
        let approach = resource.topic.approach(state, rivals.iter().map(|rival| &rival.topic));
        if rivals.is_empty() && (state == Cluster::Closed || matches!(approach, Approach::Release(_))) {
            left.push(Arc::clone(&resource));
        }
        match approach {
            Approach::Leave => reports.push(Report::silent(resource, Pace::Settled)),
            Approach::Say(verdict) => reports.push(Report::saying(resource, verdict, Pace::Settled)),
            Approach::Look => looks.push(resource),
            Approach::Delete => deletions.push(resource),
            Approach::Release(why) => {
                tracing::debug!(topic = %resource, why, "released, the topic stays");
                releases.push(resource);
            }
        }
    }
    resize(context, &left, &[]);
    if let Some((cluster, client)) = cluster.zip(client).filter(|_| deletions.len() + looks.len() > 0) {
        match kafka::check_cluster(client, cluster.cluster_id.as_deref()).await {
            Ok(()) => {
                delete(context, client, deletions, &mut releases, &mut reports).await;
                bring_in_line(context, client, looks, &mut reports).await;
            }
            Err(error) => {
                let resources = deletions.into_iter().chain(looks);
                reports.extend(Report::unreachable(resources, &error));
            }
        }
    }
    let releases = stream::iter(releases).map(|resource| release(context, resource));
    let mut outcomes: Vec<_> = releases.buffer_unordered(WRITES_MAX).collect().await;
    let reports = stream::iter(reports).map(|report| report.publish(context));
    outcomes.extend(reports.buffer_unordered(WRITES_MAX).collect::<Vec<_>>().await);
    outcomes
}

/// Whether the resources go with their cluster, their whole namespace, or all of their kind: then their topics are not deleted
/// for their sake. The API server itself is asked, since news of a cluster may come later than that of its topics; but only when
/// one of them goes, or when the cluster seems to be missing.
async fn surroundings_end<E: Env>(
    context: &Context<E>,
    state: Cluster,
    items: &[Item],
) -> kube::Result<bool> {
    let leaves = |item: &&Item| item.resource.topic.is_deleting && item.resource.topic.is_owner;
    let item = if state == Cluster::Missing { items.first() } else { items.iter().find(leaves) };
    let Some(item) = item else { return Ok(false) };
    let key = item.resource.cluster();
    let namespaces: Api<Namespace> = Api::all(context.kube.clone());
    let clusters = objects(context, &key.namespace, &kafka_clusters());
    let definitions: Api<CustomResourceDefinition> = Api::all(context.kube.clone());
    let (namespace, cluster, definition) = futures::join!(
        namespaces.get_metadata_opt(&key.namespace),
        clusters.get_metadata_opt(&key.name),
        definitions.get_metadata_opt(TOPICS_DEFINITION)
    );
    let (namespace, cluster) = (visible(namespace)?, visible(cluster)?);
    // An operator with rights in some namespaces cannot see it.
    if visible(definition)?.is_some_and(|definition| definition.metadata.deletion_timestamp.is_some()) {
        return Ok(true);
    }
    let is_there = |metadata: &ObjectMeta| metadata.deletion_timestamp.is_none();
    Ok(!namespace.is_some_and(|namespace| is_there(&namespace.metadata))
        || !cluster.is_some_and(|cluster| is_there(&cluster.metadata)))
}

/// What the operator has no rights to see is not there for it: they went with a namespace, or were never given.
fn visible<T>(found: kube::Result<Option<T>>) -> kube::Result<Option<T>> {
    match found {
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(None),
        found => found,
    }
}

/// The namespaces beside the cluster's that are being deleted with resources of theirs.
async fn ending_namespaces<E: Env>(context: &Context<E>, items: &[Item]) -> kube::Result<BTreeSet<String>> {
    let leaves = |item: &&Item| item.resource.topic.is_deleting && item.resource.topic.is_owner;
    let foreign = |item: &Item| {
        let namespace = &item.resource.key.namespace;
        (item.resource.cluster().namespace != *namespace).then(|| namespace.clone())
    };
    let foreign: BTreeSet<String> = items.iter().filter(leaves).filter_map(foreign).collect();
    let namespaces: Api<Namespace> = Api::all(context.kube.clone());
    let mut ending = BTreeSet::new();
    for name in foreign {
        let found = visible(namespaces.get_metadata_opt(&name).await)?;
        if found.is_none_or(|found| found.metadata.deletion_timestamp.is_some()) {
            ending.insert(name);
        }
    }
    Ok(ending)
}

async fn release<E: Env>(context: &Context<E>, resource: Arc<Resource>) -> (Arc<Resource>, Pace) {
    match write::set_owner(context, &resource, false).await {
        Ok(released) => (Arc::new(released), Pace::Settled),
        Err(error) => (Arc::clone(&resource), not_written(&resource, &error)),
    }
}

/// A resource that has changed meanwhile comes again by itself.
fn not_written(resource: &Resource, error: &kube::Error) -> Pace {
    match error {
        kube::Error::Api(status) if matches!(status.code, 404 | 409) => {
            tracing::debug!(topic = %resource, %error, "changed meanwhile");
        }
        _ => tracing::warn!(topic = %resource, %error, "write a KafkaTopic"),
    }
    Pace::Failed
}

/// Deletes topics; the resources of those that are gone are released.
async fn delete<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    resources: Vec<Arc<Resource>>,
    releases: &mut Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    if resources.is_empty() {
        return;
    }
    let wanted: Vec<Topic> = resources.iter().map(|resource| Topic::from(&resource.topic.spec)).collect();
    let topics: Vec<kafka::Wanted<'_>> = resources
        .iter()
        .zip(&wanted)
        .map(|(resource, wanted)| (resource.topic.topic_name(), wanted))
        .collect();
    resize(context, &resources, &[]);
    let mut failures = kafka::delete(client, &topics).await;
    for resource in resources {
        match failures.remove(resource.topic.topic_name()) {
            None => releases.push(resource),
            Some(failure) => reports.push(Report::failed(resource, failure)),
        }
    }
}

/// Looks at topics and makes them what their resources say.
async fn bring_in_line<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    let names: Vec<String> =
        resources.iter().map(|resource| resource.topic.topic_name().to_owned()).collect();
    let mut found = match kafka::look(client, &names).await {
        Ok(found) => found,
        Err(error) => return reports.extend(Report::unreachable(resources, &error)),
    };
    let mut tasks = Vec::new();
    let all = resources.clone();
    for resource in resources {
        let wanted = Topic::from(&resource.topic.spec);
        let found = found.remove(resource.topic.topic_name());
        let next = resource.topic.next(found.as_ref().map(|found| &found.live));
        match (next, found) {
            (Next::Keep(drift), Some(found)) => {
                let mut report = Report::found(resource, found, None);
                if let Some(drift) = drift.filter(|_| report.pace == Pace::Settled) {
                    report.verdict = Some(Verdict::drifted(&drift));
                }
                reports.push(report);
            }
            (Next::Refuse(verdict), found) => {
                let live = found.map(|found| found.live);
                reports.push(Report { live, ..Report::saying(resource, verdict, Pace::Settled) });
            }
            (Next::Change(changes, news), Some(Found { live, .. })) => {
                tasks.push(Task { resource, wanted, changes: Some((live, changes)), news });
            }
            (Next::Create(news), _) => tasks.push(Task { resource, wanted, changes: None, news }),
            // Only of a topic that is there can be said that it is kept or changed.
            (Next::Keep(_) | Next::Change(..), None) => reports.push(Report::silent(resource, Pace::Failed)),
        }
    }
    let tasks = refuse_impossible(client, tasks, reports).await;
    let tasks = own(context, tasks, reports).await;
    let tasks = carry_out(client, tasks, reports).await;
    resize(context, &all, &tasks);
    if tasks.is_empty() {
        return;
    }
    let wanted: Vec<kafka::Wanted<'_>> = tasks.iter().map(Task::wanted).collect();
    let mut found = match kafka::wait_for_leaders(client, &wanted).await {
        Ok(found) => found,
        Err(error) => {
            tracing::warn!(%error, "look at changed topics");
            BTreeMap::new()
        }
    };
    for task in tasks {
        let (resized, Task { resource, news, .. }) = (task.resized(), task);
        match (found.remove(resource.topic.topic_name()), resized) {
            (Some(found), Some(to)) => {
                let message = format!(
                    "the topic gets {to} replicas; status.plan.moves of KafkaCluster '{}' says what is left to copy",
                    resource.topic.spec.cluster
                );
                let report =
                    Report::saying(resource, Verdict::waits("ReplicasChange", message), Pace::Moving);
                reports.push(Report { live: Some(found.live), news, ..report });
            }
            (Some(found), None) => reports.push(Report::found(resource, found, news)),
            (None, _) => reports.push(Report { news, ..Report::leaderless(resource, None) }),
        }
    }
}

/// Has the clusters' worker change the numbers of replicas as `tasks` say, and of the other topics of `resources` no more.
fn resize<E: Env>(context: &Context<E>, resources: &[Arc<Resource>], tasks: &[Task]) {
    let Some(first) = resources.first() else { return };
    let mut sizes: BTreeMap<String, Option<usize>> =
        resources.iter().map(|resource| (resource.topic.topic_name().to_owned(), None)).collect();
    for task in tasks {
        let to = task.resized().and_then(|to| usize::try_from(to).ok());
        sizes.insert(task.resource.topic.topic_name().to_owned(), to);
    }
    context.clusters.resize(&first.cluster(), &sizes);
}

/// Asks Kafka about topics that nobody owns yet: what it refuses gets no finalizer. Nor are there more replicas than brokers.
async fn refuse_impossible<E: Env>(
    client: &Client<E>,
    tasks: Vec<Task>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let is_new = |task: &&Task| task.changes.is_none() && !task.resource.topic.is_owner;
    let new: Vec<kafka::Wanted<'_>> = tasks.iter().filter(is_new).map(Task::wanted).collect();
    let mut failures = kafka::create(client, &new, true).await;
    if tasks.iter().any(|task| task.resized().is_some()) {
        // Those that are away for a moment count.
        let brokers = client.describe_cluster().await.map_or(usize::MAX, |cluster| cluster.brokers.len());
        let too_many = tasks.iter().filter_map(|task| {
            let (_, changes) = task.changes.as_ref()?;
            let refusal = changes.iter().find_map(|change| change.refusal(brokers))?;
            Some((task.resource.topic.topic_name().to_owned(), Failure::Refused(refusal)))
        });
        failures.extend(too_many);
    }
    without_failed(tasks, failures, reports)
}

/// Puts the finalizer on where it is missing.
async fn own<E: Env>(context: &Context<E>, tasks: Vec<Task>, reports: &mut Vec<Report>) -> Vec<Task> {
    let own = |mut task: Task| async move {
        if !task.resource.topic.is_owner {
            match write::set_owner(context, &task.resource, true).await {
                Ok(owner) => task.resource = Arc::new(owner),
                Err(error) => {
                    let pace = not_written(&task.resource, &error);
                    return Err(Report::silent(task.resource, pace));
                }
            }
        }
        Ok(task)
    };
    let owned: Vec<_> = stream::iter(tasks).map(own).buffer_unordered(WRITES_MAX).collect().await;
    let mut tasks = Vec::new();
    for owned in owned {
        match owned {
            Ok(task) => tasks.push(task),
            Err(report) => reports.push(report),
        }
    }
    tasks
}

/// Creates and changes topics; returns those where it worked.
async fn carry_out<E: Env>(client: &Client<E>, tasks: Vec<Task>, reports: &mut Vec<Report>) -> Vec<Task> {
    let missing = tasks.iter().filter(|task| task.changes.is_none());
    let missing: Vec<kafka::Wanted<'_>> = missing.map(Task::wanted).collect();
    let mut failures = kafka::create(client, &missing, false).await;
    let changes: Vec<(kafka::Wanted<'_>, &[Change])> = tasks.iter().filter_map(Task::changes).collect();
    failures.extend(kafka::change(client, &changes).await);
    without_failed(tasks, failures, reports)
}

fn without_failed(
    tasks: Vec<Task>,
    mut failures: BTreeMap<String, Failure>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let mut rest = Vec::with_capacity(tasks.len());
    for task in tasks {
        match failures.remove(task.resource.topic.topic_name()) {
            None => rest.push(task),
            Some(failure) => {
                let live = task.changes.map(|(live, _)| live);
                reports.push(Report { live, ..Report::failed(task.resource, failure) });
            }
        }
    }
    rest
}

impl Task {
    fn wanted(&self) -> kafka::Wanted<'_> {
        (self.resource.topic.topic_name(), &self.wanted)
    }

    /// How many replicas a topic shall have that has others.
    fn resized(&self) -> Option<i16> {
        let (_, changes) = self.changes.as_ref()?;
        changes.iter().find_map(|change| match change {
            Change::Resize { to, .. } => Some(*to),
            _ => None,
        })
    }

    fn changes(&self) -> Option<(kafka::Wanted<'_>, &[Change])> {
        let (_, changes) = self.changes.as_ref()?;
        Some((self.wanted(), changes))
    }
}

impl Report {
    fn silent(resource: Arc<Resource>, pace: Pace) -> Self {
        Self { resource, verdict: None, live: None, news: None, pace }
    }

    fn saying(resource: Arc<Resource>, verdict: Verdict, pace: Pace) -> Self {
        Self { verdict: Some(verdict), ..Self::silent(resource, pace) }
    }

    /// Of a topic that is as it shall be.
    fn found(resource: Arc<Resource>, found: Found, news: Option<News>) -> Self {
        // One that lost its leader later is the cluster's trouble, not news of each topic.
        if !found.has_leaders && !resource.topic.is_ready() {
            return Self { news, ..Self::leaderless(resource, Some(found.live)) };
        }
        let report = Self::saying(resource, Verdict::ready(), Pace::Settled);
        Self { live: Some(found.live), news, ..report }
    }

    fn leaderless(resource: Arc<Resource>, live: Option<Live>) -> Self {
        let verdict = Verdict::waits("NoLeader", "the topic's partitions have no leaders yet");
        Self { live, ..Self::saying(resource, verdict, Pace::Failed) }
    }

    fn failed(resource: Arc<Resource>, failure: Failure) -> Self {
        match failure {
            Failure::Refused(violation) => {
                let verdict = Verdict::refused("KafkaRefuses", &violation);
                Self::saying(resource, verdict, Pace::Refused)
            }
            Failure::Passing(message) => {
                Self::saying(resource, Verdict::waits("KafkaFails", message), Pace::Failed)
            }
        }
    }

    /// Of topics that nobody could look at; what was true of them stays so.
    fn unreachable(
        resources: impl IntoIterator<Item = Arc<Resource>>,
        error: &ClientError,
    ) -> impl Iterator<Item = Self> {
        tracing::info!(%error, "brokers do not answer");
        let verdict = Verdict::waits("ClusterNotReady", format!("the brokers do not answer: {error}"));
        resources.into_iter().map(move |resource| {
            let verdict = (!resource.topic.is_ready()).then(|| verdict.clone());
            Self { verdict, ..Self::silent(resource, Pace::Failed) }
        })
    }

    /// Writes what has changed of the status, and tells what is new.
    async fn publish<E: Env>(self, context: &Context<E>) -> (Arc<Resource>, Pace) {
        let Report { mut resource, verdict, live, news, mut pace } = self;
        if let Some(verdict) = verdict {
            let before = &resource.topic.status;
            let status = resource.topic.status(&verdict, live.as_ref(), &context.now());
            let trouble = news_of(&verdict, before);
            if status != *before {
                match write::set_status(context, &resource, &status).await {
                    Ok(written) => resource = Arc::new(written),
                    Err(error) => pace = not_written(&resource, &error),
                }
            }
            if let Some(trouble) = trouble {
                tell(context, &resource, &trouble).await;
            }
        }
        if let Some(news) = news {
            tell(context, &resource, &news).await;
        }
        (resource, pace)
    }
}

/// What only a person can mend, and what others have changed, is told once by an event, beside the condition that lasts.
fn news_of(verdict: &Verdict, before: &KafkaTopicStatus) -> Option<News> {
    let is_known =
        |condition: &api::Condition| condition.kind == "Ready" && condition.message == verdict.message;
    let is_trouble = matches!(verdict.health, Health::Stalled) || verdict.reason == DRIFT;
    let is_news = is_trouble && !before.conditions.iter().any(is_known);
    is_news.then(|| News { is_warning: true, reason: verdict.reason, note: verdict.message.clone() })
}

async fn tell<E: Env>(context: &Context<E>, resource: &Resource, news: &News) {
    let kind = kafka_topics();
    let mut about = DynamicObject::new(&resource.key.name, &kind).within(&resource.key.namespace);
    about.metadata.uid = Some(resource.uid.clone());
    about.metadata.resource_version = Some(resource.version.to_string());
    let News { is_warning, reason, note } = news;
    match is_warning {
        true => context.events.warning(&about, &kind, reason, note).await,
        false => context.events.normal(&about, &kind, reason, note).await,
    }
}
