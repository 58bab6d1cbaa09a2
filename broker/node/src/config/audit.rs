//! What a node's audit log records, and where its lines go.

use std::sync::Arc;

use security::audit::{AuditPolicy, AuditSink};

/// The settings of the audit log.
#[derive(Clone, Debug, Default)]
pub struct AuditConfig {
    /// `ottla.audit.events` and `ottla.audit.exclude.principals`.
    pub policy: AuditPolicy,
    /// Without a sink, nothing is recorded.
    pub sink: Option<Arc<dyn AuditSink>>,
}
