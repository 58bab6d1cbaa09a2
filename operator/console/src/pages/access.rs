//! Users, with their credentials and quotas, and ACLs.

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use model::ErrorCode;
use security::acl::{Acl, AclFilter, PatternType, ResourceType, WILDCARD_PRINCIPAL};
use serde::Serialize;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Result, needing};
use crate::resources::Owner;

const RIGHT: &str = "Describe on the cluster";

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct User {
    mechanisms: Vec<&'static str>,
    acl_count: usize,
    quotas: BTreeMap<String, f64>,
    owner: Option<Owner>,
}

/// The ACLs that `filter` selects; `None` without an authorizer.
async fn describe(call: &Call<'_>, filter: &AclFilter) -> Result<Option<BTreeSet<Acl>>> {
    match call.client.describe_acls(filter).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(None),
        described => described.map(Some).map_err(needing(RIGHT)),
    }
}

/// The `KafkaUser`s by their principals, and why they are missing.
async fn owners(call: &Call<'_>) -> (BTreeMap<String, Owner>, Option<String>) {
    let Some((resources, cluster)) = call.resources() else { return Default::default() };
    match resources.user_owners(cluster).await {
        Ok(owners) => {
            let principal =
                |name: String| if name.starts_with("Group:") { name } else { format!("User:{name}") };
            (owners.into_iter().map(|(name, owner)| (principal(name), owner)).collect(), None)
        }
        Err(failure) => (BTreeMap::new(), Some(failure)),
    }
}

pub async fn users(call: &Call<'_>) -> Result<Value> {
    let acls = describe(call, &AclFilter::default()).await?;
    let (credentials, quotas, (owners, owners_failure)) = tokio::join!(
        call.client.describe_scram_credentials(),
        call.client.describe_client_quotas(),
        owners(call)
    );

    let credentials = match credentials {
        Err(ClientError::Unsupported { .. }) => BTreeMap::new(),
        described => described.map_err(needing(RIGHT))?,
    };
    let mut users = BTreeMap::<String, User>::new();
    for (name, mechanisms) in credentials {
        users.entry(format!("User:{name}")).or_default().mechanisms =
            mechanisms.keys().map(|it| it.name()).collect();
    }
    for acl in acls.iter().flatten() {
        users.entry(acl.principal.clone()).or_default().acl_count += 1;
    }

    for (entity, values) in quotas.iter().flatten().filter(|(entity, _)| entity.0.len() == 1) {
        if let Some(Some(name)) = entity.0.get("user") {
            users.entry(format!("User:{name}")).or_default().quotas = values.clone();
        }
    }

    for (principal, owner) in owners {
        users.entry(principal).or_default().owner = Some(owner);
    }

    let selects = call.selector();
    let users: Vec<_> = users.into_iter().filter(|(principal, _)| selects(principal)).collect();
    let mut page = call.page(&users, |(principal, user)| {
        let mut row = json!(user);
        row["principal"] = json!(principal);
        row
    });
    page["hasAuthorizer"] = json!(acls.is_some());
    page["hasQuotas"] = json!(quotas.is_ok());
    page["ownersFailure"] = json!(owners_failure);
    Ok(page)
}

/// With `topic` or `principal`, the ACLs that apply to it, including those with prefixes and wildcards.
pub async fn acls(call: &Call<'_>) -> Result<Value> {
    let filter = match call.text("topic") {
        "" => AclFilter::default(),
        topic => AclFilter {
            resource_type: ResourceType::Topic,
            resource_name: Some(topic.to_owned()),
            pattern_type: PatternType::Match,
            ..Default::default()
        },
    };

    let acls = describe(call, &filter).await?;
    let selects = call.selector();
    let principal = call.text("principal");
    let is_selected = |acl: &&Acl| {
        (principal.is_empty() || [principal, WILDCARD_PRINCIPAL].contains(&acl.principal.as_str()))
            && (selects(&acl.principal) || selects(&acl.resource_name))
    };

    // One row has all operations of a principal on a resource.
    let mut rows = BTreeMap::<_, Vec<&str>>::new();
    for acl in acls.iter().flatten().filter(is_selected) {
        let resource =
            (acl.resource_type.name(), &acl.resource_name, acl.pattern_type == PatternType::Prefixed);
        rows.entry((&acl.principal, resource, acl.permission.name(), &acl.host))
            .or_default()
            .push(acl.operation.name());
    }

    let (owners, _) = owners(call).await;
    let rows = Vec::from_iter(rows);
    let mut page =
        call.page(&rows, |((principal, (kind, name, is_prefix), permission, host), operations)| {
            json!({
                "principal": principal,
                "resourceType": kind,
                "resource": name,
                "isPrefix": is_prefix,
                "permission": permission,
                "host": host,
                "operations": operations,
                "owner": owners.get(*principal),
            })
        });
    page["hasAuthorizer"] = json!(acls.is_some());
    Ok(page)
}
