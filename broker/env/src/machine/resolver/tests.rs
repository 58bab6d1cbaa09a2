//! The resolver with an injected lookup function: no test contacts a name server.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Condvar;

use futures::FutureExt;

use super::*;
use crate::machine::tests::check;
use crate::machine::{BLOCKING_THREADS_MAX, Machine};
use crate::{Disk, Env, File, Listener, Net, OpenMode};

/// Resolves every name to the loopback address, except `unknown`. Names that start with `silent` block until `respond`.
#[derive(Default)]
struct NameServer {
    queries: Mutex<Vec<String>>,
    is_responding: Mutex<bool>,
    changed: Condvar,
}

impl NameServer {
    fn resolver(self: &Arc<Self>, threads_max: usize) -> Arc<Resolver> {
        let server = Arc::clone(self);
        Arc::new(Resolver::new(threads_max, Box::new(move |name| server.lookup(name))))
    }

    fn lookup(&self, name: &str) -> io::Result<Vec<SocketAddr>> {
        self.queries.lock().unwrap().push(name.to_owned());
        if name.starts_with("silent") {
            drop(self.changed.wait_while(self.is_responding.lock().unwrap(), |responds| !*responds).unwrap());
        }
        match name {
            "unknown" => Err(io::Error::new(io::ErrorKind::NotFound, "no such name")),
            _ => Ok(vec![loopback(0)]),
        }
    }

    fn respond(&self) {
        *self.is_responding.lock().unwrap() = true;
        self.changed.notify_all();
    }

    fn queries(&self) -> Vec<String> {
        self.queries.lock().unwrap().clone()
    }
}

fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

#[test]
fn hung_lookups_delay_neither_fsync_nor_other_hosts() {
    check(|mut machine: Machine, dir: PathBuf| async move {
        let server = Arc::<NameServer>::default();
        machine.net.resolver = server.resolver(LOOKUP_THREADS_MAX);
        let mut listener = machine.net().listen("healthy", 0).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        for index in 0..2 * BLOCKING_THREADS_MAX {
            // The caller gives up, and the lookup keeps its thread.
            assert!(machine.net().connect(&format!("silent-{index}"), port).now_or_never().is_none());
        }

        let file = machine.disk().open(&dir.join("segment"), OpenMode::Create).unwrap();
        file.sync().await.unwrap();
        for host in ["healthy", "127.0.0.1"] {
            let _near = machine.net().connect(host, port).await.unwrap();
            listener.accept().await.unwrap();
        }
        assert_eq!(machine.net.resolver.in_flight().len(), 2 * BLOCKING_THREADS_MAX);
        server.respond();
    });
}

#[test]
fn callers_share_one_lookup_per_name() {
    check(|_, _| async {
        let server = Arc::<NameServer>::default();
        let resolver = server.resolver(2);
        for _ in 0..20 {
            assert!(resolver.resolve("silent", 1).now_or_never().is_none());
        }
        let mut waiting = [1, 2].map(|port| Box::pin(resolver.resolve("silent", port)));
        assert!(waiting.iter_mut().all(|resolving| resolving.now_or_never().is_none()));
        assert_eq!(resolver.resolve("healthy", 3).await.unwrap(), [loopback(3)]);

        server.respond();
        for (resolving, port) in waiting.into_iter().zip([1, 2]) {
            assert_eq!(resolving.await.unwrap(), [loopback(port)]);
        }
        assert_eq!(server.queries().iter().filter(|name| *name == "silent").count(), 1);
    });
}

#[test]
fn names_beyond_the_thread_limit_wait_and_addresses_do_not() {
    check(|_, _| async {
        let server = Arc::<NameServer>::default();
        let resolver = server.resolver(2);
        for name in ["silent-1", "silent-2"] {
            assert!(resolver.resolve(name, 1).now_or_never().is_none());
        }
        let mut third = Box::pin(resolver.resolve("healthy", 1));
        assert!((&mut third).now_or_never().is_none());
        assert_eq!(resolver.in_flight().len(), 2);
        for address in ["127.0.0.1", "::1"] {
            let resolved = resolver.resolve(address, 7).now_or_never().unwrap().unwrap();
            assert_eq!(resolved, [SocketAddr::new(address.parse().unwrap(), 7)]);
        }

        server.respond();
        assert_eq!(third.await.unwrap(), [loopback(1)]);
    });
}

#[test]
fn results_and_errors_are_not_cached() {
    check(|_, _| async {
        let server = Arc::<NameServer>::default();
        let resolver = server.resolver(1);
        for _ in 0..2 {
            resolver.resolve("healthy", 1).await.unwrap();
            let error = resolver.resolve("unknown", 1).await.unwrap_err();
            assert_eq!((error.kind(), error.to_string().as_str()), (io::ErrorKind::NotFound, "no such name"));
        }
        assert_eq!(server.queries(), ["healthy", "unknown", "healthy", "unknown"]);
    });
}
