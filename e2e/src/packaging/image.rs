//! The image that users run: all of Ottla's programs, and nothing else.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::harness::context::Context;
use crate::harness::oci::{Image, Written};
use crate::harness::{process, require};

/// Docker's own images are here: nobody else can give one this name, and `docker load` shows it as `ottla`.
const REPOSITORY: &str = "docker.io/library/ottla";
/// What a node has to fetch, at most: 10 MiB for each of the five programs.
const COMPRESSED_BYTES_MAX: usize = 50 << 20;

/// The image that the chart installs unless told otherwise.
pub fn reference() -> String {
    format!("{REPOSITORY}:{}", env!("CARGO_PKG_VERSION"))
}

/// Writes the image to a file, its programs built when they are not.
pub fn write(context: &Context, reference: &str, to: &Path) -> Result<Written> {
    require::static_libc().context("cannot build the image's static programs")?;
    write_of(context, &context.programs()?, reference, to)
}

/// The same of the programs of any build.
pub fn write_of(context: &Context, built: &[PathBuf], reference: &str, to: &Path) -> Result<Written> {
    let programs = stripped(context, built)?;
    let image = Image {
        reference,
        entrypoint: &["ottla"],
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
    };
    let written = image.write(to)?;
    ensure!(
        written.compressed_bytes <= COMPRESSED_BYTES_MAX,
        "the image has {} compressed bytes, more than {COMPRESSED_BYTES_MAX}",
        written.compressed_bytes
    );
    Ok(written)
}

/// The subcommand.
pub fn command(context: &Context, reference: Option<String>, to: &Path) -> Result<()> {
    let reference = reference.unwrap_or_else(self::reference);
    let written = write(context, &reference, to)?;
    println!("{reference}");
    println!("{}", written.digest);
    println!("{} ({:.1} MB compressed)", to.display(), written.compressed_bytes as f64 / 1e6);
    Ok(())
}

/// Copies of static programs, without debug information.
pub fn stripped(context: &Context, built: &[PathBuf]) -> Result<Vec<PathBuf>> {
    let dir = context.scratch("stripped")?;
    let mut programs = Vec::new();
    for program in built {
        let stripped = dir.join(program.file_name().context("a program without a name")?);
        ensure!(
            is_static(&std::fs::read(program)?),
            "{} needs a C library, which the image does not have: build it with -C target-feature=+crt-static",
            program.display()
        );
        strip(program, &stripped)?;
        programs.push(stripped);
    }
    Ok(programs)
}

/// Without what only a debugger reads; names of functions stay, for backtraces.
fn strip(program: &Path, to: &PathBuf) -> Result<()> {
    let mut strip = Command::new("strip");
    strip.arg("--strip-debug").arg("-o").arg(to).arg(program);
    process::run("strip", &mut strip, Duration::from_secs(60))?.success("strip").map(drop)
}

/// Whether an ELF file of 64 bits starts without an interpreter.
fn is_static(elf: &[u8]) -> bool {
    const INTERPRETER: usize = 3;
    let number = |at: usize, bytes: usize| -> usize {
        let field = elf.get(at..at + bytes).unwrap_or_default();
        field.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
    };
    let (start, size, count) = (number(32, 8), number(54, 2), number(56, 2));
    count > 0 && (0..count).all(|index| number(start + index * size, 4) != INTERPRETER)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests are built as usual: with the machine's C library.
    #[test]
    fn a_program_with_an_interpreter_is_not_static() {
        let own = std::fs::read("/proc/self/exe").unwrap();
        assert!(!is_static(&own));
        assert!(!is_static(b"no program"));
    }
}
