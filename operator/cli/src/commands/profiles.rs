//! `ottla profiles`: saved addresses and logins. [`crate::session::profiles`] stores them.

mod create;

use admin::terminal::printable;
use clap::Subcommand;
use env::machine::Machine;
use serde_json::json;

use crate::session::login;
use crate::session::profiles::{Store, valid_name};
use crate::session::variables::{BOOTSTRAP_VARIABLE, COMMAND_CONFIG_VARIABLE, PROFILE_VARIABLE, variable};
use crate::terminal::failure::{CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View};

/// Save a cluster's address and login under a name, and choose the default.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla profiles create staging --from-user shop --namespace kafka
  ottla topics list --profile staging
  ottla profiles use staging")]
pub enum Profiles {
    Create(Box<create::Create>),
    /// List the profiles, without their passwords and keys.
    #[command(after_help = "Examples:\n  ottla profiles list -o wide")]
    List {
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Choose the profile of all commands that name no cluster.
    #[command(after_help = "Examples:\n  ottla profiles use staging\n  ottla profiles use --none")]
    Use {
        /// The profile
        #[arg(required_unless_present = "none", value_parser = valid_name)]
        name: Option<String>,
        /// Have no default profile, so that commands go to 127.0.0.1:9092
        #[arg(long, conflicts_with = "name")]
        none: bool,
    },
    /// Log a profile out, and delete it from this machine. Nothing changes in its cluster.
    #[command(after_help = "Examples:\n  ottla profiles delete staging")]
    Delete {
        /// The profile
        #[arg(value_parser = valid_name)]
        name: String,
    },
}

pub async fn run(env: Machine, command: Profiles) -> CommandResult {
    let store = Store::locate()?;
    match command {
        Profiles::Create(args) => create::run(env, &store, &args).await,
        Profiles::List { output } => list(&store, output),
        Profiles::Use { name, .. } => set_default(&store, name.as_deref()),
        Profiles::Delete { name } => delete(&store, &name).await,
    }
}

fn list(store: &Store, output: OutputArgs) -> CommandResult {
    let default = store.default_name()?;

    let mut rows = Vec::new();
    for name in store.names()? {
        let properties =
            store.read(&name).inspect_err(|failure| note(&format!("warning: {}", failure.message))).ok();
        let value = |key| login::get(properties.as_ref()?, key);

        let is_default = default.as_ref() == Some(&name);
        let bootstrap = value("bootstrap.servers");
        let protocol = properties.is_some().then(|| value("security.protocol").unwrap_or("PLAINTEXT"));
        let entry = value("sasl.jaas.config").and_then(|text| security::jaas::JaasEntry::parse(text).ok());
        let user = entry.as_ref().and_then(|entry| entry.option("username"));
        let file = store.path(&name)?.display().to_string();

        let cells = [
            name.as_str(),
            if is_default { "*" } else { "-" },
            bootstrap.unwrap_or("unknown"),
            protocol.unwrap_or("unknown"),
            user.unwrap_or("-"),
            &file,
        ];
        let json = json!({
            "name": name,
            "isDefault": is_default,
            "bootstrapServers": bootstrap,
            "securityProtocol": protocol,
            "saslUsername": user,
            "file": file,
        });
        rows.push(Row { cells: cells.map(printable).into(), json, name });
    }

    let columns = &["NAME", "DEFAULT", "BOOTSTRAP", "PROTOCOL", "SASL-USER"];
    output::print(&View { kind: "Profile", columns, wide_columns: &["FILE"], rows }, output)?;
    Ok(0)
}

fn set_default(store: &Store, name: Option<&str>) -> CommandResult {
    if let Some(name) = name {
        store.read(name)?;
    }
    store.set_default(name)?;

    match name {
        Some(name) => note(&format!("commands that name no cluster now use profile '{name}'")),
        None => note("commands that name no cluster now go to 127.0.0.1:9092"),
    }
    for name in [PROFILE_VARIABLE, BOOTSTRAP_VARIABLE, COMMAND_CONFIG_VARIABLE] {
        if variable(name).is_some() {
            note(&format!("warning: in this shell {name} takes precedence; to change that: unset {name}"));
        }
    }
    Ok(0)
}

async fn delete(store: &Store, name: &str) -> CommandResult {
    #[cfg(feature = "sign-in")]
    crate::session::sign_in::saved::end_before_removal(name).await?;

    store.delete(name)?;
    note(&format!("deleted profile '{name}'"));

    if store.default_name()?.as_deref() == Some(name) {
        return set_default(store, None);
    }
    Ok(0)
}
