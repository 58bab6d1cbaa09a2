//! What a backup costs in requests and stored bytes, with the default settings on one broker.
//!
//! By default this runs 50 partitions for three hours. `OTTLA_BACKUP_DAYS=7` runs 1,000 for a week, and `--nocapture` shows the
//! table of `docs/reference/benchmarks.md`.

use std::collections::BTreeMap;
use std::sync::Mutex;

use sim::BucketRequest::{self, Delete, Get, List, Put};

use super::*;

const POINT_INTERVAL: Duration = Duration::from_secs(300);
const POINTS_PER_DAY: u32 = 288;
const VALUE: [u8; 1000] = [b'v'; 1000];
const KEY_COUNT: u32 = 100;

/// Partitions that are used alike.
struct Class {
    topic: &'static str,
    /// Out of 50.
    share: i32,
    configs: &'static [(&'static str, &'static str)],
}

/// The idle partitions get one record. The others get one for each point, the most that a small partition can cost.
const CLASSES: [Class; 3] = [
    Class { topic: "idle", share: 45, configs: &[("retention.ms", "-1")] },
    Class { topic: "busy", share: 3, configs: &[("retention.ms", "259200000"), ("segment.ms", "21600000")] },
    Class {
        topic: "compacted",
        share: 2,
        configs: &[("cleanup.policy", "compact"), ("segment.ms", "21600000")],
    },
];
/// The row of everything outside the topics' folders.
const CLUSTER: &str = "cluster";

type Counts = BTreeMap<(&'static str, BucketRequest), u64>;

struct Broker {
    env: SimEnv,
    client: Client<SimEnv>,
    bucket: SimBucket,
    /// How many times 50 partitions it has.
    scale: i32,
    /// The topic of each folder.
    folders: Vec<(String, &'static str)>,
}

#[test]
fn an_idle_partition_costs_no_request_for_a_point() {
    let days: Option<u32> = std::env::var("OTTLA_BACKUP_DAYS").ok().map(|days| days.parse().unwrap());
    let point_count = days.map_or(36, |days| days * POINTS_PER_DAY);

    let world = World::new(1);
    world.limit_time(POINT_INTERVAL * (point_count + 10));
    world.block_on(async {
        let broker = Broker::start(&world, if days.is_some() { 20 } else { 1 }).await;
        broker.write(&CLASSES, 0).await;
        world.sleep(POINT_INTERVAL * 3 / 2).await;

        let counts = Arc::new(Mutex::new(Counts::new()));
        let observed = Arc::clone(&counts);
        let folders = broker.folders.clone();
        broker.bucket.watch_requests(move |request, key| {
            // Those reads do not depend on the backup, and the docs state their rate.
            if key != remote::keys::OWNER_QUERY {
                *observed.lock().unwrap().entry((row_for(&folders, key), request)).or_default() += 1;
            }
        });

        let mut peak_bytes = BTreeMap::new();
        for number in 1..=point_count {
            broker.write(&CLASSES[1..], number).await;
            world.sleep(POINT_INTERVAL).await;

            if number % 12 == 0 {
                for (row, bytes) in broker.stored_bytes() {
                    let peak = peak_bytes.entry(row).or_default();
                    *peak = bytes.max(*peak);
                }
            }
        }

        let counts = counts.lock().unwrap();
        broker.print(&counts, &peak_bytes);

        // Only the verification and the daily sweep read an idle partition.
        let per_point = |class: &Class, request| {
            let count = counts.get(&(class.topic, request)).copied().unwrap_or(0);
            count as f64 / f64::from(point_count) / f64::from(class.share * broker.scale)
        };
        let [idle, busy, _] = &CLASSES;
        assert_eq!(per_point(idle, Put) + per_point(idle, Delete), 0.0);
        assert!(per_point(idle, Get) + per_point(idle, List) < 0.2);
        assert!((2.9..3.2).contains(&per_point(busy, Put)));
    });
}

fn row_for(folders: &[(String, &'static str)], key: &str) -> &'static str {
    folders.iter().find(|(folder, _)| key.starts_with(folder)).map_or(CLUSTER, |(_, topic)| topic)
}

impl Broker {
    async fn start(world: &World, scale: i32) -> Self {
        let bucket = SimBucket::new(world);
        bucket.set_page_count(1000);

        let mut config = NodeConfig {
            remote: Some(RemoteConfig::new(Arc::new(bucket.clone()))),
            cleaner: Some(Default::default()),
            ..crate::config()
        };
        config.static_config.insert("ottla.remote.url".into(), bucket.to_string());
        config.static_config.insert("ottla.remote.backup.enable".into(), "true".into());

        let host = world.host(crate::HOST);
        crate::format(&host).await;
        let env = host.boot();
        let mut records = storage::read_bootstrap(&env, DIR.as_ref()).await.unwrap().unwrap();
        records
            .push(wire::FeatureLevelRecord { name: "ottla.remote.version".into(), feature_level: 2 }.into());
        storage::write_bootstrap(&env, DIR.as_ref(), &records).await.unwrap();
        host.start(|env| async move {
            panic!("{}", ottla_node::Node::start(env, config).await.unwrap().failed().await)
        });
        world.sleep(5 * SECOND).await;

        let env = world.host("client").boot();
        let bootstrap = vec![format!("{}:9092", crate::HOST)];
        let client = Client::new(env.clone(), ClientConfig { bootstrap, ..Default::default() }).unwrap();

        let mut folders = Vec::new();
        for Class { topic, share, configs } in CLASSES {
            let request = CreateTopic {
                name: topic.into(),
                partition_count: Some(share * scale),
                configs: configs.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect(),
                ..Default::default()
            };
            let created =
                client.create_topics(&[request], false).await.into_iter().next().unwrap().1.unwrap();
            folders.push((remote::keys::topic(created.id), topic));
        }
        Self { env, client, bucket, scale, folders }
    }

    /// Writes one record to each partition of these classes.
    async fn write(&self, classes: &[Class], number: u32) {
        let mut batch = BatchBuilder::new();
        batch.push(self.env.wall_clock(), Some(&(number % KEY_COUNT).to_be_bytes()), Some(&VALUE), &[]);
        let batch = batch.build();

        let mut batches = BTreeMap::new();
        for class in classes {
            for index in 0..class.share * self.scale {
                batches.insert(TopicPartition::new(class.topic, PartitionIndex(index)), batch.clone());
            }
        }
        self.client.produce_batches(&batches).await.into_iter().for_each(|(_, it)| _ = it.unwrap());
    }

    fn stored_bytes(&self) -> BTreeMap<&'static str, usize> {
        let mut sizes = BTreeMap::new();
        self.bucket.with_objects(|objects| {
            for (key, bytes) in objects {
                *sizes.entry(row_for(&self.folders, key)).or_default() += bytes.len();
            }
        });
        sizes
    }

    /// The size of the batches that the heads of a row name.
    fn live_bytes(&self, row: &str) -> u64 {
        self.bucket.with_objects(|objects| {
            let heads = objects
                .iter()
                .filter(|(key, _)| key.ends_with("/head") && row_for(&self.folders, key) == row);
            heads.map(|(_, bytes)| Head::decode(bytes).unwrap().size_bytes()).sum()
        })
    }

    #[expect(clippy::print_stdout, reason = "the table is the measurement")]
    fn print(&self, counts: &Counts, peak_bytes: &BTreeMap<&str, usize>) {
        println!(
            "| | partitions | PUT | GET | LIST | DELETE | MB in the heads at the end | MB stored at most |"
        );

        let rows = CLASSES.iter().map(|class| (class.topic, class.share * self.scale)).chain([(CLUSTER, 0)]);
        for (row, partition_count) in rows {
            let requests =
                [Put, Get, List, Delete].map(|request| counts.get(&(row, request)).unwrap_or(&0).to_string());
            let live_mb = self.live_bytes(row) as f64 / 1e6;
            let peak_mb = peak_bytes[row] as f64 / 1e6;
            println!(
                "| {row} | {partition_count} | {} | {live_mb:.1} | {peak_mb:.1} |",
                requests.join(" | ")
            );
        }
    }
}
