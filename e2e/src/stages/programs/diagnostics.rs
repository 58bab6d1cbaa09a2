//! The stage `diagnostics`: `ottla clients`, `whoami` and `report` against a secured cluster of `ottla up` with a standby.

use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::report::{MARK, Report};
use crate::harness::ottla::up::Up;
use crate::harness::process::{Output, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

const MANIFEST: &str = r#"
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main, annotations: {example.com/note: MARKED-annotation}}
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 3
    storage: {size: 1Gi}
    template: {spec: {containers: [{name: broker, env: [{name: LICENCE, value: MARKED-variable}]}]}}
  listeners: [{name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}]
  authorization: {type: simple, superUsers: [admin], allowSuperUserResources: true}
  schemaRegistry: {enabled: true}
  config: {rsm.config.licence: MARKED-config, log.retention.hours: 77}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: standby}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: plain, port: 9192, type: internal}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 3, config: {retention.ms: 123456789}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: unused-topic}
spec: {cluster: main, topicName: unused}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: unused-value}
spec: {cluster: main, schema: '"string"'}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: admin}
spec: {cluster: main, authentication: {type: scram-sha-512}}
---
apiVersion: v1
kind: Secret
metadata: {name: chosen}
stringData: {password: MARKED-password-of-shop}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec:
  cluster: main
  authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: chosen, key: password}}}}
  authorization:
    type: simple
    acls: [{resource: {type: topic, name: '*'}, operations: [Read, Write, Delete]}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: monitor}
spec:
  cluster: main
  authentication: {type: scram-sha-512}
  authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Describe, DescribeConfigs]}]}
  quotas: {consumerByteRate: 4096}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec: {source: {cluster: main}, target: {cluster: standby}, mode: OffsetPreserving, topics: {include: [orders]}}
"#;

/// The clusters, as their users reach them.
struct Site<'a> {
    context: &'a Context,
    data: PathBuf,
}

pub fn run(context: &Context) -> Result<Tally> {
    context.broker()?; // beside `ottla`, where `up` finds it
    let dir = context.scratch("diagnostics")?;
    let site = Site { context, data: dir.join("data") };
    fs::write(dir.join("clusters.yaml"), MANIFEST)?;
    let up = Up::start(context, &dir.join("clusters.yaml"), &site.data)?;

    append(site.main().join("users/shop/client.properties"), "\nclient.id=till\\u001b[2J\n")?;
    let _consumer = Process::spawn(
        "consumer",
        &mut site.command("shop", "consume orders --from-beginning")?.into_command(),
        &dir.join("read"),
    )?;
    let (_producer, mut input, _output) = Process::spawn_piped(
        "producer",
        &mut site.command("shop", "produce orders")?.into_command(),
        &dir.join("log"),
    )?;
    writeln!(input, "{MARK}-record")?;
    wait::until("the record", LIMIT, || {
        Ok(fs::read_to_string(dir.join("read"))?.contains(MARK).then_some(()))
    })?;

    let mut checks = Checks::new();
    checks.check("each change of ottla up names its own resource", attributes(&site));
    checks.check("whoami shows the session, and the ACLs and quotas that it may", whoami(&site));
    checks.check("a client of three brokers is one row, as text", lists(&site));
    checks.check("without a permission the clients are unknown, and topics hidden", needs_permissions(&site));
    checks.check("the check before a promotion names the source's clients", before_promotion(&site, &up));
    checks.check("a report of the directory has no password and no record", reports_directory(&site));
    checks.check("a report with an address and few permissions says what it lacks", reports_brokers(&site));
    checks.check("a deletion names the topic's clients", deletes(&site));
    checks.check("a broker that does not respond makes the list incomplete", silent_broker(&site, &up));
    up.stop(Signal::INT)?;
    checks.check("a report of a stopped cluster has its files", reports_stopped(&site));
    Ok(checks.tally())
}

fn attributes(site: &Site) -> Result<()> {
    let expected = [
        ("\"orders\"", "KafkaTopic/default/orders"),
        ("\"unused\"", "KafkaTopic/default/unused-topic"),
        ("AlterClientQuotas", "KafkaUser/default/monitor"),
        ("\"unused-value\"", "KafkaSchema/default/unused-value"),
    ];
    for (subject, resource) in expected {
        let actor = format!("\"app_name\":\"ottla-up {resource}\"");
        wait::until(&format!("an event with {subject} and {actor}"), LIMIT, || {
            let logs = ["node-0", "node-1", "node-2", ""]
                .map(|dir| fs::read_to_string(site.main().join(dir).join("audit.log")));
            let mut events = logs.iter().flatten().flat_map(|log| log.lines());
            Ok(events.any(|event| event.contains(subject) && event.contains(&actor)).then_some(()))
        })?;
    }
    Ok(())
}

fn whoami(site: &Site) -> Result<()> {
    site.shows("admin", "whoami", 0, &["User:admin", "SCRAM-SHA-512", "SASL_SSL", "super user"])?;
    site.shows("monitor", "whoami", 0, &["ALLOW User:monitor", "consumer_byte_rate=4096"])?;
    site.shows("shop", "whoami -o json", 0, &["User:shop", "\"acls\": null", "DESCRIBE on the cluster"])
        .map(drop)
}

fn lists(site: &Site) -> Result<()> {
    let listed =
        site.shows("admin", "clients --user shop --topic orders -o json", 0, &["\"unknown\": []"])?;
    let listed: Value = serde_json::from_str(&listed.stdout)?;
    let client = &listed["items"][0];
    ensure!(listed["items"][1].is_null() && client["connections"][1].is_object(), "{listed:#}");
    ensure!(client["clientId"] == "till\x1b[2J" && client["software"].is_string(), "{client:#}");
    for figure in ["bytesWritten", "bytesRead"] {
        ensure!(client["topics"][0][figure].as_u64() > Some(0), "no {figure}: {client:#}");
    }

    site.shows("admin", "clients", 0, &["User:admin", "till [2J", "orders"])?;
    site.shows("admin", "clients --topic unused", 0, &["no connected client"])?;
    site.shows("admin", "clients --topic misspelled", 1, &["UNKNOWN_TOPIC_OR_PARTITION"]).map(drop)
}

fn needs_permissions(site: &Site) -> Result<()> {
    let denied = site.shows("shop", "clients -o json", 3, &["unknown", "Describe on the cluster"])?;
    ensure!(denied.stdout.is_empty(), "an unknown list was printed: {}", denied.stdout);

    let listed = site.shows("monitor", "clients --user shop", 0, &["User:shop"])?;
    ensure!(!listed.stdout.contains("orders"), "a topic is not hidden: {}", listed.stdout);
    Ok(())
}

fn before_promotion(site: &Site, up: &Up) -> Result<()> {
    let bootstrap = up.text("/clusters/1/bootstrap")?;
    wait::until_slowly("the status to name the client, and not the worker", LIMIT, || {
        let status = Ottla::new(site.context)?.words("mirror status").bootstrap_server(&bootstrap);
        let text = status.output()?.stdout;
        Ok((text.contains("used by 1 connected client: User:shop") && text.contains("wrote")).then_some(()))
    })
}

fn deletes(site: &Site) -> Result<()> {
    site.shows(
        "admin",
        "topics delete unused orders --if-unused",
        1,
        &["topic orders is in use", "User:shop"],
    )?;
    site.shows("shop", "topics delete unused --if-unused", 1, &["topic unused may be in use"])?;
    site.shows("admin", "topics create spare", 0, &[])?;
    site.shows("admin", "topics delete spare --if-unused", 0, &["topic spare deleted"])?;

    site.shows("shop", "topics delete unused", 0, &["topic unused deleted; the clients are unknown"])?;
    site.shows(
        "admin",
        "topics delete orders",
        0,
        &["warning: topic orders is used by", "User:shop", "topic orders deleted"],
    )
    .map(drop)
}

fn silent_broker(site: &Site, up: &Up) -> Result<()> {
    let broker = up.child("/nodes/2")?;
    broker.signal(Signal::STOP)?;
    let listed = wait::until("a list without broker 2", LIMIT, || {
        Ok(site
            .shows(
                "admin",
                "clients --request-timeout 2s",
                3,
                &["User:admin", "other clients are unknown (broker 2: "],
            )
            .ok())
    });
    broker.signal(Signal::CONT)?;
    listed.map(drop)
}

fn reports_directory(site: &Site) -> Result<()> {
    append(
        site.main().join("node-0/broker.log.old"),
        "refused MARKED-config, MARKED-variable and https://a:MARKED@host\n",
    )?;

    let report = site.report_directory()?;

    report.hides(fs::read_to_string(site.main().join("users/admin/password"))?.trim())?;
    report.has("main/node-0/broker.log.old", "refused [hidden], [hidden] and https://[hidden]@host")?;
    report.has("main/resources.json", "\"rsm.config.licence\": \"[hidden]\"")?;
    report.has("main/kafka/broker-1.json", "\"log.retention.hours\": \"77\"")?;
    report.has("main/kafka/topics.json", "123456789")?;
    report.has("standby/kafka/status.txt", "1 active broker")?;
    report.has("main/node-2/metrics.txt", "# TYPE")?;
    report.has("workers-0.txt", "# TYPE")?;
    report.has("worker-0.log", "joined the link's group")?;
    report.has("index.txt", "Not collected: 0")
}

fn reports_brokers(site: &Site) -> Result<()> {
    let report = Report::collect(site.context, &mut site.command("shop", "report")?.into_command())?;
    report.has("kafka/topics.json", "orders")?;
    report.explains("broker-0", "CLUSTER_AUTHORIZATION_FAILED")?;
    report.explains("logs and metrics", "--namespace")
}

fn reports_stopped(site: &Site) -> Result<()> {
    let report = site.report_directory()?;
    report.has("main/node-1/broker.log", "INFO")?;
    report.has("main/node-1/server.properties.json", "\"node.id\": \"1\"")?;
    report.explains("metrics", "not running")
}

fn append(path: PathBuf, text: &str) -> Result<()> {
    Ok(fs::OpenOptions::new().create(true).append(true).open(path)?.write_all(text.as_bytes())?)
}

impl Site<'_> {
    fn main(&self) -> PathBuf {
        self.data.join("clusters/main")
    }

    fn command(&self, user: &str, line: &str) -> Result<Ottla> {
        let properties = self.main().join("users").join(user).join("client.properties");
        Ok(Ottla::new(self.context)?.words(line).env_remove("OTTLA_BOOTSTRAP").command_config(properties))
    }

    /// Runs `ottla`, and checks its exit code and that it prints these texts and no escape sequence.
    fn shows(&self, user: &str, line: &str, exit: i32, expected: &[&str]) -> Result<Output> {
        let output = self.command(user, line)?.output()?;
        let text = output.text();
        ensure!(output.status.code() == Some(exit), "{line}: {}: {text}", output.status);
        ensure!(
            expected.iter().all(|part| text.contains(part)) && !text.contains('\x1b'),
            "{line}: expected {expected:?} in {text:?}"
        );
        Ok(output)
    }

    fn report_directory(&self) -> Result<Report> {
        let report = Ottla::new(self.context)?.words("report --data-dir").arg(&self.data);
        Report::collect(self.context, &mut report.into_command())
    }
}
