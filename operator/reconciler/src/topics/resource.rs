//! A `KafkaTopic` as it is kept in memory: what matters of it, without what Kubernetes notes for itself.

use std::fmt;

use plan::topics::{FINALIZER, KafkaTopic};
use serde_json::Value;

use crate::clusters::Key;
use crate::resources;

/// One version of one resource.
#[derive(Clone, Debug)]
pub(super) struct Resource {
    pub(super) key: Key,
    /// Tells it from others that had or will have its name.
    pub(super) uid: String,
    /// Grows with each change of the object.
    pub(super) version: u64,
    /// All finalizers, ours and others'.
    pub(super) finalizers: Vec<String>,
    pub(super) topic: KafkaTopic,
}

impl Resource {
    /// `None` of an object that no API server sends: without a namespace, an id or a version. So too, with a warning, of one that
    /// this version does not understand.
    pub(super) fn of(object: resources::KafkaTopic) -> Option<Resource> {
        let metadata = object.metadata;
        let (namespace, name) = (metadata.namespace?, metadata.name?);
        let read = serde_json::from_value(Value::Array(vec![object.spec, object.status]));
        let read = read.inspect_err(|error| tracing::warn!(namespace, name, %error, "read a KafkaTopic"));
        let (spec, status): (_, Option<_>) = read.ok()?;
        let finalizers = metadata.finalizers.unwrap_or_default();
        Some(Resource {
            uid: metadata.uid?,
            version: metadata.resource_version?.parse().ok()?,
            topic: KafkaTopic {
                namespace: namespace.clone(),
                name: name.clone(),
                created_at: metadata.creation_timestamp.map_or(0, |time| time.0.as_second()),
                generation: metadata.generation.unwrap_or_default(),
                is_deleting: metadata.deletion_timestamp.is_some(),
                is_owner: finalizers.iter().any(|finalizer| finalizer == FINALIZER),
                spec,
                status: status.unwrap_or_default(),
            },
            finalizers,
            key: Key { namespace, name },
        })
    }

    /// The cluster that the topic belongs to.
    pub(super) fn cluster(&self) -> Key {
        let namespace = self.topic.spec.cluster_namespace.as_ref().unwrap_or(&self.key.namespace);
        Key { namespace: namespace.clone(), name: self.topic.spec.cluster.clone() }
    }

    /// Topics whose names are the same in this form cannot exist beside each other.
    pub(super) fn plain_name(&self) -> String {
        self.topic.topic_name().replace('.', "_")
    }

    /// Whether `other` asks for something else; statuses ask for nothing.
    pub(super) fn asks_as(&self, other: &Resource) -> bool {
        let asked = |resource: &Resource| {
            (resource.topic.generation, resource.topic.is_deleting, resource.topic.is_owner)
        };
        self.uid == other.uid && asked(self) == asked(other)
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.key.namespace, self.key.name)
    }
}
