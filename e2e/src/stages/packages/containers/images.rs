//! Loads the minimal image and builds the one for Kafka's users, without pulling anything.

use std::process::Command;

use anyhow::Result;

use super::engine::{Engine, stdout};
use crate::harness::cache;
use crate::harness::context::Context;
use crate::harness::packaging::image;

pub const MINIMAL: &str = concat!("docker.io/library/ottla:", env!("CARGO_PKG_VERSION"));
pub const KAFKA: &str = concat!("docker.io/library/ottla-kafka:", env!("CARGO_PKG_VERSION"));
/// For the modules of Testcontainers that take the tag for Confluent's version.
const CONFLUENT: &str = "docker.io/library/ottla-confluent:8.0.0";
const BASE: &str = "localhost/base";
/// Stands in for Debian's image, with the packages that the Dockerfile would install.
const BOOTSTRAP: [&str; 3] = ["--variant=essential", "--include=busybox,netcat-openbsd", "bookworm"];

pub fn build(context: &Context, engine: &Engine) -> Result<()> {
    let base = cache::product("debian-base", &BOOTSTRAP, |dir| {
        stdout("mmdebstrap", Command::new("mmdebstrap").args(BOOTSTRAP).arg(dir.join("base.tar"))).map(drop)
    })?;
    let path = "--change=ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    engine.podman(&["import", path, &base.join("base.tar").to_string_lossy(), BASE])?;

    let archive = context.scratch("image")?.join("image.tar");
    let programs = context.programs_named(&["ottla", "ottla-broker"])?;
    image::write_with(context, &programs, MINIMAL, &archive)?;
    engine.podman(&["load", "--input", &archive.to_string_lossy()])?;

    let mut build = engine.command("podman");
    build.args(["build", "--pull-never", "--network=host", "--tag", KAFKA, "--tag", CONFLUENT]);
    build
        .arg(format!("--build-arg=BASE_IMAGE={BASE}"))
        .arg(context.root().join("examples/containers/images"));
    stdout("podman build", &mut build).map(drop)
}
