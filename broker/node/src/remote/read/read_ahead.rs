//! Decides how far to download ahead of a consumer, and with how many requests.
//!
//! The distance grows with each fetch, so that a consumer of a few records downloads little. Near the consumer, each block
//! has its own request, because parallel requests deliver soonest. Far ahead, a run of blocks shares one, which costs the
//! store and the broker less. A consumer gets beyond the basic distance only while another could still get that much.

const BASIC_DISTANCE_BLOCKS: usize = 8;
/// From this distance on, enough requests run in parallel even if they are for runs.
const RUN_DISTANCE_BLOCKS: usize = 16;
const DISTANCE_BLOCKS_MAX: usize = 32;
const RUN_BLOCKS: usize = 4;

/// The blocks to download before a fetch requests them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadAhead {
    /// This many, with one request each.
    Blocks(usize),
    /// A few of one object, with one request.
    Run,
}

impl ReadAhead {
    /// What to add to the `distance` blocks ahead of a consumer that has just received `sent_count`. `has_spare` says
    /// whether there is memory for a number of blocks.
    pub(super) fn decide(
        distance: usize,
        sent_count: usize,
        has_spare: impl Fn(usize) -> bool,
    ) -> Option<Self> {
        if distance + sent_count < BASIC_DISTANCE_BLOCKS || !has_spare(RUN_BLOCKS + BASIC_DISTANCE_BLOCKS) {
            let count = BASIC_DISTANCE_BLOCKS.saturating_sub(distance).min(distance + 2 * sent_count);
            return (count > 0).then_some(Self::Blocks(count));
        }

        if distance < RUN_DISTANCE_BLOCKS {
            return Some(Self::Blocks(BASIC_DISTANCE_BLOCKS.saturating_sub(distance).max(RUN_BLOCKS)));
        }
        (distance + RUN_BLOCKS <= DISTANCE_BLOCKS_MAX).then_some(Self::Run)
    }

    pub(super) fn block_count(self) -> usize {
        match self {
            Self::Blocks(count) => count,
            Self::Run => RUN_BLOCKS,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The greatest distance of a consumer that fetches block by block, with memory for `spare_count` blocks.
    fn distance_max(fetch_count: usize, spare_count: usize) -> usize {
        let mut distance = 0_usize;
        let fetch = |_| {
            distance = distance.saturating_sub(1);
            let ahead = ReadAhead::decide(distance, 1, |count| distance + count <= spare_count);
            distance += ahead.map_or(0, ReadAhead::block_count);
            distance
        };
        (0..fetch_count).map(fetch).max().unwrap()
    }

    #[test]
    fn the_distance_grows_with_the_fetches_and_leaves_memory_for_another_consumer() {
        assert_eq!([1, 2, 3, 100].map(|fetch_count| distance_max(fetch_count, 128)), [2, 4, 8, 32]);
        assert_eq!([8, 16, 32].map(|spare_count| distance_max(100, spare_count)), [8, 8, 24]);
    }
}
