//! `ottla clients`: who is connected, and which topics they use.

use std::collections::BTreeSet;

use admin::clients::{Clients, ConnectedClient, format_age, shortened};
use admin::terminal::printable;
use clap::Args;
use client::ClientFilter;
use env::machine::Machine;
use serde_json::json;

use crate::session::connect::{Connect, GRACE};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Format, OutputArgs, Row, View, counted, join};
use crate::terminal::size::format_bytes;

/// The most topics in a cell, unless the table is wide.
const TOPICS_SHOWN_MAX: usize = 3;

/// List the connected clients, and the topics that they write and read.
///
/// A row covers all connections with the same principal, address, listener, client id and software. A client that is not
/// connected now, such as a nightly job, is not listed. Needs Describe on the cluster.
#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: the list is incomplete, because a broker has not returned its clients.

Examples:
  ottla clients
  ottla clients --topic orders
  ottla clients --user shop -o json")]
pub struct ListClients {
    #[command(flatten)]
    connect: Connect,
    /// Only the clients that have written or read this topic; may be repeated
    #[arg(long, value_name = "TOPIC")]
    topic: Vec<String>,
    /// Only the clients of this user, as NAME or a whole principal such as User:NAME
    #[arg(long, value_name = "USER", value_parser = principal)]
    user: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
}

pub async fn run(env: Machine, args: ListClients) -> CommandResult {
    let client = args.connect.client(env)?;
    client.refresh().await?;
    // A misspelled topic must not look unused.
    for topic in &args.topic {
        client.topic(topic).await?;
    }

    let filter =
        ClientFilter { topics: (!args.topic.is_empty()).then_some(args.topic), principal: args.user };
    let Clients { listed, unknown, .. } =
        Clients::read(&client, &filter, client.config().deadline + GRACE).await;
    let causes = printable(&unknown.join("; "));
    if listed.is_empty() && !unknown.is_empty() {
        return Err(CommandError {
            exit: DIFFERENT,
            ..CommandError::new(format!("the clients are unknown ({causes})"), "")
        });
    }

    let view = View {
        kind: "Client",
        columns: &["PRINCIPAL", "ADDRESS", "CLIENT-ID", "SOFTWARE", "AGE", "IN", "OUT", "WRITES", "READS"],
        wide_columns: &["LISTENER", "BROKERS", "CONNECTIONS", "IDLE", "THROTTLED", "OVERFLOW"],
        rows: listed.iter().map(|client| row(client, args.output.output)).collect(),
    };
    output::print_with(&view, args.output, &json!({"unknown": unknown}))?;

    let overflowing_count = listed.iter().filter(|client| client.overflow_bytes > 0).count();
    if overflowing_count > 0 && args.output.output == Format::Table {
        note(&format!(
            "records of {} have bypassed the bucket transport to keep up; see OVERFLOW with -o wide",
            counted(overflowing_count, "client")
        ));
    }

    if !unknown.is_empty() {
        note(&format!("warning: other clients are unknown ({causes})"));
        return Ok(DIFFERENT);
    }
    if listed.is_empty() {
        note("no connected client matches; clients that are not connected now are not seen");
    }
    Ok(0)
}

/// A user's name may have colons, as that of a ServiceAccount does.
fn principal(text: &str) -> Result<String, String> {
    if text.is_empty() {
        return Err("the user is empty".to_owned());
    }
    let has_type = text.starts_with("User:") || text.starts_with("Ottla:");
    Ok(if has_type { text.to_owned() } else { format!("User:{text}") })
}

fn row(client: &ConnectedClient, format: Format) -> Row {
    let identity = &client.identity;
    let is_wide = format == Format::Wide;
    let name = |text: &str| if is_wide { printable(text) } else { shortened(text) };
    let optional = |text: Option<&str>| name(text.filter(|text| !text.is_empty()).unwrap_or("-"));
    let topics = |mut names: Vec<&str>| {
        let shown_max = if is_wide { usize::MAX } else { TOPICS_SHOWN_MAX };
        if names.len() > shown_max || client.has_more_topics {
            names.truncate(shown_max);
            names.push("...");
        }
        printable(&join(names))
    };

    let brokers: BTreeSet<_> = client.connections.iter().map(|(broker, _)| broker).collect();
    let cells = vec![
        name(&identity.principal),
        name(&identity.host),
        optional(identity.client_id.as_deref()),
        optional(identity.software.as_deref()),
        format_age(client.age),
        format_bytes(Some(client.bytes_in)),
        format_bytes(Some(client.bytes_out)),
        topics(client.written()),
        topics(client.read()),
        name(&identity.listener),
        join(brokers),
        client.connections.len().to_string(),
        format_age(client.idle),
        format!("{:.1}s", client.throttled.as_secs_f64()),
        format_bytes(Some(client.overflow_bytes)),
    ];
    Row {
        name: printable(&format!("{}@{}", identity.principal, identity.host)),
        cells,
        json: client.to_json(),
    }
}
