//! A seeded, single-threaded simulation of several nodes. The network loses, delays and duplicates messages, and disks
//! lose unflushed data. Voters are added and removed; in runs with auto-join, whole disks are lost too.
//!
//! Invariants: each epoch has one leader, persisted epochs never decrease, a leader has all committed records, and nodes
//! agree on the flushed records below a committed offset. At the end the faults stop, but a minority stays down. A leader
//! must then be elected within ten seconds, and its appends must commit on every live node. Each voter change must add or
//! remove at most one voter.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use model::{Instant, LeaderEpoch, NodeId, Offset, Uuid};

use crate::*;

/// How long nodes, links and disks fail, and how long they may take to recover from that.
const FAULTS: Duration = Duration::from_secs(30);
const RECOVERY: Duration = Duration::from_secs(10);
/// The request timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) % limit
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    fn ms(&mut self, limit: u64) -> Duration {
        Duration::from_millis(self.below(limit))
    }
}

/// A record. Its value is unique.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Record {
    epoch: LeaderEpoch,
    value: u64,
    voters: Option<VoterSet>,
}

/// What survives a crash: the log up to its last flush, and any part of the rest.
struct Disk {
    replica: ReplicaKey,
    /// The voters that it was formatted with.
    first_voters: VoterSet,
    election: Option<ElectionState>,
    /// All records from offset 0, including those that a snapshot covers.
    records: Vec<Record>,
    flushed: usize,
    log_start: LogEnd,
    snapshot: Option<SnapshotId>,
}

struct Node {
    disk: Disk,
    process: Option<Process>,
    incarnation: u64,
}

struct Process {
    quorum: Quorum,
    committed: usize,
    /// Inbound requests: the sender, its request id, and the fetch offset.
    inbound: BTreeMap<RequestId, (usize, RequestId, usize)>,
    /// Outbound requests in flight, with the id of their destination.
    in_flight: BTreeMap<RequestId, NodeId>,
    fetched: BTreeMap<RequestId, Vec<Record>>,
    snapshot: Vec<Record>,
}

enum Message {
    Request { from: usize, to: usize, id: RequestId, request: Request },
    Reply { from: usize, to: usize, id: RequestId, reply: Reply, records: Vec<Record> },
    Timeout { node: usize, incarnation: u64, to: NodeId, id: RequestId },
    Flushed { node: usize, incarnation: u64, end: usize },
    Snapshot { node: usize, incarnation: u64, from: usize, id: SnapshotId },
}

struct World {
    seed: u64,
    rng: Rng,
    now: Instant,
    nodes: Vec<Node>,
    /// Whether nodes add themselves to the voter set.
    joins: bool,
    messages: BTreeMap<(Instant, u64), Message>,
    next_number: u64,
    blocked: BTreeSet<(usize, usize)>,
    is_failing: bool,
    leaders: BTreeMap<LeaderEpoch, (usize, u64)>,
    committed: Vec<Record>,
}

/// The sender of administrator requests. Responses to it are dropped.
const ADMINISTRATOR: usize = usize::MAX;

impl Disk {
    /// The `number`th disk of a node, formatted with these voters.
    fn new(node: usize, number: u8, first_voters: VoterSet) -> Self {
        let replica =
            ReplicaKey { id: NodeId(node as i32), directory_id: Uuid([16 * number + node as u8 + 1; 16]) };
        Self {
            replica,
            first_voters,
            election: None,
            records: Vec::new(),
            flushed: 0,
            log_start: LogEnd::default(),
            snapshot: None,
        }
    }

    /// Sets of voters in the log from `start` on.
    fn voters_from(&self, start: usize) -> Vec<(Offset, VoterSet)> {
        let records = self.records.iter().enumerate().skip(start);
        records.filter_map(|(offset, record)| Some((Offset(offset as i64), record.voters.clone()?))).collect()
    }

    /// The voters as of an offset.
    fn voters_at(&self, end: usize) -> &VoterSet {
        self.records[..end]
            .iter()
            .rev()
            .find_map(|record| record.voters.as_ref())
            .unwrap_or(&self.first_voters)
    }
}

/// A node's voter entry. A different port simulates a changed endpoint.
fn voter(replica: ReplicaKey, port: u16) -> Voter {
    let endpoint =
        VoterEndpoint { listener: "CONTROLLER".into(), host: format!("node-{}", replica.id), port };
    Voter::new(replica, vec![endpoint])
}

/// A node's placeholder id as a bootstrap server; `node_of` is the inverse.
fn bootstrap_id(node: usize) -> NodeId {
    NodeId(-2 - node as i32)
}

fn node_of(id: NodeId) -> usize {
    if id.0 < 0 { (-2 - id.0) as usize } else { id.0 as usize }
}

#[test]
#[allow(clippy::print_stdout, reason = "the seed of a failure is shown with it")]
fn invariants_hold_under_crashes_partitions_and_lost_messages() {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    let seeds = match number("OTTLA_SEED") {
        Some(seed) => seed..seed + 1,
        None => 0..number("OTTLA_SEED_COUNT").unwrap_or(300),
    };
    let count = seeds.end - seeds.start;
    let mut elections = 0;
    let mut changes = 0;
    for seed in seeds {
        println!("OTTLA_SEED={seed}");
        let mut world = World::new(seed);
        world.run();
        elections += world.leaders.len() as u64;
        changes += world.check_changes() as u64;
    }

    assert!(elections > count, "{elections} elections in {count} runs are too few");
    println!("{elections} elections, {changes} changes of voters");
    assert!(changes > count, "{changes} changes of voters in {count} runs are too few");
}

impl World {
    fn new(seed: u64) -> Self {
        let mut rng = Rng(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
        (0..8).for_each(|_| _ = rng.below(2));
        let voter_count = [1, 2, 3, 3, 3, 4, 5][rng.below(7) as usize];
        let node_count = voter_count + rng.below(3) as usize;
        let no_voters = VoterSet::from_static([]);
        let first = (0..voter_count).map(|node| voter(Disk::new(node, 0, no_voters.clone()).replica, 0));
        let first = VoterSet::from_voters(first).unwrap();
        let nodes = (0..node_count).map(|node| {
            let voters = if node < voter_count { &first } else { &no_voters };
            Node { disk: Disk::new(node, 0, voters.clone()), process: None, incarnation: 0 }
        });
        let joins = rng.one_in(3);
        Self {
            seed,
            rng,
            now: Instant::default(),
            nodes: nodes.collect(),
            joins,
            messages: BTreeMap::new(),
            next_number: 0,
            blocked: BTreeSet::new(),
            is_failing: true,
            leaders: BTreeMap::new(),
            committed: Vec::new(),
        }
    }

    fn run(&mut self) {
        (0..self.nodes.len()).for_each(|node| self.start(node));
        let end = Instant::default() + FAULTS;
        while self.now < end {
            self.run_next(end);
            self.inject_fault();
            self.write();
            self.change_voters();
        }

        self.is_failing = false;
        self.blocked.clear();
        let dead = self.some_minority();
        let is_alive = |(node, _): &(usize, &Node)| !dead.contains(node);
        for node in 0..self.nodes.len() {
            if dead.contains(&node) { self.crash(node) } else { self.start(node) }
        }

        let end = end + RECOVERY;
        while self.now < end {
            self.run_next(end);
        }

        self.write_all();
        let living = self.nodes.iter().enumerate().filter(is_alive);
        let written = living.map(|(_, node)| node.disk.records.len()).max().unwrap();
        let end = end + Duration::from_secs(2);
        while self.now < end {
            self.run_next(end);
        }

        for (number, node) in self.nodes.iter().enumerate().filter(is_alive) {
            let committed = node.process.as_ref().map(|process| process.committed);
            let role = node.process.as_ref().map(|process| &process.quorum);
            assert!(committed >= Some(written), "node {number} has {committed:?} of {written}: {role:#?}");
        }
    }

    /// The latest voter set of each log. Any of them may take effect.
    fn newest_voters(&self) -> impl Iterator<Item = &VoterSet> {
        self.nodes.iter().map(|node| node.disk.voters_at(node.disk.records.len()))
    }

    /// Whether these voters have their disks, and are a majority without `dead`.
    fn can_elect(&self, voters: &VoterSet, dead: &BTreeSet<usize>) -> bool {
        let has_disk = |voter: &&Voter| self.nodes[node_of(voter.key.id)].disk.replica == voter.key;
        let living = voters.iter().filter(has_disk).filter(|voter| !dead.contains(&node_of(voter.key.id)));
        voters.is_empty() || living.count() >= voters.majority()
    }

    /// A random set of nodes that can stay down without costing the quorum its majority.
    fn some_minority(&mut self) -> BTreeSet<usize> {
        let mut dead = BTreeSet::new();
        for _ in 0..self.rng.below(4) {
            let mut more = dead.clone();
            more.insert(self.rng.below(self.nodes.len() as u64) as usize);
            if self.newest_voters().all(|voters| self.can_elect(voters, &more)) {
                dead = more;
            }
        }
        dead
    }

    /// How often the voters changed, each time by one.
    fn check_changes(&self) -> usize {
        let sets = self.committed.iter().filter_map(|record| record.voters.as_ref());
        let keys = sets.map(|voters| voters.iter().map(|voter| voter.key).collect::<BTreeSet<_>>());
        let keys: Vec<_> = keys.collect();
        let differences = keys.windows(2).map(|pair| pair[0].symmetric_difference(&pair[1]).count());
        differences.inspect(|count| assert!(*count <= 1, "{count} voters changed at once")).sum()
    }

    /// Runs the next timer or message, if it is due before `end`.
    fn run_next(&mut self, end: Instant) {
        let deadline = |(node, state): (usize, &Node)| {
            Some((state.process.as_ref()?.quorum.next_deadline()?.max(self.now), node))
        };
        let timer = self.nodes.iter().enumerate().filter_map(deadline).min();
        let message = self.messages.first_key_value().map(|(key, _)| key.0);

        match (timer, message) {
            (Some((index, node)), message)
                if index < end && message.is_none_or(|message| index < message) =>
            {
                // Always advance the clock, or a deadline without effect would loop forever.
                self.now = index + Duration::from_nanos(1);
                self.step(node, Event::Tick);
            }
            (_, Some(index)) if index < end => {
                self.now = self.now.max(index);
                let (_, message) = self.messages.pop_first().unwrap();
                self.deliver(message);
            }
            _ => self.now = end,
        }
    }

    fn inject_fault(&mut self) {
        let node = self.rng.below(self.nodes.len() as u64) as usize;
        match self.rng.below(4000) {
            0..4 => self.crash(node),
            4..40 => self.start(node),
            40..44 => drop(self.blocked.insert((node, self.rng.below(self.nodes.len() as u64) as usize))),
            44..46 => (0..self.nodes.len()).for_each(|other| {
                self.blocked.extend([(node, other), (other, node)]);
            }),
            46..52 => self.blocked.clear(),
            52..53 => self.step(node, Event::Shutdown),
            53..54 if self.joins => self.lose_disk(node),
            _ => {}
        }
    }

    /// Whether every voter still has its disk.
    fn has_all_disks(&self) -> bool {
        let mut voters = self.newest_voters().flat_map(VoterSet::iter);
        voters.all(|voter| self.nodes[node_of(voter.key.id)].disk.replica == voter.key)
    }

    /// Restarts a node with an empty disk, unless another voter's is lost too, which the quorum need not survive.
    fn lose_disk(&mut self, index: usize) {
        let lost = BTreeSet::from([index]);
        if self.has_all_disks() && self.newest_voters().all(|voters| self.can_elect(voters, &lost)) {
            self.crash(index);
            let number = self.nodes[index].disk.replica.directory_id.0[0] / 16 + 1;
            self.nodes[index].disk = Disk::new(index, number, VoterSet::from_static([]));
            self.start(index);
        }
    }

    /// Sends a voter change to a random node, unless a voter that lost its disk has yet to be replaced.
    fn change_voters(&mut self) {
        if !self.rng.one_in(15) || !self.has_all_disks() {
            return;
        }

        let [index, about] = [(); 2].map(|()| self.rng.below(self.nodes.len() as u64) as usize);
        let replica = self.nodes[about].disk.replica;
        let change = match self.rng.below(5) {
            0..2 => VoterChange::Add(voter(replica, 0)),
            2..4 => VoterChange::Remove(replica),
            _ => VoterChange::Update(voter(replica, 1)),
        };

        let stage = if self.rng.one_in(2) { ChangeStage::Appended } else { ChangeStage::Committed };
        let id = RequestId(self.number());
        if let Some(process) = &mut self.nodes[index].process {
            process.inbound.insert(id, (ADMINISTRATOR, id, 0));
            let request = Request::ChangeVoters { epoch: None, change, stage };
            self.step(index, Event::RequestReceived { id, request });
        }
    }

    fn start(&mut self, index: usize) {
        if self.nodes[index].process.as_ref().is_some_and(|process| !process.quorum.is_stopping()) {
            return;
        }

        self.crash(index);
        let node_count = self.nodes.len();
        let node = &mut self.nodes[index];
        node.incarnation += 1;

        let disk = &node.disk;
        let mut epochs: Vec<(LeaderEpoch, Offset)> = Vec::new();
        for (offset, record) in disk.records.iter().enumerate().skip(disk.log_start.offset.0 as usize) {
            if epochs.last().is_none_or(|(epoch, _)| *epoch < record.epoch) {
                epochs.push((record.epoch, Offset(offset as i64)));
            }
        }

        let covered = disk.snapshot.map_or(0, |id| id.end_offset.0 as usize);
        let mut voters = VoterHistory::new(disk.voters_at(covered).clone());
        disk.voters_from(covered).into_iter().for_each(|(offset, set)| voters.push(offset, set));

        let boot = RecoveredState {
            election: disk.election,
            voters,
            voters_are_bootstrap: false,
            log_start: disk.log_start,
            log_epochs: epochs,
            log_end: Offset(disk.records.len() as i64),
            snapshot: disk.snapshot,
            bytes_since_snapshot: 0,
            seed: self.rng.below(u64::MAX),
        };

        let config = QuorumConfig {
            replica: disk.replica,
            endpoints: voter(disk.replica, 0).endpoints,
            auto_join: self.joins,
            bootstrap_servers: (0..node_count).map(bootstrap_id).collect(),
            timeouts: Timeouts::default(),
            snapshot: SnapshotPolicy { record_bytes_max: 40, interval_max: Some(Duration::from_secs(5)) },
        };

        node.process = Some(Process {
            quorum: Quorum::open(config, boot, self.now).unwrap(),
            committed: 0,
            inbound: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            fetched: BTreeMap::new(),
            snapshot: Vec::new(),
        });

        // What recovery found may never have been flushed.
        self.flush_soon(index);
        self.step(index, Event::Start);
    }

    fn crash(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        node.process = None;
        let torn = self.rng.below((node.disk.records.len() - node.disk.flushed) as u64 + 1);
        node.disk.records.truncate(node.disk.flushed + torn as usize);
        node.disk.flushed = node.disk.records.len();
    }

    /// Sometimes appends on a random node, if it is the leader.
    fn write(&mut self) {
        let node = self.rng.below(self.nodes.len() as u64) as usize;
        if self.rng.one_in(20) {
            self.append(node);
        }
    }

    fn write_all(&mut self) {
        (0..self.nodes.len()).for_each(|node| self.append(node));
    }

    fn append(&mut self, index: usize) {
        let process = self.nodes[index].process.as_ref();
        let Some(leadership) = process.and_then(|process| process.quorum.leadership()) else { return };
        let event = self.append_records(index, leadership.epoch(), 1 + self.seed % 3, Vec::new());
        self.step(index, event);
    }

    fn append_records(
        &mut self,
        index: usize,
        epoch: LeaderEpoch,
        count: u64,
        voters: Vec<(Offset, VoterSet)>,
    ) -> Event {
        for _ in 0..count {
            let value = self.number();
            let records = &mut self.nodes[index].disk.records;
            let offset = Offset(records.len() as i64);
            let set = voters.iter().find(|(index, _)| *index == offset).map(|(_, set)| set.clone());
            records.push(Record { epoch, value, voters: set });
        }
        let end = self.flush_soon(index);
        Event::Appended { epoch, end, size_bytes: count, voters }
    }

    fn flush_soon(&mut self, index: usize) -> Offset {
        let end = self.nodes[index].disk.records.len();
        let incarnation = self.nodes[index].incarnation;
        let delay = self.rng.ms(6);
        self.post(delay, Message::Flushed { node: index, incarnation, end });
        Offset(end as i64)
    }

    fn number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number
    }

    fn post(&mut self, delay: Duration, message: Message) {
        let key = (self.now + delay, self.number());
        self.messages.insert(key, message);
    }

    /// Sends over the network.
    fn send(&mut self, from: usize, to: usize, message: impl Fn() -> Message) {
        let copies = match self.rng.below(40) {
            0 if self.is_failing => 0,
            1 if self.is_failing => 2,
            _ => 1,
        };
        for _ in 0..copies {
            let delay =
                if self.is_failing && self.rng.one_in(30) { self.rng.ms(3000) } else { self.rng.ms(10) };
            if !self.blocked.contains(&(from, to)) {
                self.post(delay, message());
            }
        }
    }

    fn deliver(&mut self, message: Message) {
        match message {
            Message::Request { from, to, id, request } => {
                let own_id = RequestId(self.number());
                let Some(process) = &mut self.nodes[to].process else { return };
                let start = match &request {
                    Request::Fetch { log_end, .. } => log_end.offset.0 as usize,
                    _ => 0,
                };
                process.inbound.insert(own_id, (from, id, start));
                self.step(to, Event::RequestReceived { id: own_id, request });
            }
            Message::Reply { from, to, id, reply, records } => {
                let Some(process) = &mut self.nodes[to].process else { return };
                // After a restart, the request id may belong to a request to another node.
                let sent_to = process.in_flight.get(&id).copied().filter(|sent_to| node_of(*sent_to) == from);
                if let Some(sent_to) = sent_to {
                    process.in_flight.remove(&id);
                    process.fetched.insert(id, records);
                    self.step(to, Event::ResponseReceived { from: sent_to, id, reply: Some(reply) });
                }
            }
            Message::Timeout { node, incarnation, to, id } => {
                let process = self.nodes[node].process_of(incarnation);
                if process.is_some_and(|process| process.in_flight.remove(&id).is_some()) {
                    // A false report costs only time.
                    let is_wrong = self.is_failing && self.rng.one_in(4);
                    if is_wrong || self.nodes[node_of(to)].process.is_none() {
                        self.step(node, Event::ProcessExited(to));
                    }
                    self.step(node, Event::ResponseReceived { from: to, id, reply: None });
                }
            }
            Message::Flushed { node, incarnation, end } => {
                let state = &mut self.nodes[node];
                if state.incarnation == incarnation
                    && state.process.is_some()
                    && end <= state.disk.records.len()
                {
                    state.disk.flushed = state.disk.flushed.max(end);
                    self.step(node, Event::Flushed { end: Offset(end as i64) });
                }
            }
            Message::Snapshot { node, incarnation, from, id } => {
                let source = &self.nodes[from];
                let is_complete = source.process.is_some()
                    && source.disk.snapshot == Some(id)
                    && !self.blocked.contains(&(from, node));
                let records =
                    source.disk.records[..id.end_offset.0 as usize * usize::from(is_complete)].to_vec();
                if let Some(process) = self.nodes[node].process_of(incarnation) {
                    process.snapshot = records;
                    self.step(node, Event::SnapshotFetched { id, is_complete });
                }
            }
        }
    }

    fn step(&mut self, index: usize, event: Event) {
        let mut events = VecDeque::from([event]);
        while let Some(event) = events.pop_front() {
            let crashes = self.is_failing && self.rng.one_in(60);
            let writes_first = self.rng.one_in(2);
            let Node { disk, process: Some(process), .. } = &mut self.nodes[index] else { return };
            let step = process.quorum.step(event, self.now);
            let actions = match step.unwrap_or_else(|error| panic!("node {index}: {error}")) {
                Step::Act(actions) => actions,
                Step::Persist(persist) => {
                    let state = *persist.state();
                    assert!(
                        disk.election.is_none_or(|before| before.epoch <= state.epoch),
                        "the epoch decreased"
                    );

                    if !crashes || writes_first {
                        disk.election = Some(state);
                    }
                    if crashes {
                        return self.crash(index);
                    }
                    process.quorum.persisted(persist)
                }
            };
            for action in actions {
                self.act(index, action, &mut events);
            }
        }
    }

    fn act(&mut self, index: usize, action: Action, events: &mut VecDeque<Event>) {
        let incarnation = self.nodes[index].incarnation;
        match action {
            Action::Lead(leadership) => {
                let before = self.leaders.insert(leadership.epoch(), (index, incarnation));
                assert_eq!(before, None, "epoch {} has two leaders", leadership.epoch());
                let disk = &self.nodes[index].disk;
                assert_eq!(disk.election.map(|election| election.epoch), Some(leadership.epoch()));
                assert!(
                    disk.records.starts_with(&self.committed),
                    "node {index} leads without all committed records"
                );
            }
            Action::Append(batch) => {
                let voters = batch.voters(Offset(self.nodes[index].disk.records.len() as i64));
                events.push_back(self.append_records(index, batch.epoch, batch.records.len() as u64, voters));
            }
            Action::Commit(offset) => self.commit(index, offset.0 as usize),
            Action::TakeSnapshot(id) => self.take_snapshot(index, id, events),
            Action::Resign { epoch } => {
                // An append may have been in flight.
                let count = self.rng.below(2);
                events.push_back(self.append_records(index, epoch, count, Vec::new()));
            }
            Action::SendRequest { to, id, request } => {
                let to_node = node_of(to);
                self.nodes[index].process.as_mut().unwrap().in_flight.insert(id, to);
                self.send(index, to_node, || Message::Request {
                    from: index,
                    to: to_node,
                    id,
                    request: request.clone(),
                });
                self.post(REQUEST_TIMEOUT, Message::Timeout { node: index, incarnation, to, id });
            }
            Action::Reply { id, reply } => {
                let inbound = self.nodes[index].process.as_mut().unwrap().inbound.remove(&id);
                let (to, id, start) = inbound.expect("each request gets one response");
                if to == ADMINISTRATOR {
                    return;
                }

                let records = match reply.content {
                    ReplyContent::Fetch { fetched: Fetched::Records, .. } => {
                        let behind = &self.nodes[index].disk.records[start..];
                        behind[..behind.len().min(1 + self.rng.below(5) as usize)].to_vec()
                    }
                    _ => Vec::new(),
                };

                self.send(index, to, || Message::Reply {
                    from: index,
                    to,
                    id,
                    reply,
                    records: records.clone(),
                });
            }
            Action::Replicate(id) => {
                let node = &mut self.nodes[index];
                let records = node.process.as_mut().unwrap().fetched.remove(&id).unwrap();
                assert!(!records.is_empty());

                let is_corrupt = self.is_failing && self.rng.one_in(50);
                let records = if is_corrupt { Vec::new() } else { records };
                let disk = &mut self.nodes[index].disk;
                let base = disk.records.len() as i64;
                let batches =
                    (base..).map(Offset).zip(&records).map(|(offset, record)| (record.epoch, offset));
                let batches = batches.collect();
                let size_bytes = records.len() as u64;
                disk.records.extend(records);

                let voters = disk.voters_from(base as usize);
                let end = self.flush_soon(index);
                events.push_back(Event::Replicated { batches, end, size_bytes, voters });
            }
            Action::Truncate(end) => {
                let node = &mut self.nodes[index];
                assert!(
                    end.0 as usize >= node.process.as_ref().unwrap().committed,
                    "committed records are truncated"
                );
                node.disk.records.truncate(end.0 as usize);
                node.disk.flushed = node.disk.flushed.min(end.0 as usize);
            }
            Action::FetchSnapshot { from, id } => {
                let delay = self.rng.ms(300);
                self.post(delay, Message::Snapshot { node: index, incarnation, from: from.0 as usize, id });
            }
            Action::InstallSnapshot(id) => {
                let node = &mut self.nodes[index];
                let records = std::mem::take(&mut node.process.as_mut().unwrap().snapshot);
                assert_eq!(records.len() as i64, id.end_offset.0);
                assert!(self.committed.starts_with(&records), "the snapshot has uncommitted records");

                let log_start = LogEnd { epoch: id.epoch, offset: id.end_offset };
                let flushed = records.len();
                let disk = &mut node.disk;
                disk.records = records;
                disk.flushed = flushed;
                disk.log_start = log_start;
                disk.snapshot = Some(id);
                events.push_back(Event::SnapshotInstalled(id, disk.voters_at(flushed).clone()));
                self.commit(index, flushed);
            }
        }
    }

    fn take_snapshot(&mut self, index: usize, id: SnapshotId, events: &mut VecDeque<Event>) {
        let node = &mut self.nodes[index];
        assert_eq!(node.process.as_ref().unwrap().committed as i64, id.end_offset.0);
        let end = id.end_offset.0 as usize;
        assert_eq!(node.disk.records[end - 1].epoch, id.epoch);

        let voters = node.process.as_ref().unwrap().quorum.committed_voters();
        assert_eq!(voters, node.disk.voters_at(end), "the snapshot of {end} has other voters");
        if self.rng.one_in(4) {
            return events.push_back(Event::SnapshotFailed(id));
        }

        node.disk.snapshot = Some(id);
        events.push_back(Event::SnapshotWritten(id));
        if self.rng.one_in(2) {
            node.disk.log_start = LogEnd { epoch: id.epoch, offset: id.end_offset };
            events.push_back(Event::LogStartMoved(node.disk.log_start));
        }
    }

    fn commit(&mut self, index: usize, end: usize) {
        let node = &mut self.nodes[index];
        let process = node.process.as_mut().unwrap();
        assert!(end >= process.committed, "node {index}: the high watermark decreased");
        assert!(end <= node.disk.flushed, "node {index}: committed {end}, on disk {}", node.disk.flushed);
        process.committed = end;
        let records = &node.disk.records[..end];
        let common = end.min(self.committed.len());
        assert_eq!(records[..common], self.committed[..common], "node {index} has other records");
        self.committed.extend_from_slice(&records[common..]);
    }
}

impl Node {
    fn process_of(&mut self, incarnation: u64) -> Option<&mut Process> {
        self.process.as_mut().filter(|_| self.incarnation == incarnation)
    }
}
