//! `ottla-agent run`: prepares the volumes and the configuration so that the broker can start, then serves probes.

use std::fs::File;
use std::io::Write;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode as ProcessExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use credentials::{ReloadingTls, TlsSettings};
use env::machine::{ClientAuth, Machine, TlsPolicy};
use process::LogOptions;
use process::http::probe;
use render::{CertificateFiles, LocalFacts, NodeRole, Pod};
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::sleep;

use crate::addresses::{self, AddressSource};
use crate::broker::Broker;
use crate::configuration::{self, Configuration, Written};
use crate::endpoint::Endpoint;
use crate::exit::{ExitCode, FatalError};
use crate::listeners;
use crate::rack::{self, RackSource};
use crate::restore::Origin;
use crate::safety::SafetyChecks;
use crate::volume::{Decision, ExpectedOwner, Owner, Volume};

/// The agent's default port.
pub const PORT_DEFAULT: u16 = 9405;

/// How long the pod outlives its broker. Clients with stale metadata still connect to it. While the pod has its IP
/// address, they are refused at once and refresh their metadata; afterwards they would wait seconds for a timeout.
const LINGER: Duration = Duration::from_secs(1);

const FENCED: &str =
    "the broker is fenced by spec.fencedBroker: it will not start, and its volumes are left unchanged";

/// Check the volumes, render server.properties, then serve probes until SIGTERM.
///
/// Exit codes: 0 shut down on request; 2 invalid command line; 10 invalid pod annotations; 11 port in use; 12 volume
/// belongs to another cluster or node; 15 volume cannot be read, written or formatted; 21 volume is empty although the
/// node has been running before; 22 volume holds unrelated files; 23 the volumes were only to be inspected; 1 any other
/// failure. The reason is written as one line
/// to standard error and to the container's termination message. A rejected volume is not written to.
#[derive(Debug, clap::Args)]
pub struct Run {
    /// File with the ottla.dev/node-spec annotation.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/node-spec", env = "OTTLA_NODE_SPEC")]
    node_spec: PathBuf,
    /// File with the ottla.dev/placement annotation.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/placement", env = "OTTLA_PLACEMENT")]
    placement: PathBuf,
    /// File with the ottla.dev/rack annotation, which may be set only after the pod has started.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/rack", env = "OTTLA_RACK")]
    rack: PathBuf,
    /// Name of the pod, which ends in the node ID.
    #[arg(long, value_name = "NAME", env = "POD_NAME")]
    pod_name: String,
    /// IP address of the Kubernetes node.
    #[arg(long, value_name = "ADDRESS", env = "HOST_IP")]
    host_ip: IpAddr,
    /// Kafka log directories, one per volume, separated by commas. The first one also holds the metadata log.
    #[arg(
        long,
        value_name = "DIR",
        value_delimiter = ',',
        default_value = "/var/lib/ottla/data",
        env = "OTTLA_DATA_DIR"
    )]
    data_dir: Vec<PathBuf>,
    /// Directory with the certificates that nodes use to authenticate each other.
    #[arg(long, value_name = "DIR", default_value = "/etc/ottla-certificates", env = "OTTLA_CERTIFICATES")]
    certificates: PathBuf,
    /// File to write the broker's configuration to.
    #[arg(
        long,
        value_name = "FILE",
        default_value = "/run/ottla/server.properties",
        env = "OTTLA_PROPERTIES"
    )]
    properties: PathBuf,
    /// Port for probes and metrics.
    #[arg(long, value_name = "PORT", default_value_t = PORT_DEFAULT, env = "OTTLA_AGENT_PORT")]
    port: u16,
    /// File that also receives the reason for a failure, if it exists.
    #[arg(long, value_name = "FILE", default_value = "/dev/termination-log", env = "OTTLA_TERMINATION_LOG")]
    termination_log: PathBuf,
    #[command(flatten)]
    origin: Origin,
    #[command(flatten)]
    log: LogOptions,
}

impl Run {
    /// Runs the command.
    pub fn main(self) -> ProcessExitCode {
        let termination_log = self.termination_log.clone();
        let Err(failure) = self.run() else { return ProcessExitCode::SUCCESS };
        // The file may not exist in this container, and standard error gets the same message.
        let _ = File::options()
            .write(true)
            .truncate(true)
            .open(&termination_log)
            .and_then(|mut file| file.write_all(failure.to_string().as_bytes()));
        #[expect(clippy::print_stderr, reason = "the one line that says why the process ends")]
        {
            eprintln!("ottla-agent: {failure}");
        }

        ProcessExitCode::from(failure.code as u8)
    }

    fn run(self) -> Result<(), FatalError> {
        self.log.start().map_err(|error| FatalError::new(ExitCode::Usage, format_args!("{error:#}")))?;
        let other =
            |error: std::io::Error| FatalError::new(ExitCode::Other, format_args!("cannot start: {error}"));
        let result = env::machine::run(1, |machine| async move {
            let mut terminate = signal(SignalKind::terminate()).map_err(other)?;
            let mut interrupt = signal(SignalKind::interrupt()).map_err(other)?;
            tokio::select! {
                biased;
                () = shutdown_signal(&mut terminate, &mut interrupt) => {
                    tracing::info!("received a termination signal; shutting down");
                    sleep(LINGER).await;
                    Ok(())
                }
                failure = self.serve(machine) => Err(failure),
            }
        });
        result.map_err(other)?
    }

    /// Prepares the node and serves probes. Returns only on a failure.
    async fn serve(&self, machine: Machine) -> FatalError {
        match self.prepare(machine).await {
            Err(failure) => failure,
            Ok((endpoint, listener)) => {
                Arc::new(endpoint).serve(listener).await;
                FatalError::new(ExitCode::Other, "the HTTP endpoint stopped unexpectedly")
            }
        }
    }

    /// Does everything that is needed before the broker may start. All checks run before anything is written.
    async fn prepare(&self, machine: Machine) -> Result<(Endpoint, TcpListener), FatalError> {
        let started = Instant::now();
        let log_dirs = self.data_dir.iter().map(|dir| utf8(dir)).collect::<Result<Vec<_>, _>>()?;
        let pod = Pod {
            name: &self.pod_name,
            host_ip: self.host_ip,
            log_dirs: &log_dirs,
            certificates: CertificateFiles::from_dir(utf8(&self.certificates)?),
        };

        let mut configuration = Configuration::read(&self.node_spec, &self.placement, &pod)?;
        let addresses = AddressSource {
            placement: self.placement.clone(),
            pod_name: self.pod_name.clone(),
            host_ip: self.host_ip,
        };

        // A restarted agent must not delay the probes of a running broker.
        if let Some(name) = addresses::awaited(&configuration).filter(|_| !self.properties.exists()) {
            let reason = format!(
                "waiting for the operator to supply the address of this Kubernetes node for listener {name}"
            );
            self.block_startup(reason, addresses.wait(&mut configuration, listeners::TIMEOUT)).await??;
        }

        let Configuration { placement, facts, .. } = &configuration;
        let volumes = (0..=u8::MAX).zip(&self.data_dir).map(|(number, dir)| Volume::new(number, dir));
        let volumes = volumes.collect::<Result<Vec<_>, _>>()?;
        self.origin.check(placement, &volumes).await?;
        if placement.fenced_node == Some(facts.node_id.0) {
            tracing::info!("{FENCED}");
            return self.block_startup(FENCED.to_owned(), std::future::pending()).await;
        }

        let expected = ExpectedOwner {
            pod_name: &self.pod_name,
            owner: Owner { cluster_id: placement.cluster_id.clone(), node_id: facts.node_id.0 },
            // If the properties file exists, this pod has already had a formatted volume.
            is_formed: placement.formed_nodes.contains(&facts.node_id.0) || self.properties.exists(),
        };

        let mut empty = Vec::new();
        for volume in &volumes {
            if expected.decide(volume.number, &volume.contents().await?)? == Decision::Format {
                empty.push(volume);
            }
        }

        let rack_source = configuration.spec.rack.clone().map(|label| RackSource {
            label,
            annotation: self.rack.clone(),
            cached: volumes[0].rack(),
            // A restarted agent is still on the same Kubernetes node, so the cached rack is current.
            timeout: if self.properties.exists() { Duration::ZERO } else { rack::TIMEOUT },
        });

        let rack = match &rack_source {
            Some(rack_source) => Some(self.block_startup(rack_source.reason(), rack_source.wait()).await?),
            None => None,
        };
        if let Some((name, address)) = listeners::uncovered(&configuration.spec, facts) {
            let reason =
                format!("waiting for the operator to add {address} to the certificate of listener {name}");
            // A restarted agent must not delay the probes of a running broker.
            let timeout = if self.properties.exists() { Duration::ZERO } else { listeners::TIMEOUT };
            self.block_startup(reason, listeners::wait(&configuration.spec, facts, timeout)).await?;
        }

        let listener = self.bind().await?;
        for volume in &empty {
            let voter_prefix = format!("{}@", facts.node_id);
            let is_initial =
                placement.initial_controllers.iter().any(|voter| voter.starts_with(&voter_prefix));
            let is_voter = is_initial && volume.number == 0;
            let voters = if is_voter { placement.initial_controllers.as_slice() } else { &[] };
            volume.format(&expected.owner, voters, configuration.spec.remote.is_some()).await?;
        }

        self.origin.record_image(&volumes);
        let http_port = placement.http_port;
        let is_broker = configuration.spec.roles.contains(&NodeRole::Broker);
        let port = if is_broker { placement.replication_port } else { placement.controller_port };
        let name = &configuration.spec.inter_broker_listener;

        // On a secured listener, a silent connection would count as a failed authentication.
        let is_secured = configuration.spec.security.listeners.contains_key(name);
        let watched_port = placement.listeners.get(name).filter(|_| is_broker);
        let watched_port = watched_port.map(|listener| if is_secured { http_port } else { listener.port });
        if let Some(files) = facts.certificates.as_ref().filter(|_| is_broker) {
            let text = render::admin_client_properties(&format!("127.0.0.1:{port}"), files);
            configuration::write(&self.properties.with_file_name("client.properties"), &text)?;
        }

        let checks =
            SafetyChecks::new(self.with_node_certificate(machine, facts)?, facts.node_id, port, watched_port);
        if let (Some(rack_source), Some(rack)) = (rack_source, rack) {
            rack_source.cache(&rack);
            configuration.set_rack(rack)?;
        }

        if configuration::write(&self.properties, &configuration.properties)? == Written::Changed {
            tracing::warn!(
                path = %self.properties.display(),
                "the configuration has changed since this pod started; it takes effect when the broker restarts"
            );
        }

        tracing::info!(
            cluster_id = expected.owner.cluster_id,
            node_id = expected.owner.node_id,
            has_formatted = !empty.is_empty(),
            port = self.port,
            start_ms = started.elapsed().as_millis() as u64,
            "the volumes and the configuration are ready; the broker may start"
        );
        if is_broker {
            tokio::spawn(addresses.follow(configuration, self.properties.clone()));
        }

        let stop_token = crate::stop_token::create(&self.properties)?;
        Ok((Endpoint::new(Broker::new(http_port), checks, volumes, stop_token), listener))
    }

    /// Adds the node's certificate to `machine`, so that the other nodes accept its connections.
    fn with_node_certificate(&self, machine: Machine, facts: &LocalFacts) -> Result<Machine, FatalError> {
        let Some(files) = &facts.certificates else { return Ok(machine) };
        let policy = TlsPolicy { client_auth: ClientAuth::Required, checks_names: false };
        let settings = TlsSettings::from_files(
            Some(files.keystore.clone().into()),
            Some(files.truststore.clone().into()),
            policy,
        );

        let certificates =
            ReloadingTls::open(settings).map_err(|error| FatalError::new(ExitCode::Configuration, error))?;
        let machine = machine.with_tls(certificates.tls());
        tokio::spawn(certificates.follow());
        Ok(machine)
    }

    /// Keeps the broker from starting until `until` completes. Meanwhile, probes fail with `reason`.
    async fn block_startup<T>(
        &self,
        reason: String,
        until: impl Future<Output = T>,
    ) -> Result<T, FatalError> {
        let listener = self.bind().await?;
        let respond = move |_, _| std::future::ready(probe(Some(reason.clone())));
        tokio::select! {
            biased;
            awaited = until => Ok(awaited),
            () = process::http::serve(listener, respond) => {
                Err(FatalError::new(ExitCode::Other, "the HTTP endpoint stopped unexpectedly"))
            }
        }
    }

    async fn bind(&self) -> Result<TcpListener, FatalError> {
        process::http::bind_all(self.port).await.map_err(|error| {
            FatalError::new(ExitCode::Listen, format_args!("cannot listen on port {}: {error}", self.port))
        })
    }
}

fn utf8(path: &Path) -> Result<&str, FatalError> {
    let invalid = || {
        FatalError::new(
            ExitCode::Configuration,
            format_args!("{}: the path is not valid UTF-8", path.display()),
        )
    };
    path.to_str().ok_or_else(invalid)
}

async fn shutdown_signal(terminate: &mut Signal, interrupt: &mut Signal) {
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
}
