//! How often 32 worker threads wait for the locks that partitions share. Only Ottla counts that.
//!
//! On two cores only two threads run at a time, so a thread mostly waits when the lock's holder was preempted. The
//! counts do not show how throughput scales with cores, nor the cost of shared counters and of the memory pools' locks.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::cases::{TOPIC, reading};
use super::{Reading, Scale};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::{batch, http};
use crate::harness::context::Context;

const WORKER_COUNT: i32 = 32;
const FETCH: i16 = 1;

pub fn lock_waits(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    if kind == Kind::Kafka {
        return Ok(Vec::new());
    }

    let mut volume = Volume::formatted(context, kind, &[])?;
    volume.configure(&[("ottla.http.listener", &volume.http_address().to_string())])?;
    volume.add_ottla_option(&format!("--worker-threads={WORKER_COUNT}"));

    let broker = volume.start(context, kind)?;
    broker.create_topic(TOPIC, WORKER_COUNT, &[])?;
    let deadline = Instant::now() + Duration::from_secs(20) / u32::try_from(scale.divisor)?;
    let requests = std::thread::scope(|scope| {
        let broker = &broker;
        let clients: Vec<_> =
            (0..WORKER_COUNT).map(|index| scope.spawn(move || load(broker, index, deadline))).collect();
        clients
            .into_iter()
            .map(|client| client.join().ok().context("a client panicked")?)
            .sum::<Result<u64>>()
    })?;

    let metrics = http::get(broker.volume().http_address(), "/metrics")?;
    broker.stop(&[])?.0.remove()?;
    let per_million = |lock: &str| {
        let series = format!("ottla_lock_waits_total{{lock=\"{lock}\"}} ");
        let count = metrics.lines().find_map(|line| line.strip_prefix(&series)?.parse::<f64>().ok());
        count.map(|count| count * 1e6 / requests as f64).with_context(|| format!("there is no {series}"))
    };

    Ok(vec![
        reading("requests", "", requests as f64),
        reading("waits for the open files", "per million requests", per_million("open_files")?),
        reading("waits for the fetch sessions", "per million requests", per_million("fetch_sessions")?),
    ])
}

/// Writes a record and fetches it in a session, again and again. Returns the number of requests.
fn load(broker: &Broker, partition: i32, deadline: Instant) -> Result<u64> {
    let mut probe = broker.probe()?;
    let record = batch::batch(0, &[&[0; 100]]);
    let mut session = 0;
    let mut epoch = 0;
    while epoch == 0 || Instant::now() < deadline {
        let offset = probe.produce(TOPIC, partition, &record)?;
        let response = probe.request(FETCH, 7, &fetch_body([session, epoch], partition, offset))?;
        // The throttle time, the error code and the session id.
        session = i32::from_be_bytes(response.get(6..10).context("the response is too short")?.try_into()?);
        ensure!(response[4..6] == [0, 0] && session != 0, "the fetch has no session");
        epoch += 1;
    }
    Ok(2 * u64::try_from(epoch)?)
}

/// Fetch v7 of one partition, without a wait.
fn fetch_body(session: [i32; 2], partition: i32, offset: i64) -> Vec<u8> {
    let ints = |values: &[i32]| values.iter().flat_map(|value| value.to_be_bytes()).collect::<Vec<u8>>();
    let limits = ints(&[-1, 0, 0, 1 << 20]);
    let isolation = vec![0];
    let topic =
        [&ints(&[1])[..], &(TOPIC.len() as i16).to_be_bytes(), TOPIC.as_bytes(), &ints(&[1, partition])]
            .concat();
    let offsets = [offset, -1].map(i64::to_be_bytes).concat();
    [limits, isolation, ints(&session), topic, offsets, ints(&[1 << 20, 0])].concat()
}
