//! Tickets that a broker must not accept: for others, used before, or from another time.

use anyhow::Result;

use super::lab::{ALICE, Lab, MAIN, MAPPED, SERVICE, WEB_SERVICE};
use super::logins::{ADMITTED, CLOSED, Java, REFUSED};

pub(super) fn misdirected_and_replayed(lab: &mut Lab<'_>) -> Result<()> {
    let ticket = lab.ticket()?;
    lab.expect("a new ticket", lab.present(ticket), ADMITTED);
    lab.expect("a replayed token", lab.present(ticket), CLOSED);
    lab.expect(
        "a token replayed on another listener",
        lab.java.present(ticket, &lab.address(MAPPED)),
        CLOSED,
    );

    let ticket = lab.java.prepare(&lab.kdc, ALICE, WEB_SERVICE, false)?;
    lab.expect("a ticket for another service in the keytab", lab.present(ticket), REFUSED);

    let [client, service] = ["alice", "kafka/localhost"].map(|name| lab.other_kdc.principal(name));
    [&client, &service].iter().try_for_each(|name| lab.other_kdc.add_principal(name, &[]))?;
    let ticket = lab.java.prepare(&lab.other_kdc, &client, &service, false)?;
    lab.expect("a ticket for the same service of another realm", lab.present(ticket), REFUSED);
    Ok(())
}

/// Brokers tolerate five minutes.
pub(super) fn clocks(lab: &mut Lab<'_>) -> Result<()> {
    lab.kdc.admin(&["modprinc", "-maxlife", "10m", SERVICE])?;
    for (name, kdc_offset, expected) in [
        ("a ticket that expired 7 minutes ago", "-17m", REFUSED),
        ("a ticket that expired 3 minutes ago", "-13m", ADMITTED),
        ("a ticket that is valid in 7 minutes", "+7m", CLOSED),
        ("a ticket that is valid in 3 minutes", "+3m", ADMITTED),
    ] {
        lab.kdc.restart_with_clock(kdc_offset, &lab.lenient_config)?;
        lab.expect(name, lab.ticket().and_then(|ticket| lab.present(ticket)), expected);
    }

    lab.kdc.admin(&["modprinc", "-maxlife", "1d", SERVICE])?;
    lab.kdc.restart_with_clock("+0", &lab.lenient_config)?;
    for (offset, expected) in [("-7m", REFUSED), ("-3m", ADMITTED), ("+3m", ADMITTED), ("+7m", REFUSED)] {
        let java = Java::start(lab.context, &lab.lenient_config, Some(offset))?;
        let outcome = java
            .prepare(&lab.kdc, ALICE, SERVICE, false)
            .and_then(|ticket| java.present(ticket, &lab.address(MAIN)));
        lab.expect(format_args!("a client whose clock is at {offset}"), outcome, expected);
    }
    lab.kdc.resume()
}
