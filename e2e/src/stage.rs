//! The stages of `verify`: the list, and how one is run and told.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};

use crate::context::Context;
use crate::tally::{self, Checks, Tally};
use crate::{
    agent, bench, cli, cluster, compat, crds, demo, fuzz, hostile, interleavings, kubernetes, layering, node,
    operator, operator_topics, oracle_answers, oracle_codec, oracle_storage, oracle_tools, reconciler, rust,
    simulation, up,
};

/// A named part of `cargo verify`.
pub struct Stage {
    pub name: &'static str,
    /// What it shows.
    pub about: &'static str,
    /// How long it should take on two cores with warm caches.
    pub budget: Duration,
    run: fn(&Context) -> Result<Tally>,
}

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// All stages, in the order in which they run: cheap and telling ones first.
pub const STAGES: &[Stage] = &[
    Stage { name: "fmt", about: "formatting", budget: seconds(10), run: rust::fmt },
    Stage {
        name: "layering",
        about: "crates against docs/ARCHITECTURE.md",
        budget: seconds(5),
        run: layering::run,
    },
    Stage { name: "clippy", about: "lints, no warnings", budget: seconds(60), run: rust::clippy },
    Stage {
        name: "test",
        about: "unit, property and freshness tests",
        budget: seconds(180),
        run: rust::test,
    },
    Stage {
        name: "codec-oracle",
        about: "every message in every version against Apache Kafka's classes",
        budget: seconds(30),
        run: oracle_codec::run,
    },
    Stage {
        name: "fuzz",
        about: "every decoder under libFuzzer for a while",
        budget: seconds(180),
        run: fuzz::run,
    },
    Stage {
        name: "sim",
        about: "whole clusters under faults, seed by seed",
        budget: seconds(500),
        run: simulation::run,
    },
    Stage {
        name: "storage-oracle",
        about: "files of ours read by Apache Kafka, and the other way round",
        budget: seconds(75),
        run: oracle_storage::run,
    },
    Stage {
        name: "node",
        about: "start, refusals, stop, kill, HTTP endpoint",
        budget: seconds(5),
        run: node::run,
    },
    Stage {
        name: "answers-oracle",
        about: "answers to administrative requests against Apache Kafka's",
        budget: seconds(30),
        run: oracle_answers::run,
    },
    Stage {
        name: "tools-oracle",
        about: "what Kafka's tools print of three nodes, against what they print of Apache Kafka's",
        budget: seconds(60),
        run: oracle_tools::run,
    },
    Stage { name: "cli", about: "the ottla command", budget: seconds(30), run: cli::run },
    Stage {
        name: "up",
        about: "ottla up: data that outlives it, refusals",
        budget: seconds(15),
        run: up::run,
    },
    Stage {
        name: "agent",
        about: "the sidecar of broker pods: volumes, configuration, probes",
        budget: seconds(10),
        run: agent::run,
    },
    Stage {
        name: "crds",
        about: "custom resources: what an API server takes, defaults, and refuses",
        budget: seconds(25),
        run: crds::run,
    },
    Stage {
        name: "reconciler",
        about: "KafkaCluster resources against an API server and its controllers",
        budget: seconds(150),
        run: reconciler::run,
    },
    Stage {
        name: "interleavings",
        about: "the operator, cut off between any two calls, on a model of Kubernetes; that against a real API server",
        budget: seconds(100),
        run: interleavings::run,
    },
    Stage {
        name: "cluster",
        about: "three nodes under kills, partitions, power cuts and bad disks, with Kafka's own clients",
        budget: seconds(380),
        run: cluster::run,
    },
    Stage { name: "hostile", about: "malformed and greedy clients", budget: seconds(60), run: hostile::run },
    Stage {
        name: "compat-librdkafka",
        about: "librdkafka's own tests",
        budget: seconds(100),
        run: |context| compat::stage(context, "librdkafka"),
    },
    Stage {
        name: "compat-franz-go",
        about: "franz-go's own tests",
        budget: seconds(90),
        run: |context| compat::stage(context, "franz-go"),
    },
    Stage {
        name: "compat-kafka-python",
        about: "kafka-python's own tests",
        budget: seconds(20),
        run: |context| compat::stage(context, "kafka-python"),
    },
    Stage {
        name: "compat-kafka-tools",
        about: "Apache Kafka's command line tools",
        budget: seconds(30),
        run: |context| compat::stage(context, "kafka-tools"),
    },
    Stage {
        name: "demo",
        about: "cargo demo, with and without --kubernetes",
        budget: seconds(40),
        run: demo::stage,
    },
    Stage {
        name: "kubernetes",
        about: "a Kubernetes on this machine: volumes, addresses, failing nodes, clean ends",
        budget: seconds(75),
        run: kubernetes::stage,
    },
    Stage {
        name: "topics",
        about: "KafkaTopic against a real API server: a thousand at once, refusals, drift, a killed operator",
        budget: seconds(120),
        run: operator_topics::run,
    },
    Stage {
        name: "operator",
        about: "from helm install to uninstall on Kubernetes, with clients, crashes and lost nodes",
        budget: seconds(270),
        run: operator::run,
    },
    Stage { name: "bench-smoke", about: "every benchmark runs", budget: seconds(50), run: bench::smoke },
];

/// Runs the named stages, or all; prints each result and the sum as the last line. True when nothing failed.
pub fn verify(context: &Context, names: &[String]) -> Result<bool> {
    for name in names {
        if !STAGES.iter().any(|stage| stage.name == name) {
            let known: Vec<&str> = STAGES.iter().map(|stage| stage.name).collect();
            bail!("no stage {name}; there are: {}", known.join(", "));
        }
    }
    let started = Instant::now();
    let mut sum = Tally::default();
    let mut failed = Vec::new();
    let is_wanted = |stage: &Stage| names.is_empty() || names.iter().any(|name| name == stage.name);
    for stage in STAGES.iter().filter(|stage| is_wanted(stage)) {
        let tally = run(context, stage);
        if tally.failed > 0 {
            failed.push(stage.name);
        }
        sum += tally;
    }
    println!();
    println!("total {:.0} s", started.elapsed().as_secs_f64());
    if !failed.is_empty() {
        println!("failed stages: {}", failed.join(", "));
        tally::failures().iter().for_each(|failure| println!("  {failure}"));
    }
    println!("{} passed, {} failed", sum.passed, sum.failed);
    Ok(failed.is_empty())
}

/// Prints the stages.
pub fn list() {
    for stage in STAGES {
        println!("{:<20} {:>3} s  {}", stage.name, stage.budget.as_secs(), stage.about);
    }
}

fn run(context: &Context, stage: &Stage) -> Tally {
    println!();
    println!("== {} ({}; budget {} s)", stage.name, stage.about, stage.budget.as_secs());
    let started = Instant::now();
    let tally = match (stage.run)(context) {
        Ok(tally) if tally.count() == 0 => failure(anyhow::anyhow!("the stage made no check")),
        Ok(tally) => tally,
        Err(error) => failure(error),
    };
    let took = started.elapsed();
    let over = if took > stage.budget { ", over its budget" } else { "" };
    let word = if tally.failed == 0 { "ok" } else { "FAILED" };
    println!(
        "-- {} {word}: {} passed, {} failed in {:.1} s{over}",
        stage.name,
        tally.passed,
        tally.failed,
        took.as_secs_f64()
    );
    tally
}

fn failure(error: anyhow::Error) -> Tally {
    let mut checks = Checks::new();
    checks.check("stage", Err(error));
    checks.tally()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_stages_together_fit_into_the_gate() {
        let sum: Duration = STAGES.iter().map(|stage| stage.budget).sum();
        assert!(sum <= Duration::from_secs(45 * 60), "{sum:?}");
    }

    #[test]
    fn stages_have_names_of_their_own() {
        let names: std::collections::BTreeSet<&str> = STAGES.iter().map(|stage| stage.name).collect();
        assert_eq!(names.len(), STAGES.len());
    }
}
