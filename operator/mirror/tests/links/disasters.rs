//! Random sequences of restores, lost tails, deletions, producers on the target, pauses and promotions, each while the
//! workers run, hang or are down. `invariants` has the rules that are checked after every event.
//!
//! The clusters have one node each, because replicas would repair a disk. `OTTLA_LINK_SEEDS` selects the seeds.

use std::ops::Range;

use api::mirror_worker::{Reason, TopicState};
use serde_json::{Value, json};

use crate::cluster::Row;
use crate::disks::Backup;
use crate::invariants::{FIRST_LOCAL, Model, Observation, STOPPING, writable_by_marks};
use crate::link::{Link, Outage};
use crate::*;

const PARTITIONS: i32 = 2;
const EVENTS: usize = 8;
/// A selected topic whose name is taken on the target.
const TAKEN: &str = "audit";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Event {
    Traffic,
    BackUp,
    Restore,
    /// As in an unclean election, so the leader epoch rises.
    TruncateSource,
    DeleteRecords,
    LoseTail,
    WriteToCopy,
    TogglePause,
}

struct Run<'a> {
    a: &'a Cluster,
    b: &'a Cluster,
    link: Link,
    copy: String,
    models: Vec<Model>,
    next_number: u64,
    /// With the history of each partition.
    backup: Option<(Backup, Vec<Vec<u64>>)>,
    is_paused: bool,
    /// What has happened, for the message of a failure.
    events: Vec<String>,
}

impl<'a> Run<'a> {
    async fn start(a: &'a Cluster, b: &'a Cluster, mode: &str, mut settings: Value) -> Self {
        a.create(TOPIC, PARTITIONS, &[]).await;
        settings["groups"] = json!({"intervalSeconds": 1});
        settings["onGap"] = json!(if a.world.random(|rng| rng.below(3)) == 0 { "Skip" } else { "Stop" });

        let mut link = Link::start(a, b, mode, settings);
        link.add_worker();
        b.create(&link.copy(TAKEN), 1, &[("retention.ms", "-1")]).await;
        b.write(&link.copy(TAKEN), 0, FIRST_LOCAL..FIRST_LOCAL + 3).await;
        a.create(TAKEN, 1, &[("retention.ms", "7200000")]).await;
        a.write(TAKEN, 0, 0..5).await;
        a.commit(GROUP, TAKEN, 0, 2).await;

        let allows_duplicates = mode == MM2 && !link.config().settings.is_transactional();
        let model =
            |index| Model { index, keeps_offsets: mode == PRESERVING, allows_duplicates, ..Model::default() };
        let copy = link.copy(TOPIC);
        let models = (0..PARTITIONS).map(model).collect();
        Self { a, b, link, copy, models, next_number: 0, backup: None, is_paused: false, events: Vec::new() }
    }

    fn draw(&self, range: Range<i64>) -> i64 {
        self.a.world.random(|rng| rng.range(range.start as u64..range.end as u64)) as i64
    }

    fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.draw(0..choices.len() as i64) as usize]
    }

    /// Sleeps for less than a round of the workers, or for more than their session timeout.
    async fn pause(&self) {
        let longest = self.pick(&[SECOND / 10, SECOND, 4 * SECOND, 14 * SECOND]);
        self.a.world.sleep(self.a.world.random(|rng| rng.duration(longest / 2..longest))).await;
    }

    fn note(&mut self, event: String) {
        tracing::info!("{event}");
        self.events.push(format!("{:.1} s: {event}", self.a.world.now().since_origin().as_secs_f64()));
    }

    fn fail(&self, violation: &str, seen: &dyn std::fmt::Debug) -> ! {
        panic!("{violation}\n{}\n{seen:?}\n{:?}", self.events.join("\n"), self.link.report())
    }

    fn numbers(&mut self, count: i64) -> Range<u64> {
        self.next_number += count as u64;
        self.next_number - count as u64..self.next_number
    }

    /// Writes to each partition of the source, and lets the group read on.
    async fn traffic(&mut self) {
        for index in 0..PARTITIONS {
            let numbers = self.numbers(self.draw(0..8));
            self.a.write(TOPIC, index, numbers.clone()).await;
            self.models[index as usize].history.extend(numbers);
            let end = self.models[index as usize].history.len() as i64;
            let offset = self.draw(self.a.committed(GROUP, TOPIC, index).await.unwrap_or(0)..end + 1);
            let model = &mut self.models[index as usize];
            model.read.extend(&model.history[..offset as usize]);
            self.a.commit(GROUP, TOPIC, index, offset).await;
            self.note(format!("partition {index} ends at {end}, and the group is at {offset}"));
        }
    }

    async fn back_up(&mut self) {
        let histories = self.models.iter().map(|model| model.history.clone()).collect();
        self.backup = Some((self.a.back_up().await, histories));
    }

    async fn apply(&mut self, event: Event, outage: Outage) {
        let a = self.a;
        let b = self.b;
        let index = self.draw(0..PARTITIONS.into()) as i32;
        let copy_offsets = b.offsets(&self.copy, index).await.unwrap_or_default();
        match event {
            Event::Traffic => {}
            Event::BackUp => self.back_up().await,
            Event::Restore => {
                let (backup, histories) = self.backup.as_ref().expect("a run starts with a backup");
                a.restore(backup).await;
                for (model, history) in self.models.iter_mut().zip(histories) {
                    model.history.clone_from(history);
                    model.has_lost_records = true;
                    model.was_rewound = true;
                    model.has_gap = false;
                    // The logs can be equal again.
                    model.stored.retain(|reason| !STOPPING.contains(reason));
                }

                // Often enough to grow past the copy.
                for _ in 0..self.draw(0..5) {
                    self.traffic().await;
                }
            }
            Event::TruncateSource => {
                let offsets = a.offsets(TOPIC, index).await.unwrap();
                // Only records that the group has not read, or it would skip others on the source itself.
                let first = offsets.start.max(a.committed(GROUP, TOPIC, index).await.unwrap_or(0));
                if first < offsets.end {
                    a.lose_tail(TOPIC, index, self.draw(first..offsets.end)).await;
                }
                let end = a.offsets(TOPIC, index).await.unwrap().end;
                self.note(format!("partition {index} is truncated from {} to {end}", offsets.end));
                let model = &mut self.models[index as usize];
                model.history.truncate(end as usize);
                model.has_lost_records = true;
            }
            Event::DeleteRecords => {
                self.traffic().await;
                let offsets = a.offsets(TOPIC, index).await.unwrap();
                let before = self.draw(offsets.start..offsets.end + 1);
                self.note(format!("partition {index} starts at {before}"));
                a.delete_records(TOPIC, index, before).await;
                let model = &mut self.models[index as usize];
                model.deleted_before = before.max(model.deleted_before);
                model.has_lost_records = true;
                model.has_gap |=
                    model.keeps_offsets && outage == Outage::Stopped && before > copy_offsets.end;
            }
            Event::LoseTail if copy_offsets.is_empty() => {}
            Event::LoseTail => {
                let mut offset = self.draw(copy_offsets.start..copy_offsets.end + 1);
                // A transaction that loses only its marker hangs, with or without a link.
                if self.link.config().settings.is_transactional() {
                    let rows = &self.models[index as usize].copy;
                    let follows_marker =
                        |pair: &&[Row]| pair[1].offset > pair[0].offset + 1 && pair[1].number < FIRST_LOCAL;
                    let starts = rows.windows(2).filter(follows_marker).map(|pair| pair[1].offset);
                    offset = starts.filter(|start| *start <= offset).max().unwrap_or(0);
                }

                self.note(format!("the copy of partition {index} loses {offset} to {}", copy_offsets.end));
                b.lose_tail(&self.copy, index, offset).await;
                let model = &mut self.models[index as usize];
                model.copy.retain(|row| row.offset < offset);
                model.stored.remove(&Reason::LocalRecords);
                model.has_lost_records = true;
                model.is_tail_lost = true;
                model.may_be_reordered = model.allows_duplicates;
            }
            Event::WriteToCopy => {
                let numbers = self.numbers(3);
                self.note(format!("a producer writes to the copy of partition {index}"));
                let written = b
                    .try_write(&self.copy, index, FIRST_LOCAL + numbers.start..FIRST_LOCAL + numbers.end)
                    .await;
                assert_eq!(written.is_err(), self.models[0].keeps_offsets, "{written:?}");
            }
            Event::TogglePause => {
                self.is_paused ^= true;
                self.link.edit(json!({"state": if self.is_paused { "Paused" } else { "Mirroring" }}));
            }
        }
    }

    async fn step(&mut self) {
        use Event::*;
        let event = self.pick(&[
            Traffic,
            BackUp,
            Restore,
            TruncateSource,
            DeleteRecords,
            LoseTail,
            WriteToCopy,
            TogglePause,
        ]);

        let outages = [Outage::Stopped, Outage::Killed, Outage::None, Outage::Hung];
        // Only a worker that starts reads its file.
        let outage = self.pick(&outages[..if event == TogglePause { 2 } else { 4 }]);
        self.note(format!("{event:?}, outage {outage:?}"));
        self.link.interrupt(outage).await;
        if [Outage::Killed, Outage::Hung].contains(&outage) {
            self.models.iter_mut().for_each(Model::interrupt);
        }

        self.apply(event, outage).await;
        self.models
            .iter_mut()
            .for_each(|model| model.settled_end = model.settled_end.min(model.history.len()));
        self.traffic().await;
        if outage != Outage::None {
            self.pause().await;
            self.note("the workers are back".to_owned());
        }

        self.link.resume(outage);
        self.pause().await;
        self.check(false).await.unwrap();
    }

    /// Panics if a rule is broken. With `is_settled` it returns what the workers may still put right.
    async fn check(&mut self, is_settled: bool) -> Result<(), (String, Observation)> {
        for index in 0..self.models.len() {
            let report = self.link.report();
            let seen = Observation::take(self.a, self.b, &self.copy, index as i32).await;
            let in_partition = |violation| format!("partition {index}: {violation}");
            if let Err(violation) = self.models[index].check_always(&seen, &report) {
                self.fail(&in_partition(violation), &seen);
            }
            if is_settled && let Err(violation) = self.models[index].check_settled(&seen, &report) {
                return Err((in_partition(violation), seen));
            }
        }

        let b = self.b;
        let taken = self.link.copy(TAKEN);
        let own = (b.numbers(&taken, 0).await, b.config(&taken, "retention.ms").await);
        assert_eq!(own, (Vec::from_iter(FIRST_LOCAL..FIRST_LOCAL + 3), Some("-1".to_owned())), "rule 1");
        assert_eq!(b.committed(GROUP, &taken, 0).await, None, "rule 1");
        Ok(())
    }

    /// Lets the workers copy until everything is copied or named.
    async fn settle(&mut self) {
        if std::mem::take(&mut self.is_paused) {
            self.link.restart(json!({"state": "Mirroring"})).await;
        }

        self.note("settling".to_owned());
        let deadline = self.a.world.now() + LIMIT / 2;
        loop {
            self.a.world.sleep(4 * SECOND).await;
            let is_named =
                || self.link.report().is_current && self.link.topics_with(Reason::TopicExists) == [TAKEN];
            self.link.until("rule 5: the refused topic is named", async || is_named()).await;
            match self.check(true).await {
                // For the findings to be stored.
                Ok(()) => return self.a.world.sleep(3 * SECOND).await,
                Err((violation, seen)) if self.a.world.now() > deadline => self.fail(&violation, &seen),
                Err(_) => {}
            }
        }
    }

    fn is_stopped(&self) -> bool {
        self.models.iter().any(|model| model.is_stopped(&self.link.report()))
    }

    /// Approves a new copy, which must equal the source.
    async fn recopy(&mut self) {
        self.note("approving a new copy".to_owned());
        let b = self.b;
        let copy = self.copy.clone();
        let id = async || Some(b.client.all_topics().await.unwrap().topics.get(&copy)?.id);
        let old = id().await;
        self.link.approve_recopy().await;
        self.link
            .until("the copy is replaced", async || id().await.is_some_and(|new| Some(new) != old))
            .await;

        for model in &mut self.models {
            let start = self.a.offsets(TOPIC, model.index).await.unwrap().start;
            model.copied_from = start;
            model.deleted_before = start;
            model.committed = None;
            model.has_gap = false;
            model.is_tail_lost = false;
            model.copy.clear();
            model.stored.clear();
        }

        // A backup from before would have records that this copy never had.
        self.back_up().await;
        self.settle().await;
        assert!(!self.is_stopped(), "rule 3: a new copy has a problem: {:?}", self.link.report());
    }

    async fn writable(&self) -> [bool; 2] {
        let sides = writable_by_marks(self.a, self.b).await;
        if sides == [true, true] {
            self.fail("rule 4: both sides are writable", &());
        }
        sides
    }

    /// Starts a promotion, disturbs it and reverts it. Returns whether it has completed.
    async fn promote(&mut self) -> bool {
        let was_stopped = self.models.iter().any(|model| STOPPING.iter().any(|it| model.stored.contains(it)));
        self.note("promoting".to_owned());
        self.link.restart(json!({"state": "Promoted"})).await;

        let until = self.a.world.now() + self.pick(&[SECOND, 4 * SECOND, 15 * SECOND]);
        while self.a.world.now() < until && self.writable().await[0] {
            self.a.world.sleep(SECOND / 200).await;
        }

        let outage = self.pick(&[Outage::None, Outage::Killed, Outage::Killed, Outage::Hung]);
        self.link.interrupt(outage).await;
        let sides = self.writable().await;
        self.note(format!("outage {outage:?} while the sides are writable: {sides:?}"));
        if was_stopped && sides != [true, false] {
            self.fail("rule 4: a topic with a problem was fenced", &sides);
        }
        if sides == [false, false] && outage == Outage::Killed {
            self.apply(self.pick(&[Event::Traffic, Event::LoseTail, Event::TruncateSource]), outage).await;
        }

        self.pause().await;
        self.link.resume(outage);
        self.note("reverting".to_owned());
        self.is_paused = false;
        self.link.restart(json!({"state": "Mirroring"})).await;
        self.link
            .until("rule 4: one side is writable", async || self.writable().await != [false, false])
            .await;
        self.pause().await;

        let sides = self.writable().await;
        self.note(format!("after the revert the sides are writable: {sides:?}"));
        sides[1]
    }

    /// Checks a completed promotion, and the link back.
    async fn link_back(&mut self) {
        let a = self.a;
        let b = self.b;
        let mut expected = Vec::new();
        self.link.reaches(TOPIC, TopicState::Promoted).await;
        self.link.stop().await;

        for index in 0..PARTITIONS {
            let seen = Observation::take(a, b, TOPIC, index).await;
            let model = &self.models[index as usize];
            let rest = |rows: &[Row]| {
                Vec::from_iter(rows.iter().filter(|it| it.offset >= model.deleted_before).copied())
            };
            let on_source = a.committed(GROUP, TOPIC, index).await;
            if rest(&seen.copy) != rest(&seen.source) || seen.committed < on_source {
                self.fail(&format!("rule 4: partition {index} was promoted without all that it has"), &seen);
            }

            assert!(a.try_write(TOPIC, index, 0..1).await.is_err(), "rule 4");

            // The group stays on the old source.
            let end = model.history.len() as i64;
            a.commit(GROUP, TOPIC, index, end).await;

            let numbers = self.numbers(3);
            b.write(TOPIC, index, numbers.clone()).await;
            expected.push((seen.source.iter().map(|row| row.number).chain(numbers).collect::<Vec<_>>(), end));
        }

        let back = Link::start(b, a, PRESERVING, json!({"topics": {"include": [TOPIC]}}));
        back.reaches(TOPIC, TopicState::Mirroring).await;
        a.world.sleep(8 * SECOND).await;
        for (index, (numbers, end)) in (0..).zip(expected) {
            assert_eq!(a.numbers(TOPIC, index).await, numbers, "rules 1 and 5: {:?}", back.report());
            assert_eq!(a.committed(GROUP, TOPIC, index).await, Some(end), "rule 2");
        }
    }
}

async fn run(a: &Cluster, b: &Cluster, mode: &str, settings: Value) {
    let mut run = Run::start(a, b, mode, settings).await;
    run.traffic().await;
    run.back_up().await;
    run.settle().await;

    for step in 1..=EVENTS {
        run.step().await;
        if mode == PRESERVING && step > EVENTS / 2 && run.draw(0..3) == 0 && run.promote().await {
            return run.link_back().await;
        }
        if step == EVENTS || run.draw(0..3) == 0 {
            run.settle().await;
            if run.is_stopped() && run.draw(0..3) > 0 {
                run.recopy().await;
            }
        }
    }

    if mode == PRESERVING {
        if run.promote().await {
            return run.link_back().await;
        }
        ottla_mirror::fail_over(&b.client, &run.link.config().name, |_| true).await.unwrap();
        assert!(b.is_writable(TOPIC).await, "rule 4: nothing blocks a failover");
    }
}

fn run_seeds(mode: &str, settings: &Value) {
    seeds().for_each(|seed| with_clusters(seed, 1, async |a, b| run(a, b, mode, settings.clone()).await));
}

#[test]
fn offset_preserving_keeps_the_rules() {
    run_seeds(PRESERVING, &json!({}));
}

#[test]
fn mirror_maker2_keeps_the_rules() {
    run_seeds(MM2, &json!({}));
}

#[test]
fn mirror_maker2_with_transactions_keeps_the_rules() {
    run_seeds(MM2, &exactly_once::on());
}
