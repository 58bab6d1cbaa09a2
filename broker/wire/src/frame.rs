//! The framing of requests and responses: a size, a header and a body.
//!
//! ApiVersions is special in three ways (KIP-511), all handled here: its request header is readable in any version, its
//! response header is always version 0, and a broker responds to a version that it does not advertise with version 0 and
//! `UNSUPPORTED_VERSION`, which the client recognises.

mod advertised;

use bytes::Bytes;
use model::ErrorCode;

pub use self::advertised::{Listener, advertised, is_accepted};
use crate::api_versions_response::ApiVersion;
use crate::{
    ApiKey, ApiVersionsResponse, Chunk, DecodeError, Decoder, EncodeError, Encoder, Limits, Message, Request,
    RequestHeader, ResponseHeader,
};

/// The bytes of the size that a frame begins with.
pub const SIZE_PREFIX_BYTES: usize = 4;

/// The version in which [`unsupported_api_versions`] is encoded, whatever the version of the request.
pub const API_VERSIONS_FALLBACK_VERSION: i16 = 0;

/// A frame's size is negative or above the limit. The connection cannot be read any further.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid frame size of {size_bytes} bytes; the maximum is {size_bytes_max}")]
pub struct InvalidFrameSize {
    /// The size in the prefix.
    pub size_bytes: i32,
    /// The limit.
    pub size_bytes_max: usize,
}

/// The number of bytes that follow the prefix.
///
/// # Errors
/// When it is negative or above the limit.
pub fn frame_size(prefix: [u8; SIZE_PREFIX_BYTES], size_bytes_max: usize) -> Result<usize, InvalidFrameSize> {
    let size_bytes = i32::from_be_bytes(prefix);
    match usize::try_from(size_bytes) {
        Ok(size) if size <= size_bytes_max => Ok(size),
        _ => Err(InvalidFrameSize { size_bytes, size_bytes_max }),
    }
}

/// The decoded header of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestHead {
    /// The API.
    pub api_key: ApiKey,
    /// A version that has a schema, except for ApiVersions, where it may be any version.
    pub api_version: i16,
    /// Echoed in the response.
    pub correlation_id: i32,
    /// `client.id`.
    pub client_id: Option<String>,
}

impl RequestHead {
    /// Whether this is an ApiVersions request in a version that the listener does not advertise, even one that has a
    /// schema. Its body is ignored; the response is [`unsupported_api_versions`].
    pub fn is_unsupported_api_versions(&self, listener: Listener) -> bool {
        self.api_key == ApiKey::ApiVersions && !is_accepted(listener, self.api_key, self.api_version)
    }
}

/// Decodes the header of a request frame without its size prefix. The returned decoder is at the body, which
/// `R::decode(&mut decoder, head.api_version)` reads. Bytes after the body are ignored, as in Kafka.
///
/// # Errors
/// When the API or its version has no schema (Kafka then closes the connection), or the header is invalid.
pub fn decode_request(frame: Bytes) -> Result<(RequestHead, Decoder), DecodeError> {
    let mut decoder = Decoder::new(frame, Limits::REQUEST);
    let key = decoder.i16()?;
    let api_version = decoder.i16()?;
    let Some(api_key) = ApiKey::from_i16(key) else {
        return Err(DecodeError::UnknownType { what: "API key", number: i64::from(key) });
    };
    if api_key != ApiKey::ApiVersions && !api_key.versions().contains(&api_version) {
        return Err(DecodeError::UnknownVersion { message: api_key.name(), version: api_version });
    }

    let correlation_id = decoder.i32()?;
    let client_id = decoder.nullable_string(/* flexible */ false)?;
    if api_key.request_header_version(api_version) >= 2 {
        decoder.skip_tagged_fields()?;
    }

    // The header is no part of the body's shape.
    decoder.take_shape();
    Ok((RequestHead { api_key, api_version, correlation_id, client_id }, decoder))
}

/// A request with header and size, in pieces that are sent in order.
///
/// # Errors
/// When the version is unknown or cannot express the request.
pub fn encode_request<R: Request>(
    api_version: i16,
    correlation_id: i32,
    client_id: Option<&str>,
    request: &R,
) -> Result<Vec<Chunk>, EncodeError> {
    let header = RequestHeader {
        request_api_key: R::API_KEY.key(),
        request_api_version: api_version,
        correlation_id,
        client_id: client_id.map(str::to_owned),
    };
    encode_frame(|e| {
        header.encode(e, R::API_KEY.request_header_version(api_version))?;
        request.encode(e, api_version)
    })
}

/// Encodes a response with header and size, as chunks that are sent in order. Records remain slices or external
/// placeholders.
///
/// # Errors
/// When the version is unknown or cannot express the response.
pub fn encode_response<R: Request>(
    api_version: i16,
    correlation_id: i32,
    response: &R::Response,
) -> Result<Vec<Chunk>, EncodeError> {
    encode_frame(|e| {
        let header = ResponseHeader { correlation_id };
        header.encode(e, R::API_KEY.response_header_version(api_version))?;
        response.encode(e, api_version)
    })
}

/// The correlation id of a response frame without its size prefix. It identifies the request, and so the version.
///
/// # Errors
/// When the frame is shorter than four bytes.
pub fn correlation_id(frame: &Bytes) -> Result<i32, DecodeError> {
    Decoder::new(frame.clone(), Limits::RESPONSE).i32()
}

/// Decodes a response frame without its size prefix, for a request of this version.
///
/// # Errors
/// When the bytes are not the response.
pub fn decode_response<R: Request>(
    frame: Bytes,
    api_version: i16,
) -> Result<(i32, R::Response), DecodeError> {
    let mut decoder = Decoder::new(frame.clone(), Limits::RESPONSE);
    let header = ResponseHeader::decode(&mut decoder, R::API_KEY.response_header_version(api_version))?;
    let body_version = match R::API_KEY {
        ApiKey::ApiVersions if is_unsupported_version(&frame) => API_VERSIONS_FALLBACK_VERSION,
        _ => api_version,
    };
    let response = R::Response::decode(&mut decoder, body_version)?;
    decoder.finish()?;
    Ok((header.correlation_id, response))
}

/// The response to an ApiVersions request in a version that the listener does not advertise: the error, and the range
/// to retry in. It is encoded in [`API_VERSIONS_FALLBACK_VERSION`].
pub fn unsupported_api_versions(listener: Listener) -> ApiVersionsResponse {
    let versions = advertised(listener, ApiKey::ApiVersions).into_iter();
    ApiVersionsResponse {
        error_code: ErrorCode::UnsupportedVersion.code(),
        api_keys: versions
            .map(|versions| ApiVersion {
                api_key: ApiKey::ApiVersions.key(),
                min_version: *versions.start(),
                max_version: *versions.end(),
            })
            .collect(),
        ..ApiVersionsResponse::default()
    }
}

/// Whether an ApiVersions response has that error, and so is in version 0. The error code comes first in every version.
fn is_unsupported_version(frame: &Bytes) -> bool {
    frame.get(4..6) == Some(&ErrorCode::UnsupportedVersion.code().to_be_bytes()[..])
}

fn encode_frame(
    content: impl FnOnce(&mut Encoder) -> Result<(), EncodeError>,
) -> Result<Vec<Chunk>, EncodeError> {
    let mut encoder = Encoder::new();
    encoder.i32(0);
    content(&mut encoder)?;
    let size = encoder.size_bytes() - SIZE_PREFIX_BYTES;
    let prefix = i32::try_from(size).map_err(|_| EncodeError::TooLong { length: size })?;
    encoder.patch_i32(0, prefix);
    Ok(encoder.into_chunks())
}
