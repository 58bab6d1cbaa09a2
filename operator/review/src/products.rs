//! The plan of an input, which may have Ottla's resources, Strimzi's, or both.

use std::collections::BTreeSet;

use crate::compare::Pruning;
use crate::input::{Kind, Manifests, Tool, is_strimzis_crd};
use crate::{Change, Plan, Reason, strimzi};

/// How two sides are compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// What it means that the new side lacks an object.
    pub pruning: Pruning,
    /// The tool whose annotations count; `None` for those of every tool.
    pub tool: Option<Tool>,
    /// What becomes of Strimzi's resources.
    pub strimzi: Strimzi,
}

/// Whether Strimzi's resources are reviewed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strimzi {
    /// They are reviewed by Strimzi's rules.
    Reviewed,
    /// They only get a note.
    #[default]
    Skipped,
}

impl From<Pruning> for Options {
    fn from(pruning: Pruning) -> Self {
        Self { pruning, ..Self::default() }
    }
}

/// Compares two sides. `context` belongs to both, as far as neither has its objects.
pub fn compare(old: &Manifests, new: &Manifests, context: &Manifests, options: Options) -> Plan {
    let mut plan = crate::compare::compare(old, new, context, options.pruning, options.tool);

    let strimzi_count = strimzi::distinct_count(old, new);
    if strimzi_count > 0 && old.resource_count() + new.resource_count() == 0 {
        // Ottla's notes are about Ottla's resources, and there are none.
        plan.notes.clear();
    }
    if options.strimzi == Strimzi::Skipped {
        // CRDs are compared in the same way for both products.
        let count_before = plan.changes.len();
        plan.changes.retain(|change| change.kind != Kind::Crd.name() || !is_strimzis_crd(&change.name));

        plan.notes.extend(skipped_strimzi_note(strimzi_count + count_before - plan.changes.len()));
        return plan;
    }

    // Both products report a deleted namespace that has resources of both.
    let is_namespace = |change: &&Change| change.reason == Reason::NamespaceDeleted.name();
    let reported =
        BTreeSet::from_iter(plan.changes.iter().filter(is_namespace).map(|change| change.name.clone()));
    let mut strimzi_plan = strimzi::compare(old, new, context, options);
    strimzi_plan.changes.retain(|change| !is_namespace(&change) || !reported.contains(&change.name));

    plan.changes.extend(strimzi_plan.changes);
    plan.notes.extend(strimzi_plan.notes);
    plan.changes.sort_by_key(|change| change.class);
    plan
}

/// The note that this many of Strimzi's resources were not reviewed; `None` if there are none.
pub fn skipped_strimzi_note(count: usize) -> Option<String> {
    (count > 0).then(|| format!("{count} resource(s) of Strimzi were skipped; --strimzi reviews them."))
}
