//! What a link copies, and how. The resource and the worker's file share these fields.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ConfigValue;
use crate::config_value::{AnyConfigValue, without_nulls};
use crate::rule::validations;

/// What a link copies, and how.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LinkSettings {
    /// How records are written to the target. Immutable.
    pub mode: MirrorMode,
    /// The desired state of all topics. `Promoted` and `FailedOver` are final, and need mode `OffsetPreserving`.
    #[serde(default)]
    pub state: LinkState,
    /// With `state: Promoted`: confirms that nothing writes to the link's topics. The promotion waits for it if the
    /// source cannot be made read-only.
    #[serde(default)]
    pub writers_stopped: bool,
    /// The topics to copy.
    #[serde(default)]
    pub topics: TopicSelection,
    /// The consumer groups whose offsets are copied.
    #[serde(default)]
    pub groups: GroupSelection,
    /// Exceptions to copying the topics' configs.
    #[serde(default)]
    pub configs: ConfigSync,
    /// Copying of ACLs.
    #[serde(default)]
    pub acls: AclSync,
    /// What happens to a partition when the source has deleted records that were not copied yet. A first copy always
    /// continues.
    #[serde(default)]
    pub on_gap: OnGap,
    /// Settings of mode `MirrorMaker2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirror_maker2: Option<MirrorMaker2>,
}

/// Whether Kafka Streams gives this name to a topic whose records it deletes as soon as it has processed them.
fn is_repartition_topic(name: &str) -> bool {
    let is_of_foreign_key_join = |kind: &&str| {
        name.ends_with(&format!("-subscription-{kind}-topic"))
            || name.ends_with("-topic")
                && name.contains(&format!("-FK-JOIN-SUBSCRIPTION-{}-", kind.to_uppercase()))
    };
    name.ends_with("-repartition") || ["registration", "response"].iter().any(is_of_foreign_key_join)
}

impl LinkSettings {
    /// The desired state of a source topic. A final state of the link also applies to topics with an override.
    pub fn state_of(&self, topic: &str) -> LinkState {
        let own = self.override_of(topic).and_then(|entry| entry.state);
        match (self.state, own) {
            (LinkState::FailedOver, _) | (_, Some(LinkState::FailedOver)) => LinkState::FailedOver,
            (LinkState::Promoted, _) => LinkState::Promoted,
            (link, own) => own.unwrap_or(link),
        }
    }

    /// What happens to a partition of a source topic that has a gap.
    pub fn on_gap_of(&self, topic: &str) -> OnGap {
        let default = if is_repartition_topic(topic) { OnGap::Skip } else { self.on_gap };
        self.override_of(topic).and_then(|entry| entry.on_gap).unwrap_or(default)
    }

    /// The entry of `topics.overrides` for a source topic.
    pub fn override_of(&self, topic: &str) -> Option<&TopicOverride> {
        self.topics.overrides.iter().find(|entry| entry.name == topic)
    }

    /// Whether the user has confirmed that nothing writes to a source topic. The link's own flag counts only for the
    /// promotion of the whole link, so that one left in the spec confirms no later override.
    pub fn are_writers_stopped(&self, topic: &str) -> bool {
        self.writers_stopped && self.state == LinkState::Promoted
            || self.topics.overrides.iter().any(|entry| entry.name == topic && entry.writers_stopped)
    }

    /// Whether the workers write in transactions.
    pub fn is_transactional(&self) -> bool {
        self.mode == MirrorMode::MirrorMaker2
            && self.mirror_maker2.as_ref().is_some_and(|mode| mode.exactly_once)
    }

    /// Whether the link or one of its topics is to be in `state`.
    pub fn wants(&self, state: LinkState) -> bool {
        self.state == state || self.topics.overrides.iter().any(|entry| self.state_of(&entry.name) == state)
    }
}

/// How records are written to the target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum MirrorMode {
    /// As MirrorMaker 2 does: to any Kafka, at new offsets, at least once or with `mirrorMaker2.exactlyOnce`.
    #[default]
    MirrorMaker2,
    /// To read-only topics of an Ottla cluster, at the source's offsets, exactly once.
    OffsetPreserving,
}

/// The desired state of a link or of one of its topics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LinkState {
    /// Copy.
    #[default]
    Mirroring,
    /// Copy nothing, and report the lag.
    Paused,
    /// Make the source read-only, copy the rest, and make the target writable.
    Promoted,
    /// Make the target writable at once.
    FailedOver,
}

/// The topics of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicSelection {
    /// Regular expressions that match the whole name on the source. Internal topics are never copied.
    #[serde(default = "everything")]
    #[schemars(length(max = 256), inner(length(min = 1, max = 1024)))]
    pub include: Vec<String>,
    /// Regular expressions for topics that are not copied although they are included.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(min = 1, max = 1024)))]
    pub exclude: Vec<String>,
    /// Where the copy of a partition starts.
    #[serde(default)]
    pub start_from: StartFrom,
    /// Topics whose `state` or `onGap` differs from the link's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 1000), extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub overrides: Vec<TopicOverride>,
}

fn everything() -> Vec<String> {
    vec![".*".to_owned()]
}

impl Default for TopicSelection {
    fn default() -> Self {
        let start_from = StartFrom::default();
        Self { include: everything(), exclude: Vec::new(), start_from, overrides: Vec::new() }
    }
}

/// Where the copy of a partition starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum StartFrom {
    /// At the first record.
    #[default]
    Earliest,
    /// At the end, for the partitions that exist when the link first runs.
    Latest,
}

/// The settings of one topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicOverride {
    /// Name of the topic on the source.
    #[schemars(length(min = 1, max = 249))]
    pub name: String,
    /// Its desired state. Defaults to the link's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "LinkState")]
    pub state: Option<LinkState>,
    /// What happens when the source has deleted records of this topic that were not copied yet. Defaults to the link's,
    /// and to `Skip` for the repartition topics of Kafka Streams.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "OnGap")]
    pub on_gap: Option<OnGap>,
    /// Confirms that nothing writes to this topic. Its promotion waits for it if the source cannot be made read-only.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub writers_stopped: bool,
}

/// The consumer groups of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GroupSelection {
    /// Regular expressions that match the whole group id. An empty list copies no offsets.
    #[serde(default = "everything")]
    #[schemars(length(max = 256), inner(length(min = 1, max = 1024)))]
    pub include: Vec<String>,
    /// Regular expressions for groups that are not copied although they are included.
    #[serde(default = "temporary_groups")]
    #[schemars(length(max = 256), inner(length(min = 1, max = 1024)))]
    pub exclude: Vec<String>,
    /// Seconds between two copies of the offsets.
    #[serde(default = "five")]
    #[schemars(range(min = 1, max = 3600))]
    pub interval_seconds: u16,
}

fn temporary_groups() -> Vec<String> {
    vec!["console-consumer-.*".to_owned()]
}

fn five() -> u16 {
    5
}

impl Default for GroupSelection {
    fn default() -> Self {
        Self { include: everything(), exclude: temporary_groups(), interval_seconds: five() }
    }
}

/// Exceptions to copying topic configs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigSync {
    /// Regular expressions for keys that are not copied, in addition to those that depend on the cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(min = 1, max = 1024)))]
    pub exclude: Vec<String>,
    /// Configs to set on every copy, in place of the source's values.
    #[serde(default, deserialize_with = "without_nulls", skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(with = "BTreeMap<String, AnyConfigValue>", extend("maxProperties" = 100))]
    pub set: BTreeMap<String, ConfigValue>,
}

/// Copying of ACLs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AclSync {
    /// If true, the ACLs of the copied topics and groups are created on the target.
    #[serde(default)]
    pub sync: bool,
}

/// What happens when the source has deleted records that were not copied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OnGap {
    /// Stop the partition and report the range.
    #[default]
    Stop,
    /// Report the range and continue after it.
    Skip,
}

/// Settings of mode `MirrorMaker2`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(super::rules::MIRROR_MAKER2, &[])))]
pub struct MirrorMaker2 {
    /// MirrorMaker 2's name for the source. Defaults to the name of its `KafkaCluster`, or else to `source`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub source_alias: Option<String>,
    /// MirrorMaker 2's name for the target. Defaults to the name of its `KafkaCluster`, or else to `target`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub target_alias: Option<String>,
    /// How the copies are named.
    #[serde(default)]
    pub naming: Naming,
    /// The separator between the alias and the topic name.
    #[serde(default = "dot")]
    #[schemars(length(min = 1, max = 8))]
    pub separator: String,
    /// The cluster that holds the topic of offset syncs.
    #[serde(default)]
    pub offset_syncs: OffsetSyncs,
    /// If true, the link writes heartbeats and copies the source's.
    #[serde(default = "yes")]
    pub heartbeats: bool,
    /// If true, records and their source offsets are written in transactions, so that a consumer with
    /// `isolation.level=read_committed` reads each record once. The target must support transactions.
    /// Defaults to false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exactly_once: bool,
    /// Continues where a stopped MirrorMaker 2 ended, and keeps its progress current so that it can resume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub take_over: Option<TakeOver>,
}

fn dot() -> String {
    ".".to_owned()
}

fn yes() -> bool {
    true
}

impl Default for MirrorMaker2 {
    fn default() -> Self {
        Self {
            source_alias: None,
            target_alias: None,
            naming: Naming::default(),
            separator: dot(),
            offset_syncs: OffsetSyncs::default(),
            heartbeats: yes(),
            exactly_once: false,
            take_over: None,
        }
    }
}

/// How copies are named.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Naming {
    /// The source's alias, the separator, and the topic's name.
    #[default]
    Prefixed,
    /// As on the source.
    Identity,
}

/// The cluster that holds the offset syncs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum OffsetSyncs {
    /// The target, so that the link writes nothing to the source.
    #[default]
    Target,
    /// The source, as MirrorMaker 2 does by default.
    Source,
}

/// Where MirrorMaker 2 keeps its progress on the target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TakeOver {
    /// Kafka Connect's offset topic. Defaults to `mm2-offsets.<sourceAlias>.internal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub offsets_topic: Option<String>,
    /// Name of the source connector. Defaults to `MirrorSourceConnector`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub connector: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_override_changes_only_the_fields_that_it_has() {
        let text = "{mode: OffsetPreserving, state: Paused, topics: {overrides: [{name: a, onGap: Skip}, {name: b, state: Mirroring}]}}";
        let settings: LinkSettings = crate::from_yaml(text).unwrap();
        assert_eq!(
            ["a", "b"].map(|topic| (settings.state_of(topic), settings.on_gap_of(topic))),
            [(LinkState::Paused, OnGap::Skip), (LinkState::Mirroring, OnGap::Stop)]
        );
    }

    #[test]
    fn writers_stopped_applies_only_to_the_promotion_that_it_is_set_with() {
        let overrides = "[{name: a, state: Promoted, writersStopped: true}, {name: b, state: Promoted}]";
        for (fields, expected) in [
            ("writersStopped: true", [true, false, false]),
            ("state: Promoted", [true, false, false]),
            ("state: Promoted, writersStopped: true", [true, true, true]),
        ] {
            let text = format!("{{mode: OffsetPreserving, {fields}, topics: {{overrides: {overrides}}}}}");
            let settings: LinkSettings = crate::from_yaml(&text).unwrap();
            assert_eq!(
                ["a", "b", "c"].map(|topic| settings.are_writers_stopped(topic)),
                expected,
                "{fields}"
            );
        }
    }
}
