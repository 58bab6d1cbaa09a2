//! Creates, changes and deletes the topics of one batch.

use std::collections::BTreeMap;
use std::sync::Arc;

use admin::clients::Clients;
use api::KafkaTopicStatus;
use client::{AttributedTopic, Client, ClientError, CreateTopic, call_separately};
use env::Env;
use plan::kinds::topics::inherited::Recorded;
use plan::kinds::topics::{self, Change, LiveTopic, TopicAction};
use plan::objects::topic::Topic;
use plan::objects::verdict::{ResourceEvent, Verdict};
use plan::rules::policies::Policies;
use plan::{Health, Reason};

use super::inherited::{self, Origins};
use super::kafka::{self, Described, Found, TopicError};
use super::{Topics, copies, external, owners, policies, previous, protection, restore, retention_holds};
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::{self, Batch, Requeue, add_finalizer, concurrently, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// The work for one topic.
#[derive(Clone, Debug)]
pub(super) struct Task {
    pub(super) resource: Arc<Resource>,
    pub(super) desired: Topic,
    /// The existing topic and its changes; `None` if it must be created.
    pub(super) changes: Option<(LiveTopic, Vec<Change>)>,
    pub(super) event: Option<ResourceEvent>,
}

/// How many brokers are ready, how many the cluster's spec has, and which topics they accept.
#[derive(Clone, Copy, Default)]
struct Brokers<'a> {
    ready: usize,
    desired: usize,
    tiering: plan::rules::tiering::Tiering,
    policies: Option<&'a Policies>,
}

/// Deletes topics, and releases the resources of those that no longer exist.
pub(super) async fn delete<E: Env>(
    context: &Context<E>,
    client: &Client<E>,
    resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) {
    if resources.is_empty() {
        return;
    }

    resize(context, &resources, &[]);

    let names: Vec<String> =
        resources.iter().map(|resource| resource.object.topic_name().to_owned()).collect();
    let clients = Clients::before_deletion(client, &names).await;

    // The id is looked up by the name, which the grants have checked. A tenant can write any id into a status.
    let live: BTreeMap<_, _> = client.describe_topics(&names).await.into_iter().collect();
    let mut owners = Vec::new();
    for resource in resources {
        let topic = &resource.object;
        match live.get(topic.topic_name()).map(|live| live.as_ref().map(|live| topic.id_to_delete(live.id))) {
            Some(Ok(Ok(id))) => owners.push((resource, id)),
            Some(Ok(Err(doubt))) => reports.push(policies::retained(resource, doubt)),
            Some(Err(error)) => reports.push(not_deleted(resource, error)),
            None => reports.push(Report::unchanged(resource, Requeue::Failed)),
        }
    }

    let deletions = owners.iter().map(|(resource, id)| async move {
        client.on_behalf_of(&resource.attribution()).delete_topic_by_id(*id).await
    });
    let outcomes = call_separately(deletions.collect()).await;
    for ((resource, _), outcome) in owners.into_iter().zip(outcomes) {
        reports.push(match outcome {
            Ok(()) => deleted(resource, &clients),
            Err(error) => not_deleted(resource, &error),
        });
    }
}

/// The report of a resource whose topic could not be described or deleted.
fn not_deleted(resource: Arc<Resource>, error: &ClientError) -> Report {
    if kafka::is_not_found(error) {
        return Report::released(resource);
    }
    match TopicError::new(error, &Topic::from(&resource.object.spec)) {
        TopicError::Policy(violation) => policies::retained(resource, &violation.message),
        failure => failed(resource, failure, Brokers::default()),
    }
}

/// The report of a resource whose topic was just deleted. It has an event unless the topic is known to have been unused.
fn deleted(resource: Arc<Resource>, clients: &Clients) -> Report {
    let topic = resource.object.topic_name();
    let event = clients.describe_use(topic).map(|usage| ResourceEvent {
        is_warning: clients.is_used(topic),
        reason: Reason::TopicDeleted,
        note: format!("deleted topic {topic}; {usage}"),
    });
    Report { event, ..Report::released(resource) }
}

/// Reads the topics from Kafka, and makes them match their resources.
pub(super) async fn reconcile<E: Env>(
    batch: &Batch<'_, E>,
    mut resources: Vec<Arc<Resource>>,
    recorded: &Recorded,
    reports: &mut Vec<Report>,
) {
    let context = batch.context;
    let client = batch.client;
    let Some(cluster) = resources.first().map(|resource| resource.cluster()) else { return };
    let names: Vec<String> =
        resources.iter().map(|resource| resource.object.topic_name().to_owned()).collect();
    let Described { mut found, refused } = match kafka::describe(client, &names).await {
        Ok(described) => described,
        Err(error) => return reports.extend(Report::unreachable(resources, &error)),
    };
    resources.retain(|resource| {
        let Some(error) = refused.get(resource.object.topic_name()) else { return true };
        reports.push(external::failed(Arc::clone(resource), error));
        false
    });

    // After the configs: a link marks or records a copy before it sets any.
    let existing = found.keys().map(String::as_str).collect();
    let unfamiliar = resources.iter().filter_map(|resource| {
        let (name, found) = found.get_key_value(resource.object.topic_name())?;
        resource.object.needs_origin(&found.live, recorded).then_some(name.as_str())
    });
    let mut copies = match copies::find(batch, &cluster, &existing, unfamiliar.collect()).await {
        Ok(copies) => copies,
        Err(error) => return reports.extend(Report::unreachable(resources, &error)),
    };
    let (unknown, mut resources): (Vec<_>, Vec<_>) =
        resources.into_iter().partition(|resource| copies.unknown.contains_key(resource.object.topic_name()));
    if let Some(error) = copies.unknown.values().next() {
        tracing::warn!(
            count = unknown.len(),
            error,
            "failed to find out whether topics are copies of a mirror link; retrying"
        );
    }
    reports.extend(unknown.into_iter().map(|resource| Report::unchanged(resource, Requeue::Failed)));
    for (name, found) in &mut found {
        found.live.copy_of = copies.found.remove(name);
    }
    if let Err(error) = inherited::reread_former_copies(batch, &resources, &copies.ended, &mut found).await {
        return reports.extend(Report::unreachable(resources, &error));
    }
    let origins = Origins { recorded: Some(recorded), ended: copies.ended };

    let all = resources.clone();
    owners::retain_granted(batch, &mut resources, &found, reports);
    let state_topics = protection::retain_harmless(batch, &mut resources, &found, reports).await;
    let resources = restore::reconcile(batch, resources, &found, &origins, reports).await;
    let resources = previous::reconcile(batch, resources, &found, reports).await;
    let resources = retention_holds::record(batch, resources, &found, reports).await;

    let mut tasks = Vec::new();
    for resource in resources {
        let found = found.remove(resource.object.topic_name());
        let protected = protection::as_applied(batch, &state_topics, resource, found.as_ref()).await;
        let (resource, applied) = match protected {
            Ok(both) => both,
            Err(report) => {
                reports.push(*report);
                continue;
            }
        };

        let desired = applied.desired(found.as_ref().map(|found| &found.live));
        let live = found.as_ref().map(|found| &found.live);
        let next = match &batch.cluster.grants.external {
            Some(external) => applied.next_in(external, live, batch.observed_at),
            None => {
                let defaults = found.as_ref().map(|found| found.defaults.clone()).unwrap_or_default();
                applied.next_with(live, &defaults, batch.inheritance)
            }
        };
        match (next, found) {
            (TopicAction::Keep(drift), Some(found)) => {
                let unapplied = verdict_on_unapplied(batch, &resource, &found.live);
                let verdict = match (unapplied, drift) {
                    (Some(mut verdict), Some(drift)) if verdict.reason == Reason::ManagedByLink => {
                        verdict.message += &format!("; not applied because of spec.drift: {drift}");
                        Some(verdict)
                    }
                    (_, Some(drift)) => Some(topics::drifted(&drift)),
                    (unapplied, None) => unapplied,
                };
                reports.push(report_found(batch, resource, found, verdict, None));
            }
            (TopicAction::Refuse(verdict), found) => {
                let live = found.map(|found| found.live);
                reports.push(Report {
                    observed: live,
                    ..Report::with_verdict(resource, verdict, Requeue::Settled)
                });
            }
            (TopicAction::Change(changes, event), Some(Found { live, .. })) => {
                tasks.push(Task { resource, desired, changes: Some((live, changes)), event });
            }
            (TopicAction::Create(event), _) => tasks.push(Task { resource, desired, changes: None, event }),
            // `Keep` and `Change` are planned only for a topic that exists.
            (TopicAction::Keep(_) | TopicAction::Change(..), None) => {
                reports.push(Report::unchanged(resource, Requeue::Failed))
            }
        }
    }

    let tasks = match batch.cluster.grants.external {
        Some(_) => external::apply(batch, tasks, reports).await,
        None => apply(batch, &cluster, tasks, reports).await,
    };
    resize(context, &all, &tasks);
    if tasks.is_empty() {
        return;
    }
    let desired: Vec<kafka::DesiredTopic<'_>> = tasks.iter().map(Task::desired).collect();
    let mut found = match kafka::wait_for_leaders(client, &desired).await {
        Ok(found) => found,
        Err(error) => {
            tracing::warn!(%error, "failed to describe topics after creating or changing them; retrying");
            BTreeMap::new()
        }
    };
    kafka::describe_risk_configs(client, &desired, &mut found).await;
    for task in tasks {
        let unapplied =
            task.changes.as_ref().and_then(|(live, _)| verdict_on_unapplied(batch, &task.resource, live));
        let new_replication_factor = task.new_replication_factor();
        let Task { resource, event, .. } = task;
        match (found.remove(resource.object.topic_name()), new_replication_factor) {
            (Some(found), Some(to)) => {
                let message = format!(
                    "changing the replication factor to {to}; see status.plan.moves of KafkaCluster '{}' for the progress",
                    resource.object.spec.cluster
                );
                let report = Report::with_verdict(
                    resource,
                    Verdict::reconciling(Reason::ReplicasChange, message),
                    Requeue::InProgress,
                );
                reports.push(Report { observed: Some(found.live), event, ..report });
            }
            (Some(found), None) => reports.push(report_found(batch, resource, found, unapplied, event)),
            (None, _) => reports.push(Report { event, ..leaderless(resource, None) }),
        }
    }
}

/// Carries out tasks in a `KafkaCluster`. Returns those that succeeded, and reports the others.
async fn apply<E: Env>(
    batch: &Batch<'_, E>,
    cluster: &Key,
    mut tasks: Vec<Task>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let client = batch.client;
    if !tasks.is_empty()
        && let Some(verdict) = policies::wait(batch, cluster).await
    {
        reports.extend(tasks.drain(..).map(|task| policies::waiting(task.resource, &verdict)));
    }

    // From the metadata that the batch started with: a broker that registers after a rejection must not make it look
    // permanent.
    let brokers = Brokers {
        ready: client.metadata().brokers.len(),
        desired: batch.cluster.grants.broker_count,
        tiering: batch.cluster.grants.tiering,
        policies: Some(&batch.cluster.grants.policies.rules),
    };
    let tasks = validate(client, tasks, brokers, reports).await;
    let tasks = claim(batch, tasks, reports).await;
    execute(client, tasks, brokers, reports).await
}

/// The verdict once the changes to `live` are made, if a link or an external cluster keeps some of its settings.
fn verdict_on_unapplied<E: Env>(
    batch: &Batch<'_, E>,
    resource: &Resource,
    live: &LiveTopic,
) -> Option<Verdict> {
    let topic = &resource.object;
    topic
        .verdict_on_copy(live)
        .or_else(|| topic.verdict_on_kept_configs(batch.cluster.grants.external.as_ref()?, live))
}

/// Passes the replication factor changes in `tasks` to the cluster controller, and cancels those of the other
/// `resources`.
pub(super) fn resize<E: Env>(context: &Context<E>, resources: &[Arc<Resource>], tasks: &[Task]) {
    let Some(first) = resources.first() else { return };
    let mut sizes: BTreeMap<String, Option<usize>> =
        resources.iter().map(|resource| (resource.object.topic_name().to_owned(), None)).collect();
    for task in tasks {
        let to = task.new_replication_factor().and_then(|to| usize::try_from(to).ok());
        sizes.insert(task.resource.object.topic_name().to_owned(), to);
    }
    context.clusters.set_replication_factors(&first.cluster(), &sizes);
}

/// Validates new topics with Kafka, so that a rejected one gets no finalizer. Also checks new replication factors.
async fn validate<E: Env>(
    client: &Client<E>,
    tasks: Vec<Task>,
    brokers: Brokers<'_>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let is_new = |task: &&Task| task.changes.is_none() && !task.resource.object.has_finalizer;
    let new: Vec<kafka::DesiredTopic<'_>> = tasks.iter().filter(is_new).map(Task::desired).collect();
    let mut failures = kafka::validate(client, &new).await;
    if tasks.iter().any(|task| task.new_replication_factor().is_some()) {
        // Brokers that are temporarily down count too.
        let registered = client.describe_cluster().await.map_or(usize::MAX, |cluster| cluster.brokers.len());
        let too_many = tasks.iter().filter_map(|task| {
            let (_, changes) = task.changes.as_ref()?;
            let refusal = changes.iter().find_map(|change| change.refusal(registered))?;
            Some((task.resource.object.topic_name().to_owned(), TopicError::Refused(refusal)))
        });
        failures.extend(too_many);

        let forbidden = tasks.iter().filter_map(|task| {
            let topic = &task.resource.object;
            let (_, changes) = task.changes.as_ref()?;
            let refusal =
                changes.iter().find_map(|change| topic.resize_refusal(change, brokers.policies?))?;
            Some((topic.topic_name().to_owned(), TopicError::Policy(refusal)))
        });
        failures.extend(forbidden);
    }

    without_failed(tasks, failures, brokers, reports)
}

/// Adds the finalizer where it is missing.
async fn claim<E: Env>(batch: &Batch<'_, E>, tasks: Vec<Task>, reports: &mut Vec<Report>) -> Vec<Task> {
    let own = |task: Task| async move {
        let mut resource = add_finalizer(batch.context, task.resource).await?;

        // For such a resource, only the status can show later that the new topic is its own.
        let topic = &resource.object;
        if task.changes.is_none() && !topic.may_adopt(&batch.cluster.grants) {
            let status = KafkaTopicStatus { creating: true, ..topic.status.clone() };
            resource = set_status(batch.context, resource, &status).await?;
        }
        Ok::<_, Box<Report>>(Task { resource, ..task })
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

/// Creates and changes topics. Returns the tasks that succeeded.
async fn execute<E: Env>(
    client: &Client<E>,
    tasks: Vec<Task>,
    brokers: Brokers<'_>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let missing: Vec<AttributedTopic> = tasks.iter().filter_map(Task::creation).collect();
    let mut not_created = topic_requests::create(client, &missing).await;
    let outcomes = call_separately(tasks.iter().map(|task| task.change(client)).collect()).await;

    let mut failures = BTreeMap::new();
    for (task, changed) in tasks.iter().zip(outcomes) {
        let (name, topic) = task.desired();
        if let Some(error) = not_created.remove(name).or(changed.err()) {
            failures.insert(name.to_owned(), TopicError::new(&error, topic));
        }
    }
    without_failed(tasks, failures, brokers, reports)
}

fn without_failed(
    tasks: Vec<Task>,
    mut failures: BTreeMap<String, TopicError>,
    brokers: Brokers<'_>,
    reports: &mut Vec<Report>,
) -> Vec<Task> {
    let mut rest = Vec::with_capacity(tasks.len());
    for task in tasks {
        match failures.remove(task.resource.object.topic_name()) {
            None => rest.push(task),
            Some(failure) => {
                let live = task.changes.map(|(live, _)| live);
                reports.push(Report { observed: live, ..failed(task.resource, failure, brokers) });
            }
        }
    }
    rest
}

impl Task {
    pub(super) fn desired(&self) -> kafka::DesiredTopic<'_> {
        (self.resource.object.topic_name(), &self.desired)
    }

    /// The request that creates the topic.
    pub(super) fn new_topic(&self) -> CreateTopic {
        let (name, topic) = self.desired();
        topic_requests::creation(name, topic)
    }

    /// The new replication factor, if it changes.
    fn new_replication_factor(&self) -> Option<i16> {
        let (_, changes) = self.changes.as_ref()?;
        changes.iter().find_map(|change| match change {
            Change::Resize { to, .. } => Some(*to),
            _ => None,
        })
    }

    /// The topic to create, if it is missing.
    fn creation(&self) -> Option<AttributedTopic> {
        self.changes
            .is_none()
            .then(|| AttributedTopic { subject: self.resource.attribution(), topic: self.new_topic() })
    }

    /// Changes the topic, if it existed.
    pub(super) async fn change<E: Env>(&self, client: &Client<E>) -> Result<(), ClientError> {
        let Some((_, changes)) = &self.changes else { return Ok(()) };
        let client = client.on_behalf_of(&self.resource.attribution());
        kafka::change(&client, self.resource.object.topic_name(), changes).await
    }
}

/// The report of a topic that needs no more changes. Without a `verdict`, it matches its spec.
fn report_found<E: Env>(
    batch: &Batch<'_, E>,
    resource: Arc<Resource>,
    found: Found,
    verdict: Option<Verdict>,
    event: Option<ResourceEvent>,
) -> Report {
    // A topic that loses a leader later stays ready until the cluster's probes confirm an outage.
    if !found.has_leaders && !resource.object.is_ready() {
        return Report { event, ..leaderless(resource, Some(found.live)) };
    }

    if let Some(verdict) = resource.object.previous_topic_verdict(Some(&found.live)) {
        return Report { observed: Some(found.live), event, ..previous::report(resource, verdict) };
    }

    let mut verdict = verdict.unwrap_or_else(topics::ready);
    resource.object.explain_restore(&mut verdict);
    resource.object.explain_previous_topic(&mut verdict);
    resource.object.explain_retention_hold(&mut verdict);
    let replicas = found.live.topic.replication_factor.and_then(|count| usize::try_from(count).ok());
    let risks = topics::risks(replicas.unwrap_or(0), batch.cluster.grants.broker_count, &found.risk_configs);
    let warning = resource.object.warn(&mut verdict, &risks);
    let requeue = if resource.object.is_retention_held() { retention_holds::POLL } else { Requeue::Settled };
    Report { observed: Some(found.live), event, warning, ..Report::with_verdict(resource, verdict, requeue) }
}

fn leaderless(resource: Arc<Resource>, observed: Option<LiveTopic>) -> Report {
    let verdict =
        Verdict::reconciling(Reason::NoLeader, "waiting for every partition of the topic to have a leader");
    Report { observed, ..Report::with_verdict(resource, verdict, Requeue::Failed) }
}

fn failed(resource: Arc<Resource>, failure: TopicError, brokers: Brokers<'_>) -> Report {
    let has_policy =
        brokers.policies.is_some_and(|policies| policies.applies_to(resource.object.topic_name()));
    match failure {
        // No watch reports that the totals have fallen.
        TopicError::Policy(violation) if has_policy => Report::with_verdict(
            resource,
            Verdict::stalled(Reason::PolicyViolation, violation.message),
            Requeue::Blocked,
        ),
        TopicError::Refused(violation) | TopicError::Policy(violation) => {
            let spec = &resource.object.spec;
            let verdict = brokers
                .tiering
                .refusal(&spec.into(), &spec.cluster)
                .unwrap_or_else(|| resource.object.refused(&violation, brokers.ready, brokers.desired));
            let requeue =
                if verdict.health == Health::Stalled { Requeue::Refused } else { Requeue::InProgress };
            Report::with_verdict(resource, verdict, requeue)
        }
        TopicError::Transient(message) => {
            Report::with_verdict(resource, Verdict::reconciling(Reason::KafkaFails, message), Requeue::Failed)
        }
    }
}
