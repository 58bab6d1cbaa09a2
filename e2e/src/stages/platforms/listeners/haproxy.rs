//! An `ingress` listener behind HAProxy, which passes TLS through by the server name.
//!
//! No ingress controller runs. This module writes HAProxy's configuration from the Ingresses and their EndpointSlices.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::cluster::{Cluster, each};
use crate::harness::host::port::Port;
use crate::harness::lab::{Lab, text};
use crate::harness::process::Process;
use crate::harness::toolchains::require;
use crate::harness::wait::eventually;

const PROGRAM: &str = "/usr/sbin/haproxy";
const HOSTS: [&str; 4] = ["k.test", "k0.test", "k1.test", "k2.test"];
/// The annotations that the two controllers for HAProxy read.
const PASSTHROUGH: [&str; 2] = ["haproxy.org/ssl-passthrough", "haproxy-ingress.github.io/ssl-passthrough"];
const HEADER: &str = "\
global
  maxconn 200
defaults
  mode tcp
  timeout connect 10s
  timeout client 10m
  timeout server 10m
frontend tls
  tcp-request inspect-delay 30s
  tcp-request content accept if { req.ssl_hello_type 1 }
  use_backend %[req.ssl_sni,lower]
";

pub fn run(lab: &Lab) -> Result<()> {
    require::debian_packages(&[("haproxy", PROGRAM)])?;
    let reserved = Port::reserve()?;
    let port = reserved.number();
    let proxy = lab.kubernetes.instance.record.slot.host();

    let listener = format!(
        "type: ingress, ingress: {{className: haproxy}}, bootstrap: {{host: k.test}}, \
         advertised: {{host: 'k{{nodeId}}.test', port: {port}}}"
    );
    let cluster = Cluster::create(lab, &listener)?;
    HOSTS.iter().try_for_each(|host| cluster.site.add_name(host, proxy))?;

    let _haproxy = start(lab, (proxy, port).into())?;
    cluster.connect(&format!("k.test:{port}"), &each(|id| format!("k{id}.test:{port}"))).map(drop)
}

fn start(lab: &Lab, address: SocketAddr) -> Result<Process> {
    let backends = eventually("an Ingress with endpoints for each host", || {
        let ingresses = lab.get_list("ingresses", "ottla.dev/cluster=c")?;
        ensure!(ingresses.len() == HOSTS.len(), "there are {} Ingresses", ingresses.len());
        ingresses.iter().map(|ingress| backend(lab, ingress)).collect::<Result<String>>()
    })?;
    let dir = lab.context.scratch("haproxy")?;
    let config = dir.join("haproxy.cfg");
    fs::write(&config, format!("{HEADER}  bind {address}\n{backends}"))?;

    let haproxy =
        Process::spawn("haproxy", Command::new(PROGRAM).args(["-db", "-f"]).arg(config), &dir.join("log"))?;
    eventually("HAProxy to listen", || Ok(TcpStream::connect(address)?))
        .with_context(|| fs::read_to_string(haproxy.log()).unwrap_or_default())?;
    Ok(haproxy)
}

/// A backend that has the name of the Ingress's host, and the ready pods of its Service.
fn backend(lab: &Lab, ingress: &Value) -> Result<String> {
    let annotations = &ingress["metadata"]["annotations"];
    ensure!(PASSTHROUGH.iter().all(|key| annotations[key] == "true"), "no passthrough in {annotations}");

    let rule = &ingress["spec"]["rules"][0];
    let target = &rule["http"]["paths"][0]["backend"]["service"];
    let name = text(target, "/name");
    let service = lab.get(&format!("service/{name}"))?;
    let port = &service["spec"]["ports"][0];
    let is_named = port["port"] == target["port"]["number"] || port["name"] == target["port"]["name"];
    ensure!(is_named, "the Ingress names {target}, but the Service has {port}");

    let mut servers = String::new();
    for slice in lab.get_list("endpointslices", &format!("kubernetes.io/service-name={name}"))? {
        let endpoints = slice["endpoints"].as_array().into_iter().flatten();
        for endpoint in endpoints.filter(|endpoint| endpoint["conditions"]["ready"] == true) {
            let address = text(endpoint, "/addresses/0");
            servers += &format!("  server {address} {address}:{}\n", slice["ports"][0]["port"]);
        }
    }
    ensure!(!servers.is_empty(), "Service {name} has no ready endpoint");
    Ok(format!("backend {}\n{servers}", text(rule, "/host")))
}
