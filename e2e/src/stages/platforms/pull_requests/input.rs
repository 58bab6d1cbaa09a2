//! `ottla check` and `ottla plan --from` on other input than the fleet's. They run without a network or an environment.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::LIMIT;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::{kubernetes, process, timing};

const TOPIC_COUNT: usize = 10_000;
const TARGET: Duration = Duration::from_secs(5);

/// Helm prints comments and empty documents, and writes a large number from a values file as `6.048e+08`.
pub fn helm(context: &Context) -> Result<()> {
    let directory = context.scratch("helm")?;
    let quickstart = fs::read_to_string(context.root().join("examples/quickstart.yaml"))?;
    fs::create_dir_all(directory.join("chart/templates"))?;
    fs::write(directory.join("chart/Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0}")?;
    fs::write(directory.join("chart/values.yaml"), "retention: 604800000")?;
    fs::write(
        directory.join("chart/templates/kafka.yaml"),
        quickstart.replace("604800000", "{{ .Values.retention }} "),
    )?;

    let render = |file: &str, chart: &Path, options: &[&str]| -> Result<()> {
        let mut helm = Command::new(kubernetes::helm(context)?);
        helm.env("HOME", &directory).args(["template", "--kube-version=1.31.0"]).arg(chart).args(options);
        Ok(fs::write(directory.join(file), process::run("helm", &mut helm, LIMIT)?.success("helm")?.stdout)?)
    };
    render("operator.yaml", &context.root().join("charts/ottla"), &[])?;
    render("old.yaml", &directory.join("chart"), &[])?;
    render("new.yaml", &directory.join("chart"), &["--set=retention=3600000"])?;

    expect(context, &directory, "check -f chart", 1, "helm template chart")?;
    expect(context, &directory, "check -f operator.yaml old.yaml", 0, "2 resources: 0 errors")?;
    expect(
        context,
        &directory,
        "plan --from operator.yaml old.yaml -f operator.yaml new.yaml",
        0,
        "7 d -> 1 h",
    )
}

pub fn exit_codes(context: &Context) -> Result<()> {
    for (arguments, exit, text) in [
        ("check -f examples/gitops/fleet/base", 0, "3 resources: 0 errors"),
        ("check -f examples/gitops/fleet", 1, "kubectl kustomize"),
        ("check -f e2e/data/invalid/topic-policy-name.yaml", 3, "topic-policy-name.yaml:"),
        ("check -f LICENSE", 1, "LICENSE:"),
        ("plan --from examples/quickstart.yaml -f /dev/null", 1, "--allow-empty"),
        (
            "plan --from examples/quickstart.yaml -f /dev/null --allow-empty --fail-on disruptive",
            3,
            "is removed",
        ),
        ("plan --from - -f examples/quickstart.yaml", 1, "before the pipe"),
        ("plan --from /dev/null -f examples/quickstart.yaml", 1, "has no document"),
        (
            "plan --from /dev/null -f examples/quickstart.yaml --allow-empty --fail-at unknown",
            0,
            "is created",
        ),
        (
            "plan --from /dev/null -f examples/quickstart.yaml --allow-empty --fail-at safe",
            3,
            "fails on: safe",
        ),
        ("plan --from a b", 2, "one Git revision"),
        ("plan --from a -f b --allow-remote", 2, "--allow-remote"),
        ("plan --from - -f -", 2, "standard input"),
        ("plan -f examples/quickstart.yaml --fail-on data-loss", 2, "--from"),
        ("plan --from - -f examples/quickstart.yaml --fail-on dataloss", 2, "data-loss"),
    ] {
        expect(context, context.root(), arguments, exit, text)?;
    }
    Ok(())
}

/// Every topic is under a policy, and loses records.
pub fn large(context: &Context) -> Result<()> {
    let directory = context.scratch("large")?;
    let cluster = fs::read_to_string(context.root().join("examples/gitops/fleet/base/cluster.yaml"))?;

    for (file, retention_ms) in [("old.yaml", 86_400_000), ("new.yaml", 3_600_000)] {
        let mut manifest = cluster.replace("partitions: 2000", "partitions: 30000");
        for number in 0..TOPIC_COUNT {
            manifest += &format!(
                "---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata:\n  name: topic-{number}\nspec:\n  \
                 cluster: main\n  partitions: 3\n  config:\n    retention.ms: {}\n",
                retention_ms + number
            );
        }
        fs::write(directory.join(file), manifest)?;
    }

    for (what, arguments, text) in [
        ("check of 10,000 topics", "check -f new.yaml", "10001 resources: 0 errors"),
        ("plan of 10,000 changed topics", "plan --from old.yaml -f new.yaml", "Changes: 10000 data-loss."),
    ] {
        let started = Instant::now();
        expect(context, &directory, arguments, 0, text)?;
        timing::record(what, started.elapsed(), TARGET);
    }
    Ok(())
}

fn expect(context: &Context, directory: &Path, arguments: &str, exit: i32, text: &str) -> Result<()> {
    let mut offline = Command::new("unshare");
    offline.args(["--net", "env", "-i"]).arg(context.cli()?);

    let output =
        Ottla::from_command(offline).words(arguments).current_dir(directory).limit(LIMIT).output()?;
    let is_expected = output.status.code() == Some(exit) && output.text().contains(text);
    ensure!(is_expected, "ottla {arguments}: {}: {}", output.status, process::tail(&output.text(), 20));
    Ok(())
}
