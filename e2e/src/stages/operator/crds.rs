//! The stage `crds`: the custom resources against a real API server of each Kubernetes version. The CRDs and the chart
//! are accepted without a warning, valid manifests get their defaults, and each manifest in `e2e/data/invalid` is rejected
//! with a message that names its field. The API server also judges which updates `ottla plan` must refuse.

mod transitions;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::{self, Kubernetes, Options, Version};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, wait, yaml};

const HELM_LIMIT: Duration = Duration::from_secs(120);

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    // The newest one has to be compiled first.
    for version in Version::all().filter(|version| context.full() || *version != Version::NEWEST) {
        println!("  Kubernetes {}", version.release());
        let kubernetes = Kubernetes::up_with_version(context, Options::default(), version)?;
        check_all(context, &Api(&kubernetes), |name, result| {
            checks.check(format_args!("{version}: {name}"), result)
        })?;
        kubernetes.down()?;
    }
    Ok(checks.tally())
}

fn check_all(context: &Context, api: &Api, mut check: impl FnMut(&str, Result<()>) -> bool) -> Result<()> {
    // First, because an API server does not limit the cost of rules that it has already stored.
    check("the chart is accepted", api.accepts_chart(context));
    if !check("the CRDs are accepted", api.install_crds(context)) {
        return Ok(());
    }

    let invalid = manifests(&context.root().join("e2e/data/invalid"))?;
    for (file, rejected) in invalid.iter().zip(api.rejects_all(&invalid)) {
        check(&format!("rejected: {}", name(file)), rejected);
    }

    let valid = manifests(&context.root().join("e2e/data/valid"))?;
    for file in valid.into_iter().chain(manifests(&context.root().join("examples"))?) {
        check(&format!("accepted: {}", name(&file)), api.accepts(&file));
    }

    check("defaults are filled in", api.defaults());
    check("only a new external listener needs a login or allowAnonymous", api.anonymous_listener(context));
    check("only a new external cluster must choose its mode", api.external_mode(context));
    check("a list without merge keys is stored as it is written", api.acls(context));
    check("config values are stored as the operator reads them", api.config_values(context));
    for change in CHANGES {
        check(&format!("a change: {}", change.patch), api.changes(change));
    }

    check("kubectl get shows the printer columns", api.columns());
    check("ottla plan refuses the same updates", transitions::compare(context, api.0));
    // Last, because it replaces a CRD.
    check("a stored cluster may keep a group among its super users", api.stored_group(context));
    Ok(())
}

/// A patch of a resource from `e2e/data/valid`. The patches are applied in order.
struct Change {
    /// Kind and name.
    resource: &'static str,
    patch: &'static str,
    /// The expected error; empty if the patch is accepted.
    error: &'static str,
}

const CHANGES: &[Change] = &[
    Change {
        resource: "okcon/workers",
        patch: r#"[{"op": "add", "path": "/spec/groupId", "value": "g"}]"#,
        error: "",
    },
    Change {
        resource: "okcon/workers --subresource=status",
        patch: r#"[{"op": "add", "path": "/status/groupId", "value": "g"}]"#,
        error: "",
    },
    Change {
        resource: "okcon/workers",
        patch: r#"[{"op": "add", "path": "/spec/offsetStorageTopic", "value": "o"}]"#,
        error: "spec.offsetStorageTopic: Forbidden: the workers would lose",
    },
    Change {
        resource: "okctr/to.file --subresource=status",
        patch: r#"[{"op": "add", "path": "/status/connectorName", "value": "to.file"}]"#,
        error: "",
    },
    Change {
        resource: "okctr/to.file",
        patch: r#"[{"op": "add", "path": "/spec/connect", "value": "other"}]"#,
        error: "spec.connect: Forbidden: a connector cannot move",
    },
    Change {
        resource: "okml/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/mode", "value": "MirrorMaker2"}]"#,
        error: "spec.mode: Forbidden: a link cannot change its mode",
    },
    Change {
        resource: "okml/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/target/cluster", "value": "third"}]"#,
        error: "spec.target: Forbidden: a link cannot move to another target",
    },
    Change {
        resource: "okml/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/state", "value": "FailedOver"}]"#,
        error: "",
    },
    Change {
        resource: "okml/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/state", "value": "Mirroring"}]"#,
        error: "",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/firstNodeId", "value": 0}]"#,
        error: "spec.pools[0].firstNodeId: Forbidden: firstNodeId is immutable",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/name", "value": "others"}]"#,
        error: "spec.pools: Forbidden: a pool reuses the node IDs of an existing pool",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": "1Ti"}]"#,
        error: "spec.pools: Forbidden: volumes cannot shrink",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": "2Ti"}]"#,
        error: "",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/class", "value": "slow"}]"#,
        error: "spec.pools: Forbidden: the storage class is immutable",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "remove", "path": "/spec/pools/0/storage/class"}]"#,
        error: "spec.pools: Forbidden: the storage class is immutable",
    },
    // A size or a class that never took effect can be corrected.
    Change {
        resource: "okc/smallest --subresource=status",
        patch: r#"[{"op": "add", "path": "/status/pools", "value": [{"name": "a", "replicas": 1, "ready": 0, "boundSize": "0"}]}]"#,
        error: "",
    },
    Change {
        resource: "okc/smallest",
        patch: r#"[{"op": "add", "path": "/spec/pools/0/storage", "value": {"size": "500Mi", "class": "other"}}]"#,
        error: "",
    },
    Change {
        resource: "okc/smallest --subresource=status",
        patch: r#"[{"op": "replace", "path": "/status/pools/0/boundSize", "value": "200Mi"}]"#,
        error: "",
    },
    Change {
        resource: "okc/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": "200Mi"}]"#,
        error: "",
    },
    Change {
        resource: "okc/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": "199Mi"}]"#,
        error: "spec.pools: Forbidden: volumes cannot shrink",
    },
    // The same two sizes as integers.
    Change {
        resource: "okc/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": 209715200}]"#,
        error: "",
    },
    Change {
        resource: "okc/smallest",
        patch: r#"[{"op": "replace", "path": "/spec/pools/0/storage/size", "value": 208666624}]"#,
        error: "spec.pools: Forbidden: volumes cannot shrink",
    },
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "add", "path": "/spec/pools/0/storage/volumes", "value": 3}]"#,
        error: "spec.pools[0].storage.volumes: Forbidden: the number of volumes is immutable",
    },
    // kubectl reads `Off` as false unless the CRD quotes it.
    Change {
        resource: "okc/everything",
        patch: r#"[{"op": "replace", "path": "/spec/rebalance/mode", "value": "Off"}]"#,
        error: "",
    },
    // A wrong cluster can be corrected until the topic exists.
    Change {
        resource: "okt/orders",
        patch: r#"[{"op": "replace", "path": "/spec/cluster", "value": "smallest"}]"#,
        error: "",
    },
    Change {
        resource: "okt/orders",
        patch: r#"[{"op": "replace", "path": "/spec/topicName", "value": "orders"}]"#,
        error: "",
    },
    Change {
        resource: "okt/orders --subresource=status",
        patch: r#"[{"op": "add", "path": "/status/topicId", "value": "AAAAAAAAAAAAAAAAAAAAAQ"}]"#,
        error: "",
    },
    Change {
        resource: "okt/orders",
        patch: r#"[{"op": "replace", "path": "/spec/cluster", "value": "everything"}]"#,
        error: "spec.cluster: Forbidden: a topic cannot move to another cluster",
    },
    Change {
        resource: "okt/orders",
        patch: r#"[{"op": "replace", "path": "/spec/topicName", "value": "others"}]"#,
        error: "spec.topicName: Forbidden: a topic cannot be renamed",
    },
    // The topic name defaults to the resource's name, which is the same.
    Change { resource: "okt/orders", patch: r#"[{"op": "remove", "path": "/spec/topicName"}]"#, error: "" },
    Change {
        resource: "okt/orders",
        patch: r#"[{"op": "replace", "path": "/spec/partitions", "value": 1}]"#,
        error: "",
    },
    // A user's principal can be corrected until the resource owns it.
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "replace", "path": "/spec/userName", "value": "jane"}]"#,
        error: "",
    },
    Change {
        resource: "oku/subject --subresource=status",
        patch: r#"[{"op": "add", "path": "/status/username", "value": "jane"}]"#,
        error: "",
    },
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "remove", "path": "/spec/userName"}]"#,
        error: "spec.userName: Forbidden: a user cannot be renamed",
    },
    Change {
        resource: "oku/payments-oncall --subresource=status",
        patch: r#"[{"op": "add", "path": "/status", "value": {"username": "Group:a", "principalType": "Group"}}]"#,
        error: "",
    },
    Change {
        resource: "oku/payments-oncall",
        patch: r#"[{"op": "remove", "path": "/spec/principalType"}, {"op": "remove", "path": "/spec/userName"}]"#,
        error: "spec.principalType: Forbidden: a user cannot become a group",
    },
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "replace", "path": "/spec/cluster", "value": "smallest"}]"#,
        error: "spec.cluster: Forbidden: a user cannot move to another cluster",
    },
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "add", "path": "/spec/clusterNamespace", "value": "other"}]"#,
        error: "spec.clusterNamespace: Forbidden: a user cannot move to another cluster",
    },
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "add", "path": "/spec/authentication", "value": {"type": "tls-external"}}]"#,
        error: "spec.authentication: Forbidden: a change to or from tls and tls-external",
    },
    Change {
        resource: "oku/subject",
        patch: r#"[{"op": "add", "path": "/spec/authentication", "value": {"type": "scram-sha-256"}}]"#,
        error: "",
    },
];

/// The checks against the API server.
struct Api<'a>(&'a Kubernetes);

impl Api<'_> {
    /// A server-side dry run of the chart's objects, with its copies of the CRDs.
    fn accepts_chart(&self, context: &Context) -> Result<()> {
        let home = tempfile::tempdir()?;
        let mut helm = Command::new(kubernetes::helm(context)?);
        helm.args(["template", "ottla"]).arg(context.root().join("charts/ottla"));
        helm.args(["--kube-version", &self.0.version().release()]);
        helm.env("KUBECONFIG", self.0.kubeconfig()).env("HOME", home.path());
        let file = home.path().join("chart.yaml");
        std::fs::write(&file, process::run("helm", &mut helm, HELM_LIMIT)?.success("helm template")?.stdout)?;
        let output = self.0.apply_without_warning(&["--dry-run=server", "-f", &file.to_string_lossy()])?;
        let expected = manifests(&context.root().join("crds"))?.len();
        ensure!(output.matches("customresourcedefinition").count() == expected, "a CRD is missing: {output}");
        Ok(())
    }

    fn install_crds(&self, context: &Context) -> Result<()> {
        self.0.install_crds(context)?;
        let all = self.0.get(&["crd"])?.context("no CRDs")?;
        for crd in all["items"].as_array().context("no list")? {
            for condition in crd["status"]["conditions"].as_array().context("no conditions")? {
                let is_good = ["Established", "NamesAccepted"]
                    .contains(&condition["type"].as_str().unwrap_or_default());
                ensure!(is_good && condition["status"] == "True", "{}: {condition}", crd["metadata"]["name"]);
            }
        }
        Ok(())
    }

    /// A cluster that was stored before the rule existed still takes its status and other changes.
    fn stored_group(&self, context: &Context) -> Result<()> {
        let rules = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/authorization/x-kubernetes-validations";
        let removal = json!([{"op": "remove", "path": rules}]).to_string();
        self.0
            .kubectl(&["patch", "crd/kafkaclusters.ottla.dev", "--type=json", "-p", &removal])?
            .success("patch")?;

        let file = context.root().join("e2e/data/invalid/super-user-group.yaml").display().to_string();
        self.0.kubectl(&["create", "namespace", "stored"])?.success("create")?;
        wait::until_slowly("the CRD without the rule", HELM_LIMIT, || {
            Ok(self.0.kubectl(&["create", "-n", "stored", "-f", &file])?.status.success().then_some(()))
        })?;

        let crd = context.root().join("crds/kafkaclusters.ottla.dev.yaml").display().to_string();
        self.0.kubectl(&["replace", "-f", &crd])?.success("replace")?;
        let patch = |part: &str, patch: &str| {
            self.0.kubectl(&["patch", "-n", "stored", "okc/demo", "--type=merge", part, "-p", patch])
        };
        wait::until_slowly("the refusal of another group", HELM_LIMIT, || {
            let added =
                patch("--dry-run=server", r#"{"spec": {"authorization": {"superUsers": ["Group:b"]}}}"#)?;
            Ok(added.text().contains("a group cannot be a super user").then_some(()))
        })?;

        for (part, change) in [
            ("--subresource=status", r#"{"status": {"observedGeneration": 1}}"#),
            ("--dry-run=none", r#"{"spec": {"paused": true}}"#),
            ("--dry-run=none", r#"{"spec": {"authorization": {"superUsers": ["admin"]}}}"#),
        ] {
            patch(part, change)?.success(change)?;
        }
        Ok(())
    }

    /// Runs several at a time, because starting kubectl takes longer than its request.
    fn rejects_all(&self, files: &[PathBuf]) -> Vec<Result<()>> {
        std::thread::scope(|scope| {
            let rejects = |part: &[PathBuf]| part.iter().map(|file| self.rejects(file)).collect::<Vec<_>>();
            let parts = files.chunks(files.len().div_ceil(4).max(1));
            let threads: Vec<_> = parts.map(|part| scope.spawn(move || rejects(part))).collect();
            threads.into_iter().flat_map(|thread| thread.join().expect("checks do not panic")).collect()
        })
    }

    /// The file's first line names the field and the expected message, or says that the operator rejects it instead.
    fn rejects(&self, file: &Path) -> Result<()> {
        let text = std::fs::read_to_string(file)?;
        if text.starts_with("# stalled: ") {
            let arguments = ["--dry-run=server", "-f", &file.to_string_lossy()];
            return self.0.apply_without_warning(&arguments).map(drop);
        }

        let expected = text.lines().next().and_then(|line| line.strip_prefix("# refused: "));
        let (field, words) =
            expected.and_then(|line| line.split_once(": ")).context("no '# refused: FIELD: WORDS'")?;
        let output = self.0.kubectl(&["apply", "-f", &file.display().to_string()])?;
        let message = output.text();
        ensure!(!output.status.success(), "the manifest was accepted: {message}");
        ensure!(
            message.contains(field) && message.contains(words),
            "the output lacks '{field}: {words}': {message}"
        );
        Ok(())
    }

    fn accepts(&self, file: &Path) -> Result<()> {
        self.0.kubectl(&["apply", "-f", &file.display().to_string()])?.success("kubectl apply").map(drop)
    }

    /// A listener that was exposed without a login before the rule existed keeps its manifest. No other becomes so.
    fn anonymous_listener(&self, context: &Context) -> Result<()> {
        const REFUSAL: &str = "confirm that with allowAnonymous: true";
        const OUTSIDE: &str = "{name: out, port: 9094, type: nodeport}";

        let file = context.scratch("anonymous-listener")?.join("cluster.yaml");
        let apply = |name: &str, listeners: &str| {
            let manifest = format!(
                "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: {name}}}\nspec:\n  \
                 pools: [{{name: nodes, roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}}}]\n  \
                 listeners: [{{name: plain, port: 9092, type: internal}}, {listeners}]\n"
            );
            std::fs::write(&file, manifest)?;
            self.0.kubectl(&["apply", "-f", &file.display().to_string()])
        };

        let rules = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/listeners/items/x-kubernetes-validations";
        let removal = json!([{"op": "remove", "path": rules}]).to_string();
        let crd = "crd/kafkaclusters.ottla.dev";
        self.0.kubectl(&["patch", crd, "--type=json", "-p", &removal])?.success("patch")?;
        wait::until_slowly("the CRD without the rule", HELM_LIMIT, || {
            Ok(apply("exposed", OUTSIDE)?.status.success().then_some(()))
        })?;

        let definition = context.root().join("crds/kafkaclusters.ottla.dev.yaml").display().to_string();
        self.0.kubectl(&["replace", "-f", &definition])?.success("replace")?;
        let mut attempts = 0..;
        wait::until_slowly("the refusal of a new cluster", HELM_LIMIT, || {
            let name = format!("exposed-{}", attempts.next().unwrap_or_default());
            Ok(apply(&name, OUTSIDE)?.text().contains(REFUSAL).then_some(()))
        })?;

        for (listeners, is_accepted) in [
            ("{name: out, port: 9095, type: loadbalancer}", true),
            ("{name: other, port: 9094, type: nodeport}", false),
            ("{name: out, port: 9094, type: nodeport, allowAnonymous: true}", true),
            (OUTSIDE, false),
            ("{name: out, port: 9094, type: nodeport, authentication: {type: scram-sha-512}}", true),
            (OUTSIDE, false),
            ("{name: out, port: 9094, type: cluster-ip}", true),
            (OUTSIDE, false),
        ] {
            let output = apply("exposed", listeners)?;
            let is_right =
                if is_accepted { output.status.success() } else { output.text().contains(REFUSAL) };
            ensure!(is_right, "{listeners}: {}", output.text());
        }
        Ok(())
    }

    /// The manifest of an existing resource may go on lacking the field, whichever way a GitOps tool writes it.
    fn external_mode(&self, context: &Context) -> Result<()> {
        let file = context.scratch("external-mode")?.join("cluster.yaml");
        let run = |verb: &str, mode: &str| {
            let head =
                "apiVersion: ottla.dev/v1alpha1\nkind: KafkaExternalCluster\nmetadata: {name: unchosen}";
            std::fs::write(&file, format!("{head}\nspec: {{bootstrapServers: 'old:9092', {mode}}}\n"))?;
            self.0.kubectl(&[verb, "-f", &file.display().to_string()])
        };

        let refusal = run("create", "")?.text();
        ensure!(refusal.contains("spec.mode: Forbidden: choose a mode"), "it is not refused: {refusal}");
        for (verb, mode) in
            [("create", "mode: Manage"), ("apply", ""), ("replace", ""), ("replace", ""), ("delete", "")]
        {
            run(verb, mode)?.success(verb)?;
        }
        Ok(())
    }

    fn defaults(&self) -> Result<()> {
        let cluster = self.0.get(&["okc", "smallest"])?.context("no cluster")?;
        let topic = self.0.get(&["okt", "c"])?.context("no topic")?;
        for (object, field, expected) in [
            (&cluster, "/spec/pools/0/firstNodeId", Value::from(0)),
            (&cluster, "/spec/listeners/0/tls", false.into()),
            (&cluster, "/spec/changes/mode", "Automatic".into()),
            (&cluster, "/spec/deletionPolicy", "Retain".into()),
            (&cluster, "/status/observedGeneration", (-1).into()),
            (&topic, "/status/observedGeneration", (-1).into()),
        ] {
            ensure!(object.pointer(field) == Some(&expected), "{field} is not {expected}: {object}");
        }
        Ok(())
    }

    /// Argo CD compares such a list with Git's, without the CRD's defaults.
    fn acls(&self, context: &Context) -> Result<()> {
        let file = context.root().join("e2e/data/valid/users.yaml");
        let apply = ["apply", "--server-side", "-f", &file.to_string_lossy()];
        self.0.kubectl(&apply)?.success("kubectl apply --server-side")?;

        let documents = yaml::documents(&std::fs::read_to_string(&file)?)?;
        let written =
            documents[0].pointer("/spec/authorization/acls").context("the first user has no ACLs")?;
        let user = self.0.get(&["oku", "orders"])?.context("no user")?;
        let stored = &user["spec"]["authorization"]["acls"];
        ensure!(stored == written, "the ACLs {written} were stored as {stored}");
        Ok(())
    }

    fn config_values(&self, context: &Context) -> Result<()> {
        // Server-side apply, which Argo CD and Flux use, has its own view of the schema.
        let file = context.root().join("e2e/data/valid/config-values.yaml").display().to_string();
        self.0.kubectl(&["apply", "--server-side", "-f", &file])?.success("kubectl apply --server-side")?;

        let topic = self.0.get(&["okt", "values"])?.context("no topic")?;
        let expected = json!({
            "cleanup.policy": ["compact", "delete"],
            "compression.type": "zstd",
            "min.cleanable.dirty.ratio": 0.1,
            "retention.ms": 604_800_000,
            "unclean.leader.election.enable": false,
        });
        ensure!(topic["spec"]["config"] == expected, "the config is not {expected}: {topic}");
        Ok(())
    }

    fn changes(&self, change: &Change) -> Result<()> {
        let mut arguments = vec!["patch", "--type=json", "-p", change.patch];
        arguments.extend(change.resource.split(' '));
        let output = self.0.kubectl(&arguments)?;
        if change.error.is_empty() {
            return output.success("kubectl patch").map(drop);
        }
        let message = output.text();
        ensure!(!output.status.success(), "the patch was accepted: {message}");
        ensure!(message.contains(change.error), "the output lacks '{}': {message}", change.error);
        Ok(())
    }

    fn columns(&self) -> Result<()> {
        let status = r#"{"status": {
            "nodes": "1/1",
            "listeners": [{"name": "b", "bootstrap": "smallest-bootstrap:1"}],
            "conditions": [{
                "type": "Ready", "status": "True", "reason": "Serving", "message": "",
                "lastTransitionTime": "2026-01-01T00:00:00Z"
            }, {
                "type": "Available", "status": "Unknown", "reason": "NotProbed", "message": "",
                "lastTransitionTime": "2026-01-01T00:00:00Z"
            }]
        }}"#;

        let patch = ["patch", "okc/smallest", "--subresource=status", "--type=merge", "-p", status];
        self.0.kubectl(&patch)?.success("kubectl patch")?;
        for (arguments, expected) in [
            (
                &["okc", "smallest"][..],
                "NAME READY STATUS AVAILABLE NODES AGE smallest True Serving Unknown 1/1",
            ),
            (
                &["okc", "smallest", "-o", "wide"],
                "NAME READY STATUS AVAILABLE NODES BOOTSTRAP AGE smallest True Serving Unknown 1/1 smallest-bootstrap:1",
            ),
            (
                &["okt", "--field-selector", "spec.cluster=smallest,metadata.name=c"],
                "NAME CLUSTER PARTITIONS REPLICAS READY REASON AGE c smallest",
            ),
            (&["ottla"], "kafkacluster.ottla.dev/smallest"),
        ] {
            let output = self.0.kubectl(&[&["get"], arguments].concat())?.success("kubectl get")?;
            let words: Vec<&str> = output.stdout.split_whitespace().collect();
            ensure!(words.join(" ").contains(expected), "the output lacks '{expected}': {}", output.stdout);
        }
        Ok(())
    }
}

/// The files of a directory, by name.
fn manifests(dir: &Path) -> Result<Vec<PathBuf>> {
    let files = std::fs::read_dir(dir).with_context(|| dir.display().to_string())?;
    let mut files: Vec<PathBuf> = files.map(|file| Ok(file?.path())).collect::<Result<_>>()?;
    files.retain(|file| file.is_file());
    files.sort();
    Ok(files)
}

fn name(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}
