//! `ottla` with a login, against the cluster whose users are ServiceAccounts.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::wait::eventually;

pub const MANIFEST: &str = "e2e/data/service-accounts/cluster.yaml";
pub const TOPIC: &str = "store.orders";
pub const USER: &str = "system:serviceaccount:store:web";
/// What a client is told about any token that the broker refuses.
pub const INVALID_TOKEN: &str = "invalid_token";

/// The command line with a file of client properties.
pub struct Login<'a> {
    context: &'a Context,
    file: PathBuf,
}

impl<'a> Login<'a> {
    /// Of two lines with the same key, the later one counts.
    pub fn new(context: &'a Context, properties: &str) -> Result<Self> {
        let file = context.scratch("login")?.join("client.properties");
        fs::write(&file, properties)?;
        Ok(Self { context, file })
    }

    pub fn ottla(&self, arguments: &[&str], input: &str) -> Result<String> {
        let ottla = Ottla::new(self.context)?.args(arguments).env("OTTLA_COMMAND_CONFIG", &self.file);
        Ok(ottla.input(input).run()?.stdout)
    }

    pub fn produce(&self) -> Result<()> {
        self.ottla(&["produce", TOPIC], "record\n").map(drop)
    }
}

/// Gives the ServiceAccount's name a password, and tries it at a SCRAM listener without TLS.
pub fn password_is_refused(admin: &Login<'_>, bootstrap: &str) -> Result<()> {
    admin.ottla(&["users", "set", USER], "correct-horse")?;

    let properties = format!(
        "bootstrap.servers={bootstrap}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n\
         sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{USER}\" \
         password=\"correct-horse\";\n"
    );
    let login = Login::new(admin.context, &properties)?;

    // Until the broker has the credential, it gives another reason.
    eventually("the refusal of the name", || is_refused(login.produce(), "reserved for a serviceaccount"))
}

/// `cause` is in lower case.
pub fn is_refused<T>(result: Result<T>, cause: &str) -> Result<()> {
    match result {
        Ok(_) => bail!("the request was accepted"),
        Err(error) if format!("{error:#}").to_lowercase().contains(cause) => Ok(()),
        Err(error) => Err(error),
    }
}
