//! Selectors match the same pods as before, or the result needs an edit.

use super::*;

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

fn affinity(kind: &str, term: &str) -> String {
    format!("template: {{pod: {{affinity: {{{kind}: {{{REQUIRED}: [{{topologyKey: zone, {term}}}]}}}}}}}}")
}

/// A cluster with the brokers `b` and the controllers `c`, in which `b` has this term.
fn kraft(kind: &str, term: &str) -> String {
    [kafka("", "", ""), pool("b", 3, "broker", &affinity(kind, term)), pool("c", 3, "controller", "")]
        .concat()
}

/// A cluster with ZooKeeper, whose brokers have this term.
fn legacy(kind: &str, term: &str) -> String {
    let nodes = "replicas: 3, storage: {type: ephemeral}";
    kafka("", &format!("{nodes}, {}", affinity(kind, term)), &format!("zookeeper: {{{nodes}}}"))
}

fn labels(labels: &str) -> String {
    format!("labelSelector: {{matchLabels: {{{labels}}}}}")
}

fn expression(key: &str, operator: &str, values: &str) -> String {
    format!("labelSelector: {{matchExpressions: [{{key: {key}, operator: {operator}, values: [{values}]}}]}}")
}

/// A selector in kubectl's syntax.
fn text(selector: &Value) -> String {
    let plain = |value: &Value| value.to_string().replace('"', "");
    let labels = selector["matchLabels"].as_object().into_iter().flatten();
    let mut parts: Vec<String> = labels.map(|(key, value)| format!("{key}={}", plain(value))).collect();
    parts.sort();
    for it in selector["matchExpressions"].as_array().into_iter().flatten() {
        parts.push(format!("{} {} {}", plain(&it["key"]), plain(&it["operator"]), plain(&it["values"])));
    }
    parts.join(",").replace("ottla.dev/", "")
}

/// The selectors of a list of terms in the first resource, or `edit`.
fn selectors(input: &str, list: &str, field: &str) -> String {
    let result = import(input);
    if !fields(&result, FieldOutcome::NeedsEdit).is_empty() {
        return "edit".to_owned();
    }
    let terms = resources(&result)[0].pointer(list).unwrap().as_array().unwrap().clone();
    terms.iter().map(|term| text(term.pointer(field).unwrap())).collect::<Vec<_>>().join(" | ")
}

fn for_first_pool(input: &str, kind: &str) -> String {
    selectors(input, &format!("/spec/pools/0/template/spec/affinity/{kind}/{REQUIRED}"), "/labelSelector")
}

#[test]
fn brokers_and_zookeeper_stay_apart() {
    for (term, expected) in [
        (labels("strimzi.io/name: shop-kafka"), "cluster=shop,pool=kafka"),
        (labels("strimzi.io/name: shop-zookeeper"), "cluster=shop,pool=controllers"),
        (labels("strimzi.io/cluster: shop"), "cluster=shop"),
        (expression("strimzi.io/name", "In", "shop-kafka, shop-zookeeper"), "cluster=shop"),
        (labels("app.kubernetes.io/name: kafka"), "pool=kafka"),
        (
            labels("app.kubernetes.io/name: zookeeper, app.kubernetes.io/instance: shop"),
            "cluster=shop,pool=controllers",
        ),
        (labels("strimzi.io/component-type: kafka, strimzi.io/cluster: shop"), "cluster=shop,pool=kafka"),
    ] {
        assert_eq!(for_first_pool(&legacy("podAntiAffinity", &term), "podAntiAffinity"), expected, "{term}");
    }
}

#[test]
fn every_label_of_node_pools_is_translated() {
    let own_pool =
        labels("strimzi.io/cluster: shop") + ", matchLabelKeys: [strimzi.io/pool-name, pod-template-hash]";
    let other_pools = labels("strimzi.io/cluster: shop") + ", mismatchLabelKeys: [strimzi.io/pool-name]";
    for (term, expected) in [
        (labels("strimzi.io/name: shop-kafka"), "cluster=shop"),
        (labels("app.kubernetes.io/part-of: strimzi-shop"), "cluster=shop"),
        (labels("strimzi.io/kind: Kafka"), "app.kubernetes.io/name=ottla"),
        (labels("strimzi.io/pool-name: c"), "pool=c"),
        (labels("strimzi.io/controller-name: shop-b"), "cluster=shop,pool=b"),
        (
            labels("strimzi.io/cluster: shop, strimzi.io/broker-role: 'true'"),
            "cluster=shop,serves-clients=true",
        ),
        (labels("strimzi.io/cluster: shop, strimzi.io/controller-role: 'true'"), "cluster=shop,pool=c"),
        (expression("strimzi.io/pool-name", "Exists", ""), "pool In [b,c]"),
        (expression("strimzi.io/name", "NotIn", "shop-kafka"), "cluster NotIn [shop]"),
        (own_pool, "cluster=shop,pool=b"),
        (other_pools, "cluster=shop,pool=c"),
        // Pods that keep their labels.
        (labels("app.kubernetes.io/instance: shop"), "app.kubernetes.io/instance=shop"),
        (labels("app.kubernetes.io/name: redis"), "app.kubernetes.io/name=redis"),
        (labels("strimzi.io/kind: KafkaConnect"), "strimzi.io/kind=KafkaConnect"),
        (
            expression("app.kubernetes.io/name", "In", "kafka, redis"),
            "app.kubernetes.io/name=ottla | app.kubernetes.io/name In [kafka,redis]",
        ),
        (labels("strimzi.io/name: other-kafka"), "edit"),
        (labels("strimzi.io/pod-name: shop-b-0"), "edit"),
        (expression("strimzi.io/name", "Like", "shop"), "edit"),
    ] {
        let input = kraft("podAntiAffinity", &term);
        assert_eq!(for_first_pool(&input, "podAntiAffinity"), expected, "{term}");
        assert!(!import(&input).manifest.contains("LabelKeys"), "{term}");
    }
}

#[test]
fn an_affinity_that_cannot_be_met_as_before_needs_an_edit() {
    for term in [
        labels("strimzi.io/name: shop-entity-operator"),
        expression("app.kubernetes.io/name", "In", "kafka, redis"),
    ] {
        assert_eq!(for_first_pool(&kraft("podAffinity", &term), "podAffinity"), "edit", "{term}");
    }
}

#[test]
fn spread_constraints_preferences_and_peers_are_translated() {
    let selector = labels("strimzi.io/broker-role: 'true'");
    let template = format!(
        "template: {{pod: {{topologySpreadConstraints: [{{maxSkew: 1, {selector}}}], affinity: {{podAntiAffinity: \
         {{preferredDuringSchedulingIgnoredDuringExecution: [{{weight: 1, podAffinityTerm: {{{selector}}}}}]}}}}}}}}"
    );
    let peers = "networkPolicyPeers: [{podSelector: {matchLabels: {strimzi.io/name: copy-mirrormaker2}}}, \
                 {podSelector: {matchLabels: {app: web}}}]";
    let input =
        [kafka(peers, &template, ""), pool("nodes", 3, "broker, controller", ""), mirror_maker("", "")]
            .concat();
    let preferred = "/spec/pools/0/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution";

    for (list, field, expected) in [
        ("/spec/pools/0/template/spec/topologySpreadConstraints", "/labelSelector", "serves-clients=true"),
        (preferred, "/podAffinityTerm/labelSelector", "serves-clients=true"),
        ("/spec/listeners/0/networkPolicyPeers", "/podSelector", "mirror-link=copy | app=web"),
    ] {
        assert_eq!(selectors(&input, list, field), expected, "{list}");
    }
}

#[test]
fn workers_select_themselves_and_the_brokers_of_the_input() {
    let list = format!("/spec/workers/template/spec/affinity/podAntiAffinity/{REQUIRED}");
    for (term, expected) in [
        (labels("strimzi.io/cluster: copy"), "mirror-link=copy"),
        (labels("app.kubernetes.io/name: kafka-mirror-maker-2"), "app.kubernetes.io/name=ottla-mirror"),
        (
            expression("strimzi.io/name", "In", "shop-kafka, copy-mirrormaker2"),
            "cluster=shop | mirror-link=copy",
        ),
    ] {
        let input = mirror_maker("", &affinity("podAntiAffinity", &term)) + &kraft("podAffinity", "");
        assert_eq!(selectors(&input, &list, "/labelSelector"), expected, "{term}");
    }
}
