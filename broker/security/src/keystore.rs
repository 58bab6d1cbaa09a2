//! Key stores and trust stores in PEM, PKCS#12 or JKS, converted to plain PEM. The content decides the format, because
//! Java also reads PKCS#12 files where the configured type is JKS.

mod jks;
mod pkcs12_parts;
#[cfg(test)]
mod tests;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use p12_keystore::{KeyStore, Pkcs12Archive, Pkcs12ImportPolicy};
use pkcs8::der::Decode;

use crate::Secret;

const JCEKS_MAGIC: [u8; 4] = [0xce; 4];
const DER_SEQUENCE: u8 = 0x30;
const CERTIFICATE: &str = "CERTIFICATE";
const PRIVATE_KEY: &str = "PRIVATE KEY";

/// The private keys and certificates of a key store, in PEM. `passwords` are the store's, then the key's.
///
/// # Errors
/// Why it cannot be read, and what to do.
pub fn keystore_to_pem(bytes: &[u8], passwords: &[Secret]) -> Result<String, String> {
    if bytes.starts_with(&jks::MAGIC) {
        return jks::key_and_chain(bytes, passwords);
    }
    let first = key_and_chain(bytes, passwords.first().map_or("", Secret::expose));
    passwords
        .iter()
        .skip(1)
        .fold(first, |earlier, password| earlier.or_else(|_| key_and_chain(bytes, password.expose())))
}

/// `password` opens PKCS#12 or an encrypted PKCS#8 key.
fn key_and_chain(bytes: &[u8], password: &str) -> Result<String, String> {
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
    let password = password.map_or("", Secret::expose);
    let certificates: String = if bytes.starts_with(&jks::MAGIC) {
        jks::trusted_certificates(bytes, password)?
    } else if let Some(text) = pem_text(bytes)? {
        blocks(&text)?
            .into_iter()
            .filter(|(label, _)| *label == CERTIFICATE)
            .map(|(label, der)| pem(label, &der))
            .collect()
    } else if x509_parser::parse_x509_certificate(bytes).is_ok() {
        pem(CERTIFICATE, bytes)
    } else {
        trusted_certificates(bytes, password)?
    };
    if certificates.is_empty() { Err("it has no certificate".to_owned()) } else { Ok(certificates) }
}

/// As in Java, a store without a password gives the certificates that are not encrypted, and its MAC is not verified.
fn trusted_certificates(store: &[u8], password: &str) -> Result<String, String> {
    let trusted = |archive: Pkcs12Archive, is_whole: bool| -> String {
        // Like Java, do not trust the rest of a private key's chain.
        let has_no_key = is_whole && archive.keys.is_empty();
        let bags = archive.certs.iter().filter(|bag| bag.trusted || bag.local_key_id.is_some() || has_no_key);
        bags.map(|bag| pem(CERTIFICATE, bag.cert.as_der())).collect()
    };

    let error = match Pkcs12Archive::from_pkcs12(store, password) {
        Ok(archive) => return Ok(trusted(archive, true)),
        Err(error) => pkcs12_error(&error),
    };
    let Some(parts) = pkcs12_parts::unencrypted_certificates(store).ok().filter(|_| password.is_empty())
    else {
        return Err(error);
    };

    let archive = Pkcs12Archive::from_pkcs12(&parts.archive, "").map_err(|error| pkcs12_error(&error))?;
    Some(trusted(archive, parts.is_whole))
        .filter(|certificates| !certificates.is_empty())
        .ok_or_else(|| "its certificates are encrypted; set ssl.truststore.password".to_owned())
}

fn pkcs12_error(error: &dyn std::fmt::Display) -> String {
    format!("it cannot be opened as PKCS#12 ({error}); check its password")
}

/// The text of a PEM file in any common encoding; `None` for DER.
fn pem_text(bytes: &[u8]) -> Result<Option<String>, String> {
    if bytes.starts_with(&JCEKS_MAGIC) {
        return Err(
            "it is in Java's JCEKS format; convert it with: keytool -importkeystore -srckeystore OLD.jceks \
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
        (false, _) => Err("it is not PEM, PKCS#12 or JKS".to_owned()),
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

    let key = match pkcs8::EncryptedPrivateKeyInfoRef::try_from(der) {
        Ok(key) if key.encryption_algorithm.pbes2().is_some() => {
            key.encryption_algorithm.decrypt(password, key.encrypted_data.as_bytes()).ok()
        }
        _ if has_pkcs12_encryption(der) => {
            let archive = pkcs12_parts::with_key(der).ok();
            let archive = archive.and_then(|archive| Pkcs12Archive::from_pkcs12(&archive, password).ok());
            archive.and_then(|archive| Some(archive.keys.first()?.key.as_der().to_vec()))
        }
        _ => {
            return Err(
                "its key's encryption is not supported; convert it with: openssl pkcs8 -topk8 -v2 aes256 \
                        -in OLD -out NEW"
                    .to_owned(),
            );
        }
    };

    // One wrong password in 256 leaves a valid padding.
    let key = key.filter(|key| pkcs8::PrivateKeyInfoRef::try_from(key.as_slice()).is_ok());
    Ok(pem(
        PRIVATE_KEY,
        &key.ok_or("its private key is encrypted, and ssl.key.password is missing or wrong")?,
    ))
}

/// Whether a PKCS#8 key is encrypted with PBE-SHA1-3DES or PBE-SHA1-RC2-40.
fn has_pkcs12_encryption(der: &[u8]) -> bool {
    let schemes =
        [pkcs12::PKCS_12_PBE_WITH_SHAAND3_KEY_TRIPLE_DES_CBC, pkcs12::PKCS_12_PBEWITH_SHAAND40_BIT_RC2_CBC];
    pkcs12::pbe_params::EncryptedPrivateKeyInfo::from_der(der)
        .is_ok_and(|key| schemes.contains(&key.encryption_algorithm.oid))
}

fn pem(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(48).map(|line| STANDARD.encode(line) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}
