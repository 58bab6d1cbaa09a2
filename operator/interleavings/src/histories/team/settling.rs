//! The end of a history: the faults stop, and everything must settle from Git, or name what is needed. Then the team acts on
//! every green status.

use std::sync::Arc;

use client::ConfigResource;
use serde_json::{Value, json};

use super::drills::advised_generation;
use super::{Team, is_true};
use crate::call::{CLUSTER, LINK, TOPIC, USER, Verb};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::ledger::{Choice, GROUP, Key, Millis, SECOND, STATUS_LAG_MAX};
use crate::histories::manifests::{self, Resource, patched};
use crate::histories::repository::{Id, id_of};
use crate::histories::scale::ERASURE_TIME;
use crate::histories::site::{PROTECTED_TOPIC, Site, TOPICS, TopicAt};
use crate::histories::step::Pick;
use crate::object::{condition, fields, is_terminating, list, name, readiness, text};

/// How long a resource may stay unsettled without asking for anything.
const SETTLE_TIME_MAX: Millis = 240 * SECOND;
const RECONCILIATION_INTERVAL: Millis = 70 * SECOND;
const AUDIT_INTERVAL: Millis = 20 * SECOND;
/// How many remedies a history may need. Each of several resources may ask for its own.
const REMEDY_COUNT_MAX: usize = 8;
pub(super) const APPROVAL: &str = "ottla.dev/approve-recopy";
const TIERED_AND_COMPACTED: &str = "remote.storage.enable cannot be true for a compacted topic";

/// What a status asks for.
enum Remedy {
    /// A commit with the first of these merge patches of the resource's `spec` that the plan accepts.
    Commit(Vec<Value>),
    /// The main cluster takes its bucket over, with this generation.
    TakeOver(u32),
    /// The main cluster deletes the tiered records that a drill has removed from the bucket.
    GiveUpRecords,
    /// This copy stops being tiered, because its source is compacted.
    Untier(TopicAt),
    /// The group reads this topic on a link's source, because the copy lacks its first records.
    CatchUp(TopicAt),
    /// The link fails over, which keeps its copies.
    FailOver,
    /// The main cluster's rebuild uses the newest point.
    RestoreLatest,
    /// A link may copy topics again.
    Approve(String),
    /// This topic is in the way of a link, or its source is deleted.
    DeleteCopy(TopicAt),
    /// A cluster allows deletions again.
    RemovePolicy(Site),
    /// A protected topic stays tiered. If the plan refuses that, as for a compacted one, its cluster allows deletions.
    KeepTiering(Site),
}

impl Team {
    pub(super) async fn settle(&mut self) -> Option<()> {
        self.sleep(self.faults_end - self.now()).await;
        self.delete_drill().await;
        self.recover(Pick::Latest, /* cleans_up */ true).await;
        let reconciled_at = self.now() + RECONCILIATION_INTERVAL;
        self.await_settled().await?;

        self.say("# Stop the clients.");
        self.applications.stop().await;
        self.audit().await;
        self.write_to_ready_topics().await;
        self.restore_from_working_backup().await?;

        // Some effects of the last step come only with the next periodic reconciliation.
        self.sleep(reconciled_at - self.now()).await;
        let deadline = self.now() + ERASURE_TIME + STATUS_LAG_MAX;
        self.audit().await;
        while self.ledger().is_undecided() && self.now() < deadline && !self.has_ended() {
            self.sleep(AUDIT_INTERVAL).await;
            self.audit().await;
        }
        self.count("settled histories");
        Some(())
    }

    /// Rule 7. Returns `None` if the history has ended with a finding.
    async fn await_settled(&mut self) -> Option<()> {
        let mut waits_since = self.now();
        let mut remedy_count = 0;

        while !self.has_ended() {
            if self.wait_until(AUDIT_INTERVAL, |team| team.unsettled().is_empty()).await {
                self.is_rebuilding = false;
                return Some(());
            }
            self.audit().await;

            // A remedy would hide a green status that is about to be found wrong.
            let may_act = remedy_count < REMEDY_COUNT_MAX && !self.ledger().has_doubts();
            if may_act && self.follow_status().await.is_some() {
                remedy_count += 1;
                waits_since = self.now();
            } else if self.now() > waits_since + SETTLE_TIME_MAX {
                let message = self.describe_unsettled();
                self.ledger().report(Symptom::Unsettled, message);
            }
        }
        None
    }

    /// The resources that are being deleted, or whose status does not say that they match Git.
    pub(super) fn unsettled(&self) -> Vec<Arc<Value>> {
        let is_settled = |resource: &Value| match text(&resource["kind"]) {
            "KafkaMirrorLink" if readiness(resource)["reason"] == "NoTopics" => {
                self.topics_in(manifests::site_of(&resource["spec"]["source"])).is_empty()
            }
            "KafkaMirrorLink" => ["Ready", "Promoted", "FailedOver"].iter().any(|it| is_true(resource, it)),
            "KafkaCluster" if name(resource) == Site::Main.name() => {
                is_true(resource, "Ready") && is_true(resource, "BackupReady")
            }
            _ => is_true(resource, "Ready"),
        };

        let live = [CLUSTER, TOPIC, USER, LINK].into_iter().flat_map(|kind| self.harness.all(kind));
        let live = live.filter(|it| {
            is_terminating(it) || (self.git.manifests.contains_key(&id_of(it)) && !is_settled(it))
        });
        let missing =
            self.git.manifests.iter().filter(|((kind, name), _)| self.harness.get(*kind, name).is_none());
        live.chain(missing.map(|(_, manifest)| Arc::new(manifest.clone()))).collect()
    }

    pub(super) fn describe_unsettled(&self) -> String {
        let describe = |resource: &Arc<Value>| {
            let is_ready = readiness(resource)["status"] == "True";
            let failing = condition(resource, if is_ready { "BackupReady" } else { "Ready" });
            let state = if is_terminating(resource) { " (terminating)" } else { "" };
            let (kind, name) = id_of(resource);
            let recopy = match resource["status"].get("recopy") {
                Some(recopy) => format!(", and offers {recopy}"),
                None if messages(resource).contains("approve a new copy") => {
                    ", but offers no approval".to_owned()
                }
                None => String::new(),
            };
            format!(
                "{} {name}{state} reports {}: {}{recopy}",
                kind.name,
                text(&failing["reason"]),
                text(&failing["message"])
            )
        };
        Vec::from_iter(self.unsettled().iter().map(describe)).join("; ")
    }

    pub(super) fn has_remedy(&self, resource: &Value) -> bool {
        self.remedy_for(resource).is_some()
    }

    /// Does what the first status that asks for something asks for.
    pub(super) async fn follow_status(&mut self) -> Option<()> {
        for resource in self.unsettled() {
            let Some(remedy) = self.remedy_for(&resource) else { continue };
            let line = self.outcome.lock().transcript.len();

            if self.apply_remedy(&resource, remedy).await.is_some() {
                let asking = format!(
                    "# {} {} reports {}",
                    text(&resource["kind"]),
                    name(&resource),
                    messages(&resource)
                );
                self.outcome.lock().transcript.insert(line, asking);
                self.count("remedies");
                return Some(());
            }
        }
        None
    }

    /// Reads a status as a person does: a remedy counts only if the status names it.
    fn remedy_for(&self, resource: &Value) -> Option<Remedy> {
        let is_observed = resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
        if !is_observed || is_terminating(resource) {
            return None;
        }
        let messages = messages(resource);
        let reason = text(&readiness(resource)["reason"]);

        match id_of(resource).0 {
            CLUSTER if self.has_drill() || self.is_down(Site::Main) => None,
            CLUSTER
                if self.is_rebuilding
                    && ["RecoveryPointSuperseded", "RecoveryPointNotFound"].contains(&reason) =>
            {
                Some(Remedy::RestoreLatest)
            }
            CLUSTER => match advised_generation(&messages) {
                Some(generation) => Some(Remedy::TakeOver(generation)),
                None => self.forfeited_records().map(|_| Remedy::GiveUpRecords),
            },
            LINK if messages.contains("change the policy") => {
                Some(Remedy::RemovePolicy(manifests::site_of(&resource["spec"]["target"])))
            }
            LINK if messages.contains(TIERED_AND_COMPACTED) => {
                let is_named = |problem: &&Value| text(&problem["message"]).contains(TIERED_AND_COMPACTED);
                let problem = list(&resource["status"]["problems"]).iter().find(is_named)?;
                let target = manifests::site_of(&resource["spec"]["target"]);
                Some(Remedy::Untier(TopicAt::new(target, text(&problem["topic"]))))
            }
            // A copy's own retention can pass a lagging group at any time, even right after a safe status.
            LINK if reason == "CopyStartsLater" && resource["status"]["recopy"].is_null() => {
                let mut problems =
                    ["problems", "warnings"].iter().flat_map(|it| list(&resource["status"][it]));
                let is_named =
                    |problem: &&Value| text(&problem["message"]).contains("let those groups read them");
                let source = manifests::site_of(&resource["spec"]["source"]);
                Some(Remedy::CatchUp(TopicAt::new(source, text(&problems.find(is_named)?["topic"]))))
            }
            LINK if resource["status"]["recopy"].is_null() => {
                let offers_deletion = |problem: &&Value| {
                    ["delete its copy", "delete it on the target"]
                        .iter()
                        .any(|it| text(&problem["message"]).contains(it))
                };
                let Some(problem) = list(&resource["status"]["problems"]).iter().find(offers_deletion) else {
                    let is_named = reason == "SourceChanged" && messages.contains("fail the topic over");
                    // While a new copy is possible, the message mentions that, and the status must offer it.
                    return (is_named && !messages.contains("approve")).then_some(Remedy::FailOver);
                };
                let target = manifests::site_of(&resource["spec"]["target"]);
                Some(Remedy::DeleteCopy(TopicAt::new(target, text(&problem["topic"]))))
            }
            LINK => {
                resource["status"]["recopy"]["approval"].as_str().map(|it| Remedy::Approve(it.to_owned()))
            }
            TOPIC if messages.contains("set remote.storage.enable: true") => {
                let alternatives = [json!({Key::Tiering.name(): true}), manifests::untiering()];
                Some(Remedy::Commit(alternatives.map(|config| json!({"config": config})).into()))
            }
            // A policy protects the records that are only in the bucket.
            TOPIC if messages.contains("keep remote.storage.enable at true") => {
                Some(Remedy::KeepTiering(manifests::topic_of(resource).site))
            }
            // The partitions are withdrawn from the former source's manifest.
            TOPIC if messages.contains("add partitions on the cluster that accepts its writes") => {
                Some(Remedy::Commit(vec![json!({"partitions": null})]))
            }
            TOPIC if messages.contains("or more, or remove the field") => {
                Some(Remedy::Commit(vec![json!({"partitions": null})]))
            }
            // A restore has made the topic tiered, or a link has made it compacted and keeps it so.
            TOPIC if messages.contains(TIERED_AND_COMPACTED) => {
                let alternatives = [json!({Key::CleanupPolicy.name(): "delete"}), manifests::untiering()];
                Some(Remedy::Commit(alternatives.map(|config| json!({"config": config})).into()))
            }
            // A revert has brought back the restore of a point that is gone. The topic starts empty instead.
            TOPIC if reason == "RecoveryPointNotFound" && !self.is_restorable(resource) => {
                Some(Remedy::Commit(vec![json!({"restore": null})]))
            }
            // The team confirms the state that its manifest names, so the ledger's record of that request still applies.
            TOPIC if reason == "RecoveryPointSuperseded" => {
                let (_, advice) = messages.split_once("set spec.restore.supersedes to \"")?;
                let (id, _) = advice.split_once('"')?;
                Some(Remedy::Commit(vec![json!({"restore": {"supersedes": id}})]))
            }
            _ if messages.contains("adopt") => {
                Some(Remedy::Commit(vec![json!({"adopt": true, "restore": null})]))
            }
            _ => None,
        }
    }

    /// Whether the ledger promises the topic that a `KafkaTopic` asks to restore.
    fn is_restorable(&self, resource: &Value) -> bool {
        let restore = &resource["spec"]["restore"];
        let choice =
            match (restore["point"].as_str(), restore["until"].as_str().and_then(manifests::parse_time)) {
                (Some(point), _) => Choice::Exact(point.to_owned()),
                (None, Some(time)) => Choice::Until(time),
                (None, None) => Choice::Latest,
            };
        let promised = self.ledger().promised_topic(self.now(), &choice, &manifests::topic_of(resource).name);
        promised.is_some_and(|id| restore["topicId"] == id)
    }

    async fn apply_remedy(&mut self, resource: &Value, remedy: Remedy) -> Option<()> {
        let id = id_of(resource);
        match remedy {
            Remedy::Commit(alternatives) => {
                for spec in alternatives {
                    if self.commit_spec(&id, spec).await.is_some() {
                        return Some(());
                    }
                }
                None
            }
            Remedy::KeepTiering(site) => {
                match self.commit_spec(&id, json!({"config": {Key::Tiering.name(): true}})).await {
                    Some(()) => Some(()),
                    None => self.remove_policy(site).await,
                }
            }
            Remedy::TakeOver(generation) => {
                let patch = json!({"spec": {"remoteStorage": {"takeoverGeneration": generation}}});
                self.commit(self.git.patched(&Resource::Cluster(Site::Main), &patch)?).await?;
                self.backup_began = self.now();
                if self.is_bucket_taken {
                    self.ledger().note(Circumstance::TakenBack);
                }
                self.wait_until(60 * SECOND, |team| team.cluster_has(Site::Main, "BackupReady")).await;
                self.is_bucket_taken = false;
                Some(())
            }
            Remedy::DeleteCopy(topic) => {
                self.stop_managing(&topic).await;
                if topic.name == PROTECTED_TOPIC && self.remove_policy(topic.site).await.is_some() {
                    self.wait_until(30 * SECOND, |team| team.cluster_has(topic.site, "Ready")).await;
                }
                self.delete_topic(&topic).await
            }
            Remedy::RemovePolicy(site) => self.remove_policy(site).await,
            Remedy::GiveUpRecords => self.give_up_forfeited_records().await,
            Remedy::Untier(topic) => {
                let patch = json!({"spec": {"config": manifests::untiering()}});
                if let Some(next) = self.git.patched(&Resource::Topic(topic.clone()), &patch) {
                    self.commit(next).await;
                }
                // The operator leaves a copy's existing configs to its link.
                let configs = manifests::untiering();
                let configs = fields(&configs).map(|(key, value)| (key.to_owned(), Some(value.to_string())));
                self.alter_configs(&topic, &Vec::from_iter(configs)).await
            }
            Remedy::CatchUp(topic) => {
                self.say(format!("# The group {GROUP} reads all of {topic}."));
                self.applications.catch_up(&self.client(topic.site)?, &topic).await
            }
            Remedy::FailOver => self.fail_over().await,
            Remedy::RestoreLatest => {
                self.set_restore(json!({"ifBackupExists": true})).await?;
                self.ledger().request_cluster_restore(self.now(), Site::Main, Choice::Latest);
                Some(())
            }
            Remedy::Approve(approval) => {
                if resource["metadata"]["annotations"][APPROVAL] == approval {
                    return None;
                }

                // The manual asks for this before a link deletes a copy.
                let recopy = &resource["status"]["recopy"];
                let target = manifests::site_of(&resource["spec"]["target"]);
                for (name, _) in fields(&recopy["topics"]) {
                    if list(&recopy["ranges"]).iter().all(|range| range["topic"] != *name) {
                        self.stop_managing(&TopicAt::new(target, name)).await;
                    }
                }

                self.say(format!(
                    "kubectl annotate --overwrite kafkamirrorlinks.ottla.dev {} {APPROVAL}={approval}",
                    id.1
                ));
                self.harness.write(
                    Verb::Merge,
                    LINK,
                    &id.1,
                    json!({"metadata": {"annotations": {APPROVAL: approval}}}),
                );
                Some(())
            }
        }
    }

    /// Commits a merge patch of a resource's `spec`, unless the plan refuses it.
    async fn commit_spec(&mut self, id: &Id, spec: Value) -> Option<()> {
        let manifest = patched(self.git.manifests.get(id)?.clone(), &json!({"spec": spec}));
        self.commit(self.git.with(manifest)).await
    }

    pub(super) async fn remove_policy(&mut self, site: Site) -> Option<()> {
        const KEY: &str = "ottla.topic.policies";
        let command = format!("configs delete broker default {KEY}");
        if self.live(&Resource::Cluster(site)).is_some_and(|cluster| messages(&cluster).contains(&command)) {
            self.say_ottla(site, &command);
            let removal = [(KEY.to_owned(), None)].into();
            return self
                .note_response(self.client(site)?.set_configs(ConfigResource::broker(None), &removal).await);
        }

        let patch = json!({"spec": {"topicPolicies": null}});
        self.commit(self.git.patched(&Resource::Cluster(site), &patch)?).await
    }

    /// Removes a topic's resource and keeps the topic, so that the operator does not create it again once it is deleted.
    async fn stop_managing(&mut self, topic: &TopicAt) -> Option<()> {
        let resource = Resource::Topic(topic.clone());
        self.commit(self.git.patched(&resource, &json!({"spec": {"deletionPolicy": "Retain"}}))?).await;
        self.commit(self.git.without(&resource)).await?;

        self.wait_until(30 * SECOND, |team| !team.has_object_for(&resource)).await.then_some(())
    }

    /// Rule 5: a topic that is `Ready` accepts a record where its clients are.
    async fn write_to_ready_topics(&self) {
        for name in TOPICS {
            let topic = TopicAt::new(self.ledger().home(name), name);
            let deadline = self.now() + STATUS_LAG_MAX;

            while self.live(&Resource::Topic(topic.clone())).is_some_and(|live| is_true(&live, "Ready")) {
                let client = self.client(topic.site).expect("a cluster that is Ready");
                if self.applications.write(&client, &topic).await.is_some() {
                    break;
                }
                if self.now() >= deadline {
                    let message =
                        format!("{topic} is Ready, but writes fail: {:?}", client.last_retried_error());
                    return self.ledger().report(Symptom::ReadyTopicUnusable, message);
                }
                self.sleep(5 * SECOND).await;
            }
        }
    }

    /// Rule 5: a backup that is ready writes a point, and every topic of the pinned points and of the newest
    /// ones can be restored. That includes a topic whose deletion the plan has called `Covered`.
    async fn restore_from_working_backup(&mut self) -> Option<()> {
        let client = self.client(Site::Main).expect("a cluster that has settled");
        if self.create_point(&client).await.is_none() {
            let message = "main is Ready and BackupReady, but a requested point is not written, or not whole";
            self.ledger().report(Symptom::ReadyWithoutBackup, message.to_owned());
            return None;
        }
        self.audit().await;

        let pins = crate::histories::step::PINS.map(Pick::Pin);
        for pick in pins.into_iter().chain([Pick::Latest]) {
            for name in TOPICS {
                self.restore_beside(name, pick, /* retention */ None).await;
                if self.has_ended() {
                    return None;
                }
            }
        }
        Some(())
    }
}

/// The reasons and messages of a resource's conditions that are `False`, and of a link's problems.
fn messages(resource: &Value) -> String {
    let failing = list(&resource["status"]["conditions"]).iter().filter(|it| it["status"] == "False");
    let texts = failing
        .chain(list(&resource["status"]["problems"]))
        .map(|it| format!("{}: {}", text(&it["reason"]), text(&it["message"])));
    Vec::from_iter(std::collections::BTreeSet::from_iter(texts)).join("; ")
}
