//! What the scenarios share: a directory for manifests and data, a bucket, and `ottla`.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::bucket::{Bucket, Store};
use crate::harness::clients::http;
use crate::harness::cluster::now_ms;
use crate::harness::context::Context;
use crate::harness::mirror::clients::{Clients, Record};
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;
use crate::harness::process::Output;
use crate::harness::servers::s3::{ACCESS_KEY, BUCKET, SECRET_KEY};
use crate::harness::wait::eventually;

/// The bucket of a scenario on [`Store::Directory`], relative to where commands run.
const DIRECTORY: &str = "bucket";

/// Where a scenario runs its clusters: a directory and a bucket.
pub(super) struct BackupSite<'a> {
    pub(super) context: &'a Context,
    pub(super) clients: &'a mut Clients,
    pub(super) store: Store<'a>,
    /// Where commands run.
    pub(super) dir: PathBuf,
    pub(super) bucket: Bucket,
    /// The words for `BUCKET` in a command.
    bucket_words: String,
    /// The spec of [`BackupSite::write_manifest`].
    pub(super) spec: Value,
}

/// The metrics of the first node.
pub(super) fn metrics(up: &Up) -> Result<String> {
    http::get(up.text("/nodes/0/metrics")?.split('/').nth(2).context("no address")?.parse()?, "/metrics")
}

/// The option that connects `ottla` with every right.
pub(super) fn admin(up: &Up) -> Result<String> {
    Ok(up
        .text("/adminProperties")
        .map_or(format!("-b {}", up.text("/bootstrap")?), |file| format!("--command-config {file}")))
}

impl<'a> BackupSite<'a> {
    pub(super) fn new(
        context: &'a Context,
        clients: &'a mut Clients,
        store: Store<'a>,
        prefix: &str,
    ) -> Result<Self> {
        let dir = context.scratch("backup")?;
        let (bucket, bucket_words, mut storage) = match store.client() {
            None => (
                Bucket::Directory(dir.join(DIRECTORY)),
                DIRECTORY.to_owned(),
                json!({"url": format!("file://{}", dir.join(DIRECTORY).display())}),
            ),
            Some(client) => {
                let url = format!("s3://{BUCKET}/{prefix}");
                let endpoint = client.endpoint().to_owned();
                (
                    Bucket::S3 { client, prefix: format!("{prefix}/") },
                    format!("{url} --endpoint {endpoint}"),
                    json!({"url": url, "endpoint": endpoint, "credentials": {"type": "environment"}}),
                )
            }
        };
        storage["backup"] = true.into();

        let spec = json!({
            "pools": [{"name": "nodes", "roles": ["broker", "controller"], "storage": {"size": "1Gi"}}],
            "listeners": [{"name": "internal", "port": 9092, "type": "internal"}],
            "remoteStorage": storage,
            "config": {
                "log.cleaner.backoff.ms": 100,
                "log.initial.task.delay.ms": 0,
                "offsets.topic.num.partitions": 3,
                "ottla.remote.upload.interval.ms": 1000,
                "transaction.state.log.num.partitions": 1,
            },
        });
        Ok(Self { context, clients, store, dir, bucket, bucket_words, spec })
    }

    /// The bucket's files, for a scenario that runs only on [`Store::Directory`].
    pub(super) fn directory(&self) -> PathBuf {
        self.dir.join(DIRECTORY)
    }

    /// Writes `main.yaml`: a cluster, its topic `orders`, and the documents in `more`.
    pub(super) fn write_manifest(&mut self, node_count: u32, more: &str) -> Result<()> {
        self.spec["pools"][0]["replicas"] = node_count.into();
        let resource = |kind, name, spec: &Value| json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
        let cluster = resource("KafkaCluster", "main", &self.spec);
        let topic = resource("KafkaTopic", "orders", &json!({"cluster": "main", "partitions": 2}));
        Ok(std::fs::write(self.dir.join("main.yaml"), format!("---\n{cluster}\n---\n{topic}\n{more}"))?)
    }

    /// Starts the original cluster in `old`, and returns it with its bootstrap servers.
    pub(super) fn original(&mut self, node_count: u32) -> Result<(Up, String)> {
        self.write_manifest(node_count, "")?;
        self.up("-f main.yaml --data-dir old")
    }

    pub(super) fn up(&self, words: &str) -> Result<(Up, String)> {
        let up =
            Up::spawn(self.context, &mut self.command(&format!("up --free-ports {words}"))?.into_command())?;
        up.text("/bootstrap").map(|bootstrap| (up, bootstrap))
    }

    pub(super) fn command(&self, words: &str) -> Result<Ottla> {
        Ok(Ottla::new(self.context)?
            .words(&words.replace("BUCKET", &self.bucket_words))
            .current_dir(&self.dir)
            .env("AWS_ACCESS_KEY_ID", ACCESS_KEY)
            .env("AWS_SECRET_ACCESS_KEY", SECRET_KEY)
            .env_remove("AWS_SESSION_TOKEN"))
    }

    /// Its standard input has one line.
    fn run(&self, words: &str) -> Result<Output> {
        self.command(words)?.input("a-line-of-input\n").output()
    }

    pub(super) fn ottla(&self, words: &str) -> Result<String> {
        Ok(self.run(words)?.success(words)?.stdout)
    }

    /// The first item of a command's JSON.
    pub(super) fn item(&self, words: &str) -> Result<Value> {
        Ok(serde_json::from_str::<Value>(&self.ottla(&format!("{words} -o json"))?)?["items"][0].take())
    }

    /// All items of a command's JSON.
    pub(super) fn items(&self, words: &str) -> Result<Vec<Value>> {
        let mut output: Value = serde_json::from_str(&self.ottla(&format!("{words} -o json"))?)?;
        Ok(serde_json::from_value(output["items"].take())?)
    }

    pub(super) fn exits(&self, words: &str, code: i32, part: &str) -> Result<()> {
        let output = self.run(words)?;
        ensure!(
            output.status.code() == Some(code) && output.text().contains(part),
            "{words} must exit with {code} and {part:?}: {}: {}",
            output.status,
            output.text()
        );
        Ok(())
    }

    /// Requests a point, and returns its name.
    pub(super) fn create_point(&self, bootstrap: &str) -> Result<String> {
        let created = self.item(&format!("backups create -b {bootstrap}"))?;
        Ok(created["point"].as_str().context("no name")?.to_owned())
    }

    /// Waits for a point that has everything so far, and returns its name.
    pub(super) fn next_point(&self, up: &Up) -> Result<String> {
        let now = now_ms()?;
        eventually("a recovery point", || {
            let status = self.item(&format!("backups status {}", admin(up)?))?;
            ensure!(status["pointTimeMs"].as_i64() > Some(now), "{status}");
            Ok(status["point"].as_str().context("no name")?.to_owned())
        })
    }

    /// The committed records of some topics.
    pub(super) fn read(&mut self, bootstrap: &str, topics: &[&str]) -> Result<Vec<Record>> {
        Ok(topics
            .iter()
            .map(|topic| self.clients.read(bootstrap, topic))
            .collect::<Result<Vec<_>>>()?
            .concat())
    }

    /// Checks that a page of metrics has those with this prefix that the alerts and the dashboard use.
    pub(super) fn has_charted_metrics(&self, page: &str, prefix: &str) -> Result<()> {
        for file in ["rules/alerts.yaml", "dashboards/cluster.json"] {
            let text = std::fs::read_to_string(self.context.root().join("charts/ottla").join(file))?;
            for name in text.split(prefix).skip(1).filter_map(|rest| rest.split('{').next()) {
                ensure!(page.contains(&format!("\n{prefix}{name}")), "{file} needs {prefix}{name}");
            }
        }
        Ok(())
    }
}
