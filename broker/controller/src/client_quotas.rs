//! AlterClientQuotas and DescribeClientQuotas.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use image::{ClientQuotaEntity, MetadataImage};
use model::ErrorCode;
use security::quota::{CLIENT_ID, IP, QuotaKind, USER};
use wire::alter_client_quotas_request::{EntryData, OpData};
use wire::{
    AlterClientQuotasRequest, AlterClientQuotasResponse, ClientQuotaRecord, DescribeClientQuotasRequest,
    DescribeClientQuotasResponse, alter_client_quotas_response, client_quota_record,
    describe_client_quotas_response,
};

use crate::decision::{RECORDS_PER_REQUEST_MAX, VersionedRecord, outcome_fields};
use crate::{ApiError, Context, Decision};

/// How a component of a DescribeClientQuotas filter matches.
const MATCH_NAME: i8 = 0;
const MATCH_DEFAULT: i8 = 1;
const MATCH_ANY: i8 = 2;

fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidRequest, message)
}

/// Changes the quotas of each entity completely or not at all.
pub fn decide_alter_client_quotas(
    context: &Context<'_>,
    request: &AlterClientQuotasRequest,
) -> Decision<AlterClientQuotasResponse> {
    let mut records = Vec::new();
    // Each entity has one result, at this position.
    let mut positions = BTreeMap::new();
    let mut entries = Vec::with_capacity(request.entries.len());
    for entry in &request.entries {
        let position = *positions.entry(names_of(entry)).or_insert(entries.len());
        if let Some(earlier) = entries.get_mut(position) {
            *earlier = result(
                entry,
                Err(invalid("the request lists this entity twice; only its first entry counts")),
            );
            continue;
        }
        let changes = entity_of(entry).and_then(|entity| changes(context.image, &entity, &entry.ops));
        entries.push(result(entry, changes.map(|changes| records.extend(changes))));
    }

    if records.len() > RECORDS_PER_REQUEST_MAX {
        let message =
            format!("one request can change at most {RECORDS_PER_REQUEST_MAX} quotas; split it into several");
        return Decision::unchanged(failed_quota_alteration(
            request,
            ApiError::new(ErrorCode::PolicyViolation, message),
        ));
    }

    if request.validate_only {
        records.clear();
    }

    Decision { records, response: AlterClientQuotasResponse { entries, ..Default::default() } }
}

/// The response in which every entity fails with `error`.
pub fn failed_quota_alteration(
    request: &AlterClientQuotasRequest,
    error: ApiError,
) -> AlterClientQuotasResponse {
    let entries = request.entries.iter().map(|entry| result(entry, Err(error.clone()))).collect();
    AlterClientQuotasResponse { entries, ..Default::default() }
}

fn result(entry: &EntryData, outcome: Result<(), ApiError>) -> alter_client_quotas_response::EntryData {
    let (error_code, error_message) = outcome_fields(outcome);
    let entity = names_of(entry).into_iter().map(|(entity_type, entity_name)| {
        alter_client_quotas_response::EntityData { entity_type, entity_name }
    });
    alter_client_quotas_response::EntryData { error_code, error_message, entity: entity.collect() }
}

/// The names by entity type. Of a type that is listed twice, the last counts.
fn names_of(entry: &EntryData) -> BTreeMap<String, Option<String>> {
    entry.entity.iter().map(|part| (part.entity_type.clone(), part.entity_name.clone())).collect()
}

fn entity_of(entry: &EntryData) -> Result<ClientQuotaEntity, ApiError> {
    let names = names_of(entry);
    for (entity_type, name) in &names {
        let entity_type = entity_type.as_str();
        let name = name.as_deref();
        if ![USER, CLIENT_ID, IP].contains(&entity_type) {
            return Err(invalid(format!("'{entity_type}' is not an entity type; use user, client-id or ip")));
        }

        if name == Some("") {
            return Err(invalid(format!(
                "the {entity_type} has an empty name; the default entity has a null name"
            )));
        }

        if let Some(name) = name.filter(|name| entity_type == IP && name.parse::<IpAddr>().is_err()) {
            return Err(invalid(format!("'{name}' is not an IP address")));
        }
    }
    match names.len() {
        0 => Err(invalid("the entity is empty; name a user, a client-id or an ip")),
        2.. if names.contains_key(IP) => {
            Err(invalid("an ip entity cannot be combined with a user or a client-id"))
        }
        _ => Ok(ClientQuotaEntity(names)),
    }
}

fn changes(
    image: &MetadataImage,
    entity: &ClientQuotaEntity,
    ops: &[OpData],
) -> Result<Vec<VersionedRecord>, ApiError> {
    let mut keys = BTreeSet::new();
    let mut records = Vec::new();
    for op in ops {
        if !keys.insert(&op.key) {
            return Err(invalid(format!("the quota {} is changed twice", op.key)));
        }
        if !op.remove {
            validate(entity, op)?;
        }

        let current = image.client_quotas.get(entity).and_then(|quotas| quotas.get(&op.key));
        if current != (!op.remove).then_some(&op.value) {
            let entity = entity.0.iter().map(|(entity_type, name)| client_quota_record::EntityData {
                entity_type: entity_type.clone(),
                entity_name: name.clone(),
            });
            let value = if op.remove { 0.0 } else { op.value };
            let record =
                ClientQuotaRecord { entity: entity.collect(), key: op.key.clone(), value, remove: op.remove };
            records.push((record.into(), 0));
        }
    }
    Ok(records)
}

fn validate(entity: &ClientQuotaEntity, OpData { key, value, .. }: &OpData) -> Result<(), ApiError> {
    let fits = |kind: &QuotaKind| (*kind == QuotaKind::Connections) == entity.0.contains_key(IP);
    let Some(kind) = QuotaKind::from_key(key).filter(fits) else {
        let keys: Vec<_> = QuotaKind::ALL.into_iter().filter(fits).map(QuotaKind::key).collect();
        return Err(invalid(format!("'{key}' is not a quota of this entity; use {}", keys.join(", "))));
    };

    let (value_max, is_whole) = match kind {
        QuotaKind::Produce | QuotaKind::Fetch => (i64::MAX as f64, true),
        QuotaKind::Connections => (f64::from(i32::MAX), true),
        QuotaKind::RequestTime | QuotaKind::ControllerMutations => (f64::MAX, false),
    };
    if !(*value > 0.0 && *value <= value_max) {
        Err(invalid(format!("{key} must be greater than 0 and at most {value_max:e}, not {value}")))
    } else if is_whole && value.fract() != 0.0 {
        Err(invalid(format!("{key} must be a whole number, not {value}")))
    } else {
        Ok(())
    }
}

/// The quotas of the entities that the request's filter selects.
pub fn describe_client_quotas(
    image: &MetadataImage,
    request: &DescribeClientQuotasRequest,
) -> DescribeClientQuotasResponse {
    use describe_client_quotas_response::{EntityData, EntryData, ValueData};
    if let Err(error) = validate_filter(request) {
        return failed_quota_description(error);
    }

    let matches = |ClientQuotaEntity(names): &ClientQuotaEntity| {
        (!request.strict || names.len() == request.components.len())
            && request.components.iter().all(|component| {
                names
                    .get(&component.entity_type)
                    .is_some_and(|name| component.match_type == MATCH_ANY || *name == component.r#match)
            })
    };

    let entries =
        image.client_quotas.iter().filter(|(entity, _)| matches(entity)).map(|(entity, quotas)| EntryData {
            entity: (entity.0.iter())
                .map(|(kind, name)| EntityData { entity_type: kind.clone(), entity_name: name.clone() })
                .collect(),
            values: quotas.iter().map(|(key, value)| ValueData { key: key.clone(), value: *value }).collect(),
        });
    DescribeClientQuotasResponse { entries: Some(entries.collect()), ..Default::default() }
}

fn validate_filter(request: &DescribeClientQuotasRequest) -> Result<(), ApiError> {
    let mut types = BTreeSet::new();
    for component in &request.components {
        let entity_type = component.entity_type.as_str();
        if entity_type.is_empty() || !types.insert(entity_type) {
            return Err(invalid(format!(
                "the filter's entity type '{entity_type}' is empty or listed twice"
            )));
        }

        if ![USER, CLIENT_ID, IP].contains(&entity_type) {
            let message = format!("'{entity_type}' is not an entity type; use user, client-id or ip");
            return Err(ApiError::new(ErrorCode::UnsupportedVersion, message));
        }

        if !matches!(
            (component.match_type, &component.r#match),
            (MATCH_NAME, Some(_)) | (MATCH_DEFAULT | MATCH_ANY, None)
        ) {
            return Err(invalid(format!(
                "the filter for {entity_type} must have a name exactly if its match type is 0"
            )));
        }
    }
    if types.contains(IP) && types.len() > 1 {
        Err(invalid("an ip filter cannot be combined with a user or a client-id"))
    } else {
        Ok(())
    }
}

/// The DescribeClientQuotas response for `error`.
pub fn failed_quota_description(error: ApiError) -> DescribeClientQuotasResponse {
    let (error_code, error_message) = error.fields();
    DescribeClientQuotasResponse { error_code, error_message, entries: None, ..Default::default() }
}
