use security::jaas::JaasEntry;
use security::scram::ScramMechanism;
use serde_json::json;

use super::*;
use crate::objects::secret::{CLIENT_PROPERTIES, Secret};

#[test]
fn one_secret_has_all_that_a_scram_client_needs() {
    let world = World::ready(SCRAM);
    let password = world.text("password");
    assert!(password.len() == 32 && world.password.as_ref() == Some(&password));

    let jaas = format!(
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"app\" password=\"{password}\";"
    );
    let expected = [
        ("bootstrap.servers", "demo:3"),
        ("security.protocol", "SASL_SSL"),
        ("sasl.mechanism", "SCRAM-SHA-512"),
        ("sasl.jaas.config", &jaas),
    ];

    let properties = world.properties();
    for (key, value) in expected {
        assert_eq!((world.text(key).as_str(), properties[key].as_str()), (value, value));
    }

    assert_eq!(world.text("ca.crt"), world.listener_ca.certificate);
    assert_eq!(properties["ssl.truststore.certificates"], world.listener_ca.certificate);
    assert_eq!(
        (properties["ssl.truststore.type"].as_str(), properties.len()),
        ("PEM", 6),
        "no path of a mount"
    );
    assert!(world.secret().data.contains_key("ca.p12"));
    world.assert_settled();
}

#[test]
fn the_secret_names_a_listener_that_accepts_the_user() {
    assert_eq!(World::ready(&format!("{SCRAM}, listener: outside")).text("bootstrap.servers"), "demo:1");
    let plain = World::ready("authentication: {type: scram-sha-256}");
    assert_eq!(
        (plain.text("sasl.mechanism"), plain.text("security.protocol")),
        ("PLAIN".into(), "SASL_PLAINTEXT".into())
    );
    assert!(
        plain.text("sasl.jaas.config").contains(".plain.PlainLoginModule ")
            && plain.secret().text("ca.crt").is_none()
    );
    for listener in ["mutual", "missing"] {
        let mut world = World::new(user("kafka", "app", &format!("{SCRAM}, listener: {listener}")));
        assert_eq!(world.reconcile().0, "NoListener");
    }

    let mut world = World::new(user("kafka", "app", SCRAM));
    world.cluster.listeners.iter_mut().for_each(|listener| listener.bootstrap = None);
    assert_eq!(world.reconcile().0, "ClusterNotReady");
    world.cluster.listeners.clear();
    assert_eq!(world.reconcile().0, "Ready", "users can precede their listener");
    assert!(world.password.is_some() && world.secret().text("bootstrap.servers").is_none());
}

#[test]
fn any_password_reaches_the_client_unchanged() {
    let passwords = ["a\"b\\c'; debug=\"true", "x\nbootstrap.servers=other\r\n", " pä$(ß)€😀\t#!=:\\u0041\\"];
    for password in passwords {
        let mut world =
            World::new(user("kafka", "app", &format!("{}, userName: 'a\"b\\'", given("given", "key"))));
        world.secrets.insert("given".to_owned(), secret_with("key", password));
        assert_eq!(world.reconcile().0, "Ready");
        let properties = world.properties();
        let jaas = JaasEntry::parse(&properties["sasl.jaas.config"]).unwrap();
        assert_eq!((jaas.option("username"), jaas.option("password")), (Some("a\"b\\"), Some(password)));
        assert_eq!((properties.len(), world.password.as_deref()), (6, Some(password)));
    }
}

#[test]
fn every_way_to_rotate_a_password_reaches_kafka_wherever_the_operator_is_killed() {
    let rotations: [fn(&mut World); 4] = [
        |world| world.user.request = Some("1".to_owned()),
        |world| world.secrets.clear(),
        |world| world.edit_secret(|secret| secret.set("password", "edited")),
        |world| {
            world.secrets.insert("given".to_owned(), secret_with("key", "given"));
            world.change(&given("given", "key"));
        },
    ];
    for (rotate, steps) in rotations.into_iter().flat_map(|rotate| (1..=5).map(move |steps| (rotate, steps)))
    {
        let mut world = World::ready(SCRAM);
        let old = world.text("password");
        rotate(&mut world);
        world.reconcile_steps(steps);
        assert_eq!(world.reconcile().0, "Ready");

        let new = world.text("password");
        assert!(
            new != old
                && world.password.as_ref() == Some(&new)
                && world.text(CLIENT_PROPERTIES).contains(&new)
        );
        world.assert_settled();
    }
}

#[test]
fn a_changed_mechanism_keeps_the_password_and_removed_authentication_empties_the_secret() {
    let mut world = World::ready(SCRAM);
    let password = world.text("password");
    world.change("authentication: {type: scram-sha-256}");
    world.reconcile();
    assert_eq!(world.account.credentials, [(ScramMechanism::Sha256, ITERATIONS)].into());
    assert_eq!(world.password, Some(password));

    world.change("");
    world.reconcile();
    assert!(
        world.account.credentials.is_empty()
            && world.secret().data.is_empty()
            && world.user.status.managed.is_empty()
    );
    world.assert_settled();
}

#[test]
fn a_password_reference_reads_no_key_and_no_secret_of_the_operator() {
    let reason = |name: &str, secret: Option<Secret>| {
        let mut world = World::new(user("kafka", "app", &given(name, "key")));
        world.secrets.extend(secret.map(|secret| (name.to_owned(), secret)));
        let verdict = world.plan().unwrap_err();
        assert!(!verdict.message.contains("hidden"), "{verdict:?}");
        verdict.reason.as_str()
    };

    let plain = || secret_with("key", "hidden");
    let labelled =
        |key: &str, value: &str| Secret { labels: [(key.to_owned(), value.to_owned())].into(), ..plain() };
    for name in ["demo-clients-ca", "demo-cluster-ca", "demo-certificates", "demo-listeners", "own"] {
        assert_eq!(reason(name, Some(plain())), "PasswordForbidden", "{name}");
    }

    let mut ca = plain();
    ca.set("ca.key", "hidden");
    for secret in [
        labelled("app.kubernetes.io/managed-by", "ottla-operator"),
        labelled("ottla.dev/cluster", "other"),
        Secret { kind: "kubernetes.io/tls".to_owned(), ..plain() },
        Secret { kind: "kubernetes.io/service-account-token".to_owned(), ..plain() },
        secret_with("key", "-----BEGIN EC PRIVATE KEY-----\nhidden"),
        ca,
    ] {
        assert_eq!(reason("given", Some(secret)), "PasswordForbidden");
    }

    assert_eq!(reason("given", None), "PasswordNotFound");
    assert_eq!(reason("given", Some(secret_with("other", "hidden"))), "PasswordNotFound");
    for value in [vec![], vec![0xff], b"hidden\0".to_vec(), vec![b'a'; 1025]] {
        assert_eq!(reason("given", Some(secret_with("key", value))), "PasswordInvalid");
    }
}

#[test]
fn a_password_is_only_in_the_data_of_the_secret() {
    let mut world = World::ready(SCRAM);
    world.user.request = Some("1".to_owned());
    let plan = world.plan().unwrap();
    let secret = plan.secret.as_ref().unwrap();
    let visible = format!(
        "{plan:?} {:?} {}",
        plan.record(Some("1")),
        json!(secret.to_object(&world.user, UID).metadata)
    );
    assert!(!visible.contains(secret.password().unwrap()) && !visible.contains(&world.text("password")));
}

#[test]
fn the_template_changes_only_its_own_labels_and_annotations() {
    let template =
        |labels: &str| format!("{SCRAM}, template: {{secret: {{metadata: {{labels: {{{labels}}}}}}}}}");
    let mut world = World::ready(&template("a: '1', b: '2'"));
    world.edit_secret(|secret| {
        secret.labels.insert("theirs".to_owned(), "1".to_owned());
        secret.set("extra", "kept");
    });
    world.change(&template("b: '3'"));

    let expected = json!({
        "metadata": {
            "resourceVersion": world.secret().version,
            "labels": {"a": null, "b": "3"},
            "annotations": {"ottla.dev/template-labels": "b"},
        },
        "data": {},
    });
    let desired = world.plan().unwrap().secret.unwrap();
    assert_eq!(desired.to_patch(world.secret()), expected);

    let stored = Secret::from(desired.to_object(&world.user, UID));
    assert_eq!((stored.data, stored.owners), (desired.data, vec![UID.to_owned()]));
}

#[test]
fn a_new_secret_has_exactly_these_fields() {
    let mut desired = Secret::blank(&user("shop", "app", ""), None, &Default::default());
    desired.set("password", "pencil");
    let owner = json!({"apiVersion": api::API_VERSION, "kind": "KafkaUser", "name": "app", "uid": UID, "controller": true});
    let expected = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "type": "Opaque",
        "metadata": {
            "name": "app",
            "namespace": "shop",
            "labels": {"app.kubernetes.io/managed-by": "ottla-operator"},
            "annotations": {},
            "ownerReferences": [owner],
        },
        "data": {"password": "cGVuY2ls"},
    });
    let object = desired.to_object(&user("shop", "app", ""), UID);
    assert_eq!(json!(object), expected);
    assert_eq!(Secret::from(object), Secret::from_json(&expected));
}
