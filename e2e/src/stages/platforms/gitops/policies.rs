//! Topic policies and the limits of a tenant. Each policy changes in the same `kubectl apply` as the topics.

use anyhow::{Result, ensure};

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::wait;

const CLUSTER: &str = "okc/shared";
const POD: &str = "pod/shared-nodes-0";
const TENANT: &str = "policies-shop";

pub(super) fn enforced(lab: &Lab) -> Result<()> {
    lab.apply(&(cluster(&policies(2), 1) + &topic("shop.large", 3) + &topic("ledger.entries", 1)))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_ready("okt/ledger.entries")?;
    refused(lab, "okt/shop.large", "but the maximum is 2")?;
    let uid = lab.get(POD)?["metadata"]["uid"].clone();

    topics(lab)?;
    deletions(lab)?;
    workers(lab)?;
    users(lab)?;

    // A policy that the brokers refuse holds new topics, until the field is removed.
    lab.apply(
        &(cluster("{name: typo, config: [{name: retention.mss, max: 1}]}", 0) + &topic("shop.last", 9)),
    )?;
    lab.wait_reason(CLUSTER, "Stalled", "InvalidConfiguration")?;
    lab.wait_reason("okt/shop.last", "Ready", "PoliciesPending")?;
    lab.apply(&cluster("", 0))?;
    lab.wait_ready("okt/shop.last")?;

    ensure!(lab.get(POD)?["metadata"]["uid"] == uid, "a change of the policies has restarted {POD}");
    Ok(())
}

fn topics(lab: &Lab) -> Result<()> {
    lab.apply(&cluster(&policies(3), 1))?;
    lab.wait_ready("okt/shop.large")?;

    lab.apply(&(cluster(&policies(1), 1) + &topic("shop.second", 2)))?;
    refused(lab, "okt/shop.second", "but the maximum is 1")?;
    lab.wait_reason(CLUSTER, "TopicsCompliant", "PolicyViolation")?;
    lab.wait_ready("okt/shop.large")?;

    lab.apply(&topic("shop.large", 4))?;
    refused(lab, "okt/shop.large", "partitions is 4")?;
    lab.kubectl(&["patch", "okt/ledger.entries", "--type=merge", "-p", r#"{"spec": {"replicas": 1}}"#])?;
    refused(lab, "okt/ledger.entries", "the replication factor is 1")
}

fn deletions(lab: &Lab) -> Result<()> {
    lab.apply(&topic("single.first", 1))?;
    lab.wait_ready("okt/single.first")?;
    lab.apply(&topic("single.second", 1))?;
    refused(lab, "okt/single.second", "policy 'single'")?;

    lab.kubectl(&["delete", "okt/single.first", "okt/ledger.entries"])?;
    lab.wait_ready("okt/single.second")?;
    lab.ottla("shared", &["topics", "describe", "ledger.entries"], "")?;
    wait::until("the event TopicRetained", LIMIT, || {
        let events = lab.kubectl(&["get", "events", "--field-selector=reason=TopicRetained"])?;
        Ok(events.contains("policy 'ledger'").then_some(()))
    })
}

fn workers(lab: &Lab) -> Result<()> {
    lab.apply(&resource("KafkaConnect", "workers", "cluster: shared, offsetStorageTopic: shop.offsets"))?;
    refused(lab, "okcon/workers", "partitions is 25")?;

    let source = "pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}], \
                  listeners: [{name: internal, port: 9092, type: internal}]";
    lab.apply(&resource("KafkaCluster", "source", source))?;
    lab.apply(&resource("KafkaTopic", "shop.copied", "cluster: source, partitions: 2"))?;
    lab.wait_ready("okt/shop.copied")?;
    lab.apply(&resource(
        "KafkaMirrorLink",
        "link",
        "mode: OffsetPreserving, source: {cluster: source}, target: {cluster: shared}",
    ))?;
    stalled(lab, "okml/link", "TargetRefused", "policy 'shop'")?;

    lab.kubectl(&["delete", "okcon/workers", "okml/link"]).map(drop)
}

fn users(lab: &Lab) -> Result<()> {
    lab.kubectl(&["create", "namespace", TENANT])?;
    let tenant = lab.in_namespace(TENANT);
    let namespace = text(&lab.get(CLUSTER)?, "/metadata/namespace").to_owned();
    let user = |name, more: &str| {
        resource("KafkaUser", name, &format!("cluster: shared, clusterNamespace: {namespace}, {more}"))
    };

    tenant.apply(&(user("shop.a", "") + &user("shop.b", "")))?;
    tenant.wait_ready("oku/shop.a")?;
    stalled(&tenant, "oku/shop.b", "TooManyUsers", "has 1 user(s)")?;
    let quotas = lab.ottla("shared", &["quotas", "list", "-o", "json"], "")?.stdout;
    ensure!(
        quotas.contains("123456") && !quotas.contains("shop.b"),
        "expected only the quota of shop.a: {quotas}"
    );

    // A lower limit leaves the existing user in charge of its principal.
    lab.apply(&cluster(&policies(1), 0))?;
    stalled(&tenant, "oku/shop.b", "TooManyUsers", "is 0")?;
    tenant.apply(&user("shop.a", "quotas: {producerByteRate: 1000}"))?;
    tenant.wait_ready("oku/shop.a")?;

    lab.kubectl(&["delete", "namespace", TENANT, "--wait=false"]).map(drop)
}

fn refused(lab: &Lab, resource: &str, says: &str) -> Result<()> {
    stalled(lab, resource, "PolicyViolation", says)
}

fn stalled(lab: &Lab, resource: &str, reason: &str, says: &str) -> Result<()> {
    lab.wait_reason(resource, "Stalled", reason)?;
    wait::until(&format!("'{says}' in the status of {resource}"), LIMIT, || {
        Ok(lab.get(resource)?["status"]["conditions"].to_string().contains(says).then_some(()))
    })
}

fn policies(partitions_max: u32) -> String {
    format!(
        "{{name: shop, prefixes: [shop.], partitions: {{max: {partitions_max}}}}}, \
         {{name: single, prefixes: [single.], totals: {{topics: 1}}}}, \
         {{name: ledger, prefixes: [ledger.], replicas: {{min: 2}}, allowDeletion: false}}"
    )
}

fn cluster(policies: &str, max_users: u32) -> String {
    let spec = format!(
        "pools: [{{name: nodes, roles: [broker, controller], replicas: 3, storage: {{size: 1Gi}}}}], \
         listeners: [{{name: internal, port: 9092, type: internal}}, \
         {{name: external, port: 9094, type: nodeport, allowAnonymous: true}}], \
         topicPolicies: [{policies}], \
         userNamespaces: [{{namespace: {TENANT}, prefixes: [shop.], maxUsers: {max_users}, \
                            maxQuotas: {{producerByteRate: 123456}}}}]"
    );
    resource("KafkaCluster", "shared", &spec)
}

fn topic(name: &str, partitions: u32) -> String {
    resource(
        "KafkaTopic",
        name,
        &format!("cluster: shared, deletionPolicy: Delete, partitions: {partitions}"),
    )
}

fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: ottla.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
    )
}
