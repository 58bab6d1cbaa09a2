//! Promotes mirror topics: makes the source read-only, waits until the copy is complete, copies the groups' offsets once
//! more, and makes the copy writable. Every step is read from the clusters, so any worker can continue it.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{ClientError, MirrorChange, OffsetSpec};
use env::Env;
use futures::FutureExt;
use futures::future::join_all;
use model::{ErrorCode, TopicPartition};

use crate::groups;
use crate::lag::{held_back, offsets};
use crate::link::{Link, Route, Routes, Session};
use crate::mark::{Ends, FENCE_SUFFIX, Info, Stage};
use crate::problem::{Side, is_denied, is_unsupported, of_link};
use crate::switch::{change, final_ends, wait_until_writable};
use crate::topics::ClusterSnapshot;

/// Takes the topics that are to be promoted as far as they can go now, and returns what holds them up.
pub(crate) async fn advance<E: Env>(
    session: &Session<'_, E>,
    source: &ClusterSnapshot,
    target: &ClusterSnapshot,
    routes: &Routes,
) -> Vec<Problem> {
    let link = session.link;
    let promoted: Vec<&Arc<Route>> =
        routes.values().filter(|route| route.state == LinkState::Promoted).collect();
    let mut steps = Vec::new();
    for route in &promoted {
        steps.push(drained(link, source, route).boxed());
    }
    let (mut problems, mut complete) = (Vec::new(), BTreeMap::new());
    let mut releases: Vec<MirrorChange> = Vec::new();
    for (route, outcome) in promoted.into_iter().zip(join_all(steps).await) {
        let marked = target.metadata.topics.get(&route.target).map(|copy| target.marked(copy));
        match (outcome, marked.and_then(|marked| Some((Info::parse(&marked.mark.info)?, marked)))) {
            (Ok(Some(ends)), Some((info, marked))) => {
                complete.insert(route.source.clone(), Arc::clone(route));
                releases.push(change(
                    &marked,
                    Info { stage: Stage::Promoted, ends: Some(ends), ..info }.mark(""),
                ));
            }
            (Err(problem), _) => problems.push(Problem { topic: Some(route.source.clone()), ..problem }),
            _ => {}
        }
    }
    if releases.is_empty() {
        return problems;
    }
    let synced = groups::sync(session, &complete, &mut Vec::new()).await;
    if !synced.problems.is_empty() {
        problems.extend(synced.problems);
        return problems;
    }
    let mut names = Vec::new();
    for (name, outcome) in link.target.alter_mirror_topics(&releases).await {
        match outcome {
            Ok(()) => {
                tracing::info!(topic = name, "promoted; the topic is writable");
                names.push(name);
            }
            Err(error) if error.code() == Some(ErrorCode::InvalidUpdateVersion) => {}
            Err(error) => problems.push(Problem {
                topic: Some(name),
                ..Side::Target.failed("make the topic writable", &error)
            }),
        }
    }
    wait_until_writable(&link.target, link.id(), &names).await;
    problems
}

/// Makes the source topic read-only, and returns the link of its mark; `None` if the user has stopped the writers.
async fn fence<E: Env>(
    link: &Link<E>,
    source: &ClusterSnapshot,
    route: &Route,
) -> Result<Option<String>, Problem> {
    let marked = source.metadata.topics.get(&route.source).map(|topic| source.marked(topic));
    let obstacle = match marked.filter(|_| source.marks.is_some()) {
        None => "it is not an Ottla cluster with mirror links".to_owned(),
        Some(marked) if marked.mark.link.ends_with(FENCE_SUFFIX) => return Ok(Some(marked.mark.link)),
        Some(marked) if !marked.mark.link.is_empty() => {
            format!("link {} still writes to it", marked.mark.link)
        }
        Some(_) if link.config.source.fence == Some(false) => "the link has no Fence access there".to_owned(),
        Some(marked) => {
            let fence = format!("{}{FENCE_SUFFIX}", link.id());
            let generation = Info::parse(&marked.mark.info).map_or(0, |info| info.generation);
            let info =
                Info { link: link.id().to_owned(), stage: Stage::Fenced, generation, ..Info::default() };
            let outcome = link.source.alter_mirror_topics(&[change(&marked, info.mark(&fence))]).await.pop();
            match outcome.map_or(Ok(()), |(_, outcome)| outcome) {
                Ok(()) => {
                    tracing::info!(topic = route.source, "made the source topic read-only");
                    return Ok(Some(fence));
                }
                Err(error) if is_denied(&error) => "the link lacks the right to alter the topic".to_owned(),
                Err(error) if is_unsupported(&error) => {
                    "one of its nodes has an image without mirror links".to_owned()
                }
                Err(error) => return Err(Side::Source.failed("make the topic read-only", &error)),
            }
        }
    };
    if link.config.settings.are_writers_stopped(&route.source) {
        return Ok(None);
    }
    let place = match link.config.settings.state {
        LinkState::Promoted => "beside the link's state",
        _ => "in its entry of topics.overrides",
    };
    let message = format!(
        "topic {} cannot be made read-only on the source, because {obstacle}; stop its producers, then set writersStopped: true {place}",
        route.source
    );
    Err(of_link(Reason::WritersNotStopped, message))
}

/// The log ends of a topic once the source takes no more writes and the copy has everything.
async fn drained<E: Env>(
    link: &Link<E>,
    source: &ClusterSnapshot,
    route: &Route,
) -> Result<Option<Ends>, Problem> {
    let failed = |error: ClientError| Side::Source.failed("find the final offsets", &error);
    let partitions: Vec<TopicPartition> = route.source_partitions().collect();
    let ends: Vec<i64> = match fence(link, source, route).await? {
        Some(fence) => final_ends(&link.source, &fence, &route.source).await.map_err(failed)?,
        None if source
            .metadata
            .topics
            .get(&route.source)
            .is_some_and(|topic| topic.partitions.len() > partitions.len()) =>
        {
            return Ok(None);
        }
        None => offsets(&link.source, &partitions, OffsetSpec::Latest)
            .await
            .into_values()
            .collect::<Result<_, _>>()
            .map_err(failed)?,
    };
    let copied = match final_ends(&link.target, link.id(), &route.target).await {
        Err(error) if error.code() == Some(ErrorCode::ProducerFenced) => return Ok(None),
        copied => copied.map_err(|error| Side::Target.failed("find the log ends", &error))?,
    };
    if copied.len() >= ends.len() && Ends::of(&copied) == Ends::of(&ends) {
        return Ok(Some(Ends::of(&ends)));
    }
    let positions = partitions.into_iter().zip(copied.into_iter().zip(ends));
    let behind = positions.filter(|(_, (copied, end))| copied < end).collect();
    held_back(&link.source, &behind).await.into_iter().next().map_or(Ok(None), Err)
}
