//! Everything that Kerberos parses: tokens, the inside of tickets, responses of KDCs, keytabs, ticket caches, `krb5.conf`,
//! names and their rules.

#![no_main]

use std::sync::Arc;

use libfuzzer_sys::fuzz_target;
use model::TimestampMs;
use ottla_fuzz::seeds;
use security::delegation::TokenLookup;
use security::kerberos::issuer::Issuer;
use security::kerberos::{
    Acceptor, AcceptorSettings, EncryptionType, Initiator, KdcRequest, Keytab, Krb5Conf, NameRules,
    PrincipalName, Ticket, kdc_address,
};
use security::sasl::{Mechanism, ServerConfig, ServerContext, ServerExchange, ServerStep};

const NOW: TimestampMs = TimestampMs(1_800_000_000_000);
/// A KDC's demand for a pre-authentication with encryption type 18.
const KDC_ERROR: &[u8] = b"\
    \x7e\x4b\x30\x49\xa0\x03\x02\x01\x05\xa1\x03\x02\x01\x1e\xa4\x11\x18\x0f\x32\x30\x32\x37\x30\x31\x30\x31\
    \x30\x30\x30\x30\x30\x30\x5a\xa5\x03\x02\x01\x00\xa6\x03\x02\x01\x19\xa9\x02\x1b\x00\xaa\x02\x30\x00\xac\
    \x18\x04\x16\x30\x14\x30\x12\xa1\x03\x02\x01\x13\xa2\x0b\x04\x09\x30\x07\x30\x05\xa0\x03\x02\x01\x12";

fuzz_target!(init: write_seeds(), |input: &[u8]| {
    let Some((kind, input)) = input.split_first() else { return };
    let text = String::from_utf8_lossy(input);
    match kind % 8 {
        0 => assert!(!logs_in(&[input])),
        1 => {
            let (initiator, first) = start(&ticket());
            let _ = (initiator.finish(input), logs_in(&[&first, input]));
        }
        2 => {
            let mut ticket = ticket();
            let change = |part: &mut [u8]| part.iter_mut().zip(input).for_each(|(byte, mask)| *byte ^= mask);
            issuer().alter(&mut ticket, change, &mut || 4);
            assert!(!logs_in(&[&start(&ticket).1]));
        }
        3 => {
            let mut request = KdcRequest::login(&issuer().service, &keytab(), &mut || 5).expect("it has the key");
            let _ = (request.receive(input, NOW, &mut || 6), request.receive(input, NOW, &mut || 6));
        }
        4 => drop(Keytab::parse(input).map(|keytab| keytab.require(&issuer().service))),
        5 => drop(Ticket::read_cache(input)),
        6 => {
            let mut conf = Krb5Conf::default();
            let _ = (conf.add(&text, &mut |_, _| Ok(())), conf.realm_of_host(&text), kdc_address(&text));
        }
        _ => {
            let (rules, name) = text.split_once('\n').unwrap_or((&text, "a"));
            if let (Ok(rules), Ok(name)) = (NameRules::parse(rules), PrincipalName::parse(name, Some("A"))) {
                assert!(!rules.apply(&name, "A").is_ok_and(|user| user.contains(['/', '@'])));
            }
        }
    }
});

fn write_seeds() {
    seeds::numbered(&[
        &start(&ticket()).1,
        b"\x05\x04\0\xff\0\x0c\0\0\0\0\0\0\0\0\0\0\x01\0\0\0abcdefghijkl",
        &[0; 200],
        KDC_ERROR,
        &Issuer::keytab(&[&issuer()]),
        &[&[5, 4][..], &[0; 90]].concat(),
        b"[libdefaults]\nclockskew = 5m\npermitted_enctypes = aes -17\n[realms]\nA = {\nkdc = a:1\n}\n[domain_realm]\n.a = A",
        b"RULE:[2:$1@$0](.*@A)s/(?<n>@).*/$1${n}/g/L,DEFAULT\na/b@A",
    ]);
}

fn issuer() -> Issuer {
    Issuer::new(PrincipalName::service("kafka", "b", "A"), EncryptionType(18), &mut || 1)
}

fn keytab() -> Keytab {
    Keytab::parse(&Issuer::keytab(&[&issuer()])).expect("it is complete")
}

fn ticket() -> Ticket {
    issuer().issue(&PrincipalName::service("app", "c", "A"), NOW..NOW, &mut || 2)
}

fn start(ticket: &Ticket) -> (Initiator, Vec<u8>) {
    Initiator::start(ticket, NOW, &mut || 3)
}

fn logs_in(tokens: &[&[u8]]) -> bool {
    let rules = NameRules::parse("RULE:[2:$1]").expect("it is valid");
    let settings =
        AcceptorSettings { service: "kafka".into(), principal: None, rules, conf: Krb5Conf::default() };
    let acceptor = Acceptor::new(settings, Default::default());
    acceptor.set_keytab(keytab()).expect("it has the key");

    let mut context = ServerContext {
        config: &ServerConfig { kerberos: Some(Arc::new(acceptor)), ..Default::default() },
        credential: &|_, _| None,
        delegation_token: &|_, _| TokenLookup::Disabled,
        keys: &Default::default(),
        now: NOW,
        random: &mut || 7,
        nearest_credential: &|_, _| None,
    };
    let mut exchange = ServerExchange::new(Mechanism::Gssapi);
    tokens.iter().any(|token| matches!(exchange.step(token, &mut context), ServerStep::Success(..)))
}
