//! Random clients against a coordinator whose log loses its uncommitted end now and then.
//!
//! Clients join, sync, send heartbeats, commit, leave, die silently and restart, static ones under their instance id.
//! The log is committed in jumps, and only then do responses reach clients. Appends fail, and coordinators are replaced
//! by ones built from the committed records alone. The invariants are in [`World::check`] and the response handlers.

use std::collections::VecDeque;

use super::*;
use crate::state::timers::Timer;

const GROUP: &str = "g";
const SESSION_MS: i32 = 10_000;
const REBALANCE_MS: i32 = 20_000;

#[derive(Clone, Debug, PartialEq)]
enum Phase {
    Out,
    /// Waits for the response to a request.
    Awaiting(RequestToken, RequestKind),
    Joined(Box<JoinGroupResponse>),
    In,
}

#[derive(Clone, Debug, PartialEq)]
enum RequestKind {
    Join,
    Sync,
    Heartbeat,
    Commit,
    Leave,
}

/// A consumer, as far as the coordinator can tell.
#[derive(Clone, Debug)]
struct Client {
    instance_id: Option<&'static str>,
    version: i16,
    member_id: String,
    generation: i32,
    phase: Phase,
    /// Changes what it subscribes with, so that it must rebalance.
    subscription_version: u64,
}

struct World {
    seed: u64,
    random: Random,
    harness: Harness,
    /// How much of the log survives the loss of the coordinator.
    committed: usize,
    pending: VecDeque<PendingReplies>,
    clients: Vec<Client>,
    /// Numbers the assignments, so that each is unique.
    attempts: u64,
    /// The assignment that each generation's members received.
    attempt_of_generation: BTreeMap<i32, u64>,
    offsets: BTreeMap<i32, i64>,
    /// Commits in flight. They apply even if their client is gone.
    commits: BTreeMap<RequestToken, (i32, i64)>,
    is_fault_free: bool,
    stable_seen: u64,
    fail_overs: u64,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let instances = ["i1", "i2", "i3"];
        let clients = (0..2 + random.below(5) as usize)
            .map(|index| Client {
                instance_id: instances.get(index).copied().filter(|_| random.one_in(2)),
                version: 3 + random.below(7) as i16,
                member_id: String::new(),
                generation: -1,
                phase: Phase::Out,
                subscription_version: 0,
            })
            .map(|client| match client.instance_id {
                Some(_) => Client { version: client.version.max(5), ..client },
                None => client,
            })
            .collect();

        World {
            seed,
            random,
            harness: Harness::new(),
            committed: 0,
            pending: VecDeque::new(),
            clients,
            attempts: 0,
            attempt_of_generation: BTreeMap::new(),
            offsets: BTreeMap::new(),
            commits: BTreeMap::new(),
            is_fault_free: false,
            stable_seen: 0,
            fail_overs: 0,
        }
    }

    fn step(&mut self) {
        let client = self.random.below(self.clients.len() as u64) as usize;
        match self.random.below(100) {
            0..70 => self.act(client),
            70..80 => self.pass_up_to(3_000),
            80..95 => self.commit_log(),
            95 => self.pass_up_to(30_000),
            96 if !self.is_fault_free => self.fail_over(),
            97 if !self.is_fault_free => self.restart(client),
            _ => {}
        }
        self.check();
    }

    /// The client restarts and loses its state.
    fn restart(&mut self, client: usize) {
        let client = &mut self.clients[client];
        client.member_id = String::new();
        client.generation = -1;
        client.phase = Phase::Out;
        client.subscription_version += 1;
    }

    fn act(&mut self, index: usize) {
        let client = self.clients[index].clone();
        match &client.phase {
            Phase::Awaiting(..) => {}
            Phase::Out => {
                if self.is_fault_free || !self.random.one_in(4) {
                    self.join(index);
                }
            }
            Phase::Joined(joined) => {
                if self.is_fault_free || !self.random.one_in(10) {
                    self.sync(index, joined);
                }
            }
            Phase::In => match self.random.below(20) {
                0 if !self.is_fault_free => self.leave(index),
                1 if !self.is_fault_free => {
                    self.clients[index].subscription_version += 1;
                    self.join(index);
                }
                2..8 => self.commit_offset(index),
                _ => self.heartbeat(index),
            },
        }
    }

    fn join(&mut self, index: usize) {
        let client = self.clients[index].clone();
        let metadata = [subscription(&["t"]), client.subscription_version.to_be_bytes().to_vec()].concat();
        let mut join = Join::new(GROUP).version(client.version).timeouts(SESSION_MS, REBALANCE_MS);
        join = join.member(&client.member_id);
        join.request.group_instance_id = client.instance_id.map(str::to_owned);
        join.request.protocols = vec![protocol("range", &metadata)];
        self.send(index, client.version, GroupRequest::JoinGroup(join.request), RequestKind::Join);
    }

    fn sync(&mut self, index: usize, joined: &JoinGroupResponse) {
        let client = self.clients[index].clone();
        let assigns = joined.leader == joined.member_id && !joined.skip_assignment;
        if assigns {
            self.attempts += 1;
        }

        let assignments =
            joined.members.iter().filter(|_| assigns).map(|member| SyncGroupRequestAssignment {
                member_id: member.member_id.clone(),
                assignment: assignment(
                    self.attempts,
                    joined.generation_id,
                    member.group_instance_id.as_deref().unwrap_or(&member.member_id),
                ),
            });

        let request = SyncGroupRequest {
            group_id: GROUP.to_owned(),
            generation_id: joined.generation_id,
            member_id: client.member_id.clone(),
            group_instance_id: client.instance_id.map(str::to_owned),
            protocol_type: Some("consumer".to_owned()),
            protocol_name: Some("range".to_owned()),
            assignments: assignments.collect(),
        };
        self.send(index, 5, GroupRequest::SyncGroup(request), RequestKind::Sync);
    }

    fn heartbeat(&mut self, index: usize) {
        let client = &self.clients[index];
        let request = HeartbeatRequest {
            group_id: GROUP.to_owned(),
            generation_id: client.generation,
            member_id: client.member_id.clone(),
            group_instance_id: client.instance_id.map(str::to_owned),
        };
        self.send(index, 4, GroupRequest::Heartbeat(request), RequestKind::Heartbeat);
    }

    fn commit_offset(&mut self, index: usize) {
        let client = &self.clients[index];
        let partition = self.random.below(2) as i32;
        let offset = self.random.below(1_000) as i64;
        let mut request =
            commit_request(GROUP, (client.generation, &client.member_id), ("t", partition, offset));
        request.group_instance_id = client.instance_id.map(str::to_owned);
        self.commits.insert(self.harness.peek_token(), (partition, offset));
        self.send(index, 9, GroupRequest::OffsetCommit(request), RequestKind::Commit);
    }

    fn leave(&mut self, index: usize) {
        let client = &self.clients[index];
        let member = MemberIdentity {
            member_id: client.member_id.clone(),
            group_instance_id: client.instance_id.map(str::to_owned),
            reason: None,
        };

        let request = LeaveGroupRequest {
            group_id: GROUP.to_owned(),
            members: vec![member],
            ..LeaveGroupRequest::default()
        };
        self.send(index, 5, GroupRequest::LeaveGroup(request), RequestKind::Leave);
    }

    fn send(&mut self, index: usize, version: i16, request: GroupRequest, kind: RequestKind) {
        let token = self.harness.next_token();
        self.clients[index].phase = Phase::Awaiting(token, kind);
        let decision = self.harness.decide(token, "client", version, &request);
        if !decision.records().is_empty() && !self.is_fault_free && self.random.one_in(10) {
            self.harness.coordinator.abort(decision, self.harness.now);
            let response = request.append_failed(version, ErrorCode::NotEnoughReplicas);
            self.deliver(Reply { token, response });
            return;
        }
        self.accept(decision);
    }

    fn accept(&mut self, decision: Decision) {
        let first_offset = Offset(self.harness.log.len() as i64);
        for record in decision.records() {
            self.harness.log.push(record.encode().expect("decided records can be encoded"));
        }
        self.pending.push_back(self.harness.coordinator.accept(decision, first_offset));
    }

    fn commit_log(&mut self) {
        self.committed = self.harness.log.len();
        for pending in std::mem::take(&mut self.pending) {
            pending.release().into_iter().for_each(|reply| self.deliver(reply));
        }
        for (partition, offset) in &self.offsets {
            assert_eq!(self.harness.fetch(GROUP, "t", *partition), *offset, "the last acknowledged commit");
        }
        if !self.is_fault_free && self.random.one_in(8) {
            self.check_rebuilt();
        }
    }

    fn fail_over(&mut self) {
        self.fail_overs += 1;
        self.harness.log.truncate(self.committed);
        let mut replies = self.harness.fail_over();
        for pending in std::mem::take(&mut self.pending) {
            replies.extend(pending.fail(ErrorCode::NotCoordinator));
        }
        replies.into_iter().for_each(|reply| self.deliver(reply));
    }

    fn pass_up_to(&mut self, milliseconds: u64) {
        let end = self.harness.now.instant + Duration::from_millis(self.random.below(milliseconds));
        while let Some(deadline) =
            self.harness.coordinator.next_deadline().filter(|deadline| *deadline <= end)
        {
            self.harness.set_clock(deadline.max(self.harness.now.instant));
            while let Some(decision) = self.harness.coordinator.on_timer(self.harness.now) {
                if !decision.records().is_empty() && !self.is_fault_free && self.random.one_in(4) {
                    self.harness.coordinator.abort(decision, self.harness.now);
                } else {
                    self.accept(decision);
                }
            }
        }
        self.harness.set_clock(end);
    }

    /// Delivers a response, if its client still waits for it.
    fn deliver(&mut self, Reply { token, response }: Reply) {
        if let (Some((partition, offset)), GroupResponse::OffsetCommit(response)) =
            (self.commits.remove(&token), &response)
            && response.topics[0].partitions[0].error_code == 0
        {
            self.offsets.insert(partition, offset);
        }

        let waits =
            |client: &Client| matches!(&client.phase, Phase::Awaiting(awaited, _) if *awaited == token);
        let Some(index) = self.clients.iter().position(waits) else { return };
        let Phase::Awaiting(_, kind) = self.clients[index].phase.clone() else { return };
        match (kind, response) {
            (RequestKind::Join, GroupResponse::JoinGroup(response)) => self.on_joined(index, response),
            (RequestKind::Sync, GroupResponse::SyncGroup(response)) => self.on_synced(index, &response),
            (RequestKind::Heartbeat, GroupResponse::Heartbeat(response)) => {
                self.on_error_code(index, ErrorCode::from_code(response.error_code));
            }
            (RequestKind::Commit, GroupResponse::OffsetCommit(response)) => {
                self.on_error_code(index, ErrorCode::from_code(response.topics[0].partitions[0].error_code));
            }
            (RequestKind::Leave, GroupResponse::LeaveGroup(_)) => self.restart(index),
            (kind, response) => panic!("expected a response to {kind:?}, got {response:?}"),
        }
    }

    fn on_joined(&mut self, index: usize, response: JoinGroupResponse) {
        let error = ErrorCode::from_code(response.error_code);
        let client = &mut self.clients[index];
        match error {
            ErrorCode::None => {
                client.member_id.clone_from(&response.member_id);
                client.generation = response.generation_id;
                client.phase = Phase::Joined(Box::new(response));
            }
            ErrorCode::MemberIdRequired => {
                assert!(client.version >= 4 && client.instance_id.is_none());
                client.member_id = response.member_id;
                client.phase = Phase::Out;
            }
            _ => self.on_error_code(index, error),
        }
    }

    fn on_synced(&mut self, index: usize, response: &SyncGroupResponse) {
        let error = ErrorCode::from_code(response.error_code);
        if !error.is_none() {
            self.on_error_code(index, error);
            return;
        }

        // All members of a generation get their parts of the same assignment.
        let client = &mut self.clients[index];
        let text = std::str::from_utf8(&response.assignment).expect("an assignment");
        let attempt: u64 = text.split(' ').next().and_then(|text| text.parse().ok()).expect("an attempt");
        let name = client.instance_id.unwrap_or(&client.member_id);
        assert_eq!(response.assignment, assignment(attempt, client.generation, name));

        let first = *self.attempt_of_generation.entry(client.generation).or_insert(attempt);
        assert_eq!(first, attempt, "two assignments in generation {}", client.generation);
        client.phase = Phase::In;
        self.stable_seen += 1;
    }

    /// What a client does about an error, as Kafka's clients do.
    fn on_error_code(&mut self, index: usize, error: ErrorCode) {
        let client = &mut self.clients[index];
        match error {
            ErrorCode::None => client.phase = Phase::In,
            ErrorCode::RebalanceInProgress
            | ErrorCode::IllegalGeneration
            | ErrorCode::NotCoordinator
            | ErrorCode::CoordinatorNotAvailable => client.phase = Phase::Out,
            ErrorCode::UnknownMemberId | ErrorCode::FencedInstanceId => {
                client.member_id = String::new();
                client.generation = -1;
                client.phase = Phase::Out;
            }
            other => panic!("unexpected error {other}"),
        }
    }

    fn check(&self) {
        let timers = |timer: &Timer| self.harness.coordinator.deadline_of(timer).is_some();
        for (group_id, group) in self.harness.coordinator.groups() {
            group.check();
            let group_id = group_id.clone();
            for member in group.members().filter(|member| !member.is_awaiting_response()) {
                let timer = Timer::Session { group_id: group_id.clone(), member_id: member.id.clone() };
                assert!(timers(&timer), "{} has no session timer", member.id);
            }
            match group.state {
                GroupState::PreparingRebalance => assert!(timers(&Timer::Join { group_id })),
                GroupState::CompletingRebalance => assert!(timers(&Timer::Sync { group_id })),
                GroupState::Empty | GroupState::Stable => {}
            }
        }
    }

    /// Checks that another node would load the same state.
    fn check_rebuilt(&self) {
        let ours = &self.harness.coordinator;
        let rebuilt = self.harness.rebuilt();
        assert_eq!(ours.offsets(), rebuilt.offsets());

        for (group_id, group) in ours.groups() {
            match (group.state, rebuilt.group(group_id)) {
                (GroupState::Empty | GroupState::Stable, Some((_, rebuilt))) => {
                    assert_eq!(group.to_record(), rebuilt.to_record());
                }
                // A group that only ever had offsets.
                (state, None) => assert!(state == GroupState::Empty && group.protocol_type.is_none()),
                _ => {}
            }
        }
    }

    /// Without further faults, all clients must converge on one stable generation.
    fn converge(&mut self) {
        self.is_fault_free = true;
        for _ in 0..100 {
            self.commit_log();
            for index in 0..self.clients.len() {
                self.act(index);
                self.commit_log();
            }
            self.pass_up_to(1_000);
            self.check();
        }

        self.check_rebuilt();
        assert_eq!(self.harness.state(GROUP), Some(GroupState::Stable));
        let group = self.harness.coordinator.group(GROUP).unwrap().1;
        for client in &self.clients {
            assert!(group.member(&client.member_id).is_some(), "{client:?} is not in the group");
            assert_eq!(client.generation, group.generation);
        }

        assert_eq!(group.member_count(), self.clients.len());
    }
}

fn assignment(attempt: u64, generation: i32, name: &str) -> Bytes {
    Bytes::from(format!("{attempt} {generation} {name}"))
}

fn run(seed: u64, steps: usize) -> World {
    struct PrintSeedOnPanic(u64);
    impl Drop for PrintSeedOnPanic {
        #[allow(clippy::print_stderr)] // how to repeat it
        fn drop(&mut self) {
            if std::thread::panicking() {
                eprintln!("seed {}", self.0);
            }
        }
    }

    let _guard = PrintSeedOnPanic(seed);
    let mut world = World::new(seed);
    for _ in 0..steps {
        world.step();
    }

    world.converge();
    assert_eq!(world.seed, seed);
    world
}

#[test]
fn random_clients_and_failing_coordinators() {
    let mut stable_seen = 0;
    let mut fail_overs = 0;
    for seed in 0..100 {
        let world = run(seed, 1_500);
        stable_seen += world.stable_seen;
        fail_overs += world.fail_overs;
    }
    assert!(stable_seen > 3_000 && fail_overs > 1_000, "{stable_seen} assignments, {fail_overs} fail-overs");
}

/// The same seed gives the same log, byte for byte.
#[test]
fn a_seed_repeats() {
    assert_eq!(run(7, 500).harness.log, run(7, 500).harness.log);
}
