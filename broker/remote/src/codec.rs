//! The frame of every format: four letters, a version, big-endian fields, and the CRC-32C of all that.

use bytes::{Buf, BufMut, Bytes};

/// The version of a format. A value is stored in the lowest one that can express it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    /// What 0.3.0 reads.
    V1 = 1,
    /// Written only from level 2 of `ottla.remote.version` on.
    V2 = 2,
}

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

/// Encodes a format that has only one version.
pub(crate) fn encode(magic: &[u8; 4], write: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    encode_version(magic, Version::V1, write)
}

pub(crate) fn encode_version(magic: &[u8; 4], version: Version, write: impl FnOnce(&mut Vec<u8>)) -> Bytes {
    let mut out = magic.to_vec();
    out.put_u16(version as u16);
    write(&mut out);
    out.put_u32(crc32c::crc32c(&out));
    out.into()
}

/// Decodes a format that has only one version.
pub(crate) fn decode<T>(
    magic: &[u8; 4],
    bytes: &[u8],
    read: impl FnOnce(&mut &[u8]) -> Result<T, FormatError>,
) -> Result<T, FormatError> {
    decode_up_to(magic, Version::V1, bytes, |_, fields| read(fields))
}

pub(crate) fn decode_up_to<T>(
    magic: &[u8; 4],
    version_max: Version,
    bytes: &[u8],
    read: impl FnOnce(Version, &mut &[u8]) -> Result<T, FormatError>,
) -> Result<T, FormatError> {
    let (framed, mut crc) = bytes.split_at(bytes.len().saturating_sub(4));
    require(crc.try_get_u32()? == crc32c::crc32c(framed), "its checksum is wrong")?;

    let mut fields =
        framed.strip_prefix(magic).ok_or_else(|| FormatError("it has another format".to_owned()))?;
    let version = match fields.try_get_u16()? {
        1 => Version::V1,
        2 if version_max >= Version::V2 => Version::V2,
        other => {
            let reason = format!("it has format version {other}, which needs a newer release of Ottla");
            return Err(FormatError(reason));
        }
    };

    let value = read(version, &mut fields)?;
    require(fields.is_empty(), "it has trailing bytes")?;
    Ok(value)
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
