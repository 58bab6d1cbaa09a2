//! The code flow of a program on the person's own machine (RFC 8252): the provider redirects the browser to 127.0.0.1.

use std::io::IsTerminal;
use std::net::Ipv4Addr;

use process::http::{Request, Response, StatusCode, text};
use sign_in::{Provider, REDIRECT_PATH, Redirect, SignInError, Tokens};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::Login;
use crate::terminal::browser;
use crate::terminal::failure::{CommandError, note};

/// Redirects that wait for the one that is being redeemed. Further ones wait in their connections.
const REDIRECTS_QUEUED_MAX: usize = 4;

/// Waits for the browser. Any page or program can send a request here, so one with another state changes nothing.
pub async fn sign_in(provider: &Provider, args: &Login) -> Result<Tokens, CommandError> {
    let cannot_listen =
        |error| CommandError::new(format!("cannot listen on 127.0.0.1: {error}"), "ottla login --device");
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, args.port.unwrap_or(0))).await;
    let listener = listener.map_err(cannot_listen)?;
    let address = listener.local_addr().map_err(cannot_listen)?;

    let (url, attempt) = provider.start(&format!("http://{address}"))?;
    note(&format!("Sign in at {url}\nIf this machine has no browser, add --device."));
    if !args.no_open && std::io::stderr().is_terminal() {
        browser::open(&url);
    }

    let (sender, mut redirects) = mpsc::channel(REDIRECTS_QUEUED_MAX);
    let state = attempt.state().to_owned();
    let respond = move |request, _| respond(request, state.clone(), sender.clone());
    tokio::spawn(process::http::serve(listener, respond));

    while let Some(redirect) = redirects.recv().await {
        match provider.finish(&attempt, &redirect).await {
            Err(error @ SignInError::ForeignResponse) => note(&format!("warning: {error}; still waiting")),
            outcome => return Ok(outcome?),
        }
    }
    Err(CommandError::new(format!("stopped listening on {address}"), "ottla login --device"))
}

async fn respond(request: Request, state: String, redirects: mpsc::Sender<Redirect>) -> Response {
    if request.uri().path() != REDIRECT_PATH {
        return text(StatusCode::NOT_FOUND, "There is no such page.\n");
    }

    let redirect = Redirect::parse(request.uri().query().unwrap_or_default());
    if redirect.state != state || redirects.send(redirect).await.is_err() {
        let message =
            "This is not the sign-in that `ottla login` waits for. Open the URL that it has printed.\n";
        return text(StatusCode::BAD_REQUEST, message);
    }
    text(StatusCode::OK, "Close this page, and return to the terminal for the result.\n")
}
