//! The client's side of GSSAPI.

use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::gss::{self, Context, Side};
use super::messages::{Authenticator, Typed};
use super::{Random, Ticket};

/// A login that waits for the broker's offer. That is signed with a key made for this login, so it proves the broker's
/// identity without the round trip of mutual authentication.
#[derive(Debug)]
pub struct Initiator(Context);

impl Initiator {
    /// Also returns the first token.
    pub fn start(ticket: &Ticket, now: TimestampMs, random: Random<'_>) -> (Self, Vec<u8>) {
        Self::with_flags(ticket, gss::INTEGRITY_FLAG, now, random)
    }

    pub(super) fn with_flags(
        ticket: &Ticket,
        flags: u8,
        now: TimestampMs,
        random: Random<'_>,
    ) -> (Self, Vec<u8>) {
        // Below 2^30, because peers disagree about larger numbers.
        let context =
            Context { key: Key::random(ticket.key.kind(), random), sequence: (random() >> 34) as u32 };
        let authenticator = Authenticator {
            subkey: Some(Typed::from_key(&context.key)),
            sequence: Some(context.sequence.into()),
            ..ticket.authenticator(gss::checksum_of_flags(flags), now, random)
        };
        let request = ticket.present(&authenticator, Usage::Authenticator, random);
        (Self(context), gss::frame(gss::AP_REQUEST, &request))
    }

    /// The response to the broker's offer.
    ///
    /// # Errors
    /// Why the broker cannot be trusted or used.
    pub fn finish(&self, offer: &[u8]) -> Result<Vec<u8>, String> {
        match self.0.allows_no_layer(Side::Acceptor, offer) {
            Some(true) => Ok(self.0.wrap_no_layer(Side::Initiator)),
            Some(false) => {
                Err("the broker requires a SASL security layer, which is not supported; use TLS".to_owned())
            }
            None => Err("the broker did not prove that it has the key of its Kerberos principal".to_owned()),
        }
    }
}
