//! The target's topic policies hold for copies, and never keep a copy from becoming writable.

use api::mirror_worker::{Reason, TopicState};
use security::topic_policy::CONFIG_KEY;

use crate::link::Link;
use crate::*;

async fn set_policy(cluster: &Cluster, mut policy: Value) {
    policy["name"] = json!("strict");
    cluster.set_default(CONFIG_KEY, &json!({"version": 1, "policies": [policy]}).to_string()).await;
}

#[test]
fn a_refused_copy_is_a_problem_until_the_link_sets_what_the_policy_requires() {
    in_both_modes(async |a, b, mode| {
        let rule = json!({"name": "segment.ms", "max": 3_600_000});
        set_policy(
            b,
            json!({"prefixes": ["orders", "a.orders"], "partitions": {"max": 1}, "config": [rule]}),
        )
        .await;
        a.create(TOPIC, 1, &[]).await;
        a.write(TOPIC, 0, 0..10).await;

        let mut link = Link::start(a, b, mode, json!({}));
        let problem = link.reports(Reason::TargetRefused).await;
        assert_eq!(problem.topic.as_deref(), Some(TOPIC));
        assert!(problem.message.contains("policy 'strict': segment.ms"), "{}", problem.message);

        link.restart(json!({"configs": {"set": {"segment.ms": "3600000"}}})).await;
        link.copied(b, TOPIC, 0, 0..10).await;

        let growth = client::NewPartitions { topic: TOPIC.to_owned(), count: 2, assignments: None };
        a.client.create_partitions(&[growth], /* validate_only */ false).await.remove(0).1.unwrap();
        let problem = link.reports(Reason::TargetRefused).await;
        assert!(problem.message.contains("the number of partitions is 2"), "{}", problem.message);
    });
}

#[test]
fn promotion_and_failover_pass_a_policy_that_refuses_everything() {
    for (state, reached) in [("Promoted", TopicState::Promoted), ("FailedOver", TopicState::FailedOver)] {
        with_clusters(1, 1, async |a, b| {
            let mut link = Link::with_ten_records(a, b, PRESERVING, json!({})).await;
            let rule = json!({"name": "retention.ms", "max": 1});
            let policy = json!({"totals": {"topics": 0}, "allowDeletion": false, "config": [rule]});
            set_policy(b, policy.clone()).await;
            a.set_config(TOPIC, "retention.ms", Some("-1")).await;
            set_policy(a, policy).await;
            assert!(link.reports(Reason::ConfigNotCopied).await.message.contains("policy 'strict'"));

            link.restart(json!({"state": state})).await;
            link.reaches(TOPIC, reached).await;
            assert!(b.is_writable(TOPIC).await);
        });
    }
}
