//! A resource as it is kept in memory, without the metadata that only Kubernetes uses.

use std::fmt;

use plan::rules::managed::Managed;
use serde_json::Value;

use super::kind::{Kind, Object};
use crate::catalog::Key;
use crate::resources::RawResource;

/// One version of one resource.
#[derive(Clone, Debug)]
pub(crate) struct Resource<K: Kind> {
    pub(crate) key: Key,
    /// Distinguishes it from earlier and later resources of the same name.
    pub(crate) uid: String,
    /// `metadata.resourceVersion`, which grows with each change.
    pub(super) version: u64,
    /// All finalizers, including those of other controllers.
    pub(super) finalizers: Vec<String>,
    /// `metadata.deletionTimestamp`.
    pub(crate) deleted_at: Option<jiff::Timestamp>,
    /// The annotation [`plan::kinds::links::HOME_NAMESPACE`].
    pub(crate) home_namespace: Option<String>,
    pub(crate) object: Object<K>,
}

impl<K: Kind> Resource<K> {
    /// `None` for an object without a namespace, UID or version, which no API server sends; and, with a warning, for
    /// one that this version cannot parse.
    pub(crate) fn from_raw(raw: RawResource) -> Option<Self> {
        let metadata = raw.metadata;
        let namespace = metadata.namespace?;
        let name = metadata.name?;
        let parsed = serde_json::from_value(Value::Array(vec![raw.spec, raw.status])).inspect_err(|error| {
            tracing::warn!(namespace, name, %error, "failed to parse a {}; ignoring this version of it", K::NAME);
        });
        let (spec, status): (_, Option<_>) = parsed.ok()?;
        let finalizers = metadata.finalizers.unwrap_or_default();
        Some(Resource {
            uid: metadata.uid?,
            deleted_at: metadata.deletion_timestamp.as_ref().map(|time| time.0),
            home_namespace: metadata
                .annotations
                .as_ref()
                .and_then(|all| all.get(plan::kinds::links::HOME_NAMESPACE).cloned()),
            version: metadata.resource_version?.parse().ok()?,
            object: Managed {
                namespace: namespace.clone(),
                name: name.clone(),
                created_at: metadata.creation_timestamp.map_or(0, |time| time.0.as_second()),
                generation: metadata.generation.unwrap_or_default(),
                is_deleting: metadata.deletion_timestamp.is_some(),
                has_finalizer: finalizers.iter().any(|finalizer| finalizer == K::FINALIZER),
                request: K::REQUEST_ANNOTATION.and_then(|key| metadata.annotations?.remove(key)),
                spec,
                status: status.unwrap_or_default(),
            },
            finalizers,
            key: Key { namespace, name },
        })
    }

    /// The cluster that it belongs to.
    pub(crate) fn cluster(&self) -> Key {
        Key {
            namespace: self.object.cluster_namespace().to_owned(),
            name: K::cluster_name(&self.object).to_owned(),
        }
    }

    /// How the audit log names this version of it.
    pub(crate) fn attribution(&self) -> String {
        plan::objects::attribution::stored(
            K::NAME,
            &self.key.namespace,
            &self.key.name,
            self.object.generation,
        )
    }

    /// See [`Kind::claim`].
    pub(super) fn claim(&self) -> String {
        K::claim(&self.object)
    }

    /// Whether `other` has the same desired state. A change of the status alone makes no difference.
    pub(super) fn has_same_desired_state(&self, other: &Self) -> bool {
        let request = |object: &Object<K>| (object.generation, object.is_deleting, object.has_finalizer);
        self.uid == other.uid
            && request(&self.object) == request(&other.object)
            && self.object.request == other.object.request
    }
}

impl<K: Kind> fmt::Display for Resource<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.key.namespace, self.key.name)
    }
}
