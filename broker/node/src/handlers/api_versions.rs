//! ApiVersions: what is served on this listener, and the feature levels (KIP-584, KIP-511).

use controller::{KRAFT_VERSION_FEATURE, supported_features};
use env::Env;
use model::{ErrorCode, NodeId};
use security::Principal;
use wire::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use wire::{ApiKey, ApiVersionsRequest, ApiVersionsResponse, frame};

use super::Call;
use crate::config::ListenerRole;
use crate::network::dispatch::is_served;

/// The first version that carries the client's software.
const SOFTWARE_VERSION: i16 = 3;
/// The first version whose clients understand features with a minimum of 0.
const ZERO_MINIMUM_VERSION: i16 = 4;

pub(crate) async fn handle<E: Env>(call: Call<E>, request: ApiVersionsRequest) -> ApiVersionsResponse {
    if let Err(error) = validate(&call, &request) {
        return ApiVersionsResponse { error_code: error.code(), ..ApiVersionsResponse::default() };
    }

    if call.version() >= SOFTWARE_VERSION {
        call.peer
            .activity
            .lock()
            .set_software(&request.client_software_name, &request.client_software_version);
    }

    let role = call.peer.listener.role;
    let served = ApiKey::ALL.iter().filter(|key| is_served(role, **key));
    let api_keys = served.filter_map(|key| {
        let versions = frame::advertised(call.listener(), *key)?;
        Some(ApiVersion { api_key: key.key(), min_version: *versions.start(), max_version: *versions.end() })
    });
    let image = call.image();
    let kraft_version = Some(call.raft().kraft_version()).filter(|level| *level > 0);
    let finalized = image.features.levels.iter().map(|(name, level)| (name.as_str(), *level));
    let finalized = finalized.chain(kraft_version.map(|level| (KRAFT_VERSION_FEATURE, level)));
    let supported = supported_features(call.node().config.remote.is_some())
        .into_iter()
        .filter(|(_, range)| call.version() >= ZERO_MINIMUM_VERSION || range.min > 0);
    ApiVersionsResponse {
        api_keys: api_keys.collect(),
        supported_features: supported
            .map(|(name, range)| SupportedFeatureKey {
                name: name.to_owned(),
                min_version: range.min,
                max_version: range.max,
            })
            .collect(),
        finalized_features_epoch: call.raft().published_offset().0 - 1,
        finalized_features: finalized
            .map(|(name, level)| FinalizedFeatureKey {
                name: name.to_owned(),
                max_version_level: level,
                min_version_level: level,
            })
            .collect(),
        ..ApiVersionsResponse::default()
    }
}

fn validate<E: Env>(call: &Call<E>, request: &ApiVersionsRequest) -> Result<(), ErrorCode> {
    let has_valid_software =
        is_software_text(&request.client_software_name) && is_software_text(&request.client_software_version);
    if call.version() >= SOFTWARE_VERSION && !has_valid_software {
        return Err(ErrorCode::InvalidRequest);
    }

    // A client may name the broker that it expects, because another one may have its address by now (KIP-1242).
    let expected = match (request.cluster_id.as_deref(), NodeId(request.node_id)) {
        (None, NodeId::NONE) => return Ok(()),
        (None, _) | (_, NodeId::NONE) => return Err(ErrorCode::InvalidRequest),
        (Some(cluster_id), node_id) => (cluster_id, node_id),
    };

    // As in Kafka, only brokers compare the ids, and not before a login.
    let listener = &call.peer.listener;
    let awaits_login =
        listener.security_protocol.has_sasl() && *call.requester.principal() == Principal::anonymous();
    if listener.role == ListenerRole::Controller || awaits_login {
        return Ok(());
    }

    if expected != (call.node().cluster_id(), call.node().config.node_id) {
        return Err(ErrorCode::RebootstrapRequired);
    }
    Ok(())
}

/// Letters, digits, dots and dashes, starting and ending with a letter or digit, as Kafka demands.
fn is_software_text(text: &str) -> bool {
    let bytes = text.as_bytes();
    let edge = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    let allowed = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-');
    edge(bytes.first()) && edge(bytes.last()) && bytes.iter().all(allowed)
}

#[cfg(test)]
mod tests {
    use super::is_software_text;

    #[test]
    fn software_names_are_checked_as_kafka_does() {
        for good in ["apache-kafka-java", "4.3.1", "a"] {
            assert!(is_software_text(good), "{good}");
        }
        for bad in ["", "-a", "a-", "a b", "a_b"] {
            assert!(!is_software_text(bad), "{bad}");
        }
    }
}
