//! What a listener for ServiceAccounts needs, on Kubernetes and under `ottla up`: the file with the signing keys, and a
//! warning of the permissions that every pod has.

mod local_issuer;

use std::collections::BTreeSet;

use security::acl::{Acl, AclFilter, Permission, WILDCARD_PRINCIPAL};
use security::oauth::KeySet;
use serde_json::{Value, json};

pub use local_issuer::LocalIssuer;

/// The API server's path of the document that names its issuer.
pub const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";
/// The API server's path of its keys. The `jwks_uri` of the other document may be unreachable from a pod.
pub const KEYS_PATH: &str = "/openid/v1/jwks";
/// Where the `client.properties` of a user expect a pod to mount its token.
pub const POD_TOKEN_FILE: &str = "/var/run/secrets/kafka/token";

/// About a hundred RSA keys. The copies share one Secret with the listeners' certificates.
const KEY_FILE_BYTES_MAX: usize = 48 << 10;

/// The brokers' key file, from the API server's two documents. The order of the keys does not change it.
///
/// # Errors
/// Why brokers could not verify tokens with these documents.
pub fn key_file(discovery: &str, key_set: &str) -> Result<String, String> {
    let parse = |path: &str, text: &str| {
        serde_json::from_str::<Value>(text).map_err(|error| format!("{path} is not JSON: {error}"))
    };

    let discovery = parse(DISCOVERY_PATH, discovery)?;
    let issuer = discovery["issuer"].as_str().filter(|issuer| !issuer.is_empty());
    let issuer = issuer.ok_or_else(|| format!("{DISCOVERY_PATH} names no issuer"))?;

    let mut keys = parse(KEYS_PATH, key_set)?["keys"].as_array().cloned().unwrap_or_default();
    keys.sort_by_cached_key(Value::to_string);

    let file = json!({"issuer": issuer, "keys": keys}).to_string();
    if file.len() > KEY_FILE_BYTES_MAX {
        return Err(format!("{KEYS_PATH} has more than {KEY_FILE_BYTES_MAX} bytes of keys"));
    }
    KeySet::parse(file.as_bytes()).map_err(|reason| format!("{KEYS_PATH}: {reason}"))?;
    Ok(file)
}

/// Selects the ACLs that allow something to every user, and so to every pod.
pub fn wildcard_filter() -> AclFilter {
    AclFilter {
        principal: Some(WILDCARD_PRINCIPAL.to_owned()),
        permission: Permission::Allow,
        ..AclFilter::default()
    }
}

/// The warning for the ACLs of [`wildcard_filter`], if there are any.
pub fn wildcard_warning(acls: &BTreeSet<Acl>) -> Option<String> {
    let example: String = acls.first()?.to_string().chars().take(400).collect();
    Some(format!(
        "every pod can log in with its ServiceAccount, and gets the permissions of {} ACL(s) for {WILDCARD_PRINCIPAL}, \
         such as {example:?}: replace them with ACLs for single users",
        acls.len()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DISCOVERY: &str = r#"{"issuer": "https://issuer.example"}"#;

    fn key_set(ids: &[&str]) -> String {
        let keys: Vec<Value> =
            ids.iter().map(|id| json!({"kty": "RSA", "kid": id, "n": "AQAB", "e": "AQAB"})).collect();
        json!({"keys": keys}).to_string()
    }

    #[test]
    fn the_file_names_the_issuer_and_ignores_the_order_of_the_keys() {
        let file = key_file(DISCOVERY, &key_set(&["a", "b"])).unwrap();

        assert!(file.contains(r#""issuer":"https://issuer.example""#), "{file}");
        assert_eq!(key_file(DISCOVERY, &key_set(&["b", "a"])).unwrap(), file);
    }

    #[test]
    fn documents_that_would_lock_every_pod_out_give_no_file() {
        for (discovery, keys, expected) in [
            ("<html>", key_set(&["a"]), "is not JSON"),
            ("[]", key_set(&["a"]), "names no issuer"),
            (DISCOVERY, key_set(&[]), "has no RSA"),
            (DISCOVERY, "7".to_owned(), "has no RSA"),
            (DISCOVERY, key_set(&["a"; 2000]), "bytes of keys"),
        ] {
            assert!(key_file(discovery, &keys).unwrap_err().contains(expected), "{expected}");
        }
    }
}
