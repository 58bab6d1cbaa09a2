//! `kafka-configs`.

mod clients;
mod entity;
mod resources;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{ArgGroup, Parser};
use env::machine::Machine;

use super::connection::{Bootstrap, Settings};
use super::{Error, print_line, warn_of_no_effect};
use entity::{Entities, EntityType};

/// Describe or change the configs of topics, brokers, loggers and groups, client quotas, and SCRAM passwords.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").required(true))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Controllers to connect to in place of brokers
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server")]
    bootstrap_controller: Option<String>,
    /// Show the configs that are set on the entities
    #[arg(long, group = "action", conflicts_with_all = ["add_config", "add_config_file", "delete_config"])]
    describe: bool,
    /// Change the configs of an entity
    #[arg(long, group = "action")]
    alter: bool,
    /// With --describe: show inherited and default values too
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    entities: Entities,
    /// Configs to set, as a=1,b=[x,y]; a password as SCRAM-SHA-512=[password=secret]
    #[arg(long, value_name = "LIST", conflicts_with = "add_config_file")]
    add_config: Option<String>,
    /// A properties file with configs to set
    #[arg(long, value_name = "FILE")]
    add_config_file: Option<PathBuf>,
    /// Keys to remove, separated by commas
    #[arg(long, value_name = "KEYS", value_delimiter = ',')]
    delete_config: Vec<String>,
    #[arg(long, hide = true)]
    force: bool,
}

/// The keys to set and to remove.
struct Changes {
    added: BTreeMap<String, String>,
    deleted: Vec<String>,
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let entities = options.entities.checked(options.alter)?;
    let kind = entities[0].0;
    let name = entities[0].1.as_deref();
    if options.force {
        warn_of_no_effect("--force", "the script never asks");
    }
    if options.all && options.alter {
        warn_of_no_effect("--all", "it applies only to --describe");
    }

    let changes = options.alter.then(|| options.changes()).transpose()?;
    // Other changes go to the active controller, whichever node they are for.
    let is_own = kind == EntityType::BrokerLoggers || (kind == EntityType::Brokers && options.describe);
    let node = name.filter(|_| is_own).and_then(|id| id.parse().ok()).map(model::NodeId);
    let client =
        options.bootstrap.client_or_controller(env, options.bootstrap_controller.as_deref(), node).await?;

    match (kind.resource_type(), &changes) {
        (Some(resource_type), None) => {
            return resources::describe(&client, kind, resource_type, name, options.all).await;
        }
        (None, None) => return clients::describe(&client, &entities).await,
        (Some(resource_type), Some(changes)) => {
            resources::alter(&client, resource_type, name.unwrap_or_default(), changes).await?
        }
        (None, Some(changes)) => clients::alter(&client, &entities, changes).await?,
    }

    print_line(&match name.unwrap_or_default() {
        "" => format!("Completed updating default config for {} in the cluster.", kind.plural()),
        name => format!("Completed updating config for {} {name}.", kind.singular()),
    });
    Ok(())
}

impl Options {
    fn changes(&self) -> Result<Changes, Error> {
        let added = match (&self.add_config, &self.add_config_file) {
            (Some(list), _) => parse_list(list)?,
            (_, Some(path)) => Settings::read(Some(path), &[])?
                .entries()
                .map(|(key, value)| (key.clone(), value.clone()))
                .collect(),
            _ if self.delete_config.is_empty() => {
                return Err(Error::usage("--alter needs --add-config, --add-config-file or --delete-config"));
            }
            _ => BTreeMap::new(),
        };

        let is_plain = |key: &String| {
            key.chars().all(|character| character.is_ascii_alphanumeric() || "$._-".contains(character))
        };
        if !added.keys().all(is_plain) {
            // The key is not shown: after a misplaced bracket it may be part of a password.
            return Err(Error::usage("a config key may have only letters, digits, '.', '_', '-' and '$'"));
        }

        Ok(Changes { added, deleted: self.delete_config.iter().map(|key| key.trim().to_owned()).collect() })
    }
}

/// The value of `--add-config`. Errors never show it, because it may contain a password.
fn parse_list(list: &str) -> Result<BTreeMap<String, String>, Error> {
    let invalid = || {
        Error::usage(
            "write --add-config as KEY=VALUE,KEY=VALUE, and a value with commas or '=' in brackets: KEY=[A,B]",
        )
    };
    let mut configs = BTreeMap::new();
    let mut rest = list;
    loop {
        let (key, value) = rest.split_once('=').filter(|(key, _)| !key.contains(',')).ok_or_else(invalid)?;
        let (value, after) = match value.trim_start().strip_prefix('[') {
            Some(bracketed) => {
                let is_end = |(position, _): &(usize, &str)| {
                    matches!(bracketed[position + 1..].trim_start().chars().next(), None | Some(','))
                };
                let (end, _) = bracketed.match_indices(']').find(is_end).ok_or_else(invalid)?;
                (&bracketed[..end], bracketed[end + 1..].trim_start())
            }
            None => Some(value.split_at(value.find(',').unwrap_or(value.len())))
                .filter(|(value, _)| !value.contains('='))
                .ok_or_else(invalid)?,
        };
        configs.insert(key.trim().to_owned(), value.trim().to_owned());
        rest = after.strip_prefix(',').unwrap_or(after);
        if rest.is_empty() {
            return Ok(configs);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brackets_group_a_value() {
        let parsed =
            parse_list("a = 1, b=[x,y] ,c=,SCRAM-SHA-256=[iterations=8192,password=p[1]=],").unwrap();
        let parsed: Vec<String> = parsed.iter().map(|(key, value)| format!("{key}:{value}")).collect();
        assert_eq!(parsed, ["SCRAM-SHA-256:iterations=8192,password=p[1]=", "a:1", "b:x,y", "c:"]);
        for bad in ["", "a", "a=x,y", "a=x,y,b=1", "a=[x,y", "a=b=hush"] {
            assert!(!format!("{:?}", parse_list(bad).unwrap_err()).contains("hush"), "{bad}");
        }
    }
}
