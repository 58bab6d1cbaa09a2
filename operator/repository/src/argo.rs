//! Argo CD's `Application` as a recipe, and the files that an `ApplicationSet` depends on.

use serde_json::{Value, json};

use crate::file::{self, File, ObjectId, fields, given, items, text};
use crate::glob::{self, Dialect};
use crate::helm::{self, Release};
use crate::kustomize::{self, Build};
use crate::paths;
use crate::recipe::{Recipe, Surroundings, Tool};
use crate::tree::{Entry, Tree};

/// The fields that are followed, or that do not change the output.
const APPLICATION_FIELDS: &str =
    "source sources destination project syncPolicy ignoreDifferences info revisionHistoryLimit";
const SOURCE_FIELDS: &str = "repoURL targetRevision path ref name helm kustomize directory";
const HELM_FIELDS: &str = "valueFiles values valuesObject parameters releaseName ignoreMissingValueFiles \
    kubeVersion apiVersions skipCrds skipTests skipSchemaValidation passCredentials version";
const KUSTOMIZE_FIELDS: &str = "namespace namePrefix nameSuffix commonLabels commonAnnotations patches components \
    replicas images forceCommonLabels forceCommonAnnotations version";

pub(crate) fn application(id: &ObjectId, spec: &Value, surroundings: &Surroundings<'_>) -> Recipe {
    let sources = sources(spec);
    let first_path = sources.iter().find_map(|source| given(&source["path"]));
    let mut recipe = Recipe::new(&paths::join("", first_path.unwrap_or_default()));
    recipe.tool = Some(Tool::ArgoCd);
    recipe.is_remote = true;

    let destination = &spec["destination"];
    let cluster = given(&destination["server"]).unwrap_or(text(&destination["name"]));
    recipe.namespace = given(&destination["namespace"]).map(str::to_owned);
    recipe.destination = Some(cluster.to_owned());

    let origins =
        sources.iter().map(|source| json!([source["repoURL"], source["targetRevision"]]).to_string());
    let origins = std::collections::BTreeSet::from_iter(origins);
    recipe.premises.insert("the source or its revision".to_owned(), Value::from_iter(origins));
    recipe.premises.insert("the Kubernetes cluster".to_owned(), cluster.into());

    for source in sources.iter().filter(|source| source["ref"].is_null() || !source["path"].is_null()) {
        add_source(id, source, sources, &mut recipe, surroundings);
    }

    recipe.refuse_unknown_fields(spec, "spec.", APPLICATION_FIELDS);
    if items(&spec["syncPolicy"]["syncOptions"]).contains(&json!("Force=true")) {
        recipe.refuse("its sync option Force=true can delete and create every object: remove the option");
    }
    if recipe.is_remote {
        recipe.may_hide_kafka |= file::hints_at_kafka(&format!("{} {spec}", id.name));
    }
    recipe
}

/// An `ApplicationSet` is never rendered. Where it only applies directories, those are environments of their own.
pub(crate) fn application_set(id: &ObjectId, spec: &Value, surroundings: &Surroundings<'_>) -> Recipe {
    let tree = surroundings.tree;
    let mut recipe = Recipe::new("");
    recipe.is_remote = true;
    recipe.refuse("an ApplicationSet is not expanded: render its applications yourself, and compare with -f");
    recipe.may_hide_kafka = file::hints_at_kafka(&format!("{} {spec}", id.name));

    let mut generators = Vec::from_iter(items(&spec["generators"]));
    let mut generated_directories = Vec::new();
    while let Some(generator) = generators.pop() {
        generators.extend(fields(generator).flat_map(|(_, settings)| items(&settings["generators"])));
        generated_directories
            .extend(items(&generator["git"]["directories"]).iter().map(|entry| text(&entry["path"])));

        for pattern in items(&generator["git"]["files"]).iter().map(|entry| text(&entry["path"])) {
            let Some(matcher) = glob::compile(pattern, Dialect::ArgoCd) else { continue };
            recipe.inputs.extend(tree.below("").filter(|path| matcher.is_match(path)).cloned());
            generated_directories.push(pattern);
        }
    }

    for source in sources(&spec["template"]["spec"]) {
        let path = text(&source["path"]);
        let is_generated = path.starts_with("{{") && !generated_directories.is_empty();
        let patterns = if is_generated { generated_directories.clone() } else { vec![path] };
        let has_options = ["helm", "kustomize", "plugin"].iter().any(|key| !source[key].is_null());

        for pattern in patterns.into_iter().filter(|pattern| !pattern.is_empty()) {
            let files = Vec::from_iter(tree.below(&fixed_directory(pattern)));
            recipe.may_hide_kafka |= files.iter().any(|path| kustomize::suggests_kafka(tree, path));
            if has_options || !spec["templatePatch"].is_null() {
                recipe.inputs.extend(files.into_iter().cloned());
            }
        }
        for pattern in items(&source["helm"]["valueFiles"]).iter().map(text) {
            let pattern = match pattern.strip_prefix('$').and_then(|rest| rest.split_once('/')) {
                Some((_reference, from_top)) => from_top.to_owned(),
                None => paths::join(path, pattern),
            };
            let directory = fixed_directory(&pattern);
            let files =
                tree.below(&directory).chain(tree.entries.get_key_value(&directory).map(|(path, _)| path));
            recipe.inputs.extend(files.filter(|path| paths::is_manifest(path)).cloned());
        }
    }

    recipe.inputs.retain(|path| !paths::is_document(path));
    recipe
}

/// The part of a path before its first template or wildcard.
fn fixed_directory(pattern: &str) -> String {
    let fixed = paths::components(pattern).take_while(|part| !part.contains(['{', '*', '?', '[']));
    Vec::from_iter(fixed).join("/")
}

fn sources(spec: &Value) -> &[Value] {
    match (items(&spec["sources"]), spec.get("source")) {
        ([], Some(source)) => std::slice::from_ref(source),
        (sources, _) => sources,
    }
}

fn add_source(
    id: &ObjectId,
    source: &Value,
    all: &[Value],
    recipe: &mut Recipe,
    surroundings: &Surroundings<'_>,
) {
    let tree = surroundings.tree;
    let path = paths::join("", text(&source["path"]));

    let is_local = source["chart"].is_null() && surroundings.may_be_this_repository(text(&source["repoURL"]));
    if !is_local {
        recipe.refuse("its source is a remote chart or repository: render it yourself, and compare with -f");
    }
    let directory = if is_local { surroundings.local_directory(&path, recipe) } else { None };
    let release = release(id, &source["helm"], directory.as_deref(), all, recipe, surroundings);
    let Some(directory) = directory else {
        recipe.may_hide_kafka |= release.hints_at_kafka() || file::hints_at_kafka(&source.to_string());
        return;
    };

    recipe.is_remote = false;
    recipe.refuse_unknown_fields(source, "the source's ", SOURCE_FIELDS);
    for name in [".argocd-source.yaml".to_owned(), format!(".argocd-source-{}.yaml", id.name)] {
        let overrides = paths::join(&directory, &name);
        if tree.entries.contains_key(&overrides) {
            recipe.refuse(format!("{overrides} is not followed: move its settings to the Application"));
            recipe.inputs.insert(overrides);
        }
    }

    // A field for one kind of source decides. Otherwise the files do.
    let is_kind = |key: &str, is_detected: bool| {
        let explicit = ["helm", "kustomize", "directory"].into_iter().find(|key| !source[key].is_null());
        explicit.map_or(is_detected, |explicit| explicit == key)
    };
    if is_kind("helm", helm::is_chart(tree, &directory)) {
        release.add_to(tree, recipe, &directory);
    } else if is_kind("kustomize", kustomize::find(tree, &directory).is_some()) {
        let options = &source["kustomize"];
        recipe.refuse_unknown_fields(options, "the source's kustomize.", KUSTOMIZE_FIELDS);
        Build::new(tree, recipe, surroundings.allows_remote).existing(&directory, &edits(options));
    } else {
        add_directory(tree, &directory, &source["directory"], recipe);
    }
}

/// The fields that Argo CD sets in the kustomization.
fn edits(options: &Value) -> Value {
    let mut edits = json!({});
    for key in [
        "namespace",
        "namePrefix",
        "nameSuffix",
        "commonLabels",
        "commonAnnotations",
        "patches",
        "components",
        "replicas",
    ] {
        edits[key] = options[key].clone();
    }

    // An image is `[OLD=]NAME[:TAG][@DIGEST]`.
    let image = |image: &str| {
        let (old, new) = image.split_once('=').map_or((None, image), |(old, new)| (Some(old), new));
        let (new, digest) = new.split_once('@').unwrap_or((new, ""));
        let (new, tag) = new.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((new, ""));
        kustomize::without_empty_fields(
            &json!({"name": old.unwrap_or(new), "newName": new, "newTag": tag, "digest": digest}),
        )
    };
    edits["images"] = items(&options["images"]).iter().map(text).map(image).collect();
    kustomize::without_empty_fields(&edits)
}

/// `directory` is that of a local chart.
fn release(
    id: &ObjectId,
    options: &Value,
    directory: Option<&str>,
    sources: &[Value],
    recipe: &mut Recipe,
    surroundings: &Surroundings<'_>,
) -> Release {
    let tree = surroundings.tree;
    let name = given(&options["releaseName"]).unwrap_or(&id.name).to_owned();
    let mut release = Release { name, ..Release::default() };
    recipe.refuse_unknown_fields(options, "the source's helm.", HELM_FIELDS);

    for entry in items(&options["valueFiles"]).iter().map(text) {
        let Some(path) = values_path(entry, directory, sources, surroundings) else {
            recipe.refuse("a values file is not in this repository: render it yourself, and compare with -f");
            continue;
        };
        let is_pattern = path.contains(['*', '?', '[', '$']);
        if options["ignoreMissingValueFiles"] != true
            || is_pattern
            || tree.resolve(&path).target.map_or(true, |target| tree.entries.contains_key(&target))
        {
            release.add_values_file(tree, recipe, &path);
        }
    }

    if options["valuesObject"].is_object() {
        release.values.push(File::new(options["valuesObject"].to_string()));
    } else if let Some(values) = given(&options["values"]) {
        release.values.push(File::new(values));
    }

    for parameter in items(&options["parameters"]) {
        let option = if parameter["forceString"] == true { "--set-string" } else { "--set" };
        let value = parameter["value"].as_str().map_or_else(|| parameter["value"].to_string(), str::to_owned);
        if value.contains("$ARGOCD_") || value.contains("${ARGOCD_") {
            recipe.refuse(
                "a Helm parameter has a variable of Argo CD: render it yourself, and compare with -f",
            );
        }

        // Argo CD escapes commas, except in a list.
        let is_list = value.starts_with('{') && value.ends_with('}');
        let value = if is_list { value } else { value.replace("\\,", ",").replace(',', "\\,") };
        release.options.push(format!("{option}={}={value}", text(&parameter["name"])));
    }
    release.options.extend(given(&options["kubeVersion"]).map(|version| format!("--kube-version={version}")));
    release
        .options
        .extend(items(&options["apiVersions"]).iter().map(|api| format!("--api-versions={}", text(api))));
    if options["skipCrds"] == true {
        release.options.push("--include-crds=false".to_owned());
    }
    release
}

/// The path of an entry of `valueFiles`, if it is in this repository.
fn values_path(
    entry: &str,
    directory: Option<&str>,
    sources: &[Value],
    surroundings: &Surroundings<'_>,
) -> Option<String> {
    if let Some((reference, path)) = entry.strip_prefix('$').and_then(|rest| rest.split_once('/')) {
        let source = sources.iter().find(|source| source["ref"] == reference)?;
        return surroundings.may_be_this_repository(text(&source["repoURL"])).then(|| paths::join("", path));
    }

    let directory = directory.filter(|_| !entry.contains("://"))?;
    Some(paths::join(if entry.starts_with('/') { "" } else { directory }, entry))
}

fn add_directory(tree: &Tree, directory: &str, options: &Value, recipe: &mut Recipe) {
    recipe.refuse_unknown_fields(options, "the source's directory.", "recurse include exclude jsonnet");
    let [include, exclude] = ["include", "exclude"].map(|key| {
        let pattern = glob::compile(given(&options[key])?, Dialect::ArgoCd);
        if pattern.is_none() {
            recipe.refuse(format!("the source's directory.{key} is not a valid pattern: correct it"));
        }
        pattern
    });

    for path in tree.below(directory) {
        let relative = paths::below(path, directory).unwrap_or_default();
        let is_selected = (options["recurse"] == true || !relative.contains('/'))
            && include.as_ref().is_none_or(|pattern| pattern.is_match(relative))
            && !exclude.as_ref().is_some_and(|pattern| pattern.is_match(relative));
        let is_skipped =
            || tree.follow(path).is_some_and(|file| file.text().contains("+argocd:skip-file-rendering"));
        let is_submodule = options["recurse"] == true && matches!(tree.entries[path], Entry::Submodule(_));

        if is_selected && path.ends_with(".jsonnet") {
            recipe.inputs.extend(tree.below(directory).filter(|path| path.ends_with("sonnet")).cloned());
            recipe.refuse(format!("{path} is Jsonnet: render it yourself, and compare with -f"));
        } else if is_submodule || (is_selected && paths::is_manifest(path) && !is_skipped()) {
            recipe.add_manifest(tree, path);
        }
    }
}
