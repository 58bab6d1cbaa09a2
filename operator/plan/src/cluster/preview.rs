//! What another spec would change, before anybody applies it.

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaClusterSpec, MovesStatus, PreviewStatus};
use model::{NodeId, TopicPartition};
use serde_json::json;

use super::names::PREVIEW;
use super::{Facts, Plan, Progress, owned, services};
use crate::Reason;
use crate::balance::{LogDirs, Placed};

/// The value of the annotation [`PREVIEW`] that asks about a spec, and what the answer is marked with.
pub fn question(spec: &KafkaClusterSpec) -> (String, String) {
    let question = json!(spec).to_string();
    let of = mark(&question);
    (question, of)
}

fn mark(question: &str) -> String {
    format!("{:08x}", crc32c::crc32c(question.as_bytes()))
}

/// The facts as they would be with the spec that somebody asks about, and the checksum of the question. An error in words when
/// it cannot be read.
pub fn asked_about(facts: &Facts) -> Option<(String, Result<Facts, String>)> {
    let question = facts.cluster.metadata.annotations.get(PREVIEW)?;
    let spec = serde_json::from_str::<KafkaClusterSpec>(question).map_err(|error| format!("spec: {error}"));
    let imagined = spec.map(|spec| {
        // What is known of the spec that there is says nothing about this one.
        let mut imagined =
            Facts { leaving: BTreeSet::new(), refused_configs: BTreeMap::new(), ..facts.clone() };
        imagined.cluster.spec = spec;
        // Nothing is held back by who may decide: it is only asked about.
        imagined.cluster.spec.paused = true;
        imagined.keep_running();
        // Pods wait for the ports that the API server draws for their Services.
        for mut service in services::node_ports(&imagined.cluster) {
            let ports = service.spec.iter_mut().flat_map(|spec| &mut spec.ports).flatten();
            ports.for_each(|port| port.node_port = Some(30_000));
            let service = owned(&imagined, service);
            imagined.objects.entry(service.id()).or_insert(service);
        }
        imagined
    });
    Some((mark(question), imagined))
}

/// What would be done: `plan` is that of `imagined`, which [`asked_about`] gave, and `partitions` are where these brokers are.
/// See [`Progress::unavailable`] for `unavailable`.
pub fn preview(
    of: String,
    imagined: &Facts,
    mut plan: Plan,
    unavailable: Vec<String>,
    brokers: &BTreeMap<NodeId, Option<String>>,
    (partitions, log_dirs): (&BTreeMap<TopicPartition, Placed>, &LogDirs),
) -> PreviewStatus {
    // Brokers that are not there yet would serve by then; nobody knows in which rack.
    let mut all = brokers.clone();
    super::scale::staying(imagined).for_each(|id| {
        all.entry(id).or_default();
    });
    plan.problems.retain(|problem| !matches!(problem.reason, Reason::Paused | Reason::Fenced));
    let mut progress = Progress { unavailable, ..Progress::default() };
    if super::scale::rebalances(imagined, partitions) {
        let moves = super::scale::moves(imagined, &all, (partitions, log_dirs));
        match moves.and_then(|moves| super::lost_rack(imagined, &all, partitions).map_or(Ok(moves), Err)) {
            Ok(moves) if moves.partitions().is_empty() => {}
            Ok(moves) => {
                let partitions = moves.partitions().len() as u64;
                progress.moves = Some(MovesStatus {
                    partitions,
                    names: super::some_names(moves.partitions()),
                    bytes: moves.bytes,
                    rebalance: true,
                    ..MovesStatus::default()
                });
            }
            Err(problem) => plan.problems.push(problem),
        }
    }
    let problems = plan.problems.iter().map(|problem| problem.message.clone()).collect();
    PreviewStatus { of, plan: super::approval::told(imagined, &plan, &progress), problems }
}
