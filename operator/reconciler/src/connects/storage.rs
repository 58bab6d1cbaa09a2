//! Reads the storage topics of workers that move to another cluster.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use api::kafka_mirror_link::Side;
use client::{Client, IsolationLevel, OffsetSpec};
use env::Env;
use mirroring::Traces;
use model::{ErrorCode, TopicPartition};
use plan::kinds::connect::{ManagedConnect, StorageTopic};
use plan::objects::verdict::Verdict;

use crate::catalog::{ClusterEntry, Key};
use crate::context::Context;
use crate::links::Links;
use crate::managed::{self, check_cluster};

const READ_TIME_MAX: Duration = Duration::from_secs(15);

/// Fails unless `cluster` has the workers' connectors and offsets.
pub(super) async fn check_move<E: Env>(
    context: &Context<E>,
    connect: &ManagedConnect,
    cluster: &ClusterEntry<E>,
) -> Result<(), Verdict> {
    let (topics, former_offsets) = futures::join!(
        env::timeout(&context.env, READ_TIME_MAX, read_all(context, connect, cluster)),
        env::timeout(&context.env, READ_TIME_MAX, read_former_offsets(context, connect))
    );

    let topics = topics.context("no response in time").and_then(|topics| topics);
    let topics = topics
        .map_err(|error| connect.move_pending(&format!("its storage topics can be read: {error:#}")))?;
    connect.check_move(&topics, former_offsets.and_then(Result::ok).as_ref())
}

async fn read_all<E: Env>(
    context: &Context<E>,
    connect: &ManagedConnect,
    cluster: &ClusterEntry<E>,
) -> Result<[StorageTopic; 3]> {
    let client = checked_client(cluster, cluster.cluster_id.as_deref()).await?;
    let names = connect.storage_topics();

    let mut links = managed::list::<E, Links>(context, Some(connect.cluster_namespace())).await?;
    for grant in &cluster.grants.mirror_namespaces {
        links.extend(managed::list::<E, Links>(context, Some(&grant.namespace)).await?);
    }
    links.retain(|link| {
        link.cluster_of(Side::Target) == Some((connect.cluster_namespace(), &connect.spec.cluster))
    });

    let traces = Traces::read(client, &names.iter().map(String::as_str).collect()).await?;
    let copies = traces.copies(client, &Vec::from_iter(&links), &cluster.grants).await;
    if let Some(error) = copies.unknown.values().next() {
        bail!("{error}");
    }

    let mut topics = [const { StorageTopic::Missing }; 3];
    for (topic, name) in topics.iter_mut().zip(&names) {
        *topic = match copies.found.get(name) {
            Some(copy) => StorageTopic::Copy(copy.link.clone()),
            None => read(client, name).await?,
        };
    }
    Ok(topics)
}

/// The topic counts as missing once its cluster's resource is deleted.
async fn read_former_offsets<E: Env>(context: &Context<E>, connect: &ManagedConnect) -> Result<StorageTopic> {
    let Some(former) = &connect.status.external_cluster else { return Ok(StorageTopic::Missing) };
    if !context.clusters.knows(&former.namespace) {
        bail!("the clusters of namespace '{}' are not listed", former.namespace);
    }

    let key = Key { namespace: former.namespace.clone(), name: former.name.clone() };
    let Some(cluster) = context.clusters.get(&key) else { return Ok(StorageTopic::Missing) };
    let [_, offsets, _] = connect.storage_topics();
    read(checked_client(&cluster, Some(&former.cluster_id)).await?, &offsets).await
}

async fn checked_client<'a, E: Env>(cluster: &'a ClusterEntry<E>, id: Option<&str>) -> Result<&'a Client<E>> {
    let client = cluster.client.as_ref().context("no broker is ready")?;
    check_cluster(client, id).await?;
    Ok(client)
}

async fn read<E: Env>(client: &Client<E>, name: &str) -> Result<StorageTopic> {
    let (_, described) =
        client.describe_topics(&[name.to_owned()]).await.pop().context("the response lacks the topic")?;
    let topic = match described {
        Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {
            return Ok(StorageTopic::Missing);
        }
        described => described?,
    };

    let ends = topic
        .partitions
        .iter()
        .map(|partition| (TopicPartition::new(name, partition.index), OffsetSpec::Latest))
        .collect();
    for (_, end) in client.list_offsets(&ends, IsolationLevel::ReadUncommitted).await {
        if end?.offset.context("a partition has no end offset")?.0 > 0 {
            return Ok(StorageTopic::Filled);
        }
    }
    Ok(StorageTopic::Empty)
}
