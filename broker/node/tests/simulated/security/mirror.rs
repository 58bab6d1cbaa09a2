//! The ACLs and the quota of the mirror APIs, which have no counterpart in Apache Kafka.

use client::{MirrorChange, MirrorMark, QuotaEntity};
use model::{PartitionIndex, TimestampMs, TopicPartition};
use records::BatchBuilder;
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};

use super::*;

#[test]
fn each_mirror_api_needs_its_right_and_appends_count_as_produce() {
    with_cluster(
        |_| {},
        async |cluster| {
            let denied = ErrorCode::TopicAuthorizationFailed;
            let shop = client(&cluster.env, Some(scram("shop")));
            let connection = cluster.shop().await;
            let grant =
                async |operation| cluster.grant(&[allow(operation, ResourceType::Topic, TOPIC)]).await;
            let change = [MirrorChange {
                name: TOPIC.to_owned(),
                id: Uuid::ZERO,
                expected: MirrorMark::default(),
                mark: MirrorMark { link: "link".to_owned(), info: String::new() },
                partition_count: None,
            }];
            let send = async |partition| {
                let partitions = vec![partition];
                let topics =
                    vec![MirrorAppendTopic { name: TOPIC.to_owned(), topic_id: Uuid::ZERO, partitions }];
                let request = MirrorAppendRequest { link: "link".to_owned(), timeout_ms: 5000, topics };
                let response = connection.request(&request, LIMIT).await.unwrap();
                (
                    ErrorCode::from_code(response.topics[0].partitions[0].error_code),
                    response.throttle_time_ms > 0,
                )
            };
            let mut batch = BatchBuilder::new();
            batch.push(TimestampMs(1), None, Some(&[0; 50_000]), &[]);
            let records = Some(batch.build().into());
            let append = MirrorAppendPartition { expected_end_offset: 0, records, ..Default::default() };
            let delete = MirrorAppendPartition { log_start_offset: 1, ..Default::default() };

            cluster.admin.alter_mirror_topics(&change).await.remove(0).1.unwrap();
            cluster.world.sleep(SECOND).await;
            assert_eq!(shop.describe_mirror_topics().await.unwrap(), []);
            assert_eq!(send(MirrorAppendPartition::default()).await.0, denied);

            grant(Operation::Describe).await;
            assert_eq!(shop.describe_mirror_topics().await.unwrap().len(), 1);
            let probed =
                shop.mirror_end_offsets("link", &[TopicPartition::new(TOPIC, PartitionIndex(0))]).await;
            assert_eq!(probed[0].1, Ok(model::Offset(0)));
            assert_eq!((send(append.clone()).await.0, send(delete.clone()).await.0), (denied, denied));

            for alone in [Operation::Alter, Operation::Write] {
                cluster.admin.delete_acls(&[Default::default()]).await.unwrap();
                grant(alone).await;
                let errors = (send(append.clone()).await.0, send(delete.clone()).await.0);
                assert_eq!(errors, (denied, denied), "with only {alone}");
            }

            let quota = [("producer_byte_rate".to_owned(), Some(1000.0))].into();
            let quotas = [(QuotaEntity::user("shop"), quota)].into();
            cluster.admin.alter_client_quotas(&quotas).await.remove(0).1.unwrap();
            assert_eq!(shop.alter_mirror_topics(&change).await.remove(0).1.unwrap_err().code(), Some(denied));
            grant(Operation::Alter).await;
            shop.alter_mirror_topics(&change).await.remove(0).1.unwrap();
            assert_eq!(
                send(MirrorAppendPartition { log_start_offset: 0, ..delete }).await.0,
                ErrorCode::None
            );
            assert_eq!(send(append).await, (ErrorCode::None, true));

            let expected = change[0].mark.clone();
            let mut mark = change[0].mark.clone();
            mark.info.push_str("truncated");
            let truncations = [(
                MirrorChange { expected, mark, ..change[0].clone() },
                [(PartitionIndex(0), model::Offset(0))].into(),
            )];
            assert_eq!(
                shop.truncate_mirror_topics(&truncations).await.remove(0).1.unwrap_err().code(),
                Some(denied)
            );
            grant(Operation::Delete).await;
            shop.truncate_mirror_topics(&truncations).await.remove(0).1.unwrap();
        },
    );
}
