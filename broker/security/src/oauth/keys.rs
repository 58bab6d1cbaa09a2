//! An identity provider's public keys (JWKS, RFC 7517).

use aws_lc_rs::signature::{self, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm};
use serde_json::Value;

use super::{Claims, TokenError, decode, invalid, text};

/// The most keys in a set.
const KEY_COUNT_MAX: usize = 1000;

/// The signing keys of a JWKS document. The default is empty and verifies nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeySet {
    keys: Vec<Key>,
    issuer: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Key {
    id: Option<String>,
    algorithm: Option<String>,
    material: Material,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Material {
    Rsa { modulus: Vec<u8>, exponent: Vec<u8> },
    Curve { name: String, point: Vec<u8> },
}

/// How logins ask for a fetch of the key set, and learn that it has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyFetches {
    /// Counts the tokens that have named an unknown key.
    pub requested: u64,
    /// What `requested` was when the latest fetch that has ended began. An earlier fetch could have missed a new key.
    pub served: u64,
}

impl KeySet {
    /// Reads a JWKS document. Encryption keys and keys of unknown types are skipped.
    ///
    /// # Errors
    /// If it is not such a document, or has no key for signatures.
    pub fn parse(json: &[u8]) -> Result<Self, String> {
        let json = json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json);
        let document: Value =
            serde_json::from_slice(json).map_err(|error| format!("it is not JSON: {error}"))?;
        let entries =
            document["keys"].as_array().ok_or("it has no list 'keys'; use the provider's jwks_uri")?;
        let keys: Vec<Key> = entries.iter().filter_map(|entry| Key::parse(entry.as_object()?)).collect();
        match keys.len() {
            0 => Err("it has no RSA, EC or Ed25519 key for signatures".to_owned()),
            1..=KEY_COUNT_MAX => Ok(Self { keys, issuer: document["issuer"].as_str().map(str::to_owned) }),
            _ => Err(format!("it has more than {KEY_COUNT_MAX} keys")),
        }
    }

    /// How many keys there are.
    pub fn key_count(&self) -> usize {
        self.keys.len()
    }

    /// The member `issuer`, which the operator adds to the API server's document so that both change together.
    pub(super) fn issuer(&self) -> Option<&str> {
        self.issuer.as_deref()
    }

    pub(super) fn verify(
        &self,
        id: Option<&str>,
        algorithm: &str,
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), TokenError> {
        let mut candidates =
            self.keys.iter().filter(|key| id.is_none() || key.id.as_deref() == id).peekable();
        if candidates.peek().is_none() {
            return Err(TokenError::UnknownKey(id.unwrap_or_default().chars().take(200).collect()));
        }
        if candidates.any(|key| key.verifies(algorithm, message, signature)) {
            Ok(())
        } else {
            Err(invalid("has an invalid signature, or one by an algorithm that does not fit its key"))
        }
    }
}

impl Key {
    fn parse(entry: &Claims) -> Option<Self> {
        if text(entry, "use").is_some_and(|usage| usage != "sig") {
            return None;
        }

        // Some providers use the standard Base64 alphabet, which Kafka reads too.
        let bytes = |name: &str| decode(&text(entry, name)?.replace('+', "-").replace('/', "_"));
        // Some providers write a leading zero, as a signed integer has.
        let integer = |name: &str| Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect());
        let curve = |point| Some(Material::Curve { name: text(entry, "crv")?.to_owned(), point });
        let material = match text(entry, "kty")? {
            "RSA" => Material::Rsa { modulus: integer("n")?, exponent: integer("e")? },
            "EC" => curve([vec![4], bytes("x")?, bytes("y")?].concat())?,
            "OKP" => curve(bytes("x")?)?,
            _ => return None,
        };

        Some(Self {
            id: text(entry, "kid").map(str::to_owned),
            algorithm: text(entry, "alg").map(str::to_owned),
            material,
        })
    }

    fn verifies(&self, algorithm: &str, message: &[u8], signature: &[u8]) -> bool {
        if self.algorithm.as_deref().is_some_and(|own| own != algorithm) {
            return false;
        }
        match &self.material {
            Material::Rsa { modulus, exponent } => {
                let parameters = match algorithm {
                    "RS256" => &signature::RSA_PKCS1_2048_8192_SHA256,
                    "RS384" => &signature::RSA_PKCS1_2048_8192_SHA384,
                    "RS512" => &signature::RSA_PKCS1_2048_8192_SHA512,
                    "PS256" => &signature::RSA_PSS_2048_8192_SHA256,
                    "PS384" => &signature::RSA_PSS_2048_8192_SHA384,
                    "PS512" => &signature::RSA_PSS_2048_8192_SHA512,
                    _ => return false,
                };
                RsaPublicKeyComponents { n: modulus, e: exponent }
                    .verify(parameters, message, signature)
                    .is_ok()
            }
            Material::Curve { name, point } => {
                let algorithm: &'static dyn VerificationAlgorithm = match (algorithm, name.as_str()) {
                    ("ES256", "P-256") => &signature::ECDSA_P256_SHA256_FIXED,
                    ("ES384", "P-384") => &signature::ECDSA_P384_SHA384_FIXED,
                    ("ES512", "P-521") => &signature::ECDSA_P521_SHA512_FIXED,
                    ("EdDSA" | "Ed25519", "Ed25519") => &signature::ED25519,
                    _ => return false,
                };
                UnparsedPublicKey::new(algorithm, point).verify(message, signature).is_ok()
            }
        }
    }
}
