//! Asks the brokers for a snapshot. A broker that does not respond costs only the figures that it alone has.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin::lag::Backlog;
use admin::log_range::LogRange;
use admin::positions::Positions;
use admin::replicas::{log_dirs, min_isr};
use client::{Client, ClientError, IsolationLevel, Metadata, OffsetKind, OffsetSpec};
use env::Env;
use env::machine::Machine;
use futures::future::join_all;
use futures::{StreamExt, stream};
use model::{Offset, TopicPartition};

use super::{Group, Snapshot, overheads, partitions_of};
use crate::error::{Error, Kind, Result, needing};
use crate::session::Session;

/// How long each part may take.
const PART_TIME_MAX: Duration = Duration::from_secs(4);
const PROBE_TIME_MAX: Duration = Duration::from_millis(1500);
const GROUPS_IN_FLIGHT_MAX: usize = 16;

pub async fn snapshot(session: &Session) -> Result<Snapshot> {
    let client = &session.client();
    // After this, no request for any broker goes to a frozen one.
    client.unresponsive_brokers(PROBE_TIME_MAX).await;

    let time_ms = client.env().wall_clock().0;
    let essentials = async { tokio::try_join!(client.describe_cluster(), client.all_topics()) };
    let (mut cluster, metadata) = within(client, "the list of topics", essentials, Error::from).await?;
    let partitions: Vec<TopicPartition> = (metadata.topics.values())
        .flat_map(|topic| topic.partitions.iter().map(|it| TopicPartition::new(&topic.name, it.index)))
        .collect();
    let describe = |error| match error {
        ClientError::Unsupported { .. } => Kind::Invalid.error(error.to_string()),
        error => needing("Describe on the cluster")(error),
    };
    let (
        mut ranges,
        mut log_dirs,
        tiering,
        reassignments,
        min_isr,
        follower_lags,
        groups,
        may_describe,
        copies,
        mut unresponsive,
    ) = tokio::join!(
        ranges(client, &partitions, IsolationLevel::ReadUncommitted),
        log_dirs(client, &metadata, PART_TIME_MAX),
        admin::tiering::Tiering::read(client, client::RemoteSelection::All),
        within(client, "the reassignments", client.list_partition_reassignments(), describe),
        min_isr(client, &metadata, PART_TIME_MAX),
        admin::follower_lag::read(client, &metadata),
        groups(client),
        within(client, "your rights", client.may_on_cluster(security::acl::Operation::Describe), Error::from),
        within(client, "the mirror marks", client.describe_mirror_topics(), Error::from),
        client.unresponsive_brokers(PART_TIME_MAX),
    );
    unresponsive.retain(|id| !log_dirs.get(id).is_some_and(|dirs| dirs.is_ok()));

    // They may have been fenced while the parts waited for them.
    if !unresponsive.is_empty()
        && let Ok(Ok(now)) = tokio::time::timeout(PROBE_TIME_MAX, client.describe_cluster()).await
    {
        cluster = now;
    }

    let listed_groups = groups.as_deref().unwrap_or_default();
    let overtaken = overtaken(listed_groups, &ranges);
    ranges.extend(self::ranges(client, &overtaken, IsolationLevel::ReadUncommitted).await);

    let backlogs = backlogs(listed_groups, &metadata, &ranges);
    let overheads = overheads(session, &metadata, backlogs).await;
    let mut sizes = BTreeMap::<_, BTreeMap<_, _>>::new();
    for (broker, dirs) in &mut log_dirs {
        let replicas = dirs.iter_mut().flatten().flat_map(|dir| std::mem::take(&mut dir.replicas));
        for replica in replicas.filter(|replica| !replica.is_future) {
            sizes.entry(replica.partition).or_default().insert(*broker, replica.size_bytes);
        }
    }

    let copies = copies.into_iter().flatten().filter(|topic| !topic.mark.link.is_empty());
    Ok(Snapshot {
        time_ms,
        cluster_id: cluster.cluster_id,
        brokers: cluster.brokers,
        unresponsive,
        overheads,
        metadata,
        ranges,
        log_dirs,
        sizes,
        tiering,
        reassignments,
        min_isr,
        follower_lags,
        groups,
        hides_groups: matches!(may_describe, Ok(false)),
        copies: copies.map(|topic| (topic.name, topic.mark.link)).collect(),
    })
}

/// The partitions in which a group is beyond the end, usually because it has committed since the end was read.
fn overtaken(groups: &[Group], ranges: &BTreeMap<TopicPartition, LogRange>) -> Vec<TopicPartition> {
    let commits = groups.iter().flat_map(|group| &group.positions).flat_map(|positions| &positions.offsets);
    commits
        .filter(|(partition, commit)| ranges.get(partition).is_some_and(|range| commit.offset > range.end))
        .map(|(partition, _)| partition.clone())
        .collect()
}

fn backlogs(
    groups: &[Group],
    metadata: &Metadata,
    ranges: &BTreeMap<TopicPartition, LogRange>,
) -> BTreeSet<Backlog> {
    let mut backlogs = BTreeSet::new();
    for group in groups {
        let backlog = |partition| group.positions.as_ref()?.backlog(&partition, *ranges.get(&partition)?);
        for topic in group.topics(metadata) {
            backlogs.extend(partitions_of(topic).filter_map(backlog).filter(|backlog| backlog.offsets() > 0));
        }
    }
    backlogs
}

async fn within<T>(
    client: &Client<Machine>,
    what: &str,
    call: impl Future<Output = std::result::Result<T, ClientError>>,
    convert: impl Fn(ClientError) -> Error,
) -> Result<T> {
    let Ok(result) = tokio::time::timeout(PART_TIME_MAX, call).await else {
        let cause = client.last_retried_error().map(|error| format!(": {error}")).unwrap_or_default();
        return Err(
            Kind::Unavailable.error(format!("No broker returned {what} within {PART_TIME_MAX:?}{cause}. Check the brokers with `ottla status`."))
        );
    };
    result.map_err(convert)
}

/// The ranges of those of `partitions` whose leaders respond. The client must know their topics.
pub async fn ranges(
    client: &Client<Machine>,
    partitions: &[TopicPartition],
    isolation: IsolationLevel,
) -> BTreeMap<TopicPartition, LogRange> {
    let (starts, ends) = tokio::join!(
        offsets(client, partitions, OffsetSpec::Earliest, isolation),
        offsets(client, partitions, OffsetSpec::Latest, isolation)
    );
    let range = |(partition, end): (TopicPartition, Option<Offset>)| {
        let (start, end) = (*starts.get(&partition)?).zip(end)?;
        Some((partition, LogRange { start, end: end.max(start) }))
    };
    ends.into_iter().filter_map(range).collect()
}

/// One offset of each partition whose leader responds.
pub async fn offsets(
    client: &Client<Machine>,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> BTreeMap<TopicPartition, Option<Offset>> {
    let metadata = client.metadata();
    let mut by_leader = BTreeMap::<_, BTreeMap<_, _>>::new();
    for partition in partitions {
        if let Some((leader, _)) = metadata.leader(&partition.topic, partition.partition) {
            by_leader.entry(leader).or_default().insert(partition.clone(), spec);
        }
    }

    let calls = by_leader
        .values()
        .map(|specs| tokio::time::timeout(PART_TIME_MAX, client.list_offsets(specs, isolation)));
    let outcomes = join_all(calls).await.into_iter().flatten().flatten();
    outcomes.filter_map(|(partition, listed)| Some((partition, listed.ok()?.offset))).collect()
}

async fn groups(client: &Client<Machine>) -> Result<Vec<Group>> {
    let listed = within(client, "all groups", client.list_groups(&[], &[]), Error::from).await?;
    let deadline = tokio::time::Instant::now() + PART_TIME_MAX;
    let with_offsets = |listed: client::ListedGroup| async move {
        let kind = OffsetKind::for_group_kind(&listed.kind);
        let mut positions = None;
        if tokio::time::Instant::now() < deadline
            && let Ok(read) =
                tokio::time::timeout_at(deadline, Positions::read(client, kind, &listed.id)).await
        {
            positions = read.ok();
        }

        // A share group has state in every partition that it assigns.
        let assigns = matches!(listed.protocol_type.as_str(), "consumer" | "streams");
        let mut assigned = (listed.state == "Empty" || !assigns).then(BTreeSet::new);
        if assigned.is_none() && tokio::time::Instant::now() < deadline {
            assigned = tokio::time::timeout_at(deadline, assignment(client, &listed.id)).await.ok().flatten();
        }

        Group { listed, positions, assigned }
    };
    Ok(stream::iter(listed).map(with_offsets).buffer_unordered(GROUPS_IN_FLIGHT_MAX).collect().await)
}

async fn assignment(client: &Client<Machine>, group: &str) -> Option<BTreeSet<TopicPartition>> {
    let group = client.describe_any_group(group).await.ok()?;
    Some(group.members.into_iter().filter_map(|member| member.assignment).flatten().collect())
}
