//! `ottla storage`: formats and describes log directories, without a running broker.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use env::Env;
use env::machine::Machine;
use model::Uuid;
use serde_json::json;
use storage::MetaProperties;
use wire::MetadataRecord;

use crate::operations::formatting::config::Config;
use crate::operations::formatting::format;
use crate::operations::formatting::format::FormatArgs;
use crate::terminal::failure::{self, CommandError, CommandResult};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use local::shell;

/// Format and describe a node's log directories, or generate a cluster id.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla storage format --config server.properties --standalone
  ottla storage info --config server.properties")]
pub enum Storage {
    Format(FormatArgs),
    Info(Info),
    RandomUuid(RandomUuid),
}

/// Describe log directories: cluster id, node id, directory id and features. Exits 3 if one is not formatted, or belongs
/// to a different cluster or node than the others.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla storage info --config server.properties
  ottla storage info --log-dir /var/lib/ottla -o json")]
pub struct Info {
    #[command(flatten)]
    output: OutputArgs,
    /// The node's server.properties
    #[arg(short, long, value_name = "FILE", required_unless_present = "log_dir")]
    config: Option<PathBuf>,
    /// A log directory, instead of those in the configuration; may be repeated
    #[arg(long, value_name = "DIR")]
    log_dir: Vec<PathBuf>,
}

/// Generate a random cluster id.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla storage random-uuid")]
pub struct RandomUuid {}

pub async fn run(env: Machine, command: Storage) -> CommandResult {
    match command {
        Storage::Format(args) => format::run(env, args).await,
        Storage::Info(args) => info(env, args).await,
        Storage::RandomUuid(_) => {
            output::write(&format!("{}\n", Uuid::from_random(|| env.random_u64())))?;
            Ok(0)
        }
    }
}

async fn info(env: Machine, args: Info) -> CommandResult {
    let dirs = Config::read(args.config.as_deref())?.directories(&args.log_dir)?.all;
    let mut rows = Vec::new();
    let mut owners = Vec::new();
    let mut is_healthy = true;
    for dir in dirs {
        let unreadable = |error: &dyn std::fmt::Display| {
            CommandError::new(error.to_string(), format!("ls -la {}", shell::path(&dir)))
        };
        let path = dir.display().to_string();
        let Some(meta) = MetaProperties::read(&env, &dir).await.map_err(|error| unreadable(&error))? else {
            is_healthy = false;
            let cells = [&path, "not formatted", "-", "-", "-"].map(str::to_owned).to_vec();
            rows.push(Row { cells, json: json!({"logDir": path, "formatted": false}), name: path });
            continue;
        };

        let features =
            features(storage::read_bootstrap(&env, &dir).await.map_err(|error| unreadable(&error))?);
        let directory_id = meta.directory_id.map(|id| id.to_string());
        owners.push((meta.cluster_id.clone(), meta.node_id));
        rows.push(Row {
            cells: vec![
                path.clone(),
                meta.cluster_id.clone(),
                meta.node_id.to_string(),
                directory_id.clone().unwrap_or_else(|| "-".to_owned()),
                join(features.iter().map(|(name, level)| format!("{name}={level}"))),
            ],
            json: json!({
                "logDir": path,
                "formatted": true,
                "clusterId": meta.cluster_id,
                "nodeId": meta.node_id.0,
                "directoryId": directory_id,
                "features": features,
            }),
            name: path,
        });
    }

    owners.dedup();
    is_healthy &= owners.len() <= 1;
    let view = View {
        kind: "LogDir",
        columns: &["LOG-DIR", "CLUSTER", "NODE", "DIRECTORY-ID"],
        wide_columns: &["FEATURES"],
        rows,
    };
    output::print(&view, args.output)?;
    Ok(if is_healthy { 0 } else { failure::DIFFERENT })
}

/// The feature levels that the directory was formatted with.
fn features(records: Option<Vec<MetadataRecord>>) -> BTreeMap<String, i16> {
    let level = |record| match record {
        MetadataRecord::FeatureLevel(record) => Some((record.name, record.feature_level)),
        _ => None,
    };
    records.unwrap_or_default().into_iter().filter_map(level).collect()
}
