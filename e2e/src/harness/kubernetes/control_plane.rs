//! The control plane: host processes that listen on their usual ports, on the instance's address only.

use std::net::{SocketAddr, TcpStream};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Result, bail};

use super::cgroup::Cgroup;
use super::instance::{Instance, ipv6};
use crate::harness::process::{self, Process};
use crate::harness::wait;

const API_LIMIT: Duration = Duration::from_secs(180);
const PROBE_LIMIT: Duration = Duration::from_secs(10);

/// A node that does not report for this long becomes NotReady. Kubelets report four times in this period.
pub const NODE_GRACE_SECONDS: u32 = 16;
/// How long a pod stays bound to a node that is not Ready or not reachable.
const TOLERATION_SECONDS: u32 = 20;

/// The log `audit` lists the requests of service accounts for Secrets, without their content.
const AUDIT_POLICY: &str = "apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Metadata, userGroups: ['system:serviceaccounts'], resources: [{group: '', resources: [secrets]}]}
";

/// Starts the control plane's processes one by one.
#[derive(Debug)]
pub struct ControlPlane<'a> {
    pub instance: &'a Instance,
    /// The cgroup of its processes.
    pub cgroup: &'a Cgroup,
}

impl ControlPlane<'_> {
    /// Starts etcd and the API server, without waiting until they are ready.
    pub fn api(&self) -> Result<Vec<Process>> {
        let slot = self.instance.record.slot;
        let host = slot.host();
        let etcd = format!("http://{host}:2379");
        let peer = format!("http://{host}:2380");
        let data = self.instance.dir().join("etcd").display().to_string();
        let etcd_process = self.start(
            "etcd",
            self.instance.record.tools.etcd(),
            &[
                ("name", "e2e"),
                ("data-dir", &data),
                ("listen-client-urls", &etcd),
                ("advertise-client-urls", &etcd),
                ("listen-peer-urls", &peer),
                ("initial-advertise-peer-urls", &peer),
                ("initial-cluster", &format!("e2e={peer}")),
                // The data need not survive a reboot.
                ("unsafe-no-fsync", "true"),
            ],
        )?;
        Ok(vec![etcd_process, self.api_server()?])
    }

    /// Starts the API server alone.
    pub fn api_server(&self) -> Result<Process> {
        let slot = self.instance.record.slot;
        let host = slot.host().to_string();
        let etcd = format!("http://{host}:2379");

        let mut services = format!("{}/17", slot.services());
        if self.instance.record.network.is_dual_stack {
            services += &format!(",{}/112", ipv6(slot.services()));
        }

        let toleration = TOLERATION_SECONDS.to_string();
        let policy = self.instance.dir().join("audit-policy.yaml");
        std::fs::write(&policy, AUDIT_POLICY)?;

        self.start_kube(
            "kube-apiserver",
            &[
                ("etcd-servers", etcd.as_str()),
                ("bind-address", &host),
                ("advertise-address", &host),
                ("secure-port", "6443"),
                ("service-cluster-ip-range", &services),
                ("client-ca-file", &self.pki("ca.crt")),
                ("tls-cert-file", &self.pki("kube-apiserver.crt")),
                ("tls-private-key-file", &self.pki("kube-apiserver.key")),
                ("kubelet-client-certificate", &self.pki("kubelet-client.crt")),
                ("kubelet-client-key", &self.pki("kubelet-client.key")),
                ("kubelet-preferred-address-types", "InternalIP"),
                ("service-account-issuer", "https://kubernetes.default.svc"),
                ("service-account-key-file", &self.pki("tokens.pub")),
                ("service-account-signing-key-file", &self.pki("tokens.key")),
                ("authorization-mode", "Node,RBAC"),
                ("enable-admission-plugins", "NodeRestriction,OwnerReferencesPermissionEnforcement"),
                ("allow-privileged", "true"),
                ("audit-policy-file", &policy.display().to_string()),
                ("audit-log-path", &self.instance.log_of("audit").display().to_string()),
                ("default-not-ready-toleration-seconds", &toleration),
                ("default-unreachable-toleration-seconds", &toleration),
            ],
        )
    }

    /// Waits until the API server is ready.
    pub fn wait_api(&self, check: &mut dyn FnMut() -> Result<()>) -> Result<()> {
        let address = SocketAddr::from((self.instance.record.slot.host(), 6443));
        wait::until_slowly("the API server", API_LIMIT, || {
            check()?;
            // A failed connection is cheaper than a failed `kubectl`.
            if TcpStream::connect_timeout(&address, PROBE_LIMIT).is_err() {
                return Ok(None);
            }
            // On a busy machine `kubectl` may time out.
            let response = self.instance.kubectl(&["get", "--raw", "/readyz"], Stdio::null(), PROBE_LIMIT);
            Ok(response.is_ok_and(|response| response.status.success()).then_some(()))
        })
    }

    /// Starts the controller manager, which needs a ready API server.
    pub fn controllers(&self) -> Result<Process> {
        let grace = format!("{NODE_GRACE_SECONDS}s");
        let plugins = self.instance.dir().join("plugins").display().to_string();
        self.start_kube(
            "kube-controller-manager",
            &[
                ("bind-address", &self.host()),
                ("kubeconfig", &self.pki("kube-controller-manager.kubeconfig")),
                ("leader-elect", "false"),
                ("use-service-account-credentials", "true"),
                ("service-account-private-key-file", &self.pki("tokens.key")),
                ("root-ca-file", &self.pki("ca.crt")),
                ("cluster-signing-cert-file", &self.pki("ca.crt")),
                ("cluster-signing-key-file", &self.pki("ca.key")),
                // With the default rate limit, starting the controllers takes four seconds.
                ("kube-api-qps", "200"),
                ("kube-api-burst", "400"),
                // Without nodes, pods have loopback addresses, which the API server refuses as endpoints.
                (
                    "controllers",
                    if self.instance.record.nodes == 0 { "*,-endpoint,-endpointslice" } else { "*" },
                ),
                ("node-monitor-period", "2s"),
                ("node-monitor-grace-period", &grace),
                // It would create the default directory on the host.
                ("flex-volume-plugin-dir", &plugins),
            ],
        )
    }

    /// Starts the scheduler and DNS, which only a cluster with nodes needs.
    pub fn for_nodes(&self) -> Result<Vec<Process>> {
        let scheduler = self.start_kube(
            "kube-scheduler",
            &[
                ("bind-address", &self.host()),
                ("kubeconfig", &self.pki("kube-scheduler.kubeconfig")),
                ("leader-elect", "false"),
            ],
        )?;

        let corefile = self.instance.dir().join("Corefile");
        std::fs::write(
            &corefile,
            format!(
                ".:53 {{\n  bind {}\n  errors\n  kubernetes cluster.local {{\n    kubeconfig {}\n    ttl 1\n  }}\n}}\n",
                self.host(),
                self.pki("coredns.kubeconfig")
            ),
        )?;

        let corefile = corefile.display().to_string();
        let dns = self.start("coredns", self.instance.record.tools.coredns(), &[("conf", &corefile)])?;
        Ok(vec![scheduler, dns])
    }

    fn start_kube(&self, name: &str, flags: &[(&str, &str)]) -> Result<Process> {
        self.start(name, self.instance.record.tools.kube(name), flags)
    }

    fn start(&self, name: &str, program: std::path::PathBuf, flags: &[(&str, &str)]) -> Result<Process> {
        let mut command = self.cgroup.command(program)?;
        command.args(flags.iter().map(|(flag, value)| format!("--{flag}={value}")));
        // By default the API server spends a fifth of its CPU time on garbage collection, on cores that it shares with
        // the code under test.
        command.current_dir(self.instance.dir()).env("GOGC", "400");
        Process::spawn(name, &mut command, &self.instance.log_of(name))
    }

    fn pki(&self, file: &str) -> String {
        self.instance.dir().join("pki").join(file).display().to_string()
    }

    fn host(&self) -> String {
        self.instance.record.slot.host().to_string()
    }
}

/// Fails with the tail of its log if one of the processes has exited.
pub fn check_running(processes: &mut [Process]) -> Result<()> {
    for process in processes {
        if let Some(status) = process.status()? {
            let log = std::fs::read_to_string(process.log()).unwrap_or_default();
            bail!("{} exited ({status}):\n{}", process.log().display(), process::tail(&log, 15));
        }
    }
    Ok(())
}
