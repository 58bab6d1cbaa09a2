//! The API server's signing keys: an outage of their endpoint, and a rotation under traffic.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use super::examples::{self, Example};
use super::pod::Pod;
use super::{CLUSTER, NODES};
use crate::harness::kubernetes::KeyRotation;
use crate::harness::lab::{Lab, NAMESPACE, text};
use crate::harness::ottla::login::{INVALID_TOKEN, TOPIC, is_refused};
use crate::harness::process;
use crate::harness::wait::{self, eventually};

/// The ClusterRole, and its binding, with which every ServiceAccount reads the keys.
const DISCOVERY: &str = "system:service-account-issuer-discovery";
/// The limit of a wait for a token's renewal or expiry.
const TOKEN_LIMIT: Duration = Duration::from_secs(1200);
const TRAFFIC_LIMIT: Duration = Duration::from_secs(4 * 3600);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn are_kept(lab: &Lab, pod: &Pod) -> Result<()> {
    let stored = || lab.kubectl(&["get", "secret/main-listeners", r"-o=jsonpath={.data.pods-jwks\.json}"]);
    let before = stored()?;
    ensure!(!before.is_empty(), "the brokers' Secret has no keys");

    lab.scale_operator(0)?;
    lab.kubectl(&["delete", "clusterrolebinding", DISCOVERY])?;
    lab.scale_operator(1)?;
    lab.wait_reason(CLUSTER, "SigningKeysCurrent", "SigningKeysStale")?;
    lab.wait_ready(CLUSTER)?;
    wait_for_staleness(lab, "1")?;

    ensure!(stored()? == before, "the keys in the brokers' Secret have changed");
    pod.ottla(&["produce", TOPIC], "with stale keys\n")?;

    lab.kubectl(&[
        "create",
        "clusterrolebinding",
        DISCOVERY,
        "--clusterrole",
        DISCOVERY,
        "--group=system:serviceaccounts",
    ])?;
    lab.wait(CLUSTER, "condition=SigningKeysCurrent")?;
    wait_for_staleness(lab, "0")
}

pub(super) fn rotate_under_traffic(lab: &Lab, pod: &Pod) -> Result<()> {
    let mut examples = examples::start(lab.context, pod)?;
    let is_finished = AtomicBool::new(false);

    std::thread::scope(|scope| {
        let traffic = scope.spawn(|| {
            wait::until_every(POLL_INTERVAL, "the end of the rotation", TRAFFIC_LIMIT, || {
                let is_last_round = is_finished.load(Ordering::Relaxed);
                examples.iter_mut().try_for_each(Example::produce)?;
                Ok(is_last_round.then_some(()))
            })
        });

        let rotation = rotate(lab).and_then(|()| outlast_tokens(lab, pod));
        is_finished.store(true, Ordering::Relaxed);
        traffic.join().expect("the traffic does not panic").and(rotation)
    })?;

    examples.iter().try_for_each(Example::check_still_connected)?;
    pod.ottla(&["produce", TOPIC], "after the rotation\n")?;
    pod.wait_for_record("after the rotation")
}

pub(super) fn retire(lab: &Lab, pod: &Pod) -> Result<()> {
    let with_first_key = pod.login_with(&pod.first_key_token)?;
    with_first_key.produce()?;

    // The operator's own token has the first key too.
    lab.scale_operator(0)?;
    lab.scale_operator(1)?;
    lab.kubernetes.rotate_token_key(KeyRotation::Retire)?;

    eventually("the refusal", || is_refused(with_first_key.produce(), INVALID_TOKEN))?;
    pod.ottla(&["produce", TOPIC], "with the new key\n")
}

/// Publishes a key before it signs, as a control plane with several API servers must.
fn rotate(lab: &Lab) -> Result<()> {
    lab.kubernetes.rotate_token_key(KeyRotation::Publish)?;
    eventually("the broker to load both keys", || {
        let log = lab.kubectl(&["logs", NODES[0]])?;
        let has_both = |line: &str| line.contains("external-jwks.json") && line.contains(r#""count":2,"#);
        ensure!(log.lines().any(has_both), "its log ends with {}", process::tail(&log, 5));
        Ok(())
    })?;

    lab.kubernetes.rotate_token_key(KeyRotation::Sign)
}

/// Waits for the kubelet's renewals, and until the broker refuses each replaced token as expired.
fn outlast_tokens(lab: &Lab, pod: &Pod) -> Result<()> {
    for _ in 0..lab.context.by_depth(1, 2, 8) {
        let token = fs::read_to_string(pod.token_file())?;
        wait::until_every(POLL_INTERVAL, "the kubelet to renew the token", TOKEN_LIMIT, || {
            Ok((fs::read_to_string(pod.token_file())? != token).then_some(()))
        })?;

        let replaced = pod.login_with(&token)?;
        wait::until_every(5 * POLL_INTERVAL, "the replaced token to expire", TOKEN_LIMIT, || {
            Ok(is_refused(replaced.ottla(&["topics", "list"], ""), INVALID_TOKEN).ok())
        })?;
    }
    Ok(())
}

fn wait_for_staleness(lab: &Lab, value: &str) -> Result<()> {
    let expected = format!(
        r#"ottla_operator_cluster_signing_keys_stale{{cluster_namespace="{NAMESPACE}",cluster="main"}} {value}"#
    );

    eventually(&expected, || {
        let operator = lab.operator()?;
        let name = text(&operator, "/metadata/name");
        let port = operator
            .pointer("/spec/containers/0/ports/0/containerPort")
            .context("the operator has no port")?;

        let metrics = lab.kubectl(&[
            "get",
            "--raw",
            &format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}:{port}/proxy/metrics"),
        ])?;
        ensure!(metrics.lines().any(|line| line == expected), "the operator does not export it");
        Ok(())
    })
}
