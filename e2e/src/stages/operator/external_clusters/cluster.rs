//! Scenarios about the `KafkaExternalCluster` itself: its mode, grants, login and lifetime.

use anyhow::{Result, ensure};
use serde_json::json;

use super::external_cluster::{ExternalCluster, LEGACY, LOGIN, PASSWORD};
use super::users::{SCRAM, acls};
use crate::harness::broker::pki::Authority;
use crate::harness::kubernetes::operator_fixture::NAMESPACE;

pub(super) fn observe(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.admin("topics create same other -p 2 -c retention.ms=5000000")?;
    external.kafka_has("topics list", "other")?;

    external.without_writes(|external| {
        external.configure("mode: Observe, allowDeletion: [Topics, Configs, Users]")?;
        external.apply(
            "KafkaTopic",
            "same",
            "adopt: true, partitions: 2, config: {retention.ms: 5000000}",
        )?;
        external.apply("KafkaTopic", "other", "adopt: true, partitions: 3")?;
        external.apply("KafkaTopic", "absent", "partitions: 1")?;
        external.apply("KafkaUser", "watched", &format!("{SCRAM}, {}", acls("same", "Read")))?;

        external.expect("okt/same", "Ready", "only observed")?;
        external.expect("okt/other", "ObserveOnly", "retention.ms=5000000")?;
        external.expect("okt/absent", "ObserveOnly", "creation")?;
        external.expect("oku/watched", "ObserveOnly", "ACL")?;
        ensure!(
            !external.kubectl("get secrets")?.contains("watched"),
            "the user has a Secret that cannot work"
        );

        external.kubectl("delete okt/same okt/other okt/absent oku/watched").map(drop)
    })
}

pub(super) fn siblings(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.set_password("team", PASSWORD)?;
    external.admin("acls add --allow team --cluster --topic shared --operation all")?;
    external.configure("allowDeletion: [Topics]")?;
    external.apply("KafkaTopic", "shared", "partitions: 1")?;
    external.expect("okt/shared", "Ready", "")?;

    external.without_writes(|external| {
        let login =
            "authentication: {type: scram-sha-512, username: team, password: {name: legacy, key: password}}";
        external.apply_cluster("second", login)?;
        external.apply("KafkaTopic", "twin", "cluster: second, topicName: shared, adopt: true")?;
        external.apply(
            "KafkaUser",
            LOGIN,
            &format!("cluster: second, adopt: true, {}", acls("none", "Read")),
        )?;
        external.expect("okt/twin", "TopicTaken", "check/shared")?;
        external.expect("oku/ottla", "ReservedName", "")?;

        external.kubectl("delete okt/shared")?;
        external.expect("okt/twin", "Ready", "")?;
        external.kubectl("delete okt/twin oku/ottla okec/second").map(drop)
    })
}

pub(super) fn grants(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.kubectl("create namespace shop")?;
    external.configure("userNamespaces: [{namespace: shop, prefixes: [shop-]}]")?;
    let cluster = json!({"cluster": LEGACY, "clusterNamespace": NAMESPACE});
    for topic in ["shop-carts", "bank-loans"] {
        external.apply_spec("shop", "KafkaTopic", topic, cluster.clone(), "partitions: 1")?;
    }
    external.apply_spec("shop", "KafkaUser", "shop-app", cluster, SCRAM)?;

    external.expect("-n shop okt/shop-carts", "Ready", "")?;
    external.expect("-n shop okt/bank-loans", "NotGranted", "KafkaExternalCluster 'legacy'")?;
    external.expect("-n shop oku/shop-app", "Ready", "")?;

    external.without_writes(|external| {
        external.configure("")?;
        external.expect("-n shop oku/shop-app", "NotGranted", "not revoked").map(drop)
    })?;

    external.configure("allowDeletion: [Users]")?;
    external.kafka_lacks("users list", "shop-app")
}

pub(super) fn connections(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.apply("KafkaTopic", "connected", "partitions: 1")?;
    external.expect("okt/connected", "Ready", "")?;

    // The connections that are open would still work.
    external.set_password(LOGIN, "changed by the administrator")?;
    external.expect("okec/legacy", "LoginFailed", "spec.authentication")?;
    external.expect("okt/connected", "ClusterNotReady", "not connected")?;
    external.set_password(LOGIN, PASSWORD)?;

    let values =
        json!({"ca": Authority::new("other")?.certificate, "client": external.kafka.ca.issue("operator")?});
    external.apply_credentials("more", &values)?;
    external.kubectl("create secret generic unlabelled --from-literal=ca=text")?;
    let other_kafka =
        format!("bootstrapServers: '{}', tls: null, authentication: null", external.fixture.bootstrap());
    for (fields, reason, text) in [
        ("tls: {ca: {name: more, key: ca}}", "LoginFailed", "spec.tls"),
        ("tls: {ca: {name: absent, key: ca}}", "SecretNotFound", "'absent'"),
        ("tls: {ca: {name: unlabelled, key: ca}}", "SecretNotLabelled", "ottla.dev/mirror-credentials"),
        ("topicPolicies: [{name: broken, namePattern: '('}]", "InvalidSpec", "namePattern"),
        (&other_kafka, "ClusterIdChanged", "no longer"),
    ] {
        external.apply_cluster(LEGACY, fields)?;
        external.expect("okec/legacy", reason, text)?;
    }
    let topics = external.ottla(&format!("topics list -b {}", external.fixture.bootstrap()), "")?;
    ensure!(!topics.contains("connected"), "the topic was created in the other Kafka");

    external.admin(
        "acls add --allow User:CN=operator,OU=apps --topic connected --operation describe,describeconfigs",
    )?;
    let login =
        "authentication: {type: tls, certificate: {name: more, key: client}, key: {name: more, key: client}}";
    external.configure(&format!("bootstrapServers: '{}', {login}", external.kafka.mutual_tls_address()))?;
    external.expect("okt/connected", "Ready", "").map(drop)
}

pub(super) fn restart_and_deletion(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.kubectl("delete okt,oku,okg,oks --all")?;
    external.configure("allowDeletion: [Topics, Users]")?;
    external.apply("KafkaTopic", "survivor", "partitions: 1")?;
    external.apply("KafkaUser", "survivor", SCRAM)?;
    external.expect("okt/survivor", "Ready", "")?;
    external.expect("oku/survivor", "Ready", "")?;

    external.without_writes(|external| {
        external.fixture.kill_operator()?;
        external.patch("okt/survivor", "replicas: 1")?;
        external.patch("oku/survivor", "quotas: {}")?;
        external.fixture.start_operator()?;
        external.expect("okt/survivor", "Ready", "")?;
        external.expect("oku/survivor", "Ready", "")?;

        // Without that record, the cluster's return in a later scenario does not revoke the user.
        external.kubectl("delete okec/legacy okt/survivor oku/survivor")?;
        external.kubectl("delete configmap/legacy-created-users").map(drop)
    })
}
