//! The stage `storage-oracle`: Apache Kafka's `DumpLogSegments` reads Ottla's files, and each broker opens a volume that
//! the other formatted and used, and serves the same batches.
//!
//! `DumpLogSegments` exits with 0 on most corruption, so its output is parsed: any line that an intact file would not
//! produce is a failure. Damaged copies verify that this detects corruption.

mod mirror;
mod transactions;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::json;

use crate::harness::broker::kafka::Kafka;
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::batch;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;
use transactions::OpenTransactions;

const TOPIC: &str = "orders";
const GROUP: &str = "billing";
const PARTITIONS: i32 = 2;
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];
/// Records that each codec's producer writes.
const RECORDS: u64 = 4_000;

/// Each broker opens what the other has written. With `--full`, Apache Kafka also formats the volume, and the brokers
/// exchange moved logs and a mirror topic.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let ours = context.broker_kind();
    let volume = open_by_both(context, &mut checks, ours, Kind::Kafka)?;
    check_files(context.kafka()?, &mut checks, &format!("{ours} then kafka"), &volume)?;
    check_damage(context, &mut checks, &volume)?;
    if !context.full() {
        return Ok(checks.tally());
    }

    let volume = open_by_both(context, &mut checks, Kind::Kafka, ours)?;
    check_files(context.kafka()?, &mut checks, &format!("kafka then {ours}"), &volume)?;
    checks.check("logs move between directories on both brokers", move_logs(context, ours));

    if ours == Kind::Ottla {
        checks.check("Apache Kafka serves a mirror topic with gaps", mirror::open_by_kafka(context));
    }
    Ok(checks.tally())
}

/// A node has two log directories. Kafka's tool moves a topic to the second one. Then Apache Kafka opens both and moves
/// it to the first, and Ottla opens them again.
fn move_logs(context: &Context, ours: Kind) -> Result<()> {
    const TOOL: &str = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand";
    let kafka = context.kafka()?;
    let mut volume = Volume::new(context, &[])?;
    let dirs = [volume.log_dir(), volume.file("more")];
    let named = format!("{},{}", dirs[0].display(), dirs[1].display());
    volume.configure(&[("log.dirs", &named), ("log.segment.bytes", "1048576")])?;
    volume.format(context, ours)?.success("format")?;

    let file = volume.file("moves.json").display().to_string();
    let mut written = None::<Vec<Vec<u8>>>;
    for (kind, dir) in [(ours, Some(&dirs[1])), (Kind::Kafka, Some(&dirs[0])), (ours, None)] {
        let broker = volume.start(context, kind)?;
        if written.is_none() {
            broker.create_topic(TOPIC, PARTITIONS, &[])?;
            produce(kafka, &broker, TOPIC, "none")?;
        }

        let read = || {
            (0..PARTITIONS)
                .map(|index| broker.probe()?.fetch_all(TOPIC, index, 0))
                .collect::<Result<Vec<_>>>()
        };
        let before = read()?;
        ensure!(*written.get_or_insert_with(|| before.clone()) == before, "{kind} serves other records");

        if let Some(dir) = dir {
            let partition =
                |index| json!({"topic": TOPIC, "partition": index, "replicas": [1], "log_dirs": [dir]});
            let partitions: Vec<_> = (0..PARTITIONS).map(partition).collect();
            std::fs::write(&file, json!({"version": 1, "partitions": partitions}).to_string())?;

            let tool = |verb| {
                let arguments =
                    ["--bootstrap-server", &broker.bootstrap(), "--reassignment-json-file", &file, verb];
                kafka.tool(TOOL, &arguments)?.success(verb)
            };
            tool("--execute")?;
            wait::until_slowly("the logs to move", Duration::from_secs(60), || {
                let done = tool("--verify")?.stdout.matches("completed successfully").count();
                Ok((done == PARTITIONS as usize).then_some(()))
            })?;

            for (index, other) in
                (0..PARTITIONS).flat_map(|index| dirs.iter().map(move |other| (index, other)))
            {
                let log = other.join(format!("{TOPIC}-{index}"));
                ensure!(
                    log.exists() == (other == dir),
                    "{kind} did not move the log to or from {}",
                    log.display()
                );
            }

            ensure!(read()? == before, "{kind} serves other records after the move");
        }
        (volume, ..) = broker.stop(&[])?;
    }
    Ok(())
}

/// `first` formats and uses a volume, `second` opens it, serves the same and adds to it, and `first` opens it again. Each
/// leaves open transactions to the next.
fn open_by_both(context: &Context, checks: &mut Checks, first: Kind, second: Kind) -> Result<Volume> {
    let name = |what: &str| format!("{first} then {second}: {what}");
    let kafka = context.kafka()?;
    // The smallest segments that Kafka allows, so that several are rolled.
    let settings = [("log.segment.bytes", "1048576"), ("transaction.state.log.num.partitions", "2")];
    let volume = Volume::formatted(context, first, &settings)?;
    let broker = volume.start(context, first)?;
    broker.create_topic(TOPIC, PARTITIONS, &[])?;
    for codec in CODECS {
        produce(kafka, &broker, TOPIC, codec)?;
    }
    consume(kafka, &broker, 1_000)?;
    let written = View::read(kafka, &broker)?;
    let records: i64 = written.end_offsets.iter().sum();
    checks.that(
        name("all records are there"),
        records == CODECS.len() as i64 * RECORDS as i64,
        format_args!("{records} records"),
    );
    let open = OpenTransactions::begin(&broker, "begun-by-first")?;
    let (volume, ..) = broker.stop(&[])?;
    check_files(kafka, checks, &name("after the first"), &volume)?;

    let broker = volume.start(context, second)?;
    let served = View::read(kafka, &broker)?;
    checks.check(name("the same is served"), written.same(&served));
    checks.check(name("the second ends open transactions"), open.finish(&broker));
    broker.create_topic("later", 1, &[])?;
    produce(kafka, &broker, TOPIC, "zstd")?;
    produce(kafka, &broker, "later", "none")?;
    consume(kafka, &broker, 500)?;
    let added = View::read(kafka, &broker)?;
    checks.check(name("what was there is still there"), added.begins_with(&written));
    checks.that(
        name("producers added records"),
        added.end_offsets.iter().sum::<i64>() == records + RECORDS as i64,
        format_args!("{:?}", added.end_offsets),
    );
    let open = OpenTransactions::begin(&broker, "begun-by-second")?;
    let (volume, ..) = broker.stop(&[])?;

    let broker = volume.start(context, first)?;
    checks.check(name("the first ends open transactions"), open.finish(&broker));
    let back = View::read(kafka, &broker)?;
    checks.check(name("the same is served by the first again"), added.same(&back));
    let later = broker.probe()?.list_offset("later", 0, -1)?;
    checks.that(name("the later topic"), later == RECORDS as i64, format_args!("ends at {later}"));
    let (volume, ..) = broker.stop(&[])?;
    Ok(volume)
}

/// A broker's view of the topic and the group.
struct View {
    /// All bytes of each partition, as fetched.
    records: Vec<Vec<u8>>,
    end_offsets: Vec<i64>,
    /// Offset found for a timestamp in the middle of each partition.
    offsets_by_time: Vec<i64>,
    /// Topic, partition and committed offset, as `ConsumerGroupCommand` prints them.
    committed: Vec<String>,
}

impl View {
    fn read(kafka: &Kafka, broker: &Broker) -> Result<View> {
        let mut probe = broker.probe()?;
        let mut view = View {
            records: Vec::new(),
            end_offsets: Vec::new(),
            offsets_by_time: Vec::new(),
            committed: committed(kafka, broker)?,
        };

        for partition in 0..PARTITIONS {
            let start = probe.list_offset(TOPIC, partition, -2)?;
            let records = probe.fetch_all(TOPIC, partition, start)?;
            let batches = batch::split(&records);
            // A timestamp among the records written first, which later ones do not change.
            let (_, early) = batches.get(10).context("fewer than ten batches")?;
            let time = i64::from_be_bytes(early[35..43].try_into().expect("8 bytes"));
            view.offsets_by_time.push(probe.list_offset(TOPIC, partition, time)?);
            view.end_offsets.push(probe.list_offset(TOPIC, partition, -1)?);
            view.records.push(records);
        }
        Ok(view)
    }

    fn same(&self, other: &View) -> Result<()> {
        ensure!(
            self.end_offsets == other.end_offsets,
            "ends {:?} and {:?}",
            self.end_offsets,
            other.end_offsets
        );
        ensure!(
            self.committed == other.committed,
            "committed {:?} and {:?}",
            self.committed,
            other.committed
        );
        other.begins_with(self)
    }

    fn begins_with(&self, earlier: &View) -> Result<()> {
        for (partition, (records, earlier)) in self.records.iter().zip(&earlier.records).enumerate() {
            let now = batch::split(records);
            let before = batch::split(earlier);
            ensure!(
                now.len() >= before.len(),
                "partition {partition}: {} of {} batches",
                now.len(),
                before.len()
            );
            if let Some(index) = (0..before.len()).find(|index| now[*index] != before[*index]) {
                bail!("partition {partition}: the batch at offset {} has changed", before[index].0);
            }
        }
        ensure!(
            self.offsets_by_time == earlier.offsets_by_time,
            "by time {:?} and {:?}",
            self.offsets_by_time,
            earlier.offsets_by_time
        );
        Ok(())
    }
}

fn produce(kafka: &Kafka, broker: &Broker, topic: &str, codec: &str) -> Result<()> {
    kafka
        .tool(
            "org.apache.kafka.tools.ProducerPerformance",
            &[
                "--bootstrap-server",
                &broker.bootstrap(),
                "--topic",
                topic,
                "--num-records",
                &RECORDS.to_string(),
                "--record-size",
                "300",
                "--throughput",
                "-1",
                "--command-property",
                &format!("compression.type={codec}"),
                "batch.size=8192",
            ],
        )?
        .success("ProducerPerformance")?;
    Ok(())
}

fn consume(kafka: &Kafka, broker: &Broker, count: u64) -> Result<()> {
    let output = kafka
        .tool(
            "org.apache.kafka.tools.consumer.ConsoleConsumer",
            &[
                "--bootstrap-server",
                &broker.bootstrap(),
                "--topic",
                TOPIC,
                "--group",
                GROUP,
                "--from-beginning",
                "--max-messages",
                &count.to_string(),
                "--timeout-ms",
                "30000",
            ],
        )?
        .success("ConsoleConsumer")?;
    ensure!(output.text().contains(&format!("Processed a total of {count} messages")), "{}", output.stderr);
    Ok(())
}

fn committed(kafka: &Kafka, broker: &Broker) -> Result<Vec<String>> {
    let output = kafka
        .tool(
            "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
            &["--bootstrap-server", &broker.bootstrap(), "--describe", "--group", GROUP],
        )?
        .success("ConsumerGroupCommand")?;

    let mut lines: Vec<String> = output
        .stdout
        .lines()
        .filter(|line| line.starts_with(GROUP))
        .map(|line| line.split_whitespace().take(4).collect::<Vec<_>>().join(" "))
        .collect();
    lines.sort();
    ensure!(lines.len() == PARTITIONS as usize, "{}", output.text());
    Ok(lines)
}

/// Reads every kind of file in a stopped node's log directory with `DumpLogSegments`.
fn check_files(kafka: &Kafka, checks: &mut Checks, name: &str, volume: &Volume) -> Result<()> {
    let mut plain = Vec::new();
    let mut offsets = Vec::new();
    let mut transactions = Vec::new();
    let mut metadata = Vec::new();
    for entry in std::fs::read_dir(volume.log_dir())? {
        let dir = entry?.path();
        let partition = dir.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if dir.is_dir() {
            let files = files(&dir, &["log", "index", "timeindex", "txnindex", "snapshot", "checkpoint"])?;
            match partition.as_str() {
                "__cluster_metadata-0" => metadata.extend(files),
                _ if partition.starts_with("__consumer_offsets-") => offsets.extend(files),
                _ if partition.starts_with("__transaction_state-") => transactions.extend(files),
                _ => plain.extend(files),
            }
        }
    }

    for (what, files, decoder) in [
        ("topics", plain, None),
        ("offsets", offsets, Some("--offsets-decoder")),
        ("transactions", transactions, Some("--transaction-log-decoder")),
        ("metadata", metadata, Some("--cluster-metadata-decoder")),
    ] {
        let kinds = |extension: &str| files.iter().filter(|file| has_extension(file, extension)).count();
        checks.that(
            format_args!("{name}: files of {what}"),
            kinds("log") > 0,
            format_args!("only {files:?}"),
        );

        if what == "topics" {
            checks.that(
                format_args!("{name}: several segments with all their files"),
                kinds("log") > PARTITIONS as usize
                    && ["index", "timeindex", "txnindex", "snapshot"]
                        .iter()
                        .all(|extension| kinds(extension) > 0),
                format_args!("only {files:?}"),
            );
        }

        let dumped = dump(kafka, &files, decoder).map(|dump| dump.records);
        let records = *dumped.as_ref().unwrap_or(&0);
        if checks.check(format_args!("{name}: Kafka reads our files of {what}"), dumped.map(drop)) {
            checks.that(format_args!("{name}: records of {what}"), records > 0, "none was read");
        }
    }
    Ok(())
}

/// Damages one file of each kind in a copy of a partition, and requires the check to fail on it.
fn check_damage(context: &Context, checks: &mut Checks, volume: &Volume) -> Result<()> {
    let kafka = context.kafka()?;
    let topic = volume.partition(TOPIC, 0);
    let metadata = volume.partition("__cluster_metadata", 0);
    let cases: [(&Path, &str, Damage, Option<&str>); 8] = [
        (&topic, "log", Damage::FlipInBatch, None),
        (&topic, "log", Damage::Truncate { bytes: 11 }, None),
        (&topic, "index", Damage::FlipEntry { size: 8, field: 6 }, None),
        (&topic, "index", Damage::FlipEntry { size: 8, field: 1 }, None),
        (&topic, "timeindex", Damage::FlipEntry { size: 12, field: 6 }, None),
        (&topic, "timeindex", Damage::FlipEntry { size: 12, field: 10 }, None),
        (&topic, "snapshot", Damage::Flip { at: 0.7 }, None),
        (&metadata, "log", Damage::FlipInBatch, Some("--cluster-metadata-decoder")),
    ];

    for (dir, extension, damage, decoder) in cases {
        let copy = context.scratch("damaged")?.join(dir.file_name().context("a partition")?);
        copy_dir(dir, &copy)?;
        let files = files(&copy, &[extension])?;
        let first = files.first().with_context(|| format!("no .{extension} in {}", dir.display()))?;
        let before = dump(kafka, std::slice::from_ref(first), decoder);
        checks.check(format_args!("a copied .{extension} is read"), before.map(drop));

        damage.inflict(first)?;
        let after = dump(kafka, std::slice::from_ref(first), decoder);
        checks.that(
            format_args!("damage ({damage:?}) in a .{extension} is detected"),
            after.is_err(),
            "the output of DumpLogSegments was accepted",
        );
    }
    Ok(())
}

/// A way to damage a file.
#[derive(Clone, Copy, Debug)]
enum Damage {
    /// One bit flipped at this part of the file.
    Flip { at: f64 },
    /// One bit flipped at the end of the middle batch. The checksum does not cover the start of a batch.
    FlipInBatch,
    /// The last bytes are truncated.
    Truncate { bytes: u64 },
    /// One bit flipped in the third entry, `field` bytes into it.
    FlipEntry { size: usize, field: usize },
}

impl Damage {
    fn inflict(self, file: &Path) -> Result<()> {
        let mut bytes = std::fs::read(file)?;
        let at = match self {
            Damage::Flip { at } => (bytes.len() as f64 * at) as usize,
            Damage::FlipInBatch => {
                let batches = batch::split(&bytes);
                let first_half = batches.iter().take(batches.len() / 2 + 1);
                first_half.map(|(_, batch)| batch.len()).sum::<usize>().saturating_sub(1)
            }
            Damage::FlipEntry { size, field } => 2 * size + field,
            Damage::Truncate { bytes: truncated } => {
                bytes.truncate(bytes.len().saturating_sub(truncated as usize));
                std::fs::write(file, bytes)?;
                return Ok(());
            }
        };
        *bytes.get_mut(at).with_context(|| format!("{} is too short", file.display()))? ^= 0x10;
        std::fs::write(file, bytes)?;
        Ok(())
    }
}

/// The result of `DumpLogSegments` for intact files.
struct Dump {
    records: u64,
}

/// Runs `DumpLogSegments`. Fails if its output differs from that for intact files.
fn dump(kafka: &Kafka, files: &[PathBuf], decoder: Option<&str>) -> Result<Dump> {
    let list = files.iter().map(|file| file.display().to_string()).collect::<Vec<_>>().join(",");
    let mut arguments = vec!["--deep-iteration", "--files", &list];
    arguments.extend(decoder);
    let output =
        kafka.tool("org.apache.kafka.tools.DumpLogSegments", &arguments)?.success("DumpLogSegments")?;
    parse_dump(&output.text(), files.len())
}

fn parse_dump(text: &str, files: usize) -> Result<Dump> {
    let mut dumped = 0;
    let mut records = 0;
    let mut next_offset = None;
    for line in text.lines() {
        if line.starts_with("Dumping ") {
            dumped += 1;
            next_offset = None;
        } else if let Some(rest) = line.strip_prefix("baseOffset: ") {
            ensure!(line.ends_with(" isvalid: true"), "{line}");
            let base: i64 = rest.split(' ').next().unwrap_or_default().parse()?;
            let last: i64 = field(line, "lastOffset:")?.parse()?;
            ensure!(next_offset.is_none_or(|next| next == base), "a gap before: {line}");
            next_offset = Some(last + 1);
        } else if line.starts_with("| offset: ") {
            records += 1;
        } else {
            // The tool reports the first offset of a later segment as a gap after offset -1. A real gap names another
            // offset.
            let harmless = [
                "Log starting offset: ",
                "Snapshot end offset: ",
                "offset: ",
                "timestamp: ",
                "producerId: ",
                "version: ",
                "Non-consecutive offsets in ",
                "  -1 is followed by ",
            ];
            ensure!(
                harmless.iter().any(|start| line.starts_with(start)) || line.ends_with(" is empty."),
                "DumpLogSegments says: {line}"
            );
        }
    }

    ensure!(dumped == files, "{dumped} of {files} files were dumped");
    Ok(Dump { records })
}

fn field<'a>(line: &'a str, name: &str) -> Result<&'a str> {
    let mut words = line.split(' ');
    words
        .find(|word| *word == name)
        .and_then(|_| words.next())
        .with_context(|| format!("no {name} in: {line}"))
}

/// The non-empty files of a directory with one of these extensions, in order of their names.
fn files(dir: &Path, extensions: &[&str]) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        if entry.metadata()?.len() > 0
            && extensions.iter().any(|extension| has_extension(&entry.path(), extension))
        {
            files.push(entry.path());
        }
    }
    files.sort();
    Ok(files)
}

fn has_extension(file: &Path, extension: &str) -> bool {
    file.extension().is_some_and(|found| found == extension)
}

fn copy_dir(from: &Path, to: &Path) -> Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        std::fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const BATCH: &str = "baseOffset: 0 lastOffset: 1 count: 2 size: 98 isvalid: true";

    #[test]
    fn an_undamaged_dump_is_counted() {
        let text = format!("Dumping a.log\nLog starting offset: 0\n{BATCH}\n| offset: 0 x\n| offset: 1 x");
        assert_eq!(parse_dump(&text, 1).expect("good").records, 2);
    }

    #[test]
    fn anything_else_is_damage() {
        for line in [
            "baseOffset: 0 lastOffset: 1 isvalid: false",
            "Found 12 invalid bytes at the end of 0.log",
            "Mismatches in :0.index",
            "  7 is followed by 9",
            "baseOffset: 5 lastOffset: 6 isvalid: true",
        ] {
            assert!(parse_dump(&format!("Dumping a.log\n{BATCH}\n{line}"), 1).is_err(), "{line}");
        }
        assert!(parse_dump(BATCH, 1).is_err(), "no file was dumped");
    }
}
