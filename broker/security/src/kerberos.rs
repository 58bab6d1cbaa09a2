//! Kerberos 5 (RFC 4120) as the SASL mechanism GSSAPI (RFCs 4121 and 4752), for both sides.
//!
//! A client gets tickets with [`KdcRequest`] and presents one with [`Initiator`]. A broker verifies it with [`Acceptor`],
//! which needs a [`Keytab`] and no KDC.

mod acceptor;
mod conf;
mod crypto;
mod fields;
mod gss;
mod initiator;
pub mod issuer;
mod kdc;
mod keytab;
mod messages;
mod name;
mod replay;
mod rules;
#[cfg(test)]
mod tests;
mod ticket;

pub use acceptor::{Acceptor, AcceptorSettings, KerberosLoginError};
pub(crate) use acceptor::{Negotiation, Progress};
pub use conf::{Include, Krb5Conf, kdc_address};
pub use crypto::EncryptionType;
pub use initiator::Initiator;
pub use kdc::{KdcError, KdcOutcome, KdcRequest};
pub use keytab::Keytab;
pub use name::PrincipalName;
pub use replay::ReplayCache;
pub use rules::NameRules;
pub use ticket::Ticket;

/// The largest token or response of a KDC. Active Directory's tickets have at most 64 KiB.
pub const MESSAGE_BYTES_MAX: usize = 128 << 10;

/// A source of cryptographically secure random bits.
pub type Random<'a> = &'a mut dyn FnMut() -> u64;
