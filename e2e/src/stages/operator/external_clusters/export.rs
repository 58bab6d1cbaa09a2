//! Scenarios about `ottla export`.

use std::fs;

use anyhow::{Result, ensure};

use super::external_cluster::{ExternalCluster, LEGACY, LOGIN, PASSWORD};
use super::kafka::Version;
use crate::harness::ottla::Ottla;
use crate::harness::process::Output;

/// What an administrator has done over the years.
const HISTORY: &[&str] = &[
    "topics create Order_Events order-events on -p 2 -c retention.ms=-1 -c min.cleanable.dirty.ratio=0.00010",
    "configs set topic on cleanup.policy=compact,delete leader.replication.throttled.replicas=0:1",
    "groups reset-offsets Old_Group --topic on --to-earliest --execute",
    "acls add --allow Old_App --consumer --topic Order_Events --group Old_Group",
    "acls add --deny Old_App --operation write --topic * --host 192.0.2.1",
    "acls add --allow Old_App --operation idempotentwrite --cluster",
    "acls add --allow User:CN=till --allow User:CN=till,O=Shop --producer --topic on --transactional-id till",
    "acls add --allow User:* --operation describe --topic on",
    "quotas set --user Old_App producer_byte_rate=1048576 controller_mutation_rate=0.5",
    "quotas set --user CN=till request_percentage=12.5",
    "quotas set --default-user consumer_byte_rate=1000000000",
    "quotas set --user Old_App --client-id batch consumer_byte_rate=1000",
];

/// The cluster allows every deletion, so a resource that lacked something would delete it.
pub(super) fn round_trip(external: &mut ExternalCluster<'_>) -> Result<()> {
    let mut resources = vec![
        "okt/order-events",
        "okt/order-events-aa48a773",
        "okt/on",
        "oku/old-app-069d8451",
        "oku/cn-till-dd3d0502",
        "oku/cn-till-o-shop-608ceda0",
        "oku/group-auditors-5a1ff994",
    ];
    if external.kafka.version == Version::Oracle {
        external.admin("configs set group Idle_Group consumer.session.timeout.ms=50000")?;
        resources.push("okg/idle-group-2ce4268d");
    }

    let address = external.kafka.admin_address();
    let for_group =
        ["--bootstrap-server", &address, "--add", "--allow-principal=Group:auditors", "--topic=on"];
    external.context.kafka()?.tool("org.apache.kafka.tools.AclCommand", &for_group)?.success("kafka-acls")?;
    external.set_password("Old_App", "unknown to the export")?;
    for command in HISTORY {
        external.admin(command)?;
    }
    external.kafka_has("quotas list", "batch")?;

    external.without_writes(|external| {
        let exported = export(external, LOGIN)?;
        ensure!(exported.status.code() == Some(3), "ACLs and quotas are left out, but: {}", exported.text());
        expect_named(
            &exported,
            &[
                "User:*",
                "user=<default>",
                "client-id=batch",
                "request_percentage=12.5",
                "leader.replication.throttled.replicas of topic on",
                "__consumer_offsets",
                "User:Old_App keeps its password",
                "User:ottla is this login",
            ],
        )?;

        let file = external.context.scratch("export")?.join("kafka.yaml");
        fs::write(&file, &exported.stdout)?;
        external.configure("allowDeletion: [Topics, Configs, Users]")?;
        let applied = external.kubectl(&format!("apply -f '{}'", file.display()))?;
        ensure!(applied.lines().count() == resources.len(), "applied:\n{applied}");
        for resource in &resources {
            external.expect(resource, "Ready", "")?;
        }
        let managed = &external.expect("oku/old-app-069d8451", "Ready", "")?["managed"];
        ensure!(*managed == serde_json::json!(["acls", "quotas"]), "the user manages {managed}");

        external.configure("allowDeletion: [Topics]")?;
        external.kubectl(&format!("delete -f '{}'", file.display())).map(drop)
    })
}

pub(super) fn missing_permissions(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.set_password("exporter", PASSWORD)?;
    external.admin("topics create readable only-listed")?;
    external.admin("acls add --allow exporter --topic readable --operation describe,describeconfigs")?;
    external.admin("acls add --allow exporter --topic only-listed --operation describe")?;
    external.kafka_has("acls list", "only-listed")?;

    let exported = export(external, "exporter")?;
    ensure!(exported.status.code() == Some(3), "{}", exported.text());
    ensure!(
        exported.stdout.matches("\nkind: ").count() == 1 && exported.stdout.contains("\"readable\""),
        "{}",
        exported.stdout
    );
    expect_named(
        &exported,
        &[
            "not read: topic only-listed: this login needs DescribeConfigs",
            "not read: the ACLs: this login needs Describe on the cluster",
            "not read: the quotas",
            "not read: which users have passwords",
            "no topic has spec.replicas",
        ],
    )
}

fn expect_named(exported: &Output, omissions: &[&str]) -> Result<()> {
    for omission in omissions {
        let is_named = exported.stderr.contains(omission) && exported.stdout.contains(omission);
        ensure!(is_named, "'{omission}' is not named:\n{}", exported.text());
    }
    Ok(())
}

fn export(external: &ExternalCluster<'_>, user: &str) -> Result<Output> {
    let dir = external.context.scratch("login")?;
    fs::write(dir.join("ca.pem"), &external.kafka.ca.certificate)?;
    let properties = format!(
        "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location=ca.pem\nsasl.mechanism=SCRAM-SHA-512\n\
         sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
         username=\"{user}\" password=\"{PASSWORD}\";\n"
    );
    fs::write(dir.join("client.properties"), properties)?;

    Ottla::new(external.context)?
        .args(["export", "--cluster", LEGACY, "--command-config=client.properties"])
        .bootstrap_server(&external.kafka.scram_address())
        .current_dir(dir)
        .output()
}
