//! The stage `health-checks`: the Argo CD health checks against the resources in `e2e/data/health`, which the stage `gitops`
//! recorded from a running operator. A file's name starts with the health that it must get.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::monitoring::health_checks::expect;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut covered = BTreeSet::new();
    for entry in
        fs::read_dir(context.root().join("e2e/data/health")).context("cannot list e2e/data/health")?
    {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let expected = name.split('-').next().unwrap_or_default();
        let mut object: Value =
            serde_json::from_slice(&fs::read(&path)?).with_context(|| name.to_string())?;
        covered.insert(format!("{expected} {}", object["kind"].as_str().unwrap_or_default()));
        checks.check(&name, expect(context, &object, expected));

        object["metadata"]["generation"] =
            (object["metadata"]["generation"].as_i64().unwrap_or(0) + 1).into();
        checks.check(format_args!("{name} with a newer spec"), expect(context, &object, "Progressing"));

        object["status"].take();
        checks.check(format_args!("{name} without a status"), expect(context, &object, "Progressing"));
    }

    for kind in ["KafkaCluster", "KafkaTopic", "KafkaUser", "KafkaMirrorLink"] {
        let suspended = ["KafkaCluster", "KafkaMirrorLink"].contains(&kind).then_some("Suspended");
        for health in ["Healthy", "Progressing", "Degraded"].into_iter().chain(suspended) {
            let case = format!("{health} {kind}");
            checks.that(&case, covered.contains(&case), "e2e/data/health has no such resource");
        }
    }

    outages(context, &mut checks)?;
    Ok(checks.tally())
}

/// Gives a recorded healthy cluster the reasons of `Ready` and `Available` that it has while nodes are down.
fn outages(context: &Context, checks: &mut Checks) -> Result<()> {
    let recorded = fs::read(context.root().join("e2e/data/health/Healthy-KafkaCluster-Ready.json"))?;
    for (ready, available, has_been_ready, expected) in [
        ("Starting", "QuorumLost", true, "Degraded"),
        ("Starting", "PartitionsWithoutLeader", true, "Degraded"),
        ("WaitingForApproval", "NodesNotReady", true, "Degraded"),
        ("Restarting", "PartitionsWithoutLeader", true, "Progressing"),
        ("Starting", "QuorumLost", false, "Progressing"),
    ] {
        let mut object: Value = serde_json::from_slice(&recorded)?;
        for condition in object["status"]["conditions"].as_array_mut().context("no conditions")? {
            let reason = match condition["type"].as_str() {
                Some("Ready") => ready,
                Some("Available") => available,
                _ => continue,
            };
            condition["status"] = "False".into();
            condition["reason"] = reason.into();
        }

        if !has_been_ready {
            object["status"]["image"].take();
        }

        checks.check(
            format_args!("a cluster with {ready} and {available}"),
            expect(context, &object, expected),
        );
    }
    Ok(())
}
