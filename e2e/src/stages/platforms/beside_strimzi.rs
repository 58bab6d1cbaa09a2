//! The stage `beside-strimzi`: the manual's kubectl commands against an API server that has Strimzi's kinds too.
//!
//! Most commands fail here, because their resources do not exist. What counts is the API group that kubectl turns to.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::harness::context::Context;
use crate::harness::files::text_files;
use crate::harness::kubernetes::{Kubernetes, Options};
use crate::harness::tally::{Checks, Tally};

const STRIMZI: &str = "kafka.strimzi.io";
/// Strimzi's kinds that Ottla has too, with their short names.
const SHARED_KINDS: [(&str, &str); 4] =
    [("KafkaTopic", "kt"), ("KafkaUser", "ku"), ("KafkaConnect", "kc"), ("KafkaConnector", "kctr")];
/// The verbs that take a kind.
const VERBS: [&str; 9] =
    ["annotate", "delete", "describe", "events", "get", "label", "patch", "scale", "wait"];
/// How many lines a command may span.
const LINES_MAX: usize = 12;

type Arguments = Vec<String>;

pub fn run(context: &Context) -> Result<Tally> {
    let kubernetes = Kubernetes::up(context, Options { is_bare: true, ..Options::default() })?;
    install_both(context, &kubernetes)?;

    let mut checks = Checks::new();
    let control = avoids_strimzi(&kubernetes, &["get".to_owned(), "kafkatopic".to_owned()]);
    checks.that("a kind without its group is Strimzi's", control.is_err(), "kubectl chose Ottla's");

    let commands = manual_commands(context)?;
    ensure!(commands.len() > 50, "only {} commands were found in the manual", commands.len());
    for command in commands {
        checks.check(format_args!("kubectl {}", command.join(" ")), avoids_strimzi(&kubernetes, &command));
    }

    checks.check(
        "uninstalling deletes Ottla's resources and none of Strimzi's",
        uninstall(context, &kubernetes),
    );
    kubernetes.down()?;
    Ok(checks.tally())
}

/// Installs the CRDs of both operators, and creates a resource of each of Strimzi's.
fn install_both(context: &Context, kubernetes: &Kubernetes) -> Result<()> {
    for (kind, short_name) in SHARED_KINDS {
        let plural = format!("{}s", kind.to_lowercase());
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        let crd = json!({
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": format!("{plural}.{STRIMZI}")},
            "spec": {
                "group": STRIMZI,
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural, "shortNames": [short_name], "categories": ["strimzi"]},
                "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
            },
        });
        kubernetes.apply(&crd.to_string())?;
    }
    kubernetes.install_crds(context)?;

    for (kind, _) in SHARED_KINDS {
        let resource =
            json!({"apiVersion": format!("{STRIMZI}/v1"), "kind": kind, "metadata": {"name": "production"}});
        kubernetes.apply(&resource.to_string())?;
    }

    // This refreshes kubectl's cache of the kinds.
    kubernetes.kubectl(&["api-resources"])?.success("kubectl api-resources").map(drop)
}

/// The distinct commands about Ottla's resources, apart from those about CRDs.
fn manual_commands(context: &Context) -> Result<BTreeSet<Arguments>> {
    let mut files = BTreeSet::from([context.root().join("README.md")]);
    for folder in ["charts", "docs", "examples"] {
        files.extend(text_files(&context.root().join(folder), &|_| true)?);
    }

    let mut commands = BTreeSet::new();
    for file in files {
        commands.extend(commands_in(&fs::read_to_string(file)?));
    }

    let may_be_own_kind = |word: &str| {
        ["ottla", "ok", "kafka"].iter().any(|start| word.starts_with(start)) || word.contains(".ottla.dev")
    };
    commands.retain(|arguments| {
        let has = |matches: &dyn Fn(&str) -> bool| arguments.iter().any(|word| matches(word));
        let is_other = has(&|word| word.contains("strimzi") || ["crd", "exec", "namespace"].contains(&word));
        has(&|word| VERBS.contains(&word)) && has(&may_be_own_kind) && !is_other
    });
    Ok(commands)
}

/// The arguments of each call of kubectl in a text. Variables are not expanded.
fn commands_in(text: &str) -> Vec<Arguments> {
    let mut commands = Vec::new();
    for rest in text.replace("\\\n", " ").split("kubectl ").skip(1) {
        // The command ends at the first of these characters that is outside quotes.
        let ends =
            rest.match_indices(['\n', '`', '|', ')', '>', ';', '&']).map(|(end, _)| end).chain([rest.len()]);
        let mut candidates =
            ends.map(|end| &rest[..end]).take_while(|command| command.lines().count() <= LINES_MAX);
        commands.extend(candidates.find_map(shlex::split));
    }
    commands
}

fn avoids_strimzi(kubernetes: &Kubernetes, command: &[String]) -> Result<()> {
    let mut arguments: Vec<&str> = command.iter().map(String::as_str).collect();
    arguments.retain(|word| !["--watch", "-w"].contains(word));
    if arguments.contains(&"wait") {
        arguments.push("--timeout=100ms");
    }
    // This level logs the URL of each request.
    arguments.push("--v=6");

    let log = kubernetes.kubectl(&arguments)?.stderr;
    let request = log.lines().find(|line| line.contains(&format!("/apis/{STRIMZI}/v1/")));
    ensure!(request.is_none(), "it uses Strimzi's resources: {request:?}");
    ensure!(!log.contains("have a resource type \"kafka"), "kubectl does not know its kind: {log}");
    Ok(())
}

fn uninstall(context: &Context, kubernetes: &Kubernetes) -> Result<()> {
    let count = |category: &str| -> Result<usize> {
        let listed = kubernetes.kubectl(&["get", category, "--all-namespaces", "--output=name"])?;
        Ok(listed.success("kubectl get")?.stdout.lines().count())
    };
    for example in ["debezium", "schemas", "standby"] {
        kubernetes.apply(&fs::read_to_string(context.root().join(format!("examples/{example}.yaml")))?)?;
    }
    ensure!(count("ottla")? > 0, "the examples have created no resource");

    let readme = fs::read_to_string(context.root().join("charts/ottla/README.md"))?;
    let (_, section) = readme.split_once("## Uninstall").context("the chart's README has no such section")?;
    let commands = commands_in(section);
    ensure!(!commands.is_empty(), "the section has no command");

    for command in commands {
        let arguments: Vec<&str> = command.iter().map(String::as_str).collect();
        if arguments.contains(&"crd") {
            ensure!(count("ottla")? == 0, "some of Ottla's resources are left when the CRDs are deleted");
        }
        kubernetes.kubectl(&arguments)?.success(&command.join(" "))?;
    }

    ensure!(count("strimzi")? == SHARED_KINDS.len(), "some of Strimzi's resources were deleted");
    Ok(())
}
