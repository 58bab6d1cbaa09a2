//! A Helm chart as a recipe.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::file::{self, File, fields, items, text};
use crate::paths;
use crate::recipe::{NESTING_MAX, Recipe, Step, Tool};
use crate::renderer::{Job, Program};
use crate::tree::Tree;

/// The most files of a chart with its dependencies. Symlinks can make a few files appear many times.
const FILES_MAX: usize = 20_000;

/// Helm's own default depends on how it was built.
const KUBERNETES_VERSION: &str = "1.33.0";

/// Charts often leave out a resource unless the cluster has its API.
const KAFKA_APIS: [(&str, &str); 3] = [
    (
        api::API_VERSION,
        "KafkaCluster KafkaExternalCluster KafkaTopic KafkaUser KafkaGroup KafkaSchema KafkaMirrorLink KafkaConnect \
         KafkaConnector",
    ),
    ("kafka.strimzi.io/v1beta2", STRIMZI_KINDS),
    ("kafka.strimzi.io/v1", STRIMZI_KINDS),
];
const STRIMZI_KINDS: &str = "Kafka KafkaNodePool KafkaTopic KafkaUser KafkaConnect KafkaConnector";

/// How a chart is installed.
#[derive(Default)]
pub(crate) struct Release {
    pub(crate) name: String,
    /// The values, each overriding those before it.
    pub(crate) values: Vec<Rc<File>>,
    /// Replaces the chart's own `values.yaml`.
    pub(crate) omits_default_values: bool,
    /// Further options, each as `--option=value`.
    pub(crate) options: Vec<String>,
}

pub(crate) fn is_chart(tree: &Tree, directory: &str) -> bool {
    tree.entries.contains_key(&paths::join(directory, "Chart.yaml"))
}

impl Release {
    /// Adds a values file of the repository.
    pub(crate) fn add_values_file(&mut self, tree: &Tree, recipe: &mut Recipe, path: &str) {
        recipe.claimed.insert(path.to_owned());
        self.values.extend(recipe.read(tree, path).map(|(_, file)| file));
    }

    /// Whether the values suggest Kafka resources.
    pub(crate) fn hints_at_kafka(&self) -> bool {
        self.values.iter().any(|values| file::hints_at_kafka(&values.text()))
    }

    /// Adds the rendering of the chart in `directory` to a recipe, whose tool and namespace are set.
    pub(crate) fn add_to(self, tree: &Tree, recipe: &mut Recipe, directory: &str) {
        let mut files = BTreeMap::new();
        copy_chart(tree, recipe, directory, "chart", 0, &mut files);
        if self.omits_default_values {
            files.remove("chart/values.yaml");
        }

        // Values can hold whole objects, and an archive can hold any template.
        let has_archive = files.keys().any(|path| path.ends_with(".tgz"));
        recipe.may_hide_kafka |= self.values.iter().any(|values| values.mentions_resource());
        if has_archive || recipe.obstacle.is_some() {
            recipe.may_hide_kafka |= self.hints_at_kafka();
            recipe.may_hide_kafka |=
                files.keys().any(|path| path.ends_with(".tgz") && file::hints_at_kafka(path));
        }

        let mut arguments = vec![format!("--kube-version={KUBERNETES_VERSION}")];
        for (version, kinds) in KAFKA_APIS {
            arguments.push(format!("--api-versions={version}"));
            arguments.extend(kinds.split_whitespace().map(|kind| format!("--api-versions={version}/{kind}")));
        }
        arguments.extend(recipe.namespace.iter().map(|namespace| format!("--namespace={namespace}")));

        // Argo CD renders every sync as an installation, and prunes CRDs like other objects.
        let mode = if recipe.tool == Some(Tool::ArgoCd) { "--include-crds" } else { "--is-upgrade" };
        arguments.push(mode.to_owned());

        // Helm fetches the URLs in a schema. Only those in an archive cannot be left out of the copy.
        files.retain(|path, _| paths::name(path) != "values.schema.json");
        if has_archive {
            arguments.push("--skip-schema-validation".to_owned());
        }

        for (index, values) in self.values.into_iter().enumerate() {
            let name = format!("values-{index}.yaml");
            arguments.push(format!("--values={name}"));
            files.insert(name, values);
        }
        arguments.extend(self.options);
        arguments.extend(["--".to_owned(), self.name, "./chart".to_owned()]);
        recipe.steps.push(Step::Run(Job {
            program: Program::Helm,
            arguments,
            files,
            links: BTreeMap::new(),
        }));
    }
}

/// The directories of the charts that a chart names with `file://`.
pub(crate) fn local_dependencies(tree: &Tree, directory: &str) -> Vec<String> {
    let local =
        |(_, repository): (String, String)| Some(paths::join(directory, repository.strip_prefix("file://")?));
    dependencies(tree, directory).into_iter().filter_map(local).collect()
}

/// The top-level keys of the values that a chart has or reads.
pub(crate) fn value_keys(tree: &Tree, directory: &str) -> BTreeSet<String> {
    let defaults = tree.follow(&paths::join(directory, "values.yaml")).and_then(|file| file.document().ok());
    let mut keys = BTreeSet::from_iter(defaults.iter().flat_map(fields).map(|(key, _)| key.clone()));
    keys.extend(dependencies(tree, directory).into_iter().map(|(name, _)| name));

    for template in tree.below(&paths::join(directory, "templates")).filter_map(|path| tree.follow(path)) {
        for rest in template.text().split(".Values.").skip(1) {
            keys.insert(rest.chars().take_while(|next| next.is_alphanumeric() || *next == '_').collect());
        }
    }
    keys
}

/// The name and the repository of each dependency.
fn dependencies(tree: &Tree, directory: &str) -> Vec<(String, String)> {
    let mut dependencies = Vec::new();
    for name in ["Chart.yaml", "requirements.yaml"] {
        let file = tree.follow(&paths::join(directory, name));
        let document = file.and_then(|file| file.document().ok()).unwrap_or_default();
        for dependency in items(&document["dependencies"]) {
            dependencies
                .push((text(&dependency["name"]).to_owned(), text(&dependency["repository"]).to_owned()));
        }
    }
    dependencies
}

/// Copies a chart to `copy`, with its local dependencies in `charts/`, as `helm dependency build` would.
fn copy_chart(
    tree: &Tree,
    recipe: &mut Recipe,
    directory: &str,
    copy: &str,
    depth: usize,
    files: &mut BTreeMap<String, Rc<File>>,
) {
    let Some(directory) = recipe.resolve(tree, directory) else { return };
    if !is_chart(tree, &directory) {
        return recipe.refuse(format!("{} has no Chart.yaml: correct the path", paths::shown(&directory)));
    }
    recipe.claimed.insert(paths::join(&directory, "Chart.yaml"));
    if !copy_directory(tree, recipe, &directory, copy, depth, files) {
        return;
    }

    for (index, (name, repository)) in dependencies(tree, &directory).into_iter().enumerate() {
        let vendored = paths::join(&directory, "charts");
        let is_archive =
            |path: &String| paths::name(path).starts_with(&format!("{name}-")) && path.ends_with(".tgz");
        let is_vendored =
            is_chart(tree, &paths::join(&vendored, &name)) || tree.children(&vendored).any(is_archive);

        match repository.strip_prefix("file://") {
            Some(path) if path.starts_with('/') => {
                recipe.refuse(format!("the chart {name} has an absolute path: make it relative"))
            }
            Some(path) if !paths::is_within(&paths::join(&directory, path), &vendored) => {
                // An archive that was built from the directory may be out of date.
                files.retain(|path, _| paths::parent(path) != format!("{copy}/charts") || !is_archive(path));
                let copy = format!("{copy}/charts/dependency-{index}");
                copy_chart(tree, recipe, &paths::join(&directory, path), &copy, depth + 1, files);
            }
            None if !is_vendored && !repository.is_empty() => {
                recipe.may_hide_kafka |= file::hints_at_kafka(&name);
                recipe.may_hide_kafka |= files
                    .get(&format!("{copy}/values.yaml"))
                    .is_some_and(|values| file::hints_at_kafka(&values.text()));
                recipe.refuse(format!("the remote chart {name} is not fetched: commit it to {vendored}"));
            }
            _ => {}
        }
    }
}

/// Copies what Helm finds in a directory, following symlinks as it does. Returns `false` at a limit.
fn copy_directory(
    tree: &Tree,
    recipe: &mut Recipe,
    directory: &str,
    copy: &str,
    depth: usize,
    files: &mut BTreeMap<String, Rc<File>>,
) -> bool {
    for path in tree.below(directory) {
        if depth > NESTING_MAX || files.len() >= FILES_MAX {
            recipe.may_hide_kafka = true;
            recipe.refuse(format!(
                "the chart has more than {NESTING_MAX} levels or {FILES_MAX} files: look for a loop"
            ));
            return false;
        }

        let copy = paths::join(copy, paths::below(path, directory).unwrap_or_default());
        let Some(target) = recipe.resolve(tree, path) else { continue };
        if tree.is_directory(&target) {
            if !copy_directory(tree, recipe, &target, &copy, depth + 1, files) {
                return false;
            }
        } else if let Some((_, file)) = recipe.read(tree, path) {
            let has_lookup = || {
                file.text()
                    .split("{{")
                    .skip(1)
                    .filter_map(|rest| rest.split("}}").next())
                    .any(|action| action.contains("lookup "))
            };
            if copy.contains("/templates/") && file.mentions_resource() && has_lookup() {
                recipe.refuse(format!(
                    "{path} calls lookup, which needs the cluster: compare the manifests with -f"
                ));
            }
            files.insert(copy, file);
        }
    }
    true
}
