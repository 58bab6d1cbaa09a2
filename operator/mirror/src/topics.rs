//! Discovers the topics of a link, and publishes the routes of those whose copies are ready.

mod approval;
mod decide;
mod existing;
mod left_out;
mod origins;
mod prepare;
mod provenance;
mod recopy;
mod stored;

use std::collections::BTreeMap;
use std::sync::Arc;

use api::kafka_mirror_link::{LinkState, StartFrom};
use api::mirror_worker::{Problem, Reason, TopicReport, TopicState, origins_topic};
use client::{Client, ClientError, Topic};
use env::Env;
use serde::de::IgnoredAny;

use crate::beginning::{self, Beginning};
use crate::findings::{keep_advice, recovery_advice};
use crate::link::Session;
use crate::mark::Stage;
use crate::partition::Progress;
use crate::problem::{Side, for_link, for_topic, is_unsupported, some_of};
use crate::route::{Route, Routes};
use crate::scope::Scope;
pub(crate) use decide::ClusterSnapshot;
use decide::{Decision, Facts};
use provenance::Holds;
use stored::Copy;

/// What a worker knows of the topics of both clusters.
#[derive(Default)]
pub(crate) struct Discovery {
    pub(crate) source: ClusterSnapshot,
    pub(crate) target: ClusterSnapshot,
    holds: Holds,
}

/// The results of one round of discovery.
pub(crate) struct Round {
    pub(crate) routes: Routes,
    /// The selected topics, by their names on the source.
    pub(crate) states: BTreeMap<String, TopicState>,
    /// Whether the next round should follow soon.
    pub(crate) is_busy: bool,
}

/// Reads a cluster's topics, and then its marks and origins. A copy has its mark or record from its
/// creation on, so this order finds one for every copy. In the other order, a copy created in
/// between would be taken for a local topic, and could be copied back to its own source.
async fn observe<E: Env>(
    client: &Client<E>,
    cluster: &mut ClusterSnapshot,
) -> Result<(), (&'static str, ClientError)> {
    cluster.metadata = client.all_topics().await.map_err(|error| ("list the topics", error))?;
    cluster.id = cluster.metadata.cluster_id.clone().unwrap_or_default();
    cluster.marks = match client.describe_mirror_topics().await {
        Ok(marks) => Some(marks.into_iter().map(|marked| (marked.name.clone(), marked)).collect()),
        Err(error) if is_unsupported(&error) && cluster.marks.is_none() => None,
        Err(error) => return Err(("list the mirror topics", error)),
    };
    cluster
        .origins
        .update(client, &cluster.metadata)
        .await
        .map_err(|error| ("read the topics of origins", error))
}

/// Reads the topics of both clusters, publishes the routes, and on rank 0 prepares the copies.
pub(crate) async fn discover<E: Env>(
    session: &Session<'_, E>,
    discovery: &mut Discovery,
) -> Result<Round, Problem> {
    let link = session.link;
    let Discovery { source, target, holds } = discovery;
    let has_source =
        observe(&link.source, source).await.map_err(|(action, error)| Side::Source.failed(action, &error));
    let has_target =
        observe(&link.target, target).await.map_err(|(action, error)| Side::Target.failed(action, &error));
    has_target.map_err(|problem| has_source.clone().err().unwrap_or(problem))?;
    let has_state =
        session.store.catch_up().await.map_err(|error| Side::Target.failed("read the state topic", &error));
    let facts =
        Facts { config: &link.config, filters: &link.filters, mm2: link.mm2.as_ref(), source, target };
    let copies = facts.copies();
    // Stored findings are reported before an unreachable source ends the round, because they matter
    // most when the source is lost.
    if session.leads() {
        stored::report(session, &copies);
    }
    has_source.and(has_state)?;
    if link.keeps_offsets() && target.marks.is_none() {
        let error = link.target.describe_mirror_topics().await.err();
        let unknown =
            || ClientError::NotAvailable("the brokers do not all support mirror topics yet".to_owned());
        return Err(Side::Target.failed("list the mirror topics", &error.unwrap_or_else(unknown)));
    }
    if source.id == target.id {
        let message = format!(
            "source and target are the same cluster ({}); correct the address of one of them",
            source.id
        );
        return Err(for_link(Reason::SameCluster, message));
    }
    let is_selected =
        |topic: &&Topic| !topic.is_internal && !topic.partitions.is_empty() && facts.selects(&topic.name);
    let selected: Vec<&Topic> =
        source.metadata.topics.values().map(Arc::as_ref).filter(is_selected).collect();
    let not_stored = |error| Side::Target.failed("write to the state topic", &error);
    if session.leads() {
        let skips = link.config.settings.topics.start_from == StartFrom::Latest && copies.is_empty();
        beginning::initialize(session, if skips { &selected } else { &[] }).await.map_err(not_stored)?;
    }
    holds.retain(&source.metadata);
    let stages: Vec<Stage> = copies.iter().map(|copy| copy.stage).collect();
    let scope = Scope::read(session, &stages);
    let mut decisions = Vec::<(&Topic, Decision)>::new();
    let mut unconfirmed = Vec::new();
    for topic in selected {
        let mut provenance = holds.assess(&facts, topic, link.env().now());
        unconfirmed.extend(provenance.warning.take().or_else(|| ignored_rival(&facts, topic)));
        let latest = match link.config.settings.topics.start_from {
            StartFrom::Latest => Beginning::partitions(&session.store, topic),
            StartFrom::Earliest => 0,
        };
        let copy = target.metadata.topics.get(&topic.name);
        let was_copied = copy.is_some_and(|copy| session.store.has_prefix(&Progress::prefix(copy.id)));
        decisions.push(match facts.decide(topic, provenance, latest, was_copied) {
            Decision::CreateMirror(_) | Decision::Adopt { .. }
                if !scope.has(&link.config.settings, &topic.name) =>
            {
                (topic, Decision::AfterPromotion)
            }
            Decision::Copy(route) => (topic, with_all_partitions(session, route, topic)),
            decision => (topic, decision),
        });
    }

    let mut routes = BTreeMap::new();
    let mut topics = BTreeMap::new();
    let mut problems = Vec::new();
    for (topic, decision) in &decisions {
        let state = match decision {
            Decision::Ignore | Decision::AfterPromotion => continue,
            Decision::Copy(route) => {
                routes.insert(topic.name.clone(), Arc::new(route.clone()));
                match route.state {
                    LinkState::Promoted => TopicState::Promoting,
                    _ if (route.partition_count as usize) < topic.partitions.len() => TopicState::Pending,
                    LinkState::Paused => TopicState::Paused,
                    _ => TopicState::Mirroring,
                }
            }
            Decision::Report(state) => *state,
            Decision::Refuse(problem) => {
                problems.push(problem.clone());
                TopicState::Failed
            }
            _ => TopicState::Pending,
        };
        topics.insert(
            topic.name.clone(),
            TopicReport { target: facts.target_name(&topic.name), state, ..Default::default() },
        );
    }
    let mut warnings = Vec::from_iter(topics.is_empty().then(|| no_topics(&decisions)));
    warnings.extend(route_warnings(&facts, &routes));
    warnings.extend(unconfirmed.into_iter().chain(facts.left_out(&decisions)));
    warnings.extend(switched_against_spec(&facts, &topics));
    let deleted = without_source(&facts, &copies, &mut topics);
    let routes = Arc::new(routes);
    session.routes.send_if_modified(|current| current.replace(Arc::clone(&routes)).as_ref() != Some(&routes));
    *session.returning.lock() = facts.returning();

    let mut is_busy =
        topics.values().any(|topic| matches!(topic.state, TopicState::Pending | TopicState::Promoting));
    let mut recopy = None;
    if session.leads() {
        let by_source: BTreeMap<&str, &Copy> =
            copies.iter().map(|copy| (copy.source.as_str(), copy)).collect();
        let decided = decisions.iter().map(|(topic, decision)| (topic.name.as_str(), decision));
        for (name, decision) in decided.chain(deleted.iter().map(|(name, decision)| (*name, decision))) {
            by_source.get(name).into_iter().for_each(|copy| stored::note_source(session, copy, decision));
        }

        let begun = routes
            .values()
            .filter_map(|route| Beginning::used(&session.store, &route.source, route.source_id));
        session.store.put(&begun.collect::<Vec<_>>()).await.map_err(not_stored)?;
        stored::report(session, &copies);

        let prepared = prepare::prepare(session, &facts, &decisions, &by_source).await;
        for topic in prepared.problems.iter().filter_map(|problem| problem.topic.as_ref()) {
            topics.entry(topic.clone()).and_modify(|topic| topic.state = TopicState::Failed);
        }

        is_busy = prepared.has_changed
            || topics.values().any(|topic| topic.state == TopicState::Promoting)
            || (is_busy && prepared.problems.is_empty());
        recopy = prepared.recopy;
        problems.extend(prepared.problems);
        warnings.extend(prepared.warnings);
    }
    link.monitor.set("topics", problems, if session.leads() { warnings } else { Vec::new() });
    let states = topics.iter().map(|(name, topic)| (name.clone(), topic.state)).collect();
    let mut state = link.monitor.lock();
    state.base.source_cluster_id = Some(source.id.clone());
    state.base.target_cluster_id = Some(target.id.clone());
    if routes.is_empty() && !is_busy {
        state.awaited.retain(|activity| *activity != "acls");
    }
    state.base.topics = topics;
    state.base.recopy = recopy;
    state.is_discovered = true;
    Ok(Round { routes, states, is_busy })
}

/// Rejects a source topic that lacks a partition which the link has copied from, as after a
/// restore.
fn with_all_partitions<E: Env>(session: &Session<'_, E>, route: Route, topic: &Topic) -> Decision {
    let count = topic.partitions.len() as i32;
    if session.store.get::<IgnoredAny>(&Progress::key(&route.copy_id, count)).is_none() {
        return Decision::Copy(route);
    }
    let message = format!(
        "topic {} has lost its partition {count} on the source, so it was restored or recreated; {}",
        topic.name,
        recovery_advice(session.link.config.settings.mode)
    );
    Decision::Refuse(for_topic(Reason::SourceChanged, &topic.name, message))
}

/// Adds the link's copies whose source topics are gone to `topics`, and rejects each that is not
/// switched.
fn without_source<'a>(
    facts: &Facts<'_>,
    copies: &'a [Copy],
    topics: &mut BTreeMap<String, TopicReport>,
) -> Vec<(&'a str, Decision)> {
    let mut refused = Vec::new();
    for Copy { source, target, stage, source_cluster_id, .. } in copies {
        let state = match stage {
            _ if topics.contains_key(source) => continue,
            Stage::Promoted => TopicState::Promoted,
            Stage::FailedOver => TopicState::FailedOver,
            _ if !facts.source.metadata.topics.contains_key(source) => {
                let keep = keep_advice(facts.config.settings.mode);
                let message = if *source_cluster_id == facts.source.id {
                    format!(
                        "topic {source} was deleted on the source, or the link may not describe it; delete its copy \
                         {target}, or {keep}"
                    )
                } else {
                    format!(
                        "the copy of topic {source} was made from cluster {source_cluster_id}, but the source is cluster \
                         {}; correct the source's address, or {keep}",
                        facts.source.id
                    )
                };
                refused.push((
                    source.as_str(),
                    Decision::Refuse(for_topic(Reason::SourceChanged, source, message)),
                ));
                TopicState::Failed
            }
            _ => continue,
        };
        topics.insert(source.clone(), TopicReport { target: target.clone(), state, ..Default::default() });
    }
    refused
}

/// The warning about topics that are writable on the target, although the link's settings request
/// to copy or to promote them.
fn switched_against_spec(facts: &Facts<'_>, topics: &BTreeMap<String, TopicReport>) -> Option<Problem> {
    let names = topics.iter().filter(|(name, topic)| match facts.config.settings.state_of(name) {
        LinkState::Mirroring => matches!(topic.state, TopicState::Promoted | TopicState::FailedOver),
        LinkState::Promoted => topic.state == TopicState::FailedOver,
        LinkState::Paused | LinkState::FailedOver => false,
    });
    let names = Vec::from_iter(names.map(|(name, _)| name));
    let message = format!(
        "topics are already writable on the target, so they are neither copied nor made read-only on the source: {}; \
         give them their state in topics.overrides, or delete them on the target for a new copy",
        some_of(&names)
    );
    (!names.is_empty()).then(|| for_link(Reason::TopicsSwitched, message))
}

/// The warning about another link's record for a copy that belongs to this link.
fn ignored_rival(facts: &Facts<'_>, topic: &Topic) -> Option<Problem> {
    let copy = facts.target.metadata.topics.get(&facts.target_name(&topic.name))?;
    let (other, _) = facts.rival(copy).filter(|(_, counts)| !counts)?;
    let message = format!(
        "the record for topic {} in {} on the target is ignored, because the topic is this link's copy; check who \
         writes to that topic",
        copy.name,
        origins_topic(&other)
    );
    Some(for_topic(Reason::UnconfirmedOrigin, &topic.name, message))
}

/// The warning of a link that has nothing to copy. Its filters select the topics in `skipped`.
fn no_topics(skipped: &[(&Topic, Decision)]) -> Problem {
    let message = match skipped {
        [] => "no topic of the source matches topics.include; check the expressions, and that the link may describe the topics".to_owned(),
        _ => format!(
            "the only selected topics are copies from the target, or had no copy when the link was switched: {}; \
             remove the link if it has ended, or check topics.include",
            some_of(skipped.iter().map(|(topic, _)| &topic.name))
        ),
    };
    for_link(Reason::NoTopics, message)
}

fn route_warnings(facts: &Facts<'_>, routes: &BTreeMap<String, Arc<Route>>) -> Vec<Problem> {
    let mut warnings = Vec::new();
    let replicas = |cluster: &ClusterSnapshot, name: &String| {
        cluster.metadata.topics.get(name).map_or(0, |topic| prepare::replicas(topic))
    };
    let counts = routes.values().map(|route| {
        (&route.target, replicas(facts.target, &route.target), replicas(facts.source, &route.source))
    });
    let fewer: Vec<String> = counts
        .filter(|(_, own, source)| own < source)
        .map(|(name, own, source)| format!("{name} ({own} of {source})"))
        .collect();

    if !fewer.is_empty() {
        let message = format!(
            "copies have fewer replicas than their sources: {}; add brokers or replicas on the target",
            some_of(fewer)
        );
        warnings.push(for_link(Reason::FewerReplicas, message));
    }
    warnings
}
