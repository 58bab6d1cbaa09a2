//! The Python wheel: the package with the pytest fixtures, and the programs that `ottla up` runs.

use std::path::{Path, PathBuf};

use anyhow::Result;
use aws_lc_rs::digest::{SHA256, digest};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use flate2::Compression;

use super::dist::{ARCH, VERSION, file_name, read, write_file};
use super::zip::Zip;
use super::{image, notices};
use crate::harness::context::Context;
use crate::harness::programs::Build;

/// The sources of the Python package.
pub const PACKAGE: &str = "operator/cli/python/ottla";
const SOURCES: [&str; 7] = [
    "__init__.py",
    "__main__.py",
    "_cluster.py",
    "_supervisor.py",
    "default.yaml",
    "py.typed",
    "pytest_plugin.py",
];
const ENTRY_POINTS: &str =
    "[console_scripts]\nottla = ottla.__main__:main\n\n[pytest11]\nottla = ottla.pytest_plugin\n";

/// Writes the wheel into `dir`, and returns its path.
pub fn write(context: &Context, dir: &Path) -> Result<PathBuf> {
    let level = if context.build() == Build::Dev { Compression::none() } else { Compression::default() };
    let mut zip = Zip::new(level);
    let mut record = String::new();
    let mut add = |name: String, mode: u32, content: &[u8]| {
        let hash = BASE64_URL_SAFE_NO_PAD.encode(digest(&SHA256, content));
        record += &format!("{name},sha256={hash},{}\n", content.len());
        zip.add(&name, mode, content)
    };

    for name in SOURCES {
        add(format!("ottla/{name}"), 0o644, &read(&context.root().join(PACKAGE).join(name))?)?;
    }
    for program in image::stripped(context, &context.programs_named(programs(context.build()))?)? {
        add(format!("ottla/bin/{}", file_name(&program)?), 0o755, &read(&program)?)?;
    }

    let info = format!("ottla-{VERSION}.dist-info");
    let platforms = platforms(context.build());
    for (name, content) in notices::files(context)? {
        add(format!("{info}/{name}"), 0o644, &content)?;
    }
    add(format!("{info}/METADATA"), 0o644, package_metadata().as_bytes())?;
    add(format!("{info}/WHEEL"), 0o644, wheel_metadata(&platforms).as_bytes())?;
    add(format!("{info}/entry_points.txt"), 0o644, ENTRY_POINTS.as_bytes())?;
    zip.add(&format!("{info}/RECORD"), 0o644, format!("{record}{info}/RECORD,,\n").as_bytes())?;

    let path = dir.join(format!("ottla-{VERSION}-py3-none-{}.whl", platforms.join(".")));
    write_file(&path, &zip.finish()?)?;
    Ok(path)
}

/// The `ottla` of a development build has the other programs built in.
fn programs(build: Build) -> &'static [&'static str] {
    if build == Build::Dev {
        &["ottla"]
    } else {
        &["ottla", "ottla-broker", "ottla-mirror", "ottla-registry"]
    }
}

/// Only the programs of a release are static, and so run with any C library.
fn platforms(build: Build) -> Vec<String> {
    let systems: &[&str] =
        if build == Build::Release { &["manylinux_2_17", "musllinux_1_1"] } else { &["linux"] };
    systems.iter().map(|system| format!("{system}_{ARCH}")).collect()
}

fn package_metadata() -> String {
    format!(
        "Metadata-Version: 2.1\n\
         Name: ottla\n\
         Version: {VERSION}\n\
         Summary: A Kafka-compatible broker, with pytest fixtures that need no Docker\n\
         License: Apache-2.0\n\
         Classifier: Framework :: Pytest\n\
         Requires-Python: >=3.9\n"
    )
}

fn wheel_metadata(platforms: &[String]) -> String {
    let mut text = "Wheel-Version: 1.0\nGenerator: ottla-e2e\nRoot-Is-Purelib: false\n".to_owned();
    text.extend(platforms.iter().map(|platform| format!("Tag: py3-none-{platform}\n")));
    text
}
