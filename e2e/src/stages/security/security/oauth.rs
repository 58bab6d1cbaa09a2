//! An identity provider on the loopback interface, and logins with its valid and invalid tokens.

use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use anyhow::{Result, ensure};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair, RSA_PKCS1_SHA256};
use aws_lc_rs::{hmac, rsa};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use super::LIMIT;
use super::setup::{Secured, USER};
use crate::harness::clients::probe::Probe;
use crate::harness::tally::Checks;

pub(super) const ISSUER: &str = "https://issuer.invalid";
pub(super) const AUDIENCE: &str = "kafka";

const SASL_AUTHENTICATION_FAILED: i16 = 58;

/// A JWKS endpoint, and the key that it publishes at first.
pub(super) struct Provider {
    address: SocketAddr,
    key: Key,
    published: Arc<Mutex<Value>>,
}

enum Key {
    Rsa(rsa::KeyPair),
    Ecdsa(EcdsaKeyPair),
    Shared(Box<hmac::Key>),
    Unsigned,
}

impl Provider {
    /// Serves until the process exits.
    pub(super) fn start() -> Result<Provider> {
        let key = Key::Rsa(rsa::KeyPair::generate(rsa::KeySize::Rsa2048)?);
        let published = Arc::new(Mutex::new(key.jwk("first")));
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let provider = Provider { address: listener.local_addr()?, key, published: Arc::clone(&published) };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let keys = json!({"keys": [*published.lock().expect("no panic while held")]});
                // The broker retries a failed request.
                let _ = respond(stream, &keys.to_string());
            }
        });
        Ok(provider)
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}/jwks", self.address)
    }

    pub(super) fn valid_token(&self) -> Result<String> {
        self.key.token("first", json!({}))
    }
}

fn respond(mut stream: TcpStream, body: &str) -> std::io::Result<()> {
    stream.set_read_timeout(Some(LIMIT))?;
    BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).for_each(drop);
    let head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close";
    stream.write_all(format!("{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).as_bytes())
}

impl Key {
    fn ecdsa() -> Result<Key> {
        Ok(Key::Ecdsa(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING)?))
    }

    fn jwk(&self, id: &str) -> Value {
        match self {
            Key::Rsa(key) => {
                // In the DER of a 2048-bit RSAPublicKey, nine bytes precede the modulus.
                let modulus = encode(&key.public_key().as_ref()[9..265]);
                json!({"kid": id, "use": "sig", "alg": "RS256", "kty": "RSA", "n": modulus, "e": "AQAB"})
            }
            Key::Ecdsa(key) => {
                let (x, y) = key.public_key().as_ref()[1..].split_at(32);
                json!({"kid": id, "use": "sig", "kty": "EC", "crv": "P-256", "x": encode(x), "y": encode(y)})
            }
            Key::Shared(_) | Key::Unsigned => Value::Null,
        }
    }

    /// A token of [`USER`] that names the key `id`. `changes` replace valid claims, and remove them if null.
    fn token(&self, id: &str, changes: Value) -> Result<String> {
        let now = now()?;
        let valid =
            json!({"iss": ISSUER, "aud": AUDIENCE, "sub": USER, "iat": now - 7200, "exp": now + 3600});
        let mut claims: serde_json::Map<String, Value> =
            [valid, changes].iter().filter_map(Value::as_object).flat_map(Clone::clone).collect();
        claims.retain(|_, value| !value.is_null());

        let algorithm = match self {
            Key::Rsa(_) => "RS256",
            Key::Ecdsa(_) => "ES256",
            Key::Shared(_) => "HS256",
            Key::Unsigned => "none",
        };

        let header = json!({"alg": algorithm, "typ": "JWT", "kid": id});
        let signed = format!("{}.{}", encode(header.to_string()), encode(Value::from(claims).to_string()));
        let signature = match self {
            Key::Rsa(key) => {
                let mut signature = vec![0; key.public_modulus_len()];
                key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), signed.as_bytes(), &mut signature)?;
                encode(signature)
            }
            Key::Ecdsa(key) => encode(key.sign(&SystemRandom::new(), signed.as_bytes())?),
            Key::Shared(key) => encode(hmac::sign(key, signed.as_bytes())),
            Key::Unsigned => String::new(),
        };
        Ok(format!("{signed}.{signature}"))
    }
}

fn encode(bytes: impl AsRef<[u8]>) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}

fn now() -> Result<u64> {
    Ok(SystemTime::UNIX_EPOCH.elapsed()?.as_secs())
}

/// Logs in with valid and invalid tokens, and then rotates the provider's key.
pub(super) fn check(secured: &Secured, checks: &mut Checks) -> Result<()> {
    let Provider { key, published, .. } = &secured.provider;
    let valid = secured.provider.valid_token()?;
    let changed = |changes| key.token("first", changes);
    let mut expect = |what: &str, token: &str, expected: bool| {
        let result = is_accepted(secured, token).and_then(|is_accepted| {
            ensure!(is_accepted == expected, "the broker decided the opposite for {token}");
            Ok(())
        });
        checks.check(
            format_args!("a token {what} is {}", if expected { "accepted" } else { "refused" }),
            result,
        );
    };
    expect("that is valid", &valid, true);
    expect("with several audiences", &changed(json!({"aud": ["other", AUDIENCE]}))?, true);

    let signature = valid.rsplit('.').next().unwrap_or_default();
    let of_admin = changed(json!({"sub": "admin"}))?;
    let public_key = hmac::Key::new(hmac::HMAC_SHA256, key.jwk("first").to_string().as_bytes());
    let other_key = Key::Rsa(rsa::KeyPair::generate(rsa::KeySize::Rsa2048)?);
    let refused = [
        ("signed with another key", other_key.token("first", json!({}))?),
        ("with an unknown key ID", other_key.token("unknown", json!({}))?),
        ("with the algorithm none", Key::Unsigned.token("first", json!({}))?),
        (
            "with the public key as an HMAC secret",
            Key::Shared(Box::new(public_key)).token("first", json!({}))?,
        ),
        ("with changed claims", format!("{}.{signature}", of_admin.rsplit_once('.').unwrap_or_default().0)),
        ("of another issuer", changed(json!({"iss": "https://other.invalid"}))?),
        ("without an issuer", changed(json!({"iss": null}))?),
        ("for another audience", changed(json!({"aud": "other"}))?),
        ("without an audience", changed(json!({"aud": null}))?),
        ("that has expired", changed(json!({"exp": now()? - 3600}))?),
        ("without an expiry", changed(json!({"exp": null}))?),
        ("that is not valid yet", changed(json!({"nbf": now()? + 1800}))?),
        ("without a subject", changed(json!({"sub": null}))?),
        ("that is no JWT", "nonsense".to_owned()),
    ];
    for (what, token) in refused {
        expect(what, &token, false);
    }

    let next = Key::ecdsa()?;
    *published.lock().expect("no panic while held") = next.jwk("second");
    let token = next.token("second", json!({}))?;
    // The unknown key ID makes the broker fetch the keys long before its hourly refresh, and the login waits for them.
    expect("that is the first with a new key", &token, true);
    expect("signed with a withdrawn key", &valid, false);
    Ok(())
}

/// Whether the login succeeds. Fails unless a refusal follows RFC 7628: an error in JSON, and only then the error code.
fn is_accepted(secured: &Secured, token: &str) -> Result<bool> {
    let mut probe = Probe::connect(secured.listeners.address("SASL_PLAINTEXT"), LIMIT)?;
    probe.sasl_handshake("OAUTHBEARER")?;
    let (error, challenge) = probe.sasl_authenticate(&format!("n,,\x01auth=Bearer {token}\x01\x01"))?;
    ensure!(error == 0, "the token got error code {error}");
    if challenge.is_empty() {
        return probe.metadata(Some(&[])).map(|_| true);
    }
    ensure!(challenge.contains("invalid_token"), "the challenge is {challenge}");
    let (error, _) = probe.sasl_authenticate("\x01")?;
    ensure!(error == SASL_AUTHENTICATION_FAILED, "the refused login ended with error code {error}");
    Ok(false)
}
