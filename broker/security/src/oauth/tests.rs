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
        claims: ClaimRules::default(),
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
        Ok(ValidToken {
            subject: "app".to_owned(),
            groups: Groups::default(),
            expires_at: TimestampMs(1_100_000)
        })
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

/// Validates a token that has `changes` to the usual claims, and `header_type` as the `typ` of its header.
fn validate_with(rules: &ClaimRules, header_type: &str, changes: &Value) -> Result<ValidToken, String> {
    let key = new_key();
    let [x, y] = [1..33, 33..65].map(|range| URL_SAFE_NO_PAD.encode(&key.public_key().as_ref()[range]));
    let document = json!({"keys": [{"kty": "EC", "crv": "P-256", "x": x, "y": y}]});
    let keys = KeySet::parse(document.to_string().as_bytes()).unwrap();

    let token = token(&key, &json!({"alg": "ES256", "typ": header_type}), changes);
    let validator = Validator { claims: rules.clone(), ..validator() };
    validator.validate(&token, &keys, NOW).map_err(|error| error.to_string())
}

#[test]
fn an_id_token_is_refused_unless_its_type_is_required() {
    let requiring = |name: &str| ClaimRules { token_type: Some(name.to_owned()), ..ClaimRules::default() };

    for (header_type, claims) in [
        ("JWT", json!({"typ": "ID"})),
        ("JWT", json!({"token_use": "id"})),
        ("JWT", json!({"token_type": "id_token"})),
        ("JWT", json!({"token_usage": "identity_token"})),
        ("JWT", json!({"tokenName": "id_token", "typ": "Bearer"})),
        ("application/ID_Token+JWT", json!({})),
    ] {
        for rules in [ClaimRules::default(), requiring("Bearer"), requiring("JWT")] {
            let refusal = validate_with(&rules, header_type, &claims).unwrap_err();
            assert!(refusal.contains("is an ID token"), "{header_type}, {claims}: {refusal}");
        }
        assert!(validate_with(&requiring("ID"), header_type, &claims).is_ok(), "{header_type}, {claims}");
    }

    for (header_type, claims) in [
        ("JWT", json!({"typ": "Bearer", "nonce": "n"})),
        ("JWT", json!({"token_use": "access"})),
        ("JWT", json!({"at_hash": "h"})),
        ("at+jwt", json!({})),
    ] {
        assert!(validate_with(&ClaimRules::default(), header_type, &claims).is_ok(), "{claims}");
        assert!(validate_with(&requiring("ID"), header_type, &claims).is_err(), "{claims}");
    }
}

#[test]
fn a_required_type_refuses_an_id_token() {
    for (required, header_type, claims, is_accepted) in [
        ("Bearer", "JWT", json!({"typ": "Bearer"}), true),
        ("Bearer", "JWT", json!({"token_type": "Bearer"}), true),
        ("Bearer", "JWT", json!({"typ": "ID"}), false),
        ("Bearer", "JWT", json!({"typ": "ID", "token_type": "Bearer"}), false),
        ("Bearer", "JWT", json!({}), false),
        ("at+jwt", "application/AT+JWT", json!({}), true),
        ("at+jwt", "JWT", json!({"typ": "Bearer"}), false),
    ] {
        let rules = ClaimRules { token_type: Some(required.to_owned()), ..ClaimRules::default() };
        let result = validate_with(&rules, header_type, &claims);
        assert_eq!(result.is_ok(), is_accepted, "{required}, {header_type}, {claims}: {result:?}");
    }
}

#[test]
fn every_required_claim_must_have_one_of_its_values() {
    let required = r#"[{"claim": ["realm", "roles"], "values": ["kafka", "admin"]},
                       {"claim": ["verified"], "values": ["true"]}, {"claim": ["org.id"]}]"#;
    let rules =
        ClaimRules { required: RequiredClaim::parse_list(required).unwrap(), ..ClaimRules::default() };
    let check = |name: &str, value: Value| {
        let mut claims = json!({"realm": {"roles": ["web", "kafka"]}, "verified": true, "org.id": 7});
        claims[name] = value;
        validate_with(&rules, "JWT", &claims).err().unwrap_or_default()
    };

    assert_eq!(check("other", json!(1)), "");
    assert_eq!(check("realm", json!({"roles": "admin"})), "");
    assert!(check("realm", json!({"roles": ["kafka-readers"]})).contains("none of [\"kafka\", \"admin\"]"));
    assert!(check("realm", json!("kafka")).contains("no object on the way"));
    assert!(check("verified", json!(false)).contains("'verified'"));
    assert!(check("org.id", Value::Null).contains("has no claim 'org.id'"));

    for misspelt in [r#"[{"claim": ["a"], "value": ["b"]}]"#, r#"[{"claim": []}]"#, r#"{"a": "b"}"#] {
        assert!(RequiredClaim::parse_list(misspelt).is_err(), "{misspelt}");
    }
}

#[test]
fn the_fallback_names_only_a_token_without_the_usual_claim() {
    let rules = ClaimRules {
        fallback_claim: Some("client_id".to_owned()),
        fallback_prefix: "client-".to_owned(),
        ..ClaimRules::default()
    };
    let subject = |claims: Value| validate_with(&rules, "JWT", &claims).map(|token| token.subject);

    assert_eq!(subject(json!({"client_id": "shop"})).unwrap(), "app");
    assert_eq!(subject(json!({"sub": null, "client_id": "shop"})).unwrap(), "client-shop");
    assert!(subject(json!({"sub": null})).unwrap_err().contains("neither the claim 'sub' nor 'client_id'"));
}

#[test]
fn groups_are_read_whole_or_the_token_is_refused() {
    let groups = |path: &str, claims: Value| {
        let rules =
            ClaimRules { groups_claim: Some(ClaimPath::parse(path).unwrap()), ..ClaimRules::default() };
        validate_with(&rules, "JWT", &claims).map(|token| token.groups.names())
    };
    let numbered = |count| Vec::from_iter((0..count).map(|number: u32| number.to_string()));

    assert_eq!(groups("groups", json!({"groups": ["/b/x", "/a/x", "/b/x"]})).unwrap(), ["/a/x", "/b/x"]);
    assert_eq!(groups("groups", json!({"groups": "CN=a,OU=b"})).unwrap(), ["CN=a,OU=b"]);
    assert_eq!(groups("https://a.b/groups", json!({"https://a.b/groups": ["x"]})).unwrap(), ["x"]);
    assert_eq!(groups(r#"["realm", "roles"]"#, json!({"realm": {"roles": ["x"]}})).unwrap(), ["x"]);
    assert_eq!(groups("groups", json!({"groups": numbered(256)})).unwrap().len(), 256);
    for without in [json!({}), json!({"groups": null}), json!({"groups": []}), json!({"groups": ""})] {
        assert!(groups("groups", without).unwrap().is_empty());
    }

    for (claims, expected) in [
        (json!({"groups": ["a", 1]}), "not text or a list of texts"),
        (json!({"groups": {"a": "b"}}), "not text or a list of texts"),
        (json!({"groups": numbered(257)}), "257 groups"),
        (json!({"groups": "x".repeat(1025)}), "longer than 1024 bytes"),
        (json!({"_claim_names": {"groups": "src1"}}), "Entra ID"),
        (json!({"hasgroups": true}), "Entra ID"),
    ] {
        assert!(groups("groups", claims).unwrap_err().contains(expected), "{expected}");
    }
}
