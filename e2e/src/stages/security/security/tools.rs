//! Runs the steps of `e2e/data/security/tools.yaml` with `kafka-acls`, `kafka-configs` and `ottla`.

use anyhow::{Result, anyhow};

use super::setup::{Login, MECHANISMS, Secured, USER};
use crate::harness::broker::listeners::PASSWORD;
use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::steps::Step;
use crate::harness::tally::Checks;

/// How often a step that only reads is tried: a broker applies a change after the controller has acknowledged it.
const READ_ATTEMPTS: usize = 20;

pub(super) fn run(context: &Context, secured: &Secured, jvm: &mut Jvm, checks: &mut Checks) -> Result<()> {
    let placeholders = placeholders(secured)?;
    let bootstrap = secured.listeners.address("SASL_SSL").to_string();
    for step in Step::read(&context.root().join("e2e/data/security/tools.yaml"))? {
        let arguments: Vec<&str> = step
            .args
            .split_whitespace()
            .map(|word| placeholders.iter().find(|(name, _)| name == word).map_or(word, |(_, value)| value))
            .collect();
        let mut attempt = || {
            if step.tool == "ottla" {
                let output = Ottla::new(context)?.args(&arguments).input(&step.input).output()?;
                step.check_streams(output.status.code().unwrap_or(-1), &output.stdout, &output.stderr)
            } else {
                let (code, printed) = jvm.run(&step.tool, &bootstrap, &arguments, &step.input)?;
                step.check(code, &printed)
            }
        };

        let only_reads =
            arguments.iter().any(|word| ["list", "describe"].contains(&word.trim_start_matches('-')));
        let mut result = Err(anyhow!("it was not run"));
        for _ in 0..if only_reads { READ_ATTEMPTS } else { 1 } {
            result = attempt();
            if result.is_ok() {
                break;
            }
        }
        checks.check(&step.name, result);
    }
    Ok(())
}

/// The client files and listener addresses that steps can name.
fn placeholders(secured: &Secured) -> Result<Vec<(String, String)>> {
    let mut logins = vec![
        ("admin", "SASL_SSL", Login::Password("SCRAM-SHA-512", "admin", PASSWORD)),
        ("bob", "SASL_SSL", Login::Password("SCRAM-SHA-256", "bob", "bob-secret")),
        ("carol", "SASL_PLAINTEXT", Login::Password("SCRAM-SHA-512", "carol", "carol-secret")),
        ("wrong-password", "SASL_SSL", Login::Password("SCRAM-SHA-512", USER, "wrong")),
        ("certificate", "MTLS", Login::Certificate),
        ("foreign-certificate", "MTLS", Login::ForeignCertificate),
        ("no-certificate", "MTLS", Login::Anonymous),
        ("tls", "SSL", Login::Anonymous),
    ];
    logins.extend(MECHANISMS.map(|mechanism| (mechanism, "SASL_SSL", Login::with(mechanism))));

    let mut placeholders = Vec::new();
    for (name, listener, login) in logins {
        placeholders
            .push((format!("{{{name}}}"), secured.client_file(listener, login)?.display().to_string()));
    }
    for listener in ["SSL", "SASL_PLAINTEXT", "SASL_SSL"] {
        placeholders.push((format!("{{{listener}}}"), secured.listeners.address(listener).to_string()));
    }
    Ok(placeholders)
}
