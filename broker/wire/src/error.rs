//! Decoding and encoding errors.

/// The bytes are not a valid message. The caller closes the connection, or treats the record as corrupt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input ends within a field, or is too short for the declared number of elements.
    #[error("truncated at byte {at}: expected {needed} more bytes, found {left}")]
    Truncated {
        /// The position within the bytes given to the decoder.
        at: u32,
        /// The minimum size of the field.
        needed: u32,
        /// The number of remaining bytes.
        left: u32,
    },
    /// A length below -1, or -1 where null is not allowed.
    #[error("length {length} is not allowed at byte {at}")]
    InvalidLength {
        /// The position after the length.
        at: u32,
        /// The length as read.
        length: i32,
    },
    /// A variable-length integer has more than five bytes, or more than 32 bits.
    #[error("a varint at byte {at} is too long")]
    VarintTooLong {
        /// The position within the varint.
        at: u32,
    },
    /// An array declares more elements than [`crate::ELEMENTS_MAX`], or than [`crate::Decoder::limit_elements`] leaves.
    #[error("an array at byte {at} has too many elements ({count})")]
    TooManyElements {
        /// The position after the count.
        at: u32,
        /// The count as read.
        count: u32,
    },
    /// A struct declares more tagged fields than [`crate::TAGGED_FIELDS_MAX`].
    #[error("too many tagged fields ({count}) at byte {at}")]
    TooManyTaggedFields {
        /// The position after the count.
        at: u32,
        /// The count as read.
        count: u32,
    },
    /// A tagged field's value does not have its declared size.
    #[error("tagged field {tag} at byte {at} does not have its declared size")]
    TaggedFieldSize {
        /// The position after the value.
        at: u32,
        /// The field's tag.
        tag: u32,
    },
    /// The value would reserve more memory than its bytes justify, see [`crate::Limits`].
    #[error(
        "decoding at byte {at} needs {needed} bytes of memory, but only {left} remain of the limit for a message of this size"
    )]
    OverBudget {
        /// The position after the length.
        at: u32,
        /// What the field would reserve.
        needed: u64,
        /// What is left of the budget.
        left: u64,
    },
    /// The message has no such version.
    #[error("{message} has no version {version}")]
    UnknownVersion {
        /// The message.
        message: &'static str,
        /// The requested version.
        version: i16,
    },
    /// No API, record type or key type has this number.
    #[error("unknown {what} {number}")]
    UnknownType {
        /// The kind of number, such as "API key".
        what: &'static str,
        /// The number.
        number: i64,
    },
    /// The input continues after the message.
    #[error("{left} bytes follow the message at byte {at}")]
    TrailingBytes {
        /// Where the message ends.
        at: u32,
        /// How many bytes follow.
        left: u32,
    },
}

/// The message cannot be encoded in this version. This is a bug in the code that built it, except that a string from
/// outside may be too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// The field has a non-default value that cannot be ignored, and the version lacks the field.
    #[error("{field} is set, but version {version} has no such field")]
    FieldAbsent {
        /// Struct and field.
        field: &'static str,
        /// The requested version.
        version: i16,
    },
    /// The field is null, and is not nullable in this version.
    #[error("{field} must not be null in version {version}")]
    Null {
        /// Struct and field.
        field: &'static str,
        /// The requested version.
        version: i16,
    },
    /// The message has no such version.
    #[error("{message} has no version {version}")]
    UnknownVersion {
        /// The message.
        message: &'static str,
        /// The requested version.
        version: i16,
    },
    /// A string is longer than 32,767 bytes, or bytes or an array longer than 2^31 - 2.
    #[error("a value of length {length} is too long for the protocol")]
    TooLong {
        /// Its length in bytes or elements.
        length: usize,
    },
    /// The message has external records, but contiguous bytes were requested.
    #[error("cannot encode a message into one buffer: its records are not in memory")]
    ExternalRecords,
}
