//! The environments of one side.
//!
//! 1. Each root is rendered. The objects of Flux and Argo CD in its output are followed, and so on. A root with all that
//!    it leads to is a family.
//! 2. A family whose root another family deploys is dropped, because the other one knows its patches and variables.
//! 3. An object can use a ConfigMap that is rendered later, so both steps are repeated until nothing more is found.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use crate::file::{self, File, ObjectId};
use crate::recipe::{NESTING_MAX, Output, Recipe, Surroundings};
use crate::renderer::Render;
use crate::roots::{self, Root};
use crate::tree::Tree;
use crate::{Error, argo, flux, kustomize, paths};

/// The most objects of Flux and Argo CD that are followed on one side.
const DEPLOYERS_MAX: usize = 10_000;
/// The longest chain of ConfigMaps that each depend on the variables of another.
const PASSES_MAX: usize = 6;

type Objects = BTreeMap<ObjectId, Rc<Value>>;

#[derive(Default)]
pub(crate) struct Settings {
    pub(crate) allows_remote: bool,
    /// The URLs of the repository's remotes.
    pub(crate) remotes: Vec<String>,
    /// The directory to which the plan is restricted.
    pub(crate) scope: String,
}

/// What identifies an environment on both sides.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) root: Root,
    /// The objects that lead from the root to the environment.
    pub(crate) deployers: Vec<ObjectId>,
}

/// An environment on one side.
#[derive(Debug)]
pub(crate) struct Instance {
    pub(crate) key: Key,
    pub(crate) recipe: Recipe,
    /// `None` as long as nothing has required the render.
    pub(crate) output: Option<Result<Output, String>>,
    /// The spec of the object that deploys it; null for a root.
    pub(crate) spec: Value,
    /// The file that has this object, or else the directory.
    pub(crate) declared_in: String,
    /// Whether an environment that it deploys has Kafka resources.
    pub(crate) deploys_kafka: bool,
}

/// The state of one side's discovery.
struct Discovery<'a> {
    tree: &'a Tree,
    settings: &'a Settings,
    changed: &'a BTreeSet<String>,
    renderer: &'a mut dyn Render,
    /// The objects that the current family can refer to.
    objects: Objects,
    sought_names: BTreeSet<String>,
    deployer_count: usize,
}

pub(crate) fn discover(
    tree: &Tree,
    settings: &Settings,
    changed: &BTreeSet<String>,
    renderer: &mut dyn Render,
) -> Result<Vec<Instance>, Error> {
    let roots = roots::find(tree, settings.allows_remote);
    let recipes = Vec::from_iter(
        roots.iter().filter_map(|root| Some((root, root.recipe(tree, settings.allows_remote)?))),
    );
    let mut discovery = Discovery {
        tree,
        settings,
        changed,
        renderer,
        objects: Objects::new(),
        sought_names: BTreeSet::new(),
        deployer_count: 0,
    };

    let mut known: BTreeMap<&Root, Objects> = BTreeMap::new();
    let mut shared = Objects::new();
    for _ in 0..PASSES_MAX {
        let sought_count = discovery.sought_names.len();
        discovery.deployer_count = 0;

        let mut families = BTreeMap::new();
        for (root, recipe) in &recipes {
            if recipe.files(tree).any(|file| file.mentions_deployer()) {
                discovery.objects = shared.clone();
                discovery.objects.extend(known.get(root).cloned().unwrap_or_default());
            }
            families.insert(*root, discovery.family(root, recipe.clone())?);
        }

        let names = &discovery.sought_names;
        let found =
            BTreeMap::from_iter(families.iter().map(|(root, family)| (*root, sought_objects(family, names))));
        drop_deployed(tree, &mut families);
        let found_shared = shared_objects(&families, &found);

        if names.is_empty() || (names.len() == sought_count && found == known && found_shared == shared) {
            return Ok(families.into_values().flatten().collect());
        }
        known = found;
        shared = found_shared;
    }

    Err(Error::new(format!(
        "Flux's ConfigMaps and Secrets depend on each other more than {PASSES_MAX} levels deep: look for a loop"
    )))
}

impl Discovery<'_> {
    fn family(&mut self, root: &Root, recipe: Recipe) -> Result<Vec<Instance>, Error> {
        let mut first = Instance::for_root(root, recipe);
        self.render_if_needed(&mut first);
        let mut children = self.children(&first, &[])?;

        // A bootstrapped cluster deploys its own root. Only what it renders itself counts then.
        let deploys_root = |child: &Instance| {
            child.recipe.obstacle.is_none() && root.is_among(self.tree, &child.recipe.claimed)
        };
        let is_bootstrapped = children.iter().any(deploys_root);
        if is_bootstrapped {
            children.retain(deploys_root);
        }

        let mut family = Vec::new();
        for child in children {
            first.deploys_kafka |= self.descend(child, &[], &mut family)?;
        }
        if !is_bootstrapped {
            family.insert(0, first);
        }
        Ok(family)
    }

    /// Adds an environment and all that it deploys. Returns whether any of them has Kafka resources.
    fn descend(
        &mut self,
        mut instance: Instance,
        above: &[String],
        family: &mut Vec<Instance>,
    ) -> Result<bool, Error> {
        if above.len() == NESTING_MAX {
            return Err(Error::new(format!(
                "{} is deployed through more than {NESTING_MAX} levels of Flux or Argo CD: look for a loop",
                paths::shown(&instance.recipe.directory)
            )));
        }
        self.render_if_needed(&mut instance);

        let directories = [above, std::slice::from_ref(&instance.recipe.directory)].concat();
        let position = family.len();
        for child in self.children(&instance, &directories)? {
            instance.deploys_kafka |= self.descend(child, &directories, family)?;
        }

        let has_kafka = instance.deploys_kafka || instance.resources().next().is_some();
        family.insert(position, instance);
        Ok(has_kafka)
    }

    /// The environments that `parent` deploys. `directories` are those of its key's deployers.
    fn children(&mut self, parent: &Instance, directories: &[String]) -> Result<Vec<Instance>, Error> {
        let tree = self.tree;
        let is_failed = parent.failure().is_some();
        let written =
            Vec::from_iter(parent.recipe.claimed.iter().filter_map(|path| Some((path, tree.file(path)?))));

        // Without an output, the objects as they are written still tell which files are not reviewed.
        let files: Vec<&Rc<File>> = match &parent.output {
            Some(Ok(output)) => output.iter().map(|(_, file)| file).collect(),
            Some(Err(_)) => {
                written.iter().map(|(_, file)| *file).filter(|file| file.mentions_deployer()).collect()
            }
            None => Vec::new(),
        };

        let mut children = Vec::new();
        for object in files.into_iter().flat_map(|file| &file.parsed().objects) {
            let id = ObjectId::new(object, parent.recipe.namespace.as_deref());
            let Some(mut recipe) = self.follow(&id, &object["spec"]) else { continue };

            let mut ancestors = parent.key.deployers.iter().zip(directories);
            if ancestors.any(|(ancestor, directory)| *ancestor == id && *directory == recipe.directory) {
                continue;
            }
            self.count_deployer()?;

            recipe.destination = recipe.destination.or_else(|| parent.recipe.destination.clone());
            if is_failed {
                let directory = paths::shown(&parent.recipe.directory);
                recipe.refuse(format!("it is declared in {directory}, which cannot be rendered"));
                recipe.inputs.extend(
                    parent.recipe.inputs.iter().filter(|path| kustomize::is_file_name(path)).cloned(),
                );
            }

            let declares = |file: &File| {
                let is_same = |own: &Value| own["kind"] == *id.kind && own["metadata"]["name"] == *id.name;
                file.mentions_deployer() && file.parsed().objects.iter().any(is_same)
            };
            let declaring = written.iter().filter(|(_, file)| declares(file)).map(|(path, _)| *path);
            let declared_in =
                declaring.max_by_key(|path| self.changed.contains(*path)).unwrap_or(&parent.declared_in);

            let mut key = parent.key.clone();
            key.deployers.push(id);
            let spec = object["spec"].clone();
            children.push(Instance {
                key,
                recipe,
                output: None,
                spec,
                declared_in: declared_in.clone(),
                deploys_kafka: false,
            });
        }
        Ok(children)
    }

    /// Returns `None` for an object that deploys nothing.
    fn follow(&mut self, id: &ObjectId, spec: &Value) -> Option<Recipe> {
        let mut surroundings = Surroundings {
            tree: self.tree,
            allows_remote: self.settings.allows_remote,
            remotes: &self.settings.remotes,
            objects: &self.objects,
            sought_names: &mut self.sought_names,
        };

        match (id.group.as_str(), id.kind.as_str()) {
            ("kustomize.toolkit.fluxcd.io", "Kustomization") => {
                Some(flux::kustomization(id, spec, &mut surroundings))
            }
            ("helm.toolkit.fluxcd.io", "HelmRelease") => {
                Some(flux::helm_release(id, spec, &mut surroundings))
            }
            ("argoproj.io", "Application") => Some(argo::application(id, spec, &surroundings)),
            ("argoproj.io", "ApplicationSet") => Some(argo::application_set(id, spec, &surroundings)),
            _ => None,
        }
    }

    fn count_deployer(&mut self) -> Result<(), Error> {
        self.deployer_count += 1;
        if self.deployer_count > DEPLOYERS_MAX {
            return Err(Error::new(format!(
                "the repository has more than {DEPLOYERS_MAX} objects of Flux and Argo CD: render both sides, and compare \
                 them with --from and -f"
            )));
        }
        Ok(())
    }

    /// Leaves out the many applications that have not changed, and have nothing to do with Kafka.
    fn render_if_needed(&mut self, instance: &mut Instance) {
        let recipe = &instance.recipe;
        let is_changed = !recipe.inputs.is_disjoint(self.changed);
        let is_reviewed =
            instance.is_in(&self.settings.scope) && (is_changed || recipe.suggests_kafka(self.tree));

        let has_sought_object = |file: &Rc<File>| {
            let text = file.text();
            let has_kind = ["ConfigMap", "configMapGenerator", "Secret", "secretGenerator", "GitRepository"];
            has_kind.iter().any(|kind| text.contains(kind))
                && self.sought_names.iter().any(|name| text.contains(name))
        };
        let affects_others = || {
            recipe.files(self.tree).any(|file| {
                file.mentions_deployer() || (!self.sought_names.is_empty() && has_sought_object(file))
            })
        };

        if is_reviewed || affects_others() {
            instance.render(self.renderer);
        }
    }
}

/// The ConfigMaps, Secrets and sources of a family that have one of the `names`.
fn sought_objects(family: &[Instance], names: &BTreeSet<String>) -> Objects {
    let is_sought = |object: &Value| {
        matches!(file::text(&object["kind"]), "ConfigMap" | "Secret" | "GitRepository")
            && names.contains(file::text(&object["metadata"]["name"]))
    };
    let objects = family.iter().flat_map(Instance::objects).filter(|(_, object)| is_sought(object));
    objects.map(|(id, object)| (id, Rc::new(object.clone()))).collect()
}

/// The objects of the roots that deploy nothing. Any cluster may have them, so they count only where they agree.
fn shared_objects(families: &BTreeMap<&Root, Vec<Instance>>, found: &BTreeMap<&Root, Objects>) -> Objects {
    let mut shared = Objects::new();
    let mut disputed = BTreeSet::new();
    for (root, _) in families.iter().filter(|(_, family)| family.iter().all(Instance::is_root)) {
        for (id, object) in &found[root] {
            if shared.insert(id.clone(), Rc::clone(object)).is_some_and(|other| other != *object) {
                disputed.insert(id);
            }
        }
    }

    shared.retain(|id, _| !disputed.contains(id));
    shared
}

/// Drops each family whose root a remaining family deploys. Of two that deploy each other, one stays.
fn drop_deployed(tree: &Tree, families: &mut BTreeMap<&Root, Vec<Instance>>) {
    let deploying = Vec::from_iter(
        families.iter().filter(|(_, family)| !family.iter().all(Instance::is_root)).map(|(root, _)| *root),
    );

    for root in Vec::from_iter(families.keys().copied()) {
        let others = deploying.iter().filter(|other| **other != root).filter_map(|other| families.get(other));
        let mut deployed = others.flatten().filter(|instance| !instance.is_root());

        // A directory that is not rendered as deployed is still worth a review as it is. Values without their chart are not.
        let counts =
            |instance: &Instance| instance.recipe.obstacle.is_none() || matches!(root, Root::Values { .. });
        if deployed.any(|instance| counts(instance) && root.is_among(tree, &instance.recipe.claimed)) {
            families.remove(root);
        }
    }
}

impl Instance {
    pub(crate) fn for_root(root: &Root, recipe: Recipe) -> Self {
        Self {
            key: Key { root: root.clone(), deployers: Vec::new() },
            recipe,
            output: None,
            spec: Value::Null,
            declared_in: paths::shown(root.path()).to_owned(),
            deploys_kafka: false,
        }
    }

    pub(crate) fn render(&mut self, renderer: &mut dyn Render) {
        if self.output.is_none() {
            self.output = Some(self.recipe.render(renderer));
        }
    }

    pub(crate) fn is_root(&self) -> bool {
        self.key.deployers.is_empty()
    }

    /// Whether it reads a file of the directory, or is declared there.
    pub(crate) fn is_in(&self, directory: &str) -> bool {
        self.recipe.inputs.iter().chain([&self.declared_in]).any(|path| paths::is_within(path, directory))
    }

    pub(crate) fn failure(&self) -> Option<&str> {
        self.output.as_ref()?.as_ref().err().map(String::as_str)
    }

    /// The rendered manifests; none if there is no output.
    pub(crate) fn files(&self) -> &[(String, Rc<File>)] {
        match &self.output {
            Some(Ok(output)) => output,
            _ => &[],
        }
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = (ObjectId, &Value)> {
        let objects = self.files().iter().flat_map(|(_, file)| &file.parsed().objects);
        objects.map(|object| (ObjectId::new(object, self.recipe.namespace.as_deref()), object))
    }

    /// The resources of Ottla and Strimzi.
    pub(crate) fn resources(&self) -> impl Iterator<Item = (ObjectId, &Value)> {
        self.objects().filter(|(_, object)| file::is_kafka_resource(object))
    }
}
