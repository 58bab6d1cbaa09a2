//! Stores whose listings lack objects, or still have emptied folders, and the erasures on them.

use client::{Erasure, Recovery, RemoteSelection, TopicRestore};

use super::backup::with_backup;
use super::mishaps::UNTIL_SWEPT;
use super::topic_restore::newest;
use super::*;

impl Cluster {
    pub(super) async fn delete_all_records(&self) {
        let deleted = self.client.delete_records(&[(partition(), None)].into()).await;
        deleted.into_iter().for_each(|(_, it)| _ = it.unwrap());
    }

    /// As `ottla backups delete --before now` does.
    pub(super) async fn delete_earlier_points(&self) {
        self.world.sleep(SECOND).await;
        let cutoff = TimestampMs(self.env.wall_clock().0 / 1000 * 1000).utc_text().replace(".000Z", "Z");
        self.requested_point().await;
        self.client.delete_recovery_points(&cutoff).await.unwrap();
    }

    async fn erasure(&self) -> Erasure {
        let responses = self.client.describe_remote_storage_of_all(RemoteSelection::None).await.unwrap();
        Recovery::from_responses(responses.iter().flat_map(|(_, it)| it)).unwrap().backup.erasure.unwrap()
    }

    /// Returns what the erasure has left.
    pub(super) async fn await_erasure(&self) -> Vec<String> {
        self.until(async || !self.erasure().await.is_running).await;
        self.erasure().await.remainders
    }

    async fn await_erasure_cause(&self, cause: &str) {
        self.until(async || {
            let erasure = self.erasure().await;
            assert!(erasure.is_running, "{erasure:?}");
            erasure.remainders.iter().any(|it| it.contains(cause))
        })
        .await;
    }

    fn point_objects(&self) -> Vec<String> {
        self.bucket.with_objects(|objects| {
            objects.keys().filter(|key| key.starts_with("points/")).cloned().collect()
        })
    }
}

#[test]
fn a_point_that_the_listing_lacks_keeps_its_records_and_restores() {
    with_backup(async |first| {
        first.set_default("ottla.remote.backup.keep.daily", "1").await;
        first.write(0..30).await;
        let pinned = first.pinned_point("good").await;
        first.delete_all_records().await;
        first.write(30..40).await;
        let recent = first.point().await;
        first.delete_all_records().await;

        // Within the deletion delay, and long enough for a sweep.
        let omitted = [pinned.clone(), recent.clone()];
        first
            .bucket
            .omit_from_listings(move |folder, name| folder == "points/" && name <= omitted[1].as_str());
        first.world.sleep(20 * SECOND).await;
        assert_eq!(first.restored_exactly("b", &recent).await.read().await, Vec::from_iter(30..40));

        // The others expire all the same.
        first.bucket.omit_from_listings(|folder, _| folder == "points/");
        first.world.sleep(UNTIL_SWEPT).await;
        assert!(!first.points().contains(&recent));
        assert_eq!(first.restored_exactly("c", "pin:good").await.read().await, Vec::from_iter(0..30));

        first.write(40..50).await;
        first.point().await;
        assert_eq!(first.restored_exactly("d", "latest").await.read().await, Vec::from_iter(40..50));
    });
}

#[test]
fn a_lost_or_corrupt_index_is_written_again() {
    with_backup(async |cluster| {
        let pinned = cluster.pinned_point("good").await;
        let indexed = || {
            let bytes = cluster.bucket.with_objects(|objects| objects.get("point-index").cloned());
            bytes.and_then(|bytes| remote::PointIndex::decode(&bytes).ok()).unwrap_or_default().0
        };

        cluster.corrupt("point-index");
        cluster.until(async || indexed().contains(&pinned)).await;
        cluster.bucket.with_objects(|objects| objects.remove("point-index"));
        cluster.until(async || cluster.points().iter().all(|name| indexed().contains(name))).await;

        cluster.world.sleep(UNTIL_SWEPT).await;
        assert!(indexed().len() <= cluster.points().len() + 3, "the index keeps deleted points");
    });
}

#[test]
fn an_object_that_the_listing_lacks_is_restored() {
    with_backup(async |cluster| {
        cluster.write(0..60).await;
        let point = cluster.pinned_point("good").await;
        cluster.bucket.omit_from_listings(|folder, _| folder.starts_with("topics/"));

        cluster.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(cluster.status().await.backup.unwrap().reason, "");
        assert_eq!(cluster.restored("b", |_| {}).await.read().await, Vec::from_iter(0..60));

        cluster.delete_topic().await;
        cluster.restore_topic(&TopicRestore { point: Some(point), ..newest() }).await;
        assert_eq!(cluster.read().await, Vec::from_iter(0..60));
    });
}

#[test]
fn expired_records_leave_a_store_that_never_lists_them() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.bucket.omit_from_listings(|folder, _| folder.matches('/').count() == 3);
        cluster.write(0..60).await;
        cluster.requested_point().await;
        cluster.delete_all_records().await;
        cluster.set_default("ottla.remote.upload.interval.ms", "2000").await;

        cluster.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(cluster.objects(".data").len() + cluster.objects(".manifest").len(), 0);
    });
}

#[test]
fn an_erasure_deletes_what_the_listing_lacks_and_says_that_it_cannot_be_sure() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.write(0..60).await;
        cluster.requested_point().await;
        cluster.delete_all_records().await;

        cluster.bucket.omit_from_listings(|_, name| name.ends_with(".data") || name.ends_with(".manifest"));
        cluster.delete_earlier_points().await;
        cluster.until(async || cluster.objects(".data").is_empty()).await;
        assert!(cluster.await_erasure().await.is_empty());

        // Now the listing also lacks what is known to exist, so nothing shows that the folder is clean.
        cluster.bucket.omit_from_listings(|_, name| name == "head");
        cluster.delete_earlier_points().await;
        cluster.await_erasure_cause("numbers-0: the store's listing of its folder is incomplete").await;

        cluster.bucket.list_everything();
        assert!(cluster.await_erasure().await.is_empty());
    });
}

#[test]
fn a_deleted_topic_is_erased_although_no_listing_has_it() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.write(0..60).await;
        cluster.requested_point().await;
        cluster.bucket.omit_from_listings(|folder, _| folder.starts_with("topics/"));
        cluster.delete_topic().await;

        cluster.delete_earlier_points().await;
        assert!(cluster.await_erasure().await.is_empty());
        assert_eq!(cluster.objects(""), cluster.objects("/deleted"));

        cluster.until(async || cluster.objects("").is_empty()).await;
    });
}

#[test]
fn an_unlisted_object_of_a_deleted_topic_goes_once_the_store_lists_it() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.write(0..60).await;
        cluster.requested_point().await;

        // As after an upload that has replaced a small object.
        let (key, bytes) = cluster.objects(".data").remove(0);
        let orphan = format!("{}-0000000000000001.data", key.rsplit_once('-').unwrap().0);
        cluster.bucket.with_objects(|objects| objects.insert(orphan.clone(), bytes));
        cluster.bucket.omit_from_listings(|_, name| name.ends_with(".data"));

        cluster.delete_topic().await;
        cluster.delete_earlier_points().await;
        cluster.await_erasure().await;
        assert_eq!(Vec::from_iter(cluster.objects(".data").into_iter().map(|(key, _)| key)), [orphan]);

        cluster.bucket.list_everything();
        cluster.until(async || cluster.objects("").is_empty()).await;
    });
}

#[test]
fn emptied_folders_keep_nothing() {
    with_backup(async |cluster| {
        cluster.bucket.keep_emptied_folders();
        cluster.write(0..60).await;
        cluster.point().await;
        cluster.delete_all_records().await;
        cluster.delete_earlier_points().await;
        assert!(cluster.await_erasure().await.is_empty());
        assert_eq!(cluster.objects(".data"), []);

        cluster.write(60..90).await;
        cluster.point().await;
        cluster.delete_topic().await;
        cluster.world.sleep(UNTIL_SWEPT).await;
        assert_eq!(cluster.objects(""), []);

        // Nor do they count as a backup, or as another cluster's topics.
        cluster.back_up("false").await;
        cluster.until(async || cluster.point_objects().is_empty()).await;
        cluster.destroy().await;
        cluster.bucket.with_objects(|objects| objects.remove("owner"));
        let second = cluster.restoring("b", |config| config.is_conditional = true).await;
        second.until(async || second.status().await.has_started_empty).await;
        second.until(async || second.status().await.generation == 1).await;
        assert_eq!(second.status().await.reason, "");
    });
}

#[test]
fn an_erasure_names_what_it_waits_for_and_what_remains() {
    with_backup(async |cluster| {
        cluster.create_on("other", 2).await;
        cluster.write(0..5).await;
        cluster.point().await;
        cluster.client.delete_records(&[(partition(), Some(Offset(1)))].into()).await;
        let unknown = model::Uuid([7; 16]);
        let head = cluster.objects("/head").remove(0).1;
        cluster.bucket.with_objects(|objects| objects.insert(format!("topics/{unknown}/0/head"), head));

        cluster.host(2).kill();
        cluster.world.sleep(20 * SECOND).await;
        cluster.delete_earlier_points().await;
        cluster.await_erasure_cause("other-0: it has no leader").await;

        // A successor continues.
        cluster.boot(2);
        cluster.restart().await;
        let remainders = cluster.await_erasure().await.join("\n");
        assert!(remainders.contains("numbers-0: deleted records stay until the others"), "{remainders}");
        assert!(remainders.contains(&format!("{unknown}: this cluster neither has it")), "{remainders}");

        let is_complete = |key: &String| cluster.points().iter().any(|name| key.contains(name));
        cluster.write_points_only_on_request().await;
        cluster.until(async || cluster.point_objects().iter().all(is_complete)).await;
    });
}

#[test]
fn an_erasure_names_the_deleted_records_that_a_remaining_point_has() {
    with_backup(async |cluster| {
        cluster.write_points_only_on_request().await;
        cluster.write(0..10).await;
        let first = cluster.requested_point().await;
        cluster.requested_point().await;
        cluster.delete_all_records().await;
        cluster.requested_point().await;

        cluster.client.delete_recovery_points(&first).await.unwrap();
        let remainders = cluster.await_erasure().await.join("\n");
        assert!(remainders.contains("numbers-0: remaining recovery points have records"), "{remainders}");
    });
}
