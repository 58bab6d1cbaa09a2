//! `ottla schemas delete`.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use registry_client::{Version, code};

use crate::session::registry::{RegistryConnect, about};
use crate::terminal::confirm;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{counted, join};

/// Delete a subject or one of its versions.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla schemas delete orders-value --version 3
  ottla schemas delete orders-value --permanent

After a soft deletion, the default, consumers can still fetch the schemas by id.")]
pub struct Delete {
    #[command(flatten)]
    connect: RegistryConnect,
    /// The subject
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    subject: String,
    /// Delete only this version: a number, or latest
    #[arg(long)]
    version: Option<Version>,
    /// Delete permanently, after which the records that use these schemas may be unreadable
    #[arg(long)]
    permanent: bool,
    /// Do not ask for confirmation on a terminal
    #[arg(short, long)]
    yes: bool,
}

pub async fn run(args: Delete) -> CommandResult {
    let registry = args.connect.client().await?;
    let subject = args.subject.as_str();
    let target =
        args.version.map_or(format!("all versions of {subject}"), |version| format!("{subject}@{version}"));
    if args.permanent
        && !args.yes
        && confirm::is_declined(&format!("Delete {target} permanently? Their records may become unreadable."))
    {
        return Err(CommandError::new("not confirmed; nothing was deleted", ""));
    }

    // The registry deletes permanently only what is soft-deleted.
    let mut deleted = match registry.delete(subject, args.version, /* permanent */ false).await {
        Err(error)
            if args.permanent
                && matches!(error.code(), Some(code::SUBJECT_SOFT_DELETED | code::VERSION_SOFT_DELETED)) =>
        {
            Vec::new()
        }
        result => result.map_err(about(subject))?,
    };

    if args.permanent {
        // After the soft deletion, `latest` means another version.
        let version = args.version.map(|version| deleted.first().copied().map_or(version, Version::Number));
        deleted = registry.delete(subject, version, /* permanent */ true).await.map_err(about(subject))?;
    }

    let how = if args.permanent { "permanently deleted" } else { "soft-deleted" };
    note(&format!("{how} {} of {subject}: {}", counted(deleted.len(), "version"), join(&deleted)));
    Ok(0)
}
