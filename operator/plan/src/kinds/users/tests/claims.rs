//! The comparison of the recorded owners with the resources, and what a successor revokes.

use api::ExternalBinding;
use security::claims::{Claim, Revocation};

use super::*;
use crate::Reason;
use crate::kinds::users::claims::{expired_refusals, review};
use crate::kinds::users::external_claims::{self, Fate};
use crate::rules::recovery::Inheritance;

type Stored = BTreeMap<String, String>;

impl World {
    fn started(spec: &str) -> Self {
        let mut world = Self::ready(spec);
        world.grants.recovery.cluster_uid = Some("cluster".to_owned());
        world.grants.recovery.started_ms = 10;
        world
    }

    /// The entries after the comparison has confirmed what it can.
    fn confirmed(&self, stored: &Stored) -> Stored {
        let confirmations = review(&self.grants, stored, &[&self.user], |_| true).confirmations;
        stored
            .clone()
            .into_iter()
            .chain(confirmations.into_iter().map(|(key, text)| (key, text.unwrap())))
            .collect()
    }

    /// What the comparison revokes if the cluster has only these resources.
    fn revocations(&self, stored: &Stored, users: &[&ManagedUser]) -> Vec<Revocation> {
        let unclaimed = review(&self.grants, stored, users, |_| true).unclaimed;
        unclaimed
            .iter()
            .filter_map(|user| user.end(&self.grants, &[]))
            .map(|change| change.revocation)
            .collect()
    }

    fn report(&mut self, reason: Reason) {
        self.user.status = self.user.status(&Verdict::reconciling(reason, ""), None, "now");
    }
}

fn is_put_off(stored: &Stored, started_ms: i64) -> bool {
    Claim::parse(&stored["user/app"]).unwrap().is_unconfirmed(started_ms)
}

#[test]
fn a_claim_is_confirmed_for_a_start_once_the_resource_has_met_the_brokers() {
    let mut world = World::started(SCRAM);
    let stored = world.confirmed(&Stored::new());
    assert!(!is_put_off(&stored, 10) && is_put_off(&stored, 20));

    world.grants.recovery.started_ms = 20;
    for (reason, is_confirmed) in [
        (Reason::ClusterStopped, false),
        (Reason::KafkaFails, false),
        (Reason::WaitingForBucket, true),
        (Reason::PasswordNotFound, true),
    ] {
        world.report(reason);
        assert_eq!(is_put_off(&world.confirmed(&stored), 20), !is_confirmed, "{reason:?}");
    }

    let confirmed = world.confirmed(&stored);
    world.grants.recovery.started_ms = 0;
    assert_eq!(world.confirmed(&confirmed), confirmed, "a broker may still have the later start");

    world.grants.recovery.started_ms = 20;
    world.user.is_deleting = true;
    assert!(is_put_off(&world.confirmed(&stored), 20));
}

#[test]
fn only_a_principal_without_a_claim_is_suspended() {
    let world = World::started(SCRAM);
    let stored = world.confirmed(&Stored::new());
    assert_eq!(world.revocations(&stored, &[&world.user]), []);
    assert_eq!(world.revocations(&stored, &[]), [Revocation::Access]);

    // A successor holds the principal only until it is refused.
    let mut successor = World::new(user("kafka", "app", &given("missing", "key")));
    assert_eq!(world.revocations(&stored, &[&successor.user]), []);
    successor.report(Reason::PasswordNotFound);
    assert_eq!(world.revocations(&stored, &[&successor.user]), [Revocation::Access]);

    // The watch has lagged.
    let unclaimed = review(&world.grants, &stored, &[], |_| true).unclaimed;
    assert_eq!(unclaimed[0].end(&world.grants, std::slice::from_ref(&world.user)), None);

    let retained = World::started(&format!("{SCRAM}, deletionPolicy: Retain"));
    assert_eq!(retained.revocations(&retained.confirmed(&Stored::new()), &[]), [Revocation::Nothing]);
    assert!(!user("shop", "shop.app", "deletionPolicy: Retain").is_retained());
}

#[test]
fn a_user_that_is_unclaimed_at_the_upgrade_is_only_reported() {
    let world = World::started(SCRAM);
    let entry = r#"{"cluster":"cluster","name":"old","parts":["credentials"]}"#;
    let mut owners = Stored::from([("user/old".to_owned(), entry.to_owned())]);
    assert_eq!(world.revocations(&owners, &[]), []);

    owners.insert("user/put-off".to_owned(), r#"{"parts":["credentials"],"confirmedFor":10}"#.to_owned());
    let stored = crate::kinds::unmanaged::StoredAccess {
        with_password: ["app", "by-hand", "forgotten", "old", "put-off"].map(str::to_owned).into(),
        with_resource_password: ["app", "forgotten", "old"].map(str::to_owned).into(),
        owners,
        ..Default::default()
    };
    let counted = crate::kinds::unmanaged::users(&stored, 20, [&world.user].into_iter());
    assert_eq!(counted.unclaimed_users.clone().unwrap().names, ["forgotten", "old"]);

    let warnings = crate::kinds::unmanaged::new_warnings(None, &counted);
    assert!(
        matches!(&warnings[..], [(Reason::UsersUnclaimed, message)] if message.ends_with("forgotten, old"))
    );
    assert_eq!(crate::kinds::unmanaged::new_warnings(Some(&counted), &counted), []);
}

#[test]
fn a_successor_revokes_the_certificates_and_tokens_of_a_missed_deletion() {
    let mut world = World::started(TLS);
    let serial = world.user.status.certificates[0].serial_number.clone();
    let stored = world.confirmed(&Stored::new());

    world.user = user("kafka", "app", TLS);
    world.secrets.clear();
    world.inheritance = Inheritance::new::<ManagedUser>(&world.grants.recovery, &stored);
    let plan = world.plan().unwrap();
    assert!(plan.is_succession);

    let succession = world.user.succession(&world.inheritance, &plan.claim, world.now).unwrap();
    assert_eq!((succession.revocation, succession.refusals.len()), (Revocation::Access, 1));
    assert_eq!(world.reconcile().0, "Ready");
    assert!(refused::RefusedList::parse(&world.refused, world.now).contains(&serial));

    let refusals = Stored::from_iter(succession.refusals.into_iter().map(|(key, time)| (key, time.unwrap())));
    assert_eq!(expired_refusals(&refusals, world.now), []);
    world.wait_days(1);
    assert_eq!(expired_refusals(&refusals, world.now).len(), 1);
}

#[test]
fn a_new_password_ends_the_tokens_even_if_the_operator_is_killed() {
    for steps in 1..=4 {
        let mut world = World::ready(SCRAM);
        assert_eq!(world.plan().unwrap().revocation, Revocation::Nothing);
        world.edit_secret(|secret| drop(secret.labels.insert("team".to_owned(), "shop".to_owned())));
        assert_eq!(world.plan().unwrap().revocation, Revocation::Nothing, "the password is the same");

        world.user.request = Some("1".to_owned());
        world.reconcile_steps(steps);
        assert_eq!(world.plan().unwrap().revocation, Revocation::Tokens, "{steps}");
        world.reconcile();
        assert_eq!(world.plan().unwrap().revocation, Revocation::Nothing, "{steps}");
    }
}

#[test]
fn the_first_credentials_of_a_resource_end_the_tokens_of_that_name() {
    let mut adopted = World::new(user("kafka", "app", &format!("{SCRAM}, adopt: true")));
    adopted.account.credentials.insert(security::scram::ScramMechanism::Sha512, 4096);
    let [with_password, with_certificate, with_acls] =
        [SCRAM, TLS, &acls("")].map(|spec| World::new(user("kafka", "app", spec)));

    for world in [adopted, with_password, with_certificate] {
        assert_eq!(world.plan().unwrap().revocation, Revocation::Tokens, "{:?}", world.user.spec);
    }
    assert_eq!(with_acls.plan().unwrap().revocation, Revocation::Nothing, "its login is another's");
}

#[test]
fn the_saved_credentials_of_a_suspended_user_wait_an_hour() {
    let mut world = World::started(SCRAM);
    let mut stored = world.confirmed(&Stored::new());
    let change = review(&world.grants, &stored, &[], |_| true).unclaimed[0].end(&world.grants, &[]).unwrap();
    stored.insert(change.entry.0, change.entry.1.unwrap());
    let suspended = |stored: &Stored, grants: &Grants| review(grants, stored, &[], |_| true).suspended.pop();

    let (key, scheduled) = suspended(&stored, &world.grants).unwrap().schedule_withdrawal(world.now).unwrap();
    stored.insert(key, scheduled.unwrap());
    let user = suspended(&stored, &world.grants).unwrap();
    assert_eq!(Some(user.backup_entry()), world.user.backup_entry());
    assert!(!user.is_withdrawal_due(world.now) && user.schedule_withdrawal(world.now).is_none());

    world.wait_days(1);
    assert!(user.is_withdrawal_due(world.now));
    let (key, withdrawn) = user.withdrawn(None);
    stored.insert(key, withdrawn.unwrap());
    assert!(suspended(&stored, &world.grants).is_none());
}

#[test]
fn an_external_cluster_revokes_what_a_resource_has_created_if_it_allows_deletion() {
    let grants = |fields: &str| {
        let spec =
            api::from_yaml(&format!("{{bootstrapServers: 'kafka:9092', mode: Manage, {fields}}}")).unwrap();
        Grants::from(&spec as &api::KafkaExternalClusterSpec)
    };
    let recorded = |grants: &Grants, user: &ManagedUser| {
        let changes = external_claims::review(grants, "id", &Stored::new(), &[user]).changes;
        Stored::from_iter(changes.into_iter().map(|(key, text)| (key, text.unwrap())))
    };
    let [allows, forbids] = [grants("allowDeletion: [Users]"), grants("")];

    let mut world = World::ready(SCRAM);
    let binding = ExternalBinding {
        name: "demo".to_owned(),
        namespace: "kafka".to_owned(),
        cluster_id: "id".to_owned(),
    };
    world.user.status.external_cluster = Some(Box::new(binding));
    let stored = recorded(&allows, &world.user);
    let unclaimed = |grants: &Grants, id: &str| external_claims::review(grants, id, &stored, &[]).unclaimed;
    assert!(unclaimed(&forbids, "id").is_empty() && unclaimed(&allows, "other id").is_empty());

    let (_, created) = unclaimed(&allows, "id").pop_first().unwrap();
    let long_ago = world.now - SignedDuration::from_hours(1);
    let listed = [world.user.clone()];
    assert_eq!(created.fate(&[], |_| true, long_ago, world.now), Fate::Revoke);
    assert_eq!(
        created.fate(&[], |_| true, world.now, world.now),
        Fate::Wait,
        "it may return with its cluster"
    );
    assert_eq!(created.fate(&listed, |_| true, long_ago, world.now), Fate::Wait);
    assert_eq!(created.fate(&listed, |_| false, long_ago, world.now), Fate::Forget, "it has moved");

    world.user.spec.adopt = true;
    assert_eq!(recorded(&allows, &world.user), Stored::new());
}
