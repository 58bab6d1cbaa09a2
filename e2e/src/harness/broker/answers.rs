//! Sends the same requests to Apache Kafka and to the broker under test, and compares the responses field by field.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::harness::broker::{Broker, Kind};
use crate::harness::context::Context;
use crate::harness::tally::Checks;
use crate::harness::{process, yaml};

const LIMIT: Duration = Duration::from_secs(1800);
/// The requests' records have fixed, old timestamps. Apache Kafka's first retention check would delete them 30 s after its
/// start, between any two requests.
pub const NO_RETENTION_CHECK: (&str, &str) = ("log.initial.task.delay.ms", "86400000");

/// One request to both brokers.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Request {
    pub name: String,
    pub api: String,
    /// `controller` when it goes to the controller's listener.
    pub listener: Option<String>,
    /// The newest version if empty.
    #[serde(default)]
    pub versions: Vec<i16>,
    /// The fields that are not at their defaults.
    pub body: Value,
    /// Whether it is retried until neither response has an error.
    #[serde(default)]
    pub awaited: bool,
    /// Texts that Apache Kafka's response must contain as JSON, so that two empty responses do not pass.
    #[serde(default)]
    pub shows: Vec<String>,
    /// Names of fields that may differ, `because` of a reason.
    #[serde(default)]
    pub ignore: Vec<String>,
    pub because: Option<String>,
    /// The reason for an intended difference.
    pub differs: Option<String>,
    /// A pattern for the configs that Ottla must call read-only, although Apache Kafka can change them.
    pub static_in_ottla: Option<String>,
    /// The user who sends it. The mechanism is PLAIN and the password `secret` by default.
    pub user: Option<String>,
    pub mechanism: Option<String>,
    pub password: Option<String>,
    /// The name of a connection to a SASL listener that has not logged in.
    pub connection: Option<String>,
    /// The ACL matrix: the request is sent as each of these users.
    #[serde(default)]
    pub users: Vec<String>,
    /// In the matrix: a request that a super user sends before each user's.
    pub before: Option<Value>,
    /// In the matrix: the listener on which Apache Kafka gets the request, if not the same.
    pub kafka_listener: Option<String>,
    /// In the matrix: only authorization errors are compared.
    #[serde(default)]
    pub only_denials: bool,
    /// In the matrix: the request needs no permissions. Any other must have different outcomes for different users.
    #[serde(default)]
    pub open: bool,
}

/// A broker's `host:port` by listener: `broker` and `controller`, and with SASL `sasl-broker` and `sasl-controller`.
pub type Addresses = BTreeMap<&'static str, String>;

/// The listeners that every broker has.
pub fn addresses(broker: &Broker) -> Addresses {
    [("broker", broker.bootstrap()), ("controller", broker.controller())].into()
}

/// Sends the requests to Apache Kafka and to the broker under test, in this order, and counts a check for each.
pub fn check(
    context: &Context,
    requests: &[Request],
    brokers: [Addresses; 2],
    checks: &mut Checks,
) -> Result<()> {
    let verdicts = compare(context, requests, brokers)?;
    for request in requests {
        // Apache Kafka does not differ from itself.
        let differs = request.differs.as_ref().filter(|_| context.broker_kind() != Kind::Kafka);
        let result = match (verdicts.get(&request.name), differs) {
            (None, _) => Err(anyhow!("the request was not compared")),
            (Some(None), None) | (Some(Some(_)), Some(_)) => Ok(()),
            (Some(Some(difference)), None) => Err(anyhow!("{difference}")),
            (Some(None), Some(reason)) => {
                Err(anyhow!("the responses are equal, but are listed as differing: {reason}"))
            }
        };
        checks.check(&request.name, result);
    }
    Ok(())
}

/// The requests of a file in `e2e/oracle`.
pub fn read(context: &Context, file: &str) -> Result<Vec<Request>> {
    let path = context.root().join("e2e/oracle").join(file);
    let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    yaml::from_str(&text).with_context(|| path.display().to_string())
}

/// The difference between the responses to each request, by its name.
fn compare(
    context: &Context,
    requests: &[Request],
    brokers: [Addresses; 2],
) -> Result<BTreeMap<String, Option<String>>> {
    let mut names = BTreeSet::new();
    for request in requests {
        ensure!(names.insert(&request.name), "two requests are named '{}'", request.name);
        ensure!(
            request.ignore.is_empty() == request.because.is_none(),
            "'{}' ignores fields without a reason, or has a reason and ignores none",
            request.name
        );
    }

    let lines: Vec<String> = requests.iter().map(serde_json::to_string).collect::<Result<_, _>>()?;
    let mut java = context.kafka()?.program("AnswersOracle", &context.root().join("e2e/oracle/answers"))?;
    for addresses in brokers {
        java.arg(serde_json::to_string(&addresses)?);
    }

    let output =
        process::run_with_input("AnswersOracle", &mut java, process::input(&lines.join("\n"))?, LIMIT)?;
    Ok(verdicts(&output.success("AnswersOracle")?.stdout))
}

/// Lines of `same NAME` and `differs NAME: how`.
fn verdicts(output: &str) -> BTreeMap<String, Option<String>> {
    let verdict = |line: &str| match line.split_once(' ')? {
        ("same", name) => Some((name.to_owned(), None)),
        ("differs", rest) => {
            rest.split_once(": ").map(|(name, difference)| (name.to_owned(), Some(difference.to_owned())))
        }
        _ => None,
    };
    output.lines().filter_map(verdict).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verdicts_are_read() {
        let verdicts = verdicts("same one\ndiffers two words: v1 .x: 1, 2\nNote: something\n");
        let expected = [("one".to_owned(), None), ("two words".to_owned(), Some("v1 .x: 1, 2".to_owned()))];
        assert_eq!(verdicts, expected.into());
    }
}
