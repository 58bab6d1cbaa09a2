use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::TimestampMs;

use super::*;
use crate::delegation::{TokenKey, TokenLookup, encode_hmac};
use crate::oauth::{self, KeySet};
use crate::scram::Credential;
use crate::service_account::ServiceAccountNames;

const SHA256: ScramMechanism = ScramMechanism::Sha256;
const NOW: TimestampMs = TimestampMs(1_000_000);
const SERVICE_ACCOUNT: &str = "system:serviceaccount:store:web";
/// The example of RFC 7677.
const SALT: &str = "W22ZaJ0SNY7soEsUEjb6gQ==";

fn salted(mechanism: ScramMechanism) -> Vec<u8> {
    mechanism.salt_password("pencil", &STANDARD.decode(SALT).unwrap(), 4096)
}

fn find_token(mechanism: ScramMechanism, id: &str) -> TokenLookup {
    let (owner, expires_at) = match id {
        "valid" => ("User:shop", NOW),
        "expired" => ("User:shop", TimestampMs(NOW.0 - 1)),
        "of-pod" => ("User:system:serviceaccount:store:web", NOW),
        "of-node" => ("Ottla:node", NOW),
        "no-key" => return TokenLookup::Disabled,
        _ => return TokenLookup::Unknown,
    };
    let credential = TokenKey::new("key").unwrap().credential(mechanism, id);
    TokenLookup::Found { owner: owner.to_owned(), expires_at, credential }
}

fn step(exchange: &mut ServerExchange, token: impl AsRef<[u8]>) -> ServerStep {
    let config = ServerConfig {
        mechanisms: Mechanism::ALL.into(),
        plain_users: [("admin".to_owned(), "secret".into())].into(),
        plain_uses_scram: true,
        service_accounts: ServiceAccountNames::Refused,
        oauth: Some(oauth::Validator { is_unsecured: true, ..oauth::tests::validator() }),
        ..Default::default()
    };

    let credential = |mechanism, user: &str| {
        let known = ["user", "a,b=ü", SERVICE_ACCOUNT].contains(&user);
        known.then(|| Credential::new(mechanism, &salted(mechanism), &STANDARD.decode(SALT).unwrap(), 4096))
    };
    let keys = KeySet::default();
    let mut context = ServerContext {
        config: &config,
        credential: &credential,
        delegation_token: &find_token,
        keys: &keys,
        now: NOW,
        random: &mut || 7,
        nearest_credential: &|mechanism, _| Some(Credential::new(mechanism, b"secret", &[0; 3], 4100)),
    };
    exchange.step(token.as_ref(), &mut context)
}

/// The result, and how many tokens the client sent.
fn run(
    mechanism: Mechanism,
    (mut client, mut token): (ClientExchange, Vec<u8>),
) -> (Result<Login, LoginError>, usize) {
    let mut server = ServerExchange::new(mechanism);
    for count in 1.. {
        match step(&mut server, &token) {
            ServerStep::Challenge(challenge) | ServerStep::UnknownKey(challenge) => {
                let Ok(ClientStep::Send(next)) = client.step(&challenge) else {
                    panic!("the client stopped")
                };
                token = next;
            }
            ServerStep::Success(last, login) => {
                assert_eq!(client.step(&last), Ok(ClientStep::Done));
                return (Ok(login), count);
            }
            ServerStep::LoginError(failure) | ServerStep::Retry(failure) => return (Err(failure), count),
        }
    }
    unreachable!()
}

fn scram(mechanism: ScramMechanism, user: &str, password: &str) -> (Result<Login, LoginError>, usize) {
    run(Mechanism::Scram(mechanism), ClientExchange::scram(mechanism, user, &password.into(), || 1))
}

fn plain(user: &str, password: &str) -> Result<Login, LoginError> {
    run(Mechanism::Plain, ClientExchange::plain(user, &password.into())).0
}

fn challenge(exchange: &mut ServerExchange, first: &str) -> String {
    let ServerStep::Challenge(challenge) = step(exchange, first) else { panic!("{first} was refused") };
    String::from_utf8(challenge).unwrap()
}

/// Whether a login with the right password succeeds, if the final message starts as `without_proof` says.
fn succeeds_with(without_proof: impl Fn(&str) -> String) -> bool {
    let mut server = ServerExchange::new(Mechanism::Scram(SHA256));
    let challenge = challenge(&mut server, "n,,n=user,r=abc");
    let without_proof = without_proof(&challenge.split(',').next().unwrap()[2..]);
    let key = SHA256.client_key(&salted(SHA256));
    let signature =
        SHA256.hmac(&SHA256.hash(&key), format!("n=user,r=abc,{challenge},{without_proof}").as_bytes());
    let last = format!("{without_proof},p={}", STANDARD.encode(messages::xor(&key, &signature)));
    matches!(step(&mut server, last), ServerStep::Success(..))
}

#[test]
fn the_keys_match_the_example_of_rfc_7677() {
    let nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    let transcript = format!("n=user,r=rOprNGfwEbeRWgbNEkqO,r={nonce},s={SALT},i=4096,c=biws,r={nonce}");
    let credential = Credential::new(SHA256, &salted(SHA256), b"", 4096);
    let verifier = STANDARD.encode(SHA256.hmac(&credential.server_key, transcript.as_bytes()));
    assert_eq!(verifier, "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

#[test]
fn the_right_password_logs_in() {
    for mechanism in ScramMechanism::ALL {
        let login = Login { credential: Some(mechanism), ..Login::for_user("a,b=ü") };
        assert_eq!(scram(mechanism, "a,b=ü", "pencil"), (Ok(login), 2));
    }
    assert_eq!(plain("admin", "secret").unwrap().credential, None);
    assert_eq!(plain("user", "pencil").unwrap().credential, Some(ScramMechanism::Sha512));
}

#[test]
fn a_delegation_token_logs_in_as_its_owner_until_it_expires() {
    let hmac = |id: &str| encode_hmac(&TokenKey::new("key").unwrap().hmac(id));
    for mechanism in ScramMechanism::ALL {
        let log_in = |id: &str, hmac| {
            run(Mechanism::Scram(mechanism), ClientExchange::delegation_token(mechanism, id, &hmac, || 1)).0
        };
        let login = Login {
            expires_at: Some(NOW),
            delegation_token: Some("valid".to_owned()),
            ..Login::for_user("shop")
        };
        assert_eq!(log_in("valid", hmac("valid")), Ok(login));

        for (id, hmac, expected) in [
            ("expired", hmac("expired"), "expired has expired"),
            ("of-node", hmac("of-node"), "type is not User"),
            ("valid", hmac("other"), "Invalid delegation token"),
            ("removed", hmac("removed"), "Invalid delegation token"),
            ("user", "pencil".into(), "Invalid delegation token"),
        ] {
            assert!(log_in(id, hmac).unwrap_err().message.contains(expected), "{id}");
        }

        let swapped = log_in(hmac("valid").expose(), "valid".into()).unwrap_err();
        assert_eq!(swapped.reason, "unknown or expired delegation token");
        assert!(scram(mechanism, "valid", hmac("valid").expose()).0.is_err(), "without tokenauth");
    }
}

#[test]
fn an_unknown_user_looks_like_a_wrong_password() {
    let seen = |(result, count): (Result<Login, LoginError>, usize)| (result.unwrap_err().message, count);
    assert_eq!(seen(scram(SHA256, "nobody", "pencil")), seen(scram(SHA256, "user", "pen")));
    for (user, password) in [("nobody", "pencil"), ("admin", "pencil")] {
        assert_eq!(plain(user, password).unwrap_err().message, plain("user", "pen").unwrap_err().message);
    }
    let salt = |user: &str| {
        challenge(&mut ServerExchange::new(Mechanism::Scram(SHA256)), &format!("n,,n={user},r=a"))
    };
    assert_eq!(salt("nobody"), salt("nobody"));
    assert_ne!(salt("nobody"), salt("other"));
    assert!(salt("nobody").ends_with(",i=4100"), "like the stored credentials");
}

#[test]
fn the_nonce_must_be_the_servers_or_old_librdkafkas_form_of_it() {
    assert!(succeeds_with(|nonce| format!("c=biws,r={nonce}")));
    assert!(succeeds_with(|nonce| format!("c=biws,r=abc{nonce}")));
    assert!(!succeeds_with(|nonce| format!("c=biws,r=x{nonce}")));
    assert!(!succeeds_with(|nonce| format!("c=biws,r={nonce}x")));
    assert!(!succeeds_with(|_| "c=biws,r=abc".to_owned()));
    assert!(!succeeds_with(|nonce| format!("c=eSws,r={nonce}")));
    assert!(!succeeds_with(|nonce| format!("r={nonce}")));
}

#[test]
fn invalid_first_messages_are_refused() {
    let scram = Mechanism::Scram(SHA256);
    for (mechanism, token, expected) in [
        (Mechanism::Plain, "user\0admin\0secret", "authorization id differs"),
        (Mechanism::Plain, "\0admin\0secret\0", "malformed"),
        (Mechanism::Plain, "\0nobody\0", "1 to 4096 bytes"),
        (scram, "n,a=admin,n=user,r=abc", "authorization id differs"),
        (scram, "y,,n=user,r=abc", "malformed"),
        (scram, "p=tls-unique,,n=user,r=abc", "malformed"),
        (scram, "n,,n=user", "malformed"),
        (scram, "n,,n=a=b,r=abc", "malformed"),
        (scram, "n,,n=no-key,r=abc,tokenauth=true", "set delegation.token.secret.key"),
        (Mechanism::OAuthBearer, "n,,\u{1}auth=Basic a\u{1}\u{1}", "malformed"),
    ] {
        let ServerStep::LoginError(failure) = step(&mut ServerExchange::new(mechanism), token) else {
            panic!("{token:?}")
        };
        assert!(failure.message.contains(expected), "{token:?}: {failure:?}");
    }
    assert!("NTLM".parse::<Mechanism>().unwrap_err().contains("'NTLM' is not supported"));
}

#[test]
fn the_client_refuses_a_broker_that_weakens_scram() {
    let start = || ClientExchange::scram(SHA256, "user", &"pencil".into(), || 0).0;
    let nonce = messages::nonce(&mut || 0);
    for (challenge, expected) in [
        (format!("r={nonce}x,s={SALT},i=1"), "1 SCRAM iterations"),
        (format!("r={nonce}x,s={SALT},i=2000000000"), "2000000000 SCRAM iterations"),
        (format!("r=x{nonce},s={SALT},i=4096"), "nonce"),
        (format!("r={nonce}x,i=4096"), "malformed"),
    ] {
        assert!(start().step(challenge.as_bytes()).unwrap_err().contains(expected), "{challenge}");
    }

    let mut client = start();
    client.step(format!("r={nonce}x,s={SALT},i=4096").as_bytes()).unwrap();
    assert!(client.step(b"v=AAAA").unwrap_err().contains("did not prove"));
}

#[test]
fn a_bearer_token_gives_its_subject_and_expiry_and_a_bad_one_is_reported_as_a_challenge() {
    let claims = serde_json::json!({"sub": "app", "iss": "idp", "aud": "kafka"}).as_object().unwrap().clone();
    let token = oauth::unsecured_token(claims, NOW, std::time::Duration::from_secs(60));
    let extensions = BTreeMap::from([("trace".to_owned(), "1".to_owned())]);
    let login = run(Mechanism::OAuthBearer, ClientExchange::bearer(&token, &extensions)).0.unwrap();
    assert_eq!((login.user.as_str(), login.expires_at), ("app", Some(TimestampMs(1_060_000))));
    let (result, count) = run(Mechanism::OAuthBearer, ClientExchange::bearer(&"a.b.c".into(), &extensions));
    assert_eq!((result.unwrap_err().message.as_str(), count), (r#"{"status":"invalid_token"}"#, 2));
}

#[test]
fn no_password_or_delegation_token_logs_in_as_a_service_account() {
    let hmac = encode_hmac(&TokenKey::new("key").unwrap().hmac("of-pod"));
    let with_token = ClientExchange::delegation_token(SHA256, "of-pod", &hmac, || 1);

    for login in [
        scram(SHA256, SERVICE_ACCOUNT, "pencil").0,
        plain(SERVICE_ACCOUNT, "pencil"),
        run(Mechanism::Scram(SHA256), with_token).0,
    ] {
        assert!(login.unwrap_err().message.contains("is reserved for a ServiceAccount"));
    }
}

#[test]
fn the_claimed_user_outlasts_a_failure_and_is_never_an_unknown_token_id() {
    for (mechanism, first, expected) in [
        (Mechanism::Plain, "\0shop\0wrong", Some("shop")),
        (Mechanism::Plain, "shop wrong", None),
        (Mechanism::Scram(SHA256), "n,a=other,n=shop,r=a", Some("shop")),
        (Mechanism::Scram(SHA256), "n,,n=valid,r=a,tokenauth=true", Some("valid")),
        (Mechanism::Scram(SHA256), "n,,n=an-hmac,r=a,tokenauth=true", None),
        (Mechanism::OAuthBearer, "n,a=shop,\x01auth=Bearer a.b.c\x01\x01", None),
    ] {
        let mut exchange = ServerExchange::new(mechanism);
        step(&mut exchange, first);

        assert!(matches!(step(&mut exchange, "wrong"), ServerStep::LoginError(_)));
        assert_eq!(exchange.claimed_user(), expected, "{first:?}");
    }
}
