//! The stage `platforms`: a dual-stack Kubernetes cluster that enforces NetworkPolicies. All clients run in pods.

mod client;
mod dual_stack;
mod workloads;

use std::fs;
use std::hash::{BuildHasher, RandomState};

use anyhow::{Result, ensure};
use serde_json::json;

use self::client::Client;
use crate::harness::context::Context;
use crate::harness::kubernetes::NetworkOptions;
use crate::harness::lab::{Lab, NAMESPACE, images, text};
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("the nodes get the image of Connect's workers", |lab| images::load(lab, &images::jars(lab)?)),
    scenario("a client uses dual-stack and IPv6 Services", dual_stack::run).isolated("dual-stack"),
    scenario("a listener's peers keep out other pods, but none of Ottla's", policies).isolated("policies"),
    scenario("the operator and every workload run with a random user ID", random_user)
        .isolated("random-user"),
];

const DENY_ALL: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny-all}
spec: {podSelector: {}, policyTypes: [Ingress]}
";

pub fn run(context: &Context) -> Result<Tally> {
    runner::run_with_network(
        context,
        NetworkOptions { is_dual_stack: true, enforces_policies: true },
        SCENARIOS,
    )
}

fn policies(lab: &Lab) -> Result<()> {
    lab.apply(DENY_ALL)?;
    workloads::create_and_use(lab, &json!({}))?;

    // Only the label differs between the two attempts.
    let stranger = Client::start(lab, "stranger", &["app"])?;
    let refused = stranger.run("app", "topics list", "");
    ensure!(refused.is_err(), "a pod that is no peer has reached the listener: {refused:?}");
    lab.kubectl(&["label", "--overwrite", "pod/stranger", "app=peer"])?;
    eventually("the new peer to reach the listener", || stranger.run("app", "topics list", "")).map(drop)
}

/// The templates set what OpenShift's admission would: a user that no image knows, in the group 0.
fn random_user(lab: &Lab) -> Result<()> {
    let user = 1_000_000_000 + RandomState::new().hash_one(()) % 100_000 * 10_000;
    println!("           the user ID is {user}");
    let template =
        json!({"spec": {"securityContext": {"runAsUser": user, "runAsGroup": 0, "fsGroup": user}}});

    let home = lab.in_namespace(NAMESPACE);
    home.kubectl(&[
        "patch",
        "deployment/ottla",
        "--patch",
        &json!({"spec": {"template": template}}).to_string(),
    ])?;
    home.kubectl(&["rollout", "status", "deployment/ottla"])?;
    lab.kubectl(&[
        "annotate",
        "namespace",
        &lab.namespace,
        &format!("openshift.io/sa.scc.uid-range={user}/10000"),
    ])?;
    workloads::create_and_use(lab, &template)?;

    let mut pods = lab.get_list("pods", "app.kubernetes.io/managed-by=ottla-operator")?;
    pods.retain(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    ensure!(pods.len() == workloads::POD_COUNT, "there are {} pods", pods.len());
    for pod in pods.iter().chain([&lab.operator()?]) {
        let process = lab.process(pod, text(pod, "/spec/containers/0/name"))?.pid();
        let status = fs::read_to_string(format!("/proc/{process}/status"))?;
        ensure!(
            status.contains(&format!("Uid:\t{user}\t")),
            "{} has another user: {status}",
            pod["metadata"]["name"]
        );
    }
    Ok(())
}
