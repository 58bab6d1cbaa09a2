//! `ottla console`: serves the web console until Ctrl-C.

mod clusters;

use std::io::IsTerminal;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use console::Settings;
use credentials::{ReloadingTls, TlsSettings};
use env::machine::{ClientAuth, Machine, Tls};
use model::node_properties::HostAndPort;
use process::{LogOptions, Signals};
use serde_json::json;
use tempfile::TempPath;
use tokio::net::TcpListener;

use crate::terminal::browser;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output::{self, SummaryFormat};

/// Open the web console for a cluster, and serve it until Ctrl-C.
///
/// It acts with the credentials of --command-config, or with --login with each user's own. With CLUSTER, it also shows
/// that KafkaCluster's plan and resources, which it reads through kubectl. If it holds credentials, only the printed
/// address opens it, which has a random token.
#[derive(Debug, Args)]
#[command(mut_arg("log_format", |format| format.default_value("text")))]
#[command(after_help = "Examples:
  ottla console
  ottla console -b kafka.example.com:9093 --command-config client.properties --read-only
  ottla console orders --namespace kafka")]
pub struct Console {
    #[command(flatten)]
    clusters: clusters::Clusters,
    /// The address to listen on; :PORT is all addresses [default: 127.0.0.1:8092, or any free port if that is in use]
    #[arg(long, value_name = "HOST:PORT")]
    #[arg(value_parser = |text: &str| HostAndPort::parse(text).ok_or("write it as HOST:PORT or :PORT"))]
    listen: Option<HostAndPort>,
    /// A host name under which users reach the console, besides localhost; may be repeated
    #[arg(long, value_name = "NAME")]
    allowed_host: Vec<String>,
    /// Serve HTTPS with this PEM file, which has the certificate and, without --tls-key, the key
    #[arg(long, value_name = "FILE")]
    tls_certificate: Option<PathBuf>,
    /// The private key of --tls-certificate
    #[arg(long, value_name = "FILE", requires = "tls_certificate")]
    tls_key: Option<PathBuf>,
    /// Refuse every change
    #[arg(long, conflicts_with = "allow_writes")]
    read_only: bool,
    /// Allow changes, although the console listens on more than loopback
    #[arg(long)]
    allow_writes: bool,
    /// Let everyone who reaches the console use it without a login or a token, also on more than loopback
    #[arg(long)]
    allow_anonymous: bool,
    /// Only print the URL, and do not open a browser
    #[arg(long)]
    no_open: bool,
    /// The format in which the URL is printed
    #[arg(short, long, value_enum, default_value_t)]
    output: SummaryFormat,
    #[command(flatten)]
    log: LogOptions,
    /// Standard output is the listening socket, which `ottla up` holds
    #[arg(long, hide = true, conflicts_with = "listen")]
    listen_on_stdout: bool,
    /// Stop when standard input ends
    #[arg(long, hide = true)]
    stop_on_stdin_eof: bool,
}

pub async fn run(env: Machine, args: Console) -> CommandResult {
    // A panic fails only its request.
    drop(std::panic::take_hook());
    args.log.start().map_err(|error| CommandError::usage(format!("{error:#}"), ""))?;

    let listener = args.bind().await?;
    let tls = args.tls()?;
    let address =
        listener.local_addr().map_err(|error| CommandError::new(format!("cannot listen: {error}"), ""))?;
    let is_private = address.ip().is_loopback();
    let allows_anonymous = is_private || args.allow_anonymous;

    if args.clusters.shares_credentials() && !allows_anonymous {
        let message = format!(
            "anyone who reaches {address} would have this command's rights in the cluster; add --login, or \
             --allow-anonymous"
        );
        return Err(CommandError::usage(message, ""));
    }

    let settings = Settings {
        allows_anonymous,
        lends_credentials: args.allow_anonymous,
        allows_writes: !args.read_only && (is_private || args.allow_writes),
        hosts: args.allowed_host.clone(),
        ..args.clusters.settings(&env).await?
    };

    let console = console::Console::new(env, settings).map_err(|error| CommandError::usage(error, ""))?;
    let mut signals = Signals::new(args.stop_on_stdin_eof)
        .map_err(|error| CommandError::new(format!("cannot catch signals: {error}"), ""))?;
    // The browser may read its page at any time, so the file stays until the console stops.
    let _launch_page = if args.listen_on_stdout {
        None
    } else {
        args.announce(address, tls.is_some(), &console.first_page())?
    };

    let stop = async move {
        let cause = signals.next().await;
        tracing::debug!(cause, "stopping");
    };
    console.serve(listener, tls, stop).await;
    Ok(0)
}

impl Console {
    async fn bind(&self) -> Result<TcpListener, CommandError> {
        let bound = match &self.listen {
            None if self.listen_on_stdout => std::io::stdout().as_fd().try_clone_to_owned(),
            None => local::bind_console(Ipv4Addr::LOCALHOST.into(), false).map(Into::into),
            Some(HostAndPort { host, port }) => {
                let bound = match host.as_str() {
                    "" => process::http::bind_all(*port).await,
                    host => TcpListener::bind((host, *port)).await,
                };
                return bound.map_err(|error| {
                    CommandError::new(
                        format!("cannot listen on {host}:{port}: {error}"),
                        "ottla console --listen 127.0.0.1:0",
                    )
                });
            }
        };
        let listener = bound.and_then(|socket| TcpListener::from_std(socket.into()));
        listener.map_err(|error| CommandError::new(format!("cannot listen on 127.0.0.1: {error}"), "ss -ltn"))
    }

    fn tls(&self) -> Result<Option<Arc<Tls>>, CommandError> {
        let Some(certificate) = &self.tls_certificate else { return Ok(None) };
        let lookup = |key: &str| match key {
            "ssl.keystore.location" => Some(certificate.display().to_string()),
            credentials::KEY_LOCATION => self.tls_key.as_ref().map(|path| path.display().to_string()),
            _ => None,
        };

        let settings = TlsSettings::read(&lookup, ClientAuth::None).map_err(|error| error.reason);
        let reloading = settings.and_then(ReloadingTls::open);
        let reloading = reloading.map_err(|error| {
            CommandError::usage(
                error
                    .replace("ssl.keystore.location", "--tls-certificate")
                    .replace(credentials::KEY_LOCATION, "--tls-key"),
                "",
            )
        })?;
        let tls = reloading.tls();
        tokio::spawn(reloading.follow());
        Ok(Some(tls))
    }

    /// Prints the URL, and opens it if a person is watching.
    fn announce(
        &self,
        mut address: SocketAddr,
        has_tls: bool,
        first_page: &str,
    ) -> Result<Option<TempPath>, CommandError> {
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }

        let url = format!("{}://{address}{first_page}", if has_tls { "https" } else { "http" });
        output::write(&match self.output {
            SummaryFormat::Json => format!("{}\n", json!({"url": url})),
            SummaryFormat::Text => format!("console   {url}\n"),
        })?;

        if self.no_open || !std::io::stdout().is_terminal() {
            return Ok(None);
        }
        if first_page.is_empty() {
            browser::open(&url);
            return Ok(None);
        }
        Ok(browser::open_privately(&url))
    }
}
