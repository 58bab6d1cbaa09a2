//! Reads from Kubernetes how to log in to a cluster's registry, and whether the cluster is a standby.

use std::collections::BTreeSet;

use api::kafka_mirror_link::Side;
use env::Env;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::ListParams;
use plan::kinds::links::ManagedLink;
use plan::kinds::schemas::{SchemaError, TOPIC, makes_standby};
use registrar::Registrar;
use render::CertificateFiles;

use crate::catalog::Key;
use crate::links::Links;
use crate::managed::{Batch, Kind, Resource, visible};
use crate::resources::RawResource;

/// The registry of the batch's cluster, which is `key`.
pub(super) async fn registrar<E: Env>(batch: &Batch<'_, E>, key: &Key) -> Result<Registrar, SchemaError> {
    if let Some(external) = &batch.cluster.grants.external {
        let registry = external.spec.schema_registry.as_ref().ok_or(SchemaError::NoRegistry)?;
        return external_registrar(batch, key, registry);
    }

    let registry = batch.cluster.users.registry.as_ref().ok_or(SchemaError::NoRegistry)?;
    let keystore = if registry.url.starts_with("https:") { Some(keystore(batch, key).await?) } else { None };
    Registrar::new(registry, keystore.as_deref(), standby_link(batch, key).await?)
}

fn external_registrar<E: Env>(
    batch: &Batch<'_, E>,
    key: &Key,
    registry: &api::ExternalRegistry,
) -> Result<Registrar, SchemaError> {
    // The password of a newer spec must not be sent to this one's address.
    let entry =
        batch.context.clusters.external(key).filter(|entry| entry.cluster.grants == batch.cluster.grants);
    let values = entry.and_then(|entry| entry.values);
    let values =
        values.ok_or_else(|| SchemaError::Transient("the cluster's spec has just changed".to_owned()))?;

    let mut login = None;
    if let Some(username) = &registry.username {
        let password = crate::external::password(&values, "schemaRegistry.password")
            .map_err(SchemaError::Unreachable)?;
        login = Some(format!("{username}:{}", password.expose()));
    }
    Registrar::external(&registry.url, values.text("schemaRegistry.ca").as_deref(), login.as_deref())
}

/// The key and the certificate of the cluster's nodes.
async fn keystore<E: Env>(batch: &Batch<'_, E>, key: &Key) -> Result<String, SchemaError> {
    let name = plan::objects::security_names::node_certificates(&key.name);
    let failed = |cause: String| {
        SchemaError::Transient(format!("failed to read the node certificate from Secret {name}: {cause}"))
    };
    let secrets: Api<Secret> = Api::namespaced(batch.context.kube.clone(), &key.namespace);
    let secret = secrets.get(&name).await.map_err(|error| failed(error.to_string()))?;
    let bytes = secret.data.and_then(|mut data| data.remove(CertificateFiles::KEYSTORE));
    bytes
        .and_then(|bytes| String::from_utf8(bytes.0).ok())
        .ok_or_else(|| failed(format!("it has no {}", CertificateFiles::KEYSTORE)))
}

/// The id of the link that copies the registry's topic to the cluster, or is about to.
async fn standby_link<E: Env>(batch: &Batch<'_, E>, key: &Key) -> Result<Option<String>, SchemaError> {
    let grants = &batch.cluster.grants;
    let copies_schemas = |link: &ManagedLink| {
        link.cluster_of(Side::Target) == Some((&key.namespace, &key.name))
            && makes_standby(link, grants)
            && mirror::selects_topic(&link.spec.settings, TOPIC)
    };

    let granted = grants.mirror_namespaces.iter().map(|grant| &grant.namespace);
    let namespaces: BTreeSet<&String> = granted.chain([&key.namespace]).collect();
    for namespace in namespaces {
        let api: Api<RawResource> = batch.context.namespaced(namespace, &Links::api_resource());
        let listed = visible(api.list(&ListParams::default()).await.map(Some)).map_err(|error| {
            SchemaError::Transient(format!(
                "failed to list the KafkaMirrorLink resources in namespace '{namespace}': {error}"
            ))
        })?;
        let links = listed.into_iter().flatten().filter_map(Resource::<Links>::from_raw);
        if let Some(link) = links.map(|link| link.object).find(copies_schemas) {
            return Ok(Some(link.id()));
        }
    }
    Ok(None)
}
