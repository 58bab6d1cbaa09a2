//! Each rule of the ledger can fail, and each excuse applies only as far as it was stated.

use super::*;

const MINUTE: Millis = 60 * SECOND;
const TOPIC: &str = "orders";

/// A ledger, a clock, and the topic as the next view will show it.
struct Story {
    ledger: Ledger,
    now: Millis,
    topic: TopicView,
}

fn at(site: Site) -> TopicAt {
    TopicAt::new(site, TOPIC)
}

impl Story {
    /// A topic with two partitions that keeps its records for ever, in a cluster whose default is a minute.
    fn new() -> Self {
        let topic = TopicView {
            id: "first".to_owned(),
            partitions: vec![PartitionView::default(); 2],
            own_configs: [(Key::Retention, "-1".to_owned())].into(),
            default_configs: [
                (Key::Retention, MINUTE.to_string()),
                (Key::CleanupPolicy, "delete".to_owned()),
            ]
            .into(),
            ..TopicView::default()
        };
        let mut story = Self { ledger: Ledger::default(), now: 1000 * MINUTE, topic };
        assert_eq!(story.view(Site::Main), []);
        story
    }

    fn write_in(&mut self, partition: usize, key: u8, transaction: Option<TransactionId>) -> Place {
        let record = self.ledger.new_record(key, self.now, transaction);
        let ends = &mut self.topic.partitions[partition];
        let place = Place { partition, offset: ends.end, record };
        ends.end += 1;
        ends.stable_end += 1;

        self.topic.records.insert(place);
        self.ledger.acknowledge(self.now, &at(Site::Main), place);
        self.now += SECOND;
        place
    }

    fn write(&mut self) -> Place {
        self.write_in(0, 0, None)
    }

    fn delete_records(&mut self) {
        self.topic.records.clear();
        self.topic.partitions.iter_mut().for_each(|partition| partition.start = partition.end);
    }

    fn set(&mut self, key: Key, value: &str) {
        self.ledger.state_config(self.now, &at(Site::Main), key, Setting::Value(value.to_owned()));
        self.topic.own_configs.insert(key, value.to_owned());
    }

    fn apply_manifest(&mut self, site: Site, configs: &[(Key, &str)]) {
        let configs = configs.iter().map(|(key, value)| (*key, value.to_string())).collect();
        self.ledger
            .read_manifest(self.now, &TopicManifest { topic: at(site), configs, is_terminating: false });
    }

    fn judge(&mut self, site: Site, topics: BTreeMap<String, TopicView>) -> Vec<Symptom> {
        self.now += SECOND;
        let has_protection = self.topic.is_protected;
        let view = ClusterView {
            began: self.now,
            ended: self.now,
            topics,
            has_protection,
            ..ClusterView::default()
        };
        self.ledger.judge(site, &view);
        self.now += SECOND;
        self.symptoms()
    }

    fn view(&mut self, site: Site) -> Vec<Symptom> {
        self.judge(site, [(TOPIC.to_owned(), self.topic.clone())].into())
    }

    fn symptoms(&mut self) -> Vec<Symptom> {
        self.ledger.take_findings().into_iter().map(|finding| finding.symptom).collect()
    }

    fn write_point(&mut self) -> Choice {
        self.ledger.learn_point(
            self.now,
            PointView { name: "point".to_owned(), time: self.now, is_consistent: true },
        );
        assert_eq!(self.view(Site::Main), []);
        Choice::Exact("point".to_owned())
    }

    /// Restores the topic beside itself, and lets `change` say how the result differs.
    fn restore(&mut self, choice: Choice, change: impl FnOnce(&mut TopicView)) -> Vec<Symptom> {
        self.ledger.request_topic_restore(self.now, &TopicAt::new(Site::Main, "restored"), choice);
        let mut restored = TopicView {
            id: "second".to_owned(),
            restored_from: Some("first".to_owned()),
            ..self.topic.clone()
        };
        change(&mut restored);
        self.judge(
            Site::Main,
            [(TOPIC.to_owned(), self.topic.clone()), ("restored".to_owned(), restored)].into(),
        )
    }
}

#[test]
fn a_record_is_lost_once_and_only_before_its_stated_retention_ends() {
    for (age, expected) in [(MINUTE / 2, vec![Symptom::RecordsLost]), (MINUTE, vec![])] {
        let mut story = Story::new();
        story.set(Key::Retention, &MINUTE.to_string());
        story.write();
        story.now += age;
        story.delete_records();

        assert_eq!(story.view(Site::Main), expected);
        assert_eq!(story.view(Site::Main), []);
    }
}

#[test]
fn a_key_that_leaves_a_manifest_states_the_default_only_if_the_plan_says_so() {
    for (is_announced, expected) in [(false, vec![Symptom::RecordsLost]), (true, vec![])] {
        let mut story = Story::new();
        story.apply_manifest(Site::Main, &[(Key::Retention, "-1")]);
        story.write();
        story.now += 2 * MINUTE;

        if is_announced {
            story.ledger.announce_configs(story.now, &at(Site::Main));
        }
        story.apply_manifest(Site::Main, &[]);
        story.topic.own_configs.clear();
        story.delete_records();
        assert_eq!(story.view(Site::Main), expected);
    }
}

#[test]
fn compaction_excuses_only_a_record_whose_key_has_a_later_one() {
    let mut story = Story::new();
    story.set(Key::CleanupPolicy, "compact");
    let (old, only, _new) =
        (story.write_in(0, 1, None), story.write_in(0, 2, None), story.write_in(0, 1, None));

    story.topic.records.remove(&old);
    assert_eq!(story.view(Site::Main), []);
    story.topic.records.remove(&only);
    assert_eq!(story.view(Site::Main), [Symptom::RecordsLost]);
}

#[test]
fn a_topic_may_be_deleted_only_as_announced_and_never_against_a_policy() {
    let cases = [
        (false, false, vec![Symptom::RecordsLost]),
        (true, false, vec![]),
        (true, true, vec![Symptom::ProtectedRecordsLost]),
    ];
    for (is_announced, is_protected, expected) in cases {
        let mut story = Story::new();
        story.topic.is_protected = is_protected;
        story.write();
        assert_eq!(story.view(Site::Main), []);

        if is_announced {
            story.ledger.waive(story.now, &at(Site::Main), Waiver::Deletion);
        }
        assert_eq!(story.judge(Site::Main, BTreeMap::new()), expected);
    }
}

#[test]
fn a_hold_keeps_expired_records() {
    let mut story = Story::new();
    story.set(Key::Retention, "0");
    story.topic.is_held = true;
    story.write();
    assert_eq!(story.view(Site::Main), []);

    story.delete_records();
    assert_eq!(story.view(Site::Main), [Symptom::HeldRecordsLost]);
}

#[test]
fn a_record_without_a_commit_must_not_be_visible() {
    let mut story = Story::new();
    let transaction = story.ledger.begin_transaction();
    story.write_in(0, 0, Some(transaction));
    assert_eq!(story.view(Site::Main), [Symptom::AbortedRecordVisible]);
}

#[test]
fn one_visible_record_makes_its_whole_transaction_owed() {
    let mut story = Story::new();
    let transaction = story.ledger.begin_transaction();
    story.write_in(0, 0, Some(transaction));
    let second = story.write_in(1, 0, Some(transaction));
    story.ledger.set_outcome(transaction, Outcome::Unknown);

    story.topic.records.remove(&second);
    assert_eq!(story.view(Site::Main), []);
    assert_eq!(story.view(Site::Main), [Symptom::RecordsLost]);
}

#[test]
fn a_group_must_have_consumed_what_is_below_its_offset() {
    let mut story = Story::new();
    let first = story.write();
    story.write();
    story.ledger.consume(first.record);

    story.topic.partitions[0].committed = Some(1);
    assert_eq!(story.view(Site::Main), []);
    story.topic.partitions[0].committed = Some(2);
    assert_eq!(story.view(Site::Main), [Symptom::GroupSkips]);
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
fn an_exact_restore_has_whole_transactions() {
    for (partition, expected) in [(0, Symptom::HalfTransaction), (1, Symptom::SplitTransaction)] {
        let mut story = Story::new();
        let transaction = story.ledger.begin_transaction();
        let first = story.write_in(0, 0, Some(transaction));
        story.topic.records.remove(&first);
        let choice = story.write_point();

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
fn only_a_young_or_pinned_point_must_be_listed() {
    for (age, pin, is_lost) in
        [(MINUTE, None, true), (60 * MINUTE, None, false), (60 * MINUTE, Some("point"), true)]
    {
        let mut story = Story::new();
        story.write_point();
        story.ledger.set_pin("good", pin);

        story.ledger.judge_listing(story.now + age, &[]);
        assert_eq!(story.symptoms(), Vec::from_iter(is_lost.then_some(Symptom::KeptPointLost)));
    }
}

#[test]
fn a_promoted_copy_must_not_start_after_an_unread_record_unless_it_was_replaced() {
    for is_replaced in [false, true] {
        let mut story = Story::new();
        story.write();
        assert_eq!(story.view(Site::Main), []);
        let whole = TopicView { id: "second".to_owned(), ..story.topic.clone() };

        story.ledger.begin_link(Site::Standby);
        story.delete_records();
        assert_eq!(story.view(Site::Standby), []);

        story.ledger.promote(story.now, Site::Main, &at(Site::Standby));
        if is_replaced {
            story.topic = whole;
        }
        assert_eq!(story.view(Site::Standby).contains(&Symptom::GroupSkips), !is_replaced);
    }
}

#[test]
fn a_promotion_hands_over_every_record_and_a_failover_those_that_were_called_copied() {
    for (is_promotion, is_called_copied, is_lost) in
        [(true, false, true), (false, true, true), (false, false, false)]
    {
        let mut story = Story::new();
        story.ledger.begin_link(Site::Standby);
        assert_eq!(story.view(Site::Standby), []);
        let copy = story.topic.clone();
        story.write();

        if is_promotion {
            story.ledger.promote(story.now, Site::Main, &at(Site::Standby));
        } else {
            let promise =
                FailoverPromise { copied_until: is_called_copied.then_some(story.now), has_approval: false };
            story.ledger.fail_over(story.now, Site::Main, &at(Site::Standby), promise);
        }
        story.topic = copy;
        assert_eq!(story.view(Site::Standby), Vec::from_iter(is_lost.then_some(Symptom::RecordsLost)));
    }
}

#[test]
fn after_a_failover_the_copy_keeps_what_it_has_shown_although_its_source_is_lost() {
    let mut story = Story::new();
    story.ledger.begin_link(Site::Standby);
    story.write();
    assert_eq!(story.view(Site::Standby), []);
    story.ledger.lose_cluster(story.now, Site::Main);

    story.ledger.fail_over(story.now, Site::Main, &at(Site::Standby), FailoverPromise::default());
    story.delete_records();
    assert_eq!(story.view(Site::Standby), [Symptom::RecordsLost]);
}

#[test]
fn a_deleted_point_must_leave_the_listing() {
    let mut story = Story::new();
    story.write_point();
    story.ledger.confirm_deletion(story.now, &["point".to_owned()]);

    let listed = [ListedPoint { name: "point".to_owned(), corruption: None }];
    story.ledger.judge_listing(story.now + MINUTE, &listed);
    assert_eq!(story.symptoms(), [Symptom::ErasedRecordsRemain]);
}

#[test]
fn a_doubt_that_an_audit_does_not_renew_starts_again() {
    let mut ledger = Ledger::default();
    let doubt =
        |ledger: &mut Ledger, now| ledger.doubt(now, Symptom::NotRevoked, "alice", Some(String::new()));

    doubt(&mut ledger, 0);
    ledger.end_doubts_before(SECOND);
    doubt(&mut ledger, STATUS_LAG_MAX);
    assert!(ledger.take_findings().is_empty());
    doubt(&mut ledger, 2 * STATUS_LAG_MAX);
    assert_eq!(ledger.take_findings().len(), 1);
}

#[test]
fn an_erased_record_must_be_gone_by_the_deadline() {
    let mut story = Story::new();
    let erased = story.write();
    story.ledger.waive(story.now, &at(Site::Main), Waiver::RecordsBefore { partition: 0, offset: 1 });
    story.delete_records();
    assert_eq!(story.view(Site::Main), []);

    let object = format!("header{}trailer", erased.record.to_value());
    let in_bucket = || RecordId::all_in(object.as_bytes()).map(|id| (id, "key".to_owned())).collect();
    story.ledger.erase(&at(Site::Main), 0, story.now + MINUTE);
    story.ledger.judge_erasure(story.now, in_bucket);
    assert_eq!(story.symptoms(), []);
    story.ledger.judge_erasure(story.now + MINUTE, in_bucket);
    assert_eq!(story.symptoms(), [Symptom::ErasedRecordsRemain]);
}

/// One login of a user. `declared` is what its manifest lets it read, if it has one.
fn log_in(story: &mut Story, declared: Option<&[&str]>, readable: Option<&[&str]>) -> Vec<Symptom> {
    let set = |topics: &[&str]| topics.iter().map(ToString::to_string).collect();
    let password = "secret".to_owned();
    let user = declared.map(|it| DeclaredUser {
        password: Some(password.clone()),
        readable: set(it),
        is_ready: true,
    });

    let view = AccessView {
        logins: vec![Login { user: "alice".to_owned(), password, readable: readable.map(set) }],
        declared: user.map(|user| ("alice".to_owned(), user)).into_iter().collect(),
        topics: set(&[TOPIC]),
    };
    story.ledger.judge_access(story.now, &view);
    story.now += STATUS_LAG_MAX;
    story.symptoms()
}

#[test]
fn a_permission_must_be_stated_and_must_not_return() {
    let mut story = Story::new();
    assert_eq!(log_in(&mut story, Some(&[TOPIC]), Some(&[TOPIC])), [Symptom::AccessWidened]);
    assert_eq!(log_in(&mut story, Some(&[]), Some(&[])), []);
    assert_eq!(log_in(&mut story, Some(&[]), Some(&[TOPIC])), [Symptom::RevokedAccessReturns]);
    assert_eq!(log_in(&mut story, Some(&[]), Some(&[TOPIC])), [Symptom::ReadyUserDiffers]);
}

#[test]
fn a_removed_password_must_stop_working_for_good() {
    let mut story = Story::new();
    story.ledger.permit("alice", TOPIC);
    assert_eq!(log_in(&mut story, Some(&[TOPIC]), Some(&[TOPIC])), []);
    assert_eq!(log_in(&mut story, None, Some(&[TOPIC])), []);
    assert_eq!(log_in(&mut story, None, Some(&[TOPIC])), [Symptom::NotRevoked]);
    assert_eq!(log_in(&mut story, None, None), []);
    assert_eq!(log_in(&mut story, None, Some(&[TOPIC])), [Symptom::RevokedAccessReturns]);
}

#[test]
fn the_ledger_imports_nothing_of_the_product() {
    let ledger = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src/histories/ledger");
    let files = std::fs::read_dir(&ledger).unwrap().map(|entry| entry.unwrap().path());

    for file in files.chain([ledger.with_extension("rs")]) {
        for path in std::fs::read_to_string(&file).unwrap().lines().filter_map(|it| it.strip_prefix("use ")) {
            let (root, _) = path.split_once("::").unwrap();
            let is_own_module = ledger.join(root).with_extension("rs").exists();
            assert!(is_own_module || ["std", "super", "crate"].contains(&root), "{}: {path}", file.display());
        }
    }
}
