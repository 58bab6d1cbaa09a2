//! The stage `pods`: pod templates, quotas, limit ranges and the admission rules of OpenShift.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::runner::{self, INSTALL, scenario};
use crate::harness::tally::Tally;

const CLUSTER: &str = "kafkacluster/c";
const POD: &str = "pod/c-nodes-0";
const CLAIM: &str = "pvc/data-c-nodes-0";
const LIMITS: &str = "resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: 1, memory: 256Mi}}";
const QUOTA: &str = "---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, \
                     spec: {hard: {limits.cpu: 8, limits.memory: 8Gi}}}";
const RANGE: &str = "---\n{apiVersion: v1, kind: LimitRange, metadata: {name: r}, \
                     spec: {limits: [{type: Container, min: {memory: 64Mi}}]}}";
/// The first user ID of the namespace in [`assigned_user`].
const ASSIGNED: u32 = 1_000_680_000;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(
        context,
        &[
            INSTALL,
            scenario("a template is refused, corrected, rolled out and removed", templates)
                .isolated("templates"),
            scenario("brokers, workers and the operator fit a quota and a LimitRange", defaults)
                .isolated("defaults"),
            scenario("a quota that comes later costs no pod", later_quota).isolated("later-quota"),
            scenario("OpenShift chooses the user, and objects can get a new owner", assigned_user)
                .isolated("openshift"),
        ],
    )
}

/// A cluster of one node, with more fields of its pool and of its spec.
fn cluster(name: &str, pool: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: {name}}}\nspec:\n  pools: [{{name: nodes, \
         roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}, {pool}}}]\n  listeners: [{{name: internal, port: \
         9092, type: internal}}, {{name: external, port: 9094, type: nodeport, allowAnonymous: true}}]\n  {spec}\n"
    )
}

fn wait_stalled(lab: &Lab, words: &str) -> Result<()> {
    let is_stalled = |one: &Value| one["type"] == "Stalled" && text(one, "/message").contains(words);
    let holds = |cluster: &Value| {
        cluster["status"]["conditions"].as_array().is_some_and(|all| all.iter().any(is_stalled))
    };
    lab.wait_until(CLUSTER, words, holds).map(drop)
}

/// Waits until the pod has replaced `before`, and Kubernetes counts its StatefulSet as rolled out. Returns the pod.
fn rolled_out(lab: &Lab, before: &Value) -> Result<Value> {
    lab.wait_until(POD, "replaced", |pod| pod["metadata"]["uid"] != before["metadata"]["uid"])?;
    lab.wait_ready(POD)?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_until("statefulset/c-nodes", "rolled out", |set| {
        let status = &set["status"];
        status["observedGeneration"] == set["metadata"]["generation"]
            && status["currentRevision"] == status["updateRevision"]
            && status["updatedReplicas"] == 1
    })?;
    lab.get(POD)
}

fn is_unchanged(lab: &Lab, pod: &Value) -> Result<()> {
    let now = lab.get(POD)?;
    let is_same =
        now["metadata"]["uid"] == pod["metadata"]["uid"] && now["metadata"]["deletionTimestamp"].is_null();
    ensure!(is_same, "the pod was restarted\n{}", lab.describe());
    Ok(())
}

/// Writes the record with this number, from 1, and reads all back.
fn write_and_read(lab: &Lab, number: usize) -> Result<()> {
    if number == 1 {
        lab.ottla("c", &["topics", "create", "t"], "")?;
    }
    lab.produce("c", "t", &[number.to_string()])?;
    let read = lab.consume("c", "t")?;
    ensure!(read.len() == number, "read back: {read:?}");
    Ok(())
}

fn templates(lab: &Lab) -> Result<()> {
    lab.apply(&cluster("c", "", ""))?;
    let first = rolled_out(lab, &Value::Null)?;
    write_and_read(lab, 1)?;
    lab.apply(&cluster("c", "template: {spec: {tolerations: [{efect: NoSchedule}]}}", ""))?;
    wait_stalled(lab, "spec.pools[0].template.spec.tolerations[0].efect: unknown field")?;
    is_unchanged(lab, &first)?;

    lab.apply(&cluster("c", "template: {spec: {nodeSelector: {missing: label}}}", ""))?;
    let pending = lab.wait_until(POD, "unschedulable", |pod| {
        pod["status"]["conditions"][0]["reason"] == "Unschedulable"
    })?;
    let template = "template: {metadata: {labels: {team: data}}, spec: {terminationGracePeriodSeconds: 30, \
        tolerations: [{key: dedicated, operator: Exists}], volumes: [{name: tmp, emptyDir: {}}], \
        initContainers: [{name: hello, image: IMAGE, command: [ottla, --version], \
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}], \
        containers: [{name: agent, resources: {limits: {memory: 96Mi}}}, \
          {name: broker, env: [{name: TZ, value: UTC}], volumeMounts: [{name: tmp, mountPath: /tmp}]}]}}"
        .replace("IMAGE", &first["spec"]["containers"][0]["image"].to_string());
    let labels = "{labels: {team: data}}";
    let manifest = cluster("c", &template, &format!("services: {labels}\n  serviceAccount: {labels}"));
    lab.apply(&manifest.replace("size: 1Gi", &format!("size: 1Gi, metadata: {labels}")))?;
    let pod = rolled_out(lab, &pending)?;
    ensure!(text(&pod, "/spec/initContainers/1/resources/limits/memory") == "96Mi", "{pod}");
    write_and_read(lab, 2)?;
    let labelled = [POD, CLAIM, "service/c-bootstrap", "service/c-external-0", "serviceaccount/c"];
    for object in labelled {
        lab.wait_until(object, "labelled", |object| object["metadata"]["labels"]["team"] == "data")?;
    }

    lab.apply(&cluster("c", "", ""))?;
    let pod = rolled_out(lab, &pod)?;
    ensure!(pod["spec"]["initContainers"][0]["name"] == "agent", "{pod}");
    for object in labelled {
        lab.wait_until(object, "not labelled", |object| object["metadata"]["labels"]["team"].is_null())?;
    }
    write_and_read(lab, 3)
}

fn apply_quota(lab: &Lab) -> Result<()> {
    lab.apply(QUOTA)?;
    lab.wait_until("resourcequota/q", "counted", |quota| quota["status"]["used"].is_object()).map(drop)
}

fn defaults(lab: &Lab) -> Result<()> {
    apply_quota(lab)?;
    lab.apply(RANGE)?;
    let link = "---\n{apiVersion: ottla.dev/v1alpha1, kind: KafkaMirrorLink, metadata: {name: l}, spec: {source: {cluster: c}, \
                target: {cluster: d}, mode: MirrorMaker2, workers: {template: {metadata: {labels: {team: data}}}}}}";
    lab.apply(&(cluster("c", "", "") + &cluster("d", LIMITS, "") + link))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_ready("kafkacluster/d")?;
    let workers =
        lab.wait_until("deployment/l-mirror", "ready", |workers| workers["status"]["readyReplicas"] == 1)?;
    ensure!(text(&workers, "/spec/template/metadata/labels/team") == "data", "{workers}");

    // Admission checks the operator's pod without starting a second operator.
    let mut spec = lab.operator()?["spec"].clone();
    spec["serviceAccountName"] = json!("c");
    spec["serviceAccount"] = json!("c");
    let file = lab.context.scratch("operator-pod")?.join("pod.json");
    std::fs::write(
        &file,
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "o"}, "spec": spec}).to_string(),
    )?;
    lab.kubectl(&["create", "--dry-run=server", "-f", &file.display().to_string()]).map(drop)
}

fn later_quota(lab: &Lab) -> Result<()> {
    lab.apply(&cluster("c", "", ""))?;
    let first = rolled_out(lab, &Value::Null)?;
    apply_quota(lab)?;
    lab.kubectl(&["annotate", CLUSTER, "ottla.dev/restart=1"])?;
    wait_stalled(lab, "ResourceQuota q would refuse new ones")?;
    is_unchanged(lab, &first)?;
    lab.apply(&cluster("c", LIMITS, ""))?;
    rolled_out(lab, &first).map(drop)
}

/// There is no OpenShift here. A template stands in for its admission, which would assign the same IDs.
fn assigned_user(lab: &Lab) -> Result<()> {
    lab.apply(&cluster("c", "", "deletionPolicy: Delete"))?;
    let first = rolled_out(lab, &Value::Null)?;
    write_and_read(lab, 1)?;
    // The API server enforces the permissions for owner references, as that of OpenShift does.
    let owned =
        [CLAIM, "secret/c-identity", "serviceaccount/c", "networkpolicy/c", "service/c-pods", "pdb/c"];
    for object in owned {
        lab.kubectl(&["patch", object, "--type=merge", "-p", r#"{"metadata": {"ownerReferences": null}}"#])?;
    }
    let range = format!("openshift.io/sa.scc.uid-range={ASSIGNED}/10000");
    lab.kubectl(&["annotate", "namespace", &lab.namespace, &range])?;
    lab.kubectl(&["annotate", CLUSTER, "example.com/reconcile=1"])?;
    for object in owned {
        lab.wait_until(object, "owned again", |object| {
            object["metadata"]["ownerReferences"][0]["name"] == "c"
        })?;
    }
    lab.wait_until("statefulset/c-nodes", "without fixed IDs", |set| {
        let security = &set["spec"]["template"]["spec"]["securityContext"];
        ["runAsUser", "runAsGroup", "fsGroup"].iter().all(|field| security[field].is_null())
    })?;
    is_unchanged(lab, &first)?;
    let operator = lab.operator()?["spec"].to_string();
    ensure!(
        !operator.contains("runAsUser") && !operator.contains("fsGroup"),
        "the operator has fixed IDs: {operator}"
    );

    lab.apply(&cluster(
        "c",
        &format!("template: {{spec: {{securityContext: {{runAsUser: {ASSIGNED}}}}}}}"),
        "",
    ))?;
    let pod = rolled_out(lab, &first)?;
    let status = std::fs::read_to_string(format!("/proc/{}/status", lab.process(&pod, "broker")?.pid()))?;
    ensure!(status.contains(&format!("Uid:\t{ASSIGNED}\t")), "the broker has another user: {status}");
    write_and_read(lab, 2)
}
