//! A stand-in for a network plugin that enforces NetworkPolicies, with an nftables table in every node.
//!
//! It filters forwarded packets, after kube-proxy has replaced a Service's address. The kubelet's probes are not
//! forwarded, so they always pass. Egress rules are ignored, and a new pod is unprotected until the next update.

use std::fs;

use anyhow::Result;
use serde_json::Value;

use super::instance::Instance;
use super::node::Node;

/// Replaces the table in one transaction. The rules and two closing braces follow.
const HEADER: &str = "\
table inet policies
delete table inet policies
table inet policies {
chain filter {
type filter hook forward priority 10;
ct state established,related accept
";

/// `objects` are all namespaces, pods and NetworkPolicies.
pub fn enforce(instance: &Instance, nodes: &[Node], objects: &[Value]) -> Result<()> {
    let file = instance.dir().join("policies.nft");
    fs::write(&file, format!("{HEADER}{}\n}}\n}}\n", rules(objects).join("\n")))?;
    for node in nodes.iter().filter(|node| node.is_running()) {
        node.run("nft", &["--file", &file.display().to_string()])?;
    }
    Ok(())
}

/// For each address of a pod that a policy selects: what is accepted, and then a rule that drops the rest.
fn rules(objects: &[Value]) -> Vec<String> {
    let mut rules = Vec::new();
    for pod in for_kind(objects, "Pod") {
        let policies: Vec<_> =
            for_kind(objects, "NetworkPolicy").filter(|policy| isolates(policy, pod)).collect();
        if policies.is_empty() {
            continue;
        }

        for address in addresses(pod) {
            let destination = format!("{} daddr {address}", family(address));
            for rule in policies.iter().flat_map(|policy| items(&policy["spec"]["ingress"])) {
                for source in sources(rule, namespace(pod), family(address), objects) {
                    rules.extend(
                        ports(rule, pod).iter().map(|port| format!("{destination}{source}{port} accept")),
                    );
                }
            }
            rules.push(format!("{destination} drop"));
        }
    }
    rules
}

fn isolates(policy: &Value, pod: &Value) -> bool {
    let is_for_ingress = items(&policy["spec"]["policyTypes"]).iter().any(|kind| kind == "Ingress");
    is_for_ingress && namespace(policy) == namespace(pod) && selects(&policy["spec"]["podSelector"], pod)
}

/// The alternative matches for the peers of a rule whose policy is in the namespace `home`.
fn sources(rule: &Value, home: &str, ip: &str, objects: &[Value]) -> Vec<String> {
    if items(&rule["from"]).is_empty() {
        return vec![String::new()];
    }

    let mut sources = Vec::new();
    for peer in items(&rule["from"]) {
        let ranges = match peer["ipBlock"]["cidr"].as_str() {
            Some(range) => vec![range],
            None => for_kind(objects, "Pod")
                .filter(|pod| is_peer(peer, home, pod, objects))
                .flat_map(addresses)
                .collect(),
        };

        let exceptions = items(&peer["ipBlock"]["except"]).iter().filter_map(Value::as_str);
        let exceptions: String = exceptions.map(|range| format!(" {ip} saddr != {range}")).collect();
        for range in ranges.into_iter().filter(|range| family(range) == ip) {
            sources.push(format!(" {ip} saddr {range}{exceptions}"));
        }
    }
    sources
}

fn is_peer(peer: &Value, home: &str, pod: &Value, objects: &[Value]) -> bool {
    let is_in_scope = match &peer["namespaceSelector"] {
        Value::Null => namespace(pod) == home,
        selector => for_kind(objects, "Namespace")
            .any(|it| it["metadata"]["name"] == namespace(pod) && selects(selector, it)),
    };
    is_in_scope && selects(&peer["podSelector"], pod)
}

/// The alternative matches for the ports of a rule.
fn ports(rule: &Value, pod: &Value) -> Vec<String> {
    if items(&rule["ports"]).is_empty() {
        return vec![String::new()];
    }

    let matches = items(&rule["ports"]).iter().filter_map(|entry| {
        let protocol = entry["protocol"].as_str().unwrap_or("TCP").to_lowercase();
        let range = match (&entry["port"], &entry["endPort"]) {
            (Value::Null, _) => "1-65535".to_owned(),
            (Value::String(name), _) => named_port(pod, name)?.to_string(),
            (number, Value::Null) => number.to_string(),
            (first, last) => format!("{first}-{last}"),
        };
        Some(format!(" {protocol} dport {range}"))
    });
    matches.collect()
}

fn named_port(pod: &Value, name: &str) -> Option<u64> {
    let mut ports = items(&pod["spec"]["containers"]).iter().flat_map(|container| items(&container["ports"]));
    ports.find(|port| port["name"] == name)?["containerPort"].as_u64()
}

/// An absent or empty selector matches everything.
fn selects(selector: &Value, object: &Value) -> bool {
    let labels = &object["metadata"]["labels"];
    let holds = |expression: &Value| {
        let label = &labels[expression["key"].as_str().unwrap_or_default()];
        match expression["operator"].as_str() {
            Some("In") => items(&expression["values"]).contains(label),
            Some("NotIn") => !items(&expression["values"]).contains(label),
            Some("Exists") => !label.is_null(),
            _ => label.is_null(),
        }
    };
    let mut required = selector["matchLabels"].as_object().into_iter().flatten();
    required.all(|(key, value)| labels[key] == *value)
        && items(&selector["matchExpressions"]).iter().all(holds)
}

fn addresses(pod: &Value) -> impl Iterator<Item = &str> {
    items(&pod["status"]["podIPs"]).iter().filter_map(|entry| entry["ip"].as_str())
}

/// The keyword of nftables for an address or a range.
fn family(address: &str) -> &'static str {
    if address.contains(':') { "ip6" } else { "ip" }
}

fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or_default()
}

fn for_kind<'a>(objects: &'a [Value], kind: &'a str) -> impl Iterator<Item = &'a Value> {
    objects.iter().filter(move |object| object["kind"] == kind)
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
