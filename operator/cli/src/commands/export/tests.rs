//! The names and texts of exported resources, and what is left out. The stage `external-clusters` applies them.

use std::collections::{BTreeMap, BTreeSet};

use client::{ConfigEntry, ConfigSource};
use security::Principal;
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use serde_json::{Value, json};

use super::manifest::{free_name, is_resource_name};
use super::users::User;
use super::*;

fn read_acl(topic: &str) -> Acl {
    Acl {
        resource_type: ResourceType::Topic,
        resource_name: topic.to_owned(),
        pattern_type: PatternType::Literal,
        principal: "User:app".to_owned(),
        host: "*".to_owned(),
        operation: Operation::Read,
        permission: Permission::Allow,
    }
}

/// The spec as it is read back from the YAML, and the omissions.
fn export_user(name: &str, acls: Vec<Acl>, request_percentage: f64) -> (Value, String) {
    let user = User {
        acls: acls.into_iter().collect(),
        quotas: [("request_percentage".to_owned(), request_percentage)].into(),
        ..User::default()
    };
    let mut omissions = Omissions::default();
    let manifest =
        users::manifests(&[(Principal::user(name), user)].into(), &BTreeSet::new(), &mut omissions).pop();

    let text =
        manifest.map(|manifest| manifest.print("app", "legacy", ManifestFormat::Yaml)).unwrap_or_default();
    assert!(!text.replace('\n', "").contains(admin::terminal::is_unsafe), "{text:?}");
    (api::from_yaml::<Value>(&text).unwrap()["spec"].take(), omissions.lines().join("\n"))
}

fn export_acls(acls: &[Acl]) -> (Vec<Manifest>, Omissions) {
    let mut users = BTreeMap::<Principal, User>::new();
    for acl in acls {
        users.entry(Principal::parse(&acl.principal).unwrap()).or_default().acls.insert(acl.clone());
    }

    let mut omissions = Omissions::default();
    let manifests = users::manifests(&users, &acls.iter().cloned().collect(), &mut omissions);
    (manifests, omissions)
}

/// The names of the principals whose ACLs are exported. Each of `acls` is `PERMISSION PRINCIPAL OPERATION TOPIC HOST`,
/// and a topic that ends with a dot is a prefix.
fn exported(acls: &[&str]) -> Vec<String> {
    let parse = |text: &&str| {
        let [permission, principal, operation, topic, host] =
            Vec::from_iter(text.split(' ')).try_into().unwrap();
        Acl {
            permission: permission.parse().unwrap(),
            principal: principal.to_owned(),
            operation: operation.parse().unwrap(),
            pattern_type: if topic.ends_with('.') { PatternType::Prefixed } else { PatternType::Literal },
            host: host.to_owned(),
            ..read_acl(topic)
        }
    };

    let (manifests, _) = export_acls(&Vec::from_iter(acls.iter().map(parse)));
    manifests.into_iter().map(|manifest| manifest.kafka_name).collect()
}

#[test]
fn an_allow_is_left_out_with_the_deny_that_limits_it() {
    let allow = "ALLOW User:app READ hr. 10.0.0.0/8";

    for deny in [
        "DENY User:* READ hr.salaries *",
        "DENY User:* ALL * *",
        "DENY User:* DESCRIBE hr.board. *",
        "DENY User:* READ hr. ::ffff:10.0.0.1",
        "DENY User:* READ hr. 10.1.0.0/16",
        "DENY Group:interns READ hr.salaries client.example.com",
    ] {
        assert_eq!(exported(&[allow, deny]), [""; 0], "{deny}");
    }

    for unrelated in [
        "DENY User:* WRITE hr.salaries *",
        "DENY User:* READ shop. *",
        "DENY User:* READ hr *",
        "DENY User:* READ hr. 192.0.2.1",
        "DENY User:ANONYMOUS READ hr. *",
        "ALLOW User:* READ hr. *",
    ] {
        assert_eq!(exported(&[allow, unrelated]), ["app"], "{unrelated}");
    }

    let denials = ["DENY User:* READ hr.salaries *", "DENY User:app READ hr.salaries *"];
    assert_eq!(exported(&[allow, denials[0], denials[1]]), ["app"], "the user has the denial itself");
}

#[test]
fn the_denials_of_a_user_that_is_left_out_take_the_acls_of_groups_with_them() {
    let mut acls = vec![
        "ALLOW User:app READ hr. *",
        "DENY User:app READ shop.cards *",
        "ALLOW Group:sales READ shop. *",
        "ALLOW User:till READ shop. *",
    ];
    assert_eq!(exported(&acls), ["sales", "app", "till"]);

    acls.push("DENY User:* READ hr.salaries *");
    assert_eq!(exported(&acls), ["till"]);
}

#[test]
fn resource_names_are_valid_and_unique() {
    let mut taken = BTreeSet::new();
    let names = ["orders", "Orders", "a_b.c", "-x-._", "...", "orders-2"];
    let names = names.map(|topic| free_name(topic, "topic", &mut taken));
    assert_eq!(names, ["orders", "orders-2", "a-b.c", "x", "topic", "orders-2-2"]);

    for _ in 0..11 {
        assert!(is_resource_name(&free_name(&"a.".repeat(500), "group", &mut taken)));
    }
}

#[test]
fn a_name_does_not_depend_on_the_other_resources() {
    let long = "A".repeat(300);
    let names = ["1_000", "1-000", "App", "app", "_", "__", &long, &long[1..]];
    let mut manifests = Vec::from(names.map(|name| Manifest::user(name, json!({}))));
    manifests.push(Manifest::user("app", json!({"authentication": {"type": "tls-external"}})));

    let together = resource_names(&manifests, "user");
    assert_eq!(together[..2], ["1-000-a5242547", "1-000"]);
    for (manifest, name) in manifests.into_iter().zip(together) {
        assert!(is_resource_name(&name), "{name}");
        assert_eq!(resource_names(&[manifest], "user"), [name]);
    }
}

#[test]
fn any_name_in_an_acl_is_read_back_unchanged() {
    for name in ["on", "2024_01", "*", "a\n---\nb: \"c\" #", "\u{1b}[2J\u{85}\u{202e}\u{ffff}", "é🙂"] {
        let acls = vec![read_acl(name), Acl { operation: Operation::Write, ..read_acl(name) }];
        let (spec, omissions) = export_user("app", acls, 10.0);

        assert_eq!(omissions, "");
        assert_eq!(spec["authorization"]["acls"][0]["resource"]["name"], name);
        assert_eq!(spec["authorization"]["acls"][0]["operations"], json!(["Read", "Write"]));
    }
}

#[test]
fn acls_are_declared_completely_or_not_at_all() {
    let from_host = |host: &str| vec![read_acl("a"), Acl { host: host.to_owned(), ..read_acl("b") }];
    let too_many = (0..1001).map(|number| read_acl(&number.to_string())).collect();

    // The operator would store the IPv6 address in another spelling.
    for acls in [from_host("client.example.com"), from_host("::1"), too_many] {
        let (spec, omissions) = export_user("app", acls, 10.0);
        assert_eq!(spec, json!({"adopt": true, "cluster": "legacy", "quotas": {"requestPercentage": 10}}));
        assert!(omissions.starts_with("left out: all ACLs of User:app: "), "{omissions}");
    }
}

#[test]
fn a_quota_is_never_rounded() {
    let (spec, omissions) = export_user("app", Vec::new(), 12.5);
    assert_eq!(spec, Value::Null);
    assert!(omissions.ends_with("cannot express request_percentage=12.5"), "{omissions}");
}

#[test]
fn a_user_keeps_its_principal_or_is_named_on_one_line() {
    for name in ["app", "App", "CN=app", "CN=app,O=Shop", "CN="] {
        let spec: api::KafkaUserSpec = serde_json::from_value(export_user(name, Vec::new(), 1.0).0).unwrap();
        assert_eq!(spec.principal_name("app"), name);
    }

    let (spec, omissions) = export_user("a\nkind: Secret", Vec::new(), 1.0);
    assert_eq!(spec, Value::Null);
    assert!(omissions.starts_with("left out: User:a kind: Secret: "), "{omissions}");
}

#[test]
fn a_service_account_is_left_out() {
    let (spec, omissions) = export_user("system:serviceaccount:shop:web", Vec::new(), 1.0);
    assert_eq!(spec, Value::Null);
    assert!(omissions.starts_with("left out: the ACLs and quotas of User:system:serviceaccount:shop:web"));
}

#[test]
fn a_hidden_config_is_ignored_instead_of_emptied() {
    let hidden = ConfigEntry {
        name: "vendor.key".to_owned(),
        value: None,
        source: ConfigSource::Topic,
        kind: None,
        is_read_only: false,
        is_sensitive: true,
        synonyms: Vec::new(),
        documentation: None,
    };
    let mut omissions = Omissions::default();
    let (declared, ignored) = topics::declarable("topic a", vec![hidden], &mut omissions);

    assert!(declared.is_empty());
    assert_eq!(ignored, ["vendor.key"]);
    assert_eq!(omissions.lines(), ["left out: config vendor.key of topic a: Kafka hides its value"]);
}

#[test]
fn the_acls_of_a_group_get_a_resource_beside_the_user_of_that_name() {
    let acls =
        ["Group:app", "Group:*"].map(|group| Acl { principal: group.to_owned(), ..read_acl("orders") });
    let (mut manifests, omissions) = export_acls(&acls);

    assert_eq!(manifests.len(), 1);
    assert_eq!(manifests[0].spec["principalType"], "Group");
    assert!(omissions.lines().join("\n").contains("Group:*"));

    manifests.push(Manifest::user("app", json!({})));
    let names = resource_names(&manifests, "user");
    assert!(names[0].starts_with("group-app-") && names[1] == "app", "{names:?}");
}
