//! Discovers the topics of a link, and publishes the routes of those whose copies are ready.

mod decide;
mod origins;
mod prepare;
mod provenance;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::{LinkState, StartFrom};
use api::mirror_worker::{Problem, Reason, TopicReport, TopicState, origins_topic};
use client::{Client, ClientError, Topic};
use env::Env;

use crate::link::{Route, Session};
use crate::mark::{Info, Stage};
use crate::problem::{Side, is_unsupported, of_link, of_topic, some_of};
use crate::promotion;
pub(crate) use decide::ClusterSnapshot;
use decide::{Decision, Facts};
use provenance::Holds;

const INTERVAL: Duration = Duration::from_secs(2);
/// The interval while topics are being created or promoted.
const BUSY_INTERVAL: Duration = Duration::from_millis(200);
/// The state record that says that the link has created the copies of the topics that it first found.
const INITIALIZED: &str = "initialized";

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let (mut source, mut target) = (ClusterSnapshot::default(), ClusterSnapshot::default());
    let (mut was_failing, mut busy_rounds) = (false, 0);
    let mut holds = Holds::default();
    loop {
        let outcome = round(session, &mut source, &mut target, &mut holds).await;
        busy_rounds = if outcome == Ok(true) { busy_rounds + 1 } else { 0 };
        // One failure after a success may be a broker that restarts.
        if std::mem::replace(&mut was_failing, outcome.is_err())
            || outcome.is_ok()
            || session.routes.borrow().is_none()
        {
            session.link.monitor.set_outcome("discovery", outcome);
        }
        session.link.env().sleep(if (1..50).contains(&busy_rounds) { BUSY_INTERVAL } else { INTERVAL }).await;
    }
}

/// Reads marks and origins after the topics, so that no copy is taken for a local topic.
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

/// One round of discovery. It returns whether the next should follow soon.
async fn round<E: Env>(
    session: &Session<'_, E>,
    source: &mut ClusterSnapshot,
    target: &mut ClusterSnapshot,
    holds: &mut Holds,
) -> Result<bool, Problem> {
    let link = session.link;
    observe(&link.source, source).await.map_err(|(action, error)| Side::Source.failed(action, &error))?;
    observe(&link.target, target).await.map_err(|(action, error)| Side::Target.failed(action, &error))?;
    if link.keeps_offsets() && target.marks.is_none() {
        let error = link.target.describe_mirror_topics().await.err();
        return error.map_or(Ok(true), |error| Err(Side::Target.failed("list the mirror topics", &error)));
    }
    if source.id == target.id {
        let message = format!(
            "source and target are the same cluster ({}); correct the address of one of them",
            source.id
        );
        return Err(of_link(Reason::SameCluster, message));
    }
    let is_initialized = session.store.get::<bool>(INITIALIZED).is_some();
    let facts = Facts {
        config: &link.config,
        filters: &link.filters,
        mm2: link.mm2.as_ref(),
        source,
        target,
        starts_at_end: link.config.settings.topics.start_from == StartFrom::Latest && !is_initialized,
    };
    let selected =
        source.metadata.topics.values().filter(|topic| !topic.is_internal && facts.selects(&topic.name));
    holds.retain(&source.metadata);
    let (mut decisions, mut unconfirmed) = (Vec::<(&Topic, Decision)>::new(), Vec::new());
    for topic in selected.filter(|topic| !topic.partitions.is_empty()) {
        let mut provenance = holds.assess(&facts, topic, link.env().now());
        unconfirmed.extend(provenance.warning.take().or_else(|| ignored_rival(&facts, topic)));
        decisions.push((topic, facts.decide(topic, provenance)));
    }

    let (mut routes, mut topics, mut problems) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (topic, decision) in &decisions {
        let state = match decision {
            Decision::Ignore => continue,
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
    let mut warnings = warnings(&facts, &routes, topics.is_empty());
    warnings.extend(unconfirmed);
    for (name, problem) in without_source(&facts, &mut topics) {
        if link.config.settings.state_of(&name) == LinkState::Promoted {
            &mut problems
        } else {
            &mut warnings
        }
        .push(problem);
    }
    let routes = Arc::new(routes);
    session.routes.send_if_modified(|current| current.replace(Arc::clone(&routes)).as_ref() != Some(&routes));

    let mut is_busy =
        topics.values().any(|topic| matches!(topic.state, TopicState::Pending | TopicState::Promoting));
    let mut recopy = None;
    if session.leads() {
        let prepared = prepare::prepare(link, &facts, &decisions).await;
        if !is_initialized && prepared.problems.is_empty() {
            let stored = session.store.put(&[session.store.record(INITIALIZED.to_owned(), &true)]).await;
            stored.map_err(|error| Side::Target.failed("write to the state topic", &error))?;
        }
        for topic in prepared.problems.iter().filter_map(|problem| problem.topic.as_ref()) {
            topics.entry(topic.clone()).and_modify(|topic| topic.state = TopicState::Failed);
        }
        is_busy = prepared.has_changed || (is_busy && prepared.problems.is_empty());
        recopy = prepared.recopy;
        problems.extend(prepared.problems);
        problems.extend(promotion::advance(session, source, target, &routes).await);
    }
    link.monitor.set("topics", problems, if session.leads() { warnings } else { Vec::new() });
    let mut state = link.monitor.lock();
    (state.base.source_cluster_id, state.base.target_cluster_id) =
        (Some(source.id.clone()), Some(target.id.clone()));
    (state.base.topics, state.base.recopy, state.is_discovered) = (topics, recopy, true);
    Ok(is_busy)
}

/// Adds the link's copies whose source topics are gone to `topics`, and returns a problem for each that is not switched.
fn without_source(facts: &Facts<'_>, topics: &mut BTreeMap<String, TopicReport>) -> Vec<(String, Problem)> {
    let link = &facts.config.name;
    let marked = facts.target.marks.iter().flatten().filter_map(|(name, marked)| {
        Info::parse(&marked.mark.info).filter(|info| info.link == *link).map(|info| (name, name, info.stage))
    });
    let claimed = facts
        .target
        .origins
        .of_link(link)
        .map(|(name, origin)| (&origin.source_topic, name, Stage::Mirroring));
    let mut problems = Vec::new();
    for (source, target, stage) in marked.chain(claimed) {
        let is_reported = facts.selects(source) && facts.target.metadata.topics.contains_key(target);
        let state = match stage {
            _ if !is_reported || topics.contains_key(source) => continue,
            Stage::Promoted => TopicState::Promoted,
            Stage::FailedOver => TopicState::FailedOver,
            Stage::Adopting | Stage::Mirroring if !facts.source.metadata.topics.contains_key(source) => {
                let message = format!(
                    "topic {source} was deleted on the source, or the link may not describe it; its copy {target} stays \
                     until you delete it or fail it over"
                );
                problems.push((source.clone(), of_topic(Reason::SourceChanged, source, message)));
                TopicState::Failed
            }
            _ => continue,
        };
        topics.insert(source.clone(), TopicReport { target: target.clone(), state, ..Default::default() });
    }
    problems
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
    Some(of_topic(Reason::UnconfirmedOrigin, &topic.name, message))
}

fn warnings(facts: &Facts<'_>, routes: &BTreeMap<String, Arc<Route>>, is_empty: bool) -> Vec<Problem> {
    let mut warnings = Vec::new();
    if is_empty {
        let message = "no topic of the source matches topics.include; check the expressions, and that the link may describe the topics";
        warnings.push(of_link(Reason::NoTopics, message.to_owned()));
    }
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
        warnings.push(of_link(Reason::FewerReplicas, message));
    }
    warnings
}
