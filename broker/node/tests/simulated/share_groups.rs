//! Share groups at the limits of their memory, their ids and their feature.

mod dead_letters;
pub(crate) mod worker;

use std::time::Duration;

use client::{Lane, OffsetKind, UpgradeType};
use model::{ErrorCode, NodeId, Offset, PartitionIndex, TopicPartition};
use ottla_node::Node;
use sim::World;
use wire::ShareFetchRequest;

use crate::{HOST, TOPIC, client_of, config, create_flushed_topic, format, start};

const POOL_BYTES: usize = 8 << 10;

async fn set_level(world: &World, level: i16, kind: UpgradeType) {
    let levels = [("share.version".to_owned(), (level, kind))].into();
    client_of(world).update_features(&levels).await.unwrap();
    world.sleep(Duration::from_secs(1)).await;
}

#[test]
fn a_group_needs_a_usable_id_and_is_described_after_a_downgrade() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        start(&host);
        set_level(&world, 1, UpgradeType::Upgrade).await;

        let client = client_of(&world);
        let long = "é".repeat(16_380);
        // The message quotes the id, and so exceeds the longest string.
        assert_eq!(
            client.describe_any_group(&long).await.unwrap_err().code(),
            Some(ErrorCode::GroupIdNotFound)
        );

        create_flushed_topic(&client).await;
        let starts = [(TopicPartition::new(TOPIC, PartitionIndex(0)), Offset(0).into())].into();
        let invalid = Err(Some(ErrorCode::InvalidGroupId));
        for (id, expected) in [(" ", invalid), (&long, invalid), ("g", Ok(()))] {
            let (_, outcome) = client.set_group_offsets(OffsetKind::Share, id, &starts).await.remove(0);
            assert_eq!(outcome.map_err(|error| error.code()), expected);
        }

        set_level(&world, 0, UpgradeType::SafeDowngrade).await;
        assert_eq!(client_of(&world).describe_any_group("g").await.unwrap().kind, "Share");
    });
}

#[test]
fn a_deleted_state_topic_is_created_again() {
    let world = World::new(1);
    let host = world.host(HOST);
    world.block_on(async {
        format(&host).await;
        start(&host);
        set_level(&world, 1, UpgradeType::Upgrade).await;

        let client = client_of(&world);
        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        create_flushed_topic(&client).await;

        let starts = [(partition.clone(), Offset(0).into())].into();
        for _ in 0..2 {
            client
                .set_group_offsets(OffsetKind::Share, "g", &starts)
                .await
                .into_iter()
                .for_each(|(_, done)| done.unwrap());
            client.delete_topics(&["__share_group_state".to_owned()]).await.remove(0).1.unwrap();
            world.sleep(Duration::from_secs(1)).await;
            let described = client.describe_share_offsets("g").await.unwrap().remove(&partition);
            assert_eq!(described.unwrap().unwrap().start, None);
        }
    });
}

#[test]
fn sessions_are_refused_while_the_pool_is_full() {
    let world = World::new(1);
    let host = world.host(HOST);
    let mut config = config();
    config.memory.share_group_bytes = POOL_BYTES;
    world.block_on(async {
        format(&host).await;
        let node = Node::start(host.boot(), config).await.unwrap();
        set_level(&world, 1, UpgradeType::Upgrade).await;

        let used_bytes =
            || node.view().memory_pools.iter().find(|it| it.name == "share_groups").unwrap().used_bytes;
        let client = client_of(&world);
        let connection = client.broker(NodeId(1), Lane::Fetch).await.unwrap();
        let send = async |member: usize, share_session_epoch| {
            let group_id = Some("workers".to_owned());
            let member_id = Some(member.to_string());
            let request =
                ShareFetchRequest { group_id, member_id, share_session_epoch, ..Default::default() };
            connection.send(&request, 1).unwrap().wait().await.unwrap().error_code
        };
        for member in 0..30 {
            let expected = if member < 15 { ErrorCode::None } else { ErrorCode::ShareSessionLimitReached };
            assert_eq!(send(member, 0).await, expected.code(), "member {member}");
        }

        assert!((POOL_BYTES * 9 / 10..=POOL_BYTES).contains(&used_bytes()));
        for member in 0..15 {
            assert_eq!(send(member, -1).await, 0);
        }

        assert_eq!(used_bytes(), 0);
        assert_eq!(send(29, 0).await, 0);
    });
}
