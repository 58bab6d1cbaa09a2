//! `kafka-configs` for users, clients and IP addresses: quotas and SCRAM passwords.

use std::collections::BTreeMap;

use client::{Client, QuotaEntity, ScramChange};
use env::machine::Machine;
use security::scram::{ITERATIONS, ScramMechanism};

use super::Changes;
use super::entity::{Entity, EntityType};
use crate::compat::scripts::java::{decimal, hash_order};
use crate::compat::scripts::{Error, joined, print_line};

/// Each type's name in the protocol and in the output, in the order of the output.
const NAMES: [(EntityType, &str, &str); 3] = [
    (EntityType::Users, "user", "user-principal"),
    (EntityType::Clients, "client-id", "client-id"),
    (EntityType::Ips, "ip", "ip"),
];

fn protocol_name(kind: EntityType) -> &'static str {
    NAMES.iter().find(|(known, ..)| *known == kind).map_or("", |(_, name, _)| name)
}

/// The quotas of the entities that have exactly these types, and these names where one is given.
async fn quotas(
    client: &Client<Machine>,
    entities: &[Entity],
) -> Result<BTreeMap<QuotaEntity, BTreeMap<String, f64>>, Error> {
    let mut quotas = client.describe_client_quotas().await?;
    quotas.retain(|found, _| {
        let is_match = |(kind, desired): &Entity| {
            let name = found.0.get(protocol_name(*kind));
            name.is_some_and(|name| {
                desired.as_ref().is_none_or(|desired| desired == name.as_deref().unwrap_or_default())
            })
        };
        found.0.len() == entities.len() && entities.iter().all(is_match)
    });
    Ok(quotas)
}

pub async fn describe(client: &Client<Machine>, entities: &[Entity]) -> Result<(), Error> {
    for (entity, values) in quotas(client, entities).await? {
        let parts = NAMES.iter().filter_map(|(_, kind, printed)| {
            Some(
                entity
                    .0
                    .get(*kind)?
                    .as_ref()
                    .map_or_else(|| format!("the default {printed}"), |name| format!("{printed} '{name}'")),
            )
        });
        let values = hash_order(&values, values.len(), |(key, _)| model::java_string_hash(key));
        let values = values.into_iter().map(|(key, value)| format!("{key}={}", decimal(*value)));
        print_line(&format!("Quota configs for {} are {}", joined(parts, ", "), joined(values, ", ")));
    }

    let [(EntityType::Users, desired)] = entities else { return Ok(()) };
    if desired.as_deref() == Some("") {
        return Ok(());
    }

    for (user, credentials) in client.describe_scram_credentials().await? {
        if desired.as_ref().is_none_or(|desired| *desired == user) {
            let credentials = credentials
                .iter()
                .map(|(mechanism, count)| format!("{}=iterations={count}", mechanism.name()));
            print_line(&format!(
                "SCRAM credential configs for user-principal '{user}' are {}",
                joined(credentials, ", ")
            ));
        }
    }
    Ok(())
}

pub async fn alter(client: &Client<Machine>, entities: &[Entity], changes: &Changes) -> Result<(), Error> {
    let keys = || changes.added.keys().chain(&changes.deleted);
    let is_password = |key: &String| ScramMechanism::from_name(key).is_some();
    match entities {
        _ if !keys().any(is_password) => alter_quotas(client, entities, changes).await,
        _ if !keys().all(is_password) => {
            Err(Error::usage("change passwords and quotas in separate commands"))
        }
        [(EntityType::Users, Some(user))] if !user.is_empty() => alter_passwords(client, user, changes).await,
        _ => {
            Err(Error::usage("only a named user has a password; use --entity-type users --entity-name NAME"))
        }
    }
}

async fn alter_quotas(client: &Client<Machine>, entities: &[Entity], changes: &Changes) -> Result<(), Error> {
    let mut values = BTreeMap::new();
    for (key, text) in &changes.added {
        let value = text.parse().map_err(|_| {
            Error::usage(format!("the value of {key} is not a number, or the key is not a quota"))
        })?;
        values.insert(key.clone(), Some(value));
    }

    if !changes.deleted.is_empty() {
        let current = quotas(client, entities).await?.into_values().next().unwrap_or_default();
        if let Some(key) = changes.deleted.iter().find(|key| !current.contains_key(*key)) {
            return Err(Error::failed(format!(
                "the quota {key} is not set on this entity; --describe shows its quotas"
            )));
        }
        values.extend(changes.deleted.iter().map(|key| (key.clone(), None)));
    }

    let parts = entities
        .iter()
        .map(|(kind, name)| (protocol_name(*kind).to_owned(), name.clone().filter(|name| !name.is_empty())));
    let outcomes = client.alter_client_quotas(&[(QuotaEntity(parts.collect()), values)].into()).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| Ok(outcome?))
}

async fn alter_passwords(client: &Client<Machine>, user: &str, changes: &Changes) -> Result<(), Error> {
    let mut steps = Vec::new();
    for (key, value) in &changes.added {
        let invalid = || {
            Error::usage(format!(
                "write the credential as {key}=[password=secret] or {key}=[iterations=8192,password=secret]"
            ))
        };
        let (count, password) =
            value.strip_prefix("iterations=").and_then(|rest| rest.split_once(',')).unwrap_or(("-1", value));
        let password =
            password.strip_prefix("password=").filter(|password| !password.is_empty()).ok_or_else(invalid)?;
        let iterations =
            if count == "-1" { *ITERATIONS.start() } else { count.parse().map_err(|_| invalid())? };
        let mechanism = ScramMechanism::from_name(key).ok_or_else(invalid)?;
        steps.push(ScramChange::Set { mechanism, password: password.to_owned().into(), iterations });
    }

    steps.extend(
        changes.deleted.iter().filter_map(|key| ScramMechanism::from_name(key)).map(ScramChange::Delete),
    );

    // A request may change only one credential of a user.
    for step in steps {
        let outcomes = client.alter_scram_credentials(&[(user.to_owned(), step)].into()).await;
        outcomes.into_iter().try_for_each(|(_, outcome)| outcome)?;
    }
    Ok(())
}
