//! All replicas of a partition crash, and one of them loses its unflushed records.

use super::*;

/// Regression: the last leader led again although it had lost records, and the others truncated to its log.
#[test]
fn records_that_any_replica_still_has_survive_a_crash_of_all() {
    for seed in 0..12 {
        let (world, hosts) = new_world(seed, 120);
        world.block_on(async {
            let client = start_all(&world, &hosts).await;
            create(&client, TOPIC, 3).await;
            write(&client, TOPIC, 0..300).await;
            hosts[seed as usize % 3].lose_power();
            hosts.iter().for_each(Host::kill);
            hosts.iter().zip(NODES).for_each(|(host, node)| start(host, node));
            let client = client_of_all(&world, &NODES).await;
            write(&client, TOPIC, 300..360).await;
            read(&client, TOPIC, 0..360).await;
        });
    }
}
