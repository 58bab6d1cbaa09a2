//! The memory that reads of the operator's secrets take.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::{join, join_all};
use sim::BucketRequest;

use super::backup::with_backup;
use super::*;

const READER_COUNT: usize = 300;
const SECRET_BYTES_MAX: usize = 2 << 20;

#[test]
fn a_read_reserves_the_memory_of_its_response_before_it_asks_the_bucket() {
    with_backup(async |cluster| {
        cluster.point().await;
        let secret = Some(Bytes::from("ciphertext"));
        cluster.client.write_backup_secret("cas", secret.clone()).await.unwrap();

        let read_count = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&read_count);
        cluster.bucket.watch_requests(move |request, key| {
            if request == BucketRequest::Get && key.ends_with("secrets/cas") {
                counter.fetch_add(1, Ordering::Relaxed);
            }
        });
        cluster.bucket.set_mode(BucketMode::Hangs);

        let reads = join_all((0..READER_COUNT).map(async |_| {
            let config = ClientConfig { bootstrap: vec!["a-1:9092".to_owned()], ..Default::default() };
            Client::new(cluster.env.clone(), config).unwrap().read_backup_secret("cas").await
        }));
        let count_and_recover = async {
            // This is less than the timeout of a request to the bucket, so none is repeated.
            cluster.world.sleep(SECOND / 2).await;
            cluster.bucket.set_mode(BucketMode::Healthy);
            read_count.load(Ordering::Relaxed)
        };
        let (results, concurrent_count) = join(reads, count_and_recover).await;

        let pools_bytes = 2 * crate::config().memory.response_building_bytes;
        assert!((1..=pools_bytes / SECRET_BYTES_MAX).contains(&concurrent_count), "{concurrent_count} reads");
        assert!(results.iter().all(|result| result.as_ref() == Ok(&secret)), "{results:?}");
    });
}
