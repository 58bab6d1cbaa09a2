//! A series of commits, each planned first and then applied and pruned by Flux's library. The pods that restart, and the
//! topics and ACLs that disappear, must be those that the plan has named.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::flux::{flux, sync};
use super::resources::{cluster_spec, manifest};
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::planned::{NODES, check_nodes, live_resources, plan, pod_uids};

/// The kind and the spec of each resource, by its name.
#[derive(Clone)]
struct Git(BTreeMap<&'static str, (&'static str, Value)>);

type Commit = (&'static str, fn(&mut Git));

const COMMITS: [Commit; 8] = [
    ("other spellings, a dynamic key and a label of the Services", |git| {
        git.spec("main")["pools"][0]["resources"]["requests"]["memory"] = json!("131072Ki");
        git.spec("main")["config"] = json!({"num.partitions": "5", "max.connections": 500});
        git.spec("main")["services"] = json!({"labels": {"team": "shop"}});
    }),
    ("pruned and renamed topics, a pruned user and a removed ACL", |git| {
        git.0.retain(|name, _| !["scratch", "retained", "old", "audit"].contains(name));
        git.0.insert("new", ("KafkaTopic", json!({"cluster": "main", "topicName": "old"})));
        git.spec("shop")["authorization"]["acls"][0]["operations"] = json!(["Write"]);
    }),
    ("a second broker", |git| {
        let nodes = git.spec("main")["pools"][0].take();
        let extra = json!({"name": "extra", "roles": ["broker"], "replicas": 1, "firstNodeId": 10, "storage": {"size": "1Gi"}});
        git.spec("main")["pools"] = json!([nodes, extra]);
    }),
    ("the resources of one pool and of the registry", |git| {
        git.spec("main")["pools"][1]["resources"] = json!({"limits": {"memory": "300Mi"}});
        git.spec("main")["schemaRegistry"]["resources"] = json!({"limits": {"memory": "300Mi"}});
    }),
    ("the groups of a link, and a fixed node port", |git| {
        git.spec("copy")["groups"] = json!({"intervalSeconds": 9});
        git.spec("main")["listeners"][1]["service"] = json!({"baseNodePort": 30010});
    }),
    ("a removed pool", |git| git.spec("main")["pools"] = json!([git.spec("main")["pools"][0]])),
    ("a removed dynamic key", |git| git.spec("main")["config"] = json!({"num.partitions": 5})),
    ("an inherited label", |git| git.spec("main")["inheritedMetadata"] = json!({"labels": {"cost": "shop"}})),
];

pub fn come_true(lab: &Lab) -> Result<()> {
    let mut git = first_commit();
    sync(lab, &git.manifests())?;

    for (title, edit) in COMMITS {
        let old = git.clone();
        edit(&mut git);
        merge(lab, &old, &git).with_context(|| format!("the commit with {title}"))?;
    }
    Ok(())
}

fn first_commit() -> Git {
    let mut main = cluster_spec();
    main["pools"][0]["resources"] = json!({"requests": {"memory": "128Mi"}});
    main["authorization"] = json!({"type": "simple", "enforce": false});
    main["schemaRegistry"] = json!({"enabled": true});
    let scram = json!({"name": "scram", "port": 9096, "type": "internal", "tls": true, "authentication": {"type": "scram-sha-512"}});
    main["listeners"] = json!([main["listeners"][0], main["listeners"][1], scram]);
    main["changes"] = json!({"allowUnavailable": true});

    let acl = json!({"resource": {"type": "topic", "name": "old"}, "operations": ["Read", "Write"]});
    let user = json!({"cluster": "main", "authorization": {"type": "simple", "acls": [acl]}});
    let link =
        json!({"source": {"cluster": "edge"}, "target": {"cluster": "main"}, "mode": "OffsetPreserving"});

    Git(BTreeMap::from([
        ("main", ("KafkaCluster", main)),
        ("edge", ("KafkaCluster", cluster_spec())),
        ("clicks", ("KafkaTopic", json!({"cluster": "edge"}))),
        ("scratch", ("KafkaTopic", json!({"cluster": "main", "deletionPolicy": "Delete"}))),
        ("retained", ("KafkaTopic", json!({"cluster": "main"}))),
        ("old", ("KafkaTopic", json!({"cluster": "main"}))),
        ("shop", ("KafkaUser", user.clone())),
        ("audit", ("KafkaUser", user)),
        ("copy", ("KafkaMirrorLink", link)),
    ]))
}

fn merge(lab: &Lab, old: &Git, new: &Git) -> Result<()> {
    let plans =
        [plan(lab, &old.manifests(), &new.manifests())?, plan(lab, &live_resources(lab)?, &new.manifests())?];
    let pods = pod_uids(lab, NODES)?;
    let before = observe(lab)?;

    let mut pruned = old.clone();
    pruned.0.retain(|name, _| !new.0.contains_key(name));
    flux(lab, "apply", &new.manifests())?;
    if !pruned.0.is_empty() {
        flux(lab, "prune", &pruned.manifests())?;
    }
    for (name, (kind, _)) in &pruned.0 {
        lab.wait(&format!("{kind}.ottla.dev/{name}"), "delete")?;
    }

    // A cluster is ready for a moment between a scale-down and the restart that follows from it.
    check_nodes(lab, &plans[0], &pods)?;
    sync(lab, &new.manifests())?;

    let after = observe(lab)?;
    let gone: BTreeSet<&Thing> = before.difference(&after).collect();
    for changes in &plans {
        check_nodes(lab, changes, &pods)?;
        let named: BTreeSet<&Thing> =
            before.iter().filter(|thing| changes.iter().any(|change| thing.is_named_by(change))).collect();
        ensure!(named == gone, "the plan named {named:?}, but {gone:?} changed or disappeared");
    }
    Ok(())
}

/// Something that a commit can delete or replace.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Thing {
    Topic(String),
    Acl { principal: String, operation: String },
    RegistryRevision(String),
    WorkersRevision(String),
}

fn observe(lab: &Lab) -> Result<BTreeSet<Thing>> {
    let list = |kind: &str| -> Result<Vec<Value>> {
        let listed: Value =
            serde_json::from_str(&lab.ottla("main", &[kind, "list", "-o", "json"], "")?.stdout)?;
        listed["items"]
            .as_array()
            .filter(|items| !items.is_empty())
            .cloned()
            .with_context(|| format!("no {kind}"))
    };
    let revision = |name: &str| -> Result<String> {
        Ok(lab.get(&format!("deployment/{name}"))?["metadata"]["annotations"]["deployment.kubernetes.io/revision"].to_string())
    };
    let field = |item: &Value, name: &str| {
        item[name].as_str().map(str::to_lowercase).with_context(|| format!("no {name} in {item}"))
    };

    let mut things = BTreeSet::from([
        Thing::RegistryRevision(revision("main-schema-registry")?),
        Thing::WorkersRevision(revision("copy-mirror")?),
    ]);
    for topic in list("topics")? {
        things.insert(Thing::Topic(field(&topic, "name")?));
    }
    for acl in list("acls")? {
        things.insert(Thing::Acl {
            principal: field(&acl, "principal")?,
            operation: field(&acl, "operation")?,
        });
    }
    Ok(things)
}

impl Thing {
    fn is_named_by(&self, change: &Value) -> bool {
        let name = text(change, "/name");
        let message = text(change, "/message").to_lowercase();

        match (self, text(change, "/reason")) {
            (Thing::Topic(topic), "TopicDeleted") => topic == name,
            (Thing::Acl { principal, .. }, "UserRevoked") => *principal == format!("user:{name}"),
            (Thing::Acl { principal, operation }, "PermissionLost") => {
                *principal == format!("user:{name}") && message.contains(operation)
            }
            (Thing::RegistryRevision(_), "PodsRestart") => message.contains("schema registry"),
            (Thing::WorkersRevision(_), "PodsRestart") => name == "copy",
            _ => false,
        }
    }
}

impl Git {
    fn spec(&mut self, name: &str) -> &mut Value {
        let (_, spec) = self.0.get_mut(name).expect("the commit edits a resource that exists");
        spec
    }

    fn manifests(&self) -> String {
        self.0.iter().map(|(name, (kind, spec))| manifest(kind, name, spec.clone())).collect()
    }
}
