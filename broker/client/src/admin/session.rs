//! The caller's own connection as a broker sees it, through Ottla's own API DescribeSession.

use std::time::Duration;

use env::Env;
use security::acl::Enforcement;
use wire::{DescribeSessionRequest, DescribeSessionResponse};

use super::optional_duration;
use crate::client::Route;
use crate::{Client, ClientError};

/// Who a connection is authenticated as, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribedSession {
    /// Such as `User:alice`.
    pub principal: String,
    /// The names of the groups in its token, whose ACLs `Group:<name>` apply too.
    pub groups: Vec<String>,
    /// The address that the broker matches with the hosts of ACLs.
    pub host: String,
    /// The listener's name.
    pub listener: String,
    /// Such as `SASL_SSL`.
    pub security_protocol: String,
    /// `None` without SASL.
    pub sasl_mechanism: Option<String>,
    /// The delegation token that it has logged in with.
    pub delegation_token_id: Option<String>,
    /// The time until it must authenticate again; `None` if it never must.
    pub lifetime: Option<Duration>,
    /// Whether the broker checks ACLs.
    pub has_authorizer: bool,
    /// Whether the principal is a super user.
    pub is_super_user: bool,
    /// How far ACLs restrict requests; `None` without an authorizer, and before Ottla 0.5.0.
    pub enforcement: Option<Enforcement>,
}

impl<E: Env> Client<E> {
    /// Needs no permission. Fails with [`ClientError::Unsupported`] on Apache Kafka and on Ottla before 0.4.0.
    pub async fn describe_session(&self) -> Result<DescribedSession, ClientError> {
        let check = |response: &DescribeSessionResponse| {
            ClientError::check(
                || "the session".to_owned(),
                response.error_code,
                response.error_message.as_deref(),
            )
        };
        let response = self.call(Route::Any, i16::MAX, |_| DescribeSessionRequest::default(), check).await?;

        Ok(DescribedSession {
            principal: response.principal,
            groups: response.groups,
            host: response.host,
            listener: response.listener,
            security_protocol: response.security_protocol,
            sasl_mechanism: response.sasl_mechanism,
            delegation_token_id: response.delegation_token_id,
            lifetime: optional_duration(response.lifetime_ms),
            has_authorizer: response.has_authorizer,
            is_super_user: response.is_super_user,
            enforcement: Enforcement::from_number(response.acl_enforcement),
        })
    }
}
