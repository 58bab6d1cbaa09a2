//! The newest offset of each key, in a bounded amount of memory.
//!
//! Keys are identified by two keyed 64-bit hashes, so a client that does not know the seeds cannot construct a collision.
//! A key takes 24 bytes, as in Apache Kafka.

use std::hash::{DefaultHasher, Hasher};

use model::Offset;

const SLOT_BYTES: u64 = size_of::<Slot>() as u64;
/// One in this many slots stays free, which keeps probe sequences short.
const FREE_SLOT_DIVISOR: usize = 5;

/// Both hashes, and the offset plus one; 0 marks a free slot.
type Slot = [u64; 3];

/// An open-addressing hash table from keys to their newest offsets.
pub(crate) struct OffsetMap {
    slots: Vec<Slot>,
    count: usize,
    seeds: [u64; 2],
}

impl OffsetMap {
    /// A map for `count` keys, or for as many as fit into `bytes_max`, but at least one.
    pub fn new(count: u64, bytes_max: u64, seeds: [u64; 2]) -> Self {
        let wanted = count
            .saturating_add(count / (FREE_SLOT_DIVISOR as u64 - 1))
            .saturating_add(FREE_SLOT_DIVISOR as u64);
        let slot_count = wanted.min(bytes_max / SLOT_BYTES).max(FREE_SLOT_DIVISOR as u64) as usize;
        // Zeroed pages take no physical memory until they are written.
        Self { slots: vec![[0; 3]; slot_count], count: 0, seeds }
    }

    /// Records that the newest record of `key` is at `offset`. Returns false if the map is full.
    pub fn put(&mut self, key: &[u8], offset: Offset) -> bool {
        let (index, hashes) = self.find(key);
        let is_new = self.slots[index][2] == 0;
        if is_new && self.count >= self.slots.len() - self.slots.len() / FREE_SLOT_DIVISOR {
            return false;
        }
        self.count += usize::from(is_new);
        self.slots[index] = [hashes[0], hashes[1], offset.0 as u64 + 1];
        true
    }

    /// The newest record of `key`.
    pub fn get(&self, key: &[u8]) -> Option<Offset> {
        let (index, _) = self.find(key);
        self.slots[index][2].checked_sub(1).map(|offset| Offset(offset as i64))
    }

    /// The slot of a key, or the free slot for it.
    fn find(&self, key: &[u8]) -> (usize, [u64; 2]) {
        let hashes = self.seeds.map(|seed| {
            let mut hasher = DefaultHasher::new();
            hasher.write_u64(seed);
            hasher.write(key);
            hasher.finish()
        });
        let mut index = (hashes[0] % self.slots.len() as u64) as usize;
        while self.slots[index][2] != 0 && self.slots[index][..2] != hashes {
            index = (index + 1) % self.slots.len();
        }
        (index, hashes)
    }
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
}
