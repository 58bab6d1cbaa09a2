//! The kustomizations that others use. One can be an environment as well, such as `prod` if `dev` patches it.
//!
//! It is compared by itself only if its users hide a change. Otherwise each line would be there twice, and a part that
//! is never applied alone would raise false alarms.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use super::Sides;
use super::pairs::Pair;
use crate::discovery::{Instance, Settings};
use crate::renderer::Render;
use crate::roots::Root;
use crate::tree::Tree;
use crate::{file, kustomize, paths};

/// The kind and the name of a resource. An overlay often sets another namespace.
type Name = (String, String);

/// A field's path, with its old and its new value as JSON.
type Edit = (Vec<String>, [Option<String>; 2]);

/// The used kustomizations with a change that none of their users shows.
pub(super) fn with_hidden_changes(
    pairs: &[Pair],
    sides: &Sides<'_>,
    settings: &Settings,
    renderer: &mut dyn Render,
) -> Vec<Pair> {
    let mut users: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
    for (index, pair) in pairs.iter().enumerate() {
        let claimed = pair.instances().flat_map(|instance| &instance.recipe.claimed);
        for path in claimed.filter(|path| may_be_environment(sides.new, path)) {
            users.entry(paths::parent(path)).or_default().insert(index);
        }
    }
    for instance in pairs.iter().flat_map(Pair::instances) {
        users.remove(instance.recipe.directory.as_str());
    }

    let mut shown = BTreeMap::new();
    let mut bases = Vec::new();
    for (directory, users) in users {
        let Some(base) = rendered(directory, sides, settings, renderer) else { continue };
        for &index in &users {
            shown.entry(index).or_insert_with(|| edits(&pairs[index]));
        }

        let is_shown = |(name, own): (&Name, &BTreeSet<Edit>)| {
            let in_users = || users.iter().filter_map(|index| counterpart(&shown[index], name));
            own.iter().all(|edit| in_users().any(|edits| is_left_to_users(edit) || edits.contains(edit)))
        };
        if !edits(&base).iter().all(is_shown) {
            bases.push(base);
        }
    }
    bases
}

fn may_be_environment(tree: &Tree, path: &str) -> bool {
    let is_component = || {
        let document = tree.follow(path).and_then(|file| file.document().ok());
        document.is_some_and(|document| document["kind"] == "Component")
    };
    kustomize::is_file_name(path)
        && !paths::components(path).any(|part| matches!(part, "base" | "bases"))
        && !is_component()
}

/// Returns `None` unless the kustomization has changed, and renders by itself on both sides.
fn rendered(
    directory: &str,
    sides: &Sides<'_>,
    settings: &Settings,
    renderer: &mut dyn Render,
) -> Option<Pair> {
    let root = Root::Directory(directory.to_owned());
    let mut old = Instance::for_root(&root, root.recipe(sides.old, settings.allows_remote)?);
    let mut new = Instance::for_root(&root, root.recipe(sides.new, settings.allows_remote)?);

    let is_changed = [&old, &new].iter().any(|side| !side.recipe.inputs.is_disjoint(&sides.changed));
    if !is_changed || !old.is_in(&settings.scope) || !old.recipe.suggests_kafka(sides.old) {
        return None;
    }

    old.render(renderer);
    new.render(renderer);
    let is_rendered = old.failure().is_none() && new.failure().is_none();
    is_rendered.then(|| Pair { old: Some(Rc::new(old)), new: Some(Rc::new(new)) })
}

/// The edits of each Kafka resource of the old side. A removal has an empty path.
fn edits(pair: &Pair) -> BTreeMap<Name, BTreeSet<Edit>> {
    let mut remaining: BTreeMap<Name, BTreeMap<String, &Value>> = BTreeMap::new();
    for (id, object) in pair.new.iter().flat_map(|new| new.resources()) {
        remaining.entry((id.kind, id.name)).or_default().insert(id.namespace, object);
    }

    let mut edits: BTreeMap<Name, BTreeSet<Edit>> = BTreeMap::new();
    for (id, old) in pair.old.iter().flat_map(|old| old.resources()) {
        let name = (id.kind, id.name);
        let new = remaining.get(&name).and_then(|all| all.get(&id.namespace).or(all.values().next()));
        let edit = |path: Vec<String>| {
            let values = [Some(old), new.copied()].map(|side| Some(file::at(side?, &path)?.to_string()));
            (path, values)
        };

        let changed = file::changed_fields(old, new.unwrap_or(&&Value::Null), usize::MAX);
        edits.entry(name).or_default().extend(changed.into_iter().map(edit));
    }
    edits
}

/// The edits of a resource in a user, which may have added a prefix or a suffix to its name.
fn counterpart<'a>(edits: &'a BTreeMap<Name, BTreeSet<Edit>>, name: &Name) -> Option<&'a BTreeSet<Edit>> {
    let is_similar = |(kind, longer): &Name| *kind == name.0 && longer.contains(&name.1);
    edits.get(name).or_else(|| edits.iter().find(|(other, _)| is_similar(other)).map(|(_, edits)| edits))
}

/// Only a user knows the value of a variable, and whether a removed resource has just moved to another of its bases.
fn is_left_to_users((path, values): &Edit) -> bool {
    path.is_empty() || values.iter().flatten().any(|value| value.contains("${"))
}
