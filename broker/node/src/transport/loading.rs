//! Reads this broker's batches of another broker's pack, and holds them for its fetchers.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::NodeId;
use records::Batch;
use wire::LoadPackRequest;
use wire::load_pack_request::PackedBatch;

use super::shipping::key_of;
use super::{BATCH_OVERHEAD_BYTES, DEADLINE, Transport};

/// How long a batch is held. No reference comes for one that its leader has refused, or found to be a duplicate.
const HOLD_TIME: Duration = Duration::from_secs(5);

impl<E: Env> Transport<E> {
    /// Reads the batches with one request. A corrupt one is left out, because a producer may have sent it so; if its
    /// reference arrives, the leader is asked for the bytes.
    pub(crate) async fn load(&self, request: &LoadPackRequest) -> Result<(), String> {
        let sizes = range_sizes(&request.batches).ok_or("the batches of the request are not in order")?;
        let start = request.batches[0].position as u64;
        let range_bytes: usize = sizes.iter().sum();
        let Some(mut memory) = self.reserve(range_bytes + request.batches.len() * BATCH_OVERHEAD_BYTES)
        else {
            return Err(
                "its pool for the bucket transport is full; raise ottla.transport.memory.bytes".to_owned()
            );
        };

        let key = key_of(request);
        let counters = &self.node.metrics.transport.reads;
        let parts = self.request(counters, DEADLINE, self.config.bucket.get_parts(&key, start, &sizes)).await;
        let parts = parts.map_err(|error| format!("it cannot read from {}: {error}", self.config.bucket))?;
        counters.bytes.add(parts.iter().map(|part| part.len() as u64).sum());

        let leader = NodeId(request.leader_id);
        let mut batches = request.batches.iter().peekable();
        let mut next_position = start;
        for (part, size_bytes) in parts.into_iter().zip(sizes) {
            let own = batches.next_if(|batch| batch.position as u64 == next_position);
            next_position += size_bytes as u64;

            // The simulator sometimes loses a batch.
            let Some(own) = own.filter(|_| is_intact(&part) && !self.node.env.buggify(30)) else { continue };
            let share =
                memory.split(size_bytes + BATCH_OVERHEAD_BYTES).expect("it was reserved for each batch");
            self.replicas.held.insert((leader, request.pack_id, own.position), part, share);
        }

        let held = Arc::clone(&self.replicas.held);
        let expiry = self.node.env.clone();
        let pack_id = request.pack_id;
        self.node.spawn("forget-pack", async move {
            expiry.sleep(HOLD_TIME).await;
            held.forget(leader, pack_id);
        });
        Ok(())
    }
}

/// The sizes of the batches, and of the gaps between them; `None` unless there are some, and each lies after the previous.
fn range_sizes(batches: &[PackedBatch]) -> Option<Vec<usize>> {
    let mut end = usize::try_from(batches.first()?.position).ok()?;
    let mut sizes = Vec::with_capacity(batches.len());
    for batch in batches {
        let gap_bytes = usize::try_from(batch.position).ok()?.checked_sub(end)?;
        let size_bytes = usize::try_from(batch.size_bytes).ok().filter(|bytes| *bytes > 0)?;
        if gap_bytes > 0 {
            sizes.push(gap_bytes);
        }
        sizes.push(size_bytes);
        end += gap_bytes + size_bytes;
    }
    Some(sizes)
}

fn is_intact(bytes: &[u8]) -> bool {
    Batch::parse(bytes).is_ok_and(|batch| batch.bytes.len() == bytes.len() && batch.verify_crc().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_ascending_batches_make_a_range() {
        let sizes = |batches: &[(i32, i32)]| {
            range_sizes(&Vec::from_iter(
                batches.iter().map(|&(position, size_bytes)| PackedBatch { position, size_bytes }),
            ))
        };
        assert_eq!(sizes(&[(10, 5), (15, 1), (20, 2)]), Some(vec![5, 1, 4, 2]));

        for batches in [&[][..], &[(-1, 5)], &[(0, 0)], &[(0, -5)], &[(0, 5), (4, 1)]] {
            assert_eq!(sizes(batches), None, "{batches:?}");
        }
    }
}
