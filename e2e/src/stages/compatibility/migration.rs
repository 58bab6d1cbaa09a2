//! The stage `migration`: a cluster that Apache Kafka has formatted with its default levels becomes Ottla's, node by node
//! and under load, and then Kafka's again. With Kafka 4.4, each side also takes over what only that release can store.

mod dead_letters;
mod metadata;
mod racks;

use anyhow::Result;

use crate::harness::broker::Kind;
use crate::harness::broker::kafka::Release;
use crate::harness::clients::share;
use crate::harness::cluster::DISK_BYTES;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::workload::{TOPIC, Workload};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

/// Controllers log in as a super user, because nobody else is authorized before the metadata is loaded.
const SETTINGS: &str = "default.replication.factor=3
min.insync.replicas=2
broker.rack=zone-{id}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
super.users=User:node
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
    username=node password=secret user_node=secret;
log.cleaner.dedupe.buffer.size=4194304
";
const THERE_AND_BACK: [Kind; 2] = [Kind::Ottla, Kind::Kafka];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let share_settings = share::SETTINGS.map(|(key, value)| format!("{key}={value}\n")).concat();
    let settings = &format!("{SETTINGS}{share_settings}");

    // With static voters, only Kafka 4.4 has a snapshot at offset 0.
    for (release, voters) in [(Release::Oracle, Voters::Static), (Release::Previous, Voters::Dynamic)] {
        let plan = Plan { kind: Kind::Kafka, settings, voters, has_node_tls: false, disk_bytes: DISK_BYTES };
        let mut cluster = Cluster::start_release(context, &plan, release)?;

        let name = format!("Kafka {} to Ottla and back", release.name());
        let mut has_passed = checks.check(name, migrate(context, &mut cluster, release));
        if has_passed && release == Release::Oracle {
            has_passed =
                checks.check("a record in Archiving", dead_letters::hand_over(context, &mut cluster));
        }

        if !has_passed {
            for member in &cluster.members {
                println!("node {}:\n{}", member.host.number, process::tail(&member.log()?, 30));
            }
        }
    }
    Ok(checks.tally())
}

fn migrate(context: &Context, cluster: &mut Cluster, release: Release) -> Result<()> {
    cluster.create_topic(TOPIC, 3)?;
    let workload = Workload::start(context, &cluster.network, &cluster.bootstrap())?;
    workload.wait_for_progress()?;

    for next in THERE_AND_BACK {
        let closed_topic = format!("closed-before-{next}");
        if release == Release::Oracle {
            metadata::write(cluster, &closed_topic)?;
        }

        for node in [1, 2, 3] {
            cluster.replace(&[node], next, context)?;
            workload.wait_for_progress()?;
        }

        if release == Release::Oracle {
            metadata::check(cluster, &closed_topic)?;
            racks::check(context, cluster, &format!("nearby-on-{next}"))?;
        }
    }

    println!("  the consumer has all {} acknowledged records", workload.finish()?.count());
    Ok(())
}
