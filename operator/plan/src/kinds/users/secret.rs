//! A user's Secret: its keys, the client's configuration, and the requests that write it.

use std::collections::BTreeMap;
use std::fmt::Write;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use k8s_openapi::api::core::v1;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};

use super::departure::LEFT_WITH_CLUSTER;
use super::{ManagedUser, RENEW_CREDENTIALS};
use crate::objects::labels::MANAGED_BY;
use crate::objects::object::{controller_reference, metadata, secret_data};
use crate::objects::secret::{CLIENT_PROPERTIES, PASSWORD, Secret, USERNAME};

pub(super) const JAAS_CONFIG: &str = "sasl.jaas.config";
pub(super) const SASL_MECHANISM: &str = "sasl.mechanism";
pub(super) const SECURITY_PROTOCOL: &str = "security.protocol";
pub(super) const BOOTSTRAP_SERVERS: &str = "bootstrap.servers";
pub(super) const REGISTRY_URL: &str = "schema.registry.url";
pub(crate) const USER_CERTIFICATE: &str = "user.crt";
pub(crate) const USER_KEY: &str = "user.key";
pub(super) const USER_STORE: &str = "user.p12";
pub(super) const USER_STORE_PASSWORD: &str = "user.password";
pub(super) use crate::objects::security_names::{CA_CERTIFICATE, CA_STORE, CA_STORE_PASSWORD};

/// Strimzi's annotation that requests a new certificate. The operator removes it.
pub(super) const FORCE_RENEW: &str = "strimzi.io/force-renew";
/// The annotations that list the keys taken from `spec.template`, so that they can be removed again.
const TEMPLATE_LABELS: &str = "ottla.dev/template-labels";
const TEMPLATE_ANNOTATIONS: &str = "ottla.dev/template-annotations";

impl Secret {
    /// The keys that the operator writes. It leaves other keys alone.
    pub const KEYS: [&str; 15] = [
        USERNAME,
        PASSWORD,
        JAAS_CONFIG,
        SASL_MECHANISM,
        SECURITY_PROTOCOL,
        BOOTSTRAP_SERVERS,
        REGISTRY_URL,
        USER_CERTIFICATE,
        USER_KEY,
        USER_STORE,
        USER_STORE_PASSWORD,
        CA_CERTIFICATE,
        CA_STORE,
        CA_STORE_PASSWORD,
        CLIENT_PROPERTIES,
    ];

    pub(super) fn set(&mut self, key: &str, value: impl Into<Vec<u8>>) {
        self.data.insert(key.to_owned(), value.into());
    }

    /// What the Secret of `user` starts from: the user's metadata, and of `live` what other clients have added.
    pub(super) fn blank(user: &ManagedUser, live: Option<&Secret>, inherited: &api::ExtraMetadata) -> Self {
        let mut secret = live.cloned().unwrap_or_default();
        // Another client may have added the URL of a registry that the operator does not run.
        let mut lines = secret.text(CLIENT_PROPERTIES).unwrap_or_default().lines();
        let has_own_url = lines.any(|line| line.starts_with(REGISTRY_URL));
        secret
            .data
            .retain(|key, _| !Self::KEYS.contains(&key.as_str()) || key == REGISTRY_URL && !has_own_url);
        let mut listed = |name: &str| secret.annotations.remove(name).unwrap_or_default();
        let labels = listed(TEMPLATE_LABELS);
        let annotations = listed(TEMPLATE_ANNOTATIONS);
        secret.labels.retain(|key, _| labels.split(',').all(|old| old != key));
        secret.annotations.retain(|key, _| {
            key != FORCE_RENEW && key != LEFT_WITH_CLUSTER && annotations.split(',').all(|old| old != key)
        });

        let mut extra = inherited.clone();
        if let Some(template) = user.spec.secret_metadata() {
            extra.labels.extend(template.labels.clone());
            extra.annotations.extend(template.annotations.clone());
        }
        secret.labels.extend(extra.labels.clone());
        secret.annotations.extend(extra.annotations.clone());
        for (name, entries) in [(TEMPLATE_LABELS, extra.labels), (TEMPLATE_ANNOTATIONS, extra.annotations)] {
            if !entries.is_empty() {
                secret.annotations.insert(name.to_owned(), Vec::from_iter(entries.into_keys()).join(","));
            }
        }

        secret.labels.insert(MANAGED_BY.0.to_owned(), MANAGED_BY.1.to_owned());
        secret.annotations.extend(user.request.clone().map(|value| (RENEW_CREDENTIALS.to_owned(), value)));
        secret
    }

    /// The object to create for `user`, which has this UID.
    pub fn to_object(&self, user: &ManagedUser, uid: &str) -> v1::Secret {
        v1::Secret {
            metadata: ObjectMeta {
                namespace: Some(user.namespace.clone()),
                annotations: Some(self.annotations.clone()),
                owner_references: Some(vec![controller_reference("KafkaUser", &user.name, uid)]),
                ..metadata(&user.name, self.labels.clone())
            },
            type_: Some("Opaque".to_owned()),
            data: Some(secret_data(&self.data)),
            ..Default::default()
        }
    }

    /// The merge patch that turns `live` into this Secret, and fails on any other version. It is JSON because a
    /// typed object cannot hold the `null` that removes a key.
    pub fn to_patch(&self, live: &Secret) -> Value {
        let difference = |before: &BTreeMap<String, String>, after: &BTreeMap<String, String>| {
            let changed = before.keys().chain(after.keys()).filter(|key| before.get(*key) != after.get(*key));
            changed.map(|key| (key.clone(), json!(after.get(key)))).collect::<Map<_, _>>()
        };
        json!({
            "metadata": {
                "resourceVersion": live.version,
                "labels": difference(&live.labels, &self.labels),
                "annotations": difference(&live.annotations, &self.annotations),
            },
            "data": difference(&live.encoded(), &self.encoded()),
        })
    }

    fn encoded(&self) -> BTreeMap<String, String> {
        self.data.iter().map(|(key, value)| (key.clone(), BASE64_STANDARD.encode(value))).collect()
    }
}

/// The value of `sasl.jaas.config` for a SCRAM mechanism or PLAIN.
pub fn jaas_config(mechanism: &str, name: &str, password: &str) -> String {
    let module = if mechanism == "PLAIN" { "plain.PlainLoginModule" } else { "scram.ScramLoginModule" };
    let [name, password] = [name, password].map(security::jaas::quote);
    format!("org.apache.kafka.common.security.{module} required username={name} password={password};")
}

/// A properties file. It is ASCII, so that it reads the same as ISO 8859-1 and as UTF-8.
pub fn properties(entries: &[(&str, &str)]) -> String {
    let mut text = String::new();
    for (key, value) in entries {
        text.extend([*key, "="]);
        for (index, unit) in value.encode_utf16().enumerate() {
            match u8::try_from(unit) {
                Ok(b'\\') => text.push_str("\\\\"),
                Ok(b'\n') => text.push_str("\\n"),
                Ok(b' ') if index == 0 => text.push_str("\\ "),
                Ok(byte @ b' '..=b'~') => text.push(byte.into()),
                _ => {
                    // Writing to a string cannot fail.
                    let _ = write!(text, "\\u{unit:04x}");
                }
            }
        }
        text.push('\n');
    }
    text
}
