//! `examples/debezium.yaml` with the test's servers, and what the checks observe of it.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::clients::http;
use crate::harness::lab::{LIMIT, Lab, images, text};
use crate::harness::monitoring::health_checks;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Output};
use crate::harness::scenarios::secure::entry;
use crate::harness::servers::postgres::Postgres;
use crate::harness::servers::web::WebServer;
use crate::harness::wait::{self, eventually};

pub const CLUSTER: &str = "kafkacluster/shop";
pub const CONNECT: &str = "kafkaconnect/cdc";
pub const CONNECTOR: &str = "kafkaconnector/orders";
pub const WORKERS: &str = "ottla.dev/connect=cdc";
/// Every password that the test chooses starts with this.
pub const PASSWORD: &str = "change-me";
/// Without `--full`, workers start and take over tasks sooner than by default.
const SHORTCUTS: &str = "    plugin.discovery: service_load\n    scheduled.rebalance.max.delay.ms: 3000\n";
/// The example's plugin, and where the web server has it as a Maven repository.
pub const DEBEZIUM: &str = "io.debezium:debezium-connector-postgres:3.7.1.Final:tar.gz:plugin";
const DEBEZIUM_DIRECTORY: &str = "io/debezium/debezium-connector-postgres/3.7.1.Final";
const REST_SECRET: &str = "cdc-connect-api";

pub struct Shop<'a> {
    pub lab: &'a Lab<'a>,
    pub postgres: Postgres,
    pub web: WebServer,
    pub manifest: String,
    passwords: RefCell<BTreeSet<String>>,
    /// The lines of all statuses, events and logs so far.
    published: RefCell<BTreeSet<String>>,
}

/// Fails if the example no longer has `old`.
pub fn replaced(manifest: &str, old: &str, new: &str) -> Result<String> {
    ensure!(manifest.contains(old), "the example has no '{old}'");
    Ok(manifest.replacen(old, new, 1))
}

pub fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    object["status"]["conditions"].as_array()?.iter().find(|it| it["type"] == kind && it["status"] == "True")
}

impl<'a> Shop<'a> {
    /// Starts the servers and loads the images, but applies nothing.
    pub fn prepare(lab: &'a Lab<'a>) -> Result<Shop<'a>> {
        let root = lab.context.root();
        let host = lab.kubernetes.instance.record.slot.host();
        let jars = images::jars(lab)?;
        images::load(lab, &jars)?;
        let site = lab.context.scratch("web")?;
        let directory = site.join(DEBEZIUM_DIRECTORY);
        fs::create_dir_all(directory.with_file_name(""))?;
        std::os::unix::fs::symlink(&jars, &directory)?;
        let web = WebServer::start(host, &site, &site.join("log"))?;

        let postgres = Postgres::start(host)?;
        let example = fs::read_to_string(root.join("examples/debezium.yaml"))?;
        let statements =
            example.lines().filter_map(|line| line.strip_prefix("#   ")).filter(|line| line.ends_with(';'));
        postgres.sql(&statements.collect::<String>())?;
        let url = example.lines().find_map(|line| line.trim().strip_prefix("url: ")?.rsplit_once('/'));
        let external =
            "{name: external, port: 9094, type: nodeport, tls: true, authentication: {type: scram-sha-512}}";
        let shortcuts = if lab.context.full() { "" } else { SHORTCUTS };
        let changes = [
            ("    key.converter.", format!("{shortcuts}    key.converter.")),
            (
                url.context("the example has no URL")?.0,
                format!("http://{}/{DEBEZIUM_DIRECTORY}", web.address),
            ),
            ("hostname: postgres", format!("hostname: {host}")),
            ("port: 5432", format!("port: {}", postgres.port.number())),
            ("size: 10Gi", "size: 1Gi".to_owned()),
            ("  authorization: {", format!("  - {external}\n  authorization: {{")),
            (
                "  secrets: [",
                format!("  - {{name: mocks, image: '{}', path: /}}\n  secrets: [", images::PLUGIN),
            ),
        ];
        let manifest =
            changes.iter().try_fold(example.clone(), |manifest, (old, new)| replaced(&manifest, old, new))?;
        let passwords = RefCell::new([PASSWORD.to_owned()].into());
        Ok(Shop { lab, postgres, web, manifest, passwords, published: RefCell::default() })
    }

    /// Waits for a condition of the current generation whose message has all these parts, and checks Argo CD's health.
    pub fn wait(&self, resource: &str, kind: &str, parts: &[&str]) -> Result<()> {
        let mut object = Value::Null;
        let found = wait::until_slowly(&format!("{resource} to be {kind} with {parts:?}"), LIMIT * 2, || {
            object = self.lab.get(resource)?;
            self.published.borrow_mut().insert(object["status"].to_string());
            let is_current = object["status"]["observedGeneration"] == object["metadata"]["generation"];
            let message = condition(&object, kind).filter(|_| is_current).map(|it| text(it, "/message"));
            Ok(message.filter(|message| parts.iter().all(|part| message.contains(part))).map(drop))
        });
        found.with_context(|| object["status"].to_string())?;

        let health = match kind {
            "Ready" => "Healthy",
            "Stalled" => "Degraded",
            "Paused" => "Suspended",
            _ => "Progressing",
        };
        health_checks::expect(self.lab.context, &object, health)
    }

    /// Waits for this value of the operator's gauge of the connector, or for its absence.
    pub fn ready_metric(&self, expected: Option<&str>) -> Result<()> {
        const SERIES: &str = r#"ottla_operator_connector_ready{connector_namespace="kafka",connect="cdc",connector="orders"} "#;
        eventually(&format!("{SERIES}to be {expected:?}"), || {
            let address = format!("{}:8080", text(&self.lab.operator()?, "/status/podIP"));
            let metrics = http::get(address.parse()?, "/metrics")?;
            let value = metrics.lines().find_map(|line| line.strip_prefix(SERIES));
            ensure!(value == expected, "it is {value:?}");
            Ok(())
        })
    }

    /// Merges `spec` into that of the `KafkaConnect`.
    pub fn change_workers(&self, spec: &Value) -> Result<()> {
        let patch = serde_json::json!({"spec": spec}).to_string();
        self.lab.kubectl(&["patch", CONNECT, "--type=merge", "--patch", &patch]).map(drop)
    }

    pub fn wait_ready(&self) -> Result<()> {
        [CONNECT, CONNECTOR].iter().try_for_each(|resource| self.wait(resource, "Ready", &[]))
    }

    /// The container IDs of the ready pods that are not terminating.
    pub fn running(&self, selector: &str) -> Result<BTreeSet<String>> {
        let pods = self.lab.get_list("pods", selector)?;
        let ready = pods.iter().filter(|pod| {
            condition(pod, "Ready").is_some() && pod["metadata"]["deletionTimestamp"].is_null()
        });
        Ok(ready.map(|pod| text(pod, "/status/containerStatuses/0/containerID").to_owned()).collect())
    }

    /// Waits until replaying the topic gives the table's rows.
    pub fn topic_equals_table(&self) -> Result<()> {
        let login = self.lab.context.scratch("reader")?.join("client.properties");
        fs::write(&login, entry(self.lab, "reader", "client.properties")?)?;
        let login = login.display().to_string();
        let bootstrap = self.lab.bootstrap("shop")?;
        let consume =
            ["consume", "shop.public.orders", "-Be", "--keys", "-b", &bootstrap, "--command-config", &login];
        eventually("the topic to equal the table", || {
            let mut rows = BTreeMap::new();
            for line in self.lab.ottla("shop", &consume, "")?.stdout.lines() {
                let (key, value) = line.split_once('\t').context("a record has no key")?;
                let change: Value =
                    if value.starts_with('{') { serde_json::from_str(value)? } else { Value::Null };
                let row = &change["after"];
                rows.insert(
                    key.to_owned(),
                    row.is_object().then(|| format!("{}|{}", row["id"], text(row, "/item"))),
                );
            }

            let topic: BTreeSet<_> = rows.into_values().flatten().collect();
            let table: BTreeSet<_> =
                self.postgres.sql("SELECT id, item FROM orders")?.lines().map(str::to_owned).collect();
            let different: Vec<_> = topic.symmetric_difference(&table).take(5).collect();
            ensure!(
                different.is_empty(),
                "{} rows in the topic, {} in the table; in only one: {different:?}",
                topic.len(),
                table.len()
            );

            println!("           the topic equals the table's {} rows", table.len());
            Ok(())
        })
    }

    /// Calls one worker under the status's URL, with those files of the API's Secret that `files` names for curl's options.
    pub fn curl(&self, worker: u8, files: &[(&str, &str)], path: &str, arguments: &[&str]) -> Result<Output> {
        let dir = self.lab.context.scratch("rest")?;
        let pod = self.lab.get(&format!("pod/cdc-connect-{worker}"))?;
        let address = pod["status"]["podIP"].as_str().context("the worker has no address")?;
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--fail-with-body", "--noproxy", "*", "--connect-to", &format!("::{address}:")]);
        for (option, file) in files.iter().chain(&[("--cacert", "ca.crt")]) {
            fs::write(dir.join(file), entry(self.lab, REST_SECRET, file)?)?;
            curl.arg(option).arg(dir.join(file));
        }
        curl.args(arguments).arg(format!("{}{path}", text(&self.lab.get(CONNECT)?, "/status/url")));
        process::run("curl", &mut curl, LIMIT)
    }

    /// The body of a successful call with the client certificate.
    pub fn rest(&self, worker: u8, path: &str, arguments: &[&str]) -> Result<String> {
        Ok(self
            .curl(worker, &[("--cert", "tls.crt"), ("--key", "tls.key")], path, arguments)?
            .success(path)?
            .stdout)
    }

    /// Runs `ottla` with the administrator's kubeconfig. It must succeed, and print all of `parts`.
    pub fn ottla_shows(&self, arguments: &str, parts: &[&str]) -> Result<()> {
        let ottla = Ottla::with_kubectl(self.lab.context, self.lab.kubernetes)?.words(arguments);
        let output = ottla.args(["--namespace", &self.lab.namespace]).run()?.text();
        self.published.borrow_mut().extend(output.lines().map(str::to_owned));
        ensure!(
            parts.iter().all(|part| output.contains(part)),
            "ottla {arguments} lacks one of {parts:?}:\n{output}"
        );
        Ok(())
    }

    /// Notes the current passwords, statuses, events and logs. A container that has not started has no log.
    pub fn record(&self) {
        let secrets = [("debezium", "password"), (REST_SECRET, "store.password")];
        self.passwords.borrow_mut().extend(secrets.iter().flat_map(|(name, key)| entry(self.lab, name, key)));
        let pods = "--selector=app.kubernetes.io/name in (ottla-connect,ottla-operator)";
        for arguments in [
            &["get", "kafkaconnects,kafkaconnectors,pods", "--output=jsonpath={.items[*].status}"][..],
            &["events"],
            &["logs", pods, "--all-containers", "--ignore-errors", "--tail=-1"],
        ] {
            let output = self.lab.kubectl(arguments).unwrap_or_default();
            self.published.borrow_mut().extend(output.lines().map(str::to_owned));
        }
    }

    pub fn no_password_is_published(&self) -> Result<()> {
        let passwords = self.passwords.borrow();
        let published = self.published.borrow();
        ensure!(passwords.len() == 4, "{} passwords were recorded, not 4", passwords.len());

        let find = |part: &str| published.iter().find(|line| line.contains(part));
        for expected in
            ["database.password", "sasl.jaas.config", "PodRestarts", "password authentication failed"]
        {
            find(expected).with_context(|| format!("no line with '{expected}' was recorded"))?;
        }

        let leaks: Vec<_> = passwords.iter().filter_map(|password| find(password)).collect();
        ensure!(leaks.is_empty(), "{leaks:?}");
        Ok(())
    }

    /// For the message of a failed check.
    pub fn describe(&self) -> String {
        let calls = [
            &["get", "kafkaconnects,kafkaconnectors,pods"][..],
            &["logs", "-l", WORKERS, "--prefix", "--tail=12"],
        ];
        calls.iter().flat_map(|arguments| self.lab.kubectl(arguments)).collect()
    }
}
