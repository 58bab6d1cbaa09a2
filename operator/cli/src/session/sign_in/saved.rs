//! The tokens of a profile, in files beside it.
//!
//! The clients of the brokers and of the schema registry read the access token from a file of its own, whenever they need
//! it. A thread of each command keeps that file fresh.
//!
//! A provider may accept each refresh token only once, and end the sign-in if it sees one again. So a command reads,
//! refreshes and writes under a lock that all commands share, and only a signal ends it in between.

use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, UNIX_EPOCH};

use model::properties::Properties;
use serde_json::{Value, json};
use sign_in::{Provider, Settings, SignInError, Tokens};

use crate::session::login;
use crate::session::profiles::{Store, TokenFile};
use crate::terminal::failure::{CommandError, note};

/// The part of an access token's lifetime after which a command refreshes it before it starts.
const START_SHARE: f64 = 0.5;
/// The same for a running command. It is later, so that a short command never refreshes while it runs, and before
/// the last fifth, in which connections authenticate again.
const RUNNING_SHARE: f64 = 0.65;
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const RETRY_INTERVAL: Duration = Duration::from_secs(3);

/// Held during a refresh.
static REFRESHING: Mutex<()> = Mutex::new(());

/// The sign-in of one profile.
pub struct SavedSignIn {
    store: Store,
    profile: String,
    settings: Settings,
}

/// Makes `properties` use the tokens of `profile`, if it signs in, and keeps those fresh until the command exits.
pub fn use_tokens(profile: &str, properties: &mut Properties) -> Result<(), CommandError> {
    let Some(settings) = super::settings(profile, properties)? else { return Ok(()) };
    let store = Store::locate()?;
    point_at_access_token(&store, profile, properties)?;

    // The caller is not async, and may block the only thread that could drive its runtime.
    let saved = SavedSignIn::new(store, profile, settings);
    let (started, outcome) = mpsc::channel();
    let cannot_start = |error: &dyn std::fmt::Display| {
        CommandError::new(format!("cannot start the thread that refreshes tokens: {error}"), "ulimit -u")
    };
    let thread = std::thread::Builder::new().name("refresh-tokens".to_owned());
    thread.spawn(move || saved.keep_fresh(&started)).map_err(|error| cannot_start(&error))?;
    outcome.recv().map_err(|error| cannot_start(&error))?
}

/// Like [`use_tokens`], but never contacts the provider. Fails if the access token has expired.
pub fn use_unexpired_token(profile: &str, properties: &mut Properties) -> Result<(), CommandError> {
    let Some(settings) = super::settings(profile, properties)? else { return Ok(()) };
    let saved = SavedSignIn::new(Store::locate()?, profile, settings);

    if saved.read()?.is_none_or(|tokens| tokens.has_expired()) {
        return Err(saved.needs_login("has no valid access token"));
    }
    point_at_access_token(&saved.store, profile, properties)
}

/// Sets the keys with which clients read the file of the access token.
pub fn point_at_access_token(
    store: &Store,
    profile: &str,
    properties: &mut Properties,
) -> Result<(), CommandError> {
    let path = store.token_path(profile, TokenFile::AccessToken)?.display().to_string();
    login::set(properties, "sasl.oauthbearer.token.endpoint.url", &format!("file:{path}"));
    login::set(properties, "ottla.bearer.auth.token.file", &path);
    Ok(())
}

/// Ends the sign-in of a profile that is about to be deleted or replaced, after which nothing could revoke its tokens.
pub async fn end_before_removal(profile: &str) -> Result<(), CommandError> {
    let store = Store::locate()?;
    if store.read_tokens(profile, TokenFile::SignIn)?.is_empty() {
        return Ok(());
    }

    // A profile that has become unreadable must still be removable.
    let settings = store.read(profile).and_then(|properties| super::settings(profile, &properties));
    let has_ended = match settings {
        Ok(Some(settings)) => SavedSignIn::new(store, profile, settings).end().await?,
        Ok(None) | Err(_) => false,
    };
    if !has_ended {
        note(&format!(
            "warning: profile '{profile}' no longer names the provider of its tokens, so a copy of the refresh token \
             would stay valid until it expires"
        ));
    }
    Ok(())
}

/// Waits for a refresh that is in progress, and prevents further ones. The process is about to exit.
pub fn finish_refreshing() {
    std::mem::forget(REFRESHING.lock());
}

impl SavedSignIn {
    pub fn new(store: Store, profile: &str, settings: Settings) -> Self {
        Self { store, profile: profile.to_owned(), settings }
    }

    /// Saves the tokens of a new sign-in.
    pub fn replace(&self, tokens: &Tokens) -> Result<(), CommandError> {
        let _lock = self.store.lock_tokens(&self.profile)?;
        self.write(tokens)
    }

    /// Deletes the tokens, and revokes the refresh token at the provider. Returns whether there were any.
    pub async fn end(&self) -> Result<bool, CommandError> {
        let Some(tokens) = self.take()? else { return Ok(false) };

        let revocation = async { Provider::discover(&self.settings).await?.revoke(&tokens).await };
        if let Err(error) = revocation.await {
            let reason = CommandError::from(error).message;
            note(&format!(
                "warning: a copy of the refresh token would stay valid until it expires: {reason}"
            ));
        }
        note(&format!("profile '{}' is signed out", self.profile));
        Ok(true)
    }

    /// Deletes the tokens, and returns them.
    fn take(&self) -> Result<Option<Tokens>, CommandError> {
        let _lock = self.store.lock_tokens(&self.profile)?;
        let tokens = self.read()?;
        self.store.delete_tokens(&self.profile)?;
        Ok(tokens)
    }

    /// Sends the outcome of the first refresh to `started`, and goes on until the sign-in ends.
    fn keep_fresh(&self, started: &mpsc::Sender<Result<(), CommandError>>) {
        let first = self.refresh(START_SHARE);
        let mut tokens = match first {
            Ok(tokens) => tokens,
            Err(failure) => return drop(started.send(Err(failure))),
        };
        drop(started.send(Ok(())));

        loop {
            std::thread::sleep(CHECK_INTERVAL);
            if !tokens.is_older_than(RUNNING_SHARE) {
                continue;
            }

            match self.refresh(RUNNING_SHARE) {
                Ok(current) => tokens = current,
                // The brokers close the connections when the token expires, without saying why.
                Err(failure) if self.has_ended() => return note(&format!("warning: {}", failure.message)),
                // The refresh token outlives an outage of the provider.
                Err(_) => {}
            }
            if tokens.is_older_than(RUNNING_SHARE) {
                std::thread::sleep(RETRY_INTERVAL);
            }
        }
    }

    fn has_ended(&self) -> bool {
        matches!(self.read(), Ok(None))
    }

    /// Returns valid tokens. They are refreshed after `share` of their lifetime, if the provider is available.
    fn refresh(&self, share: f64) -> Result<Tokens, CommandError> {
        let _lock = self.store.lock_tokens(&self.profile)?;
        let _refreshing = REFRESHING.lock().unwrap_or_else(PoisonError::into_inner);

        let Some(tokens) = self.read()? else { return Err(self.needs_login("is not signed in")) };
        let share = if tokens.refresh.is_some() { share } else { 1.0 };
        if !tokens.is_older_than(share) {
            return Ok(tokens);
        }

        match self.request_refresh(&tokens) {
            Ok(renewed) => self.write(&renewed).map(|()| renewed),
            Err(SignInError::Unavailable(_)) if !tokens.has_expired() => Ok(tokens),
            Err(SignInError::Unavailable(reason)) => {
                let message = format!("the token of profile '{}' has expired, and {reason}", self.profile);
                Err(CommandError::new(message, ""))
            }
            Err(refusal) => {
                self.store.delete_tokens(&self.profile)?;
                Err(self.needs_login(&format!("is no longer signed in: {refusal}")))
            }
        }
    }

    fn request_refresh(&self, tokens: &Tokens) -> Result<Tokens, SignInError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| {
            SignInError::Unavailable(format!("the runtime for its refresh cannot be started: {error}"))
        })?;

        let outcome =
            runtime.block_on(async { Provider::discover(&self.settings).await?.refresh(tokens).await });
        // A name lookup that has timed out may still be running.
        runtime.shutdown_background();
        outcome
    }

    fn needs_login(&self, state: &str) -> CommandError {
        let profile = &self.profile;
        CommandError::new(format!("profile '{profile}' {state}"), format!("ottla login --profile {profile}"))
    }

    /// A file that is damaged, or from before the profile got another provider, counts as none.
    fn read(&self) -> Result<Option<Tokens>, CommandError> {
        let bytes = self.store.read_tokens(&self.profile, TokenFile::SignIn)?;
        let saved: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        if saved["issuer"] != self.settings.issuer || saved["clientId"] != self.settings.client_id {
            return Ok(None);
        }

        let duration = |name: &str| saved[name].as_u64().map(Duration::from_millis);
        let tokens = || {
            Some(Tokens {
                access: saved["accessToken"].as_str()?.into(),
                refresh: saved["refreshToken"].as_str().map(Into::into),
                requested_at: UNIX_EPOCH.checked_add(duration("requestedAtMs")?)?,
                lifetime: duration("lifetimeMs")?,
            })
        };
        Ok(tokens())
    }

    /// The refresh token is written first, because it cannot be replaced without a browser.
    fn write(&self, tokens: &Tokens) -> Result<(), CommandError> {
        let requested_at = tokens.requested_at.duration_since(UNIX_EPOCH).unwrap_or_default();
        let saved = json!({
            "issuer": self.settings.issuer,
            "clientId": self.settings.client_id,
            "accessToken": tokens.access.expose(),
            "refreshToken": tokens.refresh.as_ref().map(|token| token.expose()),
            "requestedAtMs": requested_at.as_millis() as u64,
            "lifetimeMs": tokens.lifetime.as_millis() as u64,
        });
        self.store.write_tokens(&self.profile, TokenFile::SignIn, &saved.to_string())?;
        self.store.write_tokens(&self.profile, TokenFile::AccessToken, tokens.access.expose())
    }
}
