//! The stage `topics`: `KafkaTopic` resources against a real API server and a real broker. It covers scale, rejected
//! specs, drift, deletion, and an operator that is killed at any moment.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{
    AlterConfig, AlterConfigOp, Client, ClientConfig, ConfigResource, CreateTopic, DescribedTopic,
    NewPartitions,
};
use env::machine::Machine;
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::broker::CLUSTER_ID;
use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::host::usage;
use crate::harness::kubernetes::operator_fixture::{CLUSTER, Fixture, NAMESPACE, condition};
use crate::harness::process::{Process, ProcessId};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{timing, wait};

const LIMIT: Duration = Duration::from_secs(120);
/// The operator reconciles every topic once a minute, with up to ten seconds of jitter.
const DRIFT_TARGET: Duration = Duration::from_secs(80);

const MANY: usize = 1000;
/// 100 topics a second.
const MANY_TARGET: Duration = Duration::from_secs(10);
/// With the 0.75 MiB of relocated tables in the released operator, that is less than 12 MiB of anonymous memory.
const ALLOCATED_BYTES_MAX: u64 = 11 << 20;

/// How often the operator is killed.
const KILLS: usize = 20;

/// The name of a scenario, and the scenario.
type Scenario = (&'static str, fn(&mut ManagedTopics<'_>) -> Result<()>);

const SCENARIOS: &[Scenario] = &[
    ("a topic waits for its cluster and then becomes ready", early),
    ("a thousand topics at once, in 12 MiB of anonymous memory", many),
    ("partitions are added, configs are set and reset", altered),
    ("an impossible change, and one that Kafka rejects, is reported with its field", rejected),
    ("an existing topic is adopted only with spec.adopt", adopted),
    ("of two resources for one topic the first owns it, and the second takes over", duplicates),
    ("drift is reported and corrected; what matches is not written", drift),
    ("an operator that is killed 20 times converges", killed),
    ("a deleted resource deletes its own topic and no other", deleted),
    ("by default the topic is retained, listed, and taken back unless that deletes records", retained),
    ("deleting the CRD deletes no topic", definition_deleted),
    ("resources report a missing cluster, and can be deleted without a broker", orphaned),
    ("deleting a namespace deletes no topic", namespace_deleted),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut managed = ManagedTopics { context, fixture: Fixture::new(context)? };
    for (name, scenario) in SCENARIOS {
        let started = Instant::now();
        checks.check(name, scenario(&mut managed));
        println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
    }

    checks.check(
        "nothing unexpected in the operator's log",
        managed.fixture.check_log(&[
            "/kafkatopics\"",
            "/kafkausers\"",
            "/kafkaexternalclusters\"",
            "/kafkagroups\"",
            "/kafkaschemas\"",
            "/kafkaconnects\"",
            "/kafkaconnectors\"",
            "/kafkamirrorlinks\"",
        ]),
    );
    Ok(checks.tally())
}

/// The topics of the operator's cluster, both as resources and as the broker has them.
struct ManagedTopics<'a> {
    context: &'a Context,
    fixture: Fixture,
}

/// A `KafkaTopic` that deletes its topic, so that the scenarios try the guards of that deletion. `spec` is the rest of
/// its spec in YAML's flow style.
fn topic(name: &str, spec: &str) -> String {
    topic_with_defaults(name, &format!("deletionPolicy: Delete, {spec}"))
}

fn topic_with_defaults(name: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: ottla.dev/v1alpha1, kind: KafkaTopic, metadata: {{name: {name}, namespace: {NAMESPACE}}}, \
         spec: {{cluster: {CLUSTER}, {spec}}}}}\n---\n"
    )
}

impl ManagedTopics<'_> {
    fn apply(&self, manifest: &str) -> Result<()> {
        self.fixture.kubernetes().apply(manifest)
    }

    fn find(&self, name: &str) -> Result<Option<Value>> {
        self.fixture.kubernetes().get(&["-n", NAMESPACE, "kafkatopic", name])
    }

    /// Waits until the condition `kind` (`Ready`, `Stalled` or `Reconciling`) is true for the resource's current
    /// generation. Returns its reason and message.
    fn wait(&self, name: &str, kind: &str) -> Result<(String, String)> {
        self.wait_within(LIMIT, name, kind)
    }

    fn wait_within(&self, limit: Duration, name: &str, kind: &str) -> Result<(String, String)> {
        let found = wait::until_slowly(&format!("{name} to be {kind}"), limit, || {
            let Some(object) = self.find(name)? else { return Ok(None) };
            Ok(condition(&object, kind))
        });
        found.with_context(|| format!("{:#}", self.find(name).ok().flatten().unwrap_or_default()["status"]))
    }

    /// Waits until a resource is stalled for `reason`, with `texts` in its message.
    fn wait_stalled(&self, name: &str, reason: &str, texts: &[&str]) -> Result<()> {
        let (found, message) = self.wait(name, "Stalled")?;
        ensure!(found == reason, "{name}: {found} instead of {reason}: {message}");
        let missing = texts.iter().find(|text| !message.contains(**text));
        ensure!(missing.is_none(), "{name}: '{}' is not in '{message}'", missing.unwrap_or(&""));
        Ok(())
    }

    fn wait_event(&self, name: &str, reason: &str) -> Result<()> {
        let about = format!("involvedObject.name={name},reason={reason}");
        wait::until_slowly(&format!("an event {reason} of {name}"), LIMIT, || {
            let events =
                self.fixture.kubectl(&["get", "events", "--field-selector", &about, "-o", "name"])?;
            Ok((!events.trim().is_empty()).then_some(()))
        })
    }

    /// Runs `work` with a client of the broker.
    fn kafka<T, F>(&self, work: impl FnOnce(Client<Machine>) -> F + Send + 'static) -> Result<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T>> + Send,
    {
        let config = ClientConfig {
            bootstrap: vec![self.fixture.bootstrap()],
            deadline: LIMIT,
            unknown_topic_patience: Duration::ZERO,
            ..ClientConfig::default()
        };
        env::machine::run(1, |machine| async move { work(Client::new(machine, config)?).await })?
    }

    fn create(&self, name: &str, partitions: i32) -> Result<()> {
        let name = name.to_owned();
        self.kafka(move |client| async move {
            let topic = CreateTopic {
                name,
                partition_count: Some(partitions),
                replication_factor: Some(1),
                ..CreateTopic::default()
            };
            Ok(client.create_topics(&[topic], false).await.remove(0).1.map(drop)?)
        })
    }

    fn delete(&self, name: &str) -> Result<()> {
        let names = [name.to_owned()];
        self.kafka(move |client| async move { Ok(client.delete_topics(&names).await.remove(0).1?) })
    }

    fn set(&self, name: &str, key: &str, value: &str) -> Result<()> {
        let change =
            AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
        let changes = BTreeMap::from([(ConfigResource::topic(name), vec![change])]);
        self.kafka(move |client| async move {
            Ok(client.incremental_alter_configs(&changes, false).await.remove(0).1?)
        })
    }

    /// The topic in Kafka and its own configs, if it exists.
    fn live(&self, name: &str) -> Result<Option<(DescribedTopic, BTreeMap<String, String>)>> {
        let name = name.to_owned();
        self.kafka(move |client| async move {
            if !client.all_topics().await?.topics.contains_key(&name) {
                return Ok(None);
            }
            let topic = client.describe_topics(std::slice::from_ref(&name)).await.remove(0).1?;
            let configs = client.describe_configs(&[ConfigResource::topic(&name)], None, false).await;
            let own = configs.into_iter().next().context("no configs")?.1?.into_iter();
            let own = own.filter(|entry| entry.source.is_own());
            let configs = own.map(|entry| (entry.name, entry.value.unwrap_or_default())).collect();
            Ok(Some((topic, configs)))
        })
    }

    fn check_live(&self, name: &str, partitions: usize, configs: &[(&str, &str)]) -> Result<()> {
        let (topic, found) = self.live(name)?.with_context(|| format!("there is no topic {name}"))?;
        let expected: BTreeMap<String, String> =
            configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        ensure!(topic.partitions.len() == partitions, "{name} has {} partitions", topic.partitions.len());
        ensure!(found == expected, "{name} has {found:?} instead of {expected:?}");
        Ok(())
    }

    /// The resource versions of all topics but `others`.
    fn versions(&self, others: &[&str]) -> Result<BTreeMap<String, String>> {
        let columns = "jsonpath={range .items[*]}{.metadata.name} {.metadata.resourceVersion}{\"\\n\"}{end}";
        let lines = self.fixture.kubectl(&["get", "kafkatopics", "-o", columns])?;
        let versions = lines.lines().filter_map(|line| line.split_once(' '));
        let versions = versions.filter(|(name, _)| !others.contains(name));
        Ok(versions.map(|(name, version)| (name.to_owned(), version.to_owned())).collect())
    }
}

fn early(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic("early", "partitions: 1"))?;
    let (reason, _) = managed.wait("early", "Reconciling")?;
    ensure!(reason == "ClusterNotFound", "{reason}");

    // The broker is already formatted, so the cluster must adopt its id.
    managed.apply(&format!(
        "{{apiVersion: v1, kind: Secret, stringData: {{clusterId: {CLUSTER_ID}}}, metadata: {{name: {CLUSTER}-identity, \
         namespace: {NAMESPACE}, labels: {{app.kubernetes.io/managed-by: ottla-operator, ottla.dev/cluster: {CLUSTER}}}}}}}"
    ))?;
    managed.apply(&managed.fixture.cluster(""))?;
    managed.fixture.start_pod()?;
    managed.fixture.wait_cluster("Ready")?;
    managed.wait("early", "Ready")?;
    managed.check_live("early", 1, &[])
}

/// The topics are applied before the operator starts, because `kubectl apply` is slower than the operator. The rate is
/// recorded and not asserted, because it depends on the API server and the machine's load.
fn many(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.fixture.stop_operator()?;
    let started = Instant::now();
    let manifest = (0..MANY).map(|number| topic(&format!("many-{number}"), "partitions: 1"));
    let file = managed.context.scratch("many")?.join("topics.yaml");
    std::fs::write(&file, format!("---\n{}", manifest.collect::<String>()))?;
    // To validate, kubectl can spend seconds of CPU time on the CRDs' schemas for each object.
    managed.fixture.kubectl(&["create", "--validate=false", "-f", &file.display().to_string()])?;
    println!("  {MANY} topics: applied in {:.1} s", started.elapsed().as_secs_f64());

    let started = Instant::now();
    managed.fixture.start_operator()?;
    let address = managed.fixture.operator_http()?;
    // Listing the topics would slow down the API server, so read the operator's metric.
    let line = format!("ottla_operator_topics{{state=\"ready\"}} {}\n", MANY + 1);
    wait::until("a thousand topics", 2 * LIMIT, || {
        Ok(http::get(address, "/metrics").is_ok_and(|page| page.contains(&line)).then_some(()))
    })?;
    let took = started.elapsed();
    let memory = usage::memory(managed.fixture.operator())?;
    let allocated_bytes = usage::allocated_bytes(managed.fixture.operator())?;
    let cpu = usage::cpu(managed.fixture.operator())?;
    timing::record(&format!("operator: start to {MANY} Ready topics"), took, MANY_TARGET);
    println!(
        "  the operator used {:.1} s of CPU time, and has allocated {:.1} MiB of its RSS of {:.1} MiB",
        cpu.total().as_secs_f64(),
        allocated_bytes as f64 / f64::from(1 << 20),
        memory.resident as f64 / f64::from(1 << 20)
    );
    let count = managed.kafka(move |client| async move { Ok(client.all_topics().await?.topics.len()) })?;
    ensure!(count >= MANY, "Kafka has {count} topics");
    let states = "jsonpath={range .items[*]}{.status.conditions[?(@.type==\"Ready\")].status}{\"\\n\"}{end}";
    let states = managed.fixture.kubectl(&["get", "kafkatopics", "-o", states])?;
    let ready = states.lines().filter(|state| *state == "True").count();
    ensure!(ready == MANY + 1, "{ready} resources are ready");
    ensure!(allocated_bytes <= ALLOCATED_BYTES_MAX, "the operator has allocated {allocated_bytes} bytes");
    Ok(())
}

fn altered(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic("orders", "config: {retention.ms: 5000, cleanup.policy: delete}"))?;
    managed.wait("orders", "Ready")?;
    managed.check_live("orders", 1, &[("retention.ms", "5000"), ("cleanup.policy", "delete")])?;
    managed.apply(&topic("orders", "partitions: 3, config: {retention.ms: 6000, segment.ms: 70000}"))?;
    managed.wait("orders", "Ready")?;
    managed.check_live("orders", 3, &[("retention.ms", "6000"), ("segment.ms", "70000")])?;

    let status = &managed.find("orders")?.context("no orders")?["status"];
    let live = managed.live("orders")?.context("no topic")?.0;
    ensure!(
        status["partitions"] == 3 && status["topicId"] == live.id.to_string().as_str(),
        "the status is {status:#}"
    );
    Ok(())
}

fn rejected(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic("orders", "partitions: 2"))?;
    managed.wait_stalled("orders", "NotPossible", &["spec.partitions", "3 partitions"])?;
    managed.wait_event("orders", "NotPossible")?;
    managed.apply(&topic("orders", "partitions: 3, replicas: 2"))?;
    managed.wait_stalled("orders", "KafkaRefuses", &["spec.replicas", "the cluster has 1"])?;
    managed.apply(&topic("orders", "partitions: 3, config: {retention.ms: soon}"))?;
    managed.wait_stalled("orders", "KafkaRefuses", &["spec.config.retention.ms", "soon"])?;
    managed.apply(&topic("orders", "partitions: 3, config: {retention.ms: 6000}"))?;
    managed.wait("orders", "Ready")?;
    managed.check_live("orders", 3, &[("retention.ms", "6000")])?;

    managed.create("stock_eu", 1)?;
    managed.apply(&topic("stock.eu", "partitions: 1"))?;
    managed.wait_stalled("stock.eu", "KafkaRefuses", &["spec.topicName", "stock_eu"])?;
    managed.apply(&topic("wide", "partitions: 1, replicas: 9"))?;
    managed.wait_stalled("wide", "KafkaRefuses", &["spec.replicas"])?;
    for name in ["stock.eu", "wide"] {
        let finalizers = &managed.find(name)?.context("no resource")?["metadata"]["finalizers"];
        ensure!(finalizers.is_null(), "{name} has no topic and the finalizers {finalizers}");
        managed.fixture.kubectl(&["delete", "kafkatopic", name])?;
    }
    managed.delete("stock_eu")
}

fn adopted(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.create("theirs", 2)?;
    managed.set("theirs", "retention.ms", "7000")?;
    managed.apply(&topic("theirs", "partitions: 3"))?;
    managed.wait_stalled("theirs", "TopicExists", &["spec.adopt"])?;
    managed.check_live("theirs", 2, &[("retention.ms", "7000")])?;
    managed.apply(&topic("theirs", "partitions: 3, adopt: true"))?;
    managed.wait("theirs", "Ready")?;
    managed.wait_event("theirs", "Adopted")?;
    managed.check_live("theirs", 3, &[])
}

fn duplicates(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic("first", "topicName: Shared, partitions: 2"))?;
    managed.wait("first", "Ready")?;
    managed.apply(&topic("second", "topicName: Shared, partitions: 2, adopt: true"))?;
    managed.wait_stalled("second", "TopicTaken", &["'first'", "spec.topicName"])?;
    let before = managed.live("Shared")?.context("no topic")?.0.id;
    managed.fixture.kubectl(&["delete", "kafkatopic", "first"])?;
    managed.wait("second", "Ready")?;
    let after = managed.live("Shared")?.context("the topic was deleted with its first resource")?.0.id;
    ensure!(before == after, "the topic was deleted and created again");
    Ok(())
}

/// One periodic reconciliation finds all changes, so the scenario waits only once.
fn drift(managed: &mut ManagedTopics<'_>) -> Result<()> {
    let names = ["changed", "grown", "lost", "replaced"];
    managed.apply(&names.map(|name| topic(name, "partitions: 2, config: {retention.ms: 5000}")).concat())?;
    for name in names {
        managed.wait(name, "Ready")?;
    }
    let before = managed.versions(&names)?;
    managed.set("changed", "retention.ms", "1")?;
    managed.set("changed", "segment.ms", "70000")?;
    let growth = [NewPartitions { topic: "grown".to_owned(), count: 5, assignments: None }];
    managed.kafka(
        move |client| async move { Ok(client.create_partitions(&growth, false).await.remove(0).1?) },
    )?;
    managed.delete("lost")?;
    managed.delete("replaced")?;
    managed.create("replaced", 2)?;

    let started = Instant::now();
    wait::until_slowly("the next periodic reconciliation", DRIFT_TARGET + LIMIT, || {
        let grown = managed.find("grown")?.context("no resource")?;
        Ok(condition(&grown, "Stalled"))
    })?;
    timing::record("operator: topic drift to its detection", started.elapsed(), DRIFT_TARGET);
    managed.wait_stalled("grown", "NotPossible", &["5 partitions", "shrink to 2"])?;
    for (name, reason) in [("changed", "Drift"), ("lost", "TopicLost"), ("replaced", "TopicReplaced")] {
        managed.wait_event(name, reason)?;
        managed.check_live(name, 2, &[("retention.ms", "5000")])?;
        let (_, message) = managed.wait(name, "Ready")?;
        ensure!(message.contains("it is a new topic") == (name != "changed"), "{name}: {message}");
    }
    managed.apply(&topic("grown", "partitions: 5, config: {retention.ms: 5000}"))?;
    managed.wait("grown", "Ready")?;
    let after = managed.versions(&names)?;
    let written = before.iter().filter(|(name, version)| after.get(*name) != Some(version)).count();
    ensure!(written == 0 && before.len() >= MANY, "{written} of {} resources were written", before.len());
    Ok(())
}

/// Each round creates topics, alters half of the previous round's and deletes the rest. The operator is killed meanwhile,
/// later in each round.
fn killed(managed: &mut ManagedTopics<'_>) -> Result<()> {
    const TOPICS: usize = 10;
    let name = |round: usize, number: usize| format!("killed-{round}-{number}");
    // Without a topic ID in its status, a resource cannot show that the topic is its own, and may keep it.
    let mut doubtful = BTreeSet::new();
    for round in 0..KILLS {
        let new = (0..TOPICS).map(|number| topic(&name(round, number), "partitions: 1"));
        let before = round.checked_sub(1);
        let altered = before
            .iter()
            .flat_map(|before| (0..TOPICS / 2).map(|number| topic(&name(*before, number), "partitions: 2")));
        let manifest: String = altered.chain(new).collect();
        let gone: Vec<String> = before
            .iter()
            .flat_map(|before| (TOPICS / 2..TOPICS).map(|number| name(*before, number)))
            .collect();
        // Every other round deletes only resources that have their topics' IDs.
        for name in gone.iter().filter(|_| round.is_multiple_of(2)) {
            managed.wait(name, "Ready")?;
        }
        let without_id = "jsonpath={range .items[*]}{.metadata.name}={.status.topicId} {end}";
        let listed = managed.fixture.kubectl(&["get", "kafkatopics", "-o", without_id])?;
        let unconfirmed = listed.split_whitespace().filter_map(|entry| entry.strip_suffix('='));
        doubtful.extend(unconfirmed.map(str::to_owned).filter(|name| gone.contains(name)));

        let started = Instant::now();
        let moment = Duration::from_millis(round as u64 * 40);
        let kubernetes = managed.fixture.kubernetes();
        let operator = ProcessId::from_pid(managed.fixture.operator())?;
        let changes = || -> Result<()> {
            if !gone.is_empty() {
                let mut delete = vec!["-n", NAMESPACE, "delete", "kafkatopic", "--wait=false"];
                delete.extend(gone.iter().map(String::as_str));
                kubernetes.kubectl(&delete)?.success("kubectl delete")?;
            }
            kubernetes.apply(&manifest)
        };

        std::thread::scope(|scope| {
            let changes = scope.spawn(changes);
            wait::until("a moment", LIMIT, || Ok((started.elapsed() >= moment).then_some(())))?;
            operator.signal(Signal::KILL)?;
            changes.join().map_err(|_| anyhow::anyhow!("a thread panicked"))?
        })?;
        managed.fixture.kill_operator()?;
        managed.fixture.start_operator()?;
    }

    let expected: BTreeMap<String, usize> = (0..KILLS)
        .flat_map(|round| (0..TOPICS).map(move |number| (round, number)))
        .filter(|(round, number)| *round == KILLS - 1 || *number < TOPICS / 2)
        .map(|(round, number)| (name(round, number), if round == KILLS - 1 { 1 } else { 2 }))
        .collect();
    let mut found = BTreeMap::new();
    let waited = wait::until_slowly("all topics to match their specs", LIMIT, || {
        let list = managed.fixture.kubernetes().get(&["-n", NAMESPACE, "kafkatopics"])?.unwrap_or_default();
        let ours = list["items"].as_array().map(Vec::as_slice).unwrap_or_default().iter();
        let named = ours.filter_map(|one| Some((one["metadata"]["name"].as_str()?.to_owned(), one)));
        let ready = |one: &Value| condition(one, "Ready").and_then(|_| one["status"]["partitions"].as_u64());
        found = named
            .filter(|(name, _)| name.starts_with("killed-"))
            .map(|(name, one)| (name, ready(one).unwrap_or_default() as usize))
            .collect();
        Ok((found == expected).then_some(()))
    });
    waited.with_context(|| format!("{found:?}"))?;
    ensure!(doubtful.len() < (KILLS - 1) * TOPICS / 2, "no topic was certain to be deleted");
    let live = managed.kafka(|client| async move {
        let topics = client.all_topics().await?.topics.clone();
        let ours =
            topics.into_iter().filter(|(name, _)| name.starts_with("killed-") && !doubtful.contains(name));
        Ok(ours.map(|(name, topic)| (name, topic.partitions.len())).collect::<BTreeMap<_, _>>())
    })?;
    ensure!(live == expected, "Kafka has the topics {live:?}");
    Ok(())
}

fn deleted(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.create("foreign", 1)?;
    managed.apply(&(topic("ours", "partitions: 1") + &topic("foreign", "partitions: 1")))?;
    managed.wait("ours", "Ready")?;
    managed.wait("foreign", "Stalled")?;
    managed.fixture.kubectl(&["delete", "kafkatopic", "ours", "foreign"])?;
    ensure!(managed.live("ours")?.is_none(), "the topic has outlived its resource");
    ensure!(managed.live("foreign")?.is_some(), "a topic that the resource did not own was deleted");
    Ok(())
}

fn retained(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic_with_defaults("kept", "config: {retention.ms: -1}"))?;
    managed.wait("kept", "Ready")?;
    let before = managed.live("kept")?.context("no topic")?.0.id;
    managed.fixture.kubectl(&["delete", "kafkatopic", "kept"])?;

    let listed = "--for=jsonpath={.status.unmanaged.retainedTopics.largest[?(@.name==\"kept\")].sizeBytes}=0";
    managed.fixture.kubectl(&["wait", &format!("kafkacluster/{CLUSTER}"), listed, "--timeout=120s"])?;

    managed.apply(&topic_with_defaults("renamed", "topicName: kept"))?;
    managed.wait_stalled("renamed", "DeletesRecords", &["retention.ms changes from -1 to its default"])?;
    managed.apply(&topic_with_defaults("renamed", "topicName: kept, config: {retention.ms: -1}"))?;
    managed.wait("renamed", "Ready")?;

    ensure!(managed.live("kept")?.context("no topic")?.0.id == before, "the topic was created again");
    Ok(())
}

fn orphaned(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&(topic("left", "partitions: 1") + &topic("together", "partitions: 1")))?;
    managed.wait("left", "Ready")?;
    managed.wait("together", "Ready")?;

    // Like `kubectl delete -f` of a file with both. The operator gets both events at once, so its cache of clusters is
    // stale and it has to query the API server.
    let operator = ProcessId::from_pid(managed.fixture.operator())?;
    operator.signal(Signal::STOP)?;

    let cluster = format!("kafkacluster/{CLUSTER}");
    let deleted = managed.fixture.kubectl(&["delete", "--wait=false", &cluster, "kafkatopic/together"]);
    operator.signal(Signal::CONT)?;
    deleted?;
    managed.fixture.kubectl(&["wait", "kafkatopic/together", "--for=delete", "--timeout=120s"])?;
    ensure!(managed.live("together")?.is_some(), "a topic was deleted together with its cluster");

    let (reason, _) = managed.wait("left", "Reconciling")?;
    ensure!(reason == "ClusterNotFound" || reason == "ClusterDeleted", "{reason}");
    let started = Instant::now();

    // `kubectl delete --all` would send one rate-limited request per resource.
    let all = format!("/apis/ottla.dev/v1alpha1/namespaces/{NAMESPACE}/kafkatopics");
    managed.fixture.kubectl(&["delete", "--raw", &all])?;
    wait::until_slowly("the deletion of all KafkaTopics", LIMIT, || {
        Ok(managed.fixture.kubectl(&["get", "kafkatopics", "-o", "name"])?.trim().is_empty().then_some(()))
    })?;
    println!("  all released in {:.1} s", started.elapsed().as_secs_f64());
    ensure!(managed.live("left")?.is_some(), "a topic was deleted although its cluster was already gone");
    Ok(())
}

/// `kubectl delete -f crds` deletes all resources, but no records.
fn definition_deleted(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.apply(&topic("precious", "partitions: 1"))?;
    managed.wait("precious", "Ready")?;
    managed.fixture.kubectl(&["delete", "crd", "kafkatopics.ottla.dev", "--timeout=120s"])?;
    let crds = managed.context.root().join("crds").display().to_string();
    managed.fixture.kubectl(&["apply", "-f", &crds])?;
    managed.fixture.kubectl(&["wait", "--for=condition=Established", "crd", "--all", "--timeout=120s"])?;
    ensure!(managed.live("precious")?.is_some(), "the topic was deleted with its CRD");
    Ok(())
}

/// The namespace's topics and its cluster are deleted in any order. The operator runs with cluster-wide credentials,
/// because Roles in the namespace are deleted with it.
fn namespace_deleted(managed: &mut ManagedTopics<'_>) -> Result<()> {
    managed.fixture.stop_operator()?;
    let dir = managed.context.scratch("cluster-wide")?;
    let mut command = Command::new(managed.context.operator()?);
    command.env("KUBECONFIG", managed.fixture.kubernetes().kubeconfig());
    command.args(["--image", "ottla:1", "--lease-namespace", "default", "--http", "127.0.0.1:0"]);
    command.args(["--name", "cluster-wide", "--log-format", "text"]);
    let operator = Process::spawn("ottla-operator", &mut command, &dir.join("log"))?;

    managed.apply(&(managed.fixture.cluster("") + "\n---\n" + &topic("kept", "partitions: 1")))?;
    managed.fixture.start_pod()?;
    managed
        .wait("kept", "Ready")
        .with_context(|| std::fs::read_to_string(operator.log()).unwrap_or_default())?;
    let deleted =
        managed.fixture.kubernetes().kubectl(&["delete", "namespace", NAMESPACE, "--timeout=120s"])?;
    deleted
        .success("kubectl delete namespace")
        .with_context(|| std::fs::read_to_string(operator.log()).unwrap_or_default())?;
    ensure!(managed.live("kept")?.is_some(), "the topic was deleted with its namespace");
    Ok(())
}
