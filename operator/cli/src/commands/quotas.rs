//! `ottla quotas`: set, remove and list client quotas.

use std::collections::BTreeMap;
use std::net::IpAddr;

use clap::Args;
use client::QuotaEntity;
use env::machine::Machine;
use security::quota::{CLIENT_ID, IP, QuotaKind, USER};
use serde_json::json;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};

/// Set, remove and list client quotas. Quotas are enforced per broker.
#[derive(Debug, clap::Subcommand)]
#[command(after_help = "Examples:
  ottla quotas set --user shop producer_byte_rate=1048576
  ottla quotas list")]
pub enum Quotas {
    Set(Set),
    Remove(Remove),
    List(List),
}

#[derive(Debug, Args)]
#[group(required = true)]
struct Entity {
    /// A user's name, without User:
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Each user that has no quota of its own
    #[arg(long, conflicts_with = "user")]
    default_user: bool,
    /// A client id
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// Each client id that has no quota of its own
    #[arg(long, conflicts_with = "client_id")]
    default_client_id: bool,
    /// A client's IP address
    #[arg(long, value_name = "ADDRESS")]
    ip: Option<IpAddr>,
    /// Each address that has no quota of its own
    #[arg(long, conflicts_with = "ip")]
    default_ip: bool,
}

/// Set quotas of a user, a client id, both together, or an address.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quotas set --user shop producer_byte_rate=1048576 consumer_byte_rate=2097152
  ottla quotas set --default-user request_percentage=50 controller_mutation_rate=10
  ottla quotas set --default-ip connection_creation_rate=20")]
pub struct Set {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    entity: Entity,
    /// The quotas
    #[arg(required = true, value_name = "KEY=VALUE", value_parser = quota)]
    quotas: Vec<(String, f64)>,
}

/// Remove quotas.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quotas remove --user shop producer_byte_rate")]
pub struct Remove {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    entity: Entity,
    /// The quotas to remove; defaults to all of them
    #[arg(value_name = "KEY", value_parser = key)]
    keys: Vec<String>,
}

/// List all quotas.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla quotas list -o json")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

fn key(text: &str) -> Result<String, String> {
    QuotaKind::from_key(text)
        .map(|_| text.to_owned())
        .ok_or_else(|| format!("the quotas are {}", join(QuotaKind::ALL.map(QuotaKind::key))))
}

fn quota(text: &str) -> Result<(String, f64), String> {
    let (name, value) = text.split_once('=').ok_or("write it as KEY=VALUE")?;
    Ok((key(name)?, value.parse().map_err(|_| "the value must be a number without a unit")?))
}

impl From<Entity> for QuotaEntity {
    fn from(entity: Entity) -> Self {
        let address = entity.ip.map(|address| address.to_string());
        let parts = [
            (USER, entity.user, entity.default_user),
            (CLIENT_ID, entity.client_id, entity.default_client_id),
            (IP, address, entity.default_ip),
        ];
        Self(
            parts
                .into_iter()
                .filter(|(_, name, is_default)| name.is_some() || *is_default)
                .map(|(kind, name, _)| (kind.to_owned(), name))
                .collect(),
        )
    }
}

pub async fn run(env: Machine, command: Quotas) -> CommandResult {
    let (connect, entity, changes): (_, QuotaEntity, BTreeMap<_, _>) = match command {
        Quotas::List(args) => return list(env, args).await,
        Quotas::Set(Set { connect, entity, quotas }) => {
            (connect, entity.into(), quotas.into_iter().map(|(key, value)| (key, Some(value))).collect())
        }
        Quotas::Remove(Remove { connect, entity, mut keys }) => {
            if keys.is_empty() {
                let is_address = entity.ip.is_some() || entity.default_ip;
                let kinds =
                    QuotaKind::ALL.into_iter().filter(|kind| (*kind == QuotaKind::Connections) == is_address);
                keys.extend(kinds.map(|kind| kind.key().to_owned()));
            }
            (connect, entity.into(), keys.into_iter().map(|key| (key, None)).collect())
        }
    };
    for (entity, outcome) in connect.client(env)?.alter_client_quotas(&[(entity, changes)].into()).await {
        outcome.map_err(|error| match error.code() {
            Some(model::ErrorCode::InvalidRequest) => {
                CommandError::new(error.to_string(), "ottla quotas set --help")
            }
            _ => error.into(),
        })?;
        note(&format!("changed the quotas of {entity}"));
    }
    Ok(0)
}

async fn list(env: Machine, args: List) -> CommandResult {
    let rows =
        args.connect.client(env)?.describe_client_quotas().await?.into_iter().map(|(entity, quotas)| Row {
            name: entity.to_string(),
            cells: vec![entity.to_string(), join(quotas.iter().map(|(key, value)| format!("{key}={value}")))],
            json: json!({"entity": entity.0, "quotas": quotas}),
        });
    output::print(
        &View { kind: "Quota", columns: &["ENTITY", "QUOTAS"], wide_columns: &[], rows: rows.collect() },
        args.output,
    )?;
    Ok(0)
}
