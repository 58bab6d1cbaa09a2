//! Copies the configs of topics. The link sets the source's values, and removes only keys that it has set itself.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigEntry, ConfigResource, RetryClass};
use env::Env;

use crate::link::{Link, Route, Session};
use crate::problem::{Side, is_denied, of_topic};

const INTERVAL: Duration = Duration::from_secs(3);
const TOPICS_PER_REQUEST: usize = 100;

/// Keys that depend on the cluster, or that would make the target refuse or restamp old records.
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
const INHERITED: [&str; 4] = ["cleanup.policy", "max.message.bytes", "retention.bytes", "retention.ms"];

/// The keys that the link has set on a copy, each with whether it came from the source's broker defaults.
type Applied = BTreeMap<String, bool>;

fn is_copied<E: Env>(link: &Link<E>, entry: &ConfigEntry) -> bool {
    let key = entry.name.as_str();
    let is_local =
        NEVER_COPIED.contains(&key) || NEVER_COPIED_PREFIXES.iter().any(|prefix| key.starts_with(prefix));
    !is_local && !entry.is_sensitive && !link.filters.excludes_config(key)
}

/// The values that a copy is to have as its own.
fn wanted<E: Env>(link: &Link<E>, source: &[ConfigEntry]) -> BTreeMap<String, String> {
    let own = source.iter().filter(|entry| entry.source.is_own() && is_copied(link, entry));
    let mut wanted: BTreeMap<String, String> =
        own.filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?))).collect();
    wanted
        .extend(link.config.settings.configs.set.iter().map(|(key, value)| (key.clone(), value.to_string())));
    wanted
}

async fn describe<E: Env>(
    client: &Client<E>,
    names: &[String],
) -> Vec<Result<Vec<ConfigEntry>, ClientError>> {
    let resources: Vec<ConfigResource> = names.iter().map(ConfigResource::topic).collect();
    client.describe_configs(&resources, None, false).await.into_iter().map(|(_, entries)| entries).collect()
}

/// The configs to create copies with. The other keys follow, because the target may not know all of them.
pub(crate) async fn initial<E: Env>(
    link: &Link<E>,
    topics: &[String],
) -> BTreeMap<String, Result<BTreeMap<String, String>, Problem>> {
    let mut initial = BTreeMap::new();
    for (topic, entries) in topics.iter().zip(describe(&link.source, topics).await) {
        let failed = |error| Problem {
            topic: Some(topic.clone()),
            ..Side::Source.failed("describe the topic's configs", &error)
        };
        let mut configs = entries.map(|entries| wanted(link, &entries)).map_err(failed);
        let is_essential = |key: &str| {
            INHERITED.contains(&key) || ["delete.retention.ms", "min.compaction.lag.ms"].contains(&key)
        };
        configs.iter_mut().for_each(|configs| configs.retain(|key, _| is_essential(key)));
        initial.insert(topic.clone(), configs);
    }
    initial
}

/// The changes for one copy, the keys that the link has set after them, and the keys that the target does not know.
fn plan<E: Env>(
    link: &Link<E>,
    source: &[ConfigEntry],
    target: &[ConfigEntry],
    applied: &Applied,
) -> (Vec<AlterConfig>, Applied, Vec<String>) {
    let wanted = wanted(link, source);
    let unknown =
        wanted.keys().filter(|key| target.iter().all(|entry| entry.name != **key)).cloned().collect();
    let (mut changes, mut set) = (Vec::new(), Applied::new());
    for current in target {
        let (key, is_own) = (&current.name, current.source.is_own());
        let upstream = source.iter().find(|entry| entry.name == *key);
        let inherited = upstream.filter(|entry| INHERITED.contains(&key.as_str()) && is_copied(link, entry));
        let (value, is_inherited) =
            match (wanted.get(key), inherited.and_then(|entry| entry.value.as_ref()), applied.get(key)) {
                (Some(value), ..) => (value, false),
                (None, Some(value), Some(true)) if is_own => (value, true),
                (None, Some(value), _) if !is_own && current.value.as_ref() != Some(value) => (value, true),
                // A key that was excluded later keeps its value.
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

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let mut changes = session.routes.subscribe();
    loop {
        changes.mark_unchanged();
        let routes = session.routes().await;
        let routes: Vec<&Arc<Route>> =
            routes.values().filter(|route| route.state != LinkState::Paused).collect();
        let (mut problems, mut warnings) = (Vec::new(), Vec::new());
        for chunk in routes.chunks(TOPICS_PER_REQUEST) {
            sync(session, chunk, &mut problems, &mut warnings).await;
        }
        link.monitor.set("configs", problems, warnings);
        env::timeout(link.env(), INTERVAL, changes.changed()).await;
    }
}

async fn alter<E: Env>(client: &Client<E>, topic: &str, changes: &[AlterConfig]) -> Result<(), ClientError> {
    let changes = BTreeMap::from([(ConfigResource::topic(topic), changes.to_vec())]);
    client.incremental_alter_configs(&changes, false).await.into_iter().try_for_each(|(_, outcome)| outcome)
}

async fn sync<E: Env>(
    session: &Session<'_, E>,
    routes: &[&Arc<Route>],
    problems: &mut Vec<Problem>,
    warnings: &mut Vec<Problem>,
) {
    let link = session.link;
    let sources: Vec<String> = routes.iter().map(|route| route.source.clone()).collect();
    let targets: Vec<String> = routes.iter().map(|route| route.target.clone()).collect();
    let (sources, targets) =
        futures::join!(describe(&link.source, &sources), describe(&link.target, &targets));
    for ((route, source), target) in routes.iter().zip(sources).zip(targets) {
        // An outage is reported by the discovery of topics.
        let mut failed = |side: Side, action: &str, error: ClientError| {
            problems.extend(
                is_denied(&error)
                    .then(|| Problem { topic: Some(route.source.clone()), ..side.failed(action, &error) }),
            );
        };
        let (source, target) = match (source, target) {
            (Ok(source), Ok(target)) => (source, target),
            (Err(error), _) => {
                failed(Side::Source, "describe the topic's configs", error);
                continue;
            }
            (_, Err(error)) => {
                failed(Side::Target, "describe the topic's configs", error);
                continue;
            }
        };
        let key = format!("configs/{}", route.copy_id);
        let applied: Applied = session.store.get(&key).unwrap_or_default();
        let (changes, mut set, unknown) = plan(link, &source, &target, &applied);
        let mut warn = |key: &str, why: String| {
            let message = format!(
                "config {key} of topic {} was not copied: {why}; add it to configs.exclude",
                route.source
            );
            warnings.push(of_topic(Reason::ConfigNotCopied, &route.source, message));
        };
        unknown.iter().for_each(|key| warn(key, "the target does not know it".to_owned()));
        if !changes.is_empty() && alter(&link.target, &route.target, &changes).await.is_err() {
            // One refused value must not hold back the others.
            for change in &changes {
                let Err(error) = alter(&link.target, &route.target, std::slice::from_ref(change)).await
                else {
                    continue;
                };
                set.extend(applied.get_key_value(&change.name).map(|(key, was)| (key.clone(), *was)));
                match error.retry_class() == RetryClass::Never && error.code().is_some() && !is_denied(&error)
                {
                    true if !error.is_timeout() => warn(&change.name, error.to_string()),
                    _ => failed(Side::Target, "change the topic's configs", error),
                }
            }
        }
        if set != applied
            && let Err(error) = session.store.put(&[session.store.record(key, &set)]).await
        {
            failed(Side::Target, "write to the state topic", error);
        }
    }
}
