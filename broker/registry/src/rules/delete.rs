//! Soft and permanent deletion. A soft-deleted schema can still be read by its id.

use super::settings::Settings;
use super::{Decision, VersionId, version, versions};
use crate::error::{ApiError, Result, code};
use crate::store::{Change, Key, State, Version};

/// `DELETE /subjects/{subject}`; returns the versions' numbers.
pub fn subject(state: &State, settings: &Settings, subject: &str, is_permanent: bool) -> Decision<Vec<i32>> {
    let mut versions = versions(state, subject, /* with_deleted */ true)?;
    let has_live = versions.iter().any(|version| !version.is_deleted);
    if is_permanent && has_live {
        let message = format!("Subject '{subject}' was not deleted first before being permanently deleted");
        return Err(ApiError::new(code::SUBJECT_NOT_SOFT_DELETED, message));
    }

    if !is_permanent && !has_live {
        let message =
            format!("Subject '{subject}' was soft deleted.Set permanent=true to delete permanently");
        return Err(ApiError::new(code::SUBJECT_SOFT_DELETED, message));
    }

    settings.require_writable(subject)?;
    versions.retain(|version| is_permanent || !version.is_deleted);
    let numbers: Vec<i32> = versions.iter().map(|version| version.number).collect();
    numbers
        .iter()
        .try_for_each(|number| require_unreferenced(state, subject, *number, is_permanent, Some(subject)))?;

    // The record replaces that of an earlier deletion, so it must cover those versions too.
    let changes = match state.versions(subject).last() {
        Some(last) if !is_permanent => vec![Change::DeleteSubject(subject.to_owned(), last.number)],
        _ => removals(state, subject, &numbers),
    };
    Ok((changes, numbers))
}

/// `DELETE /subjects/{subject}/versions/{version}`; returns its number.
pub fn one_version(
    state: &State,
    settings: &Settings,
    subject: &str,
    id: VersionId,
    is_permanent: bool,
) -> Decision<i32> {
    let found = version(state, subject, id, is_permanent || id != VersionId::Latest)?;
    let number = found.number;
    if is_permanent && !found.is_deleted {
        let message = format!(
            "Subject '{subject}' Version {number} was not deleted first before being permanently deleted"
        );
        return Err(ApiError::new(code::VERSION_NOT_SOFT_DELETED, message));
    }

    if !is_permanent && found.is_deleted {
        let message = format!(
            "Subject '{subject}' Version {number} was soft deleted. Set permanent=true to delete permanently"
        );
        return Err(ApiError::new(code::VERSION_SOFT_DELETED, message));
    }

    settings.require_writable(subject)?;
    require_unreferenced(state, subject, number, is_permanent, None)?;
    let changes = if is_permanent {
        removals(state, subject, &[number])
    } else {
        vec![Change::Version(subject.to_owned(), Version { is_deleted: true, ..found.clone() })]
    };
    Ok((changes, number))
}

/// A soft-deleted referrer can still be read, so it prevents a permanent deletion. Those in `except` do not count.
pub(super) fn require_unreferenced(
    state: &State,
    subject: &str,
    number: i32,
    is_permanent: bool,
    except: Option<&str>,
) -> Result<()> {
    let mut referrers = state.referrers(subject, number);
    match referrers
        .find(|(referrer, version)| Some(*referrer) != except && (is_permanent || !version.is_deleted))
    {
        Some(_) => Err(ApiError::new(
            code::REFERENCED,
            format!(
                "One or more references exist to the schema {{magic=1,keytype=SCHEMA,subject={subject},version={number}}}."
            ),
        )),
        None => Ok(()),
    }
}

/// Removes versions, and with the last one the subject's config and mode.
fn removals(state: &State, subject: &str, numbers: &[i32]) -> Vec<Change> {
    let mut changes = vec![Change::MaxIds];
    changes
        .extend(numbers.iter().rev().map(|number| Change::Remove(Key::Schema(subject.to_owned(), *number))));
    if numbers.len() == state.versions(subject).len() {
        let scope = Some(subject.to_owned());
        changes.extend(state.config(&scope).map(|_| Change::Remove(Key::Config(scope.clone()))));
        changes.extend(state.mode(&scope).map(|_| Change::Remove(Key::Mode(scope.clone()))));
    }
    changes
}
