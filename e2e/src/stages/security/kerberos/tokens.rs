//! Delegation tokens as Spark uses them: a driver with a keytab creates one, and executors log in with it.

use std::path::PathBuf;

use anyhow::Result;
use serde::Deserialize;
use serde_json::{Value, json};

use super::LIMIT;
use super::clients::list_topics;
use super::lab::{ALICE, Lab};
use crate::harness::broker::Kind;
use crate::harness::broker::listeners::PASSWORD;
use crate::harness::process;

const MODULES: &str = "org.apache.kafka.common.security";

#[derive(Deserialize)]
pub(super) struct Token {
    pub(super) id: String,
    pub(super) hmac: String,
}

impl Lab<'_> {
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

pub(super) fn life_cycle(lab: &mut Lab<'_>) -> Result<()> {
    let driver = lab.keytab_login(ALICE)?;
    let owner = lab.password_login("alice")?;
    let token: Token = lab.java.call("create-token", json!({"file": driver}))?;
    lab.await_metadata()?;
    let executor = lab.token_login("SCRAM-SHA-512", &token)?;
    lab.check("the Java clients log in with a token", lab.java.round_trip(&executor));
    lab.check("ottla logs in with a token", list_topics(lab, &lab.token_login("SCRAM-SHA-256", &token)?));
    let forged =
        lab.token_login("SCRAM-SHA-512", &Token { id: token.id.clone(), hmac: "QUJD".repeat(22) })?;
    for (name, result, error) in [
        (
            "a token has only its owner's rights",
            lab.ottla(&executor, "topics create private"),
            "TOPIC_AUTHORIZATION_FAILED",
        ),
        ("a token creates no token", lab.ottla(&executor, "tokens create"), "REQUEST_NOT_ALLOWED"),
        ("an anonymous super user creates no token", lab.administer("tokens create"), "REQUEST_NOT_ALLOWED"),
        ("a wrong HMAC is refused", lab.ottla(&forged, "topics list"), "login was refused"),
    ] {
        lab.expect_error(name, result, error);
    }

    let field = |options: &str, name: &str| -> Result<String> {
        let list: Value =
            serde_json::from_str(&lab.ottla(&owner, &format!("tokens list -o json{options}"))?)?;
        Ok(list["items"][0][name].as_str().unwrap_or("absent").to_owned())
    };
    lab.expect("the owner is the mapped principal", field("", "owner"), "User:alice");
    lab.expect("ottla lists no HMAC", field("", "hmac"), "absent");
    lab.expect("ottla lists the HMAC on request", field(" --show-hmac", "hmac"), &token.hmac);
    let before = field("", "expiryTime")?;
    lab.ottla(&owner, &format!("tokens renew {}", token.id))?;
    let renewed = process::wait_for_slowly("a later expiry", LIMIT, || {
        Ok((field("", "expiryTime")? > before).then_some(()))
    });
    lab.check("ottla renews a token", renewed);
    lab.ottla(&owner, &format!("tokens expire {}", token.id))?;
    lab.await_metadata()?;
    lab.expect_error(
        "an expired token is refused",
        lab.java.round_trip(&executor),
        "SaslAuthenticationException",
    );
    Ok(())
}

/// Stops the broker, and logs in with one of its tokens after the other implementation has started on its files.
pub(super) fn survive_a_change_of_broker(lab: Lab<'_>) -> Result<()> {
    let mut list: Value =
        serde_json::from_str(&lab.ottla(&lab.password_login("alice")?, "tokens create -o json")?)?;
    let login = lab.token_login("SCRAM-SHA-512", &serde_json::from_value(list["items"][0].take())?)?;
    let other = if lab.broker.kind() == Kind::Ottla { Kind::Kafka } else { Kind::Ottla };
    let _broker = lab.broker.stop(&["keytab"])?.0.start(lab.context, other)?;
    lab.java.round_trip(&login)
}
