//! Decides whether a topic that the target already has may become a copy: only if the link would have created the same.

use api::kafka_mirror_link::Naming;
use api::mirror_worker::{Problem, Reason};
use client::{OffsetSpec, Topic};
use env::Env;
use model::TopicPartition;

use super::decide::Facts;
use super::prepare::log_offsets;
use crate::link::Session;
use crate::partition::Progress;
use crate::problem::{Side, for_topic};
use crate::{configs, mm2};

impl Facts<'_> {
    /// The problem of a topic whose name is taken on the target. `difference` completes the message
    /// after "and".
    pub(super) fn exists(&self, topic: &str, difference: &str) -> Problem {
        let other = match self.mm2.map(|names| &names.settings) {
            None => "",
            Some(settings) if settings.naming == Naming::Identity => "use mirrorMaker2.naming: Prefixed, ",
            Some(_) => "use another mirrorMaker2.sourceAlias, ",
        };
        let take_over = match self.mm2 {
            Some(names) if names.take_over().is_none() => {
                "; if it is MirrorMaker 2's copy, set mirrorMaker2.takeOver"
            }
            _ => "",
        };

        let message = format!(
            "topic {} exists on the target, is not a copy of the source's, and {difference}; exclude it from the link, \
             {other}or delete it on the target if you do not need it{take_over}",
            self.target_name(topic)
        );
        for_topic(Reason::TopicExists, topic, message)
    }
}

/// The problem of a former source topic to which partitions were added since the switch.
pub(super) fn has_more_partitions(topic: &Topic, existing: &Topic) -> Problem {
    let name = &topic.name;
    let own = existing.partitions.len();
    let source = topic.partitions.len();
    let message = format!(
        "topic {name} has {own} partitions on the target and {source} on the source, so a switch would move keys to \
         other partitions; add partitions on the source, exclude the topic, or delete it on the target for a new copy"
    );
    for_topic(Reason::TopicExists, name, message)
}

/// Checks an existing topic, and gives it the configs that it must have before its first record.
pub(super) async fn take<E: Env>(
    session: &Session<'_, E>,
    facts: &Facts<'_>,
    topic: &Topic,
    existing: &Topic,
) -> Result<(), Problem> {
    let link = session.link;
    let name = &topic.name;
    let of_this = |problem| Problem { topic: Some(name.clone()), ..problem };
    let failed = |error| of_this(Side::Target.failed("list offsets", &error));
    if !link.keeps_offsets() {
        let partitions =
            || topic.partitions.iter().map(|partition| TopicPartition::new(name, partition.index));
        let peer = mm2::taken_over(session).await?;
        let is_peers = peer.is_some_and(|peer| {
            partitions().any(|topic_partition| peer.partitions.contains_key(&topic_partition))
        });

        // Stored progress shows that the topic is this link's copy, even if the topic of origins
        // was lost.
        let is_own = session.store.get::<Progress>(&Progress::key(&existing.id.to_string(), 0)).is_some();
        if is_peers
            || is_own
            || facts.is_heartbeats(name) && link.mm2.as_ref().is_some_and(|names| names.settings.heartbeats)
        {
            return Ok(());
        }
    }

    let ends = log_offsets(&link.target, existing, OffsetSpec::Latest).await.map_err(failed)?;
    let starts = if link.keeps_offsets() {
        vec![0; ends.len()]
    } else {
        log_offsets(&link.target, existing, OffsetSpec::Earliest).await.map_err(failed)?
    };
    if starts != ends {
        return Err(facts.exists(name, "has had records of its own"));
    }

    if existing.partitions.len() > topic.partitions.len() {
        let own = existing.partitions.len();
        let source = topic.partitions.len();
        return Err(facts.exists(name, &format!("has {own} partitions where the source has {source}")));
    }

    match configs::adopt(link, name, &existing.name).await.map_err(of_this)? {
        None => Ok(()),
        Some(conflict) => {
            Err(facts
                .exists(name, &format!("has {conflict} (remove that config, or add it to configs.exclude)")))
        }
    }
}
