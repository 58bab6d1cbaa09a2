//! The syntax that SCRAM and OAUTHBEARER messages share.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};

/// Separates the fields of an OAUTHBEARER message, and alone acknowledges an error.
pub(super) const SEPARATOR: char = '\u{1}';

/// The GS2 header at the start of a client's first message.
pub(super) struct Gs2Header<'a> {
    /// As it was sent, with both commas.
    pub(super) text: &'a str,
    pub(super) authorization_id: Option<String>,
}

/// Splits off the GS2 header, which must not ask for channel binding.
pub(super) fn split_gs2_header(message: &str) -> Option<(Gs2Header<'_>, &str)> {
    let (authorization, rest) = message.strip_prefix("n,")?.split_once(',')?;
    let authorization_id = match authorization {
        "" => None,
        _ => Some(unescape_name(authorization.strip_prefix("a=")?)?),
    };
    Some((Gs2Header { text: &message[..message.len() - rest.len()], authorization_id }, rest))
}

pub(super) fn escape_name(name: &str) -> String {
    name.replace('=', "=3D").replace(',', "=2C")
}

pub(super) fn unescape_name(text: &str) -> Option<String> {
    let mut parts = text.split('=');
    let mut name = parts.next()?.to_owned();
    for part in parts {
        let (code, rest) = part.split_at_checked(2)?;
        name.push(match code {
            "2C" => ',',
            "3D" => '=',
            _ => return None,
        });
        name.push_str(rest);
    }

    (!name.is_empty() && !name.contains('\0')).then_some(name)
}

/// The value of the next attribute, which must have this prefix.
pub(super) fn attribute<'a>(attributes: &mut impl Iterator<Item = &'a str>, prefix: &str) -> Option<&'a str> {
    attributes.next()?.strip_prefix(prefix).filter(|value| !value.is_empty())
}

pub(super) fn nonce(random: &mut dyn FnMut() -> u64) -> String {
    URL_SAFE_NO_PAD.encode([random(), random(), random()].map(u64::to_be_bytes).as_flattened())
}

pub(super) fn encode(bytes: impl AsRef<[u8]>) -> String {
    STANDARD.encode(bytes)
}

pub(super) fn decode(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text).ok()
}

pub(super) fn xor(one: &[u8], other: &[u8]) -> Vec<u8> {
    one.iter().zip(other).map(|(one, other)| one ^ other).collect()
}
