//! Simulated hosts for the nodes of a cluster, each with its own network namespace and filesystem, on an isolated
//! network. The kernel removes everything when the processes that hold the namespaces exit.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

/// The namespace in which clients run. It has a bridge with a veth pair to each host.
pub struct Network {
    holder: Process,
}

impl Network {
    /// The address of the bridge, at which the hosts reach this namespace.
    pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 254);

    pub fn new(context: &Context) -> Result<Network> {
        require::namespace_tools()?;
        let network = Network { holder: hold(context, "network")? };
        let address = Self::ADDRESS;
        network.configure(&format!(
            "link set lo up\nlink add bridge type bridge\naddress add {address}/24 dev bridge\nlink set bridge up\n"
        ))?;
        Ok(network)
    }

    /// Runs commands of `ip`, one on each line, in this network.
    pub fn configure(&self, lines: &str) -> Result<()> {
        ip(self.command("ip"), lines)
    }

    /// A command that runs in this network.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        enter(&self.holder, &["--net"], program)
    }

    /// The program and arguments of `command`, as a command that runs in this network.
    pub fn wrap(&self, command: &Command) -> Command {
        let mut wrapped = self.command(command.get_program());
        wrapped.args(command.get_args());
        wrapped
    }

    /// Runs `act` inside the network namespace.
    pub fn inside<T: Send>(&self, act: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        let namespace = File::open(format!("/proc/{}/ns/net", self.holder.id()))?;
        let enter = || {
            move_into_link_name_space(std::os::fd::AsFd::as_fd(&namespace), Some(LinkNameSpaceType::Network))
        };
        // Use a new thread: a namespace belongs to a thread, and the threads that it spawns inherit it.
        std::thread::scope(|scope| {
            let inside = scope.spawn(|| enter().map_err(Into::into).and_then(|()| act()));
            inside.join().expect("no panic")
        })
    }
}

/// A simulated host.
pub struct Host {
    /// Also the last octet of its address.
    pub number: u8,
    holder: Process,
    image: PathBuf,
    disk: PathBuf,
}

impl Host {
    /// Creates a host on `network`, with a sparse disk image.
    pub fn new(context: &Context, network: &Network, number: u8, disk_bytes: u64) -> Result<Host> {
        let dir = context.scratch("host")?;
        let host = Host {
            number,
            holder: hold(context, "host")?,
            image: dir.join("disk.img"),
            disk: dir.join("disk"),
        };
        std::fs::create_dir(&host.disk)?;
        File::create(&host.image)?.set_len(disk_bytes)?;

        let mut mkfs = Command::new("mkfs.ext4");
        run(mkfs.args(["-q", "-F"]).arg(&host.image))?;
        host.mount()?;

        let veth = format!("host{number}");
        let holder = host.holder.id();
        let lines = format!(
            "link add {veth} type veth peer name eth0 netns {holder}\nlink set {veth} master bridge up\n"
        );
        network.configure(&lines)?;

        let lines = format!("address add {}/24 dev eth0\nlink set lo up\nlink set eth0 up\n", host.address());
        ip(host.command("ip"), &lines)?;
        let rules = "add table ip faults\nadd chain ip faults input { type filter hook input priority 0; }\n";
        host.nft(rules)?;
        Ok(host)
    }

    pub fn address(&self) -> Ipv4Addr {
        Ipv4Addr::new(10, 0, 0, self.number)
    }

    /// A command that runs on the host.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        enter(&self.holder, &["--net", "--mount"], program)
    }

    /// The disk's mount point, as seen on the host.
    pub fn disk(&self) -> &Path {
        &self.disk
    }

    /// The disk's mount point, as seen from outside the host.
    pub fn disk_from_outside(&self) -> PathBuf {
        let root = PathBuf::from(format!("/proc/{}/root", self.holder.id()));
        root.join(self.disk.strip_prefix("/").unwrap_or(&self.disk))
    }

    /// Drops all incoming packets from `others`.
    pub fn block_traffic_from(&self, others: &[&Host]) -> Result<()> {
        let rule = |other: &&Host| format!("add rule ip faults input ip saddr {} drop\n", other.address());
        self.nft(&others.iter().map(rule).collect::<String>())
    }

    /// Accepts all packets again.
    pub fn unblock_traffic(&self) -> Result<()> {
        self.nft("flush chain ip faults input\n")
    }

    /// Simulates a power failure: unflushed data is lost, and the disk fails until [`Host::mount_again`].
    pub fn cut_power(&self) -> Result<()> {
        run(self.command("xfs_io").args(["-x", "-c", "shutdown"]).arg(&self.disk))
    }

    /// Remounts the disk, which no process may be using.
    pub fn mount_again(&self) -> Result<()> {
        run(self.command("umount").arg(&self.disk))?;
        self.mount()
    }

    /// Fills the disk.
    pub fn fill_disk(&self) -> Result<()> {
        // `dd` writes until ENOSPC, so ignore its exit status.
        let mut dd = self.command("dd");
        dd.args(["if=/dev/zero", "bs=1M"]).arg(format!("of={}", self.filling().display()));
        process::run("dd", &mut dd, LIMIT).map(drop)
    }

    /// Frees the space that [`Host::fill_disk`] took.
    pub fn clear_disk(&self) -> Result<()> {
        run(self.command("rm").arg(self.filling()))
    }

    fn filling(&self) -> PathBuf {
        self.disk.join("filling")
    }

    /// Blocks all writes until [`Host::thaw_disk`].
    pub fn freeze_disk(&self) -> Result<()> {
        run(self.command("fsfreeze").arg("--freeze").arg(&self.disk))
    }

    pub fn thaw_disk(&self) -> Result<()> {
        run(self.command("fsfreeze").arg("--unfreeze").arg(&self.disk))
    }

    fn mount(&self) -> Result<()> {
        run(self.command("mount").args(["-o", "loop"]).args([&self.image, &self.disk]))
    }

    fn nft(&self, rules: &str) -> Result<()> {
        let mut nft = self.command("nft");
        process::run_with_input("nft", nft.args(["-f", "-"]), process::input(rules)?, LIMIT)?
            .success("nft")
            .map(drop)
    }
}

impl Drop for Host {
    /// A run starts many clusters, and their images together would fill the machine's disk.
    fn drop(&mut self) {
        // Whatever remains is removed with the scratch directory.
        let _ = std::fs::remove_file(&self.image);
    }
}

/// Starts an idle process that holds new namespaces.
fn hold(context: &Context, what: &str) -> Result<Process> {
    let mut command = Command::new("unshare");
    command.args(["--net", "--mount", "sleep", "infinity"]);
    let holder = Process::spawn(what, &mut command, &context.scratch(what)?.join("log"))?;
    let program = format!("/proc/{}/comm", holder.id());
    wait::until("the namespaces to be created", LIMIT, || {
        Ok((std::fs::read_to_string(&program)?.trim() == "sleep").then_some(()))
    })?;
    Ok(holder)
}

fn enter(holder: &Process, namespaces: &[&str], program: impl AsRef<std::ffi::OsStr>) -> Command {
    let mut command = Command::new("nsenter");
    command.args(["--target", &holder.id().to_string()]).args(namespaces).arg("--").arg(program);
    command
}

fn run(command: &mut Command) -> Result<()> {
    let name = format!("{command:?}");
    process::run(&name, command, LIMIT)?.success(&name).map(drop)
}

fn ip(mut command: Command, lines: &str) -> Result<()> {
    command.args(["-batch", "-"]);
    process::run_with_input("ip", &mut command, process::input(lines)?, LIMIT)?
        .success("ip")
        .with_context(|| lines.replace('\n', "; "))
        .map(drop)
}
