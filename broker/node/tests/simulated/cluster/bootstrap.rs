//! A directory as Kafka 4.4 formats it, with the bootstrap records in the snapshot at offset 0 (KIP-1170).

use ottla_node::ControllerAddress;
use storage::{SnapshotId, SnapshotReader, SnapshotWriter};
use wire::{FeatureLevelRecord, MetadataRecord};

use super::*;

const LEVELS: [(&str, i16); 2] = [("metadata.version", 33), ("share.version", 2)];

async fn format_as_kafka(host: &Host) {
    format_with(host, 1, &[1]).await;
    let env = host.boot();
    let dir = storage::metadata_partition_dir(DIR.as_ref());
    let reader = SnapshotReader::open(&env, &SnapshotId::BOOTSTRAP.path(&dir)).await.unwrap();

    let mut writer = SnapshotWriter::create(&env, &dir, SnapshotId::BOOTSTRAP, reader.head()).await.unwrap();
    for (name, feature_level) in LEVELS {
        let record = MetadataRecord::from(FeatureLevelRecord { name: name.to_owned(), feature_level });
        writer.append(&record.encode(0).unwrap()).await.unwrap();
    }
    writer.finish().await.unwrap();
}

#[test]
fn the_first_leader_appends_the_records_of_the_first_snapshot() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        format_as_kafka(&hosts[0]).await;
        start(&hosts[0], 1);

        format_with(&hosts[1], 2, &[]).await;
        let bootstrap_controllers = vec![ControllerAddress { host: name(1), port: 9093 }];
        start_with(
            &hosts[1],
            NodeConfig { bootstrap_controllers, static_voters: Default::default(), ..config(2) },
        );

        let client = client_of_all(&world, &[1, 2]).await;
        let config =
            ClientConfig { bootstrap: vec!["node-2:9092".to_owned()], is_pinned: true, ..Default::default() };
        let features = Client::new(client.env().clone(), config).unwrap().describe_features().await.unwrap();
        assert_eq!(LEVELS.map(|(name, _)| (name, features[name].finalized)), LEVELS);
    });
}
