//! Checkstyle with Google's rules, each of which is an error.

use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::context::Context;

/// The caller adds the files or directories to check.
pub fn command(context: &Context) -> Result<Command> {
    let mut java =
        Kafka::fetch("checkstyle-jars", &context.root().join("e2e/programs/checkstyle/pom.xml"))?.java(256);
    java.args(["-Dorg.checkstyle.google.severity=error", "com.puppycrawl.tools.checkstyle.Main"]);
    java.args(["-c", "/google_checks.xml"]);
    Ok(java)
}
