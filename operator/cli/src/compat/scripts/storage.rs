//! `kafka-storage`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Parser;
use env::Env;
use env::machine::Machine;
use model::Uuid;
use storage::{InitialControllers, MetaProperties};

use super::{Error, joined, print_line};
use crate::operations::formatting::config::Config;
use crate::operations::formatting::features::{self, ELR, ELR_ALLOWED_FROM, KRAFT_VERSION, METADATA_VERSION};
use crate::operations::formatting::format::{self, FormatArgs};

/// The lowest `metadata.version` with dynamic quorums (3.9-IV0).
const DYNAMIC_QUORUM_FROM: i16 = 21;

/// Format and describe a node's log directories.
#[derive(Debug, Parser)]
#[command(infer_subcommands = true)]
pub enum Options {
    #[command(after_help = "", mut_arg("cluster_id", |arg| arg.required(true).help("The cluster id, the same on every node")))]
    Format(FormatArgs),
    /// Describe the log directories of a node.
    Info {
        /// The node's server.properties
        #[arg(short, long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Generate a random cluster id.
    RandomUuid,
    /// Show the feature levels that a new cluster of a release starts with.
    VersionMapping {
        /// A release such as 4.0 [default: the newest]
        #[arg(short, long, value_name = "VERSION")]
        release_version: Option<String>,
    },
    /// Show what a feature level requires.
    FeatureDependencies {
        /// A feature and its level; may be repeated
        #[arg(short, long, value_name = "NAME=LEVEL", required = true)]
        feature: Vec<String>,
    },
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    match options {
        Options::Format(args) => format(&env, args).await,
        Options::Info { config } => info(&env, &config).await,
        Options::RandomUuid => {
            print_line(&Uuid::from_random(|| env.random_u64()).to_string());
            Ok(())
        }
        Options::VersionMapping { release_version } => version_mapping(release_version),
        Options::FeatureDependencies { feature } => feature.iter().try_for_each(|text| dependencies(text)),
    }
}

fn release_name(level: i16) -> &'static str {
    model::metadata_versions().find(|(known, _)| *known == level).map_or("unknown", |(_, name)| name)
}

async fn format(env: &Machine, args: FormatArgs) -> Result<(), Error> {
    let (format, formatted) = format::apply(env, args).await?;
    if formatted.is_empty() {
        print_line("All of the log directories are already formatted.");
        return Ok(());
    }

    let version = format.feature_levels[METADATA_VERSION];
    let others =
        format.feature_levels.iter().filter(|(name, level)| *name != METADATA_VERSION && **level > 0);
    let levels =
        [(METADATA_VERSION, version)].into_iter().chain(others.map(|(name, level)| (name.as_str(), *level)));
    let records = levels.map(|(name, level)| {
        format!("ApiMessageAndVersion(FeatureLevelRecord(name='{name}', featureLevel={level}) at version 0)")
    });
    print_line(&format!(
        "Bootstrap metadata: BootstrapMetadata(records=[{}], metadataVersionLevel={version}, source=format command)",
        joined(records, ", ")
    ));

    for directory in formatted {
        let kind = match &format.controllers {
            _ if directory != format.metadata_log_dir => "data",
            InitialControllers::External => "metadata",
            InitialControllers::Listed(voters)
                if voters.iter().all(|voter| voter.node_id != format.node_id) =>
            {
                "dynamic metadata"
            }
            _ => "dynamic metadata voter",
        };
        print_line(&format!(
            "Formatting {kind} directory {} with metadata.version {}.",
            directory.display(),
            release_name(version)
        ));
    }
    Ok(())
}

async fn info(env: &Machine, config: &Path) -> Result<(), Error> {
    let mut directories = Config::read(Some(config))?.directories(&[])?.all;
    directories.sort_by(|a, b| a.as_os_str().cmp(b.as_os_str()));
    let mut found = Vec::new();
    let mut problems = Vec::new();
    let mut first = None::<MetaProperties>;
    for directory in &directories {
        let path = directory.display();
        if !directory.is_dir() {
            problems.push(format!(
                "{path} {}",
                if directory.exists() { "is not a directory" } else { "does not exist" }
            ));
            continue;
        }

        found.push(path.to_string());
        match (MetaProperties::read(env, directory).await, &first) {
            (Err(error), _) => problems.push(format!("Error loading {path}/meta.properties: {error}")),
            (Ok(None), _) => problems.push(format!("{path} is not formatted.")),
            (Ok(meta), None) => first = meta,
            (Ok(Some(meta)), Some(first)) if meta.cluster_id != first.cluster_id => {
                problems.push("Mismatched cluster IDs between storage directories.".to_owned())
            }
            (Ok(Some(meta)), Some(first)) if meta.node_id != first.node_id => {
                problems.push("Mismatched node IDs between storage directories.".to_owned())
            }
            _ => {}
        }
    }

    print_list("log directory", "log directories", &found);
    if let Some(MetaProperties { cluster_id, node_id, directory_id }) = first {
        let directory_id = directory_id.map(|id| format!(" directory.id={id},")).unwrap_or_default();
        print_line(&format!(
            "Found metadata: {{cluster.id={cluster_id},{directory_id} node.id={node_id}, version=1}}\n"
        ));
    }

    print_list("problem", "problems", &problems);
    if problems.is_empty() { Ok(()) } else { Err(Error::Exit(1)) }
}

fn print_list(singular: &str, plural: &str, items: &[String]) {
    if !items.is_empty() {
        print_line(&format!(
            "Found {}:\n  {}\n",
            if items.len() == 1 { singular } else { plural },
            items.join("\n  ")
        ));
    }
}

fn version_mapping(release: Option<String>) -> Result<(), Error> {
    let level = release.as_deref().map(features::release_version).transpose();
    let level = level.map_err(|reason| Error::failed(format!("--release-version: {reason}")))?;
    let mut levels: BTreeMap<String, i16> =
        features::levels(level, &[], /* has_static_voters */ false).map_err(Error::Failed)?;
    let version = levels[METADATA_VERSION];
    levels.insert(KRAFT_VERSION.to_owned(), i16::from(version >= DYNAMIC_QUORUM_FROM));
    print_line(&format!(
        "{METADATA_VERSION}={version} ({})",
        release.as_deref().unwrap_or(release_name(version))
    ));

    for name in
        [KRAFT_VERSION, "transaction.version", "group.version", ELR, "share.version", "streams.version"]
    {
        print_line(&format!("{name}={}", levels.get(name).copied().unwrap_or_default()));
    }
    Ok(())
}

fn dependencies(text: &str) -> Result<(), Error> {
    let (name, level) =
        features::feature(text).map_err(|reason| Error::failed(format!("--feature {text}: {reason}")))?;
    print_line(&match (name.as_str(), level) {
        (METADATA_VERSION, _) => format!("{name}={level} ({}) has no dependencies.", release_name(level)),
        (ELR, 1) => format!(
            "{name}={level} requires:\n    {METADATA_VERSION}={ELR_ALLOWED_FROM} ({})",
            release_name(ELR_ALLOWED_FROM)
        ),
        _ => format!("{name}={level} has no dependencies."),
    });
    Ok(())
}
