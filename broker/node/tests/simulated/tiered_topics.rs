//! Metadata in which Apache Kafka has enabled tiered storage for a topic.

use std::io::IoSlice;

use env::{Disk, Env, File, OpenMode};
use wire::{ConfigRecord, PartitionRecord, TopicRecord};

use super::*;

#[test]
fn a_node_refuses_to_serve_and_opens_no_log() {
    for (value, is_tiered) in [("true", true), (" TRUE", true), ("false", false)] {
        let world = World::new(1);
        let host = world.host(HOST);
        world.block_on(async {
            format(&host).await;
            let env = host.boot();
            let dir = Path::new(DIR);
            let topic_id = model::Uuid([7; 16]);
            let mut records = storage::read_bootstrap(&env, dir).await.unwrap().unwrap();
            let resource_name = TOPIC.to_owned();
            let name = "remote.storage.enable".to_owned();
            records.extend([
                TopicRecord { name: TOPIC.to_owned(), topic_id }.into(),
                PartitionRecord {
                    topic_id,
                    partition_id: 0,
                    replicas: vec![1],
                    isr: vec![1],
                    leader_epoch: 0,
                    partition_epoch: 0,
                    ..Default::default()
                }
                .into(),
                ConfigRecord { resource_type: 2, resource_name, name, value: Some(value.to_owned()) }.into(),
            ]);
            storage::write_bootstrap(&env, dir, &records).await.unwrap();

            let segment = dir.join(format!("{TOPIC}-0/00000000000000000000.log"));
            // The second start finds the topic in its own metadata log.
            for _ in 0..2 {
                let env = host.boot();
                env.disk().create_dir_all(segment.parent().unwrap()).await.unwrap();
                env.disk()
                    .open(&segment, OpenMode::Create)
                    .unwrap()
                    .write_at(&mut [IoSlice::new(b"torn")], 0)
                    .unwrap();
                let refusal = Node::start(env, config()).await.err().map(|error| error.to_string());
                assert_eq!(refusal.is_some(), is_tiered, "{value}: {refusal:?}");
                assert!(refusal.is_none_or(|text| text.contains(TOPIC) && text.contains("link")));
                host.kill();
            }

            let size_bytes = host.boot().disk().open(&segment, OpenMode::Read).unwrap().size_bytes().unwrap();
            assert_eq!(size_bytes > 0, is_tiered, "recovery truncates a log that is opened");
        });
    }
}
