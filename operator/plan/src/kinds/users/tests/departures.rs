//! Users that are deleted without their principal, and return.

use super::*;
use crate::kinds::users::departure::LEFT_WITH_CLUSTER;
use crate::rules::recovery::tests::remembered;

/// Replaces the resource with a new one, as if its finalizer had been removed. Kafka keeps what the old one had.
fn come_back(world: &mut World, namespace: &str, name: &str, spec: &str) {
    world.inheritance = remembered(&world.user);
    world.user = user(namespace, name, spec);
}

fn at(time: &str) -> Timestamp {
    format!("2026-01-01T{time}Z").parse().unwrap()
}

#[test]
fn a_user_is_taken_back_by_its_namespace_with_a_new_password() {
    let spec = format!("userName: shop.app, {SCRAM}");
    for (namespace, name, expected) in
        [("shop", "app", "Ready"), ("shop", "renamed", "Ready"), ("kafka", "app", "UserExists")]
    {
        let mut world = World::new(user("shop", "app", &spec));
        assert_eq!(world.reconcile().0, "Ready");
        let old_password = world.password.clone();

        come_back(&mut world, namespace, name, &spec);
        world.secrets.clear();
        assert_eq!(world.reconcile().0, expected, "{namespace}/{name}");
        assert_eq!(world.password != old_password, expected == "Ready", "{namespace}/{name}");
    }
}

#[test]
fn the_secret_of_a_user_that_has_left_is_its_own_again() {
    for spec in [SCRAM, TLS] {
        let mut world = World::ready(spec);
        let data = world.secret().data.clone();
        world.edit_secret(|secret| {
            secret.owners.clear();
            secret.annotations.insert(LEFT_WITH_CLUSTER.to_owned(), "then".to_owned());
        });
        assert!(world.secret().has_left_with_cluster());

        come_back(&mut world, "kafka", "app", spec);
        assert_eq!(world.reconcile().0, "Ready");
        assert!(world.secret().data == data && !world.secret().has_left_with_cluster(), "{spec}");
    }
}

#[test]
fn a_user_leaves_with_its_cluster_only_if_both_are_seen_to_be_deleted_together() {
    for (unready_since, deleted_at, now, expected) in [
        (None, "12:00:00", "12:00:01", true),
        (Some("12:00:00"), "12:00:02", "12:00:02", true),
        (Some("12:00:01"), "12:00:00", "12:00:02", true),
        (Some("12:00:00"), "12:00:09", "12:00:09", false),
        (None, "12:00:00", "13:00:00", false),
    ] {
        let mut user = ManagedUser { is_deleting: true, ..World::ready(SCRAM).user };
        if let Some(since) = unready_since {
            let verdict = Verdict::reconciling(crate::Reason::ClusterNotFound, "");
            user.status = user.status(&verdict, None, &at(since).to_string());
        }
        assert_eq!(user.has_left_with_cluster(at(deleted_at), at(now)), expected, "{unready_since:?} {now}");
    }
}

#[test]
fn a_user_that_is_applied_long_after_its_cluster_has_not_returned_with_it() {
    let user = ManagedUser { created_at: at("12:00:00").as_second(), ..user("kafka", "app", SCRAM) };
    let has_returned =
        ["12:30:00", "11:59:30", "11:58:00"].map(|time| user.has_returned_with_cluster(at(time)));
    assert_eq!(has_returned, [true, true, false]);
}

#[test]
fn only_the_suspension_of_the_users_own_certificate_can_end() {
    let world = World::ready(TLS);
    let certificate = &world.user.status.certificates[0];
    let serial = world.secret().certificate_serial().unwrap();

    for (is_suspended, returning, expected) in
        [(true, "CN=app", false), (true, "CN=a", true), (false, "CN=app", true)]
    {
        let mut list = refused::RefusedList::default();
        if is_suspended {
            list.suspend("CN=app", Some("shop"), certificate);
        }
        list.add("CN=app", Some("shop"), certificate);

        list.reinstate(returning, &serial, world.now);
        assert_eq!(list.contains(&serial), expected, "{is_suspended} {returning}");
    }
}
