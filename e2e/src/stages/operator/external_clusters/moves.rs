//! Scenarios with a `KafkaCluster` beside the external one. The stage `adoption` has the move with a real link.

use anyhow::{Result, ensure};

use super::external_cluster::{ExternalCluster, LEGACY};
use super::users::SCRAM;
use crate::harness::kubernetes::operator_fixture::CLUSTER;

pub(super) fn to_own_cluster(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("allowDeletion: [Topics, Configs, Users]")?;
    external.apply("KafkaTopic", "moving", "partitions: 1")?;
    external.apply("KafkaTopic", "abandoned", "partitions: 1")?;
    external.apply("KafkaUser", "moving", SCRAM)?;
    for resource in ["okt/moving", "okt/abandoned", "oku/moving"] {
        external.expect(resource, "Ready", "")?;
    }
    let password = external.secret_value("moving", "password")?;

    external.without_writes(|external| {
        let in_own =
            |command: &str| external.ottla(&format!("{command} -b {}", external.fixture.bootstrap()), "");

        // A mistake can be undone.
        external.patch("okt/moving", "cluster: typo")?;
        external.expect("okt/moving", "ClusterNotFound", "'typo'")?;
        external.patch("okt/moving", "cluster: legacy")?;
        external.expect("okt/moving", "Ready", "")?;

        create_own_cluster(external)?;
        in_own("topics create abandoned")?;
        external.patch("okt/abandoned", "cluster: demo")?;
        external.expect("okt/abandoned", "TopicExists", "spec.adopt")?;
        external.kubectl("delete okt/abandoned")?;

        external.patch("okt/moving", "cluster: demo, adopt: true")?;
        external.expect("okt/moving", "MovePending", "it has the topic")?;
        in_own("topics create moving -c retention.ms=-1")?;
        let status = external.expect("okt/moving", "Ready", "")?;
        ensure!(status["externalCluster"].is_null(), "{status}");

        external.patch("okt/moving", "partitions: 2")?;
        external.expect("okt/moving", "Ready", "")?;
        ensure!(
            in_own("configs describe topic moving")?.contains("retention.ms"),
            "the copied retention was reset"
        );
        ensure!(
            in_own("topics list")?.contains("abandoned"),
            "a resource that never moved has deleted a topic"
        );
        ensure!(external.patch("okt/moving", "cluster: legacy").is_err(), "a topic has left a KafkaCluster");

        external.patch("oku/moving", "cluster: demo, adopt: true")?;
        external.expect("oku/moving", "Ready", "")?;
        ensure!(in_own("users list")?.contains("moving"), "the KafkaCluster lacks the user");
        ensure!(
            external.secret_value("moving", "password")? == password,
            "the move has changed the password"
        );

        external.kubectl("delete okt/moving oku/moving").map(drop)
    })
}

pub(super) fn same_name(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.apply("KafkaTopic", "loyal", "partitions: 1")?;
    external.expect("okt/loyal", "Ready", "")?;

    let namesake =
        external.fixture.cluster("").replace(&format!("name: {CLUSTER},"), &format!("name: {LEGACY},"));
    external.fixture.kubernetes().apply(&namesake)?;
    external.expect("okec/legacy", "ClusterNameTaken", "")?;
    external.expect("okt/loyal", "ClusterNameTaken", "")?;

    external.kubectl("delete okc/legacy")?;
    external.expect("okt/loyal", "Ready", "").map(drop)
}

/// As after an upgrade of the operator alone.
pub(super) fn without_crd(external: &mut ExternalCluster<'_>) -> Result<()> {
    let path = "/spec/versions/0/schema/openAPIV3Schema";
    let removals = ["x-kubernetes-validations", "properties/status/properties/externalCluster"]
        .map(|field| serde_json::json!({"op": "remove", "path": format!("{path}/{field}")}));
    external.kubectl(&format!(
        "patch crd kafkagroups.ottla.dev --type=json -p '{}'",
        serde_json::json!(removals)
    ))?;
    external.apply("KafkaGroup", "unbound", "groupId: unbound")?;
    external.expect("okg/unbound", "NotPossible", "too old")?;

    external.kubectl("delete crd kafkaexternalclusters.ottla.dev")?;
    external.fixture.stop_operator()?;
    external.fixture.start_operator()?;

    external.apply("KafkaTopic", "own", "cluster: demo")?;
    external.apply("KafkaTopic", "lost", "cluster: nowhere")?;
    external.expect("okt/own", "Ready", "")?;
    external.expect("okt/lost", "ClusterNotFound", "").map(drop)
}

fn create_own_cluster(external: &ExternalCluster<'_>) -> Result<()> {
    external.fixture.preset_cluster_id()?;
    external.fixture.kubernetes().apply(&external.fixture.cluster(""))?;
    external.fixture.start_pod()?;
    external.fixture.wait_cluster("Ready").map(drop)
}
