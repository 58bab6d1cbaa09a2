//! The places that are environments unless Flux or Argo CD deploys them: what no kustomization and no chart uses.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::file::{self, ObjectId, fields};
use crate::helm::{self, Release};
use crate::kustomize::{self, Build};
use crate::paths;
use crate::recipe::Recipe;
use crate::tree::Tree;

/// The name that `helm template` gives a release by default.
const RELEASE_NAME: &str = "release-name";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Root {
    /// A chart with its default values, a kustomization, or the manifests directly in a directory.
    Directory(String),
    /// A chart with one values file.
    Values { chart: String, file: String },
    /// One file of a directory whose files declare the same resources, and so are not applied together.
    File(String),
}

pub(crate) fn find(tree: &Tree, allows_remote: bool) -> BTreeSet<Root> {
    let directories = BTreeSet::from_iter(tree.below("").map(|path| paths::parent(path)));
    let charts = BTreeSet::from_iter(directories.iter().copied().filter(|path| helm::is_chart(tree, path)));

    // Templates and subcharts belong to their chart, whatever they look like.
    let is_in_chart = |path: &str| {
        let mut parts = std::iter::once(path).chain(paths::ancestors(path));
        parts.any(|part| {
            matches!(paths::name(part), "templates" | "crds" | "charts")
                && charts.contains(paths::parent(part))
        })
    };
    let directories = Vec::from_iter(directories.into_iter().filter(|path| !is_in_chart(path)));

    let mut used = BTreeSet::new();
    let mut kustomizations = BTreeMap::new();
    for &directory in &directories {
        let Some(path) = kustomize::find(tree, directory) else { continue };
        let mut recipe = Recipe::default();
        Build::new(tree, &mut recipe, allows_remote).existing(directory, &Value::Null);
        used.extend(recipe.claimed.into_iter().filter(|claimed| *claimed != path));
        kustomizations.insert(directory, path);
    }

    let dependencies =
        BTreeSet::from_iter(charts.iter().flat_map(|chart| helm::local_dependencies(tree, chart)));
    let has_field = |path: &str, key: &str, value: &str| {
        tree.follow(path).and_then(|file| file.document().ok()).is_some_and(|document| document[key] == value)
    };

    let mut roots = BTreeSet::new();
    let mut installable = Vec::new();
    for &directory in &directories {
        if charts.contains(directory) {
            if !has_field(&paths::join(directory, "Chart.yaml"), "type", "library") {
                installable.push(directory);
                if !dependencies.contains(directory) {
                    roots.insert(Root::Directory(directory.to_owned()));
                }
            }
        } else if let Some(path) = kustomizations.get(directory) {
            if !used.contains(path) && !has_field(path, "kind", "Component") {
                roots.insert(Root::Directory(directory.to_owned()));
            }
        } else if !tree.children(directory).any(|path| used.contains(path)) {
            roots.extend(plain_roots(tree, directory));
        }
    }

    let loose = directories
        .iter()
        .flat_map(|directory| tree.children(directory))
        .filter(|path| !used.contains(*path));
    roots.extend(values_roots(tree, &installable, loose));
    roots
}

fn plain_roots(tree: &Tree, directory: &str) -> Vec<Root> {
    let files = Vec::from_iter(tree.children(directory).filter(|path| paths::is_manifest(path)));
    let with_resources = Vec::from_iter(
        files.iter().filter_map(|path| tree.follow(path)).filter(|file| file.mentions_resource()),
    );

    let mut seen = BTreeSet::new();
    let has_rivals = with_resources.len() > 1
        && with_resources.iter().any(|file| {
            let resources = file.parsed().objects.iter().filter(|object| file::is_kafka_resource(object));
            let ids = BTreeSet::from_iter(resources.map(|object| ObjectId::new(object, None)));
            !ids.into_iter().all(|id| seen.insert(id))
        });

    if has_rivals {
        files.into_iter().map(|path| Root::File(path.clone())).collect()
    } else {
        Vec::from_iter(files.first().map(|_| Root::Directory(directory.to_owned())))
    }
}

/// Pairs each file that looks like values with the charts that it fits best.
fn values_roots<'a>(tree: &Tree, charts: &[&str], files: impl Iterator<Item = &'a String>) -> Vec<Root> {
    let known_keys = Vec::from_iter(charts.iter().map(|chart| (*chart, helm::value_keys(tree, chart))));
    let is_charts_own = |path: &str| {
        matches!(paths::name(path), "values.yaml" | "Chart.yaml" | "requirements.yaml" | "values.schema.json")
            && helm::is_chart(tree, paths::parent(path))
    };

    let mut roots = Vec::new();
    for path in files.filter(|path| !charts.is_empty() && paths::is_manifest(path) && !is_charts_own(path)) {
        let Some(values) = tree.follow(path).and_then(|file| file.document().ok()) else { continue };
        if kustomize::is_file_name(path) || !values["apiVersion"].is_null() && !values["kind"].is_null() {
            continue;
        }

        let is_named_values = path.contains("values");
        let fit = |(chart, known): &(&'_ str, BTreeSet<String>)| {
            let known_count = fields(&values).filter(|(key, _)| known.contains(*key)).count();
            let is_inside = paths::is_within(path, chart) && !chart.is_empty();
            let fits = if is_inside {
                known_count > 0 || is_named_values
            } else {
                known_count * 2 > fields(&values).count() || (known_count > 0 && is_named_values)
            };

            let shared_depth =
                paths::components(path).zip(paths::components(chart)).take_while(|(a, b)| a == b).count();
            let is_named_after_chart = path.contains(paths::name(chart));
            fits.then_some((is_inside, known_count, is_named_after_chart, shared_depth))
        };

        let best = known_keys.iter().filter_map(fit).max();
        for (chart, _) in known_keys.iter().filter(|chart| best.is_some() && fit(chart) == best) {
            roots.push(Root::Values { chart: (*chart).to_owned(), file: path.clone() });
        }
    }
    roots
}

impl Root {
    /// Returns `None` if this side has nothing there.
    pub(crate) fn recipe(&self, tree: &Tree, allows_remote: bool) -> Option<Recipe> {
        let mut release = Release { name: RELEASE_NAME.to_owned(), ..Release::default() };
        let mut recipe = Recipe::new(self.path());

        match self {
            Self::Directory(directory) if helm::is_chart(tree, directory) => {
                release.add_to(tree, &mut recipe, directory)
            }
            Self::Directory(directory) if kustomize::find(tree, directory).is_some() => {
                Build::new(tree, &mut recipe, allows_remote).existing(directory, &Value::Null);
            }
            Self::Directory(directory) => {
                let manifests = tree.children(directory).filter(|path| paths::is_manifest(path));
                manifests.for_each(|path| recipe.add_manifest(tree, path));
            }
            Self::Values { chart, file }
                if helm::is_chart(tree, chart) && tree.entries.contains_key(file) =>
            {
                release.add_values_file(tree, &mut recipe, file);
                release.add_to(tree, &mut recipe, chart);
            }
            Self::File(path) if tree.entries.contains_key(path) => recipe.add_manifest(tree, path),
            Self::Values { .. } | Self::File(_) => {}
        }
        (!recipe.inputs.is_empty()).then_some(recipe)
    }

    /// Whether one of the files that another environment has `claimed` is what makes this an environment.
    pub(crate) fn is_among(&self, tree: &Tree, claimed: &BTreeSet<String>) -> bool {
        match self {
            Self::Directory(directory) if helm::is_chart(tree, directory) => {
                claimed.contains(&paths::join(directory, "Chart.yaml"))
            }
            Self::Directory(directory) => match kustomize::find(tree, directory) {
                Some(path) => claimed.contains(&path),
                None => tree.children(directory).any(|path| claimed.contains(path)),
            },
            Self::Values { file, .. } | Self::File(file) => claimed.contains(file),
        }
    }

    /// The directory or file that is rendered.
    pub(crate) fn path(&self) -> &str {
        match self {
            Self::Directory(path) | Self::File(path) | Self::Values { chart: path, .. } => path,
        }
    }

    pub(crate) fn name(&self) -> String {
        match self {
            Self::Directory(path) | Self::File(path) => paths::shown(path).to_owned(),
            Self::Values { chart, file } => {
                format!("{} with {}", paths::shown(chart), paths::below(file, chart).unwrap_or(file))
            }
        }
    }
}
