//! The rules for restores.

use super::*;

impl Story {
    /// Deletes the topic on request.
    fn delete_topic(&mut self) {
        self.ledger.waive(self.now, &at(Site::Main), Waiver::Deletion);
        assert_eq!(self.judge(Site::Main, BTreeMap::new()), []);
    }

    /// Restores the deleted topic under its own name, as the next view will show it.
    fn undelete(&mut self) -> Vec<Symptom> {
        self.ledger.request_topic_restore(self.now, &at(Site::Main), Choice::Latest, &[]);
        self.topic.id = "second".to_owned();
        self.topic.restored_from = Some("first".to_owned());
        self.view(Site::Main)
    }
}

#[test]
fn a_restore_has_the_records_before_its_point_and_needs_no_later_one() {
    for (lacks_earlier, expected) in [(true, vec![Symptom::RecordsLost]), (false, vec![])] {
        let mut story = Story::new();
        let earlier = story.write();
        let choice = story.write_point();
        let later = story.write();

        let lacking = if lacks_earlier { earlier } else { later };
        assert_eq!(story.restore(choice, |restored| assert!(restored.records.remove(&lacking))), expected);
    }
}

#[test]
fn every_restore_has_whole_transactions() {
    let exact = Choice::Exact("point".to_owned());
    let cases = [
        (exact.clone(), 0, Symptom::HalfTransaction),
        (exact, 1, Symptom::SplitTransaction),
        (Choice::Latest, 0, Symptom::HalfTransaction),
        (Choice::Latest, 1, Symptom::SplitTransaction),
    ];
    for (choice, partition, expected) in cases {
        let mut story = Story::new();
        let transaction = story.ledger.begin_transaction();
        let first = story.write_in(0, 0, Some(transaction));
        story.topic.records.remove(&first);
        story.write_point();

        let second = story.write_in(partition, 0, Some(transaction));
        story.ledger.set_outcome(transaction, Outcome::Committed(story.now));
        story.topic.records.insert(first);
        assert_eq!(story.restore(choice, |restored| assert!(restored.records.remove(&second))), [expected]);
    }
}

#[test]
fn restored_records_that_had_expired_are_held() {
    let mut story = Story::new();
    story.write();
    let choice = story.write_point();
    story.now += 2 * MINUTE;

    let symptoms = story.restore(choice, |restored| {
        restored.own_configs.clear();
        restored.records.clear();
        restored.partitions[0].start = 1;
    });
    assert_eq!(symptoms, [Symptom::RestoredRecordsNotHeld]);
}

#[test]
fn a_topic_that_was_deleted_while_the_backup_worked_has_its_last_records() {
    for (has_backup, expected) in [(true, vec![Symptom::RecordsLost]), (false, vec![])] {
        let mut story = Story::new();
        story.write();
        story.write_point();
        let last = story.write();
        story.has_backup = has_backup;
        story.delete_topic();

        story.topic.records.remove(&last);
        assert_eq!(story.undelete(), expected);
    }
}

#[test]
fn a_topic_that_returns_under_its_own_name_has_the_offset_of_a_group_with_unread_records() {
    for (committed, expected) in [(None, vec![Symptom::GroupLosesOffset]), (Some(1), vec![])] {
        let mut story = Story::new();
        let read = story.write();
        story.write();
        story.ledger.consume(read.record);
        story.topic.partitions[0].committed = Some(1);
        assert_eq!(story.view(Site::Main), []);
        story.write_point();
        story.delete_topic();

        story.topic.partitions[0].committed = committed;
        assert_eq!(story.undelete(), expected);
    }
}
