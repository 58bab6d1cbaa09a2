//! The stage `reverts`: with default settings, `git revert` undoes an accident. Flux's controllers apply every commit.
//!
//! Each accident has a namespace with a cluster, a topic and two users. One commit causes all accidents, and is reverted
//! some seconds after Flux has pruned. The manifests have only required fields, and what a login needs.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::resources::records;
use crate::harness::lab::{Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::scenarios::secure::entry;
use crate::harness::scenarios::{self, runner};
use crate::harness::servers::flux::Flux;
use crate::harness::tally::Tally;
use crate::harness::wait::{self, eventually};
use crate::harness::yaml;

const FLUX_NAMESPACE: &str = "flux-system";
const REVERT_DELAYS_SECONDS: [u64; 3] = [0, 5, 60];
const SYNC_LIMIT: Duration = Duration::from_secs(420);
const RECORDS_PER_ROUND: u32 = 10;

const CLUSTER: &str = "kafkacluster/main";
const TOPIC: &str = "kafkatopic/orders";
const SCRAM_USER: &str = "kafkauser/scram";
const TLS_USER: &str = "kafkauser/tls";
/// Each user logs in at the listener of its own name.
const USERS: [&str; 2] = ["scram", "tls"];

/// A commit that should not have been merged.
struct Accident {
    /// Its namespace, and its folder in the repository.
    name: &'static str,
    /// The resources that it removes.
    pruned: &'static [&'static str],
    /// Whether it declares the topic with another resource.
    renames_topic: bool,
    /// Whether the users return with new credentials.
    renews_credentials: bool,
}

const ACCIDENTS: [Accident; 4] = [
    Accident { name: "prune-topic", pruned: &[TOPIC], renames_topic: false, renews_credentials: false },
    Accident { name: "rename-topic", pruned: &[TOPIC], renames_topic: true, renews_credentials: false },
    Accident {
        name: "prune-users",
        pruned: &[SCRAM_USER, TLS_USER],
        renames_topic: false,
        renews_credentials: true,
    },
    Accident {
        name: "prune-all",
        pruned: &[CLUSTER, TOPIC, SCRAM_USER, TLS_USER],
        renames_topic: false,
        renews_credentials: false,
    },
];

/// What an accident's namespace had before the commit.
struct Before {
    /// The UID of each resource that the commit prunes.
    uids: BTreeMap<&'static str, String>,
    /// The `client.properties` of each user, with its credentials and the listener's CA.
    logins: BTreeMap<&'static str, String>,
}

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        let flux = bootstrap(lab)?;
        let describe = || {
            flux.logs() + &String::from_iter(ACCIDENTS.iter().map(|it| lab.in_namespace(it.name).describe()))
        };
        wait_until_applied(lab, &flux.commit("Install the clusters")?).with_context(describe)?;

        for (round, delay) in (0..).zip(REVERT_DELAYS_SECONDS) {
            let written = round * RECORDS_PER_ROUND..(round + 1) * RECORDS_PER_ROUND;
            let mut before = Vec::new();
            for accident in &ACCIDENTS {
                before.push(accident.prepare(&lab.in_namespace(accident.name), &records(written.clone()))?);
            }

            let took =
                commit_and_revert(lab, &flux, &before, Duration::from_secs(delay)).with_context(describe)?;
            println!(
                "  {:5.1} s  from the revert after {delay} s until everything is ready",
                took.as_secs_f64()
            );

            for (accident, before) in ACCIDENTS.iter().zip(&before) {
                let outcome =
                    accident.check_undone(&lab.in_namespace(accident.name), before, &records(0..written.end));
                checks.check(format!("{} is undone after {delay} s", accident.name), outcome);
            }
        }
        Ok(())
    })
}

/// Starts Flux, and fills the work tree.
fn bootstrap(lab: &Lab) -> Result<Flux> {
    let flux = Flux::start(lab.context, lab.kubernetes)?;
    lab.kubectl(&["create", "namespace", FLUX_NAMESPACE])?;
    let apply = |api_version: &str, kind: &str, name: &str, spec: Value| {
        let metadata = json!({"name": name, "namespace": FLUX_NAMESPACE});
        lab.kubernetes.apply(
            &json!({"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec}).to_string(),
        )
    };

    let source = json!({"url": flux.url(), "interval": "1s", "ref": {"branch": "main"}});
    apply("source.toolkit.fluxcd.io/v1", "GitRepository", "kafka", source)?;

    for Accident { name, .. } in ACCIDENTS {
        let folder = flux.work_tree().join(name);
        fs::create_dir(&folder)?;
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        fs::write(folder.join("namespace.yaml"), yaml::to_string(&namespace)?)?;
        for (resource, kind, spec) in resources() {
            write_resource(&flux, name, resource, kind, &spec)?;
        }

        // Flux applies a resource that is still being deleted without an effect, and then waits for it until its timeout.
        let spec = json!({
            "sourceRef": {"kind": "GitRepository", "name": "kafka"},
            "path": name,
            "prune": true,
            "wait": true,
            "interval": "10m",
            "retryInterval": "2s",
            "timeout": "30s",
        });
        apply("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, spec)?;
    }
    Ok(flux)
}

fn resources() -> [(&'static str, &'static str, Value); 4] {
    let listener = |name: &str, port: u16, login: &str| {
        let authentication = json!({"type": login});
        json!({"name": name, "port": port, "type": "nodeport", "tls": true, "authentication": authentication})
    };
    let cluster = json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}],
        "listeners": [
            {"name": "internal", "port": 9092, "type": "internal"},
            listener("scram", 9093, "scram-sha-512"),
            listener("tls", 9094, "tls"),
        ],
    });
    let user = |login: &str| json!({"cluster": "main", "authentication": {"type": login}});

    [
        (CLUSTER, "KafkaCluster", cluster),
        (TOPIC, "KafkaTopic", json!({"cluster": "main"})),
        (SCRAM_USER, "KafkaUser", user("scram-sha-512")),
        (TLS_USER, "KafkaUser", user("tls")),
    ]
}

fn write_resource(flux: &Flux, namespace: &str, resource: &str, kind: &str, spec: &Value) -> Result<()> {
    let (_, name) = resource.split_once('/').context("a resource is given as kind/name")?;
    let metadata = json!({"name": name, "namespace": namespace});
    let object =
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec});
    Ok(fs::write(flux.work_tree().join(file(namespace, resource)), yaml::to_string(&object)?)?)
}

fn file(namespace: &str, resource: &str) -> String {
    format!("{namespace}/{}.yaml", resource.replace('/', "-"))
}

/// Commits all accidents, and reverts that `delay` after Flux has pruned. Returns how long the revert took to be ready.
fn commit_and_revert(lab: &Lab, flux: &Flux, before: &[Before], delay: Duration) -> Result<Duration> {
    for accident in &ACCIDENTS {
        for resource in accident.pruned {
            flux.git(&["rm", &file(accident.name, resource)])?;
        }
        if accident.renames_topic {
            let spec = json!({"cluster": "main", "topicName": "orders"});
            write_resource(flux, accident.name, "kafkatopic/renamed", "KafkaTopic", &spec)?;
        }
    }
    flux.commit("Cause the accidents")?;

    for (accident, before) in ACCIDENTS.iter().zip(before) {
        let lab = lab.in_namespace(accident.name);
        for resource in before.uids.keys() {
            wait::until(&format!("Flux to prune {resource} in {}", accident.name), SYNC_LIMIT, || {
                let is_pruned =
                    lab.find(resource)?.is_none_or(|it| it["metadata"]["deletionTimestamp"].is_string());
                Ok(is_pruned.then_some(()))
            })?;
        }
    }

    let pruned_at = Instant::now();
    wait::until_slowly("the time of the revert", SYNC_LIMIT, || {
        Ok((pruned_at.elapsed() >= delay).then_some(()))
    })?;

    let reverted_at = Instant::now();
    flux.git(&["revert", "--no-commit", "HEAD"])?;
    wait_until_applied(lab, &flux.commit("Revert the accidents")?)?;
    Ok(reverted_at.elapsed())
}

/// Waits until Flux has applied a revision in every namespace, which includes that all its resources are ready.
fn wait_until_applied(lab: &Lab, revision: &str) -> Result<()> {
    wait::until_slowly(&format!("Flux to apply {revision}"), SYNC_LIMIT, || {
        let kustomizations = lab.in_namespace(FLUX_NAMESPACE).get_list("kustomizations", "")?;
        let applied = kustomizations.iter().filter(|it| it["status"]["lastAppliedRevision"] == revision);
        Ok((applied.count() == ACCIDENTS.len()).then_some(()))
    })
}

impl Accident {
    /// Writes records, and notes what the commit is about to remove.
    fn prepare(&self, lab: &Lab, records: &[String]) -> Result<Before> {
        let mut before = Before { uids: BTreeMap::new(), logins: BTreeMap::new() };
        for resource in self.pruned {
            before.uids.insert(resource, text(&lab.get(resource)?, "/metadata/uid").to_owned());
        }
        for user in USERS {
            before.logins.insert(user, entry(lab, user, "client.properties")?);
        }

        let login = &before.logins["scram"];
        eventually("a login", || read(lab, "scram", login))?;
        ottla(lab, "scram", login, "produce orders")?.input(&(records.join("\n") + "\n")).run()?;
        Ok(before)
    }

    fn check_undone(&self, lab: &Lab, before: &Before, written: &[String]) -> Result<()> {
        for (resource, uid) in &before.uids {
            ensure!(text(&lab.get(resource)?, "/metadata/uid") != uid, "{resource} was never deleted");
        }
        for (resource, ..) in resources() {
            lab.wait_ready(resource)?;
        }

        for (user, old_login) in &before.logins {
            let new_login = entry(lab, user, "client.properties")?;
            let login = if self.renews_credentials { &new_login } else { old_login };
            let found = eventually(&format!("the user {user} to read"), || read(lab, user, login))?;
            ensure!(
                found == written,
                "the user {user} has read {} of {} records",
                found.len(),
                written.len()
            );

            if self.renews_credentials {
                eventually(&format!("the old credentials of {user} to be refused"), || {
                    ensure!(read(lab, user, old_login).is_err(), "they still read the topic");
                    Ok(())
                })?;
            }
        }
        Ok(())
    }
}

/// All records of the topic, sorted.
fn read(lab: &Lab, listener: &str, login: &str) -> Result<Vec<String>> {
    let consume =
        ottla(lab, listener, login, "consume orders --from-beginning --exit-at-end --request-timeout=5s")?;
    let mut records = Vec::from_iter(consume.run()?.stdout.lines().map(str::to_owned));
    records.sort();
    Ok(records)
}

/// `ottla` with these client properties, at the present address of a listener. A new Service has another node port.
fn ottla(lab: &Lab, listener: &str, login: &str, words: &str) -> Result<Ottla> {
    let cluster = lab.get(CLUSTER)?;
    let mut listeners = cluster["status"]["listeners"].as_array().into_iter().flatten();
    let status = listeners.find(|it| it["name"] == listener).context("the status lacks the listener")?;

    let properties = lab.context.scratch("login")?.join("client.properties");
    fs::write(&properties, format!("{login}bootstrap.servers={}\n", text(status, "/bootstrap")))?;
    Ok(Ottla::new(lab.context)?.words(words).command_config(properties))
}
