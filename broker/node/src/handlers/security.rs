//! The admin APIs for ACLs, client quotas and SCRAM credentials. Every node describes them from its own metadata.

use controller::{ApiError, Decision};
use env::Env;
use image::MetadataImage;
use model::ErrorCode;
use wire::describe_acls_response::DescribeAclsResource;
use wire::{
    AlterClientQuotasRequest, AlterClientQuotasResponse, AlterUserScramCredentialsRequest,
    AlterUserScramCredentialsResponse, CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest,
    DeleteAclsResponse, DescribeAclsRequest, DescribeAclsResponse, DescribeClientQuotasRequest,
    DescribeClientQuotasResponse, DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
};

use super::Call;
use super::response_size::{COPY_COUNT, RESULT_BYTES};
use crate::raft::RecordError;

fn api_error(error: RecordError) -> ApiError {
    ApiError { code: error.code(), message: error.to_string() }
}

fn require_authorizer<E: Env>(call: &Call<E>) -> Result<(), ApiError> {
    if call.has_authorizer() {
        return Ok(());
    }
    let message = format!(
        "node {} has no authorizer; set authorizer.class.name, or spec.authorization of the KafkaCluster",
        call.node().config.node_id
    );
    Err(ApiError { code: ErrorCode::SecurityDisabled, message })
}

pub(crate) async fn describe_acls<E: Env>(
    call: Call<E>,
    request: DescribeAclsRequest,
) -> DescribeAclsResponse {
    match require_authorizer(&call) {
        Ok(()) => controller::describe_acls(&call.image(), &request),
        Err(error) => controller::failed_acl_description(error),
    }
}

pub(crate) async fn create_acls<E: Env>(call: Call<E>, request: CreateAclsRequest) -> CreateAclsResponse {
    let mut random = || call.node().env.random_u64();
    let created = async {
        require_authorizer(&call)?;
        call.decide(&request, |context| controller::decide_create_acls(context, &request, &mut random))
            .await
            .map_err(api_error)
    };
    created.await.unwrap_or_else(|error| controller::failed_acl_creation(&request, error))
}

pub(crate) async fn delete_acls<E: Env>(call: Call<E>, request: DeleteAclsRequest) -> DeleteAclsResponse {
    let deleted = async {
        require_authorizer(&call)?;
        let bytes_max = call.node().config.memory.response_bytes_max;
        let decide =
            |context: &controller::Context<'_>| match check_matches(context.image, &request, bytes_max) {
                Ok(()) => controller::decide_delete_acls(context, &request),
                Err(error) => Decision::unchanged(controller::failed_acl_deletion(&request, error)),
            };
        call.decide(&request, decide).await.map_err(api_error)
    };
    deleted.await.unwrap_or_else(|error| controller::failed_acl_deletion(&request, error))
}

/// The response of DeleteAcls repeats an ACL for each filter that matches it. Refuses filters that overlap too much.
fn check_matches(
    image: &MetadataImage,
    request: &DeleteAclsRequest,
    bytes_max: usize,
) -> Result<(), ApiError> {
    let memory_bytes = |text_bytes: usize| RESULT_BYTES + text_bytes * COPY_COUNT;
    let acls = image.acls.values().map(|acl| acl.resource_name.len() + acl.principal.len() + acl.host.len());
    let (largest, all) =
        acls.map(memory_bytes).fold((0, 0), |(largest, all), one| (one.max(largest), all + one));

    // The controller limits the number of matches, which is enough for ACLs of the usual size.
    if largest <= 2 * RESULT_BYTES || request.filters.len().saturating_mul(all) <= bytes_max {
        return Ok(());
    }

    let mut size_bytes = 0;
    for filter in &request.filters {
        let filter = DescribeAclsRequest {
            resource_type_filter: filter.resource_type_filter,
            resource_name_filter: filter.resource_name_filter.clone(),
            pattern_type_filter: filter.pattern_type_filter,
            principal_filter: filter.principal_filter.clone(),
            host_filter: filter.host_filter.clone(),
            operation: filter.operation,
            permission_type: filter.permission_type,
        };
        for DescribeAclsResource { resource_name, acls, .. } in
            controller::describe_acls(image, &filter).resources
        {
            let texts = acls.iter().map(|acl| resource_name.len() + acl.principal.len() + acl.host.len());
            size_bytes += texts.map(memory_bytes).sum::<usize>();
        }
        if size_bytes > bytes_max.max(all) {
            let message =
                "the filters match too many ACLs for the controller's memory limit; send fewer filters";
            return Err(ApiError { code: ErrorCode::PolicyViolation, message: message.to_owned() });
        }
    }
    Ok(())
}

pub(crate) async fn describe_quotas<E: Env>(
    call: Call<E>,
    request: DescribeClientQuotasRequest,
) -> DescribeClientQuotasResponse {
    controller::describe_client_quotas(&call.image(), &request)
}

pub(crate) async fn alter_quotas<E: Env>(
    call: Call<E>,
    request: AlterClientQuotasRequest,
) -> AlterClientQuotasResponse {
    let altered =
        call.decide(&request, |context| controller::decide_alter_client_quotas(context, &request)).await;
    altered.unwrap_or_else(|error| controller::failed_quota_alteration(&request, api_error(error)))
}

pub(crate) async fn describe_credentials<E: Env>(
    call: Call<E>,
    request: DescribeUserScramCredentialsRequest,
) -> DescribeUserScramCredentialsResponse {
    controller::describe_scram_credentials(&call.image(), &request)
}

pub(crate) async fn alter_credentials<E: Env>(
    call: Call<E>,
    request: AlterUserScramCredentialsRequest,
) -> AlterUserScramCredentialsResponse {
    let altered =
        call.decide(&request, |context| controller::decide_alter_scram_credentials(context, &request)).await;
    altered.unwrap_or_else(|error| controller::failed_scram_alteration(&request, api_error(error)))
}

/// A connection handles the SASL requests of a login itself. These are the ones outside a login.
pub(crate) async fn unexpected_handshake<E: Env>(
    _: Call<E>,
    _: wire::SaslHandshakeRequest,
) -> wire::SaslHandshakeResponse {
    wire::SaslHandshakeResponse { error_code: ErrorCode::IllegalSaslState.code(), mechanisms: Vec::new() }
}

pub(crate) async fn unexpected_token<E: Env>(
    _: Call<E>,
    _: wire::SaslAuthenticateRequest,
) -> wire::SaslAuthenticateResponse {
    wire::SaslAuthenticateResponse {
        error_code: ErrorCode::IllegalSaslState.code(),
        error_message: Some(
            "the connection is already authenticated, or its listener does not use SASL".to_owned(),
        ),
        ..Default::default()
    }
}
