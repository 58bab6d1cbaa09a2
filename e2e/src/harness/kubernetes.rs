//! A local Kubernetes cluster without Docker. The control plane runs as host processes. Each node is a network and a
//! mount namespace with its own containerd, kubelet and kube-proxy. Volumes are loop-mounted files.
//!
//! One background process, the [`supervisor`], owns an instance: it boots it, provisions volumes and load-balancer
//! addresses, stops and starts nodes, and removes everything on request or when its owner dies. If a supervisor is
//! killed, the next `up` or `down` removes its instance, using the record on disk. Several instances can run at once,
//! with distinct names and addresses. Namespaces, mounts and cgroups require root.
//!
//! An instance changes no kernel setting of the host; see [`host_settings`].
//!
//! The pod network is plain IPv4 routing, unless [`NetworkOptions`] add IPv6 or NetworkPolicies.

mod balancers;
mod cgroup;
mod control_plane;
pub mod controllers;
pub mod host_settings;
pub mod image;
pub mod instance;
mod network;
mod node;
pub mod operator_fixture;
mod pki;
mod policies;
pub mod removal;
mod supervisor;
mod tools;
mod version;
mod volumes;

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Subcommand, ValueEnum};

use self::instance::{Instance, Registry};
pub use self::pki::KeyRotation;
use self::supervisor::Request;
pub use self::tools::{helm, kubectl_program};
pub use self::version::Version;
use super::context::Context;
use super::process::{self, Output, ProcessId};
use super::wait;
use crate::harness::toolchains::require;

const DEFAULT_NAME: &str = "e2e";
const NODES_MAX: u8 = 40;
const BOOT_LIMIT: Duration = Duration::from_secs(500);
const END_LIMIT: Duration = Duration::from_secs(60);
const KUBECTL_LIMIT: Duration = Duration::from_secs(180);

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Boot a Kubernetes cluster and print its KUBECONFIG
    ///
    /// It has the oldest supported version, unless OTTLA_KUBERNETES names another, such as 1.34.
    Up {
        #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..=i64::from(NODES_MAX)))]
        nodes: u8,
        /// Run only the API server, etcd and the controller manager
        #[arg(long, conflicts_with = "nodes")]
        control_plane_only: bool,
        #[arg(long, default_value = DEFAULT_NAME)]
        name: String,
    },
    /// Remove a cluster, and anything left by killed runs
    Down {
        #[arg(long, default_value = DEFAULT_NAME)]
        name: String,
    },
    /// Stop or start a node, or disconnect or reconnect its network
    Nodes {
        act: NodeAction,
        node: String,
        #[arg(long, default_value = DEFAULT_NAME)]
        name: String,
    },
    /// Load an image (a tar from `docker save`, or an OCI layout) into every node
    Load {
        image: PathBuf,
        #[arg(long, default_value = DEFAULT_NAME)]
        name: String,
    },
    /// Build the tools unless they are cached, and print their paths
    Tools,
    /// Supervise an instance; started by `up`
    #[command(hide = true)]
    Supervise { name: String },
}

/// An action on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, serde::Serialize, serde::Deserialize)]
pub enum NodeAction {
    /// Kill all its processes at once, like a power failure
    Stop,
    /// Boot it again, with its disks
    Start,
    /// Disconnect its network
    Cut,
    /// Reconnect its network
    Heal,
}

/// Runs a subcommand. `context` is called only if the subcommand needs the workspace.
pub fn command(command: Command, context: impl FnOnce() -> Result<Context>) -> Result<()> {
    match command {
        Command::Up { nodes, control_plane_only, name } => {
            let nodes = if control_plane_only { 0 } else { nodes };
            let started = Instant::now();
            let kubernetes = Kubernetes::up(
                &context()?,
                Options { name: Some(name), nodes, keep: true, ..Options::default() },
            )?;
            println!("up after {:.1} s with {nodes} nodes", started.elapsed().as_secs_f64());
            println!("kubectl is {}", kubernetes.kubectl_path().display());
            println!("export KUBECONFIG={}", kubernetes.kubeconfig().display());
            Ok(())
        }
        Command::Down { name } => {
            let registry = Registry::lock()?;
            registry.sweep()?;
            match registry.find(&name)? {
                Some(instance) => shut_down(&instance),
                None => {
                    println!("{name} is not up");
                    Ok(())
                }
            }
        }
        Command::Nodes { act, node, name } => {
            supervisor::send(&Instance::running(&name)?, &Request::Node { node, act })
        }
        Command::Load { image, name } => {
            let image = image.canonicalize().with_context(|| image.display().to_string())?;
            supervisor::send(&Instance::running(&name)?, &Request::Load { image })
        }
        Command::Tools => {
            let context = context()?;
            println!("{}", tools::prepare(&context, Version::selected()?)?.kubectl_path().display());
            println!("{}", tools::helm(&context)?.display());
            Ok(())
        }
        Command::Supervise { name } => supervisor::run(&name),
    }
}

/// What to boot.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// A unique name is generated if this is `None`.
    pub name: Option<String>,
    /// The number of nodes. With none, only the control plane runs: no scheduler, DNS or volumes.
    pub nodes: u8,
    /// Whether the cluster outlives this process.
    pub keep: bool,
    /// Runs an API server without controllers or nodes, so that objects change only through requests.
    pub is_bare: bool,
    pub network: NetworkOptions,
}

/// What the pod network does beyond routing IPv4.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct NetworkOptions {
    /// Nodes, pods and Services have IPv6 as their second family.
    pub is_dual_stack: bool,
    /// The nodes enforce the ingress rules of NetworkPolicies.
    pub enforces_policies: bool,
}

/// A running Kubernetes cluster. Without [`Options::keep`] it is removed on drop, or when this process dies.
#[derive(Debug)]
pub struct Kubernetes {
    pub instance: Instance,
    supervisor: Child,
    keep: bool,
}

impl Kubernetes {
    /// Removes what killed runs have left, boots a cluster, and waits until its nodes are Ready. It has the
    /// [selected](Version::selected) version.
    pub fn up(context: &Context, options: Options) -> Result<Kubernetes> {
        Kubernetes::up_with_version(context, options, Version::selected()?)
    }

    /// Like [`Kubernetes::up`], whichever version is selected.
    pub fn up_with_version(context: &Context, options: Options, version: Version) -> Result<Kubernetes> {
        require::root().context("cannot boot Kubernetes on this machine")?;
        host_settings::check_limits(options.nodes)?;
        let tools = tools::prepare(context, version)?;
        let pause = image::pause(context)?;
        let started = Instant::now();

        let registry = Registry::lock()?;
        registry.sweep()?;
        let mut instance = registry.add(options.clone(), tools, pause)?;
        let log = instance.log();
        // The running executable, even if a build has since replaced the file.
        let mut command = std::process::Command::new("/proc/self/exe");
        command.args(["kubernetes", "supervise", instance.name()]);
        let out = File::create(&log).with_context(|| log.display().to_string())?;
        command.stdin(Stdio::null()).stdout(out.try_clone()?).stderr(out);
        // Not a managed `Process`: the supervisor detects the end of this run, and needs time to remove everything.
        let supervisor = command.spawn().context("cannot start the supervisor")?;
        instance.record.supervisor = Some(ProcessId::from_pid(supervisor.id())?);
        instance.save()?;
        drop(registry);

        let mut kubernetes = Kubernetes { instance, supervisor, keep: false };
        kubernetes.wait_booted(started + BOOT_LIMIT)?;
        kubernetes.keep = options.keep;
        Ok(kubernetes)
    }

    pub fn version(&self) -> Version {
        self.instance.record.tools.version
    }

    /// The administrator's kubeconfig.
    pub fn kubeconfig(&self) -> PathBuf {
        self.instance.kubeconfig()
    }

    pub fn kubectl_path(&self) -> PathBuf {
        self.instance.record.tools.kubectl_path()
    }

    /// Runs `kubectl` to completion.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<Output> {
        self.instance.kubectl(arguments, Stdio::null(), KUBECTL_LIMIT)
    }

    /// Runs `kubectl` in a namespace, unless the arguments name another. It must succeed. Returns the standard output.
    pub fn kubectl_in(&self, namespace: &str, arguments: &[&str]) -> Result<String> {
        let output = self.kubectl(&[&["-n", namespace], arguments].concat())?;
        Ok(output.success(&format!("kubectl {}", arguments.join(" ")))?.stdout)
    }

    /// `kubectl apply` of a manifest's text.
    pub fn apply(&self, manifest: &str) -> Result<()> {
        self.instance.apply(manifest)
    }

    /// Runs `kubectl apply` and returns its output. Fails on a warning.
    pub fn apply_without_warning(&self, arguments: &[&str]) -> Result<String> {
        let output = self.kubectl(&[&["apply"], arguments].concat())?.success("kubectl apply")?.text();
        let is_warning = |line: &str| line.contains("Warning") && !self.version().is_false_warning(line);
        ensure!(!output.lines().any(is_warning), "{output}");
        Ok(output)
    }

    /// Applies Ottla's CRDs and waits until they are established. Fails on a warning.
    pub fn install_crds(&self, context: &Context) -> Result<()> {
        let crds = context.root().join("crds").display().to_string();
        self.apply_without_warning(&["-f", &crds])?;
        let established = ["wait", "--for=condition=Established", "crd", "--all", "--timeout=120s"];
        self.kubectl(&established)?.success("kubectl wait").map(drop)
    }

    /// One object from `kubectl get`, as JSON, or `None` if it does not exist.
    pub fn get(&self, arguments: &[&str]) -> Result<Option<serde_json::Value>> {
        let all = [&["get", "-o", "json", "--ignore-not-found"], arguments].concat();
        let output = self.kubectl(&all)?.success("kubectl get")?;
        if output.stdout.trim().is_empty() {
            return Ok(None);
        }
        Ok(Some(serde_json::from_str(&output.stdout)?))
    }

    /// Waits until an object exists and satisfies `holds`, and returns it. `object` holds the arguments of `kubectl get`.
    pub fn wait_for_object(
        &self,
        what: &str,
        limit: Duration,
        object: &[&str],
        holds: impl Fn(&serde_json::Value) -> bool,
    ) -> Result<serde_json::Value> {
        wait::until_slowly(what, limit, || Ok(self.get(object)?.filter(&holds)))
    }

    /// Loads an image into every node, from a `docker save` or OCI tar.
    pub fn load_image(&self, tar: &Path) -> Result<()> {
        self.send(&Request::Load { image: tar.canonicalize()? })
    }

    /// Takes a step of a rotation of the ServiceAccounts' signing key, and restarts the API server.
    pub fn rotate_token_key(&self, step: KeyRotation) -> Result<()> {
        pki::rotate_token_key(&self.instance, step)?;
        self.send(&Request::RestartApiServer)
    }

    /// `node-1`, `node-2`, …
    pub fn node(&self, name: &str) -> Node<'_> {
        Node { kubernetes: self, name: name.to_owned() }
    }

    /// The address at which this machine reaches a node.
    pub fn node_address(&self, name: &str) -> Result<Ipv4Addr> {
        Ok(self.instance.record.slot.node(self.instance.record.node_number(name)?))
    }

    /// Removes the cluster. An error lists what is left.
    pub fn down(mut self) -> Result<()> {
        self.keep = true; // so that `drop` does not remove it again
        self.shut_down()
    }

    fn send(&self, request: &Request) -> Result<()> {
        supervisor::send(&self.instance, request)
    }

    fn wait_booted(&mut self, deadline: Instant) -> Result<()> {
        let left = deadline.saturating_duration_since(Instant::now());
        let ready = self.instance.ready();
        let supervisor = &mut self.supervisor;
        let booted = wait::until("Kubernetes", left, || match supervisor.try_wait()? {
            Some(status) => bail!("its supervisor exited ({status})"),
            None => Ok(ready.exists().then_some(())),
        });
        booted.with_context(|| {
            let log = std::fs::read_to_string(self.instance.log()).unwrap_or_default();
            format!("Kubernetes {} did not come up:\n{}", self.instance.name(), process::tail(&log, 60))
        })
    }

    fn shut_down(&mut self) -> Result<()> {
        let _registry = Registry::lock()?;
        shut_down(&self.instance)?;
        self.supervisor.wait().map(drop).context("cannot wait for the supervisor")
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        if !self.keep
            && let Err(error) = self.shut_down()
        {
            eprintln!("error: {error:#}");
        }
    }
}

/// A node, by its name.
#[derive(Debug)]
pub struct Node<'a> {
    kubernetes: &'a Kubernetes,
    name: String,
}

impl Node<'_> {
    /// Kills all its processes at once, like a power failure. Its disks are kept.
    pub fn stop(&self) -> Result<()> {
        self.act(NodeAction::Stop)
    }

    /// Boots it again, without waiting; see [`Node::wait_ready`].
    pub fn start(&self) -> Result<()> {
        self.act(NodeAction::Start)
    }

    /// Disconnects its network in both directions.
    pub fn disconnect(&self) -> Result<()> {
        self.act(NodeAction::Cut)
    }

    /// Reconnects its network.
    pub fn reconnect(&self) -> Result<()> {
        self.act(NodeAction::Heal)
    }

    /// The directory of its volumes' disk images.
    pub fn disks(&self) -> PathBuf {
        self.kubernetes.instance.dir().join(&self.name).join("disks")
    }

    /// Waits until the node's Ready condition equals `ready`.
    pub fn wait_ready(&self, ready: bool, limit: Duration) -> Result<()> {
        let what = format!("{} to be {}Ready", self.name, if ready { "" } else { "not " });
        wait::until_slowly(&what, limit, || {
            let node = self.kubernetes.get(&["node", &self.name])?;
            Ok((node.is_some_and(|node| supervisor::is_ready(&node)) == ready).then_some(()))
        })
    }

    fn act(&self, act: NodeAction) -> Result<()> {
        self.kubernetes.send(&Request::Node { node: self.name.clone(), act })
    }
}

/// Removes an instance through its supervisor, or directly if that fails. The caller must hold the registry's lock.
pub fn shut_down(instance: &Instance) -> Result<()> {
    instance.terminate();
    let ended =
        wait::until("the supervisor to exit", END_LIMIT, || Ok((!instance.is_supervised()).then_some(())));
    if ended.is_err() {
        instance.kill_supervisor();
    }
    if instance.dir().exists() {
        removal::remove(instance)?;
    }
    instance.remove_log()
}
