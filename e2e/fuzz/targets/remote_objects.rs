//! The objects of a bucket. An input is up to three parts between separators: a head, then a page or footer that it names,
//! then that footer's batches. The first two get their checksum here, so that their fields are reached. A
//! recovery point is followed by one of its parts.

#![no_main]

use libfuzzer_sys::fuzz_target;
use model::Offset;
use model::retention::Expiry;
use ottla_fuzz::seeds::{self, POINT_NAME, REMOTE_SEPARATOR};
use remote::{
    DeletionMark, Footer, GroupOffset, Head, ManifestName, Owner, Page, Pins, PointChoice, PointItem,
    PointTopic, RecoveryPoint, SavedRecord, containing, continued, decode_items, encode_items, keys,
};

fn next_part(input: &mut &[u8]) -> Vec<u8> {
    let end =
        input.windows(REMOTE_SEPARATOR.len()).position(|it| it == REMOTE_SEPARATOR).unwrap_or(input.len());
    let part = [&input[..end], &crc32c::crc32c(&input[..end]).to_be_bytes()].concat();
    *input = input.get(end + REMOTE_SEPARATOR.len()..).unwrap_or_default();
    part
}

fn check_part<T: PointItem + PartialEq>(point: Option<&RecoveryPoint>, bytes: &[u8]) -> Vec<T> {
    let Ok(items) = decode_items::<T>(bytes) else { return Vec::new() };
    assert!(decode_items::<T>(&encode_items(&items)).is_ok_and(|again| again == items));
    assert!(point.and_then(|point| point.decode_part::<T>(0, bytes).ok()).is_none_or(|named| named == items));
    items
}

fn check_choice(text: &str) {
    assert!(ManifestName::parse(text).is_none_or(|name| name.key("") == text));
    assert!(keys::ObjectName::parse(text).is_none_or(|name| name.to_string() == text));
    assert_eq!(PointChoice::Latest.allows(text), remote::is_point_name(text));

    assert!(text.parse::<remote::BackupClock>().map_or(true, |clock| clock.to_string().parse() == Ok(clock)));

    match text.parse() {
        Ok(choice @ PointChoice::Named(_)) => assert!(choice.allows(text) && !text.contains(['/', '.'])),
        Ok(choice @ PointChoice::Before(_)) => {
            assert_eq!(choice.allows(POINT_NAME), text > "2027-01-31T12:00:00Z")
        }
        Ok(PointChoice::At(time)) => assert_eq!(time.utc_text()[..19], text[..19]),
        Ok(PointChoice::Pinned(pin)) => assert!(remote::is_pin_name(&pin)),
        Ok(PointChoice::Latest) | Err(_) => {}
    }
}

/// Lines `KEY=VALUE`, as the state of a topic's restore in a point's metadata.
fn check_topic_restore(text: &str) {
    let id = model::Uuid::ZERO;
    let lines = text.lines().filter_map(|line| line.split_once('=')).filter(|(_, value)| !value.is_empty());
    let entries = lines.take(1000).map(|(key, value)| (key.replace("ID", &id.to_string()), value.to_owned()));

    if let Some(restore) = image::TopicRestore::from_entries(id, &entries.collect()) {
        assert_eq!(image::TopicRestore::from_entries(id, &restore.to_entries()), Some(restore));
    }
}

fn check(mut input: &[u8]) {
    check_choice(&String::from_utf8_lossy(input));
    check_topic_restore(&String::from_utf8_lossy(input));
    let first = next_part(&mut input);
    let second = next_part(&mut input);
    assert!(Owner::decode(&first).ok().is_none_or(|owner| owner.encode() == first));
    assert!(DeletionMark::decode(&first).ok().is_none_or(|mark| mark.encode() == first));
    assert!(Pins::decode(&first).ok().is_none_or(|pins| pins.encode() == first));

    let point = RecoveryPoint::decode(POINT_NAME, &first).ok();
    assert!(point.as_ref().is_none_or(|point| point.encode() == first));
    check_part::<SavedRecord>(point.as_ref(), &second);
    check_part::<GroupOffset>(point.as_ref(), &second);

    assert!(remote::PointIndex::decode(&first).map_or(true, |index| index.encode() == first));
    assert!(remote::PointCut::decode(POINT_NAME, &first).map_or(true, |cut| cut.encode(POINT_NAME) == first));

    let topics = check_part::<PointTopic>(point.as_ref(), &second);
    let Ok(head) = Head::decode(&first) else { return };
    for end in topics.iter().flat_map(|topic| &topic.partitions) {
        assert!(end.within(1, Some(&head)).ok() <= Some(end.end));
    }

    if let Ok(live) = Head::decode(&second)
        && live.pages.is_empty()
    {
        let later = &live.objects[live.objects.partition_point(|object| object.end < head.end())..];
        let restored = continued(&head, &live, later, head.writer.generation);
        assert!(restored.encode().is_ok() && restored.end() >= head.end());
    }

    assert_eq!(head.encode().expect("what was read can be written"), first);
    assert!(head.divergence(&head.epochs, Offset(0)..head.end()) < Some(head.end()));
    let everything = Expiry { expired_before: None, excess_bytes: head.size_bytes() };
    assert_eq!(everything.log_start(&head.objects), head.objects.last().map(|last| last.end));

    for entry in head.entries().take(8) {
        if entry.writer.epoch.0 >= 0 {
            assert_eq!(keys::parse_name(&entry.data_key("")), Some((entry.start, entry.writer)));
        }

        let _ = entry.verify(input);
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
