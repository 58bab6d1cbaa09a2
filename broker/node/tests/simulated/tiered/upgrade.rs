//! A cluster of level 1 writes only what 0.3.0 reads, and keeps its bucket when the level is raised.

use wire::UpdateFeaturesRequest;
use wire::update_features_request::FeatureUpdateKey;

use super::backup::with_backup_in;
use super::*;

const UPGRADE: i8 = 1;
const DOWNGRADE: i8 = 2;

impl Cluster {
    async fn set_level(&self, level: i16, upgrade_type: i8) -> ErrorCode {
        let feature = "ottla.remote.version".to_owned();
        let update =
            FeatureUpdateKey { feature, max_version_level: level, upgrade_type, ..Default::default() };
        let request = UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
        ErrorCode::from_code(self.request(&request, 2).await.error_code)
    }
}

#[test]
fn the_status_asks_for_level_2_and_from_then_on_points_are_immutable() {
    with_backup_in(World::new(1), 1, async |first| {
        first.create("tiered", 1).await;
        first.write(0..30).await;
        let old = first.point().await;
        assert!(first.status().await.backup.unwrap().warning.contains("ottla.remote.version=2"));
        assert!(first.client.pin_recovery_point(&old, "old").await.is_err());
        first.bucket.with_objects(|objects| {
            for (key, bytes) in objects.iter().filter(|(_, bytes)| bytes.starts_with(b"OT")) {
                assert!(bytes[5] == 1 && !key.ends_with(".manifest"), "{key}");
            }
        });

        assert_eq!(first.set_level(2, UPGRADE).await, ErrorCode::None);
        let new = first.verified_point().await;
        first.client.pin_recovery_point(&new, "new").await.unwrap();
        let status = first.status().await;
        assert!(status.generation == 1 && status.backup.unwrap().warning.is_empty());

        // Scripts for 0.3.0 still work, and lower nothing.
        assert_eq!(first.set_level(1, UPGRADE).await, ErrorCode::None);
        assert_eq!(first.set_level(1, DOWNGRADE).await, ErrorCode::InvalidUpdateVersion);

        first.client.delete_records(&[(partition(), None)].into()).await;
        first.start_empty_twin("twin").await;
        assert_eq!(first.restored_exactly("b", &new).await.read().await, Vec::from_iter(0..30));
    });
}

#[test]
fn a_restore_cannot_end_exactly_at_a_point_of_level_1() {
    with_backup_in(World::new(1), 1, async |first| {
        first.point().await;
        let second = first.restoring("b", |it| it.is_exact = true).await;
        second
            .until(async || second.status().await.restore.unwrap().detail.contains("cannot end exactly"))
            .await;
    });
}
