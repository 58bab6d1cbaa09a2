//! Azurite, Microsoft's emulator of Azure Blob Storage, with an account of its own and without telemetry.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use aws_lc_rs::hmac;
use base64::prelude::{BASE64_STANDARD, Engine};

use crate::harness::cache;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::servers::minio::BUCKET;
use crate::harness::toolchains::require;

const PACKAGE: &str = "azurite@3.35.0";
const ACCOUNT: &str = "ottla";
const KEY: &[u8] = b"ottla-test-secret";
const LIMIT: Duration = Duration::from_secs(600);

pub(super) struct Azurite {
    pub(super) process: Process,
    pub(super) credentials: PathBuf,
    port: Port,
}

impl Azurite {
    pub(super) fn start(context: &Context) -> Result<Azurite> {
        require::node()?;
        let packages = cache::product("azurite", &[PACKAGE], |dir| {
            let mut npm = Command::new("npm");
            npm.args(["install", "--ignore-scripts", "--no-audit", "--no-fund", PACKAGE, "--prefix"])
                .arg(dir);
            process::run("npm", &mut npm, LIMIT)?.success("npm").map(drop)
        })?;

        let dir = context.scratch("azurite")?;
        let port = Port::reserve()?;
        let key = BASE64_STANDARD.encode(KEY);
        let mut node = Command::new("node");
        node.arg(packages.join("node_modules/.bin/azurite-blob"))
            .env("AZURITE_ACCOUNTS", format!("{ACCOUNT}:{key}"));
        node.args(["--disableTelemetry", "--silent", "--inMemoryPersistence", "--skipApiVersionCheck"]);
        node.args(["--blobHost", "127.0.0.1", "--blobPort", &port.number().to_string()]).current_dir(&dir);

        let azurite = Azurite {
            process: Process::spawn("azurite", &mut node, &dir.join("log"))?,
            credentials: dir.join("credentials"),
            port,
        };
        std::fs::write(&azurite.credentials, format!("AZURE_STORAGE_ACCOUNT_KEY={key}\n"))?;
        super::site::eventually("Azurite's container", || azurite.create_container())?;
        Ok(azurite)
    }

    pub(super) fn address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.port.number()).into()
    }

    fn endpoint(&self) -> String {
        format!("http://{}/{ACCOUNT}", self.address())
    }

    fn create_container(&self) -> Result<()> {
        const VERSION: &str = "x-ms-version:2023-11-03";
        let signed =
            format!("PUT{}{VERSION}\n/{ACCOUNT}/{ACCOUNT}/{BUCKET}\nrestype:container", "\n".repeat(12));
        let signature =
            BASE64_STANDARD.encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, KEY), signed.as_bytes()));
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--fail-with-body", "--noproxy", "*", "-X", "PUT", "-H", VERSION, "-H"]);
        curl.args([
            format!("Authorization: SharedKey {ACCOUNT}:{signature}"),
            format!("{}/{BUCKET}?restype=container", self.endpoint()),
        ]);
        process::run("curl", &mut curl, LIMIT)?.success("curl").map(drop)
    }

    pub(super) fn properties(&self, prefix: &str) -> Vec<(&'static str, String)> {
        vec![
            ("ottla.remote.url", format!("azure://{BUCKET}/{prefix}")),
            ("ottla.remote.endpoint", self.endpoint()),
            ("ottla.remote.azure.account", ACCOUNT.to_owned()),
            ("ottla.remote.credentials.location", self.credentials.display().to_string()),
        ]
    }
}
