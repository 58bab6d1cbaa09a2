//! `ottla demo`, which `cargo demo` runs: starts the quickstart, reports on a round trip of records, and says what to try next.

mod round_trip;

use std::net::{Ipv4Addr, TcpListener};
use std::ops::RangeInclusive;
use std::time::Duration;

use clap::Args;
use env::machine::Machine;
use local::shell::quote;
use local::{Event, Ready, UpOptions};
use tokio::sync::mpsc;

use crate::commands::up;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::omitted::INSTALL;
use crate::terminal::output;

/// The quickstart's listener, controller and metrics ports.
const PORTS: RangeInclusive<u16> = 9092..=9094;
const READY_TIMEOUT: Duration = Duration::from_secs(120);

/// Start a temporary broker, produce and consume a million records, and report what that took.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla demo
  ottla demo --keep --records 1000")]
pub struct Demo {
    /// Keep the broker running until Ctrl-C
    #[arg(long)]
    keep: bool,
    /// How many records of 100 bytes
    #[arg(long, default_value_t = 1_000_000, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000_000))]
    records: u32,
}

pub async fn run(env: Machine, args: Demo) -> CommandResult {
    let scratch = tempfile::Builder::new().prefix("ottla-demo-").tempdir().map_err(|error| {
        CommandError::new(
            format!("cannot create the demo's data directory: {error}; set TMPDIR to a writable directory"),
            "",
        )
    })?;

    let busy_port = PORTS.into_iter().find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_err());
    if let Some(port) = busy_port {
        note(&format!("port {port} is in use; taking free ports"));
    }

    let options = UpOptions {
        data_dir: Some(scratch.path().join("data")),
        free_ports: busy_port.is_some(),
        ..up::quickstart(READY_TIMEOUT)
    };
    let (sender, mut became_ready) = mpsc::unbounded_channel();
    let on_event = |event| match event {
        Event::Note(line) => note(&line),
        Event::Ready(ready) => sender.send(ready).expect("the receiver outlives `up`"),
        Event::Log(_) | Event::Stopping => {}
    };

    let mut outcome = Err(CommandError::new("the demo was interrupted", ""));
    let demo = async {
        let ready = became_ready.recv().await.expect("the sender outlives `up`");
        outcome = report(&env, &ready, &args).await;
        if args.keep && outcome.is_ok() {
            std::future::pending().await
        }
    };

    // The hint would name a file of the scratch directory, which is removed.
    let failed = |error| CommandError::new(up::failed(error).message, "ottla up --verbose");
    local::up(env.clone(), options, Box::pin(demo), &on_event).await.map_err(failed)?;
    outcome
}

async fn report(env: &Machine, ready: &Ready, args: &Demo) -> CommandResult {
    let line = |name: &str, value: &str| output::write(&format!("{name:<18} {value}\n"));
    let topic = &ready.topics[0];
    let count = args.records;
    let rate =
        |took: Duration| format!("{count} records, {:.0} per second", f64::from(count) / took.as_secs_f64());
    line("time to ready", &format!("{:.0} ms (cluster and topic)", ready.ready_ms))?;

    let client = round_trip::client(env, &ready.bootstrap)?;
    line("written", &rate(round_trip::produce(&client, topic, count).await?))?;
    let read = round_trip::consume(&client, topic, count).await?;
    line("read back", &format!("{}, each exactly once", rate(read)))?;
    line("broker memory", memory(ready.nodes[0].pid).as_deref().unwrap_or("unknown"))?;
    line("bootstrap address", &ready.bootstrap)?;
    output::write(&next_steps(ready, args.keep))?;
    Ok(0)
}

fn memory_without_proc(pid: u32) -> Option<String> {
    let output =
        std::process::Command::new("ps").args(["-o", "rss=", "-p", &pid.to_string()]).output().ok()?;
    let kibibytes: f64 = String::from_utf8_lossy(&output.stdout).trim().parse().ok()?;
    Some(format!("{:.1} MiB resident", kibibytes / 1024.0))
}

fn memory(pid: u32) -> Option<String> {
    let Ok(status) = std::fs::read_to_string(format!("/proc/{pid}/status")) else {
        return memory_without_proc(pid);
    };
    let mebibytes = |key: &str| {
        let kibibytes = status.lines().find_map(|line| line.strip_prefix(key))?.strip_suffix("kB")?;
        Some(kibibytes.trim().parse::<f64>().ok()? / 1024.0)
    };
    Some(format!(
        "{:.1} MiB resident, {:.1} MiB of it anonymous",
        mebibytes("VmRSS:")?,
        mebibytes("RssAnon:")?
    ))
}

fn next_steps(ready: &Ready, keep: bool) -> String {
    let program = std::env::args_os().next().unwrap_or_default();
    let ottla = quote(&program.to_string_lossy());
    let topic = &ready.topics[0].name;
    let is_cargo_demo = !cfg!(feature = "commands");
    let mut text = String::new();
    if is_cargo_demo {
        text += "\nThis build is not optimised; docs/reference/benchmarks.md has the figures of a release.\n";
    }

    text += &commands(&ottla, topic, &ready.bootstrap, keep);
    if is_cargo_demo {
        text += &format!(
            "Install it, optimised and with the console, the schema registry and mirror links:\n  {INSTALL}\n"
        );
        text += "Run the same manifest on Kubernetes:\n  cargo demo --kubernetes\n";
    }

    if keep {
        text.extend(ready.console.iter().map(|console| format!("The console is at {}\n", console.url)));
        text += "\nserving until Ctrl-C\n";
    }
    text
}

/// Commands that write a record and show it. They never reach another broker that has the default port.
fn commands(ottla: &str, topic: &str, bootstrap: &str, keep: bool) -> String {
    let up = |options: &str| format!("Try next a broker that keeps its data:\n  {ottla} up{options}\nThen");
    let (start, connection, filter) = if keep {
        ("Try next".to_owned(), format!(" -b {bootstrap}"), " | grep hello")
    } else if bootstrap.ends_with(&format!(":{}", PORTS.start())) {
        (up(""), String::new(), "")
    } else {
        (up(" --free-ports    # prints its ADDRESS"), " -b ADDRESS".to_owned(), "")
    };
    format!(
        "\n{start}, in another terminal, any Kafka client or:\n  echo hello | {ottla} produce {topic}{connection}\n  \
         {ottla} consume {topic}{connection} --from-beginning --exit-at-end{filter}\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_use_the_default_port_only_if_it_was_free() {
        assert!(commands("ottla", "t", "127.0.0.1:9092", false).contains("produce t\n"));
        let busy = commands("ottla", "t", "127.0.0.1:39092", /* keep */ false);
        assert!(busy.contains("up --free-ports") && busy.contains("produce t -b ADDRESS\n"), "{busy}");
        let kept = commands("ottla", "t", "127.0.0.1:1", /* keep */ true);
        assert!(kept.ends_with("t -b 127.0.0.1:1 --from-beginning --exit-at-end | grep hello\n"), "{kept}");
    }
}
