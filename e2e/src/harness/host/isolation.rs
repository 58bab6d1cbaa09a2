//! The network namespace of a stage that runs beside others.
//!
//! It has only a loopback interface, so the stage shares no port, bridge or route with another, and none of its packets
//! leaves the machine. Only downloads use the machine's own network, through [`with_downloads`].

use std::fs::File;
use std::os::fd::AsFd;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use crate::harness::process;

/// In an isolated process, the path of the namespace in which the run was started.
const OUTER_NETWORK: &str = "OTTLA_OUTER_NETWORK";

/// This program, in a new network namespace. It must call [`start_loopback`] first.
pub fn command() -> Command {
    let own = format!("/proc/{}", std::process::id());

    // The running executable, even if a build has since replaced the file.
    let mut command = Command::new("unshare");
    command.arg("--net").arg(format!("{own}/exe"));
    command.env(OUTER_NETWORK, format!("{own}/ns/net"));
    command
}

pub fn start_loopback() -> Result<()> {
    ip("link set lo up")?;

    // With AI_ADDRCONFIG, as librdkafka sets it, glibc resolves IPv4 names only if the machine has an IPv4 address other
    // than 127.0.0.1.
    ip("address add 127.0.0.2/8 dev lo")
}

fn ip(arguments: &str) -> Result<()> {
    let mut ip = Command::new("ip");
    ip.args(arguments.split(' '));
    process::run("ip", &mut ip, Duration::from_secs(60))?.success(&format!("ip {arguments}")).map(drop)
}

/// Runs `download` so that the processes which it starts reach the package registries.
pub fn with_downloads<T>(download: impl FnOnce() -> Result<T>) -> Result<T> {
    let Some(outer) = std::env::var_os(OUTER_NETWORK) else { return download() };
    let outer = File::open(outer).context("cannot open the network namespace of `cargo verify`")?;
    let inner = File::open("/proc/thread-self/ns/net")?;

    // A network namespace belongs to a thread, so the stage's other threads stay isolated.
    enter(&outer)?;
    let result = download();
    enter(&inner)?;
    result
}

fn enter(namespace: &File) -> Result<()> {
    move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))
        .context("cannot change the network namespace")
}
