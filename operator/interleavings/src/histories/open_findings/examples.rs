//! A short history for each finding, open or fixed.

use serde_json::{Value, json};

use crate::histories::ledger::{Key, Millis, SECOND};
use crate::histories::manifests::{self, Resource, patched};
use crate::histories::scale::{SHORT_RETENTION, UNLIMITED};
use crate::histories::site::{PROTECTED_TOPIC, Site, TopicAt};
use crate::histories::step::{Accident, Action, CLOCK_ERROR, Habit, History, Pick, Setup, Step, Theme};
use crate::store::Omission;

/// Every example has this one topic.
const TOPIC: &str = PROTECTED_TOPIC;
const RECOVER: Action = Action::Recover { point: Pick::Latest, cleans_up: true };
const PROMOTE: Action = Action::Promote { is_reverted: false };
const TAKEOVER: Action = Action::Drill { point: Pick::Latest, is_exact: false, takes_over: true };

/// One broker whose default retention is short, and one producer.
fn setup(topic: Value) -> Setup {
    Setup {
        themes: [].into(),
        habit: Habit::Manual,
        broker_count: 1,
        default_retention: SHORT_RETENTION,
        topics: vec![(TOPIC, topic)],
        is_protected: false,
        transactor_count: 0,
        backfills: false,
    }
}

/// The team passes no option, and its topic keeps every record.
fn with_defaults() -> Setup {
    Setup { habit: Habit::Defaults, default_retention: UNLIMITED, ..setup(json!({})) }
}

fn with_standby(topic: Value) -> Setup {
    Setup { themes: [Theme::Links].into(), ..setup(topic) }
}

/// Each action comes with the seconds that pass after it.
fn history(setup: Setup, steps: impl IntoIterator<Item = (Action, Millis)>) -> History {
    let steps = steps.into_iter().map(|(action, seconds)| Step { action, pause: seconds * SECOND });
    History { setup, steps: steps.collect() }
}

fn retaining(retention: Millis) -> Value {
    json!({"config": {Key::Retention.name(): retention}})
}

fn deleted_with_its_resource() -> Value {
    patched(retaining(UNLIMITED), &json!({"deletionPolicy": "Delete"}))
}

fn undo(accident: Accident, seconds: Millis) -> Action {
    Action::Undo { accident, after: seconds * SECOND, meanwhile: None }
}

fn add_reader(user: &'static str) -> Action {
    let acls = [manifests::read_acl("allow", TOPIC)];
    Action::Add(Resource::User(user), json!({"authorization": {"type": "simple", "acls": acls}}))
}

fn tiered() -> Value {
    patched(retaining(UNLIMITED), &json!({"config": manifests::tiering()}))
}

fn topic_in(site: Site) -> Resource {
    Resource::Topic(TopicAt::new(site, TOPIC))
}

fn restore(point: Pick, retention: Option<Millis>) -> Action {
    Action::RestoreBeside { topic: TOPIC, point, retention }
}

fn short_listings(prefix: &'static str, percent: u64) -> Action {
    Action::ShortListings { omission: Omission { prefix, percent, salt: 0 }, duration: 90 * SECOND }
}

/// The end of every history restores the pinned points.
fn pins_during_transactions(partitions: u32) -> History {
    let topic = patched(retaining(UNLIMITED), &json!({"partitions": partitions}));
    let pins = [(Action::Pin("good"), 3), (Action::Pin("before-release"), 1)];
    history(Setup { transactor_count: 3, ..setup(topic) }, pins)
}

pub fn restore_commits_half_a_transaction() -> History {
    pins_during_transactions(1)
}

pub fn exact_restore_splits_transaction() -> History {
    pins_during_transactions(2)
}

pub fn policy_untiering_deletes_protected_topic() -> History {
    let untiering = json!({"spec": {"config": manifests::untiering()}});
    history(
        Setup { is_protected: true, ..setup(tiered()) },
        [(Action::Patch(topic_in(Site::Main), untiering), 8)],
    )
}

pub fn mirror_failback_skips_unread_records() -> History {
    let link = Action::Link { retention: Some(UNLIMITED) };
    let steps = [(link.clone(), 20), (PROMOTE, 70), (link, 20), (Action::FollowStatus, 20), (PROMOTE, 1)];
    history(with_standby(retaining(SHORT_RETENTION)), steps)
}

pub fn plan_misses_loss_at_promotion() -> History {
    let declare_copy = Action::Add(topic_in(Site::Standby), json!({}));
    history(
        with_standby(retaining(UNLIMITED)),
        [(Action::Link { retention: None }, 8), (declare_copy, 20), (PROMOTE, 1)],
    )
}

pub fn restored_config_reset() -> History {
    let roll_back = Action::RollBack { topic: TOPIC, point: Pick::Latest };
    history(setup(retaining(UNLIMITED)), [(roll_back, 1), (Action::Rename(topic_in(Site::Main)), 1)])
}

pub fn recreated_without_backup() -> History {
    history(setup(json!({})), [(Action::Replace(Resource::Cluster(Site::Main)), 1)])
}

pub fn takeover_has_no_way_back() -> History {
    let drill = Action::Drill { point: Pick::Pin("good"), is_exact: true, takes_over: true };
    history(setup(tiered()), [(Action::Pin("good"), 70), (drill, 20)])
}

pub fn taking_back_deletes_local_records() -> History {
    let keep = Action::Patch(topic_in(Site::Main), json!({"spec": retaining(UNLIMITED)}));
    history(setup(retaining(SHORT_RETENTION)), [(TAKEOVER, 1), (keep, 70)])
}

pub fn short_listing_deletes_pinned_point() -> History {
    history(
        setup(retaining(SHORT_RETENTION)),
        [(Action::Pin("good"), 70), (short_listings("points/", 80), 1)],
    )
}

pub fn short_listing_blocks_restore() -> History {
    let steps =
        [(Action::Pin("good"), 1), (short_listings("", 80), 1), (restore(Pick::Pin("good"), None), 1)];
    history(setup(retaining(UNLIMITED)), steps)
}

pub fn short_listing_delays_erasure() -> History {
    history(
        setup(retaining(SHORT_RETENTION)),
        [(short_listings("topics/", 30), 20), (Action::Erase(TOPIC), 20)],
    )
}

pub fn wrong_clock_expires_points() -> History {
    let wrong_clock = Action::WrongClock { ahead: CLOCK_ERROR, duration: 30 * SECOND, restarts: true };
    history(setup(json!({})), [(wrong_clock, 70)])
}

pub fn erasure_stops_at_empty_folders() -> History {
    history(setup(retaining(UNLIMITED)), [(Action::KeepEmptyFolders, 1), (Action::Erase(TOPIC), 1)])
}

pub fn erasure_misses_topic_deleted_before_takeover() -> History {
    let prune = Action::Prune(topic_in(Site::Main));
    let steps = [(prune, 70), (Action::LoseCluster(Site::Main), 1), (RECOVER, 20), (Action::Erase(TOPIC), 1)];
    history(setup(deleted_with_its_resource()), steps)
}

pub fn restored_policy_outlives_git() -> History {
    let link = Action::Link { retention: None };
    let remove_policy =
        Action::Patch(Resource::Cluster(Site::Main), json!({"spec": {"topicPolicies": null}}));
    let steps = [
        (link.clone(), 20),
        (Action::LoseCluster(Site::Main), 1),
        (Action::FailOver, 1),
        (remove_policy, 1),
        (RECOVER, 1),
        (link, 1),
    ];
    history(Setup { is_protected: true, ..with_standby(retaining(UNLIMITED)) }, steps)
}

pub fn link_back_offers_no_new_copy() -> History {
    let link = Action::Link { retention: None };
    let steps = [
        (link.clone(), 20),
        (Action::FailOver, 8),
        (Action::Add(topic_in(Site::Standby), retaining(UNLIMITED)), 8),
        (link, 8),
        (Action::DeleteTopic(TopicAt::new(Site::Standby, TOPIC)), 70),
    ];
    history(with_standby(retaining(UNLIMITED)), steps)
}

pub fn revoked_user_restored() -> History {
    let user = Resource::User("alice");
    let steps = [
        (add_reader("alice"), 20),
        (Action::Pin("good"), 1),
        (Action::Prune(user), 3),
        (Action::LoseCluster(Site::Main), 1),
        (Action::Recover { point: Pick::Pin("good"), cleans_up: true }, 1),
    ];
    history(setup(json!({})), steps)
}

pub fn restored_user_outlives_its_deletion() -> History {
    let user = Resource::User("alice");
    let steps = [
        (Action::Add(user.clone(), json!({})), 20),
        (Action::Outage(Site::Main), 20),
        (Action::LoseStatus(user.clone()), 8),
        (Action::Prune(user), 20),
    ];
    history(setup(json!({})), steps)
}

pub fn deleted_topic_returns_as_the_drill_had_it() -> History {
    let drill = Action::Drill { point: Pick::Pin("good"), is_exact: true, takes_over: true };
    let steps = [(Action::Pin("good"), 20), (Action::Prune(topic_in(Site::Main)), 20), (drill, 8)];
    history(setup(deleted_with_its_resource()), steps)
}

pub fn plan_calls_late_adoption_safe() -> History {
    let steps = [
        (Action::Pin("good"), 1),
        (Action::RollBack { topic: TOPIC, point: Pick::Latest }, 8),
        (Action::LoseCluster(Site::Main), 1),
        (Action::Recover { point: Pick::Pin("good"), cleans_up: true }, 1),
    ];
    history(setup(retaining(UNLIMITED)), steps)
}

pub fn failover_of_emptied_copy_keeps_offsets() -> History {
    let link = Action::Link { retention: None };
    let steps = [
        (TAKEOVER, 1),
        (link.clone(), 140),
        (Action::FailOver, 100),
        (link, 20),
        (Action::FollowStatus, 20),
        (Action::FailOver, 20),
    ];
    history(
        with_standby(patched(retaining(SHORT_RETENTION), &json!({"config": manifests::tiering()}))),
        steps,
    )
}

pub fn read_only_topic_cannot_give_up_records() -> History {
    let link = Action::Link { retention: Some(UNLIMITED) };
    let tier = Action::Patch(topic_in(Site::Main), json!({"spec": {"config": manifests::tiering()}}));
    let takeover = Action::Drill { point: Pick::Ago(55 * SECOND), is_exact: false, takes_over: true };
    history(with_standby(retaining(SHORT_RETENTION)), [(link, 20), (PROMOTE, 1), (tier, 30), (takeover, 200)])
}

pub fn topic_change_reverted() -> History {
    let accidents = [Accident::Prune(topic_in(Site::Main)), Accident::Rename(topic_in(Site::Main))];
    let steps = accidents.into_iter().flat_map(|it| [0, 5, 60].map(|seconds| (undo(it.clone(), seconds), 1)));
    history(with_defaults(), steps)
}

pub fn all_pruned_and_reverted() -> History {
    let accidents = [0, 5, 60].map(|seconds| (undo(Accident::PruneAll, seconds), 20));
    history(with_defaults(), [(add_reader("alice"), 20)].into_iter().chain(accidents))
}

pub fn deleted_topic_loses_last_records() -> History {
    history(with_defaults(), [(Action::Undelete(TOPIC), 20), (Action::Undelete(TOPIC), 1)])
}

pub fn user_deleted_without_cluster() -> History {
    let accident = Accident::Prune(Resource::Cluster(Site::Main));
    let undo = Action::Undo { accident, after: 60 * SECOND, meanwhile: Some(Resource::User("alice")) };
    history(with_defaults(), [(add_reader("alice"), 20), (undo, 1)])
}

pub fn restored_topic_makes_group_skip() -> History {
    let roll_back = Action::RollBack { topic: TOPIC, point: Pick::Latest };
    history(with_defaults(), [(Action::Pin("good"), 20), (roll_back, 1)])
}

pub fn default_restore_splits_transaction() -> History {
    let setup =
        Setup { topics: vec![(TOPIC, json!({"partitions": 2}))], transactor_count: 3, ..with_defaults() };
    history(setup, [(Action::Pin("good"), 8), (Action::LoseCluster(Site::Main), 1), (RECOVER, 1)])
}

fn with_defaults_and_standby() -> Setup {
    Setup { themes: [Theme::Links].into(), ..with_defaults() }
}

pub fn promotion_gives_producer_id_again() -> History {
    history(with_defaults_and_standby(), [(Action::Link { retention: None }, 20), (PROMOTE, 70)])
}

pub fn promotion_makes_running_consumer_skip() -> History {
    let restart = |number| (Action::Patch(Resource::Cluster(Site::Main), manifests::restart(number)), 40);
    let steps = [restart(1), restart(2), (Action::Link { retention: None }, 20), (PROMOTE, 20)];
    history(with_defaults_and_standby(), steps)
}

pub fn failover_splits_transaction() -> History {
    let topics = vec![(TOPIC, json!({"partitions": 3}))];
    let steps =
        [(Action::Link { retention: None }, 20), (Action::Outage(Site::Main), 0), (Action::FailOver, 20)];
    history(Setup { topics, transactor_count: 3, ..with_defaults_and_standby() }, steps)
}

pub fn point_of_copy_splits_transaction() -> History {
    let topics = vec![(TOPIC, json!({"partitions": 2}))];
    let link = Action::Link { retention: None };
    let pins = [(Action::Pin("good"), 8), (Action::Pin("before-release"), 1)];
    let steps = [(link.clone(), 20), (PROMOTE, 8), (link, 20)].into_iter().chain(pins);
    history(Setup { topics, transactor_count: 3, ..with_defaults_and_standby() }, steps)
}

pub fn claims_deleted_then_restart() -> History {
    history(with_defaults(), [(Action::DeletePvcs { restarts: true }, 70)])
}
