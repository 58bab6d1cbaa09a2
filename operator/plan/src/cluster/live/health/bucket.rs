//! What the brokers report of their bucket: the condition `RemoteStorageReady`. It never affects a restart, and `Ready`
//! only in a new cluster, because the brokers work without the store.

use std::collections::BTreeSet;

use api::{Condition, RemoteStorage};

use super::{DRILL, Finding, Probe, Topology, listed};
use crate::Reason;
use crate::cluster::Facts;
use crate::cluster::live::{remote, restore};

/// The condition that says whether the brokers can use their bucket.
pub const REMOTE_STORAGE_READY: &str = "RemoteStorageReady";
/// How much of a broker's message the condition has.
pub(super) const DETAIL_BYTES_MAX: usize = 1000;

/// The result of one broker's check of its bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProbedBucket {
    /// Whether the bucket has an owner, which is this cluster unless there is a problem.
    pub has_owner: bool,
    /// The reason and message of the bucket's problem, or else of the first partition's.
    pub problem: Option<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::cluster) struct Report {
    finding: Finding,
    detail: Detail,
    /// The locations that a broker owns.
    pub(in crate::cluster) owned: BTreeSet<String>,
}

/// A store's error message. All are equal, because each has other request ids and object names.
#[derive(Clone, Debug, Default, Eq)]
struct Detail(String);

impl PartialEq for Detail {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

pub(super) fn report(topology: &Topology, probe: &Probe) -> Report {
    let mut owned = BTreeSet::new();
    let mut unknown = Vec::new();
    let mut failing = Vec::new();
    for (id, node) in topology.nodes.iter().filter(|(_, node)| node.is_broker) {
        let Some((location, bucket)) = node.bucket.as_ref().zip(probe.buckets.get(id)) else {
            unknown.push(node.pod.clone());
            continue;
        };
        match &bucket.problem {
            // A newer broker may have more reasons.
            Some((name, message)) => {
                failing.push((Reason::parse(name).unwrap_or(Reason::BucketUnreachable), message, &node.pod));
            }
            None => owned.extend(bucket.has_owner.then(|| location.clone())),
        }
    }

    let mut detail = Detail::default();
    let finding = if let Some((reason, message, _)) = failing.first() {
        let pods: Vec<String> = failing.iter().filter(|it| it.0 == *reason).map(|it| it.2.clone()).collect();
        let mut text = format!("{}: ", listed(&pods, ", "));
        // These name the generation for a takeover, or the partition to repair next, which must be current.
        let is_stable = matches!(
            reason,
            Reason::BucketOwnedByOtherCluster | Reason::RemoteLogConflict | Reason::RemoteRecordsMissing
        );
        let part = if is_stable { &mut text } else { &mut detail.0 };
        part.push_str(&message[..message.floor_char_boundary(DETAIL_BYTES_MAX)]);
        Finding::new(false, *reason, text)
    } else if unknown.is_empty() {
        Finding::new(true, Reason::AsWanted, "every broker can read and write the bucket")
    } else {
        Finding::new(
            None,
            Reason::NotProbed,
            format!("no report on the bucket from {}", listed(&unknown, ", ")),
        )
    };
    Report { finding, detail, owned }
}

/// The condition, if the spec has a bucket or the cluster still needs one.
pub(in crate::cluster) fn bucket_condition(facts: &Facts) -> Option<Condition> {
    let spec = &facts.cluster.spec;
    let level = remote::feature_level(facts);
    let previous = &facts.status.conditions;
    if spec.remote_storage.is_none() && level.unwrap_or(0) == 0 {
        return None;
    }

    let probed = facts.health.as_ref().map(|health| health.bucket.clone());
    let Report { mut finding, detail, .. } =
        probed.unwrap_or_else(|| report(&Topology::from_facts(facts), &Probe::default()));
    let is_foreign = finding.reason == Reason::BucketOwnedByOtherCluster;
    match restore::status(facts) {
        Some(restore) if restore.drill && finding.holds == Some(true) => {
            finding = Finding::new(true, Reason::RestoreDrill, DRILL)
        }
        Some(restore) if is_foreign && !restore.is_complete() => {
            finding = Finding::new(
                None,
                Reason::Restoring,
                "the bucket is taken over once the recovery point is verified",
            );
        }
        None if is_foreign && remote::used_location(facts).is_none() => {
            finding.message += "; a takeover restores nothing: to get the topics of that cluster's backup, create a new \
                                KafkaCluster with spec.restore and new volumes";
        }
        _ => {}
    }

    if finding.holds == Some(false) {
        let same = previous.iter().find(|it| {
            it.kind == REMOTE_STORAGE_READY
                && it.reason == finding.reason.as_str()
                && it.message.starts_with(&finding.message)
        });
        finding.message = same.map_or_else(|| finding.message.clone() + &detail.0, |it| it.message.clone());
    } else if level == Some(0) {
        let feature = RemoteStorage::FEATURE;
        let message = match spec.features.get(feature) {
            Some(1..) => format!("{feature} is raised once all nodes run with the bucket"),
            _ => format!(
                "no topic can be tiered yet: set {feature}: 2 in spec.features; releases before 0.4.0 \
                 cannot run the cluster after that"
            ),
        };
        finding = Finding::new(false, Reason::RemoteStorageNotEnabled, message);
    } else if level.is_none() {
        finding = Finding::new(None, Reason::NotProbed, "no broker has reported this yet");
    }

    Some(finding.condition(REMOTE_STORAGE_READY, previous, facts.generation, &facts.now))
}
