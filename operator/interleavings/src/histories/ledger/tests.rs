//! Each rule of the ledger can fail, and each excuse applies only as far as it was stated.

mod clients;
mod restores;

use super::*;
use crate::histories::scale::TOMBSTONE_RETENTION;

const MINUTE: Millis = 60 * SECOND;
const TOPIC: &str = "orders";

/// A ledger, a clock, and the topic as the next view will show it.
struct Story {
    ledger: Ledger,
    now: Millis,
    topic: TopicView,
    has_backup: bool,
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
        let mut story = Self { ledger: Ledger::default(), now: 1000 * MINUTE, topic, has_backup: true };
        assert_eq!(story.view(Site::Main), []);
        story
    }

    fn write_in(&mut self, partition: usize, key: RecordKey, transaction: Option<TransactionId>) -> Place {
        self.append(partition, Record { key, timestamp: self.now, transaction, is_tombstone: false })
    }

    fn append(&mut self, partition: usize, record: Record) -> Place {
        let record = self.ledger.new_record(record);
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

    fn write_tombstone(&mut self) -> Place {
        self.append(0, Record { key: 0, timestamp: self.now, transaction: None, is_tombstone: true })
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
            has_backup: self.has_backup,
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
        self.ledger.request_topic_restore(self.now, &TopicAt::new(Site::Main, "restored"), choice, &[]);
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
            story.ledger.accept_reset(story.now, &at(Site::Main), Reset::RemovedKeys);
        }
        story.apply_manifest(Site::Main, &[]);
        story.topic.own_configs.clear();
        story.delete_records();
        assert_eq!(story.view(Site::Main), expected);
    }
}

#[test]
fn only_an_adoption_accepts_the_reset_of_a_config_that_was_never_in_git() {
    for (reset, expected) in [(Reset::RemovedKeys, vec![Symptom::RecordsLost]), (Reset::Adoption, vec![])] {
        let mut story = Story::new();
        story.ledger.statements_of(&at(Site::Main)).guard_inherited([Key::Retention].into_iter());
        story.write();
        story.now += 2 * MINUTE;

        story.ledger.accept_reset(story.now, &at(Site::Main), reset);
        story.apply_manifest(Site::Main, &[]);
        story.topic.own_configs.clear();
        story.delete_records();
        assert_eq!(story.view(Site::Main), expected);
    }
}

#[test]
fn a_tombstone_goes_only_after_its_retention_and_with_the_value_that_it_deletes() {
    let cases = [
        (TOMBSTONE_RETENTION, false, vec![]),
        (TOMBSTONE_RETENTION / 2, false, vec![Symptom::RecordsLost]),
        (TOMBSTONE_RETENTION, true, vec![Symptom::DeletedKeyReturns]),
    ];
    for (age, keeps_value, expected) in cases {
        let mut story = Story::new();
        story.set(Key::CleanupPolicy, "compact");
        let value = story.write();
        let tombstone = story.write_tombstone();
        story.now += age;

        story.topic.records.remove(&tombstone);
        if !keeps_value {
            story.topic.records.remove(&value);
        }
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
fn a_topic_may_be_deleted_only_on_request_and_never_against_a_policy() {
    let cases = [
        (false, false, vec![Symptom::RecordsLost]),
        (true, false, vec![]),
        (true, true, vec![Symptom::ProtectedRecordsLost]),
    ];
    for (is_requested, is_protected, expected) in cases {
        let mut story = Story::new();
        story.topic.is_protected = is_protected;
        story.write();
        assert_eq!(story.view(Site::Main), []);

        if is_requested {
            story.ledger.waive(story.now, &at(Site::Main), Waiver::Deletion);
        }
        assert_eq!(story.judge(Site::Main, BTreeMap::new()), expected);
    }
}

#[test]
fn a_policy_lets_only_the_retention_go_on_that_a_topic_had_before() {
    for (is_stated_before, expected) in [(true, vec![]), (false, vec![Symptom::ProtectedRecordsLost])] {
        let mut story = Story::new();
        if is_stated_before {
            story.set(Key::Retention, "0");
        }
        story.topic.is_protected = true;
        story.write();
        assert_eq!(story.view(Site::Main), []);

        story.set(Key::Retention, "0");
        story.delete_records();
        assert_eq!(story.view(Site::Main), expected);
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
fn the_password_of_a_removed_user_fails_at_every_moment_until_git_declares_the_user_again() {
    for (is_declared, expected) in [(false, vec![Symptom::NotRevoked]), (true, vec![])] {
        let mut story = Story::new();
        story.ledger.remove_password("alice", "secret");
        story.ledger.judge_removed_password("alice", "secret", /* is_accepted */ false);
        assert_eq!(story.symptoms(), []);

        if is_declared {
            story.ledger.declare_user("alice");
        }
        story.ledger.judge_removed_password("alice", "secret", /* is_accepted */ true);
        assert_eq!(story.symptoms(), expected);
    }
}

#[test]
fn the_ledger_imports_nothing_of_the_product() {
    let ledger = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src/histories/ledger");
    let files = std::fs::read_dir(&ledger).unwrap().map(|entry| entry.unwrap().path());
    // The only folder has these tests.
    let files = files.filter(|path| !path.ends_with("tests"));

    for file in files.chain([ledger.with_extension("rs")]) {
        for path in std::fs::read_to_string(&file).unwrap().lines().filter_map(|it| it.strip_prefix("use ")) {
            let (root, _) = path.split_once("::").unwrap();
            let is_own_module = ledger.join(root).with_extension("rs").exists();
            assert!(is_own_module || ["std", "super", "crate"].contains(&root), "{}: {path}", file.display());
        }
    }
}
