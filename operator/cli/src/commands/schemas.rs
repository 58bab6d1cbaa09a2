//! `ottla schemas`: the subjects, versions and settings of a schema registry.

mod delete;
mod file;
mod manifests;
mod preview;
mod register;
mod settings;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use registry_client::{StoredSchema, Version};
use schemas::SchemaId;
use serde_json::json;

use crate::session::registry::{RegistryConnect, about};
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output::{self, Format, OutputArgs, Row, View, join};

/// List, register, check and delete the schemas in a schema registry.
#[derive(Debug, clap::Subcommand)]
#[command(after_help = "Examples:
  ottla schemas register orders-value order.avsc
  ottla schemas list
  ottla schemas get orders-value

The subjects of a topic are TOPIC-value and TOPIC-key.")]
pub enum Schemas {
    List(List),
    Versions(Versions),
    Get(Get),
    Register(register::Register),
    Check(register::Check),
    Compatibility(settings::Compatibility),
    Mode(settings::Mode),
    Delete(delete::Delete),
}

/// List the subjects.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas list
  ottla schemas list --prefix orders --deleted -o json")]
pub struct List {
    #[command(flatten)]
    connect: RegistryConnect,
    /// Only subjects that start with this text
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Include soft-deleted subjects
    #[arg(long)]
    deleted: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// List the versions of a subject.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas versions orders-value")]
pub struct Versions {
    #[command(flatten)]
    connect: RegistryConnect,
    /// The subject
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    subject: String,
    /// Include soft-deleted versions
    #[arg(long)]
    deleted: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Print a schema: its text, or with -o also its id, type and references.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas get orders-value > order.avsc
  ottla schemas get orders-value --version 2 -o json
  ottla schemas get --id 7")]
pub struct Get {
    #[command(flatten)]
    connect: RegistryConnect,
    /// The subject
    #[arg(required_unless_present = "id", value_parser = NonEmptyStringValueParser::new())]
    subject: Option<String>,
    /// The version of the subject
    #[arg(long, default_value_t)]
    version: Version,
    /// Find a soft-deleted version too
    #[arg(long)]
    deleted: bool,
    /// The schema's id, instead of a subject
    #[arg(long, conflicts_with_all = ["subject", "version", "deleted"])]
    id: Option<i32>,
    #[command(flatten)]
    output: OutputArgs,
}

pub async fn run(command: Schemas) -> CommandResult {
    match command {
        Schemas::List(args) => list(args).await,
        Schemas::Versions(args) => versions(args).await,
        Schemas::Get(args) => get(args).await,
        Schemas::Register(args) => register::register(args).await,
        Schemas::Check(args) => register::check(args).await,
        Schemas::Compatibility(args) => settings::compatibility(args).await,
        Schemas::Mode(args) => settings::mode(args).await,
        Schemas::Delete(args) => delete::run(args).await,
    }
}

async fn list(args: List) -> CommandResult {
    let registry = args.connect.client().await?;
    let prefix = args.prefix.as_deref();
    let mut live = registry.subjects(prefix, /* deleted */ false).await?;
    live.sort();

    let mut all = if args.deleted {
        registry.subjects(prefix, /* deleted */ true).await?
    } else {
        live.clone()
    };
    all.sort();
    let rows = all.into_iter().map(|name| {
        let is_deleted = live.binary_search(&name).is_err();
        Row {
            cells: vec![name.clone(), is_deleted.to_string()],
            json: json!({"name": name, "deleted": is_deleted}),
            name,
        }
    });
    let columns: &[&str] = if args.deleted { &["SUBJECT", "DELETED"] } else { &["SUBJECT"] };
    output::print(&View { kind: "Subject", columns, wide_columns: &[], rows: rows.collect() }, args.output)?;
    Ok(0)
}

async fn versions(args: Versions) -> CommandResult {
    let registry = args.connect.client().await?;
    let subject = args.subject.as_str();
    let all = registry.versions(subject, args.deleted).await.map_err(about(subject))?;
    let live = if args.deleted {
        registry.versions(subject, /* deleted */ false).await.or_else(|error| match error.code() {
            Some(registry_client::code::SUBJECT_NOT_FOUND) => Ok(Vec::new()),
            _ => Err(error),
        })?
    } else {
        all.clone()
    };

    let mut rows = Vec::new();
    for version in all {
        let mut row = row(&registry
            .version(subject, Version::Number(version), args.deleted)
            .await
            .map_err(about(subject))?);
        let is_deleted = !live.contains(&version);
        row.cells.push(is_deleted.to_string());
        row.json["deleted"] = is_deleted.into();
        rows.push(row);
    }

    let columns = &COLUMNS[..COLUMNS.len() - usize::from(!args.deleted)];
    output::print(&View { kind: "Schema", columns, wide_columns: &[], rows }, args.output)?;
    Ok(0)
}

async fn get(args: Get) -> CommandResult {
    let registry = args.connect.client().await?;
    let subject = args.subject.unwrap_or_default();
    let stored = match args.id {
        Some(id) => registry.schema(SchemaId::Id(id), None).await?,
        None => registry.version(&subject, args.version, args.deleted).await.map_err(about(&subject))?,
    };
    match args.output.output {
        Format::Table => output::write(&format!("{}\n", stored.schema.trim_end()))?,
        _ => print(&stored, args.output)?,
    }
    Ok(0)
}

/// Only `versions --deleted` has the last column.
const COLUMNS: [&str; 6] = ["SUBJECT", "VERSION", "ID", "TYPE", "REFERENCES", "DELETED"];

fn print(stored: &StoredSchema, args: OutputArgs) -> Result<(), CommandError> {
    let columns = &COLUMNS[..COLUMNS.len() - 1];
    output::print(&View { kind: "Schema", columns, wide_columns: &[], rows: vec![row(stored)] }, args)
}

fn row(stored: &StoredSchema) -> Row {
    let references =
        stored.references.iter().map(|used| format!("{}={}@{}", used.name, used.subject, used.version));
    Row {
        name: match (&stored.subject, stored.version) {
            (Some(subject), Some(version)) => format!("{subject}@{version}"),
            _ => format!("id:{}", join(stored.id)),
        },
        cells: vec![
            join(&stored.subject),
            join(stored.version),
            join(stored.id),
            stored.schema_type.clone(),
            join(references),
        ],
        json: json!({
            "subject": stored.subject,
            "version": stored.version,
            "id": stored.id,
            "type": stored.schema_type,
            "references": stored.references,
            "schema": stored.schema,
        }),
    }
}
