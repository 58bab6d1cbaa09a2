//! Reads what the processes and the bucket hold, and decides whether it has levelled off.

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::bucket_watcher::{BucketWatcher, Size};
use crate::harness::host::usage;
use crate::harness::lab::Lab;
use crate::harness::process::ProcessId;
use crate::harness::shop::{MAIN, STANDBY, Shop};
use crate::harness::tally::Checks;

/// The median of the later half of the readings may exceed that of the earlier half by this much, plus some noise.
/// Something that has grown steadily from nothing exceeds it by two thirds.
const GROWTH_PERCENT_MAX: u64 = 15;
const MEMORY_NOISE_KIB: u64 = 2048;
const DESCRIPTOR_NOISE: u64 = 5;

/// A container of the one pod that a label selector matches.
#[derive(Clone, Copy)]
pub struct Container<'a> {
    pub pods: &'a str,
    pub name: &'a str,
}

pub const OPERATOR: Container = Container { pods: "app.kubernetes.io/name=ottla-operator", name: "operator" };
pub const MIRROR: Container = Container { pods: "ottla.dev/mirror-link=dr", name: "mirror" };
pub const REGISTRY: Container = Container {
    pods: "app.kubernetes.io/name=ottla-registry,app.kubernetes.io/instance=main",
    name: "registry",
};
pub const STANDBY_BROKER: Container =
    Container { pods: "statefulset.kubernetes.io/pod-name=standby-nodes-0", name: "broker" };
const BROKER: Container =
    Container { pods: "statefulset.kubernetes.io/pod-name=main-nodes-0", name: "broker" };

const MEASURED: [(&str, Container); 6] = [
    ("broker", BROKER),
    ("agent", Container { name: "agent", ..BROKER }),
    ("standby's broker", STANDBY_BROKER),
    ("operator", OPERATOR),
    ("mirror worker", MIRROR),
    ("registry", REGISTRY),
];

impl Container<'_> {
    pub fn pod(self, lab: &Lab) -> Result<Value> {
        let mut pods = lab.get_list("pods", self.pods)?;
        ensure!(pods.len() == 1, "{} pods have {}", pods.len(), self.pods);
        Ok(pods.remove(0))
    }

    pub fn process(self, lab: &Lab) -> Result<ProcessId> {
        lab.process(&self.pod(lab)?, self.name)
    }
}

pub struct Readings {
    buckets: [(&'static str, BucketWatcher); 2],
    /// The ids of the measured processes at the first reading.
    processes: BTreeMap<&'static str, u32>,
    series: BTreeMap<String, Series>,
}

/// One value for each minute.
struct Series {
    values: Vec<u64>,
    noise: u64,
}

impl Readings {
    /// The first reading is due a minute later.
    pub fn start(shop: &Shop) -> Self {
        let watch = |cluster| (cluster, BucketWatcher::start(shop.minio.client(), cluster));
        Self { buckets: [MAIN, STANDBY].map(watch), processes: BTreeMap::new(), series: BTreeMap::new() }
    }

    pub fn take(&mut self, shop: &Shop) -> Result<()> {
        for (name, container) in MEASURED {
            let process = container.process(shop.lab)?.pid();
            let first = *self.processes.entry(name).or_insert(process);
            ensure!(process == first, "the {name} has restarted, although no fault has killed it");

            let memory_kib = usage::memory(process)?.anonymous >> 10;
            self.add(format!("{name}, anonymous KiB"), memory_kib, MEMORY_NOISE_KIB);

            let descriptors = fs::read_dir(format!("/proc/{process}/fd")).context(name)?;
            self.add(format!("{name}, file descriptors"), descriptors.count() as u64, DESCRIPTOR_NOISE);
        }

        let sizes = self.buckets.each_ref().map(|(cluster, watcher)| (*cluster, watcher.mean_size()));
        for (cluster, size) in sizes {
            self.add_bucket(cluster, size.with_context(|| format!("cannot list the objects of {cluster}"))?);
        }
        Ok(())
    }

    fn add_bucket(&mut self, cluster: &str, size: Size) {
        let left_out_mib = size.left_out_bytes >> 20;
        if left_out_mib > 0 {
            println!("         unfinished points of {cluster} keep another {left_out_mib} MiB");
        }

        self.add(format!("bucket of {cluster}, MiB"), size.bytes >> 20, /* noise */ 0);
        self.add(format!("bucket of {cluster}, objects"), size.object_count, /* noise */ 0);
    }

    pub fn check(self, checks: &mut Checks) {
        for (name, series) in &self.series {
            let [earlier, later] = series.medians();
            println!("         {name}: {earlier}, then {later}; each minute {:?}", series.values);
            checks.that(
                format_args!("{name} is level"),
                series.is_level(),
                format_args!("{earlier}, then {later}"),
            );
        }
    }

    fn add(&mut self, name: String, value: u64, noise: u64) {
        self.series.entry(name).or_insert(Series { values: Vec::new(), noise }).values.push(value);
    }
}

impl Series {
    /// Of the earlier and of the later half.
    fn medians(&self) -> [u64; 2] {
        let (earlier, later) = self.values.split_at(self.values.len() / 2);
        [earlier, later].map(|half| {
            let mut sorted = half.to_vec();
            sorted.sort_unstable();
            sorted[sorted.len() / 2]
        })
    }

    /// Zero means that the wrong thing was read.
    fn is_level(&self) -> bool {
        let [earlier, later] = self.medians();
        later > 0 && later <= earlier + earlier * GROWTH_PERCENT_MAX / 100 + self.noise
    }
}

pub fn check_no_oom_kill(lab: &Lab) -> Result<()> {
    let columns = "-o=custom-columns=POD:.metadata.name,TERMINATED:.status..terminated.reason";
    let pods = lab.kubectl(&["get", "pods", columns])?;
    ensure!(!pods.contains("OOMKilled"), "a container has exceeded its memory limit:\n{pods}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_level(value_at: fn(u64) -> u64) -> bool {
        Series { values: (11..=30).map(value_at).collect(), noise: DESCRIPTOR_NOISE }.is_level()
    }

    #[test]
    fn a_leak_is_not_level_but_a_spike_or_a_sawtooth_is() {
        assert!(is_level(|minute| if minute == 30 { 900 } else { 100 }));
        assert!(is_level(|minute| 100 + minute % 3 * 50));

        assert!(!is_level(|minute| 12 + minute));
        assert!(!is_level(|minute| 30_000 + minute * 1000));
        assert!(!is_level(|_| 0));
    }
}
