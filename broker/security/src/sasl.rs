//! The token exchanges of SASL PLAIN (RFC 4616), SCRAM (RFC 5802), OAUTHBEARER (RFC 7628) and GSSAPI, for both sides.

mod client;
mod messages;
mod server;
#[cfg(test)]
mod tests;

use std::fmt;
use std::str::FromStr;

pub use client::{ClientExchange, ClientStep};
pub use server::{Login, LoginError, ServerConfig, ServerContext, ServerExchange, ServerStep};

use crate::scram::ScramMechanism;

/// The SCRAM extension that makes the user name the id of a delegation token.
const TOKEN_EXTENSION: &str = "tokenauth=true";

/// A supported SASL mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mechanism {
    /// `PLAIN`.
    Plain,
    /// `SCRAM-SHA-256` or `SCRAM-SHA-512`.
    Scram(ScramMechanism),
    /// `OAUTHBEARER`.
    OAuthBearer,
    /// `GSSAPI`, which is Kerberos.
    Gssapi,
}

impl Mechanism {
    /// All of them.
    pub const ALL: [Self; 5] = [
        Self::Plain,
        Self::Scram(ScramMechanism::Sha256),
        Self::Scram(ScramMechanism::Sha512),
        Self::OAuthBearer,
        Self::Gssapi,
    ];

    /// The name in a handshake.
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(mechanism) => mechanism.name(),
            Self::OAuthBearer => "OAUTHBEARER",
            Self::Gssapi => "GSSAPI",
        }
    }
}

impl fmt::Display for Mechanism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Mechanism {
    type Err = String;

    /// Reads a configured name, in any case.
    fn from_str(name: &str) -> Result<Self, String> {
        let name = name.trim();
        Self::ALL.into_iter().find(|mechanism| mechanism.name().eq_ignore_ascii_case(name)).ok_or_else(|| {
            format!(
                "the SASL mechanism '{}' is not supported; use SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, \
                 OAUTHBEARER or GSSAPI",
                name.escape_debug()
            )
        })
    }
}
