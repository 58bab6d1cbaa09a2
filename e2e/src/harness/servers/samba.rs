//! An Active Directory domain in a scratch directory, of which Samba serves only the KDC, on loopback.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};

use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;
use crate::harness::wait;

pub const REALM: &str = "AD.TEST";
const USERS: &str = "CN=Users,DC=ad,DC=test";
const SAMBA: &str = "/usr/sbin/samba";
const LIMIT: Duration = Duration::from_secs(180);

/// Installs Samba's domain controller if it is missing.
pub fn install() -> Result<()> {
    let libraries = format!("/usr/lib/{}-linux-gnu/samba", std::env::consts::ARCH);
    require::debian_packages(&[
        ("samba", SAMBA),
        ("samba-ad-provision", "/usr/share/samba/setup/provision.ldif"),
        ("samba-dsdb-modules", &format!("{libraries}/ldb/samba_dsdb.so")),
        ("samba-vfs-modules", &format!("{libraries}/vfs/acl_xattr.so")),
        ("ldb-tools", "/usr/bin/ldbmodify"),
    ])
}

/// A running domain controller.
pub struct Domain {
    dir: PathBuf,
    port: Port,
    _samba: Process,
}

impl Domain {
    pub fn start(context: &Context) -> Result<Self> {
        install()?;
        let dir = context.scratch("ad")?;
        provision(&dir)?;

        let port = Port::reserve()?;
        let mut command = Command::new(SAMBA);
        command.args(["--foreground", "--no-process-group", "--debug-stdout", "--model=single"]);
        command.arg("-s").arg(dir.join("etc/smb.conf"));
        command.arg(format!("--option=krb5 port={}", port.number())).arg("--option=kpasswd port=0");

        let log = dir.join("samba.log");
        let mut samba = Process::spawn("samba", &mut command, &log)?;
        wait::until("Samba's KDC to listen", LIMIT, || {
            ensure!(samba.status()?.is_none(), "Samba exited:\n{}", std::fs::read_to_string(&log)?);
            Ok(TcpStream::connect((Ipv4Addr::LOCALHOST, port.number())).ok())
        })?;
        Ok(Self { dir, port, _samba: samba })
    }

    pub fn kdc_address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.port.number()).into()
    }

    /// Creates an account, and returns a keytab that names only the account itself.
    pub fn add_account(&self, name: &str) -> Result<PathBuf> {
        let keytab = self.dir.join(format!("{name}.keytab"));
        self.tool(&["user", "create", name, "--random-password"])?;
        self.tool(&["domain", "exportkeytab", &keytab.display().to_string(), "--principal", name])?;
        Ok(keytab)
    }

    pub fn add_service_principal_name(&self, account: &str, name: &str) -> Result<()> {
        self.tool(&["spn", "add", name, account])
    }

    /// Until this is called, the tickets for an account's services use RC4.
    pub fn enable_aes(&self, account: &str) -> Result<()> {
        let attribute = "msDS-SupportedEncryptionTypes";
        let change =
            format!("dn: CN={account},{USERS}\nchangetype: modify\nreplace: {attribute}\n{attribute}: 24\n");

        let mut command = Command::new("ldbmodify");
        command.arg("-H").arg(self.dir.join("private/sam.ldb"));
        let output = process::run_with_input("ldbmodify", &mut command, process::input(&change)?, LIMIT)?;
        output.success("ldbmodify").map(drop)
    }

    fn tool(&self, arguments: &[&str]) -> Result<()> {
        run_tool(&self.dir.join("etc/smb.conf"), Command::new("samba-tool").args(arguments))
    }
}

fn provision(dir: &Path) -> Result<()> {
    // Otherwise the machine's own configuration is read.
    let empty = dir.join("empty.conf");
    std::fs::write(&empty, "")?;

    let mut command = Command::new("samba-tool");
    command.args(["domain", "provision", "--realm", REALM, "--domain=AD", "--dns-backend=NONE"]);
    command.args(["--host-name=dc", "--host-ip=127.0.0.1", "--targetdir"]).arg(dir);
    for option in ["server services=kdc", "interfaces=127.0.0.1", "bind interfaces only=yes"] {
        command.arg(format!("--option={option}"));
    }
    for (option, name) in [("pid directory", "run"), ("ncalrpc dir", "rpc"), ("log file", "log")] {
        command.arg(format!("--option={option}={}", dir.join(name).display()));
    }
    run_tool(&empty, &mut command)
}

fn run_tool(config: &Path, command: &mut Command) -> Result<()> {
    process::run("samba-tool", command.arg("-s").arg(config), LIMIT)?.success("samba-tool").map(drop)
}
