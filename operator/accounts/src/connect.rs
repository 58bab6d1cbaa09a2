//! Reads what decides whether the workers of a `KafkaConnect` have their permissions.

use client::{Client, ClientError};
use env::Env;
use model::ErrorCode;
use plan::kinds::connect::ManagedConnect;
use plan::objects::verdict::Verdict;

use crate::{acls_of, lacks_authorizer};

/// The permissions that the user `name`, who is no super user, lacks to run the workers.
///
/// # Errors
/// The ACLs cannot be read.
pub async fn missing_connect_rights<E: Env>(
    client: &Client<E>,
    connect: &ManagedConnect,
    name: &str,
) -> Result<Option<Verdict>, ClientError> {
    let mut acls = match client.describe_acls(&acls_of(&security::Principal::user(name))).await {
        Err(error) if lacks_authorizer(&error) => return Ok(None),
        acls => acls?,
    };
    acls.extend(client.describe_acls(&acls_of(&security::Principal::user("*"))).await?);
    let topics = client.describe_topics(&connect.storage_topics()).await.into_iter();
    let absent = topics.filter(|(_, found)| {
        found.as_ref().is_err_and(|it| it.code() == Some(ErrorCode::UnknownTopicOrPartition))
    });
    Ok(connect.missing_rights(name, &acls, &absent.map(|(topic, _)| topic).collect::<Vec<_>>()))
}
