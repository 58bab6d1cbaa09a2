//! The value of `storage format --add-scram`. Errors never show it, because it contains a password.

use std::collections::BTreeMap;

use security::scram::{self, Credential, ITERATIONS, ScramMechanism};
use wire::UserScramCredentialRecord;

use crate::terminal::base64;

const FORM: &str = "write it as 'SCRAM-SHA-512=[name=admin,password=secret]'";
const KEYS: [&str; 5] = ["name", "password", "salt", "saltedpassword", "iterations"];

/// Parses `MECHANISM=[key=value,…]`. A value in double quotes may contain commas.
pub fn parse(text: &str, random: impl FnMut() -> u64) -> Result<UserScramCredentialRecord, String> {
    let (name, list) = text.trim().split_once('=').ok_or(FORM)?;
    let mechanism = ScramMechanism::from_name(name)
        .ok_or_else(|| format!("the mechanism is not SCRAM-SHA-512 or SCRAM-SHA-256; {FORM}"))?;
    let fields = fields(list.strip_prefix('[').and_then(|list| list.strip_suffix(']')).ok_or(FORM)?)?;
    let binary = |key: &str| {
        fields
            .get(key)
            .map(|text| base64::decode(text).ok_or_else(|| format!("{key} is not Base64")))
            .transpose()
    };

    let name = fields
        .get("name")
        .filter(|name| !name.is_empty())
        .ok_or_else(|| format!("the name is missing; {FORM}"))?;
    let iterations = fields.get("iterations").map_or(Some(*ITERATIONS.start()), |count| count.parse().ok());
    let iterations = iterations
        .filter(|count| ITERATIONS.contains(count))
        .ok_or("iterations must be from 4096 to 16384")?;
    let (salt, salted) = match (binary("salt")?, binary("saltedpassword")?, fields.get("password")) {
        (Some(salt), Some(salted), None) => (salt, salted),
        (salt, None, Some(password)) if !password.is_empty() => {
            let salt = salt.unwrap_or_else(|| scram::random_salt(random));
            let salted = mechanism.salt_password(password, &salt, iterations);
            (salt, salted)
        }
        _ => return Err("give either a password that is not empty, or saltedpassword and salt".to_owned()),
    };

    let Credential { salt, stored_key, server_key, .. } =
        Credential::new(mechanism, &salted, &salt, iterations);
    Ok(UserScramCredentialRecord {
        name: (*name).to_owned(),
        mechanism: mechanism.code(),
        salt: salt.into(),
        stored_key: stored_key.into(),
        server_key: server_key.into(),
        iterations,
    })
}

fn fields(mut list: &str) -> Result<BTreeMap<&str, &str>, String> {
    let unknown = || {
        format!("it may have only {}, each once; put a value with a comma in double quotes", KEYS.join(", "))
    };
    let mut fields = BTreeMap::new();
    while !list.is_empty() {
        let (key, rest) = list.split_once('=').ok_or_else(unknown)?;
        let quoted = rest
            .strip_prefix('"')
            .and_then(|rest| rest.split_once("\",").or_else(|| Some((rest.strip_suffix('"')?, ""))));
        let (value, rest) = quoted.or_else(|| rest.split_once(',')).unwrap_or((rest, ""));
        if !KEYS.contains(&key.trim()) || fields.insert(key.trim(), value).is_some() {
            return Err(unknown());
        }
        list = rest;
    }
    Ok(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_and_its_salted_form_give_the_same_record() {
        let by_password =
            parse(r#"SCRAM-SHA-256=[name="a",password="b,=c", salt=c2FsdA==,iterations=8192]"#, || 0)
                .unwrap();
        let salted = base64::encode(&ScramMechanism::Sha256.salt_password("b,=c", b"salt", 8192));
        let by_hash = parse(
            &format!(r#"SCRAM-SHA-256=[name=a,iterations=8192,salt="c2FsdA==",saltedpassword="{salted}"]"#),
            || 0,
        );
        assert_eq!(by_hash, Ok(by_password));
    }

    #[test]
    fn errors_do_not_show_the_password() {
        for (text, expected) in [
            ("PLAIN=[name=a,password=hush]", "the mechanism is not"),
            ("SCRAM-SHA-256=name=a,password=hush", "write it as"),
            ("SCRAM-SHA-256=[password=hush]", "the name is missing"),
            ("SCRAM-SHA-256=[name=a,password=x,hush]", "in double quotes"),
            ("SCRAM-SHA-256=[name=a,password=hush,iterations=1]", "from 4096 to 16384"),
            ("SCRAM-SHA-256=[name=a,password=]", "not empty"),
        ] {
            let error = parse(text, || 0).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hush"), "{text}: {error}");
        }
    }
}
