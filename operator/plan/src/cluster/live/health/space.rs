//! Free disk space: the condition `StorageHealthy`, the problem `VolumeFull`, and `storage.autoExpand`.

use api::Pool;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::{DiskSpace, Finding, Probe, STORAGE_HEALTHY, Topology, listed};
use crate::cluster::change::ObjectChange;
use crate::cluster::live::growth::{NEARLY_FULL_PERCENT, is_current, next_size};
use crate::cluster::live::new_volumes;
use crate::cluster::live::pvcs::{capacity, requested};
use crate::cluster::names::Names;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::Patch;
use crate::{Kind, ObjectId, Reason};

/// A volume stays nearly full until its usage falls below this. The gap keeps retention, which frees a segment at a time,
/// from toggling the condition.
const RECOVERED_PERCENT: u128 = 75;
/// With less usable space, a volume is full: a batch of the default maximum size does not fit.
const USABLE_BYTES_MIN: u64 = 1 << 20;

/// A node's PVC.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Volume {
    pvc: String,
    /// Whether the stored status warns of it.
    was_reported: bool,
    growth: Growth,
}

/// What `storage.autoExpand` can do for a PVC.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Growth {
    Disabled,
    AtMaximum,
    InProgress,
    Possible { capacity_bytes: u64, size: String },
}

/// What a probe says about disk space.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Report {
    /// `None` if the probe does not tell.
    pub(super) finding: Option<Finding>,
    /// Whether a volume is full and will not be expanded.
    needs_person: bool,
    /// The PVCs to expand, with their capacities at the time of the probe.
    expansions: Vec<(String, u64, String)>,
}

/// The PVCs of a node, in the order of its log directories.
pub(super) fn volumes(facts: &Facts, pool: &Pool, node_id: i32) -> Vec<Volume> {
    let warning = facts.status.conditions.iter().find(|one| one.kind == STORAGE_HEALTHY);
    let volume = |id: ObjectId| Volume {
        was_reported: warning.is_some_and(|warning| warning.message.contains(&format!("PVC {} ", id.name))),
        growth: facts.own_as(&id).map_or(Growth::Disabled, |pvc| growth(facts, pool, pvc)),
        pvc: id.name,
    };
    Names(&facts.cluster).pvcs(pool, node_id).map(volume).collect()
}

fn growth(facts: &Facts, pool: &Pool, pvc: &PersistentVolumeClaim) -> Growth {
    let limit = pool.storage.auto_expand.as_ref().filter(|_| !facts.cluster.spec.paused);
    let (Some(limit), Some(capacity), Some(requested)) = (limit, capacity(pvc), requested(pvc)) else {
        return Growth::Disabled;
    };

    let capacity_bytes = capacity.bytes();
    let maximum = &limit.max_size;
    if requested.bytes() > capacity_bytes {
        // A request beyond the maximum is left from a size that was taken back.
        return if requested.bytes() <= maximum.bytes() { Growth::InProgress } else { Growth::AtMaximum };
    }
    if capacity_bytes >= maximum.bytes() {
        return Growth::AtMaximum;
    }

    Growth::Possible { capacity_bytes, size: next_size(capacity_bytes, 0, maximum) }
}

pub(super) fn is_full(space: &DiskSpace) -> bool {
    space.usable_bytes < USABLE_BYTES_MIN
}

fn is_used(space: &DiskSpace, percent: u128) -> bool {
    let used = space.total_bytes.saturating_sub(space.usable_bytes);
    u128::from(used) * 100 >= u128::from(space.total_bytes) * percent
}

pub(super) fn report(topology: &Topology, probe: &Probe) -> Report {
    let mut report = Report::default();
    let mut full = Vec::new();
    let mut nearly_full = Vec::new();
    let mut has_measured = false;
    let mut misses_reported = false;
    for (id, node) in &topology.nodes {
        let spaces = probe.volumes.get(id).map(Vec::as_slice).unwrap_or_default();
        for (index, volume) in node.volumes.iter().enumerate() {
            let Some(Some(space)) = spaces.get(index) else {
                misses_reported |= volume.was_reported;
                continue;
            };

            has_measured = true;
            let threshold = if volume.was_reported { RECOVERED_PERCENT } else { NEARLY_FULL_PERCENT };
            if !is_full(space) && !is_used(space, threshold) {
                continue;
            }

            let pool = &node.pool;
            let next = match &volume.growth {
                Growth::Disabled => format!("raise storage.size of pool {pool}"),
                Growth::AtMaximum => format!("raise storage.autoExpand.maxSize of pool {pool}"),
                Growth::InProgress | Growth::Possible { .. } => "it is being expanded".to_owned(),
            };

            if let Growth::Possible { capacity_bytes, size } = &volume.growth
                && is_current(space.total_bytes, *capacity_bytes)
            {
                report.expansions.push((volume.pvc.clone(), *capacity_bytes, size.clone()));
            }

            let name = format!("PVC {} of broker {id}", volume.pvc);
            if is_full(space) {
                report.needs_person |= matches!(volume.growth, Growth::Disabled | Growth::AtMaximum);
                full.push(format!("{name} is full and takes no more records: {next}"));
            } else {
                nearly_full.push(format!("{name} is nearly full: {next}"));
            }
        }
    }

    let reason = if full.is_empty() { Reason::VolumeNearlyFull } else { Reason::VolumeFull };
    full.append(&mut nearly_full);
    report.finding = if full.is_empty() {
        // A warning does not end because its broker is down.
        let message = format!("no broker's volume is more than {NEARLY_FULL_PERCENT}% full");
        (has_measured && !misses_reported).then(|| Finding::new(true, Reason::EnoughSpace, message))
    } else {
        Some(Finding::new(false, reason, format!("{}; see docs/runbooks/full-disk.md", listed(&full, "; "))))
    };
    report
}

/// The problem of the volumes that are full.
pub(in crate::cluster) fn full_volumes(facts: &Facts) -> Option<Problem> {
    let report = &facts.health.as_ref()?.space;
    let finding = report.finding.as_ref().filter(|finding| finding.reason == Reason::VolumeFull)?;
    let problem = Problem::transient(Reason::VolumeFull, &finding.message).concerning(Concern::Storage);
    Some(Problem { is_stalled: report.needs_person, ..problem })
}

/// The automatic expansions, except those of PVCs that `planned` already expands. They wait for neither approval nor a
/// maintenance window, because the volume would be full by then.
pub fn expansions(facts: &Facts, planned: &[ObjectChange]) -> Vec<ObjectChange> {
    let desired = facts.health.iter().flat_map(|assessment| &assessment.space.expansions);
    let changes = desired.filter_map(|(name, capacity_bytes, size)| {
        let id = ObjectId::new(Kind::PersistentVolumeClaim, name);
        let is_due = requested(facts.own_as(&id)?)?.bytes() <= *capacity_bytes;
        is_due.then(|| ObjectChange { id, patch: Patch::Storage(size.clone()) })
    });

    let is_planned = |id: &ObjectId| {
        planned.iter().any(|change| change.id == *id && matches!(change.patch, Patch::Storage(_)))
    };
    changes.chain(new_volumes::expansions(facts)).filter(|change| !is_planned(&change.id)).collect()
}
