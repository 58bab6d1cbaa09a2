use serde_json::{Value, json};

use super::objects::Objects;
use super::{screen, summary};

fn condition(kind: &str, status: &str, reason: &str, message: &str) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": message})
}

fn resource(name: &str, spec: Value, conditions: &[Value]) -> Value {
    json!({
        "metadata": {"namespace": "shop", "name": name, "generation": 2},
        "spec": spec,
        "status": {"observedGeneration": 2, "conditions": conditions},
    })
}

fn pod(number: usize, is_ready: bool) -> Value {
    let state =
        if is_ready { json!({"running": {}}) } else { json!({"waiting": {"reason": "CrashLoopBackOff"}}) };
    json!({
        "metadata": {"namespace": "shop", "name": format!("main-nodes-{number}"), "labels": {"ottla.dev/cluster": "main"}},
        "spec": {"nodeName": "node-1"},
        "status": {
            "conditions": [condition("Ready", if is_ready { "True" } else { "False" }, "", "")],
            "containerStatuses": [{"state": state, "restartCount": u8::from(!is_ready)}],
        },
    })
}

/// A cluster of one ready pod, without other resources.
fn objects(conditions: &[Value]) -> Objects {
    let mut cluster = resource("main", json!({}), conditions);
    cluster["status"]["pools"] = json!([{"name": "nodes", "replicas": 1, "ready": 1}]);
    Objects {
        clusters: vec![cluster],
        pods: Ok(vec![pod(0, true)]),
        topics: Ok(Vec::new()),
        users: Ok(Vec::new()),
        links: Ok(Vec::new()),
        groups: Ok(Vec::new()),
        schemas: Ok(Vec::new()),
        connects: Ok(Vec::new()),
        connectors: Ok(Vec::new()),
        lacks_other_namespaces: false,
    }
}

fn summarise(objects: &Objects) -> Value {
    summary::summarize(&objects.clusters[0], objects)
}

fn ready() -> Value {
    condition("Ready", "True", "Ready", "1 broker is ready")
}

#[test]
fn health_is_the_worst_that_is_known() {
    let health = |objects: &Objects| {
        let summary = summarise(objects);
        format!("{} {}", super::text(&summary["health"]), summary["healthy"])
    };
    let not_ready = condition("Ready", "False", "X", "");
    let stalled = condition("Stalled", "True", "X", "");
    let unavailable = condition("Available", "Unknown", "Y", "");

    for (conditions, expected) in [
        (vec![ready()], "Ready true"),
        (vec![ready(), condition("StorageHealthy", "False", "Y", "")], "Ready true"),
        (vec![not_ready.clone()], "Reconciling false"),
        (vec![not_ready.clone(), stalled.clone()], "Stalled false"),
        (vec![not_ready, stalled, unavailable.clone()], "Unavailable false"),
        (vec![ready(), unavailable.clone()], "Unavailable false"),
        (vec![condition("Ready", "True", "Stopped", ""), unavailable], "Stopped true"),
    ] {
        assert_eq!(health(&objects(&conditions)), expected, "{conditions:?}");
    }

    // Without a running operator, the status is stale.
    let mut stale = Objects { pods: Ok(vec![pod(0, false)]), ..objects(&[ready()]) };
    assert_eq!(health(&stale), "Degraded false");

    stale.clusters[0]["metadata"]["generation"] = json!(3);
    assert_eq!(health(&stale), "Unknown false");
    stale.clusters[0]["status"] = Value::Null;
    assert_eq!(health(&stale), "Unknown false");
}

#[test]
fn only_the_clusters_own_resources_count() {
    let stalled =
        [condition("Ready", "False", "TopicExists", "set adopt"), condition("Stalled", "True", "", "")];
    let mut granted = resource("granted", json!({"cluster": "main", "clusterNamespace": "shop"}), &stalled);
    let mut namesake = resource("namesake", json!({"cluster": "main"}), &stalled);
    granted["metadata"]["namespace"] = json!("team");
    namesake["metadata"]["namespace"] = json!("team");

    let paused = [condition("Ready", "False", "Paused", ""), condition("Paused", "True", "Paused", "")];
    let summary = summarise(&Objects {
        topics: Ok(vec![resource("a", json!({"cluster": "main"}), &[ready()]), granted, namesake]),
        users: Err("forbidden".to_owned()),
        links: Ok(vec![resource("dr", json!({"source": {"cluster": "main"}}), &paused)]),
        ..objects(&[ready()])
    });
    assert_eq!(summary["healthy"], false);

    let expected = "\
Cluster     shop/main
Health      Ready: 1 broker is ready
Problems    KafkaTopic team/granted (TopicExists): set adopt
Nodes       nodes 1/1 ready
            main-nodes-0  Ready on node-1
Topics      1/2 ready
Links       1/1 ready
Not shown   users: forbidden
";
    assert_eq!(screen::one(&summary), expected);
}

/// Every list is long, and every message is `message`.
fn large(message: &str) -> Value {
    let mut conditions =
        vec![condition("Ready", "False", "WaitingForApproval", &format!("approve it {message}"))];
    conditions
        .extend((0..9).map(|n| condition(&format!("C{n}"), "False", message, &format!("{n}{message}"))));

    let spec = json!({"cluster": "main", "target": {"cluster": "main"}});
    let resources = Ok(vec![resource("r", spec, &[condition("Ready", "False", "X", message)]); 1000]);
    let mut objects = Objects {
        pods: Ok((0..300).map(|number| pod(number, number != 250)).collect()),
        topics: resources.clone(),
        users: resources.clone(),
        schemas: resources.clone(),
        links: resources,
        ..objects(&conditions)
    };

    let status = &mut objects.clusters[0]["status"];
    status["plan"] =
        json!({"hash": "1f2e", "restarts": vec![json!({"pod": "p", "reasons": [message]}); 300]});
    status["listeners"] = json!(vec![json!({"name": "l", "bootstrap": message}); 16]);
    summarise(&objects)
}

#[test]
fn a_large_cluster_fits_on_one_screen_with_its_problems_first() {
    for message in ["short".to_owned(), "long wörds ".repeat(200), "é".repeat(2000)] {
        let summary = large(&message);
        let text = screen::one(&summary);
        assert!(text.lines().count() <= screen::LINES_MAX, "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= screen::COLUMNS_MAX), "{text}");
        for part in
            ["main-nodes-250  CrashLoopBackOff", "Blocked by  WaitingForApproval: approve it", "-o wide"]
        {
            assert!(text.contains(part), "{part} is not in\n{text}");
        }
        let all = screen::everything(&summary);
        assert!(all.contains("main-nodes-299") && all.contains(message.trim()) && !all.contains("-o wide"));
    }
}

#[test]
fn resources_cannot_control_the_terminal() {
    let mut summary = large("a\u{1b}[2J\r\nHealth\u{9b}\u{7f}\u{202e}b");
    summary["reason"] = summary["message"].clone();
    let json = screen::json(&summary);
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), summary);
    for text in [screen::one(&summary), screen::everything(&summary), screen::list(&[summary]), json] {
        assert!(text.chars().all(|c| c == '\n' || (!c.is_control() && c != '\u{202e}')), "{text:?}");
        assert!(text.matches("\nHealth").count() <= 1, "{text}");
    }
}

#[test]
fn a_schema_registry_is_shown_with_its_ready_pods() {
    let mut objects = objects(&[ready()]);
    assert!(!screen::one(&summarise(&objects)).contains("Registry"));
    objects.clusters[0]["status"]["schemaRegistry"] =
        json!({"url": "http://r:8081", "replicas": 2, "readyReplicas": 1});
    let text = screen::one(&summarise(&objects));
    assert!(text.contains("Registry    http://r:8081  1/2 ready"), "{text}");
}

#[test]
fn a_schema_that_is_not_ready_is_shown_and_is_unhealthy() {
    let conditions = [condition("Ready", "False", "IncompatibleSchema", "why")];
    let schemas = Ok(vec![resource("s", json!({"cluster": "main"}), &conditions)]);
    let summary = summarise(&Objects { schemas, ..objects(&[ready()]) });
    assert_eq!(summary["healthy"], false);
    assert!(screen::one(&summary).contains("Schemas     0/1 ready"));

    let message = "KafkaSchema s (IncompatibleSchema): why";
    let expected = json!({"severity": "Error", "area": "Schemas", "reason": "IncompatibleSchema", "name": "s", "message": message});
    assert_eq!(summary["problems"], json!([expected]));
    assert!(screen::one(&summary).contains(message));
}

#[test]
fn connectors_count_for_the_cluster_of_their_workers() {
    let connects = ["main", "other"].map(|name| resource(name, json!({"cluster": name}), &[ready()]));
    let failed = [condition("Ready", "False", "TaskFailed", "why")];
    let connectors = ["main", "other"].map(|name| resource("c", json!({"connect": name}), &failed));
    let all =
        Objects { connects: Ok(connects.into()), connectors: Ok(connectors.into()), ..objects(&[ready()]) };
    assert_eq!(summarise(&all)["healthy"], false);
    assert!(screen::one(&summarise(&all)).contains("Connect     1/1 ready\nConnectors  0/1 ready"));
    assert!(screen::one(&summarise(&all)).contains("Problems    KafkaConnector c (TaskFailed): why"));
    assert_eq!(summarise(&Objects { connects: Err("forbidden".into()), ..all })["connectors"], Value::Null);
}
