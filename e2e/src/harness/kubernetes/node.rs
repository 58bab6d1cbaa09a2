//! A node: a network and a mount namespace with containerd, kubelet and kube-proxy in them.
//!
//! The host's mount namespace sees nothing of a node, and the host's network namespace only its veth pair. Only the
//! node's processes hold its namespaces, so its mounts, loop devices and pod namespaces vanish when they die. Disks and
//! images are plain files that are kept for the next start.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::cgroup::Cgroup;
use super::control_plane::NODE_GRACE_SECONDS;
use super::instance::{Instance, ipv6, node_name};
use super::{host_settings, image, network, removal};
use crate::harness::process::{self, Process};
use crate::harness::{wait, yaml};

const START_LIMIT: Duration = Duration::from_secs(90);
const TOOL_LIMIT: Duration = Duration::from_secs(60);
const IMPORT_LIMIT: Duration = Duration::from_secs(300);
/// Where Debian puts the network plugins.
const CNI_PLUGINS: &str = "/usr/lib/cni";
/// Where containerd listens, as seen in the node.
const CONTAINERD: &str = "/run/containerd/containerd.sock";

/// The script of the process that holds the namespaces. It makes the paths that kubelet, containerd and the network
/// plugins write outside their own directories private to the node. Mounts propagate from the host to the node, but not
/// back. The file `held` signals that the setup is complete. It runs after [`host_settings::SHIELD`].
const HOLD: &str = r#"
mount --make-rshared /
mount -t tmpfs -o mode=755 node /run
mount -t tmpfs -o mode=755 node /var/lib/cni
mount -t tmpfs -o mode=755 node /var/lib/kubelet
mount --bind "$0/log" /var/log
mkdir /run/netns
echo 1 > /proc/sys/net/ipv4/ip_forward
echo held > "$0/held"
exec sleep infinity
"#;

/// A node, running or not.
#[derive(Debug)]
pub struct Node {
    instance: Instance,
    number: u8,
    name: String,
    dir: PathBuf,
    cgroup: Cgroup,
    running: Option<Running>,
    connected: bool,
}

/// The processes of a running node.
#[derive(Debug)]
struct Running {
    holder: u32,
    processes: Vec<Process>,
}

impl Node {
    pub fn new(instance: &Instance, number: u8, cgroup: &Cgroup) -> Node {
        let name = node_name(number);
        let dir = instance.dir().join(&name);
        let cgroup = cgroup.child(&name);
        Node { instance: instance.clone(), number, name, dir, cgroup, running: None, connected: true }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn number(&self) -> u8 {
        self.number
    }

    pub fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// Whether it runs and has its network.
    pub fn is_reachable(&self) -> bool {
        self.is_running() && self.connected
    }

    /// The directory of its volumes' disk images.
    pub fn disks(&self) -> PathBuf {
        self.dir.join("disks")
    }

    /// Where its volumes are mounted, as seen in the node.
    pub fn volumes(&self) -> PathBuf {
        self.dir.join("volumes")
    }

    /// Sets up everything that needs no API server: namespaces, network, containerd with the pause image, volumes.
    pub fn prepare(&mut self) -> Result<()> {
        ensure!(!self.is_running(), "{} is already running", self.name);
        self.make_files()?;
        // kubelet creates `kubepods` beside it.
        let own = self.cgroup.child("system");
        own.create()?;

        let held = self.dir.join("held");
        let _ = fs::remove_file(&held);
        let script = ["set -e", host_settings::SHIELD, HOLD].concat();
        let mut command = own.command("unshare")?;
        command.args(["--mount", "--net", "--propagation", "slave", "sh", "-c", &script]).arg(&self.dir);
        let mut holder = Process::spawn("node", &mut command, &self.log("node"))?;
        wait::until("the node's namespaces", START_LIMIT, || {
            if let Some(status) = holder.status()? {
                let log = fs::read_to_string(holder.log()).unwrap_or_default();
                anyhow::bail!("the node's first process exited ({status}): {log}");
            }
            Ok(held.exists().then_some(()))
        })?;
        let holder_id = holder.id();
        host_settings::check_shielded(Path::new(&format!("/proc/{holder_id}/root"))).with_context(|| {
            format!("refusing to start {}, whose kubelet could change the host", self.name)
        })?;

        self.running = Some(Running { holder: holder_id, processes: vec![holder] });
        let record = &self.instance.record;
        network::connect(record.slot, self.number, record.nodes, holder_id)?;
        if record.network.is_dual_stack {
            network::connect_ipv6(record.slot, self.number, record.nodes, holder_id)?;
        }
        self.connected = true;
        self.mount_disks()?;

        let config = self.dir.join("containerd.toml").display().to_string();
        self.spawn("containerd", Path::new("/usr/bin/containerd"), &["--config", &config])?;
        let socket = PathBuf::from(format!("/proc/{holder_id}/root{CONTAINERD}"));
        wait::until("containerd", START_LIMIT, || Ok(socket.exists().then_some(())))?;
        let pause = self.instance.record.pause.clone();
        let has_pause = self.dir.join("has-pause");
        if !has_pause.exists() {
            self.load_image(&pause)?;
            fs::write(has_pause, "")?;
        }
        Ok(())
    }

    /// Starts kubelet and kube-proxy. The API server must be ready.
    pub fn join(&mut self) -> Result<()> {
        let tools = self.instance.record.tools.clone();
        let slot = self.instance.record.slot;
        let kubeconfig = self.instance.dir().join(format!("pki/{}.kubeconfig", self.name));
        let path = |name: &str| self.dir.join(name).display().to_string();
        let config = path("kubelet.yaml");
        let root = path("kubelet");
        let pki = path("kubelet/pki");
        let proxy = path("kube-proxy.yaml");

        let mut addresses = slot.node(self.number).to_string();
        if self.instance.record.network.is_dual_stack {
            addresses += &format!(",{}", ipv6(slot.node(self.number)));
        }

        self.spawn(
            "kubelet",
            &tools.kube("kubelet"),
            &[
                &format!("--config={config}"),
                &format!("--kubeconfig={}", kubeconfig.display()),
                &format!("--hostname-override={}", self.name),
                &format!("--node-ip={addresses}"),
                &format!("--root-dir={root}"),
                &format!("--cert-dir={pki}"),
                &format!("--node-labels=topology.kubernetes.io/zone=zone-{}", self.number),
            ],
        )?;
        self.spawn("kube-proxy", &tools.kube("kube-proxy"), &[&format!("--config={proxy}")])
    }

    /// Kills all its processes at once.
    pub fn stop(&mut self) -> Result<()> {
        ensure!(self.is_running(), "{} is stopped already", self.name);
        self.cgroup.kill()?;
        self.running = None;
        self.cgroup.wait_empty()?;
        // As after a power failure. Otherwise kubelet would search each leftover cgroup for containers, for three
        // seconds.
        self.cgroup.remove()?;
        network::remove_veth(self.instance.record.slot, self.number)?;
        // A disk that is still in use must not be mounted again.
        removal::wait_no_loops(&self.disks())
    }

    /// Sets its link up or down.
    pub fn set_connected(&mut self, connected: bool) -> Result<()> {
        ensure!(self.is_running(), "{} is stopped", self.name);
        network::set_connected(self.instance.record.slot, self.number, connected)?;
        self.connected = connected;
        Ok(())
    }

    /// Imports the tar of an image.
    pub fn load_image(&self, tar: &Path) -> Result<()> {
        let mut command = self.inside("ctr")?;
        command.args(["--address", CONTAINERD, "--namespace", "k8s.io", "images", "import"]).arg(tar);
        process::run("ctr", &mut command, IMPORT_LIMIT)?.success("ctr images import").map(drop)
    }

    /// Runs a tool in the node's namespaces, to completion.
    pub fn run(&self, program: &str, arguments: &[&str]) -> Result<process::Output> {
        let mut command = self.inside(program)?;
        command.args(arguments);
        process::run(program, &mut command, TOOL_LIMIT)?.success(program)
    }

    /// Mounts the image of a disk where the node's pods find it.
    pub fn mount(&self, disk: &str) -> Result<()> {
        let image = self.disks().join(disk);
        let target = self.volumes().join(disk);
        fs::create_dir_all(&target)?;
        let text = |path: &Path| path.display().to_string();
        self.run("mount", &["-t", "xfs", "-o", "loop", &text(&image), &text(&target)]).map(drop)
    }

    /// Describes the processes that have exited unexpectedly since the last call.
    pub fn take_exits(&mut self) -> Vec<String> {
        let Some(running) = &mut self.running else { return Vec::new() };
        let mut exits = Vec::new();
        running.processes.retain_mut(|process| match process.status() {
            Ok(Some(status)) => {
                exits.push(format!("{} exited ({status})", process.log().display()));
                false
            }
            _ => true,
        });
        exits
    }

    /// A command that runs in the node's namespaces.
    fn inside(&self, program: &str) -> Result<Command> {
        let running = self.running.as_ref().with_context(|| format!("{} is stopped", self.name))?;
        // Once `take_exits` has dropped the holder, its pid may lead to the namespaces of any other process.
        let is_held = running.processes.iter().any(|process| process.id() == running.holder);
        ensure!(is_held, "the first process of {} has exited; stop and start the node", self.name);

        let mut command = self.cgroup.child("system").command("nsenter")?;
        command.args(["--mount", "--net", "--target", &running.holder.to_string(), program]);
        Ok(command)
    }

    /// Starts a daemon that runs as long as the node does.
    fn spawn(&mut self, name: &str, program: &Path, arguments: &[&str]) -> Result<()> {
        let mut command = self.inside(&program.display().to_string())?;
        command.args(arguments);
        let process = Process::spawn(name, &mut command, &self.log(name))?;
        self.running.as_mut().with_context(|| format!("{} is stopped", self.name))?.processes.push(process);
        Ok(())
    }

    fn log(&self, process: &str) -> PathBuf {
        self.instance.log_of(&format!("{}-{process}", self.name))
    }

    fn mount_disks(&self) -> Result<()> {
        for entry in fs::read_dir(self.disks())? {
            let name = entry?.file_name();
            self.mount(&name.to_string_lossy())?;
        }
        Ok(())
    }

    /// Creates its directories and configuration files. `HOLD` mounts over the directories in `/var/lib`.
    fn make_files(&self) -> Result<()> {
        for dir in ["cni", "containerd", "disks", "ipam", "kubelet", "log", "volumes"] {
            fs::create_dir_all(self.dir.join(dir))?;
        }
        fs::create_dir_all("/var/lib/cni")?;
        fs::create_dir_all("/var/lib/kubelet")?;
        host_settings::write_copies(&self.dir.join("settings"))?;
        let slot = self.instance.record.slot;
        let resolv = self.instance.dir().join("resolv.conf");
        fs::write(&resolv, format!("nameserver {}\n", slot.host()))?;

        let pods = slot.pods(self.number);
        let mut ranges = vec![json!([{"subnet": format!("{pods}/24")}])];
        let mut routes = vec![json!({"dst": "0.0.0.0/0"})];
        if self.instance.record.network.is_dual_stack {
            ranges.push(json!([{"subnet": format!("{}/64", ipv6(pods))}]));
            routes.push(json!({"dst": "::/0"}));
        }
        let network = json!({
            "cniVersion": "1.0.0",
            "name": "pods",
            // A veth pair for every pod: traffic between pods of one node is routed too, so that Services work.
            "plugins": [{
                "type": "ptp",
                "ipam": {
                    "type": "host-local",
                    "dataDir": self.dir.join("ipam"),
                    "ranges": ranges,
                    "routes": routes,
                },
            }],
        });
        fs::write(self.dir.join("cni/pods.conflist"), serde_json::to_vec_pretty(&network)?)?;
        fs::write(self.dir.join("containerd.toml"), self.containerd_config())?;
        let yaml = |name: &str, value: serde_json::Value| -> Result<()> {
            Ok(fs::write(self.dir.join(name), yaml::to_string(&value)?)?)
        };
        yaml("kubelet.yaml", self.kubelet_config(&resolv))?;
        yaml("kube-proxy.yaml", self.proxy_config())
    }

    fn containerd_config(&self) -> String {
        // Paths as TOML strings; Debug quotes as TOML does.
        format!(
            "version = 2\nroot = {:?}\nstate = \"/run/containerd\"\n\
             # It would create a directory on the host.\n\
             disabled_plugins = [\"io.containerd.internal.v1.opt\"]\n\n[grpc]\naddress = {CONTAINERD:?}\n\n\
             [plugins.\"io.containerd.grpc.v1.cri\"]\nsandbox_image = {:?}\n\
             # Without CAP_SYS_RESOURCE no process may be protected more than its parent.\n\
             restrict_oom_score_adj = true\n\
             # It would load its profile into the host's kernel.\n\
             disable_apparmor = true\n\n\
             [plugins.\"io.containerd.grpc.v1.cri\".cni]\nbin_dir = {CNI_PLUGINS:?}\nconf_dir = {:?}\n\n\
             [plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.runc]\n\
             runtime_type = \"io.containerd.runc.v2\"\n\n\
             [plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.runc.options]\nSystemdCgroup = false\n",
            self.dir.join("containerd"),
            image::PAUSE,
            self.dir.join("cni"),
        )
    }

    fn kubelet_config(&self, resolv: &Path) -> serde_json::Value {
        let pki = self.instance.dir().join("pki");
        let mut config = json!({
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {
                "anonymous": {"enabled": false},
                "webhook": {"enabled": true},
                "x509": {"clientCAFile": pki.join("ca.crt")},
            },
            "authorization": {"mode": "Webhook"},
            "tlsCertFile": pki.join(format!("{}.crt", self.name)),
            "tlsPrivateKeyFile": pki.join(format!("{}.key", self.name)),
            "containerRuntimeEndpoint": format!("unix://{CONTAINERD}"),
            // Changed Secrets reach pods within seconds, instead of a minute.
            "syncFrequency": "5s",
            "cgroupDriver": "cgroupfs",
            "cgroupRoot": self.cgroup.path_from_root(),
            "enforceNodeAllocatable": [],
            "failCgroupV1": false,
            "failSwapOn": false,
            "protectKernelDefaults": false,
            // kube-proxy writes the rules, and no iptables is needed.
            "makeIPTablesUtilChains": false,
            "oomScoreAdj": 0,
            "maxOpenFiles": 20000,
            // Images are imported once, and cannot be pulled again.
            "imageGCHighThresholdPercent": 100,
            "imageGCLowThresholdPercent": 99,
            "evictionHard": {
                "memory.available": "100Mi",
                "nodefs.available": "1%",
                "nodefs.inodesFree": "1%",
                "imagefs.available": "1%",
            },
            "nodeLeaseDurationSeconds": NODE_GRACE_SECONDS,
            "nodeStatusUpdateFrequency": "4s",
            "clusterDNS": [self.instance.record.slot.host()],
            "clusterDomain": "cluster.local",
            "resolvConf": resolv,
            "volumePluginDir": self.dir.join("plugins"),
        });

        // Checks kill containers more often than users see them crash.
        if self.instance.record.tools.version.can_limit_restart_backoff() {
            config["featureGates"] = json!({"KubeletCrashLoopBackOffMax": true});
            config["crashLoopBackOff"] = json!({"maxContainerRestartPeriod": "1s"});
        }
        config
    }

    fn proxy_config(&self) -> serde_json::Value {
        let pods = self.instance.record.slot.all_pods();
        let mut ranges = format!("{pods}/18");
        if self.instance.record.network.is_dual_stack {
            ranges += &format!(",{}/58", ipv6(pods));
        }

        json!({
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "mode": "nftables",
            "clusterCIDR": ranges,
            "hostnameOverride": self.name,
            // A node must not change the host's limits.
            "conntrack": {"maxPerCore": 0, "min": 0},
            "oomScoreAdj": 0,
            "clientConnection": {"kubeconfig": self.instance.dir().join("pki/kube-proxy.kubeconfig")},
        })
    }
}
