//! The stage `arm`: what `cargo demo` builds, cross-compiled for Arm Linux and run under QEMU.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cross::{self, StandardLibrary};
use crate::harness::toolchains::require;

const ARM: &str = "aarch64-unknown-linux-gnu";
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];
const LIMIT: Duration = Duration::from_secs(300);

pub fn run(context: &Context) -> Result<Tally> {
    require::debian_packages(&[
        ("gcc-aarch64-linux-gnu", "/usr/bin/aarch64-linux-gnu-gcc"),
        ("libc6-dev-arm64-cross", "/usr/aarch64-linux-gnu/include/stdio.h"),
        ("qemu-user", "/usr/bin/qemu-aarch64"),
    ])?;

    let mut build = cross::cargo(context, "build", ARM, StandardLibrary::Source)?;
    build.args(["--profile=demo", "--package=ottla-cli", "--no-default-features", "--features=broker"]);
    build.env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", "aarch64-linux-gnu-gcc");
    process::run("cargo build", &mut build, BUILD_LIMIT)?.success("cargo build")?;

    let program = cross::directory(context)?.join(ARM).join("demo/ottla");
    let mut checks = Checks::new();
    checks.check(
        "an emulated client and broker exchange every codec over TLS and SCRAM, and this machine's broker reads the volume",
        round_trip(context, &program),
    );
    Ok(checks.tally())
}

fn round_trip(context: &Context, program: &Path) -> Result<()> {
    // `ottla up` prefers an `ottla-broker` beside it, which here starts the emulator.
    let dir = context.scratch("arm")?;
    fs::copy(context.cli()?, dir.join("ottla"))?;
    std::os::unix::fs::symlink(program, dir.join("program"))?;
    for name in ["ottla-broker", "client"] {
        let script = format!(
            "#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu -0 {name} \"${{0%/*}}/program\" \"$@\"\n"
        );
        fs::write(dir.join(name), script)?;
        fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o755))?;
    }

    let start = |cli: PathBuf| {
        let mut up = Command::new(cli);
        up.current_dir(&dir).args(["up", "--free-ports", "--ready-timeout=100s", "--file"]);
        Up::spawn(context, up.arg(context.root().join("examples/secure.yaml")))
    };
    let run = |name: &str, line: &str, input: &str| -> Result<String> {
        let mut client = Command::new(dir.join(name));
        client
            .args(line.split(' '))
            .arg("--command-config")
            .arg(dir.join(".ottla/secure/users/shop/client.properties"));
        Ok(process::run_with_input(line, &mut client, process::input(input)?, LIMIT)?.success(line)?.stdout)
    };

    let emulated = start(dir.join("ottla"))?;
    let broker = fs::read_link(format!("/proc/{}/exe", emulated.text("/nodes/0/pid")?))?;
    ensure!(broker.ends_with("qemu-aarch64"), "the broker is {}", broker.display());

    let mut written = String::new();
    for codec in CODECS {
        let lines: String = (0..2000).map(|number| format!("{codec} {number}\n")).collect();
        run("client", &format!("produce payments --partition 0 --compression {codec}"), &lines)?;
        written += &lines;
    }

    let consume = "consume payments --from-beginning --exit-at-end";
    ensure!(run("client", consume, "")? == written, "the emulated broker returns other records");
    emulated.stop(Signal::TERM)?;

    let native = start(context.cli()?)?;
    ensure!(run("ottla", consume, "")? == written, "this machine's broker returns other records");
    native.stop(Signal::TERM)
}
