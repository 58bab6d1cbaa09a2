//! A dynamic broker config takes effect at once, or says that it has none.

use client::{AlterConfig, AlterConfigOp, ConfigResource};

use super::socket::Socket;
use super::*;

pub(super) async fn set(client: &Client<SimEnv>, resource: ConfigResource, name: &str, value: &str) {
    let change = AlterConfig { name: name.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    client.incremental_alter_configs(&[(resource, vec![change])].into(), false).await.remove(0).1.unwrap();
}

/// How many of 20 simultaneous connections are served.
async fn served_count(world: &World, env: &SimEnv) -> usize {
    world.sleep(Duration::from_secs(1)).await;
    let mut served = Vec::new();
    for _ in 0..20 {
        let mut socket = Socket::connect(env, HOST, 9092).await;
        if socket.request(&wire::ApiVersionsRequest::default(), 0).await.is_some() {
            served.push(socket);
        }
    }
    served.len()
}

#[test]
fn connection_limits_apply_without_a_restart() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    let other = world.host("other").boot();
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config()).await.unwrap();
        // The admin client's connections count towards the listener's limit.
        for (key, broker, counts) in [
            ("max.connections.per.ip", None, 10..=10),
            ("max.connections.per.ip", Some(NodeId(1)), 10..=10),
            ("listener.name.plaintext.max.connections", Some(NodeId(1)), 7..=9),
        ] {
            set(&client, ConfigResource::broker(broker), key, "10").await;
            let count = served_count(&world, &other).await;
            assert!(counts.contains(&count), "{key} of {broker:?}: {count}");
            world.sleep(Duration::from_secs(1)).await;
            set(&client, ConfigResource::broker(broker), key, "100").await;
            assert_eq!(served_count(&world, &other).await, 20, "{key} of {broker:?}");
        }
        let key = "listener.name.plaintext.max.connections";
        set(&client, ConfigResource::broker(Some(NodeId(1))), key, "0").await;
        assert_eq!(served_count(&world, &other).await, 20, "the only listener stays open");

        set(&client, ConfigResource::broker(Some(NodeId(1))), "max.connections.per.ip", "5").await;
        assert!(node.stop().await);
        host.kill();
        let _node = Node::start(host.boot(), config()).await.unwrap();
        assert_eq!(served_count(&world, &other).await, 5, "after a restart");
    });
}

#[test]
fn the_documentation_of_a_key_says_whether_it_has_no_effect() {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let _node = Node::start(host.boot(), config()).await.unwrap();
        let entries = client
            .describe_configs(&[ConfigResource::broker(Some(NodeId(1)))], None, true)
            .await
            .remove(0)
            .1
            .unwrap();

        let has_no_effect = |name: &str| {
            let entry = entries.iter().find(|it| it.name == name).unwrap();
            entry.documentation.as_ref().unwrap().contains("no effect")
        };
        assert!(["num.io.threads", "sasl.kerberos.kinit.cmd"].into_iter().all(has_no_effect));
        assert!(!["log.cleaner.threads", "replica.fetch.wait.max.ms"].into_iter().any(has_no_effect));
        assert!(entries.iter().all(|it| it.documentation.as_ref().is_some_and(|text| !text.is_empty())));
    });
}

#[test]
fn the_decompressed_size_limits_each_record_of_a_compressed_batch() {
    use records::Compression;

    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        start(&host);
        create_flushed_topic(&client).await;
        set(&client, ConfigResource::broker(None), "max.decompressed.message.bytes", "1000").await;

        for (codec, value_bytes, expected) in [
            (Compression::Gzip, 900, None),
            (Compression::Gzip, 1001, Some(model::ErrorCode::InvalidRecord)),
            (Compression::None, 1001, None),
        ] {
            let mut batch = records::BatchBuilder::new().compression(codec, None);
            batch.push(TimestampMs(0), None, Some(&[0; 900]), &[]);
            batch.push(TimestampMs(0), None, Some(&vec![0; value_bytes]), &[]);

            let partition = model::TopicPartition::new(TOPIC, model::PartitionIndex(0));
            let (_, written) = client.produce_batches(&[(partition, batch.build())].into()).await.remove(0);
            assert_eq!(
                written.err().map(|error| error.code().unwrap()),
                expected,
                "{codec:?}, {value_bytes} bytes"
            );
        }
    });
}
