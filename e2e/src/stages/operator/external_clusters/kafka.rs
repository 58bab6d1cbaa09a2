//! The Apache Kafka that the operator manages. Its administrator uses a listener without a login.

use std::{fmt, fs};

use anyhow::{Context as _, Result, ensure};

use super::external_cluster::LIMIT;
use crate::harness::broker::kafka::{self, Kafka};
use crate::harness::broker::pki::Authority;
use crate::harness::broker::{self, Volume};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};
use crate::harness::wait;

const CLUSTER_ID: &str = "ZXh0ZXJuYWwta2Fma2EtMQ";

/// The ends of the names of the metadata records that a client's request causes. They also match `RemoveTopic` and its like.
const WRITES: [&str; 6] =
    ["Topic {", "Partition {", "Config {", "AccessControlEntry {", "ScramCredential {", "ClientQuota {"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    Oracle,
    Three,
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Oracle => write!(formatter, "Kafka {}", kafka::VERSION),
            Self::Three => formatter.write_str("Kafka 3.9"),
        }
    }
}

pub(super) struct ExternalKafka {
    pub(super) version: Version,
    pub(super) ca: Authority,
    process: Process,
    volume: Volume,
    scram_port: Port,
    mutual_port: Port,
}

impl ExternalKafka {
    /// Starts the broker, without waiting for it.
    pub(super) fn launch(context: &Context, version: Version) -> Result<Self> {
        let volume = Volume::new(context, &[])?;
        let ca = Authority::new("legacy-ca")?;
        fs::write(volume.file("broker.pem"), ca.issue("broker")?)?;
        fs::write(volume.file("ca.pem"), &ca.certificate)?;

        let scram_port = Port::reserve()?;
        let mutual_port = Port::reserve()?;
        let listeners = format!(
            "PLAINTEXT://{},CONTROLLER://{},SASL_SSL://{},SSL://{}",
            volume.address(),
            volume.controller_address(),
            address(&scram_port),
            address(&mutual_port)
        );
        volume.configure(&[
            ("listeners", &listeners),
            ("advertised.listeners", &listeners),
            (
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL",
            ),
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.location", &volume.file("broker.pem").to_string_lossy()),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.location", &volume.file("ca.pem").to_string_lossy()),
            ("listener.name.ssl.ssl.client.auth", "required"),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-512"),
            (
                "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            ),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS"),
            ("offsets.topic.num.partitions", "1"),
        ])?;

        let jars = match version {
            Version::Oracle => Kafka::prepare(context)?,
            Version::Three => {
                Kafka::fetch("kafka-3-jars", &context.root().join("e2e/oracle/kafka-3/pom.xml"))?
            }
        };
        let properties = volume.properties().to_string_lossy().into_owned();
        let format = ["format", "--standalone", "-t", CLUSTER_ID, "-c", &properties];
        jars.tool("kafka.tools.StorageTool", &format)?.success("format")?;

        let mut java = jars.java(512);
        java.args(["-XX:TieredStopAtLevel=1", "kafka.Kafka", &properties]);
        let process = Process::spawn("kafka broker", &mut java, &volume.file("log"))?;
        Ok(Self { version, ca, process, volume, scram_port, mutual_port })
    }

    pub(super) fn wait_until_ready(&self) -> Result<()> {
        wait::until_slowly("Apache Kafka to start", LIMIT, || {
            Ok(broker::ready(self.volume.address()).then_some(()))
        })
        .with_context(|| process::tail(&fs::read_to_string(self.process.log()).unwrap_or_default(), 20))
    }

    pub(super) fn admin_address(&self) -> String {
        self.volume.address().to_string()
    }

    pub(super) fn scram_address(&self) -> String {
        address(&self.scram_port)
    }

    pub(super) fn mutual_tls_address(&self) -> String {
        address(&self.mutual_port)
    }

    /// The metadata records that clients have caused so far.
    pub(super) fn writes(&self, context: &Context) -> Result<Vec<String>> {
        let segment = self.volume.partition("__cluster_metadata", 0).join("00000000000000000000.log");
        let dump = Ottla::new(context)?.words("dump-log --records").arg(segment).run()?.stdout;

        let is_write = |line: &&str| WRITES.iter().any(|record| line.contains(record));
        let writes: Vec<String> = dump.lines().filter(is_write).map(str::to_owned).collect();
        ensure!(!writes.is_empty(), "the dump lacks even the operator's user:\n{}", process::tail(&dump, 5));
        Ok(writes)
    }
}

fn address(port: &Port) -> String {
    format!("127.0.0.1:{}", port.number())
}
