//! Staggered attempts, so that one address that drops packets does not hide the others.

use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

/// How long one address of a name is awaited before the next is tried as well (RFC 8305).
pub const ADDRESS_STAGGER: Duration = Duration::from_millis(250);

/// The first of `attempts` to succeed, or all their errors in the order in which they failed.
///
/// Each attempt starts when another fails, or one `stagger` after the attempt before it. Earlier attempts continue, so a
/// distant address loses nothing.
pub async fn first_success<T, Error, Attempt, Stagger>(
    attempts: Vec<Attempt>,
    stagger: impl Fn() -> Stagger,
) -> Result<T, Vec<Error>>
where
    Attempt: Future<Output = Result<T, Error>>,
    Stagger: Future<Output = ()>,
{
    let mut untried = attempts.into_iter();
    let mut running: Vec<Pin<Box<Attempt>>> = Vec::new();
    let mut errors = Vec::new();

    loop {
        running.extend(untried.next().map(Box::pin));
        if running.is_empty() {
            return Err(errors);
        }

        let has_untried = untried.len() > 0;
        let mut next_start = std::pin::pin!(stagger());
        let finished = std::future::poll_fn(|context| {
            for (index, attempt) in running.iter_mut().enumerate() {
                if let Poll::Ready(outcome) = attempt.as_mut().poll(context) {
                    return Poll::Ready(Some((index, outcome)));
                }
            }
            if has_untried { next_start.as_mut().poll(context).map(|()| None) } else { Poll::Pending }
        });

        match finished.await {
            Some((_, Ok(value))) => return Ok(value),
            Some((index, Err(error))) => {
                drop(running.remove(index));
                errors.push(error);
            }
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::FutureExt;

    use super::*;

    #[test]
    fn an_attempt_that_hangs_delays_the_next_by_the_stagger() {
        let attempts =
            || vec![pending::<Result<_, ()>>().boxed(), ready(Ok(2)).boxed(), ready(Ok(3)).boxed()];
        assert_eq!(first_success(attempts(), pending).now_or_never(), None);
        assert_eq!(first_success(attempts(), || ready(())).now_or_never(), Some(Ok(2)));
    }

    #[test]
    fn an_attempt_that_fails_starts_the_next_at_once() {
        let race =
            |outcomes: [Result<u8, u8>; 2]| first_success(outcomes.map(ready).into(), pending).now_or_never();
        assert_eq!(race([Err(1), Ok(2)]), Some(Ok(2)));
        assert_eq!(race([Err(1), Err(2)]), Some(Err(vec![1, 2])));
    }
}
