//! The operator fixture with a secured broker, and the scenarios' helpers.
//!
//! Without a kubelet, [`SecuredCluster::mount`] copies the listeners' files and the refused certificates to the broker.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::{Client, ClientConfig, QuotaEntity};
use env::machine::Machine;
use security::acl::AclFilter;
use serde_json::{Value, json};

use crate::harness::broker::CLUSTER_ID;
use crate::harness::broker::certificates::Certificates;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::kubernetes::operator_fixture::{CLUSTER, Fixture, NAMESPACE, Setup, condition};
use crate::harness::ottla::Ottla;
use crate::harness::process::Output;
use crate::harness::wait;

pub(super) const LIMIT: Duration = Duration::from_secs(180);
pub(super) const SCRAM: &str = "authentication: {type: scram-sha-512}";
pub(super) const TLS: &str = "authentication: {type: tls}";

/// The keys of the Secret that pods mount.
const SCRAM_KEYSTORE: &str = "scram.pem";
const MUTUAL_KEYSTORE: &str = "mutual.pem";
const MUTUAL_TRUSTSTORE: &str = "mutual-clients.crt";

/// The decoded values of a Secret.
pub(super) type Data = BTreeMap<String, String>;

/// The operator's cluster with a SCRAM listener, a mutual TLS listener and authorization.
pub(super) struct SecuredCluster<'a> {
    context: &'a Context,
    pub(super) fixture: Fixture,
    /// The broker's files.
    dir: PathBuf,
    scram: Port,
    mutual: Port,
    /// Every password and key that a scenario has read.
    pub(super) seen: BTreeSet<String>,
}

/// A `KafkaUser` of the cluster. `id` is `NAME` or `NAMESPACE/NAME`; `spec` is the rest of its spec in YAML's flow style.
pub(super) fn user(id: &str, spec: &str) -> String {
    resource("KafkaUser", id, spec)
}

/// The same for any kind.
pub(super) fn resource(kind: &str, id: &str, spec: &str) -> String {
    let (namespace, name) = split(id);
    format!(
        "---\napiVersion: ottla.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}, namespace: {namespace}}}\n\
         spec: {{cluster: {CLUSTER}, clusterNamespace: {NAMESPACE}, {spec}}}\n"
    )
}

/// An `authorization` that allows `Write` on topics with these prefixes.
pub(super) fn writes(prefixes: &[&str]) -> String {
    let rule = |prefix| {
        format!("{{resource: {{type: topic, name: {prefix}, patternType: prefix}}, operations: [Write]}}")
    };
    format!(
        "authorization: {{type: simple, acls: [{}]}}",
        prefixes.iter().map(rule).collect::<Vec<_>>().join(", ")
    )
}

fn split(id: &str) -> (&str, &str) {
    id.split_once('/').unwrap_or((NAMESPACE, id))
}

impl<'a> SecuredCluster<'a> {
    /// A ready cluster with the topics `shop.orders` and `billing`.
    pub(super) fn new(context: &'a Context) -> Result<Self> {
        let dir = context.scratch("users")?;
        let scram = Port::reserve()?;
        let mutual = Port::reserve()?;

        // The broker starts before the operator has issued anything.
        let Certificates { keystore, truststore } = Certificates::issue()?;
        let mut settings = vec![
            (
                "authorizer.class.name".to_owned(),
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer".to_owned(),
            ),
            ("super.users".to_owned(), "User:ANONYMOUS".to_owned()),
            ("ottla.internal.listeners".to_owned(), "REPLICATION".to_owned()),
            ("listener.name.scram.sasl.enabled.mechanisms".to_owned(), "SCRAM-SHA-512".to_owned()),
            ("listener.name.mutual.ssl.client.auth".to_owned(), "required".to_owned()),
            (
                "listener.name.mutual.ottla.ssl.refused.serials.location".to_owned(),
                dir.join("serials").display().to_string(),
            ),
        ];

        for (store, file, text) in [
            ("scram.ssl.keystore", SCRAM_KEYSTORE, &keystore),
            ("mutual.ssl.keystore", MUTUAL_KEYSTORE, &keystore),
            ("mutual.ssl.truststore", MUTUAL_TRUSTSTORE, &truststore),
        ] {
            std::fs::write(dir.join(file), text)?;
            settings.push((format!("listener.name.{store}.type"), "PEM".to_owned()));
            settings.push((format!("listener.name.{store}.location"), dir.join(file).display().to_string()));
        }

        let listeners = vec![("SCRAM", "SASL_SSL", scram.number()), ("MUTUAL", "SSL", mutual.number())];
        let fixture = Fixture::with(context, &Setup { listeners, settings, is_cluster_wide: true })?;
        let secured = SecuredCluster { context, fixture, dir, scram, mutual, seen: BTreeSet::new() };
        secured.create_cluster()?;
        secured.apply(
            &["shop.orders", "billing"].map(|name| resource("KafkaTopic", name, "partitions: 1")).concat(),
        )?;
        secured.fixture.kubectl(&[
            "wait",
            "kafkatopic",
            "--all",
            "--for=condition=Ready",
            "--timeout=120s",
        ])?;
        Ok(secured)
    }

    pub(super) fn create_cluster(&self) -> Result<()> {
        // The broker is formatted already, so the cluster takes its ID.
        let labels = json!({"app.kubernetes.io/managed-by": "ottla-operator", "ottla.dev/cluster": CLUSTER});
        let metadata =
            json!({"name": format!("{CLUSTER}-identity"), "namespace": NAMESPACE, "labels": labels});
        let identity = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"clusterId": CLUSTER_ID}});
        self.apply(&identity.to_string())?;

        let listener = |name: &str, port: &Port, authentication: &str| {
            format!(
                "  - {{name: {name}, port: {}, type: internal, tls: true, authentication: {{type: {authentication}}}, \
                 certificate: {{alternativeNames: [127.0.0.1]}}}}\n",
                port.number()
            )
        };

        let more = listener("scram", &self.scram, "scram-sha-512")
            + &listener("mutual", &self.mutual, "tls")
            + "  authorization: {type: simple, superUsers: [admin]}";
        self.apply(&self.fixture.cluster(&more))?;
        self.fixture.start_pod()?;
        self.fixture.wait_cluster("Ready")?;
        self.mount()
    }

    /// Gives the broker what a pod would mount.
    pub(super) fn mount(&self) -> Result<()> {
        let mut files = self.read_secret(&format!("{CLUSTER}-listeners"))?;
        let refused = self.find("configmap", &format!("{CLUSTER}-refused-certificates"))?.unwrap_or_default();
        files
            .insert("serials".to_owned(), refused["data"]["serials"].as_str().unwrap_or_default().to_owned());
        for (name, text) in files {
            std::fs::write(self.dir.join("new"), text)?;
            std::fs::rename(self.dir.join("new"), self.dir.join(name))?;
        }
        Ok(())
    }

    pub(super) fn apply(&self, manifest: &str) -> Result<()> {
        self.fixture.kubernetes().apply(manifest)
    }

    pub(super) fn find(&self, kind: &str, id: &str) -> Result<Option<Value>> {
        let (namespace, name) = split(id);
        self.fixture.kubernetes().get(&["-n", namespace, kind, name])
    }

    pub(super) fn delete(&self, id: &str) -> Result<()> {
        let (namespace, name) = split(id);
        self.fixture.kubectl(&["-n", namespace, "delete", "kafkauser", name, "--timeout=120s"]).map(drop)
    }

    /// Waits until a user has this reason for its current generation, and returns the message.
    pub(super) fn wait(&self, id: &str, reason: &str) -> Result<String> {
        self.wait_for("kafkauser", id, reason)
    }

    /// The same for any kind.
    pub(super) fn wait_for(&self, kind: &str, id: &str, reason: &str) -> Result<String> {
        let mut object = Value::Null;
        let found = wait::until_slowly(&format!("{id} to report {reason}"), LIMIT, || {
            object = self.find(kind, id)?.unwrap_or_default();
            let found =
                ["Ready", "Stalled", "Reconciling"].into_iter().find_map(|state| condition(&object, state));
            Ok(found.filter(|(found, _)| found == reason).map(|(_, message)| message))
        });
        found.with_context(|| format!("{:#}\n{}", object["status"], self.fixture.log_tail()))
    }

    pub(super) fn wait_event(&self, id: &str, reason: &str) -> Result<()> {
        let (namespace, name) = split(id);
        let about = format!("involvedObject.name={name},reason={reason}");
        wait::until_slowly(&format!("an event {reason} of {id}"), LIMIT, || {
            let events = self.fixture.kubectl(&[
                "-n",
                namespace,
                "get",
                "events",
                "--field-selector",
                &about,
                "-o",
                "name",
            ])?;
            Ok((!events.trim().is_empty()).then_some(()))
        })
    }

    /// Applies a user, waits until it is ready, and returns its Secret.
    pub(super) fn create(&mut self, id: &str, spec: &str) -> Result<Data> {
        self.apply(&user(id, spec))?;
        self.wait(id, "Ready")?;
        self.secret(id)
    }

    pub(super) fn read_secret(&self, id: &str) -> Result<Data> {
        let secret = self.find("secret", id)?.with_context(|| format!("there is no Secret {id}"))?;
        let decode = |(key, value): (&String, &Value)| {
            let bytes = BASE64_STANDARD.decode(value.as_str().unwrap_or_default())?;
            Ok((key.clone(), String::from_utf8_lossy(&bytes).into_owned()))
        };
        secret["data"].as_object().into_iter().flatten().map(decode).collect()
    }

    /// A user's Secret. Its password or key is added to [`SecuredCluster::seen`].
    pub(super) fn secret(&mut self, id: &str) -> Result<Data> {
        let data = self.read_secret(id)?;
        self.seen.extend(data.get("password").cloned());
        self.seen.extend(data.get("user.key").and_then(|key| key.lines().nth(2)).map(str::to_owned));
        Ok(data)
    }

    /// Waits until a user's Secret has another `client.properties` than `old`.
    pub(super) fn renewed(&mut self, id: &str, old: &Data) -> Result<Data> {
        wait::until_slowly(&format!("new credentials of {id}"), LIMIT, || {
            let is_new = |new: &Data| new.get("client.properties") != old.get("client.properties");
            Ok(self.secret(id).ok().filter(is_new))
        })
    }

    /// Produces with nothing but a Secret's `client.properties`, and the loopback address of its listener.
    fn produce(&self, secret: &Data, topic: &str) -> Result<Output> {
        let file = self.dir.join("client.properties");
        std::fs::write(&file, secret.get("client.properties").context("no client.properties")?)?;
        let (_, port) = secret["bootstrap.servers"].rsplit_once(':').context("no port")?;
        Ottla::new(self.context)?
            .args(["produce", topic, "--request-timeout", "3s"])
            .bootstrap_server(&format!("127.0.0.1:{port}"))
            .command_config(file)
            .input("record\n")
            .limit(LIMIT)
            .output()
    }

    /// Waits until a Secret can produce to a topic.
    pub(super) fn can_write(&self, secret: &Data, topic: &str) -> Result<()> {
        self.produces(secret, topic, |output| output.status.success())
    }

    /// Waits until a Secret fails to produce to a topic, with `word` in its error.
    pub(super) fn cannot_write(&self, secret: &Data, topic: &str, word: &str) -> Result<()> {
        self.produces(secret, topic, |output| {
            !output.status.success() && output.stderr.to_lowercase().contains(word)
        })
    }

    fn produces(&self, secret: &Data, topic: &str, is_expected: impl Fn(&Output) -> bool) -> Result<()> {
        let mut last = String::new();
        let waited = wait::until_slowly(&format!("the outcome of producing to {topic}"), LIMIT, || {
            let output = self.produce(secret, topic)?;
            last = format!("{}: {}", output.status, output.text());
            ensure!(output.status.code() != Some(2), "the command line is invalid");
            Ok(is_expected(&output).then_some(()))
        });
        waited.context(last)
    }

    /// Runs `work` with the client of a super user.
    pub(super) fn kafka<T, F>(&self, work: impl FnOnce(Client<Machine>) -> F + Send + 'static) -> Result<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T>> + Send,
    {
        let config = ClientConfig {
            bootstrap: vec![self.fixture.bootstrap()],
            deadline: LIMIT,
            ..ClientConfig::default()
        };
        env::machine::run(1, |machine| async move { work(Client::new(machine, config)?).await })?
    }

    /// Waits until Kafka has the expected numbers of credentials, ACLs and quotas for a principal.
    pub(super) fn has(&self, name: &str, expected: [usize; 3]) -> Result<()> {
        let mut found = [0; 3];
        let waited = wait::until_slowly(&format!("{name} to have {expected:?}"), LIMIT, || {
            let name = name.to_owned();
            found = self.kafka(|client| async move {
                let filter = AclFilter { principal: Some(format!("User:{name}")), ..AclFilter::default() };
                Ok([
                    client.describe_scram_credentials().await?.get(&name).map_or(0, BTreeMap::len),
                    client.describe_acls(&filter).await?.len(),
                    client
                        .describe_client_quotas()
                        .await?
                        .get(&QuotaEntity::user(&name))
                        .map_or(0, BTreeMap::len),
                ])
            })?;
            Ok((found == expected).then_some(()))
        });
        waited.with_context(|| format!("it has {found:?} credentials, ACLs and quotas"))
    }

    /// Sets the cluster's `userNamespaces`, which are given as JSON.
    pub(super) fn grant(&self, grants: &str) -> Result<()> {
        let patch = format!(r#"{{"spec": {{"userNamespaces": {grants}}}}}"#);
        self.fixture.kubectl(&["patch", "kafkacluster", CLUSTER, "--type=merge", "-p", &patch]).map(drop)
    }

    /// Fails unless the API server rejects a manifest with an error that contains `words`.
    pub(super) fn refuses(&self, manifest: &str, words: &str) -> Result<()> {
        let error = format!("{:#}", self.apply(manifest).err().context("the manifest was accepted")?);
        ensure!(error.contains(words), "the output lacks '{words}': {error}");
        Ok(())
    }
}
