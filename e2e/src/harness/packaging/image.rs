//! The image that users run: all of Ottla's programs, and nothing else. The image of the tests also has the shared
//! libraries of its programs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::harness::context::Context;
use crate::harness::packaging::oci::{Image, Written};
use crate::harness::process;
use crate::harness::programs::{Build, LINKED_PROGRAM};
use crate::harness::toolchains::require;

/// The namespace of Docker's official images: no third party can publish under this name, and `docker load` shows it as
/// `ottla`.
pub const REPOSITORY: &str = "docker.io/library/ottla";
/// Where the image has its licence, notices and SBOM.
pub const NOTICES_DIR: &str = "usr/share/doc/ottla";
/// The limit on what a node must pull. It is just above the image's size, so that growth is noticed.
const COMPRESSED_BYTES_MAX: usize = 64 << 20;
/// The programs of a release that keep their function names, for profiles and backtraces. Every panic names its file and
/// line without them.
const WITH_SYMBOLS: [&str; 2] = ["ottla-broker", "ottla-mirror"];

/// The image that the checkout's chart installs by default.
pub fn reference() -> String {
    with_tag(env!("CARGO_PKG_VERSION"))
}

/// The image with this tag in the chart's default repository.
pub fn with_tag(tag: &str) -> String {
    format!("{REPOSITORY}:{tag}")
}

/// Writes the image to a file, building its programs if needed.
pub fn write(context: &Context, reference: &str, to: &Path) -> Result<Written> {
    if context.build() == Build::Release {
        require::static_libc().context("cannot build the image's static programs")?;
    }
    write_with(context, &programs(context)?, reference, to)
}

/// The programs that the image has as files, built if needed.
pub fn programs(context: &Context) -> Result<Vec<PathBuf>> {
    Ok(context.programs()?.into_iter().filter(|program| !program.ends_with(LINKED_PROGRAM)).collect())
}

/// Like [`write`], with the programs of any build.
pub fn write_with(context: &Context, built: &[PathBuf], reference: &str, to: &Path) -> Result<Written> {
    let programs = stripped(context, built)?;
    let image = Image {
        reference,
        entrypoint: &["ottla"],
        command: &["start"],
        labels: &[
            (
                "description",
                "Kafka for Kubernetes without the JVM: broker, operator, agent, mirror worker and command line",
            ),
            ("licenses", "Apache-2.0"),
            ("title", "Ottla"),
            ("version", env!("CARGO_PKG_VERSION")),
        ],
        programs: &programs,
        libraries: &libraries(&programs)?,
    };

    let notices = super::notices::files(context)?.into_iter();
    let notices = Vec::from_iter(notices.map(|(name, content)| (format!("{NOTICES_DIR}/{name}"), content)));

    let written = image.write_with(&notices, to)?;
    ensure!(
        context.build() != Build::Release || written.compressed_bytes <= COMPRESSED_BYTES_MAX,
        "the image {} was written, but has {} compressed bytes, and a release may have {COMPRESSED_BYTES_MAX}: see \
         docs/internals/builds.md#limits-on-size-and-memory",
        to.display(),
        written.compressed_bytes
    );
    Ok(written)
}

/// Runs the subcommand `image`.
pub fn command(context: &Context, reference: Option<String>, to: &Path) -> Result<()> {
    let reference = reference.unwrap_or_else(self::reference);
    let written = write(context, &reference, to)?;
    println!("{reference}");
    println!("{}", written.digest);
    println!("{} ({:.1} MB compressed)", to.display(), written.compressed_bytes as f64 / 1e6);
    Ok(())
}

/// Copies of programs without debug information. Those of a release must be static.
pub fn stripped(context: &Context, built: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let dir = context.scratch("stripped")?;
    let mut programs = Vec::new();
    for program in built {
        let stripped = dir.join(program.file_name().context("a program without a name")?);
        ensure!(
            context.build() != Build::Release || is_static(&std::fs::read(program)?),
            "{} needs a C library, which the image does not have: build it with -C target-feature=+crt-static",
            program.display()
        );
        let keeps_symbols =
            context.build() != Build::Release || WITH_SYMBOLS.iter().any(|name| program.ends_with(name));
        strip(if keeps_symbols { "--strip-debug" } else { "--strip-all" }, program, &stripped)?;
        programs.push(stripped);
    }
    Ok(programs)
}

fn strip(option: &str, program: &Path, to: &PathBuf) -> Result<()> {
    let mut strip = Command::new("strip");
    strip.arg(option).arg("-o").arg(to).arg(program);
    process::run("strip", &mut strip, Duration::from_secs(60))?.success("strip").map(drop)
}

/// The shared libraries that the programs load, with the dynamic linker.
fn libraries(programs: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let mut libraries = BTreeSet::new();
    for program in programs {
        if !is_static(&std::fs::read(program)?) {
            // Cargo sets this variable, and a container does not have it.
            let mut ldd = Command::new("ldd");
            ldd.arg(program).env_remove("LD_LIBRARY_PATH");
            let listed = process::run("ldd", &mut ldd, Duration::from_secs(60))?.success("ldd")?.stdout;
            libraries
                .extend(listed.split_whitespace().filter(|word| word.starts_with('/')).map(PathBuf::from));
        }
    }
    Ok(libraries.into_iter().collect())
}

/// Whether a 64-bit ELF file has no interpreter.
fn is_static(elf: &[u8]) -> bool {
    const INTERPRETER: usize = 3;
    let number = |position: usize, bytes: usize| -> usize {
        let field = elf.get(position..position + bytes).unwrap_or_default();
        field.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
    };
    let start = number(32, 8);
    let size = number(54, 2);
    let count = number(56, 2);
    count > 0 && (0..count).all(|index| number(start + index * size, 4) != INTERPRETER)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Test binaries are linked dynamically.
    #[test]
    fn a_program_with_an_interpreter_is_not_static() {
        let own = std::fs::read("/proc/self/exe").unwrap();
        assert!(!is_static(&own));
        assert!(!is_static(b"no program"));
    }
}
