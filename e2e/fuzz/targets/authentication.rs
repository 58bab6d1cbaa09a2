//! All untrusted input and configuration that authentication parses: SASL tokens, JSON Web Tokens and their keys, JAAS
//! entries and files, mapping rules, subnets, certificates, key stores and the documents with AWS keys.

#![no_main]

use std::time::Duration;

use libfuzzer_sys::fuzz_target;
use model::TimestampMs;
use ottla_fuzz::seeds;
use security::aws;
use security::certificate::{CertificateIdentity, Serial};
use security::delegation::TokenLookup;
use security::jaas::{self, JaasEntry};
use security::mapping::MappingRules;
use security::oauth::{ClaimPath, ClaimRules, KeySet, Validator};
use security::sasl::{ClientExchange, Mechanism, ServerConfig, ServerContext, ServerExchange, ServerStep};
use security::scram::ScramMechanism;

fuzz_target!(init: seeds::authentication(), |input: &[u8]| {
    let Some((kind, input)) = input.split_first() else { return };
    let text = String::from_utf8_lossy(input);
    let (first, second) = text.split_once('\n').unwrap_or((&text, ""));
    match kind % 9 {
        kind @ 0..4 => log_in(Mechanism::ALL[usize::from(kind)], input, &KeySet::parse(second.as_bytes()).unwrap_or_default()),
        4 => {
            let (mut client, _) = ClientExchange::scram(ScramMechanism::Sha256, "user", &"password".into(), || 0);
            let _ = (client.step(first.as_bytes()), client.step(second.as_bytes()));
        }
        5 => {
            let _ = (aws::profile_section(second, first), aws::region_in_host(first));
            let _ = (aws::TemporaryKeys::from_sts(&text), aws::TemporaryKeys::from_agent(&text));
            let _ = jaas::parse_sections(&text);
            for value in JaasEntry::parse(&text).unwrap_or_default().options.values() {
                let written = JaasEntry::parse(&format!("M required a={};", jaas::quote(value.expose())));
                assert_eq!(written.expect("what was written can be read").option("a"), Some(value.expose()));
            }
        }
        6 => {
            let _ = MappingRules::parse(first).map(|rules| rules.apply(second));
            let _ = plan::objects::service_accounts::key_file(first, second);
        }
        7 => {
            let _ = (CertificateIdentity::parse(input), Serial::parse_list(&text), text.parse::<model::Subnet>());
            if let Ok(zones) = text.parse::<model::zones::ClientZones>() {
                assert_eq!(zones.to_string().parse(), Ok(zones), "what was written can be read");
            }
        }
        _ => {
            // An empty store password skips the checksum of JKS, so that mutated keys reach the decryption.
            let _ = security::keystore::keystore_to_pem(input, &["".into(), "clé-secrète".into()]);
            let _ = security::keystore::truststore_to_pem(input, None);
        }
    }
});

/// Each line is a token. The broker has no users and requires signatures, so no login may succeed.
fn log_in(mechanism: Mechanism, input: &[u8], keys: &KeySet) {
    let oauth = Validator {
        is_unsecured: false,
        issuer: None,
        audiences: Vec::new(),
        required_scopes: Vec::new(),
        scope_claim: "scope".to_owned(),
        subject_claim: "sub".to_owned(),
        clock_skew: Duration::ZERO,
        service_accounts: Default::default(),
        claims: ClaimRules { groups_claim: ClaimPath::parse("groups").ok(), ..Default::default() },
    };

    let config = ServerConfig { oauth: Some(oauth), ..Default::default() };
    let mut context = ServerContext {
        config: &config,
        credential: &|_, _| None,
        delegation_token: &|_, _| TokenLookup::Unknown,
        keys,
        now: TimestampMs(0),
        random: &mut || 0,
        nearest_credential: &|_, _| None,
    };
    let mut exchange = ServerExchange::new(mechanism);
    for token in input.split(|byte| *byte == b'\n') {
        assert!(!matches!(exchange.step(token, &mut context), ServerStep::Success(..)));
    }
}
