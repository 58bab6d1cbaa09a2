//! Decides which configs a copy gets. It makes no requests.

use std::collections::BTreeMap;

use client::{AlterConfig, AlterConfigOp, ConfigEntry};
use env::Env;
use model::retention::{CleanupPolicy, is_shortened};

use crate::link::Link;

/// Keys that depend on the cluster, or that would make the target reject old records or replace
/// their timestamps.
const NEVER_COPIED: [&str; 10] = [
    "follower.replication.throttled.replicas",
    "leader.replication.throttled.replicas",
    "message.downconversion.enable",
    "message.format.version",
    "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms",
    "message.timestamp.difference.max.ms",
    "message.timestamp.type",
    "min.insync.replicas",
    "unclean.leader.election.enable",
];
const NEVER_COPIED_PREFIXES: [&str; 6] =
    ["confluent.", "local.retention.", "ottla.", "redpanda.", "remote.", "retention.local."];
/// Keys that decide which records a copy keeps or accepts. They follow the source's broker defaults too.
const INHERITED: [&str; 6] = [
    "cleanup.policy",
    "delete.retention.ms",
    "max.message.bytes",
    "min.compaction.lag.ms",
    "retention.bytes",
    "retention.ms",
];
/// Keys that decide how a promoted topic behaves, and that are not copied or do not follow the source's broker defaults.
pub(super) const COMPARED: [&str; 10] = [
    "compression.type",
    "local.retention.bytes",
    "local.retention.ms",
    "max.compaction.lag.ms",
    "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms",
    "message.timestamp.type",
    "min.insync.replicas",
    "remote.storage.enable",
    "unclean.leader.election.enable",
];

/// The keys that the link has set on a copy, each with whether it came from the source's broker defaults.
pub(super) type Applied = BTreeMap<String, bool>;

fn is_copied<E: Env>(link: &Link<E>, entry: &ConfigEntry) -> bool {
    let key = entry.name.as_str();
    let is_local =
        NEVER_COPIED.contains(&key) || NEVER_COPIED_PREFIXES.iter().any(|prefix| key.starts_with(prefix));
    !is_local && !entry.is_sensitive && !link.filters.excludes_config(key)
}

/// The values that a copy is to have as its own.
pub(super) fn desired<E: Env>(link: &Link<E>, source: &[ConfigEntry]) -> BTreeMap<String, String> {
    let own = source.iter().filter(|entry| entry.source.is_own() && is_copied(link, entry));
    let mut desired: BTreeMap<String, String> =
        own.filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?))).collect();
    desired
        .extend(link.config.settings.configs.set.iter().map(|(key, value)| (key.clone(), value.to_string())));
    desired
}

/// The values of the [`INHERITED`] keys that a copy is to have, and whether each is only a default of the source.
pub(super) fn essential<E: Env>(link: &Link<E>, source: &[ConfigEntry]) -> BTreeMap<String, (String, bool)> {
    let defaults = source.iter().filter(|entry| is_copied(link, entry));
    let defaults = defaults.filter_map(|entry| Some((entry.name.clone(), (entry.value.clone()?, true))));
    let all = defaults.chain(desired(link, source).into_iter().map(|(key, value)| (key, (value, false))));
    all.filter(|(key, _)| INHERITED.contains(&key.as_str())).collect()
}

/// The changes for one copy, the keys that the link has set after them, and the keys that the target does not know.
pub(super) fn plan<E: Env>(
    link: &Link<E>,
    source: &[ConfigEntry],
    target: &[ConfigEntry],
    applied: Option<&Applied>,
) -> (Vec<AlterConfig>, Applied, Vec<String>) {
    let desired = desired(link, source);
    let unknown =
        desired.keys().filter(|key| target.iter().all(|entry| entry.name != **key)).cloned().collect();
    let mut changes = Vec::new();
    let mut set = Applied::new();
    for current in target {
        let key = &current.name;
        let is_own = current.source.is_own();
        let upstream = source.iter().find(|entry| entry.name == *key);
        let inherited = upstream.filter(|entry| INHERITED.contains(&key.as_str()) && is_copied(link, entry));
        let (value, is_inherited) = match (
            desired.get(key),
            inherited.and_then(|entry| entry.value.as_ref()),
            applied.and_then(|applied| applied.get(key)),
        ) {
            (Some(value), ..) => (value, false),
            (None, Some(value), Some(true)) if is_own => (value, true),
            // Nothing is stored for this copy yet, and it has the source's value, so the link has
            // set that value when it created the copy.
            (None, Some(value), None)
                if is_own && applied.is_none() && current.value.as_ref() == Some(value) =>
            {
                (value, true)
            }
            (None, Some(value), _) if !is_own && current.value.as_ref() != Some(value) => (value, true),
            // The source no longer sets a key that the link has set, so the copy's value is
            // removed. A key that was excluded since keeps its value.
            (None, _, Some(_)) if is_own && !link.filters.excludes_config(key) => {
                changes.push(AlterConfig { name: key.clone(), op: AlterConfigOp::Delete, value: None });
                continue;
            }
            _ => continue,
        };
        set.insert(key.clone(), is_inherited);

        if !is_own || current.value.as_ref() != Some(value) {
            changes.push(AlterConfig {
                name: key.clone(),
                op: AlterConfigOp::Set,
                value: Some(value.clone()),
            });
        }
    }
    (changes, set, unknown)
}

pub(super) fn value<'a>(entries: &'a [ConfigEntry], key: &str) -> Option<&'a str> {
    entries.iter().find(|entry| entry.name == key)?.value.as_deref()
}

/// Whether a change can make the target delete records that it keeps now.
pub(super) fn deletes_more(change: &AlterConfig, current: &[ConfigEntry]) -> bool {
    let new = change.value.as_deref();
    let old = value(current, &change.name);
    let number = |text: Option<&str>| text?.parse::<i64>().ok();

    // The default that a removal brings back is unknown, so it counts as deleting more.
    match change.name.as_str() {
        "retention.ms" | "retention.bytes" => {
            number(old).is_some_and(|old| number(new).is_none_or(|new| is_shortened(old, new)))
        }
        "cleanup.policy" => new.is_none_or(|new| {
            let added = CleanupPolicy::parse(new).added_to(CleanupPolicy::parse(old.unwrap_or_default()));
            added.delete || added.compact
        }),
        _ => false,
    }
}
