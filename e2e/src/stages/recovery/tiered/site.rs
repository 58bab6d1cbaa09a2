//! What the scenarios share: brokers on a prefix of the store, one topic, and `ottla`.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::store::Store;
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::ottla::Ottla;
use crate::harness::process::Output;
use crate::harness::wait::{self, Pace};

pub(super) const TOPIC: &str = "orders";
/// Longer than the minute after which a broker checks its bucket again.
pub(super) const LIMIT: Duration = Duration::from_secs(90);

const SETTINGS: &[(&str, &str)] = &[
    ("log.initial.task.delay.ms", "0"),
    ("log.retention.check.interval.ms", "100"),
    ("offsets.topic.num.partitions", "1"),
    ("ottla.remote.upload.interval.ms", "100"),
    ("transaction.state.log.num.partitions", "1"),
];

/// Where a scenario runs its brokers: one prefix of the store.
pub(super) struct TieredSite<'a> {
    pub(super) context: &'a Context,
    pub(super) clients: &'a mut Clients,
    pub(super) store: &'a mut Store,
    pub(super) prefix: String,
}

/// Repeats `check` until it succeeds. After [`LIMIT`], fails with its last error.
pub(super) fn eventually<T>(what: &str, check: impl FnMut() -> Result<T>) -> Result<T> {
    wait::eventually_at(Pace::BackingOff, what, LIMIT, check)
}

/// The first item of `-o json`.
pub(super) fn first_item(output: &Output) -> Result<Value> {
    Ok(serde_json::from_str::<Value>(&output.stdout).with_context(|| output.text())?["items"][0].take())
}

/// The value of the first series that starts so.
pub(super) fn metric(broker: &Broker, series: &str) -> Result<u64> {
    let page = http::get(broker.volume().http_address(), "/metrics")?;
    let value = page.lines().find(|line| line.starts_with(series)).and_then(|line| line.rsplit(' ').next());
    Ok(value.with_context(|| format!("there is no series {series}"))?.parse()?)
}

impl TieredSite<'_> {
    pub(super) fn configure(&self, volume: &Volume, overrides: &[(&str, &str)]) -> Result<()> {
        let mut own = self.store.properties(&self.prefix)?;
        own.push(("ottla.http.listener", volume.http_address().to_string()));
        let own: Vec<_> = own.iter().map(|(key, value)| (*key, value.as_str())).collect();
        volume.configure(&[SETTINGS, &own, overrides].concat())
    }

    /// A new cluster of one node.
    pub(super) fn start(&self, overrides: &[(&str, &str)]) -> Result<Broker> {
        let volume = Volume::new(self.context, &[])?;
        self.configure(&volume, overrides)?;
        volume.format(self.context, Kind::Ottla)?.success("storage format")?;
        volume.start(self.context, Kind::Ottla)
    }

    /// The same with [`TOPIC`], which is tiered and has 100 records.
    pub(super) fn start_with_topic(&mut self, overrides: &[(&str, &str)]) -> Result<Broker> {
        let broker = self.start(overrides)?;
        broker.create_topic(TOPIC, 1, &[("remote.storage.enable", "true")])?;
        self.produce(&broker, 100, 100).map(|()| broker)
    }

    pub(super) fn restart(&self, broker: Broker, overrides: &[(&str, &str)]) -> Result<Broker> {
        let volume = broker.kill()?;
        self.configure(&volume, overrides)?;
        volume.start(self.context, Kind::Ottla)
    }

    pub(super) fn produce(&mut self, broker: &Broker, count: u32, bytes: u32) -> Result<()> {
        self.clients
            .call::<i64>(
                "produce",
                &broker.bootstrap(),
                json!({"topic": TOPIC, "count": count, "bytes": bytes}),
            )
            .map(drop)
    }

    /// `ottla` with these words, beside the node's `server.properties`.
    pub(super) fn command(&self, volume: &Volume, words: &str) -> Result<Ottla> {
        let ottla = Ottla::new(self.context)?.words(words).current_dir(volume.file(""));
        Ok(ottla.bootstrap_variable(&volume.address().to_string()).limit(LIMIT))
    }

    pub(super) fn run(&self, volume: &Volume, words: &str) -> Result<Output> {
        self.command(volume, words)?.output()
    }

    pub(super) fn ottla(&self, broker: &Broker, words: &str) -> Result<Output> {
        self.run(broker.volume(), words)?.success(words)
    }

    pub(super) fn refuses(&self, broker: &Broker, words: &str, part: &str) -> Result<()> {
        let output = self.run(broker.volume(), words)?;
        ensure!(
            !output.status.success() && output.text().contains(part),
            "{words} must fail with {part:?}: {}",
            output.text()
        );
        Ok(())
    }

    /// The verified partition of [`TOPIC`].
    pub(super) fn verify(&self, broker: &Broker) -> Result<Value> {
        first_item(&self.ottla(broker, "remote verify -c server.properties -o json")?)
    }

    pub(super) fn wait_for_state(&self, broker: &Broker, state: &str) -> Result<Value> {
        eventually(state, || {
            let output = self.run(broker.volume(), "remote status -o json")?;
            let status = first_item(&output)?;
            let code = if state == "Ready" { 0 } else { 3 };
            ensure!(
                status["state"] == state && output.status.code() == Some(code),
                "{}: {status}",
                output.status
            );
            Ok(status)
        })
    }

    /// Waits until an offset in the status of [`TOPIC`] is the last stable one, and returns it.
    pub(super) fn wait_for_end(&mut self, broker: &Broker, field: &str) -> Result<i64> {
        eventually(field, || {
            let end = self.clients.stable_ends(&broker.bootstrap(), TOPIC)?[0];
            let status = first_item(&self.ottla(broker, "remote status orders -o json")?)?;
            ensure!(status[field] == end, "it is not {end}: {status}");
            Ok(end)
        })
    }

    /// Leaves the records so far only in the bucket, and returns their end.
    pub(super) fn offload(&mut self, broker: &Broker) -> Result<i64> {
        self.ottla(broker, "configs set topic orders local.retention.ms=1")?;
        self.wait_for_end(broker, "localStartOffset")
    }
}
