//! The classes of `suite.yaml`, and the failures that `known.yaml` explains.

use anyhow::{Result, ensure};
use serde::Deserialize;

const ALL_METHODS: &str = ".*";

/// The contents of `suite.yaml`. A class is written as `CLASS` or `CLASS#PATTERN`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestList {
    pub version: String,
    /// The classes that run without `--full`, as `--only` names them.
    quick: Vec<String>,
    concurrent: Vec<String>,
    exclusive: Vec<String>,
}

/// Some or all tests of a class.
#[derive(Clone, Debug)]
pub struct Class {
    pub name: String,
    /// A regular expression in Java's syntax.
    pub methods: String,
    /// Whether no other class may run in its JVM at the same time.
    pub is_exclusive: bool,
}

/// The contents of `known.yaml`.
#[derive(Debug, Default, Deserialize)]
pub struct KnownFailures(Vec<KnownFailure>);

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownFailure {
    pub cause: Cause,
    pub reason: String,
    /// Each is `CLASS#METHOD`, and covers all invocations of the method.
    tests: Vec<String>,
}

/// Why a test fails although Ottla works as intended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cause {
    Wording,
    Difference,
    Harness,
    NotApplicable,
}

impl TestList {
    pub fn quick(&self) -> Result<Vec<Class>> {
        self.select(&self.quick)
    }

    /// The classes whose names contain one of `texts`, or all without any. `TEXT#PATTERN` also selects methods.
    pub fn select(&self, texts: &[String]) -> Result<Vec<Class>> {
        if texts.is_empty() {
            return Ok(self.classes().collect());
        }
        for (text, _) in texts.iter().map(|text| split(text)) {
            ensure!(
                self.classes().any(|class| class.name.contains(text)),
                "no class in e2e/compat/kafka-tests/suite.yaml has {text} in its name"
            );
        }
        Ok(self.classes().filter_map(|class| class.narrow(texts)).collect())
    }

    fn classes(&self) -> impl Iterator<Item = Class> {
        self.concurrent.iter().chain(&self.exclusive).map(|selector| {
            let (name, methods) = split(selector);
            let is_exclusive = self.exclusive.contains(selector);
            Class { name: name.to_owned(), methods: methods.to_owned(), is_exclusive }
        })
    }
}

impl Class {
    pub fn selector(&self) -> String {
        format!("{}#{}", self.name, self.methods)
    }

    /// The name under which the runner reports that these tests have finished.
    pub fn container_name(&self) -> String {
        format!("{}#({})", self.name, self.methods)
    }

    pub fn contains(&self, test: &str) -> bool {
        split(test).0 == self.name
    }

    /// The part that `texts` select. It never has a method that the list leaves out.
    fn narrow(self, texts: &[String]) -> Option<Class> {
        let matching = texts.iter().map(|text| split(text)).filter(|(text, _)| self.name.contains(text));
        let patterns: Vec<&str> = matching.map(|(_, methods)| methods).collect();
        if patterns.is_empty() {
            return None;
        }
        if patterns.contains(&ALL_METHODS) {
            return Some(self);
        }
        let methods = format!("(?=(?:{})$)(?:{})", self.methods, patterns.join("|"));
        Some(Class { methods, ..self })
    }
}

impl KnownFailures {
    pub fn find(&self, test: &str) -> Option<&KnownFailure> {
        let covers = |method: &String| {
            test.strip_prefix(method).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        self.0.iter().find(|failure| failure.tests.iter().any(covers))
    }
}

fn split(selector: &str) -> (&str, &str) {
    selector.split_once('#').unwrap_or((selector, ALL_METHODS))
}
