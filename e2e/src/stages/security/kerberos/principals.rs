//! The principals that `sasl.kerberos.principal.to.local.rules` gives, also to clients of a trusted realm.

use anyhow::Result;

use super::logins::{CLOSED, REFUSED};
use super::realms::{MAIN, MAPPED, OTHER_REALM, REALM, Realms, SERVICE};

pub(super) const RULES: [&str; 12] = [
    r"RULE:[1:$1@$0](partner.*@OTHER\.TEST)s/@.*/-other/",
    r"RULE:[1:$1](App\..*)s/App\.(.*)/$1/g",
    "RULE:[1:$1](Lower.*)/L",
    "RULE:[1:$1](upper.*)s/-/_//U",
    "RULE:[1:$1](all.*)s/-/_/g",
    r"RULE:[1:$1](swap.*)s/swap-(\w+)-(\d+)/$2x$1/",
    r"RULE:[1:$1](.*\$)s/\$//L",
    "RULE:[1:$1](part)s/part/whole/",
    "RULE:[1:$1@$0](keeps.*)",
    "RULE:[2:$1/$2](slash.*)",
    r"RULE:[2:$2%$1](.*%svc)s/\..*%/-/",
    "DEFAULT",
];

/// A Kerberos name, its user with the default rule, and its user with [`RULES`].
#[rustfmt::skip] // a table: one row a name
const NAMES: [(&str, Option<&str>, Option<&str>); 16] = [
    ("Bob@OTTLA.TEST", Some("Bob"), Some("Bob")),
    ("job/a.example@OTTLA.TEST", Some("job"), Some("job")),
    ("three/part/name@OTTLA.TEST", None, None),
    ("App.orders@OTTLA.TEST", Some("App.orders"), Some("orders")),
    ("LowerCase@OTTLA.TEST", Some("LowerCase"), Some("lowercase")),
    ("upper-a-b@OTTLA.TEST", Some("upper-a-b"), Some("UPPER_A-B")),
    ("all-a-b@OTTLA.TEST", Some("all-a-b"), Some("all_a_b")),
    ("swap-etl-7@OTTLA.TEST", Some("swap-etl-7"), Some("7xetl")),
    ("DESKTOP$@OTTLA.TEST", Some("DESKTOP$"), Some("desktop")),
    ("partly@OTTLA.TEST", Some("partly"), Some("partly")),
    ("keeps@OTTLA.TEST", Some("keeps"), None),
    ("slash/host@OTTLA.TEST", Some("slash"), None),
    ("svc/web.example@OTTLA.TEST", Some("svc"), Some("web-svc")),
    ("partner@OTHER.TEST", None, Some("partner-other")),
    ("App.audit@OTHER.TEST", None, Some("audit")),
    ("admin@OTHER.TEST", None, None),
];

pub(super) fn run(realms: &mut Realms<'_>) -> Result<()> {
    const NOT_ADMITTED: &str = "not admitted";
    for kdc in [&realms.kdc, &realms.other_kdc] {
        kdc.admin(&["addprinc", "-pw", "trust", &format!("krbtgt/{REALM}@{OTHER_REALM}")])?;
    }

    for (name, by_default, by_rules) in NAMES {
        let kdc = if name.ends_with(REALM) { &realms.kdc } else { &realms.other_kdc };
        kdc.add_principal(name, &[])?;
        for (listener, user) in [(MAIN, by_default), (MAPPED, by_rules)] {
            let outcome = realms
                .java
                .present(realms.java.prepare(kdc, name, SERVICE, false)?, &realms.address(listener));
            // Apache Kafka applies the rules after the login, and can then only close the connection.
            let outcome =
                outcome.map(|it| if it == REFUSED || it == CLOSED { NOT_ADMITTED.to_owned() } else { it });
            let expected = user.map_or(NOT_ADMITTED.to_owned(), |user| format!("User:{user}"));
            realms.expect(format_args!("{name} on {listener}"), outcome, &expected);
        }
    }
    Ok(())
}
