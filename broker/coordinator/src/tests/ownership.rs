//! Random members of both protocols in one group. No partition may ever be consumed by two of them, and once the faults
//! stop, every subscribed partition must get an owner.
//!
//! Members join, leave, crash, resubscribe, revoke slowly and lose responses. Topics change, jobs are late or lost, and
//! the coordinator fails over to a compacted log.

use std::collections::BTreeSet;

use wire::consumer_protocol_assignment::TopicPartition;

use super::consumer_groups::{Consumer, Owned, assignment_of};
use super::*;
use crate::protocol::consumer_protocol;

const TOPICS: [&str; 3] = ["t", "u", "v"];

enum Protocol {
    /// `assigned` is what the member has not finished adopting. It sends all fields if `must_report`.
    Consumer { assigned: Option<Owned>, must_report: bool },
    /// An eager member, with the request that it waits for.
    Classic { pending: Option<RequestToken>, must_join: bool },
}

struct Client {
    state: Consumer,
    protocol: Protocol,
}

struct Run {
    harness: Harness,
    random: Random,
    clients: [Option<Client>; 6],
    has_faults: bool,
    seed: u64,
}

impl Run {
    fn fault(&mut self, one_in: u64) -> bool {
        self.has_faults && self.random.one_in(one_in)
    }

    fn subscription(&mut self) -> Vec<String> {
        TOPICS.iter().filter(|_| !self.random.one_in(3)).map(|name| name.to_string()).collect()
    }

    fn start(&mut self, slot: usize) -> Client {
        let mut state = Consumer { names: self.subscription(), ..Consumer::default() };
        if slot < 2 {
            return Client { state, protocol: Protocol::Classic { pending: None, must_join: true } };
        }
        state.id = format!("member-{}", self.random.next());
        state.instance_id = (slot >= 4).then(|| format!("instance-{slot}"));
        state.regex = self.random.one_in(3).then(|| "[uv]".to_owned());
        state.assignor = self.random.one_in(4).then(|| "range".to_owned());
        Client { state, protocol: Protocol::Consumer { assigned: None, must_report: true } }
    }

    /// One second, in which each client acts once.
    fn tick(&mut self) {
        for slot in 0..self.clients.len() {
            self.clients[slot] = match self.clients[slot].take() {
                None if self.fault(if slot < 2 { 10 } else { 30 }) => Some(self.start(slot)),
                None => None,
                Some(client) if self.fault(20) => {
                    self.stop(client);
                    None
                }
                Some(mut client) => {
                    self.step(&mut client);
                    Some(client)
                }
            };

            let owned: Vec<_> =
                self.clients.iter().flatten().flat_map(|client| &client.state.owned).collect();
            assert_eq!(
                owned.len(),
                owned.iter().collect::<BTreeSet<_>>().len(),
                "seed {}: a partition has two owners",
                self.seed
            );

            if self.fault(50) {
                self.harness.jobs.clear();
            } else if !self.has_faults || self.random.one_in(8) {
                self.harness.run_jobs();
            }
        }

        if self.fault(30) {
            let count = self.harness.cluster.topics.topic("v").map_or(0, |topic| topic.partitions.len());
            if count > 6 {
                self.harness.cluster.delete_topic("v")
            } else {
                self.harness.cluster.put_topic("v", count as i32 + 3)
            }
        }

        if self.fault(40) {
            let mut seen = BTreeSet::new();
            self.harness.log.reverse();
            self.harness.log.retain(|(key, value)| seen.insert(key.clone()) && value.is_some());
            self.harness.log.reverse();
            self.harness.check_log();
            for Reply { token, response } in self.harness.fail_over() {
                self.harness.responses.insert(token, response);
            }
        }
        self.harness.advance_ms(1_000);
    }

    fn stop(&mut self, Client { mut state, protocol }: Client) {
        let is_crash = self.random.one_in(8);
        match protocol {
            _ if is_crash => {}
            Protocol::Classic { .. } => drop(self.harness.leave("g", &[(&state.id, None)])),
            Protocol::Consumer { .. } => {
                state.epoch = if state.instance_id.is_some() && self.random.one_in(2) { -2 } else { -1 };
                self.harness.consumer_heartbeat(state.request());
            }
        }
    }

    fn step(&mut self, Client { state, protocol }: &mut Client) {
        match protocol {
            Protocol::Consumer { assigned, must_report } => {
                if self.fault(40) {
                    state.names = self.subscription();
                    *must_report = true;
                }
                if let Some(assigned) = assigned.take_if(|_| !self.fault(2)) {
                    state.owned = assigned;
                    *must_report = true;
                }

                let mut request = state.request();
                if !*must_report {
                    request.topic_partitions = None;
                    request.subscribed_topic_names = None;
                }

                let response = self.harness.consumer_heartbeat(request);
                *must_report = self.fault(10);
                if *must_report {
                    // The response was lost.
                } else if response.error_code != 0 {
                    state.epoch = 0;
                    state.owned = Owned::new();
                    *assigned = None;
                    *must_report = true;
                } else {
                    state.epoch = response.member_epoch;
                    if let Some(new) = assignment_of(&response) {
                        state.owned.extend(&new);
                        *assigned = Some(new);
                    }
                }
            }
            Protocol::Classic { pending, must_join } => self.classic_step(state, pending, must_join),
        }
    }

    fn classic_step(
        &mut self,
        state: &mut Consumer,
        pending: &mut Option<RequestToken>,
        must_join: &mut bool,
    ) {
        let error = match pending.map(|token| self.harness.take_response(token)) {
            Some(None) => return,
            Some(Some(GroupResponse::JoinGroup(joined))) if joined.error_code == 0 => {
                state.id = joined.member_id.clone();
                state.epoch = joined.generation_id;
                let sync = SyncGroupRequest {
                    group_id: "g".to_owned(),
                    generation_id: state.epoch,
                    member_id: state.id.clone(),
                    assignments: self.assign_as_leader(&joined),
                    ..Default::default()
                };
                *pending = Some(self.harness.send(3, GroupRequest::SyncGroup(sync)));
                return self.classic_step(state, pending, must_join);
            }
            Some(Some(GroupResponse::JoinGroup(failed))) => failed.error_code,
            Some(Some(GroupResponse::SyncGroup(synced))) => {
                for assigned in consumer_protocol::assignment(synced.assignment).unwrap().assigned_partitions
                {
                    state
                        .owned
                        .extend(assigned.partitions.iter().map(|index| (topic(&assigned.topic).id, *index)));
                }
                synced.error_code
            }
            Some(Some(other)) => panic!("unexpected {other:?}"),
            None if *must_join => {
                state.owned.clear();
                let mut join = Join::new("g").version(3).member(&state.id);
                let names: Vec<&str> = state.names.iter().map(String::as_str).collect();
                join.request.protocols = vec![protocol("range", &subscription(&names))];
                *pending = Some(self.harness.start_join(join));
                return;
            }
            None => self.harness.heartbeat("g", state.epoch, &state.id).code(),
        };
        *pending = None;
        *must_join = error != 0;
        if error == ErrorCode::UnknownMemberId.code() {
            state.id.clear();
        }
    }

    /// Gives each topic to its first subscriber.
    fn assign_as_leader(&self, joined: &JoinGroupResponse) -> Vec<SyncGroupRequestAssignment> {
        let mut taken = BTreeSet::new();
        let assignments = joined.members.iter().map(|member| {
            let names = consumer_protocol::subscription(member.metadata.clone()).unwrap().topics;
            let topics = names.into_iter().filter(|name| taken.insert(name.clone())).filter_map(|topic| {
                let count = self.harness.cluster.topics.topic(&topic)?.partitions.len() as i32;
                Some(TopicPartition { topic, partitions: (0..count).collect() })
            });
            let assignment = consumer_protocol::encode_assignment(topics.collect(), &member.metadata);
            SyncGroupRequestAssignment { member_id: member.member_id.clone(), assignment }
        });
        assignments.collect()
    }

    fn check_converged(&self) {
        let states = || self.clients.iter().flatten().map(|client| &client.state);
        let is_subscribed = |name: &str| {
            states()
                .any(|state| state.names.iter().any(|it| it == name) || state.regex.is_some() && name != "t")
        };
        let topics = self.harness.cluster.topics.by_id.values().filter(|topic| is_subscribed(&topic.name));
        let all: Owned =
            topics.flat_map(|topic| topic.partitions.keys().map(|index| (topic.id, index.0))).collect();
        assert_eq!(
            states().flat_map(|state| &state.owned).copied().collect::<Owned>(),
            all,
            "seed {}",
            self.seed
        );
        assert_eq!(self.harness.described().group_state, "Stable", "seed {}", self.seed);
        self.harness.check_log();
    }
}

#[test]
fn no_partition_has_two_owners() {
    let mut upgrades = 0;
    let mut downgrades = 0;
    for seed in 0..40 {
        let harness = Harness::new();
        let random = Random::new(seed);
        let mut run = Run { harness, random, clients: Default::default(), has_faults: true, seed };
        run.harness.cluster.settings.assignment_interval = Duration::from_secs(seed % 3);
        if seed.is_multiple_of(20) {
            // Large enough for assignment jobs.
            run.harness.cluster.put_topic("u", 1_001);
        }

        for _ in 0..300 {
            let is_classic =
                |run: &Run| run.harness.coordinator.group("g").is_some_and(|(_, it)| it.member_count() > 0);
            let is_consumer =
                |run: &Run| run.harness.coordinator.consumer_group("g").is_some_and(|it| !it.is_empty());
            let before = (is_classic(&run), is_consumer(&run));
            run.tick();
            upgrades += usize::from(before.0 && is_consumer(&run));
            downgrades += usize::from(before.1 && is_classic(&run));
        }

        run.has_faults = false;
        // This member keeps the group a consumer group, in which the coordinator is responsible for the assignment.
        if run.clients[2].is_none() {
            run.clients[2] = Some(run.start(2));
        }

        (0..150).for_each(|_| run.tick());
        run.check_converged();
    }

    assert!(upgrades > 10 && downgrades > 10, "{upgrades} upgrades and {downgrades} downgrades");
}
