//! Keytabs, as `kadmin`, `ktutil` and `ktpass` write them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::crypto::Key;
use super::fields::Fields;
use super::{EncryptionType, PrincipalName};

pub(super) const MAGIC: [u8; 2] = [5, 2];
const ENTRIES_MAX: usize = 20_000;

/// The long-term keys of some principals. `Debug` hides the keys.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Keytab {
    /// The newest key version first.
    pub(super) entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Entry {
    pub(super) principal: PrincipalName,
    pub(super) version: u32,
    pub(super) kind: EncryptionType,
    /// `None` if the type is not supported.
    pub(super) key: Option<Key>,
}

impl Keytab {
    /// Reads a file's content.
    ///
    /// # Errors
    /// What is wrong with it, and what to do.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let Some(rest) = bytes.strip_prefix(&MAGIC) else {
            return Err(match bytes {
                [] => "the keytab is empty; export it again",
                [b'B', b'Q', b'I', ..] => "the keytab is encoded in Base64; decode it once more",
                [5, 3 | 4, ..] => {
                    "this is a ticket cache, not a keytab; export a keytab with kadmin or ktpass"
                }
                _ => "this is not a keytab; export one with kadmin or ktpass, and copy it as a binary file",
            }
            .to_owned());
        };

        let mut file = Fields(rest);
        let mut entries = Vec::new();
        while !file.0.trim_ascii_start().is_empty() {
            let position = bytes.len() - file.0.len();
            let corrupt = || {
                format!(
                    "the keytab is truncated or corrupt at byte {position}; copy it as a binary file, and merge \
                     keytabs with ktutil"
                )
            };

            let size = file.number(4).ok_or_else(corrupt)?.cast_signed();
            let record = Fields(file.take(size.unsigned_abs() as usize).ok_or_else(corrupt)?);
            match size {
                0 => break,
                // A deleted entry.
                ..0 => {}
                _ if entries.len() == ENTRIES_MAX => {
                    return Err(format!("the keytab has more than {ENTRIES_MAX} keys; remove old ones"));
                }
                _ => entries.push(Entry::read(record).ok_or_else(corrupt)?),
            }
        }

        // Of equal versions, the one that was added last is the newest.
        entries.reverse();
        entries.sort_by_key(|entry| Reverse(entry.version));
        Ok(Self { entries })
    }

    /// Whether the principal has an AES key.
    pub fn has_key_for(&self, principal: &PrincipalName) -> bool {
        self.entries_of(principal).any(|entry| entry.key.is_some())
    }

    /// The principals, sorted.
    pub fn principals(&self) -> Vec<String> {
        let names: BTreeSet<_> = self.entries.iter().map(|entry| entry.principal.to_string()).collect();
        names.into_iter().collect()
    }

    /// Checks that the principal has an AES key.
    ///
    /// # Errors
    /// What the keytab has instead.
    pub fn require(&self, principal: &PrincipalName) -> Result<(), String> {
        self.require_any(&principal.to_string(), |name| name.matches(principal))
    }

    pub(super) fn require_any(
        &self,
        shown: &str,
        matches: impl Fn(&PrincipalName) -> bool,
    ) -> Result<(), String> {
        let entries = self.entries.iter().filter(|entry| matches(&entry.principal));
        match entries.max_by_key(|entry| entry.key.is_some()) {
            Some(entry) if entry.key.is_some() => Ok(()),
            Some(entry) => {
                Err(format!("the keytab has no AES key for {shown}, only {}", entry.kind.refusal()))
            }
            None => {
                let others = match &self.principals()[..] {
                    [] => "it has no keys".to_owned(),
                    all if all.len() <= 3 => format!("it has {}", all.join(", ")),
                    all => format!("it has {} and {} more", all[..3].join(", "), all.len() - 3),
                };
                Err(format!(
                    "the keytab has no key for {shown} ({others}); correct the principal, or add its keys"
                ))
            }
        }
    }

    /// Names that differ in case are different principals in MIT Kerberos, so they count only if no name is equal.
    pub(super) fn entries_of<'a>(&'a self, principal: &'a PrincipalName) -> impl Iterator<Item = &'a Entry> {
        let has_equal = self.entries.iter().any(|entry| entry.principal == *principal);
        self.entries.iter().filter(move |entry| {
            if has_equal { entry.principal == *principal } else { entry.principal.matches(principal) }
        })
    }
}

impl Entry {
    fn read(mut record: Fields<'_>) -> Option<Self> {
        let principal = record.principal(2)?;
        // The name's type and the time of the export.
        record.take(8)?;

        let short_version = record.number(1)?;
        let kind = EncryptionType(record.number(2)?.cast_signed());
        let key = Key::new(kind, record.counted(2)?).ok();
        let version = record.number(4).filter(|version| *version != 0).unwrap_or(short_version);
        (key.is_some() == EncryptionType::AES.contains(&kind)).then_some(Self {
            principal,
            version,
            kind,
            key,
        })
    }
}
