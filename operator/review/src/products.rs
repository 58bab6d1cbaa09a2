//! The plan of an input, which may have Ottla's resources, Strimzi's, or both.

use crate::Plan;
use crate::compare::Pruning;
use crate::input::{Manifests, Tool};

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
    crate::compare::compare(old, new, context, options.pruning, options.tool)
}
