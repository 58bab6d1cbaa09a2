//! One broker stores a rejected record as Archiving, and only the other one can write it to the dead-letter topic.

use anyhow::{Context as _, Result, ensure};
use client::CreateTopic;
use model::NodeId;
use serde_json::json;

use super::THERE_AND_BACK;
use crate::harness::broker::Kind;
use crate::harness::clients::share::Queue;
use crate::harness::cluster::nodes::Cluster;
use crate::harness::context::Context;
use crate::harness::wait::eventually;

/// The only replica of the dead-letter topics.
const HOLDER: u8 = 3;

pub fn hand_over(context: &Context, cluster: &mut Cluster) -> Result<()> {
    for next in THERE_AND_BACK {
        hand_over_to(context, cluster, next).with_context(|| format!("{next} takes over"))?;
    }
    Ok(())
}

fn hand_over_to(context: &Context, cluster: &mut Cluster, next: Kind) -> Result<()> {
    let mut queue = Queue::start(context, Some(&cluster.network))?;
    queue.bootstrap = cluster.bootstrap();
    queue.name = format!("jobs-for-{next}");
    queue.has_kafka = true;

    let dead_letters = format!("dlq.{}", queue.name);
    create_dead_letter_topic(cluster, &dead_letters)?;
    queue.create(&json!({}))?;
    queue.configure("errors.deadletterqueue.topic.name", &dead_letters)?;
    queue.produce("a")?;
    queue.join("one")?;
    queue.drains("one", "a1", &[1])?;

    cluster.member(HOLDER).stop()?;
    queue.produce("b")?;
    queue.receives("one", "b1")?;
    queue.acknowledge("one", &json!({"b": "REJECT"}))?;
    cluster.member(1).kill()?;
    cluster.member(2).kill()?;
    ensure!(
        cluster.member(HOLDER).partition_log(&dead_letters, 0)?.is_empty(),
        "{dead_letters} has records already"
    );

    for member in &mut cluster.members {
        member.kind = next;
        member.start(context)?;
    }
    cluster.wait_until_in_sync()?;

    queue.produce("c")?;
    queue.drains("one", "c1", &[3])?;
    eventually(&format!("a record in {dead_letters}"), || {
        let log = cluster.member(HOLDER).partition_log(&dead_letters, 0)?;
        // The header's name, the varint for a length of one, and its value.
        ensure!(String::from_utf8_lossy(&log).contains("__dlq.errors.offset\x021"), "it lacks offset 1");
        Ok(())
    })
}

fn create_dead_letter_topic(cluster: &Cluster, name: &str) -> Result<()> {
    let configs = [("errors.deadletterqueue.group.enable", "true"), ("min.insync.replicas", "1")];
    let topic = CreateTopic {
        name: name.to_owned(),
        assignments: vec![vec![NodeId(HOLDER.into())]],
        configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        ..CreateTopic::default()
    };
    cluster.with_client(|client| async move {
        let (_, created) = client.create_topics(&[topic], false).await.remove(0);
        Ok(created.map(drop)?)
    })
}
