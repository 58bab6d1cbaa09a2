//! Delegation tokens as Spark uses them: a driver with a keytab creates one, and executors log in with it.

use std::path::PathBuf;

use anyhow::Result;
use serde::Deserialize;
use serde_json::{Value, json};

use super::LIMIT;
use super::clients::list_topics;
use super::realms::{ALICE, Realms};
use crate::harness::broker::Kind;
use crate::harness::broker::listeners::PASSWORD;
use crate::harness::wait;

const MODULES: &str = "org.apache.kafka.common.security";

#[derive(Deserialize)]
pub(super) struct Token {
    pub(super) id: String,
    pub(super) hmac: String,
}

impl Realms<'_> {
    pub(super) fn token_login(&self, mechanism: &str, Token { id, hmac }: &Token) -> Result<PathBuf> {
        self.remember_hmac(hmac)?;
        let options = format!(r#"username="{id}" password="{hmac}" tokenauth="true""#);
        self.client_file(mechanism, &format!("{MODULES}.scram.ScramLoginModule required {options};"))
    }

    pub(super) fn password_login(&self, user: &str) -> Result<PathBuf> {
        let options = format!(r#"username="{user}" password="{PASSWORD}""#);
        self.client_file("PLAIN", &format!("{MODULES}.plain.PlainLoginModule required {options};"))
    }

    /// Waits until the broker has applied every change that the controller has acknowledged.
    pub(super) fn await_metadata(&self) -> Result<()> {
        let count = self.broker.probe()?.metadata(None)?.topics.len();
        self.broker.create_topic(&format!("marker-{count}"), 1, &[])
    }
}

pub(super) fn life_cycle(realms: &mut Realms<'_>) -> Result<()> {
    let driver = realms.keytab_login(ALICE)?;
    let owner = realms.password_login("alice")?;
    let token: Token = realms.java.call("create-token", json!({"file": driver}))?;
    realms.await_metadata()?;
    let executor = realms.token_login("SCRAM-SHA-512", &token)?;
    realms.check("the Java clients log in with a token", realms.java.round_trip(&executor));
    realms.check(
        "ottla logs in with a token",
        list_topics(realms, &realms.token_login("SCRAM-SHA-256", &token)?),
    );
    let forged =
        realms.token_login("SCRAM-SHA-512", &Token { id: token.id.clone(), hmac: "QUJD".repeat(22) })?;
    for (name, result, error) in [
        (
            "a token has only its owner's rights",
            realms.ottla(&executor, "topics create private"),
            "TOPIC_AUTHORIZATION_FAILED",
        ),
        ("a token creates no token", realms.ottla(&executor, "tokens create"), "REQUEST_NOT_ALLOWED"),
        (
            "an anonymous super user creates no token",
            realms.administer("tokens create"),
            "REQUEST_NOT_ALLOWED",
        ),
        ("a wrong HMAC is refused", realms.ottla(&forged, "topics list"), "login was refused"),
    ] {
        realms.expect_error(name, result, error);
    }

    let field = |options: &str, name: &str| -> Result<String> {
        let list: Value =
            serde_json::from_str(&realms.ottla(&owner, &format!("tokens list -o json{options}"))?)?;
        Ok(list["items"][0][name].as_str().unwrap_or("absent").to_owned())
    };
    realms.expect("the owner is the mapped principal", field("", "owner"), "User:alice");
    realms.expect("ottla lists no HMAC", field("", "hmac"), "absent");
    realms.expect("ottla lists the HMAC on request", field(" --show-hmac", "hmac"), &token.hmac);
    let before = field("", "expiryTime")?;
    realms.ottla(&owner, &format!("tokens renew {}", token.id))?;
    let renewed =
        wait::until_slowly("a later expiry", LIMIT, || Ok((field("", "expiryTime")? > before).then_some(())));
    realms.check("ottla renews a token", renewed);
    realms.ottla(&owner, &format!("tokens expire {}", token.id))?;
    realms.await_metadata()?;
    realms.expect_error(
        "an expired token is refused",
        realms.java.round_trip(&executor),
        "SaslAuthenticationException",
    );
    Ok(())
}

/// Stops the broker, and logs in with one of its tokens after the other implementation has started on its files.
pub(super) fn survive_a_change_of_broker(realms: Realms<'_>) -> Result<()> {
    let mut list: Value =
        serde_json::from_str(&realms.ottla(&realms.password_login("alice")?, "tokens create -o json")?)?;
    let login = realms.token_login("SCRAM-SHA-512", &serde_json::from_value(list["items"][0].take())?)?;
    let other = if realms.broker.kind() == Kind::Ottla { Kind::Kafka } else { Kind::Ottla };
    let _broker = realms.broker.stop(&["keytab"])?.0.start(realms.context, other)?;
    realms.java.round_trip(&login)
}
