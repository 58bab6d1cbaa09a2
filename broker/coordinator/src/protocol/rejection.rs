//! Errors for clients, each with a message.

use model::ErrorCode;

/// The longest id: ids are part of record keys and of classic groups' records, whose strings have a 16-bit length.
pub(crate) const ID_BYTES_MAX: usize = i16::MAX as usize;

/// Why a request was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rejection {
    pub(crate) code: ErrorCode,
    pub(crate) message: String,
}

pub(crate) fn reject<T>(code: ErrorCode, message: impl Into<String>) -> Result<T, Rejection> {
    Err(Rejection { code, message: message.into() })
}

impl From<Rejection> for ErrorCode {
    fn from(rejection: Rejection) -> Self {
        rejection.code
    }
}

/// Checks the ids of a heartbeat, each with the name of its field.
pub(crate) fn validate_ids(ids: &[(&str, Option<&String>)]) -> Result<(), Rejection> {
    match ids.iter().find(|(_, id)| id.is_some_and(|id| id.trim().is_empty() || id.len() > ID_BYTES_MAX)) {
        Some((field, _)) => reject(
            ErrorCode::InvalidRequest,
            format!("{field} must not be blank, nor longer than {ID_BYTES_MAX} bytes."),
        ),
        None => Ok(()),
    }
}

pub(crate) fn unknown_member<T>(member_id: &str) -> Result<T, Rejection> {
    reject(ErrorCode::UnknownMemberId, format!("Member {member_id} is not in the group."))
}

pub(crate) fn fenced_member<T>(member_id: &str, sent: i32, epoch: i32) -> Result<T, Rejection> {
    reject(
        ErrorCode::FencedMemberEpoch,
        format!("Member {member_id} sent epoch {sent}, but its epoch is {epoch}. It must rejoin."),
    )
}
