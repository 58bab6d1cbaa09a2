//! The CAs of a cluster whose backup keeps them.

use api::{RestoreStatus, SecretRestorePhase, SecretRestoreStatus};
use serde_json::json;

use super::security::{MUTUAL, cluster};
use super::*;

fn with_key() -> KafkaCluster {
    let storage = "remoteStorage: {url: 's3://b/p', credentials: {secretName: bucket}, backup: true, \
                   secretBackupKey: {secretName: backup-key}}";
    cluster(MUTUAL, storage)
}

/// A cluster whose ready broker knows buckets.
fn with_bucket(cluster: KafkaCluster) -> World {
    let mut world = World::secured(cluster);
    world.settle();
    world.start_secured_pod();
    world.facts.configs.as_mut().unwrap().effective_keys.insert("log.local.retention.ms".to_owned());
    world.settle();
    world
}

#[test]
fn a_rebuilt_cluster_publishes_and_serves_only_the_saved_cas() {
    let original = World::serving(cluster(MUTUAL, ""));
    let saved = saved_cas(&original.facts).unwrap();

    let mut rebuilt = with_bucket(with_key());
    assert!(awaits_secrets(&rebuilt.facts) && grants(&rebuilt.facts).recovery.awaits_secrets);
    assert!(!rebuilt.facts.objects.contains_key(&ObjectId::new(Kind::Secret, "demo-cluster-ca-cert")));

    for secret in restored_cas(&rebuilt.facts, &saved).unwrap() {
        rebuilt.facts.objects.insert(secret.id(), secret);
    }
    let time = Some(rebuilt.facts.now.clone());
    rebuilt.facts.status.secret_restore =
        Some(SecretRestoreStatus { phase: SecretRestorePhase::Loading, time });
    rebuilt.after_minutes(0);
    assert_eq!(rebuilt.published(), original.published());
    assert_eq!(clients_ca(&rebuilt.facts), clients_ca(&original.facts));
    assert!(
        rebuilt
            .presented()
            .is_issued_by(&crate::objects::pki::CertificateInfo::parse(&original.published()).unwrap())
    );
    assert!(grants(&rebuilt.facts).recovery.awaits_secrets);

    rebuilt.after_minutes(1);
    assert!(!grants(&rebuilt.facts).recovery.awaits_secrets);
    assert_eq!(saved_cas(&rebuilt.facts).unwrap(), saved);
}

#[test]
fn a_running_cluster_that_gets_the_key_keeps_its_cas_and_its_pods() {
    let mut plain = with_key();
    plain.spec.remote_storage.as_mut().unwrap().secret_backup_key = None;
    let mut world = with_bucket(plain);
    let published = world.published();

    world.facts.cluster = with_key();
    assert_eq!(world.reconcile().restarts, []);
    assert!(!awaits_secrets(&world.facts));
    assert_eq!(world.published(), published);

    let missing = secret_backup(&world.facts).unwrap().cipher.unwrap_err();
    assert_eq!(missing.reason, Reason::SecretNotFound);
    world.put(
        Kind::Secret,
        "backup-key",
        json!({"data": {"key": "MDEyMzQ1Njc4OWFiY2RlZmdoaWprbG1ub3BxcnN0dXY="}}),
    );
    assert!(secret_backup(&world.facts).unwrap().cipher.is_ok());
    assert!(facts_for_users(&world.facts, &[]).secret_names.contains(&"backup-key".to_owned()));
}

/// A cluster whose brokers have completed a restore, and have not claimed the bucket.
fn drill(mut cluster: KafkaCluster) -> World {
    cluster.spec.restore = Some(Box::default());
    let mut world = with_bucket(cluster);
    world.facts.status.restore =
        Some(RestoreStatus { phase: "Complete".to_owned(), drill: true, ..RestoreStatus::default() });
    world
}

impl World {
    fn enter(&mut self, phase: SecretRestorePhase) {
        let has_restored = matches!(phase, SecretRestorePhase::Loading | SecretRestorePhase::Complete);
        let time = has_restored.then(|| self.facts.now.clone());
        self.facts.status.secret_restore = Some(SecretRestoreStatus { phase, time });
    }
}

#[test]
fn a_drill_gets_the_secrets_only_once_it_has_claimed_the_bucket() {
    let mut world = drill(with_key());
    assert_eq!(bucket_role(&world.facts), BucketRole::Drill);
    world.enter(SecretRestorePhase::Drill);
    world.after_minutes(1);

    let recovery = grants(&world.facts).recovery;
    let backup = secret_backup(&world.facts).unwrap();
    assert!(recovery.is_drill && !recovery.awaits_secrets && !backup.restores && backup.location.is_none());
    assert!(!world.published().is_empty() && world.condition("SecretsBackedUp").is_none());
    assert_eq!(world.condition("BackupKeyVerified").unwrap().status, "Unknown");

    // The takeover can still be refused.
    world.facts.cluster.spec.restore.as_mut().unwrap().take_over = true;
    assert!(is_in_drill_phase(&world.facts));
    world.facts.status.restore.as_mut().unwrap().drill = false;
    assert_eq!(bucket_role(&world.facts), BucketRole::Undecided);
    assert!(is_in_drill_phase(&world.facts) && grants(&world.facts).recovery.is_drill);

    world.facts.status.remote_location = Some("s3://b/p".to_owned());
    assert_eq!(bucket_role(&world.facts), BucketRole::Owner);
    assert!(awaits_secrets(&world.facts) && secret_backup(&world.facts).unwrap().location.is_none());
}

#[test]
fn a_drill_that_gets_the_key_later_restores_the_secrets_too() {
    let mut without_key = with_key();
    without_key.spec.remote_storage.as_mut().unwrap().secret_backup_key = None;
    let mut world = drill(without_key);
    world.after_minutes(1);
    assert!(grants(&world.facts).recovery.is_drill);

    world.facts.cluster.spec.remote_storage = with_key().spec.remote_storage;
    assert!(awaits_secrets(&world.facts));
}

#[test]
fn a_drill_that_has_the_originals_cas_signs_nothing_more_with_them() {
    let original = World::serving(cluster(MUTUAL, ""));
    let shared = clients_ca(&original.facts).unwrap();
    let mut world = drill(with_key());
    for secret in restored_cas(&world.facts, &saved_cas(&original.facts).unwrap()).unwrap() {
        world.facts.objects.insert(secret.id(), secret);
    }
    world.enter(SecretRestorePhase::Complete);
    assert!(has_owners_cas(&world.facts) && grants(&world.facts).recovery.awaits_secrets);

    for secret in separated_cas(&world.facts, world.time()).unwrap() {
        world.facts.objects.insert(secret.id(), secret);
    }
    world.enter(SecretRestorePhase::Drill);
    world.after_minutes(1);
    assert!(!has_owners_cas(&world.facts));
    assert_ne!(clients_ca(&world.facts).unwrap(), shared);
    assert!(!world.entry("demo-clients-ca", "ca.key").contains(&shared.key));

    // Its present clients keep working.
    assert!(world.entry("demo-clients-ca-cert", "ca.crt").contains(&shared.certificate));
    assert!(world.published().starts_with(&original.published()));
}

#[test]
fn a_drill_does_not_import_the_originals_clients_ca() {
    let mut importing = with_key();
    importing.spec.restore = Some(Box::default());
    importing.spec.certificate_authorities =
        api::from_yaml("clients: {ca: {secretName: old}, privateKey: {secretName: old}}").unwrap();

    let mut world = World::secured(importing);
    let imported = crate::objects::pki::strimzi::ca(world.time());
    world.give("old", &[("ca.crt", &imported.certificate), ("ca.key", &imported.key)]);
    world.settle();
    assert_ne!(clients_ca(&world.facts).unwrap(), imported);
}
