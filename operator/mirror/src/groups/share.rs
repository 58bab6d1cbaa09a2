//! What share groups need besides the copying of offsets: their configs, and warnings where a
//! cluster rejects them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::mirror_worker::{Problem, Reason};
use client::{AlterConfig, AlterConfigOp, ClientError, ConfigResource, ListedGroup, OffsetKind, RetryClass};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::ErrorCode;

use super::{CONCURRENT_GROUPS, Fetched, Synced, failure};
use crate::link::Session;
use crate::problem::{Side, cause, for_link, is_unsupported, some_of};
use crate::route::Route;

/// The prefix of the keys that store each group's configs as they were last copied. The group id
/// follows.
const CONFIGS_PREFIX: &str = "share-configs/";

const QUEUE_PREFIX: &str = "errors.deadletterqueue.";
const QUEUE_TOPIC: &str = "errors.deadletterqueue.topic.name";

type Configs = BTreeMap<String, String>;

/// The rejections that only an administrator can end. They are reported as warnings, so that they
/// hold up nothing else.
///
/// The key is what is not copied, with the remedy. The value is the first error, with the affected
/// groups.
#[derive(Default)]
pub(super) struct LeftOut(BTreeMap<(&'static str, &'static str), (String, BTreeSet<String>)>);

impl LeftOut {
    /// Notes a failed request for start offsets. Returns `false` if the error is not one that needs
    /// an administrator.
    pub(super) fn note_offsets(&mut self, group: &str, side: Side, error: &ClientError) -> bool {
        let remedy = match side {
            Side::Source if is_unsupported(error) => "enable share.version 1 on the source",
            Side::Target if is_unsupported(error) => "enable share.version 1 on the target",
            Side::Source if error.is_denied() => "grant Describe on them and their topics on the source",
            Side::Target if error.is_denied() => "grant Read on them and on the copies on the target",
            Side::Target if error.code() == Some(ErrorCode::GroupIdNotFound) => {
                "delete the target's groups of another type that have these ids"
            }
            _ => return false,
        };
        self.note(("start offsets", remedy), group, error);
        true
    }

    fn note(&mut self, key: (&'static str, &'static str), group: &str, error: &ClientError) {
        let (_, groups) = self.0.entry(key).or_insert_with(|| (cause(error).to_string(), BTreeSet::new()));
        groups.insert(group.to_owned());
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = Problem> {
        self.0.iter().map(|((what, remedy), (error, groups))| {
            let message = format!(
                "the {what} of share groups {} are not copied, so they may skip records on the target \
                 ({error}); {remedy}, or add them to groups.exclude",
                some_of(groups)
            );
            for_link(Reason::ShareGroupsNotCopied, message)
        })
    }
}

/// The start offsets of the selected share groups that read a copied topic. A partition whose start offset is
/// unknown is skipped, and the group's other partitions are still returned.
pub(super) async fn fetch<'a, E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    groups: &'a [ListedGroup],
    synced: &mut Synced,
) -> Fetched<'a> {
    let link = session.link;
    let mut requests = Vec::new();
    let mut fetched = Fetched::new();
    for group in groups {
        if OffsetKind::for_group_kind(&group.kind) == OffsetKind::Share && link.selects_group_id(&group.id) {
            requests
                .push(async move { (group, link.source.describe_share_offsets(&group.id).await) }.boxed());
        }
    }

    for (group, described) in
        stream::iter(requests).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        let mut offsets = match described {
            Ok(offsets) => offsets,
            Err(error) => {
                fetched.push((group, Err(error)));
                continue;
            }
        };
        offsets.retain(|partition, _| routes.contains_key(&partition.topic));
        if let Some(error) = offsets.values().find_map(|it| it.as_ref().err()) {
            synced.fail(OffsetKind::Share, &group.id, Side::Source, "fetch offsets", error);
        }

        if !offsets.is_empty() {
            let starts =
                offsets.into_iter().filter_map(|(partition, it)| Some((partition, it.ok()?.start?.into())));
            fetched.push((group, Ok(starts.collect())));
        }
    }
    fetched
}

/// Copies the changes of the fetched groups' `share.*` configs and dead-letter queues. Comparing them with the last
/// copy, and not with the target, keeps links in opposite directions from undoing a change.
pub(super) async fn copy_configs<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    listed: &[ListedGroup],
    fetched: &Fetched<'_>,
    synced: &mut Synced,
) {
    if !session.leads() {
        return;
    }
    let resources: Vec<_> =
        fetched.iter().filter(|(_, it)| it.is_ok()).map(|(it, _)| ConfigResource::group(&it.id)).collect();
    let store = &session.store;
    let mut records = Vec::new();
    let mut groups_with_queue = Vec::new();
    for (resource, entries) in
        session.link.source.describe_configs(&resources, None, /* with_documentation */ false).await
    {
        let mut desired: Configs = match entries {
            Ok(entries) => entries
                .into_iter()
                .filter(|it| it.source.is_own())
                .filter(|it| it.name.starts_with("share.") || it.name.starts_with(QUEUE_PREFIX))
                .filter_map(|it| Some((it.name, it.value?)))
                .collect(),
            Err(error) => {
                fail(synced, &resource.name, Side::Source, &error);
                continue;
            }
        };
        let key = format!("{CONFIGS_PREFIX}{}", resource.name);
        let before: Configs = store.get(&key).unwrap_or_default();
        if let Some(topic) = uncopied_queue(&desired, &before, routes) {
            require_own_queue(session, &resource, topic, synced).await;
            desired.retain(|name, _| !name.starts_with(QUEUE_PREFIX));
        }

        if desired.get(QUEUE_TOPIC).is_some_and(|topic| !topic.is_empty()) {
            groups_with_queue.push(resource.name.clone());
        }

        let after = alter(session, &resource, before.clone(), &desired, synced).await;
        records.extend((after != before).then(|| store.record(key, &after)));
    }
    require_queue_feature(session, &groups_with_queue, synced).await;

    let mut gone = BTreeSet::from_iter(store.suffixes(CONFIGS_PREFIX));
    for group in listed {
        gone.remove(&group.id);
    }
    let mut stored = if records.is_empty() { Ok(()) } else { store.put(&records).await };
    if !gone.is_empty() && synced.problems.is_empty() {
        let keys = gone.iter().map(|group| format!("{CONFIGS_PREFIX}{group}")).collect();
        stored = stored.and(store.remove(keys).await);
    }
    synced
        .problems
        .extend(stored.err().map(|error| failure(Side::Target, "write to the state topic", &error)));
}

/// A group's dead-letter topic, unless the target has it under the same name. The config must not
/// be copied then, because a missing dead-letter topic would block the group.
fn uncopied_queue<'a>(
    desired: &'a Configs,
    copied: &Configs,
    routes: &BTreeMap<String, Arc<Route>>,
) -> Option<&'a str> {
    let topic = desired.get(QUEUE_TOPIC)?;
    let keeps_name = routes.get(topic).is_some_and(|route| route.target == *topic);
    // The topic stays on the target when its route ends.
    let was_copied = copied.get(QUEUE_TOPIC) == Some(topic);
    if topic.is_empty() || keeps_name || was_copied {
        return None;
    }
    Some(topic)
}

/// Warns if the group would have no dead-letter queue after a failover.
async fn require_own_queue<E: Env>(
    session: &Session<'_, E>,
    group: &ConfigResource,
    topic: &str,
    synced: &mut Synced,
) {
    let keys = [QUEUE_TOPIC.to_owned()];
    for (_, entries) in session
        .link
        .target
        .describe_configs(std::slice::from_ref(group), Some(&keys), /* with_documentation */ false)
        .await
    {
        match entries {
            Ok(entries) if entries.iter().filter_map(|it| it.value.as_ref()).any(|name| !name.is_empty()) => {
            }
            Ok(_) => {
                let error =
                    ClientError::Invalid(format!("the link does not copy topic {topic} under that name"));
                let remedy = "copy that topic, set errors.deadletterqueue.topic.name for them on the target";
                synced.left_out.note(("dead-letter queues", remedy), &group.name, &error);
            }
            Err(error) => fail(synced, &group.name, Side::Target, &error),
        }
    }
}

/// Warns if the target would ignore the dead-letter queues of these groups.
async fn require_queue_feature<E: Env>(session: &Session<'_, E>, groups: &[String], synced: &mut Synced) {
    let Some(first) = groups.first() else { return };
    let level = match session.link.target.describe_features().await {
        Ok(features) => features.get("share.version").map_or(0, |it| it.finalized),
        Err(error) => return fail(synced, first, Side::Target, &error),
    };
    if level >= 2 {
        return;
    }

    let error = ClientError::Invalid(format!("the target has share.version {level}"));
    for group in groups {
        synced.left_out.note(("dead-letter queues", "enable share.version 2 on the target"), group, &error);
    }
}

/// Changes one config at a time, so that a value that the target rejects holds up no other. Returns
/// the configs that are copied now.
async fn alter<E: Env>(
    session: &Session<'_, E>,
    group: &ConfigResource,
    mut copied: Configs,
    desired: &Configs,
    synced: &mut Synced,
) -> Configs {
    let mut names = BTreeSet::from_iter(copied.keys().chain(desired.keys()).cloned());
    names.retain(|name| copied.get(name) != desired.get(name));
    for name in names {
        let value = desired.get(&name).cloned();
        let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
        let change =
            [(group.clone(), vec![AlterConfig { name: name.clone(), op, value: value.clone() }])].into();
        let outcomes =
            session.link.target.incremental_alter_configs(&change, /* validate_only */ false).await;
        match (outcomes.into_iter().try_for_each(|(_, outcome)| outcome), value) {
            (Ok(()), Some(value)) => drop(copied.insert(name, value)),
            (Ok(()), None) => drop(copied.remove(&name)),
            (Err(error), _) => fail(synced, &group.name, Side::Target, &error),
        }
    }
    copied
}

fn fail(synced: &mut Synced, group: &str, side: Side, error: &ClientError) {
    let is_refused = error.code().is_some() && cause(error).retry_class() == RetryClass::Never;
    let remedy = match side {
        Side::Source if error.is_denied() => "grant DescribeConfigs on them on the source",
        Side::Target if error.is_denied() => {
            "grant AlterConfigs on them and Write on their dead-letter topics on the target"
        }
        _ if is_refused || is_unsupported(error) => "set values that both clusters accept",
        _ => return synced.problems.push(failure(side, "copy the configs of share groups", error)),
    };
    synced.left_out.note(("configs", remedy), group, error);
}
