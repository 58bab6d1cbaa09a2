//! The frame of every format: four letters, a version, big-endian fields, and the CRC-32C of all that.

use bytes::{Buf, BufMut, Bytes};

const VERSION: u16 = 1;

/// Stored bytes are not what they should be.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct FormatError(pub String);

impl From<bytes::TryGetError> for FormatError {
    fn from(_: bytes::TryGetError) -> Self {
        Self("it is truncated".to_owned())
    }
}

pub(crate) fn require(holds: bool, otherwise: &str) -> Result<(), FormatError> {
    if holds { Ok(()) } else { Err(FormatError(otherwise.to_owned())) }
}

pub(crate) fn encode(magic: &[u8; 4], write: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    let mut out = magic.to_vec();
    out.put_u16(VERSION);
    write(&mut out);
    out.put_u32(crc32c::crc32c(&out));
    out.into()
}

pub(crate) fn decode<T>(
    magic: &[u8; 4],
    bytes: &[u8],
    read: impl FnOnce(&mut &[u8]) -> Result<T, FormatError>,
) -> Result<T, FormatError> {
    let (framed, mut crc) = bytes.split_at(bytes.len().saturating_sub(4));
    require(crc.try_get_u32()? == crc32c::crc32c(framed), "its checksum is wrong")?;
    let mut fields =
        framed.strip_prefix(magic).ok_or_else(|| FormatError("it has another format".to_owned()))?;
    let version = fields.try_get_u16()?;
    if version != VERSION {
        return Err(FormatError(format!(
            "it has format version {version}, which needs a newer release of Ottla"
        )));
    }
    let value = read(&mut fields)?;
    require(fields.is_empty(), "it has trailing bytes").map(|()| value)
}

pub(crate) fn put_list<T>(out: &mut Vec<u8>, items: &[T], put: impl Fn(&T, &mut Vec<u8>)) {
    out.put_u32(items.len() as u32);
    items.iter().for_each(|item| put(item, out));
}

pub(crate) fn get_list<T>(
    fields: &mut &[u8],
    get: impl Fn(&mut &[u8]) -> Result<T, FormatError>,
) -> Result<Vec<T>, FormatError> {
    (0..fields.try_get_u32()?).map(|_| get(fields)).collect()
}

pub(crate) fn put_text(out: &mut Vec<u8>, text: &str) {
    put_list(out, text.as_bytes(), |byte, out| out.push(*byte));
}

pub(crate) fn get_text(fields: &mut &[u8]) -> Result<String, FormatError> {
    String::from_utf8(get_list(fields, |fields| Ok(fields.try_get_u8()?))?)
        .map_err(|_| FormatError("it has text that is not UTF-8".to_owned()))
}
