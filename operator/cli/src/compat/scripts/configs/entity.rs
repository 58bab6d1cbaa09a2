//! The entities that the flags of `kafka-configs` name.

use std::net::ToSocketAddrs;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use client::ConfigResourceType;

use crate::compat::scripts::{Error, joined};

/// What has configs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntityType {
    Topics,
    Clients,
    Users,
    Brokers,
    BrokerLoggers,
    Ips,
    ClientMetrics,
    Groups,
}

/// Each type's value of `--entity-type`, its own flag, and the flag for its default entity.
const TYPES: [(EntityType, &str, &str, Option<&str>); 8] = [
    (EntityType::Topics, "topics", "topic", None),
    (EntityType::Clients, "clients", "client", Some("client-defaults")),
    (EntityType::Users, "users", "user", Some("user-defaults")),
    (EntityType::Brokers, "brokers", "broker", Some("broker-defaults")),
    (EntityType::BrokerLoggers, "broker-loggers", "broker-logger", None),
    (EntityType::Ips, "ips", "ip", Some("ip-defaults")),
    (EntityType::ClientMetrics, "client-metrics", "client-metrics", None),
    (EntityType::Groups, "groups", "group", None),
];

impl EntityType {
    pub fn plural(self) -> &'static str {
        TYPES[self as usize].1
    }

    pub fn singular(self) -> &'static str {
        &self.plural()[..self.plural().len() - 1]
    }

    /// `None` for the types that have quotas.
    pub fn resource_type(self) -> Option<ConfigResourceType> {
        match self {
            Self::Topics => Some(ConfigResourceType::Topic),
            Self::Brokers => Some(ConfigResourceType::Broker),
            Self::BrokerLoggers => Some(ConfigResourceType::BrokerLogger),
            Self::ClientMetrics => Some(ConfigResourceType::ClientMetrics),
            Self::Groups => Some(ConfigResourceType::Group),
            Self::Clients | Self::Users | Self::Ips => None,
        }
    }
}

/// A type and a name. The name is empty for the default entity, and `None` for all entities of the type.
pub type Entity = (EntityType, Option<String>);

/// The flags as given. Types and names pair up by their order, which clap's derived parser does not keep.
#[derive(Debug)]
pub struct Entities {
    types: Vec<String>,
    names: Vec<String>,
    by_own_flag: Vec<Entity>,
}

impl Args for Entities {
    fn augment_args(command: Command) -> Command {
        let flag = |name: &'static str| Arg::new(name).long(name);
        let types = joined(TYPES.map(|(_, plural, ..)| plural), ", ");
        let mut command = command
            .arg(
                flag("entity-type")
                    .value_name("TYPE")
                    .action(ArgAction::Append)
                    .help(format!("One of {types}; users and clients may be combined")),
            )
            .arg(
                flag("entity-name")
                    .value_name("NAME")
                    .action(ArgAction::Append)
                    .help("The entity of that type [default: all]"),
            )
            .arg(
                flag("entity-default")
                    .num_args(0)
                    .default_missing_value("")
                    .action(ArgAction::Append)
                    .help("The default entity of that type"),
            );

        for (_, plural, own, default) in TYPES {
            command = command.arg(
                flag(own)
                    .value_name("NAME")
                    .help(format!("Short for --entity-type {plural} --entity-name NAME")),
            );
            command = command.args(default.map(|default| {
                flag(default)
                    .action(ArgAction::SetTrue)
                    .help(format!("Short for --entity-type {plural} --entity-default"))
            }));
        }
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for Entities {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let values = |id| matches.get_many::<String>(id).into_iter().flatten().cloned();
        let placed = |id| matches.indices_of(id).into_iter().flatten().zip(values(id));
        let mut names: Vec<(usize, String)> = placed("entity-name").chain(placed("entity-default")).collect();
        names.sort();
        let named = TYPES.iter().filter_map(|(kind, _, own, _)| Some((*kind, Some(values(own).next()?))));
        let defaults = TYPES.iter().filter(|(.., default)| default.is_some_and(|id| matches.get_flag(id)));
        Ok(Self {
            types: values("entity-type").collect(),
            names: names.into_iter().map(|(_, name)| name).collect(),
            by_own_flag: named.chain(defaults.map(|(kind, ..)| (*kind, Some(String::new())))).collect(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|parsed| *self = parsed)
    }
}

impl Entities {
    /// One entity, or a user and a client.
    pub fn checked(&self, is_alter: bool) -> Result<Vec<Entity>, Error> {
        let mut entities = self.by_own_flag.clone();
        if !entities.is_empty() && (!self.types.is_empty() || !self.names.is_empty()) {
            return Err(Error::usage(
                "use either --entity-type with --entity-name, or a flag such as --topic, but not both",
            ));
        }

        for (index, name) in self.types.iter().enumerate() {
            let Some((kind, ..)) = TYPES.iter().find(|(_, plural, ..)| plural == name) else {
                let known = joined(TYPES.map(|(_, plural, ..)| plural), ", ");
                return Err(Error::usage(format!("--entity-type: '{name}' is not one of {known}")));
            };
            entities.push((*kind, self.names.get(index).cloned()));
        }

        use EntityType::{BrokerLoggers, Brokers, Clients, Ips, Users};
        match entities.as_slice() {
            [] => return Err(Error::usage("--entity-type is missing")),
            [_] | [(Users, _), (Clients, _)] | [(Clients, _), (Users, _)] => {}
            _ => return Err(Error::usage("only the entity types users and clients can be combined")),
        }

        if self.names.len() > self.types.len() {
            return Err(Error::usage("each --entity-name or --entity-default needs an --entity-type"));
        }

        for (kind, name) in &entities {
            let problem = match (kind, name.as_deref()) {
                (_, None) if is_alter || *kind == BrokerLoggers => "--entity-name is missing",
                (_, Some("")) if TYPES[*kind as usize].3.is_none() => {
                    "there is no default entity; use --entity-name"
                }
                (_, None | Some("")) => continue,
                (Brokers | BrokerLoggers, Some(id)) if id.parse::<i32>().is_err() => {
                    "the name must be a broker id"
                }
                (Ips, Some(host)) if (host, 0).to_socket_addrs().is_err() => {
                    "the name must be an IP address or a known host"
                }
                _ => continue,
            };
            return Err(Error::usage(format!("--entity-type {}: {problem}", kind.plural())));
        }
        Ok(entities)
    }
}
