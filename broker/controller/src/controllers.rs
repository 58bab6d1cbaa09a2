//! The registrations of controllers (KIP-919, KIP-1312).

use std::collections::BTreeSet;

use image::{FeatureRange, MetadataImage};
use model::{ErrorCode, NodeId};
use wire::register_controller_record::{ControllerEndpoint, ControllerFeature};
use wire::{
    ControllerRegistrationRequest, ControllerRegistrationResponse, RegisterControllerRecord,
    UnregisterControllerRecord, UnregisterControllerRequest, UnregisterControllerResponse,
};

use crate::features::check_supports_finalized;
use crate::{ApiError, Context, Decision};

/// Registers a controller's listeners and supported features. Each controller sends this at startup.
pub fn decide_register_controller(
    context: &Context<'_>,
    request: &ControllerRegistrationRequest,
) -> Decision<ControllerRegistrationResponse> {
    let features = request.features.iter().map(|f| {
        (f.name.clone(), FeatureRange { min: f.min_supported_version, max: f.max_supported_version })
    });
    if let Err(error) = check_supports_finalized(context.image, &features.collect()) {
        let (error_code, error_message) = error.fields();
        return Decision::unchanged(ControllerRegistrationResponse {
            error_code,
            error_message,
            ..Default::default()
        });
    }

    let record = RegisterControllerRecord {
        controller_id: request.controller_id,
        incarnation_id: request.incarnation_id,
        zk_migration_ready: request.zk_migration_ready,
        end_points: request
            .listeners
            .iter()
            .map(|listener| ControllerEndpoint {
                name: listener.name.clone(),
                host: listener.host.clone(),
                port: listener.port,
                security_protocol: listener.security_protocol,
            })
            .collect(),
        features: request
            .features
            .iter()
            .map(|feature| ControllerFeature {
                name: feature.name.clone(),
                min_supported_version: feature.min_supported_version,
                max_supported_version: feature.max_supported_version,
            })
            .collect(),
    };
    let response = ControllerRegistrationResponse { error_message: None, ..Default::default() };
    Decision { records: vec![(record.into(), 0)], response }
}

/// Removes a controller's registration. The voters of the quorum do not change.
pub fn decide_unregister_controller(
    context: &Context<'_>,
    request: &UnregisterControllerRequest,
) -> Decision<UnregisterControllerResponse> {
    if let Err(error) = check_unregistration(context, NodeId(request.controller_id)) {
        let (error_code, error_message) = error.fields();
        return Decision::unchanged(UnregisterControllerResponse {
            error_code,
            error_message,
            ..Default::default()
        });
    }

    let record = UnregisterControllerRecord { controller_id: request.controller_id };
    Decision { records: vec![(record.into(), 0)], response: UnregisterControllerResponse::default() }
}

fn check_unregistration(context: &Context<'_>, id: NodeId) -> Result<(), ApiError> {
    if id == context.node {
        let message =
            format!("controller {id} is the active one; remove it from the quorum and stop it first");
        return Err(ApiError::new(ErrorCode::InvalidRequest, message));
    }

    if !context.metadata_version().has_controller_unregistration() {
        let message =
            "controllers can be unregistered from metadata.version 33 (4.4-IV2); raise that level first";
        return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
    }

    if !context.image.cluster.controllers.contains_key(&id) {
        let message = format!("controller {id} is not registered");
        return Err(ApiError::new(ErrorCode::ControllerIdNotRegistered, message));
    }
    Ok(())
}

/// The image for deciding on feature levels: without the controllers that are neither voters nor observers any more.
///
/// Such a registration keeps the supported levels of its last run. It would block the very level at which it can be removed.
pub fn without_former_controllers(image: &MetadataImage, replicas: &BTreeSet<NodeId>) -> MetadataImage {
    let mut current = image.clone();
    for id in image.cluster.controllers.keys().filter(|id| !replicas.contains(id)) {
        current.cluster.controllers.remove(id);
    }
    current
}
