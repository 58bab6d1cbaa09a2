//! The ACLs of a link's users: what the workers use for this spec, within the namespace's grant.

use std::collections::BTreeSet;

use api::AclOperation::{Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write};
use api::AclResourceType::{Cluster, Group, Topic, TransactionalId};
use api::kafka_mirror_link::{LinkState, MirrorMode, Naming, OffsetSyncs, Side};
use api::mirror_worker::{
    HEARTBEATS_TOPIC, OFFSETS_TOPIC, ORIGINS_PREFIX, SCHEMAS_TOPIC, STATE_PREFIX, TopicState, origins_topic,
    state_topic, transactional_id_prefix,
};
use api::{
    AclOperation, AclPatternType, AclResource, AclResourceType, AclRule, AclRuleType, MirrorAccess,
    MirrorNamespace,
};
use security::acl::WILDCARD;

use super::scope::{Names, within};
use super::status::{count, is_switched};
use super::{ManagedLink, Stored};

/// The most topics that get an ACL each; more get one for the link's filters. A user has at most 1,000 rules.
const SINGLE_TOPICS_MAX: usize = 400;

#[derive(Default)]
struct Rules(Vec<AclRule>);

impl Rules {
    fn push(
        &mut self,
        kind: AclResourceType,
        name: Option<String>,
        pattern_type: AclPatternType,
        operations: &[AclOperation],
    ) {
        let resource = AclResource { kind, name, pattern_type };
        self.0.push(AclRule {
            kind: AclRuleType::Allow,
            resource,
            host: None,
            operations: operations.to_vec(),
        });
    }

    fn allow(
        &mut self,
        kind: AclResourceType,
        names: impl IntoIterator<Item = Names>,
        operations: &[AclOperation],
    ) {
        for names in names {
            let (name, pattern_type) = match names {
                Names::Prefix(prefix) if prefix.is_empty() => (WILDCARD.to_owned(), AclPatternType::Literal),
                Names::Prefix(prefix) => (prefix, AclPatternType::Prefix),
                Names::Literal(name) => (name, AclPatternType::Literal),
            };
            self.push(kind, Some(name), pattern_type, operations);
        }
    }
}

impl ManagedLink {
    /// The ACLs of the workers on one side. Read and Write imply Describe.
    pub(super) fn rights(
        &self,
        side: Side,
        grant: Option<&MirrorNamespace>,
        stored: Option<&Stored>,
    ) -> Vec<AclRule> {
        let settings = &self.spec.settings;
        let prefixes = grant.map(|grant| grant.prefixes.as_slice());
        let topics = within(self.copied_topics(side), prefixes);
        let groups = within(settings.groups.include.iter().map(|regex| Names::from_regex(regex)), prefixes);
        let single = |names: Vec<&String>| -> BTreeSet<Names> {
            match names.len() {
                ..=SINGLE_TOPICS_MAX => within(names.into_iter().cloned().map(Names::Literal), prefixes),
                _ => topics.clone(),
            }
        };

        let mut rules = Rules::default();
        match side {
            Side::Source => {
                rules.allow(Topic, topics.clone(), &[Read, DescribeConfigs]);
                rules.allow(Group, groups, &[Describe, DescribeConfigs]);
                if grant.is_none() && settings.mode == MirrorMode::OffsetPreserving {
                    // To warn if the filters leave it out.
                    rules.allow(Topic, [Names::Literal(SCHEMAS_TOPIC.to_owned())], &[Describe]);
                }

                if grant.is_none_or(|grant| grant.access.contains(&MirrorAccess::Fence)) {
                    let is_due = |topic: &&String| {
                        settings.state_of(topic) == LinkState::Promoted
                            && !stored.and_then(|stored| stored.get(*topic)).is_some_and(is_switched)
                    };
                    let overrides = settings.topics.overrides.iter().map(|topic| &topic.name);

                    // The fence of a promotion that has begun must be lifted after a revert.
                    let begun =
                        stored.into_iter().flatten().filter(|(_, state)| **state == TopicState::Promoting);
                    let begun = begun.map(|(topic, _)| topic);
                    let may_have_begun = stored.is_none() && count(&self.status, TopicState::Promoting) > 0;
                    let fenced = if settings.state == LinkState::Promoted || may_have_begun {
                        within(topics.iter().cloned().chain(single(begun.collect())), prefixes)
                    } else {
                        single(
                            overrides
                                .filter(is_due)
                                .chain(begun)
                                .collect::<BTreeSet<_>>()
                                .into_iter()
                                .collect(),
                        )
                    };
                    if !fenced.is_empty() {
                        // To see which groups can have offsets in an open transaction.
                        rules.allow(Topic, [Names::Literal(OFFSETS_TOPIC.to_owned())], &[Describe]);
                    }
                    rules.allow(Topic, fenced, &[Alter]);
                }
            }
            Side::Target => {
                rules.allow(
                    Topic,
                    topics.clone(),
                    &[Create, Read, Write, DescribeConfigs, AlterConfigs, Alter],
                );
                rules.allow(Group, groups, &[Read, Delete, AlterConfigs]);

                let origins = (settings.mode == MirrorMode::MirrorMaker2).then(|| origins_topic(&self.id()));
                let own = [state_topic(&self.id())].into_iter().chain(origins);
                rules.allow(Topic, own.map(Names::Literal), &[Create, Read, Write]);
                rules.allow(Group, [Names::Literal(state_topic(&self.id()))], &[Read]);

                let ids = settings.is_transactional().then(|| transactional_id_prefix(&self.id()));
                rules.allow(TransactionalId, ids.map(Names::Prefix), &[Write]);
                let recopy = self
                    .status
                    .recopy
                    .as_ref()
                    .filter(|recopy| self.request.as_ref() == Some(&recopy.approval));

                rules.allow(
                    Topic,
                    single(recopy.iter().flat_map(|recopy| recopy.topics.keys()).collect()),
                    &[Delete],
                );

                // Every group must be lowered to the truncation offsets, also one that the link does not copy.
                let truncates = recopy.is_some_and(|recopy| !recopy.ranges.is_empty())
                    // Under `ottla up`, a link has no status.
                    || self.status.state.is_none() && self.request.as_ref().is_some_and(|it| it.starts_with("lose-"));
                rules.allow(
                    Group,
                    within(truncates.then(|| Names::Prefix(String::new())), prefixes),
                    &[Read],
                );
            }
        }

        rules.allow(Topic, [Names::Prefix(ORIGINS_PREFIX.to_owned())], &[Read]);
        rules.allow(
            Topic,
            self.mirror_maker2_topics(side).into_iter().map(Names::Literal),
            &[Create, Read, Write],
        );
        self.allow_translating_back(&mut rules, side, grant);

        if grant.is_none() {
            if settings.acls.sync && settings.mode == MirrorMode::OffsetPreserving {
                // To find the ACLs that earlier links have created. What tenants' links have stored must not count.
                rules.allow(Topic, [Names::Prefix(format!("{STATE_PREFIX}{}.", self.namespace))], &[Read]);
            }
            let syncs_acls = side == Side::Target && settings.acls.sync;
            let operations: &[_] = if syncs_acls { &[Describe, Alter] } else { &[Describe] };
            rules.push(Cluster, None, AclPatternType::Literal, operations);
        }
        rules.0
    }

    /// In mode `MirrorMaker2`, adds what the workers read of the link in the opposite direction, as far as the grant
    /// covers it. They copy without these permissions too.
    fn allow_translating_back(&self, rules: &mut Rules, side: Side, grant: Option<&MirrorNamespace>) {
        let Some(names) = self.mirror_maker2_names() else { return };
        let prefixes = grant.map(|grant| grant.prefixes.as_slice());
        let selected = self.spec.settings.topics.include.iter().map(|regex| Names::from_regex(regex));
        let syncs = |location| {
            (names.settings.offset_syncs != location)
                .then(|| Names::Literal(names.offset_syncs_topic(location)))
        };

        match side {
            Side::Source => {
                let separator = &names.settings.separator;
                let alias = format!("{}{separator}", names.target_alias);
                let copies = selected.map(|selected| selected.with_prefix(&alias));
                rules.allow(Topic, within(copies, prefixes), &[Describe]);
                let checkpoints = Names::Literal(format!("{alias}checkpoints{separator}internal"));
                let internal = [checkpoints].into_iter().chain(syncs(OffsetSyncs::Source));
                rules.allow(Topic, within(internal, prefixes), &[Read]);
            }
            Side::Target => {
                let may_read = grant.is_none_or(|grant| grant.access.contains(&MirrorAccess::Read));
                // With `naming: Identity` the originals have the names of the copies.
                let originals = selected.filter(|_| may_read && names.settings.naming == Naming::Prefixed);
                rules.allow(Topic, within(originals.chain(syncs(OffsetSyncs::Target)), prefixes), &[Read]);
            }
        }
    }

    /// Covers the topics that the filters select, by their names on one side.
    fn copied_topics(&self, side: Side) -> Vec<Names> {
        let selected = self.spec.settings.topics.include.iter().map(|regex| Names::from_regex(regex));
        let Some(names) = self.mirror_maker2_names() else { return selected.collect() };
        let alias = format!("{}{}", names.source_alias, names.settings.separator);
        let mut topics: Vec<Names> = match (side, names.settings.naming) {
            (Side::Target, Naming::Prefixed) => {
                selected.map(|selected| selected.with_prefix(&alias)).collect()
            }
            _ => selected.collect(),
        };

        // Heartbeats are copied whatever the filters say, also those that the source has from other clusters.
        topics.extend(names.settings.heartbeats.then(|| match side {
            Side::Source => Names::Literal(HEARTBEATS_TOPIC.to_owned()),
            Side::Target => Names::Prefix(alias),
        }));
        topics
    }
}
