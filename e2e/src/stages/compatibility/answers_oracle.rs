//! The stage `answers-oracle`: compares the responses to admin requests with Apache Kafka's.
//!
//! Two new brokers run side by side and get the requests of `e2e/oracle/answers/*.yaml` in order.
//! `AnswersOracle.java` compares the responses field by field. An intended difference has its reason in that file, and
//! fails the check once the responses are equal, so that the file stays accurate.

use anyhow::Result;

use crate::harness::broker::answers::{NO_RETENTION_CHECK, addresses, check, read};
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

/// Fewer partitions than by default, because each broker creates these topics while a request waits.
const SETTINGS: [(&str, &str); 4] = [
    NO_RETENTION_CHECK,
    ("share.coordinator.state.topic.num.partitions", "1"),
    ("offsets.topic.num.partitions", "4"),
    ("transaction.state.log.num.partitions", "2"),
];

/// Every request is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let mut requests = Vec::new();
    for file in ["requests", "share-groups", "streams-groups"] {
        requests.extend(read(context, &format!("answers/{file}.yaml"))?);
    }
    if context.broker_kind() == Kind::Kafka {
        requests.iter_mut().for_each(|request| request.static_in_ottla = None);
    }

    let mut checks = Checks::new();
    let kafka = Broker::start(context, Kind::Kafka, &SETTINGS)?;

    // With more threads, Ottla has more replica fetchers than Kafka, and so accepts a higher `num.replica.fetchers`.
    let mut volume = Volume::formatted(context, context.broker_kind(), &SETTINGS)?;
    volume.add_ottla_option("--worker-threads=2");
    let other = volume.start(context, context.broker_kind())?;

    check(context, &requests, [addresses(&kafka), addresses(&other)], &mut checks)?;
    checks.check("the broker's log", other.stop(&[]).map(drop));
    Ok(checks.tally())
}
