//! An MIT Kerberos KDC for one realm, in a scratch directory. Neither it nor its clients use DNS or `/etc/krb5.conf`.

use std::net::{IpAddr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;
use crate::harness::wait;

/// The encryption types 18, 17, 20 and 19. A principal has a key of each unless its options say otherwise.
pub const AES_TYPES: [&str; 4] = [
    "aes256-cts-hmac-sha1-96",
    "aes128-cts-hmac-sha1-96",
    "aes256-cts-hmac-sha384-192",
    "aes128-cts-hmac-sha256-128",
];

const KDC: &str = "/usr/sbin/krb5kdc";
const KADMIN: &str = "/usr/sbin/kadmin.local";
const LIMIT: Duration = Duration::from_secs(60);

/// Installs the KDC and its tools if they are missing.
pub fn install() -> Result<()> {
    require::debian_packages(&[
        ("krb5-kdc", KDC),
        ("krb5-admin-server", KADMIN),
        ("krb5-user", "/usr/bin/kinit"),
    ])
}

/// The JAAS entry of a client or a broker that logs in with a keytab.
pub fn jaas_entry(keytab: &Path, principal: &str) -> String {
    format!(
        "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true doNotPrompt=true \
         keyTab=\"{}\" principal=\"{principal}\";",
        keytab.display()
    )
}

/// Puts the wall clock of a dynamically linked program `offset` ahead, such as `+10m`.
pub fn shift_clock<'a>(command: &'a mut Command, offset: &str) -> Result<&'a mut Command> {
    let library = format!("/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1", std::env::consts::ARCH);
    require::debian_packages(&[("libfaketime", &library)])?;
    // The timed waits of a JVM spin without the last two.
    let settings =
        [("FAKETIME", offset), ("FAKETIME_DONT_FAKE_MONOTONIC", "1"), ("FAKETIME_FORCE_MONOTONIC_FIX", "0")];
    Ok(command.env("LD_PRELOAD", library).envs(settings))
}

/// A running KDC. Its methods take principal names with or without the realm.
#[derive(Debug)]
pub struct Kdc {
    realm: String,
    dir: PathBuf,
    ip: IpAddr,
    port: Port,
    process: Option<Process>,
}

impl Kdc {
    /// Creates the realm, and serves it on a free port of `ip`. Clients must pre-authenticate, as in Active Directory.
    pub fn start(context: &Context, realm: &str, ip: IpAddr) -> Result<Kdc> {
        install()?;
        let dir = context.scratch("kdc")?;
        let port = Port::reserve()?;
        let mut kdc = Kdc { realm: realm.to_owned(), dir, ip, port, process: None };
        let address = kdc.address();
        let dir = kdc.dir.display();
        let types = AES_TYPES.map(|name| format!("{name}:normal")).join(" ");
        let profile = format!(
            "[kdcdefaults]\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n\
             [realms]\n{realm} = {{\ndatabase_name = {dir}/principal\nkey_stash_file = {dir}/stash\n\
             supported_enctypes = {types}\ndefault_principal_flags = +preauth\n}}\n\
             [logging]\ndefault = FILE:{dir}/kdc.log\n"
        );
        std::fs::write(kdc.dir.join("kdc.conf"), profile)?;

        let config = format!(
            "[libdefaults]\ndefault_realm = {realm}\ndns_lookup_kdc = false\ndns_lookup_realm = false\n\
             dns_canonicalize_hostname = false\nqualify_shortname = \"\"\nrdns = false\nudp_preference_limit = 1\n\
             [realms]\n{realm} = {{\nkdc = {address}\n}}\n"
        );
        std::fs::write(kdc.config(), config)?;

        let mut create = kdc.command("/usr/sbin/kdb5_util");
        process::run("kdb5_util", create.args(["create", "-s", "-P", "master"]), LIMIT)?
            .success("kdb5_util")?;
        kdc.resume()?;
        Ok(kdc)
    }

    /// Makes the KDC unreachable.
    pub fn stop(&mut self) {
        self.process = None;
    }

    /// Serves the realm again after [`Kdc::stop`] or [`Kdc::restart_with_clock`].
    pub fn resume(&mut self) -> Result<()> {
        self.serve(&mut self.command(KDC))
    }

    /// Restarts it with a clock that is `offset` ahead, such as `-20m`, and with `config` as its `krb5.conf`.
    pub fn restart_with_clock(&mut self, offset: &str, config: &Path) -> Result<()> {
        self.serve(shift_clock(&mut self.command(KDC), offset)?.env("KRB5_CONFIG", config))
    }

    fn serve(&mut self, command: &mut Command) -> Result<()> {
        self.stop();
        let mut kdc = Process::spawn("krb5kdc", command.arg("-n"), &self.dir.join("kdc.log"))?;
        wait::until("the KDC to listen", LIMIT, || {
            ensure!(kdc.status()?.is_none(), "the KDC exited:\n{}", process::tail(&self.log()?, 20));
            Ok(TcpStream::connect(self.address()).ok())
        })?;
        self.process = Some(kdc);
        Ok(())
    }

    pub fn address(&self) -> SocketAddr {
        (self.ip, self.port.number()).into()
    }

    /// `name@REALM`.
    pub fn principal(&self, name: &str) -> String {
        format!("{name}@{}", self.realm)
    }

    /// The `krb5.conf` of its clients. Its last section is `[realms]`.
    pub fn config(&self) -> PathBuf {
        self.dir.join("krb5.conf")
    }

    /// The option that gives [`Kdc::config`] to a JVM, or in `KAFKA_OPTS` to Ottla.
    pub fn java_option(&self) -> String {
        format!("-Djava.security.krb5.conf={}", self.config().display())
    }

    /// Its log, which has a line with `AS_REQ` or `TGS_REQ` for each request.
    pub fn log(&self) -> Result<String> {
        Ok(std::fs::read_to_string(self.dir.join("kdc.log"))?)
    }

    /// A program whose Kerberos library uses this realm and a ticket cache in its directory.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new(program);
        command.env("KRB5_CONFIG", self.config()).env("KRB5_KDC_PROFILE", self.dir.join("kdc.conf"));
        command.env("KRB5CCNAME", self.dir.join("tickets"));
        command
    }

    /// Runs one command of `kadmin.local`.
    pub fn admin(&self, arguments: &[&str]) -> Result<()> {
        let output = process::run("kadmin.local", self.command(KADMIN).args(arguments), LIMIT)?;
        output.success("kadmin.local").map(drop).with_context(|| arguments.join(" "))
    }

    /// Adds a principal with random keys. `options` are those of `addprinc`, such as `-maxlife 30s` or `-e TYPE`.
    pub fn add_principal(&self, name: &str, options: &[&str]) -> Result<()> {
        self.admin(&[&["addprinc", "-randkey"], options, &[name]].concat())
    }

    /// Replaces a principal's keys with those of the next key version.
    pub fn rotate_keys(&self, name: &str) -> Result<()> {
        self.admin(&["cpw", "-randkey", name])
    }

    /// Appends the current keys of these principals to a keytab, which need not exist.
    pub fn export(&self, names: &[&str], keytab: &Path) -> Result<()> {
        self.admin(&[&["ktadd", "-norandkey", "-k", &keytab.display().to_string()], names].concat())
    }

    /// A new file with which `ottla` logs in as `name` at a listener without TLS.
    pub fn client_properties(&self, name: &str) -> Result<PathBuf> {
        let keytab = self.keytab(&[name])?;
        let file = keytab.with_extension("properties");
        let entry = jaas_entry(&keytab, &self.principal(name));
        let properties = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=GSSAPI\nsasl.kerberos.service.name=kafka\n\
             sasl.jaas.config={} ottla.kdcs=\"{}\";\n",
            entry.trim_end_matches(';'),
            self.address()
        );
        std::fs::write(&file, properties)?;
        Ok(file)
    }

    /// A new keytab with the current keys of these principals.
    pub fn keytab(&self, names: &[&str]) -> Result<PathBuf> {
        let keytab = tempfile::tempdir_in(&self.dir)?.keep().join("keytab");
        self.export(names, &keytab)?;
        Ok(keytab)
    }
}
