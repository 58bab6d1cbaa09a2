//! Which topics the promotion of a whole link covers: those that the source has until the first copy becomes writable.
//! Otherwise a worker that is left running would make every later topic of the old source read-only.

use std::collections::BTreeSet;

use api::kafka_mirror_link::{LinkSettings, LinkState};
use client::ClientError;
use env::Env;
use serde::{Deserialize, Serialize};

use crate::link::Session;
use crate::mark::Stage;

const KEY: &str = "scope";

/// The topics that may still get a copy.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Scope {
    All,
    Only(BTreeSet<String>),
}

impl Scope {
    /// Reads the link's scope. The first release stored none, so it is then inferred from `stages`,
    /// those of the link's copies.
    pub(crate) fn read<E: Env>(session: &Session<'_, E>, stages: &[Stage]) -> Self {
        let is_over = stages.contains(&Stage::Promoted)
            && !stages.iter().any(|it| matches!(it, Stage::Adopting | Stage::Mirroring));
        match session.store.get(KEY) {
            _ if session.link.config.settings.state != LinkState::Promoted => Scope::All,
            Some(scope) => scope,
            None if is_over => Scope::Only(BTreeSet::new()),
            None => Scope::All,
        }
    }

    /// Whether a topic may still get a copy. A topic with its own `state: Promoted` always may.
    pub(crate) fn has(&self, settings: &LinkSettings, topic: &str) -> bool {
        let is_named =
            || settings.override_of(topic).is_some_and(|entry| entry.state == Some(LinkState::Promoted));
        matches!(self, Scope::All)
            || matches!(self, Scope::Only(topics) if topics.contains(topic))
            || is_named()
    }

    /// Stores the scope, unless it is stored or that would extend a list of topics.
    pub(crate) async fn store<E: Env>(self, session: &Session<'_, E>) -> Result<(), ClientError> {
        match (session.store.get(KEY), &self) {
            (Some(Scope::All), Scope::All) | (Some(Scope::Only(_)), Scope::Only(_)) => Ok(()),
            _ => session.store.put(&[session.store.record(KEY.to_owned(), &self)]).await,
        }
    }
}
