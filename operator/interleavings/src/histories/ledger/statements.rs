//! What people have stated that allows a topic to lose records.
//!
//! A value in a manifest or in an admin request is a statement. A manifest's *silence* about a key states the cluster's
//! default, but not while the key is *guarded*: its value came from Git, a restore or a link, and since then the team has
//! not accepted a [`Reset`] of it. So a config that is reset behind everyone's back excuses no loss.

use std::collections::{BTreeMap, BTreeSet};

use super::{Ledger, Millis, Place, SECOND, TopicView};
use crate::histories::finding::Circumstance;
use crate::histories::site::{Site, TopicAt};

/// How long a broker may still act on a config that has been replaced.
const EFFECT_LAG_MAX: Millis = 15 * SECOND;

/// The topic configs that decide which records are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    Retention,
    CleanupPolicy,
    Tiering,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Setting {
    /// Whatever is stated for the cluster.
    Default,
    Value(String),
}

/// How a commit has asked for the cluster's defaults in place of a topic's own configs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reset {
    /// The topic's manifest had the keys, and no longer has them.
    RemovedKeys,
    /// The manifest has `adopt: true`, which accepts whatever the topic has had.
    Adoption,
}

/// A loss that was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Waiver {
    /// The topic is deleted.
    Deletion,
    /// Tiering is turned off, with the records that are only in the bucket.
    Untiering,
    /// The records below an offset are deleted.
    RecordsBefore { partition: usize, offset: i64 },
}

/// A `KafkaTopic` in Kubernetes.
pub struct TopicManifest {
    pub topic: TopicAt,
    pub configs: BTreeMap<Key, String>,
    pub is_terminating: bool,
}

/// The statements about one topic name in one cluster, each with the last time at which it was in force.
#[derive(Default)]
pub(super) struct Statements {
    settings: BTreeMap<(Key, Setting), Millis>,
    waivers: BTreeMap<Waiver, Millis>,
    /// The guarded keys, each with its last value in Git if it comes from there.
    guarded: BTreeMap<Key, Option<String>>,
    /// Whether an adoption has accepted other configs since a restore or a switch was requested.
    is_adopted: bool,
}

/// What was allowed at any time of a period.
#[derive(Clone, Debug, Default)]
pub(super) struct Allowance {
    /// The shortest retention; `None` if no record may expire.
    pub retention: Option<Millis>,
    pub compacts: bool,
    pub waivers: BTreeSet<Waiver>,
}

impl Key {
    pub const ALL: [Self; 3] = [Self::Retention, Self::CleanupPolicy, Self::Tiering];

    pub fn name(self) -> &'static str {
        match self {
            Self::Retention => "retention.ms",
            Self::CleanupPolicy => "cleanup.policy",
            Self::Tiering => "remote.storage.enable",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|key| key.name() == name)
    }
}

impl Statements {
    fn state(&mut self, now: Millis, key: Key, setting: Setting) {
        self.settings.insert((key, setting), now);
    }

    fn in_force(&self, key: Key, since: Millis) -> impl Iterator<Item = &Setting> {
        let recent = self.settings.iter().filter(move |(_, until)| **until + EFFECT_LAG_MAX >= since);
        recent.filter(move |((stated, _), _)| *stated == key).map(|((_, setting), _)| setting)
    }

    /// A new topic has nothing to guard, and the deletion of its predecessor does not apply to it.
    pub fn forget_predecessor(&mut self, is_deletion_pending: bool) {
        self.guarded.clear();
        self.waivers.retain(|waiver, _| *waiver == Waiver::Deletion && is_deletion_pending);
    }

    /// Guards the configs that a restore or a link has given to a topic.
    pub fn guard_inherited(&mut self, keys: impl Iterator<Item = Key>) {
        if self.is_adopted {
            return;
        }
        for key in keys {
            self.guarded.insert(key, None);
            // The manifest was silent before the topic had this config.
            self.settings.remove(&(key, Setting::Default));
        }
    }

    pub fn forget_adoption(&mut self) {
        self.is_adopted = false;
    }
}

impl Ledger {
    /// An administrator sets or removes a topic's config.
    pub fn state_config(&mut self, now: Millis, topic: &TopicAt, key: Key, setting: Setting) {
        let statements = self.statements_of(topic);
        statements.state(now, key, setting);
        // The manual says that the operator reverts such a change.
        statements.guarded.remove(&key);
    }

    /// A manifest or an administrator sets a cluster's default.
    pub fn state_default(&mut self, now: Millis, site: Site, key: Key, value: String) {
        self.defaults.entry(site).or_default().state(now, key, Setting::Value(value));
    }

    /// A commit asks for a reset of a topic's configs, and its plan says that records are, or may be, deleted.
    pub fn accept_reset(&mut self, now: Millis, topic: &TopicAt, reset: Reset) {
        let statements = self.statements_of(topic);
        if reset == Reset::Adoption {
            statements.guarded.clear();
            statements.is_adopted = true;
        } else {
            // What a restore or a link has set was never in Git, so no commit has removed it.
            statements.guarded.retain(|_, value_in_git| value_in_git.is_none());
        }

        for key in Key::ALL {
            if !statements.guarded.contains_key(&key) {
                statements.state(now, key, Setting::Default);
            }
        }
    }

    /// An administrator or a field in Git requests this loss.
    pub fn waive(&mut self, now: Millis, topic: &TopicAt, waiver: Waiver) {
        self.statements_of(topic).waivers.insert(waiver, now);
    }

    /// Renews the statements that an applied manifest makes.
    pub fn read_manifest(&mut self, now: Millis, manifest: &TopicManifest) {
        let statements = self.statements_of(&manifest.topic);
        for key in Key::ALL {
            if let Some(value) = manifest.configs.get(&key) {
                statements.guarded.insert(key, Some(value.clone()));
            }
            // A plan calls the removal of a key safe if the default deletes no more than Git's last value did.
            match statements.guarded.get(&key).cloned() {
                Some(Some(value)) => statements.state(now, key, Setting::Value(value)),
                Some(None) => {}
                None => statements.state(now, key, Setting::Default),
            }
        }

        // The operator may need long for a requested deletion, as when the cluster is down.
        if let Some(until) = statements.waivers.get_mut(&Waiver::Deletion)
            && manifest.is_terminating
        {
            *until = now;
        }
        if manifest.configs.get(&Key::Tiering).is_some_and(|value| value == "false") {
            statements.waivers.insert(Waiver::Untiering, now);
        }
    }

    /// Accepts the configs of a view that were stated since the previous one, and keeps the accepted ones in force.
    pub(super) fn accept_configs(&mut self, now: Millis, log: super::LogId, view: &TopicView) {
        let log = &mut self.logs[log];
        let statements = self.statements.entry(log.topic.clone()).or_default();

        for key in Key::ALL {
            let seen = view.setting(key);
            // A link changes the configs of its copies, after those of the source.
            let is_stated = log.is_copy || statements.in_force(key, log.viewed_at).any(|it| *it == seen);
            let accepted = log.accepted.entry(key).or_insert_with(|| seen.clone());
            statements.state(now, key, accepted.clone());

            if is_stated {
                accepted.clone_from(&seen);
                statements.state(now, key, seen);
            } else if *accepted != seen {
                log.circumstances.insert(Circumstance::ConfigReset);
            }
        }

        let site = log.topic.site;
        for (key, value) in &view.default_configs {
            self.state_default(now, site, *key, value.clone());
        }
    }

    /// A link copies its source's configs until the switch, so the copy may have got a value since it was last seen.
    pub(super) fn copy_stated_values(
        &mut self,
        now: Millis,
        source: &TopicAt,
        copy: &TopicAt,
        since: Millis,
    ) {
        for key in Key::ALL {
            let stated = self.statements_of(source).in_force(key, since);
            let values = Vec::from_iter(stated.filter(|setting| **setting != Setting::Default).cloned());
            for value in values {
                self.statements_of(copy).state(now, key, value);
            }
        }
    }

    /// What the statements have allowed for a topic at any time from `since` on.
    pub(super) fn allowance(&self, topic: &TopicAt, since: Millis) -> Allowance {
        let Some(statements) = self.statements.get(topic) else { return Allowance::default() };
        let values = |key| {
            let mut settings = Vec::from_iter(statements.in_force(key, since));
            if settings.contains(&&Setting::Default) {
                settings.extend(
                    self.defaults.get(&topic.site).into_iter().flat_map(|it| it.in_force(key, since)),
                );
            }
            settings.into_iter().filter_map(|setting| match setting {
                Setting::Value(value) => Some(value.as_str()),
                Setting::Default => None,
            })
        };

        let deletes = values(Key::CleanupPolicy).any(|policy| policy.contains("delete"));
        let limits = values(Key::Retention).filter_map(|value| value.parse().ok()).filter(|ms| *ms >= 0);
        let waivers = statements.waivers.iter().filter(|(_, until)| **until + EFFECT_LAG_MAX >= since);
        let was_tiered = statements.settings.contains_key(&(Key::Tiering, Setting::Value("true".to_owned())));
        Allowance {
            retention: if deletes { limits.min() } else { None },
            compacts: values(Key::CleanupPolicy).any(|policy| policy.contains("compact")),
            waivers: waivers
                .map(|(waiver, _)| *waiver)
                .filter(|it| was_tiered || *it != Waiver::Untiering)
                .collect(),
        }
    }

    /// Whether an administrator has ever asked to delete the record at this place of the present topic.
    pub(super) fn was_deletion_requested(&self, topic: &TopicAt, place: Place) -> bool {
        let mut waivers = self.statements.get(topic).into_iter().flat_map(|it| it.waivers.keys());
        waivers.any(|waiver| {
            matches!(*waiver, Waiver::RecordsBefore { partition, offset }
                if partition == place.partition && place.offset < offset)
        })
    }

    /// When a waiver was last in force.
    pub(super) fn waived_at(&self, topic: &TopicAt, waiver: Waiver) -> Option<Millis> {
        self.statements.get(topic)?.waivers.get(&waiver).copied()
    }

    pub(super) fn statements_of(&mut self, topic: &TopicAt) -> &mut Statements {
        self.statements.entry(topic.clone()).or_default()
    }
}
