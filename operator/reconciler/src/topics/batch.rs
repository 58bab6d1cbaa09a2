//! Creates, changes and deletes the topics of one batch.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::Client;
use env::Env;
use plan::Reason;
use plan::managed::{News, Verdict};
use plan::topics::{self, Change, Live, Next, Topic};

use super::Topics;
use super::kafka::{self, Failure, Found};
use crate::context::Context;
use crate::managed::{self, Pace, add_finalizer, concurrently};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// What is done of a topic.
#[derive(Clone, Debug)]
pub(super) struct Task {
    resource: Arc<Resource>,
    wanted: Topic,
    /// Of a topic that is there.
    changes: Option<(Live, Vec<Change>)>,
    news: Option<News>,
}

/// Deletes topics; the resources of those that are gone are released.
pub(super) async fn delete<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    if resources.is_empty() {
        return;
    }
    let wanted: Vec<Topic> = resources.iter().map(|resource| Topic::from(&resource.object.spec)).collect();
    let topics: Vec<kafka::Wanted<'_>> = resources
        .iter()
        .zip(&wanted)
        .map(|(resource, wanted)| (resource.object.topic_name(), wanted))
        .collect();
    resize(context, &resources, &[]);
    let mut failures = kafka::delete(client, &topics).await;
    for resource in resources {
        match failures.remove(resource.object.topic_name()) {
            None => reports.push(Report::released(resource)),
            Some(failure) => reports.push(failed(resource, failure)),
        }
    }
}

/// Looks at topics and makes them what their resources say.
pub(super) async fn bring_in_line<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    let names: Vec<String> =
        resources.iter().map(|resource| resource.object.topic_name().to_owned()).collect();
    let mut found = match kafka::look(client, &names).await {
        Ok(found) => found,
        Err(error) => return reports.extend(Report::unreachable(resources, &error)),
    };
    let mut tasks = Vec::new();
    let all = resources.clone();
    for resource in resources {
        let wanted = Topic::from(&resource.object.spec);
        let found = found.remove(resource.object.topic_name());
        let next = resource.object.next(found.as_ref().map(|found| &found.live));
        match (next, found) {
            (Next::Keep(drift), Some(found)) => {
                let mut report = report_found(resource, found, None);
                if let Some(drift) = drift.filter(|_| report.pace == Pace::Settled) {
                    report.verdict = Some(topics::drifted(&drift));
                }
                reports.push(report);
            }
            (Next::Refuse(verdict), found) => {
                let live = found.map(|found| found.live);
                reports.push(Report { observed: live, ..Report::saying(resource, verdict, Pace::Settled) });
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
        match (found.remove(resource.object.topic_name()), resized) {
            (Some(found), Some(to)) => {
                let message = format!(
                    "the topic gets {to} replicas; status.plan.moves of KafkaCluster '{}' says what is left to copy",
                    resource.object.spec.cluster
                );
                let report =
                    Report::saying(resource, Verdict::waits(Reason::ReplicasChange, message), Pace::Moving);
                reports.push(Report { observed: Some(found.live), news, ..report });
            }
            (Some(found), None) => reports.push(report_found(resource, found, news)),
            (None, _) => reports.push(Report { news, ..leaderless(resource, None) }),
        }
    }
}

/// Has the clusters' worker change the numbers of replicas as `tasks` say, and of the other topics of `resources` no more.
pub(super) fn resize<E: Env>(context: &Context<E>, resources: &[Arc<Resource>], tasks: &[Task]) {
    let Some(first) = resources.first() else { return };
    let mut sizes: BTreeMap<String, Option<usize>> =
        resources.iter().map(|resource| (resource.object.topic_name().to_owned(), None)).collect();
    for task in tasks {
        let to = task.resized().and_then(|to| usize::try_from(to).ok());
        sizes.insert(task.resource.object.topic_name().to_owned(), to);
    }
    context.clusters.resize(&first.cluster(), &sizes);
}

/// Asks Kafka about topics that nobody owns yet: what it refuses gets no finalizer. Nor are there more replicas than brokers.
async fn refuse_impossible<E: Env>(
    client: &Client<E>,
    tasks: Vec<Task>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let is_new = |task: &&Task| task.changes.is_none() && !task.resource.object.has_finalizer;
    let new: Vec<kafka::Wanted<'_>> = tasks.iter().filter(is_new).map(Task::wanted).collect();
    let mut failures = kafka::create(client, &new, true).await;
    if tasks.iter().any(|task| task.resized().is_some()) {
        // Those that are away for a moment count.
        let brokers = client.describe_cluster().await.map_or(usize::MAX, |cluster| cluster.brokers.len());
        let too_many = tasks.iter().filter_map(|task| {
            let (_, changes) = task.changes.as_ref()?;
            let refusal = changes.iter().find_map(|change| change.refusal(brokers))?;
            Some((task.resource.object.topic_name().to_owned(), Failure::Refused(refusal)))
        });
        failures.extend(too_many);
    }
    without_failed(tasks, failures, reports)
}

/// Puts the finalizer on where it is missing.
async fn own<E: Env>(context: &Context<E>, tasks: Vec<Task>, reports: &mut Vec<Report>) -> Vec<Task> {
    let own = |task: Task| async move {
        add_finalizer(context, task.resource).await.map(|resource| Task { resource, ..task })
    };
    let owned = concurrently(tasks.into_iter().map(own).collect()).await;
    let mut tasks = Vec::new();
    for owned in owned {
        match owned {
            Ok(task) => tasks.push(task),
            Err(report) => reports.push(*report),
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
        match failures.remove(task.resource.object.topic_name()) {
            None => rest.push(task),
            Some(failure) => {
                let live = task.changes.map(|(live, _)| live);
                reports.push(Report { observed: live, ..failed(task.resource, failure) });
            }
        }
    }
    rest
}

impl Task {
    fn wanted(&self) -> kafka::Wanted<'_> {
        (self.resource.object.topic_name(), &self.wanted)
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

/// The report of a topic that matches its spec.
fn report_found(resource: Arc<Resource>, found: Found, news: Option<News>) -> Report {
    // A topic that loses a leader later stays ready: that is reported on the cluster.
    if !found.has_leaders && !resource.object.is_ready() {
        return Report { news, ..leaderless(resource, Some(found.live)) };
    }
    Report { observed: Some(found.live), news, ..Report::saying(resource, topics::ready(), Pace::Settled) }
}

fn leaderless(resource: Arc<Resource>, observed: Option<Live>) -> Report {
    let verdict = Verdict::waits(Reason::NoLeader, "the topic's partitions have no leaders yet");
    Report { observed, ..Report::saying(resource, verdict, Pace::Failed) }
}

fn failed(resource: Arc<Resource>, failure: Failure) -> Report {
    match failure {
        Failure::Refused(violation) => {
            Report::saying(resource, Verdict::refused(Reason::KafkaRefuses, &violation), Pace::Refused)
        }
        Failure::Passing(message) => {
            Report::saying(resource, Verdict::waits(Reason::KafkaFails, message), Pace::Failed)
        }
    }
}
