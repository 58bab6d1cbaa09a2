//! The two requests of a sign-in at an identity provider.
//!
//! Between them, the attempt is only in a cookie. So it belongs to the browser that started it, and visitors who never
//! come back cost no memory. The provider redirects to a static page, whose script makes the second request. The console
//! itself redirects nowhere: that script remembers which page to show.

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use process::http::Response;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sign_in::{Attempt, Provider, Redirect, SignInError};
use tokio::sync::SemaphorePermit;

use crate::Console;
use crate::call::{parse_body, reply};
use crate::cookies::{Cookies, Kept};
use crate::error::{Error, Kind, Result};
use crate::signed_in::SignedIn;
use crate::target::Target;

/// How many requests may wait for providers at once.
pub const IN_PROGRESS_MAX: usize = 8;
/// How long a person may take at the provider.
const ATTEMPT_SECONDS_MAX: u32 = 600;

#[derive(Serialize, Deserialize)]
struct Pending {
    cluster: String,
    attempt: Attempt,
}

#[derive(Deserialize)]
struct Returned {
    /// The query with which the provider has sent the browser back.
    query: String,
}

/// Responds with the provider's URL. Reading its discovery document first keeps a browser away from a provider that is down.
pub async fn start(console: &Console, target: &Target, cookies: &Cookies<'_>) -> Result<Response> {
    let _permit = permit(console)?;
    let provider = discover(target).await?;
    let (url, attempt) = provider.start(&cookies.origin())?;

    let subject = cookie_subject(attempt.state());
    let pending = json!(Pending { cluster: target.key.clone(), attempt });
    let cookie = BASE64_URL_SAFE_NO_PAD.encode(pending.to_string());

    let mut response = reply(&json!({"url": url}));
    cookies.set(&mut response, &subject, &cookie, Kept::ForSeconds(ATTEMPT_SECONDS_MAX));
    Ok(response)
}

/// Redeems the code, and logs in to the cluster with the access token.
pub async fn finish(
    console: &Console,
    targets: &[Target],
    cookies: &Cookies<'_>,
    body: &[u8],
) -> Result<Response> {
    let redirect = Redirect::parse(&parse_body::<Returned>(body)?.query);
    let subject = cookie_subject(&redirect.state);
    let cookie = BASE64_URL_SAFE_NO_PAD.decode(cookies.get(&subject)).unwrap_or_default();
    let pending: Pending = serde_json::from_slice(&cookie).map_err(|_| SignInError::ForeignResponse)?;
    let target = targets.iter().find(|target| target.key == pending.cluster);
    let target = target.ok_or(SignInError::ForeignResponse)?;

    let permit = permit(console)?;
    let provider = discover(target).await?;
    let tokens = provider.finish(&pending.attempt, &redirect).await?;
    drop(permit);
    let session_cookie = console.logins.sign_in(target, SignedIn::start(provider, tokens)).await?;

    let mut response = reply(&json!({}));
    cookies.remove(&mut response, &subject);
    cookies.set(&mut response, &target.key, &session_cookie, Kept::UntilBrowserCloses);
    Ok(response)
}

/// Each attempt has its own cookie, so that two tabs can sign in at once. No cluster's key has a space.
fn cookie_subject(state: &str) -> String {
    format!("sign-in {state}")
}

fn permit(console: &Console) -> Result<SemaphorePermit<'_>> {
    console.sign_ins.try_acquire().map_err(|_| {
        Kind::Busy.error(format!("{IN_PROGRESS_MAX} sign-ins are in progress. Try again in a moment."))
    })
}

async fn discover(target: &Target) -> Result<Provider> {
    let (_, settings) = target.sign_in_listener()?;
    Ok(Provider::discover(settings).await?)
}

impl From<SignInError> for Error {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::ForeignResponse => Kind::Refused.error(format!(
                "This sign-in was not started in this browser, or took more than {} minutes. Sign in again.",
                ATTEMPT_SECONDS_MAX / 60
            )),
            SignInError::Refused(reason) => {
                Kind::Refused.error(format!("The sign-in failed: {reason}. Sign in again."))
            }
            SignInError::Unavailable(reason) => {
                Kind::Unavailable.error(format!("The sign-in failed: {reason}. Try again later."))
            }
        }
    }
}
