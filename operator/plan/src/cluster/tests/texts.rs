//! Goal: no text of a resource becomes a line of its own in `server.properties`, an argument, a variable of the
//! environment, or an object in another namespace. Method: each text and each key of a resource that has every field gets
//! hostile endings in turn; the resource is refused, or what is made of it is looked at.

use render::{CertificateFiles, NodeSpec, Pod, server_properties};

use super::*;

const EVERYTHING: &str = include_str!("../../../../../e2e/valid/everything.yaml");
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
fn no_text_of_a_resource_gets_out_of_its_place() {
    let mut cluster = parse(EVERYTHING);
    cluster.metadata.annotations.insert(RESTART.to_owned(), "now".to_owned());
    let harmless = made(cluster.clone()).expect("the example is valid");
    let (mut refused, mut taken) = (0, 0);
    for variant in ENDINGS.iter().flat_map(|ending| variants(&json!(cluster), ending)) {
        let Some(made) = serde_json::from_value(variant.clone()).ok().and_then(made) else {
            refused += 1;
            continue;
        };
        taken += 1;
        assert_eq!(made.processes, harmless.processes, "{variant}");
        for line in made.properties.split(['\n', '\r']) {
            let goes_on = line.chars().rev().take_while(|c| *c == '\\').count() % 2 == 1;
            assert!(!line.starts_with(MARK) && !goes_on, "{line} of {variant}");
        }
    }
    assert!(refused > 100 && taken > 100, "{refused} were refused, {taken} taken");
}

/// What a pod of a cluster runs with.
struct Made {
    /// Commands, arguments, variables and hooks.
    processes: Vec<Value>,
    properties: String,
}

/// `None` when the cluster is refused.
fn made(mut cluster: KafkaCluster) -> Option<Made> {
    // The API server says that, not the resource's author.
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
    let certificates = CertificateFiles::of_dir("/certificates");
    let pod = Pod { name: &name, host_ip: [10, 0, 0, 1].into(), log_dirs: &["/data"], certificates };
    let properties = server_properties(&spec, &placement.local_facts(&pod).unwrap()).unwrap();
    Some(Made { processes: processes.collect(), properties })
}

/// The value with the ending at one of its texts or keys, for each of them.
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
