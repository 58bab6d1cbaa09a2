//! Flux's `Kustomization` and `HelmRelease` as recipes.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::file::{self, File, ObjectId, fields, given, items, text};
use crate::glob::IgnoreRules;
use crate::helm::Release;
use crate::kustomize::{self, Build};
use crate::paths;
use crate::recipe::{Recipe, Step, Surroundings, Tool};
use crate::tree::{Entry, Tree};
use crate::variables::{Variable, Variables};

/// The fields that are followed, or that do not change the output.
const KUSTOMIZATION_FIELDS: &str = "path sourceRef targetNamespace namePrefix nameSuffix patches components images \
    commonMetadata postBuild prune deletionPolicy kubeConfig force decryption dependsOn healthChecks healthCheckExprs \
    interval retryInterval serviceAccountName suspend timeout wait";
const RELEASE_FIELDS: &str = "chart values valuesFrom releaseName targetNamespace storageNamespace kubeConfig \
    dependsOn driftDetection healthCheckExprs install interval maxHistory persistentClient rollback serviceAccountName \
    suspend test timeout uninstall upgrade waitStrategy";

/// The YAML files that Flux leaves out of a source that has no `spec.ignore`.
const IGNORED_BY_DEFAULT: &str = ".github/\n.circleci/\n.travis.yml\n.gitlab-ci.yml\nappveyor.yml\n.drone.yml\n\
    cloudbuild.yaml\ncodeship-services.yml\ncodeship-steps.yml\n.goreleaser.yml\n.sops.yaml\n.flux.yaml";

/// The annotation with which Kustomize leaves an object out of its output.
const LOCAL_CONFIG: &str = "config.kubernetes.io/local-config";

pub(crate) fn kustomization(id: &ObjectId, spec: &Value, surroundings: &mut Surroundings<'_>) -> Recipe {
    let tree = surroundings.tree;
    let mut recipe = Recipe::new(&paths::join("", text(&spec["path"])));
    recipe.tool = Some(Tool::Flux);
    recipe.keeps_removed_objects = spec["prune"] == false;
    recipe.keeps_objects_on_removal = match text(&spec["deletionPolicy"]) {
        "" | "MirrorPrune" => recipe.keeps_removed_objects,
        policy => policy == "Orphan",
    };
    set_destination(&mut recipe, spec);

    recipe.refuse_unknown_fields(spec, "spec.", KUSTOMIZATION_FIELDS);
    recipe.refuse_unknown_fields(&spec["postBuild"], "spec.postBuild.", "substitute substituteFrom");
    recipe.variables = variables(id, &spec["postBuild"], &mut recipe, surroundings);

    let Some((directory, rules)) = source(id, &spec["sourceRef"], &mut recipe, surroundings) else {
        recipe.may_hide_kafka |= file::hints_at_kafka(&format!("{} {spec}", id.name));
        return recipe;
    };

    let edits = edits(spec);
    let is_edited = fields(&edits).next().is_some() || recipe.variables.is_some();
    if kustomize::find(tree, &directory).is_some() {
        Build::new(tree, &mut recipe, surroundings.allows_remote).existing(&directory, &edits);
    } else {
        let resources = generated_resources(tree, &directory, &rules);
        let needs_build = |path: &String| {
            tree.is_directory(path)
                || tree.follow(path).is_some_and(|file| file.text().contains(LOCAL_CONFIG))
        };
        if is_edited || resources.iter().any(needs_build) {
            Build::new(tree, &mut recipe, surroundings.allows_remote)
                .generated(&directory, &resources, &edits);
        } else {
            resources.iter().for_each(|path| recipe.add_manifest(tree, path));
        }
    }

    recipe.may_hide_kafka |= File::new(edits.to_string()).mentions_resource();
    check_artifact(tree, &mut recipe, &rules);
    recipe
}

pub(crate) fn helm_release(id: &ObjectId, spec: &Value, surroundings: &mut Surroundings<'_>) -> Recipe {
    let tree = surroundings.tree;
    let chart = &spec["chart"]["spec"];
    let mut recipe = Recipe::new(&paths::join("", text(&chart["chart"])));
    recipe.tool = Some(Tool::Helm);
    recipe.namespace = Some(given(&spec["targetNamespace"]).unwrap_or(&id.namespace).to_owned());
    recipe.namespace.take_if(|namespace| namespace.is_empty());
    set_destination(&mut recipe, spec);

    let name = match (given(&spec["releaseName"]), given(&spec["targetNamespace"])) {
        (Some(name), _) => name.to_owned(),
        (None, Some(namespace)) => format!("{namespace}-{}", id.name),
        (None, None) => id.name.clone(),
    };
    // Flux uninstalls a release before it installs it under another name.
    recipe
        .premises
        .insert("the release's name or storage".to_owned(), json!([name, spec["storageNamespace"]]));

    let source = source(id, &chart["sourceRef"], &mut recipe, surroundings);
    recipe.refuse_unknown_fields(spec, "spec.", RELEASE_FIELDS);
    recipe.refuse_unknown_fields(
        chart,
        "spec.chart.spec.",
        "chart version sourceRef interval reconcileStrategy valuesFiles ignoreMissingValuesFiles verify",
    );

    let mut release = Release { name, ..Release::default() };
    for path in items(&chart["valuesFiles"]).iter().filter(|_| source.is_some()) {
        let path = paths::join("", text(path));
        release.omits_default_values = true;
        if chart["ignoreMissingValuesFiles"] != true || tree.entries.contains_key(&path) {
            release.add_values_file(tree, &mut recipe, &path);
        }
    }
    for reference in items(&spec["valuesFrom"]) {
        add_values_from(id, reference, &mut release, &mut recipe, surroundings);
    }
    if spec["values"].is_object() {
        release.values.push(File::new(spec["values"].to_string()));
    }

    match source {
        Some((directory, rules)) => {
            release.add_to(tree, &mut recipe, &directory);
            check_artifact(tree, &mut recipe, &rules);
        }
        None => {
            recipe.may_hide_kafka |=
                release.hints_at_kafka() || file::hints_at_kafka(&format!("{} {spec}", id.name));
        }
    }
    recipe
}

fn set_destination(recipe: &mut Recipe, spec: &Value) {
    recipe.destination = spec.get("kubeConfig").map(Value::to_string);
    recipe.premises.insert("the Kubernetes cluster".to_owned(), spec["kubeConfig"].clone());
}

/// The fields that Flux sets in the kustomization.
fn edits(spec: &Value) -> Value {
    let mut edits = json!({"namespace": spec["targetNamespace"], "commonAnnotations": spec["commonMetadata"]["annotations"]});
    for key in ["namePrefix", "nameSuffix", "patches", "components", "images"] {
        edits[key] = spec[key].clone();
    }
    if let Some(labels) = spec["commonMetadata"].get("labels") {
        edits["labels"] = json!([{"pairs": labels}]);
    }
    if spec["force"] == true {
        edits["commonAnnotations"] = Value::from_iter(
            fields(&edits["commonAnnotations"])
                .map(|(key, value)| (key.as_str(), value.clone()))
                .chain([("kustomize.toolkit.fluxcd.io/force", json!("enabled"))]),
        );
    }
    kustomize::without_empty_fields(&edits)
}

/// The recipe's directory without symlinks, and what Flux ignores. Returns `None` if the source is not this repository.
fn source(
    id: &ObjectId,
    reference: &Value,
    recipe: &mut Recipe,
    surroundings: &mut Surroundings<'_>,
) -> Option<(String, IgnoreRules)> {
    let tree = surroundings.tree;
    let namespace = given(&reference["namespace"]).unwrap_or(&id.namespace);
    let kind = given(&reference["kind"]).unwrap_or("chart");
    let source = surroundings.find(kind, namespace, text(&reference["name"])).unwrap_or_default();
    let spec = &source["spec"];

    let origin =
        json!([kind, reference["name"], spec["url"], spec["ref"], spec["include"], spec["sparseCheckout"]]);
    recipe.premises.insert("the source or its revision".to_owned(), origin);

    if kind != "GitRepository" || !surroundings.may_be_this_repository(text(&spec["url"])) {
        // An artifact or a bucket is often made from this repository, and then has its paths.
        let may_be_copy = matches!(kind, "OCIRepository" | "Bucket" | "ExternalArtifact");
        if may_be_copy && !recipe.directory.is_empty() {
            recipe.may_hide_kafka |=
                tree.below(&recipe.directory).any(|path| kustomize::suggests_kafka(tree, path));
        }

        recipe.is_remote = true;
        recipe.refuse(format!("its source is a remote {kind}: render it yourself, and compare with -f"));
        return None;
    }
    let directory = surroundings.local_directory(&recipe.directory.clone(), recipe)?;
    if !items(&spec["include"]).is_empty() {
        recipe.refuse("its GitRepository includes others: render it yourself, and compare with -f");
    }

    let mut rules = IgnoreRules::default();
    if spec["ignore"].is_null() {
        rules.add("", IGNORED_BY_DEFAULT);
    }
    let mut files = Vec::from_iter(tree.entries.keys().filter(|path| path.ends_with(".sourceignore")));
    files.sort_by_key(|path| path.len());
    for path in files.into_iter().filter(|path| paths::name(path) == ".sourceignore") {
        recipe.inputs.insert(path.clone());
        rules.add(paths::parent(path), &tree.follow(path).map(|file| file.text()).unwrap_or_default());
    }
    rules.add("", text(&spec["ignore"]));
    Some((directory, rules))
}

/// Refuses a render of files that Flux may not get from its source.
fn check_artifact(tree: &Tree, recipe: &mut Recipe, rules: &IgnoreRules) {
    let is_rendered = recipe.steps.iter().any(|step| matches!(step, Step::Run(_)));
    let matters = |path: &&String| paths::is_manifest(path) || path.ends_with(".tpl");
    let is_link = |path: &&String| matches!(tree.entries.get(*path), Some(Entry::Link(_)));

    if let Some(link) = recipe.inputs.iter().find(is_link) {
        recipe.refuse(format!("{link} is a symlink, which Flux may leave out of its source: use a file"));
    } else if let Some(path) =
        recipe.inputs.iter().filter(matters).find(|path| is_rendered && rules.ignores(path))
    {
        recipe.refuse(format!("Flux ignores {path}, which the render reads: remove the file or the rule"));
    }
}

/// What Flux lists for a directory without a kustomization: all YAML files, and the directories that have one.
fn generated_resources(tree: &Tree, directory: &str, rules: &IgnoreRules) -> Vec<String> {
    let mut resources = BTreeSet::new();
    for path in tree.below(directory).filter(|path| !rules.ignores(path)) {
        let between = paths::ancestors(path).take_while(|ancestor| *ancestor != directory);
        let outermost = between.filter(|ancestor| kustomize::find(tree, ancestor).is_some()).last();
        let is_submodule = matches!(tree.entries[path], Entry::Submodule(_));

        if let Some(base) = outermost {
            resources.insert(base.to_owned());
        } else if path.ends_with(".yaml") || path.ends_with(".yml") || is_submodule {
            resources.insert(path.clone());
        }
    }
    resources.into_iter().collect()
}

/// Returns `None` if Flux substitutes nothing.
fn variables(
    id: &ObjectId,
    post_build: &Value,
    recipe: &mut Recipe,
    surroundings: &mut Surroundings<'_>,
) -> Option<Variables> {
    let mut variables = Variables::default();
    for reference in items(&post_build["substituteFrom"]) {
        match referenced_data(id, reference, recipe, surroundings) {
            Some(data) => variables.values.extend(data),
            None => variables.is_incomplete = true,
        }
    }
    for (name, value) in fields(&post_build["substitute"]) {
        variables.values.insert(name.clone(), Variable::Plain(scalar(value)));
    }

    for value in variables.values.values_mut() {
        if let Variable::Plain(text) = value {
            text.retain(|character| character != '\n');
        }
    }
    (variables.is_incomplete || !variables.values.is_empty()).then_some(variables)
}

fn add_values_from(
    id: &ObjectId,
    reference: &Value,
    release: &mut Release,
    recipe: &mut Recipe,
    surroundings: &mut Surroundings<'_>,
) {
    let key = given(&reference["valuesKey"]).unwrap_or("values.yaml");
    let data = referenced_data(id, reference, recipe, surroundings).unwrap_or_default();
    let subject = format!("{key} of the {} {}", text(&reference["kind"]), text(&reference["name"]));

    match (data.into_iter().find(|(own, _)| own == key), given(&reference["targetPath"])) {
        (Some((_, Variable::Plain(value))), Some(path)) => {
            release.options.push(format!("--set={path}={value}"));
        }
        (Some((_, Variable::Plain(values))), None) => release.values.push(File::new(values)),
        (Some((_, Variable::Encrypted(value))), _) => {
            recipe.refuse(format!("{subject} is encrypted: render the chart yourself, and compare with -f"));
            recipe.premises.insert(subject, value.into());
        }
        (None, _) if reference["optional"] == true => {}
        (None, _) => recipe.refuse(format!(
            "the repository lacks {subject}: render the chart yourself, and compare with -f"
        )),
    }
}

/// The data of a ConfigMap or Secret; `None` if the repository lacks it.
fn referenced_data(
    id: &ObjectId,
    reference: &Value,
    recipe: &mut Recipe,
    surroundings: &mut Surroundings<'_>,
) -> Option<Vec<(String, Variable)>> {
    let kind = text(&reference["kind"]);
    let name = text(&reference["name"]);
    let Some(object) = surroundings.find(kind, &id.namespace, name) else {
        recipe
            .premises
            .insert(format!("the use of the {kind} {name}, which the repository lacks,"), true.into());
        return None;
    };

    let variable = |value: &Value, is_base64: bool| {
        let value = scalar(value);
        if value.starts_with("ENC[") {
            return Variable::Encrypted(value);
        }
        if !is_base64 {
            return Variable::Plain(value);
        }
        match BASE64_STANDARD.decode(value.replace('\n', "")) {
            Ok(bytes) => Variable::Plain(String::from_utf8_lossy(&bytes).into_owned()),
            Err(_) => Variable::Encrypted(value),
        }
    };
    let data = fields(&object["data"]).map(|(key, value)| (key.clone(), variable(value, kind == "Secret")));
    let plain = fields(&object["stringData"]).map(|(key, value)| (key.clone(), variable(value, false)));
    let data = Vec::from_iter(BTreeMap::from_iter(data.chain(plain)));

    recipe.referenced.push(object);
    Some(data)
}

fn scalar(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
