//! Confines a reconciliation that hangs or panics to its own resource, and tells `/healthz` when that does not help.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::Poll;
use std::time::Duration;

use env::Env;
use model::Instant;
use parking_lot::Mutex;
use plan::rules::interruption::Interruption;

use crate::catalog::Key;

/// How long after its deadline a reconciliation that still exists proves that its controller is not running.
const GRACE: Duration = Duration::from_secs(30);
/// After this many timeouts in a row, with no reconciliation of the kind finishing in between, a restart is tried.
const TIMEOUT_COUNT_MAX: u32 = 3;

thread_local! {
    /// Whether this thread is polling a reconciliation whose panic will be caught.
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
}

/// Runs the reconciliations of all kinds.
pub(crate) struct Supervisor {
    limit: Duration,
    /// Off in the simulator, where a panic must fail the run.
    catches_panics: AtomicBool,
    /// The start of each running reconciliation, by kind and cluster.
    running: Mutex<BTreeMap<(&'static str, Key), Instant>>,
    /// The number of consecutive timeouts, by kind.
    timeouts: Mutex<BTreeMap<&'static str, u32>>,
}

/// Removes a reconciliation from [`Supervisor::running`], also when it is dropped.
struct Running<'a>(&'a Supervisor, (&'static str, Key));

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.running.lock().remove(&self.1);
    }
}

impl Supervisor {
    /// A supervisor that gives each reconciliation `limit`.
    pub(crate) fn new(limit: Duration) -> Self {
        Self { limit, catches_panics: false.into(), running: Mutex::default(), timeouts: Mutex::default() }
    }

    /// From now on a panic in a reconciliation ends only that reconciliation. Any other panic aborts the process, because
    /// it would leave the operator running without one of its parts.
    pub(crate) fn isolate_panics(&self) {
        self.catches_panics.store(true, Relaxed);
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            report(info);
            if !IS_CATCHING.get() {
                std::process::abort();
            }
        }));
    }

    /// Runs the reconciliation of `cluster`, or of a batch of its resources of `kind`.
    pub(crate) async fn run<E: Env, F: Future>(
        &self,
        env: &E,
        kind: &'static str,
        cluster: &Key,
        mut work: Pin<Box<F>>,
    ) -> Result<F::Output, Interruption> {
        let running = Running(self, (kind, cluster.clone()));
        self.running.lock().insert(running.1.clone(), env.now());
        let caught = poll_fn(|context| {
            if !self.catches_panics.load(Relaxed) {
                return work.as_mut().poll(context).map(Ok);
            }

            IS_CATCHING.set(true);
            // Shared state is only cached, behind locks that are not poisoned; the next reconciliation observes again.
            let polled = catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(context)));
            IS_CATCHING.set(false);

            match polled {
                Ok(poll) => poll.map(Ok),
                Err(panic) => {
                    let text = panic.downcast_ref::<String>().map(String::as_str);
                    let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
                    Poll::Ready(Err(Interruption::Panic(text.unwrap_or("a panic").to_owned())))
                }
            }
        });

        let outcome = env::timeout(env, self.limit, caught).await;
        let mut timeouts = self.timeouts.lock();
        let count = timeouts.entry(kind).or_default();
        *count = if outcome.is_some() { 0 } else { count.saturating_add(1) };
        outcome.unwrap_or(Err(Interruption::Timeout(self.limit)))
    }

    /// Why the operator should be restarted, if it should.
    pub(crate) fn failure(&self, now: Instant) -> Option<String> {
        let overdue = self.running.lock().iter().find_map(|((kind, Key { namespace, name }), started)| {
            let took = now.saturating_since(*started);
            (took > self.limit + GRACE).then(|| {
                format!(
                    "a {kind} reconciliation for cluster {namespace}/{name} has run for {} s, past its deadline",
                    took.as_secs()
                )
            })
        });
        overdue.or_else(|| {
            let timeouts = self.timeouts.lock();
            let (kind, count) = timeouts.iter().find(|(_, count)| **count >= TIMEOUT_COUNT_MAX)?;
            Some(format!("the last {count} {kind} reconciliations all timed out"))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::os::unix::process::ExitStatusExt;
    use std::process::Command;

    use futures::FutureExt;

    use super::*;

    const KIND: &str = "KafkaCluster";
    const SHORT: Duration = Duration::from_millis(1);

    fn key() -> Key {
        Key { namespace: "ns".to_owned(), name: "demo".to_owned() }
    }

    #[test]
    fn only_repeated_timeouts_fail_the_health_check() {
        env::machine::run(1, |env| async move {
            let supervisor = Supervisor::new(SHORT);
            for _ in 0..TIMEOUT_COUNT_MAX {
                assert_eq!(supervisor.failure(env.now()), None);
                let outcome = supervisor.run(&env, KIND, &key(), Box::pin(pending::<()>())).await;
                assert_eq!(outcome, Err(Interruption::Timeout(SHORT)));
            }

            assert_eq!(
                supervisor.failure(env.now()).unwrap(),
                "the last 3 KafkaCluster reconciliations all timed out"
            );
            assert_eq!(supervisor.run(&env, KIND, &key(), Box::pin(ready(7))).await, Ok(7));
            assert_eq!(supervisor.failure(env.now()), None);
        })
        .unwrap();
    }

    #[test]
    fn a_reconciliation_that_is_no_longer_polled_fails_the_health_check() {
        env::machine::run(1, |env| async move {
            let supervisor = Supervisor::new(GRACE * 10);
            let key = key();
            let mut abandoned = Box::pin(supervisor.run(&env, KIND, &key, Box::pin(pending::<()>())));
            assert_eq!(abandoned.as_mut().now_or_never(), None);
            let later = env.now() + GRACE * 12;
            assert!(supervisor.failure(later).unwrap().contains("for cluster ns/demo"));
            drop(abandoned);
            assert_eq!(supervisor.failure(later), None);
        })
        .unwrap();
    }

    /// The test runs itself as a child process, because the panic hook is global.
    #[test]
    fn a_panic_ends_its_reconciliation_and_any_other_aborts_the_process() {
        const SURVIVED: &str = "the process survived the first panic";
        if std::env::var_os("OTTLA_PANIC_CHILD").is_some() {
            let _ = env::machine::run(1, |env| async move {
                let supervisor = Supervisor::new(GRACE * 10);
                supervisor.isolate_panics();
                let broken = Box::pin(async { assert_eq!(key().name, "other", "one cluster") });
                let outcome = supervisor.run(&env, KIND, &key(), broken).await;
                assert!(matches!(outcome, Err(Interruption::Panic(text)) if text.contains("one cluster")));
                assert_eq!(supervisor.run(&env, KIND, &key(), Box::pin(ready(7))).await, Ok(7));
                assert_eq!(key().name, "other", "{SURVIVED}");
            });
            return;
        }

        let name = "supervisor::tests::a_panic_ends_its_reconciliation_and_any_other_aborts_the_process";
        let mut child = Command::new(std::env::current_exe().unwrap());
        child.args(["--exact", name, "--nocapture"]).env("OTTLA_PANIC_CHILD", "1");

        let output = child.current_dir(std::env::temp_dir()).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(errors.contains(SURVIVED), "{errors}");
        assert_eq!(output.status.signal(), Some(6), "not SIGABRT: {errors}");
    }
}
