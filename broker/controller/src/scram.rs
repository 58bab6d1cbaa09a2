//! AlterUserScramCredentials and DescribeUserScramCredentials.

use std::collections::{BTreeMap, BTreeSet};

use image::{MetadataImage, Suspendable};
use model::ErrorCode;
use security::scram::{Credential, ITERATIONS, ScramMechanism};
use wire::alter_user_scram_credentials_request::{ScramCredentialDeletion, ScramCredentialUpsertion};
use wire::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use wire::describe_user_scram_credentials_response::{CredentialInfo, DescribeUserScramCredentialsResult};
use wire::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, DescribeUserScramCredentialsRequest,
    DescribeUserScramCredentialsResponse, MetadataRecord, RemoveUserScramCredentialRecord,
    UserScramCredentialRecord,
};

use crate::decision::{RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::{ApiError, Context, Decision, VersionedRecord, suspensions};

/// Applies one change for each user. A user who is named twice gets none.
pub fn decide_alter_scram_credentials(
    context: &Context<'_>,
    request: &AlterUserScramCredentialsRequest,
) -> Decision<AlterUserScramCredentialsResponse> {
    if request.deletions.len() + request.upsertions.len() > RECORDS_PER_REQUEST_MAX {
        let message = format!(
            "one request can change at most {RECORDS_PER_REQUEST_MAX} credentials; split it into several"
        );
        return Decision::unchanged(failed_scram_alteration(
            request,
            ApiError::new(ErrorCode::PolicyViolation, message),
        ));
    }

    let deletions =
        request.deletions.iter().map(|deletion| (&deletion.name, removal(context.image, deletion)));
    let upsertions = request.upsertions.iter().map(|upsertion| (&upsertion.name, credential(upsertion)));
    let mut changes = BTreeMap::new();
    for (user, change) in deletions.chain(upsertions) {
        let twice = || {
            ApiError::new(
                ErrorCode::DuplicateResource,
                "one request can change only one credential of a user",
            )
        };
        changes.entry(user).and_modify(|earlier| *earlier = Err(twice())).or_insert(change);
    }

    let mut records = Vec::new();
    let results = changes
        .into_iter()
        .map(|(user, change)| result(user, change.map(|record| push(context.image, record, &mut records))));
    let response = AlterUserScramCredentialsResponse { results: results.collect(), ..Default::default() };
    Decision { records, response }
}

/// Adds the record that replaces or deletes a credential, which ends its suspension too.
fn push(image: &MetadataImage, record: MetadataRecord, records: &mut Vec<VersionedRecord>) {
    let subject = match &record {
        MetadataRecord::UserScramCredential(it) => Suspendable::Credential(it.mechanism, &it.name),
        MetadataRecord::RemoveUserScramCredential(it) => Suspendable::Credential(it.mechanism, &it.name),
        _ => unreachable!("only credentials are changed here"),
    };
    let end = suspensions::end(image, subject);

    records.push((record, 0));
    records.extend(end);
}

fn result(user: &str, outcome: Result<(), ApiError>) -> AlterUserScramCredentialsResult {
    let (error_code, error_message) = outcome_fields(outcome);
    AlterUserScramCredentialsResult { user: user.to_owned(), error_code, error_message }
}

fn mechanism_of(user: &str, code: i8) -> Result<ScramMechanism, ApiError> {
    if user.is_empty() {
        return Err(ApiError::new(ErrorCode::UnacceptableCredential, "the user name is empty"));
    }
    ScramMechanism::from_code(code).ok_or_else(|| {
        ApiError::new(ErrorCode::UnsupportedSaslMechanism, format!("{code} is not a SCRAM mechanism"))
    })
}

fn removal(
    image: &MetadataImage,
    ScramCredentialDeletion { name, mechanism }: &ScramCredentialDeletion,
) -> Result<MetadataRecord, ApiError> {
    let known = mechanism_of(name, *mechanism)?;
    // Kafka's controller fails when it replays the removal of a credential that does not exist.
    if image.scram.contains_key(&(*mechanism, name.clone())) {
        Ok(RemoveUserScramCredentialRecord { name: name.clone(), mechanism: *mechanism }.into())
    } else {
        Err(ApiError::new(ErrorCode::ResourceNotFound, format!("the user has no {known} credential")))
    }
}

fn credential(upsertion: &ScramCredentialUpsertion) -> Result<MetadataRecord, ApiError> {
    let ScramCredentialUpsertion { name, mechanism, iterations, salt, salted_password } = upsertion;
    let known = mechanism_of(name, *mechanism)?;
    if !ITERATIONS.contains(iterations) {
        let (min, max) = ITERATIONS.into_inner();
        let message = format!("the iteration count must be from {min} to {max}, not {iterations}");
        return Err(ApiError::new(ErrorCode::UnacceptableCredential, message));
    }

    let Credential { stored_key, server_key, .. } =
        Credential::new(known, salted_password, salt, *iterations);
    let record = UserScramCredentialRecord {
        name: name.clone(),
        mechanism: *mechanism,
        salt: salt.to_vec().into(),
        stored_key: stored_key.into(),
        server_key: server_key.into(),
        iterations: *iterations,
    };
    Ok(record.into())
}

/// The response in which every user fails with `error`.
pub fn failed_scram_alteration(
    request: &AlterUserScramCredentialsRequest,
    error: ApiError,
) -> AlterUserScramCredentialsResponse {
    let deleted = request.deletions.iter().map(|deletion| &deletion.name);
    let users: BTreeSet<_> =
        deleted.chain(request.upsertions.iter().map(|upsertion| &upsertion.name)).collect();
    AlterUserScramCredentialsResponse {
        results: users.into_iter().map(|user| result(user, Err(error.clone()))).collect(),
        ..Default::default()
    }
}

/// The mechanisms and iteration counts of the named users, or of all users.
pub fn describe_scram_credentials(
    image: &MetadataImage,
    request: &DescribeUserScramCredentialsRequest,
) -> DescribeUserScramCredentialsResponse {
    let mut is_repeated: BTreeMap<&String, bool> = BTreeMap::new();
    for user in request.users.iter().flatten() {
        is_repeated.entry(&user.name).and_modify(|is_repeated| *is_repeated = true).or_insert(false);
    }
    if is_repeated.is_empty() {
        is_repeated.extend(image.scram.keys().map(|(_, user)| (user, false)));
    }

    let results = is_repeated.into_iter().map(|(user, is_repeated)| {
        let stored = ScramMechanism::ALL.map(ScramMechanism::code).into_iter().filter_map(|mechanism| {
            Some(CredentialInfo {
                mechanism,
                iterations: image.scram.get(&(mechanism, user.clone()))?.iterations,
                is_suspended: image.is_suspended(Suspendable::Credential(mechanism, user)),
            })
        });
        let credential_infos: Vec<_> = stored.collect();
        match (is_repeated, credential_infos.is_empty()) {
            (true, _) => failed_user(
                user,
                ApiError::new(ErrorCode::DuplicateResource, "the request names the user twice"),
            ),
            (false, true) => failed_user(
                user,
                ApiError::new(ErrorCode::ResourceNotFound, "the user has no SCRAM credential"),
            ),
            (false, false) => DescribeUserScramCredentialsResult {
                user: user.clone(),
                credential_infos,
                ..Default::default()
            },
        }
    });
    DescribeUserScramCredentialsResponse { results: results.collect(), ..Default::default() }
}

fn failed_user(user: &str, error: ApiError) -> DescribeUserScramCredentialsResult {
    let (error_code, error_message) = error.fields();
    DescribeUserScramCredentialsResult {
        user: user.to_owned(),
        error_code,
        error_message,
        credential_infos: Vec::new(),
    }
}

/// The DescribeUserScramCredentials response for `error`.
pub fn failed_scram_description(
    request: &DescribeUserScramCredentialsRequest,
    error: ApiError,
) -> DescribeUserScramCredentialsResponse {
    // Kafka leaves the names empty.
    let results = request.users.iter().flatten().map(|_| failed_user("", error.clone())).collect();
    let (error_code, error_message) = error.fields();
    DescribeUserScramCredentialsResponse { error_code, error_message, results, ..Default::default() }
}
