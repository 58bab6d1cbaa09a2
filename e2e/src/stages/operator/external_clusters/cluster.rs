//! Scenarios about the `KafkaExternalCluster` itself: its mode, grants, login and lifetime.

use anyhow::{Result, ensure};
use serde_json::json;

use super::lab::{LEGACY, LOGIN, Lab, PASSWORD};
use super::users::{SCRAM, acls};
use crate::harness::broker::pki::Authority;
use crate::harness::kubernetes::operator_fixture::NAMESPACE;

pub(super) fn observe(lab: &mut Lab<'_>) -> Result<()> {
    lab.admin("topics create same other -p 2 -c retention.ms=5000000")?;
    lab.kafka_has("topics list", "other")?;

    lab.without_writes(|lab| {
        lab.configure("mode: Observe, allowDeletion: [Topics, Configs, Users]")?;
        lab.apply("KafkaTopic", "same", "adopt: true, partitions: 2, config: {retention.ms: 5000000}")?;
        lab.apply("KafkaTopic", "other", "adopt: true, partitions: 3")?;
        lab.apply("KafkaTopic", "absent", "partitions: 1")?;
        lab.apply("KafkaUser", "watched", &format!("{SCRAM}, {}", acls("same", "Read")))?;

        lab.expect("okt/same", "Ready", "only observed")?;
        lab.expect("okt/other", "ObserveOnly", "retention.ms=5000000")?;
        lab.expect("okt/absent", "ObserveOnly", "creation")?;
        lab.expect("oku/watched", "ObserveOnly", "ACL")?;
        ensure!(!lab.kubectl("get secrets")?.contains("watched"), "the user has a Secret that cannot work");

        lab.kubectl("delete okt/same okt/other okt/absent oku/watched").map(drop)
    })
}

pub(super) fn siblings(lab: &mut Lab<'_>) -> Result<()> {
    lab.set_password("team", PASSWORD)?;
    lab.admin("acls add --allow team --cluster --topic shared --operation all")?;
    lab.configure("allowDeletion: [Topics]")?;
    lab.apply("KafkaTopic", "shared", "partitions: 1")?;
    lab.expect("okt/shared", "Ready", "")?;

    lab.without_writes(|lab| {
        let login =
            "authentication: {type: scram-sha-512, username: team, password: {name: legacy, key: password}}";
        lab.apply_cluster("second", login)?;
        lab.apply("KafkaTopic", "twin", "cluster: second, topicName: shared, adopt: true")?;
        lab.apply("KafkaUser", LOGIN, &format!("cluster: second, adopt: true, {}", acls("none", "Read")))?;
        lab.expect("okt/twin", "TopicTaken", "check/shared")?;
        lab.expect("oku/ottla", "ReservedName", "")?;

        lab.kubectl("delete okt/shared")?;
        lab.expect("okt/twin", "Ready", "")?;
        lab.kubectl("delete okt/twin oku/ottla okec/second").map(drop)
    })
}

pub(super) fn grants(lab: &mut Lab<'_>) -> Result<()> {
    lab.kubectl("create namespace shop")?;
    lab.configure("userNamespaces: [{namespace: shop, prefixes: [shop-]}]")?;
    let cluster = json!({"cluster": LEGACY, "clusterNamespace": NAMESPACE});
    for topic in ["shop-carts", "bank-loans"] {
        lab.apply_spec("shop", "KafkaTopic", topic, cluster.clone(), "partitions: 1")?;
    }
    lab.apply_spec("shop", "KafkaUser", "shop-app", cluster, SCRAM)?;

    lab.expect("-n shop okt/shop-carts", "Ready", "")?;
    lab.expect("-n shop okt/bank-loans", "NotGranted", "KafkaExternalCluster 'legacy'")?;
    lab.expect("-n shop oku/shop-app", "Ready", "")?;

    lab.without_writes(|lab| {
        lab.configure("")?;
        lab.expect("-n shop oku/shop-app", "NotGranted", "not revoked").map(drop)
    })?;

    lab.configure("allowDeletion: [Users]")?;
    lab.kafka_lacks("users list", "shop-app")
}

pub(super) fn connections(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.apply("KafkaTopic", "connected", "partitions: 1")?;
    lab.expect("okt/connected", "Ready", "")?;

    // The connections that are open would still work.
    lab.set_password(LOGIN, "changed by the administrator")?;
    lab.expect("okec/legacy", "LoginFailed", "spec.authentication")?;
    lab.expect("okt/connected", "ClusterNotReady", "not connected")?;
    lab.set_password(LOGIN, PASSWORD)?;

    let values =
        json!({"ca": Authority::new("other")?.certificate, "client": lab.kafka.ca.issue("operator")?});
    lab.apply_credentials("more", &values)?;
    lab.kubectl("create secret generic unlabelled --from-literal=ca=text")?;
    let other_kafka =
        format!("bootstrapServers: '{}', tls: null, authentication: null", lab.fixture.bootstrap());
    for (fields, reason, text) in [
        ("tls: {ca: {name: more, key: ca}}", "LoginFailed", "spec.tls"),
        ("tls: {ca: {name: absent, key: ca}}", "SecretNotFound", "'absent'"),
        ("tls: {ca: {name: unlabelled, key: ca}}", "SecretNotLabelled", "ottla.dev/mirror-credentials"),
        ("topicPolicies: [{name: broken, namePattern: '('}]", "InvalidSpec", "namePattern"),
        (&other_kafka, "ClusterIdChanged", "no longer"),
    ] {
        lab.apply_cluster(LEGACY, fields)?;
        lab.expect("okec/legacy", reason, text)?;
    }
    let topics = lab.ottla(&format!("topics list -b {}", lab.fixture.bootstrap()), "")?;
    ensure!(!topics.contains("connected"), "the topic was created in the other Kafka");

    lab.admin(
        "acls add --allow User:CN=operator,OU=apps --topic connected --operation describe,describeconfigs",
    )?;
    let login =
        "authentication: {type: tls, certificate: {name: more, key: client}, key: {name: more, key: client}}";
    lab.configure(&format!("bootstrapServers: '{}', {login}", lab.kafka.mutual_tls_address()))?;
    lab.expect("okt/connected", "Ready", "").map(drop)
}

pub(super) fn restart_and_deletion(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.kubectl("delete okt,oku,okg,oks --all")?;
    lab.configure("allowDeletion: [Topics, Users]")?;
    lab.apply("KafkaTopic", "survivor", "partitions: 1")?;
    lab.apply("KafkaUser", "survivor", SCRAM)?;
    lab.expect("okt/survivor", "Ready", "")?;
    lab.expect("oku/survivor", "Ready", "")?;

    lab.without_writes(|lab| {
        lab.fixture.kill_operator()?;
        lab.patch("okt/survivor", "replicas: 1")?;
        lab.patch("oku/survivor", "quotas: {}")?;
        lab.fixture.start_operator()?;
        lab.expect("okt/survivor", "Ready", "")?;
        lab.expect("oku/survivor", "Ready", "")?;

        lab.kubectl("delete okec/legacy okt/survivor oku/survivor").map(drop)
    })
}
