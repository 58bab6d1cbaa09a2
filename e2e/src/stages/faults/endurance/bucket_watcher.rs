//! Lists a cluster's objects several times a minute.
//!
//! The brokers delete expired objects about once a minute, so the bucket's size is a sawtooth. One listing a minute would
//! slowly drift along a tooth, and report that as growth or hide growth.

use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use anyhow::{Result, anyhow};
use jiff::Timestamp;

use super::bucket;
use crate::harness::servers::s3::Client;

const LISTING_INTERVAL: Duration = Duration::from_secs(12);

/// Its thread ends after it is dropped.
pub struct BucketWatcher {
    sizes: Receiver<Result<Size>>,
    _stop: Sender<()>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    pub object_count: u64,
    pub bytes: u64,
    /// What unfinished recovery points keep, in addition.
    pub left_out_bytes: u64,
}

impl BucketWatcher {
    pub fn start(client: Client, cluster: &'static str) -> Self {
        let (sender, sizes) = mpsc::channel();
        let (stop, stopped) = mpsc::channel();

        thread::spawn(move || {
            while stopped.recv_timeout(LISTING_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if sender.send(measure(&client, cluster)).is_err() {
                    break;
                }
            }
        });
        Self { sizes, _stop: stop }
    }

    /// Of the listings since the last call.
    pub fn mean_size(&self) -> Result<Size> {
        mean(self.sizes.try_iter())
    }
}

fn measure(client: &Client, cluster: &str) -> Result<Size> {
    let all = client.list(cluster)?;
    let counted = bucket::without_those_of_unfinished_points(&all, Timestamp::now());

    let all_bytes: u64 = all.iter().map(|object| object.size).sum();
    let bytes = counted.iter().map(|object| object.size).sum();
    Ok(Size { object_count: counted.len() as u64, bytes, left_out_bytes: all_bytes - bytes })
}

/// A listing fails while a fault stops the store, but at least one must succeed.
fn mean(listings: impl IntoIterator<Item = Result<Size>>) -> Result<Size> {
    let mut sizes = Vec::new();
    let mut last_failure = anyhow!("no listing has ended");
    for listing in listings {
        match listing {
            Ok(size) => sizes.push(size),
            Err(failure) => last_failure = failure,
        }
    }
    if sizes.is_empty() {
        return Err(last_failure);
    }

    let mean_of = |field: fn(&Size) -> u64| sizes.iter().map(field).sum::<u64>() / sizes.len() as u64;
    Ok(Size {
        object_count: mean_of(|size| size.object_count),
        bytes: mean_of(|size| size.bytes),
        left_out_bytes: mean_of(|size| size.left_out_bytes),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn size(object_count: u64) -> Size {
        Size { object_count, bytes: 1000 * object_count, left_out_bytes: 0 }
    }

    #[test]
    fn a_failed_listing_does_not_count_as_an_empty_bucket() {
        let refused = || Err(anyhow!("connection refused"));

        assert_eq!(mean([Ok(size(10)), refused(), Ok(size(20))]).unwrap(), size(15));
        assert_eq!(mean([refused()]).unwrap_err().to_string(), "connection refused");
        assert!(mean([]).is_err());
    }
}
