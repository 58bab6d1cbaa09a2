//! The changed files that no environment reads, but that may still affect Kafka resources.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use crate::file::{self, BYTES_MAX, File};
use crate::glob::{self, Dialect};
use crate::roots::Root;
use crate::tree::{Entry, Tree};
use crate::{kustomize, paths};

const ADVICE: &str = "render it yourself, and compare with -f";

/// The extensions of each language that generates manifests. Any of its files can supply a value to any other.
const LANGUAGES: [&[&str]; 8] = [
    &["jsonnet", "libsonnet"],
    &["cue"],
    &["tf", "tfvars", "tftpl", "hcl"],
    &["gotmpl"],
    &["j2", "jinja", "jinja2"],
    &["dhall"],
    &["pkl"],
    &["k"],
];

/// One side, as far as its environments leave it unread.
pub(crate) struct Remainder<'a> {
    tree: &'a Tree,
    covered: BTreeSet<&'a String>,
    /// The unread files that have Kafka resources, such as templates.
    generators: Vec<&'a String>,
    /// The files with which a tool that is not followed installs Kafka resources, such as a helmfile.
    installers: Vec<&'a String>,
}

impl<'a> Remainder<'a> {
    pub(crate) fn new(tree: &'a Tree, covered: BTreeSet<&'a String>) -> Self {
        let generators =
            tree.below("").filter(|path| !covered.contains(path) && has_resource(tree, path)).collect();

        // Skaffold's file looks like a Kubernetes object, so its directory seems to read it.
        let is_unread = |path: &&String| !covered.contains(path) || paths::name(path).starts_with("skaffold");
        let installers = tree.below("").filter(is_unread).filter(|path| is_installer(tree, path)).collect();
        Self { tree, covered, generators, installers }
    }

    /// Why a changed path needs a review that it does not get on this side. `other` is the other side.
    pub(crate) fn concern(&self, path: &String, other: &Tree) -> Option<String> {
        let entry = self.tree.entries.get(path)?;
        if let Entry::File(file) = entry
            && paths::name(path) == ".gitattributes"
        {
            let before = other.file(path).map(|file| rewriting_attributes(file)).unwrap_or_default();
            let cause = "it can make a checkout differ from the commit: check which manifests it matches";
            return (!rewriting_attributes(file).is_subset(&before)).then(|| cause.to_owned());
        }
        if self.installers.contains(&path) {
            return Some(format!("it installs Kafka resources with a tool that is not followed: {ADVICE}"));
        }
        if self.covered.contains(path) {
            return None;
        }

        match entry {
            Entry::File(file) => self.file_concern(path, file),
            Entry::Link(_) => self.link_concern(path),
            Entry::Submodule(_) => Some("it is a submodule: plan it in its own repository".to_owned()),
            Entry::Unread(_) => paths::is_manifest(path).then(|| {
                format!("it exceeds {} MiB, or its name is not UTF-8: split or rename it", BYTES_MAX >> 20)
            }),
        }
    }

    fn file_concern(&self, path: &str, file: &File) -> Option<String> {
        if paths::is_document(path) {
            return None;
        }
        if file.mentions_resource() {
            return Some(format!(
                "it has Kafka resources, but no environment reads it: list it in one, or {ADVICE}"
            ));
        }

        let is_settings = paths::is_manifest(path) && (path.contains("values") || path.contains("helmfile"));
        if (is_settings || file.mentions_deployer()) && file::hints_at_kafka(&file.text()) {
            return Some(format!(
                "it seems to configure Kafka resources, but no environment reads it: {ADVICE}"
            ));
        }
        if paths::is_manifest(path) && !file.is_text() {
            return Some("it is neither UTF-8 nor UTF-16: decrypt or convert it".to_owned());
        }

        // Another repository can use a component, whose patches need not name what they change.
        let unused = paths::ancestors(path).find_map(|directory| kustomize::find(self.tree, directory));
        if let Some(unused) = unused.filter(|unused| !self.covered.contains(unused)) {
            let mut files = self.tree.below(paths::parent(&unused)).filter_map(|path| self.tree.file(path));
            if files.any(|file| file::hints_at_kafka(&file.text())) {
                return Some(format!("no environment uses {unused}: {ADVICE}"));
            }
        }

        let is_input = |installer: &&&String| {
            let is_helmfile = installer.contains("helmfile");
            let is_beside = paths::parent(path) == paths::parent(installer);
            names(self.tree, installer, path)
                || (is_helmfile && paths::extension(path) == "gotmpl")
                || (path.contains("helmfile") && names(self.tree, path, installer))
                || (is_beside && language(path).is_some() && language(path) == language(installer))
        };
        if let Some(installer) = self.installers.iter().find(is_input) {
            return Some(format!("{installer} installs Kafka resources, and may read it: {ADVICE}"));
        }

        let generator = self.generators.iter().find(|generator| may_supply(path, generator))?;
        Some(format!("{generator} generates Kafka resources, and may read it: {ADVICE}"))
    }

    fn link_concern(&self, path: &str) -> Option<String> {
        let leads_to_resources = |target: &str| {
            let is_relevant = |path: &String| {
                has_resource(self.tree, path)
                    || (kustomize::is_file_name(path) && self.covered.contains(path))
            };
            has_resource(self.tree, target) || self.tree.below(target).any(is_relevant)
        };

        match self.tree.resolve(path).target {
            Ok(target) => (leads_to_resources(&target) && !paths::is_document(path)).then(|| {
                format!(
                    "no environment reads this symlink to {}: check what applies it",
                    paths::shown(&target)
                )
            }),
            Err(obstacle) => leads_to_resources(paths::parent(path)).then_some(obstacle),
        }
    }
}

fn has_resource(tree: &Tree, path: &str) -> bool {
    !paths::is_document(path) && tree.file(path).is_some_and(|file| file.mentions_resource())
}

/// Whether a file points at a chart or a directory with Kafka resources. The hidden files of CI only test them.
fn is_installer(tree: &Tree, path: &str) -> bool {
    static TARGET: LazyLock<Regex> = LazyLock::new(|| {
        let key = r#"(?i)(?-u:\b)(chart(?:_?path|_ref)?|paths?|dir)["']?\s*[:=][-\[\s"']*"#;
        file::expression(&format!(r"{key}(?:\$?\{{[^/\n]*\}}/)?([\w./-]+)"))
    });

    let is_settings = (paths::is_manifest(path) || language(path).is_some()) && !path.starts_with('.');
    let Some(file) = tree.file(path).filter(|_| is_settings) else { return false };
    let text = file.text();

    let has_kafka = |target: &str| {
        let directory = paths::join(paths::parent(path), target);
        let recipe = Root::Directory(directory).recipe(tree, false);
        recipe.is_some_and(|recipe| recipe.suggests_kafka(tree))
    };

    // Linters and bots list paths too, but deploy nothing.
    let deploys_paths = language(path).is_some() || paths::name(path).starts_with("skaffold");
    let settings = TARGET.captures_iter(&text).map(|found| found.extract().1);
    let settings = settings.filter(|[key, _]| deploys_paths || key.starts_with("chart"));
    let targets = BTreeSet::from_iter(settings.map(|[_, target]| target));

    (path.contains("helmfile") && file::hints_at_kafka(&text)) || targets.into_iter().any(has_kafka)
}

/// Whether the file `source` has the relative path of another. A template or a variable in it stands for any text.
fn names(tree: &Tree, source: &str, path: &str) -> bool {
    static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| file::expression(r"\{\{.*?\}\}|\$\{.*?\}"));
    static FILE_NAME: LazyLock<Regex> = LazyLock::new(|| file::expression(r"[\w./*-]+\.\w+"));

    let text = tree.file(source).map(|file| file.text()).unwrap_or_default();
    FILE_NAME.find_iter(&PLACEHOLDER.replace_all(&text, "*")).any(|name| {
        let pattern = paths::join(paths::parent(source), name.as_str());
        pattern == path
            || (pattern.contains('*')
                && glob::compile(&pattern, Dialect::ArgoCd).is_some_and(|pattern| pattern.is_match(path)))
    })
}

fn language(path: &str) -> Option<usize> {
    LANGUAGES.iter().position(|extensions| extensions.contains(&paths::extension(path).as_str()))
}

/// Whether a generator may read a file: one of its language anywhere, or data in or below its directory.
fn may_supply(path: &str, generator: &str) -> bool {
    if language(generator).is_some() && language(path) == language(generator) {
        return true;
    }

    let is_data = paths::is_manifest(path)
        || matches!(paths::extension(path).as_str(), "csv" | "toml" | "env" | "properties");
    let directory = paths::parent(generator);
    let is_near =
        paths::parent(path) == directory || (!directory.is_empty() && paths::is_within(path, directory));
    is_data && is_near && !paths::is_manifest(generator)
}

/// The lines of `.gitattributes` with which Git rewrites a file in a checkout, or leaves it out of an archive.
fn rewriting_attributes(file: &File) -> BTreeSet<String> {
    const ATTRIBUTES: [&str; 5] =
        ["filter", "ident", "working-tree-encoding", "export-ignore", "export-subst"];

    let is_rewriting = |line: &&str| {
        let mut words = line.split_whitespace();
        let pattern = words.next().unwrap_or("#");
        let extension = paths::extension(pattern);
        let is_for_other_files = pattern.starts_with("*.")
            && extension.chars().all(|character| character.is_ascii_alphanumeric())
            && !paths::is_manifest(pattern)
            && extension != "tpl";

        !pattern.starts_with('#')
            && !is_for_other_files
            && words.any(|word| {
                ATTRIBUTES.iter().any(|name| word.trim_start_matches(['-', '!']).starts_with(name))
            })
    };
    file.text().lines().filter(is_rewriting).map(str::to_owned).collect()
}
