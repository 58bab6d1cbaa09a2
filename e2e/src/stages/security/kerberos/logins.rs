//! The JVM of `e2e/programs/kerberos`: Kafka's clients, and single logins whose outcome is visible.

use std::cell::RefCell;
use std::path::Path;

use anyhow::{Result, ensure};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::realms::{ALICE, MAIN, Realms, SERVICE, TOPIC};
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;
use crate::harness::servers::kdc::{self, Kdc};

/// The outcome of a login of [`ALICE`] that succeeds.
pub(super) const ADMITTED: &str = "User:alice";
/// The broker has responded with SASL_AUTHENTICATION_FAILED, which clients do not retry.
pub(super) const REFUSED: &str = "refused";
/// The broker has closed the connection without an error, so clients retry.
pub(super) const CLOSED: &str = "closed";

pub(super) struct Java(RefCell<JavaDriver>);

/// A ticket and an authenticator that the JVM holds.
#[derive(Clone, Copy)]
pub(super) struct Prepared(u32);

impl Java {
    pub(super) fn start(context: &Context, config: &Path, clock_offset: Option<&str>) -> Result<Java> {
        let mut java =
            context.kafka()?.program("KerberosClients", &context.root().join("e2e/programs/kerberos"))?;
        java.env("JDK_JAVA_OPTIONS", format!("-Djava.security.krb5.conf={}", config.display()));
        if let Some(offset) = clock_offset {
            kdc::shift_clock(&mut java, offset)?;
        }
        Ok(Java(JavaDriver::start(context, "the Kerberos clients", &mut java)?.into()))
    }

    pub(super) fn call<T: DeserializeOwned>(&self, command: &str, request: Value) -> Result<T> {
        self.0.borrow_mut().call(command, "", request)
    }

    /// Writes a record to [`TOPIC`] and reads it, with a client's file.
    pub(super) fn round_trip(&self, file: &Path) -> Result<()> {
        let read: String = self.call("round-trip", json!({"file": file, "topic": TOPIC, "value": file}))?;
        ensure!(Path::new(&read) == file, "read `{read}`");
        Ok(())
    }

    /// Gets a ticket for `service`. `kdc` is that of `principal`.
    pub(super) fn prepare(
        &self,
        kdc: &Kdc,
        principal: &str,
        service: &str,
        is_mutual: bool,
    ) -> Result<Prepared> {
        let keytab = kdc.keytab(&[principal])?;
        let request =
            json!({"keytab": keytab, "principal": principal, "service": service, "mutual": is_mutual});
        self.call("prepare", request).map(Prepared)
    }

    /// Returns the principal, [`REFUSED`] or [`CLOSED`].
    pub(super) fn present(&self, login: Prepared, address: &str) -> Result<String> {
        self.0.borrow_mut().call("present", address, json!({"login": login.0}))
    }
}

impl Realms<'_> {
    /// A new ticket of [`ALICE`] for the broker.
    pub(super) fn ticket(&self) -> Result<Prepared> {
        self.java.prepare(&self.kdc, ALICE, SERVICE, false)
    }

    /// [`Java::present`] on [`MAIN`].
    pub(super) fn present(&self, login: Prepared) -> Result<String> {
        self.java.present(login, &self.address(MAIN))
    }
}
