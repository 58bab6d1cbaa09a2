//! Previews what a spec would change, without applying it.

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaClusterSpec, MovesStatus, PreviewStatus};
use serde_json::json;

use super::{Progress, plan};
use crate::Reason;
use crate::cluster::balance::{Balancer, Observed};
use crate::cluster::build::exposure::services;
use crate::cluster::compare::Plan;
use crate::cluster::names::PREVIEW;
use crate::cluster::{Facts, lost_rack, moves, owned, rebalances, scale, shortage};
use crate::objects::partitions::summarize_partitions;

/// The value of the [`PREVIEW`] annotation that requests a preview of a spec, and the checksum that identifies the
/// response.
pub fn preview_annotation(spec: &KafkaClusterSpec) -> (String, String) {
    let question = json!(spec).to_string();
    let of = checksum(&question);
    (question, of)
}

fn checksum(question: &str) -> String {
    format!("{:08x}", crc32c::crc32c(question.as_bytes()))
}

/// The checksum of the preview request, and the facts as they would be with its spec or the error from parsing it.
pub fn preview_request(facts: &Facts) -> Option<(String, Result<Facts, String>)> {
    let question = facts.cluster.metadata.annotations.get(PREVIEW)?;
    let spec = serde_json::from_str::<KafkaClusterSpec>(question).map_err(|error| format!("spec: {error}"));
    let proposed = spec.map(|spec| {
        // What is known about the current spec does not apply to this one.
        let mut proposed =
            Facts { leaving: BTreeSet::new(), refused_configs: BTreeMap::new(), ..facts.clone() };
        proposed.cluster.spec = spec;

        // Pausing makes the plan list every change as held, regardless of approval and windows.
        proposed.cluster.spec.paused = true;
        proposed.retain_running_nodes();

        assume_node_ports(&mut proposed);
        proposed
    });
    Some((checksum(question), proposed))
}

/// Adds the missing NodePort Services with placeholders, because StatefulSets are planned only once those have ports.
pub(in crate::cluster) fn assume_node_ports(facts: &mut Facts) {
    for mut service in services::all(facts) {
        if service.spec.as_ref().and_then(|spec| spec.type_.as_deref()) != Some("NodePort") {
            continue;
        }
        let ports = service.spec.iter_mut().flat_map(|spec| &mut spec.ports).flatten();
        ports.for_each(|port| port.node_port = Some(30_000));
        let service = owned(facts, service);
        facts.objects.entry(service.id()).or_insert(service);
    }
}

/// The preview for the status. `plan` is the plan for the `proposed` facts from [`preview_request`], and `balancer` is a copy
/// of the cluster's. See [`Progress::unavailable`] for `unavailable`.
pub fn preview(
    of: String,
    proposed: &Facts,
    mut plan: Plan,
    unavailable: Vec<String>,
    mut observed: Observed,
    mut balancer: Balancer,
) -> PreviewStatus {
    // New brokers would be ready by then, in unknown racks.
    scale::desired_brokers(proposed).for_each(|id| {
        observed.brokers.entry(id).or_default();
    });
    plan.problems.retain(|problem| !matches!(problem.reason, Reason::Paused | Reason::Fenced));

    let mut progress = Progress { unavailable, ..Progress::default() };
    if rebalances(proposed, &observed.partitions) {
        let moves = moves(proposed, &observed, &mut balancer, &[]);
        match moves.and_then(|moves| {
            lost_rack(proposed, &observed.brokers, &observed.partitions).map_or(Ok(moves), Err)
        }) {
            Ok(moves) if moves.partitions().is_empty() => {}
            Ok(moves) => {
                if let Some(shortage) = shortage(proposed, &observed, &moves) {
                    progress.expansions = shortage.expansions;
                    if shortage.problem.is_stalled {
                        plan.problems.push(shortage.problem);
                    }
                }

                let partitions = moves.partitions().len() as u64;
                let (reasons, brokers) = balancer.explanation();
                progress.moves = Some(MovesStatus {
                    reasons,
                    brokers,
                    partitions,
                    names: summarize_partitions(moves.partitions()),
                    bytes: moves.bytes,
                    rebalance: true,
                    ..MovesStatus::default()
                });
            }
            Err(problem) => plan.problems.push(problem),
        }
    }

    let problems = plan.problems.iter().map(|problem| problem.message.clone()).collect();
    PreviewStatus { of, plan: plan::plan_status(proposed, &plan, &progress), problems }
}
