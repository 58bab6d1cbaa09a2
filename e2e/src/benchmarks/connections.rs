//! Many connections.

use anyhow::Result;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::cases::{TOPIC, mebibytes, reading};
use super::{Reading, Scale};
use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;

pub const CPU: &str = "broker CPU per connection";
pub const MEMORY: &str = "VmRSS with the connections";

/// Each connection sends ApiVersions and Metadata, and stays open.
pub fn connections(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let limit = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit })?;
    let broker = Broker::start(context, kind, &[])?;
    let count = 5000 / scale.divisor;
    broker.create_topic(TOPIC, 16, &[])?;

    let connect = |_| {
        let mut probe = broker.probe()?;
        probe.api_versions()?;
        probe.metadata(Some(&[TOPIC])).map(|_| probe)
    };
    if kind == Kind::Kafka {
        // Warms up the JIT compiler.
        (0..4 * count).try_for_each(|index| connect(index).map(drop))?;
    }

    let before = broker.cpu()?;
    let open: Vec<Probe> = (0..count).map(connect).collect::<Result<_>>()?;
    let cpu = broker.cpu()?.since(before).total();
    let memory = broker.memory()?;
    drop(open);
    broker.stop(&[])?.0.remove()?;
    Ok(vec![
        reading(CPU, "µs", cpu.as_secs_f64() * 1e6 / count as f64),
        reading(MEMORY, "MiB", mebibytes(memory.resident)),
    ])
}
