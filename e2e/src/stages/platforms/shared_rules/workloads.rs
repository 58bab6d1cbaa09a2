//! The nodes, a schema registry, a mirror worker and a Connect worker, under the same conditions.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::apply;
use crate::harness::lab::cluster::{condition, create_topic, expect, manifest};
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::wait;

const RESOURCES: [&str; 3] = ["okc/c", "okml/dr", "okcon/w"];
const OWN_OBJECTS: &str = "app.kubernetes.io/managed-by=ottla-operator";

/// Refuses pods, PVCs and whatever the operator writes, unless it has the label `team`.
const REQUIRED_LABEL: &str = r#"
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: team}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: ["", apps, policy, networking.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: ["*"], scope: Namespaced}
    - {apiGroups: [ottla.dev], apiVersions: ["*"], operations: [CREATE], resources: [kafkausers]}
  matchConditions:
  - name: own
    expression: request.userInfo.username.endsWith(':ottla') || request.kind.kind in ['Pod', 'PersistentVolumeClaim']
  validations: [{expression: "has(object.metadata.labels) && 'team' in object.metadata.labels"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: team}
spec:
  policyName: team
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: strict-platform}}}
"#;

pub(super) fn strict_platform(lab: &Lab) -> Result<()> {
    lab.apply(REQUIRED_LABEL)?;
    let limits = "--hard=count/poddisruptionbudgets.policy=0,count/networkpolicies.networking.k8s.io=0";
    lab.kubectl(&["create", "quota", "none", limits])?;

    let mut fields = switches(false);
    fields["inheritedMetadata"] = json!({"labels": {"team": "data"}});
    create_all(lab, fields, &json!({}), &json!({}))?;
    let kinds = "statefulsets,deployments,pods,pvc,secrets,services,serviceaccounts,oku";
    let unlabelled = lab.get_list(kinds, &format!("{OWN_OBJECTS},!team"))?;
    ensure!(unlabelled.is_empty(), "{} lacks the label", unlabelled[0]["metadata"]["name"]);

    let pods = || lab.kubectl(&["get", "pods", "--output=jsonpath={.items[*].metadata.uid}"]);
    let before = pods()?;
    lab.kubectl(&["delete", "quota", "none"])?;
    // Five workloads have a policy, and all but the link's a PDB.
    for (is_enabled, count) in [(true, 9), (false, 0)] {
        let patch = json!({"spec": switches(is_enabled)}).to_string();
        lab.kubectl(&["patch", "okc/c", "okc/standby", "--type=merge", "--patch", &patch])?;
        wait::until_slowly(&format!("{count} PDBs and NetworkPolicies"), LIMIT, || {
            Ok((lab.get_list("pdb,networkpolicies", OWN_OBJECTS)?.len() == count).then_some(()))
        })?;
    }
    ensure!(pods()? == before, "a switch has restarted a pod");
    Ok(())
}

pub(super) fn lost_node(lab: &Lab) -> Result<()> {
    let operator = lab.in_namespace(NAMESPACE).operator()?;
    let survivor = text(&operator, "/spec/nodeName");
    let lost = if survivor == "node-1" { "node-2" } else { "node-1" };

    // A label confines the stateless pods to the node, and is given to another one later.
    lab.kubectl(&["label", "node", lost, "stateless=true"])?;
    let for_nodes = json!({"spec": {"nodeSelector": {"kubernetes.io/hostname": survivor}}});
    let toleration = json!({"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 40});
    let stateless = json!({"spec": {
        "nodeSelector": {"stateless": "true"},
        "tolerations": [toleration],
        "terminationGracePeriodSeconds": 10,
    }});
    create_all(lab, json!({}), &for_nodes, &stateless)?;
    lab.kubectl(&["label", "node", survivor, "stateless=true"])?;

    let node = lab.kubernetes.node(lost);
    node.stop()?;
    let outcome = reported_and_replaced(lab, lost);
    node.start()?;
    outcome
}

fn reported_and_replaced(lab: &Lab, node: &str) -> Result<()> {
    for resource in RESOURCES {
        let mut last = String::new();
        wait::until_slowly(&format!("{resource} to report the node"), LIMIT, || {
            last = condition(lab, resource, "Ready")?;
            Ok((last.contains("NodeLost") && last.contains(node)).then_some(()))
        })
        .with_context(|| format!("it reports '{last}'"))?;
    }

    RESOURCES.iter().try_for_each(|resource| expect(lab, resource, "Ready=True", &[]))
}

fn switches(is_enabled: bool) -> Value {
    json!({"podDisruptionBudget": {"enabled": is_enabled}, "networkPolicy": {"enabled": is_enabled}})
}

/// Creates two clusters with `fields`, and the other workloads. The last two arguments are pod templates.
fn create_all(lab: &Lab, mut fields: Value, for_nodes: &Value, stateless: &Value) -> Result<()> {
    let login = json!({"type": "scram-sha-512"});
    fields["listeners"] =
        json!([{"name": "apps", "port": 9093, "type": "internal", "tls": true, "authentication": login}]);
    lab.apply(&manifest("standby", json!({"template": for_nodes}), fields.clone()))?;
    fields["schemaRegistry"] = json!({"enabled": true, "replicas": 1, "template": stateless});
    lab.apply(&manifest("c", json!({"template": for_nodes}), fields))?;
    create_topic(lab, "orders", json!({}))?;

    apply(lab, "KafkaUser", "workers", json!({"cluster": "c", "authentication": login}))?;
    let config = json!({"plugin.discovery": "service_load"});
    apply(
        lab,
        "KafkaConnect",
        "w",
        json!({"cluster": "c", "user": "workers", "config": config, "template": stateless}),
    )?;
    let link = json!({"mode": "OffsetPreserving", "source": {"cluster": "c"}, "target": {"cluster": "standby"}, "workers": {"template": stateless}});
    apply(lab, "KafkaMirrorLink", "dr", link)?;

    RESOURCES.iter().try_for_each(|resource| expect(lab, resource, "Ready=True", &[]))
}
