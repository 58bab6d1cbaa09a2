//! Gives each environment its predecessor.
//!
//! 1. Environments with the same key are a pair.
//! 2. A root of one side is rendered on the other too, even if it is only a base there. Otherwise a new overlay could
//!    take the place of an environment, and undo its change.
//! 3. Of the rest, those with the same deploying object or with the same resources have moved.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

use super::Sides;
use crate::discovery::{Instance, Key, Settings};
use crate::file::ObjectId;
use crate::paths;
use crate::renderer::Render;
use crate::tree::Tree;

/// An environment on both sides. At least one is there.
pub(super) struct Pair<T = Rc<Instance>> {
    pub(super) old: Option<T>,
    pub(super) new: Option<T>,
}

pub(super) fn pair(
    old: Vec<Instance>,
    new: Vec<Instance>,
    sides: &Sides<'_>,
    settings: &Settings,
    renderer: &mut dyn Render,
) -> Vec<Pair> {
    let as_root = |instance: &Instance, tree: &Tree| {
        let root = instance.is_root().then_some(&instance.key.root)?;
        Some(Instance::for_root(root, root.recipe(tree, settings.allows_remote)?))
    };

    let mut pairs = Vec::new();
    let mut absorbed = Vec::new();
    for Pair { old, new } in by_key(old, new) {
        let was_alone = new.is_none();
        let new = new.or_else(|| as_root(old.as_ref()?, sides.new));
        let old = old.or_else(|| as_root(new.as_ref()?, sides.old));

        let pair = rendered(Pair { old, new }, sides, settings, renderer);
        if was_alone && pair.new.is_some() {
            absorbed.extend(pair.old.clone());
        }
        pairs.push(pair);
    }

    join_moved(&mut pairs);

    // What now deploys a former root succeeds it as well.
    for pair in pairs.iter_mut().filter(|pair| pair.old.is_none()) {
        let ids = resource_ids(pair.latest());
        let overlaps = absorbed.iter().map(|old| (resource_ids(old).intersection(&ids).count(), old));
        pair.old = overlaps
            .filter(|(count, _)| *count > 0)
            .max_by_key(|(count, _)| *count)
            .map(|(_, old)| Rc::clone(old));
    }
    pairs
}

fn by_key(old: Vec<Instance>, new: Vec<Instance>) -> Vec<Pair<Instance>> {
    let mut unpaired: BTreeMap<Key, VecDeque<Instance>> = BTreeMap::new();
    for instance in old {
        unpaired.entry(instance.key.clone()).or_default().push_back(instance);
    }

    let mut pairs = Vec::new();
    for instance in new {
        let old = unpaired.get_mut(&instance.key).and_then(VecDeque::pop_front);
        pairs.push(Pair { old, new: Some(instance) });
    }
    pairs.extend(unpaired.into_values().flatten().map(|old| Pair { old: Some(old), new: None }));
    pairs
}

/// Renders both sides if one is rendered, or if the object that deploys them has changed.
fn rendered(
    mut pair: Pair<Instance>,
    sides: &Sides<'_>,
    settings: &Settings,
    renderer: &mut dyn Render,
) -> Pair {
    let is_changed = match (&pair.old, &pair.new) {
        (Some(old), Some(new)) => is_redefined(old, new),
        _ => true,
    };
    let instances = || pair.old.iter().chain(&pair.new);
    let is_needed = instances().any(|instance| instance.is_in(&settings.scope))
        && (is_changed
            || instances().any(|instance| {
                instance.output.is_some() || !instance.recipe.inputs.is_disjoint(&sides.changed)
            }));

    if is_needed {
        pair.old.iter_mut().chain(&mut pair.new).for_each(|instance| instance.render(renderer));
    }
    Pair { old: pair.old.map(Rc::new), new: pair.new.map(Rc::new) }
}

/// Joins removed and added environments, the best match first.
fn join_moved(pairs: &mut Vec<Pair>) {
    let alone = |is_wanted: fn(&Pair) -> bool| {
        let indexed = pairs.iter().enumerate().filter(|(_, pair)| is_wanted(pair));
        Vec::from_iter(indexed.map(|(index, pair)| (index, pair.latest(), resource_ids(pair.latest()))))
    };
    let removed = alone(|pair| pair.new.is_none());
    let added = alone(|pair| pair.old.is_none());

    let mut matches = Vec::new();
    for (old_index, old, old_ids) in &removed {
        for (new_index, new, new_ids) in &added {
            let is_same_object = !old.is_root() && old.key.deployers.last() == new.key.deployers.last();
            let shared_count = old_ids.intersection(new_ids).count();

            // A tool deletes the resources of a removed object, even if a renamed one declares them.
            let can_hand_over = old.is_root() || old.recipe.keeps_objects_on_removal;
            if is_same_object || (shared_count > 0 && can_hand_over) {
                let [old_name, new_name] = [old, new].map(|instance| short_name(instance));
                let shared_ending =
                    old_name.bytes().rev().zip(new_name.bytes().rev()).take_while(|(a, b)| a == b).count();
                matches.push((is_same_object, shared_count, shared_ending, *old_index, *new_index));
            }
        }
    }

    matches.sort_unstable();
    for (_, _, _, old_index, new_index) in matches.into_iter().rev() {
        if pairs[new_index].old.is_none() {
            pairs[new_index].old = pairs[old_index].old.take();
        }
    }
    pairs.retain(|pair| pair.instances().next().is_some());
}

pub(super) fn resource_ids(instance: &Instance) -> BTreeSet<ObjectId> {
    instance.resources().map(|(id, _)| id).collect()
}

fn is_redefined(old: &Instance, new: &Instance) -> bool {
    old.spec != new.spec
        || old.recipe.referenced != new.recipe.referenced
        || old.recipe.premises != new.recipe.premises
}

/// The shortest name of each pair that no other has.
pub(super) fn names(pairs: &[Pair]) -> Vec<String> {
    let candidates = |instance: &Instance| {
        let short = short_name(instance);
        let Some(deployer) = instance.key.deployers.last() else {
            return [short.clone(), short.clone(), short];
        };

        let object = object_name(deployer);
        let root = instance.key.root.name();
        if instance.recipe.is_remote {
            return [short.clone(), short, format!("{object} in {root}")];
        }
        [short.clone(), format!("{short} ({object})"), format!("{short} ({object} in {root})")]
    };
    let all = Vec::from_iter(pairs.iter().map(|pair| candidates(pair.latest())));

    let mut counts: BTreeMap<(usize, &String), usize> = BTreeMap::new();
    for key in all.iter().flat_map(|names| names.iter().enumerate()) {
        *counts.entry(key).or_default() += 1;
    }
    let shortest = |names: &[String; 3]| {
        let unique = names.iter().enumerate().find(|key| counts[key] == 1);
        unique.map_or(&names[2], |(_, name)| name).clone()
    };
    all.iter().map(shortest).collect()
}

pub(super) fn short_name(instance: &Instance) -> String {
    match instance.key.deployers.last() {
        None => instance.key.root.name(),
        Some(deployer) if instance.recipe.is_remote => object_name(deployer),
        Some(_) => paths::shown(&instance.recipe.directory).to_owned(),
    }
}

fn object_name(ObjectId { kind, namespace, name, .. }: &ObjectId) -> String {
    if namespace.is_empty() { format!("{kind} {name}") } else { format!("{kind} {namespace}/{name}") }
}

impl Pair {
    /// The sides that are there, the old one first.
    pub(super) fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.old.as_deref().into_iter().chain(self.new.as_deref())
    }

    pub(super) fn latest(&self) -> &Instance {
        self.instances().last().expect("a pair has a side")
    }

    /// Whether the rendered sides differ.
    pub(super) fn is_changed(&self) -> bool {
        let differ = |(old, new): (&Instance, &Instance)| {
            old.files() != new.files() || old.recipe.namespace != new.recipe.namespace
        };
        self.old.as_deref().zip(self.new.as_deref()).is_none_or(differ)
    }

    pub(super) fn has_kafka(&self) -> bool {
        self.instances().any(|instance| instance.resources().next().is_some())
    }

    /// Whether either side has a Kafka resource of this API group.
    pub(super) fn has_group(&self, group: &str) -> bool {
        self.instances().flat_map(Instance::resources).any(|(id, _)| id.group == group)
    }

    pub(super) fn changed_inputs(&self, changed: &BTreeSet<String>) -> Vec<String> {
        let inputs = self.instances().flat_map(|instance| instance.recipe.inputs.intersection(changed));
        BTreeSet::from_iter(inputs).into_iter().cloned().collect()
    }

    /// Whether it is added or removed, or the objects that define it have changed.
    pub(super) fn is_redefined(&self) -> bool {
        self.old.as_ref().zip(self.new.as_ref()).is_none_or(|(old, new)| is_redefined(old, new))
    }
}
