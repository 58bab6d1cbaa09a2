//! Compatibility levels, and the check of a new schema against earlier versions.

use super::contract::{self, Contract};
use super::lookup::{Candidate, Normalize};
use super::resolve::parse;
use super::settings::Settings;
use super::{SchemaRequest, VersionId, version};
use crate::error::{ApiError, Result, code};
use crate::store::{State, Version};

/// The names of the levels.
pub const LEVELS: [&str; 7] =
    ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

/// A level's name in any case.
pub fn level(name: &str) -> Result<&'static str> {
    LEVELS.into_iter().find(|level| level.eq_ignore_ascii_case(name)).ok_or_else(|| {
        ApiError::new(
            code::INVALID_LEVEL,
            "Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive",
        )
    })
}

/// Why `candidate`, with `contract`, may not follow `previous`, which are in ascending order.
pub(super) fn problems(
    state: &State,
    settings: &Settings,
    subject: &str,
    candidate: &Candidate,
    contract: &Contract,
    previous: &[&Version],
) -> Vec<String> {
    let level = settings.level();
    if level == "NONE" {
        return Vec::new();
    }

    let group = settings.get::<String>("compatibilityGroup");
    let is_in_group = |version: &&&Version| {
        group.as_ref().is_none_or(|name| {
            contract::property(version.content.metadata.as_ref(), name)
                == contract::property(contract.metadata.as_ref(), name)
        })
    };

    let count = if level.ends_with("TRANSITIVE") { usize::MAX } else { 1 };
    for version in previous.iter().rev().filter(is_in_group).take(count) {
        let content = &version.content;
        let mut problems = Vec::new();
        match parse(state, subject, content.kind, &content.text, &content.references) {
            Err(error) => problems.push(format!(
                "{{errorType:'UNREADABLE', description:'The old schema cannot be compared: {}'}}",
                error.message
            )),
            Ok(old) => {
                if !level.starts_with("FORWARD") {
                    problems.extend(candidate.schema.incompatibilities(&old, /* is_reader_new */ true));
                }
                if !level.starts_with("BACKWARD") {
                    problems.extend(old.incompatibilities(&candidate.schema, /* is_reader_new */ false));
                }
            }
        }

        if !problems.is_empty() {
            problems.push(format!("{{oldSchemaVersion: {}}}", version.number));
            problems.push(format!("{{validateFields: 'false', compatibility: '{level}'}}"));
            return problems;
        }
    }
    Vec::new()
}

/// `POST /compatibility/subjects/{subject}/versions`, against one version or as a registration would check it.
pub fn check(
    state: &State,
    settings: &Settings,
    subject: &str,
    against: Option<VersionId>,
    request: &SchemaRequest,
    normalize: bool,
) -> Result<Vec<String>> {
    let previous: Vec<&Version> = match against {
        None => state.versions(subject).iter().filter(|version| !version.is_deleted).collect(),
        // The first schema of a subject is compatible.
        Some(VersionId::Latest) => {
            version(state, subject, VersionId::Latest, /* with_deleted */ false).into_iter().collect()
        }
        Some(id @ VersionId::Number(number)) => {
            vec![version(state, subject, id, false).map_err(|_| ApiError::version_not_found(number))?]
        }
    };

    let normalize = Normalize { by_client: normalize, by_config: settings.normalizes() };
    let candidate = Candidate::new(state, subject, request, normalize, None)?;
    candidate.validate(settings)?;

    let contract = candidate.contract.completed(
        &settings.config,
        previous.last().map(|version| &*version.content),
        0,
        /* names_version */ false,
    );
    Ok(problems(state, settings, subject, &candidate, &contract, &previous))
}
