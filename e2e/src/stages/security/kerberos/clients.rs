//! Each client logs in with Kerberos, and `ottla` says why it cannot.

use std::path::Path;

use anyhow::{Result, ensure};

use super::LIMIT;
use super::realms::{ALICE, MAIN, Realms, TOPIC, trimmed};
use crate::harness::process;
use crate::harness::toolchains::{go, require};

pub(super) fn java_and_ottla(realms: &mut Realms<'_>) -> Result<()> {
    let alice = realms.keytab_login(ALICE)?;
    realms.check("the Java clients produce and consume", realms.java.round_trip(&alice));
    realms.check("ottla logs in with a keytab", list_topics(realms, &alice));
    realms.expect_error(
        "ACLs apply",
        realms.ottla(&alice, "topics create private"),
        "TOPIC_AUTHORIZATION_FAILED",
    );
    kinit(realms)?;
    let entry = "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;";
    realms.check("ottla logs in after kinit", list_topics(realms, &realms.client_file("GSSAPI", entry)?));
    Ok(())
}

/// Succeeds if `ottla` sees the topic of [`ALICE`].
pub(super) fn list_topics(realms: &Realms<'_>, file: &Path) -> Result<()> {
    let listed = realms.ottla(file, "topics list")?;
    ensure!(listed.split_whitespace().any(|word| word == TOPIC), "ottla listed `{listed}`");
    Ok(())
}

/// Replaces the ticket cache with a new ticket of [`ALICE`].
pub(super) fn kinit(realms: &Realms<'_>) -> Result<()> {
    let mut kinit = realms.kdc.command("kinit");
    kinit.arg("-kt").arg(realms.kdc.keytab(&[ALICE])?).arg(ALICE);
    process::run("kinit", &mut kinit, LIMIT)?.success("kinit").map(drop)
}

/// Writes and reads `value` with kcat and the ticket cache. The librdkafka of the other stages is built without GSSAPI.
pub(super) fn librdkafka(realms: &Realms<'_>, value: &str) -> Result<()> {
    let plugin = format!("/usr/lib/{}-linux-gnu/sasl2/libgssapiv2.so", std::env::consts::ARCH);
    require::debian_packages(&[("kcat", "/usr/bin/kcat"), ("libsasl2-modules-gssapi-mit", &plugin)])?;
    let kcat = |arguments: &[&str]| {
        let mut kcat = realms.kdc.command("kcat");
        kcat.args(["-b", &realms.address(MAIN), "-t", TOPIC, "-m", "60"]).args(arguments);
        for setting in [
            "security.protocol=SASL_PLAINTEXT",
            "sasl.kerberos.min.time.before.relogin=0",
            "broker.address.family=v4",
        ] {
            kcat.args(["-X", setting]);
        }
        trimmed("kcat", process::run_with_input("kcat", &mut kcat, process::input(value)?, LIMIT)?)
    };
    kcat(&["-P"])?;

    let read = kcat(&["-C", "-o", "-1", "-c", "1"])?;
    ensure!(read == value, "kcat read `{read}`");
    Ok(())
}

pub(super) fn others(realms: &mut Realms<'_>) -> Result<()> {
    realms.check("librdkafka produces and consumes", librdkafka(realms, "from librdkafka"));
    let module = realms.context.root().join("e2e/programs/kerberos/franz-go");
    let topic = format!("{TOPIC}.franz-go");
    realms.broker.create_topic(&topic, 1, &[])?;
    let mut program =
        realms.kdc.command(go::build("kerberos-franz-go", &module, &[module.join("main.go")], go::BUILD)?);
    program.arg(realms.address(MAIN)).arg(realms.kdc.keytab(&[ALICE])?).args([
        ALICE,
        &topic,
        "from franz-go",
    ]);
    let read = trimmed("franz-go", process::run("franz-go", &mut program, LIMIT)?);
    realms.expect("franz-go produces and consumes", read, "from franz-go");
    Ok(())
}

pub(super) fn errors(realms: &mut Realms<'_>) -> Result<()> {
    let expect = |realms: &Realms<'_>, cause: &str, file: &Path, text: &str| {
        let listed = realms.ottla(file, "topics list --request-timeout 5s");
        realms.expect_error(format_args!("ottla names {cause}"), listed, text);
    };
    let alice = realms.keytab_login(ALICE)?;
    let carol = realms.kdc.principal("carol");
    realms.kdc.add_principal(&carol, &[])?;
    let outdated = realms.keytab_login(&carol)?;
    realms.kdc.rotate_keys(&carol)?;
    expect(realms, "its own outdated key version", &outdated, "key version");
    realms.kdc.admin(&["delprinc", &carol])?;
    expect(realms, "an unknown client principal", &outdated, "does not know");

    let misnamed = alice.with_extension("misnamed");
    std::fs::write(&misnamed, std::fs::read_to_string(&alice)?.replace("name=kafka", "name=queue"))?;
    expect(realms, "an unknown service principal", &misnamed, "queue/localhost");

    realms.kdc.restart_with_clock("+20m", &realms.kdc.config())?;
    expect(realms, "clock skew", &alice, "clock");
    realms.kdc.stop();
    expect(realms, "an unreachable KDC", &alice, &realms.kdc.address().to_string());
    realms.kdc.resume()
}
