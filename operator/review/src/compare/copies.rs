//! What a topic keeps once it is no longer the copy of a mirror link.
//!
//! While a link copies, a topic has its source's retention, whatever its own `KafkaTopic` says. Afterwards the keys that
//! the spec names apply. So a promotion can delete records although no `KafkaTopic` has changed.

use api::kafka_mirror_link::{LinkState, MirrorMode, Side};
use model::retention::Loss as Cause;
use plan::kinds::links::ManagedLink;

use super::retention::{self, Effective};
use super::{Fleets, Lines, Pair};
use crate::brokers::{Brokers, Configs, texts};
use crate::input::{Entry, Kind};
use crate::{Change, Reason};

/// The lines of the declared topics that stop being copies.
pub(super) fn ended(fleets: Fleets<'_>) -> Vec<Change> {
    let mut changes = Vec::new();
    for entry in fleets.old.with_kind(Kind::Link) {
        let Some(old) = entry.link() else { continue };
        let new = fleets.new.get(&entry.id).and_then(Entry::link);
        let Some(target) = fleets.old.link_cluster(&old, Side::Target) else { continue };
        if new.as_ref().is_some_and(|new| new.spec.settings == old.spec.settings) {
            continue;
        }

        let prefix = old.mirror_maker2_names().map(|names| names.target_name("")).unwrap_or_default();
        for topic in fleets.new.members(&target.entry.id, Kind::Topic) {
            let name = topic.kafka_name();
            let Some(source_name) = name.strip_prefix(&prefix) else { continue };

            // Compiling a link's filters is slow, so they are consulted last.
            let losses = losses(fleets, &old, source_name, topic);
            if !losses.is_empty() && ends_copy(&old, new.as_ref(), source_name) {
                changes.extend(losses);
            }
        }
    }
    changes
}

/// Whether the operator leaves the copy's configs to the link before the change, and no longer after it.
fn ends_copy(old: &ManagedLink, new: Option<&ManagedLink>, source_name: &str) -> bool {
    let selects = |link: &ManagedLink| mirror::selects_topic(&link.spec.settings, source_name);
    if old.spec.settings.mode == MirrorMode::MirrorMaker2 {
        return selects(old) && !new.is_some_and(selects);
    }

    // Such a copy stays read-only, and the link's, even if the link is deleted.
    let is_writable = |link: &ManagedLink| {
        matches!(link.spec.settings.state_of(source_name), LinkState::Promoted | LinkState::FailedOver)
    };
    !is_writable(old) && new.is_some_and(is_writable) && selects(old)
}

/// The lines of `topic`, if its spec replaced what the link has set.
fn losses(fleets: Fleets<'_>, link: &ManagedLink, source_name: &str, topic: &Entry) -> Vec<Change> {
    let Some(resource) = topic.topic() else { return Vec::new() };
    let declared = texts(&resource.spec.config);
    let mut lines = Lines::new(None, topic);
    let when = format!("once link '{}' no longer copies it", link.name);

    let Some(copied) = copied_configs(fleets, link, source_name) else {
        let limits = |key: &&str| declared.get(*key).is_some_and(|value| value != "-1");
        for key in retention::keys().into_iter().filter(limits).filter(|key| is_copied(link, key)) {
            let message = format!(
                "{key} of the spec replaces the source's value {when}, which may delete records: add the source's \
                 topic with --with"
            );
            lines.add(Reason::DependsOnLiveState, &format!("spec.config.{key}"), message);
        }
        return lines.finish();
    };

    let configs = Pair { old: [&declared, &copied], new: [&copied, &declared] };
    let configs = configs.map(|layers| layers.into_iter().flat_map(Configs::clone).collect::<Configs>());
    let kafkas = Brokers::default();
    let brokers = fleets.new.cluster_for(topic).map_or(&kafkas, |cluster| &cluster.brokers);

    let backup = retention::backup(fleets, topic.parent(), Some(&topic.kafka_name()));
    for loss in retention::losses(configs.as_ref().map(|own| Effective { own, brokers })) {
        let field = format!("spec.config.{}", loss.key);
        lines.add_loss(loss.reason, &field, format!("{}, {when}", loss.message), loss.backup(backup));
    }
    lines.finish()
}

/// The retention that the link gives its copy; `None` if the input lacks the source's topic.
fn copied_configs(fleets: Fleets<'_>, link: &ManagedLink, source_name: &str) -> Option<Configs> {
    let source = fleets.old.link_cluster(link, Side::Source)?;
    let topic = fleets.old.applied_topic(fleets.old.topic(&source.entry.id, source_name)?)?;

    // For these keys the link also copies the source's defaults.
    let keys = retention::keys().into_iter().filter(|key| is_copied(link, key));
    let value = |key: &str| Some((key.to_owned(), source.brokers.topic_value(key, &topic.configs)?));
    let mut configs: Configs = keys.filter_map(value).collect();
    configs.extend(texts(&link.spec.settings.configs.set));
    Some(configs)
}

fn is_copied(link: &ManagedLink, key: &str) -> bool {
    let is_excluded = link.spec.settings.configs.exclude.iter().any(|excluded| excluded == key);
    Cause::ALL.into_iter().any(|cause| cause.key() == key) && !is_excluded
}
