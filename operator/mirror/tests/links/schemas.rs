//! The schema registry's log: several replicas under faults, and a standby's copy.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use api::mirror_worker::{Reason, TopicState};
use client::{Client, ClientConfig};
use registry::error::Result;
use registry::log::{self, Log};
use registry::rules::settings::Settings;
use registry::rules::{SchemaRequest, register};
use serde_json::json;
use sim::SimEnv;

use crate::link::Link;
use crate::*;

const SCHEMAS: &str = "_schemas";

fn replica(cluster: &Cluster, name: &str) -> Log<SimEnv> {
    let mut config =
        ClientConfig { bootstrap: cluster.client.config().bootstrap.clone(), ..ClientConfig::default() };
    log::configure(&mut config);
    Log::new(Client::new(cluster.world.host(name).boot(), config).unwrap(), SCHEMAS, None)
}

/// Registers a schema of its own under the subject `s{number}`, and returns its id.
async fn add(log: &Log<SimEnv>, number: u32) -> Result<i32> {
    let schema = json!({"type": "fixed", "name": format!("F{number}"), "size": 1}).to_string();
    let request = SchemaRequest { schema: Some(schema), ..Default::default() };
    let subject = format!("s{number}");
    let decide = move |state: &_| {
        register::register(
            state,
            &Settings::for_scope(state, "NONE", Some(&subject)),
            &subject,
            &request,
            false,
        )
    };
    log.write(decide).await.map(|version| version.id)
}

async fn ids(log: &Log<SimEnv>) -> Result<BTreeMap<String, i32>> {
    Ok(log
        .read()
        .await?
        .state
        .subjects()
        .map(|(subject, versions)| (subject.to_string(), versions[0].id))
        .collect())
}

#[test]
fn replicas_never_hand_out_an_id_twice_and_read_each_others_writes() {
    for seed in seeds() {
        with_clusters(seed, 3, async |a, _| {
            let world = &a.world;
            let replicas = ["registry-0", "registry-1", "registry-2"].map(|name| replica(a, name));
            let next = Cell::new(0);
            let acknowledged = RefCell::new(BTreeMap::new());
            let is_over = Cell::new(false);
            let clients = (0..replicas.len()).map(async |index| {
                while !is_over.get() {
                    let number = next.replace(next.get() + 1);
                    // A request that is dropped is a replica that dies while it writes.
                    let patience = world.random(|rng| {
                        if rng.one_in(5) { rng.duration(Duration::ZERO..SECOND / 100) } else { LIMIT }
                    });

                    if let Some(Ok(id)) =
                        env::timeout(a.client.env(), patience, add(&replicas[index], number)).await
                    {
                        acknowledged.borrow_mut().insert(format!("s{number}"), id);
                        if let Ok(read) = ids(&replicas[(index + 1) % replicas.len()]).await {
                            assert_eq!(read.get(&format!("s{number}")), Some(&id), "seed {seed}");
                        }
                    }

                    // They wake together, so that their writes race.
                    world
                        .sleep(
                            SECOND / 2
                                - Duration::from_nanos(world.now().since_origin().subsec_nanos().into()) / 2,
                        )
                        .await;
                }
            });

            let faults = async {
                for _ in 0..4 {
                    world.sleep(world.random(|rng| rng.duration(SECOND..5 * SECOND))).await;
                    let leader = a
                        .client
                        .all_topics()
                        .await
                        .ok()
                        .and_then(|all| all.leader(SCHEMAS, model::PartitionIndex(0)));

                    let node = leader.map_or(0, |(id, _)| id.0 as usize - 1);
                    a.hosts[node].kill();
                    world.sleep(world.random(|rng| rng.duration(SECOND..12 * SECOND))).await;
                    a.start_node(node);
                    world.sleep(5 * SECOND).await;
                }
                is_over.set(true);
            };
            futures::join!(futures::future::join_all(clients), faults);

            let stored = ids(&replica(a, "registry-3")).await.unwrap();
            assert!(
                acknowledged.borrow().iter().all(|(subject, id)| stored.get(subject) == Some(id)),
                "seed {seed}"
            );
            assert_eq!(first_copies(&stored.values().collect::<Vec<_>>()).len(), stored.len(), "seed {seed}");
            assert!(
                acknowledged.borrow().len() > 20 && replicas.iter().any(|log| log.conflicts() > 0),
                "seed {seed}"
            );
        });
    }
}

#[test]
fn a_registry_writes_after_a_pause_and_after_its_records_were_deleted() {
    with_clusters(1, 1, async |a, _| {
        let log = replica(a, "registry");
        assert_eq!(add(&log, 1).await, Ok(1));
        a.world.host("registry").jump_clock(3_600_000);
        assert_eq!(add(&log, 2).await, Ok(2));
        a.set_config(SCHEMAS, "cleanup.policy", Some("delete")).await;
        a.delete_records(SCHEMAS, 0, -1).await;
        assert!(add(&log, 3).await.unwrap_err().message.contains("set cleanup.policy=compact"));
        let log = replica(a, "another");
        a.set_config(SCHEMAS, "cleanup.policy", Some("compact")).await;
        a.world.sleep(SECOND).await;
        assert_eq!(add(&log, 3).await, Ok(1));
    });
}

#[test]
fn a_registry_loads_its_topic_over_a_line_on_which_one_fetch_outlasts_a_request() {
    with_clusters(1, 1, async |a, _| {
        let near = replica(a, "near");
        for number in 0..200 {
            add(&near, number).await.unwrap();
        }

        let distant = replica(a, "distant");
        a.world.host("distant").limit_line(&a.hosts[0], Some(2000));
        assert!(ids(&distant).await.is_err(), "the line is too fast to show anything");
        a.world.sleep(60 * SECOND).await;
        assert_eq!(ids(&distant).await.unwrap().len(), 200);
    });
}

#[test]
fn a_standby_serves_the_copy_and_takes_writes_after_a_switch() {
    for (state, reached) in [("Promoted", TopicState::Promoted), ("FailedOver", TopicState::FailedOver)] {
        with_clusters(1, 1, async |a, b| {
            let active = replica(a, "active");
            let standby = replica(b, "standby");
            assert_eq!(ids(&standby).await, Ok(BTreeMap::new()));
            a.create(TOPIC, 1, &[]).await;
            let mut link = Link::start(a, b, PRESERVING, json!({}));
            link.reaches(TOPIC, TopicState::Mirroring).await;
            assert_eq!(add(&standby, 1).await.unwrap_err().code, 42205);
            assert!(!b.topics().await.contains_key(SCHEMAS));
            assert_eq!(add(&active, 1).await, Ok(1));
            assert_eq!(add(&active, 2).await, Ok(2));
            link.expect(Ok(2), async || ids(&standby).await.map(|ids| ids.len())).await;
            assert_eq!((add(&standby, 2).await, standby.is_mirrored().await), (Ok(2), Ok(true)));
            assert_eq!(add(&standby, 3).await.unwrap_err().code, 42205);

            link.restart(json!({"state": state})).await;
            link.reaches(SCHEMAS, reached).await;
            link.expect(Ok(3), async || add(&standby, 3).await).await;
            if reached == TopicState::Promoted {
                assert_eq!(add(&active, 4).await.unwrap_err().code, 42205);
                let mut back = Link::start(b, a, PRESERVING, json!({}));
                back.expect(Ok(3), async || ids(&active).await.map(|ids| ids.len())).await;
                back.restart(json!({"state": state})).await;
                back.expect(Ok(4), async || add(&active, 4).await).await;
            }
        });
    }
}

#[test]
fn a_link_warns_if_its_filters_overlook_the_schemas() {
    with_clusters(1, 1, async |a, b| {
        assert_eq!(add(&replica(a, "active"), 1).await, Ok(1));
        a.create(TOPIC, 1, &[]).await;
        let mut link = Link::start(a, b, PRESERVING, json!({"topics": {"include": [TOPIC]}}));
        link.reports(Reason::SchemasNotCopied).await;
        link.restart(json!({"topics": {"include": [TOPIC], "exclude": [SCHEMAS]}})).await;
        link.reaches(TOPIC, TopicState::Mirroring).await;
        assert!(link.report().warnings.iter().all(|it| it.reason != Reason::SchemasNotCopied));
    });
}
