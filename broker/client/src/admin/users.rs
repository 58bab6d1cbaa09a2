//! Describing and altering SCRAM credentials.

use std::collections::BTreeMap;

use env::Env;
use security::Secret;
use security::scram::{self, ScramMechanism};
use wire::alter_user_scram_credentials_request::{ScramCredentialDeletion, ScramCredentialUpsertion};
use wire::{AlterUserScramCredentialsRequest, DescribeUserScramCredentialsRequest};

use super::acls::Standing;
use crate::client::{Outcomes, Route};
use crate::{Client, ClientError};

/// The most users in one request. Each password takes a few milliseconds to hash.
const USERS_PER_REQUEST_MAX: usize = 100;

/// The iteration count of each of a user's credentials.
pub type ScramCredentials = BTreeMap<ScramMechanism, i32>;

/// The iteration count and the standing of each of a user's credentials.
pub type StoredCredentials = BTreeMap<ScramMechanism, (i32, Standing)>;

/// A change to one credential of a user. Kafka accepts only one for each user in a request.
#[derive(Clone, Debug)]
pub enum ScramChange {
    /// Creates or replaces the credential, with a new salt.
    Set {
        /// The mechanism.
        mechanism: ScramMechanism,
        /// The password. Only its salted hash is sent.
        password: Secret,
        /// Within [`scram::ITERATIONS`].
        iterations: i32,
    },
    /// Deletes the credential; `RESOURCE_NOT_FOUND` if there is none.
    Delete(ScramMechanism),
}

impl<E: Env> Client<E> {
    /// All users that have SCRAM credentials in force, as one broker knows them.
    pub async fn describe_scram_credentials(
        &self,
    ) -> Result<BTreeMap<String, ScramCredentials>, ClientError> {
        let mut users = BTreeMap::<String, ScramCredentials>::new();
        for (user, stored) in self.describe_stored_credentials().await? {
            for (mechanism, (iterations, standing)) in stored {
                if standing == Standing::InForce {
                    users.entry(user.clone()).or_default().insert(mechanism, iterations);
                }
            }
        }
        Ok(users)
    }

    /// Like [`Self::describe_scram_credentials`], but with the suspended ones.
    pub async fn describe_stored_credentials(
        &self,
    ) -> Result<BTreeMap<String, StoredCredentials>, ClientError> {
        let check = |response: &wire::DescribeUserScramCredentialsResponse| {
            ClientError::check(
                || "SCRAM credentials".to_owned(),
                response.error_code,
                response.error_message.as_deref(),
            )
        };

        // Null also means all users, but Apache Kafka never responds to that if the client lacks the permission.
        let build = |_| DescribeUserScramCredentialsRequest { users: Some(Vec::new()) };
        let response = self.call(Route::Any, i16::MAX, build, check).await?;
        let users = response.results.into_iter().map(|user| {
            let credentials = user.credential_infos.iter().filter_map(|info| {
                let standing = Standing::from_flag(info.is_suspended);
                Some((ScramMechanism::from_code(info.mechanism)?, (info.iterations, standing)))
            });
            (user.user, credentials.collect())
        });
        Ok(users.collect())
    }

    /// Applies one change for each user.
    pub async fn alter_scram_credentials(
        &self,
        changes: &BTreeMap<String, ScramChange>,
    ) -> Outcomes<String, ()> {
        let mut outcomes = Vec::new();
        for users in changes.keys().cloned().collect::<Vec<_>>().chunks(USERS_PER_REQUEST_MAX) {
            let altered = self.each(
                "AlterUserScramCredentials",
                Route::Controller,
                users.to_vec(),
                |users, limit| async move {
                    let request = self.scram_request(users, changes)?;
                    let response =
                        self.call_once(Route::Controller, i16::MAX, |_| request.clone(), limit).await?;
                    let results = response.results.into_iter().map(|result| {
                        let checked = ClientError::check(
                            || format!("user {}", result.user),
                            result.error_code,
                            result.error_message.as_deref(),
                        );
                        (result.user, checked)
                    });
                    Ok(results.collect())
                },
            );
            outcomes.extend(altered.await);
        }
        outcomes
    }

    fn scram_request(
        &self,
        users: Vec<String>,
        changes: &BTreeMap<String, ScramChange>,
    ) -> Result<AlterUserScramCredentialsRequest, ClientError> {
        let mut request = AlterUserScramCredentialsRequest::default();
        for name in users {
            match &changes[&name] {
                ScramChange::Delete(mechanism) => {
                    request.deletions.push(ScramCredentialDeletion { name, mechanism: mechanism.code() })
                }
                ScramChange::Set { iterations, .. } if !scram::ITERATIONS.contains(iterations) => {
                    let (min, max) = scram::ITERATIONS.into_inner();
                    return Err(ClientError::Invalid(format!(
                        "user {name}: SCRAM iterations must be from {min} to {max}, not {iterations}"
                    )));
                }
                ScramChange::Set { mechanism, password, iterations } => {
                    let salt = scram::random_salt(|| self.env().random_u64());
                    request.upsertions.push(ScramCredentialUpsertion {
                        name,
                        mechanism: mechanism.code(),
                        iterations: *iterations,
                        salted_password: mechanism
                            .salt_password(password.expose(), &salt, *iterations)
                            .into(),
                        salt: salt.into(),
                    });
                }
            }
        }
        Ok(request)
    }
}
