//! The initial voters of a metadata quorum, from the options of `ottla storage format` and the configuration.

use clap::Args;
use model::node_properties::{Endpoint, HostAndPort, Roles};
use model::{NodeId, Uuid};
use storage::{ControllerEndpoint, InitialController, InitialControllers};

use super::FORMAT_HELP;
use super::config::Config;
use crate::terminal::failure::{CommandError, note};

/// The options that define the initial voters.
#[derive(Debug, Args)]
pub struct QuorumArgs {
    /// Make this node the only voter of a new quorum
    #[arg(short, long, conflicts_with = "initial_controllers")]
    standalone: bool,
    /// The voters of a new quorum, the same list for each of them: id@host:port:directory-id,…
    #[arg(short = 'I', long, value_name = "VOTERS", value_parser = voters)]
    initial_controllers: Vec<Voters>,
    /// Do not bootstrap a quorum: the node joins the existing one at controller.quorum.bootstrap.servers
    #[arg(short = 'N', long, conflicts_with_all = ["standalone", "initial_controllers"])]
    no_initial_controllers: bool,
    /// The controller listener, as NAME://host:port, instead of the one in the configuration
    #[arg(long, value_name = "LISTENER", value_parser = listener)]
    controller_listener: Option<Endpoint>,
}

/// One value of `--initial-controllers`.
#[derive(Clone, Debug)]
struct Voters(Vec<Voter>);

#[derive(Clone, Debug)]
struct Voter {
    node_id: NodeId,
    at: HostAndPort,
    directory_id: Uuid,
}

fn voters(text: &str) -> Result<Voters, &'static str> {
    let voter = |text: &str| {
        let (id, rest) = text.split_once('@')?;
        let (address, directory_id) = rest.rsplit_once(':')?;
        Some(Voter {
            node_id: NodeId(id.parse().ok().filter(|id: &i32| *id >= 0)?),
            at: HostAndPort::parse(address)?,
            directory_id: directory_id.parse().ok()?,
        })
    };
    let voters: Option<Vec<Voter>> =
        text.split(',').map(str::trim).filter(|text| !text.is_empty()).map(voter).collect();
    voters.filter(|voters| !voters.is_empty()).map(Voters).ok_or(
        "write each voter as id@host:port:directory-id, as in 1@localhost:9093:$(ottla storage random-uuid)",
    )
}

fn listener(text: &str) -> Result<Endpoint, &'static str> {
    Endpoint::parse(text).ok_or("write it as NAME://host:port, as in CONTROLLER://localhost:9093")
}

impl QuorumArgs {
    /// The voters to write into the metadata directory of this node.
    pub fn initial_controllers(
        self,
        config: &Config,
        node_id: NodeId,
        roles: Roles,
    ) -> Result<InitialControllers, CommandError> {
        let usage = |message: &str| Err(CommandError::usage(message, FORMAT_HELP));
        let voters: Vec<Voter> = self.initial_controllers.into_iter().flat_map(|voters| voters.0).collect();
        if !self.standalone && voters.is_empty() {
            if self.no_initial_controllers || config.has_static_voters() || roles == Roles::Broker {
                return Ok(InitialControllers::External);
            }
            return usage(
                "specify the initial voters: --standalone for this node alone, --initial-controllers for several nodes, or \
                 --no-initial-controllers to join an existing quorum",
            );
        }

        if config.has_static_voters() {
            return usage(
                "controller.quorum.voters already lists the voters; remove it, or omit --standalone and --initial-controllers",
            );
        }

        let own = voters.iter().find(|voter| voter.node_id == node_id);
        if roles == Roles::Broker && (self.standalone || own.is_some()) {
            return usage(&format!(
                "node {node_id} cannot be a voter, because process.roles=broker; leave out --standalone and --initial-controllers"
            ));
        }

        if self.standalone {
            let Endpoint { name, at } =
                self.controller_listener.map_or_else(|| config.controller_listener(), Ok)?;
            // As in Kafka: a wildcard address cannot be connected to.
            let host =
                if at.host.is_empty() || at.host == "0.0.0.0" { "localhost".to_owned() } else { at.host };
            return Ok(InitialControllers::Standalone(ControllerEndpoint {
                listener: name,
                host,
                port: at.port,
            }));
        }

        let mut ids = std::collections::BTreeSet::new();
        if let Some(twice) = voters.iter().find(|voter| !ids.insert(voter.node_id)) {
            return usage(&format!("--initial-controllers names node {} twice", twice.node_id));
        }

        match own {
            Some(own) if own.directory_id.is_reserved() => {
                let message = format!(
                    "--initial-controllers: the directory ID {} of node {node_id} is reserved; use a random one",
                    own.directory_id
                );
                return Err(CommandError::usage(message, "ottla storage random-uuid"));
            }
            None if roles != Roles::Broker => {
                note(&format!(
                    "warning: node {node_id} is not in --initial-controllers, so it starts as an observer of the quorum"
                ));
            }
            _ => {}
        }

        let listener =
            self.controller_listener.map_or_else(|| config.controller_listener_name(), |given| given.name);
        let listed = voters.into_iter().map(|Voter { node_id, at, directory_id }| InitialController {
            node_id,
            directory_id,
            endpoint: ControllerEndpoint { listener: listener.clone(), host: at.host, port: at.port },
        });
        Ok(InitialControllers::Listed(listed.collect()))
    }
}
