//! The NetworkPolicy as the API server stores it. The Kubernetes of the tests enforces no policies.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::cluster::{containers, manifest, wait_reason};
use crate::harness::lab::{Lab, text};

const CLUSTER: &str = "kafkacluster/c";
const POLICY: &str = "networkpolicy/c";

pub fn run(lab: &Lab) -> Result<()> {
    let apply = |listener: &str, more: &str| {
        lab.apply(&manifest(1, &format!("type: nodeport{listener}"), more))?;
        wait_reason(lab, "Ready")?;
        Ok::<_, anyhow::Error>(lab.find(POLICY)?.map(|mut policy| policy["spec"].take()).unwrap_or_default())
    };
    let default = apply("", "")?;
    let running = containers(lab)?;
    ensure!(open_ports(&default) == [9094, 9404, 9405], "the default policy is {default}");

    let peers = json!([
        {"namespaceSelector": {"matchLabels": {"team": "shop"}}, "podSelector": {}},
        {"podSelector": {"matchExpressions": [{"key": "app", "operator": "Exists"}]}},
        {"ipBlock": {"cidr": "192.0.2.0/24", "except": ["192.0.2.128/25"]}},
    ]);
    let with_peers = format!(", networkPolicyPeers: {peers}");
    lab.apply(&manifest(1, &format!("type: nodeport{with_peers}"), ""))?;
    wait_reason(lab, "WaitingForApproval")?;
    ensure!(lab.get(POLICY)?["spec"] == default, "the policy has changed before its approval");

    let approval = format!("ottla.dev/approved-plan={}", text(&lab.get(CLUSTER)?, "/status/plan/hash"));
    lab.kubectl(&["annotate", CLUSTER, &approval])?;
    let limited = apply(&with_peers, "")?;
    let mut expected = peers.as_array().cloned().unwrap_or_default();
    expected.push(json!({"podSelector": {"matchLabels": {"ottla.dev/cluster": "c"}}}));
    let rule = json!({"from": expected, "ports": [{"port": 9094, "protocol": "TCP"}]});
    let is_limited = open_ports(&limited) == [9404, 9405] && limited["ingress"][3] == rule;
    ensure!(is_limited, "the policy with peers is {limited}");

    let off = apply("", "networkPolicy: {enabled: false}")?;
    ensure!(off.is_null(), "the policy is switched off, and is {off}");
    let again = apply("", "")?;
    ensure!(again == default, "the policy came back as {again}");
    ensure!(containers(lab)? == running, "a container has restarted");
    Ok(())
}

/// The ports of the rules that admit everyone.
fn open_ports(policy: &Value) -> Vec<u64> {
    let open = policy["ingress"].as_array().into_iter().flatten().filter(|rule| rule["from"].is_null());
    open.filter_map(|rule| rule["ports"].as_array())
        .flatten()
        .filter_map(|port| port["port"].as_u64())
        .collect()
}
