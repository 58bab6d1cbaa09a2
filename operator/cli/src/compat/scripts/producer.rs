//! `kafka-console-producer`.

mod line_format;
mod options;

use std::collections::VecDeque;
use std::io::IsTerminal;
use std::time::Duration;

use client::{Client, ClientError, Delivery, Producer, ProducerRecord};
use env::machine::Machine;
use local::Signals;
use model::PartitionIndex;

pub use options::Options;

use super::{Error, print};
use crate::terminal::failure::note;
use crate::terminal::lines::{LineError, read_lines};
use crate::terminal::output::counted;
use line_format::LineFormat;
use options::Partitioner;

/// The longest line that is read, unless `max.request.size` is larger. A shorter one that is too large fails alone.
const LINE_BYTES_MAX: usize = 64 << 20;
/// The most records whose results are outstanding.
const DELIVERIES_MAX: usize = 100_000;
/// After this long without an acknowledgement, the user is told.
const SLOW_DELIVERY: Duration = Duration::from_secs(3);
/// The exit code of a JVM after Ctrl-C.
const INTERRUPTED: u8 = 130;

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let format = options.line_format()?;
    let (client, config, partitioner) = options.producer(env.clone())?;
    let line_bytes_max = config.request_bytes_max.max(LINE_BYTES_MAX);
    let mut signals = Signals::catch()
        .map_err(|error| Error::failed(format!("cannot install signal handlers: {error}")))?;
    let producer = Producer::new(client.clone(), config);
    let mut sender = Sender {
        client,
        producer,
        partitioner,
        options,
        pending: VecDeque::new(),
        sent_count: 0,
        failed_count: 0,
        last_error: None,
    };

    let result = tokio::select! {
        biased;
        () = signals.next() => Err(Error::Exit(INTERRUPTED)),
        result = sender.send_input(&format, line_bytes_max) => result,
    };
    tokio::select! {
        biased;
        () = signals.next_distinct(&env) => note("interrupted; the last records may not be written"),
        () = sender.finish() => {}
    }

    if sender.failed_count > 0 {
        note(&format!(
            "error: {} of {} not written",
            sender.failed_count,
            counted(sender.sent_count, "record")
        ));
    }

    // Kafka's script reports records that were not written by its exit code only with --sync.
    if sender.options.sync && sender.failed_count > 0 { Err(Error::Exit(1)) } else { result }
}

/// Sends records and collects their results.
struct Sender {
    client: Client<Machine>,
    producer: Producer<Machine>,
    partitioner: Partitioner,
    options: Options,
    pending: VecDeque<Delivery>,
    sent_count: usize,
    failed_count: usize,
    last_error: Option<String>,
}

impl Sender {
    async fn send_input(&mut self, format: &LineFormat, line_bytes_max: usize) -> Result<(), Error> {
        let shows_prompt = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
        let mut reads = read_lines(line_bytes_max);
        let mut number = 0;
        loop {
            if shows_prompt {
                print(">");
            }

            let lines = loop {
                tokio::select! {
                    biased;
                    () = self.complete_one(), if !self.pending.is_empty() => {}
                    lines = reads.recv() => break lines,
                }
            };

            let Some(lines) = lines else { return Ok(()) };
            let lines = lines.map_err(|error| match error {
                LineError::TooLong => Error::failed(format!(
                    "line {} is longer than the limit of {line_bytes_max} bytes",
                    number + 1
                )),
                LineError::Io(error) => Error::failed(format!("cannot read standard input: {error}")),
            })?;

            for line in lines {
                number += 1;
                let record = format
                    .record(line, number == 1)
                    .map_err(|reason| Error::failed(format!("line {number}: {reason}")))?;
                if !self.send(record).await {
                    return Ok(());
                }
            }
        }
    }

    /// Sends a record; `false` if no further one should be.
    async fn send(&mut self, mut record: ProducerRecord) -> bool {
        record.topic = self.options.topic.clone();
        let sent = async {
            if self.partitioner != Partitioner::ByKey {
                let count = self.client.topic(&record.topic).await?.partitions.len().max(1);
                record.partition = Some(PartitionIndex((self.sent_count % count) as i32));
            }
            self.producer.send(record).await
        };

        let sent = sent.await;
        self.sent_count += 1;
        match sent {
            Ok(delivery) => self.pending.push_back(delivery),
            Err(error) => {
                self.fail(&error);
                // Any other error is the topic's or the cluster's, and would be the same for every record.
                if !matches!(error, ClientError::Invalid(_)) {
                    note("error: the rest of the input is not read");
                    return false;
                }
            }
        }

        if self.options.sync {
            self.finish().await;
        } else if self.pending.len() >= DELIVERIES_MAX {
            self.complete_one().await;
        }

        !(self.options.sync && self.failed_count > 0)
    }

    /// Sends what lingers, and waits for all results.
    async fn finish(&mut self) {
        let producer = self.producer.clone();
        let completed = async {
            while !self.pending.is_empty() {
                self.complete_one().await;
            }
        };
        tokio::join!(producer.flush(), completed);
    }

    /// Waits for the result of the oldest record. Cancel-safe.
    async fn complete_one(&mut self) {
        let Some(delivery) = self.pending.front().cloned() else { return };
        let result = match env::timeout(self.client.env(), SLOW_DELIVERY, delivery.clone().wait()).await {
            Some(result) => result,
            None => {
                note(&format!(
                    "waiting for partition {}; kafka-topics --describe shows its replicas",
                    delivery.partition()
                ));
                delivery.wait().await
            }
        };
        self.pending.pop_front();
        if let Err(error) = result {
            self.fail(&error);
        }
    }

    fn fail(&mut self, error: &ClientError) {
        self.failed_count += 1;
        let message = error.to_string();
        if self.last_error.as_ref() != Some(&message) {
            note(&format!("error: cannot write to topic {}: {message}", self.options.topic));
            self.last_error = Some(message);
        }
    }
}
