//! The baseline of remote reads: ranged GETs straight to the store, and a proxy that delays requests.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::store::LIMIT;
use crate::harness::servers::minio::Minio;

/// As a broker reads ahead near its consumer.
const CONNECTIONS: usize = 8;
const RANGE_BYTES: u64 = 1 << 20;
/// As a broker reads far ahead.
const LARGE_RANGE_BYTES: u64 = 4 << 20;

/// A download of all records of the store.
pub struct Download {
    pub size_bytes: u64,
    pub time: Duration,
}

impl Download {
    fn megabytes_per_second(self) -> f64 {
        self.size_bytes as f64 / 1e6 / self.time.as_secs_f64()
    }
}

/// Downloads all records of the store through `address`, and returns the rate in MB/s.
pub fn rate(minio: &Minio, address: SocketAddr) -> Result<f64> {
    download(minio, address).map(Download::megabytes_per_second)
}

/// Like [`rate`], with ranges of 4 MiB.
pub fn rate_with_large_ranges(minio: &Minio) -> Result<f64> {
    download_in_ranges(minio, minio.address(), LARGE_RANGE_BYTES).map(Download::megabytes_per_second)
}

/// The bytes are neither verified nor written to a disk.
pub fn download(minio: &Minio, address: SocketAddr) -> Result<Download> {
    download_in_ranges(minio, address, RANGE_BYTES)
}

fn download_in_ranges(minio: &Minio, address: SocketAddr, range_bytes: u64) -> Result<Download> {
    minio.allow_anonymous_reads()?;
    let mut direct = connect(minio.address())?;
    let mut ranges = Vec::new();
    let mut bytes = 0;
    for object in objects(&minio.dir())? {
        let path = object.strip_prefix(minio.dir())?.display().to_string();
        let size = get(&mut direct, &path, 0, range_bytes)?;
        ranges.extend((0..size).step_by(range_bytes as usize).map(|start| (path.clone(), start)));
        bytes += size;
    }

    ensure!(bytes > 0, "the store has no records");
    let download = |first: usize| {
        let mut stream = connect(address)?;
        ranges
            .iter()
            .skip(first)
            .step_by(CONNECTIONS)
            .try_for_each(|(path, start)| get(&mut stream, path, *start, range_bytes).map(drop))
    };

    let started = Instant::now();
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..CONNECTIONS).map(|first| scope.spawn(move || download(first))).collect();
        threads.into_iter().try_for_each(|thread| thread.join().ok().context("a download panicked")?)
    })?;
    Ok(Download { size_bytes: bytes, time: started.elapsed() })
}

/// MinIO keeps each object as a directory of its name.
fn objects(dir: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "data") {
            found.push(path);
        } else if path.is_dir() && !path.ends_with(".minio.sys") {
            found.extend(objects(&path)?);
        }
    }
    Ok(found)
}

fn connect(address: SocketAddr) -> Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(LIMIT))?;
    Ok(BufReader::with_capacity(RANGE_BYTES as usize, stream))
}

/// Downloads one range, and returns the object's size.
fn get(stream: &mut BufReader<TcpStream>, path: &str, start: u64, range_bytes: u64) -> Result<u64> {
    let host = stream.get_ref().peer_addr()?;
    let last = start + range_bytes - 1;
    let request = format!("GET /{path} HTTP/1.1\r\nHost: {host}\r\nRange: bytes={start}-{last}\r\n\r\n");
    stream.get_mut().write_all(request.as_bytes())?;

    let head: Vec<String> =
        stream.lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let size =
        head.iter().find_map(|line| line.strip_prefix("Content-Range: ")?.rsplit_once('/')?.1.parse().ok());
    let size: u64 = size.with_context(|| format!("the response for {path} has no range: {head:?}"))?;

    let mut left = range_bytes.min(size - start) as usize;
    while left > 0 {
        let count = stream.fill_buf()?.len().min(left);
        ensure!(count > 0, "the response for {path} ended early");
        stream.consume(count);
        left -= count;
    }
    Ok(size)
}

/// A proxy on loopback that delays each GET. It accepts connections until it is dropped.
pub struct Delay {
    pub address: SocketAddr,
    listener: Arc<TcpListener>,
}

impl Delay {
    pub fn start(store: SocketAddr, delay: Duration) -> Result<Self> {
        let listener = Arc::new(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?);
        let proxy = Self { address: listener.local_addr()?, listener: Arc::clone(&listener) };
        std::thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let Ok(server) = TcpStream::connect(store) else { continue };
                let client = Arc::new(client);
                let server = Arc::new(server);
                for (from, to, delay) in
                    [(Arc::clone(&client), Arc::clone(&server), delay), (server, client, Duration::ZERO)]
                {
                    std::thread::spawn(move || (forward(&from, &to, delay), to.shutdown(Shutdown::Both)));
                }
            }
        });
        Ok(proxy)
    }
}

impl Drop for Delay {
    /// The connection wakes the thread, whose next `accept` then fails.
    fn drop(&mut self) {
        let _ = self.listener.set_nonblocking(true).and_then(|()| TcpStream::connect(self.address));
    }
}

fn forward(mut from: &TcpStream, mut to: &TcpStream, delay: Duration) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; RANGE_BYTES as usize];
    while let count @ 1.. = from.read(&mut buffer)? {
        if buffer[..count].starts_with(b"GET ") {
            std::thread::sleep(delay);
        }
        to.write_all(&buffer[..count])?;
    }
    Ok(())
}
