//! Forwards packets between TUN devices: late, at a limited rate, and not all of them.

use std::fs::File;
use std::hash::{BuildHasher, RandomState};
use std::io::{ErrorKind, Read, Write};
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use super::MTU;

/// A packet that would wait longer for the line is dropped, as by a router with a full queue.
const QUEUE_TIME_MAX: Duration = Duration::from_millis(200);
/// Packets are delivered in bursts of this length, because a sleep for each would take a whole core.
const SLEEP_MIN: Duration = Duration::from_micros(500);

/// What happens to the packets that a site sends.
#[derive(Clone, Copy, Debug)]
pub struct Line {
    pub round_trip: Duration,
    pub bytes_per_second: u64,
    pub loss_per_mille: u64,
}

struct Packet {
    arrives_at: Instant,
    bytes: Vec<u8>,
}

/// What the two threads of each device share.
pub(super) struct Forwarding {
    devices: Vec<(Ipv4Addr, File)>,
    line: Mutex<Line>,
    lost_count: AtomicU64,
    sent_bytes: AtomicU64,
}

impl Forwarding {
    /// Forwards until the devices are deleted.
    pub(super) fn start(devices: Vec<(Ipv4Addr, File)>, line: Line) -> Arc<Self> {
        let forwarding = Arc::new(Self {
            devices,
            line: Mutex::new(line),
            lost_count: AtomicU64::new(0),
            sent_bytes: AtomicU64::new(0),
        });
        for index in 0..forwarding.devices.len() {
            let (sender, receiver) = mpsc::channel();
            let accepting = Arc::clone(&forwarding);
            let delivering = Arc::clone(&forwarding);
            thread::spawn(move || accepting.accept(&accepting.devices[index].1, &sender));
            thread::spawn(move || delivering.deliver(receiver));
        }
        forwarding
    }

    pub(super) fn set_line(&self, line: Line) {
        *self.line.lock().expect("no panic") = line;
    }

    pub(super) fn lost_count(&self) -> u64 {
        self.lost_count.load(Ordering::Relaxed)
    }

    pub(super) fn sent_bytes(&self) -> u64 {
        self.sent_bytes.load(Ordering::Relaxed)
    }

    /// Decides whether and when each packet of a device arrives.
    fn accept(&self, mut device: &File, under_way: &Sender<Packet>) {
        let random = RandomState::new();
        let mut buffer = [0; MTU];
        let mut free_at = Instant::now();
        for number in 0_u64.. {
            let size_bytes = match device.read(&mut buffer) {
                Ok(size_bytes) => size_bytes,
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(_) => return,
            };
            self.sent_bytes.fetch_add(size_bytes as u64, Ordering::Relaxed);
            let line = *self.line.lock().expect("no panic");
            let now = Instant::now();

            let is_lost = line.loss_per_mille > 0 && random.hash_one(number) % 1000 < line.loss_per_mille;
            if is_lost || free_at > now + QUEUE_TIME_MAX {
                self.lost_count.fetch_add(1, Ordering::Relaxed);
                continue;
            }

            free_at = free_at.max(now)
                + Duration::from_nanos(size_bytes as u64 * 1_000_000_000 / line.bytes_per_second);
            let packet =
                Packet { arrives_at: free_at + line.round_trip / 2, bytes: buffer[..size_bytes].to_vec() };
            under_way.send(packet).expect("the delivering thread ends after this one");
        }
    }

    fn deliver(&self, under_way: Receiver<Packet>) {
        for Packet { arrives_at, bytes } in under_way {
            if let Some(wait) = arrives_at.checked_duration_since(Instant::now()) {
                thread::sleep(wait.max(SLEEP_MIN));
            }
            if let Some(mut device) = self.destination(&bytes)
                && device.write_all(&bytes).is_err()
            {
                self.lost_count.fetch_add(1, Ordering::Relaxed);
            }
        }
    }

    /// The device with the destination address of an IPv4 packet.
    fn destination(&self, packet: &[u8]) -> Option<&File> {
        if packet.first()? >> 4 != 4 {
            return None;
        }
        let destination = packet.get(16..20)?;
        self.devices.iter().find(|(address, _)| address.octets() == destination).map(|(_, device)| device)
    }
}
