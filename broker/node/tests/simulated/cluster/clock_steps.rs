//! The wall clocks of all nodes step back or forward by a month.

use super::flushes::{create_on_two_nodes, set_config, time_write};
use super::producer_ids::first_batch;
use super::transactional_writes::{Writer, summary};
use super::*;

const MONTH_MS: i64 = 30 * 24 * 3_600_000;

fn step(hosts: &[Host; 3], step_ms: i64) {
    hosts.iter().for_each(|host| host.jump_clock(step_ms));
}

#[test]
fn a_transaction_times_out_on_time() {
    for step_ms in [-MONTH_MS, MONTH_MS] {
        let (world, hosts) = new_world(1, 120);
        world.block_on(async {
            let mut writer = Writer::start(&world, &hosts, &[]).await;
            writer.init(15_000).await;
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            step(&hosts, step_ms);

            world.sleep(Duration::from_secs(12)).await;
            assert_eq!(summary(&writer.read().await), (0, 1, vec![]));
            world.sleep(Duration::from_secs(12)).await;
            assert_eq!(summary(&writer.read().await), (2, 2, vec![0]));
        });
    }
}

#[test]
fn a_log_is_flushed_on_time() {
    for step_ms in [-MONTH_MS, MONTH_MS] {
        let (world, hosts) = new_world(1, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create_on_two_nodes(&client, TOPIC, 1).await;
            set_config(&client, TOPIC, "flush.ms", "10000").await;
            time_write(&client, TOPIC, 1).await;
            let sync_count = || hosts[0].sync_count("/data/numbers-0");
            let before = sync_count();
            step(&hosts, step_ms);

            world.sleep(Duration::from_secs(3)).await;
            assert_eq!(sync_count(), before);
            world.sleep(Duration::from_secs(8)).await;
            assert!(sync_count() > before);
        });
    }
}

#[test]
fn producers_and_offsets_do_not_expire_early() {
    let (world, hosts) = new_world(1, 900);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create_on_two_nodes(&client, TOPIC, 1).await;
        commit(&client, 1).await;
        assert_eq!(first_batch(&client, 7).await, Ok(0));
        step(&hosts, MONTH_MS);

        // Both are checked every ten minutes.
        world.sleep(Duration::from_mins(11)).await;
        let client = client_of(&world, &NODES);
        assert_eq!(first_batch(&client, 7).await, Ok(0), "the retry is a duplicate");
        assert_eq!(client.fetch_offsets("group", None).await.unwrap().len(), 1);
    });
}
