//! The service's keys change while the broker runs: their versions and their encryption types.

use anyhow::{Result, ensure};

use super::lab::{ALICE, Lab, SERVICE};
use super::logins::{ADMITTED, REFUSED};
use super::{LIMIT, clients};
use crate::harness::broker::Kind;
use crate::harness::process;
use crate::harness::servers::kdc::AES_TYPES;

/// Waits until the broker has the service's current keys, which are in its keytab.
fn await_reload(lab: &Lab<'_>) -> Result<()> {
    lab.remember_keys()?;
    process::wait_for_slowly("the broker to reload its keytab", LIMIT, || {
        Ok((lab.present(lab.ticket()?)? == ADMITTED).then_some(()))
    })
}

/// Leaves the broker with only the service's current keys.
fn replace_keytab(lab: &Lab<'_>) -> Result<()> {
    std::fs::rename(lab.kdc.keytab(&[SERVICE])?, &lab.keytab)?;
    await_reload(lab)
}

pub(super) fn versions(lab: &mut Lab<'_>) -> Result<()> {
    let old = [lab.ticket()?, lab.ticket()?];
    lab.kdc.rotate_keys(SERVICE)?;
    lab.expect("a key version that the keytab does not have yet", lab.present(lab.ticket()?), REFUSED);
    let listed = lab.ottla(&lab.keytab_login(ALICE)?, "topics list");
    lab.expect_error("ottla names the key version that the broker lacks", listed, "key version 2");

    lab.kdc.export(&[SERVICE], &lab.keytab)?;
    await_reload(lab)?;
    lab.expect("an old key version that the keytab still has", lab.present(old[0]), ADMITTED);

    lab.kdc.rotate_keys(SERVICE)?;
    replace_keytab(lab)?;
    lab.expect("an old key version that was removed from the keytab", lab.present(old[1]), REFUSED);
    Ok(())
}

/// The client's key, the ticket and the session key all have the type.
pub(super) fn encryption_types(lab: &mut Lab<'_>) -> Result<()> {
    for name in AES_TYPES {
        for principal in [SERVICE, ALICE] {
            lab.kdc.admin(&["cpw", "-randkey", "-e", name, principal])?;
        }
        lab.kdc.admin(&["setstr", SERVICE, "session_enctypes", name])?;
        replace_keytab(lab)?;
        let mutual = lab.java.prepare(&lab.kdc, ALICE, SERVICE, true)?;
        lab.expect(format_args!("Java with {name} and mutual authentication"), lab.present(mutual), ADMITTED);
        lab.check(format_args!("ottla with {name}"), clients::list_topics(lab, &lab.keytab_login(ALICE)?));
        clients::kinit(lab)?;
        lab.check(format_args!("librdkafka with {name}"), clients::librdkafka(lab, name));
    }
    Ok(())
}

pub(super) fn rc4(lab: &mut Lab<'_>) -> Result<()> {
    lab.kdc.add_principal("legacy", &["-e", "arcfour-hmac"])?;
    let listed = lab.ottla(&lab.keytab_login(&lab.kdc.principal("legacy"))?, "topics list");
    lab.expect_error("ottla refuses a keytab with only RC4 by name", listed, "rc4");

    // The broker gets the RC4 key together with a later AES key, which shows when it has reloaded them.
    lab.kdc.admin(&["cpw", "-randkey", "-e", "arcfour-hmac", SERVICE])?;
    lab.kdc.export(&[SERVICE], &lab.keytab)?;
    let ticket = lab.ticket()?;
    lab.kdc.rotate_keys(SERVICE)?;
    lab.kdc.export(&[SERVICE], &lab.keytab)?;
    await_reload(lab)?;
    let logged = lab.broker.log()?.len();
    lab.expect("a ticket encrypted with RC4", lab.present(ticket), REFUSED);
    let is_named = lab.broker.log()?[logged..].to_lowercase().contains("rc4");
    ensure!(is_named || lab.broker.kind() == Kind::Kafka, "the broker's log does not name RC4");
    Ok(())
}
