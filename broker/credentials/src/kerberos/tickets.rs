//! The tickets of one login. Each is replaced in the second half of its lifetime, when it is next used, and stays in use
//! until then if the KDC is down.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use client::TicketSource;
use futures::future::BoxFuture;
use model::TimestampMs;
use security::kerberos::{KdcError, KdcRequest, Keytab, Krb5Conf, PrincipalName, Ticket};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::time::Instant;

use super::kdcs::{Kdcs, random};
use super::{KeytabSource, read_keytab};
use crate::file;
use crate::tokens::now;

/// How long a failure is reported again without a request to the KDC.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);
/// The same for a key that the KDC rejected, unless the keytab changes. Such attempts count towards an account's lockout.
const WRONG_KEY_PAUSE: Duration = Duration::from_secs(60);
/// A broker that refuses a younger ticket would refuse a new one too.
const STALE_AGE_MS: i64 = 3000;

/// Where the ticket-granting ticket comes from.
#[derive(Debug)]
pub(super) enum Identity {
    Keytab { principal: PrincipalName, source: KeytabSource },
    Cache { principal: Option<PrincipalName>, path: PathBuf },
}

#[derive(Clone, Debug)]
struct Held {
    ticket: Ticket,
    since: TimestampMs,
}

impl Held {
    fn is_due(&self) -> bool {
        now().0 >= self.since.0.midpoint(self.ticket.expires_at.0)
    }

    fn is_valid(&self) -> bool {
        now() < self.ticket.expires_at
    }
}

#[derive(Clone, Debug)]
pub(super) struct Tickets {
    by_host: Arc<parking_lot::Mutex<BTreeMap<String, Held>>>,
    fetcher: Arc<Mutex<Fetcher>>,
}

/// Talks to the KDCs, for one host at a time.
#[derive(Debug, Default)]
struct Fetcher {
    /// Tried in order.
    identities: Arc<[Identity]>,
    service: String,
    conf: Krb5Conf,
    kdcs: Kdcs,
    granting: Option<Held>,
    /// By host, with the end of the pause.
    failures: BTreeMap<String, (KdcError, Instant)>,
    rejected_keytab: Option<(Keytab, KdcError, Instant)>,
}

impl Tickets {
    pub(super) fn new(identities: Vec<Identity>, service: String, conf: Krb5Conf) -> Self {
        let fetcher = Fetcher { identities: identities.into(), service, conf, ..Default::default() };
        Self { by_host: Arc::default(), fetcher: Arc::new(Mutex::new(fetcher)) }
    }

    fn valid(&self, host: &str) -> Option<Held> {
        self.by_host.lock().get(host).filter(|held| held.is_valid()).cloned()
    }

    /// It runs as a task, so that it outlives a connection attempt that times out.
    async fn fetch(self, mut fetcher: OwnedMutexGuard<Fetcher>, host: String) -> Result<Ticket, KdcError> {
        if let Some(held) = self.valid(&host).filter(|held| !held.is_due()) {
            return Ok(held.ticket);
        }

        fetcher.recent_failure(&host)?;
        let issued = fetcher.ticket(&host).await;
        let ticket = issued.or_else(|error| fetcher.cached_for(&host).ok_or(error)).inspect_err(|error| {
            fetcher.failures.insert(host.clone(), (error.clone(), Instant::now() + FAILURE_PAUSE));
            if self.valid(&host).is_some() {
                tracing::warn!(host, %error, "failed to renew a Kerberos ticket; using the current one until it expires");
            }
        })?;
        let mut by_host = self.by_host.lock();
        by_host.retain(|_, held| held.is_valid());
        by_host.insert(host, Held { ticket: ticket.clone(), since: now() });
        Ok(ticket)
    }
}

impl TicketSource for Tickets {
    fn ticket<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Ticket, KdcError>> {
        Box::pin(async move {
            let fetcher = Arc::clone(&self.fetcher);
            let Some(held) = self.valid(host) else {
                let task = tokio::spawn(self.clone().fetch(fetcher.lock_owned().await, host.to_owned()));
                return task.await.map_err(|error| KdcError::Unavailable(error.to_string()))?;
            };
            if held.is_due()
                && let Ok(fetcher) = fetcher.try_lock_owned()
            {
                tokio::spawn(self.clone().fetch(fetcher, host.to_owned()));
            }
            Ok(held.ticket)
        })
    }

    fn discard(&self, host: &str) -> bool {
        let mut by_host = self.by_host.lock();
        let is_stale = by_host.get(host).is_none_or(|held| (now().0 - held.since.0).abs() > STALE_AGE_MS);
        if is_stale {
            by_host.remove(host);
        }
        is_stale
    }
}

impl Fetcher {
    /// An unreachable KDC concerns every host.
    fn recent_failure(&mut self, host: &str) -> Result<(), KdcError> {
        self.failures.retain(|_, (_, until)| Instant::now() < *until);
        let outage = self.failures.values().find(|(error, _)| matches!(error, KdcError::Unavailable(_)));
        self.failures.get(host).or(outage).map_or(Ok(()), |(error, _)| Err(error.clone()))
    }

    async fn ticket(&mut self, host: &str) -> Result<Ticket, KdcError> {
        let granting = self.granting_ticket().await?;
        let own = granting.client.realm();
        let mapped = self.conf.realm_of_host(host).map(str::to_owned);
        let default = self.conf.default_realm.clone().filter(|realm| mapped.is_none() && realm != own);
        let mut outcome = self.ticket_in(mapped.as_deref().unwrap_or(own), host, &granting).await;
        if let (Err(KdcError::Refused(_)), Some(realm)) = (&outcome, default) {
            outcome = self.ticket_in(&realm, host, &granting).await.or(outcome);
        }

        // The KDC may have new keys of its own, so the next attempt logs in again.
        if let (Err(KdcError::Refused(_)), Some(held)) = (&outcome, &mut self.granting) {
            held.since = TimestampMs(0);
        }
        outcome
    }

    /// The broker's ticket, if another program has stored it in the ticket cache.
    fn cached_for(&self, host: &str) -> Option<Ticket> {
        let Identity::Cache { principal, path } = self.identities.first()? else { return None };
        let is_brokers =
            |name: &PrincipalName| name.matches(&PrincipalName::service(&self.service, host, name.realm()));
        cached(principal.as_ref(), path, |ticket| is_brokers(&ticket.service)).ok()
    }

    /// Another realm must trust the client's directly.
    async fn ticket_in(&mut self, realm: &str, host: &str, granting: &Ticket) -> Result<Ticket, KdcError> {
        let own = granting.client.realm();
        let crossing = (realm != own).then(|| PrincipalName::ticket_granting(realm, own));
        let mut ticket = granting.clone();
        for service in crossing.into_iter().chain([PrincipalName::service(&self.service, host, realm)]) {
            let request = KdcRequest::service(&ticket, &service, &self.conf, now(), &mut random);
            ticket = self.kdcs.ticket(&self.conf, request).await?;
        }
        Ok(ticket)
    }

    async fn granting_ticket(&mut self) -> Result<Ticket, KdcError> {
        let held = self.granting.clone().filter(Held::is_valid);
        if let Some(held) = held.as_ref().filter(|held| !held.is_due()) {
            return Ok(held.ticket.clone());
        }

        let mut outcome = Err(KdcError::Refused("there is neither a keytab nor a ticket cache".to_owned()));
        for identity in Arc::clone(&self.identities).iter() {
            outcome = match identity {
                Identity::Keytab { principal, source } => self.log_in(principal, source).await,
                Identity::Cache { principal, path } => {
                    cached(principal.as_ref(), path, grants_tickets).map_err(KdcError::Refused)
                }
            };
            if let Ok(ticket) = &outcome {
                self.granting = Some(Held { ticket: ticket.clone(), since: now() });
                break;
            }
        }

        match (outcome, held) {
            (Err(KdcError::WrongKey(error) | KdcError::Refused(error)), Some(held)) => {
                tracing::warn!(
                    error,
                    "failed to renew the Kerberos login; using the current one until it expires"
                );
                Ok(held.ticket)
            }
            (outcome, _) => outcome,
        }
    }

    async fn log_in(&mut self, principal: &PrincipalName, source: &KeytabSource) -> Result<Ticket, KdcError> {
        let (keytab, name) = match source {
            KeytabSource::File(path) => {
                (read_keytab(path).map_err(KdcError::Refused)?, path.display().to_string())
            }
            KeytabSource::Keys(keytab) => (keytab.clone(), "the keytab".to_owned()),
        };
        if let Some((rejected, error, until)) = &self.rejected_keytab
            && *rejected == keytab
            && Instant::now() < *until
        {
            return Err(error.clone());
        }

        let request = KdcRequest::login(principal, &keytab, &mut random)
            .map_err(|reason| KdcError::Refused(format!("{name}: {reason}")))?;
        let outcome = self.kdcs.ticket(&self.conf, request).await;
        if let Err(error @ KdcError::WrongKey(_)) = &outcome {
            self.rejected_keytab = Some((keytab, error.clone(), Instant::now() + WRONG_KEY_PAUSE));
        }
        outcome
    }
}

fn grants_tickets(ticket: &Ticket) -> bool {
    ticket.service == PrincipalName::ticket_granting(ticket.client.realm(), ticket.client.realm())
}

/// The newest matching ticket in a file of `kinit`.
fn cached(
    principal: Option<&PrincipalName>,
    path: &Path,
    matches: impl Fn(&Ticket) -> bool,
) -> Result<Ticket, String> {
    let in_cache = |reason: String| format!("ticket cache {}: {reason}", path.display());
    let bytes =
        file::read(path).map_err(|error| format!("{error}; run kinit to create this ticket cache"))?;
    let (owner, tickets) = Ticket::read_cache(&bytes).map_err(in_cache)?;
    if let Some(principal) = principal.filter(|principal| !principal.matches(&owner)) {
        return Err(in_cache(format!("it belongs to {owner}; run kinit {principal}")));
    }
    let newest = tickets.into_iter().filter(matches).max_by_key(|it| it.expires_at);
    newest
        .filter(|ticket| now() < ticket.expires_at)
        .ok_or_else(|| in_cache(format!("the ticket of {owner} is missing or expired; run kinit")))
}
