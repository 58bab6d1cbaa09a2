//! What the Kafka resources of all environments need from other files: namespaces, Secrets and variables.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Value, json};

use super::pairs::Pair;
use super::{Gap, Sides};
use crate::discovery::Instance;
use crate::file::{self, File, ObjectId, fields, given, items, text};
use crate::{kustomize, paths};

#[derive(Default)]
pub(super) struct Needs {
    /// The namespaces of the resources. The empty one stands for any that the repository does not name.
    namespaces: BTreeSet<String>,
    /// The names of the Secrets that the resources reference, each with the namespaces of those resources.
    secrets: BTreeMap<String, BTreeSet<String>>,
    /// The variables that stay unresolved in the resources.
    variables: BTreeSet<String>,
    /// The names of the ConfigMaps and Secrets whose variables Flux substitutes in a render.
    substituted: BTreeSet<String>,
}

impl Needs {
    pub(super) fn new(pairs: &[Pair]) -> Self {
        let mut needs = Self::default();
        for instance in pairs.iter().flat_map(Pair::instances) {
            let referenced = instance.recipe.referenced.iter();
            needs.substituted.extend(referenced.map(|object| text(&object["metadata"]["name"]).to_owned()));

            for (id, object) in instance.resources() {
                needs.add(&id, object, false);
                needs.namespaces.insert(id.namespace);
            }
        }
        needs
    }

    fn add(&mut self, id: &ObjectId, value: &Value, is_secret_name: bool) {
        static VARIABLE: LazyLock<Regex> =
            LazyLock::new(|| file::expression(r"\$\{(\w+)(?:[}/^,%#=?-]|:[-=?+])|\$([A-Z][A-Z0-9_]+)"));

        for (key, field) in fields(value) {
            let names_secret = key.contains("secret") || key.contains("Secret");
            self.add(id, field, names_secret || (is_secret_name && key == "name"));
        }
        for item in items(value) {
            self.add(id, item, is_secret_name);
        }

        let Some(string) = given(value) else { return };
        if is_secret_name {
            self.secrets.entry(string.to_owned()).or_default().insert(id.namespace.clone());
        }
        for found in VARIABLE.captures_iter(string) {
            let (_, [name]) = found.extract();

            // Connectors have placeholders of their own, such as `${topic}`.
            if id.kind != "KafkaConnector" || !name.contains(char::is_lowercase) {
                self.variables.insert(name.to_owned());
            }
        }
    }

    /// Whether a file, as it is written, has a namespace or a Secret that is needed.
    pub(super) fn is_met_by(&self, path: &str, file: &File) -> bool {
        if kustomize::is_file_name(path) {
            let document = file.document().unwrap_or_default();
            let mut generators = items(&document["secretGenerator"]).iter();
            return generators.any(|generator| self.secrets.contains_key(text(&generator["name"])));
        }

        let is_needed = |object: &Value| {
            let id = ObjectId::new(object, None);
            (id.kind == "Namespace" && self.namespaces.contains(&id.name)) || self.is_secret(&id, object)
        };
        paths::is_manifest(path) && file.parsed().objects.iter().any(is_needed)
    }

    /// Whether an object is a needed Secret, or another controller makes one from it.
    fn is_secret(&self, id: &ObjectId, object: &Value) -> bool {
        let spec = &object["spec"];
        let targets = [&spec["target"], &spec["destination"], &spec["template"]["metadata"]];
        let targets = targets.into_iter().chain(items(&spec["secretTemplates"])).chain([&object["metadata"]]);

        let mut users = targets.filter_map(|target| self.secrets.get(text(&target["name"]))).flatten();
        id.kind.ends_with("Secret")
            && users.any(|namespace| {
                id.namespace.is_empty() || namespace.is_empty() || *namespace == id.namespace
            })
    }

    /// The objects through which another controller meets a need, by the subject of a sentence.
    pub(super) fn suppliers(&self, instance: &Instance) -> BTreeMap<String, Value> {
        let mut suppliers = BTreeMap::new();
        for (id, object) in instance.objects() {
            let ObjectId { kind, namespace, name, .. } = &id;
            let spec = &object["spec"];

            if kind == "FluxInstance" && !self.namespaces.is_empty() && spec["sync"].is_object() {
                let source = ["name", "kind", "url", "ref", "path"].map(|key| &spec["sync"][key]);
                suppliers.insert(format!("the source of the {kind} {namespace}/{name}"), json!(source));
            } else if kind != "Secret" && self.is_secret(&id, object) {
                let subject = format!("the {kind} {namespace}/{name}, whose Secret a Kafka resource uses,");
                suppliers.insert(subject, spec.clone());
            }
        }
        suppliers
    }

    /// The gap of a changed file that gives an unresolved variable another value, such as one for `envsubst`.
    pub(super) fn changed_variable(&self, path: &str, sides: &Sides<'_>) -> Option<Gap> {
        if self.variables.is_empty() || paths::is_document(path) {
            return None;
        }

        let [old, new] = [sides.old, sides.new]
            .map(|tree| tree.file(path).map(|file| self.assignments(file)).unwrap_or_default());
        let name = self.variables.iter().find(|name| old.get(*name) != new.get(*name))?;
        let cause = format!(
            "it sets the variable {name}, which a Kafka resource uses: substitute it yourself, and compare with -f"
        );
        Some(Gap::for_file(path, cause))
    }

    /// The values that a file gives to each name, as `NAME=VALUE` or `NAME: VALUE`.
    fn assignments(&self, file: &Rc<File>) -> BTreeMap<String, Vec<String>> {
        static ASSIGNMENT: LazyLock<Regex> = LazyLock::new(|| {
            file::expression(r#"(?:^|[\s{,"'])(\w+)["']?[ \t]*[:?]?[=:][ \t]*("[^"\n]*"|[^\s,}]+)"#)
        });

        let contents = file.text();
        let is_data = |object: &Value| {
            matches!(text(&object["kind"]), "ConfigMap" | "Secret")
                && !self.substituted.contains(text(&object["metadata"]["name"]))
        };
        let objects = if contents.contains("apiVersion") { &file.parsed().objects[..] } else { &[] };

        let mut assignments: BTreeMap<String, Vec<String>> = BTreeMap::new();
        if objects.is_empty() || objects.iter().any(is_data) {
            let lines = contents.lines().filter(|line| !line.trim_start().starts_with('#'));
            for found in lines.flat_map(|line| ASSIGNMENT.captures_iter(line)) {
                assignments.entry(found[1].to_owned()).or_default().push(found[2].to_owned());
            }
        }
        assignments
    }
}
