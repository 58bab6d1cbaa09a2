//! `ottla users`: set, delete and list SCRAM credentials.

mod lockout;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use client::{Client, ScramChange};
use env::machine::Machine;
use local::shell::quote;
use security::scram::{ITERATIONS, ScramMechanism};
use serde_json::json;

use crate::session::connect::Connect;
use crate::session::password::read_password;
use crate::terminal::confirm::is_declined;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};

/// Set, delete and list the SCRAM passwords of users.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla users set shop --password-file shop.password
  ottla users list")]
pub enum Users {
    Set(Set),
    Delete(Delete),
    List(List),
}

/// Create a user, or change its password. Existing connections stay open.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla users set shop --password-file shop.password
  printf %s \"$PASSWORD\" | ottla users set shop --mechanism scram-sha-256")]
pub struct Set {
    #[command(flatten)]
    connect: Connect,
    /// The user's name, without User:
    name: String,
    /// A file with the password on one line; - is standard input
    #[arg(long, value_name = "FILE", default_value = "-")]
    password_file: PathBuf,
    /// scram-sha-512 or scram-sha-256
    #[arg(long, default_value = "scram-sha-512", value_parser = mechanism)]
    mechanism: ScramMechanism,
    /// The number of hash iterations, from 4096 to 16384
    #[arg(long, default_value_t = *ITERATIONS.start())]
    iterations: i32,
}

/// Delete a user's passwords, which closes its connections. Its ACLs and quotas are kept.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla users delete shop")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    /// The user's name, without User:
    name: String,
    /// Only the password of this mechanism
    #[arg(long, value_parser = mechanism)]
    mechanism: Option<ScramMechanism>,
    /// Do not ask on a terminal before deleting the nodes' own user or the last super user
    #[arg(long)]
    yes: bool,
}

/// List the users that have a SCRAM password.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla users list -o json")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
}

fn mechanism(name: &str) -> Result<ScramMechanism, String> {
    ScramMechanism::from_name(name).ok_or_else(|| "use scram-sha-512 or scram-sha-256".to_owned())
}

pub async fn run(env: Machine, command: Users) -> CommandResult {
    match command {
        Users::Set(Set { connect, name, password_file, mechanism, iterations }) => {
            let usage = |message: String| CommandError::usage(message, "ottla users set --help");
            if name.starts_with("User:") {
                return Err(usage("give the user's name without the User: prefix".to_owned()));
            }
            let password = read_password(&password_file).map_err(usage)?;
            alter(&connect.client(env)?, &name, ScramChange::Set { mechanism, password, iterations }).await?;
            note(&format!("set the {mechanism} password of user {name}"));
        }
        Users::Delete(Delete { connect, name, mechanism, yes }) => {
            let client = connect.client(env)?;
            let warnings = lockout::warnings(&client, &name, mechanism).await?;
            warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));

            if !warnings.is_empty() && !yes && is_declined(&format!("Delete the password of user {name}?")) {
                let only = mechanism.map(|only| format!(" --mechanism {only}")).unwrap_or_default();
                let next = format!("ottla users delete {}{only} --yes", quote(&name));
                return Err(CommandError::new(format!("user {name} was not deleted"), next));
            }

            let mut is_found = false;
            for mechanism in
                ScramMechanism::ALL.into_iter().filter(|each| mechanism.is_none_or(|only| only == *each))
            {
                match alter(&client, &name, ScramChange::Delete(mechanism)).await {
                    Err(error) if error.code() == Some(model::ErrorCode::ResourceNotFound) => continue,
                    outcome => outcome?,
                }
                is_found = true;
                note(&format!("deleted the {mechanism} password of user {name}"));
            }

            if !is_found {
                return Err(CommandError::new(
                    format!("user {name} has no such password"),
                    "ottla users list",
                ));
            }
        }
        Users::List(List { connect, output }) => {
            let users = connect.client(env)?.describe_stored_credentials().await?;
            let rows = users.into_iter().map(|(name, credentials)| row(name, &credentials));
            output::print(
                &View {
                    kind: "User",
                    columns: &["NAME", "MECHANISMS"],
                    wide_columns: &["ITERATIONS"],
                    rows: rows.collect(),
                },
                output,
            )?;
        }
    }
    Ok(0)
}

fn row(name: String, credentials: &client::StoredCredentials) -> Row {
    let mut mechanisms = Vec::new();
    let mut described = Vec::new();
    for (mechanism, (iterations, standing)) in credentials {
        let mut text = mechanism.to_string();
        let mut json = json!({"mechanism": mechanism.name(), "iterations": iterations});
        if *standing == client::Standing::Suspended {
            text += "(suspended)";
            json["suspended"] = true.into();
        }
        mechanisms.push(text);
        described.push(json);
    }

    let iterations = join(credentials.values().map(|(iterations, _)| iterations));
    let json = json!({"name": name, "credentials": described});
    Row { cells: vec![name.clone(), join(mechanisms), iterations], name, json }
}

async fn alter(client: &Client<Machine>, user: &str, change: ScramChange) -> Result<(), client::ClientError> {
    client
        .alter_scram_credentials(&[(user.to_owned(), change)].into())
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| outcome)
}
