//! The SCRAM credentials and delegation tokens that logins are verified against, and since when each credential has existed.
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
use security::delegation::{TokenKey, TokenLookup};
use security::scram::{Credential, ScramMechanism};
use wire::MetadataRecord;

use crate::raft::Records;

/// A mechanism's code and a user.
type Key = (i8, String);

#[derive(Default)]
pub(crate) struct ScramCredentials {
    state: Mutex<State>,
    /// Counts the images that changed a credential or a token.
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
    /// The marks of what a restore has suspended.
    suspensions: OrdMap<String, String>,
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
        let State { stored, created_in, tokens, derived, suspensions, has_caught_up } = state;
        *suspensions = image.config(&ConfigResource::suspensions());
        let version = self.version() + 1;
        let mut has_changed = false;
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

    /// Fails if a restore has suspended the logins of this principal with a client certificate.
    pub(crate) fn check_certificate_of(&self, principal: &Principal) -> Result<(), String> {
        if !self.state.lock().suspensions.contains_key(&Suspendable::Certificates(principal.name()).key()) {
            return Ok(());
        }
        Err(format!(
            "the certificates of {principal} are suspended since the restore, until a KafkaUser claims it"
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
