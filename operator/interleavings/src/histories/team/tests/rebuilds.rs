//! A cluster that is applied again on its volumes, and one that is rebuilt with its users.

use super::*;
use crate::call::{PVC, SECRET, Verb};
use crate::histories::manifests::{self, BACKUP_KEY, BACKUP_KEY_SECRET};
use crate::histories::reader;

const MAIN: Resource = Resource::Cluster(Site::Main);
const OTHER_KEY: &str = "dnV0c3JxcG9ubWxramloZ2ZlZGNiYTk4NzY1NDMyMTA=";

impl Team {
    pub(super) async fn await_cluster(&self, is_done: impl Fn(&Value) -> bool) -> Arc<Value> {
        let holds = |team: &Team| team.live(&MAIN).is_some_and(|cluster| is_done(&cluster));
        assert!(self.wait_until(300 * SECOND, holds).await, "{:?}", self.live(&MAIN));
        self.live(&MAIN).unwrap()
    }

    /// The password of a user, once that is ready.
    async fn password(&self, user: &'static str) -> String {
        let is_ready = |team: &Team| team.live(&Resource::User(user)).is_some_and(|it| is_true(&it, "Ready"));
        assert!(self.wait_until(300 * SECOND, is_ready).await, "{:?}", self.live(&Resource::User(user)));
        crate::object::secret_value(&self.harness.get(SECRET, user).unwrap(), "password").unwrap()
    }

    pub(super) async fn add_reader(&mut self, user: &'static str) -> String {
        let spec =
            json!({"authorization": {"type": "simple", "acls": [manifests::read_acl("allow", TOPIC)]}});
        self.add(&Resource::User(user), &spec).await.unwrap();
        self.password(user).await
    }

    pub(super) async fn reads(&self, user: &str, password: &str) -> bool {
        let readable = reader::try_login(&self.harness, user, password, &[TOPIC.to_owned()].into()).await;
        readable.ok().unwrap().is_some_and(|topics| topics.contains(TOPIC))
    }

    pub(super) async fn back_up_secrets(&mut self) {
        self.edit(self.git.patched(&MAIN, &manifests::secret_backup()).unwrap()).await.unwrap();
        self.await_cluster(|cluster| is_true(cluster, "SecretsBackedUp")).await;
        self.sleep(30 * SECOND).await;
        self.audit().await;
    }

    /// Deletes a user's resource and its Secret, which is lost with its namespace.
    fn lose_user(&self, user: &str) {
        self.harness.delete_if_exists(crate::call::USER, user);
        self.harness.delete_if_exists(SECRET, user);
    }
}

#[test]
fn a_cluster_that_is_applied_again_continues_its_backup_unless_its_pvcs_are_copies() {
    with_team(UNLIMITED, async |team| {
        team.replace(&MAIN).await.unwrap();
        team.await_cluster(|cluster| is_true(cluster, "Ready") && is_true(cluster, "BackupReady")).await;

        // A restored PVC has the annotation of the original, and another UID.
        let copied = json!({"metadata": {"annotations": {"ottla.dev/bucket-owner": "original/other-uid"}}});
        team.harness.delete_if_exists(crate::call::CLUSTER, Site::Main.name());
        team.sleep(60 * SECOND).await;
        team.harness.write(Verb::Merge, PVC, &format!("data-{}", Site::Main.first_pod()), copied);
        team.sync().await;

        let stalled = team.await_cluster(|cluster| is_true(cluster, "Stalled")).await;
        assert_eq!(condition(&stalled, "Ready")["reason"], "BucketOwnedByOtherCluster");
        team.await_topic(|topic| is_true(topic, "Ready")).await;
    });
}

#[test]
fn a_rebuild_keeps_the_newest_passwords_and_revives_nobody() {
    with_team(UNLIMITED, async |team| {
        let replaced = team.add_reader("alice").await;
        let revoked = team.add_reader("bob").await;
        team.back_up_secrets().await;
        team.pin("good").await.unwrap();

        team.edit(team.git.patched(&Resource::User("alice"), &manifests::new_password(1)).unwrap())
            .await
            .unwrap();
        team.commit(team.git.without(&Resource::User("bob"))).await.unwrap();
        team.sleep(20 * SECOND).await;
        let newest = team.password("alice").await;
        assert_ne!(newest, replaced);

        team.lose_cluster(Site::Main).await.unwrap();
        team.lose_user("alice");
        team.sleep(10 * SECOND).await;
        team.recover(Pick::Pin("good"), /* cleans_up */ true).await.unwrap();
        assert_eq!(team.password("alice").await, newest);
        assert!(team.reads("alice", &newest).await);
        assert!(!team.reads("alice", &replaced).await && !team.reads("bob", &revoked).await);

        let is_listed =
            |cluster: &Value| cluster["status"]["unmanaged"]["suspendedUsers"]["names"] == json!(["bob"]);
        let unmanaged = &team.await_cluster(is_listed).await["status"]["unmanaged"];
        assert_eq!(unmanaged["users"], json!({"count": 1, "names": ["bob"]}));
        assert_eq!((&unmanaged["acls"]["count"], &unmanaged["topics"]["count"]), (&json!(1), &json!(0)));

        // Neither a new resource nor a deleted Secret gets a former password.
        assert_ne!(team.add_reader("bob").await, revoked);
        team.harness.delete_if_exists(SECRET, "alice");
        assert!(team.wait_until(400 * SECOND, |team| team.harness.get(SECRET, "alice").is_some()).await);
        assert_ne!(team.password("alice").await, newest);
    });
}

#[test]
fn a_missing_or_wrong_key_stalls_the_rebuild_and_loses_nothing() {
    with_team(UNLIMITED, async |team| {
        let password = team.add_reader("alice").await;
        team.back_up_secrets().await;

        team.lose_cluster(Site::Main).await.unwrap();
        team.lose_user("alice");
        team.harness.delete_if_exists(SECRET, BACKUP_KEY_SECRET);
        team.sleep(10 * SECOND).await;
        team.recover(Pick::Latest, /* cleans_up */ false).await.unwrap();

        for (reason, next_key) in [("SecretNotFound", OTHER_KEY), ("WrongBackupKey", BACKUP_KEY)] {
            let stalled = team.await_cluster(|cluster| condition(cluster, "Ready")["reason"] == reason).await;
            assert!(is_true(&stalled, "Stalled") && !team.reads("alice", &password).await, "{stalled}");
            assert_eq!(team.harness.get(SECRET, "alice"), None);

            team.harness.delete_if_exists(SECRET, BACKUP_KEY_SECRET);
            team.create_backup_key(next_key);
        }
        assert_eq!(team.password("alice").await, password);
        assert!(team.reads("alice", &password).await);
    });
}

#[test]
fn a_key_that_comes_after_the_rebuild_replaces_nothing_and_a_lost_one_holds_no_new_user_up() {
    with_team(UNLIMITED, async |team| {
        let password = team.add_reader("alice").await;
        team.back_up_secrets().await;

        let without_key = json!({"spec": {"remoteStorage": {"secretBackupKey": null}}});
        team.lose_cluster(Site::Main).await.unwrap();
        team.lose_user("alice");
        team.edit(team.git.patched(&MAIN, &without_key).unwrap()).await.unwrap();
        team.sleep(10 * SECOND).await;
        team.recover(Pick::Latest, /* cleans_up */ false).await.unwrap();
        assert_ne!(team.password("alice").await, password);

        team.edit(team.git.patched(&MAIN, &manifests::secret_backup()).unwrap()).await.unwrap();
        let refuses =
            |cluster: &Value| condition(cluster, "SecretsBackedUp")["reason"] == "OtherSecretsInBucket";
        team.await_cluster(refuses).await;

        // The way back of the manual.
        team.replace(&MAIN).await.unwrap();
        team.await_cluster(|cluster| cluster["status"]["secretRestore"]["phase"] == "Loading").await;
        team.harness.delete_if_exists(SECRET, "alice");
        assert!(team.wait_until(400 * SECOND, |team| team.harness.get(SECRET, "alice").is_some()).await);
        assert_eq!(team.password("alice").await, password);

        team.harness.delete_if_exists(SECRET, BACKUP_KEY_SECRET);
        team.await_cluster(|cluster| condition(cluster, "SecretsBackedUp")["reason"] == "SecretNotFound")
            .await;
        let new_password = team.add_reader("bob").await;
        assert!(team.reads("bob", &new_password).await);
    });
}

#[test]
fn a_drill_only_tests_the_key_and_gets_the_passwords_at_its_takeover() {
    with_team(UNLIMITED, async |team| {
        let original = team.add_reader("alice").await;
        team.back_up_secrets().await;

        team.drill(Pick::Latest, /* is_exact */ false, /* takes_over */ false).await.unwrap();
        assert!(team.cluster_has(Site::Drill, "BackupKeyVerified"));
        assert_eq!(team.passwords.len(), 2, "the drill has handed out a password");
        team.delete_drill().await.unwrap();

        // Only without the original can the drill's user have the same resource name, as it would in another namespace.
        team.lose_cluster(Site::Main).await.unwrap();
        team.lose_user("alice");
        team.sleep(10 * SECOND).await;
        team.set_restore(json!({})).await.unwrap();
        team.recover(Pick::Latest, /* cleans_up */ false).await.unwrap();
        team.await_cluster(|cluster| is_true(cluster, "Ready") && is_true(cluster, "BackupKeyVerified"))
            .await;

        let in_drill = team.password("alice").await;
        assert_ne!(in_drill, original);
        let only_in_drill = team.add_reader("bob").await;
        assert!(team.reads("alice", &in_drill).await && !team.reads("alice", &original).await);

        team.set_restore(json!({"takeOver": true})).await.unwrap();
        team.await_cluster(|cluster| is_true(cluster, "Ready") && is_true(cluster, "SecretsBackedUp")).await;
        team.sleep(20 * SECOND).await;
        assert_eq!(team.password("alice").await, original);
        assert!(team.reads("alice", &original).await && !team.reads("alice", &in_drill).await);

        let renewed = team.password("bob").await;
        assert!(team.reads("bob", &renewed).await && !team.reads("bob", &only_in_drill).await);
    });
}
