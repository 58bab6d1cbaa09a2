//! `kafka-metadata-quorum`.

mod describe;

use std::path::Path;

use clap::{Parser, Subcommand};
use client::ControllerListener;
use env::Env;
use env::machine::Machine;
use model::node_properties::{self, Directories, Roles};
use model::properties::{ConfigError, Properties};
use model::{NodeId, Uuid};
use storage::MetaProperties;

use super::connection::{Bootstrap, Settings, address};
use super::{Error, cluster, joined, print_line};

/// Describe the metadata quorum, or add or remove a voter.
#[derive(Debug, Parser)]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Bootstrap controllers, in place of brokers
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server")]
    bootstrap_controller: Option<String>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Describe the quorum
    #[command(infer_long_args = true)]
    Describe {
        /// Print the leader, the voters and the largest lag
        #[arg(long, required_unless_present = "replication", conflicts_with_all = ["replication", "human_readable"])]
        status: bool,
        /// Print the progress of each voter and observer
        #[arg(long)]
        replication: bool,
        /// With --replication, print ages in place of timestamps
        #[arg(long)]
        human_readable: bool,
    },
    /// Add the controller whose configuration --command-config names; run it on that controller's machine
    AddController {
        /// Only print the change
        #[arg(long)]
        dry_run: bool,
    },
    /// Remove a controller from the voters
    RemoveController {
        /// Its node id
        #[arg(long, short = 'i', value_parser = clap::value_parser!(i32).range(0..))]
        controller_id: i32,
        /// Its directory id, which describe shows
        #[arg(long, short = 'd', allow_hyphen_values = true)]
        controller_directory_id: Uuid,
        /// Only print the change
        #[arg(long)]
        dry_run: bool,
        /// Remove its registration too
        #[arg(long)]
        unregister: bool,
    },
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let Options { bootstrap, bootstrap_controller, action } = options;
    let connect = bootstrap.client_or_controller(env.clone(), bootstrap_controller.as_deref(), None);
    match action {
        Action::Describe { status: true, .. } => {
            let client = connect.await?;
            let cluster_id = cluster::describe(&client).await?.cluster_id;
            print_line(&describe::status(&cluster_id, &client.describe_quorum().await?)?);
        }
        Action::Describe { human_readable, .. } => {
            let quorum = connect.await?.describe_quorum().await?;
            print_line(&describe::replication(&quorum, human_readable.then(|| env.wall_clock()))?);
        }
        Action::AddController { dry_run } => {
            let path = bootstrap.command_config.as_deref().ok_or_else(|| {
                Error::usage(
                    "add-controller needs --command-config, with the configuration of the new controller",
                )
            })?;
            let (id, directory_id, listeners) = read_controller(&env, path).await?;

            if !dry_run {
                let client = connect.await?;
                let quorum = client.describe_quorum().await?;
                if quorum.voters.iter().any(|voter| voter.id == id) {
                    return Err(Error::failed(format!(
                        "controller {id} is already a voter; see describe --status"
                    )));
                }
                client.add_voter(id, directory_id, &listeners).await?;
            }

            let verb = if dry_run { "DRY RUN of adding" } else { "Added" };
            let endpoints = joined(listeners.iter().map(endpoint), ", ");
            print_line(&format!(
                "{verb} controller {id} with directory id {directory_id} and endpoints: {endpoints}"
            ));
        }
        Action::RemoveController {
            controller_id: id,
            controller_directory_id: directory_id,
            dry_run: true,
            unregister,
        } => {
            print_line(&format!(
                "DRY RUN of removing KRaft controller {id} with directory id {directory_id}"
            ));
            if unregister {
                print_line(&format!("DRY RUN of unregistering KRaft controller {id}"));
            }
        }
        Action::RemoveController {
            controller_id: id,
            controller_directory_id: directory_id,
            unregister,
            ..
        } => {
            let client = connect.await?;
            let quorum = client.describe_quorum().await?;
            if !quorum.voters.iter().any(|voter| (voter.id.0, voter.directory_id) == (id, directory_id)) {
                return Err(Error::failed(format!(
                    "controller {id} with directory id {directory_id} is not a voter; see describe --status"
                )));
            }

            client.remove_voter(NodeId(id), directory_id).await?;
            print_line(&format!("Removed KRaft controller {id} with directory id {directory_id}"));

            if unregister {
                client.unregister_controller(NodeId(id)).await.map_err(|error| {
                    Error::failed(format!(
                        "{error}; to try again, run kafka-cluster unregister-controller --id {id}"
                    ))
                })?;
                print_line(&format!("Unregistered KRaft controller {id}"));
            }
        }
    }
    Ok(())
}

fn endpoint(listener: &ControllerListener) -> String {
    format!("{}://{}", listener.name, address(&listener.host, listener.port))
}

/// The node id, directory id and listeners of the controller that `path` configures.
async fn read_controller(
    env: &Machine,
    path: &Path,
) -> Result<(NodeId, Uuid, Vec<ControllerListener>), Error> {
    let properties = Settings::read(Some(path), &[])?.into_properties();
    let invalid = |error: ConfigError| Error::failed(format!("{}: {error}", path.display()));
    let id = node_properties::node_id(&properties).map_err(invalid)?;
    let listeners = controller_listeners(&properties).map_err(invalid)?;
    let directories = Directories::read(&properties).map_err(invalid)?.find_kafkas_spelling(Path::exists);
    let directory = &directories.all[0];
    let unreadable = |reason: String| {
        Error::failed(format!("cannot read the directory id of {}: {reason}", directory.display()))
    };
    let meta = MetaProperties::read(env, directory).await.map_err(|error| unreadable(error.to_string()))?;
    let directory_id = meta.and_then(|meta| meta.directory_id);
    let advice = "it has none; format and start the controller, then run this on its machine";
    Ok((id, directory_id.ok_or_else(|| unreadable(advice.to_owned()))?, listeners))
}

fn controller_listeners(properties: &Properties) -> Result<Vec<ControllerListener>, ConfigError> {
    let names = node_properties::controller_listener_names(properties);
    if node_properties::roles(properties)? == Roles::Broker || names.is_empty() {
        let message = "the node is not a controller; check process.roles and controller.listener.names";
        return Err(ConfigError::at(properties, "process.roles", message));
    }

    let mut endpoints = node_properties::endpoints(properties, "advertised.listeners")?;
    endpoints.extend(node_properties::endpoints(properties, "listeners")?);
    let listener = |name: String| match endpoints.iter().find(|endpoint| endpoint.name == name) {
        Some(found) => {
            let host = if found.at.host.is_empty() { "localhost" } else { &found.at.host };
            Ok(ControllerListener { name, host: host.to_owned(), port: found.at.port })
        }
        None => Err(ConfigError::at(properties, "listeners", format!("listeners has no {name}; add it"))),
    };
    names.into_iter().map(listener).collect()
}
