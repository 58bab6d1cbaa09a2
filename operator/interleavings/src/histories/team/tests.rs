//! Scripted steps after which the statuses are checked in detail, which the ledger does not do.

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
fn the_old_records_of_a_migration_are_held_after_a_restore() {
    with_team(UNLIMITED, async |team| {
        team.restore_beside(TOPIC, Pick::Latest, Some(LONG_RETENTION)).await.unwrap();
        team.sleep(10 * SECOND).await;
        team.audit().await;
        assert!(team.ledger().has_holds());
    });
}
