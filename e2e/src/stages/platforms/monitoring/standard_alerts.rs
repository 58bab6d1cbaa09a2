//! The object states that the standard Kubernetes alerts (those of kubernetes-mixin) test through kube-state-metrics.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::{SHOP, items, wait_for_none};
use crate::harness::lab::{Lab, NAMESPACE, text};

const KINDS: &str = "statefulsets,deployments,poddisruptionbudgets,pods,persistentvolumeclaims";

pub fn are_quiet(lab: &Lab) -> Result<()> {
    // The alerts allow 15 minutes for a state to settle.
    wait_for_none("the objects to give no standard alert a cause", || {
        let mut causes = Vec::new();
        let mut kinds = BTreeSet::new();
        for namespace in [NAMESPACE, SHOP] {
            let objects = lab.kubernetes.get(&["-n", namespace, KINDS])?.context("no list of objects")?;
            for object in items(&objects["items"]) {
                kinds.insert(text(object, "/kind").to_owned());
                for (alert, _) in alerts(object).into_iter().filter(|(_, has_cause)| *has_cause) {
                    causes.push(format!(
                        "{alert} for {}: {}",
                        text(object, "/metadata/name"),
                        object["status"]
                    ));
                }
            }
        }

        ensure!(kinds.len() == KINDS.split(',').count(), "there are only {kinds:?}");
        Ok(causes)
    })
}

/// The alerts about an object, each with whether its condition holds.
fn alerts(object: &Value) -> Vec<(&'static str, bool)> {
    let spec = &object["spec"];
    let status = &object["status"];
    let count = |field: &str| status[field].as_i64().unwrap_or(0);
    let is_stale = status["observedGeneration"] != object["metadata"]["generation"];
    match text(object, "/kind") {
        "StatefulSet" => vec![
            ("KubeStatefulSetGenerationMismatch", is_stale),
            ("KubeStatefulSetReplicasMismatch", spec["replicas"] != count("readyReplicas")),
            (
                "KubeStatefulSetUpdateNotRolledOut",
                status["currentRevision"] != status["updateRevision"]
                    && spec["replicas"] != count("updatedReplicas"),
            ),
        ],
        "Deployment" => vec![
            ("KubeDeploymentGenerationMismatch", is_stale),
            ("KubeDeploymentReplicasMismatch", spec["replicas"] != count("availableReplicas")),
            (
                "KubeDeploymentRolloutStuck",
                items(&status["conditions"])
                    .iter()
                    .any(|one| one["type"] == "Progressing" && one["status"] == "False"),
            ),
        ],
        "PodDisruptionBudget" => {
            vec![(
                "KubePdbNotEnoughHealthyPods",
                is_stale || count("currentHealthy") < count("desiredHealthy"),
            )]
        }
        "Pod" => {
            let containers =
                || items(&status["containerStatuses"]).iter().chain(items(&status["initContainerStatuses"]));
            vec![
                ("KubePodNotReady", status["phase"] != "Running"),
                ("KubePodCrashLooping", containers().any(|one| one["restartCount"] != 0)),
                ("KubeContainerWaiting", containers().any(|one| !one["state"]["waiting"].is_null())),
            ]
        }
        _ => vec![("KubePersistentVolumeErrors", status["phase"] != "Bound")],
    }
}
