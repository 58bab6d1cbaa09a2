//! `kafka-cluster`.

use std::path::PathBuf;

use clap::{Args, Parser};
use client::{Client, ClientConfig, DescribedCluster};
use env::machine::Machine;
use model::NodeId;

use super::api_versions::print_versions;
use super::connection::{Bootstrap, address};
use super::java::{DEFAULT_CAPACITY, hash_order};
use super::{Error, print_line};

/// The width of the column RACK when no node has one.
const NO_RACK_WIDTH: usize = 10;

/// Show the cluster's id and nodes, or unregister a node.
#[derive(Debug, Parser)]
pub enum Options {
    /// Print the cluster's id
    ClusterId(Target),
    /// Remove the registration of a broker that was shut down for good
    Unregister {
        #[command(flatten)]
        target: Target,
        /// The broker's id
        #[arg(long, short)]
        id: i32,
    },
    /// Remove the registration of a controller that has left the quorum
    UnregisterController {
        #[command(flatten)]
        target: Target,
        /// The controller's id
        #[arg(long, short)]
        id: i32,
    },
    /// List the API versions of the brokers, or with --bootstrap-controller of the controllers
    ApiVersions(Target),
    /// List the brokers, or with --bootstrap-controller the controllers
    ListEndpoints {
        #[command(flatten)]
        target: Target,
        /// List fenced brokers too
        #[arg(long, conflicts_with = "bootstrap_controller")]
        include_fenced_brokers: bool,
    },
}

/// The connection flags, which have short forms only in this script.
#[derive(Debug, Args)]
pub struct Target {
    /// Bootstrap brokers, separated by commas
    #[arg(long, short, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Bootstrap controllers, in place of brokers
    #[arg(long, short = 'C', value_name = "HOST:PORT", conflicts_with = "bootstrap_server")]
    bootstrap_controller: Option<String>,
    /// A properties file with the client's TLS and SASL settings
    #[arg(long, short, alias = "config", value_name = "FILE")]
    command_config: Option<PathBuf>,
}

impl Target {
    async fn client(self, env: Machine) -> Result<Client<Machine>, Error> {
        let bootstrap =
            Bootstrap { bootstrap_server: self.bootstrap_server, command_config: self.command_config };
        bootstrap.client_or_controller(env, self.bootstrap_controller.as_deref(), None).await
    }
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    match options {
        Options::ClusterId(target) => {
            let cluster = describe(&target.client(env).await?).await?;
            print_line(&format!("Cluster ID: {}", cluster.cluster_id));
        }
        Options::Unregister { target, id } => {
            target.client(env).await?.unregister_broker(NodeId(id)).await?;
            print_line(&format!("Broker {id} is no longer registered."));
        }
        Options::UnregisterController { target, id } => {
            target.client(env).await?.unregister_controller(NodeId(id)).await?;
            print_line(&format!("Controller {id} is no longer registered."));
        }
        Options::ApiVersions(target) => print_api_versions(&target.client(env).await?).await?,
        Options::ListEndpoints { target, include_fenced_brokers } => {
            let are_controllers = target.bootstrap_controller.is_some();
            let mut cluster = describe(&target.client(env).await?).await?;
            cluster.brokers.retain(|(_, is_fenced)| include_fenced_brokers || !is_fenced);
            print_endpoints(cluster, are_controllers);
        }
    }
    Ok(())
}

/// The controllers if the client is pinned to one, or else the brokers.
pub async fn describe(client: &Client<Machine>) -> Result<DescribedCluster, Error> {
    Ok(if client.config().is_pinned {
        client.describe_controllers().await?
    } else {
        client.describe_cluster().await?
    })
}

async fn print_api_versions(client: &Client<Machine>) -> Result<(), Error> {
    let mut nodes = describe(client).await?.brokers;
    nodes.retain(|(_, is_fenced)| !is_fenced);
    nodes.sort_by_key(|(node, _)| node.id);

    for (node, _) in nodes {
        let bootstrap = vec![address(&node.host, node.port)];
        let config = ClientConfig { bootstrap, is_pinned: true, ..client.config().clone() };
        let pinned = Client::new(client.env().clone(), config)?;
        print_versions(&node, pinned.any_broker().await);
    }
    Ok(())
}

fn print_endpoints(cluster: DescribedCluster, are_controllers: bool) {
    let nodes = hash_order(cluster.brokers, DEFAULT_CAPACITY, |(node, _)| node.id.0);
    let host_width = nodes.iter().map(|(node, _)| node.host.len()).max().unwrap_or(0);
    let racks = nodes.iter().filter_map(|(node, _)| node.rack.as_ref());
    let rack_width = racks.map(|rack| rack.chars().count()).max().unwrap_or(NO_RACK_WIDTH);
    let print_row = |[id, host, port, rack, state, kind]: [&str; 6]| {
        let state = if are_controllers { String::new() } else { format!("{state:10} ") };
        print_line(&format!("{id:10} {host:host_width$} {port:10} {rack:rack_width$} {state}{kind:15}"));
    };
    print_row(["ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"]);

    for (node, is_fenced) in nodes {
        print_row([
            &node.id.to_string(),
            &node.host,
            &node.port.to_string(),
            node.rack.as_deref().unwrap_or("null"),
            if is_fenced { "fenced" } else { "unfenced" },
            if are_controllers { "controller" } else { "broker" },
        ]);
    }
}
