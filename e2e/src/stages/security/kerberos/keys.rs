//! The service's keys change while the broker runs: their versions and their encryption types.

use anyhow::{Result, ensure};

use super::logins::{ADMITTED, REFUSED};
use super::realms::{ALICE, Realms, SERVICE};
use super::{LIMIT, clients};
use crate::harness::broker::Kind;
use crate::harness::servers::kdc::AES_TYPES;
use crate::harness::wait;

/// Waits until the broker has the service's current keys, which are in its keytab.
fn await_reload(realms: &Realms<'_>) -> Result<()> {
    realms.remember_keys()?;
    wait::until_slowly("the broker to reload its keytab", LIMIT, || {
        Ok((realms.present(realms.ticket()?)? == ADMITTED).then_some(()))
    })
}

/// Leaves the broker with only the service's current keys.
fn replace_keytab(realms: &Realms<'_>) -> Result<()> {
    std::fs::rename(realms.kdc.keytab(&[SERVICE])?, &realms.keytab)?;
    await_reload(realms)
}

pub(super) fn versions(realms: &mut Realms<'_>) -> Result<()> {
    let old = [realms.ticket()?, realms.ticket()?];
    realms.kdc.rotate_keys(SERVICE)?;
    realms.expect(
        "a key version that the keytab does not have yet",
        realms.present(realms.ticket()?),
        REFUSED,
    );
    let listed = realms.ottla(&realms.keytab_login(ALICE)?, "topics list");
    realms.expect_error("ottla names the key version that the broker lacks", listed, "key version 2");

    realms.kdc.export(&[SERVICE], &realms.keytab)?;
    await_reload(realms)?;
    realms.expect("an old key version that the keytab still has", realms.present(old[0]), ADMITTED);

    realms.kdc.rotate_keys(SERVICE)?;
    replace_keytab(realms)?;
    realms.expect("an old key version that was removed from the keytab", realms.present(old[1]), REFUSED);
    Ok(())
}

/// The client's key, the ticket and the session key all have the type.
pub(super) fn encryption_types(realms: &mut Realms<'_>) -> Result<()> {
    for name in AES_TYPES {
        for principal in [SERVICE, ALICE] {
            realms.kdc.admin(&["cpw", "-randkey", "-e", name, principal])?;
        }
        realms.kdc.admin(&["setstr", SERVICE, "session_enctypes", name])?;
        replace_keytab(realms)?;
        let mutual = realms.java.prepare(&realms.kdc, ALICE, SERVICE, true)?;
        realms.expect(
            format_args!("Java with {name} and mutual authentication"),
            realms.present(mutual),
            ADMITTED,
        );
        realms.check(
            format_args!("ottla with {name}"),
            clients::list_topics(realms, &realms.keytab_login(ALICE)?),
        );
        clients::kinit(realms)?;
        realms.check(format_args!("librdkafka with {name}"), clients::librdkafka(realms, name));
    }
    Ok(())
}

pub(super) fn rc4(realms: &mut Realms<'_>) -> Result<()> {
    realms.kdc.add_principal("legacy", &["-e", "arcfour-hmac"])?;
    let listed = realms.ottla(&realms.keytab_login(&realms.kdc.principal("legacy"))?, "topics list");
    realms.expect_error("ottla refuses a keytab with only RC4 by name", listed, "rc4");

    // The broker gets the RC4 key together with a later AES key, which shows when it has reloaded them.
    realms.kdc.admin(&["cpw", "-randkey", "-e", "arcfour-hmac", SERVICE])?;
    realms.kdc.export(&[SERVICE], &realms.keytab)?;
    let ticket = realms.ticket()?;
    realms.kdc.rotate_keys(SERVICE)?;
    realms.kdc.export(&[SERVICE], &realms.keytab)?;
    await_reload(realms)?;
    let logged = realms.broker.log()?.len();
    realms.expect("a ticket encrypted with RC4", realms.present(ticket), REFUSED);
    let is_named = realms.broker.log()?[logged..].to_lowercase().contains("rc4");
    ensure!(is_named || realms.broker.kind() == Kind::Kafka, "the broker's log does not name RC4");
    Ok(())
}
