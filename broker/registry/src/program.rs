//! The process of `ottla-registry`: its command line, connections and signals.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Parser;
use client::{Client, ClientConfig};
use credentials::{ClientProperties, ReloadingTls};
use env::machine::Machine;
use model::node_properties::HostAndPort;
use process::{LogOptions, Signals};
use tokio::net::TcpListener;

use crate::audit::RunningAudit;
use crate::config::Config;
use crate::http::{self, App, LoginListener, Logins};
use crate::log::{self, Log};

/// Schemas are parsed on other threads.
const WORKER_THREADS: usize = 2;

/// A schema registry with Confluent's REST API, stored in a Kafka topic.
///
/// Runs until SIGTERM or SIGINT. Exit codes: 0 stopped as requested; 2 invalid command line or configuration; 11 cannot
/// listen on an address; 1 anything else.
#[derive(Debug, Parser)]
#[command(name = "ottla-registry", version)]
struct Arguments {
    /// The properties file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Serves /metrics, /healthz and /readyz, without a login. Without a host, on all addresses.
    #[arg(long, value_name = "HOST:PORT", value_parser = |text: &str| HostAndPort::parse(text).ok_or("write it as HOST:PORT or :PORT"))]
    http: Option<HostAndPort>,
    /// Stops when standard input ends, so that the registry does not outlive its parent.
    #[arg(long)]
    stop_on_stdin_eof: bool,
    #[command(flatten)]
    log: LogOptions,
}

#[derive(Clone, Copy, Debug)]
enum Exit {
    Other = 1,
    Invalid = 2,
    CannotListen = 11,
}

type FatalError = process::ExitError<Exit>;

/// Runs the program with this process's arguments.
///
/// A panic is not fatal here: one in a schema's parser fails only that request.
pub fn main() -> ExitCode {
    let Err(failure) = start(Arguments::parse()) else { return ExitCode::SUCCESS };
    #[expect(clippy::print_stderr, reason = "prints the fatal error")]
    {
        eprintln!("ottla-registry: {failure}");
    }
    ExitCode::from(failure.code as u8)
}

fn start(arguments: Arguments) -> Result<(), FatalError> {
    arguments.log.start().map_err(|error| FatalError::new(Exit::Invalid, format_args!("{error:#}")))?;
    let config = Config::read(&arguments.config).map_err(|error| FatalError::new(Exit::Invalid, error))?;
    env::machine::run(WORKER_THREADS, |env| run(env, arguments, config))
        .map_err(|error| FatalError::new(Exit::Other, format_args!("cannot start threads: {error}")))?
}

async fn run(env: Machine, arguments: Arguments, config: Config) -> Result<(), FatalError> {
    let invalid = |what: &str, error: &dyn std::fmt::Display| {
        FatalError::new(Exit::Invalid, format_args!("{}: {what}: {error}", arguments.config.display()))
    };
    let connect = |what: &str, properties: ClientProperties| {
        let mut config = ClientConfig {
            bootstrap: properties.bootstrap_servers.iter().cloned().collect(),
            ..Default::default()
        };
        config.connection.client_id = "ottla-registry".to_owned();
        log::configure(&mut config);
        let env = properties.apply(env.clone(), &mut config).map_err(|error| invalid(what, &error))?;
        Client::new(env, config).map_err(|error| invalid(what, &error))
    };

    let audit = RunningAudit::start(env.clone(), &config).map_err(|error| {
        let advice = "name a file in an existing directory that this user may write to";
        invalid(security::audit::FILE_KEY, &format_args!("{error}; {advice}"))
    })?;

    // With connections of its own, a check never waits behind a write.
    let brokers =
        config.accepts_all_listeners.then(|| connect("kafkastore", config.kafka.clone())).transpose()?;
    let log = Log::new(connect("kafkastore", config.kafka)?, &config.topic, config.replication_factor);
    let listener = config.login.map(|login| {
        Ok(LoginListener { client: connect("authentication", login.listener)?, mechanisms: login.mechanisms })
    });
    let logins = Logins::new(brokers, listener.transpose()?);
    let app = Arc::new(App::new(log, config.default_level, logins, Arc::clone(&audit.log)));
    let tls = config.tls.map(ReloadingTls::open).transpose().map_err(|error| invalid("listeners", &error))?;
    let tls = tls.map(|reloading| {
        let tls = reloading.tls();
        tokio::spawn(reloading.follow());
        tls
    });

    let mut signals = Signals::new(arguments.stop_on_stdin_eof).map_err(|error| {
        FatalError::new(Exit::Other, format_args!("cannot install signal handlers: {error}"))
    })?;
    let listener = bind(&config.address).await?;
    if let Some(address) = &arguments.http {
        let app = Arc::clone(&app);
        tokio::spawn(process::http::serve(bind(address).await?, move |request, _| {
            std::future::ready(app.observe(request.uri().path()))
        }));
    }

    let follower = Arc::clone(&app);
    tokio::spawn(async move { follower.follow().await });
    let stop = async {
        let cause = signals.next().await;
        tracing::info!(cause, "stopping");
    };
    http::serve(app, listener, tls, stop).await;
    audit.stop();
    Ok(())
}

async fn bind(HostAndPort { host, port }: &HostAndPort) -> Result<TcpListener, FatalError> {
    let bound = process::http::bind(host, *port).await;
    bound.map_err(|error| {
        FatalError::new(
            Exit::CannotListen,
            format_args!("cannot listen on {host}:{port}: {error}; use another port"),
        )
    })
}
