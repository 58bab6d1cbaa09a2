//! Converts the partitions of one fetch response on several threads.
//!
//! The copier waits for the whole response, so it holds no more records than one thread would. The result does not depend
//! on the number of threads or on which finishes first.

use client::FetchedPartition;
use env::Env;
use futures::stream::{self, StreamExt};

use super::convert::{Conversion, Converted, Slice};

/// The minimum size of a job. Less is not worth waking a thread for.
const JOB_BYTES_MIN: usize = 128 << 10;

/// The slices that one thread converts, each with the index of its partition in the response.
#[derive(Default)]
struct Job {
    slices: Vec<(usize, Slice)>,
    size_bytes: usize,
}

impl Job {
    fn run(self) -> Vec<(usize, Converted)> {
        self.slices.into_iter().map(|(index, slice)| (index, slice.convert())).collect()
    }
}

/// The conversion of each partition, in the same order.
pub(super) async fn convert<E: Env>(
    env: &E,
    thread_count_max: usize,
    partitions: &[(FetchedPartition, Conversion)],
) -> Vec<Converted> {
    let mut results = Vec::new();
    let mut jobs = Vec::new();
    let mut open = Job::default();
    for (index, (fetched, conversion)) in partitions.iter().enumerate() {
        let (empty, slices) = conversion.prepare(fetched);
        results.push(empty);

        for slice in slices {
            if open.size_bytes >= JOB_BYTES_MIN {
                jobs.push(std::mem::take(&mut open));
            }
            open.size_bytes += slice.size_bytes();
            open.slices.push((index, slice));
        }
    }
    jobs.push(open);

    let finished: Vec<_> = if jobs.len() == 1 || thread_count_max == 1 {
        jobs.into_iter().map(Job::run).collect()
    } else {
        stream::iter(jobs).map(|job| env.compute(|| job.run())).buffered(thread_count_max).collect().await
    };

    for (index, converted) in finished.into_iter().flatten() {
        results[index].append(converted);
    }
    results
}
