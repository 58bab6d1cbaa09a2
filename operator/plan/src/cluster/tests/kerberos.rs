//! Keytabs of listeners, and the key of delegation tokens.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use render::TokenKey;

use super::security::{SCRAM, cluster};
use super::*;
use crate::objects::kerberos::test_keytab;
use crate::objects::object::ObjectExt;

const KERBEROS: &str = "authentication: {type: kerberos, realm: CORP, keytab: {secretName: keys}}";
const TOKENS: &str = "delegationTokens: {}";
const TOKEN_SECRET: &str = "demo-delegation-tokens";
const NEEDED: [&str; 2] = ["kafka/demo-bootstrap.ns.svc@CORP", "kafka/demo-nodes-0.demo-pods.ns.svc@CORP"];
const AES: u8 = 17;
const RC4: u8 = 23;

fn running(cluster: KafkaCluster) -> World {
    let mut world = World::secured(cluster);
    world.settle();
    restart(&mut world);
    world
}

fn restart(world: &mut World) {
    world.start_secured_pod();
    let keys = ["sasl.kerberos.service.name", "delegation.token.secret.key"];
    world.facts.configs.as_mut().unwrap().effective_keys.extend(keys.map(str::to_owned));
    world.settle();
}

/// No pod may restart.
fn give(world: &mut World, keytab: &[u8]) {
    let secret = json!({"metadata": {"name": "keys"}, "data": {"keytab": BASE64_STANDARD.encode(keytab)}});
    world.put(Kind::Secret, "keys", secret);
    world.after_minutes(1);
}

fn completeness(world: &World) -> String {
    let condition = world.condition("KeytabsComplete").unwrap();
    format!("{} {}", condition.status, condition.reason)
}

fn delete(world: &mut World, secret: &str) {
    world.facts.objects.remove(&ObjectId::new(Kind::Secret, secret)).unwrap();
}

#[test]
fn the_status_names_the_principals_before_there_is_a_keytab_and_until_it_has_all() {
    let mut world = running(cluster(KERBEROS, ""));
    let status = &world.facts.status.listeners[0];
    assert_eq!([&status.service_principals, &status.missing_principals], [&NEEDED; 2]);
    assert_eq!(
        [world.health(), completeness(&world)],
        ["False SecretNotFound Stalled", "False SecretNotFound"]
    );

    let before = world.facts.status.conditions.clone();
    give(&mut world, &[&test_keytab(&NEEDED[..1], AES), &test_keytab(&NEEDED[1..], RC4)[2..]].concat());
    assert_eq!([world.health(), completeness(&world)], ["True Ready -", "False MissingPrincipals"]);
    assert_eq!(world.facts.status.listeners[0].missing_principals, NEEDED[1..]);
    assert!(new_warnings(&before, &world.facts.status.conditions)[0].message.contains(NEEDED[1]));

    give(&mut world, &test_keytab(&NEEDED, AES));
    assert_eq!(completeness(&world), "True AsWanted");
    assert!(needs_polling(&world.facts));

    world.facts.cluster.spec.pools[0].replicas = 3;
    world.settle();
    assert_eq!(world.facts.status.listeners[0].missing_principals.len(), 2);
}

#[test]
fn an_unusable_keytab_never_reaches_the_brokers() {
    let mut world = running(cluster(KERBEROS, ""));
    let good = test_keytab(&NEEDED, AES);
    give(&mut world, &good);

    let twice_encoded = BASE64_STANDARD.encode(&good);
    let weak = test_keytab(&NEEDED, RC4);
    let large = test_keytab(&[NEEDED[0]; 5000], AES);
    for bad in [b"", &good[..2], &good[..good.len() - 9], twice_encoded.as_bytes(), &weak, &large] {
        give(&mut world, bad);
        assert_eq!(
            [world.health(), completeness(&world)],
            ["False InvalidKeytab Stalled", "False InvalidKeytab"]
        );
        assert_eq!(world.bytes("demo-listeners", "apps.keytab"), good);
    }
}

#[test]
fn a_keytab_is_not_complete_while_hosts_are_unknown() {
    let mut world = World::secured(cluster(&format!("type: nodeport, {KERBEROS}"), ""));
    give(&mut world, &test_keytab(&NEEDED, AES));
    assert_eq!(completeness(&world), "False HostsUnknown");
    restart(&mut world);
    assert_eq!(world.facts.status.listeners[0].missing_principals, ["kafka/192.0.2.1@CORP"]);
}

#[test]
fn a_bad_rule_or_a_token_key_in_the_config_restarts_nothing() {
    let rules = KERBEROS.replace("realm:", "principalToLocalRules: [DEFAULT, 'RULE:[one]'], realm:");
    let mut with_key = cluster(KERBEROS, "");
    with_key.spec.config = serde_json::from_value(json!({"delegation.token.secret.key": "hunter2"})).unwrap();

    for (bad, says) in
        [(cluster(&rules, ""), "principalToLocalRules[1]"), (with_key, "spec.delegationTokens")]
    {
        let mut world = running(cluster(KERBEROS, ""));
        world.facts.cluster = bad;
        world.after_minutes(1);
        assert_eq!(world.health(), "False InvalidSpec Stalled");
        assert!(
            world.message().contains(says) && !world.message().contains("hunter2"),
            "{}",
            world.message()
        );
    }
}

#[test]
fn older_brokers_keep_their_settings() {
    for newer in [cluster(KERBEROS, ""), cluster(SCRAM, TOKENS)] {
        let mut world = World::serving(cluster(SCRAM, ""));
        let template = world.template();
        world.facts.cluster = newer;
        give(&mut world, &test_keytab(&NEEDED, AES));
        assert_eq!((world.health().as_str(), world.template()), ("False ImageTooOld Stalled", template));
    }
}

#[test]
fn the_token_key_is_only_in_secrets_and_outlasts_the_loss_of_one_and_being_disabled() {
    let mut world = running(cluster(SCRAM, TOKENS));
    let key = world.entry(TOKEN_SECRET, TokenKey::FILE);
    assert!(!json!([world.template(), world.facts.status]).to_string().contains(&key));

    for secret in [TOKEN_SECRET, "demo-listeners"] {
        delete(&mut world, secret);
        world.after_minutes(1);
        assert_eq!(world.entry(secret, TokenKey::FILE), key);
    }

    for more in ["delegationTokens: {enabled: false}", TOKENS] {
        world.facts.cluster = cluster(SCRAM, more);
        assert_eq!(restarts(&world.settle()), ["demo-nodes-0: delegation tokens"]);
        restart(&mut world);
    }

    assert_eq!(world.entry("demo-listeners", TokenKey::FILE), key);
}

#[test]
fn the_token_key_is_not_replaced_under_running_nodes() {
    let mut world = running(cluster(SCRAM, TOKENS));
    let key = world.entry(TOKEN_SECRET, TokenKey::FILE);
    world.edit(Kind::Secret, TOKEN_SECRET)["data"][TokenKey::FILE] = json!(BASE64_STANDARD.encode("other"));
    world.after_minutes(1);
    assert_eq!(world.health(), "False TokenKeyLost Stalled");
    assert_eq!(world.entry("demo-listeners", TokenKey::FILE), key);

    delete(&mut world, TOKEN_SECRET);
    delete(&mut world, "demo-listeners");
    world.after_minutes(1);
    assert_eq!(world.health(), "False TokenKeyLost Stalled");
    assert!(!world.has(Kind::Secret, TOKEN_SECRET));
    for more in ["", TOKENS] {
        world.facts.cluster = cluster(SCRAM, more);
        assert_eq!(restarts(&world.settle()), ["demo-nodes-0: delegation tokens"]);
        restart(&mut world);
    }
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn the_token_key_stays_as_long_as_the_volumes() {
    let mut world = running(cluster(SCRAM, TOKENS));
    world.after_minutes(0);

    let secret = &world.facts.objects[&ObjectId::new(Kind::Secret, TOKEN_SECRET)];
    assert!(secret.owners().iter().any(|owner| owner.kind == "PersistentVolumeClaim"));
}
