//! Traefik on this machine, as the controller and proxy of a namespace's Gateways and Ingresses.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::harness::lab::Lab;
use crate::harness::process::Process;
use crate::harness::toolchains::{conda, go};

/// The release whose CRDs this Traefik needs.
const GATEWAY_API: &str = "sigs.k8s.io/gateway-api@v1.5.1";
const KINDS: [&str; 8] = [
    "gatewayclasses",
    "gateways",
    "httproutes",
    "grpcroutes",
    "referencegrants",
    "backendtlspolicies",
    "tlsroutes",
    "tcproutes",
];

pub const TLS_PORT: u16 = 7443;
pub const INGRESS_PORT: u16 = 7444;
/// One for each broker, and the last one for bootstrapping.
pub const TCP_PORTS: [u16; 4] = [7100, 7101, 7102, 7109];

/// Installs Traefik unless it is cached.
pub fn program() -> Result<PathBuf> {
    Ok(conda::install("traefik", &["traefik=3.7.1"])?.join("traefik"))
}

/// Installs the CRDs of the Gateway API's experimental channel.
pub fn install_crds(lab: &Lab) -> Result<()> {
    let dir = go::module(GATEWAY_API)?.join("config/crd/experimental");
    let files =
        KINDS.map(|kind| format!("--filename={}/gateway.networking.k8s.io_{kind}.yaml", dir.display()));
    let files = files.each_ref().map(String::as_str);
    lab.kubectl(&[&["apply", "--server-side"][..], &files].concat())?;
    lab.kubectl(&["wait", "--for=condition=Established", "crd", "--all", "--timeout=120s"]).map(drop)
}

/// Starts it on this machine's address in the nodes' network. It takes the Ingresses of the class `nginx`, and
/// understands the annotations of ingress-nginx.
pub fn start(lab: &Lab) -> Result<Process> {
    lab.apply(
        "apiVersion: gateway.networking.k8s.io/v1\nkind: GatewayClass\nmetadata: {name: traefik}\n\
         spec: {controllerName: traefik.io/gateway-controller}\n---\n\
         apiVersion: networking.k8s.io/v1\nkind: IngressClass\nmetadata: {name: nginx}\n\
         spec: {controller: k8s.io/ingress-nginx}\n",
    )?;

    let host = lab.kubernetes.instance.record.slot.host();
    let dir = lab.context.scratch("traefik")?;
    let mut traefik = Command::new(program()?);
    traefik
        .current_dir(&dir)
        .env("KUBECONFIG", lab.kubernetes.kubeconfig())
        .env_remove("KUBERNETES_SERVICE_HOST");
    traefik.args(["--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.noColor"]);
    traefik.args(["--log.level=INFO", "--providers.providersThrottleDuration=100ms"]);
    traefik.arg("--providers.kubernetesGateway.experimentalChannel");
    traefik.arg(format!("--providers.kubernetesGateway.namespaces={}", lab.namespace));
    traefik.arg(format!("--providers.kubernetesIngressNGINX.watchNamespace={}", lab.namespace));
    traefik.arg(format!("--providers.kubernetesIngressNGINX.httpsEntryPoint=port{INGRESS_PORT}"));
    for port in TCP_PORTS.into_iter().chain([TLS_PORT, INGRESS_PORT]) {
        traefik.arg(format!("--entryPoints.port{port}.address={host}:{port}"));
    }

    Process::spawn("Traefik", &mut traefik, &dir.join("log"))
}
