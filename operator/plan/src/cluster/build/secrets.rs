//! The Secrets with a cluster's identity and its node certificates.

use std::collections::BTreeSet;

use api::KafkaCluster;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;

use crate::cluster::Facts;
use crate::cluster::live::certificates::{
    KEYSTORE, NEXT_KEYSTORE, NEXT_REGISTRY_KEYSTORE, REGISTRY_KEYSTORE, TRUSTSTORE,
};
use crate::cluster::live::identity::{IMAGE_KEY, Identity, stored_image};
use crate::cluster::live::image;
use crate::cluster::names::{NEXT_VALID_UNTIL, Names, RENEW_CERTIFICATES, VALID_UNTIL, labels};
use crate::objects::object::{metadata, secret_data, string_map};

/// The identity Secret. It also has the cluster's image, because a backup has no status.
pub(in crate::cluster) fn for_identity(facts: &Facts, identity: &Identity) -> Secret {
    let mut secret = for_nodes(&facts.cluster, identity);
    if let Some(image) = image::last_ready_image(facts).or_else(|| stored_image(facts)) {
        secret.data.get_or_insert_default().insert(IMAGE_KEY.to_owned(), ByteString(image.into_bytes()));
    }
    secret
}

/// The Secret with the cluster ID, the formed nodes and the initial controllers.
pub(in crate::cluster) fn for_nodes(cluster: &KafkaCluster, identity: &Identity) -> Secret {
    let ids = |ids: &BTreeSet<i32>| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let data = [
        ("clusterId", identity.cluster_id.clone()),
        ("formedNodes", ids(&identity.formed_nodes)),
        ("initialControllers", ids(&identity.initial_controllers)),
    ];
    opaque_secret(cluster, Names(cluster).identity(), data)
}

/// The Secret that stores the certificates.
pub(in crate::cluster) fn for_certificates(facts: &Facts) -> Option<Secret> {
    let cluster = &facts.cluster;
    let certificates = facts.certificates.as_ref()?;
    let truststore = certificates.truststore();
    let mut data = vec![(KEYSTORE, &certificates.keystore), (TRUSTSTORE, &truststore)];

    // The nodes' key store stands in until a rotation brings the registry's own, which its pods load without a restart.
    data.push((REGISTRY_KEYSTORE, certificates.registry_keystore.as_ref().unwrap_or(&certificates.keystore)));
    data.extend(certificates.next_registry_keystore.as_ref().map(|next| (NEXT_REGISTRY_KEYSTORE, next)));

    let mut annotations = vec![(VALID_UNTIL, certificates.valid_until.as_str())];
    if let Some((next, valid_until)) = &certificates.next {
        data.push((NEXT_KEYSTORE, next));
        annotations.push((NEXT_VALID_UNTIL, valid_until));
    }

    annotations.extend(certificates.renewal_request.as_deref().map(|asked| (RENEW_CERTIFICATES, asked)));
    let mut secret = opaque_secret(cluster, Names(cluster).certificates(), data);
    secret.metadata.annotations = Some(string_map(annotations));
    Some(secret)
}

/// A Secret with the cluster's labels.
pub(in crate::cluster) fn opaque_secret(
    cluster: &KafkaCluster,
    name: String,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Secret {
    Secret {
        metadata: metadata(name, labels(cluster)),
        type_: Some("Opaque".into()),
        data: Some(secret_data(data)),
        ..Default::default()
    }
}
