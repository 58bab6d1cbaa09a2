//! A log's producer snapshot, leader epoch checkpoint or segment list: a byte that selects which, and the file.

#![no_main]

use libfuzzer_sys::fuzz_target;
use ottla_fuzz::seeds;
use storage::{LeaderEpochs, ProducerState, SegmentList};

/// The start of the bytes that a snapshot's checksum covers. The checksum is right before them.
const CHECKED_FROM: usize = 6;

fuzz_target!(init: seeds::storage_files(), |input: &[u8]| {
    let Some((which, file)) = input.split_first() else { return };
    match which % 3 {
        0 => read_snapshot(file),
        1 => read_epochs(file),
        _ => read_segment_list(file),
    }
});

fn read_snapshot(file: &[u8]) {
    // Recompute the checksum, so that the input reaches the parser.
    let mut file = file.to_vec();
    if let Some((head, checked)) = file.split_at_mut_checked(CHECKED_FROM) {
        head[CHECKED_FROM - 4..].copy_from_slice(&crc32c::crc32c(checked).to_be_bytes());
    }
    if let Ok(state) = ProducerState::from_snapshot(&file) {
        assert_eq!(ProducerState::from_snapshot(&state.to_snapshot()), Ok(state));
    }
}

fn read_epochs(file: &[u8]) {
    if let Some(epochs) = LeaderEpochs::from_file(file) {
        assert_eq!(LeaderEpochs::from_file(&epochs.to_file()), Some(epochs));
    }
}

/// Its checksum is verified last, so every input reaches the parser.
fn read_segment_list(file: &[u8]) {
    if let Some(list) = SegmentList::decode(file) {
        assert_eq!(SegmentList::decode(list.encode().as_bytes()), Some(list));
    }
}
