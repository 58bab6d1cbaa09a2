//! Scenarios about `ottla export`.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};

use super::kafka::Version;
use super::lab::{LEGACY, LIMIT, LOGIN, Lab, PASSWORD};
use crate::harness::process::{self, Output};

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
pub(super) fn round_trip(lab: &mut Lab<'_>) -> Result<()> {
    let mut resources = vec![
        "okt/order-events",
        "okt/order-events-aa48a773",
        "okt/on",
        "oku/old-app-069d8451",
        "oku/cn-till-dd3d0502",
        "oku/cn-till-o-shop-608ceda0",
    ];
    if lab.kafka.version == Version::Oracle {
        lab.admin("configs set group Idle_Group consumer.session.timeout.ms=50000")?;
        resources.push("okg/idle-group-2ce4268d");
    }

    let address = lab.kafka.admin_address();
    let for_group =
        ["--bootstrap-server", &address, "--add", "--allow-principal=Group:auditors", "--topic=on"];
    lab.context.kafka()?.tool("org.apache.kafka.tools.AclCommand", &for_group)?.success("kafka-acls")?;
    lab.set_password("Old_App", "unknown to the export")?;
    for command in HISTORY {
        lab.admin(command)?;
    }
    lab.kafka_has("quotas list", "batch")?;

    lab.without_writes(|lab| {
        let exported = export(lab, LOGIN, &[])?.success("ottla export")?;
        expect_named(
            &exported,
            &[
                "User:*",
                "Group:auditors",
                "user=<default>",
                "client-id=batch",
                "request_percentage=12.5",
                "leader.replication.throttled.replicas of topic on",
                "__consumer_offsets",
                "User:Old_App keeps its password",
                "User:ottla is this login",
            ],
        )?;
        ensure!(export(lab, LOGIN, &["--strict"])?.status.code() == Some(3), "--strict accepts omissions");

        let file = lab.context.scratch("export")?.join("kafka.yaml");
        fs::write(&file, &exported.stdout)?;
        lab.configure("allowDeletion: [Topics, Configs, Users]")?;
        let applied = lab.kubectl(&format!("apply -f '{}'", file.display()))?;
        ensure!(applied.lines().count() == resources.len(), "applied:\n{applied}");
        for resource in &resources {
            lab.expect(resource, "Ready", "")?;
        }
        let managed = &lab.expect("oku/old-app-069d8451", "Ready", "")?["managed"];
        ensure!(*managed == serde_json::json!(["acls", "quotas"]), "the user manages {managed}");

        lab.configure("allowDeletion: [Topics]")?;
        lab.kubectl(&format!("delete -f '{}'", file.display())).map(drop)
    })
}

pub(super) fn missing_permissions(lab: &mut Lab<'_>) -> Result<()> {
    lab.set_password("exporter", PASSWORD)?;
    lab.admin("topics create readable only-listed")?;
    lab.admin("acls add --allow exporter --topic readable --operation describe,describeconfigs")?;
    lab.admin("acls add --allow exporter --topic only-listed --operation describe")?;
    lab.kafka_has("acls list", "only-listed")?;

    let exported = export(lab, "exporter", &[])?;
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

fn export(lab: &Lab<'_>, user: &str, options: &[&str]) -> Result<Output> {
    let dir = lab.context.scratch("login")?;
    fs::write(dir.join("ca.pem"), &lab.kafka.ca.certificate)?;
    let properties = format!(
        "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location=ca.pem\nsasl.mechanism=SCRAM-SHA-512\n\
         sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
         username=\"{user}\" password=\"{PASSWORD}\";\n"
    );
    fs::write(dir.join("client.properties"), properties)?;

    let mut command = Command::new(lab.context.cli()?);
    command.args([
        "export",
        "--cluster",
        LEGACY,
        "--command-config=client.properties",
        "-b",
        &lab.kafka.scram_address(),
    ]);
    process::run("ottla export", command.args(options).current_dir(dir), LIMIT)
}
