//! `kafka-acls`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;

use clap::{ArgGroup, Parser};
use client::Client;
use env::machine::Machine;
use security::acl::{
    Acl, AclFilter, CLUSTER_NAME, Operation, PatternType, Permission, ResourceType, WILDCARD,
};

use super::connection::Bootstrap;
use super::{Error, joined, print_line, warn_of_no_effect};

/// Add, remove or list ACLs.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").required(true))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Controllers to connect to in place of brokers
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server")]
    bootstrap_controller: Option<String>,
    /// Add ACLs
    #[arg(long, group = "action")]
    add: bool,
    /// Remove ACLs; without a principal, all ACLs of the resources
    #[arg(long, group = "action")]
    remove: bool,
    /// List the ACLs of the resources, or of all
    #[arg(long, group = "action")]
    #[arg(conflicts_with_all = ["producer", "consumer", "allow_host", "allow_principal", "deny_host", "deny_principal"])]
    list: bool,
    /// A topic, or * for all; may be repeated, like the other resources
    #[arg(long)]
    topic: Vec<String>,
    /// A group
    #[arg(long)]
    group: Vec<String>,
    /// The cluster
    #[arg(long)]
    cluster: bool,
    /// A transactional id
    #[arg(long, value_name = "ID")]
    transactional_id: Vec<String>,
    /// A delegation token
    #[arg(long, value_name = "ID")]
    delegation_token: Vec<String>,
    /// A user, as a resource
    #[arg(long, value_name = "PRINCIPAL")]
    user_principal: Vec<String>,
    /// literal or prefixed; for --list and --remove also any or match
    #[arg(long, value_name = "TYPE", default_value = "literal")]
    resource_pattern_type: PatternType,
    /// Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs and so on; may be repeated [default: All]
    #[arg(long, value_parser = |name: &str| name.trim().parse::<Operation>())]
    operation: Vec<Operation>,
    /// A principal to allow, such as User:alice; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = principal)]
    allow_principal: Vec<String>,
    /// An address from which it is allowed [default: *]
    #[arg(long, value_name = "HOST")]
    allow_host: Vec<String>,
    /// A principal to deny; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = principal)]
    deny_principal: Vec<String>,
    /// An address from which it is denied [default: *]
    #[arg(long, value_name = "HOST")]
    deny_host: Vec<String>,
    /// With --list: only this principal's ACLs; may be repeated
    #[arg(long, value_parser = principal, conflicts_with_all = ["add", "remove"])]
    principal: Vec<String>,
    /// The operations of a producer: Write, Describe and Create on the topics, Write and Describe on transactional ids
    #[arg(long, requires = "topic", conflicts_with_all = ["operation", "deny_principal", "deny_host"])]
    producer: bool,
    /// With --producer: also IdempotentWrite on the cluster
    #[arg(long, requires = "producer")]
    idempotent: bool,
    /// The operations of a consumer: Read and Describe on the topics, Read on the groups
    #[arg(long, requires = "topic", requires = "group", conflicts_with_all = ["operation", "deny_principal", "deny_host"])]
    consumer: bool,
    /// Remove without asking
    #[arg(long)]
    force: bool,
}

/// A resource pattern: its type, name and pattern type.
type Resource = (ResourceType, String, PatternType);
/// Who may do what: principal, host, operation and permission.
type Entry = (String, String, Operation, Permission);

fn principal(text: &str) -> Result<String, &'static str> {
    text.contains(':').then(|| text.trim().to_owned()).ok_or("write it as TYPE:NAME, such as User:alice")
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    options.check()?;
    let changes = if options.list { BTreeMap::new() } else { options.changes()? };
    let client =
        options.bootstrap.client_or_controller(env, options.bootstrap_controller.as_deref(), None).await?;
    if options.list {
        return list(&client, &options).await;
    }

    for (resource, entries) in &changes {
        if options.add {
            add(&client, resource, entries).await?
        } else {
            remove(&client, resource, entries, options.force).await?
        }
    }
    Ok(())
}

impl Options {
    fn check(&self) -> Result<(), Error> {
        let is_literal = self.resource_pattern_type == PatternType::Literal;
        if self.consumer && !self.producer && (self.cluster || !self.transactional_id.is_empty()) {
            return Err(Error::usage(
                "--consumer takes only --topic and --group; add other ACLs in another command",
            ));
        }

        if self.add && !is_literal && self.resource_pattern_type != PatternType::Prefixed {
            return Err(Error::usage("--add needs --resource-pattern-type literal or prefixed"));
        }

        let has_principal = !self.allow_principal.is_empty() || !self.deny_principal.is_empty();
        for (is_given, flag, reason) in [
            (self.cluster && !is_literal, "--cluster", "the cluster has only the pattern type literal"),
            (
                self.cluster && self.producer,
                "--cluster",
                "--producer covers only topics and transactional ids",
            ),
            (!self.group.is_empty() && self.producer && !self.consumer, "--group", "add --consumer"),
            (
                !self.allow_host.is_empty() && self.allow_principal.is_empty(),
                "--allow-host",
                "it needs --allow-principal",
            ),
            (
                !self.deny_host.is_empty() && self.deny_principal.is_empty(),
                "--deny-host",
                "it needs --deny-principal",
            ),
            (
                !self.operation.is_empty() && !has_principal,
                "--operation",
                "without a principal, all operations are selected",
            ),
        ] {
            if is_given {
                warn_of_no_effect(flag, reason);
            }
        }
        Ok(())
    }

    fn resources(&self) -> BTreeSet<Resource> {
        let pattern_type = self.resource_pattern_type;
        let named = [
            (ResourceType::Topic, &self.topic),
            (ResourceType::Group, &self.group),
            (ResourceType::TransactionalId, &self.transactional_id),
            (ResourceType::DelegationToken, &self.delegation_token),
            (ResourceType::User, &self.user_principal),
        ];

        let named = named.into_iter().flat_map(|(kind, names)| {
            names.iter().map(move |name| (kind, name.trim().to_owned(), pattern_type))
        });
        let has_cluster = self.idempotent || (self.cluster && pattern_type == PatternType::Literal);
        named
            .chain(
                has_cluster.then(|| (ResourceType::Cluster, CLUSTER_NAME.to_owned(), PatternType::Literal)),
            )
            .collect()
    }

    /// The operations on a resource of this type.
    fn operations(&self, kind: ResourceType) -> Vec<Operation> {
        use Operation::{All, Create, Describe, IdempotentWrite, Read, Write};
        if !self.producer && !self.consumer {
            return if self.operation.is_empty() { vec![All] } else { self.operation.clone() };
        }

        let roles: [(bool, ResourceType, &[Operation]); 5] = [
            (self.producer, ResourceType::Topic, &[Write, Describe, Create]),
            (self.producer, ResourceType::TransactionalId, &[Write, Describe]),
            (self.idempotent, ResourceType::Cluster, &[IdempotentWrite]),
            (self.consumer, ResourceType::Topic, &[Read, Describe]),
            (self.consumer, ResourceType::Group, &[Read]),
        ];

        roles
            .iter()
            .filter(|(is_given, known, _)| *is_given && *known == kind)
            .flat_map(|(.., operations)| operations.to_vec())
            .collect()
    }

    /// The entries to add to or remove from each resource.
    fn changes(&self) -> Result<BTreeMap<Resource, BTreeSet<Entry>>, Error> {
        let mut changes = BTreeMap::new();
        for resource in self.resources() {
            let kind = resource.0;
            let operations = self.operations(resource.0);
            let mut entries = BTreeSet::new();
            for (permission, principals, hosts) in [
                (Permission::Allow, &self.allow_principal, &self.allow_host),
                (Permission::Deny, &self.deny_principal, &self.deny_host),
            ] {
                let hosts: Vec<&str> = if hosts.is_empty() {
                    vec![WILDCARD]
                } else {
                    hosts.iter().map(|host| host.trim()).collect()
                };
                for (principal, host) in
                    principals.iter().flat_map(|principal| hosts.iter().map(move |host| (principal, host)))
                {
                    entries.extend(
                        operations
                            .iter()
                            .map(|operation| (principal.clone(), (*host).to_owned(), *operation, permission)),
                    );
                }
            }

            if let Some((_, _, operation, _)) = entries
                .iter()
                .find(|entry| entry.2 != Operation::All && !kind.operations().contains(&entry.2))
            {
                return Err(Error::usage(format!(
                    "{operation} is not an operation on a {kind}, which has {} and ALL",
                    joined(kind.operations(), ", ")
                )));
            }

            if !operations.is_empty() {
                changes.insert(resource, entries);
            }
        }

        if changes.is_empty() {
            return Err(Error::usage(
                "name a resource with --topic, --group, --cluster or --transactional-id",
            ));
        }

        if self.add && changes.values().any(BTreeSet::is_empty) {
            return Err(Error::usage("--add needs --allow-principal or --deny-principal"));
        }
        Ok(changes)
    }
}

fn pattern((kind, name, pattern_type): &Resource) -> String {
    format!("ResourcePattern(resourceType={kind}, name={name}, patternType={pattern_type})")
}

fn entry((principal, host, operation, permission): &Entry) -> String {
    format!("(principal={principal}, host={host}, operation={operation}, permissionType={permission})")
}

fn lines<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> String {
    joined(entries.into_iter().map(|one| format!("\t{}", entry(one))), "\n")
}

fn acl(resource: &Resource, entry: &Entry) -> Acl {
    let (resource_type, resource_name, pattern_type) = resource.clone();
    let (principal, host, operation, permission) = entry.clone();
    Acl { resource_type, resource_name, pattern_type, principal, host, operation, permission }
}

/// Selects all entries of a resource.
fn filter((resource_type, name, pattern_type): &Resource) -> AclFilter {
    AclFilter {
        resource_type: *resource_type,
        resource_name: Some(name.clone()),
        pattern_type: *pattern_type,
        ..AclFilter::default()
    }
}

async fn add(client: &Client<Machine>, resource: &Resource, entries: &BTreeSet<Entry>) -> Result<(), Error> {
    let existing = client.describe_acls(&filter(resource)).await?;
    let (present, missing): (Vec<&Entry>, Vec<&Entry>) =
        entries.iter().partition(|one| existing.contains(&acl(resource, one)));
    for one in present {
        print_line(&format!("Acl (pattern={}, entry={}) already exists.", pattern(resource), entry(one)));
    }
    if missing.is_empty() {
        return Ok(());
    }

    let acls: Vec<Acl> = missing.iter().map(|one| acl(resource, one)).collect();
    print_line(&format!("Adding ACLs for resource `{}`: \n {}\n", pattern(resource), lines(missing)));
    client.create_acls(&acls).await.into_iter().try_for_each(|(_, outcome)| Ok(outcome?))
}

async fn remove(
    client: &Client<Machine>,
    resource: &Resource,
    entries: &BTreeSet<Entry>,
    is_forced: bool,
) -> Result<(), Error> {
    let (question, filters) = if entries.is_empty() {
        ("delete all ACLs for".to_owned(), vec![filter(resource)])
    } else {
        (
            format!("remove ACLs: \n {}\n from", lines(entries)),
            entries.iter().map(|one| AclFilter::from(acl(resource, one))).collect(),
        )
    };
    if !is_forced {
        print_line(&format!(
            "Are you sure you want to {question} resource filter `{}`? (y/n)",
            pattern(resource)
        ));
        let mut answer = String::new();
        if !std::io::stdin().is_terminal() || std::io::stdin().read_line(&mut answer).is_err() {
            return Err(Error::failed("there is no terminal to answer on; add --force"));
        }
        if !answer.trim().eq_ignore_ascii_case("y") {
            return Ok(());
        }
    }
    Ok(client.delete_acls(&filters).await.map(drop)?)
}

async fn list(client: &Client<Machine>, options: &Options) -> Result<(), Error> {
    let mut filters: Vec<AclFilter> = options.resources().iter().map(filter).collect();
    if filters.is_empty() {
        filters.push(AclFilter::default());
    }

    let mut found: BTreeMap<Resource, BTreeSet<Entry>> = BTreeMap::new();
    for filter in &filters {
        for acl in client.describe_acls(filter).await? {
            let entries = found.entry((acl.resource_type, acl.resource_name, acl.pattern_type)).or_default();
            entries.insert((acl.principal, acl.host, acl.operation, acl.permission));
        }
    }

    let print = |principal: Option<&String>| {
        for (resource, entries) in &found {
            let entries =
                lines(entries.iter().filter(|entry| principal.is_none_or(|principal| *principal == entry.0)));
            if !entries.is_empty() {
                print_line(&format!("Current ACLs for resource `{}`:\n{entries}\n", pattern(resource)));
            }
        }
    };
    if options.principal.is_empty() {
        print(None);
    }
    for principal in BTreeSet::from_iter(&options.principal) {
        print_line(&format!("ACLs for principal `{principal}`"));
        print(Some(principal));
    }
    Ok(())
}
