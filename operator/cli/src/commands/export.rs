//! `ottla export`: prints the topics, users and groups of any Kafka as resources.
//!
//! It only reads, and only with Kafka's own APIs. Applying the output changes nothing in that cluster: what a resource
//! cannot describe exactly is not declared at all, and is named instead. Applied to another cluster, it allows nothing
//! that this one denies.

mod declared;
mod denials;
mod groups;
pub mod manifest;
#[cfg(test)]
mod tests;
pub mod topics;
mod users;

use std::path::PathBuf;

use admin::terminal::printable;
use clap::{Args, ValueEnum};
use client::ClientError;
use env::machine::Machine;

use crate::session::connect::Connect;
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, counted};
use declared::Declared;
use manifest::{Manifest, ManifestFormat, resource_names};

/// Print the topics, ACLs, quotas and group configs of any Kafka as resources. Applying them changes nothing.
///
/// Needs Describe and DescribeConfigs on the cluster, its topics and its groups. Passwords cannot be exported. What is
/// left out is named on standard error, and in comments of the YAML.
#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: something could not be read, or an ACL, a quota or a user was left out.

Examples:
  ottla export --cluster legacy --command-config admin.properties --exclude-user admin > kafka.yaml
  ottla export --cluster legacy --only users --exclude-user broker
  kubectl get kafkatopics.ottla.dev,kafkausers.ottla.dev,kafkagroups.ottla.dev -A -o yaml |
    ottla export --cluster main --not-in -")]
pub struct Export {
    #[command(flatten)]
    connect: Connect,
    /// The KafkaExternalCluster or KafkaCluster that the resources belong to
    #[arg(long, value_name = "NAME")]
    cluster: String,
    /// What to export, separated by commas
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        value_name = "KINDS",
        default_value = "topics,users,groups"
    )]
    only: Vec<Part>,
    /// A user to leave out on purpose, such as this login or that of the brokers; may be repeated
    #[arg(long, value_name = "NAME")]
    exclude_user: Vec<String>,
    /// Leave out what these manifests declare for the cluster: a file, a directory, or - for standard input; may be repeated
    #[arg(long, value_name = "FILE")]
    not_in: Vec<PathBuf>,
    /// Output format
    #[arg(long = "as", value_enum, default_value_t)]
    format: ManifestFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Part {
    Topics,
    Users,
    Groups,
}

/// What the output lacks.
#[derive(Debug, Default)]
struct Omissions {
    /// What the cluster did not reveal.
    unread: Vec<String>,
    /// The topics, groups and configs that no resource can express.
    left_out: Vec<String>,
    /// The ACLs, quotas and users that no resource can express, or not without allowing more.
    access_left_out: Vec<String>,
    /// What is left out by design.
    notes: Vec<String>,
}

pub async fn run(env: Machine, args: Export) -> CommandResult {
    if !manifest::is_resource_name(&args.cluster) {
        let message = "--cluster is the name of a resource: use lower-case letters, digits, '-' and '.'";
        return Err(CommandError::usage(message, "ottla export --help"));
    }
    let declared = Declared::read(&args.not_in, &args.cluster)?;
    let client = args.connect.client(env)?;
    client.refresh().await?;

    let mut omissions = Omissions::default();
    let mut documents = String::new();
    let mut counts = Vec::new();
    for part in Part::value_variants().iter().filter(|part| args.only.contains(part)) {
        let (noun, manifests) = match part {
            Part::Topics => ("topic", topics::read(&client, &declared.topics, &mut omissions).await?),
            Part::Users => {
                ("user", users::read(&client, &args.exclude_user, &declared.users, &mut omissions).await)
            }
            Part::Groups => {
                let mut groups = groups::read(&client, &mut omissions).await;
                groups.retain(|group| !declared.groups.contains(&group.kafka_name));
                ("group", groups)
            }
        };
        for (manifest, name) in manifests.iter().zip(resource_names(&manifests, noun)) {
            documents += &manifest.print(&name, &args.cluster, args.format);
        }
        counts.push(counted(manifests.len(), noun));
    }

    let lines = omissions.lines();
    if args.format == ManifestFormat::Yaml {
        output::write(&String::from_iter(lines.iter().flat_map(|line| ["# ", line, "\n"])))?;
    }
    output::write(&documents)?;
    lines.iter().for_each(|line| note(line));
    note(&format!("exported {}", counts.join(", ")));

    let is_incomplete = !omissions.unread.is_empty() || !omissions.access_left_out.is_empty();
    Ok(if is_incomplete { failure::DIFFERENT } else { 0 })
}

impl Omissions {
    /// The result of a request for `subject`. A failure is recorded, and a denial with the `permission` that it needs.
    fn read<T>(&mut self, subject: &str, permission: &str, result: Result<T, ClientError>) -> Option<T> {
        match &result {
            Err(error) if error.is_denied() => {
                self.unread.push(format!("{subject}: this login needs {permission}"))
            }
            Err(error) => self.unread.push(format!("{subject}: {error}")),
            Ok(_) => {}
        }
        result.ok()
    }

    /// The manifest, unless Kubernetes would refuse it.
    fn accept(&mut self, subject: &str, manifest: Manifest) -> Option<Manifest> {
        let Some(refusal) = manifest.refusal() else { return Some(manifest) };
        let left_out = if manifest.is_user() { &mut self.access_left_out } else { &mut self.left_out };
        left_out.push(format!("{subject}: its resource would be refused ({refusal})"));
        None
    }

    /// One line for each omission, which is safe in a terminal and in a comment.
    fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (label, messages) in [
            ("not read", &self.unread),
            ("left out", &self.access_left_out),
            ("left out", &self.left_out),
            ("note", &self.notes),
        ] {
            for message in messages {
                lines.push(format!("{label}: {}", printable(message).replace(manifest::NOT_IN_YAML, " ")));
            }
        }
        lines
    }
}
