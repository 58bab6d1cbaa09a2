//! The SCRAM credentials, delegation tokens and claims that logins are verified against, and since when each credential has existed.
//!
//! Controllers log in to each other to elect a leader, so a starting node cannot wait for committed metadata. Until it has
//! caught up, its credentials are provisional: those of its own snapshot and log, or without any metadata those of
//! `storage format --add-scram`. They may be outdated, so replacing a provisional credential ends its sessions.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use image::{ConfigResource, DelegationToken, MetadataImage, ScramCredential, Suspendable};
use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::TimestampMs;
use parking_lot::Mutex;
use security::Principal;
use security::certificate::Serial;
use security::claims::{self, Claim};
use security::delegation::{TokenKey, TokenLookup};
use security::scram::{Credential, ScramMechanism};
use wire::MetadataRecord;

use crate::raft::Records;

/// A mechanism's code and a user.
type Key = (i8, String);

#[derive(Default)]
pub(crate) struct ScramCredentials {
    state: Mutex<State>,
    /// Counts the images that changed a credential, a token, a suspension or an owner.
    version: AtomicU64,
}

#[derive(Default)]
struct State {
    stored: OrdMap<Key, ScramCredential>,
    /// The version that created each credential. A new password keeps it, unless the old one was provisional.
    created_in: BTreeMap<Key, u64>,
    tokens: OrdMap<String, DelegationToken>,
    /// The credentials of the tokens that were used on this node, by mechanism and token id.
    derived: BTreeMap<Key, Credential>,
    /// The marks of what is suspended.
    suspensions: OrdMap<String, String>,
    /// The resource owners, which have the [claims] of users and the certificates that were just revoked.
    owners: OrdMap<String, String>,
    /// Whether `stored` is from committed metadata.
    has_caught_up: bool,
}

fn key(mechanism: ScramMechanism, user: &str) -> Key {
    (mechanism.code(), user.to_owned())
}

fn credential(stored: &ScramCredential) -> Credential {
    let ScramCredential { salt, stored_key, server_key, iterations } = stored;
    Credential {
        salt: salt.to_vec(),
        iterations: *iterations,
        stored_key: stored_key.to_vec(),
        server_key: server_key.to_vec(),
    }
}

impl ScramCredentials {
    /// Takes the credentials of `local`, which is all of this node's metadata log, or those of `bootstrap` if the log has no
    /// metadata. Once the node has caught up, it changes nothing and returns `false`.
    pub(crate) fn set_provisional(&self, local: &MetadataImage, bootstrap: &Records) -> bool {
        let mut state = self.state.lock();
        if state.has_caught_up {
            return false;
        }
        if local.features.metadata_version().is_some() {
            self.replace(&mut state, local);
            return true;
        }

        let mut formatted = MetadataImage::default();
        let records =
            bootstrap.iter().filter(|(record, _)| matches!(record, MetadataRecord::UserScramCredential(_)));
        records.for_each(|(record, _)| formatted.apply(record));
        self.replace(&mut state, &formatted);
        true
    }

    /// Takes the credentials of a published image.
    pub(crate) fn update(&self, image: &MetadataImage) {
        let mut state = self.state.lock();
        self.replace(&mut state, image);
        state.has_caught_up = true;
    }

    fn replace(&self, state: &mut State, image: &MetadataImage) {
        let State { stored, created_in, tokens, derived, suspensions, owners, has_caught_up } = state;
        let version = self.version() + 1;
        let mut has_changed = false;
        for (kept, resource) in
            [(suspensions, ConfigResource::suspensions()), (owners, ConfigResource::resource_owners())]
        {
            let published = image.config(&resource);
            has_changed |= kept.diff(&published).next().is_some();
            *kept = published;
        }

        let in_force = image.credentials_in_force();
        for change in stored.diff(&in_force) {
            has_changed = true;
            match change {
                DiffItem::Update { .. } if *has_caught_up => {}
                DiffItem::Add(key, _) | DiffItem::Update { new: (key, _), .. } => {
                    created_in.insert(key.clone(), version);
                }
                DiffItem::Remove(key, _) => drop(created_in.remove(key)),
            }
        }

        *stored = in_force;
        for change in tokens.diff(&image.delegation_tokens) {
            has_changed = true;
            if let DiffItem::Remove(id, _) = change {
                for mechanism in ScramMechanism::ALL {
                    derived.remove(&key(mechanism, id));
                }
            }
        }

        *tokens = image.delegation_tokens.clone();
        self.version.fetch_add(u64::from(has_changed), Ordering::Release);
    }

    pub(crate) fn version(&self) -> u64 {
        self.version.load(Ordering::Acquire)
    }

    pub(crate) fn get(&self, mechanism: ScramMechanism, user: &str) -> Option<Credential> {
        self.state.lock().stored.get(&key(mechanism, user)).map(credential)
    }

    /// Fails if this principal's logins with a client certificate are suspended.
    pub(crate) fn check_certificates_of(&self, principal: &Principal) -> Result<(), String> {
        if !self.state.lock().suspensions.contains_key(&Suspendable::Certificates(principal.name()).key()) {
            return Ok(());
        }
        Err(format!("the certificates of {principal} are suspended until a KafkaUser claims it"))
    }

    /// Whether a certificate is among those that were just revoked.
    pub(crate) fn is_revoked(&self, serial: &Serial) -> bool {
        self.state.lock().owners.contains_key(&claims::refused_key(serial))
    }

    /// Fails if a resource has owned this principal, and may have been deleted before the cluster started at `started_ms`.
    pub(crate) fn check_claim(&self, principal: &Principal, started_ms: i64) -> Result<(), String> {
        let Some(name) = principal.account_name() else { return Ok(()) };
        let entry = self.state.lock().owners.get(&format!("{}{name}", claims::USER_PREFIX)).cloned();
        let claim = entry.as_deref().and_then(Claim::parse);
        if !claim.is_some_and(|claim| claim.is_unconfirmed(started_ms)) {
            return Ok(());
        }

        Err(format!(
            "the KafkaUser of {principal} has not been reconciled since the cluster started; the client will retry, and \
             if this lasts, see that resource's status and the operator's log"
        ))
    }

    pub(crate) fn token(&self, token_key: &TokenKey, mechanism: ScramMechanism, id: &str) -> TokenLookup {
        let state = self.state.lock();
        let Some(token) = state.tokens.get(id) else { return TokenLookup::Unknown };
        let owner = token.owner.clone();
        let expires_at = token.valid_until();
        let cached = state.derived.get(&key(mechanism, id)).cloned();

        // Other logins do not wait for the derivation.
        drop(state);
        let credential = cached.unwrap_or_else(|| {
            let credential = token_key.credential(mechanism, id);
            let mut state = self.state.lock();
            if state.tokens.contains_key(id) {
                state.derived.insert(key(mechanism, id), credential.clone());
            }
            credential
        });
        TokenLookup::Found { owner, expires_at, credential }
    }

    /// `None` if there is no such token.
    pub(crate) fn token_expiry(&self, id: &str) -> Option<TimestampMs> {
        self.state.lock().tokens.get(id).map(DelegationToken::valid_until)
    }

    /// The credential of `user` or of the next one in order, or else the last one.
    pub(crate) fn nearest(&self, mechanism: ScramMechanism, user: &str) -> Option<Credential> {
        let stored = &self.state.lock().stored;
        stored
            .range(key(mechanism, user)..)
            .next()
            .map(|(_, next)| next)
            .or_else(|| stored.get_max().map(|(_, last)| last))
            .map(credential)
    }

    /// Whether the credential exists, and has been neither deleted nor found to be outdated since `version`.
    pub(crate) fn exists_since(&self, mechanism: ScramMechanism, user: &str, version: u64) -> bool {
        self.state
            .lock()
            .created_in
            .get(&key(mechanism, user))
            .is_some_and(|created_in| *created_in <= version)
    }
}
