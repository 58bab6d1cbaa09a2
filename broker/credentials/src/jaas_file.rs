//! The JAAS file that `KAFKA_OPTS` names. It stands in for a missing `sasl.jaas.config`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use security::Secret;
use security::jaas::{self, JaasEntry};
use security::sasl::Mechanism;

use crate::jvm_options::{self, QUOTES};
use crate::login::check_supported;
use crate::{aws, file, kerberos, text};

const PATH_PROPERTY: &str = "java.security.auth.login.config";

/// A JAAS file, which is read only when an entry is requested.
#[derive(Clone, Debug)]
pub struct JaasFile {
    path: PathBuf,
    /// The `-D` options, to which a value in the file may refer as `${name}`.
    system_properties: BTreeMap<String, Secret>,
}

impl JaasFile {
    /// The file in this process's `KAFKA_OPTS`, if it names one.
    pub fn from_environment() -> Option<Self> {
        Self::from_jvm_options(&jvm_options::from_process())
    }

    /// The file in the last `-Djava.security.auth.login.config=`.
    pub fn from_jvm_options(options: &str) -> Option<Self> {
        let system_properties = jvm_options::system_properties(options);
        // Java also takes `==PATH` and a URL.
        let path =
            system_properties.get(PATH_PROPERTY)?.expose().trim_start_matches('=').trim_matches(QUOTES);
        let path = path.strip_prefix("file://").or(path.strip_prefix("file:")).unwrap_or(path).to_owned();
        (!path.is_empty()).then(|| Self { path: path.into(), system_properties })
    }

    /// The options with which a listener verifies logins of `mechanism`, from the first of `sections` that exists.
    ///
    /// # Errors
    /// The file cannot be read, or has no such entry.
    pub fn listener_entry(&self, sections: &[&str], mechanism: Mechanism) -> Result<JaasEntry, String> {
        let module = module(mechanism);
        let entries = self.entries(sections, module, |entry| entry.module_name() == module)?;
        // The first entry that has an option wins.
        let options = entries.into_iter().rev().flat_map(|entry| entry.options).collect();
        Ok(JaasEntry { module: module.to_owned(), options })
    }

    /// The entry to log in with, from the first of `sections` that exists. As in Kafka, PLAIN and SCRAM use the first
    /// user name in the section, whichever of their two modules has it.
    ///
    /// # Errors
    /// The file cannot be read, or has no such entry.
    pub fn login_entry(&self, sections: &[&str], mechanism: Mechanism) -> Result<JaasEntry, String> {
        if matches!(mechanism, Mechanism::OAuthBearer | Mechanism::Gssapi) {
            return self.listener_entry(sections, mechanism);
        }
        let description = format!("{} with username and password", module(mechanism));
        let has_login = |entry: &JaasEntry| entry.option("username").and(entry.option("password")).is_some();
        Ok(self.entries(sections, &description, has_login)?.swap_remove(0))
    }

    /// The first entry of `IAMLoginModule`, which only clients have.
    pub(crate) fn aws_entry(&self, sections: &[&str]) -> Result<JaasEntry, String> {
        Ok(self.entries(sections, aws::MODULE, is_aws)?.swap_remove(0))
    }

    /// At least one supported entry that matches.
    fn entries(
        &self,
        sections: &[&str],
        description: &str,
        matches: impl Fn(&JaasEntry) -> bool,
    ) -> Result<Vec<JaasEntry>, String> {
        let in_file =
            |reason: String| format!("JAAS file {} (from KAFKA_OPTS): {reason}", self.path.display());
        let bytes = file::read(&self.path)
            .map_err(|error| format!("{error}; check -D{PATH_PROPERTY} in KAFKA_OPTS"))?;
        let all = text::decode(&bytes).and_then(|text| jaas::parse_sections(&text)).map_err(in_file)?;

        // In any case, so that a typo cannot give a listener the users of the general section.
        let find = |name: &&str| {
            all.get_key_value(*name)
                .or_else(|| all.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)))
        };
        let (name, entries) = sections
            .iter()
            .find_map(find)
            .ok_or_else(|| in_file(format!("it has no section {}; add one", sections.join(" or "))))?;

        let mut found: Vec<JaasEntry> = entries
            .iter()
            .filter(|entry| matches(entry) && (is_aws(entry) || check_supported(entry).is_ok()))
            .cloned()
            .collect();
        if found.is_empty() {
            let unsupported = entries.iter().find_map(|entry| check_supported(entry).err());
            let reason = unsupported.unwrap_or_else(|| format!("it has no {description}; add one"));
            return Err(in_file(format!("section {name}: {reason}")));
        }

        for (option, value) in found.iter_mut().flat_map(|entry| &mut entry.options) {
            *value = self.expand(value.expose()).ok_or_else(|| {
                in_file(format!("section {name}: {option} refers to a ${{NAME}} that is not set; add -DNAME=VALUE to KAFKA_OPTS"))
            })?;
        }
        Ok(found)
    }

    /// Replaces each `${name}`; `None` if one is not set.
    fn expand(&self, mut rest: &str) -> Option<Secret> {
        let mut value = String::new();
        while let Some((before, reference)) = rest.split_once("${")
            && let Some((name, after)) = reference.split_once('}')
        {
            value.push_str(before);
            value.push_str(if name == "/" { name } else { self.system_properties.get(name)?.expose() });
            rest = after;
        }
        Some((value + rest).into())
    }
}

fn is_aws(entry: &JaasEntry) -> bool {
    entry.module_name() == aws::MODULE
}

fn module(mechanism: Mechanism) -> &'static str {
    match mechanism {
        Mechanism::Plain => "PlainLoginModule",
        Mechanism::Scram(_) => "ScramLoginModule",
        Mechanism::OAuthBearer => "OAuthBearerLoginModule",
        Mechanism::Gssapi => kerberos::MODULE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_is_found_among_other_options() {
        for path in ["/a", "=/a", "file:/a", "file:///a", "\"/a\""] {
            let options = format!("-Xmx1G -D{PATH_PROPERTY}=/old\n-D{PATH_PROPERTY}={path} -Dx=y");
            assert_eq!(JaasFile::from_jvm_options(&options).unwrap().path.to_str(), Some("/a"));
        }
        assert!(JaasFile::from_jvm_options("-Xmx1G").is_none());
    }

    #[test]
    fn the_section_and_the_mechanism_select_the_entry() {
        let path = tempfile::NamedTempFile::new().unwrap().into_temp_path();
        let text = r#"A { Krb5LoginModule required; ScramLoginModule required username=s password="<${p}>" user_s=s;
                          PlainLoginModule required user_a=1; PlainLoginModule required user_a=2 user_b=3; };
                      B { Krb5LoginModule required; };
                      C { PlainLoginModule required username=c password="${hunter2}"; };"#;
        std::fs::write(&path, text).unwrap();

        let file =
            JaasFile::from_jvm_options(&format!("-Dp=x -D{PATH_PROPERTY}={}", path.display())).unwrap();
        let entry = file.listener_entry(&["D", "A", "C"], Mechanism::Plain).unwrap();
        assert_eq!(
            ["user_a", "user_b", "user_s"].map(|name| entry.option(name)),
            [Some("1"), Some("3"), None]
        );
        assert_eq!(file.login_entry(&["A"], Mechanism::Plain).unwrap().option("password"), Some("<x>"));

        for (section, expected) in
            [("B", "no PlainLoginModule"), ("C", "-DNAME=VALUE"), ("D", "no section D")]
        {
            let error = file.login_entry(&[section], Mechanism::Plain).unwrap_err();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
        }
    }
}
