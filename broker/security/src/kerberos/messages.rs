//! The messages of RFC 4120, section 5, declared for the `der` crate. A field that is not interpreted is an `Any`.

use std::time::Duration;

use der::asn1::{AnyRef, BitString, GeneralizedTime, OctetString};
use der::{
    Any, Decode, DecodeOwned, DecodeValue, Encode, EncodeValue, FixedTag, Header, Length, Reader, Sequence,
    Tag, TagNumber, Tagged, Writer,
};
use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::{EncryptionType, PrincipalName, Random};

pub(super) const VERSION: i32 = 5;
const FITS: &str = "a message is far below the size limit of DER";
/// The end of the year 9999.
const SECONDS_MAX: i64 = 253_402_300_799;

/// The application tag around a message, which is also its type.
#[derive(Clone, Copy)]
pub(super) enum Kind {
    Gss = 0,
    Ticket = 1,
    Authenticator = 2,
    TicketPart = 3,
    AsRequest = 10,
    AsReply = 11,
    TgsRequest = 12,
    TgsReply = 13,
    ApRequest = 14,
    ApReply = 15,
    AsReplyPart = 25,
    TgsReplyPart = 26,
    ApReplyPart = 27,
    Error = 30,
}

impl Kind {
    fn tag(self) -> Tag {
        Tag::Application { constructed: true, number: TagNumber(self as u32) }
    }

    pub(super) fn around(self, content: &[u8]) -> Any {
        Any::new(self.tag(), content).expect(FITS)
    }

    pub(super) fn content(self, bytes: &[u8]) -> Option<&[u8]> {
        AnyRef::from_der(bytes).ok().filter(|any| any.tag() == self.tag()).map(AnyRef::value)
    }

    pub(super) fn encode(self, message: &impl Encode) -> Vec<u8> {
        encode(&self.around(&encode(message)))
    }

    pub(super) fn decode<T: DecodeOwned>(self, bytes: &[u8]) -> Option<T> {
        T::from_der(self.content(bytes)?).ok()
    }
}

pub(super) fn encode(value: &impl Encode) -> Vec<u8> {
    value.to_der().expect(FITS)
}

pub(super) fn octets(bytes: &[u8]) -> OctetString {
    OctetString::new(bytes).expect(FITS)
}

pub(super) fn flags(bits: u32) -> BitString {
    BitString::from_bytes(&bits.to_be_bytes()).expect(FITS)
}

pub(super) fn time(moment: TimestampMs) -> GeneralizedTime {
    let seconds = (moment.0 / 1000).clamp(0, SECONDS_MAX) as u64;
    GeneralizedTime::from_unix_duration(Duration::from_secs(seconds)).expect("the year is in range")
}

pub(super) fn timestamp(time: GeneralizedTime) -> TimestampMs {
    TimestampMs(time.to_unix_duration().as_millis() as i64)
}

/// The clock has only milliseconds. Random digits keep simultaneous logins apart in replay caches that compare times.
pub(super) fn microseconds(now: TimestampMs, random: Random<'_>) -> u32 {
    now.0.rem_euclid(1000) as u32 * 1000 + (random() % 1000) as u32
}

/// A `GeneralString`. The RFC allows only ASCII, but Active Directory and MIT Kerberos send UTF-8.
pub(super) struct Text(pub(super) String);

impl FixedTag for Text {
    const TAG: Tag = Tag::GeneralString;
}

impl<'a> DecodeValue<'a> for Text {
    type Error = der::Error;

    fn decode_value<R: Reader<'a>>(reader: &mut R, header: Header) -> der::Result<Self> {
        Ok(Self(str::from_utf8(reader.read_slice(header.length())?)?.to_owned()))
    }
}

impl EncodeValue for Text {
    fn value_len(&self) -> der::Result<Length> {
        self.0.len().try_into()
    }

    fn encode_value(&self, writer: &mut impl Writer) -> der::Result<()> {
        writer.write(self.0.as_bytes())
    }
}

/// Declares sequences whose fields have explicit tags.
macro_rules! sequences {
    ($($name:ident { $([$tag:tt $($optional:ident)?] $field:ident: $type:ty,)* })*) => {$(
        #[derive(Sequence)]
        pub(super) struct $name {$(
            #[asn1(context_specific = $tag $(, $optional = "true")?)]
            pub(super) $field: $type,
        )*}
    )*};
}

// Some peers write unsigned 32-bit numbers as signed ones, so those are `i64`.
sequences! {
    Name {
        ["0"] kind: i32,
        ["1"] components: Vec<Text>,
    }
    Encrypted {
        ["0"] kind: i32,
        ["1" optional] key_version: Option<i64>,
        ["2"] cipher: OctetString,
    }
    // A key, a checksum, a list of transited realms, or authorization data.
    Typed {
        ["0"] kind: i32,
        ["1"] value: OctetString,
    }
    PreAuthentication {
        ["1"] kind: i32,
        ["2"] value: OctetString,
    }
    KeyHint {
        ["0"] kind: i32,
        ["1" optional] salt: Option<Any>,
        ["2" optional] parameters: Option<Any>,
    }
    SealedTicket {
        ["0"] version: i32,
        ["1"] realm: Text,
        ["2"] service: Name,
        ["3"] part: Encrypted,
    }
    TicketPart {
        ["0"] flags: BitString,
        ["1"] key: Typed,
        ["2"] realm: Text,
        ["3"] client: Name,
        ["4"] transited: Typed,
        ["5"] authenticated: GeneralizedTime,
        ["6" optional] start: Option<GeneralizedTime>,
        ["7"] end: GeneralizedTime,
        ["8" optional] renewable_until: Option<Any>,
        ["9" optional] addresses: Option<Any>,
        ["10" optional] authorization: Option<Any>,
    }
    Authenticator {
        ["0"] version: i32,
        ["1"] realm: Text,
        ["2"] client: Name,
        ["3" optional] checksum: Option<Typed>,
        ["4"] microseconds: u32,
        ["5"] time: GeneralizedTime,
        ["6" optional] subkey: Option<Typed>,
        ["7" optional] sequence: Option<i64>,
        ["8" optional] authorization: Option<Any>,
    }
    ApRequest {
        ["0"] version: i32,
        ["1"] kind: i32,
        ["2"] options: BitString,
        ["3"] ticket: Any,
        ["4"] authenticator: Encrypted,
    }
    ApReply {
        ["0"] version: i32,
        ["1"] kind: i32,
        ["2"] part: Encrypted,
    }
    // The encrypted part of an AP reply; without a sequence number, the timestamp of a pre-authentication.
    Timestamp {
        ["0"] time: GeneralizedTime,
        ["1"] microseconds: u32,
        ["3" optional] sequence: Option<i64>,
    }
    Request {
        ["1"] version: i32,
        ["2"] kind: i32,
        ["3" optional] pre_authentication: Option<Vec<PreAuthentication>>,
        ["4"] body: RequestBody,
    }
    RequestBody {
        ["0"] options: BitString,
        ["1" optional] client: Option<Name>,
        ["2"] realm: Text,
        ["3"] service: Name,
        ["5"] until: GeneralizedTime,
        ["7"] nonce: i64,
        ["8"] types: Vec<i32>,
    }
    Reply {
        ["0"] version: i32,
        ["1"] kind: i32,
        ["2" optional] pre_authentication: Option<Any>,
        ["3"] realm: Text,
        ["4"] client: Name,
        ["5"] ticket: Any,
        ["6"] part: Encrypted,
    }
    ReplyPart {
        ["0"] key: Typed,
        ["1"] last_requests: Any,
        ["2"] nonce: i64,
        ["3" optional] key_expiry: Option<Any>,
        ["4"] flags: Any,
        ["5"] authenticated: Any,
        ["6" optional] start: Option<Any>,
        ["7"] end: GeneralizedTime,
        ["8" optional] renewable_until: Option<Any>,
        ["9"] realm: Text,
        ["10"] service: Name,
        ["11" optional] addresses: Option<Any>,
        ["12" optional] pre_authentication: Option<Any>,
    }
    ErrorReply {
        ["0"] version: i32,
        ["1"] kind: i32,
        ["2" optional] client_time: Option<Any>,
        ["3" optional] client_microseconds: Option<Any>,
        ["4"] time: GeneralizedTime,
        ["5"] microseconds: Any,
        ["6"] code: i32,
        ["7" optional] client_realm: Option<Any>,
        ["8" optional] client: Option<Any>,
        ["9"] realm: Any,
        ["10"] service: Any,
        ["11" optional] text: Option<Any>,
        ["12" optional] data: Option<OctetString>,
    }
}

impl Name {
    pub(super) fn from_principal(name: &PrincipalName) -> Self {
        // NT-SRV-INST or NT-PRINCIPAL.
        let kind = if name.is_ticket_granting() { 2 } else { 1 };
        Self { kind, components: name.components.iter().cloned().map(Text).collect() }
    }

    pub(super) fn in_realm(&self, realm: &Text) -> PrincipalName {
        let components = self.components.iter().map(|text| text.0.clone()).collect();
        PrincipalName { components, realm: realm.0.clone() }
    }
}

impl Encrypted {
    pub(super) fn seal(key: &Key, usage: Usage, plain: &[u8], random: Random<'_>) -> Self {
        Self { kind: key.kind().0, key_version: None, cipher: octets(&key.encrypt(usage, plain, random)) }
    }

    pub(super) fn open(&self, key: &Key, usage: Usage) -> Option<Vec<u8>> {
        (self.kind == key.kind().0).then(|| key.decrypt(usage, self.cipher.as_bytes()))?
    }
}

impl Typed {
    pub(super) fn from_key(key: &Key) -> Self {
        Self { kind: key.kind().0, value: octets(key.expose()) }
    }

    pub(super) fn key(&self) -> Result<Key, String> {
        Key::new(EncryptionType(self.kind), self.value.as_bytes())
            .map_err(|what| format!("the ticket's session key uses {what}"))
    }
}
