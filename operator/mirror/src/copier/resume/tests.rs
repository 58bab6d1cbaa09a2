use Difference::*;

use super::*;

fn logs(source: Range<i64>, target: Range<i64>) -> Logs {
    Logs {
        first: source.start,
        source,
        target,
        last_record: Comparison::Unknown,
        on_gap: OnGap::Stop,
        retains_as_long: true,
    }
}

fn outcome(decision: Decision) -> Result<(i64, Vec<Difference>), Difference> {
    decision.map(|(progress, warnings)| (progress.next, warnings))
}

#[test]
fn where_a_copy_with_the_same_offsets_resumes() {
    let stored = |next, epochs: &[_]| Some(Progress { next, epochs: epochs.to_vec(), ..Progress::default() });
    let copied = || stored(0, &[(0, 0)]);
    let first = |end| copied().map(|progress| Progress { first_end: Some(end), ..progress });
    let cases = [
        ("new", None, logs(5..20, 0..0), Ok((5, vec![]))),
        ("new, from the end", None, Logs { first: 20, ..logs(5..20, 0..0) }, Ok((20, vec![]))),
        ("its start is stored", stored(12, &[]), Logs { first: 20, ..logs(5..20, 0..0) }, Ok((12, vec![]))),
        ("running", copied(), logs(0..20, 0..15), Ok((15, vec![]))),
        ("lost tail", stored(18, &[(0, 0), (1, 18)]), logs(0..20, 0..10), Ok((10, vec![]))),
        ("lost tail that the source has deleted", copied(), logs(15..20, 0..10), Err(RecordsLost(10, 15))),
        (
            "gap",
            copied(),
            Logs { on_gap: OnGap::Skip, ..logs(15..20, 0..10) },
            Ok((15, vec![RecordsSkipped(10, 15)])),
        ),
        ("first copy", first(20), logs(15..30, 0..10), Ok((15, vec![RecordsSkipped(10, 15)]))),
        ("was complete", first(10), logs(15..30, 0..10), Err(RecordsLost(10, 15))),
        ("new link back", None, logs(15..30, 0..10), Ok((15, vec![RecordsSkipped(10, 15)]))),
        ("restored", copied(), logs(0..10, 0..20), Err(SourceTruncated(10, 20))),
        (
            "restored and grown",
            copied(),
            Logs { last_record: Comparison::Differs(19), on_gap: OnGap::Skip, ..logs(0..25, 0..20) },
            Err(RecordDiffers(19, 20)),
        ),
    ];
    for (name, stored, logs, expected) in cases {
        assert_eq!(outcome(keeping_offsets(stored, &logs)), expected, "{name}");
    }
}

#[test]
fn only_an_adopted_topic_with_older_records_has_a_history() {
    let history = |stored, logs| keeping_offsets(stored, &logs).unwrap().0.history_end;
    assert_eq!(history(None, logs(100..110, 0..110)), 100);
    assert_eq!(history(None, logs(100..110, 100..110)), 0);
    assert_eq!(history(None, logs(100..110, 0..0)), 0);
    assert_eq!(history(Some(Progress::default()), logs(100..110, 0..110)), 0);
}

/// The source's 100 to 119 are the copy's 0 to 19.
fn copied() -> Option<Progress> {
    let mut progress = Progress { next: 120, ..Progress::default() };
    progress.map.add(0, 0, 0);
    progress.map.add(100, 0, 20);
    Some(progress)
}

#[test]
fn where_a_renumbered_copy_resumes() {
    let peer = |next| Some(PeerProgress { next, syncs: vec![(100, 0)] });
    let cases = [
        ("new", None, None, false, logs(100..120, 0..0), Ok((100, vec![]))),
        ("running", copied(), None, false, logs(100..130, 0..20), Ok((120, vec![]))),
        ("lost tail", copied(), None, false, logs(100..130, 0..10), Ok((110, vec![CopiedAgain(10, 20)]))),
        (
            "lost tail, exactly once",
            copied(),
            None,
            true,
            logs(100..130, 0..10),
            Err(TargetTruncated(10, 20)),
        ),
        (
            "lost tail that the source has deleted",
            copied(),
            None,
            false,
            logs(115..130, 0..10),
            Err(RecordsLost(110, 115)),
        ),
        (
            "lost tail after a takeover",
            copied(),
            peer(125),
            false,
            logs(100..130, 0..10),
            Ok((110, vec![CopiedAgain(10, 20)])),
        ),
        ("restored", copied(), None, false, logs(100..110, 0..20), Err(SourceTruncated(110, 120))),
        (
            "lost tail, and other records there",
            copied(),
            None,
            false,
            Logs { last_record: Comparison::Replaced(19), ..logs(100..130, 0..25) },
            Err(TargetTruncated(19, 20)),
        ),
        ("takeover", None, peer(120), false, logs(100..130, 0..20), Ok((120, vec![]))),
        ("takeover of a deleted copy", None, peer(120), false, logs(100..130, 0..0), Ok((100, vec![]))),
        ("MirrorMaker 2 ran again", copied(), peer(125), false, logs(100..130, 0..25), Ok((125, vec![]))),
        (
            "expired marker",
            None,
            peer(120),
            false,
            logs(121..121, 20..20),
            Ok((121, vec![MarkerExpired(120)])),
        ),
        ("more than a marker", None, peer(120), false, logs(122..122, 20..20), Err(RecordsLost(120, 122))),
        (
            "one record of the link's own",
            copied(),
            None,
            false,
            logs(121..121, 0..20),
            Err(RecordsLost(120, 121)),
        ),
    ];
    for (name, stored, peer, is_transactional, logs, expected) in cases {
        assert_eq!(outcome(renumbering(stored, peer.as_ref(), is_transactional, &logs)), expected, "{name}");
    }
}

#[test]
fn records_after_the_last_copied_one_do_not_move_a_group() {
    let (progress, _) = renumbering(copied(), None, false, &logs(100..120, 0..70)).unwrap();
    assert_eq!((progress.map.translate(120), progress.gaps), (Some(20), vec![(20, 70)]));
}

#[test]
fn a_stored_problem_outlasts_its_symptom() {
    let problem = |reason, is_final| Finding {
        offsets: (10, 20),
        is_final,
        ..Finding::for_topic(reason, String::new())
    };
    let grown = |last_record, on_gap| Logs { last_record, on_gap, ..logs(0..30, 0..20) };
    let cases = [
        (Reason::SourceTruncated, false, 20, Comparison::Unknown, OnGap::Skip, false),
        (Reason::SourceTruncated, false, 20, Comparison::Equal, OnGap::Stop, true),
        (Reason::SourceTruncated, false, 8, Comparison::Equal, OnGap::Stop, false),
        (Reason::SourceTruncated, true, 20, Comparison::Equal, OnGap::Stop, false),
        (Reason::TargetTruncated, false, 20, Comparison::Unknown, OnGap::Skip, false),
        (Reason::RecordsLost, false, 10, Comparison::Equal, OnGap::Stop, false),
        (Reason::RecordsLost, false, 10, Comparison::Unknown, OnGap::Skip, true),
        (Reason::RecordsLost, false, 20, Comparison::Unknown, OnGap::Stop, true),
    ];

    for case @ (reason, is_final, next, last_record, on_gap, expected) in cases {
        assert_eq!(
            is_resolved(&problem(reason, is_final), next, &grown(last_record, on_gap)),
            expected,
            "{case:?}"
        );
    }
}
