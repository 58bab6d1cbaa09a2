//! Listeners for ServiceAccounts: their keys, their audience and their warnings.

use super::security::{SCRAM, cluster};
use super::*;
use crate::objects::service_accounts::LocalIssuer;

const AUTHORIZATION: &str = "authorization: {type: simple}";

fn with_fields(fields: &str) -> KafkaCluster {
    cluster(&format!("tls: true, authentication: {{type: service-account, {fields}}}"), AUTHORIZATION)
}

/// Makes the API server publish the key of this secret, and returns the file.
fn publish(world: &mut World, secret: &str) -> String {
    let file = LocalIssuer::new(secret).key_file();
    world.facts.service_accounts.key_file = Some(Ok(file.clone()));
    file
}

fn running() -> World {
    let mut world = World::secured(with_fields(""));
    publish(&mut world, "first");
    world.settle();
    world.start_pod_of_0_4();
    world
}

#[test]
fn new_keys_restart_no_pod_and_unreadable_ones_replace_nothing() {
    let mut world = running();
    assert!(needs_polling(&world.facts));

    world.facts.cluster.spec.paused = true;
    let second = publish(&mut world, "second");
    world.after_minutes(1);
    assert_eq!(world.entry("demo-listeners", "apps-jwks.json"), second);
    assert_eq!(world.condition(SIGNING_KEYS_CURRENT).unwrap().status, "True");

    world.facts.cluster.spec.paused = false;
    world.facts.service_accounts.key_file = Some(Err("forbidden".to_owned()));
    world.after_minutes(1);
    assert_eq!(world.entry("demo-listeners", "apps-jwks.json"), second);
    assert_eq!(world.condition(SIGNING_KEYS_CURRENT).unwrap().reason, "SigningKeysStale");
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn a_new_listener_waits_for_keys_unless_it_has_their_url() {
    let mut world = World::secured(with_fields(""));
    world.facts.service_accounts.key_file = Some(Err("forbidden".to_owned()));
    world.settle();
    assert_eq!(world.condition("Ready").unwrap().reason, "WaitingForSigningKeys");
    assert!(world.message().contains("forbidden"), "{}", world.message());

    let mut world = World::secured(with_fields("jwksUrl: 'https://keys.example', issuer: other"));
    world.settle();
    world.start_pod_of_0_4();
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn the_status_has_the_audience_that_the_brokers_require() {
    let mut world = running();
    world.facts.cluster = with_fields("audience: shared");
    assert_eq!(restarts(&world.settle()), ["demo-nodes-0: listener security"]);
    assert_eq!(world.facts.status.listeners[0].audience.as_deref(), Some("ottla.dev/ns/demo"));

    world.start_pod_of_0_4();
    assert_eq!(world.facts.status.listeners[0].audience.as_deref(), Some("shared"));
}

#[test]
fn pods_count_as_restricted_only_with_known_and_enforced_acls() {
    const RESTRICTED: &str = "ServiceAccountsRestricted";
    let mut world = running();
    assert!(world.condition(RESTRICTED).is_none());

    world.facts.service_accounts.wildcard_acls = Some(BTreeSet::new());
    world.settle();
    assert_eq!(world.condition(RESTRICTED).unwrap().status, "True");

    world.facts.cluster.spec.authorization.as_mut().unwrap().enforce = false;
    world.settle();
    assert_eq!(world.condition(RESTRICTED).unwrap().reason, "OpenToAllPods");

    // The broker does not enforce them until it has restarted again.
    world.start_pod_of_0_4();
    world.facts.cluster = with_fields("");
    world.settle();
    assert_eq!(world.condition(RESTRICTED).unwrap().reason, "OpenToAllPods");
}

#[test]
fn older_brokers_keep_their_settings() {
    let mut world = World::serving(cluster(SCRAM, AUTHORIZATION));
    world.facts.cluster = with_fields("");
    publish(&mut world, "first");
    world.after_minutes(1);

    assert_eq!(world.health(), "False ImageTooOld Stalled");
}
