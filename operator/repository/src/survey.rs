//! The environments of both sides in pairs, and what a review of those pairs leaves out.

mod bases;
mod charts;
mod context;
mod needs;
mod pairs;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use api::ManifestFile;
use regex::Regex;
use serde_json::{Value, json};

use crate::discovery::{self, Instance, Settings};
use crate::file::{self, ObjectId};
use crate::recipe::Tool;
use crate::renderer::Render;
use crate::roots::Root;
use crate::tree::Tree;
use crate::uncovered::Remainder;
use crate::{Error, paths};
use needs::Needs;
use pairs::Pair;

/// A repository before and after a change.
#[derive(Debug, Default)]
pub struct Survey {
    /// The rendered environments that have Kafka resources or have changed, by name.
    pub environments: Vec<Environment>,
    /// What is not rendered.
    pub gaps: Vec<Gap>,
    /// Whether a rendered environment has a resource of Ottla on either side.
    pub has_ottla: bool,
    /// Whether `HEAD` lacks commits of the revision, whose changes then look reverted.
    pub is_behind: bool,
}

/// What one tool applies together.
#[derive(Debug)]
pub struct Environment {
    /// Its directory, and whatever else is needed to tell it from the others.
    pub name: String,
    /// Its name at the revision, if it has moved.
    pub old_name: Option<String>,
    /// Its manifests at the revision; `None` if it is added.
    pub old: Option<Side>,
    /// Its manifests in the working tree; `None` if it is removed.
    pub new: Option<Side>,
    /// Whether the sides differ.
    pub is_changed: bool,
    /// Whether either side has a Kafka resource. If not, it can still remove a namespace or a CRD.
    pub has_kafka: bool,
    /// Whether either side has a resource of Ottla.
    pub has_ottla: bool,
    /// Whether either side has a resource of Strimzi.
    pub has_strimzi: bool,
    /// The Kafka resources of the other environments that can be in the same Kubernetes cluster.
    pub context: Vec<ManifestFile>,
    /// What prunes it, if the repository says so.
    pub tool: Option<Tool>,
    /// Whether the change turns on Flux's pruning.
    pub starts_pruning: bool,
}

/// The manifests of an environment on one side.
#[derive(Debug)]
pub struct Side {
    /// The manifests.
    pub files: Vec<ManifestFile>,
    /// The namespace of the objects that have none, if the repository names one.
    pub namespace: Option<String>,
}

/// Something that is not reviewed.
#[derive(Debug)]
pub struct Gap {
    /// The environment; `None` for a file that none reads.
    pub environment: Option<String>,
    /// The changed files. Without any, the change does not touch the environment.
    pub files: Vec<String>,
    /// Why it is not reviewed, and what to do.
    pub cause: String,
    /// Whether anything in it suggests Kafka resources.
    pub concerns_kafka: bool,
}

impl Gap {
    fn for_file(path: &str, cause: String) -> Self {
        Self { environment: None, files: vec![path.to_owned()], cause, concerns_kafka: true }
    }
}

/// Both sides, and the paths at which they differ.
struct Sides<'a> {
    old: &'a Tree,
    new: &'a Tree,
    changed: BTreeSet<String>,
}

pub(crate) fn compare(
    old: &Tree,
    new: &Tree,
    settings: &Settings,
    renderer: &mut dyn Render,
) -> Result<Survey, Error> {
    let sides = Sides { old, new, changed: old.changed_paths(new) };
    let old_instances = discovery::discover(old, settings, &sides.changed, renderer)?;
    let new_instances = discovery::discover(new, settings, &sides.changed, renderer)?;
    let mut pairs = pairs::pair(old_instances, new_instances, &sides, settings, renderer);
    pairs.extend(bases::with_hidden_changes(&pairs, &sides, settings, renderer));

    let needs = Needs::new(&pairs);
    let mut survey =
        Survey { gaps: uncovered_files(&pairs, &sides, &needs, &settings.scope), ..Survey::default() };
    pairs.retain(|pair| pair.instances().any(|instance| instance.is_in(&settings.scope)));
    drop_incomplete_charts(&mut pairs);

    let mut unshown = charts::unshown_changes(&pairs, &sides, &settings.scope, renderer);
    unshown.retain(|gap| survey.gaps.iter().all(|other| other.files != gap.files));
    survey.gaps.extend(unshown);

    let neighbours = context::Neighbours::new(&pairs);
    for (index, (pair, name)) in pairs.iter().zip(pairs::names(&pairs)).enumerate() {
        if let Some(gap) = failure(pair, &name, &sides, &needs) {
            survey.gaps.extend((gap.concerns_kafka || !gap.files.is_empty()).then_some(gap));
            continue;
        }
        survey.gaps.extend(changed_premises(pair, &name, &needs));
        survey.gaps.extend(unexplained_move(pair, &name, new));

        let mut environment = environment(pair, name);
        survey.has_ottla |= environment.has_ottla;
        if environment.is_changed {
            environment.context = neighbours.files(index);
        }
        if environment.is_changed || environment.has_kafka {
            survey.environments.push(environment);
        }
    }

    survey.environments.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(survey)
}

fn uncovered_files(pairs: &[Pair], sides: &Sides<'_>, needs: &Needs, scope: &str) -> Vec<Gap> {
    let old_inputs = pairs.iter().flat_map(|pair| &pair.old).flat_map(|instance| &instance.recipe.inputs);
    let new_inputs = pairs.iter().flat_map(|pair| &pair.new).flat_map(|instance| &instance.recipe.inputs);
    let old = Remainder::new(sides.old, old_inputs.collect());
    let new = Remainder::new(sides.new, new_inputs.collect());

    // Attributes apply to the directories below them.
    let applies = |path: &&String| {
        paths::is_within(path, scope)
            || (paths::name(path) == ".gitattributes" && paths::is_within(scope, paths::parent(path)))
    };
    let gap = |path: &String| {
        let cause = new.concern(path, sides.old).or_else(|| old.concern(path, sides.new));
        cause.map(|cause| Gap::for_file(path, cause)).or_else(|| needs.changed_variable(path, sides))
    };
    sides.changed.iter().filter(applies).filter_map(gap).collect()
}

/// A chart that has values files, and never renders without one, is not installed with its defaults.
fn drop_incomplete_charts(pairs: &mut Vec<Pair>) {
    let with_values =
        pairs.iter().map(|pair| &pair.latest().key.root).filter(|root| matches!(root, Root::Values { .. }));
    let charts = BTreeSet::from_iter(with_values.map(|root| Root::Directory(root.path().to_owned())));

    pairs.retain(|pair| {
        let is_incomplete = |instance: &Instance| {
            instance.is_root() && charts.contains(&instance.key.root) && instance.failure().is_some()
        };
        !pair.instances().all(is_incomplete)
    });
}

/// The gap of an environment that cannot be rendered on one of its sides.
fn failure(pair: &Pair, name: &str, sides: &Sides<'_>, needs: &Needs) -> Option<Gap> {
    let [old_failure, new_failure] =
        [&pair.old, &pair.new].map(|side| side.as_ref().and_then(|instance| instance.failure()));
    let cause = match (old_failure, new_failure) {
        (_, Some(cause)) => cause.to_owned(),
        (Some(cause), None) => format!("before the change, {cause}"),
        (None, None) => return None,
    };

    let mut files = pair.changed_inputs(&sides.changed);
    if files.is_empty() && (pair.is_redefined() || old_failure != new_failure) {
        files.push(pair.latest().declared_in.clone());
    }

    let suggests_kafka = |side: &Option<_>, tree: &Tree| {
        let is_needed = |path: &String| tree.file(path).is_some_and(|file| needs.is_met_by(path, file));
        side.as_deref().is_some_and(|instance: &Instance| {
            instance.recipe.suggests_kafka(tree) || instance.recipe.inputs.iter().any(is_needed)
        })
    };
    let concerns_kafka = pair.has_kafka()
        || pair.instances().any(|instance| instance.deploys_kafka)
        || suggests_kafka(&pair.old, sides.old)
        || suggests_kafka(&pair.new, sides.new);
    Some(Gap { environment: Some(name.to_owned()), files, cause, concerns_kafka })
}

/// The gaps of a rendered environment: what has changed, but does not show in its Kafka resources.
fn changed_premises(pair: &Pair, name: &str, needs: &Needs) -> Vec<Gap> {
    let [mut old, mut new] =
        [&pair.old, &pair.new].map(|side| side.as_deref().map(embedding_objects).unwrap_or_default());

    // A new supplier takes nothing away.
    old.extend(pair.old.iter().flat_map(|instance| needs.suppliers(instance)));
    let suppliers = pair.new.iter().flat_map(|instance| needs.suppliers(instance));
    new.extend(suppliers.filter(|(subject, _)| old.contains_key(subject)));

    // The premises of two tools cannot be compared.
    if let (Some(old_instance), Some(new_instance)) = (&pair.old, &pair.new)
        && old_instance.recipe.tool == new_instance.recipe.tool
        && (pair.has_kafka() || pair.instances().any(|instance| instance.deploys_kafka))
    {
        old.extend(old_instance.recipe.premises.clone());
        new.extend(new_instance.recipe.premises.clone());
    }

    let subjects = BTreeSet::from_iter(old.keys().chain(new.keys()));
    let gap = |subject: &String| Gap {
        environment: Some(name.to_owned()),
        files: vec![pair.latest().declared_in.clone()],
        cause: format!("{subject} changes, and the effect does not show in the render: check it yourself"),
        concerns_kafka: true,
    };
    subjects.into_iter().filter(|subject| old.get(*subject) != new.get(*subject)).map(gap).collect()
}

/// The gap of an environment that has moved, although nothing in the repository says what applies it. The new place can
/// be an archive, and then the tool prunes everything.
fn unexplained_move(pair: &Pair, name: &str, new_tree: &Tree) -> Option<Gap> {
    let old = pair.old.as_ref().filter(|old| old.is_root())?;
    let new = pair.new.as_ref().filter(|new| new.is_root())?;
    if old.key == new.key || old.key.root.recipe(new_tree, false).is_some() {
        return None;
    }

    let cause = format!(
        "it has moved from {}: check that the tool applies the new place, or it prunes all",
        old.key.root.name()
    );
    Some(Gap {
        environment: Some(name.to_owned()),
        files: vec![new.declared_in.clone()],
        cause,
        concerns_kafka: true,
    })
}

/// The objects from which another controller creates Kafka resources, such as Crossplane's `Object`.
fn embedding_objects(instance: &Instance) -> BTreeMap<String, Value> {
    const UNDERSTOOD_KINDS: [&str; 7] = [
        "ConfigMap",
        "Secret",
        "CustomResourceDefinition",
        "Kustomization",
        "HelmRelease",
        "Application",
        "ApplicationSet",
    ];
    static EMBEDDED: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"apiVersion\W+(ottla\.dev|kafka\.strimzi\.io)/").expect("the expression is valid")
    });

    let embeds = |(id, object): &(ObjectId, &Value)| {
        !file::is_kafka_resource(object)
            && !UNDERSTOOD_KINDS.contains(&id.kind.as_str())
            && EMBEDDED.is_match(&object.to_string())
    };
    let subject =
        |id: ObjectId| format!("the {} {}/{}, which embeds Kafka resources,", id.kind, id.namespace, id.name);
    instance.objects().filter(embeds).map(|(id, object)| (subject(id), object.clone())).collect()
}

fn environment(pair: &Pair, name: String) -> Environment {
    let side = |instance: &Instance| Side {
        files: instance.files().iter().map(|(name, file)| file.named(name)).collect(),
        namespace: instance.recipe.namespace.clone(),
    };
    let mut environment = Environment {
        name,
        old_name: None,
        old: pair.old.as_deref().map(side),
        new: pair.new.as_deref().map(side),
        is_changed: pair.is_changed(),
        has_kafka: pair.has_kafka(),
        has_ottla: pair.has_group("ottla.dev"),
        has_strimzi: pair.has_group("kafka.strimzi.io"),
        context: Vec::new(),
        tool: pair.instances().find_map(|instance| instance.recipe.tool),
        starts_pruning: false,
    };

    let Some(old) = &pair.old else { return environment };
    let mut is_kept = old.recipe.keeps_objects_on_removal;
    if let Some(new) = &pair.new {
        // Either spec may be in force when Flux applies the commit.
        is_kept = old.recipe.keeps_removed_objects && new.recipe.keeps_removed_objects;
        environment.starts_pruning = old.recipe.keeps_removed_objects && !is_kept;
        environment.old_name = Some(pairs::short_name(old)).filter(|name| *name != pairs::short_name(new));
    }

    if is_kept && environment.is_changed {
        environment.old =
            Some(Side { files: with_removed_objects_kept(old, pair.new.as_deref()), ..side(old) });
    }
    environment
}

/// The old manifests, in which each object that the new side lacks has Flux's annotation against pruning. That says of
/// one object what `prune: false` says of all.
fn with_removed_objects_kept(old: &Instance, new: Option<&Instance>) -> Vec<ManifestFile> {
    let remaining = BTreeSet::from_iter(new.into_iter().flat_map(Instance::objects).map(|(id, _)| id));
    let is_removed =
        |object: &Value| !remaining.contains(&ObjectId::new(object, old.recipe.namespace.as_deref()));

    let annotated = |object: &Value| {
        let mut object = object.clone();
        if is_removed(&object) && object["metadata"].is_object() {
            let mut annotations = object["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
            annotations.insert("kustomize.toolkit.fluxcd.io/prune".to_owned(), json!("disabled"));
            object["metadata"]["annotations"] = annotations.into();
        }
        object
    };

    let mut files = Vec::new();
    for (name, file) in old.files() {
        let objects = &file.parsed().objects;
        files.push(if objects.iter().any(is_removed) {
            manifest(name, objects.iter().map(annotated))
        } else {
            file.named(name)
        });
    }
    files
}

fn manifest(name: &str, objects: impl Iterator<Item = Value>) -> ManifestFile {
    let text = String::from_iter(objects.map(|object| format!("---\n{object}\n")));
    ManifestFile { name: name.to_owned(), bytes: text.into() }
}

#[cfg(test)]
mod tests;
