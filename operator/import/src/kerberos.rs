//! GSSAPI, which Strimzi has only as an authentication of type `custom` with Kafka's own keys.

use security::jaas::JaasEntry;
use serde_json::{Value, json};

use crate::config;
use crate::field::{Field, object};

const SERVICE_NAME: &str = "sasl.kerberos.service.name";
const RULES: &str = "sasl.kerberos.principal.to.local.rules";
const MECHANISMS: &str = "sasl.enabled.mechanisms";
const LISTENER_JAAS: &str = "gssapi.sasl.jaas.config";

fn jaas(value: &Value) -> JaasEntry {
    value.as_str().and_then(|text| JaasEntry::parse(text).ok()).unwrap_or_default()
}

/// An option, unless a config provider supplies it.
fn literal<'a>(entry: &'a JaasEntry, name: &str) -> Option<&'a str> {
    entry.option(name).filter(|value| !value.contains("${"))
}

fn list(value: &Value) -> Vec<String> {
    let text = config::text(value).unwrap_or_default();
    text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}

/// The authentication of a `custom` listener; `None` if it has no GSSAPI, or may refuse clients that Ottla would admit.
pub(crate) fn listener(field: &Field<'_>) -> Option<Value> {
    let config = field.get("listenerConfig");
    let keys = config.peek().as_object()?;
    let mechanisms = list(&config.peek()[MECHANISMS]);
    if field.get("sasl").flag() != Some(true) || !mechanisms.iter().any(|it| it == "GSSAPI") {
        return None;
    }

    let entry = jaas(&config.peek()[LISTENER_JAAS]);
    let principal = entry.option("principal").and_then(|name| name.rsplit_once('@'));
    let has_own_checks = keys
        .iter()
        .any(|(key, value)| key.ends_with(".class") || key == "ssl.client.auth" && value != "none");

    let Some((name, realm)) = principal.filter(|(_, realm)| !realm.contains("${") && !has_own_checks) else {
        config.needs_edit(
            "GSSAPI is converted only with a principal that names its realm, and without Java classes or client \
             certificates: set authentication: {type: kerberos, realm: REALM, keytab: {secretName: SECRET, key: KEY}}",
        );
        return None;
    };

    [MECHANISMS, LISTENER_JAAS, RULES].iter().for_each(|key| config.get(key).mark());
    if mechanisms.len() > 1 {
        config.get(MECHANISMS).needs_edit(
            "a listener has one mechanism, which is now GSSAPI: add a listener for each other one; if SCRAM is only \
             for delegation tokens, set spec.delegationTokens: {} instead",
        );
    }

    field.get("type").changed(
        "the brokers get new host names: add the principals in status.listeners[].servicePrincipals to the keytab",
    );

    let service = config.get(SERVICE_NAME).text();
    Some(object([
        ("type", "kerberos".into()),
        ("realm", realm.into()),
        ("keytab", keytab(field, literal(&entry, "keyTab").unwrap_or_default())),
        // Kafka serves the principal that it logs in as.
        ("serviceName", name.split_once('/').map(|(first, _)| first).or(service).into()),
        ("principalToLocalRules", list(&config.peek()[RULES]).into()),
    ]))
}

/// Strimzi mounts each entry of `secrets` at a path that ends with the Secret's name and the key.
fn keytab(field: &Field<'_>, path: &str) -> Value {
    let mut parts = path.rsplit('/');
    let key = parts.next();
    let name = parts.next();
    let is_keytab =
        |it: &Field<'_>| (it.peek()["key"].as_str(), it.peek()["secretName"].as_str()) == (key, name);

    match field.get("secrets").items().into_iter().find(is_keytab) {
        Some(secret) => secret.copy(&["secretName", "key"]),
        None => {
            field.get("listenerConfig").get(LISTENER_JAAS).needs_edit(
                "the keytab is not in the listener's secrets: name its Secret in authentication.keytab, or run \
                 kubectl create secret generic kafka-keytab --from-file=keytab=FILE",
            );
            json!({"secretName": "kafka-keytab"})
        }
    }
}

/// What to set for a cluster of MirrorMaker 2 whose `custom` authentication is GSSAPI. The KDCs are in a `krb5.conf`
/// outside the resource.
pub(crate) fn link_advice(login: &Field<'_>) -> Option<String> {
    let config = &login.peek()["config"];
    let entry = jaas(&config["sasl.jaas.config"]);
    let principal = literal(&entry, "principal").filter(|name| name.contains('@')).unwrap_or("NAME@REALM");
    let service =
        config[SERVICE_NAME].as_str().or(literal(&entry, "serviceName")).unwrap_or(api::DEFAULT_SERVICE_NAME);
    (config["sasl.mechanism"] == "GSSAPI" || entry.module_name() == "Krb5LoginModule").then(|| {
        format!(
            "a link reads no krb5.conf and no mounted keytab: set authentication: {{type: kerberos, principal: \
             {principal:?}, serviceName: {service:?}, keytab: {{name: SECRET, key: KEY}}, kdcs: [HOST]}} with the kdc \
             entries of krb5.conf, and give the Secret the label ottla.dev/mirror-credentials=true"
        )
    })
}
