//! DNS lookups, on threads of their own.
//!
//! `getaddrinfo` blocks its thread and cannot be cancelled, so a name server that does not respond holds that thread long
//! after the caller has timed out. Lookups therefore share no thread with disk work, and a name has at most one lookup in
//! flight, whose result goes to all callers. IP addresses need no lookup. Results are not cached.

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::{fmt, io, thread};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use super::threads::STACK_BYTES;

/// How many names are looked up at once, each on one thread. Further names wait for a free thread.
const LOOKUP_THREADS_MAX: usize = 256;

/// A blocking lookup of a name. The ports of its result are ignored.
type Lookup = dyn Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync;

/// The result of a lookup; `None` while it is in flight.
type LookupOutcome = Option<io::Result<Vec<SocketAddr>>>;

/// Resolves host names without blocking the caller's thread or any thread of the runtime.
pub(super) struct Resolver {
    lookup: Box<Lookup>,
    threads: Arc<Semaphore>,
    in_flight: Mutex<HashMap<String, watch::Receiver<LookupOutcome>>>,
}

impl Default for Resolver {
    /// The resolver of the operating system.
    fn default() -> Self {
        Self::new(LOOKUP_THREADS_MAX, Box::new(|name| Ok((name, 0).to_socket_addrs()?.collect())))
    }
}

impl fmt::Debug for Resolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Resolver").finish_non_exhaustive()
    }
}

impl Resolver {
    pub(super) fn new(threads_max: usize, lookup: Box<Lookup>) -> Self {
        Self { lookup, threads: Arc::new(Semaphore::new(threads_max)), in_flight: Mutex::default() }
    }

    /// The socket addresses of `host`, a name or an IP address. Cancel-safe; the caller sets the time limit.
    pub(super) async fn resolve(self: &Arc<Self>, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        if let Ok(ip) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(ip, port)]);
        }

        let mut outcome = self.join_or_start(host).await?;
        let outcome = outcome.wait_for(Option::is_some).await;
        let mut addresses = match outcome.as_deref() {
            Ok(Some(Ok(addresses))) => addresses.clone(),
            Ok(Some(Err(error))) => return Err(io::Error::new(error.kind(), error.to_string())),
            _ => return Err(io::Error::other(format!("the DNS lookup of {host} ended without a result"))),
        };
        addresses.iter_mut().for_each(|address| address.set_port(port));
        Ok(addresses)
    }

    /// The lookup of `name` that is in flight, or a new one.
    async fn join_or_start(self: &Arc<Self>, name: &str) -> io::Result<watch::Receiver<LookupOutcome>> {
        if let Some(outcome) = self.in_flight().get(name) {
            return Ok(outcome.clone());
        }

        let permit = Arc::clone(&self.threads).acquire_owned().await.map_err(io::Error::other)?;
        let (sender, outcome) = watch::channel(None);
        {
            let mut in_flight = self.in_flight();
            if let Some(outcome) = in_flight.get(name) {
                return Ok(outcome.clone());
            }
            in_flight.insert(name.to_owned(), outcome.clone());
        }

        let running = RunningLookup { resolver: Arc::clone(self), name: name.to_owned(), _permit: permit };
        let builder = thread::Builder::new().name("ottla-dns".to_owned()).stack_size(STACK_BYTES);
        builder.spawn(move || {
            let result = (running.resolver.lookup)(&running.name);
            // A caller that retries after this result must start a new lookup.
            drop(running);
            sender.send_replace(Some(result));
        })?;
        Ok(outcome)
    }

    fn in_flight(&self) -> MutexGuard<'_, HashMap<String, watch::Receiver<LookupOutcome>>> {
        self.in_flight.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Holds a name's entry and its thread permit. Dropping releases both, also if the thread cannot be started.
struct RunningLookup {
    resolver: Arc<Resolver>,
    name: String,
    _permit: OwnedSemaphorePermit,
}

impl Drop for RunningLookup {
    fn drop(&mut self) {
        self.resolver.in_flight().remove(&self.name);
    }
}
