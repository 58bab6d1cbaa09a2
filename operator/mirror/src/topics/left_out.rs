//! Reports the topics that the filters select and the link does not copy, and finds those that came
//! from the target.

use std::collections::BTreeMap;

use api::kafka_mirror_link::Naming;
use api::mirror_worker::{Problem, Reason, SCHEMAS_TOPIC};
use client::Topic;

use super::decide::{Decision, Facts};
use crate::problem::{for_link, some_of};

/// The one name that an expression stands for, if it has no operator other than dots.
fn literal(pattern: &str) -> Option<String> {
    let name = pattern.replace("\\.", ".").replace("\\-", "-");
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte)).then_some(name)
}

impl Facts<'_> {
    /// The warnings about selected topics that are not copied. A topic that only matches an
    /// expression is not reported if it is plainly another link's copy from the target, or is
    /// outside the link's prefixes. One that `topics.include` lists by name always is.
    pub(super) fn left_out(&self, decisions: &[(&Topic, Decision)]) -> Vec<Problem> {
        let mut causes: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        let decisions: BTreeMap<&str, &Decision> =
            decisions.iter().map(|(topic, it)| (topic.name.as_str(), it)).collect();
        let topics = &self.source.metadata.topics;
        for topic in topics
            .values()
            .filter(|topic| self.is_candidate(&topic.name) && self.has_target_alias(&topic.name))
        {
            if !self.is_heartbeats(&topic.name) && !self.is_recorded_as_returning(topic) {
                let cause = "their names contain the target's alias, which marks copies from the target; exclude them, or \
                             change mirrorMaker2.targetAlias or separator";
                causes.entry(cause).or_default().push(topic.name.clone());
            }
        }

        for (name, _) in decisions.iter().filter(|(_, decision)| ***decision == Decision::AfterPromotion) {
            let cause = "they were created after the link's promotion; move them with an entry in topics.overrides, or \
                         with another link";
            causes.entry(cause).or_default().push((*name).to_owned());
        }

        let named = self.config.settings.topics.include.iter().filter_map(|pattern| literal(pattern));
        for name in named.filter(|name| self.filters.includes_topic(name)) {
            let is_granted =
                self.config.source.allows(&name) && self.config.target.allows(&self.target_name(&name));
            let cause = match topics.get(&name) {
                _ if !is_granted => "they are outside the prefixes that the link may use; extend those",
                None if self
                    .target
                    .metadata
                    .topics
                    .get(&self.target_name(&name))
                    .is_some_and(|copy| self.is_own(copy)) =>
                {
                    continue;
                }
                None => {
                    "the source has no such topics, or the link may not describe them; correct the names or the rights"
                }
                Some(topic) if topic.is_internal || !self.is_candidate(&name) => {
                    "they are internal topics; remove them from topics.include"
                }
                Some(topic) if self.is_recorded_as_returning(topic) => {
                    "they are copies from the target; remove them from topics.include"
                }
                Some(_) => continue,
            };
            causes.entry(cause).or_default().push(name);
        }

        let warning = |(cause, names): (&str, Vec<String>)| {
            for_link(
                Reason::TopicLeftOut,
                format!("selected topics are not copied: {}; {cause}", some_of(names)),
            )
        };
        causes.into_iter().map(warning).chain(self.schemas_left_out()).collect()
    }

    /// The warning about a schema registry whose topic is not copied. A standby without the schemas
    /// cannot decode its records.
    fn schemas_left_out(&self) -> Option<Problem> {
        let schemas = self.source.metadata.topics.get(SCHEMAS_TOPIC).filter(|_| self.mm2.is_none())?;
        let message = format!(
            "the source has a schema registry, but its topic {SCHEMAS_TOPIC} is not copied, so consumers on the target \
             cannot decode records; add it to topics.include, or to topics.exclude if it is not needed"
        );
        (self.filters.overlooks_topic(SCHEMAS_TOPIC) && !self.is_recorded_as_returning(schemas))
            .then(|| for_link(Reason::SchemasNotCopied, message))
    }

    fn is_recorded_as_returning(&self, topic: &Topic) -> bool {
        let marked = self.source.info(topic).filter(|info| info.is_mirror()).map(|info| info.origins);
        marked.is_some_and(|origins| origins.contains(&self.target.id))
            || self.source.claims(topic).any(|(_, origin)| origin.origins.contains(&self.target.id))
    }

    /// In mode MirrorMaker2, the source's topics that are direct copies of the target's, with the names of those.
    pub(super) fn returning(&self) -> BTreeMap<String, String> {
        let Some(names) = self.mm2 else { return BTreeMap::new() };
        let prefix = format!("{}{}", names.target_alias, names.settings.separator);
        let original = |topic: &Topic| {
            let name = match names.settings.naming {
                Naming::Prefixed => topic.name.strip_prefix(&prefix)?,
                Naming::Identity => &topic.name,
            };
            let original = self.target.metadata.topics.get(name).filter(|original| !self.is_own(original))?;
            let mut records = self.source.claims(topic).map(|(_, origin)| origin).peekable();

            // MirrorMaker 2 itself leaves no record.
            let is_copy = match records.peek() {
                None => names.settings.naming == Naming::Prefixed,
                Some(_) => records.any(|it| {
                    it.origins.last() == Some(&self.target.id)
                        && it.source_topic_id == original.id.to_string()
                }),
            };
            let is_granted = self.config.source.allows(&topic.name) && self.config.target.allows(name);
            (is_copy && is_granted && !self.is_heartbeats(&topic.name))
                .then(|| (topic.name.clone(), name.to_owned()))
        };
        self.source.metadata.topics.values().filter_map(|topic| original(topic)).collect()
    }
}
