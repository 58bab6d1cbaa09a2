//! Doing what a status asks for. The team reads a status as a person does: a remedy counts only if the status names it.

use client::ConfigResource;
use serde_json::{Value, json};

use super::backups::CHOSEN_POINT_LIFE;
use super::drills::advised_generation;
use super::{Team, is_true};
use crate::call::{CLUSTER, LINK, TOPIC, Verb};
use crate::histories::finding::Circumstance;
use crate::histories::ledger::{Choice, GROUP, Key, SECOND, STATUS_LAG_MAX, Waiver};
use crate::histories::manifests::{self, Resource, patched};
use crate::histories::repository::{Id, id_of};
use crate::histories::site::{PROTECTED_TOPIC, Site, TopicAt};
use crate::object::{fields, is_terminating, list, name, readiness, text};

pub(super) const APPROVAL: &str = "ottla.dev/approve-recopy";
const PROTECTED_BY_POLICY: &str = "is protected by policy";
const TIERED_AND_COMPACTED: &str = "remote.storage.enable cannot be true for a compacted topic";

/// What a status asks for.
enum Remedy {
    /// A commit with the first of these merge patches of the resource's `spec` that the plan accepts.
    Commit(Vec<Value>),
    /// The main cluster's deleted PVCs are replaced with copies, which keep their volumes.
    KeepVolumes,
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
    /// A `KafkaTopic` restores its deleted topic, which has this id.
    RestoreDeleted(String),
    /// A `KafkaTopic` restores the state that it names, although the topic with this id is newer.
    ConfirmRestore(String),
    /// A link may copy topics again.
    Approve(String),
    /// This topic is in the way of a link, its source is deleted, or it is read-only and has lost records to a drill.
    DeleteCopy(TopicAt),
    /// A cluster allows deletions again.
    RemovePolicy(Site),
    /// A protected topic stays tiered. If the plan refuses that, as for a compacted one, its cluster allows deletions.
    KeepTiering(Site),
}

impl Team {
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

    fn remedy_for(&self, resource: &Value) -> Option<Remedy> {
        let is_observed = resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
        if !is_observed || is_terminating(resource) {
            return None;
        }
        let messages = messages(resource);
        let reason = text(&readiness(resource)["reason"]);

        match id_of(resource).0 {
            CLUSTER if messages.contains("and bind a new PVC to it") => Some(Remedy::KeepVolumes),
            CLUSTER if messages.contains(PROTECTED_BY_POLICY) => {
                Site::from_name(name(resource)).map(Remedy::RemovePolicy)
            }
            CLUSTER if self.has_drill() || self.is_down(Site::Main) => None,
            CLUSTER
                if self.is_rebuilding
                    && ["RecoveryPointSuperseded", "RecoveryPointNotFound"].contains(&reason) =>
            {
                Some(Remedy::RestoreLatest)
            }
            CLUSTER => match advised_generation(&messages) {
                Some(generation) => Some(Remedy::TakeOver(generation)),
                None => match self.forfeited_topic() {
                    Some(topic) => Some(Remedy::DeleteCopy(topic)),
                    None => self.forfeited_records().map(|_| Remedy::GiveUpRecords),
                },
            },
            LINK if messages.contains("change the policy") || messages.contains(PROTECTED_BY_POLICY) => {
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
            TOPIC if messages.contains(PROTECTED_BY_POLICY) => {
                Some(Remedy::RemovePolicy(manifests::topic_of(resource).site))
            }
            TOPIC if reason == "TopicInBackup" && is_true(resource, "Stalled") => {
                self.remedy_for_deleted(resource, &messages)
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
            TOPIC if reason == "RecoveryPointSuperseded" => {
                quoted_after(&messages, "set spec.restore.supersedes to ").map(Remedy::ConfirmRestore)
            }
            _ if messages.contains("adopt") => {
                Some(Remedy::Commit(vec![json!({"adopt": true, "restore": null})]))
            }
            _ => None,
        }
    }

    /// The team wants a deleted topic's records back, unless a new topic has its name or its clients have moved.
    fn remedy_for_deleted(&self, resource: &Value, messages: &str) -> Option<Remedy> {
        let id = quoted_after(messages, "set spec.replaces to ")?;
        let topic = manifests::topic_of(resource);
        let ledger = self.ledger();
        let promised = ledger.promised_topic(self.now() + CHOSEN_POINT_LIFE, &Choice::Latest, &topic.name);

        if promised.as_ref() == Some(&id) && !ledger.exists(&topic) && ledger.home(&topic.name) == topic.site
        {
            Some(Remedy::RestoreDeleted(id))
        } else {
            Some(Remedy::Commit(vec![json!({"replaces": id})]))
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
        promised.is_some_and(|id| restore["topicId"].is_null() || restore["topicId"] == id)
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
            Remedy::RestoreDeleted(topic_id) => {
                let groups = self.passes_options().then(|| vec![GROUP.to_owned()]);
                let topic = manifests::topic_of(resource);
                let named = groups.as_deref().unwrap_or_default();
                self.ledger().request_topic_restore(self.now(), &topic, Choice::Latest, named);
                self.commit_spec(&id, json!({"restore": {"topicId": topic_id, "groups": groups}})).await
            }
            Remedy::ConfirmRestore(newer_id) => {
                self.ledger().repeat_topic_restore(self.now(), &manifests::topic_of(resource));
                self.commit_spec(&id, json!({"restore": {"supersedes": newer_id}})).await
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
                // The status may be green until the brokers have missed what the drill has deleted.
                if self.has_forfeited_records {
                    self.wait_until(STATUS_LAG_MAX, |team| team.forfeited_partition().is_some()).await;
                }
                Some(())
            }
            Remedy::DeleteCopy(topic) => {
                self.stop_managing(&topic).await;
                if topic.name == PROTECTED_TOPIC && self.remove_policy(topic.site).await.is_some() {
                    self.wait_until(30 * SECOND, |team| team.cluster_has(topic.site, "Ready")).await;
                }
                self.delete_topic(&topic).await
            }
            Remedy::KeepVolumes => self.keep_volumes(),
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
                        let copy = TopicAt::new(target, name);
                        self.stop_managing(&copy).await;
                        self.ledger().waive(self.now(), &copy, Waiver::Deletion);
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
        if manifests::requests_deletion(self.git.find(&resource)?) {
            self.commit(self.git.patched(&resource, &json!({"spec": {"deletionPolicy": "Retain"}}))?).await;
        }
        self.commit(self.git.without(&resource)).await?;

        self.wait_until(30 * SECOND, |team| !team.has_object_for(&resource)).await.then_some(())
    }
}

/// The reasons and messages of a resource's conditions that are `False`, and of a link's problems.
pub(super) fn messages(resource: &Value) -> String {
    let failing = list(&resource["status"]["conditions"]).iter().filter(|it| it["status"] == "False");
    let texts = failing
        .chain(list(&resource["status"]["problems"]))
        .map(|it| format!("{}: {}", text(&it["reason"]), text(&it["message"])));
    Vec::from_iter(std::collections::BTreeSet::from_iter(texts)).join("; ")
}

/// The text in quotes that follows these words in a message.
fn quoted_after(message: &str, words: &str) -> Option<String> {
    let (_, rest) = message.split_once(words)?;
    let (quoted, _) = rest.strip_prefix('"')?.split_once('"')?;
    Some(quoted.to_owned())
}
