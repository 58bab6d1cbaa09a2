//! What an environment reads, and how it is rendered. A recipe is made without running anything.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use crate::file::{self, BYTES_MAX, File, ObjectId};
use crate::paths;
use crate::renderer::{Job, Render};
use crate::tree::{Entry, Tree};
use crate::variables::Variables;

/// The most levels of bases, of charts, and of objects that deploy others.
pub(crate) const NESTING_MAX: usize = 20;

/// What applies an environment, and prunes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tool {
    /// A `Kustomization` of Flux.
    Flux,
    /// An `Application` of Argo CD.
    ArgoCd,
    /// A `HelmRelease` of Flux.
    Helm,
}

/// One environment on one side.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recipe {
    /// The directory that is rendered.
    pub(crate) directory: String,
    /// Every path whose change can change the output.
    pub(crate) inputs: BTreeSet<String>,
    /// Those of the inputs that are deployed by this environment, and so are no environment of their own.
    pub(crate) claimed: BTreeSet<String>,
    pub(crate) steps: Vec<Step>,
    pub(crate) variables: Option<Variables>,
    /// The first reason for which it cannot be rendered.
    pub(crate) obstacle: Option<String>,
    /// Whether a part that cannot be read here may have Kafka resources.
    pub(crate) may_hide_kafka: bool,
    /// Whether the source is another repository, so that `directory` means nothing in this one.
    pub(crate) is_remote: bool,
    /// The ConfigMaps and Secrets that supply variables or values.
    pub(crate) referenced: Vec<Rc<Value>>,
    /// What affects the result, but does not show in the output. The keys are the subjects of sentences.
    pub(crate) premises: BTreeMap<String, Value>,

    pub(crate) tool: Option<Tool>,
    /// The namespace of the objects that have none.
    pub(crate) namespace: Option<String>,
    /// The Kubernetes cluster, if the object that deploys the environment names one.
    pub(crate) destination: Option<String>,
    /// Whether an object stays when it leaves the manifests.
    pub(crate) keeps_removed_objects: bool,
    /// Whether all objects stay when the environment itself is removed.
    pub(crate) keeps_objects_on_removal: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// A file that is applied as it is, with its path.
    Read(String, Rc<File>),
    Run(Job),
}

/// Manifests, each with its name in messages.
pub(crate) type Output = Vec<(String, Rc<File>)>;

/// What an object that deploys an environment can refer to.
pub(crate) struct Surroundings<'a> {
    pub(crate) tree: &'a Tree,
    pub(crate) allows_remote: bool,
    /// The URLs of the repository's remotes.
    pub(crate) remotes: &'a [String],
    /// The ConfigMaps, Secrets and sources of the same Kubernetes cluster, as far as they are rendered.
    pub(crate) objects: &'a BTreeMap<ObjectId, Rc<Value>>,
    /// The names of the objects that were looked for.
    pub(crate) sought_names: &'a mut BTreeSet<String>,
}

impl Surroundings<'_> {
    pub(crate) fn find(&mut self, kind: &str, namespace: &str, name: &str) -> Option<Rc<Value>> {
        if !matches!(kind, "ConfigMap" | "Secret" | "GitRepository") || name.is_empty() {
            return None;
        }
        self.sought_names.insert(name.to_owned());

        let group = if kind == "GitRepository" { "source.toolkit.fluxcd.io" } else { "" };
        let in_namespace = |namespace: &str| {
            let [group, kind, namespace, name] = [group, kind, namespace, name].map(str::to_owned);
            self.objects.get(&ObjectId { group, kind, namespace, name })
        };
        in_namespace(namespace).or_else(|| in_namespace("")).cloned()
    }

    /// Only the last part of a URL is compared, because forks and mirrors differ in the rest.
    pub(crate) fn may_be_this_repository(&self, url: &str) -> bool {
        let name = |url: &str| {
            let url = url.trim_end_matches('/').trim_end_matches(".git");
            url.rsplit(['/', ':']).next().unwrap_or_default().to_lowercase()
        };
        let is_known =
            !url.is_empty() && !url.contains("${") && !url.contains("{{") && !self.remotes.is_empty();
        !is_known || self.remotes.iter().any(|remote| name(remote) == name(url))
    }

    /// The directory that a path of a source leads to, if the repository has it.
    pub(crate) fn local_directory(&self, path: &str, recipe: &mut Recipe) -> Option<String> {
        let directory = recipe.resolve(self.tree, path)?;
        if !self.tree.is_directory(&directory) {
            recipe.refuse(format!(
                "the repository has no directory {path}: correct the path, or plan it where it is"
            ));
            return None;
        }
        Some(directory)
    }
}

impl Recipe {
    pub(crate) fn new(directory: &str) -> Self {
        Self { directory: directory.to_owned(), ..Self::default() }
    }

    pub(crate) fn refuse(&mut self, obstacle: impl Into<String>) {
        self.obstacle.get_or_insert_with(|| obstacle.into());
    }

    /// Refuses a part of an object that has other fields than the `known` ones, which are separated by spaces.
    pub(crate) fn refuse_unknown_fields(&mut self, value: &Value, location: &str, known: &str) {
        for (key, value) in file::fields(value) {
            let is_empty = value.is_null() || value.as_array().is_some_and(Vec::is_empty);
            if !is_empty && !known.split_whitespace().any(|known| known == key) {
                self.refuse(format!(
                    "{location}{key} is not followed: render it yourself, and compare with -f"
                ));
            }
        }
    }

    /// Follows the symlinks of a path, and records them as inputs.
    pub(crate) fn resolve(&mut self, tree: &Tree, path: &str) -> Option<String> {
        let resolved = tree.resolve(path);
        self.inputs.extend(resolved.passed);
        resolved.target.map_err(|obstacle| self.refuse(obstacle)).ok()
    }

    /// Records a file as an input. Returns its path without symlinks, and its contents.
    pub(crate) fn read(&mut self, tree: &Tree, path: &str) -> Option<(String, Rc<File>)> {
        let target = self.resolve(tree, path)?;
        self.inputs.insert(target.clone());

        match tree.entries.get(&target) {
            Some(Entry::File(file)) => return Some((target, Rc::clone(file))),
            Some(_) => {
                self.may_hide_kafka = true;
                self.refuse(format!(
                    "{path} exceeds {} MiB, or its name is not UTF-8: split or rename it",
                    BYTES_MAX >> 20
                ));
            }
            None if tree.is_directory(&target) => {
                self.refuse(format!("{path} is a directory: name its files"))
            }
            None => self.refuse(format!("{path} does not exist, or Git ignores it: add it")),
        }
        None
    }

    /// Adds a file of a directory whose manifests are applied as they are. Other YAML, such as values, is left out.
    pub(crate) fn add_manifest(&mut self, tree: &Tree, path: &str) {
        let is_other = |file: &Rc<File>| !file.mentions_resource() && file.parsed().objects.is_empty();
        if tree.follow(path).is_some_and(is_other) {
            return;
        }

        self.claimed.insert(path.to_owned());
        match self.read(tree, path) {
            Some((_, file)) => self.steps.push(Step::Read(path.to_owned(), file)),
            None => self.may_hide_kafka = true,
        }
    }

    /// The files among the inputs.
    pub(crate) fn files<'a>(&'a self, tree: &'a Tree) -> impl Iterator<Item = &'a Rc<File>> {
        self.inputs.iter().filter_map(|path| tree.file(path))
    }

    /// Whether the output may have Kafka resources, as far as the inputs tell.
    pub(crate) fn suggests_kafka(&self, tree: &Tree) -> bool {
        self.may_hide_kafka || self.files(tree).any(|file| file.mentions_resource())
    }

    /// Runs the steps, and substitutes the variables.
    pub(crate) fn render(&mut self, renderer: &mut dyn Render) -> Result<Output, String> {
        if let Some(obstacle) = &self.obstacle {
            return Err(obstacle.clone());
        }

        let mut output = Output::new();
        for step in &self.steps {
            output.push(match step {
                Step::Read(path, file) => (path.clone(), Rc::clone(file)),
                Step::Run(job) => {
                    (format!("{} (rendered)", paths::shown(&self.directory)), renderer.render(job)?)
                }
            });
        }

        for (name, file) in &mut output {
            if let Some(variables) = &self.variables {
                *file = substitute(file, variables, &mut self.premises)?;
            }

            // A broken document of another application does not hide a Kafka resource.
            let matters = file.mentions_resource() || file.mentions_deployer();
            if let Some(error) = file.parsed().error.as_ref().filter(|_| matters) {
                return Err(format!("{name}, {error}"));
            }
        }
        Ok(output)
    }
}

/// Substitutes the variables in each document of Kustomize's output.
fn substitute(
    file: &File,
    variables: &Variables,
    premises: &mut BTreeMap<String, Value>,
) -> Result<Rc<File>, String> {
    const SWITCH: &str = "kustomize.toolkit.fluxcd.io/substitute";

    let mut text = String::new();
    for document in file.text().split_inclusive("\n---\n") {
        let original = File::new(document);
        let is_disabled = |object: &Value| {
            ["annotations", "labels"].iter().any(|map| object["metadata"][map][SWITCH] == "disabled")
        };
        if document.contains(SWITCH) && original.parsed().objects.iter().any(is_disabled) {
            text += document;
            continue;
        }

        let substituted =
            variables.substitute(document, BYTES_MAX.saturating_sub(text.len())).ok_or_else(|| {
                format!("its variables expand to more than {} MiB: shorten them", BYTES_MAX >> 20)
            })?;
        text += &substituted.text;

        if original.mentions_resource() || original.mentions_deployer() {
            for (name, value) in substituted.skipped {
                premises.insert(format!("the variable {name}"), value.into());
            }
        }
    }
    Ok(File::new(text))
}
