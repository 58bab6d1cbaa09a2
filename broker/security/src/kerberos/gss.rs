//! The tokens of RFC 4121: those that establish a context, and the wrap tokens after them.

use super::crypto::{Key, Usage};
use super::messages::{self, Kind, Typed};
use crate::secret::is_same;

/// The object identifier 1.2.840.113554.1.2.2, in DER.
const KERBEROS: [u8; 11] = [0x06, 0x09, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 0x01, 0x02, 0x02];
pub(super) const AP_REQUEST: [u8; 2] = [1, 0];
pub(super) const AP_REPLY: [u8; 2] = [2, 0];
/// The type of the "checksum" that carries a context's flags.
const FLAGS_CHECKSUM: i32 = 0x8003;
pub(super) const MUTUAL_FLAG: u8 = 2;
pub(super) const INTEGRITY_FLAG: u8 = 32;
/// RFC 4752's offer and choice of no security layer. TLS protects the connection.
const NO_SECURITY_LAYER: [u8; 4] = [1, 0, 0, 0];
const HEADER_BYTES: usize = 16;
const SEALED: u8 = 2;

pub(super) fn frame(id: [u8; 2], message: &[u8]) -> Vec<u8> {
    messages::encode(&Kind::Gss.around(&[&KERBEROS[..], &id, message].concat()))
}

pub(super) fn unframe(id: [u8; 2], token: &[u8]) -> Option<&[u8]> {
    Kind::Gss.content(token)?.strip_prefix(&KERBEROS)?.strip_prefix(&id)
}

/// Without channel bindings.
pub(super) fn checksum_of_flags(flags: u8) -> Typed {
    let value = [&[16, 0, 0, 0][..], &[0; 16], &[flags, 0, 0, 0]].concat();
    Typed { kind: FLAGS_CHECKSUM, value: messages::octets(&value) }
}

pub(super) fn flags_in(checksum: &Typed) -> Option<u8> {
    let flags = checksum.value.as_bytes().strip_prefix(&[16, 0, 0, 0])?.get(16..20)?;
    (checksum.kind == FLAGS_CHECKSUM).then_some(flags[0])
}

/// The sender of a wrap token, as its flags have it.
#[derive(Clone, Copy)]
pub(super) enum Side {
    Initiator = 0,
    Acceptor = 1,
}

/// An established context. Each side sends one token, and both start at the same sequence number.
#[derive(Debug)]
pub(super) struct Context {
    pub(super) key: Key,
    pub(super) sequence: u32,
}

impl Side {
    fn usage(self) -> Usage {
        match self {
            Self::Initiator => Usage::InitiatorWrap,
            Self::Acceptor => Usage::AcceptorWrap,
        }
    }
}

impl Context {
    /// The token that offers or chooses no security layer.
    pub(super) fn wrap_no_layer(&self, sender: Side) -> Vec<u8> {
        let mut header =
            [[5, 4, sender as u8, 0xFF, 0, 0, 0, 0], u64::from(self.sequence).to_be_bytes()].concat();
        let checksum = self.key.checksum(sender.usage(), &[&NO_SECURITY_LAYER, &header]);
        header[5] = checksum.len() as u8;
        [&header[..], &NO_SECURITY_LAYER, &checksum].concat()
    }

    /// Whether the token allows a connection without a security layer; `None` if it is not authentic.
    pub(super) fn allows_no_layer(&self, sender: Side, token: &[u8]) -> Option<bool> {
        let (header, body) = token.split_first_chunk::<HEADER_BYTES>()?;
        let mut header = *header;
        let mut body = body.to_vec();
        if header[..2] != [5, 4] || header[2] & 1 != sender as u8 {
            return None;
        }

        let [extra, rotation] =
            [4, 6].map(|index| usize::from(header[index]) << 8 | usize::from(header[index + 1]));
        let rotation = rotation.checked_rem(body.len())?;
        body.rotate_left(rotation);
        header[6..8].fill(0);
        if header[2] & SEALED != 0 {
            body = self.key.decrypt(sender.usage(), &body)?.strip_suffix(&header)?.to_vec();
        }

        let (payload, trailer) = body.split_at(body.len().checked_sub(extra)?);
        header[4..6].fill(0);
        let is_authentic = header[2] & SEALED != 0
            || is_same(trailer, &self.key.checksum(sender.usage(), &[payload, &header]));

        // An authorization id may follow, which Kafka ignores too.
        let [layers, ..] = payload.first_chunk::<4>()?;
        is_authentic.then_some(layers & NO_SECURITY_LAYER[0] != 0)
    }
}
