//! The operator, its API server and the external Kafka, with the steps that scenarios are written in.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::kafka::{ExternalKafka, Version};
use crate::harness::context::Context;
use crate::harness::kubernetes::operator_fixture::{Fixture, NAMESPACE, Setup};
use crate::harness::ottla::Ottla;
use crate::harness::{wait, yaml};

pub(super) const LIMIT: Duration = Duration::from_secs(120);
/// The name of the `KafkaExternalCluster`, and of its Secret.
pub(super) const LEGACY: &str = "legacy";
/// The operator's user in Kafka.
pub(super) const LOGIN: &str = "ottla";
pub(super) const PASSWORD: &str = "the operator's password";

/// The ACLs that docs/concepts/external-clusters.md asks for.
pub(super) const CLUSTER_ACLS: &str =
    "--allow ottla --cluster --operation describe,alter,describeconfigs,alterconfigs";
const TOPIC_ACLS: &str =
    "--allow ottla --topic * --operation describe,describeconfigs,create,alter,alterconfigs,delete";
const GROUP_ACLS: &str = "--allow ottla --group * --operation describe,describeconfigs,alterconfigs";

/// An Apache Kafka, and an operator that manages it as a `KafkaExternalCluster`.
pub(super) struct ExternalCluster<'a> {
    pub(super) context: &'a Context,
    pub(super) fixture: Fixture,
    pub(super) kafka: ExternalKafka,
    trigger_count: Cell<u32>,
}

impl<'a> ExternalCluster<'a> {
    pub(super) fn start(context: &'a Context, version: Version) -> Result<Self> {
        let kafka = ExternalKafka::launch(context, version)?;
        let fixture = Fixture::with(context, &Setup { is_cluster_wide: true, ..Setup::default() })?;
        kafka.wait_until_ready()?;
        let external = Self { context, fixture, kafka, trigger_count: Cell::new(0) };

        external.set_password(LOGIN, PASSWORD)?;
        for acls in [CLUSTER_ACLS, TOPIC_ACLS, GROUP_ACLS] {
            external.admin(&format!("acls add {acls}"))?;
        }

        // The password ends as `echo` would write it.
        let values = json!({"ca.crt": external.kafka.ca.certificate, "password": format!("{PASSWORD}\n")});
        external.apply_credentials(LEGACY, &values)?;
        Ok(external)
    }

    /// Applies a Secret that an external cluster may use.
    pub(super) fn apply_credentials(&self, name: &str, values: &Value) -> Result<()> {
        let metadata =
            json!({"name": name, "namespace": NAMESPACE, "labels": {"ottla.dev/mirror-credentials": "true"}});
        let secret =
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": values});
        self.fixture.kubernetes().apply(&secret.to_string())
    }

    /// Applies the external cluster with these further fields, and waits until it is ready.
    pub(super) fn configure(&self, fields: &str) -> Result<()> {
        self.apply_cluster(LEGACY, fields)?;
        self.expect("okec/legacy", "Ready", "connected").map(drop)
    }

    /// Applies an external cluster for the Kafka. `fields` replace those of the usual connection.
    pub(super) fn apply_cluster(&self, name: &str, fields: &str) -> Result<()> {
        let password = json!({"name": LEGACY, "key": "password"});
        let connection = json!({
            "bootstrapServers": self.kafka.scram_address(),
            "tls": {"ca": {"name": LEGACY, "key": "ca.crt"}},
            "authentication": {"type": "scram-sha-512", "username": LOGIN, "password": password},
            "mode": "Manage",
        });
        self.apply_spec(NAMESPACE, "KafkaExternalCluster", name, connection, fields)
    }

    /// Has every resource reconciled now, by a change of the cluster's spec that concerns none.
    pub(super) fn trigger(&self) -> Result<()> {
        let count = self.trigger_count.replace(self.trigger_count.get() + 1);
        self.patch(
            "okec/legacy",
            &format!("mirrorNamespaces: [{{namespace: n{count}, prefixes: [n], access: [Read]}}]"),
        )
    }

    /// Applies a resource of the external cluster. `fields` are the rest of its spec, in YAML's flow style.
    pub(super) fn apply(&self, kind: &str, name: &str, fields: &str) -> Result<()> {
        // The scenarios show that only `allowDeletion` and the topic's ID keep it from being deleted.
        let policy = (kind == "KafkaTopic").then_some("Delete");
        self.apply_spec(NAMESPACE, kind, name, json!({"cluster": LEGACY, "deletionPolicy": policy}), fields)
    }

    pub(super) fn apply_spec(
        &self,
        namespace: &str,
        kind: &str,
        name: &str,
        mut spec: Value,
        fields: &str,
    ) -> Result<()> {
        let known = spec.as_object_mut().context("a spec is an object")?;
        known.extend(yaml::from_str::<serde_json::Map<String, Value>>(&format!("{{{fields}}}"))?);
        known.retain(|_, value| !value.is_null());

        let metadata = json!({"name": name, "namespace": namespace});
        let resource =
            json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec});
        self.fixture.kubernetes().apply(&resource.to_string())
    }

    /// Merges fields into a spec.
    pub(super) fn patch(&self, resource: &str, fields: &str) -> Result<()> {
        let patch: Value = yaml::from_str(&format!("spec: {{{fields}}}"))?;
        self.kubectl(&format!("patch {resource} --type=merge -p '{patch}'")).map(drop)
    }

    /// Runs kubectl in the cluster's namespace, unless the command names another.
    pub(super) fn kubectl(&self, command: &str) -> Result<String> {
        let words = shlex::split(command).context("unbalanced quotes")?;
        self.fixture.kubectl(&Vec::from_iter(words.iter().map(String::as_str)))
    }

    /// Waits until the current spec's condition `Ready` has this reason, and `text` in its message. Returns the status.
    pub(super) fn expect(&self, resource: &str, reason: &str, text: &str) -> Result<Value> {
        let mut status = Value::Null;
        let waited =
            wait::until_slowly(&format!("{resource} to report {reason} with '{text}'"), LIMIT, || {
                let mut object: Value =
                    serde_json::from_str(&self.kubectl(&format!("get {resource} -o json"))?)?;
                status = object["status"].take();

                let matches = |condition: &Value| {
                    let has_text =
                        condition["message"].as_str().is_some_and(|message| message.contains(text));
                    condition["type"] == "Ready" && condition["reason"] == reason && has_text
                };
                let is_current = status["observedGeneration"] == object["metadata"]["generation"];
                Ok((is_current && status["conditions"].as_array().into_iter().flatten().any(matches))
                    .then_some(()))
            });
        waited.with_context(|| status.to_string())?;
        Ok(status)
    }

    /// Waits for an event about a resource.
    pub(super) fn expect_event(&self, name: &str, text: &str) -> Result<()> {
        wait::until_slowly(&format!("an event of {name} with '{text}'"), LIMIT, || {
            let events = self.kubectl(&format!("get events --field-selector involvedObject.name={name}"))?;
            Ok(events.contains(text).then_some(()))
        })
    }

    pub(super) fn secret_value(&self, name: &str, key: &str) -> Result<String> {
        let secret: Value = serde_json::from_str(&self.kubectl(&format!("get secret {name} -o json"))?)?;
        let encoded =
            secret["data"][key].as_str().with_context(|| format!("the Secret {name} has no {key}"))?;
        Ok(String::from_utf8(BASE64_STANDARD.decode(encoded)?)?)
    }

    /// Runs `ottla` with this standard input.
    pub(super) fn ottla(&self, command: &str, input: &str) -> Result<String> {
        let arguments = shlex::split(command).context("unbalanced quotes")?;
        Ok(Ottla::new(self.context)?.args(arguments).input(input).run()?.stdout)
    }

    /// Runs `ottla` as the Kafka's administrator.
    pub(super) fn admin(&self, command: &str) -> Result<String> {
        self.ottla(&format!("{command} -b {}", self.kafka.admin_address()), "")
    }

    pub(super) fn set_password(&self, user: &str, password: &str) -> Result<()> {
        self.ottla(&format!("users set {user} -b {}", self.kafka.admin_address()), password).map(drop)
    }

    /// Waits until the output of the administrator's command has `text`.
    pub(super) fn kafka_has(&self, command: &str, text: &str) -> Result<()> {
        wait::until_slowly(&format!("'{text}' in {command}"), LIMIT, || {
            Ok(self.admin(command)?.contains(text).then_some(()))
        })
    }

    /// Waits until it no longer has.
    pub(super) fn kafka_lacks(&self, command: &str, text: &str) -> Result<()> {
        wait::until_slowly(&format!("no '{text}' in {command}"), LIMIT, || {
            Ok((!self.admin(command)?.contains(text)).then_some(()))
        })
    }

    /// Runs steps during which no client may change the Kafka's metadata.
    pub(super) fn without_writes(&mut self, steps: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let count = self.kafka.writes(self.context)?.len();
        steps(self)?;

        let written = self.kafka.writes(self.context)?.split_off(count);
        ensure!(written.is_empty(), "Kafka was changed:\n{}", written.join("\n"));
        Ok(())
    }
}
