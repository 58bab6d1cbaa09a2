//! Switches on the optional features that the previous release has too, in both clusters, and checks that each feature has its effect.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::commands::records;
use super::{CLUSTER, INVOICES, MAIN, STANDBY, Shop, Step, TICKS};
use crate::harness::lab::resources::{apply, patch};
use crate::harness::lab::{Lab, NAMESPACE, text};
use crate::harness::ottla::login::Login;
use crate::harness::scenarios::secure::entry;
use crate::harness::wait::eventually;

pub const ENABLED: Step = ("the optional features are switched on, and work", enabled);

const QUEUE: &str = "dlq.shipping";
const ACCOUNT: &str = "reports";

fn enabled(shop: &mut Shop) -> Result<()> {
    let lab = shop.lab;
    for cluster in [STANDBY, MAIN] {
        change_cluster(lab, cluster)?;
    }
    shop.settle()?;

    for cluster in [STANDBY, MAIN] {
        add_dead_letter_queue(lab, cluster)?;
    }
    add_service_account(lab)?;
    shop.settle()?;

    check_fsync(lab).context("durability")?;
    check_policy(lab).context("the topic policy")?;
    check_service_account(lab).context("the ServiceAccount")?;
    eventually("an audit event of that login", || check_audit_log(lab))?;
    eventually("a dead letter", || check_dead_letters(lab))?;

    // Only an immutable point can be pinned.
    lab.as_admin(MAIN, "backups create --pin upgraded")?;
    lab.as_admin(MAIN, "acls add --deny shop --operation all --topic * --host 192.0.2.0/24")?;
    Ok(())
}

fn change_cluster(lab: &Lab, cluster: &str) -> Result<()> {
    let resource = format!("kafkacluster/{cluster}");
    let mut listeners = lab.get(&resource)?["spec"]["listeners"].take();
    listeners.as_array_mut().context("the cluster has no listeners")?.push(json!({
        "name": "accounts",
        "port": 9096,
        "type": "nodeport",
        "tls": true,
        "authentication": {"type": "service-account"},
    }));

    let spec = json!({
        "features": {"metadata.version": 33, "share.version": 2, "ottla.remote.version": 2},
        "durability": "Fsync",
        "audit": {"events": ["Changes", "Logins", "Denials", "Access"]},
        "topicPolicies": [{"name": "shop", "prefixes": ["shop."], "partitions": {"max": 12}}],
        "listeners": listeners,
    });
    patch(lab, &resource, &spec)
}

fn add_dead_letter_queue(lab: &Lab, cluster: &str) -> Result<()> {
    let config = json!({"errors.deadletterqueue.group.enable": true});
    let topic = json!({"cluster": cluster, "topicName": QUEUE, "partitions": 1, "config": config});
    apply(lab, "KafkaTopic", &format!("{cluster}-queue"), &topic)?;

    let config = json!({
        "share.auto.offset.reset": "earliest",
        "errors.deadletterqueue.topic.name": QUEUE,
        "errors.deadletterqueue.copy.record.enable": true,
    });
    let group = json!({"cluster": cluster, "groupId": "shop.shipping", "config": config});
    apply(lab, "KafkaGroup", &format!("{cluster}-shipping"), &group)
}

fn add_service_account(lab: &Lab) -> Result<()> {
    lab.kubectl(&["create", "serviceaccount", ACCOUNT])?;
    let acl = json!({"resource": {"type": "topic", "name": TICKS}, "operations": ["Read"]});
    let user = json!({
        "cluster": MAIN,
        "listener": "accounts",
        "authentication": {"type": "service-account", "serviceAccountName": ACCOUNT},
        "authorization": {"type": "simple", "acls": [acl]},
    });
    apply(lab, "KafkaUser", ACCOUNT, &user)
}

fn check_fsync(lab: &Lab) -> Result<()> {
    let configs = lab.as_admin(MAIN, "configs describe broker 0 --all")?;
    let line = configs.lines().find(|line| line.contains("ottla.durability"));
    ensure!(line.is_some_and(|line| line.contains("fsync")), "the broker has {line:?}");
    Ok(())
}

fn check_policy(lab: &Lab) -> Result<()> {
    let created = lab.as_admin(MAIN, "topics create shop.wide --partitions=13");
    let refusal = created.err().context("a topic with too many partitions was created")?.to_string();
    ensure!(refusal.contains("violates policy 'shop'"), "{refusal}");
    Ok(())
}

fn check_service_account(lab: &Lab) -> Result<()> {
    let audience = lab.kubectl(&["get", CLUSTER, "-o=jsonpath={.status.listeners[*].audience}"])?;
    let token = lab.context.scratch("token")?.join("token");
    fs::write(&token, lab.kubectl(&["create", "token", ACCOUNT, "--audience", &audience])?)?;

    let mut properties = entry(lab, ACCOUNT, "client.properties")?;
    properties += &format!("\nsasl.oauthbearer.token.endpoint.url=file:{}\n", token.display());
    let topics = Login::new(lab.context, &properties)?.ottla(&["topics", "list"], "")?;
    ensure!(topics.contains(TICKS) && !topics.contains(INVOICES), "it sees these topics:\n{topics}");
    Ok(())
}

fn check_audit_log(lab: &Lab) -> Result<()> {
    let log = lab.kubectl(&["logs", "--selector=ottla.dev/cluster=main,ottla.dev/pool", "--tail=-1"])?;
    let principal = format!("system:serviceaccount:{NAMESPACE}:{ACCOUNT}");
    let is_login = |line: &str| line.contains(r#""class_uid":3002"#) && line.contains(&principal);
    ensure!(log.lines().any(is_login), "no node has logged it");
    Ok(())
}

fn check_dead_letters(lab: &Lab) -> Result<()> {
    let letters = records(lab, MAIN, QUEUE)?;
    ensure!(!letters.is_empty(), "{QUEUE} is empty");

    let accepted = letters.iter().find(|letter| !text(letter, "/key").ends_with("00"));
    ensure!(accepted.is_none(), "shipping has not rejected {accepted:?}");
    Ok(())
}
