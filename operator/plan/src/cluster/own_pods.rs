//! The operator's own pod specs. A user's template is validated against them, and then merged into them.

pub(super) mod node;
pub(super) mod registry;
