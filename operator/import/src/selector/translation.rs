//! Finds the requirements that select under Ottla the pods that others select under Strimzi.
//!
//! It evaluates a selector on the labels that the pods of the input had, describes the matching pods by Ottla's labels,
//! and evaluates the result again. A selector that names no cluster, such as `strimzi.io/kind: Kafka`, becomes one that
//! names none either.

use std::collections::BTreeMap;

use super::requirement::{Requirement, all_hold};
use crate::inventory::{
    APP_NAME, CLUSTER, CONNECT, INSTANCE, Inventory, LINK, Labels, MANAGED_BY, PART_OF, POOL, Pods,
    SERVES_CLIENTS,
};

/// The labels whose values contain the name of a resource.
const NAMING_KEYS: [&str; 5] =
    ["strimzi.io/cluster", "strimzi.io/name", "strimzi.io/controller-name", INSTANCE, PART_OF];
/// The labels that only Kafka nodes have.
const NODE_KEYS: [&str; 3] = ["strimzi.io/pool-name", "strimzi.io/broker-role", "strimzi.io/controller-role"];

/// What to do with a selector.
pub(super) enum Translation {
    /// It selects the same pods as it is.
    Same,
    /// It selects only pods that have no successor.
    Removed,
    /// It selects by the name of a resource that is not in the input, and may be of any kind.
    UnknownResource(String),
    /// It selects the union of these.
    Union(Vec<Vec<Requirement>>),
    /// Why no selector is known to select the same pods.
    Impossible(String),
}

/// Whether an operator or Kubernetes sets the label, so that its value can differ under Ottla.
pub(super) fn is_managed(key: &str) -> bool {
    key.starts_with("strimzi.io/")
        || [APP_NAME, INSTANCE, MANAGED_BY, PART_OF, "controller-revision-hash", "pod-template-hash"]
            .contains(&key)
}

/// The pods that a selector is evaluated on.
pub(super) struct Candidates<'a> {
    pub(super) inventory: &'a Inventory<'a>,
    pub(super) pods: Vec<&'a Pods>,
}

impl Candidates<'_> {
    pub(super) fn translate(&self, selector: &[Requirement]) -> Translation {
        if selector.iter().any(|it| it.key == "strimzi.io/pod-name") {
            return Translation::Impossible(
                "Ottla's pods have no label strimzi.io/pod-name: select by statefulset.kubernetes.io/pod-name".into(),
            );
        }

        let (managed, own): (Vec<_>, Vec<_>) = selector.iter().cloned().partition(|it| is_managed(&it.key));
        let unknown = self.unknown_values(&managed);
        if let Some((key, value)) = unknown.iter().find(|(key, value)| selects_converted_kind(key, value)) {
            return Translation::Impossible(format!(
                "no pod of the input has the label {key}={value}: import its resource in the same run, or select by \
                 {CLUSTER} or {LINK} once it runs on Ottla"
            ));
        }

        if self.pods.iter().all(|pods| all_hold(selector, &pods.before) == all_hold(selector, &pods.after)) {
            let selects_none = !self.pods.iter().any(|pods| all_hold(selector, &pods.before));
            let is_strimzis = managed.iter().any(|it| it.is_positive && it.key.starts_with("strimzi.io/"));
            return match unknown.iter().find(|(key, _)| *key == "strimzi.io/cluster") {
                _ if !selects_none || !is_strimzis => Translation::Same,
                _ if self.inventory.removed.iter().any(|labels| all_hold(selector, labels)) => {
                    Translation::Removed
                }
                Some((_, name)) if managed.len() == 1 => Translation::UnknownResource((*name).to_owned()),
                _ => Translation::Same,
            };
        }

        let alternatives = if managed.iter().any(|it| it.is_positive) {
            Some(self.describe(&managed))
        } else {
            managed.iter().map(|it| self.exclusion(it)).collect::<Option<_>>().map(|all| vec![all])
        };
        let mut alternatives = alternatives.unwrap_or_default();
        alternatives.iter_mut().for_each(|alternative| alternative.extend_from_slice(&own));
        if self.selects_other_pods(&managed) {
            alternatives.push(selector.to_vec());
        }

        let is_exact = self.pods.iter().all(|pods| {
            all_hold(selector, &pods.before) == alternatives.iter().any(|it| all_hold(it, &pods.after))
        });
        if is_exact && !alternatives.is_empty() {
            return Translation::Union(alternatives);
        }

        Translation::Impossible(format!(
            "no selector is known that matches the same pods: write one with the labels {CLUSTER}, {POOL} and {LINK}"
        ))
    }

    /// Whether a pod that is converted or removed has this label.
    fn is_replaced(&self, key: &str, value: &str) -> bool {
        let mut all = self.inventory.pods.iter().map(|pods| &pods.before).chain(&self.inventory.removed);
        all.any(|labels| labels.get(key).is_some_and(|own| own == value))
    }

    /// The labels that the requirements name, and that no pod of the input has.
    fn unknown_values<'r>(&self, requirements: &'r [Requirement]) -> Vec<(&'r str, &'r str)> {
        let pairs = requirements
            .iter()
            .flat_map(|it| it.values.iter().flatten().map(|value| (it.key.as_str(), value.as_str())));
        let remains = |key: &str, value: &str| {
            self.inventory.remaining.iter().any(|labels| labels.get(key).is_some_and(|own| own == value))
        };
        pairs.filter(|(key, value)| !self.is_replaced(key, value) && !remains(key, value)).collect()
    }

    /// Whether the requirements can also match pods that keep their labels, such as the bridge's or an application's.
    fn selects_other_pods(&self, managed: &[Requirement]) -> bool {
        let is_confined = |it: &Requirement| {
            let is_shared = [MANAGED_BY, "strimzi.io/controller"].contains(&it.key.as_str());
            let are_replaced =
                |values: &Vec<String>| values.iter().all(|value| self.is_replaced(&it.key, value));
            NODE_KEYS.contains(&it.key.as_str()) || !is_shared && it.values.as_ref().is_some_and(are_replaced)
        };
        let mut positive = managed.iter().filter(|it| it.is_positive).peekable();
        positive.peek().is_some()
            && (!positive.any(is_confined) || self.inventory.remaining.iter().any(|it| all_hold(managed, it)))
    }

    /// The one requirement that excludes the same pods as a negative one.
    fn exclusion(&self, negative: &Requirement) -> Option<Requirement> {
        let excluded = [negative.clone().negated()];
        if self.pods.iter().all(|pods| negative.holds(&pods.before) == negative.holds(&pods.after)) {
            return Some(negative.clone());
        }
        if self.selects_other_pods(&excluded) {
            return None;
        }
        let [only] = <[_; 1]>::try_from(self.describe(&excluded)).ok()?;
        <[_; 1]>::try_from(only).ok().map(|[requirement]| requirement.negated())
    }

    /// Selectors of Ottla's labels that together match the pods which `managed` matched.
    fn describe(&self, managed: &[Requirement]) -> Vec<Vec<Requirement>> {
        let uses = |keys: &[&str]| managed.iter().any(|it| keys.contains(&it.key.as_str()));
        let is_named = uses(&NAMING_KEYS);
        let matched = self.pods.iter().filter(|pods| all_hold(managed, &pods.before));
        let (workers, nodes): (Vec<&Labels>, Vec<&Labels>) =
            matched.map(|pods| &pods.after).partition(|labels| !labels.contains_key(POOL));
        let values = |key: &str, label_sets: &[&Labels]| {
            Requirement::one_of(
                key,
                label_sets.iter().filter_map(|labels| labels.get(key)).map(String::as_str),
            )
        };
        let is_exact = |selector: &Vec<Requirement>, desired: &[&Labels]| {
            self.pods.iter().all(|pods| all_hold(selector, &pods.after) == desired.contains(&&pods.after))
        };
        let for_nodes = |nodes: &[&Labels], key: &str| {
            let scope = values(key, nodes);
            let pools = values(POOL, nodes);
            let brokers = Requirement::one_of(SERVES_CLIENTS, ["true"]);

            // Only Ottla's nodes have the other labels.
            let within = |it: Requirement| if key == CLUSTER { vec![scope.clone(), it] } else { vec![it] };
            // The closest to the original comes first, so that a pool that is added later is treated alike.
            let mut choices = Vec::new();
            if uses(&["strimzi.io/pool-name", "strimzi.io/controller-name"]) {
                choices.push(within(pools.clone()));
            }
            if uses(&["strimzi.io/broker-role"]) {
                choices.extend([within(brokers.clone()), vec![scope.clone(), brokers.negated()]]);
            }

            choices.extend([vec![scope.clone()], within(pools)]);
            choices.into_iter().find(|selector| is_exact(selector, nodes))
        };

        let mut alternatives = Vec::new();
        if !nodes.is_empty() {
            match for_nodes(&nodes, if is_named { CLUSTER } else { APP_NAME }) {
                Some(selector) => alternatives.push(selector),
                None => {
                    let mut by_cluster: BTreeMap<_, Vec<&Labels>> = BTreeMap::new();
                    nodes
                        .iter()
                        .for_each(|labels| by_cluster.entry(labels.get(CLUSTER)).or_default().push(labels));
                    alternatives.extend(by_cluster.values().filter_map(|nodes| for_nodes(nodes, CLUSTER)));
                }
            }
        }

        for key in [LINK, CONNECT] {
            let own: Vec<&Labels> =
                workers.iter().copied().filter(|labels| labels.contains_key(key)).collect();
            if !own.is_empty() {
                let all = Some(vec![values(APP_NAME, &own)]).filter(|all| !is_named && is_exact(all, &own));
                alternatives.push(all.unwrap_or_else(|| vec![values(key, &own)]));
            }
        }
        alternatives
    }
}

/// Whether only the pods of a `Kafka` or a `KafkaMirrorMaker2` have this label.
fn selects_converted_kind(key: &str, value: &str) -> bool {
    match key {
        "strimzi.io/name" => ["-kafka", "-zookeeper", "-mirrormaker2"].iter().any(|end| value.ends_with(end)),
        "strimzi.io/kind" => matches!(value, "Kafka" | "KafkaMirrorMaker2"),
        "strimzi.io/component-type" => matches!(value, "kafka" | "zookeeper" | "kafka-mirror-maker-2"),
        APP_NAME => value == "kafka-mirror-maker-2",
        _ => false,
    }
}
