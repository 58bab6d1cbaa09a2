//! The listeners of Strimzi's `Kafka`.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::field::{Field, merged, object};
use crate::selector::Context;
use crate::{metadata, oauth, service_accounts};

/// The templates of the bootstrap object and of each broker's object.
const SERVICE_TEMPLATES: [&str; 2] = ["externalBootstrapService", "perPodService"];
const INGRESS_TEMPLATES: [&str; 2] = ["externalBootstrapIngress", "perPodIngress"];
const ROUTE_TEMPLATES: [&str; 2] = ["externalBootstrapRoute", "perPodRoute"];

/// `node_ids` has the node ID of each broker by its ID under Strimzi.
pub(crate) fn convert(kafka: &Field<'_>, node_ids: &BTreeMap<i32, i32>, context: Context<'_>) -> Value {
    let field = kafka.get("listeners");
    let templates = kafka.get("template");
    let convert = |listener: &Field<'_>| {
        let converted = convert_one(listener, &templates, node_ids)?;
        let peers = context.peers(&listener.get("networkPolicyPeers"));

        // Strimzi opens a listener without a login to all that it is exposed to, which Ottla does only on request.
        let is_inside = converted["type"] == "internal" || converted["type"] == "cluster-ip";
        let is_open = converted["authentication"].is_null() && (is_empty(&peers) || !is_inside);
        let access = [("allowAnonymous", is_open.then_some(true).into()), ("networkPolicyPeers", peers)];
        Some(merged([converted, object(access)]))
    };

    let mut listeners: Vec<Value> = field.items().iter().filter_map(convert).collect();
    // Strimzi too uses these only for listeners of their type.
    let all = [SERVICE_TEMPLATES, INGRESS_TEMPLATES, ROUTE_TEMPLATES].concat();
    all.iter().map(|name| templates.get(name)).filter(|it| !it.is_read()).for_each(|it| it.omit());

    let has = |key: &str, value: Value| listeners.iter().any(|listener| listener[key] == value);
    if let Some(first) = listeners.first().filter(|_| !has("type", json!("internal"))) {
        let name = (0..).map(|n| format!("internal{n}")).find(|name| !has("name", json!(name)));
        let port = (9092..).find(|port| !has("port", json!(port)));
        field.changed(
            "a cluster needs an internal listener: one is added, with the security of the first listener",
        );
        listeners.push(object([
            ("name", name.into()),
            ("port", port.into()),
            ("type", "internal".into()),
            ("tls", first["tls"].clone()),
            ("authentication", first["authentication"].clone()),
            ("networkPolicyPeers", first["networkPolicyPeers"].clone()),
        ]));
    }
    listeners.into()
}

fn is_empty(peers: &Value) -> bool {
    peers.as_array().is_none_or(Vec::is_empty)
}

fn convert_one(listener: &Field<'_>, templates: &Field<'_>, node_ids: &BTreeMap<i32, i32>) -> Option<Value> {
    let Some(authentication) = authentication(&listener.get("authentication")) else {
        listener.needs_edit(
            "the listener is left out, because Ottla cannot check its clients in the same way: add one with the \
             authentication scram-sha-512, plain, tls, kerberos, oauth or service-account (docs/reference/security.md)",
        );
        return None;
    };

    let kind = match listener.get("type").text().unwrap_or_default() {
        "tlsroute" => "gateway",
        other => other,
    };
    let config = listener.get("configuration");
    let is_routed = matches!(kind, "gateway" | "ingress" | "route");

    if kind == "route" {
        listener.get("type").changed(
            "the Routes have other names than Strimzi's, so the hosts that OpenShift assigns change; a host that \
             you set is admitted only once Strimzi's Route with that host is deleted",
        );
    }

    let template_names = match kind {
        "nodeport" | "loadbalancer" | "cluster-ip" => Some(SERVICE_TEMPLATES),
        "route" => Some(ROUTE_TEMPLATES),
        "ingress" => Some(INGRESS_TEMPLATES),
        _ => None,
    };

    for name in SERVICE_TEMPLATES.iter().filter(|_| is_routed) {
        if templates.get(name).exists() {
            templates.get(name).changed("it is not applied to the Services behind an Ingress or a route");
        }
    }

    let [bootstrap_metadata, broker_metadata] = template_names
        .map(|names| names.map(|name| metadata::from_template(&templates.get(name))))
        .unwrap_or_default();
    if let Some([_, per_pod]) = template_names
        && (!broker_metadata["labels"].is_null() || is_routed && !broker_metadata["annotations"].is_null())
    {
        let parts = if is_routed { "labels and annotations" } else { "labels" };
        templates.get(per_pod).changed(format!("its {parts} are also set on the bootstrap object"));
    }

    let bootstrap = config.get("bootstrap");
    let own_or_template = |key| (key, merged([bootstrap_metadata[key].clone(), bootstrap.get(key).take()]));
    let bootstrap = merged([
        bootstrap.copy(&["host", "nodePort", "loadBalancerIP"]),
        object(["labels", "annotations"].map(own_or_template)),
    ]);
    let route_metadata = object(["labels", "annotations"].map(|key| (key, broker_metadata[key].clone())));
    let exposure = match kind {
        "gateway" => object([("gateway", config.copy(&["parentRefs"]))]),
        "ingress" => {
            let class = object([("className", config.get("class").take())]);
            object([("ingress", merged([class, route_metadata]))])
        }
        "route" => object([("route", route_metadata)]),
        _ => Value::Null,
    };

    let fields = object([
        ("port", listener.get("port").integer_or_variable()),
        ("type", kind.into()),
        ("authentication", authentication),
        ("certificate", certificate(listener)),
        ("advertised", merged([node_address_type(listener, node_ids), advertised(&config, is_routed)])),
        ("bootstrap", bootstrap),
        ("brokers", config.get("brokers").items().iter().filter_map(|it| broker(it, node_ids)).collect()),
        ("service", service(&config, kind, if is_routed { &Value::Null } else { &broker_metadata })),
    ]);
    Some(merged([listener.copy(&["name", "tls"]), fields, exposure]))
}

/// `None` if Ottla cannot refuse every client that the listener refuses.
fn authentication(field: &Field<'_>) -> Option<Value> {
    if !field.exists() {
        return Some(Value::Null);
    }
    match field.get("type").text()? {
        kind @ ("tls" | "scram-sha-512") => Some(json!({"type": kind})),
        "custom" | "oauth" if service_accounts::is_used(field) => service_accounts::listener(field),
        "custom" | "oauth" if oauth::is_used(field) => oauth::listener(field),
        "custom" => crate::kerberos::listener(field),
        _ => None,
    }
}

fn certificate(listener: &Field<'_>) -> Value {
    let config = listener.get("configuration");
    let own = config.get("brokerCertChainAndKey");
    if own.exists() {
        for (field, key) in [("certificate", "tls.crt"), ("key", "tls.key")] {
            if own.get(field).text() != Some(key) {
                own.get(field)
                    .needs_edit(format!("the Secret must have it under the key {key}: copy it there"));
            }
        }
        return own.copy(&["secretName"]);
    }

    if listener.get("tls").peek() != true {
        return Value::Null;
    }

    config.get("bootstrap").copy(&["alternativeNames"])
}

/// The one host that Ottla both routes and advertises.
fn host(advertised: &Field<'_>, routed: &Field<'_>) -> Value {
    if advertised.exists() && routed.exists() && advertised.peek() != routed.peek() {
        routed.dropped("Ottla routes the host that it advertises");
    }
    routed.mark();
    advertised.clone().or(routed.clone()).take()
}

/// Strimzi prefers the external address of a Kubernetes node, and Ottla the internal one.
fn node_address_type(listener: &Field<'_>, node_ids: &BTreeMap<i32, i32>) -> Value {
    let config = listener.get("configuration").peek();
    let brokers = config["brokers"].as_array().map_or(&[][..], Vec::as_slice);
    let has_host = |id: &i32| brokers.iter().any(|it| it["broker"] == *id && !it["advertisedHost"].is_null());
    let is_given =
        ["preferredNodePortAddressType", "advertisedHostTemplate"].iter().any(|it| !config[it].is_null());
    if listener.get("type").peek() != "nodeport" || is_given || node_ids.keys().all(has_host) {
        return Value::Null;
    }

    listener.get("type").changed(
        "the brokers advertise their node's ExternalIP, or else its InternalIP; Strimzi prefers an ExternalDNS name: \
         check advertised.nodeAddressType",
    );
    json!({"nodeAddressType": "ExternalIP"})
}

fn advertised(config: &Field<'_>, is_routed: bool) -> Value {
    let template = config.get("advertisedHostTemplate");
    let host = if is_routed { host(&template, &config.get("hostTemplate")) } else { template.take() };
    let domain = config.get("useServiceDnsDomain");
    let has_domain = domain.flag() == Some(true);
    if has_domain {
        domain.changed("the domain is taken to be cluster.local: check advertised.clusterDomain");
    }

    let fields = object([
        ("host", host),
        ("nodeAddressType", config.get("preferredNodePortAddressType").take()),
        ("clusterDomain", has_domain.then_some("cluster.local").into()),
    ]);
    merged([fields, port_template(&config.get("advertisedPortTemplate"))])
}

/// Converts a constant, or the sum of a constant and `{nodeId}`.
fn port_template(field: &Field<'_>) -> Value {
    let text = match field.take() {
        Value::Null => return Value::Null,
        Value::String(text) => text.replace(' ', ""),
        other => other.to_string(),
    };
    let base = text.strip_prefix("{nodeId}+").or_else(|| text.strip_suffix("+{nodeId}"));
    match (base.map(str::parse::<u16>), text.parse::<u16>()) {
        (Some(Ok(base)), _) => json!({"basePort": base}),
        (_, Ok(port)) => json!({"port": port}),
        _ => {
            field.needs_edit(
                "only PORT and PORT + {nodeId} can be converted: set the port in each entry of brokers",
            );
            Value::Null
        }
    }
}

fn broker(field: &Field<'_>, node_ids: &BTreeMap<i32, i32>) -> Option<Value> {
    let Some(node_id) = field.get("broker").integer().and_then(|id| node_ids.get(&id)) else {
        field.needs_edit(
            "no broker of the node pools has this node ID: add the entry with the ID of a broker",
        );
        return None;
    };
    let address = object([
        ("nodeId", (*node_id).into()),
        ("host", host(&field.get("advertisedHost"), &field.get("host"))),
        ("port", field.get("advertisedPort").integer_or_variable()),
    ]);
    Some(merged([address, field.copy(&["nodePort", "loadBalancerIP", "labels", "annotations"])]))
}

fn service(config: &Field<'_>, kind: &str, broker_metadata: &Value) -> Value {
    if kind == "internal" {
        return Value::Null;
    }

    let mut parts = vec![config.copy(&["ipFamilyPolicy", "ipFamilies"])];
    if matches!(kind, "nodeport" | "loadbalancer") {
        parts.push(config.copy(&["externalTrafficPolicy"]));
    }
    if kind == "loadbalancer" {
        parts.push(config.copy(&["loadBalancerSourceRanges", "allocateLoadBalancerNodePorts"]));
        parts.push(object([("loadBalancerClass", config.get("class").take())]));
    }

    if !matches!(kind, "gateway" | "ingress" | "route") {
        let annotations =
            [broker_metadata["annotations"].clone(), config.get("perBrokerAnnotationsTemplate").take()];
        parts.push(object([
            ("perBrokerAnnotations", merged(annotations)),
            ("labels", broker_metadata["labels"].clone()),
        ]));
    }
    merged(parts)
}
