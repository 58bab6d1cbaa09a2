//! `ottla up`: runs the clusters of a manifest on this machine until Ctrl-C or `ottla down`.

mod detach;
pub mod restore;

use std::ffi::OsString;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use env::machine::Machine;
use local::shell::quote;
use local::{ConnectRuntime, Event, Input, Network, Ready, Registries, UpError, UpOptions};
use serde_json::json;

use crate::commands::example::Manifest;
use crate::operations::manifest_files::manifest_failure;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output;
use crate::terminal::output::SummaryFormat;
use crate::terminal::time::parse_duration;

/// Run clusters with their topics, users, links and connectors on this machine until Ctrl-C. The data is kept for the next run.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla up
  ottla up -d --schema-registry
  ottla example three-brokers > cluster.yaml
  ottla up -f cluster.yaml --data-dir data --free-ports -o json
  ottla up -f cluster.yaml -f topics/
  ottla up --restore /mnt/bucket
  ottla up -f cluster.yaml --data-dir new --restore --take-over")]
pub struct Up {
    /// Files or directories with KafkaClusters and the resources that belong to them, or - for standard input; may be
    /// repeated; defaults to the built-in quickstart
    #[arg(short, long, value_name = "PATH", num_args = 1..)]
    file: Vec<PathBuf>,
    /// Return when everything is ready, and keep running until `ottla down`
    #[arg(short, long)]
    detach: bool,
    /// This is the process that --detach has started
    #[arg(long, hide = true)]
    in_background: bool,
    /// Also run a schema registry for each cluster
    #[arg(long, alias = "registry")]
    schema_registry: bool,
    /// The data directory; defaults to .ottla/CLUSTER
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Use any free ports instead of those in the manifest
    #[arg(long)]
    free_ports: bool,
    /// The address of the client listeners, the schema registry and the console; 0.0.0.0 is all addresses
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1")]
    bind: IpAddr,
    /// The host that clients are given; defaults to that address, or to 127.0.0.1 for all addresses
    #[arg(long, value_name = "HOST")]
    advertise: Option<String>,
    /// Let the console show clusters without a login, although --bind is more than loopback
    #[arg(long)]
    allow_anonymous: bool,
    /// Let the console make changes, although --bind is more than loopback
    #[arg(long)]
    allow_writes: bool,
    /// An unpacked release of Apache Kafka, whose Connect worker runs each KafkaConnect; needs Java
    #[arg(long, value_name = "DIR", env = "KAFKA_HOME", hide_env_values = true)]
    kafka_home: Option<OsString>,
    /// A Java class path for those workers, instead of --kafka-home or before it, such as 'jars/*'
    #[arg(long, value_name = "PATH", env = "OTTLA_CONNECT_CLASSPATH", hide_env_values = true)]
    connect_classpath: Option<OsString>,
    /// How long to wait until everything is ready; for a restore, how long a problem may last
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    ready_timeout: Duration,
    /// Show the logs of the brokers and workers too
    #[arg(short, long)]
    verbose: bool,
    /// The format of the summary that is printed when everything is ready
    #[arg(short, long, value_enum, default_value_t)]
    output: SummaryFormat,
    #[command(flatten)]
    restore: restore::RestoreArgs,
}

/// The options that run the built-in quickstart.
pub fn quickstart(ready_timeout: Duration) -> UpOptions {
    UpOptions {
        input: Input::Text { name: "built-in quickstart", text: Manifest::Quickstart.text() },
        registries: Registries::Declared,
        data_dir: None,
        restore: None,
        free_ports: false,
        network: Network::default(),
        console_allows_anonymous: false,
        console_allows_writes: false,
        ready_timeout,
        verbose: false,
        connect: ConnectRuntime::default(),
        built_in: crate::operations::programs::built_in(),
        has_console: cfg!(feature = "console"),
    }
}

pub async fn run(env: Machine, args: Up) -> CommandResult {
    if args.in_background {
        detach::leave_session()?;
    } else if args.detach {
        return detach::start().await;
    }

    let stop_command = match &args.data_dir {
        Some(dir) => format!("ottla down --data-dir {}", local::shell::path(dir)),
        None => "ottla down".to_owned(),
    };
    let quickstart = quickstart(args.ready_timeout);
    let restore = args.restore.options(env::Env::wall_clock(&env))?;
    let bare = || local::bare_restore(restore.is_some(), args.data_dir.as_deref());
    let options = UpOptions {
        input: read_input(&args.file)?.or_else(bare).unwrap_or(quickstart.input),
        registries: if args.schema_registry { Registries::All } else { Registries::Declared },
        restore,
        data_dir: args.data_dir,
        free_ports: args.free_ports,
        network: Network::new(args.bind, args.advertise.as_deref()).map_err(failed)?,
        console_allows_anonymous: args.allow_anonymous,
        console_allows_writes: args.allow_writes,
        verbose: args.verbose,
        connect: ConnectRuntime {
            kafka_home: args.kafka_home.filter(|it| !it.is_empty()).map(PathBuf::from),
            class_path: args.connect_classpath.filter(|it| !it.is_empty()),
        },
        ..quickstart
    };
    if options.has_console && !args.bind.is_loopback() && !args.allow_anonymous {
        note("beyond loopback, the console shows a cluster without logins only with --allow-anonymous");
    }

    if let Ok(Some(name)) = crate::session::connect::ambient_profile() {
        note(&format!(
            "warning: commands without --bootstrap-server use profile '{name}', which may be another cluster"
        ));
    }

    // This follows the reading of the manifests, of which one may be such a descriptor.
    if args.in_background {
        detach::close_inherited_descriptors();
    }

    let detached_dir = &std::sync::OnceLock::new();
    let format = args.output;
    let on_event = move |event| match event {
        Event::Note(line) => note(&line),
        Event::Log(lines) => note(lines.trim_end()),
        Event::Stopping => note("stopping"),
        Event::Ready(ready) => {
            if args.in_background {
                detached_dir.get_or_init(|| ready.data_dir.clone());
            }

            let mut summary = ready_text(&ready, format);
            if args.in_background && matches!(format, SummaryFormat::Text) {
                summary += &format!("The cluster runs in the background until: {stop_command}\n");
            }

            // The cluster keeps running if standard output is closed.
            if let Err(failure) = output::write(&summary) {
                failure::print(&failure);
            }
            if args.in_background
                && let Err(error) = detach::release_caller(&ready.data_dir)
            {
                note(&format!("warning: cannot detach: {error}; running until Ctrl-C"));
            }
        }
    };
    local::up(env, options, Box::pin(detach::deleted(detached_dir)), &on_event)
        .await
        .map(|()| 0)
        .map_err(failed)
}

/// The manifests of `--file`, if it is given.
fn read_input(paths: &[PathBuf]) -> Result<Option<Input>, CommandError> {
    let Some(first) = paths.first() else { return Ok(None) };

    let files = crate::operations::manifest_files::read_tree(paths)?;
    if files.is_empty() {
        let message =
            format!("there is no manifest in {}: its name must end in .yaml, .yml or .json", first.display());
        return Err(CommandError::new(message, "ottla example quickstart"));
    }
    Ok(Some(Input::Files(files)))
}

fn ready_text(ready: &Ready, format: SummaryFormat) -> String {
    if let SummaryFormat::Json = format {
        return format!("{}\n", json!(ready));
    }

    let clusters = if ready.clusters.is_empty() { std::slice::from_ref(ready) } else { &ready.clusters };
    let mut text: String = clusters.iter().map(cluster_text).collect();
    for link in &ready.links {
        text += &format!("link {}   {} -> {}\n", link.name, link.source, link.target);
        if let Some(count) = link.copies {
            text += &format!("  copies of {}\n", output::counted(count, "topic"));
        }
        for problem in &link.problems {
            text += &format!("  problem   {}\n", problem.replace(char::is_control, " "));
        }
        for (index, worker) in link.workers.iter().enumerate() {
            text += &format!("  worker {index}   status {}   log {}\n", worker.status, worker.log.display());
        }
    }

    for connect in &ready.connects {
        text += &format!("connect {}   {}   log {}\n", connect.name, connect.url, connect.log.display());
        if let Some(url) = &connect.metrics {
            text += &format!("  metrics   {url}\n");
        }
        for connector in &connect.connectors {
            text +=
                &format!("  connector {}   {}: {}\n", connector.name, connector.reason, connector.message);
        }
    }

    if let Some(console) = &ready.console {
        text += &format!("console   {}\n", console.url);
    }

    let for_user = ready.users.iter().find_map(|user| user.client_properties.as_ref());
    let connection = match for_user.or(ready.admin_properties.as_ref()) {
        Some(properties) => format!("--command-config {}", quote(&properties.to_string_lossy())),
        None => format!("--bootstrap-server {}", ready.bootstrap),
    };
    text += &match ready.topics.iter().find(|topic| admin::state_topics::contents(&topic.name).is_none()) {
        Some(topic) => format!("Try: ottla consume {} {connection}\n", topic.name),
        None if ready.restored_from.is_some() => format!("Try: ottla topics list {connection}\n"),
        None => format!("Try: ottla topics create TOPIC {connection}\n"),
    };
    text
}

fn cluster_text(ready: &Ready) -> String {
    let mut text = format!("{} is ready after {:.0} ms\n", ready.cluster, ready.ready_ms);
    for listener in &ready.listeners {
        let ca = listener.ca_file.as_ref().map(|path| format!("CA {}", path.display()));
        let security = [listener.security_protocol, listener.sasl_mechanism, ca.as_deref()];
        let security: String = security.into_iter().flatten().flat_map(|part| ["   ", part]).collect();
        text += &format!("  listener {}   {}{security}\n", listener.name, listener.bootstrap);
    }

    if let Some(registry) = &ready.schema_registry {
        let ca =
            registry.ca_file.as_ref().map(|path| format!("   CA {}", path.display())).unwrap_or_default();
        text += &format!("  schema registry   {}{ca}   log {}\n", registry.url, registry.log.display());
    }

    for topic in &ready.topics {
        text += &format!("  topic {}   {}\n", topic.name, plan::kinds::topics::partitions(topic.partitions));
    }
    for group in &ready.groups {
        text += &format!("  group {}   {}\n", group.id, group.reason);
    }

    for schema in &ready.schemas {
        let state = match schema.version.zip(schema.id) {
            Some((version, id)) => format!("version {version}   id {id}"),
            None => format!("not applied ({})", schema.reason),
        };
        text += &format!("  schema {}   {state}\n", schema.subject);
    }

    for user in &ready.users {
        let properties = user.client_properties.as_ref().map(|path| format!("   {}", path.display()));
        text += &format!("  user {}   {}{}\n", user.name, user.principal, properties.unwrap_or_default());
    }
    for node in &ready.nodes {
        text += &format!("  node {}   metrics {}   log {}\n", node.id, node.metrics, node.log.display());
    }
    if let Some(properties) = &ready.admin_properties {
        text += &format!("  administrator   {}\n", properties.display());
    }

    text += &format!("  data in {}\n", ready.data_dir.display());
    text
}

/// Converts an error of `up`, and prints the last log lines of a broker that has exited.
pub fn failed(error: UpError) -> CommandError {
    let message = error.to_string();
    match error {
        UpError::File(errors) => manifest_failure(&errors),
        UpError::BrokerExited { log, last_lines, .. } => {
            last_lines.iter().for_each(|line| note(line));
            CommandError::new(message, format!("less {}", quote(&log.to_string_lossy())))
        }
        UpError::Timeout(_) => {
            CommandError { exit: failure::TIMEOUT, ..CommandError::new(message, "ottla up --verbose") }
        }
        UpError::Other { next, .. } => CommandError::new(message, next),
    }
}
