//! The newest offset of each key, in a bounded amount of memory.
//!
//! Keys are identified by two keyed 64-bit hashes, so a client that does not know the seeds cannot construct a collision.
//! A key takes 24 bytes, as in Apache Kafka.

use std::hash::{DefaultHasher, Hasher};

use model::Offset;

const SLOT_BYTES: u64 = size_of::<Slot>() as u64;
/// One in this many slots stays free, which keeps probe sequences short.
const FREE_SLOT_DIVISOR: usize = 5;
/// The least size to which the shards of a large map may grow. They then fill so evenly that the map is full before any of
/// them is.
const SHARD_SLOT_COUNT: usize = 4096;

/// Both hashes, and the offset plus one; 0 marks a free slot.
type Slot = [u64; 3];
const FREE: Slot = [0; 3];

/// A hash table from keys to their newest offsets. It grows with the keys, which are usually far fewer than the records.
/// Its shards grow one at a time, so that growing needs little extra memory and no long pause.
pub(crate) struct OffsetMap {
    shards: Vec<Shard>,
    /// The size to which a shard may grow.
    shard_slot_count_max: usize,
    /// How many more keys fit.
    free_count: usize,
    seeds: [u64; 2],
}

/// An open-addressing table that always has a free slot.
struct Shard {
    slots: Vec<Slot>,
    count: usize,
}

impl OffsetMap {
    /// A map for `count` keys, or for as many as fit into `bytes_max`, but at least one.
    pub fn new(count: u64, bytes_max: u64, seeds: [u64; 2]) -> Self {
        let wanted = count
            .saturating_add(count / (FREE_SLOT_DIVISOR as u64 - 1))
            .saturating_add(FREE_SLOT_DIVISOR as u64);
        let slot_count = wanted.min(bytes_max / SLOT_BYTES).max(FREE_SLOT_DIVISOR as u64) as usize;
        let shard_count = (slot_count / SHARD_SLOT_COUNT).max(1);
        let shard_slot_count_max = slot_count / shard_count;
        let shard =
            |_| Shard { slots: vec![FREE; (shard_slot_count_max >> 6).max(FREE_SLOT_DIVISOR)], count: 0 };
        let shards = (0..shard_count).map(shard).collect();
        Self { shards, shard_slot_count_max, free_count: key_count_max(slot_count), seeds }
    }

    /// Records that the newest record of `key` is at `offset`. Returns false if the map is full.
    pub fn put(&mut self, key: &[u8], offset: Offset) -> bool {
        let (shard, hashes) = self.hash(key);
        let shard = &mut self.shards[shard];
        let mut index = shard.find(hashes);
        if shard.slots[index][2] == 0 {
            if shard.count >= key_count_max(shard.slots.len())
                && shard.slots.len() < self.shard_slot_count_max
            {
                shard.resize((2 * shard.slots.len()).min(self.shard_slot_count_max));
                index = shard.find(hashes);
            }
            if self.free_count == 0 || shard.count + 1 == shard.slots.len() {
                return false;
            }
            self.free_count -= 1;
            shard.count += 1;
        }
        shard.slots[index] = [hashes[0], hashes[1], offset.0 as u64 + 1];
        true
    }

    /// The newest record of `key`.
    pub fn get(&self, key: &[u8]) -> Option<Offset> {
        let (shard, hashes) = self.hash(key);
        let shard = &self.shards[shard];
        shard.slots[shard.find(hashes)][2].checked_sub(1).map(|offset| Offset(offset as i64))
    }

    /// The shard and the hashes of a key.
    fn hash(&self, key: &[u8]) -> (usize, [u64; 2]) {
        let hashes = self.seeds.map(|seed| {
            let mut hasher = DefaultHasher::new();
            hasher.write_u64(seed);
            hasher.write(key);
            hasher.finish()
        });
        (scale(hashes[1], self.shards.len()), hashes)
    }
}

impl Shard {
    /// The slot of a key, or the free slot for it.
    fn find(&self, hashes: [u64; 2]) -> usize {
        let mut index = scale(hashes[0], self.slots.len());
        while self.slots[index][2] != 0 && self.slots[index][..2] != hashes {
            index = if index + 1 == self.slots.len() { 0 } else { index + 1 };
        }
        index
    }

    fn resize(&mut self, slot_count: usize) {
        let old = std::mem::replace(&mut self.slots, vec![FREE; slot_count]);
        for slot in old.into_iter().filter(|slot| slot[2] != 0) {
            let index = self.find([slot[0], slot[1]]);
            self.slots[index] = slot;
        }
    }
}

fn key_count_max(slot_count: usize) -> usize {
    slot_count - slot_count / FREE_SLOT_DIVISOR
}

/// Maps a hash to a number below `count`, without a division.
fn scale(hash: u64, count: usize) -> usize {
    ((u128::from(hash) * count as u128) >> 64) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_offset_of_each_key_is_found_until_the_map_is_full() {
        let mut map = OffsetMap::new(1_000, u64::MAX, [1, 2]);
        for offset in 0..2_000_i64 {
            assert!(map.put(&(offset % 1_000).to_be_bytes(), Offset(offset)));
        }
        for key in 0..1_000_i64 {
            assert_eq!(map.get(&key.to_be_bytes()), Some(Offset(1_000 + key)));
        }
        assert_eq!(map.get(b"other"), None);

        let mut small = OffsetMap::new(1_000, 100 * SLOT_BYTES, [1, 2]);
        let taken = (0..1_000_i64).take_while(|key| small.put(&key.to_be_bytes(), Offset(*key))).count();
        assert_eq!(taken, 80);
        assert!(small.put(&0_i64.to_be_bytes(), Offset(5_000)), "an existing key needs no new slot");
        assert_eq!(small.get(&0_i64.to_be_bytes()), Some(Offset(5_000)));
        assert!(OffsetMap::new(1_000, 0, [1, 2]).put(b"key", Offset(0)), "one key always fits");
    }

    #[test]
    fn memory_follows_the_keys_and_stays_within_the_limit() {
        let size_bytes =
            |map: &OffsetMap| map.shards.iter().map(|it| it.slots.len() as u64).sum::<u64>() * SLOT_BYTES;
        let mut map = OffsetMap::new(u64::MAX, 200_000 * SLOT_BYTES, [1, 2]);
        for offset in 0..100_000_i64 {
            assert!(map.put(&(offset % 10_000).to_be_bytes(), Offset(offset)));
        }
        assert!(size_bytes(&map) <= 3 * 10_000 * SLOT_BYTES, "{}", size_bytes(&map));
        let taken = (10_000_i64..).take_while(|key| map.put(&key.to_be_bytes(), Offset(*key))).count();
        assert_eq!(10_000 + taken, 160_000);
        assert!(size_bytes(&map) <= 200_000 * SLOT_BYTES);
        for key in 0..160_000_i64 {
            let newest = if key < 10_000 { 90_000 + key } else { key };
            assert_eq!(map.get(&key.to_be_bytes()), Some(Offset(newest)));
        }
    }
}
