//! What brokers read of the resource owners, so that a principal which a resource has owned has access only while a
//! resource claims it (docs/decisions/0016).
//!
//! The operator and `ottla up` write one entry for each such principal. It outlives the resource, and every recovery point
//! has it.

use serde::{Deserialize, Serialize};

use crate::certificate::Serial;

/// How the key of a principal's entry begins. Its [account name](crate::Principal::account_name) follows.
pub const USER_PREFIX: &str = "user/";

/// How the key of a revoked certificate begins. Brokers refuse it at once, whereas their file with the refused certificates
/// changes only when the kubelet gets to it.
pub const REFUSED_PREFIX: &str = "refused/";

/// The iteration count of the SCRAM credentials that resources set. Kafka describes nothing else of a credential, so a
/// count that no tool uses by default reveals a password that was set by other means.
pub const RESOURCE_ITERATIONS: i32 = 4100;

/// The key of a revoked certificate.
pub fn refused_key(serial: &Serial) -> String {
    format!("{REFUSED_PREFIX}{serial}")
}

/// The fields of a principal's entry that decide its access.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Claim {
    parts: Vec<String>,
    /// Whether the resource was issued client certificates.
    pub has_certificate: bool,
    /// The start of the cluster for which the claim was last confirmed, in milliseconds since 1970.
    confirmed_for: Option<i64>,
    /// `None` until a deletion or a comparison with the resources has ended the claim.
    pub end: Option<ClaimEnd>,
}

/// What has become of a principal whose resource is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ClaimEnd {
    /// Its logins and ALLOW ACLs were suspended.
    Suspended,
    /// It keeps its access, as the resource has asked.
    Released,
}

impl Claim {
    /// `None` if the text is no entry of a principal.
    pub fn parse(entry: &str) -> Option<Self> {
        serde_json::from_str(entry).ok()
    }

    /// Whether the resource owned the principal's SCRAM credentials.
    pub fn owns_credentials(&self) -> bool {
        self.parts.iter().any(|part| part == "credentials")
    }

    /// Whether the resource owned the principal's ACLs.
    pub fn owns_acls(&self) -> bool {
        self.parts.iter().any(|part| part == "acls")
    }

    /// Whether the resource may have been deleted while the cluster was away, which started again at `started_ms`.
    pub fn is_unconfirmed(&self, started_ms: i64) -> bool {
        self.end.is_none() && self.confirmed_for.is_some_and(|confirmed_for| confirmed_for < started_ms)
    }
}

/// What a principal loses together with a change of its entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Revocation {
    /// Nothing.
    #[default]
    Nothing = 0,
    /// The delegation tokens that it owns or has requested.
    Tokens = 1,
    /// Those tokens, and what the new entry owns is suspended.
    Access = 2,
}

impl Revocation {
    /// Its code in AlterResourceOwners.
    pub fn code(self) -> i8 {
        self as i8
    }

    /// `None` for an unknown code.
    pub fn from_code(code: i8) -> Option<Self> {
        [Self::Nothing, Self::Tokens, Self::Access].into_iter().find(|known| known.code() == code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_claim_from_before_the_start_is_unconfirmed() {
        let is_unconfirmed = |entry: &str| Claim::parse(entry).unwrap().is_unconfirmed(20);
        assert!(is_unconfirmed(r#"{"name":"shop","confirmedFor":10}"#));
        assert!(!is_unconfirmed(r#"{"name":"shop","confirmedFor":20}"#));
        assert!(!is_unconfirmed(r#"{"name":"shop","confirmedFor":10,"end":"released"}"#));
        assert!(!is_unconfirmed(r#"{"name":"shop"}"#), "0.5.0 has confirmed nothing");
    }
}
