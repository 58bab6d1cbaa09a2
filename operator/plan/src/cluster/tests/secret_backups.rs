//! The CAs of a cluster whose backup keeps them.

use api::{SecretRestorePhase, SecretRestoreStatus};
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
