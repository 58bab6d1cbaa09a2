//! Creates, adopts and grows the copies. Only the worker with rank 0 does this.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason, Recopy, origins_topic};
use client::{ClientError, CreateTopic, MirrorChange, MirrorMark, NewPartitions, OffsetSpec, Topic};
use env::Env;
use futures::FutureExt;
use model::{ErrorCode, TopicPartition, Uuid};

use super::decide::{Decision, Facts};
use super::existing;
use super::origins::Origin;
use super::recopy::{Cause, Diverged, recopy};
use super::stored::Copy;
use crate::failback::{self, Failback};
use crate::findings::Finding;
use crate::lag::offsets;
use crate::link::{Link, Session};
use crate::mark::{Ends, Stage};
use crate::problem::Side;
use crate::store::{Defaults, append, first_partition};
use crate::{configs, switch};

/// The most topics and partitions in one request; a controller limits the records of a request.
const CREATIONS_MAX: (usize, usize) = (100, 4000);

/// The results of preparing the copies in one round.
#[derive(Default)]
pub(super) struct Prepared {
    pub(super) problems: Vec<Problem>,
    pub(super) warnings: Vec<Problem>,
    pub(super) recopy: Option<Recopy>,
    /// Whether the target was changed, so that the next round should follow at once.
    pub(super) has_changed: bool,
}

impl Prepared {
    pub(super) fn note_all(&mut self, action: &str, outcomes: Result<failback::Outcomes, Problem>) {
        for (topic, outcome) in outcomes.map_err(|problem| self.problems.push(problem)).unwrap_or_default() {
            self.note(&topic, action, outcome);
        }
    }

    pub(super) fn note<T>(
        &mut self,
        topic: &str,
        action: &str,
        outcome: Result<T, ClientError>,
    ) -> Option<T> {
        use ErrorCode::{InvalidPartitions, InvalidUpdateVersion, TopicAlreadyExists};
        match outcome {
            Ok(value) => {
                self.has_changed = true;
                return Some(value);
            }
            // The metadata was out of date, and the next round decides again.
            Err(error)
                if matches!(
                    error.code(),
                    Some(TopicAlreadyExists | InvalidUpdateVersion | InvalidPartitions)
                ) => {}
            Err(error) => {
                let mut problem = Side::Target.failed(action, &error);
                if error.to_string().contains(wire::MIRROR_LINK_CONFIG)
                    || error.to_string().contains(wire::MIRROR_INFO_CONFIG)
                {
                    problem.reason = Reason::TargetUnsupported;
                }
                self.problems.push(Problem { topic: Some(topic.to_owned()), ..problem });
            }
        }
        None
    }
}

pub(super) async fn prepare<E: Env>(
    session: &Session<'_, E>,
    facts: &Facts<'_>,
    decisions: &[(&Topic, Decision)],
    copies: &BTreeMap<&str, &Copy>,
) -> Prepared {
    let link = session.link;
    let mut prepared = Prepared::default();
    let mut creations = Vec::new();
    let mut claims = Vec::new();
    let mut changes = Vec::new();
    let mut growths = Vec::new();
    let mut diverged = Vec::new();
    let mut truncated = Vec::new();
    let mut origins = Vec::new();

    // One approval covers all diverged topics, so none is offered before all their losses are known.
    let mut is_known = true;
    for (topic, decision) in decisions {
        let name = facts.target_name(&topic.name);
        let copy = facts.target.metadata.topics.get(&name);
        let marked = copy.map(|copy| facts.target.marked(copy));

        // A topic is copied only after a round that found no rival claim, so this decision proves
        // that the link's claim is uncontested.
        if let (Decision::Copy(_), Some(stored)) = (decision, facts.target.origins.get(link.id(), &name))
            && !link.keeps_offsets()
            && !stored.is_uncontested
        {
            origins.push((name.clone(), Origin { is_uncontested: true, ..stored.clone() }));
        }

        if let (Some(own), Some(copy), Decision::Copy(_) | Decision::Refuse(_)) =
            (copies.get(topic.name.as_str()), copy, decision)
            && matches!(own.stage, Stage::Mirroring | Stage::Adopting)
        {
            let findings = session.findings(&own.id).all();
            let is_incomplete = findings.iter().any(Finding::asks_for_new_copy);
            // No new copy is offered during a promotion. The source is read-only then, and would
            // stay so until the new copy is complete.
            let is_promoting = facts.target.info(copy).is_some_and(|info| info.is_promoting);
            if findings.iter().any(Finding::is_problem)
                || is_incomplete && !is_promoting && matches!(decision, Decision::Copy(_))
            {
                diverged.push(Diverged { source: topic, copy, cause: Cause::Findings(own.id.clone()) });
            }
        }

        if let (Decision::Claim(_) | Decision::Adopt { is_reversal: false, .. }, Some(copy)) =
            (decision, copy)
            && let Err(problem) = existing::take(session, facts, topic, copy).await
        {
            prepared.problems.push(problem);
            continue;
        }

        match (decision, copy.zip(marked)) {
            (Decision::CreateMirror(info), _) => creations.push((*topic, name, Some(info.mark(link.id())))),
            (Decision::Claim(origin), copy) => {
                claims.push((name.clone(), origin, copy.as_ref().map(|(copy, _)| copy.id)));
                creations.extend(copy.is_none().then_some((*topic, name, None)));
            }
            (Decision::Copy(_), Some((copy, marked))) if copy.partitions.len() < topic.partitions.len() => {
                let count = topic.partitions.len() as i32;
                if link.keeps_offsets() {
                    changes.push(MirrorChange {
                        partition_count: Some(count),
                        ..switch::change(&marked, marked.mark.clone())
                    })
                } else {
                    growths.push(NewPartitions { topic: name, count, assignments: None })
                }
            }
            (Decision::Adopt { info, is_reversal }, Some((copy, marked))) => {
                match log_offsets(&link.target, copy, OffsetSpec::Latest).await {
                    Ok(ends)
                        if Some(Ends::from_offsets(&ends)) == info.ends
                            && ends.len() > topic.partitions.len() =>
                    {
                        prepared.problems.push(existing::has_more_partitions(topic, copy));
                    }
                    Ok(ends) if Some(Ends::from_offsets(&ends)) == info.ends => {
                        changes.push(switch::change(&marked, info.mark(link.id())))
                    }
                    Ok(_) if *is_reversal => {
                        match failback::fence(link, topic, copy, &marked, info).boxed().await {
                            Ok(failback::FenceOutcome::NotTruncatable) => diverged.push(Diverged {
                                source: topic,
                                copy,
                                cause: Cause::Reversal(Box::new(info.clone())),
                            }),
                            fenced => {
                                is_known = false;
                                prepared.note(&name, "make the diverged topic read-only", fenced);
                            }
                        }
                    }
                    Ok(_) => prepared.problems.push(facts.exists(&name, "has had records of its own")),
                    Err(error) => {
                        is_known &= !is_reversal;
                        prepared.note::<()>(&name, "list offsets", Err(error));
                    }
                }
            }
            (Decision::Verify(info), Some((copy, marked))) if info.truncations.is_some() => {
                match Failback::read(session, marked, info.clone()).boxed().await {
                    Ok(failback) if failback.is_truncated => truncated.push(failback),
                    Ok(failback) => {
                        diverged.push(Diverged {
                            source: topic,
                            copy,
                            cause: Cause::Tails(Box::new(failback)),
                        });
                    }
                    Err(problem) => {
                        is_known = false;
                        prepared.problems.push(Problem { topic: Some(name), ..problem });
                    }
                }
            }
            (Decision::Verify(info), Some((_, marked))) => {
                match switch::final_ends(&link.target, link.id(), &name).await {
                    Ok(ends)
                        if Some(Ends::from_offsets(&ends)) == info.ends
                            && ends.len() <= topic.partitions.len() =>
                    {
                        tracing::info!(topic = name, "adopted the existing topic as a mirror");
                        changes.push(switch::change(&marked, info.adopted().mark(link.id())));
                    }
                    // A producer has written between the first check and the mark. The topic has
                    // records of its own, so the link releases it.
                    Ok(_) => changes.push(switch::change(&marked, MirrorMark::default())),
                    Err(error) => drop(prepared.note::<()>(&name, "find the log ends", Err(error))),
                }
            }
            (Decision::Supersede(info), Some((_, marked))) => {
                changes.push(switch::change(&marked, info.mark("")))
            }
            (Decision::FinishFailover, _) => {
                prepared.note(
                    &name,
                    "complete the failover",
                    switch::fail_over(&link.target, link.id(), |_| false).await,
                );
            }
            _ => {}
        }
    }

    if !changes.is_empty() {
        for (name, outcome) in link.target.alter_mirror_topics(&changes).await {
            prepared.note(&name, "change the mirror topic", outcome);
        }
    }

    if !growths.is_empty() {
        for (name, outcome) in link.target.create_partitions(&growths, /* validate_only */ false).await {
            prepared.note(&name, "add partitions", outcome);
        }
    }

    // A copy is announced in the topic of origins before it is created. Otherwise a link in the
    // other direction could take it for a local topic, and copy it back.
    let is_announced = |name: &str| facts.target.origins.get(link.id(), name).is_some();
    let announced = claims.iter().filter(|(name, _, id)| id.is_none() && !is_announced(name));
    let announced: Vec<(String, Origin)> =
        announced.map(|(name, origin, _)| (name.clone(), (*origin).clone())).collect();

    if store_origins(link, announced, &mut prepared).await {
        let created = create(link, creations, &mut prepared).await;
        for (name, origin, id) in claims {
            let Some(id) = id.or(created.get(&name).copied()) else { continue };
            let copy_id = if id == Uuid::ZERO { Uuid::from_random(|| link.env().random_u64()) } else { id };
            origins.push((
                name,
                Origin { topic_id: id.to_string(), copy_id: copy_id.to_string(), ..origin.clone() },
            ));
        }
        store_origins(link, origins, &mut prepared).await;
    }

    prepared.note_all(
        "adopt the truncated topic",
        failback::adopt(link, &Vec::from_iter(&truncated)).boxed().await,
    );
    if is_known {
        recopy(session, &diverged, &mut prepared).boxed().await;
    }
    prepared
}

pub(super) async fn log_offsets<E: Env>(
    client: &client::Client<E>,
    topic: &Topic,
    spec: OffsetSpec,
) -> Result<Vec<i64>, ClientError> {
    let partitions: Vec<TopicPartition> =
        topic.partitions.iter().map(|partition| TopicPartition::new(&topic.name, partition.index)).collect();
    offsets(client, &partitions, spec).await.into_values().collect()
}

async fn store_origins<E: Env>(
    link: &Link<E>,
    origins: Vec<(String, Origin)>,
    prepared: &mut Prepared,
) -> bool {
    let Some((_, first)) = origins.first() else { return true };
    let record = |(name, origin): &(String, Origin)| {
        (name.clone().into_bytes(), serde_json::to_vec(origin).unwrap_or_default())
    };
    let records: Vec<_> = origins.iter().map(record).collect();
    let stored = append(&link.target, &first_partition(&origins_topic(link.id())), &records).await;
    prepared.note(&first.source_topic, "write to the topic of origins", stored).is_some()
}

/// Creates copies, and returns their ids.
async fn create<E: Env>(
    link: &Link<E>,
    mut creations: Vec<(&Topic, String, Option<MirrorMark>)>,
    prepared: &mut Prepared,
) -> BTreeMap<String, Uuid> {
    let mut ids = BTreeMap::new();
    let mut rest = &mut creations[..];
    while !rest.is_empty() {
        let mut partitions = 0;
        let fits = rest.iter().take(CREATIONS_MAX.0).take_while(|(topic, ..)| {
            partitions += topic.partitions.len();
            partitions <= CREATIONS_MAX.1
        });
        let (chunk, later) = rest.split_at_mut(fits.count().max(1));
        rest = later;

        let names: Vec<String> = chunk.iter().map(|(topic, ..)| topic.name.clone()).collect();
        let defaults = Defaults::describe(&link.target, &chunk[0].1).await;
        let mut configs = configs::initial(link, &names, &defaults.configs).await;
        let mut topics = Vec::new();
        let mut sources = BTreeMap::new();
        for (topic, name, mark) in chunk {
            let mut configs = match configs.remove(&topic.name) {
                Some(Ok(configs)) => configs,
                other => {
                    prepared.problems.extend(other.and_then(Result::err));
                    continue;
                }
            };

            if let Some(MirrorMark { link, info }) = mark.take() {
                configs.extend([
                    (wire::MIRROR_LINK_CONFIG.to_owned(), link),
                    (wire::MIRROR_INFO_CONFIG.to_owned(), info),
                ]);
            }

            sources.insert(name.clone(), topic.name.as_str());
            topics.push(CreateTopic {
                name: name.clone(),
                partition_count: Some(topic.partitions.len() as i32),
                replication_factor: defaults.replication_factor(replicas(topic)),
                assignments: Vec::new(),
                configs,
            });
        }

        for (name, created) in create_within_policies(link, topics, &sources, &defaults).boxed().await {
            let source = sources.get(&name).copied().unwrap_or(&name);
            if let Some(created) = prepared.note(source, "create the topic", created) {
                tracing::info!(topic = name, source, "created a copy");
                ids.insert(name, created.id);
            }
        }
    }
    ids
}

/// Creates topics with their initial configs. A policy of the target may require a config that
/// would only follow later, so a topic that it rejects is tried again with all its configs.
/// `sources` has the name of each topic on the source.
async fn create_within_policies<E: Env>(
    link: &Link<E>,
    mut topics: Vec<CreateTopic>,
    sources: &BTreeMap<String, &str>,
    defaults: &Defaults,
) -> BTreeMap<String, Result<client::CreatedTopic, ClientError>> {
    let mut outcomes =
        BTreeMap::from_iter(link.target.create_topics(&topics, /* validate_only */ false).await);

    let error_code = |topic: &CreateTopic| outcomes.get(&topic.name)?.as_ref().err()?.code();
    topics.retain(|topic| error_code(topic) == Some(ErrorCode::PolicyViolation));
    if topics.is_empty() {
        return outcomes;
    }

    let names: Vec<String> = topics.iter().map(|topic| sources[&topic.name].to_owned()).collect();
    let mut complete = configs::complete(link, &names).await;
    let mut retries = Vec::new();
    for (mut topic, source) in topics.into_iter().zip(&names) {
        let mut missing = complete.remove(source).unwrap_or_default();
        missing.retain(|key, _| defaults.configs.contains_key(key) && !topic.configs.contains_key(key));
        if !missing.is_empty() {
            topic.configs.extend(missing);
            retries.push(topic);
        }
    }

    if !retries.is_empty() {
        outcomes.extend(link.target.create_topics(&retries, /* validate_only */ false).await);
    }
    outcomes
}

/// A topic's replication factor. This takes the smallest partition's, because a reassignment adds
/// replicas for a while.
pub(super) fn replicas(topic: &Topic) -> usize {
    topic.partitions.iter().map(|partition| partition.replicas.len()).min().unwrap_or(1)
}
