//! Restores the missing topics that have `spec.restore`, before the other topics are created.
//!
//! As on Kubernetes, a restore continues at the next start, an edit cancels an unfinished one, and the restored configs
//! stay until the manifest names them. The data directory lists those, until [`crate::topics`] has recorded them in Kafka.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin::topic_restore;
use client::{Client, RemoteProblem, TopicRestoreState};
use env::{Env, machine::Machine};
use plan::Health;
use plan::kinds::topics::restore::{describe, fault_verdict, is_requested_by, requester};
use serde::{Deserialize, Serialize};

use super::{NOTE_INTERVAL, POLL_INTERVAL};
use crate::UpError;
use crate::data_dir::DataDir;
use crate::resources::{Resources, Topic};

/// The owner of the requests.
const OWNER: &str = "ottla-up";
/// The pause before a request is repeated. Each reads all recovery points.
const REQUEST_BACKOFF: Duration = Duration::from_secs(1);

/// By topic name.
pub(crate) type InheritedConfigs = BTreeMap<String, InheritedConfig>;

/// The config keys of a restored topic that keep their values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct InheritedConfig {
    topic_id: String,
    pub(crate) keys: BTreeSet<String>,
}

/// Cancels the unfinished restores that the manifest no longer has, and records the finished ones.
pub(crate) async fn settle(
    client: &Client<Machine>,
    resources: &Resources,
    data_dir: &mut DataDir,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let topics = &resources.topics;
    let has_bucket = resources.cluster.spec.remote_storage.is_some();
    if !has_bucket && data_dir.state.inherited_configs.is_empty() {
        return Ok(());
    }

    let known = topic_restore::recovery(client).await?.topic_restores;
    for outdated in known.iter().filter(|state| is_outdated(state, topics)) {
        let client = topics
            .get(&outdated.topic)
            .map_or_else(|| client.clone(), |topic| client.on_behalf_of(&topic.attribution));
        client.cancel_topic_restore(&outdated.topic).await?;
        note(format!(
            "topic {}: cancelled its unfinished restore, because the file has changed",
            outdated.topic
        ));
    }
    record(client, topics, &known, data_dir).await
}

/// Returns once each topic with `spec.restore` exists. That may take any time, but a problem may last only for `limit`.
pub(crate) async fn run(
    client: &Client<Machine>,
    resources: &Resources,
    data_dir: &mut DataDir,
    limit: Duration,
    note: impl Fn(String),
) -> Result<(), UpError> {
    let topics = &resources.topics;
    let existing = client.all_topics().await?;
    let mut known = topic_restore::recovery(client).await?.topic_restores;

    for (name, topic) in topics {
        let Some(spec) = &topic.restore else { continue };
        if !existing.topics.contains_key(name) {
            let state = restore(client, name, topic, spec, limit, &note).await?;
            note(format!("topic {name} {}", describe(&topic_restore::observed(&state).status)));
            known.push(state);
        } else if !known.iter().any(|state| is_own_restore(state, name)) {
            note(format!("topic {name}: spec.restore has no effect, because the topic already exists"));
        }
    }
    record(client, topics, &known, data_dir).await
}

fn is_own_restore(state: &TopicRestoreState, name: &str) -> bool {
    state.topic == name && is_requested_by(&state.requester, OWNER)
}

/// Whether an earlier start has left an unfinished restore that the manifest no longer has.
fn is_outdated(state: &TopicRestoreState, topics: &BTreeMap<String, Topic>) -> bool {
    let desired = topics.get(&state.topic).and_then(|topic| topic.restore.as_deref());
    !state.is_complete()
        && is_requested_by(&state.requester, OWNER)
        && desired.is_none_or(|desired| requester(OWNER, desired) != state.requester)
}

/// Begins or continues one restore, and waits for its end.
async fn restore(
    client: &Client<Machine>,
    name: &str,
    topic: &Topic,
    spec: &api::TopicRestore,
    limit: Duration,
    note: impl Fn(String),
) -> Result<TopicRestoreState, UpError> {
    let client = &client.on_behalf_of(&topic.attribution);
    let env = client.env();
    let request = topic_restore::request(OWNER, name, &topic.desired, spec)
        .map_err(|violation| topic.place.error_at(&violation.path, violation.message))?;
    let failure = |problem: &RemoteProblem| {
        UpError::from(
            topic.place.error_at("spec.restore", format!("{}: {}", problem.reason, problem.message)),
        )
    };

    let mut deadline = env.now() + limit;
    let topic_id = loop {
        match client.restore_topic(&request).await? {
            Ok(topic_id) => break topic_id,
            Err(refusal) if is_final(&refusal) || env.now() >= deadline => return Err(failure(&refusal)),
            Err(_) => env.sleep(REQUEST_BACKOFF).await,
        }
    };

    let mut next_note = env.now() + NOTE_INTERVAL;
    loop {
        env.sleep(POLL_INTERVAL).await;
        let restores = topic_restore::recovery(client).await?.topic_restores;
        let Some(state) = restores.into_iter().find(|state| state.topic_id == topic_id) else {
            if env.now() >= deadline {
                return Err(UpError::Timeout(format!("no broker reports the restore of topic {name}")));
            }
            continue;
        };
        if state.is_complete() {
            return Ok(state);
        }

        match state.fault() {
            None => deadline = env.now() + limit,
            Some(fault) if env.now() >= deadline => return Err(failure(fault)),
            Some(_) => {}
        }
        if env.now() >= next_note {
            let fault = state.fault().map(|fault| format!("; {}: {}", fault.reason, fault.message));
            note(format!("topic {name}: restoring, {state}{}", fault.unwrap_or_default()));
            next_note = env.now() + NOTE_INTERVAL;
        }
    }
}

/// The members of a group from before the last stop remain until their sessions expire.
fn is_final(refusal: &RemoteProblem) -> bool {
    refusal.reason != "GroupNotEmpty"
        && fault_verdict(&refusal.reason, &refusal.message).health == Health::Stalled
}

/// Records the topics that a manifest has restored as its own, and which configs each topic still inherits. `known` also has the
/// restores that a command has requested.
async fn record(
    client: &Client<Machine>,
    topics: &BTreeMap<String, Topic>,
    known: &[TopicRestoreState],
    data_dir: &mut DataDir,
) -> Result<(), UpError> {
    let mut owned = data_dir.state.topics.clone();
    let mut records = data_dir.state.topic_records.clone();
    let mut inherited = data_dir.state.inherited_configs.clone();

    let metadata = client.all_topics().await?;
    let id_of = |name: &str| metadata.topics.get(name).map(|topic| topic.id.to_string());
    inherited.retain(|name, config| id_of(name).as_ref() == Some(&config.topic_id));

    for (name, existing) in crate::topics::observe(client, topics).await? {
        let topic_id = existing.live.id;
        let topic = &topics[&name];

        // The topic may also have come back with its whole cluster, into a new data directory.
        let is_of_cluster =
            data_dir.state.restore.is_some() && topic.restore.is_some() && !owned.contains(&name);
        let is_own = is_of_cluster || known.iter().any(|state| is_own_restore(state, &name));
        if is_own {
            owned.insert(name.clone());
            if records.get(&name).is_some_and(|record| record.topic_id.as_ref() != Some(&topic_id)) {
                records.remove(&name);
            }
        }
        if is_own || known.iter().any(|state| state.topic_id.to_string() == topic_id) {
            let keys = existing.live.topic.configs.into_keys().collect();
            inherited.entry(name.clone()).or_insert(InheritedConfig { topic_id, keys });
        }

        let Some(config) = inherited.get_mut(&name) else { continue };
        config.keys.retain(|key| !topic.desired.configs.contains_key(key));
    }

    data_dir.record_inherited_configs(inherited)?;
    data_dir.record_topics((owned, records))
}
