//! Kafka's requests, responses and internal records as values, and their bytes.
//!
//! Each message has a module (`wire::fetch_request`), and its top-level struct is re-exported (`wire::FetchRequest`). The
//! structs are generated from the files in `schemas`, and use [`Decoder`] and [`Encoder`]. Field names and defaults are
//! the protocol's, so `..Default::default()` gives the same values as in Kafka.
//!
//! Invariant: this crate only converts between bytes and values. It never trusts a length, never panics on its input, and
//! copies no records.

mod api_key;
mod decoder;
mod encoder;
mod error;
mod families;
pub mod frame;
mod generated;
mod message;
mod mirror;
mod records;

pub use decoder::{Decoder, ELEMENTS_MAX, Limits, Shape, TAGGED_FIELDS_MAX};
pub use encoder::{Chunk, Encoder};
pub use error::{DecodeError, EncodeError};
pub use families::{decode_versioned, encode_versioned};
pub use generated::*;
pub use message::{Message, Request};
pub use mirror::{
    MIRROR_CUTS_CONFIG, MIRROR_INFO_BYTES_MAX, MIRROR_INFO_CONFIG, MIRROR_LINK_BYTES_MAX, MIRROR_LINK_CONFIG,
    is_mirror_config,
};
pub use records::Records;

/// What the generated modules use.
mod generated_code {
    pub(crate) use std::ops::RangeInclusive;

    pub(crate) use bytes::Bytes;
    pub(crate) use model::Uuid;

    pub(crate) use crate::message::{encodable_version, known_version};
    pub(crate) use crate::{ApiKey, DecodeError, Decoder, EncodeError, Encoder, Message, Records, Request};
}
