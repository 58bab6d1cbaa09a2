//! `kafka-delegation-tokens`.

use std::time::Duration;

use clap::{ArgGroup, Parser};
use client::DelegationToken;
use env::machine::Machine;
use model::TimestampMs;
use security::{Principal, Secret, trim_like_java};

use super::connection::Bootstrap;
use super::{Error, joined, print, print_line, warn_of_no_effect};

/// Create, renew, expire or describe delegation tokens.
#[derive(Debug, Parser)]
#[command(group = ArgGroup::new("action").args(["create", "renew", "expire", "describe"]).required(true).requires("command_config"))]
pub struct Options {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Create a token
    #[arg(long, requires = "max_life_time_period")]
    create: bool,
    /// Renew a token
    #[arg(long, requires_all = ["hmac", "renew_time_period"])]
    renew: bool,
    /// Expire a token
    #[arg(long, requires_all = ["hmac", "expiry_time_period"])]
    expire: bool,
    /// Describe tokens
    #[arg(long)]
    describe: bool,
    /// The owner of a new token, or an owner or renewer of the tokens to describe
    #[arg(long, value_name = "TYPE:NAME", value_parser = principal, conflicts_with_all = ["renew", "expire"])]
    owner_principal: Vec<Principal>,
    /// A principal that may renew the new token
    #[arg(long, value_name = "TYPE:NAME", value_parser = principal, conflicts_with = "renew")]
    renewer_principal: Vec<Principal>,
    /// When the token expires even if it is renewed; -1 is the cluster's maximum
    #[arg(long, value_name = "MS", allow_negative_numbers = true, conflicts_with_all = ["renew", "expire", "describe"])]
    max_life_time_period: Option<i64>,
    /// How long from now the token is valid; -1 is the cluster's maximum
    #[arg(long, value_name = "MS", allow_negative_numbers = true, conflicts_with_all = ["create", "expire", "describe"])]
    renew_time_period: Option<i64>,
    /// When the token expires; -1 is now
    #[arg(long, value_name = "MS", allow_negative_numbers = true, conflicts_with_all = ["create", "renew", "describe"])]
    expiry_time_period: Option<i64>,
    /// The token's HMAC
    #[arg(long, conflicts_with_all = ["create", "describe"])]
    hmac: Option<Secret>,
}

fn principal(text: &str) -> Result<Principal, &'static str> {
    Principal::parse(trim_like_java(text)).ok_or("write it with its type, as User:NAME")
}

pub async fn run(env: Machine, options: Options) -> Result<(), Error> {
    let client = options.bootstrap.client(env)?;
    let owners = &options.owner_principal[..];
    let renewers = &options.renewer_principal;
    let hmac = options.hmac.unwrap_or_default();
    let period = |ms: i64| u64::try_from(ms).ok().map(Duration::from_millis);
    if !options.create && !renewers.is_empty() {
        warn_of_no_effect("--renewer-principal", "it belongs to --create");
    }

    if let Some(ms) = options.max_life_time_period {
        if owners.len() > 1 {
            warn_of_no_effect("a second --owner-principal", "a token has one owner");
        }
        print_line(&format!(
            "Calling create token operation with renewers :{} , max-life-time-period :{ms}",
            list(renewers)
        ));
        let token = client.create_delegation_token(owners.first(), renewers, period(ms)).await?;
        print_line(&format!("Created delegation token with tokenId : {}", token.id));
        print_table(&[token]);
    } else if let Some(ms) = options.renew_time_period {
        print_line(&format!(
            "Calling renew token operation with hmac :{} , renew-time-period :{ms}",
            hmac.expose()
        ));
        let expiry = client.renew_delegation_token(&hmac, period(ms)).await?;
        print(&format!("Completed renew operation. New expiry date : {}", date(expiry)));
    } else if let Some(ms) = options.expiry_time_period {
        print_line(&format!(
            "Calling expire token operation with hmac :{} , expire-time-period :{ms}",
            hmac.expose()
        ));
        let expiry = client.expire_delegation_token(&hmac, period(ms)).await?;
        print(&format!("Completed expire operation. New expiry date : {}", date(expiry)));
    } else {
        print_line(&match owners {
            [] => "Calling describe token operation for current user.".to_owned(),
            _ => format!("Calling describe token operation for owners: {}", list(owners)),
        });
        let tokens = client.describe_delegation_tokens(Some(owners).filter(|all| !all.is_empty())).await?;
        print(&format!("Total number of tokens : {}", tokens.len()));
        print_table(&tokens);
    }
    Ok(())
}

fn list(principals: &[Principal]) -> String {
    format!("[{}]", joined(principals, ", "))
}

/// To the minute, in UTC.
fn date(time: TimestampMs) -> String {
    let text = crate::terminal::time::format_time(time);
    text.rsplit_once(':').map_or(text.as_str(), |(minute, _)| minute).to_owned()
}

fn print_table(tokens: &[DelegationToken]) {
    let row = |[id, hmac, owner, requester, renewers, issued, expires, max]: [&str; 8]| {
        print_line(&format!(
            "\n{id:15} {hmac:30} {owner:15} {requester:15} {renewers:25} {issued:15} {expires:15} {max:15}"
        ));
    };
    row(["TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"]);
    for DelegationToken { id, hmac, owner, requester, renewers, issued, expires, max } in tokens {
        let [issued, expires, max] = [*issued, *expires, *max].map(date);
        row([
            id,
            hmac.expose(),
            owner.as_str(),
            requester.as_str(),
            &list(renewers),
            &issued,
            &expires,
            &max,
        ]);
    }
}
