//! The users of a drill that takes the bucket over.

use super::*;
use crate::rules::recovery::tests::inherited;

/// The original's user in a drill, with another CA. Its Secret has an entry of another client.
fn in_drill(original: &World) -> World {
    let mut world = World::new(original.user.clone());
    world.user.status = KafkaUserStatus::default();
    world.inheritance = inherited(&original.user);
    world.grants.recovery.is_drill = true;
    assert_eq!(world.reconcile().0, "Ready");

    let mut plan = world.plan().unwrap();
    plan.mark_secret(&world.user, /* is_drill */ true);
    world.edit_secret(|secret| {
        secret.annotations = plan.secret.unwrap().annotations;
        secret.set("other", "kept");
    });
    world.reconcile();
    assert!(world.secret().is_from_drill());

    world.cluster = original.cluster.clone();
    world.grants.recovery.is_drill = false;
    world
}

fn plan_takeover(world: &World, saved: Option<SavedCredentials>) -> Plan {
    let (user, secret) = world.user.after_drill(world.secret(), saved);
    let mut plan = world.with_facts(|facts| user.plan(&Facts { secret: Some(&secret), ..*facts })).unwrap();
    plan.mark_secret(&user, /* is_drill */ false);

    let written = plan.secret.as_ref().unwrap();
    assert!(!written.is_from_drill() && written.text("other") == Some("kept"));
    plan
}

fn saved(original: &World) -> Option<SavedCredentials> {
    SavedCredentials::parse(&SavedCredentials::to_text(original.secret(), &original.user.status))
}

#[test]
fn the_saved_password_or_else_a_new_one_replaces_that_of_the_drill() {
    let original = World::ready(SCRAM);
    let drill = in_drill(&original);

    let restored = plan_takeover(&drill, saved(&original));
    assert_eq!(restored.secret.unwrap().password(), original.secret().password());
    assert!(restored.changes.set_credential.is_some());

    let renewed = plan_takeover(&drill, None);
    assert_ne!(renewed.secret.unwrap().password(), drill.secret().password());
    assert!(renewed.changes.set_credential.is_some());
}

#[test]
fn only_the_saved_certificates_survive_the_takeover() {
    let original = World::ready(TLS);
    let drill = in_drill(&original);
    let originals = &original.user.status.certificates[0].serial_number;
    assert!(!drill.refused.contains(originals) && drill.user.status.certificates.len() == 2);

    let restored = plan_takeover(&drill, saved(&original));
    let states = restored.claim.certificates.iter().map(|it| (it.serial_number == *originals, it.revoking));
    assert_eq!(Vec::from_iter(states), [(true, false), (false, true)]);
    assert_eq!(restored.secret.unwrap().text("user.crt"), original.secret().text("user.crt"));

    let renewed = plan_takeover(&drill, None);
    let states = renewed.claim.certificates.iter().map(|it| it.revoking);
    assert_eq!(Vec::from_iter(states), [true, true, false]);
}
