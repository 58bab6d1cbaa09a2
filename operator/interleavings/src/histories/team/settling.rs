//! The end of a history: the faults stop, and everything must settle from Git, or name what is needed. Then the team acts on
//! every green status.

use std::sync::Arc;

use serde_json::Value;

use super::remedies::messages;
use super::{Team, is_true};
use crate::call::{CLUSTER, LINK, TOPIC, USER};
use crate::histories::finding::Symptom;
use crate::histories::ledger::{Millis, SECOND, STATUS_LAG_MAX};
use crate::histories::manifests::{self, Resource};
use crate::histories::repository::id_of;
use crate::histories::scale::ERASURE_TIME;
use crate::histories::site::{Site, TOPICS, TopicAt};
use crate::histories::step::Pick;
use crate::object::{condition, is_terminating, name, readiness, text};

/// How long a resource may stay unsettled without asking for anything.
const SETTLE_TIME_MAX: Millis = 240 * SECOND;
const RECONCILIATION_INTERVAL: Millis = 70 * SECOND;
const AUDIT_INTERVAL: Millis = 20 * SECOND;
/// How many remedies a history may need. Each of several resources may ask for its own.
const REMEDY_COUNT_MAX: usize = 8;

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
                let message = describe(&self.unsettled());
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
                let needs_remedy = self.has_terminating_pvcs() || self.forfeited_partition().is_some();
                is_true(resource, "Ready") && is_true(resource, "BackupReady") && !needs_remedy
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
    /// ones can be restored. That includes the topics that were deleted.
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

/// What the statuses of unsettled resources say.
pub(super) fn describe(resources: &[Arc<Value>]) -> String {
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
    Vec::from_iter(resources.iter().map(describe)).join("; ")
}
