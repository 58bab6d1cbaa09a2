//! The changes of templates and values that no render shows.
//!
//! A chart can be installed with values, in a namespace, or with a combination of files that the repository does not
//! name. Each change is therefore rendered by itself, so that another one in the same commit cannot stand in for it.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Value, json};

use super::pairs::Pair;
use super::{Gap, Sides};
use crate::discovery::Instance;
use crate::file::{self, File};
use crate::recipe::Step;
use crate::renderer::{Job, Program, Render};
use crate::{helm, paths};

/// Beyond this number of changed values in a file, they are rendered in groups.
const VALUES_MAX: usize = 20;

/// In the path of a value, this stands for the name of a subchart.
const SUBCHART: &str = "*";

/// Two versions of a file. `None` leaves the file out.
type Versions = [Option<Rc<File>>; 2];

pub(super) fn unshown_changes(
    pairs: &[Pair],
    sides: &Sides<'_>,
    scope: &str,
    renderer: &mut dyn Render,
) -> Vec<Gap> {
    let charts = pairs.iter().map(Pair::latest).map(|instance| (instance, references(instance)));
    let charts = Vec::from_iter(charts.filter(|(_, references)| !references.is_empty()));

    let mut gaps = Vec::new();
    for path in sides.changed.iter().filter(|path| paths::is_within(path, scope)) {
        let Some(old) = sides.old.file(path) else { continue };
        let reads = |pair: &&Pair| pair.instances().any(|instance| instance.recipe.inputs.contains(path));
        let change = Change { path, old, sides, readers: pairs.iter().filter(reads).collect() };

        let is_template = paths::ancestors(path).any(|directory| {
            paths::name(directory) == "templates" && helm::is_chart(sides.old, paths::parent(directory))
        });
        let subject = if is_template {
            change.is_unshown_template(renderer).then(|| "this template of Kafka resources".to_owned())
        } else {
            let value = change.unshown_value(&charts, renderer);
            value.map(|value| format!("the value {value}, which a template of Kafka resources reads,"))
        };
        gaps.extend(subject.map(|subject| {
            let advice = "render the chart as it is installed, and compare with -f";
            Gap::for_file(path, format!("{subject} changes, but no render shows it: {advice}"))
        }));
    }
    gaps
}

/// A changed or removed file.
struct Change<'a> {
    path: &'a String,
    old: &'a Rc<File>,
    sides: &'a Sides<'a>,
    /// The environments that read the file.
    readers: Vec<&'a Pair>,
}

impl Change<'_> {
    fn is_unshown_template(&self, renderer: &mut dyn Render) -> bool {
        let versions = [Some(Rc::clone(self.old)), self.sides.new.file(self.path).cloned()];
        let included = BTreeSet::from_iter(self.instances().flat_map(included_names));
        let [old_text, new_text] = versions.each_ref().map(|file| {
            file.as_ref().map(|file| significant_text(&kafka_text(file, &included))).unwrap_or_default()
        });

        // An environment that cannot be rendered has its own gap.
        old_text != new_text
            && self.instances().any(|instance| jobs(instance).next().is_some())
            && self.instances().all(|instance| instance.failure().is_none())
            && !self.is_shown([&versions, &versions], renderer)
    }

    /// The path of the first changed value that a template of Kafka resources reads, but that changes no render.
    fn unshown_value(
        &self,
        charts: &[(&Instance, BTreeSet<Vec<String>>)],
        renderer: &mut dyn Render,
    ) -> Option<String> {
        let is_in_chart = paths::ancestors(self.path).any(|path| helm::is_chart(self.sides.old, path));
        let is_foreign = is_in_chart || self.path.starts_with('.');
        let charts =
            charts.iter().filter(|(chart, _)| !is_foreign || chart.recipe.inputs.contains(self.path));
        let references = BTreeSet::from_iter(charts.flat_map(|(_, references)| references));
        if references.is_empty() || !paths::is_manifest(self.path) || self.has_known_use() {
            return None;
        }

        let is_values = |document: &Value| {
            let is_object = document["apiVersion"].is_string() && document["kind"].is_string();
            document.is_object() && !is_object && paths::name(self.path) != "Chart.yaml"
        };
        let old = self.old.document().ok().filter(is_values)?;
        let new = match self.sides.new.file(self.path) {
            Some(new) => new.document().ok().filter(Value::is_object).unwrap_or_else(|| json!({})),
            None if self.readers.iter().any(|pair| pair.has_kafka()) => return None,
            None => json!({}),
        };

        // A chart that cannot be rendered is taken to use the keys that it knows.
        let failed = self.instances().filter(|instance| instance.failure().is_some());
        let taken = BTreeSet::from_iter(
            failed.flat_map(|instance| helm::value_keys(self.sides.old, &instance.recipe.directory)),
        );

        let mut groupings = [usize::MAX, 2].into_iter().map(|depth| file::changed_fields(&old, &new, depth));
        let values = groupings.find(|values| values.len() <= VALUES_MAX);
        let values = values.unwrap_or_else(|| file::changed_fields(&old, &new, 1));

        let is_unshown = |value: &Vec<String>| {
            let overlaps = |reference: &&Vec<String>| {
                reference.iter().zip(value).all(|(read, key)| read == key || read == SUBCHART)
                    && (reference[0] != SUBCHART || value.len() > 1)
            };
            references.iter().any(overlaps)
                && !taken.contains(&value[0])
                && !self.is_shown([&with_value(&old, &new, value), &with_value(&new, &old, value)], renderer)
        };
        values.into_iter().find(is_unshown).map(|value| value.join("."))
    }

    /// Whether the repository says what the file is for, so that its renders are the whole truth.
    fn has_known_use(&self) -> bool {
        let is_named = |instance: &Instance| {
            let is_guessed = instance.is_root() && jobs(instance).next().is_some();
            !is_guessed && instance.recipe.claimed.contains(self.path)
        };
        let is_only_deployed = !self.readers.is_empty() && !self.instances().any(Instance::is_root);
        is_only_deployed || self.instances().any(is_named)
    }

    /// Whether two versions of the file give different objects in a reader. Each side has its own two.
    fn is_shown(&self, [in_old, in_new]: [&Versions; 2], renderer: &mut dyn Render) -> bool {
        let sides = self
            .readers
            .iter()
            .flat_map(|pair| [(&pair.new, self.sides.new, in_new), (&pair.old, self.sides.old, in_old)]);

        for (instance, tree, versions) in sides {
            let instance = instance.as_deref().filter(|instance| instance.failure().is_none());
            let Some((instance, original)) = instance.zip(tree.file(self.path)) else { continue };

            for job in jobs(instance) {
                let [one, other] = versions
                    .each_ref()
                    .map(|version| objects_with(job, original, version.as_ref(), renderer));
                if one != other {
                    return true;
                }
            }
        }
        false
    }

    fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.readers.iter().flat_map(|pair| pair.instances())
    }
}

fn jobs(instance: &Instance) -> impl Iterator<Item = &Job> {
    instance.recipe.steps.iter().filter_map(|step| match step {
        Step::Run(job) if job.program == Program::Helm => Some(job),
        _ => None,
    })
}

fn templates(instance: &Instance) -> impl Iterator<Item = (&String, &Rc<File>)> {
    jobs(instance).flat_map(|job| &job.files).filter(|(path, _)| path.contains("/templates/"))
}

/// The named templates that the templates of Kafka resources include.
fn included_names(instance: &Instance) -> BTreeSet<String> {
    static INCLUDE: LazyLock<Regex> =
        LazyLock::new(|| file::expression(r#"(?:include|template)\s+"([^"]+)""#));

    let mut names = BTreeSet::new();
    for (_, file) in templates(instance).filter(|(_, file)| file.mentions_resource()) {
        names.extend(INCLUDE.captures_iter(&file.text()).map(|found| found[1].to_owned()));
    }
    names
}

/// All of a template that has Kafka resources. Of any other, the definitions with one of the `included` names.
fn kafka_text(template: &File, included: &BTreeSet<String>) -> String {
    let text = template.text();
    if template.mentions_resource() {
        return text.into_owned();
    }

    let is_included =
        |definition: &&str| definition.split('"').next().is_some_and(|name| included.contains(name));
    let definitions = text.split("define \"").skip(1).filter(is_included);
    definitions.map(|definition| definition.rsplit_once("end").map_or(definition, |(body, _)| body)).collect()
}

/// The paths of the values that the templates of Kafka resources read.
fn references(instance: &Instance) -> BTreeSet<Vec<String>> {
    static REFERENCE: LazyLock<Regex> =
        LazyLock::new(|| file::expression(r#"\.Values(?:\.|\s+")([\w-]+(?:\.\w+)*)"#));

    let mut references = BTreeSet::new();
    let included = included_names(instance);
    for (path, file) in templates(instance) {
        for found in REFERENCE.captures_iter(&kafka_text(file, &included)) {
            let subcharts = path.matches("/charts/").filter(|_| !found[1].starts_with("global"));
            let keys = subcharts.map(|_| SUBCHART).chain(found[1].split('.'));
            references.insert(keys.map(str::to_owned).collect());
        }
    }
    references
}

/// The objects of a job in which `version` replaces a file. Secrets are left out, because they are often random.
fn objects_with(
    job: &Job,
    original: &Rc<File>,
    version: Option<&Rc<File>>,
    renderer: &mut dyn Render,
) -> Option<Vec<Value>> {
    let replaced = |(path, file): (&String, &Rc<File>)| {
        let file = if Rc::ptr_eq(file, original) { version? } else { file };
        Some((path.clone(), Rc::clone(file)))
    };
    let job = Job { files: job.files.iter().filter_map(replaced).collect(), ..job.clone() };

    let output = renderer.render(&job).ok()?;
    Some(output.parsed().objects.iter().filter(|object| object["kind"] != "Secret").cloned().collect())
}

/// The `values` as they are, and with what `other` has at one path.
fn with_value(values: &Value, other: &Value, path: &[String]) -> Versions {
    let mut edited = values.clone();
    if let Some((key, parents)) = path.split_last()
        && let Value::Object(parent) = parents.iter().fold(&mut edited, |value, key| &mut value[key])
    {
        match file::at(other, path) {
            Some(value) => parent.insert(key.clone(), value.clone()),
            None => parent.remove(key),
        };
    }
    [values, &edited].map(|values| Some(File::new(values.to_string())))
}

/// A template without its comments and white space.
fn significant_text(template: &str) -> String {
    static INSIGNIFICANT: LazyLock<Regex> =
        LazyLock::new(|| file::expression(r"(?m)\{\{-?\s*/\*(?s:.*?)\*/\s*-?\}\}|(^|\s)#[^{\n]*$"));

    INSIGNIFICANT.replace_all(template, "").split_whitespace().collect()
}
