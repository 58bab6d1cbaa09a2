//! The `KafkaSchema`s of a manifest. A subject that was removed from the manifest is kept.

#[cfg(feature = "schemas")]
mod register;

use std::collections::BTreeSet;

use api::{FileError, KafkaCluster, Place};
use plan::kinds::schemas::{ManagedSchema, SchemaError, references_first};
#[cfg(feature = "schemas")]
pub(crate) use register::register;
use serde::Serialize;

/// A schema of the file.
#[derive(Clone, Debug, Serialize)]
pub struct ReadySchema {
    /// Its subject.
    pub subject: String,
    /// Its id, unless it waits.
    pub id: Option<i32>,
    /// Its version, unless it waits.
    pub version: Option<i32>,
    /// The reason that its condition `Ready` would have on Kubernetes.
    pub reason: &'static str,
}

/// Checks the schemas of one cluster against each other, and sorts them into the order of their registration.
///
/// # Errors
/// Two of them have the same subject.
pub fn ordered_schemas(
    schemas: Vec<(api::KafkaSchema, Place)>,
) -> Result<Vec<(ManagedSchema, Place)>, FileError> {
    let schemas: Vec<_> =
        schemas.into_iter().map(|(schema, place)| (ManagedSchema::declared(&schema), place)).collect();
    let mut subjects = BTreeSet::new();
    if let Some((schema, place)) = schemas.iter().find(|(schema, _)| !subjects.insert(schema.subject())) {
        let path = if schema.spec.subject.is_some() { "spec.subject" } else { "metadata.name" };
        let message =
            format!("there is a second KafkaSchema for the subject '{}': remove one", schema.subject());
        return Err(place.error_at(path, message));
    }
    Ok(references_first(schemas, |(schema, _)| schema))
}

/// [`ordered_schemas`] for a cluster that `up` runs.
pub(crate) fn declared(
    cluster: &KafkaCluster,
    schemas: Vec<(api::KafkaSchema, Place)>,
) -> Result<Vec<(ManagedSchema, Place)>, FileError> {
    let schemas = ordered_schemas(schemas)?;
    match schemas.first() {
        Some((schema, place)) if cluster.spec.enabled_registry().is_none() => {
            Err(place.error_at("spec.cluster", schema.failed(&SchemaError::NoRegistry).message))
        }
        Some((_, place)) if cfg!(not(feature = "schemas")) => Err(place.error_at(
            "kind",
            "KafkaSchema is not part of this build: install ottla with its default features",
        )),
        _ => Ok(schemas),
    }
}
