//! `ottla backups unpin`: lets a pinned recovery point expire.

use clap::Args;
use env::machine::Machine;

use super::manage::{failure, print_pin};
use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult};
use crate::terminal::output::OutputArgs;

/// Remove a pin. Its recovery point then expires like any other, which may be at once.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups unpin before-upgrade")]
pub struct Unpin {
    #[command(flatten)]
    connect: Connect,
    #[command(flatten)]
    output: OutputArgs,
    /// The name of the pin
    name: String,
}

pub(super) async fn run(env: Machine, args: Unpin) -> CommandResult {
    let client = args.connect.client(env)?;
    let pin = args.name.strip_prefix("pin:").unwrap_or(&args.name);
    let Some(point) = client.unpin_recovery_point(pin).await.map_err(failure)? else {
        let message = format!("the bucket has no pin {:?}; 'ottla backups list' shows the pins", args.name);
        return Err(CommandError::new(message, ""));
    };
    print_pin(pin, &point, "Unpinned", args.output)
}
