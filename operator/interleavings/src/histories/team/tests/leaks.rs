//! A user that is removed while something is away stays out, and the others stay in.

use super::*;
use crate::call::{SECRET, USER, Verb};
use crate::histories::reader;
use crate::histories::step::Absence;

const BOB: Resource = Resource::User("bob");

/// The backup has the passwords, so that it could bring a removed one back.
fn check(absences: &'static [Absence], returns: bool) {
    with_team(UNLIMITED, async move |team| {
        let kept = team.add_reader("alice").await;
        team.back_up_secrets().await;

        for (count, absence) in (1..).zip(absences) {
            assert!(team.wait_until(300 * SECOND, |team| team.unsettled().is_empty()).await, "{absence:?}");
            team.cure_leak("bob", *absence, returns)
                .await
                .unwrap_or_else(|| panic!("{absence:?} does not apply"));

            let counts = team.ledger().checks().clone();
            assert!(counts["logins with a leak"] >= 2 * count, "{absence:?}: {counts:?}");
            assert!(team.reads("alice", &kept).await, "{absence:?}");
            team.sleep(30 * SECOND).await;
            team.audit().await;
        }
    });
}

#[test]
fn a_removed_user_stays_out_of_a_cluster_that_keeps_its_volumes() {
    check(&[Absence::Finalizer, Absence::Stopped, Absence::Pruned], /* returns */ false);
}

#[test]
fn a_user_that_is_added_again_has_neither_its_password_nor_its_tokens() {
    check(
        &[Absence::Nothing, Absence::Finalizer, Absence::Stopped, Absence::Pruned],
        /* returns */ true,
    );
}

#[test]
fn the_backup_does_not_bring_a_removed_password_back() {
    check(&[Absence::Lost(Pick::Latest), Absence::Store { loses_cluster: true }], /* returns */ true);
}

#[test]
fn a_retained_user_is_released_also_if_its_deletion_is_missed() {
    with_team(UNLIMITED, async |team| {
        let passwords = [("alice", team.add_reader("alice").await), ("bob", team.add_reader("bob").await)];
        for (user, _) in passwords.iter() {
            let retain = json!({"spec": {"deletionPolicy": "Retain"}});
            team.commit(team.git.patched(&Resource::User(user), &retain).unwrap()).await.unwrap();
        }
        team.sleep(10 * SECOND).await;

        team.harness.write(Verb::Merge, USER, "bob", json!({"metadata": {"finalizers": null}}));
        team.harness.delete_if_exists(USER, "bob");
        team.commit(team.git.without(&Resource::User("alice")).without(&BOB)).await.unwrap();
        team.sleep(20 * SECOND).await;
        team.replace(&Resource::Cluster(Site::Main)).await.unwrap();

        let is_counted = |cluster: &Value| {
            is_true(cluster, "Ready") && cluster["status"]["unmanaged"]["users"]["count"] == 2
        };
        let unmanaged = &team.await_cluster(is_counted).await["status"]["unmanaged"];
        assert_eq!(
            (&unmanaged["suspendedUsers"]["count"], &unmanaged["unclaimedUsers"]["count"]),
            (&json!(0), &json!(0))
        );
        for (user, password) in &passwords {
            assert!(team.reads(user, password).await && team.harness.get(SECRET, user).is_none(), "{user}");
        }
    });
}

#[test]
fn a_restart_does_not_wait_for_the_operator() {
    with_team(UNLIMITED, async |team| {
        let password = team.add_reader("alice").await;
        let placement = |team: &Team| {
            team.harness
                .get(POD, &Site::Main.first_pod())
                .map(|pod| pod["metadata"]["annotations"]["ottla.dev/placement"].clone())
        };
        let started = |placement: Value| {
            serde_json::from_str::<Value>(placement.as_str().unwrap()).unwrap()["startedMs"].clone()
        };
        let before = started(placement(team).unwrap());
        assert!(before.is_i64());

        let uid = team.pod_uid();
        team.harness.delete_if_exists(POD, &Site::Main.first_pod());
        let is_replaced = |team: &Team| placement(team).is_some() && team.pod_uid() != uid;
        assert!(team.wait_until(120 * SECOND, is_replaced).await);
        assert_eq!(
            started(placement(team).unwrap()),
            before,
            "the claims are confirmed for this start already"
        );

        team.sleep(20 * SECOND).await;
        assert!(reader::try_login(&team.harness, "alice", &password, &[].into()).await.unwrap().is_some());
    });
}
