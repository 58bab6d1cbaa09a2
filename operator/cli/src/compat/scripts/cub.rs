//! `cub kafka-ready`, the health check of Confluent's images. Their newer releases call the program `ub`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser};
use env::machine::Machine;

use super::Error;
use super::connection::Settings;
use crate::terminal::output::counted;

const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The health check of Confluent's images.
#[derive(Debug, Parser)]
pub enum Options {
    /// Wait until a cluster has enough brokers.
    KafkaReady(KafkaReady),
}

#[derive(Debug, Args)]
pub struct KafkaReady {
    /// The least number of brokers
    expected_brokers: usize,
    /// How long to wait
    timeout_seconds: u32,
    /// Bootstrap brokers, separated by commas [default: bootstrap.servers of the file]
    #[arg(short, long, aliases = ["bootstrap_broker_list", "bootstrap-broker-list"], value_name = "HOST:PORT")]
    bootstrap_servers: Option<String>,
    /// A properties file with the client's TLS and SASL settings
    #[arg(short, long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The security protocol, instead of the file's
    #[arg(short, long, aliases = ["security_protocol", "security"], value_name = "PROTOCOL")]
    security_protocol: Option<String>,
    #[arg(short, long, alias = "zookeeper_connect", hide = true)]
    zookeeper_connect: Option<String>,
}

pub async fn run(env: Machine, Options::KafkaReady(options): Options) -> Result<(), Error> {
    if options.zookeeper_connect.is_some() {
        return Err(Error::usage("-z is not supported, because there is no ZooKeeper; use -b HOST:9092"));
    }

    let protocol = options.security_protocol.map(|protocol| format!("security.protocol={protocol}"));
    let mut settings = Settings::read(options.config.as_deref(), protocol.as_slice())?;
    let address = options.bootstrap_servers.or_else(|| settings.text("bootstrap.servers"));
    let address = address.ok_or_else(|| Error::usage("the brokers are missing; add -b HOST:9092"))?;
    let client = settings.client(env, &address, |_| {})?;

    let count_brokers = || async {
        // This fails without retries, and so gives the reason before the timeout.
        client.any_broker().await?;
        client.refresh().await.map(|metadata| metadata.brokers.len())
    };
    let mut reason = "no response".to_owned();
    let wait = async {
        loop {
            reason = match count_brokers().await {
                Ok(count) if count >= options.expected_brokers => return,
                Ok(count) => format!("it has {count}"),
                Err(error) => error.to_string(),
            };
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    };

    let seconds = options.timeout_seconds.max(1);
    let waited = tokio::time::timeout(Duration::from_secs(seconds.into()), wait).await;
    waited.map_err(|_| {
        let expected = counted(options.expected_brokers, "broker");
        Error::failed(format!(
            "{address} did not report {expected} within {seconds} s: {reason}; see the brokers' logs"
        ))
    })
}
