//! The stage `install`: installs Ottla as the README says, outside the checkout, and uses the installed programs.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::{Checks, Tally};
use crate::harness::up::Up;
use crate::packaging::dist;

const LIMIT: Duration = Duration::from_secs(120);

/// Checks both ways to install.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    checks.add(super::dist::run(context)?);
    checks.check("the programs of `cargo install --git` run the quickstart", from_git(context));
    Ok(checks.tally())
}

pub fn from_tarball(context: &Context) -> Result<()> {
    let (downloads, installed) = (context.scratch("downloads")?, context.scratch("installed")?);
    let release = dist::write(context, &downloads)?;
    let mut sha256sum = Command::new("sha256sum");
    sha256sum.current_dir(&downloads).args(["--check", "--strict", dist::CHECKSUMS]);
    let verified = process::run("sha256sum", &mut sha256sum, LIMIT)?.success("sha256sum")?.stdout;
    let file_count = std::fs::read_dir(&downloads)?.count();
    ensure!(verified.lines().count() == file_count - 1, "not every file has a checksum:\n{verified}");
    chart_names_its_own_image(context, &release)?;
    process::unpack(&release.tarball, &installed)?;
    for name in crate::harness::scripts::link_names() {
        let link = installed.join(dist::tarball_directory()).join(&name);
        process::run(&name, Command::new(link).arg("--version"), LIMIT)?.success(&name)?;
    }
    use_programs(context, &installed.join(dist::tarball_directory()))
}

/// The chart's default tag is that of the image beside it, and is more than the version, which other builds share.
fn chart_names_its_own_image(context: &Context, release: &dist::Release) -> Result<()> {
    let unpacked = context.scratch("chart")?;
    process::unpack(&release.chart, &unpacked)?;
    let chart: serde_yaml::Value =
        serde_yaml::from_slice(&std::fs::read(unpacked.join(dist::CHART_METADATA))?)?;
    let tag = chart["appVersion"].as_str().unwrap_or_default();
    ensure!(tag.starts_with(concat!(env!("CARGO_PKG_VERSION"), "-")), "the chart's appVersion is '{tag}'");
    let mut tar = Command::new("tar");
    tar.arg("-xOf").arg(&release.image).arg("index.json");
    let index = process::run("tar", &mut tar, LIMIT)?.success("tar")?.stdout;
    ensure!(index.contains(&format!("/ottla:{tag}\"")), "the image does not have the tag {tag}: {index}");
    Ok(())
}

/// Installs the checkout's last commit; uncommitted changes are not part of it.
fn from_git(context: &Context) -> Result<()> {
    let installed = context.scratch("installed")?;
    let url = format!("file://{}", context.root().display());
    let mut cargo = context.cargo(&["install", "--locked", "--git", &url]);
    cargo.args(["ottla-cli", "ottla-server", "ottla-mirror", "ottla-registry"]);
    cargo.current_dir(&installed).arg("--root").arg(&installed);
    // Keeps the compiled dependencies for the next run.
    cargo.arg("--target-dir").arg(context.target_directory()?.join("install"));
    process::run_visibly("cargo install", &mut cargo, BUILD_LIMIT)?;
    use_programs(context, &installed.join("bin"))
}

/// Runs the built-in quickstart, and then printed examples, in an empty directory and with only `bin` on the PATH.
fn use_programs(context: &Context, bin: &Path) -> Result<()> {
    let home = context.scratch("home")?;
    let ottla = |arguments: &[&str]| {
        let mut command = Command::new(bin.join("ottla"));
        command.args(arguments).current_dir(&home).env_clear().env("PATH", bin);
        command
    };
    for (name, file) in [("three-brokers", "cluster.yaml"), ("schema-registry", "registry.yaml")] {
        let example = process::run("ottla example", &mut ottla(&["example", name]), LIMIT)?;
        std::fs::write(home.join(file), example.success("ottla example")?.stdout)?;
    }
    for (arguments, cluster, topic) in [
        (&["up"][..], "quickstart", "greetings"),
        (&["up", "-f", "cluster.yaml"], "three", "orders"),
        (&["up", "-f", "registry.yaml"], "schemas", "orders"),
    ] {
        let up = Up::spawn(context, ottla(arguments).arg("--free-ports"))?;
        up.ottla(context, &["produce", topic], "hello\n")?;
        let read = up.ottla(context, &["consume", topic, "--from-beginning", "--exit-at-end"], "")?.stdout;
        ensure!(read == "hello\n", "produced \"hello\" to {topic}, but consumed {read:?}");
        ensure!(home.join(".ottla").join(cluster).is_dir(), "the data is not in .ottla/{cluster}");
        up.stop(Signal::INT)?;
    }
    Ok(())
}
