//! `ottla mirror`: the status of mirror links, and the commands for a failover and the way back.

mod name;
mod render;
mod reverse;
mod save;
mod switch;
#[cfg(test)]
mod tests;

use std::io::IsTerminal;
use std::time::Duration;

use admin::link::{self, Link};
use clap::{Args, Subcommand};
use client::Client;
use env::Env;
use env::machine::Machine;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Format, OutputArgs, Row, View};

/// The command that lists the links of a cluster.
const LIST_LINKS: &str = "ottla mirror status --bootstrap-server TARGET:PORT";
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";

/// Show mirror links, fail them over, and release read-only topics.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla mirror status -b standby:9092
  ottla mirror fail-over kafka.dr -b standby:9092 --yes")]
pub enum Mirror {
    Status(Status),
    FailOver(switch::FailOver),
    Release(switch::Release),
    Reverse(reverse::Reverse),
    Save(save::Save),
}

/// Show the lag and the problems of the links into this cluster, and whether a promotion is safe.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla mirror status -b standby:9092
  ottla mirror status kafka.dr --watch

Connect to the link's target. Exits 3 if a link that has not ended has a problem or no running worker.")]
pub struct Status {
    #[command(flatten)]
    connect: Connect,
    /// The link's name, or its id NAMESPACE.NAME [default: all links]
    link: Option<String>,
    /// Print the status every 2 seconds until interrupted
    #[arg(short, long)]
    watch: bool,
    #[command(flatten)]
    output: OutputArgs,
}

pub async fn run(env: Machine, command: Mirror) -> CommandResult {
    match command {
        Mirror::Status(args) => status(&args.connect.client(env)?, &args).await,
        Mirror::FailOver(args) => switch::fail_over(env, args).await,
        Mirror::Release(args) => switch::release(env, args).await,
        Mirror::Reverse(args) => reverse::run(&args),
        Mirror::Save(args) => save::run(env, args).await,
    }
}

async fn status(client: &Client<Machine>, args: &Status) -> CommandResult {
    let mut links = read_links(client, args.link.as_deref()).await?;
    if !args.watch {
        print(&links, args.output)?;
        return Ok(if links.iter().all(Link::is_healthy) { 0 } else { DIFFERENT });
    }

    let clears =
        std::io::stdout().is_terminal() && matches!(args.output.output, Format::Table | Format::Wide);
    loop {
        if clears {
            output::write(CLEAR_SCREEN)?;
        }
        print(&links, args.output)?;
        links = loop {
            client.env().sleep(WATCH_INTERVAL).await;
            match read_links(client, args.link.as_deref()).await {
                Ok(links) => break links,
                Err(failure) => note(&format!("{}; retrying", failure.message)),
            }
        };
    }
}

async fn read_links(client: &Client<Machine>, desired: Option<&str>) -> Result<Vec<Link>, CommandError> {
    let with_state = ::mirror::links(client).await?;
    let ids = match desired {
        Some(id) if with_state.iter().any(|other| other == id) => vec![id.to_owned()],
        Some(name) => {
            let mut known = name::marked_links(client).await?;
            known.extend(with_state.iter().cloned());
            vec![name::resolve(name, &known)?]
        }
        None => with_state.clone(),
    };

    let mut links = Vec::new();
    for id in ids {
        links.push(Link::read(client, &id, with_state.contains(&id)).await?);
    }
    Ok(links)
}

fn print(links: &[Link], args: OutputArgs) -> Result<(), CommandError> {
    if links.is_empty() {
        note("this cluster is not the target of any mirror link");
    }
    if matches!(args.output, Format::Table | Format::Wide) {
        return output::write(
            &links.iter().map(|link| render::text(link, args)).collect::<Vec<_>>().join("\n"),
        );
    }
    let row = |link: &Link| Row { name: link.report.link.clone(), cells: Vec::new(), json: link::json(link) };
    let rows = links.iter().map(row).collect();
    output::print(&View { kind: "MirrorLink", columns: &[], wide_columns: &[], rows }, args)
}
