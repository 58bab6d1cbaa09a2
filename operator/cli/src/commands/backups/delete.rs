//! `ottla backups delete`: deletes recovery points, so that deleted records leave the bucket too.

use std::time::Duration;

use clap::Args;
use client::{Client, Erasure};
use env::{Env, machine::Machine};
use model::TimestampMs;
use remote::PointChoice;
use serde_json::json;

use super::create::{backup_state, write_point};
use super::list::cluster_points;
use super::manage::failure;
use super::naming::parse_choice;
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, counted};
use crate::terminal::time::{format_time, parse_duration, read_option};

const COMMAND: &str = "ottla backups delete";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// An erasure that takes less time reports only its end.
const QUIET_WAIT: Duration = Duration::from_secs(10);

/// Delete recovery points, and with them the records that only they still have. Without --execute it only lists them.
#[derive(Debug, Args)]
#[command(after_help = "A running backup keeps one point, so --before writes a new one first if necessary.

Examples:
  ottla backups delete --before now
  ottla backups delete --before now --execute --wait
  ottla backups delete 20270131T120000Z-0123456789ab --execute")]
pub struct Delete {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// One point, by its name or its time as 'ottla backups list' shows it
    #[arg(required_unless_present = "before", value_parser = parse_one)]
    point: Option<PointChoice>,
    /// All points before this time, such as now or 2027-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", conflicts_with = "point", allow_hyphen_values = true)]
    before: Option<String>,
    /// Delete them. This cannot be undone
    #[arg(long)]
    execute: bool,
    /// Wait until the brokers have deleted the objects, and name the deleted records that remain
    #[arg(long, requires = "execute")]
    wait: bool,
    /// How long to wait for a new point, and with --wait for the objects
    #[arg(long, default_value = "10m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
}

/// A time without a fraction could mean one point or all before it, and `latest` may change before `--execute`.
fn parse_one(text: &str) -> Result<PointChoice, &'static str> {
    match parse_choice(text) {
        Ok(PointChoice::Latest | PointChoice::Before(_)) | Err(_) => {
            Err("give a name from 'ottla backups list', or a time with --before")
        }
        Ok(choice) => Ok(choice),
    }
}

pub(super) async fn run(env: Machine, args: Delete) -> CommandResult {
    let mut cutoff = args.before.as_deref().map(|text| read_cutoff(text, env.wall_clock())).transpose()?;
    let client = args.connect.client(env)?;
    let mut selection = match cutoff {
        Some(cutoff) => whole_seconds(cutoff),
        None => find_name(&client, args.point.expect("either a point or a time is required")).await?,
    };

    let mut names = client.deletable_recovery_points(&selection).await.map_err(failure)?;
    let mut undated = if cutoff.is_some() { undated_points(&client, &names).await? } else { Vec::new() };
    let includes_undated = args.before.as_deref() == Some("now") && !undated.is_empty();

    let mut earlier_erasure = None;
    if args.wait {
        earlier_erasure = backup_state(&client).await?.erasure.map(|erasure| erasure.time);
    }
    if args.execute {
        // The brokers count those as earlier only if a point with a right time follows them before the cutoff.
        if includes_undated && backup_state(&client).await?.is_enabled {
            write_point(&client, args.timeout).await?;
            let later = rounded_up(TimestampMs(client.env().wall_clock().0 + 1));
            selection = whole_seconds(later);
            cutoff = Some(later);
        }
        if let Some(cutoff) = cutoff {
            require_point_after(&client, cutoff, args.timeout).await?;
        }
        names = client.delete_recovery_points(&selection).await.map_err(failure)?;
        undated.retain(|name| !names.contains(name));
    } else if includes_undated {
        names.append(&mut undated);
    }

    let count = counted(names.len(), "recovery point");
    if !undated.is_empty() {
        note(&format!(
            "warning: these points stay, because a wrong clock has given them times in the future: {}; delete them by name",
            restore::listed(&undated)
        ));
    }
    if !args.execute {
        output::print(&view(&names, "Selected"), args.output)?;
        note(&format!("nothing was deleted; add --execute to delete {count}"));
        return Ok(0);
    }

    let deleted = view(&names, "Deleted");
    let progress =
        format!("deleted {count}; the brokers now delete the objects that no other point and no log needs");
    if !args.wait {
        output::print(&deleted, args.output)?;
        note(&progress);
        note("'ottla backups status' shows when they have finished, and what remains");
        return Ok(0);
    }

    note(&progress);
    let awaited = await_erasure(&client, earlier_erasure, args.timeout).await;
    // The points are deleted even if the wait has failed.
    let erasure = awaited.as_ref().ok().map(admin::backup::erasure_json);
    output::print_with(&deleted, args.output, &json!({"erasure": erasure}))?;
    admin::backup::erasure_lines(&awaited?).iter().for_each(|line| note(line));
    Ok(0)
}

fn view(names: &[String], state: &str) -> View {
    let rows = names.iter().map(|name| Row {
        name: name.clone(),
        cells: vec![name.clone(), state.to_owned()],
        json: json!({"point": name, "state": state}),
    });
    View { kind: "RecoveryPoint", columns: &["POINT", "STATE"], wide_columns: &[], rows: rows.collect() }
}

/// The points with times in the future that follow the `selected` ones directly. They may be before the cutoff, or after it.
async fn undated_points(client: &Client<Machine>, selected: &[String]) -> Result<Vec<String>, CommandError> {
    let now = client.env().wall_clock();
    let mut points = cluster_points(client).await?;
    points.retain(|point| Some(&point.name) > selected.last());
    points.sort_by(|one, other| one.name.cmp(&other.name));

    let undated = points.into_iter().take_while(|point| {
        point.summary.as_ref().is_ok_and(|summary| remote::is_in_future(summary.time, now))
    });
    Ok(undated.map(|point| point.name).collect())
}

fn whole_seconds(time: TimestampMs) -> String {
    format_time(time).replace(".000Z", "Z")
}

fn rounded_up(time: TimestampMs) -> TimestampMs {
    TimestampMs((time.0 + 999) / 1000 * 1000)
}

/// Waits for the end of an erasure other than the one at the time `earlier`, which a broker may still report at first.
async fn await_erasure(
    client: &Client<Machine>,
    earlier: Option<TimestampMs>,
    timeout: Duration,
) -> Result<Erasure, CommandError> {
    let env = client.env();
    let started = env.now();
    let mut shown = Vec::new();

    loop {
        let erasure = backup_state(client).await?.erasure;
        let lines = erasure.as_ref().map(admin::backup::erasure_lines).unwrap_or_default();
        if let Some(ended) = erasure.filter(|erasure| !erasure.is_running && Some(erasure.time) != earlier) {
            return Ok(ended);
        }

        let waited = env.now().saturating_since(started);
        if (waited >= QUIET_WAIT || waited >= timeout) && lines != shown {
            lines.iter().for_each(|line| note(line));
            shown = lines;
        }
        if waited >= timeout {
            let message = format!(
                "the erasure has not ended within {timeout:?}; the brokers continue it, if they run 0.5.0 or later"
            );
            return Err(CommandError::timeout(message, "ottla backups status"));
        }
        env.sleep(POLL_INTERVAL).await;
    }
}

/// The point with exactly this time or pin. Unlike a restore, a deletion never takes an earlier one instead.
async fn find_name(client: &Client<Machine>, choice: PointChoice) -> Result<String, CommandError> {
    if let PointChoice::Named(name) = choice {
        return Ok(name);
    }

    let mut points = cluster_points(client).await?;
    points.retain(|point| {
        point.summary.as_ref().is_ok_and(|summary| choice == PointChoice::At(summary.time))
            || point.pins.iter().any(|pin| choice == PointChoice::Pinned(pin.clone()))
    });

    let message = match &points[..] {
        [point] => return Ok(point.name.clone()),
        [] => {
            "no recovery point has exactly this name, time or pin; for all points before a time, use --before"
        }
        _ => "several recovery points have this time; give the name of one",
    };
    Err(CommandError::new(message, "ottla backups list"))
}

/// The time, rounded up to the whole seconds that the names of points have.
fn read_cutoff(text: &str, now: TimestampMs) -> Result<TimestampMs, CommandError> {
    let time = read_option(COMMAND, "--before", text, now)?;
    if time > now {
        let message =
            format!("--before '{text}' is in the future; to delete all points so far, use --before now");
        return Err(CommandError::usage(message, format!("{COMMAND} --help")));
    }
    Ok(rounded_up(time))
}

/// Makes sure that a running backup still has a point after the deletion.
async fn require_point_after(
    client: &Client<Machine>,
    cutoff: TimestampMs,
    timeout: Duration,
) -> Result<(), CommandError> {
    let mut backup = backup_state(client).await?;
    if !backup.is_enabled {
        return Ok(());
    }

    // A point from a clock that was ahead is older than it says.
    let now = client.env().wall_clock();
    if backup.point.as_ref().is_none_or(|point| point.time < cutoff || remote::is_in_future(point.time, now))
    {
        let early_ms = (cutoff.0 - client.env().wall_clock().0).max(0);
        client.env().sleep(Duration::from_millis(early_ms.unsigned_abs())).await;
        (_, backup) = write_point(client, timeout).await?;
    }

    if backup.lacking_partition_count > 0 {
        note(
            "warning: the newest point keeps the earlier records of unavailable partitions; see 'ottla backups status'",
        );
    }
    Ok(())
}
