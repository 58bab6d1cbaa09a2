//! The settings of `krb5.conf` that matter here. All others are ignored.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use super::EncryptionType;

const KDC_PORT: u16 = 88;
const CLOCK_SKEW_SECONDS: u32 = 300;

/// One or more files. The first value of a setting counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Krb5Conf {
    /// `default_realm`.
    pub default_realm: Option<String>,
    /// `default_keytab_name`.
    pub default_keytab: Option<String>,
    /// `default_ccache_name`.
    pub default_cache: Option<String>,
    /// Each realm's `kdc` entries, as they are written.
    pub kdcs: BTreeMap<String, Vec<String>>,
    /// The realm of the hosts that `[domain_realm]` does not list. No file sets it.
    pub realm_of_other_hosts: Option<String>,
    realms_of_domains: BTreeMap<String, String>,
    clock_skew_seconds: Option<u32>,
    permitted_types: Option<Vec<EncryptionType>>,
    service_ticket_types: Option<Vec<EncryptionType>>,
}

/// A directive that names other files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Include<'a> {
    /// `include`.
    File(&'a str),
    /// `includedir`.
    Directory(&'a str),
}

impl Krb5Conf {
    /// Adds a file's settings, and calls `include` at each directive.
    ///
    /// # Errors
    /// The first line that is wrong.
    pub fn add(
        &mut self,
        text: &str,
        include: &mut dyn FnMut(&mut Self, Include<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut section = "";
        let mut groups = Vec::new();
        let mut last_key = "";
        for (line, number) in text.lines().flat_map(|line| line.split('\r')).map(str::trim).zip(1..) {
            let in_line = |reason: &str| format!("line {number}: {reason}");
            let setting = line.split_once('=').map(|(key, value)| (key.trim(), value.trim()));
            match (line.chars().next(), line.split_once(char::is_whitespace), setting) {
                (None | Some('#' | ';'), ..) => {}
                (_, Some(("include", path)), _) => include(self, Include::File(path.trim()))?,
                (_, Some(("includedir", path)), _) => include(self, Include::Directory(path.trim()))?,
                (Some('['), ..) if !groups.is_empty() => {
                    return Err(in_line("a } is missing before this section"));
                }
                (Some('['), ..) => {
                    section = line[1..].split_once(']').ok_or_else(|| in_line("a ] is missing"))?.0
                }
                _ if section.is_empty() => {}
                (Some('{'), ..) => groups.push(last_key),
                (Some('}'), ..) => last_key = groups.pop().ok_or_else(|| in_line("this } closes nothing"))?,
                (.., Some((key, ""))) => last_key = key,
                (.., Some((_, value))) if value.starts_with('{') && value.ends_with('}') => {
                    if value.contains('=') {
                        return Err(in_line("put {, each setting and } on lines of their own"));
                    }
                }
                (.., Some((key, value))) if value.starts_with('{') => groups.push(key),
                (.., Some((key, value))) => {
                    let value = without_comment(value).trim_matches(['"', '\'']);
                    self.set(&section.trim().to_ascii_lowercase(), &groups, key, value).map_err(in_line)?;
                }
                _ => return Err(in_line("expected [section] or name = value")),
            }
        }

        groups.first().map_or(Ok(()), |group| Err(format!("the {{ of {group:?} is not closed; add a }}")))
    }

    fn set(&mut self, section: &str, groups: &[&str], key: &str, value: &str) -> Result<(), &'static str> {
        let set_once = |setting: &mut Option<String>| *setting = setting.take().or(Some(value.to_owned()));
        let words = value.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        match (section, groups, key) {
            ("libdefaults", [], "default_realm") => set_once(&mut self.default_realm),
            ("libdefaults", [], "default_keytab_name") => set_once(&mut self.default_keytab),
            ("libdefaults", [], "default_ccache_name") => set_once(&mut self.default_cache),
            ("libdefaults", [], "clockskew") => {
                self.clock_skew_seconds
                    .get_or_insert(seconds(value).ok_or("clockskew must be a number of seconds")?);
            }
            ("libdefaults", [], "permitted_enctypes") => {
                self.permitted_types.get_or_insert_with(|| encryption_types(words));
            }
            ("libdefaults", [], "default_tgs_enctypes") => {
                self.service_ticket_types.get_or_insert_with(|| encryption_types(words));
            }
            ("realms", [realm], "kdc") => {
                self.kdcs.entry((*realm).to_owned()).or_default().extend(words.map(str::to_owned))
            }
            ("domain_realm", [], domain) => {
                self.realms_of_domains.entry(domain.to_ascii_lowercase()).or_insert_with(|| value.to_owned());
            }
            _ => {}
        }
        Ok(())
    }

    /// The realm of the most specific entry under `[domain_realm]`.
    pub fn realm_of_host(&self, host: &str) -> Option<&str> {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        let parents = host.match_indices('.').flat_map(|(dot, _)| [&host[dot..], &host[dot + 1..]]);
        [&host[..]]
            .into_iter()
            .chain(parents)
            .find_map(|name| self.realms_of_domains.get(name))
            .or(self.realm_of_other_hosts.as_ref())
            .map(String::as_str)
    }

    pub(super) fn clock_skew_ms(&self) -> i64 {
        i64::from(self.clock_skew_seconds.unwrap_or(CLOCK_SKEW_SECONDS)) * 1000
    }

    /// The session key types to request for a service: those of `default_tgs_enctypes`, or all if it has no AES type.
    pub(super) fn service_ticket_types(&self) -> Vec<EncryptionType> {
        let mut types = EncryptionType::AES.to_vec();
        if let Some(named) = &self.service_ticket_types
            && !named.is_empty()
        {
            types.retain(|kind| named.contains(kind));
        }
        types
    }

    pub(super) fn permits(&self, kind: EncryptionType) -> bool {
        self.permitted_types.as_ref().is_none_or(|types| types.contains(&kind))
    }
}

fn without_comment(value: &str) -> &str {
    let mut before_marks = value.match_indices(['#', ';']).map(|(index, _)| &value[..index]);
    before_marks.find(|before| before.ends_with(char::is_whitespace)).unwrap_or(value).trim()
}

/// Reads `300`, `5m30s` or `0:05:00`.
fn seconds(text: &str) -> Option<u32> {
    let parts: Vec<(&str, u32)> = if text.contains(':') {
        text.splitn(3, ':').zip([3600, 60, 1]).collect()
    } else {
        (text.split_inclusive(['h', 'm', 's']))
            .flat_map(|part| {
                let units = [("h", 3600), ("m", 60), ("s", 1), ("", 1)];
                units.into_iter().find_map(|(unit, factor)| Some((part.strip_suffix(unit)?, factor)))
            })
            .collect()
    };
    let add = |sum: u32, (count, factor): (&str, u32)| {
        count.trim().parse::<u32>().ok()?.checked_mul(factor)?.checked_add(sum)
    };
    parts.into_iter().try_fold(0, add).filter(|_| !text.is_empty())
}

fn encryption_types<'a>(words: impl Iterator<Item = &'a str>) -> Vec<EncryptionType> {
    let mut types = Vec::new();
    for word in words {
        let named: &[i32] = match word.trim_start_matches(['+', '-']).to_ascii_lowercase().as_str() {
            "default" | "aes" => &[17, 18, 19, 20],
            "17" | "aes128-cts-hmac-sha1-96" | "aes128-cts" | "aes128-sha1" => &[17],
            "18" | "aes256-cts-hmac-sha1-96" | "aes256-cts" | "aes256-sha1" => &[18],
            "19" | "aes128-cts-hmac-sha256-128" | "aes128-sha2" => &[19],
            "20" | "aes256-cts-hmac-sha384-192" | "aes256-sha2" => &[20],
            _ => &[],
        };
        types.retain(|kind: &EncryptionType| !named.contains(&kind.0));
        types.extend(named.iter().filter(|_| !word.starts_with('-')).copied().map(EncryptionType));
    }
    types
}

/// `host:port` for a KDC's entry, whose port may be missing.
///
/// # Errors
/// It is no address.
pub fn kdc_address(entry: &str) -> Result<String, String> {
    let text = entry.trim().trim_start_matches("tcp/");
    if let Ok(address) = text.trim_matches(['[', ']']).parse::<Ipv6Addr>() {
        return Ok(format!("[{address}]:{KDC_PORT}"));
    }
    match text.rsplit_once(':').map_or((text, Ok(KDC_PORT)), |(host, port)| (host, port.parse())) {
        (host, Ok(port @ 1..)) if !host.is_empty() && !host.contains(['/', ' ']) => {
            Ok(format!("{host}:{port}"))
        }
        _ => Err(format!(
            "{entry:?} is not a KDC's address; write host or host:port, as only TCP is supported"
        )),
    }
}
