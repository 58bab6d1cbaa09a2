//! Connects the registry's audit log to standard output or a file.

use std::io;
use std::sync::Arc;

use env::Env;
use env::machine::Machine;
use process::LineWriter;
use security::audit::{AuditLog, AuditSink, Lifecycle, LinePriority, Origin, SUMMARY_INTERVAL};

use crate::config::Config;

const QUEUE_BYTES_MAX: usize = 2 << 20;
const REPEAT_BYTES_MAX: usize = 1 << 20;

/// The audit log of a running registry.
pub(crate) struct RunningAudit {
    pub(crate) log: Arc<AuditLog>,
    /// `None` if no event is switched on.
    writer: Option<LineWriter>,
}

impl RunningAudit {
    pub(crate) fn start(env: Machine, config: &Config) -> io::Result<Self> {
        let writer = if config.audit.classes.is_empty() {
            None
        } else {
            Some(LineWriter::start("audit log", config.audit_file.as_deref(), QUEUE_BYTES_MAX)?)
        };

        let sink = writer.clone().map(|writer| Arc::new(WriterSink(writer)) as Arc<dyn AuditSink>);
        let origin = Origin { program: "ottla-registry", node: None };
        let clock = Box::new(move || env.wall_clock());
        let log = Arc::new(AuditLog::new(config.audit.clone(), origin, sink, clock, REPEAT_BYTES_MAX));
        log.record_lifecycle(Lifecycle::Start);

        tokio::spawn(write_summaries(Arc::clone(&log)));
        Ok(Self { log, writer })
    }

    /// Blocks until the last events are written.
    pub(crate) fn stop(self) {
        self.log.record_lifecycle(Lifecycle::Stop);
        if let Some(writer) = self.writer {
            writer.drain();
        }
    }
}

async fn write_summaries(log: Arc<AuditLog>) {
    loop {
        tokio::time::sleep(SUMMARY_INTERVAL).await;
        log.write_summaries();
    }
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
