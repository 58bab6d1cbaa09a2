//! `ottla schemas register` and `check`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use local::shell::quote;
use registry_client::{NewSchema, Reference, Registry, Version, code};
use serde_json::json;

use super::file::{self, TypeArg};
use crate::session::registry::{RegistryConnect, about, split_version};
use crate::terminal::failure::{self, CommandError, CommandResult, note};
use crate::terminal::output::{self, Format, OutputArgs, Row, View};

/// Register a schema as the next version of a subject, unless the subject has it already.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas register orders-value order.avsc
  ottla schemas register orders-value order.proto --reference money.proto=money
  cat order.schema | ottla schemas register orders-value - --type json")]
pub struct Register {
    #[command(flatten)]
    connect: RegistryConnect,
    #[command(flatten)]
    candidate: Candidate,
    #[command(flatten)]
    output: OutputArgs,
}

/// Check a schema against a subject's compatibility level, and exit 3 if it is incompatible.
///
/// With -f, check the KafkaSchema resources of manifests, which may refer to each other, and exit 3 if one cannot be
/// registered. The registry is only read.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas check orders-value order.avsc
  ottla schemas check orders-value order.avsc --version 1 -o json
  ottla schemas check -f schemas/*.yaml
  kubectl kustomize overlays/production | ottla schemas check -f -")]
#[command(mut_args(unless_manifests))]
pub struct Check {
    #[command(flatten)]
    connect: RegistryConnect,
    #[command(flatten)]
    candidate: Option<Candidate>,
    /// Manifests with KafkaSchema resources, instead of SUBJECT and FILE; - for standard input
    #[arg(short = 'f', long = "file", value_name = "MANIFEST", num_args = 1..)]
    #[arg(conflicts_with_all = ["subject", "file", "kind", "reference", "normalize", "version"])]
    manifests: Vec<PathBuf>,
    /// With -f: only the resources with this spec.cluster
    #[arg(long, value_name = "NAME", conflicts_with = "subject")]
    cluster: Option<String>,
    /// Compare with this version only [default: the versions that registering compares with]
    #[arg(long)]
    version: Option<Version>,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Args)]
struct Candidate {
    /// The subject, such as TOPIC-value
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    subject: String,
    /// The schema: an .avsc, .json or .proto file, or - for standard input
    file: PathBuf,
    /// The schema's type [default: by the file's extension]
    #[arg(short = 't', long = "type", value_enum, ignore_case = true, value_name = "TYPE")]
    kind: Option<TypeArg>,
    /// A registered schema that this one uses under NAME: an Avro type, a $ref or an import; may be repeated
    #[arg(short, long, value_name = "NAME=SUBJECT[@VERSION]", value_parser = reference)]
    reference: Vec<(String, String, Version)>,
    /// Let the registry normalize the schema, so that the order of properties and options does not matter
    #[arg(long)]
    normalize: bool,
}

/// Makes the positional arguments optional with `-f`.
fn unless_manifests(arg: clap::Arg) -> clap::Arg {
    if arg.is_positional() { arg.required(false).required_unless_present("manifests") } else { arg }
}

fn reference(text: &str) -> Result<(String, String, Version), String> {
    let (name, target) = text.split_once('=').unwrap_or_default();
    match split_version(target)? {
        (subject, version) if !name.is_empty() && !subject.is_empty() => {
            Ok((name.to_owned(), subject.to_owned(), version))
        }
        _ => Err("write it as NAME=SUBJECT or NAME=SUBJECT@VERSION".to_owned()),
    }
}

impl Candidate {
    /// Reads the file. The schema has no references yet.
    fn read(&self) -> Result<NewSchema, CommandError> {
        let (kind, text) = file::read(&self.file, self.kind)?;
        Ok(NewSchema { kind: kind.name(), text, references: Vec::new(), normalize: self.normalize })
    }

    /// Adds the references to the schema, with their versions in the registry.
    async fn resolve(&self, schema: NewSchema, registry: &Registry) -> Result<NewSchema, CommandError> {
        let mut references = Vec::new();
        for (name, subject, version) in &self.reference {
            let stored =
                registry.version(subject, *version, /* deleted */ false).await.map_err(about(subject))?;
            references.push(Reference {
                name: name.clone(),
                subject: subject.clone(),
                version: stored.version.unwrap_or(-1),
            });
        }
        Ok(NewSchema { references, ..schema })
    }
}

pub async fn register(args: Register) -> CommandResult {
    let schema = args.candidate.read()?;
    let registry = args.connect.client().await?;
    let schema = args.candidate.resolve(schema, &registry).await?;

    let subject = &args.candidate.subject;
    let stored = registry.register(subject, &schema).await.map_err(|error| match error {
        registry_client::Error::Refused { status: 409, .. } => {
            CommandError::new(error.to_string(), format!("ottla schemas compatibility {}", quote(subject)))
        }
        _ => error.into(),
    })?;
    super::print(&stored, args.output)?;
    Ok(0)
}

pub async fn check(args: Check) -> CommandResult {
    let registry = args.connect.client().await?;
    let Some(candidate) = &args.candidate else {
        return super::manifests::check(&registry, &args.manifests, args.cluster.as_deref(), args.output)
            .await;
    };

    let subject = &candidate.subject;
    let schema = candidate.resolve(candidate.read()?, &registry).await?;
    let reasons = registry.incompatibilities(subject, args.version, &schema).await.map_err(about(subject))?;
    let is_compatible = reasons.is_empty();

    // A mistyped subject would otherwise pass without a sign.
    if is_compatible
        && registry
            .versions(subject, /* deleted */ false)
            .await
            .is_err_and(|error| error.code() == Some(code::SUBJECT_NOT_FOUND))
    {
        note(&format!("subject {subject} has no version, so every valid schema is compatible"));
    }

    if matches!(args.output.output, Format::Table | Format::Wide) {
        let lines: String = reasons.iter().map(|reason| format!("  {reason}\n")).collect();
        output::write(&format!(
            "{} with {subject}\n{lines}",
            if is_compatible { "compatible" } else { "incompatible" }
        ))?;
    } else {
        let json = json!({"subject": subject, "compatible": is_compatible, "messages": reasons});
        let rows = vec![Row { name: subject.clone(), cells: Vec::new(), json }];
        output::print(&View { kind: "SchemaCheck", columns: &[], wide_columns: &[], rows }, args.output)?;
    }

    Ok(if is_compatible { 0 } else { failure::DIFFERENT })
}
