//! Members of a streams group, which come, go and fall silent. No task has two active owners.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Instant;
use parking_lot::Mutex;
use wire::StreamsGroupHeartbeatRequest;
use wire::streams_group_heartbeat_request::{Subtopology, TaskIds, TopicInfo, Topology};

use super::coordinator::Coordinator;
use super::{SharedTopic, WorkloadContext};
use crate::plan::CONSUMER_SESSION_TIMEOUT;

const GROUP: &str = "application";

/// The active tasks of each process, and until when its session certainly lasts.
type Owners = Arc<Mutex<BTreeMap<u32, (Vec<i32>, Instant)>>>;

pub(crate) fn start_streams_members(context: &WorkloadContext, topic: &SharedTopic) {
    let changelog = TopicInfo {
        name: "changelog".to_owned(),
        replication_factor: context.replicas_count,
        ..Default::default()
    };
    let subtopology = Subtopology {
        source_topics: vec![topic.name.clone()],
        state_changelog_topics: vec![changelog],
        ..Default::default()
    };

    let topology = Topology { epoch: 0, subtopologies: vec![subtopology] };
    let owners = Owners::default();
    for process in 0..3 {
        context
            .start("streams-heartbeat", run(context.clone(), process, topology.clone(), Arc::clone(&owners)));
    }
}

async fn run(context: WorkloadContext, process: u32, topology: Topology, owners: Owners) {
    let env = &context.env;
    let mut rng = context.rng();
    let mut coordinator = Coordinator::for_group(&context, &context.client(), GROUP);
    while context.is_running() {
        let mut request = StreamsGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: env.random_u64().to_string(),
            process_id: Some(process.to_string()),
            rebalance_timeout_ms: 20_000,
            topology: Some(topology.clone()),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            ..Default::default()
        };

        while context.is_running() && !rng.one_in(60) {
            let until = env.now() + CONSUMER_SESSION_TIMEOUT / 2;
            let Ok(response) = coordinator.call_once(&request, 0, |it| it.error_code).await else { break };
            if coordinator.check_is_current().is_err() {
                break;
            }

            request.member_epoch = response.member_epoch;
            request.topology = None;
            for (owned, assigned) in [
                (&mut request.active_tasks, response.active_tasks),
                (&mut request.standby_tasks, response.standby_tasks),
            ] {
                let assigned = assigned.map(|all| {
                    all.into_iter()
                        .map(|it| TaskIds { subtopology_id: it.subtopology_id, partitions: it.partitions })
                        .collect()
                });
                *owned = assigned.or(owned.take());
            }

            let tasks =
                Vec::from_iter(request.active_tasks.iter().flatten().flat_map(|it| it.partitions.clone()));
            for (other, (held, _)) in owners
                .lock()
                .iter()
                .filter(|(other, (_, end))| **other != process && env.now() < until.min(*end))
            {
                assert!(
                    !held.iter().any(|it| tasks.contains(it)),
                    "two owners: process {process} runs the tasks {tasks:?}, and {other} {held:?}"
                );
            }

            if !tasks.is_empty() {
                context.succeeded("streams-heartbeat");
            }

            owners.lock().insert(process, (tasks, until));
            env.sleep(rng.duration(Duration::ZERO..CONSUMER_SESSION_TIMEOUT / 5)).await;
        }

        owners.lock().remove(&process);
        request.member_epoch = -1;
        request.topology = None;
        if !rng.one_in(4) {
            // Otherwise its session expires.
            let _ = coordinator.call_once(&request, 0, |it| it.error_code).await;
        }

        context.pause(&mut rng, Duration::from_millis(500)).await;
    }
}
