//! Selects the jars that an artifact needs at run time.
//!
//! As in Maven, the version nearest to the root wins, and among equally near ones the first. The root's
//! `dependencyManagement` overrides the versions of indirect dependencies, and adds exclusions to all.

use std::collections::{BTreeSet, VecDeque};

use super::model::{Dependency, Model, Models};
use super::xml::Element;
use super::{Artifact, Documents, version};

const RELOCATIONS_MAX: usize = 8;
const ARTIFACT_COUNT_MAX: usize = 1000;

/// The jars of `root`, its own first.
///
/// # Errors
/// A POM is missing, unusable or beyond the limits, or no version is in a range.
pub fn resolve(root: &Artifact, documents: &mut dyn Documents) -> Result<Vec<Artifact>, String> {
    let mut models = Models::new(documents);
    let root = locate(root, &mut models)?;
    let root_model = models.get(&root)?;

    // What the root expects from the worker is not installed for its dependencies either.
    let provided = root_model.dependencies.iter().filter(|dependency| dependency.scope == "provided");
    let mut selected: BTreeSet<_> = provided.map(|dependency| dependency.artifact.unversioned()).collect();
    selected.insert(root.unversioned());

    let mut queue = VecDeque::from([(root.clone(), BTreeSet::new())]);
    let mut jars = Vec::new();
    while let Some((artifact, exclusions)) = queue.pop_front() {
        let is_root = artifact == root;
        for declared in &models.get(&artifact)?.dependencies {
            let is_needed = matches!(declared.scope.as_str(), "" | "compile" | "runtime")
                && (is_root || !declared.is_optional);
            if !is_needed
                || is_excluded(&declared.artifact, &exclusions)
                || selected.contains(&declared.artifact.unversioned())
            {
                continue;
            }

            let mut dependency = managed_by(&root_model, declared);
            if is_root {
                dependency.artifact.version.clone_from(&declared.artifact.version);
            }
            let located = locate(&dependency.artifact, &mut models)
                .map_err(|cause| format!("a dependency of {artifact}: {cause}"))?;
            if !is_excluded(&located, &exclusions) && selected.insert(located.unversioned()) {
                queue.push_back((located, exclusions.iter().cloned().chain(dependency.exclusions).collect()));
            }
            if selected.len() > ARTIFACT_COUNT_MAX {
                return Err(format!(
                    "{root} has more than {ARTIFACT_COUNT_MAX} dependencies; put it into the workers' image"
                ));
            }
        }
        if artifact.extension == "jar" {
            jars.push(artifact);
        }
    }
    Ok(jars)
}

fn is_excluded(artifact: &Artifact, exclusions: &BTreeSet<[String; 2]>) -> bool {
    let matches = |pattern: &str, value: &str| pattern == "*" || pattern == value;
    exclusions.iter().any(|[group, name]| matches(group, &artifact.group) && matches(name, &artifact.name))
}

fn managed_by(root: &Model, declared: &Dependency) -> Dependency {
    let mut dependency = declared.clone();
    if let Some(managed) = root.managed(&declared.artifact) {
        if !managed.artifact.version.is_empty() {
            dependency.artifact.version.clone_from(&managed.artifact.version);
        }
        dependency.exclusions.extend_from_slice(&managed.exclusions);
    }
    dependency
}

/// Replaces a range by a version, and follows relocations.
fn locate(declared: &Artifact, models: &mut Models<'_>) -> Result<Artifact, String> {
    let mut artifact = declared.clone();
    if version::is_range(&artifact.version) {
        artifact.version = newest_in_range(declared, models.documents)?;
    }
    for _ in 0..=RELOCATIONS_MAX {
        let Some(target) = models.get(&artifact)?.relocation.clone() else { return Ok(artifact) };
        artifact = Artifact { extension: artifact.extension, classifier: artifact.classifier, ..target };
    }
    Err(format!("{declared} is relocated more than {RELOCATIONS_MAX} times; use its current coordinates"))
}

fn newest_in_range(artifact: &Artifact, documents: &mut dyn Documents) -> Result<String, String> {
    let range = &artifact.version;
    if !range.contains(',') {
        return Ok(range.trim_matches(['[', ']', ' ']).to_owned());
    }

    let mut versions = Vec::new();
    for list in documents.version_lists(artifact)? {
        let list = Element::parse(&list).map_err(|cause| {
            format!("cannot read the versions of {artifact}: {cause}; check the repository")
        })?;
        versions.extend(list.children_at("versioning/versions").iter().map(|version| version.text.clone()));
    }
    versions.retain(|candidate| !candidate.ends_with("-SNAPSHOT") && version::contains(range, candidate));
    let newest = versions.into_iter().max_by(|left, right| version::compare(left, right));
    newest.ok_or_else(|| {
        format!("no repository has a version of {artifact}; add its repository to repositories")
    })
}
