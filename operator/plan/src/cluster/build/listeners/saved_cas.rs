//! The CAs as the backup keeps them: the entries of each private Secret, by the CA's role. Fields may only be added.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;

use super::secrets::{secret, writable};
use super::stored_ca;
use crate::cluster::Facts;
use crate::cluster::live::listeners::secret_id;
use crate::cluster::live::ownership::kept_with_volumes;
use crate::objects::ca::CaRole;
use crate::objects::object::Object;
use crate::objects::secret_backup::SecretBackupError;

type SavedCas = BTreeMap<String, BTreeMap<String, String>>;

/// The text to save.
///
/// # Errors
/// A CA is missing or corrupt. The bucket then keeps what it has.
pub fn saved_cas(facts: &Facts) -> Result<String, SecretBackupError> {
    let mut saved = SavedCas::new();
    for role in needed_roles(facts) {
        let what = format!("save the {} CA", role.name());
        let ca = stored_ca(facts, role)
            .ok_or_else(|| SecretBackupError::transient(&what, &"its Secret is unusable"))?;
        saved.insert(role.name().to_owned(), ca.to_entries());
    }
    Ok(serde_json::json!(saved).to_string())
}

/// The private Secrets with the saved CAs that the cluster needs.
///
/// # Errors
/// The text is of an unknown format, or the cluster must not write such a Secret yet.
pub fn restored_cas(facts: &Facts, text: &str) -> Result<Vec<Object>, SecretBackupError> {
    let failed = |error: &dyn std::fmt::Display| SecretBackupError::transient("restore the CAs", error);
    let saved: SavedCas = serde_json::from_str(text).map_err(|_| failed(&"their format is unknown"))?;

    let mut secrets = Vec::new();
    for role in needed_roles(facts) {
        let Some(entries) = saved.get(role.name()) else { continue };
        let id = secret_id(role.private_secret(&facts.cluster.metadata.name));
        writable::<Secret>(facts, &id).map_err(|problem| failed(&problem.message))?;
        secrets.push(kept_with_volumes(facts, secret(facts, &id, entries)));
    }
    Ok(secrets)
}

/// The private Secrets with which a drill gives up the CAs of its bucket's owner.
///
/// # Errors
/// No key can be generated.
pub fn separated_cas(facts: &Facts, now: Timestamp) -> Result<Vec<Object>, SecretBackupError> {
    let mut secrets = Vec::new();
    for role in CaRole::ALL {
        // The spec asks for that listener CA, which admits no client.
        if role == CaRole::Listener && role.import(&facts.cluster).is_some() {
            continue;
        }
        let Some(shared) = stored_ca(facts, role) else { continue };

        let own = shared.separated(&facts.cluster, now);
        let own = own.map_err(|error| SecretBackupError::transient("give the drill its own CAs", &error))?;
        let id = secret_id(role.private_secret(&facts.cluster.metadata.name));
        secrets.push(kept_with_volumes(facts, secret(facts, &id, own.to_entries())));
    }
    Ok(secrets)
}

fn needed_roles(facts: &Facts) -> impl Iterator<Item = CaRole> {
    CaRole::ALL.into_iter().filter(|role| role.is_needed(&facts.cluster))
}
