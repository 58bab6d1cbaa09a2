//! Waits for a condition. [`poll`] is the loop, and the other functions say what an error and a timeout mean.
//!
//! A condition is checked at least once, however short the deadline. An error ends the `until` functions at once, while
//! the `eventually` functions try again.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow};

/// The polling interval for a cheap condition.
pub const POLL: Duration = Duration::from_millis(10);
/// The polling interval for a condition that starts a process.
const SLOW_POLL: Duration = Duration::from_millis(200);
/// The deadline of [`eventually`].
pub const LIMIT: Duration = Duration::from_secs(120);

/// How long a wait sleeps between two checks.
#[derive(Clone, Copy)]
pub enum Pace {
    Every(Duration),
    /// A twentieth of the time so far, and at least 100 ms.
    BackingOff,
}

/// Polls `condition` until it returns a value. After `limit`, fails with an error that names `what`.
pub fn until<T>(what: &str, limit: Duration, condition: impl FnMut() -> Result<Option<T>>) -> Result<T> {
    until_every(POLL, what, limit, condition)
}

/// [`until`] for a condition that is expensive to check.
pub fn until_slowly<T>(
    what: &str,
    limit: Duration,
    condition: impl FnMut() -> Result<Option<T>>,
) -> Result<T> {
    until_every(SLOW_POLL, what, limit, condition)
}

/// [`until`] with a given polling interval.
pub fn until_every<T>(
    interval: Duration,
    what: &str,
    limit: Duration,
    condition: impl FnMut() -> Result<Option<T>>,
) -> Result<T> {
    poll(Pace::Every(interval), limit, condition)?.ok_or_else(|| anyhow!("waited {limit:?} for {what}"))
}

/// Repeats `check` until it succeeds. After [`LIMIT`], fails with its last error.
pub fn eventually<T>(what: &str, check: impl FnMut() -> Result<T>) -> Result<T> {
    eventually_within(what, LIMIT, check)
}

/// [`eventually`] with another deadline.
pub fn eventually_within<T>(what: &str, limit: Duration, check: impl FnMut() -> Result<T>) -> Result<T> {
    eventually_at(Pace::Every(SLOW_POLL), what, limit, check)
}

/// [`eventually`] with another pace and deadline.
pub fn eventually_at<T>(
    pace: Pace,
    what: &str,
    limit: Duration,
    mut check: impl FnMut() -> Result<T>,
) -> Result<T> {
    let mut last_error = None;
    let found = poll(pace, limit, || Ok(check().map_err(|error| last_error = Some(error)).ok()))?;

    match found {
        Some(value) => Ok(value),
        None => {
            let error = last_error.expect("every check has failed, and there was at least one");
            Err(error).with_context(|| format!("waited {limit:?} for {what}"))
        }
    }
}

/// Polls `condition` until it returns a value or an error. Returns `None` after `limit`.
pub fn poll<T>(
    pace: Pace,
    limit: Duration,
    mut condition: impl FnMut() -> Result<Option<T>>,
) -> Result<Option<T>> {
    let started = Instant::now();
    loop {
        if let Some(value) = condition()? {
            return Ok(Some(value));
        }
        if started.elapsed() > limit {
            return Ok(None);
        }

        std::thread::sleep(match pace {
            Pace::Every(interval) => interval,
            Pace::BackingOff => Duration::from_millis(100).max(started.elapsed() / 20),
        });
    }
}

#[cfg(test)]
mod tests {
    use anyhow::{bail, ensure};

    use super::*;

    #[test]
    fn an_error_ends_until_but_not_eventually() {
        let mut count = 0;
        let mut third_succeeds = || {
            count += 1;
            ensure!(count == 3, "check {count}");
            Ok(count)
        };

        let ended = until("a value", LIMIT, || third_succeeds().map(Some));
        assert_eq!(ended.unwrap_err().to_string(), "check 1");
        assert_eq!(eventually("a value", third_succeeds).unwrap(), 3);
    }

    #[test]
    fn a_timeout_names_what_was_awaited_and_the_last_error() {
        let never = until::<()>("a value", Duration::ZERO, || Ok(None));
        assert_eq!(format!("{:#}", never.unwrap_err()), "waited 0ns for a value");

        let failing = eventually_within::<()>("a value", Duration::ZERO, || bail!("there is none"));
        assert_eq!(format!("{:#}", failing.unwrap_err()), "waited 0ns for a value: there is none");
    }
}
