//! The scenarios on a three-node Kubernetes cluster, from `helm install` to `helm uninstall`. Each stage lists the
//! scenarios that it passes to [`runner::run`].

pub mod changes;
pub mod clients;
pub mod faults;
pub mod links;
pub mod neighbours;
pub mod planned;
pub mod replicated;
pub mod runner;
pub mod schemas;
pub mod secure;
pub mod upgrades;
pub mod users;
pub mod volumes;
pub mod writer;
pub mod zones;

use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::packaging::{dist, image};
use crate::harness::{process, wait};

/// The quickstart's cluster, and the pod and the PVC of its only node.
const CLUSTER: &str = "quickstart";
const POD: &str = "pod/quickstart-nodes-0";
const CLAIM: &str = "data-quickstart-nodes-0";
/// From `kubectl apply` to Ready, with the image on the node.
const READY_MAX: Duration = Duration::from_secs(15);

/// The quickstart with an external listener, as in the README.
fn manifest(lab: &Lab) -> Result<String> {
    let text = std::fs::read_to_string(lab.context.root().join("examples/quickstart.yaml"))?;
    let internal = "  - {name: internal, port: 9092, type: internal}\n";
    ensure!(text.contains(internal), "the quickstart has no '{internal}'");
    Ok(text.replace(
        internal,
        &format!("{internal}  - {{name: external, port: 9094, type: nodeport, allowAnonymous: true}}\n"),
    ))
}

/// A `KafkaTopic` of the quickstart's cluster, which deletes its topic.
fn topic(name: &str, partitions: u32) -> String {
    format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {name}}}\n\
         spec: {{cluster: {CLUSTER}, deletionPolicy: Delete, partitions: {partitions}}}\n---\n"
    )
}

pub fn demo(lab: &Lab) -> Result<()> {
    let mut demo = Command::new("/proc/self/exe");
    demo.arg("--programs").arg(lab.context.programs_dir()?);
    demo.args(["demo", "--kubernetes", "--image", &image::reference()]);
    demo.current_dir(lab.context.root()).env("KUBECONFIG", lab.kubernetes.kubeconfig());
    let output = process::run("cargo demo", &mut demo, LIMIT * 3)?.success("cargo demo")?;
    ensure!(output.stdout.contains("read back"), "{}", output.stdout);
    let left =
        lab.kubernetes.kubectl(&["get", "crd,namespace", "-o", "name"])?.success("kubectl get")?.stdout;
    ensure!(!left.contains("ottla"), "left: {left}");
    Ok(())
}

pub fn chart(lab: &Lab) -> Result<()> {
    let lint = lab.helm(&["lint", "--strict", &lab.chart()])?;
    ensure!(!lint.contains("[WARNING]"), "{lint}");
    let render = |values: &str| lab.helm(&["template", "ottla", &lab.chart(), "--set", values]);
    for typo in ["imgae.tag=1", "metrics.podMonitor.enable=true", "watchNamespaces=one", "replicas=two"] {
        let refused = render(typo).err().with_context(|| format!("{typo} was accepted"))?;
        let field = typo.split(['=', '.']).next().unwrap_or(typo);
        ensure!(format!("{refused:#}").contains(field), "{typo}: {refused:#}");
    }

    let secrets = render("imagePullSecrets[0].name=one,imagePullSecrets[1].name=two")?;
    ensure!(secrets.contains(r#"{name: OTTLA_IMAGE_PULL_SECRETS, value: "one,two"}"#), "{secrets}");
    let deletes = |value: &str| -> Result<usize> {
        Ok(render(&format!("deleteSecretsAndServiceAccounts={value}"))?.matches("- delete\n").count())
    };
    ensure!(deletes("false")? + 2 == deletes("true")?, "false must remove delete from exactly two rules");
    ensure!(deletes("null")? == deletes("true")?, "a missing value must keep the permission to delete");

    let kinds = |values: &str| -> Result<Vec<String>> {
        let rendered = render(values)?;
        Ok(rendered.lines().filter_map(|line| Some(line.strip_prefix("kind: ")?.to_owned())).collect())
    };
    let cluster_wide = kinds("replicas=2")?;
    ensure!(cluster_wide.iter().any(|kind| kind == "ClusterRole"), "no ClusterRole among {cluster_wide:?}");

    let namespaced = kinds("watchNamespaces={one,two},metrics.podMonitor.enabled=true")?;
    ensure!(!namespaced.iter().any(|kind| kind == "ClusterRole"), "a ClusterRole among {namespaced:?}");
    let roles = namespaced.iter().filter(|kind| *kind == "Role").count();
    ensure!(roles == 3, "{roles} Roles, not one for each namespace");

    let with_nodes = kinds("watchNamespaces={one,two},readNodes=true")?;
    ensure!(with_nodes.iter().any(|kind| kind == "ClusterRole"), "no ClusterRole among {with_nodes:?}");
    Ok(())
}

fn create_namespace(lab: &Lab) -> Result<()> {
    lab.kubernetes.apply(&format!(
        "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {NAMESPACE}\n  \
         labels: {{pod-security.kubernetes.io/enforce: restricted}}\n"
    ))
}

pub fn installs(lab: &Lab) -> Result<()> {
    create_namespace(lab)?;
    let chart = dist::package_chart(lab.context, env!("CARGO_PKG_VERSION"), &lab.context.scratch("chart")?)?;
    lab.install_chart(&chart.display().to_string(), &[])
}

fn quickstart(lab: &Lab) -> Result<()> {
    let manifest = manifest(lab)?;
    let started = Instant::now();
    lab.apply(&manifest)?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;

    let took = started.elapsed();
    lab.wait_ready("kafkatopic/greetings")?;
    println!(
        "  ready {:.1} s after kubectl apply, its topic {:.1} s",
        took.as_secs_f64(),
        started.elapsed().as_secs_f64()
    );
    crate::harness::timing::record("quickstart: kubectl apply to Ready", took, READY_MAX);
    lab.produce(CLUSTER, "greetings", &["hello".to_owned()])?;

    let read = lab.consume(CLUSTER, "greetings")?;
    ensure!(read == ["hello"], "read back: {read:?}");
    Ok(())
}

pub fn clients(lab: &Lab) -> Result<()> {
    let names = clients::CLIENTS.map(|(name, _)| format!("from-{name}"));
    lab.apply(&names.iter().map(|name| topic(name, 4)).collect::<String>())?;
    for name in &names {
        lab.wait_ready(&format!("kafkatopic/{name}"))?;
    }
    wait_until_all_is_managed(lab)?;

    let bootstrap = lab.bootstrap(CLUSTER)?;
    let before = lab.versions()?;
    let status_before = status(lab)?;
    for ((client, round_trip), topic) in clients::CLIENTS.into_iter().zip(&names) {
        let started = Instant::now();
        round_trip(lab.context, &bootstrap, topic).with_context(|| client.to_owned())?;
        println!("         {client}: {:.1} s", started.elapsed().as_secs_f64());
    }

    let after = lab.versions()?;
    ensure!(
        before == after,
        "the operator changed objects: {}\nthe cluster's status was {status_before}\nand is {}",
        difference(&before, &after),
        status(lab)?
    );
    Ok(())
}

/// The status of the quickstart's cluster.
fn status(lab: &Lab) -> Result<serde_json::Value> {
    Ok(lab.get(&format!("kafkacluster/{CLUSTER}"))?["status"].take())
}

/// Waits until the status says that every topic and user has a resource. The operator first counts them some seconds after
/// the cluster has become ready, and writes the status for that.
fn wait_until_all_is_managed(lab: &Lab) -> Result<()> {
    wait::until_slowly("status.unmanaged to count no topics and no users", LIMIT, || {
        let unmanaged = &status(lab)?["unmanaged"];
        Ok((unmanaged["topics"]["count"] == 0 && unmanaged["users"]["count"] == 0).then_some(()))
    })
}

pub fn topic_altered(lab: &Lab) -> Result<()> {
    let describe = || -> Result<serde_json::Value> {
        let output = lab.ottla(CLUSTER, &["topics", "describe", "letters", "-o", "json"], "")?;
        Ok(serde_json::from_str(&output.stdout)?)
    };
    lab.apply(
        &(topic("letters", 5).replace("partitions: 5", "partitions: 5, config: {retention.ms: 86400000}")),
    )?;
    lab.wait_ready("kafkatopic/letters")?;
    let described = describe()?.to_string();
    ensure!(described.contains("86400000"), "the topic is described as {described}");
    let partitions = lab.get("kafkatopic/letters")?["status"]["partitions"].clone();
    ensure!(partitions == 5, "it has {partitions} partitions");

    // Kafka cannot remove partitions, so the topic stalls until a user corrects it.
    lab.apply(&topic("letters", 2))?;
    lab.wait("kafkatopic/letters", "condition=Stalled")?;
    lab.apply(&topic("letters", 5))?;
    lab.wait_ready("kafkatopic/letters")?;

    lab.kubectl(&["delete", "kafkatopic/letters"])?;
    ensure!(!has_topic(lab, "letters")?, "the topic still exists");
    Ok(())
}

fn has_topic(lab: &Lab, name: &str) -> Result<bool> {
    let topics = lab.ottla(CLUSTER, &["topics", "list", "-o", "name"], "")?.stdout;
    ensure!(topics.contains("topic/greetings\n"), "the topics are {topics}");
    Ok(topics.lines().any(|topic| topic == format!("topic/{name}")))
}

pub fn topic_elsewhere(lab: &Lab) -> Result<()> {
    let shop = |arguments: &[&str]| -> Result<()> {
        lab.kubernetes.kubectl_in("shop", arguments).map(drop).with_context(|| lab.describe())
    };
    shop(&["create", "namespace", "shop"])?;

    let orders =
        topic("orders", 1).replace("metadata: {name: orders}", "metadata: {name: orders, namespace: shop}");
    let orders = orders.replace("partitions: 1", &format!("clusterNamespace: {NAMESPACE}, partitions: 1"));
    lab.kubernetes.apply(&orders)?;
    shop(&["wait", "kafkatopic/orders", "--for=condition=Stalled", "--timeout=60s"])?;
    ensure!(!has_topic(lab, "orders")?, "the topic was created");

    let grant = r#"{"spec":{"topicNamespaces":["shop"]}}"#;
    lab.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=merge", "--patch", grant])?;
    shop(&["wait", "kafkatopic/orders", "--for=condition=Ready", "--timeout=60s"])?;
    shop(&["delete", "namespace", "shop", "--timeout=60s"])?;
    ensure!(has_topic(lab, "orders")?, "the topic was deleted with its namespace");
    wait_until_counted(lab, "orders", true)?;

    // The operator notices this only at its next count, which would write the status during a later scenario.
    lab.ottla(CLUSTER, &["topics", "delete", "orders"], "")?;
    wait_until_counted(lab, "orders", false)
}

/// Waits until the cluster's status lists a topic among those without a resource, or no longer does.
fn wait_until_counted(lab: &Lab, topic: &str, is_unmanaged: bool) -> Result<()> {
    let change = if is_unmanaged { "appear in" } else { "leave" };
    wait::until_slowly(&format!("{topic} to {change} status.unmanaged"), LIMIT, || {
        let status = status(lab)?;
        let names = status["unmanaged"]["topics"]["names"].as_array();
        let is_listed = names.is_some_and(|names| names.iter().any(|name| name == topic));
        Ok((is_listed == is_unmanaged).then_some(()))
    })
}

pub fn applied_again(lab: &Lab) -> Result<()> {
    let id = |lab: &Lab| -> Result<String> {
        Ok(text(&lab.get(&format!("kafkacluster/{CLUSTER}"))?, "/status/clusterId").to_owned())
    };
    let cluster_id = id(lab)?;
    let written = lab.consume(CLUSTER, "greetings")?;
    delete_cluster(lab, CLUSTER)?;
    ensure!(lab.find(&format!("pvc/{CLAIM}"))?.is_some(), "the PVC was deleted");

    lab.apply(&manifest(lab)?)?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
    lab.wait_ready("kafkatopic/greetings")?;
    ensure!(id(lab)? == cluster_id, "the cluster id changed");
    let read = lab.consume(CLUSTER, "greetings")?;
    ensure!(read == written && !read.is_empty(), "wrote {written:?}, but read back {read:?}");
    Ok(())
}

/// Deletes a cluster and waits until its pods are gone.
fn delete_cluster(lab: &Lab, name: &str) -> Result<()> {
    lab.kubectl(&["delete", &format!("kafkacluster/{name}")])?;
    let selector = format!("--selector=ottla.dev/cluster={name}");
    lab.kubectl(&["wait", "pod", &selector, "--for=delete", "--timeout=60s"]).map(drop)
}

pub fn upgraded(lab: &Lab) -> Result<()> {
    let columns = |lab: &Lab| -> Result<usize> {
        let crd = lab.get("crd/kafkatopics.ottla.dev")?;
        let columns = crd.pointer("/spec/versions/0/additionalPrinterColumns");
        Ok(columns.and_then(serde_json::Value::as_array).map_or(0, Vec::len))
    };
    let pod = text(&lab.get(POD)?, "/metadata/uid").to_owned();
    let all = columns(lab)?;
    let older = lab.context.scratch("older-chart")?.join("ottla");
    let copy = process::run("cp", Command::new("cp").arg("-r").arg(lab.chart()).arg(&older), LIMIT)?;
    copy.success("cp")?;

    let template = older.join("templates/crd-kafkatopics.ottla.dev.yaml");
    let crd = fs::read_to_string(&template)?;
    let column = "    - jsonPath: .spec.cluster\n      name: Cluster\n      type: string\n";
    fs::write(&template, crd.replace(column, ""))?;
    lab.install_chart(&older.display().to_string(), &[])?;
    ensure!(columns(lab)? < all, "the older chart did not change the CRD");

    lab.install(&[])?;
    ensure!(columns(lab)? == all, "the chart upgrade did not update the CRD");
    ensure!(text(&lab.get(POD)?, "/metadata/uid") == pod, "the broker was restarted");
    Ok(())
}

pub fn uninstalled(lab: &Lab) -> Result<()> {
    lab.uninstall()?;
    lab.produce(CLUSTER, "greetings", &["still here".to_owned()])?;
    let read = lab.consume(CLUSTER, "greetings")?;
    ensure!(read.iter().any(|line| line == "still here"), "read back: {read:?}");
    check_crds(lab)
}

pub fn removed(lab: &Lab) -> Result<()> {
    // With permissions in this namespace only.
    lab.install(&["--set", &format!("watchNamespaces={{{NAMESPACE}}}")])?;
    let roles = lab.kubernetes.kubectl(&["get", "clusterrole", "-o", "name"])?.success("kubectl get")?.stdout;
    ensure!(!roles.contains("ottla"), "the operator has a ClusterRole: {roles}");

    lab.kubectl(&["delete", "kafkatopic,kafkacluster", "--all", "--timeout=60s"])?;
    lab.uninstall()?;
    check_crds(lab)?;

    let ours = "pods,statefulsets,services,secrets,serviceaccounts,poddisruptionbudgets,networkpolicies,\
                deployments,roles,rolebindings,leases,configmaps,kafkaclusters,kafkatopics";
    let left = || -> Result<Vec<String>> {
        let left = lab.kubectl(&["get", ours, "-o", "name"])?;
        let of_kubernetes = ["serviceaccount/default", "configmap/kube-root-ca.crt"];
        Ok(left.lines().filter(|name| !of_kubernetes.contains(name)).map(str::to_owned).collect())
    };
    wait::until_slowly("the deletion of the operator's objects", LIMIT, || {
        Ok(left()?.is_empty().then_some(()))
    })
    .with_context(|| format!("left: {:?}", left()))?;
    lab.get(&format!("pvc/{CLAIM}"))?;
    lab.kubernetes
        .kubectl(&["delete", "namespace", NAMESPACE, "--timeout=60s"])?
        .success("kubectl delete")
        .map(drop)
}

/// Checks that Ottla's CRDs exist.
fn check_crds(lab: &Lab) -> Result<()> {
    lab.kubectl(&[
        "get",
        "crd/kafkaclusters.ottla.dev",
        "crd/kafkatopics.ottla.dev",
        "crd/kafkausers.ottla.dev",
        "crd/kafkaexternalclusters.ottla.dev",
        "crd/kafkagroups.ottla.dev",
        "crd/kafkaschemas.ottla.dev",
        "crd/kafkamirrorlinks.ottla.dev",
        "crd/kafkaconnects.ottla.dev",
        "crd/kafkaconnectors.ottla.dev",
    ])
    .map(drop)
}

/// The differences between two listings of resource versions.
fn difference(
    before: &std::collections::BTreeMap<String, String>,
    after: &std::collections::BTreeMap<String, String>,
) -> String {
    let names: std::collections::BTreeSet<&String> = before.keys().chain(after.keys()).collect();
    let changed = names.into_iter().filter(|name| before.get(*name) != after.get(*name));
    changed
        .map(|name| format!("{name}: {:?} → {:?}", before.get(name), after.get(name)))
        .collect::<Vec<_>>()
        .join("; ")
}
