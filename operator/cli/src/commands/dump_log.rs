//! `ottla dump-log`: prints a node's files and checks them for corruption.
//!
//! Ottla uses Kafka's file formats: segments, indexes, producer snapshots, metadata snapshots and the small text files
//! next to them. Files are only read, never locked, so the files of a running broker can be dumped too. Its last batch
//! may then appear truncated.

mod decode;
mod indexes;
mod segment;

use std::path::{Path, PathBuf};

use bytes::Bytes;
use clap::Args;
use env::machine::Machine;
use env::{Disk, Env};
use serde_json::{Value, json};
use storage::ProducerState;

use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;
use crate::terminal::time::format_time;
use decode::Decoder;

/// The largest index, producer snapshot or text file. These are read whole; segments have no limit.
const WHOLE_FILE_BYTES_MAX: u64 = 256 << 20;

/// Print and verify log files: segments (.log), indexes (.index, .timeindex), producer snapshots (.snapshot), metadata
/// snapshots (.checkpoint) and checkpoint files, or all files in a directory.
///
/// Exits 3 if a file is corrupt.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla dump-log /var/lib/ottla/orders-0
  ottla dump-log /var/lib/ottla/orders-0/00000000000000000000.log --records
  ottla dump-log /var/lib/ottla/__cluster_metadata-0 --records -o jsonl
  ottla dump-log segment.log --records --decoder offsets")]
pub struct DumpLog {
    /// Files and directories
    #[arg(required = true)]
    paths: Vec<PathBuf>,
    /// Print the records of each batch too
    #[arg(short, long)]
    records: bool,
    /// How to decode records; by default chosen by the name of the partition directory
    #[arg(short, long, value_enum)]
    decoder: Option<Decoder>,
    /// Stop after this many batches or entries of each file
    #[arg(short = 'n', long, value_name = "N")]
    max_entries: Option<u64>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: DumpFormat,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
enum DumpFormat {
    /// One line per entry
    #[default]
    Text,
    /// One indented JSON object per entry
    Json,
    /// One JSON object per line
    Jsonl,
}

pub async fn run(env: Machine, args: DumpLog) -> CommandResult {
    let mut problem_count = 0u64;
    for path in &args.paths {
        let metadata = std::fs::metadata(path).map_err(|error| unreadable(path, &error))?;
        let mut files = vec![path.clone()];
        if metadata.is_dir() {
            let entries = env.disk().list(path).await.map_err(|error| unreadable(path, &error))?;
            files = entries
                .into_iter()
                .filter(|entry| !entry.is_dir)
                .map(|entry| path.join(entry.name))
                .collect();
        }

        for file in &files {
            let mut dump = Dump { args: &args, file, remaining: args.max_entries, problem_count: 0 };
            if !dump.file(&env).await? {
                let message = format!("{}: not a recognized log file", file.display());
                if !metadata.is_dir() {
                    return Err(CommandError::usage(message, "ottla dump-log --help"));
                }
                note(&format!("{message}, skipped"));
            }
            problem_count += dump.problem_count;
        }
    }

    if problem_count == 0 {
        return Ok(0);
    }

    note(&format!("{} found", crate::terminal::output::counted(problem_count as usize, "problem")));
    Ok(failure::DIFFERENT)
}

fn unreadable(path: &Path, error: &dyn std::fmt::Display) -> CommandError {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    CommandError::new(
        format!("{}: {error}", path.display()),
        format!("ls -la {}", local::shell::quote(&parent.to_string_lossy())),
    )
}

/// The dump of one file.
struct Dump<'a> {
    args: &'a DumpLog,
    file: &'a Path,
    remaining: Option<u64>,
    problem_count: u64,
}

impl Dump<'_> {
    /// Prints the file. Returns `false` if its type is not recognized.
    async fn file(&mut self, env: &Machine) -> Result<bool, CommandError> {
        let name = self.file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        // A pipe or a device may block, or never end.
        if std::fs::metadata(self.file).is_ok_and(|metadata| !metadata.is_file()) {
            return Ok(false);
        }

        match name.rsplit_once('.') {
            Some((_, "log")) => self.batches(env).await,
            Some((stem, "checkpoint"))
                if stem.starts_with(|c: char| c.is_ascii_digit()) || stem == "bootstrap" =>
            {
                self.batches(env).await
            }
            Some((stem, "index")) => self.offset_index(env, stem).await,
            Some((stem, "timeindex")) => self.time_index(env, stem).await,
            Some((stem, "snapshot")) if stem.bytes().all(|byte| byte.is_ascii_digit()) => {
                self.producers(&self.read(env).await?)
            }
            _ if TEXT_FILES.contains(&name.as_str()) => self.text(&self.read(env).await?),
            _ => return Ok(false),
        }?;
        Ok(true)
    }

    async fn read(&self, env: &Machine) -> Result<Bytes, CommandError> {
        let size_bytes = std::fs::metadata(self.file).map_err(|error| unreadable(self.file, &error))?.len();
        if size_bytes > WHOLE_FILE_BYTES_MAX {
            let limit = WHOLE_FILE_BYTES_MAX >> 20;
            return Err(unreadable(
                self.file,
                &format!("larger than the limit of {limit} MiB for this kind of file"),
            ));
        }
        env.disk().read(self.file).await.map_err(|error| unreadable(self.file, &error))
    }

    /// Prints one entry as text, or as JSON with the file name. Returns `false` once `--max-entries` is reached.
    fn entry(&mut self, kind: &str, text: &str, mut json: Value) -> Result<bool, CommandError> {
        if self.remaining == Some(0) {
            return Ok(false);
        }
        self.remaining = self.remaining.map(|remaining| remaining - 1);
        self.print(kind, text, &mut json)?;
        Ok(true)
    }

    fn print(&self, kind: &str, text: &str, json: &mut Value) -> Result<(), CommandError> {
        json["kind"] = json!(kind);
        json["file"] = json!(self.file.display().to_string());
        match self.args.output {
            DumpFormat::Text => output::write(&format!("{text}\n")),
            DumpFormat::Json => output::write(&format!("{json:#}\n")),
            DumpFormat::Jsonl => output::write(&format!("{json}\n")),
        }
    }

    /// Reports corruption.
    fn problem(&mut self, text: &str) -> Result<(), CommandError> {
        self.problem_count += 1;
        let line = format!("{}: PROBLEM: {text}", self.file.display());
        self.print("problem", &line, &mut json!({"problem": text}))
    }

    /// Prints the file name, in text format only.
    fn heading(&self) -> Result<(), CommandError> {
        match self.args.output {
            DumpFormat::Text => output::write(&format!("{}\n", self.file.display())),
            DumpFormat::Json | DumpFormat::Jsonl => Ok(()),
        }
    }

    /// Dumps a producer snapshot.
    fn producers(&mut self, bytes: &[u8]) -> Result<(), CommandError> {
        self.heading()?;
        let state = match ProducerState::from_snapshot(bytes) {
            Ok(state) => state,
            Err(error) => return self.problem(&error.to_string()),
        };

        for (id, entry) in state.entries() {
            let last = entry.batches.back();
            let transaction = entry.transaction_first_offset.map(|offset| offset.0);
            let text = format!(
                "  producer {id} epoch {} sequences {}..{} last offset {} timestamp {} coordinator epoch {} transaction {}",
                entry.epoch,
                last.map_or(-1, |last| last.last_sequence - last.offset_delta),
                entry.last_sequence(),
                last.map_or(-1, |last| last.last_offset.0),
                format_time(entry.last_timestamp),
                entry.coordinator_epoch,
                transaction.map_or_else(|| "none".to_owned(), |offset| format!("from {offset}")),
            );

            let json = json!({
                "producerId": id.0,
                "producerEpoch": entry.epoch.0,
                "lastSequence": entry.last_sequence(),
                "lastOffset": last.map(|last| last.last_offset.0),
                "offsetDelta": last.map(|last| last.offset_delta),
                "timestamp": entry.last_timestamp.0,
                "coordinatorEpoch": entry.coordinator_epoch.0,
                "transactionFirstOffset": transaction,
            });
            if !self.entry("producer", &text, json)? {
                break;
            }
        }
        Ok(())
    }

    /// Dumps a small text file verbatim.
    fn text(&mut self, bytes: &[u8]) -> Result<(), CommandError> {
        self.heading()?;
        for line in String::from_utf8_lossy(bytes).lines() {
            if !self.entry("line", &format!("  {line}"), json!({"line": line}))? {
                break;
            }
        }
        Ok(())
    }
}

/// The names of the text files in a log directory.
const TEXT_FILES: [&str; 10] = [
    ".kafka_cleanshutdown",
    "cleaner-offset-checkpoint",
    "leader-epoch-checkpoint",
    "log-start-offset-checkpoint",
    "meta.properties",
    "partition.metadata",
    "quorum-state",
    "recovery-point-offset-checkpoint",
    "replication-offset-checkpoint",
    "segment-list",
];
