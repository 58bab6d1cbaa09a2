//! `ottla example`: the manifests of `examples/`, built into the program so that no checkout is needed.

use clap::{Args, ValueEnum};

use crate::terminal::failure::CommandResult;
use crate::terminal::output;

/// Print an example manifest for `ottla up` or kubectl, or list the examples.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla example
  ottla example three-brokers > cluster.yaml
  ottla example quickstart | kubectl apply -f -")]
pub struct Example {
    /// The example to print; without a name the examples are listed
    #[arg(value_enum)]
    name: Option<Manifest>,
}

/// A file of `examples/`.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Manifest {
    /// One broker and one topic
    Quickstart,
    /// Three nodes that are both brokers and controllers
    ThreeBrokers,
    /// Three brokers and three dedicated controllers
    SeparateControllers,
    /// TLS, ACLs, a SCRAM user and a certificate user
    Secure,
    /// Pods that log in with their ServiceAccounts
    ServiceAccounts,
    /// Rules for topics, and limits for a team
    TopicPolicies,
    /// A Kerberos listener and delegation tokens; needs a keytab
    Kerberos,
    /// Tiered storage, with a directory as the bucket
    Tiered,
    /// A continuous backup into a directory
    Backup,
    /// Three zones that replicate through a bucket
    Zones,
    /// One broker with a schema registry
    SchemaRegistry,
    /// A schema registry, and two schemas of which one uses the other
    Schemas,
    /// A share group with a dead-letter queue
    Queue,
    /// Kafka Connect with a file connector
    Connect,
    /// PostgreSQL's changes through Debezium into a topic
    Debezium,
    /// Two clusters and a mirror link that keeps offsets
    Mirror,
    /// Two secured clusters and a link for disaster recovery
    Standby,
    /// Three brokers on Kubernetes nodes of their own
    DedicatedNodes,
    /// Three brokers behind one load balancer
    ExternalListeners,
    /// Three zones, TLS, ACLs and sized volumes
    Production,
}

impl Manifest {
    /// The file's content.
    pub fn text(self) -> &'static str {
        match self {
            Manifest::Quickstart => include_str!("../../../../examples/quickstart.yaml"),
            Manifest::ThreeBrokers => include_str!("../../../../examples/three-brokers.yaml"),
            Manifest::SeparateControllers => include_str!("../../../../examples/separate-controllers.yaml"),
            Manifest::Secure => include_str!("../../../../examples/secure.yaml"),
            Manifest::ServiceAccounts => include_str!("../../../../examples/service-accounts.yaml"),
            Manifest::TopicPolicies => include_str!("../../../../examples/topic-policies.yaml"),
            Manifest::Kerberos => include_str!("../../../../examples/kerberos.yaml"),
            Manifest::Tiered => include_str!("../../../../examples/tiered.yaml"),
            Manifest::Backup => include_str!("../../../../examples/backup.yaml"),
            Manifest::Zones => include_str!("../../../../examples/zones.yaml"),
            Manifest::SchemaRegistry => include_str!("../../../../examples/schema-registry.yaml"),
            Manifest::Schemas => include_str!("../../../../examples/schemas.yaml"),
            Manifest::Queue => include_str!("../../../../examples/queue.yaml"),
            Manifest::Connect => include_str!("../../../../examples/connect.yaml"),
            Manifest::Debezium => include_str!("../../../../examples/debezium.yaml"),
            Manifest::Mirror => include_str!("../../../../examples/mirror.yaml"),
            Manifest::Standby => include_str!("../../../../examples/standby.yaml"),
            Manifest::DedicatedNodes => include_str!("../../../../examples/dedicated-nodes.yaml"),
            Manifest::ExternalListeners => include_str!("../../../../examples/external-listeners.yaml"),
            Manifest::Production => include_str!("../../../../examples/production.yaml"),
        }
    }
}

pub fn run(args: &Example) -> CommandResult {
    match args.name {
        Some(manifest) => output::write(manifest.text())?,
        None => output::write(&list())?,
    }
    Ok(0)
}

fn list() -> String {
    let values = Manifest::value_variants().iter().filter_map(ValueEnum::to_possible_value);
    values
        .map(|value| format!("{:<22}{}\n", value.get_name(), value.get_help().cloned().unwrap_or_default()))
        .collect()
}
