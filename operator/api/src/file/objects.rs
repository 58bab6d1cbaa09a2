//! Sorts the objects of a file: lists are flattened, Ottla's resources are read, and the rest is skipped.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Document, FileError, Manifest, Place, SECRET, Skipped, resource};
use crate::API_VERSION;
use crate::yaml::{Content, Entry, Node};

/// The `apiVersion` and `kind` of an object.
#[derive(Clone, Copy)]
pub(super) struct Type<'a> {
    pub(super) api_version: &'a str,
    pub(super) kind: &'a str,
}

impl Type<'_> {
    /// The object with this type in its fields, which the item of a list can omit.
    pub(super) fn assign(self, mut place: Place) -> Place {
        let line = place.node.line;
        let entry = |(key, text): (&str, &str)| {
            let value = Node { line, content: Content::String(text.into()) };
            Entry { key: key.into(), line, value, is_merged: true }
        };
        let fields = [("apiVersion", self.api_version), ("kind", self.kind)].map(entry);
        place.node.content =
            Content::Mapping(fields.into_iter().chain(place.node.entries().to_vec()).collect());
        place
    }

    /// Whether the object is addressed to Ottla. A mistyped group counts, so that its object is refused and not skipped.
    pub(super) fn is_ours(&self) -> bool {
        let group = self.api_version.split_once('/').map_or("", |(group, _)| group).to_ascii_lowercase();
        let own_group = API_VERSION.split_once('/').map_or("", |(group, _)| group);
        let is_similar = || {
            group.is_empty()
                || group.contains("ottla")
                || group.len() < 2 * own_group.len() && strsim::damerau_levenshtein(&group, own_group) <= 2
        };

        group == own_group
            || matches!(
                self.kind,
                "KafkaCluster"
                    | "KafkaExternalCluster"
                    | "KafkaTopic"
                    | "KafkaUser"
                    | "KafkaGroup"
                    | "KafkaSchema"
                    | "KafkaMirrorLink"
                    | "KafkaConnect"
                    | "KafkaConnector"
            ) && is_similar()
    }
}

/// The objects of a file so far.
#[derive(Default)]
pub(super) struct Objects {
    documents: Vec<Document>,
    secrets: Vec<Place>,
    /// By `apiVersion` and `kind`.
    skipped: BTreeMap<(String, String), Skipped>,
}

impl Objects {
    /// Adds an object that is not a list.
    pub(super) fn add(&mut self, place: Place, object_type: Type<'_>) -> Result<(), Vec<FileError>> {
        let line = place.node.line;
        if object_type.is_ours() {
            self.documents.push(Document { resource: resource::read(&place, object_type)?, place });
            return Ok(());
        }
        if (object_type.api_version, object_type.kind) == SECRET {
            self.secrets.push(place.clone());
        }

        let api_version = object_type.api_version.to_owned();
        let kind = object_type.kind.to_owned();
        let entry = self.skipped.entry((api_version.clone(), kind.clone()));
        entry.or_insert(Skipped { file: place.file, line, api_version, kind, count: 0 }).count += 1;
        Ok(())
    }

    pub(super) fn into_manifest(self) -> Manifest {
        let mut skipped: Vec<Skipped> = self.skipped.into_values().collect();
        skipped.sort_by_key(|skipped| skipped.line);
        Manifest { documents: self.documents, secrets: self.secrets, skipped }
    }
}

/// Receives each object of a file.
pub(super) type Visitor<'a> = dyn FnMut(Place, Type<'_>) -> Result<(), Vec<FileError>> + 'a;

/// Visits a document, or the items of a list. `implied` is the item type of a list such as `KafkaTopicList`.
pub(super) fn visit(
    place: Place,
    implied: Option<Type<'_>>,
    visitor: &mut Visitor<'_>,
) -> Result<(), Vec<FileError>> {
    let node = place.node.clone();
    let object_type = type_of(&place, &node, implied).map_err(|error| vec![error])?;
    // Otherwise the last of two objects without a separator would hide the first.
    resource::check_keys(&place, &node, "")?;

    let items = node.get("items");
    // kubectl treats any object with `items` as a list.
    let is_list = if object_type.is_ours() {
        object_type.kind.ends_with("List")
    } else {
        items.is_some() || object_type.kind == "List"
    };

    if is_list {
        if items.is_some_and(|items| !matches!(items.content, Content::Sequence(_))) {
            return Err(vec![place.error_at("items", "expected a list: start each object with '- '")]);
        }
        let item_kind = object_type.kind.strip_suffix("List").filter(|kind| !kind.is_empty());
        let implied = item_kind.map(|kind| Type { kind, ..object_type });
        return items.into_iter().flat_map(Node::items).try_for_each(|item| {
            visit(Place { file: Arc::clone(&place.file), node: item.clone() }, implied, visitor)
        });
    }
    visitor(place, object_type)
}

fn type_of<'a>(place: &Place, node: &'a Node, implied: Option<Type<'a>>) -> Result<Type<'a>, FileError> {
    match node.content {
        Content::Mapping(_) => {}
        Content::Sequence(_) => {
            let message = "this is a list, not a Kubernetes object: separate the objects with '---', or make them \
                           the items of an object with 'apiVersion: v1' and 'kind: List'";
            return Err(place.error_at("", message));
        }
        _ => {
            let message =
                "this is not a Kubernetes object with apiVersion and kind: remove it, or make it a comment";
            return Err(place.error_at("", message));
        }
    }
    let field = |name: &str, implied: Option<&'a str>, example: &str| {
        let value = node.get(name).map_or(implied, Node::as_str).filter(|value| !value.is_empty());
        let message = || format!("every object needs this field, as in '{name}: {example}'");
        value.ok_or_else(|| place.error_at(name, message()))
    };
    Ok(Type {
        api_version: field("apiVersion", implied.map(|implied| implied.api_version), API_VERSION)?,
        kind: field("kind", implied.map(|implied| implied.kind), "KafkaTopic")?,
    })
}
