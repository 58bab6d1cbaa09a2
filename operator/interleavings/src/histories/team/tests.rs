//! Scripted steps after which the statuses are checked in detail, which the ledger does not do.

mod leaks;
mod rebuilds;

use serde_json::json;

use super::*;
use crate::call::POD;
use crate::histories::scale::{LONG_RETENTION, SHORT_RETENTION, UNLIMITED};
use crate::histories::site::{PROTECTED_TOPIC as TOPIC, TopicAt};
use crate::histories::step::Pick;
use crate::{STACK_BYTES, controllers, run};

/// Runs `body` after the first commit of one broker and one topic with this retention. The ledger must find nothing.
fn with_team(retention: Millis, body: impl AsyncFnOnce(&mut Team) + Send + 'static) {
    let run = move || {
        let setup = Setup {
            themes: [].into(),
            habit: Habit::Manual,
            broker_count: 1,
            default_retention: SHORT_RETENTION,
            topics: vec![(TOPIC, json!({"config": {"retention.ms": retention}}))],
            is_protected: false,
            transactor_count: 0,
            backfills: retention == UNLIMITED,
        };
        let harness = Harness::for_histories(0);
        controllers::start_all(&harness);
        let outcome = Arc::new(Mutex::new(Outcome::default()));
        let mut team = Team::new(&harness, &outcome, &setup);

        harness.world.block_on(run::with_operator(&harness, async {
            team.first_commit().await;
            body(&mut team).await;
            team.audit().await;
        }));
        team.collect_findings();
        let messages = Vec::from_iter(outcome.lock().findings.iter().map(|finding| finding.message.clone()));
        assert_eq!(messages, Vec::<String>::new());
        harness.world.end();
    };
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(run).unwrap();
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

impl Team {
    fn topic(&self) -> Arc<Value> {
        self.live(&Resource::Topic(TopicAt::new(Site::Main, TOPIC))).unwrap()
    }

    async fn await_topic(&self, is_done: impl Fn(&Value) -> bool) -> Arc<Value> {
        assert!(self.wait_until(300 * SECOND, |team| is_done(&team.topic())).await, "{}", self.topic());
        self.topic()
    }

    /// The keys that are set on the topic itself.
    async fn own_configs(&self, site: Site) -> Vec<String> {
        let client = self.client(site).unwrap();
        let topic = [client::ConfigResource::topic(TOPIC)];
        let (_, entries) =
            client.describe_configs(&topic, None, /* with_documentation */ false).await.remove(0);
        entries.unwrap().into_iter().filter(|entry| entry.source.is_own()).map(|entry| entry.name).collect()
    }

    fn pod_uid(&self) -> Value {
        self.harness.get(POD, &Site::Main.first_pod()).unwrap()["metadata"]["uid"].clone()
    }
}

#[test]
fn a_rebuilt_topic_shows_its_hold_until_a_field_in_git_ends_it() {
    with_team(SHORT_RETENTION, async |team| {
        team.sleep(2 * SHORT_RETENTION).await;
        team.audit().await;
        team.lose_cluster(Site::Main).await.unwrap();
        team.recover(Pick::Latest, /* cleans_up */ true).await.unwrap();

        team.await_topic(|topic| condition(topic, "Ready")["reason"] == "RetentionHeld").await;
        team.sleep(2 * SHORT_RETENTION).await;
        team.audit().await;
        let held = team.topic();
        let hold = &held["status"]["retentionHold"];
        assert!(is_true(&held, "Ready") && is_true(&held, "RetentionHeld"), "{held}");
        assert!(hold["since"].is_string() && hold["until"].is_null(), "{held}");

        let pod_uid = team.pod_uid();
        let field = json!({"spec": {"remoteStorage": {"retentionHoldSeconds": 300}}});
        team.edit(team.git.patched(&Resource::Cluster(Site::Main), &field).unwrap()).await.unwrap();
        team.await_topic(|topic| topic["status"]["retentionHold"]["until"].is_string()).await;
        team.audit().await;

        let released = team.await_topic(|topic| condition(topic, "Ready")["reason"] == "Ready").await;
        assert!(
            released["status"]["retentionHold"].is_null() && !is_true(&released, "RetentionHeld"),
            "{released}"
        );
        assert_eq!(team.pod_uid(), pod_uid);
    });
}

#[test]
fn restored_configs_outlive_a_rename_and_a_rebuild_until_git_has_named_them() {
    with_team(UNLIMITED, async |team| {
        let at = TopicAt::new(Site::Main, TOPIC);
        let resource = Resource::Topic(at.clone());
        let is_applied = |topic: &Value| {
            is_true(topic, "Ready") && topic["status"]["appliedGeneration"] == topic["metadata"]["generation"]
        };
        team.roll_back(TOPIC, Pick::Latest).await.unwrap();

        team.alter_configs(&at, &[("segment.ms".to_owned(), Some("600000".to_owned()))]).await.unwrap();
        team.rename(&resource).await.unwrap();
        let renamed = team.await_topic(is_applied).await;
        assert_eq!(renamed["status"]["inheritedConfig"], json!(["retention.ms"]), "{renamed}");
        assert_eq!(team.own_configs(Site::Main).await, ["retention.ms"]);

        team.sleep(30 * SECOND).await;
        team.audit().await;
        team.lose_cluster(Site::Main).await.unwrap();
        team.rename(&resource).await.unwrap();
        team.recover(Pick::Latest, /* cleans_up */ true).await.unwrap();
        team.await_topic(is_applied).await;
        assert_eq!(team.own_configs(Site::Main).await, ["retention.ms"]);

        for retention in [json!(UNLIMITED), Value::Null] {
            let patch = json!({"spec": {"config": {"retention.ms": retention}}});
            team.edit(team.git.patched(&resource, &patch).unwrap()).await.unwrap();
            team.await_topic(is_applied).await;
        }
        assert_eq!(team.own_configs(Site::Main).await, [""; 0]);
    });
}

#[test]
fn a_copy_that_is_declared_after_its_promotion_keeps_its_configs_without_a_bucket() {
    with_team(UNLIMITED, async |team| {
        let standby = crate::histories::manifests::cluster(Site::Standby, 1, SHORT_RETENTION);
        team.commit(team.git.with(standby)).await.unwrap();
        assert!(team.wait_until(120 * SECOND, |team| team.cluster_has(Site::Standby, "Ready")).await);
        team.create_link(None).await.unwrap();
        team.sleep(20 * SECOND).await;
        team.audit().await;
        team.promote(/* is_reverted */ false).await.unwrap();
        team.audit().await;

        let at = TopicAt::new(Site::Standby, TOPIC);
        let resource = Resource::Topic(at.clone());
        let is_ready = |team: &Team| team.live(&resource).is_some_and(|topic| is_true(&topic, "Ready"));
        team.add(&resource, &json!({})).await.unwrap();
        assert!(team.wait_until(60 * SECOND, is_ready).await);

        // Only the record in Kafka tells the next resource that this is no config of the link.
        team.alter_configs(&at, &[("segment.ms".to_owned(), Some("600000".to_owned()))]).await.unwrap();
        team.lose_status(&resource).unwrap();
        assert!(team.wait_until(60 * SECOND, is_ready).await);
        assert_eq!(team.live(&resource).unwrap()["status"]["inheritedConfig"], json!(["retention.ms"]));
        assert_eq!(team.own_configs(Site::Standby).await, ["retention.ms"]);
    });
}

#[test]
fn the_revert_of_a_deletion_stalls_until_its_spec_restores_the_topic() {
    with_team(UNLIMITED, async |team| {
        let at = TopicAt::new(Site::Main, TOPIC);
        let resource = Resource::Topic(at.clone());
        let old_id = team.topic()["status"]["topicId"].clone();
        let deletes = team.git.patched(&resource, &json!({"spec": {"deletionPolicy": "Delete"}})).unwrap();
        team.commit(deletes.clone()).await.unwrap();
        team.commit(deletes.without(&resource)).await.unwrap();
        assert!(team.wait_until(120 * SECOND, |team| !team.has_object_for(&resource)).await);
        team.audit().await;

        team.commit(deletes).await.unwrap();
        for _ in 0..2 {
            team.lose_status(&resource).unwrap();
            let stalled = team.await_topic(|topic| is_true(topic, "Stalled")).await;
            assert_eq!(condition(&stalled, "Ready")["reason"], "TopicInBackup", "{stalled}");
            assert_eq!(stalled["status"]["previousTopic"]["topicId"], old_id, "{stalled}");
        }
        team.audit().await;
        assert!(!team.ledger().exists(&at));

        team.follow_status().await.unwrap();
        let is_restored =
            |topic: &Value| is_true(topic, "Ready") && topic["status"]["restore"]["topicId"] == old_id;
        assert!(team.await_topic(is_restored).await["status"]["previousTopic"].is_null());
        team.audit().await;

        // A resource that knows nothing of the restore does not advise to undo it.
        team.edit(team.git.patched(&resource, &json!({"spec": {"restore": null}})).unwrap()).await.unwrap();
        team.lose_status(&resource).unwrap();
        let restored = team.await_topic(|topic| is_true(topic, "Ready")).await;
        assert!(restored["status"]["previousTopic"].is_null(), "{restored}");
    });
}

#[test]
fn a_resource_that_returns_with_a_shorter_retention_deletes_nothing_without_adopt() {
    with_team(UNLIMITED, async |team| {
        let at = TopicAt::new(Site::Main, TOPIC);
        let resource = Resource::Topic(at.clone());
        team.commit(team.git.without(&resource)).await.unwrap();
        assert!(team.wait_until(120 * SECOND, |team| !team.has_object_for(&resource)).await);

        // The manifest is silent about the retention, so the ledger does not accept the cluster's short default.
        team.commit(team.git.with(crate::histories::manifests::topic(&at, &json!({})))).await.unwrap();
        let stalled = team.await_topic(|topic| is_true(topic, "Stalled")).await;
        assert_eq!(condition(&stalled, "Ready")["reason"], "DeletesRecords", "{stalled}");
        assert_eq!(team.own_configs(Site::Main).await, ["retention.ms"]);

        team.follow_status().await.unwrap();
        team.await_topic(|topic| is_true(topic, "Ready")).await;
        assert_eq!(team.own_configs(Site::Main).await, [""; 0]);
    });
}

#[test]
fn nothing_waits_for_the_topic_of_a_stopped_cluster() {
    with_team(UNLIMITED, async |team| {
        for (state, reason) in [("Stopped", "ClusterStopped"), ("Running", "Ready")] {
            let patch = json!({"spec": {"state": state}});
            team.edit(team.git.patched(&Resource::Cluster(Site::Main), &patch).unwrap()).await.unwrap();

            let topic = team.await_topic(|topic| condition(topic, "Ready")["reason"] == reason).await;
            assert!(is_true(&topic, "Ready") && !is_true(&topic, "Reconciling"), "{topic}");
        }
    });
}

#[test]
fn the_old_records_of_a_migration_are_held_after_a_restore() {
    with_team(UNLIMITED, async |team| {
        team.restore_beside(TOPIC, Pick::Latest, Some(LONG_RETENTION)).await.unwrap();
        team.sleep(10 * SECOND).await;
        team.audit().await;
        assert!(team.ledger().has_holds());
    });
}
