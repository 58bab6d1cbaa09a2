//! The checks that ShareFetch and ShareAcknowledge have in common.

use coordinator::{GroupKind, is_share_member_id};
use env::Env;
use model::{ErrorCode, Uuid};
use security::acl::Operation;
use share::ShareError;

use crate::handlers::Call;
use crate::handlers::authorization::Access;
use crate::handlers::group_kinds::why_disabled;
use crate::shares::Member;

const INVALID_MEMBER: ShareError =
    ShareError::invalid_request("The request needs a GroupId, and a MemberId of 1 to 36 characters.");

/// The error of a whole request.
pub(super) struct RequestError {
    pub(super) code: ErrorCode,
    pub(super) message: String,
}

impl From<ShareError> for RequestError {
    fn from(error: ShareError) -> Self {
        Self { code: error.code, message: error.message.to_owned() }
    }
}

/// The member that a request names. Fails if its ids are malformed, or share groups are disabled.
pub(super) fn validate_member<E: Env>(
    call: &Call<E>,
    group_id: Option<&str>,
    member_id: Option<&str>,
) -> Result<Member, RequestError> {
    if let Some(message) = why_disabled(call, GroupKind::Share) {
        return Err(RequestError { code: ErrorCode::UnsupportedVersion, message });
    }

    let group_id = group_id.ok_or(INVALID_MEMBER)?;
    let member_id = member_id.ok_or(INVALID_MEMBER)?;
    if group_id.is_empty() || !is_share_member_id(member_id) {
        return Err(INVALID_MEMBER.into());
    }
    Ok(Member { group_id: group_id.into(), id: member_id.into() })
}

/// Checks that the client has READ on a topic. `access` is `None` if no ACLs apply to the client.
pub(super) fn check_read_permission(access: Option<&Access>, topic_id: Uuid) -> Result<(), ShareError> {
    let Some(access) = access else { return Ok(()) };
    if topic_id == Uuid::ZERO {
        // No topic has this id, so the partition fails later with UNKNOWN_TOPIC_ID.
        return Ok(());
    }

    access
        .check_topic(Operation::Read, "", topic_id)
        .map_err(|code| ShareError::new(code, "The topic does not exist, or the client lacks READ on it."))
}
