use p12_keystore::{Certificate, KeyStoreEntry, PrivateKey, PrivateKeyChain};

use super::*;

#[test]
fn every_form_of_a_store_gives_the_same_pem() {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = made.signing_key.serialize_der();
    let certificate = made.cert.der().to_vec();
    let trusted = pem(CERTIFICATE, &certificate);
    let expected = pem(PRIVATE_KEY, &key) + &trusted;
    let mut store = KeyStore::new();
    let chain = PrivateKeyChain::new(
        [1].as_slice(),
        PrivateKey::from_der(&key).unwrap(),
        [Certificate::from_der(&certificate).unwrap()],
    );
    store.add_entry("broker", KeyStoreEntry::PrivateKeyChain(chain));

    let pkcs12 = store.writer("secret").encryption_iterations(1).mac_iterations(1).write().unwrap();
    let utf16: Vec<u8> = format!("\u{feff}{expected}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let password = Secret::from("secret");
    for bytes in [
        format!("\u{feff}Bag Attributes\r\n{}", expected.replace('\n', "\r\n")).into_bytes(),
        expected.replace('\n', " ").into_bytes(),
        expected.replace('\n', "").into_bytes(),
        utf16,
        pkcs12.clone(),
    ] {
        assert_eq!(keystore_to_pem(&bytes, &["secret".into()]).as_ref(), Ok(&expected));
        assert_eq!(truststore_to_pem(&bytes, Some(&password)).as_ref(), Ok(&trusted));
    }

    assert_eq!(truststore_to_pem(&certificate, None), Ok(trusted));
    assert!(keystore_to_pem(&pkcs12, &[]).unwrap_err().contains("check its password"));
}

#[test]
fn unreadable_stores_are_explained() {
    for (bytes, expected) in [
        (&b"\xce\xce\xce\xce\0\0\0\x02"[..], "keytool -importkeystore"),
        (b"", "it is empty"),
        (b"hello", "not PEM, PKCS#12 or JKS"),
        (b"-----BEGIN CERTIFICATE-----\nAAAA", "truncated"),
    ] {
        assert!(keystore_to_pem(bytes, &[]).unwrap_err().contains(expected), "{expected}");
    }
}

/// One key, after `openssl pkcs8 -topk8 -iter 2 -passout pass:secret` with each of these options.
#[test]
fn the_usual_encryptions_of_a_key_are_read() {
    const KEY: &str = "MC4CAQAwBQYDK2VwBCIEIL9XTa1fyqynHDGjOVP/tjy/oE26HL9p6NOMgC5ufBFF";
    const V2_AES128_SHA1: &str = "MIGMMEgGCSqGSIb3DQEFDTA7MBoGCSqGSIb3DQEFDDANBAiH/owmn9aMFQIBAjAdBglghkgBZQMEAQIEEHCk397a3xUap32r\
        GH43AOcEQIjA5LHBGf+9nP7nIyHUqkEazYpnQ+St8+vgTbR2h0S9iMXDwzRqV9Or3RN5t0PjXx98Cm8zvowhJQai0I+nyjM=";
    const V2_DES3: &str = "MIGJME0GCSqGSIb3DQEFDTBAMCgGCSqGSIb3DQEFDDAbBAh/sEL/7zGP9wIBAjAMBggqhkiG9w0CCQUAMBQGCCqGSIb3DQMH\
        BAiRRgDMO3h8vwQ4h4G4FTQXgMmboe0rbrOUWix9HsY54G/xlyZpB07+yOMbRGcx/CkwkopOBz8jevA3dGd6lA8IE3g=";
    const V1_SHA1_3DES: &str = "MFcwGwYKKoZIhvcNAQwBAzANBAjPzVPD3lqM+gIBAgQ4wTYrjmLlIh8yuYN0oIxcA8SEAg0Q2nZwhXUSiKHOrscr0awaUpSb\
        j1r6rl4tClc3H6p7IGj54q0=";
    const V1_MD5_DES: &str = "MFYwGgYJKoZIhvcNAQUDMA0ECHURgNx3FFI2AgECBDi92fGRfvSxx8VTt7G1DD1M9Cs4JQ6HYazuatuDlTZ8F1c5e0GIGWfp\
        5iC5j1TBJz37hMOikFpyzA==";

    let read = |key: &str, password: &str| {
        let text = pem("ENCRYPTED PRIVATE KEY", &STANDARD.decode(key).unwrap());
        keystore_to_pem(text.as_bytes(), &[password.into()])
    };
    for key in [V2_AES128_SHA1, V2_DES3, V1_SHA1_3DES] {
        assert_eq!(read(key, "secret"), Ok(pem(PRIVATE_KEY, &STANDARD.decode(KEY).unwrap())));
        for wrong in 0..1000 {
            assert!(read(key, &wrong.to_string()).unwrap_err().contains("missing or wrong"));
        }
    }

    assert!(read(V1_MD5_DES, "secret").unwrap_err().contains("openssl pkcs8 -topk8"));
}

#[test]
fn a_trust_store_needs_its_password_only_if_it_is_encrypted() {
    // openssl pkcs12 -export -nokeys -certpbe NONE -passout pass:secret
    const STORE: &str = "MIIBfQIBAzCCATMGCSqGSIb3DQEHAaCCASQEggEgMIIBHDCCARgGCSqGSIb3DQEHAaCCAQkEggEFMIIBATCB/gYLKoZIhvcN\
        AQwKAQOgge4wgesGCiqGSIb3DQEJFgGggdwEgdkwgdYwgYkCFBG1rPNKXpZH7RmXi1yp3GIs3vKXMAUGAytlcDANMQswCQYD\
        VQQDDAJjYTAgFw0yNjEyMjkxMzE5MDVaGA8yMTI2MTIwNTEzMTkwNVowDTELMAkGA1UEAwwCY2EwKjAFBgMrZXADIQDx2hgE\
        miWpT1lOAJ3MgCHNfD30XsAVd6Yxq+73vFjjGTAFBgMrZXADQQDL0XSRy5mp9uHf1MDhuXlMvNVPHPbwV6t34sYgpsvM1iox\
        De+I4jWXbywW8YSZye/Hme1N1LOOzin4n39Ua58CMEEwMTANBglghkgBZQMEAgEFAAQgXKgEIg7eTl4QN5M1v18a1rMAeTte\
        oDMYWaxlWRjkVuIECCFL1k9uyrHRAgIIAA==";
    let store = STANDARD.decode(STORE).unwrap();
    let expected = truststore_to_pem(&store, Some(&"secret".into())).unwrap();
    assert_eq!(truststore_to_pem(&store, None).as_ref(), Ok(&expected));
    assert!(truststore_to_pem(&store, Some(&"wrong".into())).unwrap_err().contains("check its password"));

    let mut encrypted = KeyStore::new();
    let certificate = Certificate::from_der(&blocks(&expected).unwrap()[0].1).unwrap();
    encrypted.add_entry("ca", KeyStoreEntry::Certificate(certificate));
    let encrypted = encrypted.writer("secret").encryption_iterations(1).mac_iterations(1).write().unwrap();
    assert!(truststore_to_pem(&encrypted, None).unwrap_err().contains("set ssl.truststore.password"));
}

/// Made for this test with `keytool -storetype JKS`: the key `ca`, the key `localhost` that it signed, and the trusted
/// certificate `caroot`. Each key has a password of its own.
const JKS: &[u8] = include_bytes!("../../testdata/keytool.jks");

#[test]
fn a_jks_store_gives_the_key_that_its_passwords_open() {
    let read = |store: &str, key: &str| keystore_to_pem(JKS, &[store.into(), key.into()]);
    for (password, chain_length) in [("clé-secrète", 2), ("ca-password", 1)] {
        let text = read("störe-pass", password).unwrap();
        let blocks = blocks(&text).unwrap();
        assert!(pkcs8::PrivateKeyInfoRef::try_from(blocks[0].1.as_slice()).is_ok());
        assert_eq!(blocks.len(), 1 + chain_length);
    }
    assert!(read("wrong", "clé-secrète").unwrap_err().contains("ssl.keystore.password"));
    assert!(read("störe-pass", "wrong").unwrap_err().contains("ssl.key.password"));
}

#[test]
fn a_jks_trust_store_needs_no_password_but_all_its_bytes() {
    let trusted = truststore_to_pem(JKS, None).unwrap();
    assert_eq!(blocks(&trusted).unwrap().len(), 3);
    assert_eq!(truststore_to_pem(JKS, Some(&"störe-pass".into())), Ok(trusted));
    assert!(truststore_to_pem(JKS, Some(&"wrong".into())).unwrap_err().contains("ssl.truststore.password"));
    for length in jks::MAGIC.len()..JKS.len() {
        assert!(truststore_to_pem(&JKS[..length], None).unwrap_err().contains("truncated"));
    }
}
