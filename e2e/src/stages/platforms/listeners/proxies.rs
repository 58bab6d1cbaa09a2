//! The types `gateway` and `ingress`, behind Traefik.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::cluster::{Cluster, each, manifest, wait_reason};
use super::traefik::{self, INGRESS_PORT, TCP_PORTS, TLS_PORT};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::{process, wait};

const GATEWAY: &str = "type: gateway, gateway: {parentRefs: [{name: edge, sectionName: tls}]}";

pub fn run(lab: &Lab) -> Result<()> {
    let cluster = Cluster::create(lab, &named(GATEWAY, "a", TLS_PORT))?;
    let proxy = lab.kubernetes.instance.record.slot.host();
    for zone in ["a", "b"] {
        for host in ["k", "k0", "k1", "k2"] {
            cluster.site.add_name(&format!("{host}.{zone}.test"), proxy)?;
        }
    }

    wait_reason(lab, "GatewayApiMissing")?;
    traefik::install_crds(lab)?;
    wait_reason(lab, "WaitingForGateway")?;

    let traefik = traefik::start(lab)?;
    through_traefik(lab, &cluster).with_context(|| {
        let routes = lab.kubectl(&["get", "gateway,tlsroute,tcproute", "-o", "jsonpath={.items[*].status}"]);
        let log = std::fs::read_to_string(traefik.log()).unwrap_or_default();
        format!("{}\nTraefik logged:\n{}", routes.unwrap_or_default(), process::tail(&log, 15))
    })
}

fn through_traefik(lab: &Lab, cluster: &Cluster) -> Result<()> {
    let tcp = TCP_PORTS.map(|port| json!({"name": format!("tcp-{port}"), "port": port, "protocol": "TCP"}));
    let tls = json!({"name": "tls", "port": TLS_PORT, "protocol": "TLS", "tls": {"mode": "Passthrough"}});
    let spec = json!({"gatewayClassName": "traefik", "listeners": ([&tcp[..], &[tls]].concat())});
    let gateway = json!({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "Gateway", "metadata": {"name": "edge"}, "spec": spec});
    lab.apply(&gateway.to_string())?;
    let mut client = cluster.connect(&format!("k.a.test:{TLS_PORT}"), &brokers("a", TLS_PORT))?;
    cluster.change(&named(GATEWAY, "b", TLS_PORT))?;
    cluster.follows(&mut client, &brokers("b", TLS_PORT))?;
    drop(client);

    lab.apply(&manifest(3, &named(&GATEWAY.replace("tls", "absent"), "b", TLS_PORT), ""))?;
    wait_reason(lab, "RouteNotAccepted")?;

    let [base, .., bootstrap] = TCP_PORTS;
    cluster.change(&format!(
        "type: gateway, gateway: {{routeKind: TCPRoute, parentRefs: [{{name: edge}}]}}, \
         advertised: {{host: k.a.test, basePort: {base}}}, bootstrap: {{port: {bootstrap}}}"
    ))?;
    cluster.connect(&format!("k.a.test:{bootstrap}"), &each(|id| format!("k.a.test:{}", base + id)))?;

    cluster.change(&named("type: ingress, ingress: {className: nginx}", "b", INGRESS_PORT))?;
    cluster.connect(&format!("k.b.test:{INGRESS_PORT}"), &brokers("b", INGRESS_PORT))?;

    cluster.change("type: internal")?;
    wait::until_slowly("the deletion of all routes and Ingresses", LIMIT, || {
        Ok(lab.kubectl(&["get", "tlsroute,tcproute,ingress", "-o", "name"])?.is_empty().then_some(()))
    })?;
    ensure!(lab.find("gateway/edge")?.is_some(), "the operator has deleted the Gateway");
    Ok(())
}

/// A listener whose hosts are in the zone `<zone>.test`.
fn named(kind: &str, zone: &str, port: u16) -> String {
    format!(
        "{kind}, bootstrap: {{host: k.{zone}.test}}, advertised: {{host: 'k{{nodeId}}.{zone}.test', port: {port}}}"
    )
}

fn brokers(zone: &str, port: u16) -> Vec<String> {
    each(|id| format!("k{id}.{zone}.test:{port}"))
}
