//! The repository with `examples/gitops`, the edits that the stage commits, and Flux's view of them.
//!
//! It differs from the example in two ways. Staging and production have a backup and a second user. The
//! chart is committed as rendered manifests, because Flux's helm-controller does not run here.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::servers::flux::Flux;
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};
use crate::harness::{process, wait, yaml};

pub const DEVELOPMENT: &str = "development";
pub const STAGING: &str = "staging";
pub const PRODUCTION: &str = "production";
const ENVIRONMENTS: [&str; 3] = [DEVELOPMENT, STAGING, PRODUCTION];

/// The deadline of what takes several restarts.
pub const LONG_LIMIT: Duration = Duration::from_secs(420);
const POLL: Duration = Duration::from_secs(1);

const EXAMPLE: &str = "examples/gitops";
const FLUX_NAMESPACE: &str = "flux-system";
/// The folder of the rendered chart, and the name of its Kustomization.
const OPERATOR: &str = "operator";

pub struct Fleet<'a> {
    /// The operator's namespace.
    pub lab: &'a Lab<'a>,
    pub flux: Flux,
}

impl<'a> Fleet<'a> {
    /// Starts Flux, fills the work tree and applies Flux's own resources. Nothing is committed yet.
    pub fn bootstrap(lab: &'a Lab<'a>, minio: &Minio) -> Result<Self> {
        let fleet = Fleet { lab, flux: Flux::start(lab.context, lab.kubernetes)? };
        let mut copy = Command::new("cp");
        copy.current_dir(lab.context.root()).args(["-r", "--parents", EXAMPLE]).arg(fleet.flux.work_tree());
        process::run("cp", &mut copy, LIMIT)?.success("cp")?;

        fleet.render_chart(&[])?;
        for environment in [STAGING, PRODUCTION] {
            fleet.add_backup(environment, minio)?;
            fleet.add(environment, "intern.yaml", &intern())?;
        }

        lab.kubectl(&["create", "namespace", FLUX_NAMESPACE])?;
        let example = fs::read_to_string(lab.context.root().join(EXAMPLE).join("flux/ottla.yaml"))?;
        for object in yaml::documents(&example)? {
            lab.kubernetes.apply(&fleet.adapt(object).to_string())?;
        }
        Ok(fleet)
    }

    /// Turns one of the example's Flux resources into the stage's.
    fn adapt(&self, mut object: Value) -> Value {
        match text(&object, "/kind") {
            "GitRepository" => {
                object["spec"]["url"] = self.flux.url().into();
                object["spec"]["interval"] = "1s".into();
            }
            "HelmRelease" => {
                let source = object["spec"]["chart"]["spec"]["sourceRef"].take();
                object["apiVersion"] = "kustomize.toolkit.fluxcd.io/v1".into();
                object["kind"] = "Kustomization".into();
                object["metadata"]["name"] = OPERATOR.into();
                object["spec"] = json!({"sourceRef": source, "path": OPERATOR, "prune": true, "wait": true, "interval": "10m"});
            }
            _ => {}
        }
        object
    }

    /// Writes the operator's manifests. `options` are additional options of Helm.
    pub fn render_chart(&self, options: &[&str]) -> Result<()> {
        let dir = self.flux.work_tree().join(OPERATOR);
        fs::create_dir_all(&dir)?;
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.lab.namespace}});
        fs::write(dir.join("namespace.yaml"), yaml::to_string(&namespace)?)?;

        // Kustomize refuses a label that is there twice.
        let values = "commonLabels.team=data,podLabels.team=kafka,podDisruptionBudget.enabled=true";
        let chart = self.lab.chart();
        let rendered = self.lab.helm(&[&["template", "ottla", &chart, "--set", values], options].concat())?;
        Ok(fs::write(dir.join("ottla.yaml"), rendered)?)
    }

    /// What `docs/start/gitops.md` asks for under "Rebuilding from Git". No periodic point is written during the stage.
    fn add_backup(&self, environment: &str, minio: &Minio) -> Result<()> {
        let credentials = json!({"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY});
        self.add(environment, "bucket.yaml", &secret("bucket", credentials))?;
        let key = json!({"key": format!("the key of the backup of {environment} in this test")});
        self.add(environment, "backup-key.yaml", &secret("backup-key", key))?;

        let storage = json!({
            "url": format!("s3://{BUCKET}/{environment}"),
            "endpoint": minio.endpoint(),
            "credentials": {"secretName": "bucket"},
            "backup": true,
            "secretBackupKey": {"secretName": "backup-key"},
        });
        for (path, value) in [
            ("/spec/remoteStorage", storage),
            ("/spec/restore", json!({"ifBackupExists": true})),
            ("/spec/config/ottla.remote.upload.interval.ms", 3_600_000.into()),
        ] {
            self.patch(environment, "KafkaCluster", path, value)?;
        }
        Ok(())
    }

    /// Adds an object to an overlay.
    fn add(&self, overlay: &str, file: &str, object: &Value) -> Result<()> {
        fs::write(self.overlay(overlay).join(file), yaml::to_string(object)?)?;
        self.append(overlay, "resources", file.into())
    }

    /// Sets a field in an overlay's objects of one kind.
    pub fn patch(&self, overlay: &str, kind: &str, path: &str, value: Value) -> Result<()> {
        let patch = json!([{"op": "add", "path": path, "value": value}]);
        self.append(overlay, "patches", json!({"target": {"kind": kind}, "patch": patch.to_string()}))
    }

    /// Removes one of Ottla's resources from an overlay.
    pub fn remove(&self, overlay: &str, kind: &str, name: &str) -> Result<()> {
        let patch = json!({"$patch": "delete", "apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}});
        let target = json!({"kind": kind, "name": name});
        self.append(overlay, "patches", json!({"target": target, "patch": yaml::to_string(&patch)?}))
    }

    /// Appends to a list in an overlay's `kustomization.yaml`.
    fn append(&self, overlay: &str, list: &str, entry: Value) -> Result<()> {
        let path = self.overlay(overlay).join("kustomization.yaml");
        let mut kustomization: Value = yaml::from_str(&fs::read_to_string(&path)?)?;
        let mut entries = kustomization[list].as_array().cloned().unwrap_or_default();
        entries.push(entry);
        kustomization[list] = entries.into();
        Ok(fs::write(path, yaml::to_string(&kustomization)?)?)
    }

    fn overlay(&self, name: &str) -> PathBuf {
        self.flux.work_tree().join(EXAMPLE).join("fleet").join(name)
    }

    /// The namespace of an environment.
    pub fn environment(&self, name: &str) -> Lab<'a> {
        self.lab.in_namespace(&format!("kafka-{name}"))
    }

    /// Commits the work tree, and waits until Flux reports every Kustomization as ready with that commit.
    pub fn sync(&self, message: &str) -> Result<()> {
        self.sync_while(message, || Ok(()))
    }

    /// Like [`Fleet::sync`], and calls `meanwhile` again and again until then.
    pub fn sync_while(&self, message: &str, mut meanwhile: impl FnMut() -> Result<()>) -> Result<()> {
        let revision = self.flux.commit(message)?;
        let is_synced = |kustomization: &Value| {
            kustomization["status"]["lastAppliedRevision"] == revision && is_ready(kustomization)
        };

        wait::until_every(POLL, &format!("Flux to apply '{message}'"), LONG_LIMIT, || {
            meanwhile()?;
            let kustomizations = self.lab.in_namespace(FLUX_NAMESPACE).get_list("kustomizations", "")?;
            let synced = kustomizations.iter().filter(|kustomization| is_synced(kustomization)).count();
            Ok((synced == ENVIRONMENTS.len() + 1).then_some(()))
        })?;
        self.check_healthy()
    }

    /// Flux must not report success before the operator does. A pruned resource may still be on its way out.
    fn check_healthy(&self) -> Result<()> {
        for environment in ENVIRONMENTS {
            let resources =
                self.environment(environment).get_list("kafkaclusters,kafkatopics,kafkausers", "")?;
            ensure!(!resources.is_empty(), "{environment} has no resources");

            for resource in resources.iter().filter(|it| it["metadata"]["deletionTimestamp"].is_null()) {
                let is_current =
                    resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
                ensure!(is_current && is_ready(resource), "Flux is ready before {resource}");
            }
        }
        Ok(())
    }

    /// Waits for a reason of the condition `Ready` of an environment's Kustomization.
    pub fn wait_reason(&self, environment: &str, reason: &str) -> Result<()> {
        let kustomization = format!("kustomization/kafka-{environment}");
        let flux = self.lab.in_namespace(FLUX_NAMESPACE);
        flux.wait_reason(&kustomization, "Ready", reason)
            .with_context(|| format!("{kustomization} is not {reason}"))
    }

    /// Flux's state, and that of the environments with a backup, for the message of a failed check.
    pub fn describe(&self) -> String {
        let flux = self.lab.in_namespace(FLUX_NAMESPACE);
        let mut description = flux.kubectl(&["get", "gitrepositories,kustomizations"]).unwrap_or_default();
        description += &self.flux.logs();

        for environment in [STAGING, PRODUCTION] {
            description += &self.environment(environment).describe();
        }
        description
    }
}

fn is_ready(object: &Value) -> bool {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

fn intern() -> Value {
    let acl = json!({"resource": {"type": "topic", "name": "orders"}, "operations": ["Read"]});
    let spec = json!({
        "cluster": "main",
        "authentication": {"type": "scram-sha-512"},
        "authorization": {"type": "simple", "acls": [acl]},
    });
    json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaUser", "metadata": {"name": "intern"}, "spec": spec})
}

fn secret(name: &str, entries: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": entries})
}
