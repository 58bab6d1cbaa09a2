//! Two realms, a broker in the first, and the ways to call it.

use std::cell::RefCell;
use std::fmt::Display;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::logins::Java;
use super::{LIMIT, principals};
use crate::harness::broker::listeners::{AUTHORIZER, Listeners};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::probe::Acl;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Output};
use crate::harness::servers::kdc::{self, Kdc};
use crate::harness::tally::{Checks, Tally};

pub(super) const REALM: &str = "OTTLA.TEST";
pub(super) const OTHER_REALM: &str = "OTHER.TEST";
pub(super) const SERVICE: &str = "kafka/localhost@OTTLA.TEST";
/// Another service, whose keys are in the broker's keytab too.
pub(super) const WEB_SERVICE: &str = "HTTP/localhost@OTTLA.TEST";
/// She has all permissions on the topics that start with [`TOPIC`].
pub(super) const ALICE: &str = "alice@OTTLA.TEST";
pub(super) const TOPIC: &str = "app";
/// The listener with GSSAPI and its default rule, SCRAM, and PLAIN.
pub(super) const MAIN: &str = "MAIN";
/// The listener with [`principals::RULES`].
pub(super) const MAPPED: &str = "MAPPED";

const TOKEN_KEY: &str = "the-key-of-all-tokens";

/// The KDCs of two realms, and a broker in the first.
pub(super) struct Realms<'a> {
    pub(super) context: &'a Context,
    pub(super) broker: Broker,
    pub(super) kdc: Kdc,
    pub(super) other_kdc: Kdc,
    pub(super) java: Java,
    /// The broker's keytab.
    pub(super) keytab: PathBuf,
    /// A `krb5.conf` with both realms that tolerates any clock, so that only the broker checks times.
    pub(super) lenient_config: PathBuf,
    listeners: Listeners,
    checks: RefCell<Checks>,
    secrets: RefCell<Vec<Vec<u8>>>,
}

impl<'a> Realms<'a> {
    pub(super) fn start(context: &'a Context, kind: Kind) -> Result<Self> {
        let start = |realm| Kdc::start(context, realm, Ipv4Addr::LOCALHOST.into());
        let kdc = start(REALM)?;
        let other_kdc = start(OTHER_REALM)?;
        [SERVICE, WEB_SERVICE, ALICE].iter().try_for_each(|name| kdc.add_principal(name, &[]))?;
        let keytab = kdc.keytab(&[SERVICE, WEB_SERVICE])?;

        let mut listeners = Listeners::reserve(&[(MAIN, "SASL_PLAINTEXT"), (MAPPED, "SASL_PLAINTEXT")])?;
        listeners.enable_passwords(MAIN, &["alice", "owner", "renewer", "proxy", "stranger"]);
        listeners.set(MAIN, "sasl.enabled.mechanisms", "GSSAPI,PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        listeners.set(MAPPED, "sasl.enabled.mechanisms", "GSSAPI");
        listeners.set(
            MAPPED,
            "sasl.kerberos.principal.to.local.rules",
            principals::RULES.join(",").replace('\\', r"\\"),
        );
        let mut volume = Volume::new(context, &[])?;
        let mut advertised = format!("PLAINTEXT://{}", volume.address());
        for name in [MAIN, MAPPED] {
            listeners.set(name, "gssapi.sasl.jaas.config", kdc::jaas_entry(&keytab, SERVICE));
            advertised += &format!(",{name}://localhost:{}", listeners.address(name).port());
        }
        let settings = [
            ("advertised.listeners", advertised.as_str()),
            ("sasl.kerberos.service.name", "kafka"),
            ("delegation.token.secret.key", TOKEN_KEY),
            ("ottla.log.level", "trace"),
        ];
        listeners.configure(&volume, &[&settings[..], &AUTHORIZER].concat())?;
        volume.add_java_option(&kdc.java_option());
        // Without it, Apache Kafka cannot read the JDK's error code, and responds to a replay with an error.
        volume.add_java_option("--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED");
        volume.format(context, Kind::Ottla)?.success("storage format")?;

        let lenient_config = volume.file("lenient.conf");
        let config =
            std::fs::read_to_string(kdc.config())?.replace("[realms]", "clockskew = 86400\n[realms]");
        let other = format!("{OTHER_REALM} = {{\nkdc = {}\n}}\n", other_kdc.address());
        std::fs::write(
            &lenient_config,
            format!("{config}{other}[capaths]\n{OTHER_REALM} = {{\n{REALM} = .\n}}\n"),
        )?;
        let java = Java::start(context, &lenient_config, None)?;

        let broker = volume.start(context, kind)?;
        broker
            .probe()?
            .create_acls(&[Acl { is_prefix: true, ..Acl::allow("alice", Acl::ALL, Acl::TOPIC, TOPIC) }])?;
        broker.create_topic(TOPIC, 1, &[])?;
        let checks = RefCell::default();
        let secrets = RefCell::new(vec![TOKEN_KEY.into()]);
        let realms = Realms {
            context,
            broker,
            kdc,
            other_kdc,
            java,
            keytab,
            lenient_config,
            listeners,
            checks,
            secrets,
        };
        realms.remember_keys()?;
        Ok(realms)
    }

    pub(super) fn check(&self, name: impl Display, result: Result<()>) {
        self.checks.borrow_mut().check(format_args!("{}: {name}", self.broker.kind()), result);
    }

    /// Checks that `found` is `expected`.
    pub(super) fn expect(&self, name: impl Display, found: Result<String>, expected: &str) {
        let compare = |found: String| {
            ensure!(found == expected, "found `{found}`, expected `{expected}`");
            Ok(())
        };
        self.check(name, found.and_then(compare));
    }

    /// Checks that `result` is an error that contains `text`, in any case.
    pub(super) fn expect_error<T>(&self, name: impl Display, result: Result<T>, text: &str) {
        let found = result.map_or_else(|error| format!("{error:#}"), |_| "a success".to_owned());
        let is_expected = found.to_lowercase().contains(&text.to_lowercase());
        let unexpected = || anyhow::anyhow!("expected an error with `{text}`, found {found}");
        self.check(name, is_expected.then_some(()).ok_or_else(unexpected));
    }

    pub(super) fn tally(&self) -> Tally {
        self.checks.borrow().tally()
    }

    /// The host is the one in [`SERVICE`].
    pub(super) fn address(&self, listener: &str) -> String {
        format!("localhost:{}", self.listeners.address(listener).port())
    }

    /// Writes the `client.properties` of a login on [`MAIN`].
    pub(super) fn client_file(&self, mechanism: &str, jaas_entry: &str) -> Result<PathBuf> {
        let file = self.context.scratch("client")?.join("client.properties");
        let text = format!(
            "bootstrap.servers={}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n\
             sasl.mechanism={mechanism}\nsasl.jaas.config={jaas_entry}\n",
            self.address(MAIN)
        );
        std::fs::write(&file, text)?;
        Ok(file)
    }

    /// [`Realms::client_file`] with the current keys of a principal.
    pub(super) fn keytab_login(&self, principal: &str) -> Result<PathBuf> {
        self.client_file("GSSAPI", &kdc::jaas_entry(&self.kdc.keytab(&[principal])?, principal))
    }

    /// Runs `ottla` with the words of `arguments` and a client's file, and returns its standard output.
    pub(super) fn ottla(&self, file: &Path, arguments: &str) -> Result<String> {
        let ottla = Ottla::from_command(self.kdc.command(self.context.cli()?));
        trimmed("ottla", ottla.words(arguments).command_config(file).limit(LIMIT).output()?)
    }

    /// Runs `ottla` as a super user on the PLAINTEXT listener.
    pub(super) fn administer(&self, arguments: &str) -> Result<String> {
        let file = self.broker.volume().file("plaintext.properties");
        std::fs::write(&file, format!("bootstrap.servers={}", self.broker.bootstrap()))?;
        self.ottla(&file, arguments)
    }

    /// Adds a token's HMAC to what must not be logged.
    pub(super) fn remember_hmac(&self, hmac: &str) -> Result<()> {
        self.secrets.borrow_mut().push(STANDARD.decode(hmac)?);
        Ok(())
    }

    /// Adds the keys in the broker's keytab to what must not be logged.
    pub(super) fn remember_keys(&self) -> Result<()> {
        let listed = process::run("klist", self.kdc.command("klist").arg("-kK").arg(&self.keytab), LIMIT)?;
        let keys: Vec<_> =
            listed.stdout.lines().filter_map(|line| line.split_once("(0x")?.1.strip_suffix(')')).collect();
        ensure!(!keys.is_empty(), "klist shows no key: {}", listed.text());
        for hex in keys {
            let bytes = (0..hex.len())
                .step_by(2)
                .map(|position| u8::from_str_radix(&hex[position..position + 2], 16));
            self.secrets.borrow_mut().push(bytes.collect::<Result<_, _>>()?);
        }
        Ok(())
    }

    /// Searches the broker's log and its configs for each secret as text, in Base64, in hex and as Rust prints bytes.
    pub(super) fn find_no_secret(&self) -> Result<()> {
        let configs = self.administer("configs describe broker 1 --all -o json")?;
        ensure!(configs.contains("delegation.token.secret.key"), "the configs lack the key's name");
        let text = (self.broker.log()? + &configs).to_lowercase();
        for secret in self.secrets.borrow().iter() {
            let hex = secret.iter().map(|byte| format!("{byte:02x}")).collect();
            for form in
                [secret.escape_ascii().to_string(), STANDARD.encode(secret), hex, format!("{secret:?}")]
            {
                ensure!(!text.contains(&form.to_lowercase()), "found {form}");
            }
        }
        Ok(())
    }
}

/// The standard output of a program that has succeeded, without its last line end.
pub(super) fn trimmed(name: &str, output: Output) -> Result<String> {
    Ok(output.success(name)?.stdout.trim_end().to_owned())
}
