//! A ticket with its session key, as a client holds it, and the files in which `kinit` stores tickets.

use std::fmt;

use der::{Any, Decode};
use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::fields::Fields;
use super::messages::{
    self, ApRequest, Authenticator, Encrypted, Kind, Name, SealedTicket, Text, Typed, VERSION,
};
use super::{EncryptionType, PrincipalName, Random};

/// The realm of a cache's entries that hold settings.
const SETTINGS_REALM: &str = "X-CACHECONF:";

/// A ticket. `Debug` hides it and its key.
#[derive(Clone)]
pub struct Ticket {
    /// Whose it is.
    pub client: PrincipalName,
    /// The service that can read it.
    pub service: PrincipalName,
    /// When it expires, by the KDC's clock.
    pub expires_at: TimestampMs,
    pub(super) key: Key,
    pub(super) sealed: Any,
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[hidden ticket of {} for {}]", self.client, self.service)
    }
}

impl Ticket {
    /// The principal of a ticket cache of type `FILE`, and its tickets with AES keys.
    ///
    /// # Errors
    /// What is wrong with the file.
    pub fn read_cache(bytes: &[u8]) -> Result<(PrincipalName, Vec<Self>), String> {
        let corrupt = || "it is not a complete ticket cache; run kinit again".to_owned();
        let [5, format @ (3 | 4), rest @ ..] = bytes else { return Err(corrupt()) };
        let mut file = Fields(rest);
        if *format == 4 {
            file.counted(2).ok_or_else(corrupt)?;
        }

        let owner = cached_principal(&mut file).ok_or_else(corrupt)?;
        let mut tickets = Vec::new();
        let mut unusable = None;
        while !file.0.is_empty() {
            let CacheEntry { client, service, key, expires_at, sealed } =
                CacheEntry::read(&mut file, *format).ok_or_else(corrupt)?;
            match key {
                _ if service.realm == SETTINGS_REALM || client != owner => {}
                Ok(key) => {
                    let sealed = Any::from_der(sealed).map_err(|_| corrupt())?;
                    tickets.push(Self { client, service, expires_at, key, sealed });
                }
                Err(what) => unusable = Some(format!("its ticket for {service} uses {what}")),
            }
        }

        unusable.filter(|_| tickets.is_empty()).map_or(Ok((owner, tickets)), Err)
    }

    /// What to check when a broker refuses this ticket without naming the cause.
    pub fn advice(&self) -> String {
        let key = Kind::Ticket.decode::<SealedTicket>(&messages::encode(&self.sealed)).and_then(|ticket| {
            Some(format!(
                "key version {} ({})",
                ticket.part.key_version? as u32,
                EncryptionType(ticket.part.kind)
            ))
        });
        let key = key.unwrap_or_else(|| "the current key".to_owned());
        format!("check that the broker's keytab has {key} of {}, and that the clocks agree", self.service)
    }

    pub(super) fn authenticator(
        &self,
        checksum: Typed,
        now: TimestampMs,
        random: Random<'_>,
    ) -> Authenticator {
        Authenticator {
            version: VERSION,
            realm: Text(self.client.realm.clone()),
            client: Name::from_principal(&self.client),
            checksum: Some(checksum),
            microseconds: messages::microseconds(now, random),
            time: messages::time(now),
            subkey: None,
            sequence: None,
            authorization: None,
        }
    }

    /// The AP request that presents this ticket.
    pub(super) fn present(&self, authenticator: &Authenticator, usage: Usage, random: Random<'_>) -> Vec<u8> {
        Kind::ApRequest.encode(&ApRequest {
            version: VERSION,
            kind: Kind::ApRequest as i32,
            options: messages::flags(0),
            ticket: self.sealed.clone(),
            authenticator: Encrypted::seal(
                &self.key,
                usage,
                &Kind::Authenticator.encode(authenticator),
                random,
            ),
        })
    }
}

struct CacheEntry<'a> {
    client: PrincipalName,
    service: PrincipalName,
    key: Result<Key, String>,
    expires_at: TimestampMs,
    sealed: &'a [u8],
}

fn cached_principal(file: &mut Fields<'_>) -> Option<PrincipalName> {
    // The name's type.
    file.take(4)?;
    file.principal(4)
}

impl<'a> CacheEntry<'a> {
    fn read(file: &mut Fields<'a>, format: u8) -> Option<Self> {
        let client = cached_principal(file)?;
        let service = cached_principal(file)?;
        // Format 3 has the encryption type twice.
        file.take(if format == 3 { 2 } else { 0 })?;

        let key = Key::new(EncryptionType(file.number(2)?.cast_signed()), file.counted(4)?);
        // The times of the login and of the start.
        file.take(8)?;

        let expires_at = TimestampMs(i64::from(file.number(4)?) * 1000);
        // The limit of renewals, and flags.
        file.take(9)?;

        for _addresses_then_authorization_data in 0..2 {
            for _ in 0..file.number(4)? {
                file.take(2)?;
                file.counted(4)?;
            }
        }

        let sealed = file.counted(4)?;
        let _second_ticket = file.counted(4)?;
        Some(Self { client, service, key, expires_at, sealed })
    }
}
