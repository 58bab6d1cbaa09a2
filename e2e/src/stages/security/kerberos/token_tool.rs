//! Apache Kafka's `kafka-delegation-tokens`, and `ottla` under that name, which must print the same.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use regex::Regex;

use super::LIMIT;
use super::realms::{MAIN, Realms};
use super::tokens::Token;
use crate::harness::compat::kafka_tools::{Jvm, Printed};
use crate::harness::ottla::scripts::Scripts;
use crate::harness::process;

const TOOL: &str = "delegation-tokens";
const DESCRIBE: &str = "--describe --owner-principal User:owner";
/// Kafka's tool sends an empty list of owners, and so lists nothing. Ottla's lists the user's tokens.
const DESCRIBE_ALL: &str = "--describe";
const CREATE_FOR_OWNER: &str = "--create --max-life-time-period 600000 --owner-principal User:owner";
const RENEW: &str = "--renew --renew-time-period -1 --hmac {hmac}";
const EXPIRE: &str = "--expire --expiry-time-period -1 --hmac {hmac}";

/// The user, the arguments, and a part of what Kafka's tool prints. The user `token` logs in with the latest token, and
/// `acls` stands for `ottla acls`. The steps leave no token and no ACL behind that a second run would see.
#[rustfmt::skip] // a table: one row a step
const STEPS: &[(&str, &str, &str)] = &[
    ("owner", "--create --max-life-time-period -1 --renewer-principal User:renewer", "[User:renewer]"),
    ("owner", DESCRIBE, "tokens : 1"),
    ("renewer", DESCRIBE, "tokens : 1"),
    ("owner", "--describe --owner-principal User:renewer --owner-principal User:x", "tokens : 1"),
    ("owner", "--describe --owner-principal User:x", "tokens : 0"),
    ("owner", DESCRIBE_ALL, "tokens : 0"),
    ("stranger", DESCRIBE, "tokens : 0"),
    ("acls", "add --allow stranger --operation describe --delegation-token {id}", ""),
    ("stranger", DESCRIBE, "tokens : 1"),
    ("stranger", RENEW, "DelegationTokenOwnerMismatchException"),
    ("stranger", EXPIRE, "DelegationTokenOwnerMismatchException"),
    ("token", DESCRIBE, "UnsupportedByAuthenticationException"),
    ("token", RENEW, "UnsupportedByAuthenticationException"),
    ("token", EXPIRE, "UnsupportedByAuthenticationException"),
    ("renewer", RENEW, "Completed renew"),
    ("renewer", "--expire --expiry-time-period 0 --hmac {hmac}", "Completed expire"),
    ("owner", RENEW, "DelegationTokenExpiredException"),
    ("owner", EXPIRE, "Completed expire"),
    ("owner", RENEW, "DelegationTokenNotFoundException"),
    ("owner", "--create --max-life-time-period -1 --renewer-principal Group:x", "InvalidPrincipalTypeException"),
    ("owner", "--create", "max-life-time-period"),
    ("proxy", CREATE_FOR_OWNER, "DelegationTokenAuthorizationException"),
    ("acls", "add --allow proxy --operation create-tokens --user-principal owner", ""),
    ("proxy", CREATE_FOR_OWNER, "User:owner      User:proxy"),
    ("acls", "remove --allow proxy --operation create-tokens --user-principal owner", ""),
    ("proxy", DESCRIBE, "tokens : 1"),
    ("proxy", RENEW, "DelegationTokenOwnerMismatchException"),
    ("stranger", DESCRIBE, "tokens : 0"),
    ("acls", "add --allow stranger --operation describe-tokens --user-principal owner", ""),
    ("stranger", DESCRIBE, "tokens : 1"),
    ("acls", "remove --allow stranger --operation describe-tokens --user-principal owner", ""),
    ("owner", EXPIRE, "Completed expire"),
];

pub(super) fn run(realms: &mut Realms<'_>) -> Result<()> {
    let mut jvm = Jvm::start(realms.context, None)?;
    let scripts = Scripts::install(realms.context)?;
    let of_kafka = play(realms, |arguments| jvm.run_exactly(TOOL, arguments, ""))?;
    let of_ottla = play(realms, |arguments| {
        let output = process::run(TOOL, Command::new(scripts.path(TOOL)).args(arguments), LIMIT)?;
        Ok(Printed { code: output.status.code().unwrap_or(-1), text: output.text(), stdout: output.stdout })
    })?;
    let steps = STEPS.iter().filter(|(user, ..)| *user != "acls");

    for ((user, arguments, expected), (kafka, ottla)) in steps.zip(of_kafka.iter().zip(&of_ottla)) {
        let has_expected = || {
            ensure!(kafka.text.contains(expected), "expected `{expected}` in {}", kafka.text);
            Ok(())
        };
        realms.check(format_args!("Kafka's tool as {user}: {arguments}"), has_expected());

        if *arguments == DESCRIBE_ALL {
            let count = ottla.stdout.lines().nth(1).map(str::to_owned).context("it printed no count");
            realms.expect("Ottla's script lists the user's tokens", count, "Total number of tokens : 1");
            continue;
        }

        let [kafka, ottla] = [kafka, ottla].map(|it| format!("exit code {}: {}", it.code, it.stdout));
        realms.expect(format_args!("Ottla's script as {user}: {arguments}"), Ok(ottla), &kafka);
    }
    Ok(())
}

/// Runs the steps. Ids, HMACs and dates in standard output become placeholders.
fn play(realms: &Realms<'_>, mut tool: impl FnMut(&[&str]) -> Result<Printed>) -> Result<Vec<Printed>> {
    let row = Regex::new(r"(?m)^(\S+) (\S+==) ")?;
    let date = Regex::new(r"\d{4}-\d\d-\d\dT\d\d:\d\d")?;
    let mut token = Token { id: "{id}".to_owned(), hmac: "{hmac}".to_owned() };
    let address = realms.address(MAIN);
    let mut results = Vec::new();
    for (user, arguments, _) in STEPS {
        realms.await_metadata()?;
        let arguments = arguments.replace("{id}", &token.id).replace("{hmac}", &token.hmac);
        let file = match *user {
            "acls" => {
                realms.administer(&format!("acls {arguments}"))?;
                continue;
            }
            "token" => realms.token_login("SCRAM-SHA-256", &token)?,
            user => realms.password_login(user)?,
        };

        let connection =
            ["--bootstrap-server", &address, "--command-config", file.to_str().context("a path")?];
        let mut printed = tool(&connection.into_iter().chain(arguments.split(' ')).collect::<Vec<_>>())?;
        if let Some(created) = row.captures(&printed.stdout).filter(|_| arguments.starts_with("--create")) {
            token = Token { id: created[1].to_owned(), hmac: created[2].to_owned() };
            realms.remember_hmac(&token.hmac)?;
        }

        printed.stdout = date
            .replace_all(&printed.stdout, "{date}")
            .replace(&token.id, "{id}")
            .replace(&token.hmac, "{hmac}");
        results.push(printed);
    }
    Ok(results)
}
