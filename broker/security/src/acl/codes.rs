//! The enumerations of an ACL, with the protocol's codes and Kafka's names.

use std::fmt;
use std::str::FromStr;

/// A name that is not a value of the enumeration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{name}' is not {what}; use one of {}", .known.join(", "))]
pub struct UnknownName {
    name: String,
    what: &'static str,
    known: Vec<&'static str>,
}

macro_rules! codes {
    ($(#[$doc:meta])* $name:ident, $what:literal { $($variant:ident = $code:literal $text:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            /// A code that this version does not know. It matches nothing.
            Unknown = 0,
            /// Any value; valid only in a filter.
            Any = 1,
            $(#[doc = concat!("`", $text, "`.")] $variant = $code,)*
        }

        impl $name {
            /// Every value except `Unknown` and `Any`.
            pub const VALUES: &[Self] = &[$(Self::$variant),*];

            /// The value with this code in requests and metadata records.
            pub fn from_code(code: i8) -> Self {
                match code {
                    1 => Self::Any,
                    $($code => Self::$variant,)*
                    _ => Self::Unknown,
                }
            }

            /// The code in requests and metadata records.
            pub fn code(self) -> i8 {
                self as i8
            }

            /// The name that Kafka's tools print.
            pub fn name(self) -> &'static str {
                match self {
                    Self::Unknown => "UNKNOWN",
                    Self::Any => "ANY",
                    $(Self::$variant => $text,)*
                }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.name())
            }
        }

        /// Ignores case, `_` and `-`, so that `DESCRIBE_CONFIGS` and `DescribeConfigs` are the same.
        impl FromStr for $name {
            type Err = UnknownName;

            fn from_str(name: &str) -> Result<Self, UnknownName> {
                let plain = |text: &str| text.replace(['_', '-'], "").to_ascii_uppercase();
                let mut values = Self::VALUES.iter().copied().chain([Self::Any]);
                values.find(|value| plain(value.name()) == plain(name)).ok_or_else(|| UnknownName {
                    name: name.to_owned(),
                    what: $what,
                    known: Self::VALUES.iter().map(|value| value.name()).collect(),
                })
            }
        }
    };
}

codes! {
    /// What a principal does to a resource.
    Operation, "an ACL operation" {
        All = 2 "ALL",
        Read = 3 "READ",
        Write = 4 "WRITE",
        Create = 5 "CREATE",
        Delete = 6 "DELETE",
        Alter = 7 "ALTER",
        Describe = 8 "DESCRIBE",
        ClusterAction = 9 "CLUSTER_ACTION",
        DescribeConfigs = 10 "DESCRIBE_CONFIGS",
        AlterConfigs = 11 "ALTER_CONFIGS",
        IdempotentWrite = 12 "IDEMPOTENT_WRITE",
        CreateTokens = 13 "CREATE_TOKENS",
        DescribeTokens = 14 "DESCRIBE_TOKENS",
        TwoPhaseCommit = 15 "TWO_PHASE_COMMIT",
    }
}

codes! {
    /// The kind of resource that an ACL protects.
    ResourceType, "a resource type" {
        Topic = 2 "TOPIC",
        Group = 3 "GROUP",
        Cluster = 4 "CLUSTER",
        TransactionalId = 5 "TRANSACTIONAL_ID",
        DelegationToken = 6 "DELEGATION_TOKEN",
        User = 7 "USER",
    }
}

codes! {
    /// How an ACL's resource name is compared. `Match` is valid only in a filter, where it selects every ACL that applies
    /// to the name.
    PatternType, "a pattern type" {
        Match = 2 "MATCH",
        Literal = 3 "LITERAL",
        Prefixed = 4 "PREFIXED",
    }
}

codes! {
    /// Whether an ACL allows or denies.
    Permission, "a permission type" {
        Deny = 2 "DENY",
        Allow = 3 "ALLOW",
    }
}

impl Operation {
    /// Whether an ALLOW for this operation also allows `requested`. A DENY implies nothing.
    pub fn implies(self, requested: Operation) -> bool {
        use Operation::{Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
        matches!(
            (self, requested),
            (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
        )
    }
}

impl ResourceType {
    /// The operations that responses report as authorized for a resource of this type (KIP-430).
    pub fn operations(self) -> &'static [Operation] {
        use Operation as O;
        match self {
            Self::Topic => &[
                O::Read,
                O::Write,
                O::Create,
                O::Delete,
                O::Alter,
                O::Describe,
                O::DescribeConfigs,
                O::AlterConfigs,
            ],
            Self::Group => &[O::Read, O::Delete, O::Describe, O::DescribeConfigs, O::AlterConfigs],
            Self::Cluster => &[
                O::Create,
                O::Alter,
                O::Describe,
                O::ClusterAction,
                O::DescribeConfigs,
                O::AlterConfigs,
                O::IdempotentWrite,
            ],
            Self::TransactionalId => &[O::Write, O::Describe, O::TwoPhaseCommit],
            Self::DelegationToken => &[O::Describe],
            Self::User => &[O::CreateTokens, O::DescribeTokens],
            Self::Unknown | Self::Any => &[],
        }
    }
}
