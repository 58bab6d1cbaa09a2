//! Each client logs in with Kerberos, and `ottla` says why it cannot.

use std::path::Path;

use anyhow::{Result, ensure};

use super::LIMIT;
use super::lab::{ALICE, Lab, MAIN, TOPIC, trimmed};
use crate::harness::process;
use crate::harness::toolchains::{go, require};

pub(super) fn java_and_ottla(lab: &mut Lab<'_>) -> Result<()> {
    let alice = lab.keytab_login(ALICE)?;
    lab.check("the Java clients produce and consume", lab.java.round_trip(&alice));
    lab.check("ottla logs in with a keytab", list_topics(lab, &alice));
    lab.expect_error("ACLs apply", lab.ottla(&alice, "topics create private"), "TOPIC_AUTHORIZATION_FAILED");
    kinit(lab)?;
    let entry = "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;";
    lab.check("ottla logs in after kinit", list_topics(lab, &lab.client_file("GSSAPI", entry)?));
    Ok(())
}

/// Succeeds if `ottla` sees the topic of [`ALICE`].
pub(super) fn list_topics(lab: &Lab<'_>, file: &Path) -> Result<()> {
    let listed = lab.ottla(file, "topics list")?;
    ensure!(listed.split_whitespace().any(|word| word == TOPIC), "ottla listed `{listed}`");
    Ok(())
}

/// Replaces the ticket cache with a new ticket of [`ALICE`].
pub(super) fn kinit(lab: &Lab<'_>) -> Result<()> {
    let mut kinit = lab.kdc.command("kinit");
    kinit.arg("-kt").arg(lab.kdc.keytab(&[ALICE])?).arg(ALICE);
    process::run("kinit", &mut kinit, LIMIT)?.success("kinit").map(drop)
}

/// Writes and reads `value` with kcat and the ticket cache. The librdkafka of the other stages is built without GSSAPI.
pub(super) fn librdkafka(lab: &Lab<'_>, value: &str) -> Result<()> {
    let plugin = format!("/usr/lib/{}-linux-gnu/sasl2/libgssapiv2.so", std::env::consts::ARCH);
    require::debian_packages(&[("kcat", "/usr/bin/kcat"), ("libsasl2-modules-gssapi-mit", &plugin)])?;
    let kcat = |arguments: &[&str]| {
        let mut kcat = lab.kdc.command("kcat");
        kcat.args(["-b", &lab.address(MAIN), "-t", TOPIC, "-m", "60"]).args(arguments);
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

pub(super) fn others(lab: &mut Lab<'_>) -> Result<()> {
    lab.check("librdkafka produces and consumes", librdkafka(lab, "from librdkafka"));
    let module = lab.context.root().join("e2e/kerberos/franz-go");
    let topic = format!("{TOPIC}.franz-go");
    lab.broker.create_topic(&topic, 1, &[])?;
    let mut program =
        lab.kdc.command(go::build("kerberos-franz-go", &module, &[module.join("main.go")], go::BUILD)?);
    program.arg(lab.address(MAIN)).arg(lab.kdc.keytab(&[ALICE])?).args([ALICE, &topic, "from franz-go"]);
    let read = trimmed("franz-go", process::run("franz-go", &mut program, LIMIT)?);
    lab.expect("franz-go produces and consumes", read, "from franz-go");
    Ok(())
}

pub(super) fn errors(lab: &mut Lab<'_>) -> Result<()> {
    let expect = |lab: &Lab<'_>, cause: &str, file: &Path, text: &str| {
        let listed = lab.ottla(file, "topics list --request-timeout 5s");
        lab.expect_error(format_args!("ottla names {cause}"), listed, text);
    };
    let alice = lab.keytab_login(ALICE)?;
    let carol = lab.kdc.principal("carol");
    lab.kdc.add_principal(&carol, &[])?;
    let outdated = lab.keytab_login(&carol)?;
    lab.kdc.rotate_keys(&carol)?;
    expect(lab, "its own outdated key version", &outdated, "key version");
    lab.kdc.admin(&["delprinc", &carol])?;
    expect(lab, "an unknown client principal", &outdated, "does not know");

    let misnamed = alice.with_extension("misnamed");
    std::fs::write(&misnamed, std::fs::read_to_string(&alice)?.replace("name=kafka", "name=queue"))?;
    expect(lab, "an unknown service principal", &misnamed, "queue/localhost");

    lab.kdc.restart_with_clock("+20m", &lab.kdc.config())?;
    expect(lab, "clock skew", &alice, "clock");
    lab.kdc.stop();
    expect(lab, "an unreachable KDC", &alice, &lab.kdc.address().to_string());
    lab.kdc.resume()
}
