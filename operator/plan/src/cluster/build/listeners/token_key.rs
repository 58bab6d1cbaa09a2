//! The key of delegation tokens.
//!
//! It is in an immutable Secret of its own, and pods get a copy with the listeners' files. Either restores the other. A new
//! key is never generated while a node runs with the previous one, because the nodes would disagree about every token.

use k8s_openapi::api::core::v1::Secret;
use render::{NodeSpec, TokenKey};

use super::secrets::{secret, writable};
use crate::cluster::live::listeners::{Files, secret_id};
use crate::cluster::live::pods;
use crate::cluster::names::NODE_SPEC;
use crate::cluster::{Facts, Problem};
use crate::objects::object::{ObjectExt, secret_bytes};
use crate::objects::pki;
use crate::objects::security_names::delegation_tokens;
use crate::{ObjectId, Reason};

/// The key's own Secret, if the spec enables tokens.
pub(super) fn id(facts: &Facts) -> Option<ObjectId> {
    let cluster = &facts.cluster;
    cluster.spec.has_delegation_tokens().then(|| secret_id(delegation_tokens(&cluster.metadata.name)))
}

/// The key that the API server has in that Secret.
pub(super) fn stored(facts: &Facts) -> Option<TokenKey> {
    TokenKey::parse(secret_bytes(facts.own_as(&id(facts)?)?, TokenKey::FILE)?)
}

/// The desired Secret `id`.
pub(super) fn desired(facts: &Facts, id: &ObjectId, files: &Files) -> Result<Secret, Problem> {
    let lost = |what: &str| {
        let message = format!(
            "{id} {what}: restore it from a backup; for a new key, which invalidates all tokens, remove \
             spec.delegationTokens, wait for the rolling restart, delete the Secret if it exists, and add the field again"
        );
        Problem::stalled(Reason::TokenKeyLost, message)
    };
    let key = match (writable::<Secret>(facts, id)?, files.texts.get(TokenKey::FILE)) {
        (Some(live), copy) => {
            let key = stored(facts).ok_or_else(|| lost("holds no key for delegation tokens"))?;
            if copy.is_some_and(|copy| copy != key.expose()) {
                return Err(lost("has another key than the nodes, which keep theirs"));
            }
            secret_bytes(live, TokenKey::FILE).unwrap_or_default().to_vec()
        }
        (None, Some(copy)) => copy.clone().into_bytes(),
        (None, None) if is_in_use(facts) => return Err(lost("is missing, but nodes run with its key")),
        (None, None) => pki::random_password()
            .map_err(|error| Problem::transient(Reason::IssuingFailed, format!("{id}: {error}; retrying")))?
            .into_bytes(),
    };
    Ok(Secret { immutable: Some(true), ..secret(facts, id, [(TokenKey::FILE, key)]) })
}

fn is_in_use(facts: &Facts) -> bool {
    let running = pods::all(facts).filter(|(_, pod)| pods::is_broker_running(pod));
    running
        .filter_map(|(_, pod)| NodeSpec::from_json(pod.annotation(NODE_SPEC)?).ok())
        .any(|spec| spec.security.delegation_tokens)
}
