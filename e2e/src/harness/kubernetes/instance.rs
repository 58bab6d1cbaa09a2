//! The on-disk record of an instance: its name, slot, nodes and owner. The registry is the locked directory of all
//! records. It allows cleanup after all processes of an instance were killed.

use std::fs::{self, File};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use rustix::process::Signal;
use serde::{Deserialize, Serialize};

use super::tools::Tools;
use super::{NetworkOptions, Options, network, removal};
use crate::harness::cache;
use crate::harness::process::{self, Output, ProcessId};

const RECORD: &str = "instance.json";
const NAME_BYTES_MAX: usize = 40;

/// The number of an instance on this machine, which determines its addresses and its link and cgroup names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slot(u8);

impl Slot {
    const COUNT: u8 = 64;

    fn address(self, third: u8, fourth: u8) -> Ipv4Addr {
        Ipv4Addr::new(10, 128 + self.0, third, fourth)
    }

    /// The slot's whole /16 network.
    pub fn network(self) -> Ipv4Addr {
        self.address(0, 0)
    }

    /// The host's address in the nodes' /24 network, where the API server and DNS listen.
    pub fn host(self) -> Ipv4Addr {
        self.address(0, 1)
    }

    /// Node `number`, from 1.
    pub fn node(self, number: u8) -> Ipv4Addr {
        self.address(0, 10 + number)
    }

    /// A load-balancer address, by its last octet.
    pub fn balancer(self, last: u8) -> Ipv4Addr {
        self.address(1, last)
    }

    /// The pods of node `number`, prefix length 24.
    pub fn pods(self, number: u8) -> Ipv4Addr {
        self.address(64 + number, 0)
    }

    /// The pods of all nodes, prefix length 18.
    pub fn all_pods(self) -> Ipv4Addr {
        self.address(64, 0)
    }

    /// The Services, prefix length 17.
    pub fn services(self) -> Ipv4Addr {
        self.address(128, 0)
    }

    /// The Service `kubernetes`, always the first.
    pub fn api_service(self) -> Ipv4Addr {
        self.address(128, 1)
    }

    /// The bridge that all nodes are connected to.
    pub fn bridge(self) -> String {
        format!("ottla{}", self.0)
    }

    /// The host's end of a node's veth pair.
    pub fn veth(self, number: u8) -> String {
        format!("ottla{}n{number}", self.0)
    }

    /// The cgroup, in every hierarchy.
    pub fn cgroup(self) -> String {
        format!("ottla-e2e-{}", self.0)
    }
}

/// The IPv6 counterpart of an address of a slot. The slot's /16 becomes a /48, a /18 a /58, and a /24 a /64.
pub fn ipv6(address: Ipv4Addr) -> Ipv6Addr {
    let [_, slot, subnet, host] = address.octets().map(u16::from);
    Ipv6Addr::new(0xfd6f, 0x7474, slot, subnet, 0, 0, 0, host)
}

/// The stored state of an instance.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Record {
    pub slot: Slot,
    /// The number of nodes; 0 means only a control plane.
    pub nodes: u8,
    /// It outlives its owner once it is up.
    pub keep: bool,
    /// It has no controllers.
    #[serde(default)]
    pub is_bare: bool,
    #[serde(default)]
    pub network: NetworkOptions,
    /// The process that created it.
    pub owner: ProcessId,
    pub supervisor: Option<ProcessId>,
    pub tools: Tools,
    /// The image that holds a pod's namespaces.
    pub pause: PathBuf,
}

impl Record {
    /// The number of a node, from its name.
    pub fn node_number(&self, name: &str) -> Result<u8> {
        let number = name.strip_prefix("node-").and_then(|number| number.parse().ok());
        let known = number.filter(|number| (1..=self.nodes).contains(number) && node_name(*number) == name);
        known.with_context(|| format!("no node {name}; there are {} from node-1 on", self.nodes))
    }
}

/// The name of a node.
pub fn node_name(number: u8) -> String {
    format!("node-{number}")
}

/// An instance: its record and its directory.
#[derive(Clone, Debug)]
pub struct Instance {
    dir: PathBuf,
    pub record: Record,
}

impl Instance {
    /// The instance of that name, as recorded.
    pub fn open(name: &str) -> Result<Instance> {
        let dir = root()?.join(checked(name)?);
        let path = dir.join(RECORD);
        let text = fs::read(&path).with_context(|| format!("{name} is not up ({})", path.display()))?;
        Ok(Instance { dir, record: serde_json::from_slice(&text)? })
    }

    /// Like [`Instance::open`], but fails unless its supervisor is running.
    pub fn running(name: &str) -> Result<Instance> {
        let instance = Instance::open(name)?;
        ensure!(instance.is_supervised(), "{name} is not up any more: its supervisor was killed; run `down`");
        Ok(instance)
    }

    pub fn name(&self) -> &str {
        self.dir.file_name().and_then(|name| name.to_str()).unwrap_or_default()
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The supervisor's log. It is beside the directory, so that it survives the instance's removal.
    pub fn log(&self) -> PathBuf {
        self.dir.with_extension("log")
    }

    /// Removes the supervisor's log.
    pub fn remove_log(&self) -> Result<()> {
        match fs::remove_file(self.log()) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }

    /// The marker file that exists once the instance is up.
    pub fn ready(&self) -> PathBuf {
        self.dir.join("ready")
    }

    pub fn kubeconfig(&self) -> PathBuf {
        self.dir.join("pki/admin.kubeconfig")
    }

    /// The log file of a process.
    pub fn log_of(&self, process: &str) -> PathBuf {
        self.dir.join("log").join(process).with_extension("log")
    }

    pub fn save(&self) -> Result<()> {
        let path = self.dir.join(RECORD);
        let temporary = path.with_extension("half");
        fs::write(&temporary, serde_json::to_vec_pretty(&self.record)?)?;
        fs::rename(&temporary, &path).with_context(|| path.display().to_string())
    }

    pub fn is_supervised(&self) -> bool {
        self.record.supervisor.is_some_and(ProcessId::is_alive)
    }

    /// Asks the supervisor to remove everything.
    pub fn terminate(&self) {
        if let Some(supervisor) = self.record.supervisor {
            // An error means that it has already exited.
            let _ = supervisor.signal(Signal::TERM);
        }
    }

    pub fn kill_supervisor(&self) {
        if let Some(supervisor) = self.record.supervisor {
            // An error means that it has already exited.
            let _ = supervisor.signal(Signal::KILL);
        }
    }

    /// Runs `kubectl` as the administrator, to completion.
    pub fn kubectl(&self, arguments: &[&str], input: Stdio, limit: Duration) -> Result<Output> {
        process::run_with_input("kubectl", self.kubectl_command().args(arguments), input, limit)
    }

    pub fn kubectl_command(&self) -> Command {
        let mut command = Command::new(self.record.tools.kubectl_path());
        command.arg("--kubeconfig").arg(self.kubeconfig());
        command.arg("--cache-dir").arg(self.dir.join("kubectl"));
        command
    }

    /// `kubectl apply` of a manifest's text.
    pub fn apply(&self, manifest: &str) -> Result<()> {
        // kubectl 1.31 takes YAML that starts with a brace for JSON.
        let is_flow = manifest.starts_with("{apiVersion");
        let input = process::input(&format!("{}{manifest}", if is_flow { "---\n" } else { "" }))?;
        let output = self.kubectl(&["apply", "-f", "-"], input, Duration::from_secs(60))?;
        output.success("kubectl apply").map(drop)
    }
}

/// All instances, locked by this process until dropped.
#[derive(Debug)]
pub struct Registry {
    root: PathBuf,
    _lock: File,
}

impl Registry {
    pub fn lock() -> Result<Registry> {
        let root = root()?;
        fs::create_dir_all(&root).with_context(|| root.display().to_string())?;
        let lock = File::create(root.join(".lock"))?;
        lock.lock().context("cannot lock the registry of instances")?;
        Ok(Registry { root, _lock: lock })
    }

    /// Removes the instances whose supervisor was killed.
    pub fn sweep(&self) -> Result<()> {
        for name in self.names()? {
            let Ok(instance) = Instance::open(&name) else {
                // It was killed before it wrote its record, so it created nothing else.
                fs::remove_dir_all(self.root.join(&name))?;
                continue;
            };
            if !instance.is_supervised() {
                println!("  removing Kubernetes {name}, which a killed run has left");
                removal::remove(&instance)?;
                instance.remove_log()?;
            }
        }
        Ok(())
    }

    pub fn find(&self, name: &str) -> Result<Option<Instance>> {
        if self.root.join(checked(name)?).exists() { Instance::open(name).map(Some) } else { Ok(None) }
    }

    /// A new instance in a free slot.
    pub fn add(&self, options: Options, tools: Tools, pause: PathBuf) -> Result<Instance> {
        let Options { name, nodes, keep, is_bare, network } = options;
        let name = name.unwrap_or_else(unique_name);
        let dir = self.root.join(checked(&name)?);
        if dir.exists() {
            bail!("{name} is up already; `kubernetes down --name {name}` removes it");
        }

        let mut taken = Vec::new();
        for name in self.names()? {
            taken.push(Instance::open(&name)?.record.slot);
        }

        let is_free = |slot: &Slot| !taken.contains(slot) && network::is_free(*slot).unwrap_or(false);
        let slot = (0..Slot::COUNT).map(Slot).find(is_free).context("no range of addresses is free")?;
        fs::create_dir(&dir).with_context(|| dir.display().to_string())?;

        let owner = ProcessId::from_pid(std::process::id())?;
        let record = Record { slot, nodes, keep, is_bare, network, owner, supervisor: None, tools, pause };
        let instance = Instance { dir, record };
        instance.save()?;
        Ok(instance)
    }

    fn names(&self) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.root)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                names.push(entry.file_name().to_string_lossy().into_owned());
            }
        }
        names.sort();
        Ok(names)
    }
}

fn root() -> Result<PathBuf> {
    Ok(cache::root()?.join("kubernetes"))
}

/// A name that no other run has.
fn unique_name() -> String {
    static COUNT: AtomicU32 = AtomicU32::new(1);
    format!("run-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed))
}

fn checked(name: &str) -> Result<&str> {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    ensure!(
        !name.is_empty() && name.len() <= NAME_BYTES_MAX && name.chars().all(is_plain),
        "invalid name '{name}': use 1 to {NAME_BYTES_MAX} characters of a-z, 0-9 and -"
    );
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_of_a_slot_do_not_overlap() {
        let slot = Slot(3);
        assert_eq!(slot.network(), Ipv4Addr::new(10, 131, 0, 0));
        let third = |address: Ipv4Addr| address.octets()[2];
        assert!(third(slot.balancer(200)) < third(slot.all_pods()));
        assert!(third(slot.pods(super::super::NODES_MAX)) < third(slot.services()));
        assert!(slot.node(super::super::NODES_MAX).octets()[3] < 255);
        assert!(Slot(Slot::COUNT - 1).network().octets()[1] < 192);
    }

    #[test]
    fn names_of_links_fit() {
        assert!(Slot(Slot::COUNT - 1).veth(super::super::NODES_MAX).len() <= 15);
    }

    #[test]
    fn only_exact_node_names_are_accepted() {
        let owner = ProcessId::from_pid(std::process::id()).unwrap();
        let tools = Tools::default();
        let pause = PathBuf::new();
        let record = Record {
            is_bare: false,
            network: NetworkOptions::default(),
            slot: Slot(0),
            nodes: 2,
            keep: false,
            owner,
            supervisor: None,
            tools,
            pause,
        };
        assert_eq!(record.node_number("node-2").unwrap(), 2);

        for bad in ["node-3", "node-0", "node-02", "node-", "other"] {
            assert!(record.node_number(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn names_stay_inside_the_registry() {
        for bad in ["", "..", "a/b", "A", ".lock"] {
            assert!(checked(bad).is_err(), "{bad}");
        }
        assert!(checked(&unique_name()).is_ok());
    }
}
