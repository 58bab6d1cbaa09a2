//! The problems of mirror links, dead-letter queues and Kafka Connect. All three keep their state in the cluster, so it
//! is read from the brokers, with the user's permissions.

use std::collections::BTreeSet;
use std::time::Duration;

use api::mirror_worker::{STATE_PREFIX, TopicState};
use client::{Client, ClientError, ListedGroup, Metadata, OffsetKind};
use env::Env;
use futures::future::{join_all, join3};
use futures::{StreamExt, stream};
use plan::Reason;
use plan::kinds::connectors::Live;
use plan::kinds::groups::QUEUE_TOPIC_KEY;

use super::{Area, Problem, Severity};
use crate::backup::format_age;
use crate::connect::{self, Storage};
use crate::link::{Link, is_switched, targeting_link};
use crate::unread::{Unread, within};
use crate::{counted, group_configs};

const GROUPS_IN_FLIGHT_MAX: usize = 16;

/// Where to look for services.
pub struct Search<'a> {
    /// All topics.
    pub metadata: &'a Metadata,
    /// All groups.
    pub groups: Result<Vec<ListedGroup>, Unread>,
    /// The storage of the `KafkaConnect`s, as far as they are known.
    pub declared: &'a [Storage],
    /// Keeps what was read of Kafka Connect for the next search.
    pub connect: &'a connect::Reader,
    /// How long each request may take.
    pub limit: Duration,
}

/// Reads the state of all services.
pub async fn read<E: Env>(client: &Client<E>, search: &Search<'_>) -> Vec<Problem> {
    let groups = search.groups.as_deref().unwrap_or_default();
    let (links, queues, connect) = join3(
        read_links(client, search),
        read_queues(client, groups, search.limit),
        read_connect(client, groups, search),
    )
    .await;

    let mut problems = [links, queues, connect].concat();
    if let Err(cause) = &search.groups {
        problems.push(Problem::unread(Area::Groups, "dead-letter queues and Kafka Connect", cause));
    }
    problems
}

async fn read_links<E: Env>(client: &Client<E>, search: &Search<'_>) -> Vec<Problem> {
    let mut problems = Vec::new();
    let state_topics = search.metadata.topics.keys().filter_map(|name| name.strip_prefix(STATE_PREFIX));
    let mut ids: BTreeSet<String> = state_topics.map(str::to_owned).collect();
    match within(client, search.limit, client.describe_mirror_topics()).await {
        Ok(marked) => {
            ids.extend(marked.iter().filter_map(|topic| targeting_link(&topic.mark.link)).map(str::to_owned))
        }
        // Only Ottla has marks.
        Err(Unread::Unsupported(_)) => {}
        Err(cause) => problems.push(Problem::unread(Area::Links, "the mirror links", &cause)),
    }

    let reads = ids.into_iter().map(|id| read_link(client, id, search.limit));
    problems.extend(join_all(reads).await.concat());
    problems
}

async fn read_link<E: Env>(client: &Client<E>, id: String, limit: Duration) -> Vec<Problem> {
    let topic = format!("{STATE_PREFIX}{id}");
    let request = async {
        // The list of topics does not tell a missing topic from one that the user may not describe.
        let has_state_topic = match client.topic(&topic).await {
            Ok(_) => true,
            Err(error) if error.code() == Some(model::ErrorCode::UnknownTopicOrPartition) => false,
            Err(error) => return Err(error),
        };
        Link::read(client, &id, has_state_topic).await
    };

    match within(client, limit, request).await {
        Ok(link) => for_link(&link),
        Err(cause) => {
            let cause = cause.needing(&format!("Read on topic {topic}"));
            vec![Problem::unread(Area::Links, &format!("link {id}"), &cause).named(&id)]
        }
    }
}

pub(super) fn for_link(link: &Link) -> Vec<Problem> {
    if link.is_healthy() {
        return Vec::new();
    }
    if !link.has_workers() {
        return vec![for_stopped_link(link)];
    }

    let id = &link.report.link;
    let count = counted(usize::try_from(link.report.problem_count).unwrap_or(usize::MAX), "problem");
    let mut problem =
        Problem::new(Severity::Error, Area::Links, "LinkFailing", format!("link {id} has {count}")).named(id);
    if let Some(first) = link.report.problems.first() {
        problem.message += &format!(": {}", first.message);
    }
    vec![problem]
}

fn for_stopped_link(link: &Link) -> Problem {
    let report = &link.report;
    let id = &report.link;
    let mut message = format!("link {id} has no running worker");
    if let Some(seconds) = link.report_age_seconds() {
        message +=
            &format!(", and its last report is {} old", format_age(Duration::from_secs(seconds as u64)));
    }

    // A report outlives its link. Only a read-only copy or an unclean stop shows that the link should still run.
    let may_be_deleted = report.has_stopped && link.stored.values().copied().all(is_switched);
    let is_paused =
        !report.topics.is_empty() && report.topics.values().all(|topic| topic.state == TopicState::Paused);
    message += "; check the workers' pods or logs";
    if link.stored.is_empty() {
        message += &format!(", or delete the topic {STATE_PREFIX}{id} if the link was removed");
    }

    let severity = if may_be_deleted || is_paused { Severity::Warning } else { Severity::Error };
    Problem::new(severity, Area::Links, "LinkWithoutWorker", message).named(id)
}

async fn read_queues<E: Env>(client: &Client<E>, groups: &[ListedGroup], limit: Duration) -> Vec<Problem> {
    let mut reads = Vec::new();
    for group in
        groups.iter().filter(|group| OffsetKind::for_group_kind(&group.kind) != OffsetKind::Committed)
    {
        reads.push(read_queue(client, &group.id));
    }

    let unread = |cause: Unread| {
        let cause =
            cause.needing("DescribeConfigs on the share groups, their dead-letter topics and the cluster");
        Problem::unread(Area::Groups, "all dead-letter queues", &cause)
    };
    let mut problems = Vec::new();
    let read_all = async {
        let mut results = stream::iter(reads).buffered(GROUPS_IN_FLIGHT_MAX);
        while let Some(result) = results.next().await {
            problems.extend(result.unwrap_or_else(|error| Some(unread(error.into()))));
        }
        Ok::<(), Unread>(())
    };

    let finished = within(client, limit, read_all).await;
    problems.extend(finished.err().map(unread));
    problems
}

async fn read_queue<E: Env>(client: &Client<E>, group: &str) -> Result<Option<Problem>, ClientError> {
    let configs = group_configs::read(client, group).await?;
    let topic = configs.get(QUEUE_TOPIC_KEY).map_or("", |topic| topic.trim());
    if topic.is_empty() {
        return Ok(None);
    }

    let queue = group_configs::read_queue(client, topic.to_owned()).await?;
    Ok(queue.problem().map(|verdict| {
        let message = format!("share group {group}: {}", verdict.message);
        Problem::new(Severity::Error, Area::Groups, verdict.reason.as_str(), message).named(group)
    }))
}

async fn read_connect<E: Env>(
    client: &Client<E>,
    groups: &[ListedGroup],
    search: &Search<'_>,
) -> Vec<Problem> {
    let mut reads = Vec::new();
    for group in groups.iter().filter(|group| connect::is_worker_group(group)) {
        reads.push(read_workers(client, group, search));
    }
    join_all(reads).await.concat()
}

async fn read_workers<E: Env>(client: &Client<E>, group: &ListedGroup, search: &Search<'_>) -> Vec<Problem> {
    let id = &group.id;
    let declared = search.declared.iter().find(|storage| storage.group == *id);
    if group.state == "Empty" {
        // Only a resource says whether there should be workers, and it reports their lack itself.
        let message = format!("the Connect group {id} has no worker, so none of its connectors runs");
        let problem =
            Problem::new(Severity::Warning, Area::Connect, "ConnectWithoutWorker", message).named(id);
        return Vec::from_iter(declared.is_none().then_some(problem));
    }

    let request = async {
        let storage = declared.cloned().map_or_else(|| Storage::by_convention(id, search.metadata), Ok)?;
        search.connect.connectors(client, &storage).await
    };
    match within(client, search.limit, request).await {
        Ok(connectors) => connectors.values().filter_map(|live| for_connector(id, live)).collect(),
        Err(cause) => {
            vec![Problem::unread(Area::Connect, &format!("all connectors of {id}"), &cause).named(id)]
        }
    }
}

/// The exception is left out, since its message may quote a record or a password.
fn for_connector(group: &str, live: &Live) -> Option<Problem> {
    let name = &live.info.name;
    let problem = |state: &str| {
        let message =
            format!("connector {name} of {group} has {state}; `ottla connectors describe` shows why");
        Problem::new(Severity::Error, Area::Connectors, Reason::ConnectorFailed.as_str(), message).named(name)
    };
    if live.state() == "FAILED" {
        return Some(problem("failed"));
    }

    let failed_count = live.tasks().iter().filter(|task| task.state == "FAILED").count();
    (failed_count > 0).then(|| problem(&counted(failed_count, "failed task")))
}
