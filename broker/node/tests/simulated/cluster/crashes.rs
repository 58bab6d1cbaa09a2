//! All replicas of a partition crash, and one of them loses what it had not flushed.

use super::*;

/// Whichever that is: the last leader led again, and the others cut off what it lacked.
#[test]
fn what_one_replica_has_left_outlives_a_crash_of_all() {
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
