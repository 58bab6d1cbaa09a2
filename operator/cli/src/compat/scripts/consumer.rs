//! `kafka-console-consumer`.

mod commit;
mod formatter;
mod options;
mod subscription;

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Consumer, FetchedPartition, RetryClass};
use env::Env;
use env::machine::Machine;
use local::Signals;
use model::{Instant, Offset, TopicPartition};

pub use options::Options;

use super::Error;
use crate::terminal::failure::note;
use crate::terminal::output;
use formatter::Formatter;
use subscription::Subscription;

const POLL_LIMIT: Duration = Duration::from_millis(500);
const WARNING_INTERVAL: Duration = Duration::from_secs(30);
/// How long committing and leaving the group may take.
const CLOSE_LIMIT: Duration = Duration::from_secs(30);
/// The exit code of a JVM after Ctrl-C.
const INTERRUPTED: u8 = 130;

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let formatter = options.formatter()?;
    let subscription = options.subscription(env.clone())?;
    let mut signals = Signals::catch()
        .map_err(|error| Error::failed(format!("cannot install signal handlers: {error}")))?;
    let mut reader = Reader {
        options,
        formatter,
        subscription,
        stored: BTreeMap::new(),
        count: 0,
        last_record: env.now(),
        last_warning: None,
        retry_time: None,
    };

    let result = loop {
        if reader.is_done() {
            break Ok(());
        }
        let idle = idle(&env, reader.options.timeout().map(|timeout| reader.last_record + timeout));
        let polled = tokio::select! {
            biased;
            () = signals.next() => break Err(Error::Exit(INTERRUPTED)),
            polled = reader.poll(&env) => polled,
            () = idle => {
                let cause = reader.subscription.last_error().map(|error| format!("; last error: {error}"));
                note(&format!("no record within --timeout-ms{}", cause.unwrap_or_default()));
                break Ok(());
            }
        };

        let printed = match polled {
            Ok(polled) => reader.print_all(&env, polled, &mut signals).await,
            Err(error) => Err(error),
        };
        if let Err(error) = reader.outlast(&env, printed) {
            break Err(error);
        }
    };

    let closed = tokio::select! {
        biased;
        closed = env::timeout(&env, CLOSE_LIMIT, reader.subscription.close()) => closed,
        () = signals.next_distinct(&env) => None,
    };
    if !matches!(closed, Some(Ok(()))) {
        let cause = closed.and_then(Result::err).map(|error| format!(": {error}")).unwrap_or_default();
        note(&format!("warning: the last offsets may not be committed{cause}"));
    }

    // Kafka's script exits 0 after an error of the cluster.
    let result = result.or_else(|error| match error {
        Error::Client(error) => {
            note(&format!("error: cannot consume: {error}"));
            Ok(())
        }
        other => Err(other),
    });
    note(&format!("Processed a total of {} messages", reader.count));
    result
}

async fn idle(env: &Machine, until: Option<Instant>) {
    match until {
        Some(until) => env.sleep(until.saturating_since(env.now())).await,
        None => std::future::pending().await,
    }
}

/// Prints records, and marks them as processed.
struct Reader {
    options: Options,
    formatter: Formatter,
    subscription: Subscription,
    /// The offsets marked last.
    stored: BTreeMap<TopicPartition, Offset>,
    count: u64,
    last_record: Instant,
    last_warning: Option<Instant>,
    /// After an error, when the next poll may start.
    retry_time: Option<Instant>,
}

/// The result of a poll, and the consumer's positions after it.
struct Polled {
    fetched: client::Fetched,
    positions: BTreeMap<TopicPartition, Offset>,
}

impl Reader {
    fn is_done(&self) -> bool {
        self.options.max_messages().is_some_and(|max| self.count >= max)
    }

    /// Like Kafka's consumer, it outlasts a cluster that is down.
    fn outlast(&mut self, env: &Machine, result: Result<(), Error>) -> Result<(), Error> {
        match result {
            Err(Error::Client(error)) if error.is_timeout() || error.retry_class() != RetryClass::Never => {
                if self.last_warning.is_none_or(|time| env.now().saturating_since(time) >= WARNING_INTERVAL) {
                    note(&format!("warning: {error}; retrying"));
                    self.last_warning = Some(env.now());
                }
                self.retry_time = Some(env.now() + POLL_LIMIT);
                Ok(())
            }
            result => result,
        }
    }

    /// Polls once. Cancel-safe.
    async fn poll(&mut self, env: &Machine) -> Result<Polled, Error> {
        if let Some(time) = self.retry_time.take() {
            env.sleep_until(time).await;
        }

        let consumer = self.subscription.consumer().await?;
        let fetched = consumer.poll(POLL_LIMIT).await?;
        Ok(Polled { fetched, positions: positions(consumer) })
    }

    /// Prints the records of a poll, and marks them as processed.
    async fn print_all(&mut self, env: &Machine, polled: Polled, signals: &mut Signals) -> Result<(), Error> {
        let commits = self.subscription.commits;

        // As in Kafka, a group commits its position also in partitions from which it read nothing.
        let Polled { fetched, positions: mut next } = polled;
        let before = self.count;
        let mut result = Ok(());
        for partition in &fetched.partitions {
            let offset =
                next.entry(partition.partition.clone()).insert_entry(partition.first_offset).into_mut();
            if result.is_ok() {
                result = self.print(partition, offset, signals).await;
            }
        }

        if self.count > before {
            self.last_record = env.now();
        }

        for (partition, offset) in
            next.iter().filter(|(partition, offset)| commits && self.stored.get(partition) != Some(offset))
        {
            self.subscription.store(partition, *offset);
        }

        self.stored = next;
        result.and(fetched.errors.into_iter().next().map_or(Ok(()), |(_, error)| Err(error.into())))
    }

    /// Prints as many records as were requested, and advances `next` past them.
    async fn print(
        &mut self,
        fetched: &FetchedPartition,
        next: &mut Offset,
        signals: &mut Signals,
    ) -> Result<(), Error> {
        let mut text = Vec::new();
        let mut end = fetched.next_offset;
        let mut result = Ok(());
        let mut records = fetched.records();
        let mut unread = fetched.first_offset;
        while let Some(record) = records.next() {
            let printed = record.map_err(Error::from).and_then(|record| {
                if self.is_done() {
                    return Ok(None);
                }

                let timestamp_type = records.batch_header().map(|header| header.attributes.timestamp_type());
                match self.formatter.format(&fetched.partition, &record, timestamp_type.unwrap_or_default()) {
                    Ok(bytes) => text.extend(bytes),
                    Err(reason) => {
                        let problem =
                            format!("record {} of partition {}: {reason}", record.offset, fetched.partition);
                        if !self.options.skip_message_on_error {
                            return Err(Error::failed(format!(
                                "{problem}; --skip-message-on-error skips such records"
                            )));
                        }
                        note(&format!("warning: skipping {problem}"));
                    }
                }

                self.count += 1;
                Ok(Some(record.offset.plus(1)))
            });
            match printed {
                Ok(Some(offset)) => unread = offset,
                stopped => {
                    end = unread;
                    result = stopped.map(drop);
                    break;
                }
            }
        }

        let written =
            output::write_unless_interrupted(text, signals).await.ok_or(Error::Exit(INTERRUPTED))?;
        written.map_err(|failure| if failure.exit == 0 { Error::Exit(0) } else { failure.into() })?;
        *next = end;
        result
    }
}

fn positions(consumer: &Consumer<Machine>) -> BTreeMap<TopicPartition, Offset> {
    consumer
        .assigned()
        .filter_map(|partition| Some((partition.clone(), consumer.position(partition)?)))
        .collect()
}
