//! `ottla mirror fail-over` and `release`: the commands that make read-only topics writable.

use api::mirror_worker::Reason;
use clap::Args;
use env::Env;
use env::machine::Machine;
use storage::ReadOnly;

use super::link::{Link, is_switched};
use super::name;
use super::render::records;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::outcomes::report_outcomes;
use crate::terminal::output::{self, counted};
use crate::terminal::precheck;

/// Make a link's topics writable immediately, without the source and without a worker. This cannot be undone.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla mirror fail-over kafka.dr -b standby:9092
  ottla mirror fail-over kafka.dr -b standby:9092 --topic orders --yes

Connect to the link's target. Records that were not copied stay on the source. If the source is available, set
'state: Promoted' on the link instead, which loses nothing.")]
pub struct FailOver {
    #[command(flatten)]
    connect: Connect,
    /// The link's name, or its id NAMESPACE.NAME
    link: String,
    /// Only this topic; may be repeated [default: all topics of the link]
    #[arg(long, value_name = "TOPIC")]
    topic: Vec<String>,
    /// Perform the failover; without this, only show the last known lag
    #[arg(long)]
    yes: bool,
}

/// Make topics writable that a promotion has fenced, or that a deleted link has left behind.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla mirror release orders
  ottla mirror release orders invoices --yes

Connect to the cluster that has the topics. To switch the topics of a link that still exists, use fail-over.")]
pub struct Release {
    #[command(flatten)]
    connect: Connect,
    /// Names of the topics
    #[arg(required = true, value_name = "TOPIC")]
    topics: Vec<String>,
    /// Release the topics; without this, only show which link holds each topic
    #[arg(long)]
    yes: bool,
}

pub async fn fail_over(env: Machine, args: FailOver) -> CommandResult {
    let client = args.connect.client(env)?;
    let mut known = name::marked_links(&client).await?;
    // A failover must work without the state topics.
    let with_state = ::mirror::links(&client).await.ok();
    known.extend(with_state.iter().flatten().cloned());

    let id = &name::resolve(&args.link, &known)?;
    let stored = ::mirror::switched_topics(&client, id).await?;
    if stored.is_empty() {
        let message = format!(
            "link '{id}' has no topic to fail over on this cluster: it has not created a copy yet, or it has mode \
             MirrorMaker2, which needs no failover"
        );
        return Err(CommandError::new(message, format!("ottla mirror status {id}")));
    }

    let unknown: Vec<&String> = args.topic.iter().filter(|topic| !stored.contains_key(*topic)).collect();
    if !unknown.is_empty() {
        let message = format!("link '{id}' has no topic {}; nothing was changed", output::join(unknown));
        return Err(CommandError::new(message, format!("ottla mirror status {id}")));
    }

    let selects = |name: &str| args.topic.is_empty() || args.topic.iter().any(|topic| topic == name);
    // The lag is only information: a failover must work without it.
    let is_missing = with_state.is_some_and(|ids| !ids.contains(id));
    let report = if is_missing { Ok(Default::default()) } else { ::mirror::read_report(&client, id).await };
    let report = report.unwrap_or_else(|error| {
        note(&format!("cannot read the workers' last report: {error}"));
        Default::default()
    });
    let link = Link::new(id, report, stored, client.env().wall_clock());
    let pending: Vec<&String> = link
        .stored
        .iter()
        .filter(|(name, state)| selects(name) && !is_switched(**state))
        .map(|(name, _)| name)
        .collect();
    for name in &pending {
        note(&last_known_lag(&link, name));
    }

    let lasting = [Reason::TombstonesAtRisk, Reason::CopyStartsLater];
    let at_risk = link.report.warnings.iter().filter(|warning| lasting.contains(&warning.reason));
    for warning in
        at_risk.filter(|warning| warning.topic.as_ref().is_some_and(|topic| pending.contains(&topic)))
    {
        note(&format!("warning: {}", warning.message));
    }

    if pending.is_empty() {
        note("the topics are already writable");
    } else if !args.yes {
        let topics: String = args.topic.iter().map(|topic| format!(" --topic {topic}")).collect();
        return Err(CommandError::usage(
            format!(
                "nothing was changed: failing over {} cannot be undone, and leaves the records that were not copied on \
                 the source",
                counted(pending.len(), "topic")
            ),
            format!("ottla mirror fail-over {id}{topics} --yes"),
        ));
    }

    if args.yes {
        // Also without pending topics, to finish a failover that was interrupted.
        ::mirror::fail_over(&client, id, selects).await?;
        pending.iter().for_each(|name| note(&format!("topic {name} failed over")));
        note(
            "warning: the old source may still accept writes, which are not copied; move its clients to this cluster",
        );
    }
    Ok(0)
}

pub fn last_known_lag(link: &Link, name: &str) -> String {
    match link.known_lag(name) {
        Some(lag) => format!(
            "{name}: the last known lag is {} and {:.1} s, as measured {:.0} s ago",
            records(lag.records),
            lag.seconds,
            link.seconds_since(lag.measured_at_ms)
        ),
        None => format!("{name}: the lag is unknown"),
    }
}

/// Why a topic with this link in its mark is read-only, and what its release does.
pub fn effect_of_release(mark: &str) -> String {
    match ReadOnly::from_mark(mark) {
        ReadOnly::Copy(link) => {
            format!(
                "a read-only copy of the link '{link}'; releasing it fails it over, which cannot be undone"
            )
        }
        ReadOnly::FencedSource(link) => format!(
            "read-only as the source of a promotion by the link '{link}'; once it is released, both clusters may \
             accept writes"
        ),
        ReadOnly::Diverged(link) => format!(
            "read-only until the link '{link}' may truncate it; stop that link first, or it makes the topic read-only again"
        ),
        ReadOnly::FailingOver(link) => {
            format!(
                "read-only because a failover of the link '{link}' is not complete; releasing it completes that"
            )
        }
    }
}

pub async fn release(env: Machine, args: Release) -> CommandResult {
    let client = args.connect.client(env)?;
    let marked = client.describe_mirror_topics().await?;
    let mut held = Vec::new();
    for name in &precheck::distinct(&args.topics) {
        match marked.iter().find(|topic| topic.name == *name && !topic.mark.link.is_empty()) {
            Some(topic) => {
                note(&format!("{name}: {}", effect_of_release(&topic.mark.link)));
                held.push(name.clone());
            }
            None => {
                client.topic(name).await?;
                note(&format!("{name}: already writable"));
            }
        }
    }

    if held.is_empty() {
        return Ok(0);
    }

    if !args.yes {
        return Err(CommandError::usage(
            "nothing was changed: once a released topic is written to, it differs from its copy on the other cluster",
            format!("ottla mirror release {} --yes", held.join(" ")),
        ));
    }

    report_outcomes(
        ::mirror::release(&client, &held).await,
        |name| format!("topic {name} released"),
        |_, _| None,
    )
}
