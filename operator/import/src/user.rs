//! Strimzi's `KafkaUser`.

use serde_json::Value;

use crate::field::{Field, Source, merged, object};
use crate::inventory::Inventory;
use crate::{client_certificates, metadata};

pub(crate) fn convert(source: &Source, inventory: &Inventory<'_>) -> Value {
    let spec = source.root().get("spec");
    if inventory.succession.is_none() {
        client_certificates::note_user(source, inventory);
    }
    note_credentials(&spec.get("authentication"), inventory);
    note_pause(source);

    let authorization = spec.get("authorization");
    let acls = authorization.get("acls").items().iter().map(acl).collect();
    let quotas = ["producerByteRate", "consumerByteRate", "requestPercentage", "controllerMutationRate"];
    let secret = object([("metadata", metadata::from_template(&spec.get("template").get("secret")))]);
    let spec = object([
        ("authentication", authentication(&spec.get("authentication"))),
        ("authorization", object([("type", authorization.get("type").take()), ("acls", acls)])),
        ("quotas", spec.get("quotas").copy(&quotas)),
        ("template", object([("secret", secret)])),
        // Strimzi takes over a user that exists.
        ("adopt", true.into()),
    ]);
    let spec = merged([metadata::cluster(source, inventory, "userOperator"), spec]);
    metadata::resource(source, "KafkaUser", source.name(), spec)
}

fn note_pause(source: &Source) {
    let annotation = metadata::annotation(source, "strimzi.io/pause-reconciliation");
    if annotation.flag() == Some(true) {
        annotation.needs_edit(
            "Strimzi does not apply this user's spec, but Ottla would: check that the user may have these credentials \
             and ACLs, or remove it",
        );
    }
}

fn note_credentials(field: &Field<'_>, inventory: &Inventory<'_>) {
    match field.get("type").peek().as_str() {
        Some("tls" | "scram-sha-512") if inventory.succession.is_some() => field.changed(
            "the user adopts Strimzi's Secret with its credentials, once you have stopped the entity operator and removed \
             the Secret's owner reference",
        ),
        Some("tls") => field.changed(
            "the user gets a new certificate, from the new cluster's clients CA, and the old one stops working: give \
             its clients the new Secret",
        ),
        Some("scram-sha-512") if !field.get("password").exists() => field
            .changed("the user gets a new password: to keep the old one, see docs/operations/adopt.md#adopt-a-user"),
        _ => {}
    }
}

fn authentication(field: &Field<'_>) -> Value {
    let reference = field.get("password").get("valueFrom").get("secretKeyRef").copy(&["name", "key"]);
    let password = object([("valueFrom", object([("secretKeyRef", reference)]))]);
    merged([field.copy(&["type", "validityDays", "renewalDays"]), object([("password", password)])])
}

fn acl(rule: &Field<'_>) -> Value {
    // `operation` is the older form.
    let single = Some(rule.get("operation")).filter(Field::exists);
    let operations = rule.get("operations").items().into_iter().chain(single).map(|it| it.take()).collect();
    let resource = rule.get("resource");
    let resource = if resource.get("type").peek() == "cluster" {
        // Strimzi ignores these, and Ottla refuses them.
        resource.get("name").omit();
        resource.get("patternType").omit();
        resource.copy(&["type"])
    } else {
        resource.copy(&["type", "name", "patternType"])
    };
    merged([rule.copy(&["type", "host"]), object([("resource", resource), ("operations", operations)])])
}
