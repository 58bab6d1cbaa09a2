//! `ottla-agent run`: from what the pod was told to a broker that may start, and the answers to probes from then on.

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

use crate::broker::Broker;
use crate::safety::Cluster;
use crate::configuration::{self, Configuration, Written};
use crate::endpoint::Endpoint;
use crate::exit::{ExitCode, Failure};
use crate::listeners;
use crate::rack::{self, Racks};
use crate::volume::{Decision, Owner, Tenant, Volume};

/// The agent's port unless told otherwise.
pub const PORT_DEFAULT: u16 = 9405;

/// How long the pod outlives its broker. Clients that have just heard where a partition was led still connect to it: as long
/// as the pod has its address they are refused at once, and ask again; after that they would wait for seconds.
const LINGER: Duration = Duration::from_secs(1);

const FENCED: &str =
    "the broker is fenced by spec.fencedBroker: it does not start, and its volume is left as it is";

/// Check the volumes, render server.properties, then answer probes until SIGTERM.
///
/// Exit codes: 0 ended as asked; 2 wrong command line; 10 the pod's annotations cannot be followed; 11 port in use; 12
/// volume of another cluster or node; 15 volume cannot be read, written or formatted; 21 volume empty although the
/// cluster has served already; 22 volume with files of something else; 1 anything else. The reason is one line on
/// standard error and the container's termination message. A volume that is refused is not written to.
#[derive(Debug, clap::Args)]
pub struct Run {
    /// The annotation ottla.dev/node-spec as a file.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/node-spec", env = "OTTLA_NODE_SPEC")]
    node_spec: PathBuf,
    /// The annotation ottla.dev/placement as a file.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/placement", env = "OTTLA_PLACEMENT")]
    placement: PathBuf,
    /// The annotation ottla.dev/rack as a file; it may get there only after the start.
    #[arg(long, value_name = "FILE", default_value = "/etc/ottla/rack", env = "OTTLA_RACK")]
    rack: PathBuf,
    /// The pod's name, which ends in the node's id.
    #[arg(long, value_name = "NAME", env = "POD_NAME")]
    pod_name: String,
    /// The address of the Kubernetes node.
    #[arg(long, value_name = "ADDRESS", env = "HOST_IP")]
    host_ip: IpAddr,
    /// Kafka's log directories, one on each volume, separated by commas; the first one has the metadata too.
    #[arg(
        long,
        value_name = "DIR",
        value_delimiter = ',',
        default_value = "/var/lib/ottla/data",
        env = "OTTLA_DATA_DIR"
    )]
    data_dir: Vec<PathBuf>,
    /// The directory of the certificates by which nodes know each other.
    #[arg(long, value_name = "DIR", default_value = "/etc/ottla-certificates", env = "OTTLA_CERTIFICATES")]
    certificates: PathBuf,
    /// Where the broker's configuration is written.
    #[arg(
        long,
        value_name = "FILE",
        default_value = "/run/ottla/server.properties",
        env = "OTTLA_PROPERTIES"
    )]
    properties: PathBuf,
    /// The port of probes and metrics.
    #[arg(long, value_name = "PORT", default_value_t = PORT_DEFAULT, env = "OTTLA_AGENT_PORT")]
    port: u16,
    /// Where the reason of a refusal is written too, when the file is there.
    #[arg(long, value_name = "FILE", default_value = "/dev/termination-log", env = "OTTLA_TERMINATION_LOG")]
    termination_log: PathBuf,
    #[command(flatten)]
    log: LogOptions,
}

impl Run {
    /// Runs the command.
    pub fn main(self) -> ProcessExitCode {
        let termination_log = self.termination_log.clone();
        let Err(failure) = self.run() else { return ProcessExitCode::SUCCESS };
        // Not every container has a file for it, and there is nobody else to tell.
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

    fn run(self) -> Result<(), Failure> {
        self.log.start().map_err(|error| Failure::new(ExitCode::Usage, format_args!("{error:#}")))?;
        let other =
            |error: std::io::Error| Failure::new(ExitCode::Other, format_args!("cannot start: {error}"));
        let ended = env::machine::run(1, |machine| async move {
            let mut terminate = signal(SignalKind::terminate()).map_err(other)?;
            let mut interrupt = signal(SignalKind::interrupt()).map_err(other)?;
            tokio::select! {
                biased;
                () = told_to_end(&mut terminate, &mut interrupt) => {
                    tracing::info!("told to end");
                    sleep(LINGER).await;
                    Ok(())
                }
                failure = self.serve(machine) => Err(failure),
            }
        });
        ended.map_err(other)?
    }

    /// Prepares the node and answers probes; ends only by a failure.
    async fn serve(&self, machine: Machine) -> Failure {
        match self.prepare(machine).await {
            Err(failure) => failure,
            Ok((endpoint, listener)) => {
                Arc::new(endpoint).serve(listener).await;
                Failure::new(ExitCode::Other, "the endpoint has ended")
            }
        }
    }

    /// Everything that must be right before a broker may start. What is wrong is found before anything is written.
    async fn prepare(&self, machine: Machine) -> Result<(Endpoint, TcpListener), Failure> {
        let started = Instant::now();
        let log_dirs = self.data_dir.iter().map(|dir| utf8(dir)).collect::<Result<Vec<_>, _>>()?;
        let pod = Pod {
            name: &self.pod_name,
            host_ip: self.host_ip,
            log_dirs: &log_dirs,
            certificates: CertificateFiles::of_dir(utf8(&self.certificates)?),
        };
        let mut configuration = Configuration::read(&self.node_spec, &self.placement, &pod)?;
        let Configuration { placement, facts, .. } = &configuration;
        if placement.fenced_node == Some(facts.node_id.0) {
            tracing::info!("{FENCED}");
            return self.hold_back(FENCED.to_owned(), std::future::pending()).await;
        }
        let volumes = (0..=u8::MAX).zip(&self.data_dir).map(|(number, dir)| Volume::new(number, dir));
        let volumes = volumes.collect::<Result<Vec<_>, _>>()?;
        let tenant = Tenant {
            pod_name: &self.pod_name,
            owner: Owner { cluster_id: placement.cluster_id.clone(), node_id: facts.node_id.0 },
            // This pod has had a formatted volume before, when its configuration is there.
            is_formed: placement.formed_nodes.contains(&facts.node_id.0) || self.properties.exists(),
        };
        let mut empty = Vec::new();
        for volume in &volumes {
            if tenant.decide(volume.number, &volume.contents().await?)? == Decision::Format {
                empty.push(volume);
            }
        }
        let racks = configuration.spec.rack.clone().map(|label| Racks {
            label,
            told: self.rack.clone(),
            remembered: volumes[0].rack(),
            // A pod that has begun already is where it was.
            patience: if self.properties.exists() { Duration::ZERO } else { rack::PATIENCE },
        });
        let rack = match &racks {
            Some(racks) => Some(self.hold_back(racks.reason(), racks.wait()).await?),
            None => None,
        };
        if let Some((name, address)) = listeners::uncovered(&configuration.spec, facts) {
            let reason =
                format!("waiting for the operator to add {address} to the certificate of listener {name}");
            // A restarted agent must not delay the probes of a running broker.
            let patience = if self.properties.exists() { Duration::ZERO } else { listeners::PATIENCE };
            self.hold_back(reason, listeners::wait(&configuration.spec, facts, patience)).await?;
        }
        let listener = self.bind().await?;
        for volume in &empty {
            let first = format!("{}@", facts.node_id);
            let is_initial = placement.initial_controllers.iter().any(|voter| voter.starts_with(&first));
            let votes = is_initial && volume.number == 0;
            let voters = if votes { placement.initial_controllers.as_slice() } else { &[] };
            volume.format(&tenant.owner, voters).await?;
        }
        let http_port = placement.http_port;
        let is_broker = configuration.spec.roles.contains(&NodeRole::Broker);
        let port = if is_broker { placement.replication_port } else { placement.controller_port };
        let name = &configuration.spec.inter_broker_listener;
        // On a secured listener, a silent connection would count as a failed authentication.
        let is_secured = configuration.spec.security.listeners.contains_key(name);
        let watched = placement.listeners.get(name).filter(|_| is_broker);
        let watched = watched.map(|listener| if is_secured { http_port } else { listener.port });
        if let Some(files) = facts.certificates.as_ref().filter(|_| is_broker) {
            let text = render::admin_client_properties(&format!("127.0.0.1:{port}"), files);
            configuration::write(&self.properties.with_file_name("client.properties"), &text)?;
        }
        let cluster = Cluster::new(self.known(machine, facts)?, facts.node_id, port, watched);
        if let (Some(racks), Some(rack)) = (racks, rack) {
            racks.remember(&rack);
            configuration.set_rack(rack)?;
        }
        if configuration::write(&self.properties, &configuration.properties)? == Written::Changed {
            tracing::warn!(
                path = %self.properties.display(),
                "the configuration has changed since this pod began; the broker takes it when it starts again"
            );
        }
        tracing::info!(
            cluster_id = tenant.owner.cluster_id,
            node_id = tenant.owner.node_id,
            has_formatted = !empty.is_empty(),
            port = self.port,
            start_ms = started.elapsed().as_millis() as u64,
            "the broker may start"
        );
        Ok((Endpoint::new(Broker::new(http_port), cluster, volumes), listener))
    }

    /// The machine as one that the cluster's nodes know.
    fn known(&self, machine: Machine, facts: &LocalFacts) -> Result<Machine, Failure> {
        let Some(files) = &facts.certificates else { return Ok(machine) };
        let policy = TlsPolicy { client_auth: ClientAuth::Required, checks_names: false };
        let settings = TlsSettings::from_files(
            Some(files.keystore.clone().into()),
            Some(files.truststore.clone().into()),
            policy,
        );
        let certificates =
            ReloadingTls::open(settings).map_err(|error| Failure::new(ExitCode::Configuration, error))?;
        let machine = machine.with_tls(certificates.tls());
        tokio::spawn(certificates.follow());
        Ok(machine)
    }

    /// Keeps the broker from starting until something is there; probes are told the reason meanwhile.
    async fn hold_back<T>(&self, reason: String, until: impl Future<Output = T>) -> Result<T, Failure> {
        let listener = self.bind().await?;
        let respond = move |_, _| std::future::ready(probe(Some(reason.clone())));
        tokio::select! {
            biased;
            awaited = until => Ok(awaited),
            () = process::http::serve(listener, respond) => {
                Err(Failure::new(ExitCode::Other, "the endpoint has ended"))
            }
        }
    }

    async fn bind(&self) -> Result<TcpListener, Failure> {
        process::http::bind_all(self.port).await.map_err(|error| {
            Failure::new(ExitCode::Listen, format_args!("cannot listen on port {}: {error}", self.port))
        })
    }
}

fn utf8(path: &Path) -> Result<&str, Failure> {
    let wrong =
        || Failure::new(ExitCode::Configuration, format_args!("{}: the name is not UTF-8", path.display()));
    path.to_str().ok_or_else(wrong)
}

async fn told_to_end(terminate: &mut Signal, interrupt: &mut Signal) {
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
}
