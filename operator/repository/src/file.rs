//! The contents of a file, and what can be told from them without rendering.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::sync::LazyLock;

use api::ManifestFile;
use regex::Regex;
use serde_json::Value;

/// The largest file that is read, and the largest output of a renderer. The manifest reader has the same limit.
pub(crate) const BYTES_MAX: usize = 32 << 20;

static KAFKA_RESOURCE: LazyLock<Regex> = LazyLock::new(|| {
    let kinds = "Cluster|ExternalCluster|NodePool|Topic|User|Group|Schema|MirrorLink|Connect|Connector";
    expression(&format!(
        r#"(ottla\.dev|kafka\.strimzi\.io)\\?/v|kind["']?\s*[:=]\s*["']?Kafka({kinds})?(?-u:\b)"#
    ))
});
static DEPLOYER: LazyLock<Regex> =
    LazyLock::new(|| expression(r"(kustomize|helm)\.toolkit\.fluxcd\.io/v|argoproj\.io/v"));
static KAFKA_WORD: LazyLock<Regex> = LazyLock::new(|| expression("(?i)kafka|strimzi|ottla|topic"));
/// A client's setting with the addresses of brokers, such as `KAFKA_BROKERS: main:9092`.
static BOOTSTRAP_SETTING: LazyLock<Regex> =
    LazyLock::new(|| expression(r"(?i)[\w.-]*(brokers?|bootstrap[\w.-]*)\W+(value\W+)?([\w.-]+:\d{4,5},?)+"));

pub(crate) fn expression(text: &str) -> Regex {
    Regex::new(text).expect("the expression is valid")
}

/// A file of the repository, or the output of a renderer. Both sides share an unchanged file, so it is parsed once.
#[derive(Debug)]
pub(crate) struct File {
    pub(crate) bytes: Vec<u8>,
    parsed: OnceCell<Parsed>,
    mentions_resource: OnceCell<bool>,
    mentions_deployer: OnceCell<bool>,
}

/// The Kubernetes objects of a file.
#[derive(Debug)]
pub(crate) struct Parsed {
    pub(crate) objects: Vec<Value>,
    /// The line and the message of the first document that is not an object.
    pub(crate) error: Option<String>,
}

/// What identifies an object in one Kubernetes cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ObjectId {
    pub(crate) group: String,
    pub(crate) kind: String,
    pub(crate) namespace: String,
    pub(crate) name: String,
}

impl File {
    pub(crate) fn new(bytes: impl Into<Vec<u8>>) -> Rc<Self> {
        Rc::new(Self {
            bytes: bytes.into(),
            parsed: OnceCell::new(),
            mentions_resource: OnceCell::new(),
            mentions_deployer: OnceCell::new(),
        })
    }

    /// The text for a search. Without its zero bytes, ASCII in UTF-16 or UTF-32 reads as it does in UTF-8.
    pub(crate) fn text(&self) -> Cow<'_, str> {
        let text = String::from_utf8_lossy(&self.bytes);
        if text.contains('\0') { text.replace('\0', "").into() } else { text }
    }

    /// Whether the file is in an encoding that kubectl reads.
    pub(crate) fn is_text(&self) -> bool {
        let is_utf16 = self.bytes.starts_with(b"\xff\xfe") || self.bytes.starts_with(b"\xfe\xff");
        is_utf16 || str::from_utf8(&self.bytes).is_ok()
    }

    /// Whether the text has the API group or the kind of a resource of Ottla or Strimzi.
    pub(crate) fn mentions_resource(&self) -> bool {
        *self.mentions_resource.get_or_init(|| KAFKA_RESOURCE.is_match(&self.text()) && !self.is_test_suite())
    }

    /// Whether it is a suite of helm-unittest, which names kinds only in its assertions.
    fn is_test_suite(&self) -> bool {
        let text = self.text();
        let is_suite = |suite: Value| suite["tests"][0]["asserts"].is_array();
        text.contains("asserts") && self.document().is_ok_and(is_suite) && self.parsed().objects.is_empty()
    }

    /// Whether the text has the API group of an object that deploys others.
    pub(crate) fn mentions_deployer(&self) -> bool {
        *self.mentions_deployer.get_or_init(|| DEPLOYER.is_match(&self.text()))
    }

    /// The contents as one YAML document.
    pub(crate) fn document(&self) -> Result<Value, serde_json::Error> {
        api::from_yaml(&self.bytes)
    }

    pub(crate) fn parsed(&self) -> &Parsed {
        self.parsed.get_or_init(|| {
            let scan = self.named("").scan();
            let error = scan.errors.first().map(|error| format!("line {}: {}", error.line, error.message));
            let mut objects = Vec::from_iter(scan.objects.iter().map(api::Place::to_json));
            self.restore_nulls(&mut objects);
            Parsed { objects, error }
        })
    }

    pub(crate) fn named(&self, name: &str) -> ManifestFile {
        ManifestFile { name: name.to_owned(), bytes: self.bytes.clone() }
    }

    /// The manifest reader drops nulls, as the API server does. In Helm's values they stay, and delete a default.
    fn restore_nulls(&self, objects: &mut [Value]) {
        let has_values = |object: &Value| matches!(text(&object["kind"]), "HelmRelease" | "Application");
        if !objects.iter().any(has_values) {
            return;
        }

        let contents = self.text();
        let documents = contents.split("\n---").filter_map(|document| api::from_yaml::<Value>(document).ok());
        for exact in documents.filter(has_values) {
            let id = ObjectId::new(&exact, None);
            if let Some(object) = objects.iter_mut().rfind(|object| ObjectId::new(object, None) == id) {
                *object = exact;
            }
        }
    }
}

impl PartialEq for File {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other) || self.bytes == other.bytes
    }
}

impl Eq for File {}

impl Hash for File {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.bytes.hash(state);
    }
}

impl ObjectId {
    /// `namespace` is for an object without one.
    pub(crate) fn new(object: &Value, namespace: Option<&str>) -> Self {
        let metadata = &object["metadata"];
        Self {
            group: group(object).to_owned(),
            kind: text(&object["kind"]).to_owned(),
            namespace: given(&metadata["namespace"]).or(namespace).unwrap_or_default().to_owned(),
            name: text(&metadata["name"]).to_owned(),
        }
    }
}

/// Whether a text has a word that suggests Kafka. This is all that can be known of a remote chart or base.
pub(crate) fn hints_at_kafka(text: &str) -> bool {
    KAFKA_WORD.is_match(text) && KAFKA_WORD.is_match(&BOOTSTRAP_SETTING.replace_all(text, ""))
}

/// Whether an object is Ottla's or Strimzi's. One with a mistyped group counts, so that the review can refuse it.
pub(crate) fn is_kafka_resource(object: &Value) -> bool {
    let is_similar = text(&object["kind"]).starts_with("Kafka")
        && (group(object).is_empty() || group(object).contains("ottla"));
    matches!(group(object), "ottla.dev" | "kafka.strimzi.io") || is_similar
}

pub(crate) fn group(object: &Value) -> &str {
    text(&object["apiVersion"]).split_once('/').map_or("", |(group, _)| group)
}

/// A string; empty for any other value.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A string that is not empty.
pub(crate) fn given(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty())
}

/// The field at a path of keys.
pub(crate) fn at<'a>(value: &'a Value, path: &[String]) -> Option<&'a Value> {
    path.iter().try_fold(value, |value, key| value.get(key))
}

/// The paths at which two values differ, at most `depth` keys long. A list, or a field of only one side, is one path.
pub(crate) fn changed_fields(old: &Value, new: &Value, depth: usize) -> Vec<Vec<String>> {
    if old == new {
        return Vec::new();
    }
    if depth == 0 || !old.is_object() || !new.is_object() {
        return vec![Vec::new()];
    }

    let mut paths = Vec::new();
    for key in BTreeSet::from_iter(fields(old).chain(fields(new)).map(|(key, _)| key)) {
        let below = match (old.get(key), new.get(key)) {
            (Some(old), Some(new)) => changed_fields(old, new, depth - 1),
            _ => vec![Vec::new()],
        };
        paths.extend(below.into_iter().map(|path| [vec![key.clone()], path].concat()));
    }
    paths
}

/// The items of a list; none for any other value.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The fields of a mapping; none for any other value.
pub(crate) fn fields(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}
