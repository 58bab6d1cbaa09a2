//! Tests framing of arbitrarily split input, and queueing when request memory is scarce. Runs in virtual time.

use futures::FutureExt;
use sim::{SimEnv, World};
use tokio::sync::mpsc;

use super::*;

/// The request memory of these tests: half of it for small frames, half for large ones.
const MEMORY_BYTES: usize = 8 << 20;
const BUFFER_BYTES_MAX: usize = 32 << 10;
const UNCOUNTED_BYTES_MAX: usize = 4 << 10;
const LARGE: usize = 3 << 20;
const SMALL: usize = 64 << 10;
const FRAME_BYTES_MAX: usize = 100 << 20;

/// Yields the chunks sent to it, and end of stream once the sender is dropped.
struct Pieces {
    source: mpsc::UnboundedReceiver<Bytes>,
    piece: Bytes,
}

impl ConnReader for Pieces {
    async fn read(&mut self, buffer: &mut BytesMut) -> io::Result<usize> {
        if self.piece.is_empty() {
            self.piece = self.source.recv().await.unwrap_or_default();
        }
        let count = self.piece.len().min(buffer.capacity() - buffer.len());
        buffer.extend_from_slice(&self.piece.split_to(count));
        Ok(count)
    }
}

struct Peer {
    wire: mpsc::UnboundedSender<Bytes>,
    frames: FrameReader<SimEnv, Pieces>,
}

impl Peer {
    fn new(env: &SimEnv, memory: &RequestMemory) -> Self {
        let (wire, source) = mpsc::unbounded_channel();
        let reader = Pieces { source, piece: Bytes::new() };
        let mut frames = FrameReader::new(env.clone(), reader, memory.clone(), 0, &MemoryConfig::default());
        frames.set_authenticated(FRAME_BYTES_MAX, Box::new(|_| Budget::Clients));
        Self { wire, frames }
    }

    fn send(&self, bytes: &[u8]) {
        self.wire.send(Bytes::copy_from_slice(bytes)).unwrap();
    }

    /// Sends a frame's length prefix and only `sent` of its bytes.
    fn announce(&self, frame_size: usize, sent: usize) {
        let mut bytes = frame(sent);
        bytes[..4].copy_from_slice(&(frame_size as i32).to_be_bytes());
        self.send(&bytes);
    }

    /// Polls for the next frame once.
    fn try_next(&mut self) -> Option<Result<Option<Frame>, FrameError>> {
        self.frames.next_frame().now_or_never()
    }

    fn takes(&mut self, frame_size: usize) -> Frame {
        let taken = self.try_next().expect("the frame is ready").unwrap().expect("a frame");
        assert_eq!(taken.bytes.len(), frame_size);
        taken
    }

    fn waits(&mut self) {
        assert!(self.try_next().is_none(), "it must wait");
    }
}

/// A Produce frame of this size, with its length.
fn frame(frame_size: usize) -> Vec<u8> {
    let mut bytes = (frame_size as i32).to_be_bytes().to_vec();
    bytes.extend_from_slice(&ApiKey::Produce.key().to_be_bytes());
    bytes.extend((2..frame_size).map(|index| (index ^ (index >> 8) ^ frame_size) as u8));
    bytes
}

/// Runs a scenario in which no frame can be read ahead.
fn check(scenario: impl AsyncFnOnce(SimEnv, RequestMemory)) {
    check_with(0, scenario);
}

fn check_with(arriving_request_bytes: usize, scenario: impl AsyncFnOnce(SimEnv, RequestMemory)) {
    let world = World::new(1);
    let env = world.host("node").boot();
    let memory =
        RequestMemory::new(MEMORY_BYTES, &MemoryConfig { arriving_request_bytes, ..MemoryConfig::default() });
    world.block_on(scenario(env, memory.clone()));
    assert!(memory.views().iter().all(|pool| pool.used_bytes == 0), "all memory is released");
}

/// Together the slow frames are several times as large as all pools.
#[test]
fn slow_senders_delay_no_quick_frame_and_all_complete() {
    check_with(16 << 20, async |env, memory| {
        let bytes = frame(1 << 20);
        let slow = (0..60).map(async |_| {
            let mut peer = Peer::new(&env, &memory);
            let wire = peer.wire.clone();
            let pieces = bytes.chunks(20_000);
            let sending = async {
                for piece in pieces {
                    wire.send(Bytes::copy_from_slice(piece)).unwrap();
                    env.sleep(Duration::from_millis(400)).await;
                }
            };
            let reading =
                async { assert!(peer.frames.next_frame().await.unwrap().unwrap().bytes == bytes[4..]) };
            futures::join!(sending, reading);
        });

        let quick = async {
            let mut peer = Peer::new(&env, &memory);
            for frame_size in [100_000, 1 << 20].repeat(15) {
                env.sleep(Duration::from_secs(1)).await;
                peer.send(&frame(frame_size));
                assert!(peer.takes(frame_size).bytes == frame(frame_size)[4..]);
            }
        };
        futures::join!(futures::future::join_all(slow), quick);
    });
}

#[test]
fn frames_of_all_sizes_in_pieces_of_all_sizes() {
    for seed in 0..20 {
        let world = World::new(seed);
        let env = world.host("node").boot();
        let memory = RequestMemory::new(MEMORY_BYTES, &MemoryConfig::default());
        let mut peer = Peer::new(&env, &memory);
        let sizes_max = [3, 100, BUFFER_BYTES_MIN, 2 * UNCOUNTED_BYTES_MAX, 2 * BUFFER_BYTES_MAX, LARGE];
        let draw = |max: usize| world.random(|rng| rng.below(max as u64) as usize);
        let mut sent = Vec::new();
        let mut bytes = Vec::new();
        for _ in 0..60 {
            let mut frame_size = draw(sizes_max[draw(sizes_max.len())]);
            if draw(4) == 0 {
                // Around the edge between the shared buffer and buffers of their own.
                frame_size = BUFFER_BYTES_MAX - 8 + draw(16);
            }
            let mut frame = frame(frame_size.max(2));
            // A Produce, a Fetch, or neither.
            frame[5] = draw(3) as u8;
            bytes.extend_from_slice(&frame);
            sent.push(frame.split_off(4));
        }

        let mut rest = &bytes[..];
        while !rest.is_empty() {
            let piece_max = [7, 500, 40_000, 1 << 20][draw(4)];
            let (piece, behind) = rest.split_at((1 + draw(piece_max)).min(rest.len()));
            peer.send(piece);
            rest = behind;
        }

        drop(peer.wire);
        world.block_on(async {
            for (index, expected) in sent.iter().enumerate() {
                let frame = peer.frames.next_frame().await.unwrap().expect("as many frames as were sent");
                assert!(frame.bytes == expected[..], "frame {index} of seed {seed} differs");
            }
            assert!(peer.frames.next_frame().await.unwrap().is_none());
        });
        assert_eq!(memory.free_bytes(), MEMORY_BYTES);
    }
}

#[test]
fn large_frames_that_arrive_together_do_not_wait_for_each_other() {
    check(async |env, memory| {
        let mut peers: Vec<Peer> = (0..8).map(|_| Peer::new(&env, &memory)).collect();
        let bytes = frame(LARGE);
        // All arrive at the same rate, and together far exceed the memory.
        let mut taken = 0;
        for piece in bytes.chunks(256 << 10) {
            for peer in &mut peers {
                peer.send(piece);
                taken += usize::from(peer.try_next().is_some());
            }
        }

        // Each completed frame admits the next.
        for _ in 0..peers.len() {
            taken += peers.iter_mut().filter_map(Peer::try_next).count();
        }
        assert_eq!(taken, peers.len());
    });
}

#[test]
fn length_prefixes_alone_reserve_no_memory() {
    check(async |env, memory| {
        let mut idle: Vec<Peer> = (0..500).map(|_| Peer::new(&env, &memory)).collect();
        for (index, peer) in idle.iter_mut().enumerate() {
            peer.announce([SMALL, 1 << 20, LARGE, FRAME_BYTES_MAX][index % 4], 100);
            peer.waits();
        }
        assert_eq!(memory.free_bytes(), MEMORY_BYTES, "an announcement costs nothing");
        for frame_size in [SMALL, LARGE] {
            let mut peer = Peer::new(&env, &memory);
            peer.send(&frame(frame_size));
            peer.takes(frame_size);
        }
    });
}

#[test]
fn large_frames_keep_no_small_one_waiting() {
    check(async |env, memory| {
        let mut large: Vec<Peer> = (0..4).map(|_| Peer::new(&env, &memory)).collect();
        for peer in &mut large {
            peer.announce(LARGE, LARGE - 1);
            peer.waits();
        }
        let mut peer = Peer::new(&env, &memory);
        peer.send(&frame(SMALL));
        peer.takes(SMALL);
    });
}

#[test]
fn a_stalled_frame_fails_when_others_wait_for_its_memory() {
    check(async |env, memory| {
        let mut stalled = Peer::new(&env, &memory);
        stalled.announce(LARGE, BUFFER_BYTES_MAX);
        stalled.waits();
        // No other frame needs the memory, so it may arrive slowly.
        let ended = env::timeout(&env, Duration::from_secs(60), stalled.frames.next_frame()).await;
        assert!(ended.is_none(), "{ended:?}");

        let mut other = Peer::new(&env, &memory);
        other.send(&frame(LARGE));
        other.waits();
        let ended = env::timeout(&env, 3 * STALL_MAX, stalled.frames.next_frame()).await;
        assert!(matches!(ended, Some(Err(FrameError::TooSlow { .. }))), "{ended:?}");
        drop(stalled);
        other.takes(LARGE);
    });
}

#[test]
fn a_frame_at_the_minimum_rate_does_not_fail() {
    check(async |env, memory| {
        let mut slow = Peer::new(&env, &memory);
        slow.announce(LARGE, BUFFER_BYTES_MAX);
        slow.waits();

        let mut other = Peer::new(&env, &memory);
        other.send(&frame(LARGE));
        other.waits();

        let wire = slow.wire.clone();
        let sending = async {
            for _ in 0..20 {
                env.sleep(STALL_MAX / 3).await;
                wire.send(Bytes::from(vec![0; RATE_MIN.bytes / 2])).unwrap();
            }
        };
        let ended = futures::future::select(Box::pin(slow.frames.next_frame()), Box::pin(sending)).await;
        assert!(matches!(ended, futures::future::Either::Right(_)));
    });
}

#[test]
fn a_queue_of_stalled_frames_is_cleared_soon() {
    check(async |env, memory| {
        let peers: Vec<Peer> = (0..12).map(|_| Peer::new(&env, &memory)).collect();
        let (stalled, sending) = peers.split_at(10);
        stalled.iter().for_each(|peer| peer.announce(LARGE, 2 * BUFFER_BYTES_MAX));

        // This one has only filled its socket's buffer, and needs time for the rest.
        sending[0].announce(LARGE, 3 * BUFFER_BYTES_MAX);
        sending[1].send(&frame(LARGE));

        let wire = sending[0].wire.clone();
        let started = env.now();
        let rest = async {
            env.sleep(STALL_MAX * 2).await;
            wire.send(Bytes::from(vec![0; LARGE - 3 * BUFFER_BYTES_MAX])).unwrap();
        };
        let frames = peers.into_iter().map(async |mut peer| peer.frames.next_frame().await.is_ok());
        let (are_read, ()) = futures::join!(futures::future::join_all(frames), rest);
        assert_eq!(are_read, [&[false; 10][..], &[true; 2]].concat());
        assert!(env.now().saturating_since(started) < 3 * STALL_MAX);
    });
}

/// A fast start does not excuse a later stall.
#[test]
fn a_frame_that_stalls_just_before_its_end_fails() {
    check(async |env, memory| {
        let mut stalled = Peer::new(&env, &memory);
        stalled.announce(LARGE, LARGE - 1);
        stalled.waits();
        let mut other = Peer::new(&env, &memory);
        other.send(&frame(LARGE));
        other.waits();
        let ended = env::timeout(&env, 3 * STALL_MAX, stalled.frames.next_frame()).await;
        assert!(matches!(ended, Some(Err(FrameError::TooSlow { .. }))), "{ended:?}");
        drop(stalled);
        other.takes(LARGE);
    });
}

#[test]
fn a_slow_frame_keeps_its_memory_without_contention() {
    check(async |env, memory| {
        let mut slow = Peer::new(&env, &memory);
        slow.announce(MEMORY_BYTES / 2, BUFFER_BYTES_MAX);
        slow.waits();
        assert_eq!(memory.free_bytes(), MEMORY_BYTES / 2, "it has the whole part");
        let ended = env::timeout(&env, Duration::from_secs(60), slow.frames.next_frame()).await;
        assert!(ended.is_none(), "{ended:?}");
    });
}

/// Reading pauses while the client does not read its responses. The next frame must not hold its memory that long.
#[test]
fn a_stalled_frame_fails_while_reading_is_paused() {
    check(async |env, memory| {
        let mut unread = Peer::new(&env, &memory);
        unread.announce(LARGE, BUFFER_BYTES_MAX);
        unread.waits();

        let ended = env::timeout(&env, Duration::from_secs(60), unread.frames.stalled()).await;
        assert!(ended.is_none(), "nobody waits: {ended:?}");
        let mut other = Peer::new(&env, &memory);
        other.send(&frame(LARGE));
        other.waits();

        let ended = env::timeout(&env, 3 * STALL_MAX, unread.frames.stalled()).await;
        assert!(matches!(ended, Some(FrameError::TooSlow { .. })), "{ended:?}");
        drop(unread);
        other.takes(LARGE);
    });
}

/// Memory granted to a paused connection passes to the next in the queue.
#[test]
fn a_paused_connection_releases_its_reservation() {
    check(async |env, memory| {
        let mut first = Peer::new(&env, &memory);
        first.send(&frame(LARGE));
        let held = first.takes(LARGE);
        let [mut unread, mut other] = [(); 2].map(|()| Peer::new(&env, &memory));
        for peer in [&mut unread, &mut other] {
            peer.send(&frame(LARGE));
            peer.waits();
        }

        drop(held);
        let ended = env::timeout(&env, 3 * STALL_MAX, unread.frames.stalled()).await;
        assert!(ended.is_none(), "{ended:?}");

        let held = other.takes(LARGE);
        unread.waits();
        drop(held);
        unread.takes(LARGE);
    });
}

#[test]
fn holders_are_notified_of_contention_one_at_a_time() {
    check(async |env, memory| {
        const HOLDER_COUNT: usize = 4;
        let frame_size = MEMORY_BYTES / 2 / HOLDER_COUNT;
        let mut held = Vec::new();
        for _ in 0..HOLDER_COUNT {
            let mut peer = Peer::new(&env, &memory);
            peer.send(&frame(frame_size));
            held.push(peer.takes(frame_size).share);
        }

        assert!(held[0].release_requested().now_or_never().is_none());
        let mut requested: Vec<_> = held.iter().map(|share| Box::pin(share.release_requested())).collect();
        for requested in &mut requested {
            assert!(futures::poll!(requested).is_pending());
        }

        let mut other = Peer::new(&env, &memory);
        other.send(&frame(2 * frame_size));
        other.waits();

        // Clones are one share, and the first holder releases it before the second is notified.
        for (index, share) in held.iter().enumerate() {
            let is_needed = futures::poll!(&mut requested[index]).is_ready();
            assert_eq!(is_needed, index < 2, "{index}");
            if is_needed {
                share.clone().release();
                other.try_next().into_iter().for_each(|taken| drop(taken.unwrap().unwrap().share));
            }
        }
        assert!(!held[3].is_needed());
    });
}

#[test]
fn a_waiting_frame_keeps_its_queue_position() {
    check(async |env, memory| {
        let mut first = Peer::new(&env, &memory);
        first.send(&frame(LARGE));
        let held = first.takes(LARGE);
        let mut peers: Vec<Peer> = (0..2).map(|_| Peer::new(&env, &memory)).collect();
        for peer in &mut peers {
            peer.send(&frame(LARGE));
            peer.waits();
        }

        // Interrupting the wait, as a ready response does, keeps the connection's position in the queue.
        peers[0].waits();
        drop(held);
        peers[1].waits();

        let held = peers[0].takes(LARGE);
        drop(held);
        peers[1].takes(LARGE);
    });
}

#[test]
fn requests_count_by_what_they_hold() {
    let held_bytes =
        |frame_size, api_key| FrameCosts::new(&MemoryConfig::default()).for_request(frame_size, api_key);
    assert_eq!(held_bytes(UNCOUNTED_BYTES_MAX, ApiKey::Metadata.key()), 0);
    assert_eq!(held_bytes(BUFFER_BYTES_MAX, ApiKey::Produce.key()), 0);
    assert_eq!(held_bytes(SMALL, ApiKey::Produce.key()), SMALL);
    // Decoded, a Fetch may be larger than its frame.
    assert!(held_bytes(UNCOUNTED_BYTES_MAX + 1, ApiKey::Fetch.key()) > 4 * UNCOUNTED_BYTES_MAX);

    check(async |env, memory| {
        let frame_size = 20 << 10;
        let mut request = frame(frame_size);
        request[4..6].copy_from_slice(&ApiKey::Fetch.key().to_be_bytes());

        let mut peer = Peer::new(&env, &memory);
        let mut held = Vec::new();
        while memory.for_frame(Budget::Clients, frame_size).free_bytes() > held_bytes(frame_size, 1) {
            peer.send(&request);
            held.push(peer.takes(frame_size));
        }

        assert!((30..60).contains(&held.len()), "{}", held.len());
        peer.send(&request);
        peer.waits();
        held.clear();
        peer.takes(frame_size);
    });
}

#[test]
fn frames_beyond_the_limit_are_refused_before_they_arrive() {
    check(async |env, memory| {
        for announced in [FRAME_BYTES_MAX as i32 + 1, -1, i32::MIN] {
            let mut peer = Peer::new(&env, &memory);
            peer.send(&announced.to_be_bytes());
            assert!(matches!(peer.try_next(), Some(Err(FrameError::TooLarge { .. }))));
        }
        let mut peer = Peer::new(&env, &memory);
        peer.announce(SMALL, SMALL - 1);
        drop(peer.wire);
        assert!(matches!(peer.frames.next_frame().await, Err(FrameError::Truncated)));
    });
}
