//! Raft's rules, as node 1 of three voters applies them. The tests play the other two.

use super::*;

const SECOND: ReplicaKey = ReplicaKey { id: NodeId(2), directory_id: Uuid([2; 16]) };
const THIRD: ReplicaKey = ReplicaKey { id: NodeId(3), directory_id: Uuid([3; 16]) };
/// Where the log of node 1 ends when it starts.
const OWN_END: LogEnd = LogEnd { epoch: LeaderEpoch(2), offset: Offset(10) };
const NEXT_EPOCH: LeaderEpoch = LeaderEpoch(3);
const GRANTED: ReplyContent = ReplyContent::Vote { is_granted: true };

struct Node {
    quorum: Quorum,
    now_ms: u64,
    /// The requests that the node has sent and that no test has taken yet, the newest last.
    sent: Vec<SentRequest>,
}

struct SentRequest {
    to: NodeId,
    id: RequestId,
    epoch: LeaderEpoch,
}

fn voter_set(keys: &[ReplicaKey]) -> VoterSet {
    VoterSet::from_voters(keys.iter().copied().map(voter)).unwrap()
}

impl Node {
    fn start() -> Node {
        Node::start_with(VoterHistory::new(voter_set(&[key(), SECOND, THIRD])))
    }

    fn start_with(voters: VoterHistory) -> Node {
        let recovered = RecoveredState {
            voters,
            voters_are_bootstrap: false,
            log_epochs: vec![(OWN_END.epoch, Offset(0))],
            log_end: OWN_END.offset,
            ..boot()
        };
        let quorum = Quorum::open(config(), recovered, at(0)).unwrap();

        let mut node = Node { quorum, now_ms: 0, sent: Vec::new() };
        node.step(Event::Flushed { end: OWN_END.offset });
        node.step(Event::Start);
        node
    }

    /// Starts the node, and lets it win the pre-vote and the vote of [`NEXT_EPOCH`] and flush its records up to `end`.
    fn lead_up_to(end: Offset) -> Node {
        let mut node = Node::start();
        node.grant_next_request(SECOND);
        node.grant_next_request(SECOND);

        node.step(Event::Appended { epoch: NEXT_EPOCH, end, size_bytes: 1, voters: Vec::new() });
        node.step(Event::Flushed { end });
        node
    }

    fn step(&mut self, event: Event) -> Vec<Action> {
        let actions = step(&mut self.quorum, event, self.now_ms);
        for action in &actions {
            if let Action::SendRequest { to, id, .. } = action {
                self.sent.push(SentRequest { to: *to, id: *id, epoch: self.quorum.election().epoch });
            }
        }
        actions
    }

    fn receive(&mut self, request: Request) -> Vec<Action> {
        self.step(Event::RequestReceived { id: RequestId(0), request })
    }

    /// Takes the newest request to `peer`. Time passes until there is one.
    fn next_request_to(&mut self, peer: ReplicaKey) -> SentRequest {
        loop {
            if let Some(index) = self.sent.iter().rposition(|request| request.to == peer.id) {
                return self.sent.remove(index);
            }
            assert!(self.now_ms < 20_000, "no request was sent to node {}", peer.id);
            self.now_ms += 10;
            self.step(Event::Tick);
        }
    }

    fn respond(&mut self, request: SentRequest, content: ReplyContent) -> Vec<Action> {
        let reply =
            Reply { error: ErrorCode::None, epoch: request.epoch, leader: self.quorum.leader(), content };
        self.step(Event::ResponseReceived { from: request.to, id: request.id, reply: Some(reply) })
    }

    fn grant_next_request(&mut self, peer: ReplicaKey) {
        let request = self.next_request_to(peer);
        self.respond(request, GRANTED);
    }

    fn votes_for(&mut self, candidate: ReplicaKey, log_end: LogEnd) -> bool {
        let actions = self.receive(Request::Vote {
            epoch: NEXT_EPOCH,
            candidate,
            voter: key(),
            log_end,
            is_pre_vote: false,
        });
        actions.iter().any(|action| matches!(action, Action::Reply { reply, .. } if reply.content == GRANTED))
    }

    fn receive_fetch(&mut self, replica: ReplicaKey, log_end: LogEnd) {
        self.receive(Request::Fetch {
            epoch: NEXT_EPOCH,
            replica,
            log_end,
            high_watermark: None,
            wait_max: Duration::ZERO,
        });
    }

    fn follow(&mut self, leader: ReplicaKey) {
        self.sent.clear();
        self.step(Event::LeaderFound { epoch: NEXT_EPOCH, leader: leader.id });
        assert_eq!(self.quorum.leader(), Some(leader.id));
    }
}

#[test]
fn only_one_candidate_gets_the_vote_of_an_epoch() {
    let mut node = Node::start();

    assert!(node.votes_for(SECOND, OWN_END));
    assert!(!node.votes_for(THIRD, OWN_END));
    assert!(node.votes_for(SECOND, OWN_END), "a repeated request gets the same response");
}

#[test]
fn a_shorter_log_gets_no_vote() {
    let mut node = Node::start();

    assert!(!node.votes_for(SECOND, LogEnd { offset: Offset(9), ..OWN_END }));
    assert!(node.votes_for(THIRD, OWN_END));
}

#[test]
fn a_longer_log_of_an_older_epoch_gets_no_vote() {
    let mut node = Node::start();

    assert!(!node.votes_for(SECOND, LogEnd { epoch: LeaderEpoch(1), offset: Offset(20) }));
    assert!(node.votes_for(THIRD, OWN_END));
}

#[test]
fn a_candidate_needs_a_second_vote_and_a_late_pre_vote_is_none() {
    let mut node = Node::start();
    let delayed_pre_vote = node.next_request_to(THIRD);
    node.grant_next_request(SECOND);
    assert_eq!(node.quorum.election().epoch, NEXT_EPOCH, "one pre-vote makes the node a candidate");
    assert_eq!(node.quorum.leader(), None, "its own vote is no majority");

    node.respond(delayed_pre_vote, GRANTED);
    assert_eq!(node.quorum.leader(), None, "a pre-vote is no vote");

    node.grant_next_request(SECOND);
    assert_eq!(node.quorum.leader(), Some(key().id));
}

#[test]
fn a_commit_needs_a_second_voter_with_the_same_records() {
    let end = Offset(11);
    let mut node = Node::lead_up_to(end);
    assert_eq!(node.quorum.committed(), None, "only the leader has the record");

    node.receive_fetch(THIRD, LogEnd { epoch: OWN_END.epoch, offset: end });
    assert_eq!(node.quorum.committed(), None, "the follower has another record at that offset");

    node.receive_fetch(SECOND, LogEnd { epoch: NEXT_EPOCH, offset: end });
    assert_eq!(node.quorum.committed(), Some(end));
}

#[test]
fn a_truncation_restores_the_earlier_voters() {
    let all = voter_set(&[key(), SECOND, THIRD]);
    let removal_offset = Offset(9);
    let mut voters = VoterHistory::new(all.clone());
    voters.push(removal_offset, voter_set(&[key(), SECOND]));
    let mut node = Node::start_with(voters);
    node.follow(SECOND);

    let fetch = node.next_request_to(SECOND);
    let fetched = Fetched::Diverging(LogEnd { offset: removal_offset, ..OWN_END });
    let actions = node.respond(fetch, ReplyContent::Fetch { high_watermark: None, fetched });

    assert!(actions.contains(&Action::Truncate(removal_offset)), "{actions:?}");
    assert_eq!(*node.quorum.voters(), all);
}

#[test]
fn an_observer_turns_to_another_voter_when_its_leader_does_not_respond() {
    let mut observer = Node::start_with(VoterHistory::new(voter_set(&[SECOND, THIRD])));
    observer.follow(SECOND);

    while observer.sent.iter().all(|request| request.to != THIRD.id) {
        assert!(observer.now_ms < 20_000, "the observer fetches only from its unresponsive leader");
        observer.now_ms += 100;
        for request in std::mem::take(&mut observer.sent) {
            observer.step(Event::ResponseReceived { from: request.to, id: request.id, reply: None });
        }
        observer.step(Event::Tick);
    }
}
