//! The users of a manifest, checked against its cluster and against each other.

use std::collections::{BTreeMap, BTreeSet};

use api::{FileError, KafkaCluster, KafkaUserStatus, Place};
use plan::kinds::users::{ManagedUser, RENEW_CREDENTIALS};
use plan::objects::secret::Secret;
use plan::rules::grants::Grants;

/// A user of the manifest.
#[derive(Debug)]
pub(crate) struct User {
    /// The resource, without a status.
    pub(crate) resource: ManagedUser,
    /// The Secret of the manifest that has its password.
    pub(crate) password_secret: Option<Secret>,
    /// Its location in the manifest.
    pub(super) place: Place,
}

/// The users by the names of their directories: `NAME`, or `NAME@NAMESPACE` for a user outside its cluster's namespace.
///
/// # Errors
/// One for each invalid user.
pub(crate) fn declared(
    cluster: &KafkaCluster,
    users: Vec<(api::KafkaUser, Place)>,
    secrets: &[Place],
) -> Result<BTreeMap<String, User>, Vec<FileError>> {
    let grants = Grants::from(&cluster.spec);
    let secrets: Vec<_> = secrets.iter().filter(|_| !users.is_empty()).map(Place::to_json).collect();
    let mut declared = BTreeMap::new();
    let mut principals = BTreeSet::new();
    let mut errors = Vec::new();
    for (api::KafkaUser { mut metadata, spec, .. }, place) in users {
        let password_secret = spec.password_ref().and_then(|source| {
            secrets.iter().rfind(|secret| {
                let namespaces = secret["metadata"]["namespace"].as_str().zip(metadata.namespace.as_deref());
                secret["metadata"]["name"] == source.name
                    && namespaces.is_none_or(|(one, other)| one == other)
            })
        });

        // Without a namespace, a user is taken to be in its cluster's. A ServiceAccount's principal must name it.
        let mut namespace = metadata.namespace.or_else(|| spec.cluster_namespace.clone());
        if namespace.is_none() && spec.service_account_name().is_some() {
            namespace = Some(cluster.metadata.namespace.as_deref().unwrap_or("default").to_owned());
        }

        let resource = ManagedUser {
            namespace: namespace.unwrap_or_default(),
            name: metadata.name,
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: true,
            request: metadata.annotations.remove(RENEW_CREDENTIALS),
            spec,
            status: KafkaUserStatus::default(),
        };

        let user = User { resource, password_secret: password_secret.map(Secret::from_json), place };
        let User { resource, place, .. } = &user;
        let id = if resource.is_foreign() {
            format!("{}@{}", resource.name, resource.namespace)
        } else {
            resource.name.clone()
        };

        let is_repeated = declared.contains_key(&id);
        let error = if let Some(denial) = resource.denial(&grants) {
            user.error(&denial)
        } else if is_repeated {
            place.error_at(
                "metadata.name",
                format!("there is a second KafkaUser '{}': rename one", resource.name),
            )
        } else if !principals.insert(resource.principal_name()) {
            let message = format!("another KafkaUser has the principal {}: rename one", resource.principal());
            place.error_at(resource.name_field(), message)
        } else if let Some(source) = resource.spec.password_ref().filter(|_| user.password_secret.is_none()) {
            let message = format!(
                "there is no Secret '{}' in this file: add it, or remove spec.authentication.password to have a \
                 password generated",
                source.name
            );
            place.error_at("spec.authentication.password.valueFrom.secretKeyRef.name", message)
        } else {
            declared.insert(id, user);
            continue;
        };
        errors.push(error);
    }

    if errors.is_empty() { Ok(declared) } else { Err(errors) }
}
