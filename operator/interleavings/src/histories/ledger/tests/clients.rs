//! The rules for clients that follow a switch.

use super::*;

impl Story {
    /// Begins a link, and returns the copy as it is now.
    fn copy_to_standby(&mut self) -> TopicView {
        self.ledger.begin_link(Site::Standby);
        assert_eq!(self.view(Site::Standby), []);
        self.topic.clone()
    }

    /// Fails over to a copy, which the next view will show.
    fn fail_over_to(&mut self, copy: TopicView) {
        self.ledger.fail_over(self.now, Site::Main, &at(Site::Standby), FailoverPromise::default());
        self.topic = copy;
    }

    fn write_on_standby(&mut self) -> Place {
        let place = self.write();
        self.ledger.acknowledge(self.now, &at(Site::Standby), place);
        place
    }
}

#[test]
fn two_producers_must_not_write_to_one_cluster_with_the_same_id() {
    let mut story = Story::new();
    story.copy_to_standby();
    let service = Producer { name: "service".to_owned(), id: 7, issuer: Site::Main };
    let job = Producer { name: "job".to_owned(), id: 7, issuer: Site::Standby };
    story.ledger.use_producer_id(&service, &at(Site::Main));
    story.ledger.use_producer_id(&job, &at(Site::Standby));
    assert_eq!(story.symptoms(), []);

    story.ledger.use_producer_id(&service, &at(Site::Standby));
    assert_eq!(story.symptoms(), [Symptom::ProducerIdGivenTwice]);

    let stored = story.write_on_standby();
    assert_eq!(story.symptoms(), []);
    let record = story.write().record;
    story.ledger.acknowledge(story.now, &at(Site::Standby), Place { record, ..stored });
    assert_eq!(story.symptoms(), [Symptom::ProducerIdGivenTwice]);
}

#[test]
fn a_running_consumer_continues_before_the_first_record_of_the_new_cluster() {
    // At position 2 it has read a record that the failover has lost, so the new one has an offset below its position.
    for (position, offset, skips) in [(1, 1, false), (1, 2, true), (2, 1, false), (2, 2, true)] {
        let mut story = Story::new();
        story.write();
        let copy = story.copy_to_standby();
        story.write();
        story.fail_over_to(copy);
        assert_eq!(story.view(Site::Standby), []);
        story.write_on_standby();

        let resumption = Resumption { source_id: "first".to_owned(), partition: 0, position, offset };
        story.ledger.resume_consumer(&at(Site::Standby), &resumption);
        assert_eq!(story.symptoms(), Vec::from_iter(skips.then_some(Symptom::ConsumerSkips)));
    }
}

#[test]
fn a_failover_loses_the_output_of_a_transaction_only_with_its_offsets() {
    let input = |site| Input { group: "transfers".to_owned(), topic: at(site), partition: 1 };
    for (committed, expected) in [(0, vec![]), (1, vec![Symptom::OffsetsWithoutOutput])] {
        let mut story = Story::new();
        let copy = story.copy_to_standby();
        let transaction = story.ledger.begin_transaction();
        story.write_in(0, 0, Some(transaction));
        story.ledger.consume_input(input(Site::Main), 0, transaction);
        story.ledger.set_outcome(transaction, Outcome::Committed(story.now));

        story.fail_over_to(copy);
        assert_eq!(story.view(Site::Standby), []);
        story.ledger.resume_input(&input(Site::Standby), committed);
        assert_eq!(story.symptoms(), expected);
    }
}

#[test]
fn a_promotion_must_not_bring_back_a_key_whose_tombstone_the_source_has_removed() {
    let mut story = Story::new();
    story.set(Key::CleanupPolicy, "compact");
    story.write();
    let copy = story.copy_to_standby();
    story.write_tombstone();
    story.now += TOMBSTONE_RETENTION;
    story.topic.records.clear();
    assert_eq!(story.view(Site::Main), []);

    story.ledger.promote(story.now, Site::Main, &at(Site::Standby));
    story.topic.records = copy.records;
    assert_eq!(story.view(Site::Standby), [Symptom::DeletedKeyReturns]);
}
