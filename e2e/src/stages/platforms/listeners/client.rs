//! Kafka's Java client on this machine, with its own name resolution.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, ChildStdout, Command};

use anyhow::{Context as _, Result, ensure};

use crate::harness::lab::{LIMIT, Lab};
use crate::harness::process::{self, Process};
use crate::harness::wait;

/// Runs its arguments with the resolver files of the current directory.
const WITH_RESOLVER: &str =
    r#"mount --bind hosts /etc/hosts && mount --bind resolv.conf /etc/resolv.conf && exec "$@""#;

/// Where clients run. They resolve the names that a test adds, and those of the Kubernetes cluster's DNS.
pub struct Site {
    dir: PathBuf,
}

impl Site {
    /// Also routes the addresses of Services to a node, as in a network that is peered with the Kubernetes cluster.
    pub fn new(lab: &Lab) -> Result<Self> {
        let slot = lab.kubernetes.instance.record.slot;
        let dir = lab.context.scratch(&lab.namespace)?;
        fs::write(dir.join("hosts"), "127.0.0.1 localhost\n")?;
        fs::write(
            dir.join("resolv.conf"),
            format!("nameserver {}\nsearch cluster.local\noptions ndots:5\n", slot.host()),
        )?;

        // The second route keeps connections to a load balancer's former address on this machine.
        let bridge = slot.bridge();
        let node = slot.node(1);
        let routes = format!(
            "route replace {}/17 via {node} dev {bridge}\nroute replace {}/24 dev {bridge}\n",
            slot.services(),
            slot.balancer(0)
        );

        process::run_with_input(
            "ip",
            Command::new("ip").args(["-batch", "-"]),
            process::input(&routes)?,
            LIMIT,
        )?
        .success("ip")?;
        Ok(Self { dir })
    }

    /// Makes a name resolve, for running clients too.
    pub fn add_name(&self, name: &str, address: Ipv4Addr) -> Result<()> {
        Ok(writeln!(fs::File::options().append(true).open(self.dir.join("hosts"))?, "{address} {name}")?)
    }

    /// Starts a client that trusts the CAs `authorities` and verifies host names.
    pub fn client(&self, lab: &Lab, bootstrap: &str, topic: &str, authorities: &str) -> Result<Client> {
        let dir = lab.context.scratch("client")?;
        fs::write(dir.join("ca.crt"), authorities)?;
        let sources = lab.context.root().join(Path::new("e2e/programs/clients/listeners"));
        let java = lab.context.kafka()?.program("Exchange", &sources)?;
        let mut command = Command::new("unshare");
        command.current_dir(&self.dir).args(["--mount", "sh", "-c", WITH_RESOLVER, "sh"]);
        command
            .arg(java.get_program())
            .args(java.get_args())
            .args([bootstrap, topic])
            .arg(dir.join("ca.crt"));

        let (process, requests, responses) =
            Process::spawn_piped("the Java client", &mut command, &dir.join("log"))?;
        Ok(Client { requests, responses: BufReader::new(responses), process })
    }
}

/// A producer and a consumer that stay connected.
pub struct Client {
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
    process: Process,
}

impl Client {
    /// Writes to every partition and reads the records back, until each broker leads one at its address in `brokers`.
    pub fn reaches(&mut self, brokers: &[String]) -> Result<()> {
        let expected: Vec<String> = brokers.iter().enumerate().map(|(id, at)| format!("{id}={at}")).collect();
        let expected = expected.join(" ");
        let mut leaders = String::new();
        let reached = wait::until(&format!("the client to use {expected}"), LIMIT, || {
            leaders = self.exchange()?;
            Ok((leaders == expected).then_some(()))
        });
        reached.with_context(|| format!("the client last used '{leaders}' and expects '{expected}'"))
    }

    fn exchange(&mut self) -> Result<String> {
        let mut line = String::new();
        let read = writeln!(self.requests).and_then(|()| self.responses.read_line(&mut line));
        ensure!(
            read.is_ok_and(|length| length > 0),
            "the Java client failed:\n{}",
            process::tail(&fs::read_to_string(self.process.log())?, 30)
        );
        Ok(line.trim_end().to_owned())
    }
}
