//! A CONNECT proxy on loopback that needs a login, leads to one store, and can corrupt an upload.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use base64::prelude::{BASE64_STANDARD, Engine};

pub(super) const USERNAME: &str = "ann";
pub(super) const PASSWORD: &str = "proxy-test-secret";
/// A read of this size ends in the body of an upload of records; headers and other objects are shorter.
const BODY_BYTES_MIN: usize = 4 << 10;

pub(super) struct Proxy {
    address: SocketAddr,
    state: Arc<State>,
}

#[derive(Default)]
struct State {
    tunnel_count: AtomicUsize,
    corrupts_next_upload: AtomicBool,
    is_stopped: AtomicBool,
}

impl Proxy {
    pub(super) fn start(store: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let proxy = Self { address: listener.local_addr()?, state: Arc::default() };

        let state = Arc::clone(&proxy.state);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten().take_while(|_| !state.is_stopped.load(SeqCst)) {
                let state = Arc::clone(&state);
                std::thread::spawn(move || serve(&client, store, &state));
            }
        });
        Ok(proxy)
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub(super) fn tunnel_count(&self) -> usize {
        self.state.tunnel_count.load(SeqCst)
    }

    /// Flips one bit in the next upload of records.
    pub(super) fn corrupt_next_upload(&self) {
        self.state.corrupts_next_upload.store(true, SeqCst);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.state.is_stopped.store(true, SeqCst);
        // Wakes the thread that accepts connections.
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut client: &TcpStream, store: SocketAddr, state: &State) -> io::Result<()> {
    let lines = BufReader::new(client).lines().map_while(Result::ok);
    let request: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let login = BASE64_STANDARD.encode(format!("{USERNAME}:{PASSWORD}"));
    if !request.contains(&format!("Proxy-Authorization: Basic {login}")) {
        return client.write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
    }
    if request[0] != format!("CONNECT {store} HTTP/1.1") {
        return client.write_all(b"HTTP/1.1 403 Forbidden\r\n\r\n");
    }

    let upstream = TcpStream::connect(store)?;
    state.tunnel_count.fetch_add(1, SeqCst);
    client.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n")?;

    // However one side ends, the other is closed.
    std::thread::scope(|scope| {
        let mut upstream = &upstream;
        scope.spawn(move || {
            let _ = forward_requests(client, upstream, state);
            upstream.shutdown(Shutdown::Both)
        });
        let _ = io::copy(&mut upstream, &mut client);
        client.shutdown(Shutdown::Both)
    })
}

fn forward_requests(mut client: &TcpStream, mut upstream: &TcpStream, state: &State) -> io::Result<()> {
    let mut buffer = vec![0; 64 << 10];
    loop {
        let size = client.read(&mut buffer)?;
        if size == 0 {
            return Ok(());
        }

        if size >= BODY_BYTES_MIN && state.corrupts_next_upload.swap(false, SeqCst) {
            buffer[size - 1] ^= 1;
        }
        upstream.write_all(&buffer[..size])?;
    }
}
