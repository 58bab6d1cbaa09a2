//! Two nodes of Ottla log in to each other with Kerberos, from a JAAS file.

use std::process::Command;

use anyhow::Result;

use super::LIMIT;
use super::lab::{ALICE, Lab, SERVICE, TOPIC};
use crate::harness::broker::{CLUSTER_ID, Kind, Volume};
use crate::harness::host::port::Port;
use crate::harness::process;
use crate::harness::servers::kdc;

pub(super) fn run(lab: &mut Lab<'_>) -> Result<()> {
    if lab.broker.kind() != Kind::Ottla {
        return Ok(());
    }
    let context = lab.context;
    let jaas_file = lab.broker.volume().file("jaas.conf");
    std::fs::write(&jaas_file, format!("KafkaServer {{\n{}\n}};\n", kdc::jaas_entry(&lab.keytab, SERVICE)))?;
    let ports = [Port::reserve()?, Port::reserve()?, Port::reserve()?];
    let [controller, first, second] = ports.each_ref().map(|port| format!("localhost:{}", port.number()));
    let start = |id, roles, listeners: &str, format_option| {
        let mut volume = Volume::new(context, &[])?;
        let listeners = format!("PLAINTEXT://{},{listeners}", volume.address());
        volume.configure(&[
            ("node.id", id),
            ("process.roles", roles),
            ("listeners", &listeners),
            ("advertised.listeners", &listeners),
            (
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,NODES:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            ),
            ("inter.broker.listener.name", "NODES"),
            ("controller.quorum.bootstrap.servers", &controller),
            // GSSAPI is the default of every key that names a mechanism.
            ("sasl.kerberos.service.name", "kafka"),
        ])?;

        let login_option = format!("-Djava.security.auth.login.config={}", jaas_file.display());
        volume.add_java_option(&login_option);
        volume.add_java_option(&lab.kdc.java_option());

        let mut format = Command::new(context.cli()?);
        format.args(["storage", "format", format_option, "-t", CLUSTER_ID, "-c"]).arg(volume.properties());
        format.env("KAFKA_OPTS", format!("{login_option} {}", lab.kdc.java_option()));
        process::run("storage format", &mut format, LIMIT)?.success("storage format")?;
        volume.start(context, Kind::Ottla)
    };
    let combined = start(
        "1",
        "broker,controller",
        &format!("NODES://{first},CONTROLLER://{controller}"),
        "--standalone",
    )?;
    let _broker = start("2", "broker", &format!("NODES://{second}"), "--no-initial-controllers")?;
    process::wait_for("the second broker to register", LIMIT, || {
        Ok((combined.probe()?.metadata(Some(&[]))?.brokers.len() == 2).then_some(()))
    })?;

    let file = lab.keytab_login(ALICE)?;
    std::fs::write(&file, format!("{}bootstrap.servers={second}\n", std::fs::read_to_string(&file)?))?;
    lab.ottla(
        &file,
        &format!("topics create {TOPIC} --replication-factor 2 --config min.insync.replicas=2"),
    )?;
    lab.check("a record is replicated over GSSAPI", lab.java.round_trip(&file));
    Ok(())
}
