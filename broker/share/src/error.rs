//! The errors that members of a share group get.

use model::ErrorCode;

/// An error in the response to a ShareFetch or ShareAcknowledge request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareError {
    /// The code on which the client acts.
    pub code: ErrorCode,
    /// The explanation for the client's user.
    pub message: &'static str,
}

impl ShareError {
    /// The error for acknowledging a record that the member has not locked.
    pub const NOT_HELD: Self = Self::new(
        ErrorCode::InvalidRecordState,
        "The member holds no lock on these records: it has expired, or the leader or the session has changed.",
    );

    /// An error with this code and message.
    pub const fn new(code: ErrorCode, message: &'static str) -> Self {
        Self { code, message }
    }

    /// An error for a request that breaks the rules of the protocol.
    pub const fn invalid_request(message: &'static str) -> Self {
        Self::new(ErrorCode::InvalidRequest, message)
    }
}
