//! `POST /subjects/{subject}/versions`.

use std::sync::Arc;

use super::contract::Contract;
use super::lookup::{Candidate, Normalize};
use super::settings::Settings;
use super::{Decision, SchemaRequest, compatibility};
use crate::error::{ApiError, Result, code};
use crate::store::{Change, Content, Key, Mode, Origin, State, Version};
use crate::subject::{self, DEFAULT_CONTEXT};

/// The version that has the schema, which is new unless there are no changes.
pub fn register(
    state: &State,
    settings: &Settings,
    subject: &str,
    request: &SchemaRequest,
    normalize: bool,
) -> Decision<Version> {
    subject::validate(subject, /* may_be_context */ false)?;
    let edits_tags = [&request.schema_tags_to_add, &request.schema_tags_to_remove]
        .into_iter()
        .flatten()
        .any(|tags| !tags.is_empty());
    if edits_tags || request.propagate_schema_tags == Some(true) {
        return Err(ApiError::not_permitted(
            "The registry does not edit the tags of a schema; write them into its text",
        ));
    }
    let given_id = request.id.filter(|id| *id >= 0);
    let given_number = request.version.filter(|number| *number > 0);
    let is_import = settings.mode == Mode::Import;
    let live: Vec<&Version> = state.versions(subject).iter().filter(|version| !version.is_deleted).collect();
    let previous = live.last().map(|version| &*version.content);
    let normalize = Normalize { by_client: normalize, by_config: settings.normalizes() && !is_import };
    let candidate = Candidate::new(state, subject, request, normalize, previous)?;
    let last = state
        .versions(subject)
        .last()
        .map(|version| version.number)
        .into_iter()
        .chain(state.unreadable_versions(subject))
        .max();
    let next = last.unwrap_or(0).checked_add(1);
    let number = given_number.or(next).ok_or_else(|| {
        ApiError::not_permitted(format!("Subject '{subject}' has used up its version numbers"))
    })?;
    let contract = if is_import {
        candidate.contract.clone()
    } else {
        candidate.contract.completed(
            &settings.config,
            previous,
            number,
            request.version.is_some_and(|number| number != 0),
        )
    };

    // With the version -1, an older version does not count: the schema is to be the latest.
    let mut searched =
        live[if request.version == Some(-1) { live.len().saturating_sub(1) } else { 0 }..].to_vec();
    searched.retain(|version| {
        given_id.is_none_or(|id| id == version.id)
            && given_number.is_none_or(|number| number == version.number)
    });
    if let Some(existing) = candidate.find(state, subject, &searched, &[&candidate.contract, &contract]) {
        return Ok((Vec::new(), existing.clone()));
    }

    settings.require_writable(subject)?;
    match (is_import, given_id) {
        (true, None) => {
            return Err(ApiError::not_permitted(format!(
                "Subject {subject} is in import mode, so a schema needs its id; set the mode READWRITE to have one assigned"
            )));
        }
        (false, Some(_)) => {
            return Err(ApiError::not_permitted(format!(
                "Subject {subject} is not in import mode, so a schema cannot have a given id"
            )));
        }
        (true, _) => require_free_version(state, subject, number)?,
        (false, _) if Some(number) != next => {
            return Err(ApiError::invalid_schema("Version is not one more than previous version"));
        }
        (false, _) => check_new(state, settings, subject, &candidate, &contract, &live)?,
    }
    let context = subject::split(subject).0;
    let deleted: Vec<&Version> =
        state.versions(subject).iter().filter(|version| version.is_deleted).collect();
    let revived = candidate.find(state, subject, &deleted, &[&contract]).filter(|version| {
        !is_import
            && version.content.references.len() == candidate.references.len()
            && version.content.has_contract(contract.metadata.as_ref(), contract.rule_set.as_ref())
    });
    let (id, content) = match revived {
        Some(version) => (version.id, Arc::clone(&version.content)),
        None => choose_id(state, subject, &candidate, &contract, given_id)?,
    };
    let version = Version { number, id, is_deleted: false, timestamp: 0, content };

    let mut changes = Vec::new();
    if context != DEFAULT_CONTEXT && state.max_ids().all(|(known, _)| known != context) {
        changes.push(Change::Context(context.to_owned()));
    }
    changes.push(Change::Version(subject.to_owned(), version.clone()));
    // A subject has a schema in only one version.
    let replaced = deleted.iter().filter(|old| {
        old.id == id && old.number < number && state.referrers(subject, old.number).next().is_none()
    });
    changes.extend(replaced.map(|old| Change::Remove(Key::Schema(subject.to_owned(), old.number))));
    Ok((changes, version))
}

fn require_free_version(state: &State, subject: &str, number: i32) -> Result<()> {
    let is_taken = state
        .version(subject, number)
        .is_some_and(|version| !version.is_deleted || state.referrers(subject, number).next().is_some());
    if is_taken || state.unreadable_versions(subject).any(|unreadable| unreadable == number) {
        Err(ApiError::not_permitted(format!(
            "Version {number} of subject '{subject}' has another schema or id; delete it first"
        )))
    } else {
        Ok(())
    }
}

fn check_new(
    state: &State,
    settings: &Settings,
    subject: &str,
    candidate: &Candidate,
    contract: &Contract,
    live: &[&Version],
) -> Result<()> {
    for reference in &candidate.references {
        let (referenced, number) = reference.key(subject::split(subject).0);
        if state.version(&referenced, number).is_some_and(|version| version.is_deleted) {
            return Err(ApiError::invalid_schema(format!(
                "the reference '{}' is to version {number} of subject '{referenced}', which is deleted",
                reference.name
            )));
        }
    }

    candidate.validate(settings)?;
    let problems = compatibility::problems(state, settings, subject, candidate, contract, live);
    if problems.is_empty() {
        return Ok(());
    }

    let message = format!(
        "Schema being registered is incompatible with an earlier schema for subject \"{subject}\", details: [{}]",
        problems.join(", ")
    );
    Err(ApiError::new(code::INCOMPATIBLE, message))
}

/// The given id, or that of the same schema in any subject of the context, or a new one.
/// An id that is in use keeps its text, since Confluent's registry skips a record with another.
fn choose_id(
    state: &State,
    subject: &str,
    candidate: &Candidate,
    contract: &Contract,
    given: Option<i32>,
) -> Result<(i32, Arc<Content>)> {
    let context = subject::split(subject).0;
    let with_text = |text: &str| {
        let Contract { metadata, rule_set } = contract.clone();
        Content::new(candidate.schema.kind(), text.into(), candidate.references.clone(), metadata, rule_set)
    };
    let content = with_text(&candidate.text);

    if let Some(id) = given {
        let Some(known) = state.schema(context, id) else { return Ok((id, Arc::new(content))) };
        let known = Version { number: 0, id, is_deleted: false, timestamp: 0, content: Arc::clone(known) };
        let is_same = known.content.has_contract(contract.metadata.as_ref(), contract.rule_set.as_ref())
            && candidate.find(state, subject, &[&known], &[contract]).is_some();
        let refusal =
            || ApiError::not_permitted(format!("Overwrite new schema with id {id} is not permitted."));
        return is_same.then_some((id, known.content)).ok_or_else(refusal);
    }

    let find = |content: &Content| {
        state.with_digest(content.digest).filter(|(found, _)| *found == context).find_map(|(_, id)| {
            Some((id, Arc::clone(state.schema(context, id).filter(|known| known.is_same(content))?)))
        })
    };
    let shortened = candidate.shortened().and_then(|text| find(&with_text(&text)));
    shortened
        .filter(|(_, known)| {
            known.origin == Origin::Shortened && !candidate.schema.is_misread_by(&known.text)
        })
        .or_else(|| find(&content))
        .or_else(|| Some((state.max_id(context).checked_add(1)?, Arc::new(content))))
        .ok_or_else(|| ApiError::not_permitted("The registry has used up its ids; use another context"))
}
