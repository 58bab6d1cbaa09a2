//! The objects of a bucket. An input is up to three parts between separators: a head, then a page or footer that it names,
//! then that footer's batches. The first two get their checksum here, so that their fields are reached.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::Offset;
use ottla_fuzz::seeds::{self, REMOTE_SEPARATOR};
use remote::{DeletionMark, Footer, Head, Owner, Page, Retention, containing, keys};

fn next_part(input: &mut &[u8]) -> Vec<u8> {
    let end =
        input.windows(REMOTE_SEPARATOR.len()).position(|it| it == REMOTE_SEPARATOR).unwrap_or(input.len());
    let part = [&input[..end], &crc32c::crc32c(&input[..end]).to_be_bytes()].concat();
    *input = input.get(end + REMOTE_SEPARATOR.len()..).unwrap_or_default();
    part
}

fn check(mut input: &[u8]) {
    let (first, second) = (next_part(&mut input), next_part(&mut input));
    assert!(Owner::decode(&first).ok().is_none_or(|owner| owner.encode() == first));
    assert!(DeletionMark::decode(&first).ok().is_none_or(|mark| mark.encode() == first));
    let Ok(head) = Head::decode(&first) else { return };
    assert_eq!(head.encode().expect("what was read can be written"), first);
    assert!(head.divergence(&head.epochs, Offset(0)..head.end()) < Some(head.end()));
    let everything = Retention { expired_before: None, excess_bytes: head.size_bytes() };
    assert_eq!(everything.log_start(&head.objects), head.objects.last().map(|last| last.end));
    for entry in head.entries().take(8) {
        if entry.writer.epoch.0 >= 0 {
            assert_eq!(keys::parse_name(&entry.data_key("")), Some((entry.start, entry.writer)));
        }
        let ends = [entry.start, entry.end.plus(-1)];
        if let Ok(page) = Page::decode(&second, entry) {
            assert_eq!(page.encode(), second);
            assert!(ends.iter().all(|offset| containing(&page.0, *offset).is_some()));
        }
        if let Ok(footer) = Footer::decode(&second, entry) {
            assert!(ends.iter().all(|offset| footer.blocks_from(*offset)[0].offsets.contains(offset)));
            assert_eq!(footer.blocks.iter().map(|block| block.size_bytes()).sum::<u64>(), entry.data_bytes);
            let _ = footer.blocks[0].verify(input);
        }
    }
}

fuzz_target!(init: seeds::remote_objects(), |input: &[u8]| check(input));
