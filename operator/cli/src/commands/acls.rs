//! `ottla acls`: add, remove and list ACLs.

use std::collections::BTreeSet;

use clap::{ArgGroup, Args, Subcommand};
use client::Client;
use env::machine::Machine;
use security::acl::{
    Acl, AclFilter, CLUSTER_NAME, Host, Operation, PatternType, Permission, ResourceType, WILDCARD,
};

use crate::operations::acls::{principal, row, user_or_group};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, View};

/// Add, remove and list ACLs.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla acls add --allow shop --producer --topic shop. --prefix
  ottla acls list --principal shop")]
pub enum Acls {
    /// Add ACLs. Adding one that exists changes nothing.
    #[command(after_help = "Examples:
  ottla acls add --allow shop --producer --topic orders
  ottla acls add --allow billing --consumer --topic orders --group billing
  ottla acls add --deny 'User:*' --operation delete --topic '*'")]
    Add(Change),
    /// Remove exactly the ACLs that `add` creates with the same options.
    #[command(after_help = "Examples:
  ottla acls remove --allow shop --operation write --topic orders")]
    Remove(Change),
    List(List),
}

#[derive(Debug, Args)]
struct Resources {
    /// A topic, or * for all; may be repeated
    #[arg(long, value_name = "NAME")]
    topic: Vec<String>,
    /// A consumer group, or * for all; may be repeated
    #[arg(long, value_name = "ID")]
    group: Vec<String>,
    /// A transactional id, or * for all; may be repeated
    #[arg(long, value_name = "ID")]
    transactional_id: Vec<String>,
    /// A delegation token, or * for all; may be repeated
    #[arg(long, value_name = "ID")]
    delegation_token: Vec<String>,
    /// A user whose delegation tokens are created or described, or * for all; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = user_resource)]
    user_principal: Vec<String>,
    /// The cluster
    #[arg(long)]
    cluster: bool,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("principals").args(["allow", "deny"]).multiple(true).required(true))]
#[command(group = ArgGroup::new("rights").args(["operation", "producer", "consumer"]).multiple(true).required(true))]
#[command(group = ArgGroup::new("resource").args(["topic", "group", "transactional_id", "delegation_token", "user_principal", "cluster"]).multiple(true).required(true))]
pub struct Change {
    #[command(flatten)]
    connect: Connect,
    /// A principal to allow, such as shop or User:CN=shop; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = user_or_group)]
    allow: Vec<String>,
    /// A principal to deny; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = user_or_group)]
    deny: Vec<String>,
    /// Operations, such as read, write, describe or all, separated by commas
    #[arg(long, value_delimiter = ',')]
    operation: Vec<Operation>,
    /// Add the operations a producer needs: write, describe and create on topics; write and describe on transactional ids
    #[arg(long, requires = "topic")]
    producer: bool,
    /// Add the operations a consumer needs: read and describe on topics; read on groups
    #[arg(long, requires = "topic")]
    consumer: bool,
    #[command(flatten)]
    resources: Resources,
    /// Treat the resource names as prefixes
    #[arg(long)]
    prefix: bool,
    /// Only for clients from this IP address or subnet, such as 10.0.0.0/8
    #[arg(long, value_name = "ADDRESS", value_parser = host)]
    host: Option<String>,
}

/// Parses the value of `--host` to the text of an ACL.
fn host(text: &str) -> Result<String, String> {
    if text.contains('/') {
        // Only adding validates it, so that a malformed one from an earlier release can be removed.
        return Ok(text.to_owned());
    }

    match Host::parse(text) {
        address @ Host::Address(_) => Ok(address.to_string()),
        _ => Err("this is not an IP address or a subnet".to_owned()),
    }
}

/// List ACLs. With a resource, list those that apply to it, including prefixes and wildcards.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla acls list
  ottla acls list --principal shop --topic orders")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    /// Only the ACLs that name this principal
    #[arg(long, value_parser = user_or_group)]
    principal: Option<String>,
    #[command(flatten)]
    resources: Resources,
    #[command(flatten)]
    output: OutputArgs,
}

/// The name of a `User` resource includes the principal's type, but its wildcard does not.
fn user_resource(text: &str) -> Result<String, String> {
    match text {
        WILDCARD => Ok(text.to_owned()),
        "User:*" => Err("as a resource it matches no user; write * alone for all users".to_owned()),
        _ => principal(text),
    }
}

impl Resources {
    fn named(&self) -> Vec<(ResourceType, &str)> {
        let lists = [
            (ResourceType::Topic, &self.topic),
            (ResourceType::Group, &self.group),
            (ResourceType::TransactionalId, &self.transactional_id),
            (ResourceType::DelegationToken, &self.delegation_token),
            (ResourceType::User, &self.user_principal),
        ];
        let named =
            lists.into_iter().flat_map(|(kind, names)| names.iter().map(move |name| (kind, name.as_str())));
        named.chain(self.cluster.then_some((ResourceType::Cluster, CLUSTER_NAME))).collect()
    }
}

impl Change {
    fn operations(&self, resource_type: ResourceType) -> Result<Vec<Operation>, String> {
        use Operation::{All, Create, Describe, Read, Write};
        let (producer, consumer): (&[_], &[_]) = match resource_type {
            ResourceType::Topic => (&[Write, Describe, Create], &[Read, Describe]),
            ResourceType::TransactionalId => (&[Write, Describe], &[]),
            ResourceType::Group => (&[], &[Read]),
            _ => (&[], &[]),
        };

        let possible = resource_type.operations();
        if let Some(operation) =
            self.operation.iter().find(|operation| **operation != All && !possible.contains(operation))
        {
            return Err(format!(
                "{operation} is not an operation on a {resource_type}; valid operations are {}",
                output::join(possible)
            ));
        }

        let roles =
            producer.iter().filter(|_| self.producer).chain(consumer.iter().filter(|_| self.consumer));
        let operations: Vec<_> = roles.chain(&self.operation).copied().collect();
        if operations.is_empty() {
            Err(format!("no operation is given for the {resource_type}; add --operation"))
        } else {
            Ok(operations)
        }
    }

    fn acls(&self) -> Result<Vec<Acl>, String> {
        let host = self.host.clone().unwrap_or_else(|| WILDCARD.to_owned());
        let allowed = self.allow.iter().map(|principal| (Permission::Allow, principal));
        let principals: Vec<_> =
            allowed.chain(self.deny.iter().map(|principal| (Permission::Deny, principal))).collect();
        let mut acls = BTreeSet::new();
        for (resource_type, name) in self.resources.named() {
            let is_prefix = self.prefix && resource_type != ResourceType::Cluster;
            if name.contains(WILDCARD)
                && resource_type == ResourceType::Topic
                && (is_prefix || name != WILDCARD)
            {
                return Err(format!(
                    "'{name}' matches no topic; * alone means all topics, and --prefix takes a name without *"
                ));
            }
            for operation in self.operations(resource_type)? {
                acls.extend(principals.iter().map(|(permission, principal)| Acl {
                    resource_type,
                    resource_name: name.to_owned(),
                    pattern_type: if is_prefix { PatternType::Prefixed } else { PatternType::Literal },
                    principal: (*principal).clone(),
                    host: host.clone(),
                    operation,
                    permission: *permission,
                }));
            }
        }

        acls.iter().try_for_each(Acl::validate).map_err(|error| error.to_string())?;
        Ok(acls.into_iter().collect())
    }
}

pub async fn run(env: Machine, command: Acls) -> CommandResult {
    let verb = if matches!(command, Acls::Remove(_)) { "remove" } else { "add" };
    let usage = |message: String| CommandError::usage(message, format!("ottla acls {verb} --help"));
    match command {
        Acls::Add(change) => {
            let acls = change.acls().map_err(usage)?;
            for (acl, outcome) in change.connect.client(env)?.create_acls(&acls).await {
                outcome?;
                note(&format!("added {acl}"));
            }
        }
        Acls::Remove(change) => {
            let acls = change.acls().map_err(usage)?;
            let client = change.connect.client(env)?;
            let mut filters = Vec::from_iter(acls.iter().cloned().map(AclFilter::from));
            if change.host.is_some() {
                filters.extend(other_spellings(&client, &acls).await?.into_iter().map(AclFilter::from));
            }

            let removed = client.delete_acls(&filters).await?;
            removed.iter().for_each(|acl| note(&format!("removed {acl}")));
            if removed.is_empty() {
                let message = match acls.len() {
                    1 => "the ACL to remove does not exist".to_owned(),
                    count => format!("found none of the {count} ACLs to remove"),
                };
                return Err(CommandError::new(message, "ottla acls list"));
            }
        }
        Acls::List(args) => list(env, args).await?,
    }
    Ok(0)
}

/// The stored ACLs that differ from one of `acls` only in how their host is written. A filter compares hosts as text.
async fn other_spellings(client: &Client<Machine>, acls: &[Acl]) -> Result<Vec<Acl>, CommandError> {
    let mut found = Vec::new();
    for acl in acls {
        let from_any_host = AclFilter { host: None, ..acl.clone().into() };
        let stored = client.describe_stored_acls(&from_any_host).await?.into_keys();
        found.extend(
            stored.filter(|it| it.host != acl.host && Host::parse(&it.host) == Host::parse(&acl.host)),
        );
    }
    Ok(found)
}

async fn list(env: Machine, args: List) -> Result<(), CommandError> {
    let filter = AclFilter { principal: args.principal, ..Default::default() };
    let resources = args.resources.named();
    let applies = |acl: &Acl| {
        let filter = |(resource_type, name): &(ResourceType, &str)| AclFilter {
            resource_type: *resource_type,
            resource_name: Some((*name).to_owned()),
            pattern_type: PatternType::Match,
            ..Default::default()
        };
        resources.is_empty() || resources.iter().any(|resource| filter(resource).matches(acl))
    };

    let acls = args.connect.client(env)?.describe_stored_acls(&filter).await?;
    let rows = acls.iter().filter(|(acl, _)| applies(acl)).map(|(acl, standing)| {
        let mut row = row(acl);
        if *standing == client::Standing::Suspended {
            row.cells[1] += "(suspended)";
            row.json["suspended"] = true.into();
        }
        row
    });
    let columns = &["PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "PATTERN", "NAME", "HOST"];
    output::print(&View { kind: "Acl", columns, wide_columns: &[], rows: rows.collect() }, args.output)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        change: Change,
    }

    fn acls(options: &str) -> Result<Vec<String>, String> {
        let line =
            Line::try_parse_from(format!("add {options}").split(' ')).map_err(|error| error.to_string())?;
        Ok(line.change.acls()?.iter().map(Acl::to_string).collect())
    }

    #[test]
    fn options_expand_to_acls() {
        assert_eq!(
            acls("--allow shop --consumer --topic shop. --group shop. --prefix --host ::1").unwrap(),
            ["READ TOPIC", "DESCRIBE TOPIC", "READ GROUP"]
                .map(|right| format!("ALLOW User:shop from 0:0:0:0:0:0:0:1 to {right}:PREFIXED:shop."))
        );
    }

    #[test]
    fn an_acl_can_name_a_group() {
        assert!(acls("--allow Group:ops --deny Group:guests --operation read --topic a").is_ok());
        assert!(user_or_group("Group:").is_err() && user_or_group("Role:ops").is_err());
    }

    #[test]
    fn a_user_resource_is_named_by_its_principal() {
        assert_eq!(
            acls("--allow a --operation create-tokens --user-principal shop --user-principal *").unwrap(),
            ["*", "User:shop"]
                .map(|name| format!("ALLOW User:a from * to CREATE_TOKENS USER:LITERAL:{name}"))
        );
    }

    #[test]
    fn acls_that_would_never_apply_are_rejected() {
        for (options, expected) in [
            ("--allow a --operation write --group g", "WRITE is not an operation on a GROUP"),
            ("--allow a --operation read --topic shop.*", "matches no topic"),
            ("--allow user:a --operation read --topic t", "write User:NAME"),
            ("--allow a --producer --topic t --cluster", "no operation is given for the CLUSTER"),
        ] {
            assert!(acls(options).unwrap_err().contains(expected), "{options}");
        }
    }
}
