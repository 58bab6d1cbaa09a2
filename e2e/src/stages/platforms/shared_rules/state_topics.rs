//! The topics of a schema registry and of a `KafkaConnect`, under `KafkaTopic`s of a tenant and of their owner.

use anyhow::Result;
use serde_json::json;

use super::apply;
use crate::harness::lab::Lab;
use crate::harness::lab::cluster::{FIRST_POD, create, ensure_contains, expect, ottla};

const TENANT: &str = "state-topics-tenant";

pub(super) fn run(lab: &Lab) -> Result<()> {
    let spec = json!({"schemaRegistry": {"enabled": true, "replicas": 1}, "topicNamespaces": [TENANT]});
    create(lab, json!({}), spec, &[])?;
    lab.kubectl(&["create", "namespace", TENANT])?;

    for (id, text) in [(1, r#""int""#), (2, r#""double""#)] {
        apply(lab, "KafkaSchema", "s", json!({"cluster": "c", "schema": text}))?;
        expect(lab, "oks/s", "Ready=True", &[&format!("with id {id}")])?;
    }
    apply(
        lab,
        "KafkaConnect",
        "w",
        json!({"cluster": "c", "replicas": 0, "offsetStorageTopic": "positions"}),
    )?;
    ottla(lab, FIRST_POD, "topics create positions -c cleanup.policy=compact")?;

    for topic in ["_schemas", "positions"] {
        survives_adoptions(lab, topic)?;
    }

    ottla(lab, FIRST_POD, "topics delete _schemas --yes")?;
    expect(lab, "oks/s", "Ready=False SchemaIdChanged", &["had the id 2, and now has 1"])?;
    lab.kubectl(&["patch", "oks/s", "--type=merge", "--patch", r#"{"spec": {"acceptLostId": 2}}"#])?;
    expect(lab, "oks/s", "Ready=True", &["with id 1"])
}

fn survives_adoptions(lab: &Lab, topic: &str) -> Result<()> {
    let tenant = lab.in_namespace(TENANT);
    let mut spec = json!({"cluster": "c", "clusterNamespace": lab.namespace, "topicName": topic, "adopt": true, "deletionPolicy": "Delete"});

    apply(&tenant, "KafkaTopic", "t", spec.clone())?;
    expect(&tenant, "okt/t", "Ready=False TopicProtected", &[topic])?;

    // The tenant's resource is older, and must not block the owner's.
    apply(lab, "KafkaTopic", "t", spec.clone())?;
    expect(lab, "okt/t", "Ready=True", &[])?;
    tenant.kubectl(&["delete", "okt/t"])?;

    spec["config"] = json!({"cleanup.policy": "delete"});
    apply(lab, "KafkaTopic", "t", spec)?;
    lab.wait_reason("okt/t", "Ready", "TopicProtected")?;

    lab.kubectl(&["delete", "okt/t"])?;
    ensure_contains(&ottla(lab, FIRST_POD, &format!("topics describe {topic}"))?, &["cleanup.policy=compact"])
}
