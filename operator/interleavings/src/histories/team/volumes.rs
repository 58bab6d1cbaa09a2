//! The main cluster's volumes: one that is lost, and PVCs that are deleted by mistake while their pods run.

use std::sync::Arc;

use serde_json::{Value, json};

use super::Team;
use super::remedies::messages;
use crate::call::{CLUSTER, POD, PVC, Verb};
use crate::controllers::{pod_of, volume_of};
use crate::histories::finding::Symptom;
use crate::histories::ledger::SECOND;
use crate::histories::manifests::{self, Resource};
use crate::histories::site::Site;
use crate::object::{is_terminating, name};

impl Team {
    /// Follows `docs/operations/replace-a-volume.md`.
    pub(super) async fn lose_volume(&mut self) -> Option<()> {
        if self.setup.broker_count == 1
            || self.is_down(Site::Main)
            || !self.cluster_has(Site::Main, "Ready")
            || self.has_terminating_pvcs()
        {
            return None;
        }

        let pod = format!("main-nodes-{}", self.harness.draw(0..self.setup.broker_count as u64));
        self.say(format!("kubectl delete pvc data-{pod} --wait=false\nkubectl delete pod {pod}"));
        self.harness.write(Verb::Delete, PVC, &format!("data-{pod}"), json!({}));
        self.harness.write(Verb::Delete, POD, &pod, json!({}));
        self.count("lost volumes");

        // Until then, a second loss could take the last copy of a record.
        self.wait_until(60 * SECOND, |team| !team.cluster_has(Site::Main, "Ready")).await;
        self.wait_until(240 * SECOND, |team| team.cluster_has(Site::Main, "Ready")).await;
        Some(())
    }

    /// Deletes all PVCs. Kubernetes keeps each until its pod terminates, so no record is lost yet, and none may be.
    pub(super) async fn delete_pvcs(&mut self, restarts: bool) -> Option<()> {
        if self.is_down(Site::Main) || !self.cluster_has(Site::Main, "Ready") || self.has_terminating_pvcs() {
            return None;
        }

        self.say("kubectl delete pvc --selector ottla.dev/cluster=main --wait=false");
        for pvc in self.harness.of_cluster(PVC, Site::Main.name()) {
            self.harness.write(Verb::Delete, PVC, name(&pvc), json!({}));
        }
        self.count("deleted PVCs");

        if restarts {
            self.harness.pause(0..20_000).await;
            let patch = manifests::restart(self.harness.draw(0..1000));
            self.edit(self.git.patched(&Resource::Cluster(Site::Main), &patch)?).await;
        }
        Some(())
    }

    /// Rule 5: the cluster's status says that a PVC is `Terminating`.
    pub(super) fn audit_pvcs(&self) {
        let Some(cluster) = self.harness.get(CLUSTER, Site::Main.name()) else { return };
        let is_silent = self.has_terminating_pvcs() && !messages(&cluster).contains("is Terminating");
        let contradiction =
            is_silent.then(|| "a PVC of main has been Terminating, and no condition says so".to_owned());
        self.ledger().doubt(self.now(), Symptom::TerminatingPvcUnreported, Site::Main.name(), contradiction);
    }

    /// Follows "A PVC is Terminating" in `docs/runbooks/volume-problems.md`: a copy of each PVC is bound to its volume.
    pub(super) fn keep_volumes(&self) -> Option<()> {
        if !self.has_terminating_pvcs() {
            return None;
        }

        for pvc in self.terminating_pvcs() {
            self.say(format!("# Retain the volume of {}, and replace the PVC with a copy.", name(&pvc)));
            let metadata = &pvc["metadata"];
            let mut copy = json!({
                "metadata": {"labels": metadata["labels"], "annotations": metadata["annotations"]},
                "spec": pvc["spec"],
            });
            copy["spec"]["volumeName"] = json!(volume_of(&pvc));

            self.harness.write(Verb::Merge, PVC, name(&pvc), json!({"metadata": {"finalizers": null}}));
            self.harness.create(PVC, name(&pvc), copy);
        }
        Some(())
    }

    /// Whether the main cluster loses a volume when a pod terminates. The team then deletes no pod, and not the cluster.
    pub(super) fn has_terminating_pvcs(&self) -> bool {
        !self.terminating_pvcs().is_empty()
    }

    /// The deleted PVCs whose pods still run.
    fn terminating_pvcs(&self) -> Vec<Arc<Value>> {
        let is_in_use =
            |pvc: &Value| self.harness.get(POD, pod_of(pvc)).is_some_and(|pod| !is_terminating(&pod));
        let mut pvcs = self.harness.of_cluster(PVC, Site::Main.name());
        pvcs.retain(|pvc| is_terminating(pvc) && is_in_use(pvc));
        pvcs
    }
}
