//! What the handlers of share and streams groups have in common.

use controller::config::{BrokerSetting, broker_settings};
use coordinator::{GroupKind, GroupRequest, GroupResponse};
use env::Env;
use model::ErrorCode;

use super::Call;
use super::groups::send_to_coordinator;
use crate::coordinators::Coordinators;

const PROTOCOLS: BrokerSetting<Vec<String>> = broker_settings::GROUP_COORDINATOR_REBALANCE_PROTOCOLS;

/// The message of UNSUPPORTED_VERSION, if such groups are disabled.
pub(super) fn why_disabled<E: Env>(call: &Call<E>, kind: GroupKind) -> Option<String> {
    let image = call.image();
    let name = kind.name();
    let is_listed = || {
        let protocols = call.node().configs(&image).broker_value(PROTOCOLS);
        protocols.iter().any(|protocol| protocol.eq_ignore_ascii_case(name))
    };
    let reason = if image.features.level(&format!("{name}.version")) < 1 {
        format!("raise the feature {name}.version to 1")
    } else if kind == GroupKind::Streams && !is_listed() {
        format!("add {name} to {PROTOCOLS}")
    } else {
        controller::check_group_kinds(&image).err()?
    };
    Some(format!("This cluster does not serve {name} groups yet: {reason}."))
}

/// Passes a request to its group's coordinator, unless such groups are disabled.
pub(super) async fn send<E: Env>(
    coordinators: &Coordinators<E>,
    call: &Call<E>,
    kind: GroupKind,
    group_id: String,
    request: GroupRequest,
) -> GroupResponse {
    match why_disabled(call, kind) {
        Some(message) => request.failed(call.version(), ErrorCode::UnsupportedVersion).with_message(message),
        None => send_to_coordinator(coordinators, call, &group_id, request).await,
    }
}

/// Defines `describe`, the handler of ShareGroupDescribe or StreamsGroupDescribe.
macro_rules! describe_handler {
    ($kind:expr, $request:ident, $module:ident::$response:ident, $read:ident) => {
        pub(crate) async fn describe<E: Env>(
            coordinators: Arc<Coordinators<E>>,
            call: Call<E>,
            request: wire::$request,
        ) -> wire::$response {
            let image = call.image();
            let disabled = super::group_kinds::why_disabled(&call, $kind);
            let mut response = wire::$response::default();
            for group_id in super::groups::at_most_twice(request.group_ids, |id| Some(id)) {
                let read = |it: &coordinator::GroupCoordinator| it.$read(&group_id, &image.topics);
                // A group that remains from before a downgrade of the feature is still described.
                let found = if group_id.is_empty() {
                    Err(ErrorCode::InvalidGroupId)
                } else {
                    coordinators.groups.with_coordinator(&group_id, &image, read).await
                };
                let described = match disabled {
                    Some(_) => {
                        found.ok().filter(|it| it.error_code == 0).ok_or(ErrorCode::UnsupportedVersion)
                    }
                    None => found,
                };
                let mut described = described.unwrap_or_else(|error| {
                    let error_code = error.code();
                    let error_message = disabled.clone();
                    wire::$module::DescribedGroup {
                        group_id,
                        error_code,
                        error_message,
                        ..Default::default()
                    }
                });
                if request.include_authorized_operations && described.error_code == 0 {
                    described.authorized_operations = super::groups::GROUP_OPERATIONS;
                }
                response.groups.push(described);
            }
            response
        }
    };
}
pub(super) use describe_handler;
