//! Unusual but well-formed requests are served as Apache Kafka serves them.

use model::ErrorCode;
use wire::describe_configs_request::DescribeConfigsResource;
use wire::metadata_request::MetadataRequestTopic;
use wire::offset_fetch_request::OffsetFetchRequestGroup;

use super::socket::Socket;
use super::*;

const ENTRY_COUNT: usize = 30_000;

fn with_socket(test: impl AsyncFnOnce(&World, &Client<SimEnv>, &mut Socket)) {
    let world = World::new(1);
    let host = world.host(HOST);
    let client = client_of(&world);
    world.block_on(async {
        format(&host).await;
        let _node = Node::start(host.boot(), config()).await.unwrap();
        create_flushed_topic(&client).await;
        test(&world, &client, &mut Socket::connect(&world.host("other").boot(), HOST, 9092).await).await;
    });
}

/// Distinct names of three letters.
fn names() -> impl Iterator<Item = String> {
    let letter = |number: usize| char::from_digit((number % 36) as u32, 36).unwrap();
    (0..ENTRY_COUNT).map(move |index| [index, index / 36, index / 36 / 36].map(letter).iter().collect())
}

/// Decoded, each of these is more than four times as large as its frame.
#[test]
fn requests_with_many_short_entries_are_served() {
    with_socket(async |_, _, socket| {
        let topics =
            names().map(|name| MetadataRequestTopic { name: Some(name), ..Default::default() }).collect();
        let request = wire::MetadataRequest {
            topics: Some(topics),
            allow_auto_topic_creation: false,
            ..Default::default()
        };
        assert_eq!(socket.request(&request, 9).await.unwrap().topics.len(), ENTRY_COUNT);

        let request = wire::DescribeGroupsRequest { groups: names().collect(), ..Default::default() };
        assert_eq!(socket.request(&request, 5).await.unwrap().groups.len(), ENTRY_COUNT);
        let groups =
            names().map(|group_id| OffsetFetchRequestGroup { group_id, ..Default::default() }).collect();
        let request = wire::OffsetFetchRequest { groups, ..Default::default() };
        assert_eq!(socket.request(&request, 8).await.unwrap().groups.len(), ENTRY_COUNT);

        let resources = names()
            .map(|resource_name| DescribeConfigsResource {
                resource_type: 2,
                resource_name,
                configuration_keys: None,
            })
            .collect();
        let request = wire::DescribeConfigsRequest { resources, ..Default::default() };
        assert_eq!(socket.request(&request, 4).await.unwrap().results.len(), ENTRY_COUNT);
    });
}

#[test]
fn a_fetch_with_an_unknown_topic_waits_for_its_other_partitions() {
    with_socket(async |world, client, socket| {
        let mut request = FetchRequest { max_wait_ms: 10_000, min_bytes: 1, ..fetch(0) };
        request.topics.push(FetchTopic { topic: "unknown".to_owned(), ..request.topics[0].clone() });
        let producing = async {
            world.sleep(Duration::from_secs(1)).await;
            logs::produce_one(client).await
        };
        let (response, _) = futures::join!(socket.request(&request, 11), producing);
        let topics = response.unwrap().responses;
        let first_partition = |name: &str| &topics.iter().find(|it| it.topic == name).unwrap().partitions[0];
        assert_eq!(first_partition(TOPIC).high_watermark, 1);
        assert_eq!(first_partition("unknown").error_code, ErrorCode::UnknownTopicOrPartition.code());

        request.topics.remove(0);
        let began = world.now();
        socket.request(&request, 11).await.unwrap();
        assert!(world.now().saturating_since(began) < Duration::from_secs(1), "there is nothing to wait for");
    });
}
