//! Two nodes of Ottla log in to each other with Kerberos, from a JAAS file.

use anyhow::Result;

use super::LIMIT;
use super::realms::{ALICE, Realms, SERVICE, TOPIC};
use crate::harness::broker::{CLUSTER_ID, Kind, Volume};
use crate::harness::host::port::Port;
use crate::harness::ottla::Ottla;
use crate::harness::servers::kdc;
use crate::harness::wait;

pub(super) fn run(realms: &mut Realms<'_>) -> Result<()> {
    if realms.broker.kind() != Kind::Ottla {
        return Ok(());
    }
    let context = realms.context;
    let jaas_file = realms.broker.volume().file("jaas.conf");
    std::fs::write(
        &jaas_file,
        format!("KafkaServer {{\n{}\n}};\n", kdc::jaas_entry(&realms.keytab, SERVICE)),
    )?;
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
        volume.add_java_option(&realms.kdc.java_option());

        Ottla::new(context)?
            .args(["storage", "format", format_option, "-t", CLUSTER_ID, "-c"])
            .arg(volume.properties())
            .env("KAFKA_OPTS", format!("{login_option} {}", realms.kdc.java_option()))
            .limit(LIMIT)
            .run()?;
        volume.start(context, Kind::Ottla)
    };
    let combined = start(
        "1",
        "broker,controller",
        &format!("NODES://{first},CONTROLLER://{controller}"),
        "--standalone",
    )?;
    let _broker = start("2", "broker", &format!("NODES://{second}"), "--no-initial-controllers")?;
    wait::until("the second broker to register", LIMIT, || {
        Ok((combined.probe()?.metadata(Some(&[]))?.brokers.len() == 2).then_some(()))
    })?;

    let file = realms.keytab_login(ALICE)?;
    std::fs::write(&file, format!("{}bootstrap.servers={second}\n", std::fs::read_to_string(&file)?))?;
    realms.ottla(
        &file,
        &format!("topics create {TOPIC} --replication-factor 2 --config min.insync.replicas=2"),
    )?;
    realms.check("a record is replicated over GSSAPI", realms.java.round_trip(&file));
    Ok(())
}
