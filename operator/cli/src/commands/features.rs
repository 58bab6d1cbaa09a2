//! `ottla features`: describe, upgrade and downgrade feature levels.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use client::{Feature, UpgradeType};
use env::machine::Machine;
use serde_json::json;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View};
use crate::terminal::precheck;

const METADATA_VERSION: &str = "metadata.version";
const DESCRIBE: &str = "ottla features describe";

/// Describe, upgrade and downgrade the cluster's feature levels.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla features describe
  ottla features upgrade transaction.version=2")]
pub enum Features {
    #[command(alias = "list")]
    Describe(Describe),
    /// Raise feature levels, all or none. Most upgrades of metadata.version cannot be undone.
    #[command(after_help = "Examples:
  ottla features upgrade group.version=1 transaction.version=2
  ottla features upgrade metadata.version=4.3 --validate-only")]
    Upgrade(Update),
    /// Lower feature levels, all or none; level 0 disables a feature. A downgrade that could lose metadata is refused.
    #[command(after_help = "Examples:
  ottla features downgrade group.version=0")]
    Downgrade(Update),
}

/// Describe each feature's level, and the levels that a broker supports.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla features describe -o json")]
pub struct Describe {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct Update {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The new levels; metadata.version also takes a release, such as 4.3 or 4.3-IV0
    #[arg(required = true, value_name = "NAME=LEVEL", value_parser = level)]
    levels: Vec<(String, i16)>,
    /// Validate the change without applying it
    #[arg(long)]
    validate_only: bool,
}

fn level(text: &str) -> Result<(String, i16), String> {
    let (name, level) = text.split_once('=').ok_or("write it as NAME=LEVEL")?;
    let name = name.trim();
    let level = level.trim();
    let level = match level.parse() {
        Ok(level @ 0..) => level,
        _ if name != METADATA_VERSION => return Err("the level must be a number of 0 or more".to_owned()),
        _ => model::metadata_version_of_release(level).ok_or_else(|| {
            format!(
                "the known releases are {}",
                output::join(model::metadata_versions().map(|(_, name)| name))
            )
        })?,
    };
    Ok((name.to_owned(), level))
}

/// Kafka's name for a level of `metadata.version`.
fn release(feature: &str, level: i16) -> Option<&'static str> {
    model::metadata_versions()
        .find(|(known, _)| feature == METADATA_VERSION && *known == level)
        .map(|(_, name)| name)
}

pub async fn run(env: Machine, command: Features) -> CommandResult {
    match command {
        Features::Describe(args) => describe(env, args).await,
        Features::Upgrade(args) => update(env, args, UpgradeType::Upgrade).await,
        Features::Downgrade(args) => update(env, args, UpgradeType::SafeDowngrade).await,
    }
}

async fn describe(env: Machine, args: Describe) -> CommandResult {
    let row = |(name, feature): (String, Feature)| {
        let Feature { finalized, supported_min, supported_max } = feature;
        let release = release(&name, finalized);
        let levels = [finalized, supported_min, supported_max].map(|level| level.to_string());
        Row {
            cells: [name.clone()].into_iter().chain(levels).chain([output::join(release)]).collect(),
            json: json!({
                "name": name,
                "level": finalized,
                "minLevel": supported_min,
                "maxLevel": supported_max,
                "release": release,
            }),
            name,
        }
    };
    let rows = args.connect.client(env)?.describe_features().await?.into_iter().map(row).collect();
    let columns = &["FEATURE", "LEVEL", "MIN", "MAX", "RELEASE"];
    output::print(&View { kind: "Feature", columns, wide_columns: &[], rows }, args.output)?;
    Ok(0)
}

async fn update(env: Machine, args: Update, direction: UpgradeType) -> CommandResult {
    let client = args.connect.client(env)?;
    let current = client.describe_features().await?;
    let levels: BTreeMap<_, _> =
        args.levels.into_iter().map(|(name, level)| (name, (level, direction))).collect();
    let problem = |(name, (to, _)): (&String, &(i16, UpgradeType))| {
        let Some(from) = current.get(name).map(|feature| feature.finalized) else {
            let hint = if name == controller::REMOTE_FEATURE {
                "; first give every node a bucket (ottla.remote.url)"
            } else {
                ""
            };
            return Some(CommandError::new(format!("there is no feature {name}{hint}"), DESCRIBE));
        };

        let verb = match direction {
            UpgradeType::Upgrade if *to < from => "downgrade",
            UpgradeType::SafeDowngrade if *to > from => "upgrade",
            _ => return None,
        };
        let next = format!("ottla features {verb} {name}={to} --validate-only");
        Some(CommandError::new(
            format!("{name} is at level {from}, so level {to} needs 'features {verb}'"),
            next,
        ))
    };
    precheck::fail_on(levels.iter().filter_map(problem), "no feature was changed")?;

    if args.validate_only {
        client.validate_feature_update(&levels).await?
    } else {
        client.update_features(&levels).await?
    }

    let row = |(name, (to, _)): (String, (i16, UpgradeType))| {
        let from = current[&name].finalized;
        Row {
            cells: vec![name.clone(), from.to_string(), to.to_string()],
            json: json!({"name": name, "level": from, "newLevel": to, "executed": !args.validate_only}),
            name,
        }
    };

    let columns = &["FEATURE", "LEVEL", "NEW"];
    let rows = levels.into_iter().map(row).collect();
    output::print(&View { kind: "FeatureUpdate", columns, wide_columns: &[], rows }, args.output)?;
    note(if args.validate_only {
        "the change is valid; nothing was changed"
    } else {
        "the new levels are finalized"
    });
    Ok(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_metadata_version_takes_a_release() {
        assert_eq!(level("group.version=1"), Ok(("group.version".to_owned(), 1)));
        assert_eq!(level("metadata.version=4.3"), Ok((METADATA_VERSION.to_owned(), 30)));
        for bad in ["group.version", "group.version=-1", "group.version=4.3", "metadata.version=9.9"] {
            assert!(level(bad).is_err(), "{bad}");
        }
    }
}
