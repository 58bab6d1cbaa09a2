//! Security metadata: access control entries, SCRAM credentials and delegation tokens. This crate stores them but does
//! not evaluate them.

use bytes::Bytes;
use model::TimestampMs;

/// One access control entry; the numbers are the protocol's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessControlEntry {
    /// Resource type: 2 topic, 3 group, 4 cluster, 5 transactional id, 6 delegation token, 7 user.
    pub resource_type: i8,
    /// The resource's name or prefix, or `*`.
    pub resource_name: String,
    /// 3 literal, 4 prefixed.
    pub pattern_type: i8,
    /// Such as `User:alice`.
    pub principal: String,
    /// An address or `*`.
    pub host: String,
    /// The operation.
    pub operation: i8,
    /// 2 deny, 3 allow.
    pub permission_type: i8,
}

/// What a broker needs to check a SCRAM exchange.
#[derive(Clone, PartialEq, Eq)]
pub struct ScramCredential {
    /// Random salt.
    pub salt: Bytes,
    /// RFC 5802's StoredKey.
    pub stored_key: Bytes,
    /// RFC 5802's ServerKey.
    pub server_key: Bytes,
    /// The iteration count of the password hash.
    pub iterations: i32,
}

impl std::fmt::Debug for ScramCredential {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The keys stay out of logs.
        f.debug_struct("ScramCredential").field("iterations", &self.iterations).finish_non_exhaustive()
    }
}

/// One delegation token; its secret is derived from the cluster's key and is not in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DelegationToken {
    /// The principal that it authenticates, such as `User:alice`.
    pub owner: String,
    /// The principal that requested it.
    pub requester: String,
    /// The principals that may renew it.
    pub renewers: Vec<String>,
    /// When it was issued.
    pub issued: TimestampMs,
    /// When it expires even if renewed.
    pub max: TimestampMs,
    /// When it expires unless renewed.
    pub expires: TimestampMs,
}

impl DelegationToken {
    /// The last moment at which it is valid.
    pub fn valid_until(&self) -> TimestampMs {
        self.expires.min(self.max)
    }

    /// Its owner, its requester and its renewers.
    pub fn principals(&self) -> impl Iterator<Item = &str> {
        [&self.owner, &self.requester].into_iter().chain(&self.renewers).map(String::as_str)
    }
}
