//! Prints summaries. Their text comes from resources that other users may write, so no control character gets through.

pub use admin::terminal::printable;
use admin::terminal::printable_json;
use api::PlanStatus;
use serde_json::Value;

use super::{is_healthy, items, text};
use crate::terminal::output::{self, Row, counted, join};
use crate::terminal::size::format_bytes;

/// The size of one screen.
pub const LINES_MAX: usize = 40;
pub const COLUMNS_MAX: usize = 120;
/// The width of the column of labels.
const INDENT: usize = 12;
/// The most entries of a list, and lines of a message, if there is space.
const ENTRIES_MAX: usize = 12;

/// Indented JSON.
pub fn json(value: &Value) -> String {
    printable_json(&format!("{value:#}\n"))
}

/// One cluster on one screen. Lists and messages are shortened until it fits.
pub fn one(cluster: &Value) -> String {
    let mut screens = (1..=ENTRIES_MAX).rev().map(|limit| render(cluster, Some(limit)));
    screens.find(|screen| screen.lines().count() <= LINES_MAX).unwrap_or_else(|| render(cluster, Some(1)))
}

/// One cluster, with nothing left out.
pub fn everything(cluster: &Value) -> String {
    render(cluster, None)
}

/// One line for each cluster, the unhealthy ones first.
pub fn list(clusters: &[Value]) -> String {
    let mut clusters: Vec<&Value> = clusters.iter().collect();
    clusters.sort_by_key(|cluster| is_healthy(cluster));
    let row = |cluster: &Value| {
        let sum = |field: &str| {
            items(&cluster["pools"]).iter().filter_map(|pool| pool[field].as_u64()).sum::<u64>()
        };
        let mut cells =
            ["namespace", "name", "health", "reason"].map(|field| printable(text(&cluster[field]))).to_vec();
        cells.push(if cluster["external"].is_null() {
            format!("{}/{}", sum("ready"), sum("replicas"))
        } else {
            "external".to_owned()
        });
        cells.extend(
            ["topics", "users", "links", "schemas", "connectors"]
                .map(|kind| ready_of(&cluster[kind]).unwrap_or_else(|| "?".into())),
        );
        Row { name: String::new(), cells, json: Value::Null }
    };

    let rows: Vec<Row> = clusters.into_iter().map(row).collect();
    output::table(
        &[
            "NAMESPACE",
            "NAME",
            "HEALTH",
            "REASON",
            "NODES",
            "TOPICS",
            "USERS",
            "LINKS",
            "SCHEMAS",
            "CONNECTORS",
        ],
        &rows,
        /* no_headers */ false,
    )
}

fn topic_policies(screen: &mut Screen, policies: &Value) {
    if let Some(error) = policies["error"].as_str() {
        screen.entry("Policies", error, 3);
    }
    let Some(violations) = policies["violations"].as_array() else { return };

    let names: Vec<&str> = items(&policies["names"]).iter().map(text).collect();
    screen.entry(
        "Policies",
        &format!("{} ({})", names.join(", "), counted(violations.len(), "violation")),
        1,
    );
    screen.list("", violations.iter().map(|violation| text(&violation["message"]).to_owned()), 2);
}

/// `2/3` for the resources of a kind; `None` if they could not be listed.
fn ready_of(kind: &Value) -> Option<String> {
    let count = kind["count"].as_u64()?;
    Some(format!("{}/{count}", count - items(&kind["notReady"]).len() as u64))
}

fn render(cluster: &Value, limit: Option<usize>) -> String {
    let mut screen = Screen { text: String::new(), limit, is_shortened: false };
    let name = cluster["name"].as_str().map(|name| format!("{}/{name}", text(&cluster["namespace"])));
    let known = |label: &str, field: &str| Some(format!("{label} {}", cluster[field].as_str()?));
    let identity: Vec<String> =
        [name, known("id", "clusterId"), known("image", "image")].into_iter().flatten().collect();
    screen.entry("Cluster", &identity.join("  "), 1);

    let health = text(&cluster["health"]);
    let reason = text(&cluster["reason"]);
    let message = text(&cluster["message"]);

    // The message ends with what to do, so it gets more lines than the others.
    let lines = limit.unwrap_or(1).max(6);
    let is_blocked = !cluster["plan"].is_null() && is_blocking(cluster);
    if is_blocked {
        screen.entry("Health", health, 1)
    } else if reason == health {
        screen.entry("Health", &format!("{health}: {message}"), lines)
    } else {
        screen.entry("Health", &format!("{health} ({reason}): {message}"), lines)
    }

    screen.list("Problems", problems(cluster, &["Critical", "Error", "Unknown"]), 3);
    screen.list("Attention", problems(cluster, &["Warning"]), 3);

    if let Some(kafka) = cluster.get("external") {
        external(&mut screen, kafka);
    } else if cluster["brokers"].is_null() {
        nodes_and_listeners(&mut screen, cluster);
    } else {
        brokers(&mut screen, cluster);
    }

    let backup = &cluster["backup"];
    for line in backup["topicRestoreMessages"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        screen.entry("Restore", line, 2);
    }

    if let Some(line) =
        backup["message"].as_str().filter(|line| !message.contains(line) && backup["state"] != "Off")
    {
        screen.entry("Backup", line, 2);
    } else if let Some(time) = backup["pointTime"].as_str() {
        let verified = backup["verifiedPointTime"]
            .as_str()
            .map(|time| format!(", and the newest verified one of {time}"));
        screen.entry(
            "Backup",
            &format!("the newest recovery point is of {time}{}", verified.unwrap_or_default()),
            2,
        );
    } else if cluster["restore"]["drill"] == true {
        screen.entry("Backup", "none: this cluster is a drill, and only reads the bucket", 1);
    }

    if let Some(warning) = backup["warning"].as_str() {
        screen.entry("Backup", warning, 4);
    }
    if let Some(warning) = [cluster, backup].iter().find_map(|owner| owner["restore"]["warning"].as_str()) {
        screen.entry("Restore", warning, 2);
    }

    if let Ok(plan) = serde_json::from_value::<PlanStatus>(cluster["plan"].clone()) {
        let steps = plan.lines().into_iter().map(|(label, detail)| format!("{label} {detail}"));
        screen.entry("Plan", &format!("{}, with {}", plan.hash, counted(plan.restarts.len(), "restart")), 1);
        screen.list("", steps, 1);
    }

    if is_blocked {
        screen.entry("Blocked by", &format!("{reason}: {message}"), lines);
    }

    screen.list("Uneven", items(&cluster["balancing"]["warnings"]).iter().map(|it| text(it).to_owned()), 3);

    topic_policies(&mut screen, &cluster["topicPolicies"]);

    let optional =
        [("Groups", "groups"), ("Schemas", "schemas"), ("Connect", "connects"), ("Connectors", "connectors")];
    let used = optional.into_iter().filter(|(_, kind)| cluster[kind]["count"] != 0);
    for (label, kind) in
        [("Topics", "topics"), ("Users", "users"), ("Links", "links")].into_iter().chain(used)
    {
        let Some(ready) = ready_of(&cluster[kind]) else { continue };
        screen.entry(
            label,
            &if cluster[kind]["count"] == 0 { "none".into() } else { format!("{ready} ready") },
            1,
        );
    }

    screen.list("Not in Git", unmanaged(&cluster["unmanaged"]).into_iter(), 2);
    screen.list("Not shown", problems(cluster, &["NotChecked"]), 2);
    if screen.is_shortened {
        screen.text += "Shortened; -o wide shows everything.\n";
    }
    screen.text
}

/// A line for each kind of thing that Kafka has without a resource.
fn unmanaged(all: &Value) -> Vec<String> {
    let kinds = [
        ("topics", "topic"),
        ("users", "user"),
        ("suspendedUsers", "suspended user"),
        ("unclaimedUsers", "unclaimed user"),
        ("acls", "ACL"),
    ];
    let line = |(field, noun): (&str, &str)| {
        let count = all[field]["count"].as_u64().filter(|count| *count > 0)? as usize;
        let names = Vec::from_iter(items(&all[field]["names"]).iter().map(text));
        let more = if names.len() < count { ", and more" } else { "" };
        Some(format!("{}: {}{more}", counted(count, noun), names.join(", ")))
    };
    retained_topics(&all["retainedTopics"]).into_iter().chain(kinds.into_iter().filter_map(line)).collect()
}

/// The line of the topics that have outlived their resources, with their sizes.
fn retained_topics(retained: &Value) -> Option<String> {
    let count = retained["count"].as_u64().filter(|count| *count > 0)? as usize;
    let with_size =
        |topic: &Value| format!("{} ({})", text(&topic["name"]), format_bytes(topic["sizeBytes"].as_i64()));
    let names = Vec::from_iter(items(&retained["largest"]).iter().map(with_size));

    let more = if names.len() < count { ", and more" } else { "" };
    Some(format!("{}: {}{more}", counted(count, "retained topic"), names.join(", ")))
}

/// The messages of the problems with these severities, except those that have a line of their own.
fn problems(cluster: &Value, severities: &[&str]) -> std::vec::IntoIter<String> {
    let is_listed = |problem: &&Value| {
        severities.contains(&text(&problem["severity"]))
            && problem["message"] != cluster["message"]
            && !["BackupWarning", "RestoreWarning"].contains(&text(&problem["reason"]))
    };
    let listed = items(&cluster["problems"]).iter().filter(is_listed);
    Vec::from_iter(listed.map(|problem| text(&problem["message"]).to_owned())).into_iter()
}

/// Whether the reason of a cluster's health keeps its plan from proceeding, and is not just the current step.
fn is_blocking(cluster: &Value) -> bool {
    use plan::Reason::{
        FeaturesChange, QuorumChanges, Rebalancing, RegistryStarting, RenewingCertificates, Restarting,
        Starting,
    };
    let steps = [
        Starting,
        Restarting,
        Rebalancing,
        QuorumChanges,
        RenewingCertificates,
        FeaturesChange,
        RegistryStarting,
    ];
    ["Reconciling", "Stalled"].contains(&text(&cluster["health"]))
        && !steps.iter().any(|step| cluster["reason"] == step.as_str())
}

fn external(screen: &mut Screen, kafka: &Value) {
    let brokers = kafka["brokers"].as_u64().map(|count| counted(count as usize, "broker"));
    let brokers = brokers.unwrap_or_else(|| "brokers unknown".to_owned());
    screen.entry("External", &format!("{}  {brokers}", text(&kafka["bootstrapServers"])), 2);

    let mode = text(&kafka["mode"]);
    let effect = match items(&kafka["allowDeletion"]) {
        _ if mode == "Observe" => "writes nothing".to_owned(),
        [] => "deletes nothing".to_owned(),
        allowed => format!("may delete {}", join(allowed.iter().map(text))),
    };
    screen.entry("Mode", &format!("{mode}: the operator {effect}"), 1);
}

fn nodes_and_listeners(screen: &mut Screen, cluster: &Value) {
    let pool = |pool: &Value| format!("{} {}/{} ready", text(&pool["name"]), pool["ready"], pool["replicas"]);
    let pools: Vec<String> = items(&cluster["pools"]).iter().map(pool).collect();
    screen.entry("Nodes", &if pools.is_empty() { "none".into() } else { pools.join(", ") }, 2);

    let mut nodes: Vec<&Value> = items(&cluster["nodes"]).iter().collect();
    nodes.sort_by_key(|node| (node["ready"] == true, node["restarts"] == 0));
    let node = |node: &Value| {
        let place = node["kubernetesNode"].as_str().map(|name| format!(" on {name}")).unwrap_or_default();
        let restarts = node["restarts"].as_u64().filter(|count| *count > 0);
        let restarts = restarts.map(|count| format!(", {}", counted(count as usize, "container restart")));
        format!("{}  {}{place}{}", text(&node["pod"]), text(&node["state"]), restarts.unwrap_or_default())
    };
    screen.list("", nodes.into_iter().map(node), 1);

    let listener = |listener: &Value| {
        let fields = ["name", "bootstrap", "securityProtocol", "saslMechanism"];
        let mut parts: Vec<String> =
            fields.iter().filter_map(|key| Some(listener[key].as_str()?.to_owned())).collect();
        parts.extend(listener["audience"].as_str().map(|audience| format!("audience {audience}")));
        parts
            .extend(listener["certificateNotAfter"].as_str().map(|time| format!("certificate until {time}")));
        if let names @ [_, ..] = items(&listener["missingNames"]) {
            parts.push(format!("lacks the names {}", join(names.iter().map(text))));
        }
        if let names @ [_, ..] = items(&listener["missingPrincipals"]) {
            parts.push(format!("keytab lacks {}", join(names.iter().map(text))));
        }
        parts.join("  ")
    };
    screen.list("Listeners", items(&cluster["listeners"]).iter().map(listener), 2);

    let registry = &cluster["schemaRegistry"];
    if !registry.is_null() {
        let url = text(&registry["url"]);
        let ready = &registry["readyReplicas"];
        let outside =
            registry.get("externalUrl").map(|url| format!("  outside: {}", text(url))).unwrap_or_default();
        screen.entry("Registry", &format!("{url}  {ready}/{} ready{outside}", registry["replicas"]), 2);
    }
}

fn brokers(screen: &mut Screen, cluster: &Value) {
    let mut brokers: Vec<&Value> = items(&cluster["brokers"]).iter().collect();
    brokers.sort_by_key(|broker| {
        (broker["fenced"] != true, broker["unresponsive"] != true, broker["node"].as_i64())
    });

    let broker = |broker: &Value| {
        let state =
            ["fenced", "unresponsive"].into_iter().find(|state| broker[state] == true).unwrap_or("active");
        format!("{}  {state}  {}", broker["node"], text(&broker["endpoint"]))
    };
    screen.list("Brokers", brokers.into_iter().map(broker), 1);

    let quorum = &cluster["quorum"];
    let partitions = &cluster["partitions"];
    if !quorum.is_null() {
        screen.entry(
            "Quorum",
            &format!("leader {}, voters {}", quorum["leader"], join(items(&quorum["voters"]))),
            1,
        );
    }

    let moving = partitions["reassigning"].as_u64().filter(|count| *count > 0);
    let moving = moving.map(|count| format!(", {count} being reassigned")).unwrap_or_default();
    screen.entry("Partitions", &format!("{}{moving}", partitions["count"]), 1);

    for (what, field) in [("without a leader", "offline"), ("under-replicated", "underReplicated")] {
        if let names @ [_, ..] = items(&partitions[field]) {
            let list: Vec<&str> = names.iter().map(text).collect();
            screen.entry("", &format!("{} {what}: {}", names.len(), list.join(" ")), 3);
        }
    }

    screen.list(
        "Behind",
        items(&partitions["lagCauses"]).iter().map(|lag| text(&lag["message"]).to_owned()),
        3,
    );
}

/// Labelled lines.
struct Screen {
    text: String,
    /// The most entries of a list. With `None`, nothing is shortened or wrapped.
    limit: Option<usize>,
    is_shortened: bool,
}

impl Screen {
    /// Adds a text, wrapped at spaces into at most `lines` lines.
    fn entry(&mut self, mut label: &str, text: &str, lines: usize) {
        let text = printable(text);
        let width = if self.limit.is_some() { COLUMNS_MAX - INDENT } else { usize::MAX };
        let mut rest = text.trim();
        for number in 1..=lines {
            // One column is kept for the ellipsis.
            let end = rest.char_indices().nth(width - 1).map_or(rest.len(), |(position, _)| position);
            let end =
                if end < rest.len() && number < lines { rest[..end].rfind(' ').unwrap_or(end) } else { end };
            let line = &rest[..end];
            rest = rest[end..].trim_start();

            let is_truncated = number == lines && !rest.is_empty();
            self.is_shortened |= is_truncated;
            self.text += &format!("{label:INDENT$}{line}{}\n", if is_truncated { "…" } else { "" });
            label = "";
            if rest.is_empty() {
                break;
            }
        }
    }

    /// Adds the first entries of a list, each of at most `lines` lines, and the number of the others.
    fn list(&mut self, mut label: &str, entries: impl ExactSizeIterator<Item = String>, lines: usize) {
        let count = entries.len();
        let limit = self.limit.unwrap_or(usize::MAX);
        for entry in entries.take(limit) {
            self.entry(label, &entry, lines.min(limit));
            label = "";
        }
        if count > limit {
            self.is_shortened = true;
            self.entry("", &format!("and {} more", count - limit), 1);
        }
    }
}
