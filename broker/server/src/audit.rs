//! Connects a node's audit log to standard output or a file.

use std::sync::Arc;

use process::LineWriter;
use security::audit::{AuditSink, FILE_KEY, LinePriority};

use crate::config::Settings;
use crate::exit::{ExitCode, FatalError};

/// Gives the node its sink, unless no event is switched on. The writer must be drained before the process exits.
pub(crate) fn start(settings: &mut Settings) -> Result<Option<LineWriter>, FatalError> {
    if settings.node.audit.policy.classes.is_empty() {
        return Ok(None);
    }

    let file = settings.audit_file.as_deref();
    let started = LineWriter::start("audit log", file, settings.node.memory.audit_queue_bytes());
    let writer = started.map_err(|error| match file {
        Some(path) => FatalError::new(
            ExitCode::Configuration,
            format_args!(
                "{FILE_KEY}: cannot append to {}: {error}; name a file in an existing directory that this user may write to",
                path.display()
            ),
        ),
        None => FatalError::new(ExitCode::Other, format_args!("cannot start the audit log: {error}")),
    })?;

    settings.node.audit.sink = Some(Arc::new(WriterSink(writer.clone())));
    Ok(Some(writer))
}

#[derive(Debug)]
struct WriterSink(LineWriter);

impl AuditSink for WriterSink {
    fn write(&self, line: String, priority: LinePriority) {
        match priority {
            LinePriority::High => self.0.write_important(line),
            LinePriority::Normal => self.0.write(line),
        }
    }

    fn dropped_count(&self) -> u64 {
        self.0.dropped_count()
    }
}
