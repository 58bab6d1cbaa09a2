//! `ottla consume --share-group`. A record is accepted only after it was written to standard output.

use client::{Acquired, Client, RetryClass, ShareConsumer};
use env::Env;
use env::machine::Machine;
use local::{Signals, shell};
use model::{ErrorCode, Offset};

use super::{CLOSE_LIMIT, Consume, ConsumeLoop, OUTPUT_BUFFER_BYTES, watchdog};
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;

/// The most records that are locked at a time.
const RECORDS_MAX: u64 = 500;

/// Refuses the options that are configs of a share group.
pub(super) fn check(args: &Consume) -> Result<(), CommandError> {
    let (group, flag, config) = match &args.share_group {
        Some(group) if args.from_beginning => (group, "--from-beginning", "share.auto.offset.reset=earliest"),
        Some(group) if args.read_committed => {
            (group, "--read-committed", "share.isolation.level=read_committed")
        }
        _ => return Ok(()),
    };
    let message = format!("{flag} cannot be used with --share-group, because the group's config decides it");
    Err(CommandError::usage(message, format!("ottla configs set group {} {config}", shell::quote(group))))
}

impl ConsumeLoop<'_> {
    pub(super) async fn run_shared(&mut self, client: &Client<Machine>, group: &str) -> CommandResult {
        let mut signals = Signals::catch()
            .map_err(|error| CommandError::new(format!("cannot install signal handlers: {error}"), ""))?;
        let mut consumer = ShareConsumer::new(client.clone(), group, self.args.topics.clone());
        let outcome = self.read_shared(client, group, &mut consumer, &mut signals).await;
        if outcome.is_err() {
            // Closing must not wait for a second full timeout, or hide the first error.
            env::timeout(client.env(), CLOSE_LIMIT, consumer.close()).await;
            return outcome;
        }

        tokio::select! {
            biased;
            closed = consumer.close() => closed?,
            () = signals.next_distinct(client.env()) => {
                return Err(CommandError::new("interrupted before leaving the group", "ottla groups list"));
            }
        }
        outcome
    }

    async fn read_shared(
        &mut self,
        client: &Client<Machine>,
        group: &str,
        consumer: &mut ShareConsumer<Machine>,
        signals: &mut Signals,
    ) -> CommandResult {
        let env = client.env();
        let subject = format!("group {group}");
        let mut last_record = env.now() + watchdog::JOIN_ALLOWANCE;
        while !self.printer.is_done() {
            if consumer.is_assigned() {
                last_record = last_record.min(env.now());
            }

            if self.has_timed_out(env.now(), last_record) {
                let cause = consumer.retried_error().map(|error| format!("; last error: {error}"));
                note(&format!("no record within --timeout{}", cause.unwrap_or_default()));
                return Ok(failure::TIMEOUT);
            }

            let polled = tokio::select! {
                biased;
                () = signals.next() => break,
                polled = self.poll_shared(client, group, consumer) => polled?,
                failure = watchdog::idle(client, self.args, last_record, &subject) => return Err(failure),
            };

            let Some(mut acquired) = polled else { break };
            let printed = self.print_shared(&mut acquired, signals).await;
            if let Err(error) = consumer.acknowledge(&acquired).await {
                note(&format!("warning: the group may deliver the last printed records again: {error}"));
                let has_lost_locks = error.code() == Some(ErrorCode::InvalidRecordState);
                if error.retry_class() == RetryClass::Never && !has_lost_locks {
                    return Err(error.into());
                }
            }

            printed?;
            if !acquired.is_empty() {
                last_record = env.now();
            }
        }
        Ok(0)
    }

    /// The next records; `None` once the group has finished all that `--exit-at-end` waits for.
    async fn poll_shared(
        &self,
        client: &Client<Machine>,
        group: &str,
        consumer: &mut ShareConsumer<Machine>,
    ) -> Result<Option<Vec<Acquired>>, CommandError> {
        if let Some(ends) = self.ends.as_ref().filter(|_| consumer.is_assigned()) {
            let offsets = client.describe_share_offsets(group).await?;
            let start = |partition| offsets.get(partition)?.as_ref().ok()?.start;
            // A new group gets its start offsets at its first fetch, and without them would skip what arrives next.
            // Apache Kafka stores them only with the first acknowledgement.
            let is_read = |(partition, end): (_, &Offset)| match start(partition) {
                Some(start) => start >= *end,
                None => consumer.is_idle_in(partition) && matches!(offsets.get(partition), Some(Ok(_))),
            };
            if ends.iter().all(is_read) {
                return Ok(None);
            }
        }
        let count = self.printer.remaining().unwrap_or(RECORDS_MAX).min(RECORDS_MAX);
        Ok(Some(consumer.poll(count as i32).await?))
    }

    /// Prints records, and marks those that were written as accepted.
    async fn print_shared(
        &mut self,
        acquired: &mut [Acquired],
        signals: &mut Signals,
    ) -> Result<(), CommandError> {
        for one in acquired {
            let mut text = Vec::new();
            let mut next = Offset(0);
            let mut records = one.records();
            let outcome = loop {
                let mut record = match records.next() {
                    None => {
                        next = one.end();
                        break Ok(());
                    }
                    Some(_) if self.printer.is_done() => break Ok(()),
                    Some(Ok(record)) => record,
                    Some(Err(error)) => break Err(error.into()),
                };
                if let Err(failure) =
                    self.printer.append(one.partition(), &mut record, signals, &mut text).await
                {
                    break Err(failure);
                }

                next = Offset(record.offset.0.saturating_add(1));
                if text.len() >= OUTPUT_BUFFER_BYTES {
                    output::write_until_signal(std::mem::take(&mut text), signals).await?;
                    one.accept_before(next);
                }
            };
            output::write_until_signal(text, signals).await?;
            one.accept_before(next);
            outcome?;
        }
        Ok(())
    }
}
