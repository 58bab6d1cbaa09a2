//! Installs a release from its tarball as a user would, and uses the installed programs.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::packaging::{dist, image, notices};
use crate::harness::tally::Checks;
use crate::harness::{process, yaml};

const LIMIT: Duration = Duration::from_secs(120);

/// Counts one check for the release's packages and the programs of its tarball.
pub fn check_tarball(context: &Context, checks: &mut Checks) {
    checks.check("the programs of the release tarball run the quickstart", from_tarball(context));
}

fn from_tarball(context: &Context) -> Result<()> {
    let downloads = context.scratch("downloads")?;
    let installed = context.scratch("installed")?;
    let release = dist::write(context, &downloads)?;
    let mut sha256sum = Command::new("sha256sum");
    sha256sum.current_dir(&downloads).args(["--check", "--strict", dist::CHECKSUMS]);

    let verified = process::run("sha256sum", &mut sha256sum, LIMIT)?.success("sha256sum")?.stdout;
    let file_count = std::fs::read_dir(&downloads)?.count();
    ensure!(verified.lines().count() == file_count - 1, "not every file has a checksum:\n{verified}");

    chart_names_its_own_image(context, &release)?;
    packages_have_notices(context, &release)?;
    process::unpack(&release.tarball, &installed)?;
    for name in crate::harness::ottla::scripts::link_names() {
        let link = installed.join(dist::tarball_directory()).join(&name);
        process::run(&name, Command::new(link).arg("--version"), LIMIT)?.success(&name)?;
    }

    use_programs(context, &installed.join(dist::tarball_directory()))
}

/// Reads each package with the program that a user would take, and compares what is in it.
fn packages_have_notices(context: &Context, release: &dist::Release) -> Result<()> {
    const UNPACK: &str = r#"
        mkdir tarball wheel image
        tar -xzf "$1" -C tarball --strip-components=1 --exclude='*/ottla*'
        python3 -c 'import sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); z.extractall("wheel", [n for n in z.namelist() if ".dist-info/" in n])' "$2"
        layer=$(tar -xOf "$3" manifest.json | python3 -c 'import json, sys; print(json.load(sys.stdin)[0]["Layers"][0])')
        tar -xOf "$3" "$layer" | tar -xz -C image "$4"
    "#;
    if !notices::are_included(context) {
        return Ok(());
    }

    let dir = context.scratch("notices")?;
    let mut unpack = Command::new("bash");
    unpack.current_dir(&dir).args(["-euo", "pipefail", "-c", UNPACK, "bash"]);
    unpack.args([&release.tarball, &release.wheel, &release.image]).arg(image::NOTICES_DIR);
    process::run("tar and Python", &mut unpack, LIMIT)?.success("unpacking the packages")?;

    let in_wheel = format!("wheel/ottla-{}.dist-info", env!("CARGO_PKG_VERSION"));
    for package in ["tarball".to_owned(), in_wheel, format!("image/{}", image::NOTICES_DIR)] {
        for (name, part) in [
            ("LICENSE", "Apache License"),
            (notices::CRATES, "Mozilla Public License Version 2.0"),
            (notices::CRATES, "of aws-lc-sys "),
            (notices::CRATES, "LICENSE of aws-lc-rs "),
            (notices::CRATES, "NOTICE.txt of object_store "),
            (notices::SBOM, "pkg:cargo/imbl@"),
            (notices::SBOM, "LGPL-2.1-or-later"),
            ("GLIBC.txt", "GNU LESSER GENERAL PUBLIC LICENSE"),
        ] {
            let path = dir.join(&package).join(name);
            let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
            ensure!(text.contains(part), "{package}/{name} lacks '{part}'");
        }
    }
    Ok(())
}

/// The chart's default tag is that of the image beside it, and is more than the version, which other builds share.
fn chart_names_its_own_image(context: &Context, release: &dist::Release) -> Result<()> {
    let unpacked = context.scratch("chart")?;
    process::unpack(&release.chart, &unpacked)?;
    let chart: serde_json::Value = yaml::from_slice(&std::fs::read(unpacked.join(dist::CHART_METADATA))?)?;
    let tag = chart["appVersion"].as_str().unwrap_or_default();
    ensure!(tag.starts_with(concat!(env!("CARGO_PKG_VERSION"), "-")), "the chart's appVersion is '{tag}'");
    let mut tar = Command::new("tar");
    tar.arg("-xOf").arg(&release.image).arg("index.json");
    let index = process::run("tar", &mut tar, LIMIT)?.success("tar")?.stdout;
    ensure!(index.contains(&format!("/ottla:{tag}\"")), "the image does not have the tag {tag}: {index}");
    Ok(())
}

/// Runs the built-in quickstart, and then printed examples, in an empty directory and with only `bin` on the PATH.
pub fn use_programs(context: &Context, bin: &Path) -> Result<()> {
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
        up.ottla(&["produce", topic], "hello\n")?;
        let read = up.ottla(&["consume", topic, "--from-beginning", "--exit-at-end"], "")?.stdout;
        ensure!(read == "hello\n", "produced \"hello\" to {topic}, but consumed {read:?}");
        ensure!(home.join(".ottla").join(cluster).is_dir(), "the data is not in .ottla/{cluster}");
        up.stop(Signal::INT)?;
    }
    Ok(())
}
