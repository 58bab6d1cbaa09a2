//! Checkstyle with Google's rules, each of which is an error.

use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::context::Context;

/// The caller adds the files or directories to check.
pub fn command(context: &Context) -> Result<Command> {
    let dir = context.root().join("e2e/programs/checkstyle");
    let mut java = Kafka::fetch("checkstyle-jars", &dir.join("pom.xml"))?.java(256);
    java.arg(format!(
        "-Dorg.checkstyle.google.suppressionfilter.config={}",
        dir.join("suppressions.xml").display()
    ));
    java.args(["-Dorg.checkstyle.google.severity=error", "com.puppycrawl.tools.checkstyle.Main"]);
    java.args(["-c", "/google_checks.xml"]);
    Ok(java)
}
