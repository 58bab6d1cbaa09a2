//! `ottla connectors`: the connectors of Kafka Connect, through its REST API.

mod nearby;
mod offsets;
mod show;
mod target;

use clap::{Args, Subcommand};

use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::OutputArgs;
use target::Target;

/// List, describe and restart the connectors of Kafka Connect, and show or change their offsets.
///
/// On Kubernetes it needs kubectl, and permission to forward ports and to read the Secret of the workers' REST API.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla connectors list -n shop
  ottla connectors describe orders --connect-url http://127.0.0.1:8083")]
pub enum Connectors {
    /// List the connectors and their states, including those without a KafkaConnector.
    #[command(
        after_help = "Examples:\n  ottla connectors list\n  ottla connectors list --connect cdc -o json"
    )]
    List(Query),
    /// Show a connector's tasks, errors and config, without passwords. Exits 3 if it or a task has failed.
    #[command(after_help = "Examples:\n  ottla connectors describe orders --trace")]
    Describe {
        /// The connector
        name: String,
        /// Show whole stack traces
        #[arg(long)]
        trace: bool,
        #[command(flatten)]
        query: Query,
    },
    Restart(Restart),
    Offsets(offsets::Offsets),
    /// List the connector classes that the workers have.
    #[command(after_help = "Examples:\n  ottla connectors plugins --all")]
    Plugins {
        /// Also list converters, transformations and predicates
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        query: Query,
    },
}

#[derive(Debug, Args)]
pub struct Query {
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    output: OutputArgs,
}

/// Restart a connector and its tasks.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  ottla connectors restart orders --only-failed\n  ottla connectors restart orders --task 0"
)]
pub struct Restart {
    /// The connector
    name: String,
    /// Restart only what has failed
    #[arg(long)]
    only_failed: bool,
    /// Restart only this task
    #[arg(long, value_name = "ID", conflicts_with = "only_failed")]
    task: Option<i32>,
    #[command(flatten)]
    target: Target,
}

pub async fn run(command: Connectors) -> CommandResult {
    match command {
        Connectors::List(query) => show::list(&query).await,
        Connectors::Describe { name, trace, query } => show::describe(&name, trace, &query).await,
        Connectors::Restart(args) => restart(args).await,
        Connectors::Offsets(args) => offsets::run(args).await,
        Connectors::Plugins { all, query } => show::plugins(all, &query).await,
    }
}

async fn restart(Restart { name, only_failed, task, target }: Restart) -> CommandResult {
    let (session, live) = target.find(&name).await?;
    let describe = target.command(&["describe", &name]);
    if live.state() == "STOPPED" {
        return Err(CommandError::new(
            format!("connector '{name}' is stopped: {}", session.how_to_set(&live, "Running")),
            "",
        ));
    }

    if let Some(id) = task.filter(|id| !live.tasks().iter().any(|task| task.id == *id)) {
        return Err(CommandError::new(format!("connector '{name}' has no task {id}"), describe));
    }
    if only_failed && !live.has("FAILED") {
        note(&format!("nothing of connector '{name}' has failed, so nothing was restarted"));
        return Ok(0);
    }
    match task {
        Some(id) => session.call(|| session.client.restart_task(&name, id)).await?,
        None => session.call(|| session.client.restart(&name, only_failed)).await?,
    }

    note(&format!("requested the restart; to see the result: {describe}"));
    Ok(0)
}
