//! Strimzi's `tieredStorage`. It is never converted by itself: the bucket needs a new prefix, and credentials in a Secret.

use crate::field::Field;

/// The key of Aiven's plug-in that names the bucket, with the scheme of its URL and the keys of its Secret.
const BACKENDS: [(&str, &str, &str); 3] = [
    ("storage.s3.bucket.name", "s3", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
    ("storage.gcs.bucket.name", "gs", "credentials.json"),
    ("storage.azure.container.name", "azure", "AZURE_STORAGE_ACCOUNT_KEY"),
];
/// Its other keys, after `storage.<backend>.`, with their fields.
const FIELDS: [(&str, &str); 3] =
    [("endpoint.url", "endpoint"), ("region", "region"), ("account.name", "account")];

/// Notes what to set for the cluster with this name.
pub(crate) fn note(field: &Field<'_>, cluster: &str) {
    if !field.exists() {
        return;
    }

    let config = &field.peek()["remoteStorageManager"]["config"];
    // A placeholder has no value here, and an endpoint may hold a password or a signature.
    let value = |key: &str| config[key].as_str().filter(|text| !text.contains(['$', '@', '?']));
    let (key, scheme, secret_keys) =
        BACKENDS.into_iter().find(|(key, ..)| config.get(key).is_some()).unwrap_or(BACKENDS[0]);
    let backend = key.split('.').nth(1).unwrap_or_default();

    let mut fields = format!("url: \"{scheme}://{}/ottla/{cluster}\"", value(key).unwrap_or("BUCKET"));
    for (key, name) in FIELDS {
        let key = format!("storage.{backend}.{key}");
        if config.get(&key).is_some() || (name, scheme) == ("account", "azure") {
            fields += &format!(", {name}: {:?}", value(&key).unwrap_or(&name.to_uppercase()));
        }
    }

    field.needs_edit(format!(
        "Ottla needs no plug-in: set spec.remoteStorage: {{{fields}, credentials: {{secretName: SECRET}}}} with \
         {secret_keys} in that Secret, or with credentials: {{type: workload-identity}}; Ottla cannot read the \
         plug-in's objects, so move the tiered topics with a mirror link (docs/migrate/with-a-link.md)"
    ));
}
