//! Tickets that a broker must not accept: for others, used before, or from another time.

use anyhow::Result;

use super::logins::{ADMITTED, CLOSED, Java, REFUSED};
use super::realms::{ALICE, MAIN, MAPPED, Realms, SERVICE, WEB_SERVICE};

pub(super) fn misdirected_and_replayed(realms: &mut Realms<'_>) -> Result<()> {
    let ticket = realms.ticket()?;
    realms.expect("a new ticket", realms.present(ticket), ADMITTED);
    realms.expect("a replayed token", realms.present(ticket), CLOSED);
    realms.expect(
        "a token replayed on another listener",
        realms.java.present(ticket, &realms.address(MAPPED)),
        CLOSED,
    );

    let ticket = realms.java.prepare(&realms.kdc, ALICE, WEB_SERVICE, false)?;
    realms.expect("a ticket for another service in the keytab", realms.present(ticket), REFUSED);

    let [client, service] = ["alice", "kafka/localhost"].map(|name| realms.other_kdc.principal(name));
    [&client, &service].iter().try_for_each(|name| realms.other_kdc.add_principal(name, &[]))?;
    let ticket = realms.java.prepare(&realms.other_kdc, &client, &service, false)?;
    realms.expect("a ticket for the same service of another realm", realms.present(ticket), REFUSED);
    Ok(())
}

/// Brokers tolerate five minutes.
pub(super) fn clocks(realms: &mut Realms<'_>) -> Result<()> {
    realms.kdc.admin(&["modprinc", "-maxlife", "10m", SERVICE])?;
    for (name, kdc_offset, expected) in [
        ("a ticket that expired 7 minutes ago", "-17m", REFUSED),
        ("a ticket that expired 3 minutes ago", "-13m", ADMITTED),
        ("a ticket that is valid in 7 minutes", "+7m", CLOSED),
        ("a ticket that is valid in 3 minutes", "+3m", ADMITTED),
    ] {
        realms.kdc.restart_with_clock(kdc_offset, &realms.lenient_config)?;
        realms.expect(name, realms.ticket().and_then(|ticket| realms.present(ticket)), expected);
    }

    realms.kdc.admin(&["modprinc", "-maxlife", "1d", SERVICE])?;
    realms.kdc.restart_with_clock("+0", &realms.lenient_config)?;
    for (offset, expected) in [("-7m", REFUSED), ("-3m", ADMITTED), ("+3m", ADMITTED), ("+7m", REFUSED)] {
        let java = Java::start(realms.context, &realms.lenient_config, Some(offset))?;
        let outcome = java
            .prepare(&realms.kdc, ALICE, SERVICE, false)
            .and_then(|ticket| java.present(ticket, &realms.address(MAIN)));
        realms.expect(format_args!("a client whose clock is at {offset}"), outcome, expected);
    }
    realms.kdc.resume()
}
