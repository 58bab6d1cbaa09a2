//! Describing and altering client quotas.

use std::collections::BTreeMap;
use std::fmt;

use env::Env;
use security::quota::USER;
use wire::alter_client_quotas_request::{EntityData, EntryData, OpData};
use wire::{AlterClientQuotasRequest, DescribeClientQuotasRequest};

use crate::client::{Outcomes, Route};
use crate::{Client, ClientError};

/// The most entities in one request.
const ENTITIES_PER_REQUEST_MAX: usize = 1_000;

/// Whom a quota applies to: a name for each of `user`, `client-id` or `ip`. `None` is the default entity.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct QuotaEntity(pub BTreeMap<String, Option<String>>);

impl QuotaEntity {
    /// All clients of one user. The name has no `User:` prefix.
    pub fn user(name: &str) -> Self {
        Self([(USER.to_owned(), Some(name.to_owned()))].into())
    }
}

impl fmt::Display for QuotaEntity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self
            .0
            .iter()
            .rev()
            .map(|(kind, name)| format!("{kind}={}", name.as_deref().unwrap_or("<default>")));
        f.write_str(&parts.collect::<Vec<_>>().join(", "))
    }
}

impl<E: Env> Client<E> {
    /// All quotas by entity and key, as one broker knows them.
    pub async fn describe_client_quotas(
        &self,
    ) -> Result<BTreeMap<QuotaEntity, BTreeMap<String, f64>>, ClientError> {
        let check = |response: &wire::DescribeClientQuotasResponse| {
            ClientError::check(|| "quotas".to_owned(), response.error_code, response.error_message.as_deref())
        };
        let response =
            self.call(Route::Any, i16::MAX, |_| DescribeClientQuotasRequest::default(), check).await?;
        let entries = response.entries.into_iter().flatten().map(|entry| {
            let entity = entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name));
            (
                QuotaEntity(entity.collect()),
                entry.values.into_iter().map(|quota| (quota.key, quota.value)).collect(),
            )
        });
        Ok(entries.collect())
    }

    /// Sets quotas, or removes those whose value is `None`. Other keys stay.
    pub async fn alter_client_quotas(
        &self,
        changes: &BTreeMap<QuotaEntity, BTreeMap<String, Option<f64>>>,
    ) -> Outcomes<QuotaEntity, ()> {
        let entry = |entity: &QuotaEntity| EntryData {
            entity: entity
                .0
                .iter()
                .map(|(kind, name)| EntityData { entity_type: kind.clone(), entity_name: name.clone() })
                .collect(),
            ops: (changes[entity].iter())
                .map(|(key, value)| OpData {
                    key: key.clone(),
                    value: value.unwrap_or_default(),
                    remove: value.is_none(),
                })
                .collect(),
        };

        let mut outcomes = Vec::new();
        for entities in changes.keys().cloned().collect::<Vec<_>>().chunks(ENTITIES_PER_REQUEST_MAX) {
            let altered = self.each(
                "AlterClientQuotas",
                Route::Controller,
                entities.to_vec(),
                |entities, limit| async move {
                    let request = AlterClientQuotasRequest {
                        entries: entities.iter().map(entry).collect(),
                        validate_only: false,
                    };
                    let response =
                        self.call_once(Route::Controller, i16::MAX, |_| request.clone(), limit).await?;
                    let results = response.entries.into_iter().map(|result| {
                        let entity = QuotaEntity(
                            result
                                .entity
                                .into_iter()
                                .map(|part| (part.entity_type, part.entity_name))
                                .collect(),
                        );
                        let checked = ClientError::check(
                            || format!("quotas of {entity}"),
                            result.error_code,
                            result.error_message.as_deref(),
                        );
                        (entity, checked)
                    });
                    Ok(results.collect())
                },
            );
            outcomes.extend(altered.await);
        }
        outcomes
    }
}
