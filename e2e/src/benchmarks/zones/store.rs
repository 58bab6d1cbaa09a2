//! MinIO with the latency of a cloud's store, at the same loopback address in every zone.
//!
//! Traffic to a regional bucket is free, so it must not pass the line whose bytes are counted.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, SocketAddrV4, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::Result;

use crate::harness::cluster::wan::Site;
use crate::harness::context::Context;
use crate::harness::servers::minio::Minio;

const ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 9000);
const WRITE_DELAY: Duration = Duration::from_millis(100);
const READ_DELAY: Duration = Duration::from_millis(50);

pub(super) struct Store {
    pub(super) minio: Minio,
    write_count: Arc<AtomicU64>,
    listeners: Vec<TcpListener>,
}

impl Store {
    pub(super) fn start(context: &Context, zones: &[Site]) -> Result<Self> {
        let mut store =
            Self { minio: Minio::start(context)?, write_count: Arc::default(), listeners: Vec::new() };
        for zone in zones {
            let listener = zone.network.inside(|| Ok(TcpListener::bind(ADDRESS)?))?;
            store.listeners.push(listener.try_clone()?);

            let minio = store.minio.address();
            let write_count = Arc::clone(&store.write_count);
            thread::spawn(move || {
                for broker in listener.incoming().map_while(Result::ok) {
                    let write_count = Arc::clone(&write_count);
                    thread::spawn(move || forward(broker, minio, &write_count));
                }
            });
        }
        Ok(store)
    }

    /// The lines of `server.properties`.
    pub(super) fn properties(&self) -> String {
        let lines = self.minio.properties("zones").into_iter().map(|(key, value)| format!("{key}={value}\n"));
        lines.collect::<String>().replace(&self.minio.endpoint(), &format!("http://{ADDRESS}"))
    }

    pub(super) fn write_count(&self) -> u64 {
        self.write_count.load(Ordering::Relaxed)
    }
}

impl Drop for Store {
    /// Ends the threads that accept connections.
    fn drop(&mut self) {
        for listener in &self.listeners {
            let _ = rustix::net::shutdown(listener, rustix::net::Shutdown::Both);
        }
    }
}

/// A request begins a read, because its sender has waited for the previous response.
fn forward(mut broker: TcpStream, minio: SocketAddr, write_count: &AtomicU64) -> io::Result<()> {
    let mut minio = TcpStream::connect(minio)?;
    minio.set_nodelay(true)?;
    broker.set_nodelay(true)?;

    let mut responses = minio.try_clone()?;
    let mut receiver = broker.try_clone()?;
    thread::spawn(move || {
        let _ = io::copy(&mut responses, &mut receiver);
        receiver.shutdown(Shutdown::Both)
    });

    let mut buffer = vec![0; 256 << 10];
    while let Ok(size_bytes @ 1..) = broker.read(&mut buffer) {
        let bytes = &buffer[..size_bytes];
        if bytes.starts_with(b"PUT /") {
            write_count.fetch_add(1, Ordering::Relaxed);
            thread::sleep(WRITE_DELAY);
        } else if bytes.starts_with(b"GET /") {
            thread::sleep(READ_DELAY);
        }
        minio.write_all(bytes)?;
    }
    minio.shutdown(Shutdown::Both)
}
