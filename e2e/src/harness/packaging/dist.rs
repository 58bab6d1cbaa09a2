//! `cargo dist`: the files of a release. The same programs and chart always give the same bytes.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use flate2::Compression;

use super::{image, schemas, tag, wheel};
use crate::harness::context::Context;
use crate::harness::packaging::archive::Archive;
use crate::harness::packaging::oci::{gzip, sha256};
use crate::harness::programs::Build;
use crate::harness::yaml;

pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");
pub(super) const ARCH: &str = std::env::consts::ARCH;
pub const CHECKSUMS: &str = "SHA256SUMS";
/// The name of `Chart.yaml` in the packaged chart.
pub const CHART_METADATA: &str = "ottla/Chart.yaml";

/// The files of a release, besides [`CHECKSUMS`].
#[derive(Debug)]
pub struct Release {
    /// The static programs and their notices, in a directory named by [`tarball_directory`].
    pub tarball: PathBuf,
    pub image: PathBuf,
    pub chart: PathBuf,
    pub wheel: PathBuf,
    /// The JSON Schemas of the resources.
    pub schemas: PathBuf,
    /// The tag of the image, which is the chart's `appVersion`.
    pub tag: String,
}

/// Runs the subcommand `dist`.
pub fn command(context: &Context, dir: &Path) -> Result<()> {
    let Release { tarball, image, chart, wheel, schemas, tag } = write(context, dir)?;
    for file in [tarball, image, chart, wheel, schemas, dir.join(CHECKSUMS)] {
        println!("{:>6.1} MB  {}", fs::metadata(&file)?.len() as f64 / 1e6, file.display());
    }
    println!("Push the image with the tag {tag}, which the chart installs.");
    Ok(())
}

/// Writes a release into `dir`, replacing files of the same names.
pub fn write(context: &Context, dir: &Path) -> Result<Release> {
    fs::create_dir_all(dir).with_context(|| format!("cannot create the directory {}", dir.display()))?;

    // One run of cargo for all programs. Asked for one by one, their last steps would not overlap.
    context.programs()?;

    let tag = tag::for_build(context)?;
    let release = Release {
        tarball: dir.join(format!("{}.tar.gz", tarball_directory())),
        image: dir.join(format!("ottla-{VERSION}-{ARCH}-image.tar")),
        chart: package_chart(context, &tag, dir)?,
        wheel: wheel::write(context, dir)?,
        schemas: package_schemas(context, dir)?,
        tag,
    };
    image::write(context, &image::with_tag(&release.tag), &release.image)?;
    write_tarball(context, &release.tarball)?;

    let mut checksums = String::new();
    for file in [&release.tarball, &release.image, &release.chart, &release.wheel, &release.schemas] {
        checksums += &format!("{}  {}\n", sha256(&read(file)?), file_name(file)?);
    }

    write_file(&dir.join(CHECKSUMS), checksums.as_bytes())?;
    Ok(release)
}

/// The only directory in the tarball.
pub fn tarball_directory() -> String {
    format!("ottla-{VERSION}-{ARCH}-linux")
}

fn write_tarball(context: &Context, to: &Path) -> Result<()> {
    let mut archive = Archive::default();
    let dir = tarball_directory();
    for (name, content) in super::notices::files(context)? {
        archive.add(&format!("{dir}/{name}"), 0o644, &content)?;
    }
    for program in image::stripped(context, &context.programs()?)? {
        archive.add(&format!("{dir}/{}", file_name(&program)?), 0o755, &read(&program)?)?;
    }
    crate::harness::ottla::scripts::link_names()
        .try_for_each(|link| archive.link(&format!("{dir}/{link}"), "ottla"))?;
    let level = if context.build() == Build::Dev { Compression::fast() } else { Compression::default() };
    write_file(to, &gzip(&archive.finish(), level)?)
}

fn package_schemas(context: &Context, dir: &Path) -> Result<PathBuf> {
    let mut archive = Archive::default();
    for (name, text) in schemas::files(context.root())? {
        archive.add(&name, 0o644, text.as_bytes())?;
    }

    let to = dir.join(format!("ottla-{VERSION}-schemas.tar.gz"));
    write_file(&to, &gzip(&archive.finish(), Compression::default())?)?;
    Ok(to)
}

/// Writes the chart into `dir` in the format of `helm package`, so that a release needs no Helm. It installs the image
/// with this tag.
pub fn package_chart(context: &Context, tag: &str, dir: &Path) -> Result<PathBuf> {
    let chart = context.root().join("charts/ottla");
    let mut metadata: serde_json::Value = yaml::from_slice(&read(&chart.join("Chart.yaml"))?)?;
    let version = metadata["version"].as_str().context("charts/ottla/Chart.yaml has no version")?.to_owned();
    metadata["appVersion"] = tag.into();
    let mut archive = Archive::default();
    archive.add(CHART_METADATA, 0o644, yaml::to_string(&metadata)?.as_bytes())?;
    add_directory(&mut archive, &chart, "ottla")?;
    let to = dir.join(format!("ottla-{version}.tgz"));
    write_file(&to, &gzip(&archive.finish(), Compression::default())?)?;
    Ok(to)
}

fn add_directory(archive: &mut Archive, dir: &Path, name_in_archive: &str) -> Result<()> {
    let entries = fs::read_dir(dir).with_context(|| format!("cannot list {}", dir.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<PathBuf>>>()?;
    paths.sort();

    for path in paths {
        let name = file_name(&path)?;
        // The patterns of the chart's `.helmignore`.
        if name.starts_with('.') || [".orig", ".tgz", "~"].iter().any(|suffix| name.ends_with(suffix)) {
            continue;
        }

        let name = format!("{name_in_archive}/{name}");
        if path.is_dir() {
            add_directory(archive, &path, &name)?
        } else if name == CHART_METADATA {
        } else {
            archive.add(&name, 0o644, &read(&path)?)?
        }
    }
    Ok(())
}

pub(super) fn file_name(path: &Path) -> Result<&str> {
    let name = path.file_name().and_then(|name| name.to_str());
    name.with_context(|| format!("the file name of {} is not UTF-8: rename it", path.display()))
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

pub(super) fn write_file(path: &Path, content: &[u8]) -> Result<()> {
    fs::write(path, content).with_context(|| format!("cannot write {}", path.display()))
}
