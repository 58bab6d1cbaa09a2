//! Reads the load of a cluster for its balancer.

use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use gate::Layout;
use model::Instant;
use plan::cluster::Facts;
use plan::cluster::balance::Observed;

use super::{Worker, placed};
use crate::catalog::Key;

/// How long a sample may delay a reconciliation.
const SAMPLE_LIMIT: Duration = Duration::from_secs(5);

/// Reads the brokers' traffic counters, if that is due. The next sample covers the time of one that fails.
pub(super) async fn sample_traffic<E: Env>(worker: &Worker<E>, key: &Key, facts: &Facts, client: &Client<E>) {
    let env = &worker.context.env;
    let brokers = plan::cluster::measured_brokers(facts);
    if brokers.is_empty()
        || !plan::cluster::are_all_serving(facts)
        || !worker.balancers.lock().entry(key.clone()).or_default().take_sampling_turn(env.now())
    {
        return;
    }

    let sample = match env::timeout(env, SAMPLE_LIMIT, client.describe_traffic(&brokers)).await {
        Some(Ok(sample)) => Some(sample),
        Some(Err(ClientError::Unsupported { .. })) => None,
        failure => {
            let error = failure.and_then(Result::err).map_or("timed out".to_owned(), |it| it.to_string());
            return tracing::info!(
                cluster = key.name,
                error,
                "failed to read the brokers' traffic; retrying"
            );
        }
    };
    worker.balancers.lock().entry(key.clone()).or_default().record(env.now(), sample);
}

pub(in crate::cluster) fn observed(facts: &Facts, layout: &Layout, now: Instant) -> Observed {
    let partitions = || layout.partitions.values();
    let mut observed = Observed {
        now,
        brokers: layout.brokers.clone(),
        partitions: placed(facts, layout),
        leader_zones: layout.leader_zones.clone(),
        log_dirs: layout.log_dirs.clone(),
        volumes: layout.volumes.clone(),
        expandable_volumes: Default::default(),
        is_moving: !layout.relocations.is_empty() || partitions().any(|it| it.remaining_bytes.is_some()),
        lagging: partitions()
            .flat_map(|it| it.origin.iter().filter(|id| !it.in_sync.contains(id)))
            .copied()
            .collect(),
    };
    plan::cluster::adjust_volumes(facts, &mut observed);
    observed
}
