//! How a leader handles voter changes, including its own removal.

use super::*;

const OTHER: ReplicaKey = ReplicaKey { id: NodeId(2), directory_id: Uuid([2; 16]) };

fn request_change(quorum: &mut Quorum, change: VoterChange, stage: ChangeStage, ms: u64) -> Vec<Action> {
    let request = Request::ChangeVoters { epoch: None, change, stage };
    step(quorum, Event::RequestReceived { id: RequestId(ms), request }, ms)
}

fn replies(actions: &[Action]) -> Vec<ErrorCode> {
    let error = |action: &Action| match action {
        Action::Reply { reply, .. } => Some(reply.error),
        _ => None,
    };
    actions.iter().filter_map(error).collect()
}

/// Appends and flushes the leader's batch, which ends at `end`.
fn append(quorum: &mut Quorum, actions: &[Action], end: i64, ms: u64) -> Vec<Action> {
    let batch = actions.iter().find_map(|action| match action {
        Action::Append(batch) => Some(batch.clone()),
        _ => None,
    });
    let batch = batch.unwrap_or_else(|| panic!("{actions:?}"));
    let voters = batch.voters(Offset(end - batch.records.len() as i64));
    let appended = Event::Appended { epoch: batch.epoch, end: Offset(end), size_bytes: 1, voters };
    let mut actions = step(quorum, appended, ms);
    actions.extend(step(quorum, Event::Flushed { end: Offset(end) }, ms));
    actions
}

fn fetch(quorum: &mut Quorum, end: i64, ms: u64) -> Vec<Action> {
    let request = Request::Fetch {
        epoch: LeaderEpoch(1),
        replica: OTHER,
        log_end: LogEnd { epoch: LeaderEpoch(1), offset: Offset(end) },
        high_watermark: None,
        wait_max: Duration::ZERO,
    };
    step(quorum, Event::RequestReceived { id: RequestId(ms), request }, ms)
}

#[test]
fn voters_change_one_by_one_and_a_leader_can_remove_itself() {
    use ChangeStage::{Appended, Committed, Possible};
    use VoterChange::{Add, Remove, Update};
    let mut quorum = Quorum::open(config(), boot(), at(0)).unwrap();
    let started = step(&mut quorum, Event::Start, 0);
    let error_of =
        |quorum: &mut Quorum, change, stage, ms| replies(&request_change(quorum, change, stage, ms))[0];
    assert_eq!(error_of(&mut quorum, Remove(key()), Committed, 1), ErrorCode::RequestTimedOut, "new leader");
    append(&mut quorum, &started, 3, 2);

    let no_directory = ReplicaKey { directory_id: Uuid::ZERO, ..OTHER };
    let other_directory = ReplicaKey { directory_id: Uuid([9; 16]), ..key() };
    let too_new = Voter { kraft_versions: 2..=3, ..voter(OTHER) };
    for (change, expected) in [
        (Add(voter(no_directory)), ErrorCode::InvalidRequest),
        (Add(too_new), ErrorCode::InvalidRequest),
        (Add(voter(other_directory)), ErrorCode::DuplicateVoter),
        (Add(voter(OTHER)), ErrorCode::RequestTimedOut),
        (Update(voter(OTHER)), ErrorCode::VoterNotFound),
        (Remove(other_directory), ErrorCode::VoterNotFound),
        (Remove(key()), ErrorCode::InvalidRequest),
    ] {
        assert_eq!(error_of(&mut quorum, change.clone(), Committed, 3), expected, "{change:?}");
    }
    assert_eq!(error_of(&mut quorum, Add(voter(OTHER)), Possible, 4), ErrorCode::None);

    // The new voter is caught up now, and is needed to commit its own addition.
    fetch(&mut quorum, 3, 5);
    let adding = request_change(&mut quorum, Add(voter(OTHER)), Committed, 6);
    assert_eq!((replies(&adding), quorum.voters().len()), (vec![], 1));
    assert_eq!(append(&mut quorum, &adding, 4, 7), []);
    assert_eq!((quorum.voters().len(), quorum.committed_voters().len()), (2, 1));
    assert_eq!(error_of(&mut quorum, Remove(OTHER), Appended, 8), ErrorCode::RequestTimedOut, "one by one");
    let fetched = fetch(&mut quorum, 4, 9);
    assert_eq!(fetched[0], Action::Commit(Offset(4)));
    assert_eq!(replies(&fetched), [ErrorCode::None, ErrorCode::None], "the voter change and the fetch");

    let removing = request_change(&mut quorum, Remove(key()), Committed, 10);
    append(&mut quorum, &removing, 5, 11);
    assert!(quorum.leadership().is_some(), "it leads until its removal is committed");
    let fetched = fetch(&mut quorum, 5, 12);
    assert_eq!(replies(&fetched)[0], ErrorCode::None);
    assert!(fetched.contains(&Action::Resign { epoch: LeaderEpoch(1) }), "{fetched:?}");

    // An observer is not notified of the next leader. It must discover it immediately, or its broker would be fenced.
    let sent = |actions: &[Action]| match actions {
        [Action::SendRequest { id, request, .. }] => (*id, request.clone()),
        _ => panic!("{actions:?}"),
    };
    let (id, resignation) = sent(&step(&mut quorum, appended(5, 0), 13));
    assert!(matches!(resignation, Request::EndEpoch { .. }), "{resignation:?}");
    let reply =
        Reply { error: ErrorCode::None, epoch: LeaderEpoch(1), leader: None, content: ReplyContent::Nothing };
    let (_, discovery) =
        sent(&step(&mut quorum, Event::ResponseReceived { from: OTHER.id, id, reply: Some(reply) }, 14));
    assert!(matches!(discovery, Request::Fetch { .. }), "{discovery:?}");
    step(&mut quorum, Event::Tick, 10_000);
    assert_eq!((quorum.leader(), quorum.election().epoch), (None, LeaderEpoch(1)), "it never leads again");
}

/// A leader removed itself and stopped before the others replicated that. They cannot elect a node with a shorter log, so
/// it must campaign, or there would never be a leader again.
#[test]
fn a_removed_voter_can_lead_until_its_removal_is_replicated() {
    let mut voters = VoterHistory::new(VoterSet::from_voters([voter(key()), voter(OTHER)]).unwrap());
    voters.push(Offset(9), VoterSet::from_voters([voter(OTHER)]).unwrap());
    let log_epochs = vec![(LeaderEpoch(1), Offset(0))];
    let boot =
        RecoveredState { voters, voters_are_bootstrap: false, log_epochs, log_end: Offset(10), ..boot() };
    let mut quorum = Quorum::open(config(), boot, at(0)).unwrap();
    step(&mut quorum, Event::Start, 0);

    // Every vote is granted.
    let mut granted = 0;
    let mut ms = 0;
    let mut sent = Vec::new();
    while quorum.leader().is_none() && ms < 3000 {
        let event = match sent.pop() {
            Some(Action::SendRequest { to, id, request: Request::Vote { epoch, .. } }) => {
                granted += 1;
                let content = ReplyContent::Vote { is_granted: true };
                let reply = Some(Reply { error: ErrorCode::None, epoch, leader: None, content });
                Event::ResponseReceived { from: to, id, reply }
            }
            Some(_) => continue,
            None => Event::Tick,
        };
        ms += 1;
        sent.extend(step(&mut quorum, event, ms));
    }

    assert_eq!((quorum.leader(), granted), (Some(key().id), 2), "by a pre-vote and a vote, without its own");
}

/// An Apache Kafka voter names the failed leader even while it grants a pre-vote. Following that leader again would
/// prevent any election.
#[test]
fn a_vote_counts_though_it_names_the_old_leader() {
    let failed = ReplicaKey { id: NodeId(3), directory_id: Uuid([3; 16]) };
    let voters = VoterSet::from_voters([key(), OTHER, failed].map(voter)).unwrap();
    let election = ElectionState { epoch: LeaderEpoch(5), leader: Some(failed.id), voted: None };
    let boot = RecoveredState { voters: VoterHistory::new(voters), election: Some(election), ..boot() };
    let mut quorum = Quorum::open(config(), boot, at(0)).unwrap();
    let mut ms = 0;
    let mut sent = step(&mut quorum, Event::Start, 0);
    while quorum.leader() != Some(key().id) {
        let event = match sent.pop() {
            Some(Action::SendRequest { to, id, request: Request::Vote { epoch, is_pre_vote, .. } })
                if to == OTHER.id =>
            {
                let content = ReplyContent::Vote { is_granted: true };
                let leader = is_pre_vote.then_some(failed.id);
                Event::ResponseReceived {
                    from: to,
                    id,
                    reply: Some(Reply { error: ErrorCode::None, epoch, leader, content }),
                }
            }
            Some(_) => continue,
            None => Event::Tick,
        };
        ms += 10;
        assert!(ms < 20_000, "no leader was elected");

        sent.extend(step(&mut quorum, event, ms));
    }
}

/// Apache Kafka writes a voter's endpoints in any order. Treating that as a change would send updates forever.
#[test]
fn endpoints_in_another_order_are_the_same() {
    let endpoint = |port| VoterEndpoint { listener: format!("L{port}"), host: "127.0.0.1".into(), port };
    let known = Voter::new(key(), vec![endpoint(1), endpoint(2)]);
    assert!(known.is_equivalent(&Voter::new(key(), vec![endpoint(2), endpoint(1)])));
    assert!(!known.is_equivalent(&Voter::new(key(), vec![endpoint(2), endpoint(3)])));
}

/// The node's log ends with its removal, which the others may lack, so only it can be elected. After a restart it does
/// not know which of the earlier changes are committed.
#[test]
fn a_voter_with_an_uncommitted_removal_still_campaigns() {
    let others = VoterSet::from_voters([voter(OTHER)]).unwrap();
    let with_own = others.with(voter(key()));
    let mut voters = VoterHistory::new(others.clone());
    voters.push(Offset(1), with_own);
    voters.push(Offset(2), others);
    let boot = RecoveredState { voters, voters_are_bootstrap: false, log_end: Offset(3), ..boot() };
    let mut quorum = Quorum::open(config(), boot, at(0)).unwrap();
    let mut actions = step(&mut quorum, Event::Start, 0);
    actions.extend(step(&mut quorum, Event::Tick, 1000));
    let requests_vote = |action: &Action| matches!(action, Action::SendRequest { to, request: Request::Vote { .. }, .. } if *to == OTHER.id);
    assert!(actions.iter().any(requests_vote), "{actions:?}");
}
