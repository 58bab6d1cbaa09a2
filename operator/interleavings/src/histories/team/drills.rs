//! Drills: a second cluster from the main cluster's bucket, which may take the bucket over by mistake.

use std::str::FromStr;

use model::{Offset, PartitionIndex, TopicPartition};
use serde_json::json;

use super::Team;
use super::backups::RETENTION_CHECK_TIME;
use crate::call::{CLUSTER, Verb};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::ledger::{Choice, Millis, SECOND, STATUS_LAG_MAX};
use crate::histories::manifests::{self, BUCKET_URL, Resource};
use crate::histories::scale::DELETE_DELAY;
use crate::histories::site::{PROTECTED_TOPIC, Site, TopicAt};
use crate::histories::step::Pick;
use crate::object::{condition, readiness, text};

pub(super) const CLUSTER_RESTORE_TIME_MAX: Millis = 150 * SECOND;

impl Team {
    /// Follows "Run a drill" in `docs/backup/restore-a-cluster.md`.
    pub(super) async fn drill(&mut self, pick: Pick, is_exact: bool, takes_over: bool) -> Option<()> {
        if self.has_drill() || self.backup_client().is_none() {
            return None;
        }
        let choice = match self.choose(pick)? {
            Choice::Exact(point) if !is_exact => Choice::From(point),
            choice => choice,
        };

        let mut manifest = manifests::cluster(Site::Drill, 1, self.setup.default_retention);
        let main = &self.git.find(&Resource::Cluster(Site::Main))?["spec"];
        manifest["spec"]["config"] = main["config"].clone();
        manifest["spec"]["remoteStorage"] = manifests::patched(
            manifest["spec"]["remoteStorage"].take(),
            &json!({"secretBackupKey": main["remoteStorage"]["secretBackupKey"]}),
        );
        manifest["spec"]["restore"] = manifests::restore_field(&choice);
        if takes_over {
            manifest["spec"]["restore"]["takeOver"] = json!(true);
            self.note_takeover();
        }

        self.say(format!("kubectl apply -f - <<EOF\n{}\nEOF", manifests::to_yaml(&manifest)));
        self.ledger().request_cluster_restore(self.now(), Site::Drill, choice);
        self.harness.create(CLUSTER, Site::Drill.name(), manifest);

        let limit = (self.faults_end - self.now()).max(0) + CLUSTER_RESTORE_TIME_MAX;
        let is_decided = |team: &Self| team.cluster_has(Site::Drill, "Ready") || team.is_takeover_refused();
        let mut has_decided = self.wait_until(limit, is_decided).await;
        if self.confirm_takeover().await.is_some() {
            has_decided = self.wait_until(limit, is_decided).await;
        }

        if !has_decided {
            let status = self.harness.get(CLUSTER, Site::Drill.name())?;
            self.ledger().report(Symptom::RestoreFails, format!("the drill reports {}", readiness(&status)));
        } else if !self.is_takeover_refused() {
            self.sleep(RETENTION_CHECK_TIME).await;
            self.audit_topics(Site::Drill).await;
            self.check_drill_credentials().await;
        }

        // The manual promises nothing for a drill that stays: it reads objects that the original may delete.
        self.ledger().lose_cluster(self.now(), Site::Drill);
        self.count("drills");
        Some(())
    }

    pub(super) async fn let_drill_take_over(&mut self) -> Option<()> {
        if !self.cluster_has(Site::Drill, "Ready") || self.is_bucket_taken || self.backup_client().is_none() {
            return None;
        }

        let patch = json!({"spec": {"restore": {"takeOver": true}}});
        self.say(format!("kubectl patch kafkaclusters.ottla.dev drill --type=merge -p '{patch}'"));
        self.note_takeover();
        self.harness.write(Verb::Merge, CLUSTER, Site::Drill.name(), patch);

        let has_backup = |team: &Self| team.cluster_has(Site::Drill, "BackupReady");
        self.wait_until(60 * SECOND, |team| has_backup(team) || team.confirmation().is_some()).await;
        if self.confirm_takeover().await.is_some() {
            self.wait_until(60 * SECOND, has_backup).await;
        }
        Some(())
    }

    /// A takeover beside the running main cluster is refused. The team insists, as the message says that it can.
    async fn confirm_takeover(&mut self) -> Option<()> {
        let patch = json!({"spec": {"remoteStorage": {"takeoverGeneration": self.confirmation()?}}});
        self.say(format!("kubectl patch kafkaclusters.ottla.dev drill --type=merge -p '{patch}'"));
        self.harness.write(Verb::Merge, CLUSTER, Site::Drill.name(), patch);
        self.count("refused takeovers");

        self.wait_until(60 * SECOND, |team| team.confirmation().is_none()).await;
        Some(())
    }

    /// The generation that confirms a takeover which the drill has refused because the main cluster runs.
    fn confirmation(&self) -> Option<u32> {
        let drill = self.harness.get(CLUSTER, Site::Drill.name())?;
        let restored = condition(&drill, "Restored");
        if restored["reason"] != "BucketInUse" {
            return None;
        }
        advised_generation(restored["message"].as_str()?)
    }

    pub(super) async fn delete_drill(&mut self) -> Option<()> {
        if !self.has_drill() {
            return None;
        }
        self.delete_with_volumes(Site::Drill).await;
        self.has_forfeited_records |=
            self.is_bucket_taken && self.now() >= self.bucket_taken_at + DELETE_DELAY;

        // A takeover that was refused or never finished has left the bucket to its owner.
        self.sleep(15 * SECOND).await;
        if self.is_bucket_taken && self.cluster_has(Site::Main, "BackupReady") {
            self.is_bucket_taken = false;
            self.backup_began = self.now();
        }
        Some(())
    }

    /// The partition that the main cluster reports as unreadable after a drill has kept its bucket for too long, and the
    /// offset before which its status advises deleting the records.
    pub(super) fn forfeited_records(&self) -> Option<(TopicPartition, Offset)> {
        let (partition, advice) = self.forfeited_partition()?;
        let offset = number_after(&advice, "deleting the records before offset ")?;
        Some((partition, Offset(offset)))
    }

    /// The same for a read-only topic, which the status says to delete as a whole.
    pub(super) fn forfeited_topic(&self) -> Option<TopicAt> {
        let (partition, advice) = self.forfeited_partition()?;
        advice.contains("by deleting the topic").then(|| TopicAt::new(Site::Main, &partition.topic))
    }

    /// The partition whose missing records the status names, and its advice.
    pub(super) fn forfeited_partition(&self) -> Option<(TopicPartition, String)> {
        let main = self.live(&Resource::Cluster(Site::Main)).filter(|_| self.has_forfeited_records)?;
        let storage = condition(&main, "RemoteStorageReady");

        let (gap, advice) = text(&storage["message"]).split_once(" are neither on this broker")?;
        let (topic, index) = gap.rsplit_once(" of ")?.1.rsplit_once('-')?;
        Some((TopicPartition::new(topic, PartitionIndex(index.parse().ok()?)), advice.to_owned()))
    }

    /// Deletes what a drill has made unreadable, one partition after the other, as the status names them.
    pub(super) async fn give_up_forfeited_records(&mut self) -> Option<()> {
        let mut named = Some(self.forfeited_records()?);
        while let Some((partition, offset)) = named.clone() {
            if partition.topic == PROTECTED_TOPIC && self.remove_policy(Site::Main).await.is_some() {
                self.wait_until(30 * SECOND, |team| team.cluster_has(Site::Main, "Ready")).await;
            }
            let topic = TopicAt::new(Site::Main, &partition.topic);
            self.say(format!("# Delete the records of {partition} before offset {offset}."));
            self.delete_records_before(&topic, [(partition, offset)].into()).await?;

            self.wait_until(STATUS_LAG_MAX, |team| team.forfeited_records() != named).await.then_some(())?;
            named = self.forfeited_records();
        }
        Some(())
    }

    /// A drill that has a topic removes the mark of its deletion. The main cluster then no longer knows that it has deleted
    /// the topic, so its erasure asks for this.
    pub(super) fn delete_unknown_folders(&self, remainders: &[String]) {
        let unknown = remainders.iter().filter(|it| it.ends_with("delete its folder in topics/ yourself"));
        let store = self.harness.store(BUCKET_URL);

        for remainder in unknown.filter(|_| self.bucket_taken_at > 0) {
            let is_named = |key: &String| {
                let id = key.strip_prefix("topics/").and_then(|rest| rest.split('/').next());
                id.is_some_and(|id| remainder.contains(id))
            };
            let deleted_count =
                store.with_objects(|objects| objects.extract_if(.., |key, _| is_named(key)).count());
            if deleted_count > 0 {
                self.say(format!("# Do what `ottla backups status` says: {remainder}"));
            }
        }
    }

    pub(super) fn has_drill(&self) -> bool {
        self.harness.get(CLUSTER, Site::Drill.name()).is_some()
    }

    fn is_takeover_refused(&self) -> bool {
        let drill = self.harness.get(CLUSTER, Site::Drill.name());
        let reason = drill.map(|drill| readiness(&drill)["reason"].clone()).unwrap_or_default();
        reason == "BucketInUse" || reason == "RecoveryPointSuperseded"
    }

    fn note_takeover(&mut self) {
        self.is_bucket_taken = true;
        self.bucket_taken_at = self.now();
        self.has_current_backup = false;
        self.ledger().note(Circumstance::NewOwner);
        self.ledger().cancel_erasure();
        self.ledger().end_uploads(self.now());
        self.count("takeovers");
    }
}

/// The `takeoverGeneration` that a status message advises.
pub(super) fn advised_generation(message: &str) -> Option<u32> {
    number_after(message, "takeoverGeneration (ottla.remote.takeover.generation) to ")
}

fn number_after<T: FromStr>(message: &str, words: &str) -> Option<T> {
    let (_, rest) = message.split_once(words)?;
    rest.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}
