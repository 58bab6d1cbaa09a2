//! `ottla tokens`: create, list, renew and expire delegation tokens.

use std::time::Duration;

use clap::{Args, Subcommand};
use client::{Client, DelegationToken};
use env::Env;
use env::machine::Machine;
use local::shell::quote;
use model::TimestampMs;
use security::{Principal, Secret};
use serde_json::json;

use crate::session::connect::Connect;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::output::{self, OutputArgs, Row, View, join};
use crate::terminal::time::{format_time, parse_duration};

/// Create, list, renew and expire delegation tokens.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  ottla tokens create --renewer scheduler
  ottla tokens list")]
pub enum Tokens {
    Create(Create),
    List(List),
    Renew(Renew),
    Expire(Expire),
}

/// Create a token. Its id and HMAC are the user name and password of a SCRAM login with tokenauth=true.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla tokens create --renewer scheduler --max-lifetime 2d
  ottla tokens create --owner shop -o json")]
pub struct Create {
    #[command(flatten)]
    connect: Connect,
    /// The principal that the token logs in as; by default your own
    #[arg(long, value_name = "PRINCIPAL", value_parser = user)]
    owner: Option<Principal>,
    /// A principal that may renew and expire the token, besides its owner; may be repeated
    #[arg(long, value_name = "PRINCIPAL", value_parser = user)]
    renewer: Vec<Principal>,
    /// When the token expires even if it is renewed; at most the cluster's delegation.token.max.lifetime.ms
    #[arg(long, value_name = "DURATION", value_parser = period)]
    max_lifetime: Option<Duration>,
    #[command(flatten)]
    output: OutputArgs,
}

/// List the tokens that you own, have created, may renew or may describe.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla tokens list --principal shop -o wide")]
pub struct List {
    #[command(flatten)]
    connect: Connect,
    /// Only the tokens that this principal owns, has created or may renew; may be repeated
    #[arg(long, value_parser = user)]
    principal: Vec<Principal>,
    /// Print the HMACs, which are passwords
    #[arg(long)]
    show_hmac: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Renew a token, as its owner or a renewer.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla tokens renew 3kTPRuVbQmGm1pYvLz0aXw")]
pub struct Renew {
    #[command(flatten)]
    connect: Connect,
    /// The token's id
    id: String,
    /// How long from now the token is valid; at most the cluster's delegation.token.expiry.time.ms
    #[arg(long, value_name = "DURATION", value_parser = period)]
    period: Option<Duration>,
}

/// Expire a token, as its owner or a renewer. This closes its connections.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla tokens expire 3kTPRuVbQmGm1pYvLz0aXw
  ottla tokens expire 3kTPRuVbQmGm1pYvLz0aXw --after 10m")]
pub struct Expire {
    #[command(flatten)]
    connect: Connect,
    /// The token's id
    id: String,
    /// Expire it after this time instead of now
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    after: Option<Duration>,
}

fn user(text: &str) -> Result<Principal, String> {
    let principal = Principal::parse(&crate::operations::acls::principal(text)?);
    principal.filter(|it| !it.name().is_empty()).ok_or_else(|| "the principal has no name".to_owned())
}

/// In a request, 0 would mean the longest period.
fn period(text: &str) -> Result<Duration, String> {
    Some(parse_duration(text)?)
        .filter(|it| it.as_millis() > 0)
        .ok_or_else(|| "it must be at least 1ms".to_owned())
}

pub async fn run(env: Machine, command: Tokens) -> CommandResult {
    let now = env.wall_clock();
    match command {
        Tokens::Create(Create { connect, owner, renewer, max_lifetime, output }) => {
            let created =
                connect.client(env)?.create_delegation_token(owner.as_ref(), &renewer, max_lifetime).await;
            let token = created.map_err(|error| match (error.code(), &owner) {
                (Some(model::ErrorCode::DelegationTokenAuthorizationFailed), Some(owner)) => {
                    let grant = "ottla acls add --allow USER --operation create-tokens --user-principal";
                    CommandError::new(error.to_string(), format!("{grant} {}", quote(owner.as_str())))
                }
                (Some(model::ErrorCode::InvalidPrincipalType), None) => CommandError::new(
                    "this login is the cluster's own and not a user, so it cannot own a token; add --owner",
                    "ottla tokens create --owner USER",
                ),
                _ => error.into(),
            })?;
            output::print(&view(&[token], /* shows_hmac */ true, now), output)?;
        }
        Tokens::List(List { connect, principal, show_hmac, output }) => {
            let principals = Some(&principal[..]).filter(|all| !all.is_empty());
            let tokens = connect.client(env)?.describe_delegation_tokens(principals).await?;
            output::print(&view(&tokens, show_hmac, now), output)?;
        }
        Tokens::Renew(Renew { connect, id, period }) => {
            let client = connect.client(env)?;
            let expiry = client.renew_delegation_token(&hmac_of(&client, &id).await?, period).await?;
            note(&format!("renewed token {id} until {}", format_time(expiry)));
        }
        Tokens::Expire(Expire { connect, id, after }) => {
            let client = connect.client(env)?;
            let expiry = client.expire_delegation_token(&hmac_of(&client, &id).await?, after).await?;
            note(&match after {
                Some(_) => format!("token {id} expires at {}", format_time(expiry)),
                None => format!("expired token {id}"),
            });
        }
    }
    Ok(0)
}

/// A principal that may change a token may describe it, so its secret need not be on the command line.
async fn hmac_of(client: &Client<Machine>, id: &str) -> Result<Secret, CommandError> {
    let token = client.describe_delegation_tokens(None).await?.into_iter().find(|token| token.id == id);
    token.map(|token| token.hmac).ok_or_else(|| {
        let message = if id.ends_with("==") {
            "give the token's id, not its HMAC".to_owned()
        } else {
            format!("token {} does not exist, or you are neither its owner nor a renewer", quote(id))
        };
        CommandError::new(message, "ottla tokens list")
    })
}

fn view(tokens: &[DelegationToken], shows_hmac: bool, now: TimestampMs) -> View {
    const COLUMNS: [&str; 6] = ["ID", "OWNER", "RENEWERS", "STATE", "EXPIRES", "HMAC"];
    let row = |token: &DelegationToken| {
        let [issued, expires, max] = [token.issued, token.expires, token.max].map(format_time);
        let state = if token.expires < now { "Expired" } else { "Valid" };
        let mut json = json!({
            "id": token.id,
            "owner": token.owner.as_str(),
            "requester": token.requester.as_str(),
            "renewers": token.renewers.iter().map(Principal::as_str).collect::<Vec<_>>(),
            "state": state,
            "issueTime": issued,
            "expiryTime": expires,
            "maxTime": max,
        });

        let mut cells =
            vec![token.id.clone(), token.owner.to_string(), join(&token.renewers), state.to_owned(), expires];
        if shows_hmac {
            json["hmac"] = token.hmac.expose().into();
            cells.push(token.hmac.expose().to_owned());
        }

        cells.extend([token.requester.to_string(), issued, max]);
        Row { name: token.id.clone(), cells, json }
    };
    View {
        kind: "DelegationToken",
        columns: &COLUMNS[..COLUMNS.len() - usize::from(!shows_hmac)],
        wide_columns: &["REQUESTER", "ISSUED", "RENEWABLE-UNTIL"],
        rows: tokens.iter().map(row).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_that_the_protocol_would_take_for_defaults_are_refused() {
        assert!(period("0").is_err() && user("User:").is_err());
        assert_eq!(
            (period("1ms"), user("shop")),
            (Ok(Duration::from_millis(1)), Ok(Principal::user("shop")))
        );
    }
}
