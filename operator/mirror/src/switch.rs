//! Makes mirror topics writable without a worker or a source.
//!
//! A failover changes each topic's mark twice. The first change gives the topic an owner that
//! nothing writes as, which shuts out the workers. Its log ends are then final, and the second
//! change stores them and removes the owner. A failback later truncates the former source to those
//! ends.
//!
//! With a single change, the ends would have to be read before it, when a worker can still append,
//! or after it, when producers can. Any caller can finish a failover that was interrupted between
//! the two changes.

use std::collections::BTreeMap;
use std::time::Duration;

use api::mirror_worker::TopicState;
use client::{Client, ClientError, MirrorChange, MirrorMark, MirrorTopic};
use env::Env;
use futures::FutureExt;
use futures::future::join_all;
use model::{ErrorCode, PartitionIndex, TopicPartition};

use crate::group_moves;
use crate::mark::{DIVERGED_SUFFIX, Info, STOPPING_SUFFIX, Stage};
use crate::problem::some_of;

/// How long a failover waits for a topic's final offsets. Without them, a link in the other direction copies afresh.
const ENDS_WAIT: Duration = Duration::from_secs(3);
/// How long a failover waits for the groups of partitions that a failback has emptied.
const GROUPS_WAIT: Duration = Duration::from_secs(3);
/// How often, and at what interval, a leader is checked for whether it has seen a change of the
/// mark.
const PROPAGATION_ATTEMPTS: u32 = 40;
const PROPAGATION_INTERVAL: Duration = Duration::from_millis(50);
/// How often a failover starts again because a mark has changed.
const CONFLICTS_MAX: u32 = 5;

/// The compare-and-set that gives a topic `mark`, if it still has the one that was read.
pub(crate) fn change(topic: &MirrorTopic, mark: MirrorMark) -> MirrorChange {
    MirrorChange {
        name: topic.name.clone(),
        id: topic.id,
        expected: topic.mark.clone(),
        mark,
        partition_count: None,
    }
}

pub(crate) fn partitions(topic: &str, count: usize) -> Vec<TopicPartition> {
    (0..count).map(|index| TopicPartition::new(topic, PartitionIndex(index as i32))).collect()
}

/// For each topic, an offset of each of its partitions.
pub(crate) type TopicEnds = BTreeMap<String, Result<Vec<i64>, ClientError>>;

pub(crate) fn by_topic(offsets: BTreeMap<TopicPartition, Result<i64, ClientError>>) -> TopicEnds {
    let mut topics: BTreeMap<String, Vec<_>> = BTreeMap::new();
    offsets
        .into_iter()
        .for_each(|(partition, offset)| topics.entry(partition.topic).or_default().push(offset));
    topics.into_iter().map(|(name, offsets)| (name, offsets.into_iter().collect())).collect()
}

/// The committed log ends of topics, once all their leaders accept only `link`.
pub(crate) async fn all_final_ends<E: Env>(
    client: &Client<E>,
    link: &str,
    mut topics: Vec<String>,
) -> TopicEnds {
    let mut ends = TopicEnds::new();
    let mut attempts = PROPAGATION_ATTEMPTS;
    while !topics.is_empty() {
        let mut all = Vec::new();
        for (name, described) in client.describe_topics(&topics).await {
            match described {
                Ok(topic) => all.extend(partitions(&name, topic.partitions.len())),
                Err(error) => drop(ends.insert(name, Err(error))),
            }
        }

        let probed = client.mirror_end_offsets(link, &all).await;
        ends.extend(by_topic(
            probed.into_iter().map(|(partition, end)| (partition, end.map(|end| end.0))).collect(),
        ));
        topics.retain(|name| {
            attempts > 0 && matches!(ends.get(name), Some(Err(error)) if error.code() == Some(ErrorCode::ProducerFenced))
        });
        if !topics.is_empty() {
            attempts -= 1;
            client.env().sleep(PROPAGATION_INTERVAL).await;
        }
    }
    ends
}

/// [`all_final_ends`] of one topic.
pub(crate) async fn final_ends<E: Env>(
    client: &Client<E>,
    link: &str,
    topic: &str,
) -> Result<Vec<i64>, ClientError> {
    let ends = all_final_ends(client, link, vec![topic.to_owned()]).await.remove(topic);
    ends.unwrap_or_else(|| Err(ClientError::NotAvailable(format!("topic {topic} was not described"))))
}

/// Waits briefly until the leaders of the topics have dropped `link`, so that no producer is
/// rejected afterwards.
pub(crate) async fn wait_until_writable<E: Env>(client: &Client<E>, link: &str, topics: &[String]) {
    let metadata = client.metadata();
    let known = topics.iter().filter_map(|name| metadata.topics.get(name));
    let mut open: Vec<TopicPartition> =
        known.flat_map(|topic| partitions(&topic.name, topic.partitions.len())).collect();
    let wait = async {
        while !open.is_empty() {
            let probed = client.mirror_end_offsets(link, &open).await;
            open =
                probed.into_iter().filter(|(_, end)| end.is_ok()).map(|(partition, _)| partition).collect();
            client.env().sleep(if open.is_empty() { Duration::ZERO } else { PROPAGATION_INTERVAL }).await;
        }
    };
    env::timeout(client.env(), PROPAGATION_INTERVAL * PROPAGATION_ATTEMPTS, wait).await;
}

/// Makes the link's mirror topics that `selects` accepts permanently writable, and returns their
/// names. The workers are shut out first, and the final offsets are stored. After an error, another
/// call completes the rest.
pub async fn fail_over<E: Env>(
    target: &Client<E>,
    link: &str,
    selects: impl Fn(&str) -> bool,
) -> Result<Vec<String>, ClientError> {
    let mut names = Vec::new();
    let mut attempts = CONFLICTS_MAX;
    loop {
        match try_fail_over(target, link, &selects, &mut names).await {
            // A step of a promotion has changed a mark meanwhile.
            Err(error) if error.code() == Some(ErrorCode::InvalidUpdateVersion) && attempts > 0 => {
                attempts -= 1
            }
            outcome => return outcome.map(|()| names),
        }
    }
}

async fn try_fail_over<E: Env>(
    target: &Client<E>,
    link: &str,
    selects: impl Fn(&str) -> bool,
    done: &mut Vec<String>,
) -> Result<(), ClientError> {
    let stopping = format!("{link}{STOPPING_SUFFIX}");
    let mut topics = target.describe_mirror_topics().await?;
    topics.retain(|topic| {
        topic.mark.link == stopping
            || (topic.mark.link.trim_end_matches(DIVERGED_SUFFIX) == link && selects(&topic.name))
    });
    if topics.is_empty() {
        return Ok(());
    }

    let stop = |topic: &MirrorTopic| {
        change(topic, MirrorMark { link: stopping.clone(), info: topic.mark.info.clone() })
    };
    let stops: Vec<MirrorChange> = topics.iter().map(stop).collect();
    let mut errors = Vec::new();
    let mut stopped = Vec::new();
    for (stop, (_, outcome)) in stops.iter().zip(target.alter_mirror_topics(&stops).await) {
        match outcome {
            Ok(()) => {
                stopped.push(MirrorTopic { name: stop.name.clone(), id: stop.id, mark: stop.mark.clone() })
            }
            Err(error) => errors.push((stop.name.clone(), error)),
        }
    }

    let mut probes = Vec::new();
    for topic in &stopped {
        probes.push(Box::pin(env::timeout(
            target.env(),
            ENDS_WAIT,
            final_ends(target, &stopping, &topic.name),
        )));
    }

    let mut releases = Vec::new();
    let mut emptied = Vec::new();
    for (topic, ends) in stopped.iter().zip(join_all(probes).await) {
        let ends = ends.and_then(Result::ok);
        emptied.extend(possibly_emptied(topic, ends.as_deref().unwrap_or_default()));
        let info = failed_over_info(target.env(), link, topic, ends);
        releases.push(change(topic, info.writable_mark()));
    }
    lower_groups_of(target, link, &emptied).boxed().await;

    let mut names = Vec::new();
    for (name, outcome) in target.alter_mirror_topics(&releases).await {
        match outcome {
            Ok(()) => {
                tracing::info!(link, topic = name, "failed over; the topic is writable");
                names.push(name);
            }
            Err(error) => errors.push((name, error)),
        }
    }

    names.extend(failed_over_by_others(target, link, &mut errors).await);
    wait_until_writable(target, &stopping, &names).await;
    done.extend(names);
    errors.into_iter().next().map_or(Ok(()), |(_, error)| Err(error))
}

/// The partitions that end at offset 0, if a failback can have emptied them.
fn possibly_emptied(topic: &MirrorTopic, ends: &[i64]) -> Vec<TopicPartition> {
    // The source of a link back has been a copy itself.
    let has_copied_a_copy = Info::parse(&topic.mark.info).is_some_and(|info| info.generation > 1);
    if !has_copied_a_copy {
        return Vec::new();
    }

    let with_ends = partitions(&topic.name, ends.len()).into_iter().zip(ends);
    with_ends.filter(|(_, end)| **end == 0).map(|(partition, _)| partition).collect()
}

/// A failback moves the groups of an emptied partition forward just before the link's first write. Without that write,
/// they would skip what producers write. A failover must not depend on the coordinators, so a failure is only logged.
async fn lower_groups_of<E: Env>(target: &Client<E>, link: &str, empty: &[TopicPartition]) {
    let error = match env::timeout(target.env(), GROUPS_WAIT, group_moves::lower_to_zero(target, empty)).await
    {
        Some(Ok(())) => return,
        Some(Err(error)) => error.to_string(),
        None => "timed out".to_owned(),
    };
    tracing::warn!(
        link,
        partitions = some_of(empty),
        error,
        "failed to lower the offsets of groups in empty partitions; reset those above 0, or they skip records"
    );
}

/// The info of a topic that is failed over with these log ends, if they are known.
fn failed_over_info<E: Env>(env: &E, link: &str, topic: &MirrorTopic, mut ends: Option<Vec<i64>>) -> Info {
    let earlier = Info::parse(&topic.mark.info).unwrap_or_default();
    let has_diverged = earlier.truncations.is_some();

    if has_diverged && let Some(ends) = &mut ends {
        // A diverged topic is a copy only up to the earlier switch.
        for (index, end) in ends.iter_mut().enumerate() {
            *end = earlier.end_offsets.get(index).map_or(0, |common| *common.min(end));
        }
    }

    // The records that a diverged topic has of its own are older than this failover.
    let switched_at_ms = if has_diverged { None } else { Some(env.wall_clock().0) };
    let info = Info {
        link: link.to_owned(),
        stage: Stage::FailedOver,
        switched_at_ms,
        is_promoting: false,
        groups: Vec::new(),
        ..earlier.adopted()
    };
    info.ending_at(ends.as_deref())
}

/// Takes out of `errors` the topics whose mark changed because another caller has failed them over. A running worker does
/// that when it sees the first step of a failover.
async fn failed_over_by_others<E: Env>(
    target: &Client<E>,
    link: &str,
    errors: &mut Vec<(String, ClientError)>,
) -> Vec<String> {
    let is_conflict = |error: &ClientError| error.code() == Some(ErrorCode::InvalidUpdateVersion);
    let mut names = Vec::new();
    for _ in 0..PROPAGATION_ATTEMPTS {
        if !errors.iter().any(|(_, error)| is_conflict(error)) {
            break;
        }
        target.env().sleep(PROPAGATION_INTERVAL).await;
        let Ok(states) = switched_topics(target, link).await else { break };
        let done = errors.extract_if(.., |(name, error)| {
            is_conflict(error) && states.get(name) == Some(&TopicState::FailedOver)
        });
        names.extend(done.map(|(name, _)| name));
    }
    names
}

/// The link's topics on the target, by their stored state. A read-only topic is `Promoting` while its source may be
/// fenced, and otherwise `Mirroring`.
pub async fn switched_topics<E: Env>(
    target: &Client<E>,
    link: &str,
) -> Result<BTreeMap<String, TopicState>, ClientError> {
    let state = |topic: MirrorTopic| {
        let info = Info::parse(&topic.mark.info).filter(|info| info.link == link && !info.is_superseded)?;
        let state = match info.stage {
            Stage::Mirroring if info.is_promoting => TopicState::Promoting,
            Stage::Adopting | Stage::Mirroring => TopicState::Mirroring,
            Stage::Promoted => TopicState::Promoted,
            Stage::FailedOver => TopicState::FailedOver,
            Stage::Fenced => return None,
        };
        Some((topic.name, state))
    };
    Ok(target.describe_mirror_topics().await?.into_iter().filter_map(state).collect())
}

/// Makes read-only topics writable, whichever link they belong to: the source of a promotion, a diverged topic, or a
/// mirror topic, which is failed over.
pub async fn release<E: Env>(
    client: &Client<E>,
    topics: &[String],
) -> Vec<(String, Result<(), ClientError>)> {
    let mut outcomes = Vec::new();
    for name in topics {
        outcomes.push((name.clone(), release_one(client, name).await));
    }
    outcomes
}

async fn release_one<E: Env>(client: &Client<E>, name: &str) -> Result<(), ClientError> {
    let marked = client.describe_mirror_topics().await?;
    let Some(topic) = marked.iter().find(|topic| topic.name == name && !topic.mark.link.is_empty()) else {
        return Err(ClientError::Invalid(format!(
            "topic {name} does not exist, or no link has made it read-only"
        )));
    };

    let mark = match Info::parse(&topic.mark.info) {
        Some(info) if topic.mark.link.ends_with(DIVERGED_SUFFIX) => {
            info.replaced.map(|earlier| earlier.writable_mark()).unwrap_or_default()
        }
        Some(info) if info.stage != Stage::Fenced => {
            let link = topic.mark.link.trim_end_matches(STOPPING_SUFFIX);
            return fail_over(client, link, |other| other == name).await.map(drop);
        }
        _ => MirrorMark { link: String::new(), info: topic.mark.info.clone() },
    };
    for (_, outcome) in client.alter_mirror_topics(&[change(topic, mark)]).await {
        outcome?;
    }

    client.topic(name).await?;
    wait_until_writable(client, &topic.mark.link, &[name.to_owned()]).await;
    Ok(())
}
