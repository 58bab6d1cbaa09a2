//! Key stores and trust stores in PEM or PKCS#12, converted to plain PEM. The content decides the format, because Java
//! also reads PKCS#12 files where the configured type is JKS.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use p12_keystore::{KeyStore, Pkcs12Archive, Pkcs12ImportPolicy};

use crate::Secret;

const JKS_MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
const JCEKS_MAGIC: [u8; 4] = [0xce; 4];
const DER_SEQUENCE: u8 = 0x30;
const CERTIFICATE: &str = "CERTIFICATE";
const PRIVATE_KEY: &str = "PRIVATE KEY";

/// The private keys and certificates of a key store, in PEM. `password` opens PKCS#12 or an encrypted PKCS#8 key.
///
/// # Errors
/// Why it cannot be read, and what to do.
pub fn keystore_to_pem(bytes: &[u8], password: Option<&Secret>) -> Result<String, String> {
    let password = password.map_or("", Secret::expose);
    if let Some(text) = pem_text(bytes)? {
        return blocks(&text)?.into_iter().map(|(label, der)| decrypt(label, &der, password)).collect();
    }
    let store = KeyStore::from_pkcs12(bytes, password, Pkcs12ImportPolicy::Strict)
        .map_err(|error| pkcs12_error(&error))?;
    let (_, chain) = store.private_key_chain().ok_or("it has no private key with a certificate")?;
    let certificates = chain.certs().iter().map(|certificate| pem(CERTIFICATE, certificate.as_der()));
    Ok(std::iter::once(pem(PRIVATE_KEY, chain.key().as_der())).chain(certificates).collect())
}

/// The certificates of a trust store, in PEM. A single certificate in DER is accepted too.
///
/// # Errors
/// Why it cannot be read, and what to do.
pub fn truststore_to_pem(bytes: &[u8], password: Option<&Secret>) -> Result<String, String> {
    let certificates: String = if let Some(text) = pem_text(bytes)? {
        blocks(&text)?
            .into_iter()
            .filter(|(label, _)| *label == CERTIFICATE)
            .map(|(label, der)| pem(label, &der))
            .collect()
    } else if x509_parser::parse_x509_certificate(bytes).is_ok() {
        pem(CERTIFICATE, bytes)
    } else {
        let archive = Pkcs12Archive::from_pkcs12(bytes, password.map_or("", Secret::expose))
            .map_err(|error| pkcs12_error(&error))?;
        // Like Java, do not trust the rest of a private key's chain.
        let trusted = archive
            .certs
            .iter()
            .filter(|bag| bag.trusted || bag.local_key_id.is_some() || archive.keys.is_empty());
        trusted.map(|bag| pem(CERTIFICATE, bag.cert.as_der())).collect()
    };
    if certificates.is_empty() { Err("it has no certificate".to_owned()) } else { Ok(certificates) }
}

fn pkcs12_error(error: &dyn std::fmt::Display) -> String {
    format!("it cannot be opened as PKCS#12 ({error}); check its password")
}

/// The text of a PEM file in any common encoding; `None` for DER.
fn pem_text(bytes: &[u8]) -> Result<Option<String>, String> {
    if bytes.starts_with(&JKS_MAGIC) || bytes.starts_with(&JCEKS_MAGIC) {
        return Err(
            "it is in Java's JKS format; convert it with: keytool -importkeystore -srckeystore OLD.jks \
                    -destkeystore NEW.p12 -deststoretype PKCS12"
                .to_owned(),
        );
    }
    // PEM is ASCII, so this also decodes UTF-16 and drops a byte order mark.
    let text: String =
        bytes.iter().filter(|byte| (1..0x80).contains(*byte)).copied().map(char::from).collect();
    match (text.contains("-----BEGIN "), bytes.first()) {
        (true, _) => Ok(Some(text)),
        (false, Some(&DER_SEQUENCE)) => Ok(None),
        (false, None) => Err("it is empty".to_owned()),
        (false, _) => Err("it is neither PEM nor PKCS#12".to_owned()),
    }
}

/// The labels and contents of PEM blocks. Line breaks may be spaces, as in a properties file.
fn blocks(text: &str) -> Result<Vec<(&str, Vec<u8>)>, String> {
    let block = |text| {
        let (label, rest) = str::split_once(text, "-----").ok_or("a PEM header is incomplete")?;
        let (body, _) =
            rest.split_once("-----END ").ok_or("a PEM block has no END line; the file may be truncated")?;
        if body.contains("Proc-Type:") {
            return Err(
                "its key has OpenSSL's legacy encryption; convert it with: openssl pkcs8 -topk8 -in OLD -out NEW",
            );
        }
        let der = STANDARD
            .decode(body.split_whitespace().collect::<String>())
            .map_err(|_| "a PEM block is not valid Base64")?;
        Ok((label, der))
    };
    text.split("-----BEGIN ").skip(1).map(block).collect::<Result<_, &str>>().map_err(str::to_owned)
}

fn decrypt(label: &str, der: &[u8], password: &str) -> Result<String, String> {
    if label != "ENCRYPTED PRIVATE KEY" {
        return Ok(pem(label, der));
    }
    let key = pkcs8::EncryptedPrivateKeyInfoRef::try_from(der).ok().ok_or(
        "its key's encryption is not supported; convert it with: openssl pkcs8 -topk8 -v2 aes256 -in OLD -out NEW",
    )?;
    let key = key.encryption_algorithm.decrypt(password, key.encrypted_data.as_bytes());
    Ok(pem(
        PRIVATE_KEY,
        &key.map_err(|_| "its private key is encrypted, and ssl.key.password is missing or wrong")?,
    ))
}

fn pem(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(48).map(|line| STANDARD.encode(line) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}

#[cfg(test)]
mod tests {
    use p12_keystore::{Certificate, KeyStoreEntry, PrivateKey, PrivateKeyChain};

    use super::*;

    #[test]
    fn every_form_of_a_store_gives_the_same_pem() {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let (key, certificate) = (made.signing_key.serialize_der(), made.cert.der().to_vec());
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
        let utf16: Vec<u8> =
            format!("\u{feff}{expected}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let password = Secret::from("secret");
        for bytes in [
            format!("\u{feff}Bag Attributes\r\n{}", expected.replace('\n', "\r\n")).into_bytes(),
            expected.replace('\n', " ").into_bytes(),
            expected.replace('\n', "").into_bytes(),
            utf16,
            pkcs12.clone(),
        ] {
            assert_eq!(keystore_to_pem(&bytes, Some(&password)).as_ref(), Ok(&expected));
            assert_eq!(truststore_to_pem(&bytes, Some(&password)).as_ref(), Ok(&trusted));
        }
        assert_eq!(truststore_to_pem(&certificate, None), Ok(trusted));
        assert!(keystore_to_pem(&pkcs12, None).unwrap_err().contains("check its password"));
    }

    #[test]
    fn unreadable_stores_are_explained() {
        for (bytes, expected) in [
            (&b"\xfe\xed\xfe\xed\0\0\0\x02"[..], "keytool -importkeystore"),
            (b"", "it is empty"),
            (b"hello", "neither PEM nor PKCS#12"),
            (b"-----BEGIN CERTIFICATE-----\nAAAA", "truncated"),
        ] {
            assert!(keystore_to_pem(bytes, None).unwrap_err().contains(expected), "{expected}");
        }
    }
}
