//! Tests of single steps. `simulation` tests them together.

mod simulation;
mod three_voters;
mod voter_changes;

use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, TimestampMs, Uuid};
use records::{ControlRecordType, RecordIter};
use wire::{Decoder, LeaderChangeMessage, Limits, Message};

use crate::*;

const DIRECTORY: Uuid = Uuid(*b"directory-of-one");

fn key() -> ReplicaKey {
    ReplicaKey { id: NodeId(1), directory_id: DIRECTORY }
}

fn voter(key: ReplicaKey) -> Voter {
    let endpoint = VoterEndpoint { listener: "CONTROLLER".into(), host: "127.0.0.1".into(), port: 9093 };
    Voter::new(key, vec![endpoint])
}

fn config() -> QuorumConfig {
    QuorumConfig {
        replica: key(),
        endpoints: Vec::new(),
        auto_join: false,
        bootstrap_servers: Vec::new(),
        timeouts: Timeouts::default(),
        snapshot: SnapshotPolicy { record_bytes_max: 1000, interval_max: Some(Duration::from_secs(60)) },
    }
}

fn dynamic_voters() -> VoterSet {
    VoterSet::from_voters([voter(key())]).unwrap()
}

fn boot() -> RecoveredState {
    RecoveredState {
        election: None,
        voters: VoterHistory::new(dynamic_voters()),
        voters_are_bootstrap: true,
        log_start: LogEnd::default(),
        log_epochs: Vec::new(),
        log_end: Offset(0),
        snapshot: None,
        bytes_since_snapshot: 0,
        seed: 1,
    }
}

fn at(ms: u64) -> Instant {
    Instant::from_origin(Duration::from_millis(ms))
}

fn persist(quorum: &mut Quorum, event: Event, now: Instant) -> (ElectionState, Vec<Action>) {
    match quorum.step(event, now).unwrap() {
        Step::Persist(persist) => (*persist.state(), quorum.persisted(persist)),
        Step::Act(actions) => panic!("nothing to persist: {actions:?}"),
    }
}

/// Sends an event, and persists the election state immediately.
fn step(quorum: &mut Quorum, event: Event, ms: u64) -> Vec<Action> {
    match quorum.step(event, at(ms)).unwrap() {
        Step::Act(actions) => actions,
        Step::Persist(persist) => quorum.persisted(persist),
    }
}

fn act(step: Step) -> Vec<Action> {
    match step {
        Step::Act(actions) => actions,
        Step::Persist(persist) => panic!("must be persisted: {persist:?}"),
    }
}

/// Records of epoch 1 up to `end`.
fn appended(end: i64, size_bytes: u64) -> Event {
    Event::Appended { epoch: LeaderEpoch(1), end: Offset(end), size_bytes, voters: Vec::new() }
}

#[test]
fn a_single_voter_elects_itself_commits_and_resigns() {
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    let (state, actions) = persist(&mut quorum, Event::Start, at(0));
    assert_eq!(state, ElectionState { epoch: LeaderEpoch(1), leader: Some(NodeId(1)), voted: None });
    let [Action::Lead(leadership), Action::Append(batch)] = &actions[..] else { panic!("{actions:?}") };
    assert_eq!((leadership.epoch(), leadership.epoch_start()), (LeaderEpoch(1), Offset(0)));
    assert_eq!(batch.voters(Offset(0)), [(Offset(2), dynamic_voters())]);

    // Flushing only the earlier log commits nothing.
    assert_eq!(act(quorum.step(Event::Flushed { end: Offset(0) }, at(1)).unwrap()), []);
    assert_eq!(quorum.committed(), None);
    assert_eq!(act(quorum.step(appended(3, 174), at(1)).unwrap()), []);
    assert_eq!(
        act(quorum.step(Event::Flushed { end: Offset(3) }, at(2)).unwrap()),
        [Action::Commit(Offset(3))]
    );
    assert_eq!(act(quorum.step(Event::Start, at(2)).unwrap()), [], "a second start changes nothing");

    let description = quorum.describe((at(2), TimestampMs(77))).unwrap();
    assert_eq!(description.high_watermark, Some(Offset(3)));
    assert_eq!(
        description.voters,
        [ReplicaDescription {
            key: key(),
            log_end: Offset(3),
            last_fetch: TimestampMs(77),
            last_caught_up: TimestampMs(77)
        }]
    );

    assert_eq!(act(quorum.step(Event::Shutdown, at(3)).unwrap()), [Action::Resign { epoch: LeaderEpoch(1) }]);
    assert_eq!((quorum.leadership(), quorum.describe((at(3), TimestampMs(0)))), (None, None));
    // An append that was in flight when the node resigned commits nothing.
    assert_eq!(act(quorum.step(appended(9, 1), at(4)).unwrap()), []);
    assert_eq!(act(quorum.step(Event::Start, at(5)).unwrap()), [], "a resigned node does not come back");
}

#[test]
fn the_first_batch_is_what_kafka_writes() {
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    let (_, actions) = persist(&mut quorum, Event::Start, at(0));
    let Action::Append(batch) = &actions[1] else { panic!("{actions:?}") };
    let bytes = batch.to_bytes(Offset(0), TimestampMs(1_795_370_828_908));
    // Kafka 4.3.1 after `format --standalone`: DumpLogSegments prints one control batch of 174 bytes with the records
    // LeaderChange v0 (19 bytes), KRaftVersion (5) and KRaftVoters (55).
    assert_eq!(bytes.len(), 174);
    let mut kinds = Vec::new();
    for record in RecordIter::new(&bytes, 1 << 16).unwrap() {
        let record = record.unwrap();
        let value = record.value.unwrap();
        kinds.push((ControlRecordType::from_key(&record.key.unwrap()).unwrap(), value.len()));
        if kinds.len() == 1 {
            let change = LeaderChangeMessage::decode(&mut Decoder::new(value, Limits::RECORD), 0).unwrap();
            assert_eq!((change.leader_id, change.voters.len(), change.granting_voters.len()), (1, 1, 1));
        }
    }
    assert_eq!(
        kinds,
        [
            (ControlRecordType::LeaderChange, 19),
            (ControlRecordType::KRaftVersion, 5),
            (ControlRecordType::KRaftVoters, 55)
        ]
    );

    // Later epochs, and static voters, write LeaderChange alone.
    for voters in [dynamic_voters(), VoterSet::from_static([NodeId(1)])] {
        let boot =
            RecoveredState { voters: VoterHistory::new(voters), voters_are_bootstrap: false, ..boot() };
        let mut quorum = Quorum::open(config(), boot, at(0)).unwrap();
        let (_, actions) = persist(&mut quorum, Event::Start, at(0));
        let Action::Append(batch) = &actions[1] else { panic!("{actions:?}") };
        assert_eq!(
            batch.to_bytes(Offset(0), TimestampMs(0)).len(),
            91,
            "as DumpLogSegments shows it for Kafka 4.3.1"
        );
    }
}

#[test]
fn quorum_state_matches_kafka() {
    let elected = ElectionState { epoch: LeaderEpoch(1), leader: Some(NodeId(1)), voted: None };
    // Kafka 4.3.1 with static voters: {"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,
    // "currentVoters":[{"voterId":1}],"data_version":0}
    let (data, version) = elected.to_data(&VoterSet::from_static([NodeId(1)]));
    assert_eq!((data.leader_id, data.leader_epoch, data.voted_id, version), (1, 1, -1, 0));
    assert_eq!((&*data.cluster_id, data.applied_offset), ("", 0));
    assert_eq!(data.current_voters.as_ref().map(|voters| voters[0].voter_id), Some(1));
    assert_eq!(ElectionState::from_data(&data), elected);

    // With voters in the log: {"leaderId":1,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA",
    // "data_version":1}
    for state in [elected, ElectionState { leader: None, voted: Some(key()), ..elected }, ElectionState::NONE]
    {
        let (data, version) = state.to_data(&dynamic_voters());
        assert_eq!((version, &data.current_voters), (1, &None));
        assert_eq!(ElectionState::from_data(&data), state);
    }
}

#[test]
#[should_panic(expected = "was not persisted")]
fn stepping_without_persisting_the_election_panics() {
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    drop(quorum.step(Event::Start, at(0)).unwrap());
    let _ = quorum.step(Event::Tick, at(1));
}

#[test]
fn a_new_epoch_exceeds_those_of_the_log_and_of_quorum_state() {
    for (election, last_epoch, expected) in [
        (None, 0, 1),
        (None, 7, 8),
        (Some((5, None, None)), 5, 6),
        (Some((5, Some(NodeId(1)), None)), 9, 10),
        (Some((5, None, Some(ReplicaKey { id: NodeId(3), directory_id: Uuid::ZERO }))), 4, 6),
    ] {
        let election =
            election.map(|(epoch, leader, voted)| ElectionState { epoch: LeaderEpoch(epoch), leader, voted });
        let log_epochs = vec![(LeaderEpoch(last_epoch), Offset(0))];
        let boot = RecoveredState { election, log_epochs, log_end: Offset(1), ..boot() };
        let mut quorum = Quorum::open(config(), boot, at(0)).unwrap();
        assert_eq!(persist(&mut quorum, Event::Start, at(0)).0.epoch, LeaderEpoch(expected));
    }

    let last = ElectionState { epoch: LeaderEpoch(i32::MAX), leader: None, voted: None };
    let mut quorum =
        Quorum::open(config(), RecoveredState { election: Some(last), ..boot() }, at(0)).unwrap();
    assert_eq!(quorum.step(Event::Start, at(0)).unwrap_err(), QuorumError::EpochExhausted);
}

#[test]
fn invalid_voter_sets_are_rejected() {
    let none = VoterHistory::new(VoterSet::from_static([]));
    assert_eq!(
        Quorum::open(config(), RecoveredState { voters: none, ..boot() }, at(0)).unwrap_err(),
        QuorumError::NoVoters
    );
    let twice = [1, 1].map(|_| Voter::new(key(), vec![]));
    assert_eq!(VoterSet::from_voters(twice).unwrap_err(), QuorumError::DuplicateVoter(NodeId(1)));
    assert_eq!(VoterSet::from_record(&Default::default()).unwrap_err(), QuorumError::NoVoters);
    assert_eq!(VoterSet::from_record(&dynamic_voters().to_record()).unwrap(), dynamic_voters());
}

/// A voter that missed the replacement of all other voters learns of the leader only from a bootstrap server.
#[test]
fn a_bootstrap_server_can_name_the_leader_of_a_newer_epoch() {
    let other = ReplicaKey { id: NodeId(2), directory_id: Uuid([2; 16]) };
    let voters = VoterHistory::new(VoterSet::from_voters([voter(key()), voter(other)]).unwrap());
    let mut quorum = Quorum::open(config(), RecoveredState { voters, ..boot() }, at(0)).unwrap();
    act(quorum.step(Event::Start, at(0)).unwrap());
    let found = |epoch| Event::LeaderFound { epoch: LeaderEpoch(epoch), leader: NodeId(7) };
    assert_eq!(act(quorum.step(found(0), at(0)).unwrap()), []);
    assert_eq!(quorum.leader(), None);

    let (state, _) = persist(&mut quorum, found(3), at(0));
    assert_eq!(state, ElectionState { epoch: LeaderEpoch(3), leader: Some(NodeId(7)), voted: None });
    assert_eq!((quorum.leader(), quorum.has_working_leader()), (Some(NodeId(7)), false));
}

/// Malformed requests must not change this node's vote, leader or epoch.
#[test]
fn malformed_requests_change_nothing() {
    let other = ReplicaKey { id: NodeId(2), directory_id: Uuid([2; 16]) };
    let voters = VoterHistory::new(VoterSet::from_voters([voter(key()), voter(other)]).unwrap());
    let mut quorum = Quorum::open(config(), RecoveredState { voters, ..boot() }, at(0)).unwrap();
    act(quorum.step(Event::Start, at(0)).unwrap());

    let before = *quorum.election();
    let log_end = LogEnd { epoch: LeaderEpoch(0), offset: Offset(0) };
    let vote = |epoch, id, log_end| Request::Vote {
        epoch: LeaderEpoch(epoch),
        candidate: ReplicaKey { id: NodeId(id), ..other },
        voter: key(),
        log_end,
        is_pre_vote: false,
    };

    let invalid_id = NodeId(-1);
    for request in [
        vote(i32::MAX, 2, log_end),
        vote(1, -1, log_end),
        vote(1, 2, LogEnd { epoch: LeaderEpoch(1), ..log_end }),
        vote(1, 2, LogEnd { offset: Offset(-1), ..log_end }),
        Request::BeginEpoch { epoch: LeaderEpoch(i32::MAX), leader: NodeId(2) },
        Request::BeginEpoch { epoch: LeaderEpoch(1), leader: invalid_id },
        Request::EndEpoch { epoch: LeaderEpoch(1), leader: invalid_id, successors: Vec::new() },
    ] {
        let event = Event::RequestReceived { id: RequestId(1), request: request.clone() };
        let actions = act(quorum.step(event, at(1)).unwrap());
        let is_rejected =
            matches!(&actions[..], [Action::Reply { reply, .. }] if reply.error == ErrorCode::InvalidRequest);
        assert!(is_rejected, "{request:?}: {actions:?}");
    }
    assert_eq!(*quorum.election(), before);
}

/// A tick that changes nothing must not be scheduled: its deadline would stay in the past and cause a busy loop.
#[test]
fn no_tick_is_scheduled_when_the_latest_snapshot_is_current() {
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    let _ = persist(&mut quorum, Event::Start, at(0));
    act(quorum.step(appended(10, 100), at(1)).unwrap());
    act(quorum.step(Event::Flushed { end: Offset(10) }, at(1)).unwrap());
    assert_eq!(quorum.next_deadline(), Some(at(60_000)));

    let id = SnapshotId { end_offset: Offset(10), epoch: LeaderEpoch(1) };
    assert_eq!(act(quorum.step(Event::Tick, at(60_000)).unwrap()), [Action::TakeSnapshot(id)]);
    assert_eq!(quorum.next_deadline(), None, "one is being written");

    act(quorum.step(Event::SnapshotFailed(id), at(60_001)).unwrap());
    let retry = quorum.next_deadline().expect("it is tried again");
    assert_eq!(act(quorum.step(Event::Tick, retry).unwrap()), [Action::TakeSnapshot(id)]);

    act(quorum.step(Event::SnapshotWritten(id), retry).unwrap());
    assert_eq!(quorum.next_deadline(), None, "there is nothing to write");
    act(quorum.step(appended(11, 100), at(70_000)).unwrap());
    act(quorum.step(Event::Flushed { end: Offset(11) }, at(70_000)).unwrap());
    assert_eq!(
        act(quorum.step(appended(12, 100), at(200_000)).unwrap()),
        [],
        "an append never requests a snapshot"
    );

    let due = act(quorum.step(Event::Flushed { end: Offset(12) }, at(200_000)).unwrap());
    assert!(due.iter().any(|action| matches!(action, Action::TakeSnapshot(_))), "{due:?}");
}

#[test]
fn snapshots_are_due_by_bytes_and_by_time_and_one_at_a_time() {
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    let _ = persist(&mut quorum, Event::Start, at(0));
    assert_eq!(quorum.next_deadline(), None, "nothing is committed yet");

    let grow = |quorum: &mut Quorum, end, size_bytes, now| {
        assert_eq!(
            act(quorum.step(appended(end, size_bytes), at(now)).unwrap()),
            [],
            "nothing is due before it is committed"
        );
        act(quorum.step(Event::Flushed { end: Offset(end) }, at(now)).unwrap())
    };

    let snapshot = |end| SnapshotId { end_offset: Offset(end), epoch: LeaderEpoch(1) };
    assert_eq!(grow(&mut quorum, 10, 999, 1), [Action::Commit(Offset(10))]);
    assert_eq!(grow(&mut quorum, 11, 1, 2), [Action::Commit(Offset(11)), Action::TakeSnapshot(snapshot(11))]);

    // Not another one while this one is being written.
    assert_eq!(grow(&mut quorum, 12, 5000, 3), [Action::Commit(Offset(12))]);

    // Completing a snapshot requests no other, because the driver could not take it at that point. The next tick does.
    assert_eq!(act(quorum.step(Event::SnapshotWritten(snapshot(11)), at(4)).unwrap()), []);
    assert_eq!(act(quorum.step(Event::Tick, at(4)).unwrap()), [Action::TakeSnapshot(snapshot(12))]);

    // A failed snapshot is retried after a backoff, at the offset that is committed by then.
    assert_eq!(act(quorum.step(Event::SnapshotFailed(snapshot(12)), at(5)).unwrap()), []);
    assert_eq!(grow(&mut quorum, 13, 1, 6), [Action::Commit(Offset(13))]);
    assert_eq!(act(quorum.step(Event::Tick, at(30_005)).unwrap()), [Action::TakeSnapshot(snapshot(13))]);
    assert_eq!(act(quorum.step(Event::SnapshotWritten(snapshot(13)), at(30_006)).unwrap()), []);

    // By time, but only if something was committed since.
    assert_eq!(act(quorum.step(Event::Tick, at(99_000)).unwrap()), []);
    assert_eq!(
        grow(&mut quorum, 14, 1, 99_001),
        [Action::Commit(Offset(14)), Action::TakeSnapshot(snapshot(14))]
    );
}

#[test]
fn retention_removes_old_snapshots_and_the_log_below_the_oldest_that_stays() {
    let snapshot = |end, size_bytes, time| SnapshotFile {
        id: SnapshotId { end_offset: Offset(end), epoch: LeaderEpoch(1) },
        size_bytes,
        last_contained_log_timestamp: TimestampMs(time),
    };
    let log = LogExtent {
        start: Offset(0),
        segments: vec![(Offset(0), 400), (Offset(40), 400), (Offset(80), 100)],
    };
    let snapshots = [snapshot(0, 10, 0), snapshot(40, 50, 1000), snapshot(90, 60, 2000)];
    let run = |bytes_max, age_max: Option<u64>, now, high_watermark| {
        let policy = RetentionPolicy { bytes_max, age_max: age_max.map(Duration::from_millis) };
        let cleanup = cleanup(policy, TimestampMs(now), Offset(high_watermark), &log, &snapshots);
        (
            cleanup.log_start.map(|start| start.0),
            cleanup.delete.iter().map(|id| id.end_offset.0).collect::<Vec<_>>(),
        )
    };
    assert_eq!(run(None, None, i64::MAX, 100), (None, vec![]), "no limit, nothing is deleted");
    assert_eq!(run(Some(1020), Some(10_000), 5_000, 100), (None, vec![]), "exactly at the limit");
    assert_eq!(run(Some(1019), None, 0, 100), (Some(40), vec![0]));
    assert_eq!(run(Some(600), None, 0, 100), (Some(90), vec![0, 40]), "the newest snapshot stays");
    assert_eq!(run(Some(0), None, 0, 100), (Some(90), vec![0, 40]));
    assert_eq!(run(None, Some(500), 1500, 100), (Some(40), vec![0]));
    assert_eq!(run(None, Some(500), 1501, 100), (Some(90), vec![0, 40]));
    assert_eq!(run(Some(0), None, 0, 89), (Some(40), vec![0]), "never beyond the high watermark");
}
