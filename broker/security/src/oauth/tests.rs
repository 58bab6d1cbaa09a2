use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use serde_json::json;

use super::*;

const NOW: TimestampMs = TimestampMs(1_000_000);

pub(crate) fn validator() -> Validator {
    Validator {
        is_unsecured: false,
        issuer: Some("idp".to_owned()),
        audiences: vec!["kafka".to_owned()],
        required_scopes: Vec::new(),
        scope_claim: "scope".to_owned(),
        subject_claim: "sub".to_owned(),
        clock_skew: Duration::from_secs(30),
        service_accounts: ServiceAccountNames::Unreserved,
    }
}

fn new_key() -> EcdsaKeyPair {
    EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap()
}

fn token(key: &EcdsaKeyPair, header: &Value, changes: &Value) -> String {
    let mut claims = json!({"sub": "app", "iss": "idp", "aud": ["other", "kafka"], "iat": 900, "exp": 1100});
    claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    let signed = [header, &claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = key.sign(&aws_lc_rs::rand::SystemRandom::new(), signed.as_bytes()).unwrap();
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
}

#[test]
fn only_a_signed_current_token_for_this_audience_is_accepted() {
    let key = new_key();
    let x = URL_SAFE_NO_PAD.encode(&key.public_key().as_ref()[1..33]);
    let y = base64::engine::general_purpose::STANDARD.encode(&key.public_key().as_ref()[33..]);
    let document = json!({"keys": [{"kty": "oct", "k": "AA"}, {"kty": "EC", "crv": "P-256", "kid": "a", "x": x, "y": y}]});
    let keys = KeySet::parse(document.to_string().as_bytes()).unwrap();
    let validate = |token: &str| validator().validate(token, &keys, NOW).map_err(|error| error.to_string());
    let header = json!({"alg": "ES256", "kid": "a"});
    let unchanged = json!({});
    let good = token(&key, &header, &unchanged);
    assert_eq!(
        validate(&good),
        Ok(ValidToken { subject: "app".to_owned(), expires_at: TimestampMs(1_100_000) })
    );
    assert!(validate(&token(&key, &header, &json!({"exp": 971}))).is_ok(), "within the clock skew");

    for (subject, user) in [("\t app\0", "app"), ("app\u{a0}", "app\u{a0}"), ("\u{2003}app", "\u{2003}app")] {
        assert_eq!(validate(&token(&key, &header, &json!({"sub": subject}))).unwrap().subject, user);
    }

    let unsigned =
        unsecured_token(json!({"sub": "app"}).as_object().unwrap().clone(), NOW, Duration::from_secs(60));
    for (token, expected) in [
        (unsigned.expose().to_owned(), "is not signed"),
        (token(&key, &json!({"alg": "NONE", "kid": "a"}), &unchanged), "invalid signature"),
        (token(&key, &json!({"alg": "HS256", "kid": "a"}), &unchanged), "invalid signature"),
        (token(&new_key(), &header, &unchanged), "invalid signature"),
        (token(&key, &json!({"alg": "ES256", "kid": "b"}), &unchanged), "has not published"),
        (token(&key, &header, &json!({"iss": "other"})), "has the issuer \"other\""),
        (token(&key, &header, &json!({"aud": "other"})), "has the audience"),
        (token(&key, &header, &json!({"exp": 970})), "expired 30 s ago"),
        (token(&key, &header, &json!({"nbf": 1031})), "not valid yet"),
        (token(&key, &header, &json!({"exp": null})), "no claim 'exp'"),
        (token(&key, &header, &json!({"iat": null})), "no claim 'iat'"),
        (token(&key, &header, &json!({"sub": " "})), "no claim 'sub'"),
        (token(&key, &header, &json!({"nbf": "5000"})), "'nbf' that is not a number"),
        (token(&key, &header, &json!({"aud": ["kafka", 1]})), "'aud' that is not text"),
        (token(&key, &header, &json!({"iat": 1101})), "expires before its 'iat'"),
        (token(&key, &header, &json!({"exp": 1_800_000_000_000_i64})), "must be in seconds"),
        ("opaque".to_owned(), "not a JSON Web Token"),
    ] {
        assert!(validate(&token).unwrap_err().contains(expected), "{expected}");
    }

    assert!(
        validator().validate(&good, &KeySet::default(), NOW).is_err(),
        "without keys nothing is accepted"
    );
    assert!(Validator { is_unsecured: true, ..validator() }.validate(&good, &keys, NOW).is_err());
}

#[test]
fn a_document_without_signing_keys_is_an_error() {
    for (document, expected) in
        [("<html>", "not JSON"), (r#"{"issuer":"a"}"#, "jwks_uri"), (r#"{"keys":[]}"#, "no RSA")]
    {
        assert!(KeySet::parse(document.as_bytes()).unwrap_err().contains(expected));
    }
}

#[test]
fn a_service_account_needs_its_own_listener_and_the_issuer_of_the_key_set() {
    use ServiceAccountNames::{Refused, Required, Unreserved};
    const POD: &str = "system:serviceaccount:store:web";

    let key = new_key();
    let [x, y] = [1..33, 33..65].map(|range| URL_SAFE_NO_PAD.encode(&key.public_key().as_ref()[range]));
    let validate = |service_accounts, issuer: Option<&str>, subject: &str| {
        let document = json!({"issuer": issuer, "keys": [{"kty": "EC", "crv": "P-256", "x": x, "y": y}]});
        let keys = KeySet::parse(document.to_string().as_bytes()).unwrap();
        let token = token(&key, &json!({"alg": "ES256"}), &json!({"sub": subject}));

        let validator = Validator { service_accounts, issuer: None, ..validator() };
        validator.validate(&token, &keys, NOW).map_err(|error| error.to_string())
    };

    assert_eq!(validate(Required, Some("idp"), POD).unwrap().subject, POD);
    assert_eq!(validate(Unreserved, Some("other"), POD).unwrap().subject, POD);
    assert_eq!(validate(Refused, None, "app").unwrap().subject, "app");

    for (result, expected) in [
        (validate(Required, Some("other"), POD), "has the issuer"),
        (validate(Required, None, POD), "names no issuer"),
        (validate(Required, Some("idp"), "admin"), "not that of a ServiceAccount"),
        (validate(Refused, None, POD), "is reserved"),
        (validate(Refused, None, &format!(" {POD}")), "is reserved"),
    ] {
        assert!(result.unwrap_err().contains(expected), "{expected}");
    }
}
