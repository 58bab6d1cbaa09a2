//! Who calls, and what they may do. The brokers decide both.

mod brokers;
mod credentials;
mod logins;

use std::collections::BTreeSet;

use axum::http::request::Parts;
use client::Sasl;
use security::Principal;
use security::acl::Operation;

use super::App;
use crate::error::{ApiError, Result, code};
use crate::subject;
use brokers::Identity;
pub use brokers::LoginListener;
pub use logins::Logins;

const TOPICS_PER_REQUEST_MAX: usize = 1_000;

/// What a request does to a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    Read,
    Register,
    Delete,
    ReadSettings,
    Configure,
}

impl Permission {
    /// The operations on the subject's topic, any of which gives it.
    fn operations(self) -> &'static [Operation] {
        match self {
            Permission::Read => &[Operation::Read, Operation::Write],
            Permission::Register => &[Operation::Write],
            Permission::Delete => &[Operation::Delete],
            Permission::ReadSettings => &[Operation::Read, Operation::Write, Operation::DescribeConfigs],
            Permission::Configure => &[Operation::AlterConfigs],
        }
    }
}

/// A logged-in user, or anyone in a registry without logins.
#[derive(Clone)]
pub struct Caller(Option<Identity>);

impl Caller {
    pub(super) async fn from_request(app: &App, request: &Parts) -> Result<Caller> {
        match &app.logins {
            Some(logins) => Ok(Caller(Some(logins.log_in(request).await?))),
            None => Ok(Caller(None)),
        }
    }

    /// The caller's principal, for the audit log.
    pub(super) fn principal(&self) -> String {
        match &self.0 {
            None => Principal::anonymous().to_string(),
            Some(Identity::Described(_, principal, _)) => principal.clone(),
            Some(Identity::LoggedIn(client)) => match &client.config().connection.sasl {
                Some(Sasl::Plain { user, .. } | Sasl::Scram { user, .. }) => {
                    Principal::user(user).to_string()
                }
                // Only the brokers know which claim of a token names its user.
                _ => "unknown".to_owned(),
            },
        }
    }

    /// The caller's groups, for the audit log. They are known only if the brokers have described the caller.
    pub(super) fn groups(&self) -> security::Groups {
        match &self.0 {
            Some(Identity::Described(_, _, groups)) => groups.clone(),
            Some(Identity::LoggedIn(_)) | None => security::Groups::default(),
        }
    }

    /// Subjects that belong to no topic, and the registry itself, have the permissions of `own_topic`.
    pub(super) async fn require(
        &self,
        own_topic: &str,
        permission: Permission,
        subject: Option<&str>,
    ) -> Result<()> {
        let topic = subject.and_then(subject::topic).unwrap_or(own_topic);
        if self.allowed(permission, BTreeSet::from([topic])).await?.contains(topic) {
            return Ok(());
        }

        let operations: Vec<&str> =
            permission.operations().iter().map(|operation| operation.name()).collect();
        let what = subject.map_or_else(
            || "the registry's global settings".to_owned(),
            |subject| format!("subject '{subject}'"),
        );
        Err(ApiError::new(
            code::FORBIDDEN,
            format!(
                "User is denied this operation on {what}: it needs {} on topic {topic}",
                operations.join(" or ")
            ),
        ))
    }

    pub(super) async fn readable<T>(
        &self,
        own_topic: &str,
        mut items: Vec<T>,
        subject: impl Fn(&T) -> &str,
    ) -> Result<Vec<T>> {
        if self.0.is_some() {
            let topics =
                items.iter().map(|item| subject::topic(subject(item)).unwrap_or(own_topic)).collect();
            let allowed = self.allowed(Permission::Read, topics).await?;
            items.retain(|item| allowed.contains(subject::topic(subject(item)).unwrap_or(own_topic)));
        }
        Ok(items)
    }

    /// Those of `topics` on which the caller has `permission`. They need not exist.
    async fn allowed(&self, permission: Permission, topics: BTreeSet<&str>) -> Result<BTreeSet<String>> {
        let topics: Vec<String> = topics.into_iter().map(str::to_owned).collect();
        let Some(identity) = &self.0 else { return Ok(topics.into_iter().collect()) };
        let has = |operations: i32, operation: &Operation| operations & 1 << operation.code() != 0;
        let mut allowed = BTreeSet::new();
        for topics in topics.chunks(TOPICS_PER_REQUEST_MAX) {
            for (topic, operations) in identity.operations(topics).await? {
                if has(operations, &Operation::Describe)
                    && permission.operations().iter().any(|it| has(operations, it))
                {
                    allowed.insert(topic);
                }
            }
        }
        Ok(allowed)
    }
}
