//! The stage `restores`: clusters restored from backups of their objects or volumes, with the commands of
//! `docs/backup/restore-a-cluster.md#restore-from-volumes-or-snapshots`.

mod backup;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::scenarios::runner::{self, INSTALL, extra, scenario};
use crate::harness::tally::Tally;
use crate::harness::toolchains::require;
use crate::harness::wait;
use backup::{Backup, CLUSTER, cluster, copy_volume, produce, records};

const OBJECTS: &str = "Restore the objects";

pub fn run(context: &Context) -> Result<Tally> {
    require::debian_packages(&[("jq", "/usr/bin/jq")])?;
    runner::run(
        context,
        &[
            INSTALL,
            scenario("a cluster that is named like the Helm release becomes ready", named_like_release),
            scenario(
                "objects without managedFields are taken over, with a topic, a user and a link",
                objects,
            )
            .isolated("restore-objects"),
            scenario("two of three volumes alone are adopted after one confirmation", volumes)
                .isolated("restore-volumes"),
            scenario("a copy of all objects runs in another namespace beside the original", beside_original)
                .isolated("restore-original"),
            extra("PVCs and resources are restored into another namespace", moved).isolated("restore-moved"),
        ],
    )
}

fn named_like_release(lab: &Lab) -> Result<()> {
    lab.apply(&cluster("ottla", 1, ""))?;
    lab.wait_ready("kafkacluster/ottla")?;
    let pod = lab.get("pod/ottla-nodes-0")?;
    ensure!(pod["spec"]["serviceAccountName"] == "ottla-pods", "{}", pod["spec"]["serviceAccountName"]);
    lab.kubectl(&["delete", "kafkacluster/ottla"])?;
    lab.get("serviceaccount/ottla").map(drop)
}

fn objects(lab: &Lab) -> Result<()> {
    const SCRAM: &str = ", {name: scram, port: 9093, type: internal, authentication: {type: scram-sha-512}}";
    const MORE: &str = "apiVersion: ottla.dev/v1alpha1\nkind: KafkaUser\nmetadata: {name: app}\n\
        spec: {cluster: c, authentication: {type: scram-sha-512}}\n---\n\
        apiVersion: ottla.dev/v1alpha1\nkind: KafkaMirrorLink\nmetadata: {name: l}\n\
        spec: {source: {cluster: c}, target: {cluster: d}, mode: OffsetPreserving}\n";
    let listeners = format!("{SCRAM}, {{name: external, port: 9094, type: nodeport, allowAnonymous: true}}");
    // The link needs a user for this target.
    let target = cluster("d", 1, "")
        .replace("type: internal", "type: internal, authentication: {type: scram-sha-512}");
    lab.apply(&(target + MORE))?;
    let backup = Backup::for_new_cluster(lab, 1, &listeners, || {
        ["kafkauser/app", "kafkamirrorlink/l"].iter().try_for_each(|resource| lab.wait_ready(resource))
    })?;
    let password = lab.get("secret/app")?["data"]["password"].clone();
    backup.lose_namespace()?;
    backup.follow(OBJECTS, lab)?;
    backup.check(lab)?;
    ["kafkauser/app", "kafkamirrorlink/l"].iter().try_for_each(|resource| lab.wait_ready(resource))?;
    ensure!(lab.get("secret/app")?["data"]["password"] == password, "the user has a new password");
    wait::until_slowly("the deletion of the link's former user", LIMIT, || {
        let users = lab.kubectl(&["get", "kafkauser", "-l", "ottla.dev/mirror-link", "-o", "name"])?;
        let uid = text(&lab.get("kafkamirrorlink/l")?, "/metadata/uid").to_owned();
        Ok((!users.is_empty() && users.lines().all(|user| user.contains(&uid))).then_some(()))
    })?;
    for object in ["secret/app", "deployment/l-mirror", "statefulset/c-nodes", "service/c-external-0"] {
        ensure!(lab.get(object)?["metadata"]["ownerReferences"].is_array(), "{object} has no owner");
    }

    // The restore tool is no longer the manager of the fields that this changes.
    lab.apply(&cluster(CLUSTER, 1, &listeners.replace("9094", "9095")))?;
    lab.wait("service/c-external-0", "jsonpath={.spec.ports[0].port}=9095")?;
    lab.wait_ready("kafkacluster/c")?;
    let edit = r#"{"spec": {"maxUnavailable": 0}}"#;
    lab.kubectl(&["patch", "pdb/c", "--field-manager=somebody", "--type=merge", "-p", edit])?;
    lab.wait("kafkacluster/c", r#"jsonpath={.status.conditions[?(@.type=="Ready")].reason}=FieldConflict"#)
}

fn volumes(lab: &Lab) -> Result<()> {
    let backup = Backup::for_new_cluster(lab, 3, "", || Ok(()))?;
    backup.lose_namespace()?;
    let mut items = backup.items()?;
    items.retain(|item| is_claim_or_resource(item) && item["metadata"]["name"] != "data-c-nodes-2");
    lab.kubectl(&["create", "namespace", &lab.namespace])?;

    for item in &mut items {
        if let Some(volume) = item["spec"]["volumeName"].as_str() {
            lab.kubectl(&["patch", "pv", volume, "-p", r#"{"spec": {"claimRef": null}}"#])?;
            item["metadata"] = json!({"name": item["metadata"]["name"]});
        }
    }

    lab.apply(&json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())?;
    lab.wait(
        "kafkacluster/c",
        r#"jsonpath={.status.conditions[?(@.type=="Ready")].reason}=WaitingForAdoption"#,
    )?;

    let status = lab.get("kafkacluster/c")?["status"].to_string();
    let parts = ["other replicas: data-c-nodes-2;", "keeps its image"];
    ensure!(parts.iter().all(|part| status.contains(part)), "{status}");

    backup.follow("Restore from volumes alone", lab)?;
    backup.check(lab)
}

/// The copy gets every object, even those that the runbook leaves out, and at first no `KafkaCluster`.
fn beside_original(lab: &Lab) -> Result<()> {
    let copy = lab.in_namespace("restore-copy");
    lab.kubectl(&["create", "namespace", &copy.namespace])?;
    // This provisions the copy's volumes.
    copy.apply(&cluster(CLUSTER, 3, ""))?;
    let backup = Backup::for_new_cluster(lab, 3, "", || copy.wait_ready("kafkacluster/c"))?;
    copy.kubectl(&["delete", "kafkacluster/c", "--cascade=foreground"])?;
    wait::until_slowly("the deletion of the provisioning cluster's objects", LIMIT, || {
        let kinds = "statefulset,pod,secret,service,serviceaccount,pdb,networkpolicy";
        let left = copy.kubectl(&["get", kinds, "-l", "ottla.dev/cluster", "-o", "name"])?;
        Ok(left.is_empty().then_some(()))
    })?;
    let mut resources = Vec::new();
    let mut others = Vec::new();
    for item in backup.items()? {
        let name = text(&item, "/metadata/name");
        match text(&item, "/kind") {
            "PersistentVolumeClaim" => {
                copy_volume(lab, &copy, name)?;
                let patch = json!({"metadata": {"annotations": {"ottla.dev/cluster-id": backup.cluster_id}}});
                copy.kubectl(&["patch", "pvc", name, "--type=merge", "-p", &patch.to_string()])?;
            }
            kind if kind.starts_with("Kafka") => resources.push(item),
            _ => others.push(item),
        }
    }
    let apply = |items: Vec<Value>| {
        copy.apply(&json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())
    };
    apply(others)?;
    wait::until_slowly("the copied pod to refuse to start", LIMIT, || {
        Ok(copy.find("pod/c-nodes-0")?.filter(|pod| pod["status"].to_string().contains("was copied from")))
    })?;
    apply(resources)?;
    backup.check(&copy)?;

    let authorities =
        |lab: &Lab| lab.get("secret/c-certificates").map(|it| it["data"]["authorities.pem"].clone());
    ensure!(authorities(lab)? != authorities(&copy)?, "the copy has the original's CA");
    produce(&copy)?;
    let counts = (records(lab)?, records(&copy)?);
    ensure!(counts == (100, 200), "the original and the copy have {counts:?} records");
    // The original logs the address of every connection that fails the TLS handshake.
    let logs = lab.kubectl(&["logs", "-l", "ottla.dev/pool", "--tail=-1"])?;
    for address in copy.kubectl(&["get", "pods", "-o", "jsonpath={.items[*].status.podIP}"])?.split(' ') {
        let line = logs.lines().find(|line| line.contains(&format!("{address}:")));
        ensure!(line.is_none(), "the copy has connected to the original: {line:?}");
    }
    lab.wait_ready("kafkacluster/c")?;
    lab.kubectl(&["delete", "namespace", &copy.namespace, "--wait=false"]).map(drop)
}

fn moved(lab: &Lab) -> Result<()> {
    let backup = Backup::for_new_cluster(lab, 3, "", || Ok(()))?;
    let copy = lab.in_namespace("restore-moved-new");
    backup.lose_namespace()?;
    backup.follow("Restore into another namespace", &copy)?;
    backup.replace(backup.items()?.into_iter().filter(is_claim_or_resource).collect())?;
    backup.follow(OBJECTS, &copy)?;
    backup.check(&copy)?;
    lab.kubectl(&["delete", "namespace", &copy.namespace, "--wait=false"]).map(drop)
}

fn is_claim_or_resource(item: &Value) -> bool {
    item["kind"] == "PersistentVolumeClaim" || text(item, "/kind").starts_with("Kafka")
}
