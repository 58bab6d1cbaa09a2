use model::TimestampMs;

use super::issuer::Issuer;
use super::*;

const NOW: TimestampMs = TimestampMs(1_800_000_000_000);

fn after(seconds: i64) -> TimestampMs {
    TimestampMs(NOW.0 + seconds * 1000)
}

fn random() -> u64 {
    let mut bytes = [0; 8];
    aws_lc_rs::rand::fill(&mut bytes).unwrap();
    u64::from_be_bytes(bytes)
}

fn name(text: &str) -> PrincipalName {
    PrincipalName::parse(text, Some("A.COM")).unwrap()
}

fn issuer(service: &str, version: u32) -> Issuer {
    let mut issuer = Issuer::new(name(service), EncryptionType(18), &mut random);
    issuer.version = version;
    issuer
}

fn conf(text: &str) -> Result<Krb5Conf, String> {
    let mut conf = Krb5Conf::default();
    conf.add(text, &mut |_, include| Err(format!("{include:?}"))).map(|()| conf)
}

fn acceptor_with(defaults: &str, keys: &[&Issuer]) -> Acceptor {
    let settings = AcceptorSettings {
        service: "kafka".into(),
        principal: Some(name("kafka/b0")),
        rules: NameRules::default(),
        conf: conf(&format!("[libdefaults]\ndefault_realm = A.COM\n{defaults}")).unwrap(),
    };
    let acceptor = Acceptor::new(settings, ReplayCache::default());
    assert_eq!(acceptor.set_keytab(Keytab::parse(&Issuer::keytab(keys)).unwrap()), Ok(true));
    acceptor
}

fn ticket(issuer: &Issuer, client: &str) -> Ticket {
    issuer.issue(&name(client), NOW..after(3600), &mut random)
}

fn challenge(
    progress: Result<Progress, KerberosLoginError>,
) -> Result<(Vec<u8>, Box<Negotiation>), KerberosLoginError> {
    match progress? {
        Progress::Challenge(token, next) => Ok((token, next)),
        Progress::Authenticated(user) => panic!("{user} is authenticated too early"),
    }
}

fn log_in(acceptor: &Acceptor, ticket: &Ticket, clock: TimestampMs) -> Result<String, KerberosLoginError> {
    let (initiator, token) = Initiator::start(ticket, clock, &mut random);
    let (offer, next) = challenge(acceptor.accept(&token, NOW, &mut random))?;
    match next.step(&initiator.finish(&offer).unwrap())? {
        Progress::Authenticated(user) => Ok(user),
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn refused(outcome: Result<String, KerberosLoginError>, cause: &str) -> KerberosLoginError {
    let refusal = outcome.unwrap_err();
    assert!(refusal.reason.contains(cause), "{refusal:?}");
    refusal
}

#[test]
fn every_aes_type_and_any_name_logs_in() {
    for kind in EncryptionType::AES {
        let own = Issuer::new(name("kafka/b0"), kind, &mut random);
        assert_eq!(log_in(&acceptor_with("", &[&own]), &ticket(&own, "groß/host"), NOW).unwrap(), "groß");
    }
}

#[test]
fn times_are_checked_with_the_allowed_skew() {
    let own = issuer("kafka/b0", 1);
    let acceptor = acceptor_with("", &[&own]);
    let valid = |from, to| own.issue(&name("app"), after(from)..after(to), &mut random);
    for (from, to, clock) in [(299, 900, 0), (-900, -299, 0), (0, 900, 299), (0, 900, -299)] {
        log_in(&acceptor, &valid(from, to), after(clock)).unwrap();
    }
    assert!(refused(log_in(&acceptor, &valid(301, 900), NOW), "not yet valid").is_retriable);
    assert!(!refused(log_in(&acceptor, &valid(-900, -301), NOW), "expired 301 s ago").is_retriable);
    refused(log_in(&acceptor, &valid(0, 900), after(301)), "clock skew");
    refused(log_in(&acceptor, &valid(0, 900), after(-301)), "clock skew");
    refused(log_in(&acceptor_with("clockskew = 10", &[&own]), &valid(0, 900), after(11)), "10 s are allowed");
}

#[test]
fn only_the_services_own_keys_open_a_ticket() {
    let own = issuer("kafka/b0", 300);
    let previous = issuer("kafka/b0", 299);
    let bootstrap = issuer("kafka/lb", 1);
    let mut http = issuer("HTTP/b0", 300);
    let foreign = issuer("kafka/b0@B.COM", 1);
    let acceptor = acceptor_with("", &[&previous, &own, &bootstrap, &http, &foreign]);
    let attempt = |issuer: &Issuer| log_in(&acceptor, &ticket(issuer, "app"), NOW);
    let mut alias = own.clone();
    let mut misnumbered = own.clone();
    alias.service = name("kafka/alias");
    misnumbered.version = 7;
    for issuer in [&own, &previous, &bootstrap, &alias, &misnumbered] {
        attempt(issuer).unwrap();
    }

    refused(attempt(&http), "is for HTTP/b0@A.COM");
    refused(attempt(&foreign), "is for kafka/b0@B.COM");
    // The service's name is outside the encrypted part.
    http.service = name("kafka/b0");
    refused(attempt(&http), "does not decrypt");
    refused(
        attempt(&issuer("kafka/b0", 2)),
        "key version 2, which the broker's keytab lacks (its newest is 300)",
    );
    refused(attempt(&issuer("kafka/b1", 1)), "no key for kafka/b1@A.COM");
    refused(log_in(&acceptor, &ticket(&own, "app@B.COM"), NOW), "no rule");

    let strict = acceptor_with("permitted_enctypes = DEFAULT -aes256-cts", &[&own]);
    refused(log_in(&strict, &ticket(&own, "app"), NOW), "permitted_enctypes");
    let mut stolen = ticket(&own, "app");
    stolen.client = name("admin");
    refused(log_in(&acceptor, &stolen, NOW), "does not belong");
}

#[test]
fn the_key_of_an_account_opens_tickets_for_its_service_alone() {
    let account = issuer("svc-broker", 1);
    let settings = AcceptorSettings {
        service: "kafka".into(),
        principal: Some(name("svc-broker")),
        rules: NameRules::default(),
        conf: conf("[libdefaults]\ndefault_realm = A.COM").unwrap(),
    };
    let acceptor = Acceptor::new(settings, ReplayCache::default());
    let other_account = issuer("alice", 1);
    acceptor.set_keytab(Keytab::parse(&Issuer::keytab(&[&account, &other_account])).unwrap()).unwrap();
    let attempt = |holder: &Issuer, service| {
        let mut issuer = holder.clone();
        issuer.service = name(service);
        log_in(&acceptor, &ticket(&issuer, "app"), NOW)
    };

    assert_eq!(attempt(&account, "kafka/b0").unwrap(), "app");
    refused(attempt(&account, "HTTP/b0"), "is for HTTP/b0@A.COM");
    refused(attempt(&other_account, "kafka/b0"), "keys of account svc-broker@A.COM");
}

#[test]
fn weak_types_are_refused_by_name() {
    let weak = Issuer::new(name("kafka/b0"), EncryptionType(23), &mut random);
    let acceptor = acceptor_with("", &[&issuer("kafka/b0", 1)]);
    let error = acceptor.set_keytab(Keytab::parse(&Issuer::keytab(&[&weak])).unwrap()).unwrap_err();
    assert!(error.contains("weak encryption type rc4-hmac"), "{error}");

    let (_, mut token) = Initiator::start(&ticket(&issuer("kafka/b0", 1), "app"), NOW, &mut random);
    let kind = token.windows(5).position(|bytes| bytes == [0xA0, 3, 2, 1, 18]).unwrap() + 4;
    token[kind] = 3;
    assert!(
        acceptor
            .accept(&token, NOW, &mut random)
            .unwrap_err()
            .reason
            .contains("weak encryption type des-cbc-md5")
    );
}

#[test]
fn mutual_authentication_adds_a_round_and_only_the_clients_token_ends_it() {
    let own = issuer("kafka/b0", 1);
    let acceptor = acceptor_with("", &[&own]);
    let finish = |change: &dyn Fn(Vec<u8>, Vec<u8>) -> Vec<u8>| {
        let (initiator, token) =
            Initiator::with_flags(&ticket(&own, "app"), gss::MUTUAL_FLAG, NOW, &mut random);
        let (reply, next) = challenge(acceptor.accept(&token, NOW, &mut random)).unwrap();
        assert!(gss::unframe(gss::AP_REPLY, &reply).is_some());
        assert!(acceptor.accept(&token, NOW, &mut random).unwrap_err().is_retriable);
        let (offer, next) = challenge(next.step(&[])).unwrap();
        matches!(next.step(&change(initiator.finish(&offer).unwrap(), offer)), Ok(Progress::Authenticated(_)))
    };
    assert!(finish(&|choice, _| choice));
    assert!(finish(&|mut choice, _| {
        choice[7] = 28;
        choice[16..].rotate_right(12);
        choice
    }));
    assert!(!finish(&|_, offer| offer));
    assert!(!finish(&|_, _| Vec::new()));
    assert!(!finish(&|choice, _| [&choice[..5], &[0], &choice[6..20]].concat()));
}

#[test]
fn a_full_replay_cache_admits_no_replay_and_locks_out_no_other_client() {
    let cache = ReplayCache::default();
    let busy = name("busy");
    assert!(cache.admit(&name("app"), b"first", 5, 0));
    assert!((0..replay::ENTRIES_MAX as i64 + 9).all(|index| cache.admit(&busy, b"any", 1000 + index, 0)));
    assert_eq!(cache.len(), replay::ENTRIES_MAX);
    assert!(!cache.admit(&name("app"), b"first", 5, 0) && !cache.admit(&busy, b"any", 1000, 0));
    assert!(cache.admit(&name("app"), b"second", 6, 0) && !cache.admit(&name("app"), b"second", 6, 0));
    assert!(cache.admit(&busy, b"any", 9_000_000, 8_000_000));
    assert_eq!(cache.len(), 1);
}

#[test]
fn rules_give_kafkas_names() {
    for (rules, principal, expected) in [
        ("DEFAULT", "app/host", Some("app")),
        ("DEFAULT", "app/a/b", None),
        ("DEFAULT", r"app\@x", None),
        ("DEFAULT", "app@a.com", None),
        (r"RULE:[1:$1@$0](.*@B\.COM)s/@.*///L, DEFAULT", "App@B.COM", Some("app")),
        (r"RULE:[1:$1@$0](.*@B\.COM)s/@.*//", "app@B.COM.X", None),
        ("RULE:[2:$2-$1]/U", "app/host", Some("HOST-APP")),
        ("RULE:[1:$1]s/a/o/", "banana", Some("bonana")),
        ("RULE:[1:$1]s/(a)n/$1/gU", "banana", Some("BAAA")),
        ("RULE:[1:$1]s/.*/x/g", "app", Some("xx")),
        ("RULE:[1:$1@$0],DEFAULT", "app", None),
        ("RULE:[1:$2],DEFAULT", "app", None),
        ("RULE:[1:$1]s/a/$1/,DEFAULT", "app", None),
    ] {
        let user = NameRules::parse(rules).unwrap().apply(&name(principal), "A.COM");
        assert_eq!(user.as_deref().ok(), expected, "{rules} {principal}");
    }
    for rules in
        ["", "default", "DEFAULT/L", "RULE:[:$1]", "RULE:[1:$1]((a|b))", "RULE:[1:$1]s/a/b", "RULE:[1:$1](*)"]
    {
        assert!(NameRules::parse(rules).unwrap_err().contains("rule 1"), "{rules}");
    }
}

#[test]
fn a_keytab_is_read_whole_or_refused() {
    let file = Issuer::keytab(&[&issuer("kafka/B0", 1)]);
    let keytab = Keytab::parse(&file).unwrap();
    assert!(keytab.has_key_for(&name("kafka/b0")) && !keytab.has_key_for(&name("kafka")));
    assert!(format!("{keytab:?}").contains("[hidden aes256"));
    let with_hole = [&file[..2], &(-3_i32).to_be_bytes(), &[0; 3], &file[2..], b"\n"].concat();
    assert_eq!(Keytab::parse(&with_hole), Ok(keytab));
    assert!((3..file.len()).all(|length| Keytab::parse(&file[..length]).is_err()));
    assert!(Keytab::parse(&file.repeat(2)).unwrap_err().contains("ktutil"));
    assert!(Keytab::parse(b"BQIAAABH").unwrap_err().contains("Base64"));
}

#[test]
fn krb5_conf_gives_realms_and_kdcs() {
    let text = "# a\n[libdefaults]\n default_realm = A.COM\n default_realm = B\n[realms]\n A.COM =\n {\n kdc = k1 # main\n \
                kdc = [::1]:750\n names = {\n kdc = no\n }\n }\n[domain_realm]\n .b.com = B.COM\n x.b.com = X\n";
    let parsed = conf(text).unwrap();
    assert_eq!(conf(&text.replace('\n', "\r\n")).unwrap(), parsed);
    assert_eq!(parsed.default_realm.as_deref(), Some("A.COM"));

    let addresses: Vec<_> = parsed.kdcs["A.COM"].iter().map(|entry| kdc_address(entry).unwrap()).collect();
    assert_eq!(addresses, ["k1:88", "[::1]:750"]);
    assert_eq!(
        ["K.b.com", "x.b.com", "b.com"].map(|host| parsed.realm_of_host(host)),
        [Some("B.COM"), Some("X"), None]
    );
    assert!(conf("[realms]\nA = {\n[x]").unwrap_err().contains("line 3"));

    for skew in ["330\t# a", "330 ; a", "5m30s", "0:05:30"] {
        assert_eq!(conf(&format!("[libdefaults]\nclockskew = {skew}")).unwrap().clock_skew_ms(), 330_000);
    }

    assert!(conf("includedir /a").unwrap_err().contains("Directory"));
    assert!(kdc_address("https://proxy/KdcProxy").is_err());
}

#[test]
fn a_service_ticket_is_requested_with_the_configured_aes_types() {
    let types = |value: &str| {
        let mut conf = Krb5Conf::default();
        conf.add(&format!("[libdefaults]\ndefault_tgs_enctypes = {value}"), &mut |_, _| Ok(())).unwrap();
        conf.service_ticket_types()
    };
    assert_eq!(types("rc4-hmac aes128-cts"), [EncryptionType(17)]);
    assert_eq!(types("rc4-hmac"), EncryptionType::AES);
}
