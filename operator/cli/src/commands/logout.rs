//! `ottla logout`: forgets the tokens of a profile.

use clap::Args;

use super::login::ProfileChoice;
use crate::session::profiles::Store;
use crate::session::sign_in::saved::SavedSignIn;
use crate::terminal::failure::{CommandResult, note};

/// Delete the tokens of `ottla login`, and revoke the refresh token at the provider.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ottla logout --profile prod")]
pub struct Logout {
    #[command(flatten)]
    profile: ProfileChoice,
}

pub async fn run(args: Logout) -> CommandResult {
    let store = Store::locate()?;
    let (name, settings) = args.profile.read(&store)?;
    if !SavedSignIn::new(store, &name, settings).end().await? {
        note(&format!("profile '{name}' was not signed in"));
    }
    Ok(0)
}
