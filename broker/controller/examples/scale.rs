//! Measures the controller alone: the image's memory, the time to create partitions, and the time to elect new leaders when
//! brokers fail. One thread, no disk, no network. Run `cargo run --release --example scale [TOPICS [PARTITIONS [BROKERS]]]`;
//! the defaults are 2,000, 200,000 and 10.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use image::{MetadataImage, MetadataVersion};
use model::{NodeId, Offset, Uuid};
use ottla_controller::{
    Context, Decision, Heartbeats, bootstrap_records, decide_activation, decide_broker_heartbeat,
    decide_create_topics, decide_fence_stale_brokers, decide_register_broker, supported_features,
};
use wire::broker_registration_request::Feature;
use wire::create_topics_request::CreatableTopic;
use wire::{BrokerHeartbeatRequest, BrokerRegistrationRequest, CreateTopicsRequest};

const REPLICATION_FACTOR: i16 = 3;
const SESSION: Duration = Duration::from_secs(9);

struct Controller {
    image: MetadataImage,
    heartbeats: Heartbeats,
    policies: ottla_controller::PolicyState,
    file: BTreeMap<String, String>,
    next_offset: Offset,
    now: model::Instant,
}

impl Controller {
    /// Makes a decision and applies its records. Returns the response and the number of records.
    fn decide<R>(&mut self, decide: impl FnOnce(&Context<'_>, &mut Heartbeats) -> Decision<R>) -> (R, usize) {
        let context = Context {
            node: NodeId(1),
            image: &self.image,
            file: &self.file,
            policies: &self.policies,
            next_offset: self.next_offset,
            now: self.now,
        };
        let Decision { records, response } = decide(&context, &mut self.heartbeats);
        records.iter().for_each(|(record, _)| self.image.apply(record));
        self.next_offset = self.next_offset.plus(records.len() as i64);
        (response, records.len())
    }

    /// Lets the sessions of some brokers expire. Returns the number of records, and the time of each decision.
    fn fail_over(&mut self, failed: Range<i32>) -> (usize, Vec<Duration>) {
        self.now = self.now + SESSION;
        let brokers = self.image.cluster.brokers.clone();
        for broker in brokers.values().filter(|broker| !broker.fenced && !failed.contains(&broker.id.0)) {
            let request = BrokerHeartbeatRequest {
                broker_id: broker.id.0,
                broker_epoch: broker.epoch.0,
                current_metadata_offset: self.next_offset.0,
                ..BrokerHeartbeatRequest::default()
            };
            self.decide(|context, heartbeats| decide_broker_heartbeat(context, heartbeats, &request));
        }

        let mut left = failed.len();
        let mut record_count = 0;
        let mut times = Vec::new();
        while left > 0 {
            let started = Instant::now();
            let (fenced, changed) = self.decide(decide_fence_stale_brokers);
            assert!(!fenced.is_empty());
            times.push(started.elapsed());
            left -= fenced.len();
            record_count += changed;
        }
        (record_count, times)
    }

    fn start_broker(&mut self, id: i32) {
        let feature = |(name, range): (&str, image::FeatureRange)| Feature {
            name: name.to_owned(),
            min_supported_version: range.min,
            max_supported_version: range.max,
        };
        let request = BrokerRegistrationRequest {
            broker_id: id,
            incarnation_id: Uuid((id as u128).to_le_bytes()),
            features: supported_features(false).into_iter().map(feature).collect(),
            log_dirs: vec![Uuid((1000 + id as u128).to_le_bytes())],
            ..BrokerRegistrationRequest::default()
        };

        let (response, _) =
            self.decide(|context, heartbeats| decide_register_broker(context, heartbeats, "", &request));
        let request = BrokerHeartbeatRequest {
            broker_id: id,
            broker_epoch: response.broker_epoch,
            current_metadata_offset: self.next_offset.0,
            ..BrokerHeartbeatRequest::default()
        };
        let (response, _) =
            self.decide(|context, heartbeats| decide_broker_heartbeat(context, heartbeats, &request));
        assert!(!response.is_fenced, "{response:?}");
    }
}

#[allow(clippy::print_stdout)]
fn main() {
    let [topic_count, total_count, broker_count] =
        [(1, 2000), (2, 200_000), (3, 10)].map(|(position, default)| {
            std::env::args().nth(position).map_or(default, |it| it.parse().expect("a count"))
        });
    let image = MetadataImage::default();
    let now = model::Instant::default();
    let heartbeats = Heartbeats::at_leadership(&image, SESSION, Offset(0), now);
    let mut controller = Controller {
        image,
        heartbeats,
        policies: Default::default(),
        file: BTreeMap::new(),
        next_offset: Offset(0),
        now,
    };
    let levels = BTreeMap::from([("eligible.leader.replicas.version".to_owned(), 1)]);
    let bootstrap = bootstrap_records(MetadataVersion::MAX, &levels);
    controller.decide(|context, _| decide_activation(context, &bootstrap));
    (1..=broker_count).for_each(|id| controller.start_broker(id));

    let mut seed = 1u64;
    let mut random = || {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        seed ^ seed >> 29
    };
    let rss_before = resident_bytes();
    let started = Instant::now();
    for number in 0..topic_count {
        let topic = CreatableTopic {
            name: format!("some-team.some-service.events-{number}"),
            num_partitions: total_count / topic_count,
            replication_factor: REPLICATION_FACTOR,
            ..CreatableTopic::default()
        };
        let request = CreateTopicsRequest { topics: vec![topic], ..CreateTopicsRequest::default() };
        let (response, _) =
            controller.decide(|context, _| decide_create_topics(context, &request, &mut random));
        assert_eq!(response.topics[0].error_code, 0, "{response:?}");
    }
    let created = started.elapsed();
    let partition_count = controller.image.topics.partitions().count();
    let bytes = resident_bytes().saturating_sub(rss_before) / partition_count;
    println!(
        "{partition_count} partitions in {topic_count} topics, {REPLICATION_FACTOR} replicas, {broker_count} brokers"
    );
    println!("image: {bytes} bytes per partition");
    println!("create: {:.0} partitions per second", partition_count as f64 / created.as_secs_f64());

    for (what, failed) in [("one broker", 2..3), ("a third of the brokers", 3..3 + broker_count / 3)] {
        let (changed, times) = controller.fail_over(failed);
        let total = times.iter().sum::<Duration>();
        let longest = times.into_iter().max().unwrap_or_default();
        println!("failover of {what}: {changed} records in {total:.2?}; the longest decision {longest:.2?}");
    }

    let started = Instant::now();
    let rss_before = resident_bytes();
    let records = controller.image.to_records().expect("no transaction is open");
    let sizes = records.iter().map(|(record, version)| record.encode(*version).expect("it is valid").len());
    println!(
        "snapshot: {} MB in {} ms, with {} more bytes of memory per partition",
        sizes.sum::<usize>() / 1_000_000,
        started.elapsed().as_millis(),
        resident_bytes().saturating_sub(rss_before) / partition_count
    );
    let started = Instant::now();
    let mut loaded = MetadataImage::default();
    records.iter().for_each(|(record, _)| loaded.apply(record));
    println!("image from a snapshot's records: {} ms", started.elapsed().as_millis());
}

/// The anonymous resident memory of this process.
fn resident_bytes() -> usize {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"));
    let kib = line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<usize>().ok());
    kib.unwrap_or(0) * 1024
}
