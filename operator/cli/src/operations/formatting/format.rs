//! `ottla storage format`, with the options of Apache Kafka's `kafka-storage format`.

use std::path::PathBuf;

use clap::Args;
use env::Env;
use env::machine::Machine;
use local::shell;
use model::{NodeId, Uuid};
use storage::{Format, FormatError, MetaProperties};

use super::config::Config;
use super::quorum::QuorumArgs;
use super::{FORMAT_HELP, features, scram};
use crate::terminal::failure::{CommandError, CommandResult, note};

/// Format the log directories of a node before its first start.
#[derive(Debug, Args)]
#[command(infer_long_args = true, args_override_self = true)]
#[command(
    after_help = "A broker-only node, or a node with controller.quorum.voters, needs none of --standalone,
--initial-controllers and --no-initial-controllers.

Examples:
  ottla storage format --config server.properties --cluster-id $(ottla storage random-uuid) --standalone
  ottla storage format --log-dir /var/lib/ottla --node-id 1 --standalone
  ottla storage format --config server.properties --cluster-id $ID \\
    --initial-controllers 1@a:9093:$DIR_1,2@b:9093:$DIR_2,3@c:9093:$DIR_3
  ottla storage format --config server.properties --standalone --feature group.version=0 --ignore-formatted"
)]
pub struct FormatArgs {
    /// The node's server.properties
    #[arg(short, long, value_name = "FILE", required_unless_present = "log_dir")]
    config: Option<PathBuf>,
    /// A log directory, instead of those in the configuration; may be repeated
    #[arg(long, value_name = "DIR")]
    log_dir: Vec<PathBuf>,
    /// The node's id, instead of the one in the configuration
    #[arg(long, required_unless_present = "config", value_parser = clap::value_parser!(i32).range(0..))]
    node_id: Option<i32>,
    /// The cluster id, stored as typed; defaults to that of an already formatted directory, or else a random one
    #[arg(short = 't', long, value_name = "ID")]
    cluster_id: Option<String>,
    #[command(flatten)]
    quorum: QuorumArgs,
    /// The Kafka release whose metadata.version a new cluster starts with, such as 4.0 or 4.0-IV1 [default: 4.3]
    #[arg(short, long, value_name = "VERSION", value_parser = features::release_version)]
    release_version: Option<i16>,
    /// The level of a feature; may be repeated
    #[arg(short, long, value_name = "NAME=LEVEL", value_parser = features::feature)]
    feature: Vec<(String, i16)>,
    /// Skip directories that are already formatted for this cluster and node
    #[arg(short = 'g', long)]
    ignore_formatted: bool,
    /// A SCRAM user that a new cluster starts with, as 'SCRAM-SHA-512=[name=admin,password=secret]'; may be repeated
    // Parsed later, because the parser's own error would print the password.
    #[arg(short = 'S', long, value_name = "CREDENTIAL")]
    add_scram: Vec<String>,
}

pub async fn run(env: Machine, args: FormatArgs) -> CommandResult {
    let (Format { node_id, cluster_id, .. }, formatted) = apply(&env, args).await?;
    for dir in &formatted {
        note(&format!("formatted {} for node {node_id} of cluster {cluster_id}", dir.display()));
    }
    if formatted.is_empty() {
        note("all log directories are already formatted");
    }
    Ok(0)
}

/// Formats the directories, and returns with what, and those that were not formatted before.
pub async fn apply(env: &Machine, args: FormatArgs) -> Result<(Format, Vec<PathBuf>), CommandError> {
    let usage = |message: String| CommandError::usage(message, FORMAT_HELP);
    let credentials =
        args.add_scram.iter().map(|text| scram::parse(text, || env.random_u64()).map(Into::into));
    let credentials = credentials
        .collect::<Result<Vec<_>, _>>()
        .map_err(|reason| usage(format!("--add-scram: {reason}")))?;
    let config = Config::read(args.config.as_deref())?;
    let node_id = args.node_id.map_or_else(|| config.node_id(), |id| Ok(NodeId(id)))?;
    let roles = config.roles()?;
    let directories = config.directories(&args.log_dir)?;
    let cluster_id = cluster_id(env, args.cluster_id, &directories.all).await?;

    // A level that was typed comes later, and wins.
    let tiering = config
        .has_bucket()
        .then(|| (controller::REMOTE_FEATURE.to_owned(), controller::IMMUTABLE_POINTS_LEVEL));
    let features: Vec<_> = tiering.into_iter().chain(args.feature).collect();
    let format = Format {
        cluster_id,
        node_id,
        log_dirs: directories.all.clone(),
        metadata_log_dir: directories.all[0].clone(),
        controllers: args.quorum.initial_controllers(&config, node_id, roles)?,
        feature_levels: features::levels(args.release_version, &features, config.has_static_voters())
            .map_err(usage)?,
        ignore_formatted: args.ignore_formatted,
    };

    let formatted = format.run_with_records(env, &credentials).await.map_err(|error| {
        let dir = match &error {
            FormatError::AlreadyFormatted(dir) => Some(dir),
            FormatError::OtherCluster { dir, .. } | FormatError::OtherNode { dir, .. } => Some(dir),
            FormatError::NoMetadataVersion | FormatError::File(_) => None,
        };
        let next = dir.map_or(FORMAT_HELP.to_owned(), |dir| {
            format!("ottla storage info --log-dir {}", shell::path(dir))
        });
        CommandError::new(error.to_string(), next)
    })?;
    if formatted.is_empty() && !credentials.is_empty() {
        note("warning: --add-scram has no effect on a formatted node; use: ottla users set");
    }
    if let Some(reason) = config.unsupported(&directories, roles) {
        note(&format!("warning: ottla-broker will not start: {reason}"));
    }
    Ok((format, formatted))
}

/// The ID to format with: the one typed, or else that of a formatted directory, or else a random one.
async fn cluster_id(env: &Machine, typed: Option<String>, dirs: &[PathBuf]) -> Result<String, CommandError> {
    let stored = stored_cluster_id(env, dirs).await;
    let Some(typed) = typed else {
        return Ok(stored.unwrap_or_else(|| Uuid::from_random(|| env.random_u64()).to_string()));
    };

    // An empty ID is an unset shell variable, and a longer one does not fit the protocol's strings.
    if typed.trim().is_empty() || typed.len() > i16::MAX as usize {
        let message = format!("--cluster-id must not be blank or longer than {} bytes", i16::MAX);
        return Err(CommandError::usage(message, "ottla storage random-uuid"));
    }

    // Earlier releases stored the canonical spelling of a UUID. Scripts that format at every start must keep working
    // on those directories.
    let canonical = typed.parse::<Uuid>().ok().map(|id| id.to_string());
    match stored {
        Some(stored) if stored != typed && Some(&stored) == canonical.as_ref() => {
            note(&format!(
                "warning: the directories have cluster ID {stored}, another spelling of {typed}; format further nodes with {stored}"
            ));
            Ok(stored)
        }
        _ => Ok(typed),
    }
}

async fn stored_cluster_id(env: &Machine, dirs: &[PathBuf]) -> Option<String> {
    for dir in dirs {
        // Formatting reports a directory that cannot be read.
        if let Ok(Some(meta)) = MetaProperties::read(env, dir).await {
            return Some(meta.cluster_id);
        }
    }
    None
}
