//! `ottla schemas compatibility` and `mode`.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use registry_client::Setting;
use serde_json::json;

use crate::session::registry::RegistryConnect;
use crate::terminal::failure::CommandResult;
use crate::terminal::output::{self, OutputArgs, Row, View, join};

const LEVELS: [&str; 7] =
    ["BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"];
const MODES: [&str; 4] = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"];

/// Show or change the compatibility level of the registry or of a subject.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas compatibility
  ottla schemas compatibility orders-value --set FULL_TRANSITIVE
  ottla schemas compatibility orders-value --unset")]
pub struct Compatibility {
    #[command(flatten)]
    scope: Scope,
    /// The new level
    #[arg(long, value_name = "LEVEL", value_parser = LEVELS, ignore_case = true, conflicts_with = "unset")]
    set: Option<String>,
}

/// Show or change the mode of the registry or of a subject.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas mode
  ottla schemas mode orders-value --set READONLY
  ottla schemas mode --set IMPORT --force")]
pub struct Mode {
    #[command(flatten)]
    scope: Scope,
    /// The new mode
    #[arg(long, value_name = "MODE", value_parser = MODES, ignore_case = true, conflicts_with = "unset")]
    set: Option<String>,
    /// Enter the mode IMPORT although there are schemas
    #[arg(long, requires = "set")]
    force: bool,
}

#[derive(Debug, Args)]
struct Scope {
    #[command(flatten)]
    connect: RegistryConnect,
    /// The subject; without it, the registry's default
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    subject: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
    /// Remove the subject's own value, so that the registry's default applies
    #[arg(long, requires = "subject")]
    unset: bool,
}

pub async fn compatibility(args: Compatibility) -> CommandResult {
    run(Setting::Compatibility, args.scope, args.set, /* force */ false).await
}

pub async fn mode(args: Mode) -> CommandResult {
    run(Setting::Mode, args.scope, args.set, args.force).await
}

/// Makes the change, if any, and prints the value that applies.
async fn run(setting: Setting, scope: Scope, new: Option<String>, force: bool) -> CommandResult {
    let registry = scope.connect.client().await?;
    let subject = scope.subject.as_deref();
    match (new, subject) {
        (Some(value), _) => registry.set(setting, subject, &value.to_uppercase(), force).await?,
        (None, Some(subject)) if scope.unset => registry.unset(setting, subject).await?,
        (None, _) => {}
    }

    let own = if subject.is_some() {
        registry.setting(setting, subject, /* inherits */ false).await?
    } else {
        None
    };
    let (value, source) = match own {
        Some(value) => (Some(value), "subject"),
        // The rights on a subject's topic do not cover the global setting itself.
        None => (registry.setting(setting, subject, /* inherits */ true).await?, "registry"),
    };

    let (kind, key, columns): (_, _, &[&str]) = match setting {
        Setting::Compatibility => {
            ("SchemaCompatibility", "compatibility", &["SUBJECT", "COMPATIBILITY", "SOURCE"])
        }
        Setting::Mode => ("SchemaMode", "mode", &["SUBJECT", "MODE", "SOURCE"]),
    };

    let row = Row {
        name: join(subject),
        cells: vec![join(subject), join(&value), source.to_owned()],
        json: json!({"subject": subject, key: value, "source": source}),
    };
    output::print(&View { kind, columns, wide_columns: &[], rows: vec![row] }, scope.output)?;
    Ok(0)
}
