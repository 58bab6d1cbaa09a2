//! The log levels of a running node.

use std::sync::Arc;

use controller::{LogLevel, LogLevels, TargetLevels};
use parking_lot::Mutex;

type Apply = dyn Fn(&TargetLevels) + Send + Sync;

/// A node's log levels, and the process's filter that follows them. Clones share both. By default the root logger is at
/// INFO and no filter follows, as in the simulator, whose nodes share one process.
#[derive(Clone)]
pub struct Loggers {
    levels: Arc<Mutex<LogLevels>>,
    apply: Arc<Apply>,
}

impl Loggers {
    /// The loggers of a process that has started with these levels. `apply` is called with all levels after a change.
    pub fn new(startup: TargetLevels, apply: impl Fn(&TargetLevels) + Send + Sync + 'static) -> Self {
        Self { levels: Arc::new(Mutex::new(LogLevels::new(startup))), apply: Arc::new(apply) }
    }

    /// Applies a value of `ottla.log.level`.
    pub fn configure(&self, text: &str) {
        self.change(|levels| levels.configure(text));
    }

    pub(crate) fn describe(&self) -> Vec<(&'static str, LogLevel)> {
        self.levels.lock().describe()
    }

    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut LogLevels) -> T) -> T {
        let mut levels = self.levels.lock();
        let before = levels.effective();
        let outcome = change(&mut levels);
        let now = levels.effective();
        if now != before {
            (self.apply)(&now);
        }
        outcome
    }
}

impl Default for Loggers {
    fn default() -> Self {
        Self::new([(String::new(), LogLevel::Info)].into(), |_| {})
    }
}

impl std::fmt::Debug for Loggers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.levels.fmt(f)
    }
}
