//! The progress, result and exit code of a measurement. What was not measured is `-` or null, never zero.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use ::perf::{Flow, Load, Sample, Tally};
use admin::terminal::printable_json;
use clap::ValueEnum;
use client::ClientError;
use model::ErrorCode;
use serde_json::{Value, json};

use super::options::ReportFormat;
use super::{Perf, core_count};
use crate::commands::produce::AcksArg;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, API_VERSION, Row};

const COLUMNS: [&str; 8] = ["", "RECORDS/S", "MB/S", "P50", "P95", "P99", "P99.9", "MAX"];
/// The name in JSON and the share of each latency in [`COLUMNS`].
const QUANTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("p999", 0.999), ("max", 1.0)];
/// A throughput from this share of another keeps up with it.
const KEEPING_UP: f64 = 0.95;
/// A thread that is busy for this share of the time may be the limit.
const SATURATED: f64 = 0.8;
/// A shorter measurement does not show whether the client or its consumers are the limit.
const JUDGED_TIME_MIN: Duration = Duration::from_secs(1);

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    Finished,
    Interrupted,
}

/// The result of a run.
pub(super) struct Report<'a> {
    pub(super) args: &'a Perf,
    pub(super) load: Load,
    pub(super) replica_count: usize,
    pub(super) ending: Ending,
    pub(super) tally: Tally,
}

/// Something to know before the figures are used.
struct Warning {
    reason: &'static str,
    message: String,
}

/// The progress line for one period of a run.
pub(super) fn progress(args: &Perf, tally: &Tally, period: Range<Duration>) -> String {
    let rate = tally.acknowledged.recent.count() as f64 / (period.end - period.start).as_secs_f64();
    let mut line =
        format!("{:>4}s {rate:>9.0} records/s {:>7} MB/s", period.end.as_secs(), megabytes_text(args, rate));

    if args.acks != AcksArg::None {
        line += &format!("   p99 ack {:>9}", latency_text(tally.acknowledged.recent.quantile(0.99)));
    }
    if args.consumers > 0 {
        line += &format!("   p99 end to end {:>9}", latency_text(tally.consumed.recent.quantile(0.99)));
    }
    if tally.failed_count > 0 {
        line += &format!("   {} failed", tally.failed_count);
    }
    if period.start < tally.warm_up {
        line += "   (warm-up)";
    }
    line
}

impl Report<'_> {
    pub(super) fn print(&self) -> Result<(), CommandError> {
        let printed = output::write(&match self.args.output {
            ReportFormat::Table => self.table(),
            ReportFormat::Json => printable_json(&format!("{:#}\n", self.json())),
        });

        for warning in self.warnings() {
            note(&format!("warning: {}", warning.message));
        }
        printed
    }

    /// The exit code, or why the run has failed.
    pub(super) fn verdict(&self) -> CommandResult {
        let tally = &self.tally;
        if let Some(error) = &tally.write_error {
            return Err(failed(
                &format!("{} of {} records failed", tally.failed_count, tally.sent_count),
                error,
            ));
        }
        if let Some(error) = &tally.read_error {
            return Err(failed("failed to read the records back", error));
        }
        if self.ending == Ending::Interrupted {
            return Err(CommandError::new("interrupted; the figures cover only the time until then", ""));
        }
        if self.args.consumers > 0 && tally.unread_count() > 0 {
            let message = format!(
                "{} of {} records were not read back, and none has arrived for {:?}: they are lost or unavailable",
                tally.unread_count(),
                tally.acknowledged.count,
                self.load.read_timeout
            );
            return Err(CommandError::new(message, "ottla status"));
        }

        Ok(if self.missed_rate().is_some() { failure::DIFFERENT } else { 0 })
    }

    /// The requested rate, if the producers have not reached it.
    fn missed_rate(&self) -> Option<f64> {
        let rate = self.load.records_per_second?;
        let flow = &self.tally.acknowledged;

        // The last record takes this long even if the cluster keeps up.
        let usual_latency = self.load.producer.linger + flow.measured.quantile(0.0).unwrap_or_default();
        let sending_time = self.tally.sending_end.saturating_sub(self.tally.warm_up);
        let time = self.tally.measured_time(flow).saturating_sub(usual_latency).max(sending_time);

        let expected_count = (rate * time.as_secs_f64() * KEEPING_UP) as u64;
        (flow.measured.count() < expected_count).then_some(rate)
    }

    fn warnings(&self) -> Vec<Warning> {
        let tally = &self.tally;
        let mut warnings = Vec::new();
        let mut warn = |reason, message| warnings.push(Warning { reason, message });

        if tally.sent_count == self.load.record_count_max || tally.warm_up < self.load.warm_up {
            let message = format!(
                "the size limit left {:.2} s of warm-up and {:.2} s of measurement; raise --max-bytes if the disks allow it",
                tally.warm_up.as_secs_f64(),
                tally.measured_time(&tally.acknowledged).as_secs_f64()
            );
            warn("SizeLimit", message);
        }

        // The speed of a run that has failed needs no other explanation.
        if tally.write_error.is_some() || tally.read_error.is_some() || self.ending == Ending::Interrupted {
            return warnings;
        }

        if tally.acknowledged.measured.count() == 0 {
            let message = "no record was sent after the warm-up; raise --duration or --max-bytes";
            warn("NothingMeasured", message.to_owned());
        }

        if let Some(rate) = self.missed_rate() {
            warn(
                "RateNotReached",
                format!(
                    "{rate:.0} records/s were not reached, so the latencies grow with --duration; lower --rate"
                ),
            );
        }

        let producing_time = tally.measured_time(&tally.acknowledged);
        let is_long_enough = producing_time >= JUDGED_TIME_MIN;
        let busy_threads = tally.busy_threads();
        let producer_count = usize::from(self.args.producers);
        let core_count = core_count();
        if is_long_enough && busy_threads >= SATURATED * producer_count.min(core_count) as f64 {
            let has_idle_cores = busy_threads < SATURATED * core_count as f64;
            let advice = if has_idle_cores {
                "compare with more --producers"
            } else {
                "run it on more cores, apart from the brokers"
            };
            warn(
                "ClientBusy",
                format!("this client may be the limit: {busy_threads:.1} of its threads were busy; {advice}"),
            );
        }

        let consumer_lag = tally.consumed.latest.saturating_sub(tally.acknowledged.latest);
        if is_long_enough && consumer_lag > producing_time.mul_f64(1.0 - KEEPING_UP) {
            warn("ConsumersBehind", "the consumers fell behind, which adds to the end-to-end latency; compare with more --consumers".to_owned());
        }

        if tally.duplicate_count > 0 {
            warn(
                "Duplicates",
                format!(
                    "{} records arrived twice or out of order, which retries cause unless --acks is all",
                    tally.duplicate_count
                ),
            );
        }
        warnings
    }

    /// The latencies until the acknowledgement, if there is one.
    fn ack_latencies(&self) -> Option<&Sample> {
        (self.args.acks != AcksArg::None).then_some(&self.tally.acknowledged.measured)
    }

    fn table(&self) -> String {
        let tally = &self.tally;
        let mut rows = vec![self.row("produce", &tally.acknowledged, self.ack_latencies())];
        let mut counts = format!(
            "{} sent, {} failed",
            output::counted(tally.sent_count as usize, "record"),
            tally.failed_count
        );

        if tally.unacknowledged_count() > 0 {
            counts += &format!(", {} not acknowledged", tally.unacknowledged_count());
        }
        if self.args.consumers > 0 {
            rows.push(self.row("end to end", &tally.consumed, Some(&tally.consumed.measured)));
            counts += &format!(", {} read back", tally.consumed.count);
        }

        let mut text = format!("{}\n{counts}\n", output::table(&COLUMNS, &rows, /* no_headers */ false));
        if self.load.records_per_second.is_none() {
            text += "At the highest rate, latency includes the wait in the producer's queue. Measure it with --rate.\n";
        }
        text
    }

    fn row(&self, name: &str, flow: &Flow, latencies: Option<&Sample>) -> Row {
        let mut cells = vec![name.to_owned()];
        cells.extend(match self.tally.records_per_second(flow) {
            Some(rate) => [format!("{rate:.0}"), megabytes_text(self.args, rate)],
            None => ["-", "-"].map(str::to_owned),
        });
        cells.extend(
            QUANTILES.map(|(_, share)| latency_text(latencies.and_then(|sample| sample.quantile(share)))),
        );

        Row { name: name.to_owned(), cells, json: Value::Null }
    }

    fn json(&self) -> Value {
        let Self { args, load, tally, .. } = self;
        let has_consumers = args.consumers > 0;
        let warnings = self
            .warnings()
            .into_iter()
            .map(|warning| json!({"reason": warning.reason, "message": warning.message}));

        let settings = json!({
            "topic": load.topic,
            "partitions": load.partition_count,
            "replicationFactor": self.replica_count,
            "configs": BTreeMap::from_iter(args.config.iter().cloned()),
            "recordBytes": load.record_bytes,
            "recordsPerSecond": load.records_per_second,
            "producers": args.producers,
            "consumers": args.consumers,
            "acks": option_value(args.acks),
            "compression": option_value(args.compression),
            "batchBytes": load.producer.batch_bytes_max,
            "lingerMs": milliseconds(load.producer.linger),
        });
        let records = json!({
            "sent": tally.sent_count,
            "failed": tally.failed_count,
            "unacknowledged": tally.unacknowledged_count(),
            "read": has_consumers.then_some(tally.consumed.count),
            "unread": has_consumers.then_some(tally.unread_count()),
            "duplicates": has_consumers.then_some(tally.duplicate_count),
        });

        json!({
            "apiVersion": API_VERSION,
            "kind": "PerfResult",
            "settings": settings,
            "warmUpSeconds": tally.warm_up.as_secs_f64(),
            "produce": self.flow_json(&tally.acknowledged, self.ack_latencies()),
            "endToEnd": has_consumers.then(|| self.flow_json(&tally.consumed, Some(&tally.consumed.measured))),
            "records": records,
            "client": {"cores": core_count(), "busyThreads": tally.busy_threads()},
            "warnings": Vec::from_iter(warnings),
            "error": self.verdict().err().map(|error| error.message),
        })
    }

    fn flow_json(&self, flow: &Flow, latencies: Option<&Sample>) -> Value {
        let rate = self.tally.records_per_second(flow);
        let by_name = |sample: &Sample| {
            BTreeMap::from(QUANTILES.map(|(name, share)| (name, sample.quantile(share).map(milliseconds))))
        };

        json!({
            "seconds": self.tally.measured_time(flow).as_secs_f64(),
            "recordsPerSecond": rate,
            "bytesPerSecond": rate.map(|rate| rate * self.load.record_bytes as f64),
            "latencyMs": latencies.map(by_name),
        })
    }
}

/// The usual hints for `error` are of no use, because they name the topic, which is about to be deleted.
fn failed(what: &str, error: &ClientError) -> CommandError {
    let advice = match error.code() {
        Some(ErrorCode::MessageTooLarge) => "; lower --record-size, or add --config max.message.bytes=BYTES",
        Some(ErrorCode::InvalidRecord) => "; the records have no key, so the topic must not be compacted",
        _ => "",
    };
    let next = if advice.is_empty() { "ottla status" } else { "" };

    CommandError {
        is_denied: error.is_denied(),
        ..CommandError::new(format!("{what}: {error}{advice}"), next)
    }
}

/// A value as it is written on the command line.
fn option_value(value: impl ValueEnum) -> Option<String> {
    value.to_possible_value().map(|value| value.get_name().to_owned())
}

/// Only no record at all is shown as zero.
fn megabytes_text(args: &Perf, record_count: f64) -> String {
    let megabytes = record_count * args.record_size as f64 / 1e6;
    if megabytes > 0.0 && megabytes < 0.1 { "<0.1".to_owned() } else { format!("{megabytes:.1}") }
}

fn milliseconds(time: Duration) -> f64 {
    time.as_micros() as f64 / 1e3
}

fn latency_text(latency: Option<Duration>) -> String {
    latency.map_or_else(|| "-".to_owned(), |latency| format!("{:.1} ms", milliseconds(latency)))
}
