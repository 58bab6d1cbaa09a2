//! The stage `hostile`: malformed frames of every API and version, frames with a false size, fetches that wait forever,
//! decompression bombs, and a client that never reads its responses. The broker must stay alive, keep serving other
//! clients, and keep its memory bounded. All but the last run with default settings.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use model::TimestampMs;
use records::{BatchBuilder, Compression};

use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::batch;
use crate::harness::clients::probe::{self, ApiRange, Probe};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::{timing, wait};

const FRAMES: usize = 15_000;
const CONNECTIONS: usize = 500;
/// The limit on the growth of the broker's RSS.
const GROWTH_BYTES_MAX: u64 = 64 << 20;
const TOPIC: &str = "hostile";
/// The record size of well-behaved clients: larger than a connection's initial buffer.
const RECORD_BYTES: usize = 64 << 10;
/// How long such a client should wait for each response, and the deadline after which it counts as not served.
const SERVICE_TARGET: Duration = Duration::from_secs(1);
const SERVICE_LIMIT: Duration = Duration::from_secs(60);
/// How many round trips such a client makes for each check.
const SERVICE_COUNT: usize = 10;
/// Connections that each have the maximum number of waiting fetches, and the forgotten partitions of each fetch. Five
/// times the size of their frames exceeds the memory for small requests.
const FETCHER_COUNT: usize = 200;
const FETCHES_PER_CONNECTION: i32 = 5;
const FORGOTTEN_PARTITIONS: i32 = 7_500;
/// The number of concurrent clients in an attack that needs only one.
const ATTACKER_COUNT: usize = 4;
/// API keys up to this one are tried, including unsupported ones.
const API_KEY_MAX: i16 = 100;
/// How long to wait for the response to a malformed frame. Most are rejected at once; some parse as requests that wait.
const RESPONSE_LIMIT: Duration = Duration::from_millis(200);
/// Idle connections, and those that do not read, are closed after this time.
const IDLE_LIMIT_MS: &str = "4000";

/// The broker abandons an unread response after this time plus the time that its bytes take at a slow rate.
const REQUEST_LIMIT_MS: &str = "2000";
/// The fetch size of the client that does not read. A few such responses overflow the socket buffers.
const UNREAD_BYTES: i32 = 2 << 20;

/// All attacks, one after the other.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    at_default_settings(context, &mut checks)?;
    with_short_limits(context, &mut checks)?;
    Ok(checks.tally())
}

fn at_default_settings(context: &Context, checks: &mut Checks) -> Result<()> {
    let mut victim = Victim::new(Broker::start(context, context.broker_kind(), &[])?)?;
    let sent = malformed_frames(&victim.broker);
    checks.check(format_args!("{FRAMES} malformed frames are sent"), sent);
    victim.check(checks, "malformed frames");

    let mut announcements =
        vec![("2 GiB", i32::MAX, 100, CONNECTIONS), ("less than nothing", -1, 100, CONNECTIONS)];
    if victim.is_ours() {
        // This is within the limit, so it must be accepted. Apache Kafka allocates it at once and runs out of memory.
        announcements.push(("100 MiB", 100 << 20, 100, CONNECTIONS));
        announcements.push(("100 MiB and begin to send them", 100 << 20, 64 << 10, CONNECTIONS));
        announcements.push(("1 MiB", 1 << 20, 100, CONNECTIONS));
    }
    for (what, announced, sent_bytes, count) in announcements {
        let held = announce(victim.broker.address(), announced, sent_bytes, count);
        let opened = held.as_ref().map(drop).map_err(|error| anyhow::anyhow!("{error:#}"));
        checks.check(format_args!("{count} connections announce {what}"), opened);
        victim.check(checks, &format!("connections that announce {what}"));
        drop(held);
    }

    if victim.is_ours() {
        // With default settings Apache Kafka does not bound the memory of requests.
        let held = endless_fetches(&victim.broker);
        let opened = held.as_ref().map(drop).map_err(|error| anyhow::anyhow!("{error:#}"));
        checks.check(format_args!("{FETCHER_COUNT} connections send fetches that wait without end"), opened);

        victim.check(checks, "fetches that wait without end");
        drop(held);
        // Apache Kafka decompresses on its shared request threads, without a size limit.
        for bomb in [Compression::Zstd, Compression::Gzip, Compression::Lz4, Compression::Snappy] {
            let name = bomb.name();
            let served = decompression(&victim.broker, bomb);
            checks.check(format_args!("others are served while {name} is decompressed"), served);
            victim.check(checks, &format!("records that {name} made small"));
        }
    }
    checks.check("the broker logged nothing unexpected and stops", victim.broker.stop(&[]).map(drop));
    Ok(())
}

fn with_short_limits(context: &Context, checks: &mut Checks) -> Result<()> {
    let limits = [("connections.max.idle.ms", IDLE_LIMIT_MS), ("request.timeout.ms", REQUEST_LIMIT_MS)];
    let mut victim = Victim::new(Broker::start(context, context.broker_kind(), &limits)?)?;
    let dropped = stop_reading(&victim.broker);
    checks.check("a client that stops reading is dropped", dropped);
    victim.check(checks, "a client that stopped reading");
    checks.check(
        "the broker with short timeouts logged nothing unexpected and stops",
        victim.broker.stop(&[]).map(drop),
    );
    Ok(())
}

/// The broker under attack, and its RSS before the attack.
struct Victim {
    broker: Broker,
    before: u64,
}

impl Victim {
    fn new(broker: Broker) -> Result<Victim> {
        broker.create_topic(TOPIC, 1, &[])?;
        check_responsive(&broker)?;
        let before = broker.memory()?.resident;
        Ok(Victim { broker, before })
    }

    fn is_ours(&self) -> bool {
        self.broker.kind() == Kind::Ottla
    }

    fn check(&mut self, checks: &mut Checks, what: &str) {
        let served = self.broker.alive().and_then(|()| check_responsive(&self.broker)).map(|slowest| {
            timing::record(&format!("broker: slowest response after {what}"), slowest, SERVICE_TARGET);
        });
        checks.check(format_args!("alive after {what}"), served);

        // A JVM sizes its own heap, so the bound applies only to Ottla.
        if self.is_ours() {
            let bounded = self.broker.memory().and_then(|memory| {
                let growth = memory.resident_peak.saturating_sub(self.before);
                ensure!(growth <= GROWTH_BYTES_MAX, "the RSS grew by {} MiB", growth >> 20);
                Ok(())
            });
            checks.check(format_args!("memory is bounded after {what}"), bounded);
        }
    }
}

/// Checks that other clients can still produce and fetch on new connections. Returns the slowest response time.
fn check_responsive(broker: &Broker) -> Result<Duration> {
    let value = vec![b'a'; RECORD_BYTES];
    let mut slowest = Duration::ZERO;
    for _ in 0..SERVICE_COUNT {
        let started = Instant::now();
        let mut probe = Probe::connect(broker.address(), SERVICE_LIMIT)?;
        let offset = probe.produce(TOPIC, 0, &batch::batch(0, &[&value]))?;
        let produced = Instant::now();
        let fetched = probe.fetch(TOPIC, 0, offset, 1 << 20)?;
        slowest = slowest.max(produced - started).max(produced.elapsed());
        ensure!(
            fetched.error == 0 && fetched.records.len() > RECORD_BYTES,
            "error {} and {} bytes at {offset}",
            fetched.error,
            fetched.records.len()
        );
    }
    Ok(slowest)
}

/// Several clients produce a decompression bomb, and look up a record in it by timestamp.
fn decompression(broker: &Broker, codec: Compression) -> Result<()> {
    /// The timestamp of the record after the large one.
    const EXPECTED: TimestampMs = TimestampMs(2_000);
    // Snappy cannot compress more than this into `max.message.bytes`, which is 1 MiB.
    let value_bytes = if codec == Compression::Snappy { 20 << 20 } else { 120 << 20 };
    let mut bomb = BatchBuilder::new().compression(codec, None);
    bomb.push(TimestampMs(1_000), Some(b"key"), Some(&vec![0; value_bytes]), &[]);
    bomb.push(EXPECTED, Some(b"key"), None, &[]);

    let bomb = bomb.build();
    // The broker must read the records of a compacted topic to validate their keys.
    let topic = format!("{TOPIC}-{}", codec.name());
    broker.create_topic(&topic, 1, &[("cleanup.policy", "compact")])?;

    let attack = || -> Result<()> {
        let mut probe = broker.probe()?;
        probe.produce(&topic, 0, &bomb)?;
        let found = probe.list_offset(&topic, 0, EXPECTED.0)?;
        ensure!(found == 1, "found at offset {found}");
        Ok(())
    };

    std::thread::scope(|scope| {
        let attackers: Vec<_> = (0..ATTACKER_COUNT).map(|_| scope.spawn(attack)).collect();
        let mut slowest = Duration::ZERO;
        while attackers.iter().any(|attacker| !attacker.is_finished()) {
            slowest = slowest.max(check_responsive(broker)?);
        }
        let what = format!("broker: slowest response while {} is decompressed", codec.name());
        timing::record(&what, slowest, SERVICE_TARGET);
        attackers.into_iter().try_for_each(|attacker| attacker.join().expect("an attacker does not panic"))
    })
}

/// Sends malformed bodies of several kinds for every supported version of every API, one version beyond each end, and
/// unsupported API keys.
fn malformed_frames(broker: &Broker) -> Result<()> {
    let served = broker.probe()?.api_versions()?;
    let targets: Vec<(i16, i16)> = (-1..=API_KEY_MAX)
        .chain(served.iter().map(|range| range.key).filter(|key| *key > API_KEY_MAX))
        .flat_map(|key| {
            let range = served.iter().find(|range| range.key == key);
            let ApiRange { min, max, .. } = *range.unwrap_or(&ApiRange { key, min: 0, max: 1 });
            (min - 1..=max + 1).map(move |version| (key, version))
        })
        .collect();
    ensure!(targets.len() < FRAMES, "{} targets", targets.len());

    let mut random = Random(0x9e37_79b9_7f4a_7c15);
    let mut connection = None;
    for index in 0..FRAMES {
        let (key, version) = targets[index % targets.len()];
        let frame = malformed(&mut random, key, version, index / targets.len());
        let mut stream = match connection.take() {
            Some(stream) => stream,
            None => connect(broker.address())?,
        };
        // The broker is expected to close the connection; the next frame opens a new one.
        if stream.write_all(&frame).is_ok() && matches!(read_reaction(&mut stream), Reaction::Responded) {
            connection = Some(stream);
        }
    }
    Ok(())
}

/// The `round`-th kind of frame for a version of an API.
fn malformed(random: &mut Random, key: i16, version: i16, round: usize) -> Vec<u8> {
    let body = match round % 6 {
        0 => Vec::new(),
        1 => vec![0xff; 1 + random.below(64)],
        2 => vec![0; 1 + random.below(200)],
        // Huge counts and lengths, as int32 and as varints.
        3 => [0x7f, 0xff, 0xff, 0xff].repeat(1 + random.below(16)),
        4 => [0xff, 0xff, 0xff, 0xff, 0x0f].repeat(1 + random.below(16)),
        _ => {
            let count = 1 + random.below(2_000);
            random.bytes(count)
        }
    };

    let mut frame = probe::frame(key, version, 1, &body);
    if round.is_multiple_of(7) {
        // Flip a bit after the API key and version, where the header's client id and tagged fields are.
        let position = 8 + random.below(frame.len() - 8);
        frame[position] ^= 1 << random.below(8);
    }
    frame
}

enum Reaction {
    Responded,
    Closed,
    /// No response in time: the frame parsed as a request that waits.
    None,
}

fn read_reaction(stream: &mut TcpStream) -> Reaction {
    let mut size = [0; 4];
    match stream.read_exact(&mut size) {
        Ok(()) => {
            let size = u64::from(u32::from_be_bytes(size));
            match std::io::copy(&mut stream.take(size), &mut std::io::sink()) {
                Ok(read) if read == size => Reaction::Responded,
                _ => Reaction::Closed,
            }
        }
        Err(error)
            if matches!(error.kind(), std::io::ErrorKind::WouldBlock | std::io::ErrorKind::TimedOut) =>
        {
            Reaction::None
        }
        Err(_) => Reaction::Closed,
    }
}

fn connect(address: SocketAddr) -> Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&address, SERVICE_LIMIT).context("connect")?;
    stream.set_read_timeout(Some(RESPONSE_LIMIT))?;
    stream.set_write_timeout(Some(SERVICE_LIMIT))?;
    Ok(stream)
}

/// Opens `count` connections that announce a frame of `size_bytes` and send only a little of it. Returns them open.
fn announce(address: SocketAddr, size_bytes: i32, sent_bytes: usize, count: usize) -> Result<Vec<TcpStream>> {
    let sent = vec![0; sent_bytes];
    (0..count)
        .map(|_| {
            let mut stream = connect(address)?;
            // The broker may have closed the connection already.
            let _ = stream.write_all(&size_bytes.to_be_bytes());
            let _ = stream.write_all(&sent);
            Ok(stream)
        })
        .collect()
}

/// Opens connections whose fetches wait for weeks, for more data than will ever exist. Returns them open.
fn endless_fetches(broker: &Broker) -> Result<Vec<TcpStream>> {
    let topic = format!("{TOPIC}-empty");
    broker.create_topic(&topic, 1, &[])?;
    let body = probe::endless_fetch_body(&topic, FORGOTTEN_PARTITIONS);
    (0..FETCHER_COUNT)
        .map(|_| {
            let mut stream = connect(broker.address())?;
            for correlation in 0..FETCHES_PER_CONNECTION {
                stream.write_all(&probe::frame(1, 7, correlation, &body)).context("send a fetch")?;
            }
            Ok(stream)
        })
        .collect()
}

/// Fetches far more than the socket buffers hold, reads nothing, and waits until the broker closes the connection.
fn stop_reading(broker: &Broker) -> Result<()> {
    let value = vec![7; 900_000];
    let mut probe = broker.probe()?;
    let mut first = None;
    for _ in 0..32 {
        let offset = probe.produce(TOPIC, 0, &batch::batch(0, &[&value]))?;
        first.get_or_insert(offset);
    }

    let first = first.context("produced")?;
    let mut stream = connect(broker.address())?;
    stream.set_nonblocking(true)?;

    for correlation in 0..200 {
        let frame = probe::frame(1, 4, correlation, &probe::fetch_body(TOPIC, 0, first, UNREAD_BYTES));
        // Once the broker stops reading, the write would block: enough has been requested.
        if stream.write_all(&frame).is_err() {
            break;
        }
    }

    let local = stream.local_addr()?.port();
    let remote = broker.address().port();
    wait::until("the connection to be closed", Duration::from_secs(120), || {
        Ok((!established(local, remote)?).then_some(()))
    })
}

/// Whether `/proc/net/tcp` shows the connection from port `local` to port `remote` as established.
fn established(local: u16, remote: u16) -> Result<bool> {
    const ESTABLISHED: &str = "01";
    let table = std::fs::read_to_string("/proc/net/tcp")?;
    let local = format!(":{local:04X}");
    let remote = format!(":{remote:04X}");
    Ok(table.lines().any(|line| {
        let mut fields = line.split_whitespace().skip(1);
        let from = fields.next();
        let to = fields.next();
        let state = fields.next();
        from.is_some_and(|from| from.ends_with(&local))
            && to.is_some_and(|to| to.ends_with(&remote))
            && state == Some(ESTABLISHED)
    }))
}

/// A xorshift generator, so that every run sends the same frames.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }
    fn below(&mut self, bound: usize) -> usize {
        (self.next() % bound as u64) as usize
    }
    fn bytes(&mut self, count: usize) -> Vec<u8> {
        (0..count).map(|_| self.next() as u8).collect()
    }
}
