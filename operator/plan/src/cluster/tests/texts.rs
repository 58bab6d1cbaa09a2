//! No string in a resource can inject a line into `server.properties`, an argument, an environment variable, or an object
//! in another namespace. Each string and key of a resource with every field gets hostile suffixes in turn; either the
//! resource is rejected, or its rendered output is checked.

use render::{CertificateFiles, NodeSpec, Pod, server_properties};

use super::*;
use crate::objects::labels::RESTART;

const EVERYTHING: &str = include_str!("../../../../../e2e/data/valid/everything.yaml");
const MARK: &str = "hostile";
const ENDINGS: [&str; 8] = [
    "\nhostile=1",
    "\rhostile=1",
    "hostile\\",
    "$(hostile)",
    "`hostile`",
    "\"hostile",
    "'hostile",
    "/../hostile",
];

#[test]
fn no_string_in_a_resource_allows_injection() {
    let mut cluster = parse(EVERYTHING);
    cluster.metadata.annotations.insert(RESTART.to_owned(), "now".to_owned());
    let harmless = rendered(cluster.clone()).expect("the example is valid");
    let mut refused = 0;
    let mut taken = 0;
    for variant in ENDINGS.iter().flat_map(|ending| variants(&json!(cluster), ending)) {
        let Some(rendered) = serde_json::from_value(variant.clone()).ok().and_then(rendered) else {
            refused += 1;
            continue;
        };
        taken += 1;
        assert_eq!(rendered.processes, harmless.processes, "{variant}");
        for line in rendered.properties.split(['\n', '\r']) {
            let is_continued = line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1;
            assert!(!line.starts_with(MARK) && !is_continued, "{line} of {variant}");
        }
    }

    assert!(refused > 100 && taken > 100, "{refused} were refused, {taken} taken");
}

/// What a pod of a cluster runs with.
struct Rendered {
    /// Commands, arguments, variables and hooks.
    processes: Vec<Value>,
    properties: String,
}

/// `None` if the cluster is rejected.
fn rendered(mut cluster: KafkaCluster) -> Option<Rendered> {
    // The API server sets the namespace, not the resource's author.
    cluster.metadata.namespace = Some("ns".to_owned());
    let name = format!("pod-{}", cluster.spec.pools[0].first_node_id);
    let plan = World::new(cluster).reconcile();
    for (id, object) in &plan.objects {
        assert!(object.to_json()["metadata"]["namespace"] == "ns" && !id.name.contains(MARK), "{id}");
    }

    let template =
        &plan.objects.iter().find(|(id, _)| id.kind == Kind::StatefulSet)?.1.to_json()["spec"]["template"];
    let containers = list(template, "/spec/initContainers").iter().chain(list(template, "/spec/containers"));
    let processes =
        containers.flat_map(|one| ["command", "args", "env", "lifecycle"].map(|field| one[field].clone()));
    let spec = NodeSpec::from_json(annotation(template, names::NODE_SPEC).unwrap()).unwrap();
    let placement = Placement::from_json(annotation(template, names::PLACEMENT).unwrap()).unwrap();
    let certificates = CertificateFiles::from_dir("/certificates");
    let pod = Pod { name: &name, host_ip: [10, 0, 0, 1].into(), log_dirs: &["/data"], certificates };
    let properties = server_properties(&spec, &placement.local_facts(&pod).unwrap()).unwrap();
    Some(Rendered { processes: processes.collect(), properties })
}

/// The variants of a value with `ending` appended to one of its strings or keys.
fn variants(value: &Value, ending: &str) -> Vec<Value> {
    let mut all = Vec::new();
    match value {
        Value::String(text) => all.push(json!(format!("{text}{ending}"))),
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                all.extend(variants(item, ending).into_iter().map(|item| with(value, index, item)));
            }
        }
        Value::Object(fields) => {
            for (key, field) in fields {
                all.push(with(value, format!("{key}{ending}"), field.clone()));
                all.extend(variants(field, ending).into_iter().map(|field| with(value, key, field)));
            }
        }
        _ => {}
    }
    all
}

fn with(value: &Value, at: impl serde_json::value::Index, part: Value) -> Value {
    let mut value = value.clone();
    value[at] = part;
    value
}
