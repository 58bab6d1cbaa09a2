//! The API server judges the Rust twins of the transition rules.
//!
//! For each update of `e2e/data/kubernetes/transitions.yaml`, a server-side dry run and `ottla plan` must name the same fields
//! with the same messages. Every rule of the CRDs for updates must refuse at least one update.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Kubernetes;
use crate::harness::lab::text;
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Output};
use crate::harness::yaml;

/// What the API server prints between the field and the message of a rule.
const FORBIDDEN: &str = ": Forbidden: ";

/// The updates of one kind.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Cases {
    kind: String,
    spec: Map<String, Value>,
    statuses: Vec<Value>,
    variants: Vec<Map<String, Value>>,
    /// The fields that an update removes. No resource can be created without them, so that has only one direction.
    #[serde(default)]
    removals: Vec<String>,
}

struct Update {
    name: String,
    old: Value,
    old_with_status: Value,
    new: Value,
    /// Whether the status is the one that a plan assumes.
    is_reconciled: bool,
}

pub(super) fn compare(context: &Context, kubernetes: &Kubernetes) -> Result<()> {
    let updates = updates(context)?;
    let old = write_list(context, updates.iter().map(|update| &update.old))?;
    let old_with_status = write_list(context, updates.iter().map(|update| &update.old_with_status))?;
    let new = write_list(context, updates.iter().map(|update| &update.new))?;

    let kubectl = |arguments: &[&str]| kubernetes.kubectl(arguments)?.success("kubectl");
    let namespaces: BTreeSet<&str> =
        updates.iter().map(|update| text(&update.old, "/metadata/namespace")).collect();
    for namespace in namespaces {
        kubectl(&["create", "namespace", namespace])?;
    }

    kubectl(&["create", "--validate=false", "-f", &old])?;
    kubectl(&["replace", "--validate=false", "--subresource=status", "-f", &old_with_status])?;
    let dry_run = kubernetes.kubectl(&["replace", "--validate=false", "--dry-run=server", "-f", &new])?;
    check_coverage(context, &dry_run.stderr)?;

    let stored = write(context, &kubectl(&["get", "-f", &old, "-o", "yaml"])?.stdout)?;
    let from_stored = refusals(context, &stored, &new)?;
    let from_manifests = refusals(context, &old, &new)?;
    for update in &updates {
        check_update(update, &dry_run, &from_stored).context("from the stored resources")?;
        if update.is_reconciled {
            check_update(update, &dry_run, &from_manifests).context("from the manifests")?;
        }
    }

    println!("  {} updates, of which {} are accepted", updates.len(), dry_run.stdout.lines().count());
    Ok(())
}

fn updates(context: &Context) -> Result<Vec<Update>> {
    let all: Vec<Cases> =
        yaml::from_slice(&fs::read(context.root().join("e2e/data/kubernetes/transitions.yaml"))?)?;

    let mut updates = Vec::new();
    for cases in &all {
        for variant in &cases.variants {
            let mut changed = cases.spec.clone();
            changed.extend(variant.clone());

            for status in &cases.statuses {
                updates.push(cases.update(updates.len(), &cases.spec, &changed, status)?);
                updates.push(cases.update(updates.len(), &changed, &cases.spec, status)?);
            }
        }

        for field in &cases.removals {
            let mut changed = cases.spec.clone();
            changed.remove(field);
            for status in &cases.statuses {
                updates.push(cases.update(updates.len(), &cases.spec, &changed, status)?);
            }
        }
    }
    Ok(updates)
}

impl Cases {
    fn update(
        &self,
        index: usize,
        old: &Map<String, Value>,
        new: &Map<String, Value>,
        status: &Value,
    ) -> Result<Update> {
        let name = format!("update-{index:03}");

        // Beside other clusters, a plan would take a missing one for a typo that can still be corrected.
        let namespace = self.kind.to_lowercase();
        let object = |mut object: Value| {
            object["apiVersion"] = "ottla.dev/v1alpha1".into();
            object["kind"] = self.kind.as_str().into();
            object["metadata"] = json!({"name": name, "namespace": namespace});
            serde_json::from_str::<Value>(&object.to_string().replace("NAME", &name))
        };

        Ok(Update {
            old: object(json!({"spec": old}))?,
            old_with_status: object(json!({"spec": old, "status": status}))?,
            new: object(json!({"spec": new}))?,
            is_reconciled: self.statuses.first() == Some(status),
            name,
        })
    }
}

/// The changes that `ottla plan` refuses because of a transition rule.
fn refusals(context: &Context, old: &str, new: &str) -> Result<Vec<Value>> {
    let output = Ottla::new(context)?.args(["plan", "--from", old, "-f", new, "-o", "json"]).output()?;
    ensure!(output.status.code() == Some(3), "ottla plan exited with {}: {}", output.status, output.stderr);

    let plan: Value = serde_json::from_str(&output.stdout)?;
    let changes = plan["changes"].as_array().context("the plan has no changes")?;
    Ok(changes.iter().filter(|change| change["reason"] == "TransitionRefused").cloned().collect())
}

fn check_update(update: &Update, dry_run: &Output, refusals: &[Value]) -> Result<()> {
    let Update { name, old_with_status, new, .. } = update;
    let error = dry_run.stderr.lines().find(|line| line.contains(name)).unwrap_or_default();
    ensure!(
        error.contains(FORBIDDEN) || dry_run.stdout.contains(name),
        "the dry run of {new} failed: {error}"
    );

    let planned: Vec<String> = refusals
        .iter()
        .filter(|change| change["name"] == *name)
        .map(|change| format!("{}{FORBIDDEN}{}", text(change, "/field"), text(change, "/message")))
        .collect();
    ensure!(
        planned.len() == error.matches(FORBIDDEN).count()
            && planned.iter().all(|refusal| error.contains(refusal)),
        "the plan refuses {planned:?}, but the API server says '{error}'\nold: {old_with_status}\nnew: {new}"
    );
    Ok(())
}

fn check_coverage(context: &Context, errors: &str) -> Result<()> {
    for file in super::manifests(&context.root().join("crds"))? {
        let crd: Value = yaml::from_slice(&fs::read(&file)?)?;
        for rule in transition_rules(&crd) {
            let field = text(rule, "/fieldPath").trim_start_matches('.');
            let refusal = format!("{field}{FORBIDDEN}{}", text(rule, "/message"));
            ensure!(
                errors.contains(&refusal),
                "no update is refused with '{refusal}': add a variant\n{}",
                process::tail(errors, 3)
            );
        }
    }
    Ok(())
}

fn transition_rules(value: &Value) -> Vec<&Value> {
    match value {
        // A rule for creations, which the stage checks by itself.
        _ if value.get("optionalOldSelf").is_some() => Vec::new(),
        _ if text(value, "/rule").contains("oldSelf") => vec![value],
        Value::Object(fields) => fields.values().flat_map(transition_rules).collect(),
        Value::Array(items) => items.iter().flat_map(transition_rules).collect(),
        _ => Vec::new(),
    }
}

fn write_list<'a>(context: &Context, objects: impl Iterator<Item = &'a Value>) -> Result<String> {
    let items: Vec<&Value> = objects.collect();
    write(context, &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())
}

/// Returns the path of a new file.
fn write(context: &Context, content: &str) -> Result<String> {
    let file = context.scratch("transitions")?.join("objects.yaml");
    fs::write(&file, content)?;
    Ok(file.display().to_string())
}
