//! The stage `group-configs`: `KafkaGroup` resources against a real API server and a real broker. Each scenario continues
//! from the one before.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig, ConfigResource};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::operator_fixture::{CLUSTER, Fixture, NAMESPACE, Setup, condition};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);
const TENANT: &str = "shop";
const GRANT: &str = "  userNamespaces: [{namespace: shop, prefixes: [shop-, dlq.shop-]}]";
const GROUP: &str = "shop-workers";
const QUEUE: &str = "dlq.shop-workers";
const QUEUE_KEY: &str = "errors.deadletterqueue.topic.name";
const RESET_KEY: &str = "share.auto.offset.reset";

pub fn run(context: &Context) -> Result<Tally> {
    let mut fixture = Fixture::with(context, &Setup { is_cluster_wide: true, ..Setup::default() })?;
    create_cluster(&fixture)?;

    let mut checks = Checks::new();
    checks.check("configs are set, and wrong ones change nothing", configs(&fixture));
    checks.check("a tenant's dead-letter queue reports what it lacks", dead_letter_queue(&fixture));
    checks.check("a group has one owner, and keeps its configs without it", ownership(&fixture));
    checks.check("the other kinds work without the CRD", without_crd(&mut fixture));
    checks.check("nothing unexpected in the operator's log", fixture.check_log(&["kafkagroups"]));
    Ok(checks.tally())
}

fn create_cluster(fixture: &Fixture) -> Result<()> {
    fixture.preset_cluster_id()?;
    fixture.kubernetes().kubectl_in(TENANT, &["create", "namespace", TENANT])?;
    apply_cluster(fixture, 1)?;
    fixture.start_pod()?;
    fixture.wait_cluster("Ready").map(drop)
}

fn configs(fixture: &Fixture) -> Result<()> {
    apply(fixture, "KafkaGroup", "first", json!({"groupId": "bank-workers"}))?;
    expect(fixture, "okg/first", "Stalled", "NotGranted")?;

    apply_group(fixture, "first", json!({RESET_KEY: "earliest"}))?;
    expect(fixture, "okg/first", "Ready", GROUP)?;

    for (config, text) in [
        (json!({RESET_KEY: "first"}), "KafkaRefuses"),
        (json!({RESET_KEY: [["earliest"]]}), "InvalidSpec"),
        (json!({QUEUE_KEY: "dlq.bank-workers"}), "NotGranted"),
    ] {
        apply_group(fixture, "first", config)?;
        expect(fixture, "okg/first", "Stalled", text)?;
    }

    let renamed = apply(fixture, "KafkaGroup", "first", json!({"groupId": "shop-other"}));
    ensure!(format!("{renamed:?}").contains("cannot be renamed"), "{renamed:?}");
    check_live(fixture, &json!({RESET_KEY: "earliest"}))
}

fn dead_letter_queue(fixture: &Fixture) -> Result<()> {
    apply_group(fixture, "first", json!({QUEUE_KEY: QUEUE}))?;
    expect(fixture, "okg/first", "Stalled", "share.version: 2")?;

    apply_cluster(fixture, 2)?;
    expect(fixture, "okg/first", "Reconciling", "does not exist")?;

    let config = json!({"errors.deadletterqueue.group.enable": true});
    apply(fixture, "KafkaTopic", QUEUE, json!({"partitions": 1, "config": config}))?;
    expect(fixture, "okg/first", "Ready", GROUP)?;
    check_live(fixture, &json!({QUEUE_KEY: QUEUE}))
}

fn ownership(fixture: &Fixture) -> Result<()> {
    apply_group(fixture, "second", json!({RESET_KEY: "earliest"}))?;
    expect(fixture, "okg/second", "Stalled", "GroupConfigsTaken")?;

    fixture.kubernetes().kubectl_in(TENANT, &["delete", "okg/first"])?;
    expect(fixture, "okg/second", "Stalled", "GroupHasConfigs")?;
    check_live(fixture, &json!({QUEUE_KEY: QUEUE}))?;

    fixture.kubernetes().kubectl_in(TENANT, &["annotate", "okg/second", "ottla.dev/adopt=true"])?;
    expect(fixture, "okg/second", "Ready", GROUP)?;
    check_live(fixture, &json!({RESET_KEY: "earliest"}))
}

fn without_crd(fixture: &mut Fixture) -> Result<()> {
    fixture.kubernetes().kubectl_in(TENANT, &["delete", "crd", "kafkagroups.ottla.dev"])?;
    fixture.stop_operator()?;
    fixture.start_operator()?;

    apply(fixture, "KafkaTopic", "shop-jobs", json!({"partitions": 1}))?;
    expect(fixture, "okt/shop-jobs", "Ready", "")?;
    check_live(fixture, &json!({RESET_KEY: "earliest"}))
}

fn apply_cluster(fixture: &Fixture, share_version: i16) -> Result<()> {
    let spec = format!("{GRANT}\n  features: {{share.version: {share_version}}}");
    fixture.kubernetes().apply(&fixture.cluster(&spec))
}

fn apply_group(fixture: &Fixture, name: &str, config: Value) -> Result<()> {
    apply(fixture, "KafkaGroup", name, json!({"groupId": GROUP, "config": config}))
}

/// Applies a resource of the tenant.
fn apply(fixture: &Fixture, kind: &str, name: &str, mut spec: Value) -> Result<()> {
    spec["cluster"] = CLUSTER.into();
    spec["clusterNamespace"] = NAMESPACE.into();
    let metadata = json!({"name": name, "namespace": TENANT});
    let resource =
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec});
    fixture.kubernetes().apply(&resource.to_string())
}

/// Waits until the condition `kind` is true, with `text` as its reason or in its message.
fn expect(fixture: &Fixture, resource: &str, kind: &str, text: &str) -> Result<()> {
    let mut object = Value::Null;
    let waited = wait::until_slowly(&format!("{resource} to be {kind} with '{text}'"), LIMIT, || {
        object = fixture.kubernetes().get(&["-n", TENANT, resource])?.unwrap_or_default();
        Ok(condition(&object, kind).filter(|(reason, message)| reason == text || message.contains(text)))
    });
    waited.map(drop).with_context(|| object["status"].to_string())
}

/// Compares the configs that are set on the group.
fn check_live(fixture: &Fixture, expected: &Value) -> Result<()> {
    let config = ClientConfig { bootstrap: vec![fixture.bootstrap()], ..ClientConfig::default() };
    let entries = env::machine::run(1, |machine| async move {
        Client::new(machine, config)?
            .describe_configs(&[ConfigResource::group(GROUP)], None, false)
            .await
            .remove(0)
            .1
    })??;

    let found: Value =
        entries.into_iter().filter(|it| it.source.is_own()).map(|it| (it.name, it.value)).collect();
    ensure!(found == *expected, "the group has {found} instead of {expected}");
    Ok(())
}
