//! From events to numbered lines: applies the policy, merges repeats, and passes the lines to a sink in order.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use model::{NodeId, TimestampMs};

use super::repeats::{Occurrences, Repeats};
use super::{Action, AuditPolicy, Event, EventClass, Lifecycle, Status, ocsf};

/// How often the owner of an [`AuditLog`] calls [`AuditLog::write_summaries`].
pub const SUMMARY_INTERVAL: Duration = Duration::from_secs(60);

/// Reads the wall clock.
pub type Clock = Box<dyn Fn() -> TimestampMs + Send + Sync>;

/// Where the lines go.
pub trait AuditSink: std::fmt::Debug + Send + Sync {
    /// Takes a line without its line break. It must not wait, and may drop the line instead.
    fn write(&self, line: String, priority: LinePriority);

    /// How many lines it has dropped.
    fn dropped_count(&self) -> u64;
}

/// Which lines a sink keeps when it cannot keep all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinePriority {
    /// A change that may have taken effect, or the start or stop of the program.
    High,
    /// Everything else. A client without permissions can cause any number of these.
    Normal,
}

/// The process that writes a log.
pub struct Origin {
    /// The name of its program.
    pub program: &'static str,
    /// The ids of its cluster and of itself, if it is a Kafka node.
    pub node: Option<(String, NodeId)>,
}

/// The audit log of one process. No method waits for I/O.
pub struct AuditLog {
    policy: AuditPolicy,
    origin: Origin,
    /// `None` if nothing is recorded.
    sink: Option<Arc<dyn AuditSink>>,
    clock: Clock,
    repeats: Mutex<Repeats>,
    /// The number of the last line. It stays locked until the sink has that line.
    sequence: Mutex<u64>,
}

impl AuditLog {
    /// A log that uses up to `repeat_bytes_max` of memory to merge repeated events.
    pub fn new(
        policy: AuditPolicy,
        origin: Origin,
        sink: Option<Arc<dyn AuditSink>>,
        clock: Clock,
        repeat_bytes_max: usize,
    ) -> Self {
        let repeats = Mutex::new(Repeats::new(repeat_bytes_max));
        Self { policy, origin, sink, clock, repeats, sequence: Mutex::new(0) }
    }

    /// Whether any class is switched on.
    pub fn is_enabled(&self) -> bool {
        self.sink.is_some() && !self.policy.classes.is_empty()
    }

    /// Whether this class is switched on. Callers ask first where building an event costs time.
    pub fn records(&self, class: EventClass) -> bool {
        self.sink.is_some() && self.policy.classes.contains(&class)
    }

    /// How many lines were lost.
    pub fn dropped_count(&self) -> u64 {
        self.sink.as_ref().map_or(0, |sink| sink.dropped_count())
    }

    /// Writes an event, however many equal ones came before.
    pub fn record(&self, event: Event) {
        if let Some(event) = self.admit(event) {
            self.write_event(&event, None);
        }
    }

    /// Writes an event, or counts it for the next summary if an equal one is recent.
    pub fn record_merged(&self, event: Event) {
        let Some(event) = self.admit(event) else { return };

        let mut repeats = lock(&self.repeats);
        if repeats.try_count(&event, (self.clock)()) {
            return;
        }
        repeats.watch(&event);
        drop(repeats);

        self.write_event(&event, None);
    }

    /// Counts an event for the next summary. The caller has recorded an earlier one in more detail.
    pub fn record_repeat(&self, event: Event) {
        let Some(event) = self.admit(event) else { return };
        let now = (self.clock)();

        let mut repeats = lock(&self.repeats);
        repeats.watch(&event);
        let is_counted = repeats.try_count(&event, now);
        drop(repeats);

        if !is_counted {
            self.write_event(&event, Some(Occurrences { count: 1, first: now, last: now }));
        }
    }

    /// Writes a line for each event that has been counted since the last call.
    pub fn write_summaries(&self) {
        let summaries = lock(&self.repeats).take_summaries();
        for (event, occurrences) in summaries {
            self.write_event(&event, Some(occurrences));
        }
    }

    /// Writes the pending summaries, and then that the program starts or stops.
    pub fn record_lifecycle(&self, step: Lifecycle) {
        if self.is_enabled() {
            self.write_summaries();
            self.write(ocsf::lifecycle(step, &self.origin, &self.policy), LinePriority::High);
        }
    }

    /// The event with its text shortened, if the policy includes it.
    fn admit(&self, mut event: Event) -> Option<Event> {
        if !self.records(event.class) || self.is_excluded(&event) {
            return None;
        }

        event.shorten();
        Some(event)
    }

    fn is_excluded(&self, event: &Event) -> bool {
        // Anyone can fail to log in under an excluded name.
        if event.status != Status::Success {
            return false;
        }

        let excluded = &self.policy.excluded_principals;
        match &event.action {
            Action::Login { user, .. } => user.as_ref().is_some_and(|user| excluded.contains(user)),
            Action::Request { .. } => {
                event.class == EventClass::Access && excluded.contains(&event.actor.principal)
            }
        }
    }

    fn write_event(&self, event: &Event, repeats: Option<Occurrences>) {
        let may_have_changed =
            event.class == EventClass::Changes && !matches!(event.status, Status::Failure(_));
        let priority =
            if may_have_changed && repeats.is_none() { LinePriority::High } else { LinePriority::Normal };

        ocsf::for_each_object(event, repeats, &|object| self.write(object, priority));
    }

    fn write(&self, object: serde_json::Value, priority: LinePriority) {
        let Some(sink) = &self.sink else { return };

        let mut sequence = lock(&self.sequence);
        *sequence += 1;
        sink.write(ocsf::line(object, &self.origin, *sequence, (self.clock)()), priority);
    }
}

/// Both locks guard values that are valid after every statement, so a panic elsewhere need not end the log.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
