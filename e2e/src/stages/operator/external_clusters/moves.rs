//! Scenarios with a `KafkaCluster` beside the external one. The stage `adoption` has the move with a real link.

use anyhow::{Result, ensure};

use super::lab::{LEGACY, Lab};
use super::users::SCRAM;
use crate::harness::kubernetes::operator_fixture::CLUSTER;

pub(super) fn to_own_cluster(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("allowDeletion: [Topics, Configs, Users]")?;
    lab.apply("KafkaTopic", "moving", "partitions: 1")?;
    lab.apply("KafkaTopic", "abandoned", "partitions: 1")?;
    lab.apply("KafkaUser", "moving", SCRAM)?;
    for resource in ["okt/moving", "okt/abandoned", "oku/moving"] {
        lab.expect(resource, "Ready", "")?;
    }
    let password = lab.secret_value("moving", "password")?;

    lab.without_writes(|lab| {
        let in_own = |command: &str| lab.ottla(&format!("{command} -b {}", lab.fixture.bootstrap()), "");

        // A mistake can be undone.
        lab.patch("okt/moving", "cluster: typo")?;
        lab.expect("okt/moving", "ClusterNotFound", "'typo'")?;
        lab.patch("okt/moving", "cluster: legacy")?;
        lab.expect("okt/moving", "Ready", "")?;

        create_own_cluster(lab)?;
        in_own("topics create abandoned")?;
        lab.patch("okt/abandoned", "cluster: demo")?;
        lab.expect("okt/abandoned", "TopicExists", "spec.adopt")?;
        lab.kubectl("delete okt/abandoned")?;

        lab.patch("okt/moving", "cluster: demo, adopt: true")?;
        lab.expect("okt/moving", "MovePending", "it has the topic")?;
        in_own("topics create moving -c retention.ms=-1")?;
        let status = lab.expect("okt/moving", "Ready", "")?;
        ensure!(status["externalCluster"].is_null(), "{status}");

        lab.patch("okt/moving", "partitions: 2")?;
        lab.expect("okt/moving", "Ready", "")?;
        ensure!(
            in_own("configs describe topic moving")?.contains("retention.ms"),
            "the copied retention was reset"
        );
        ensure!(
            in_own("topics list")?.contains("abandoned"),
            "a resource that never moved has deleted a topic"
        );
        ensure!(lab.patch("okt/moving", "cluster: legacy").is_err(), "a topic has left a KafkaCluster");

        lab.patch("oku/moving", "cluster: demo, adopt: true")?;
        lab.expect("oku/moving", "Ready", "")?;
        ensure!(in_own("users list")?.contains("moving"), "the KafkaCluster lacks the user");
        ensure!(lab.secret_value("moving", "password")? == password, "the move has changed the password");

        lab.kubectl("delete okt/moving oku/moving").map(drop)
    })
}

pub(super) fn same_name(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.apply("KafkaTopic", "loyal", "partitions: 1")?;
    lab.expect("okt/loyal", "Ready", "")?;

    let namesake = lab.fixture.cluster("").replace(&format!("name: {CLUSTER},"), &format!("name: {LEGACY},"));
    lab.fixture.kubernetes().apply(&namesake)?;
    lab.expect("okec/legacy", "ClusterNameTaken", "")?;
    lab.expect("okt/loyal", "ClusterNameTaken", "")?;

    lab.kubectl("delete okc/legacy")?;
    lab.expect("okt/loyal", "Ready", "").map(drop)
}

/// As after an upgrade of the operator alone.
pub(super) fn without_crd(lab: &mut Lab<'_>) -> Result<()> {
    let path = "/spec/versions/0/schema/openAPIV3Schema";
    let removals = ["x-kubernetes-validations", "properties/status/properties/externalCluster"]
        .map(|field| serde_json::json!({"op": "remove", "path": format!("{path}/{field}")}));
    lab.kubectl(&format!(
        "patch crd kafkagroups.ottla.dev --type=json -p '{}'",
        serde_json::json!(removals)
    ))?;
    lab.apply("KafkaGroup", "unbound", "groupId: unbound")?;
    lab.expect("okg/unbound", "NotPossible", "too old")?;

    lab.kubectl("delete crd kafkaexternalclusters.ottla.dev")?;
    lab.fixture.stop_operator()?;
    lab.fixture.start_operator()?;

    lab.apply("KafkaTopic", "own", "cluster: demo")?;
    lab.apply("KafkaTopic", "lost", "cluster: nowhere")?;
    lab.expect("okt/own", "Ready", "")?;
    lab.expect("okt/lost", "ClusterNotFound", "").map(drop)
}

fn create_own_cluster(lab: &Lab<'_>) -> Result<()> {
    lab.fixture.preset_cluster_id()?;
    lab.fixture.kubernetes().apply(&lab.fixture.cluster(""))?;
    lab.fixture.start_pod()?;
    lab.fixture.wait_cluster("Ready").map(drop)
}
