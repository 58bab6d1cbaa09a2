//! A kustomization as a recipe.
//!
//! Every field that can name a file is checked before Kustomize starts, and a field that is not known here is refused.
//! Kustomize matches the names of fields regardless of case, so this module does too.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::{Value, json};

use crate::file::{self, File, fields, items, text};
use crate::paths;
use crate::recipe::{NESTING_MAX, Recipe, Step};
use crate::renderer::{Job, Program};
use crate::tree::{Entry, Tree};

const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

const KNOWN_FIELDS: &str = "apiVersion kind metadata namespace namePrefix nameSuffix commonLabels labels \
    commonAnnotations images imageTags replicas vars generatorOptions buildMetadata sortOptions resources bases \
    components crds configurations openapi patches patchesJson6902 patchesStrategicMerge replacements \
    configMapGenerator secretGenerator generators transformers validators";

/// The built-in generators and transformers that run no other program.
const BUILT_IN_KINDS: &str = "AnnotationsTransformer ConfigMapGenerator HashTransformer ImageTagTransformer \
    LabelTransformer NamespaceTransformer PatchJson6902Transformer PatchStrategicMergeTransformer PatchTransformer \
    PrefixSuffixTransformer PrefixTransformer ReplacementTransformer ReplicaCountTransformer SecretGenerator \
    SuffixTransformer";

/// The path of a directory's kustomization. Flux's object of that kind often has the same file name, and is none.
pub(crate) fn find(tree: &Tree, directory: &str) -> Option<String> {
    let is_flux = |file: &Rc<File>| {
        file.mentions_deployer()
            && file.parsed().objects.iter().any(|object| file::group(object).ends_with("fluxcd.io"))
    };
    let mut candidates = FILE_NAMES.iter().map(|name| paths::join(directory, name));
    candidates.find(|path| tree.entries.contains_key(path) && !tree.follow(path).is_some_and(is_flux))
}

pub(crate) fn is_file_name(path: &str) -> bool {
    FILE_NAMES.contains(&paths::name(path))
}

/// Whether a file has Kafka resources, or is a kustomization whose bases have some.
pub(crate) fn suggests_kafka(tree: &Tree, path: &str) -> bool {
    if !is_file_name(path) {
        return !paths::is_document(path) && tree.follow(path).is_some_and(|file| file.mentions_resource());
    }
    let mut recipe = Recipe::default();
    Build::new(tree, &mut recipe, false).existing(paths::parent(path), &Value::Null);
    recipe.suggests_kafka(tree)
}

/// The fields of `edits` that set something.
pub(crate) fn without_empty_fields(edits: &Value) -> Value {
    let is_set = |value: &Value| !value.is_null() && *value != "" && *value != json!([]);
    fields(edits)
        .filter(|(_, value)| is_set(value))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// Collects the files of one build.
pub(crate) struct Build<'a> {
    tree: &'a Tree,
    recipe: &'a mut Recipe,
    allows_remote: bool,
    files: BTreeMap<String, Rc<File>>,
    visited: BTreeSet<String>,
    /// Whether a kustomization names a file outside its own directory, which Flux allows.
    needs_other_directories: bool,
}

impl<'a> Build<'a> {
    pub(crate) fn new(tree: &'a Tree, recipe: &'a mut Recipe, allows_remote: bool) -> Self {
        Self {
            tree,
            recipe,
            allows_remote,
            files: BTreeMap::new(),
            visited: BTreeSet::new(),
            needs_other_directories: false,
        }
    }

    /// Adds the build of a directory's kustomization to the recipe. `edits` are fields that a GitOps tool sets in it.
    pub(crate) fn existing(mut self, directory: &str, edits: &Value) {
        if let Some((path, kustomization)) = self.load(directory) {
            self.finish(directory, &path, kustomization, edits);
        }
    }

    /// Adds the build of a kustomization that lists `resources`, as Flux generates one.
    pub(crate) fn generated(self, directory: &str, resources: &[String], edits: &Value) {
        let resources = Vec::from_iter(resources.iter().map(|path| paths::relative(directory, path)));
        self.finish(
            directory,
            &paths::join(directory, "Kustomization"),
            json!({"resources": resources}),
            edits,
        );
    }

    fn finish(mut self, directory: &str, path: &str, mut kustomization: Value, edits: &Value) {
        for (key, edit) in fields(edits) {
            match (&mut kustomization[key], edit) {
                (Value::Array(own), Value::Array(added)) => own.extend(added.iter().cloned()),
                (Value::Object(own), Value::Object(added)) => own.extend(added.clone()),
                (own, _) => *own = edit.clone(),
            }
        }

        self.visited.insert(directory.to_owned());
        self.visit(directory, path, &kustomization, 0);
        if fields(edits).next().is_some() || !self.files.contains_key(path) {
            self.files.insert(path.to_owned(), File::new(kustomization.to_string()));
        }

        let mut arguments = vec![format!("./{directory}")];
        if self.needs_other_directories {
            arguments.push("--load-restrictor=LoadRestrictionsNone".to_owned());
        }
        let is_link = |path: &&String| {
            matches!(self.tree.entries.get(*path), Some(Entry::Link(_))) && !self.files.contains_key(*path)
        };
        let links = self.recipe.inputs.iter().filter(is_link);
        let links =
            links.filter_map(|link| Some((link.clone(), self.tree.resolve(link).target.ok()?))).collect();
        self.recipe.steps.push(Step::Run(Job {
            program: Program::Kustomize,
            arguments,
            files: self.files,
            links,
        }));
    }

    fn load(&mut self, directory: &str) -> Option<(String, Value)> {
        let Some(path) = find(self.tree, directory) else {
            self.recipe.refuse(format!("{} has no kustomization: add one", paths::shown(directory)));
            return None;
        };
        let (_, file) = self.recipe.read(self.tree, &path)?;
        self.recipe.claimed.insert(path.clone());
        self.files.insert(path.clone(), Rc::clone(&file));

        match file.document() {
            Ok(kustomization) if kustomization.is_object() => return Some((path, kustomization)),
            Ok(_) => self.recipe.refuse(format!("{path} is not a kustomization: correct it")),
            Err(error) => self.recipe.refuse(format!("{path}: {error}")),
        }

        // What it would list is not known.
        self.recipe.inputs.extend(self.tree.below(directory).cloned());
        self.recipe.may_hide_kafka |= file::hints_at_kafka(&file.text());
        None
    }

    fn visit(&mut self, directory: &str, path: &str, kustomization: &Value, depth: usize) {
        self.recipe.refuse_unknown_fields(kustomization, &format!("{path}: "), KNOWN_FIELDS);

        for entry in ["resources", "bases", "components"].iter().flat_map(|key| strings(kustomization, key)) {
            self.add_resource(directory, entry, depth);
        }
        for entry in ["crds", "configurations"].iter().flat_map(|key| strings(kustomization, key)) {
            self.add_file(directory, entry);
        }
        for entry in strings(kustomization, "patchesStrategicMerge") {
            self.add_file_unless_inline(directory, entry);
        }

        let with_files = [
            "openapi",
            "patches",
            "patchesJson6902",
            "replacements",
            "configMapGenerator",
            "secretGenerator",
        ];
        for settings in with_files.iter().flat_map(|key| values(kustomization, key)) {
            self.add_named_files(directory, settings);
        }
        for entry in
            ["generators", "transformers", "validators"].iter().flat_map(|key| strings(kustomization, key))
        {
            self.add_plugins(directory, entry);
        }

        // Charts are refused above. Their files still tell whether the refusal matters.
        for chart in values(kustomization, "helmCharts") {
            self.recipe.may_hide_kafka |= file::hints_at_kafka(&chart.to_string());
            for entry in ["valuesFile", "additionalValuesFiles"].iter().flat_map(|key| strings(chart, key)) {
                let values = self.add_file(directory, entry);
                self.recipe.may_hide_kafka |= values.is_some_and(|file| file::hints_at_kafka(&file.text()));
            }

            let home = file::given(&kustomization["helmGlobals"]["chartHome"]).unwrap_or("charts");
            let local = paths::join(&paths::join(directory, home), text(&chart["name"]));
            self.recipe.inputs.extend(self.tree.below(&local).cloned());
        }
    }

    fn add_resource(&mut self, directory: &str, entry: &str, depth: usize) {
        let Some(path) = self.local_path(directory, entry) else { return };
        let Some(target) = self.recipe.resolve(self.tree, &path) else {
            self.recipe.may_hide_kafka |= file::hints_at_kafka(entry);
            return;
        };

        if !self.tree.is_directory(&target) {
            self.add_file(directory, entry);
        } else if depth == NESTING_MAX {
            self.recipe.may_hide_kafka = true;
            self.recipe.refuse(format!("{target} is more than {NESTING_MAX} bases deep: flatten them"));
        } else if self.visited.insert(target.clone())
            && let Some((path, kustomization)) = self.load(&target)
        {
            self.visit(&target, &path, &kustomization, depth + 1);
        }
    }

    /// Adds the files that a patch, a replacement or a generator names.
    fn add_named_files(&mut self, directory: &str, settings: &Value) {
        if let Some((key, _)) = fields(settings).find(|(key, _)| !key.is_ascii()) {
            self.recipe.refuse(format!(
                "a kustomization in {} has the field {key}: remove it",
                paths::shown(directory)
            ));
        }

        for entry in ["path", "env", "envs"].iter().flat_map(|key| strings(settings, key)) {
            self.add_file(directory, entry);
        }
        for entry in strings(settings, "files") {
            self.add_file(directory, entry.split_once('=').map_or(entry, |(_key, path)| path));
        }
        for entry in strings(settings, "paths") {
            self.add_file_unless_inline(directory, entry);
        }
        for replacement in values(settings, "replacements") {
            self.add_named_files(directory, replacement);
        }
    }

    /// Adds an entry of `generators`, `transformers` or `validators`.
    fn add_plugins(&mut self, directory: &str, entry: &str) {
        let Some(file) = self.add_file_unless_inline(directory, entry) else { return };
        if file.parsed().error.is_some() {
            self.recipe.refuse(format!(
                "a plug-in's settings in {} cannot be read: correct them",
                paths::shown(directory)
            ));
        }

        for plugin in &file.parsed().objects {
            let kind = text(&plugin["kind"]);
            if plugin["apiVersion"] != "builtin"
                || !BUILT_IN_KINDS.split_whitespace().any(|known| known == kind)
            {
                self.recipe.may_hide_kafka |= file::hints_at_kafka(&plugin.to_string());
                self.recipe.refuse(format!(
                    "the plug-in {kind} is not run: render it yourself, and compare with -f"
                ));
            }
            self.add_named_files(directory, plugin);
        }
    }

    /// Kustomize takes an entry for a path unless it is a Kubernetes object.
    fn add_file_unless_inline(&mut self, directory: &str, entry: &str) -> Option<Rc<File>> {
        let inline = File::new(entry);

        // Kustomize may disagree, so an object must be harmless as a path too.
        let is_harmless = !entry.starts_with('/')
            && !entry.contains("/..")
            && !entry.to_ascii_lowercase().starts_with("http");
        let is_inline = entry.contains(['\n', '{']) && is_harmless && inline.parsed().error.is_none();
        if is_inline && !inline.parsed().objects.is_empty() {
            Some(inline)
        } else {
            self.add_file(directory, entry)
        }
    }

    fn add_file(&mut self, directory: &str, entry: &str) -> Option<Rc<File>> {
        let path = self.local_path(directory, entry)?;
        let (target, file) = self.recipe.read(self.tree, &path)?;

        self.needs_other_directories |= !paths::is_within(&target, directory);
        self.recipe.claimed.extend([path, target.clone()]);
        self.files.insert(target, Rc::clone(&file));
        Some(file)
    }

    /// The path in the repository that an entry names, unless it is remote or absolute.
    fn local_path(&mut self, directory: &str, entry: &str) -> Option<String> {
        let lowercase = entry.to_ascii_lowercase();
        let first = lowercase.split('/').next().unwrap_or_default();
        let is_absolute = entry.starts_with('/') || lowercase.contains("file:");
        let is_remote = first.contains([':', '@']) || first.starts_with("github.com");
        if !is_absolute && !is_remote {
            return Some(paths::join(directory, entry));
        }

        self.recipe.may_hide_kafka |= file::hints_at_kafka(entry);
        let directory = paths::shown(directory);
        if is_absolute {
            self.recipe.refuse(format!("{directory} names the absolute path {entry}: make it relative"));
        } else if !self.allows_remote {
            // The URL can have a password.
            self.recipe.refuse(format!("{directory} names a remote base or file: --allow-remote fetches it"));
        }
        None
    }
}

/// The value of a field in any spelling, or its items.
fn values<'a>(mapping: &'a Value, key: &'a str) -> impl Iterator<Item = &'a Value> {
    let matching = fields(mapping).filter(move |(own, _)| own.eq_ignore_ascii_case(key));
    matching.flat_map(|(_, value)| if value.is_array() { items(value) } else { std::slice::from_ref(value) })
}

fn strings<'a>(mapping: &'a Value, key: &'a str) -> impl Iterator<Item = &'a str> {
    values(mapping, key).filter_map(file::given)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recipe(kustomization: &str) -> Recipe {
        let tree = Tree::from_texts(&[
            ("app/kustomization.yaml", kustomization),
            ("app/a.yaml", ""),
            ("app/unlisted.yaml", ""),
            ("app/out.yaml", "-> ../../outside.yaml"),
            ("app/exec.yaml", "{apiVersion: example.com/v1, kind: Exec, metadata: {name: a}}"),
            (
                "app/fetch.yaml",
                "{apiVersion: builtin, kind: PatchTransformer, path: 'https://example.invalid/a'}",
            ),
            ("base/kustomization.yaml", "configMapGenerator: [{name: a, files: [key=data.txt]}]"),
            ("base/data.txt", ""),
        ]);
        let mut recipe = Recipe::new("app");
        Build::new(&tree, &mut recipe, false).existing("app", &Value::Null);
        recipe
    }

    #[test]
    fn only_the_listed_files_are_copied() {
        let recipe = recipe("resources: [a.yaml, ../base]");
        let [Step::Run(job)] = &recipe.steps[..] else { panic!("{recipe:?}") };

        assert_eq!(recipe.obstacle, None);
        assert_eq!(job.arguments, ["./app"]);
        assert_eq!(
            Vec::from_iter(job.files.keys()),
            ["app/a.yaml", "app/kustomization.yaml", "base/data.txt", "base/kustomization.yaml"]
        );
    }

    #[test]
    fn what_leaves_the_repository_or_runs_a_program_is_refused() {
        for (kustomization, obstacle) in [
            ("resources: ['https://example.invalid/a.yaml']", "--allow-remote"),
            ("resources: [GitHub.com/a/b]", "--allow-remote"),
            ("components: ['git@example.invalid:a/b']", "--allow-remote"),
            ("patches: [{PATH: 'http://example.invalid/a'}]", "--allow-remote"),
            ("transformers: [fetch.yaml]", "--allow-remote"),
            ("resources: ['file:///outside']", "absolute path"),
            ("secretGenerator: [{name: a, files: [a=/outside]}]", "absolute path"),
            ("secretGenerator: [{name: a, fileſ: [a=/outside]}]", "remove it"),
            ("resources: [../../outside]", "leaves the repository"),
            ("resources: [out.yaml]", "leaves the repository"),
            ("generators: [exec.yaml]", "plug-in Exec"),
            ("transformers: [../base]", "is a directory"),
            (
                r#"transformers: ["apiVersion: builtin\nkind: HashTransformer\na: /../../../b"]"#,
                "--allow-remote",
            ),
            ("helmCharts: [{name: a}]", "helmCharts is not followed"),
            ("Resources: [a.yaml]", "Resources is not followed"),
        ] {
            let found = recipe(kustomization).obstacle.unwrap_or_default();
            assert!(found.contains(obstacle), "{kustomization}: {found}");
        }
    }
}
