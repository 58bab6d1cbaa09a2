//! Copies the configs of topics. The link sets the source's values, and removes only keys that it has set itself.

mod rules;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{
    AlterConfig, AlterConfigOp, Client, ClientError, ConfigEntry, ConfigResource, OffsetSpec, RetryClass,
};
use env::Env;
use futures::FutureExt;

use crate::copier;
use crate::findings::Finding;
use crate::lag::offsets;
use crate::link::{Link, Session};
use crate::partition::Progress;
use crate::problem::{Side, for_link, for_topic, some_of};
use crate::route::Route;
use rules::{Applied, COMPARED, deletes_more, desired, essential, plan, value};

const INTERVAL: Duration = Duration::from_secs(3);
const TOPICS_PER_REQUEST: usize = 100;
const DESCRIBE: &str = "describe the topic's configs";
const ALTER: &str = "change the topic's configs";

async fn describe<E: Env>(
    client: &Client<E>,
    names: &[String],
) -> Vec<Result<Vec<ConfigEntry>, ClientError>> {
    let resources: Vec<ConfigResource> = names.iter().map(ConfigResource::topic).collect();
    client
        .describe_configs(&resources, None, /* with_documentation */ false)
        .await
        .into_iter()
        .map(|(_, entries)| entries)
        .collect()
}

/// The configs to create copies with, on a target with these defaults. The other keys follow, because the target may not
/// know all of them.
pub(crate) async fn initial<E: Env>(
    link: &Link<E>,
    topics: &[String],
    defaults: &BTreeMap<String, Option<String>>,
) -> BTreeMap<String, Result<BTreeMap<String, String>, Problem>> {
    let is_needed = |(key, (value, is_default)): &(String, (String, bool))| {
        !is_default || defaults.get(key).and_then(Option::as_ref) != Some(value)
    };
    let mut initial = BTreeMap::new();
    for (topic, entries) in topics.iter().zip(describe(&link.source, topics).await) {
        let failed = |error| Problem { topic: Some(topic.clone()), ..Side::Source.failed(DESCRIBE, &error) };
        let needed = |entries: Vec<_>| {
            essential(link, &entries)
                .into_iter()
                .filter(is_needed)
                .map(|(key, (value, _))| (key, value))
                .collect()
        };
        initial.insert(topic.clone(), entries.map(needed).map_err(failed));
    }
    initial
}

/// All configs that the copies of these topics are to have as their own. Topics that cannot be described are left out.
pub(crate) async fn complete<E: Env>(
    link: &Link<E>,
    topics: &[String],
) -> BTreeMap<String, BTreeMap<String, String>> {
    let described = topics.iter().zip(describe(&link.source, topics).await);
    described.filter_map(|(topic, entries)| Some((topic.clone(), desired(link, &entries.ok()?)))).collect()
}

/// Gives an empty topic of the target the configs that a new copy of `source` gets. If the topic
/// sets one of them to another value, nothing is changed and that conflict is returned.
pub(crate) async fn adopt<E: Env>(
    link: &Link<E>,
    source: &str,
    target: &str,
) -> Result<Option<String>, Problem> {
    let one = async |client, side: Side, name: &str| {
        describe(client, &[name.to_owned()])
            .await
            .pop()
            .unwrap_or(Ok(Vec::new()))
            .map_err(|error| side.failed(DESCRIBE, &error))
    };

    let essential = essential(link, &one(&link.source, Side::Source, source).await?);
    let mut changes = Vec::new();
    for entry in one(&link.target, Side::Target, target).await? {
        match essential.get(&entry.name).filter(|(value, _)| entry.value.as_ref() != Some(value)) {
            Some((value, _))
                if entry.source.is_own() && !link.config.settings.configs.set.contains_key(&entry.name) =>
            {
                return Ok(Some(format!(
                    "{}={} where the source has {value}",
                    entry.name,
                    entry.value.unwrap_or_default()
                )));
            }
            Some((value, _)) => changes.push(AlterConfig {
                name: entry.name,
                op: AlterConfigOp::Set,
                value: Some(value.clone()),
            }),
            None => {}
        }
    }

    if !changes.is_empty() {
        alter(&link.target, target, &changes).await.map_err(|error| Side::Target.failed(ALTER, &error))?;
    }
    Ok(None)
}

/// The results of one round.
#[derive(Default)]
struct Synced {
    /// The failed requests, each with whether the cause is a missing permission.
    failures: Vec<(Problem, bool)>,
    warnings: Vec<Problem>,
    /// For each of the [`COMPARED`] keys, the topics whose copies have another value.
    differences: BTreeMap<&'static str, Vec<String>>,
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let mut changes = session.routes.subscribe();
    loop {
        changes.mark_unchanged();
        let Synced { failures, mut warnings, differences } =
            sync_all(session, &*session.routes().await).await;
        for (key, topics) in differences {
            let message = format!(
                "config {key} is not copied, and differs for topics {}; set it on the copies or in configs.set before a \
                 switch, or add it to configs.exclude",
                some_of(topics)
            );
            warnings.push(for_link(Reason::ConfigNotCopied, message));
        }

        // Only denials are reported here. The discovery of topics reports an outage.
        let denied = failures.into_iter().filter_map(|(problem, is_denied)| is_denied.then_some(problem));
        link.monitor.set("configs", denied.collect(), warnings);
        env::timeout(link.env(), INTERVAL, changes.changed()).await;
    }
}

/// Copies the configs of these topics now, and returns what has failed.
pub(crate) async fn sync_once<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
) -> Vec<Problem> {
    sync_all(session, routes).await.failures.into_iter().map(|(problem, _)| problem).collect()
}

async fn sync_all<E: Env>(session: &Session<'_, E>, routes: &BTreeMap<String, Arc<Route>>) -> Synced {
    let mut synced = Synced::default();
    for chunk in Vec::from_iter(routes.values()).chunks(TOPICS_PER_REQUEST) {
        sync(session, chunk, &mut synced).await;
    }
    synced
}

/// Whether a copy has records that the source lacks, from before the link adopted it or from before
/// a problem; `None` if that is not known yet. A shorter retention must not be copied to such a
/// topic, because it would delete the only copy of those records.
async fn has_own_records<E: Env>(session: &Session<'_, E>, route: &Arc<Route>) -> Option<bool> {
    if session.findings(&route.copy_id).all().iter().any(Finding::is_problem) {
        return Some(true);
    }

    let partitions = Vec::from_iter(route.source_partitions());
    let due = Vec::from_iter(partitions.iter().map(|partition| (partition.clone(), Arc::clone(route))));
    // A restored source shows its old configs before the copier has noticed the restore and raised
    // a finding, so compare the logs now.
    copier::agrees(session, &due).await.into_iter().all(|agrees| agrees).then_some(())?;

    let mut has_history = false;
    if session.link.keeps_offsets() {
        for (partition, start) in offsets(&session.link.target, &partitions, OffsetSpec::Earliest).await {
            has_history |=
                start.ok()? < Progress::stored(&session.store, route, partition.partition.0)?.history_end;
        }
    }
    Some(has_history)
}

async fn alter<E: Env>(client: &Client<E>, topic: &str, changes: &[AlterConfig]) -> Result<(), ClientError> {
    let changes = BTreeMap::from([(ConfigResource::topic(topic), changes.to_vec())]);
    client
        .incremental_alter_configs(&changes, /* validate_only */ false)
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| outcome)
}

async fn sync<E: Env>(session: &Session<'_, E>, routes: &[&Arc<Route>], synced: &mut Synced) {
    let link = session.link;
    let Synced { failures, warnings, differences } = synced;
    let sources: Vec<String> = routes.iter().map(|route| route.source.clone()).collect();
    let targets: Vec<String> = routes.iter().map(|route| route.target.clone()).collect();
    let (sources, targets) =
        futures::join!(describe(&link.source, &sources), describe(&link.target, &targets));

    for ((route, source), target) in routes.iter().zip(sources).zip(targets) {
        let mut failed = |side: Side, action: &str, error: ClientError| {
            failures.push((
                Problem { topic: Some(route.source.clone()), ..side.failed(action, &error) },
                error.is_denied(),
            ));
        };

        let source = source.map_err(|error| failed(Side::Source, DESCRIBE, error));
        let (Ok(source), Ok(target)) =
            (source, target.map_err(|error| failed(Side::Target, DESCRIBE, error)))
        else {
            continue;
        };

        let key = format!("configs/{}", route.copy_id);
        let stored: Option<Applied> = session.store.get(&key);
        let (mut changes, mut set, unknown) = plan(link, &source, &target, stored.as_ref());
        let applied = stored.clone().unwrap_or_default();
        for key in COMPARED.into_iter().filter(|key| {
            link.keeps_offsets() && !set.contains_key(*key) && !link.filters.excludes_config(key)
        }) {
            if let Some((source, copy)) =
                value(&source, key).zip(value(&target, key)).filter(|(source, copy)| source != copy)
            {
                differences
                    .entry(key)
                    .or_default()
                    .push(format!("{} ({source} on the source, {copy} on the target)", route.source));
            }
        }

        if route.state == LinkState::Paused {
            continue;
        }

        let mut warn = |key: &str, why: String| {
            let message = format!(
                "config {key} of topic {} was not copied: {why}; add it to configs.exclude",
                route.source
            );
            warnings.push(for_topic(Reason::ConfigNotCopied, &route.source, message));
        };
        unknown.iter().for_each(|key| warn(key, "the target does not know it".to_owned()));

        let is_harmful = |change: &AlterConfig| {
            deletes_more(change, &target) && !link.config.settings.configs.set.contains_key(&change.name)
        };
        if changes.iter().any(is_harmful) {
            let history = has_own_records(session, route).boxed().await;
            for change in changes.extract_if(.., |change| history != Some(false) && is_harmful(change)) {
                set.remove(&change.name);
                set.extend(applied.get_key_value(&change.name).map(|(key, was)| (key.clone(), *was)));
                if history.is_some() {
                    warn(
                        &change.name,
                        "it would delete records that only the target has, unless you set it there"
                            .to_owned(),
                    );
                }
            }
        }

        if !changes.is_empty() && alter(&link.target, &route.target, &changes).await.is_err() {
            // The changes are retried one by one, so that one rejected value does not hold back the
            // others.
            for change in &changes {
                let Err(error) = alter(&link.target, &route.target, std::slice::from_ref(change)).await
                else {
                    continue;
                };
                set.extend(applied.get_key_value(&change.name).map(|(key, was)| (key.clone(), *was)));
                if error.retry_class() == RetryClass::Never && error.code().is_some() && !error.is_denied() {
                    if !error.is_timeout() {
                        warn(&change.name, error.to_string())
                    } else {
                        failed(Side::Target, ALTER, error)
                    }
                } else {
                    failed(Side::Target, ALTER, error)
                }
            }
        }

        if stored.as_ref() != Some(&set)
            && let Err(error) = session.store.put(&[session.store.record(key, &set)]).await
        {
            failed(Side::Target, "write to the state topic", error);
        }
    }
}
