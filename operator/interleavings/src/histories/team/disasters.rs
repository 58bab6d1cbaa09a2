//! Disasters, and the runbooks for them: an outage, and a lost cluster or namespace with its rebuild.

use std::sync::atomic::Ordering;

use serde_json::json;

use super::Team;
use super::drills::CLUSTER_RESTORE_TIME_MAX;
use crate::api_server::NAMESPACE;
use crate::call::{CLUSTER, KINDS, LEASE, PVC};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::ledger::{Choice, Millis, SECOND};
use crate::histories::manifests::{self, Resource, patched};
use crate::histories::site::{Site, TOPICS};
use crate::histories::step::Pick;
use crate::object::name;

const DELETION_TIME_MAX: Millis = 240 * SECOND;

impl Team {
    pub(super) fn begin_outage(&self, site: Site) -> Option<()> {
        self.live(&Resource::Cluster(site)).filter(|_| !self.is_down(site) && !self.is_rebuilding)?;

        self.say(format!("# Kill the brokers of {site}, and keep them from starting."));
        self.harness.begin_outage(site.name());
        self.count("outages");
        Some(())
    }

    pub(super) async fn lose_cluster(&mut self, site: Site) -> Option<()> {
        self.live(&Resource::Cluster(site)).filter(|_| self.can_recover_from_loss_of(site))?;

        self.say(format!("# The machines and volumes of {site} are lost. Suspend its sync."));
        self.harness.begin_outage(site.name());
        self.note_loss(site);
        self.delete_with_volumes(site).await;
        self.harness.outages.lock().remove(site.name());
        Some(())
    }

    pub(super) async fn lose_namespace(&mut self) -> Option<()> {
        let sites = [Site::Main, Site::Standby];
        if self.has_faults() || !sites.into_iter().all(|site| self.can_recover_from_loss_of(site)) {
            return None;
        }

        self.say(format!("kubectl delete namespace {NAMESPACE}"));
        self.harness.is_namespace_terminating.store(true, Ordering::Relaxed);
        // The operator's Lease would be in its own namespace.
        let remaining = |team: &Self| {
            let kinds = KINDS.into_iter().filter(|kind| *kind != LEASE);
            Vec::from_iter(
                kinds.flat_map(|kind| team.harness.all(kind).into_iter().map(move |it| (kind, it))),
            )
        };
        let delete_all = |team: &Self| {
            let objects = remaining(team);
            objects.iter().for_each(|(kind, object)| team.harness.delete_if_exists(*kind, name(object)));
            objects.is_empty()
        };
        if !self.wait_until(DELETION_TIME_MAX, delete_all).await {
            let left = Vec::from_iter(
                remaining(self).iter().map(|(kind, it)| format!("{} {}", kind.name, name(it))),
            );
            self.ledger()
                .report(Symptom::Unsettled, format!("the namespace is not deleted, because of {left:?}"));
        }
        self.harness.is_namespace_terminating.store(false, Ordering::Relaxed);

        for site in sites {
            if self.git.find(&Resource::Cluster(site)).is_some() {
                self.note_loss(site);
            }
        }
        self.say(format!("kubectl create namespace {NAMESPACE}"));
        self.create_bucket_secret();
        self.count("lost namespaces");
        self.recover(Pick::Latest, /* cleans_up */ true).await
    }

    /// Whether the manual has a way back: the main cluster has a backup, and the standby has only copies.
    fn can_recover_from_loss_of(&self, site: Site) -> bool {
        if self.lost.contains(&site) || self.is_rebuilding || self.has_drill() {
            return false;
        }
        match site {
            Site::Main => self.has_current_backup,
            _ => {
                let is_switching =
                    self.git.find(&Resource::Link).is_some_and(|it| it["spec"]["state"] != "Mirroring");
                let has_clients = TOPICS.iter().any(|topic| self.ledger().home(topic) == site);
                self.link_source() != site && !is_switching && !has_clients
            }
        }
    }

    fn note_loss(&mut self, site: Site) {
        self.ledger().lose_cluster(self.now(), site);
        self.lost.insert(site);
        self.count("lost clusters");
    }

    pub(super) async fn delete_with_volumes(&self, site: Site) {
        self.say(format!("kubectl delete kafkaclusters.ottla.dev {site}"));
        self.say(format!("kubectl delete pvc --selector ottla.dev/cluster={site}"));
        self.harness.delete_if_exists(CLUSTER, site.name());

        // The StatefulSet creates PVCs until the garbage collector has deleted it.
        let is_gone = |team: &Self| {
            let pvcs = team.harness.of_cluster(PVC, site.name());
            pvcs.iter().for_each(|pvc| team.harness.delete_if_exists(PVC, name(pvc)));
            pvcs.is_empty() && team.harness.broker_addresses(site.name(), 0).is_empty()
        };
        assert!(self.wait_until(DELETION_TIME_MAX, is_gone).await, "the PVCs of {site} are not deleted");
    }

    /// Ends the outages, and follows "After a disaster" in `docs/backup/restore-a-cluster.md`.
    pub(super) async fn recover(&mut self, pick: Pick, cleans_up: bool) -> Option<()> {
        let outages = std::mem::take(&mut *self.harness.outages.lock());
        if outages.is_empty() && self.lost.is_empty() {
            return None;
        }
        for cluster in outages {
            self.say(format!("# The brokers of {cluster} start again."));
        }

        if self.lost.contains(&Site::Main) {
            self.rebuild(pick, cleans_up).await;
        }
        if std::mem::take(&mut self.lost).contains(&Site::Standby) {
            self.say("# Resume the sync of standby.");
        }
        self.sync().await;
        self.sleep(10 * SECOND).await;
        Some(())
    }

    async fn rebuild(&mut self, pick: Pick, cleans_up: bool) {
        if let Some(choice) = self.choose(pick).filter(|choice| *choice != Choice::Latest) {
            let mut restore = patched(manifests::restore_field(&choice), &json!({"takeOver": true}));
            if !self.passes_options() {
                restore = patched(restore, &json!({"exact": null}));
            }
            self.set_restore(restore).await;
        }

        self.say("# Resume the sync of main, which builds it again.");
        let choice = manifests::restore_choice(
            self.git.find(&Resource::Cluster(Site::Main)).expect("the main cluster"),
        );
        self.ledger().request_cluster_restore(self.now(), Site::Main, choice);
        self.ledger().note(Circumstance::Rebuilt);
        self.ledger().note(Circumstance::NewOwner);
        self.lost.remove(&Site::Main);
        self.is_rebuilding = true;
        self.backup_began = self.now();
        self.has_current_backup = false;
        self.sync().await;

        let is_ready =
            self.wait_until(CLUSTER_RESTORE_TIME_MAX, |team| team.cluster_has(Site::Main, "Ready")).await;
        self.audit().await;
        if is_ready && cleans_up {
            self.set_restore(json!({"ifBackupExists": true})).await;
        }
    }

    /// Commits the main cluster's `spec.restore`.
    pub(super) async fn set_restore(&mut self, restore: serde_json::Value) -> Option<()> {
        let mut manifest = self.git.find(&Resource::Cluster(Site::Main))?.clone();
        manifest["spec"]["restore"] = restore;
        self.commit(self.git.with(manifest)).await
    }
}
