//! The admin APIs for ACLs, client quotas and SCRAM credentials. Every node describes them from its own metadata.

use controller::ApiError;
use env::Env;
use model::ErrorCode;
use wire::{
    AlterClientQuotasRequest, AlterClientQuotasResponse, AlterUserScramCredentialsRequest,
    AlterUserScramCredentialsResponse, CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest,
    DeleteAclsResponse, DescribeAclsRequest, DescribeAclsResponse, DescribeClientQuotasRequest,
    DescribeClientQuotasResponse, DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
};

use super::Call;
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
        call.decide(&request, |context| controller::decide_delete_acls(context, &request))
            .await
            .map_err(api_error)
    };
    deleted.await.unwrap_or_else(|error| controller::failed_acl_deletion(&request, error))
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
