//! `ottla logout`: forgets the tokens of a profile.

use clap::Args;
use sign_in::Provider;

use super::login::ProfileChoice;
use crate::session::profiles::Store;
use crate::session::sign_in::saved::SavedSignIn;
use crate::terminal::failure::{CommandError, CommandResult, note};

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
    let Some(tokens) = SavedSignIn::new(store, &name, settings.clone()).take()? else {
        note(&format!("profile '{name}' was not signed in"));
        return Ok(0);
    };

    let revocation = async { Provider::discover(&settings).await?.revoke(&tokens).await };
    if let Err(error) = revocation.await {
        let reason = CommandError::from(error).message;
        note(&format!("warning: a copy of the refresh token would stay valid until it expires: {reason}"));
    }
    note(&format!("profile '{name}' is signed out"));
    Ok(0)
}
