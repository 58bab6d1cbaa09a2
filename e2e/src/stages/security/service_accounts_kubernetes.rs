//! The stage `service-accounts-kubernetes`: logins with tokens that the API server signs and the kubelet renews, and the
//! audit event of a change from Git.

mod examples;
mod keys;
mod pod;

use std::fs;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::{Lab, text};
use crate::harness::ottla::login::{INVALID_TOKEN, Login, MANIFEST, TOPIC, is_refused, password_is_refused};
use crate::harness::scenarios::runner;
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;
use pod::Pod;

const CLUSTER: &str = "kafkacluster/main";
const AUDIENCE: &str = "ottla.dev/kafka/main";
/// The application's namespace.
const STORE: &str = "store";
const NODES: [&str; 2] = ["pod/main-brokers-0", "pod/main-voters-100"];

pub fn run(context: &Context) -> Result<Tally> {
    type Step = fn(&Lab, &Pod) -> Result<()>;
    let steps: [(&str, Step); 9] = [
        ("a pod produces without a credential in any Secret", pod_produces),
        ("a default token, another audience and a password are refused", others_are_refused),
        ("no other KafkaUser gets the principal", principal_has_one_owner),
        ("an ACL for every user is reported", wildcard_is_reported),
        ("the audit log names the resource that shortened a retention", commit_is_audited),
        ("the keys outlast an operator that restarts and cannot read them", keys::are_kept),
        ("clients stay connected across renewals and a new signing key", keys::rotate_under_traffic),
        ("a retired key is refused", keys::retire),
        ("deleting the KafkaUser removes the permissions of a valid token", deletion_revokes),
    ];

    // The builds must not use up the lifetime of the pod's first token.
    examples::commands(context)?;

    runner::in_lab(context, Version::selected()?, |lab, checks| {
        create_cluster(lab)?;
        let pod = Pod::start(lab)?;
        let containers = container_ids(lab)?;

        for (name, step) in steps {
            let started = Instant::now();
            // A step continues from the state that the previous one left.
            if !checks.check(name, step(lab, &pod)) {
                anyhow::bail!("the later steps did not run");
            }
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
        }

        checks.that("no node has restarted", container_ids(lab)? == containers, lab.describe());
        Ok(())
    })
}

fn create_cluster(lab: &Lab) -> Result<()> {
    crate::harness::scenarios::installs(lab)?;
    let store = lab.in_namespace(STORE);
    lab.kubectl(&["create", "namespace", STORE])?;
    lab.kubectl(&["create", "serviceaccount", "admin"])?;
    store.kubectl(&["create", "serviceaccount", "web"])?;

    lab.kubernetes.apply(&fs::read_to_string(lab.context.root().join(MANIFEST))?)?;
    lab.wait_ready(CLUSTER)?;
    store.wait_ready(&format!("kafkatopic/{TOPIC}"))?;
    store.wait_ready("kafkauser/web")
}

fn pod_produces(lab: &Lab, pod: &Pod) -> Result<()> {
    let audience = listener_field(lab, "pods", "audience")?;
    ensure!(audience == AUDIENCE, "the status has the audience {audience:?}");

    pod.ottla(&["produce", TOPIC], "from the pod\n")?;
    pod.wait_for_record("from the pod")?;
    pod.ottla(&["schemas", "list"], "")?;

    // Everything that the namespace's Secrets hold is not enough to log in.
    let secrets = lab.in_namespace(STORE).kubectl(&["get", "secrets", "--output=name"])?;
    ensure!(secrets.trim() == "secret/web", "the namespace has {secrets}");
    is_refused(pod.login_with("none")?.produce(), INVALID_TOKEN)?;

    for node in NODES {
        ensure!(!lab.get(node)?.to_string().contains("serviceAccountToken"), "{node} has a token");
    }
    Ok(())
}

fn others_are_refused(lab: &Lab, pod: &Pod) -> Result<()> {
    let store = lab.in_namespace(STORE);
    pod.login_with(&new_token(&store, "web", AUDIENCE)?)?.produce()?;

    is_refused(pod.login_with(&pod.default_token()?)?.produce(), INVALID_TOKEN)
        .context("the default token")?;

    let for_standby = new_token(&store, "web", "ottla.dev/kafka/standby")?;
    is_refused(pod.login_with(&for_standby)?.produce(), INVALID_TOKEN).context("another audience")?;

    let without_user = new_token(&store, "default", AUDIENCE)?;
    is_refused(pod.login_with(&without_user)?.produce(), "authoriz").context("another ServiceAccount")?;

    password_is_refused(&admin(lab, pod)?, &listener_field(lab, "passwords", "bootstrap")?)
}

fn principal_has_one_owner(lab: &Lab, _: &Pod) -> Result<()> {
    let store = lab.in_namespace(STORE);
    let cases = [
        (&store, "authentication: {type: service-account, serviceAccountName: web}", "UserTaken"),
        (
            lab,
            "userName: 'system:serviceaccount:store:cart', authentication: {type: scram-sha-512}",
            "ReservedName",
        ),
    ];

    for (namespace, fields, reason) in cases {
        namespace.apply(&format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: KafkaUser\nmetadata: {{name: second}}\n\
             spec: {{cluster: main, clusterNamespace: kafka, {fields}}}"
        ))?;
        namespace.wait_reason("kafkauser/second", "Ready", reason)?;
        namespace.kubectl(&["delete", "kafkauser/second"])?;
    }
    Ok(())
}

fn wildcard_is_reported(lab: &Lab, pod: &Pod) -> Result<()> {
    lab.wait(CLUSTER, "condition=ServiceAccountsRestricted")?;

    let acl = ["acls", "add", "--allow", "User:*", "--operation", "read", "--topic", "public"];
    admin(lab, pod)?.ottla(&acl, "")?;
    lab.wait_reason(CLUSTER, "ServiceAccountsRestricted", "OpenToAllPods")
}

fn commit_is_audited(lab: &Lab, _: &Pod) -> Result<()> {
    let store = lab.in_namespace(STORE);
    let topic = format!("kafkatopic/{TOPIC}");
    store.kubectl(&[
        "patch",
        &topic,
        "--type=merge",
        r#"--patch={"spec":{"config":{"retention.ms":3600000}}}"#,
    ])?;
    store.wait(&topic, "jsonpath={.status.observedGeneration}=2")?;
    store.wait_ready(&topic)?;

    let events = eventually("the audit event", || {
        let mut events = audit_events(lab)?;
        events.retain(|event| event["resources"][0]["data"]["retention.ms"]["to"] == "3600000");
        ensure!(!events.is_empty(), "no node has recorded the new value");
        Ok(events)
    })?;
    ensure!(events.len() == 1, "one change has the events {events:?}");

    let event = &events[0];
    let resource = &event["resources"][0];
    ensure!(event["class_uid"] == 6003 && resource["name"] == TOPIC, "{event}");
    ensure!(resource["data"]["retention.ms"] == json!({"from": "604800000", "to": "3600000"}), "{event}");
    ensure!(text(event, "/actor/app_name").contains(&format!("KafkaTopic/{STORE}/{TOPIC}@2")), "{event}");
    Ok(())
}

fn deletion_revokes(lab: &Lab, pod: &Pod) -> Result<()> {
    let login = pod.login_with(&fs::read_to_string(pod.token_file())?)?;
    login.produce()?;

    lab.in_namespace(STORE).kubectl(&["delete", "kafkauser/web"])?;
    eventually("the denial", || is_refused(login.produce(), "authoriz"))
}

/// The JSON lines in the logs of all nodes.
fn audit_events(lab: &Lab) -> Result<Vec<Value>> {
    let mut events = Vec::new();
    for node in NODES {
        let log = lab.kubectl(&["logs", node])?;
        for line in log.lines().filter(|line| line.contains("class_uid")) {
            events.push(serde_json::from_str(line).with_context(|| line.to_owned())?);
        }
    }
    Ok(events)
}

fn admin<'a>(lab: &Lab, pod: &Pod<'a>) -> Result<Login<'a>> {
    pod.login_with(&new_token(lab, "admin", AUDIENCE)?)
}

/// A token that is valid for longer than any run.
fn new_token(namespace: &Lab, account: &str, audience: &str) -> Result<String> {
    namespace.kubectl(&["create", "token", account, "--audience", audience, "--duration=12h"])
}

fn listener_field(lab: &Lab, listener: &str, field: &str) -> Result<String> {
    lab.kubectl(&[
        "get",
        CLUSTER,
        &format!("-o=jsonpath={{.status.listeners[?(@.name==\"{listener}\")].{field}}}"),
    ])
}

/// The IDs of the nodes' containers, which change with every restart.
fn container_ids(lab: &Lab) -> Result<String> {
    lab.kubectl(&[
        "get",
        NODES[0],
        NODES[1],
        "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}",
    ])
}
