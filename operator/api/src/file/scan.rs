//! Reads a file to its end whatever is wrong with it, so that one run of `ottla check` reports every error.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::objects::{self, Type};
use super::{FileError, ManifestFile, Place, resource};
use crate::AnyResource;
use crate::yaml::Content;
use crate::yaml::{self, LIMITS, Node};

/// What could be read of a file.
#[derive(Clone, Debug, Default)]
pub struct Scan {
    /// The objects of any API group, not validated, with lists flattened.
    pub objects: Vec<Place>,
    /// The errors of the documents that are not YAML, or not Kubernetes objects.
    pub errors: Vec<FileError>,
}

/// What could be read of an object that is addressed to Ottla.
#[derive(Clone, Debug)]
pub struct Reading {
    /// The resource, if its known fields have the right types and bounds. It may still break rules.
    pub resource: Option<AnyResource>,
    /// Why the API server would refuse the object.
    pub errors: Vec<FileError>,
}

impl ManifestFile {
    /// Reads every document that can be read.
    pub fn scan(&self) -> Scan {
        let file: Arc<str> = self.name.as_str().into();
        let (nodes, syntax_errors) = yaml::readable_documents(&self.bytes, LIMITS);

        let mut scan = Scan::default();
        scan.errors.extend(syntax_errors.into_iter().flat_map(|error| self.error(error.line, error.message)));
        for node in nodes {
            let visited =
                objects::visit(Place { file: Arc::clone(&file), node }, None, &mut |place, object_type| {
                    scan.objects.push(object_type.assign(place));
                    Ok(())
                });
            scan.errors.extend(visited.err().into_iter().flatten());
        }
        scan
    }
}

impl Place {
    /// Reads an object of a [`Scan`]; `None` if it belongs to another API group.
    pub fn read(&self) -> Option<Reading> {
        let field = |name| self.node.get(name).and_then(Node::as_str);
        let object_type = Type { api_version: field("apiVersion")?, kind: field("kind")? };
        if !object_type.is_ours() {
            return None;
        }

        let mut errors = match resource::read(self, object_type) {
            Ok(resource) => return Some(Reading { resource: Some(resource), errors: Vec::new() }),
            Err(errors) => errors,
        };

        // An unknown field must not hide the broken rules.
        let resource = resource::read_known_fields(self, object_type);
        for error in resource.iter().flat_map(|resource| self.errors(resource.manifest_violations())) {
            if !errors.contains(&error) {
                errors.push(error);
            }
        }
        Some(Reading { resource, errors })
    }

    /// The object without the fields at these paths.
    pub fn without(&self, paths: &BTreeSet<String>) -> Place {
        Place { file: Arc::clone(&self.file), node: self.node.without("", &|path| paths.contains(path)) }
    }

    /// The object with other values at some paths. Only texts and numbers replace a value, which keeps its line.
    pub fn with_values(&self, values: &BTreeMap<String, Value>) -> Place {
        let replacement = |path: &str| match values.get(path)? {
            Value::String(text) => Some(Content::String(text.as_str().into())),
            Value::Number(number) => Some(Content::Number(number.clone())),
            _ => None,
        };
        Place { file: Arc::clone(&self.file), node: self.node.with_scalars("", &replacement) }
    }
}
