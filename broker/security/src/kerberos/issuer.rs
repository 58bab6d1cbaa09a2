//! Issues tickets where no KDC can run: in unit tests, the simulator and fuzz targets. No program uses it.

use std::ops::Range;

use der::{Any, Tag};
use model::TimestampMs;

use super::crypto::{Key, Usage};
use super::keytab::MAGIC;
use super::messages::{self, Encrypted, Kind, Name, SealedTicket, Text, TicketPart, Typed, VERSION};
use super::{EncryptionType, PrincipalName, Random, Ticket};

/// One key of one service.
#[derive(Clone, Debug)]
pub struct Issuer {
    /// The service.
    pub service: PrincipalName,
    /// The key's version.
    pub version: u32,
    /// The size of each ticket's authorization data, in which Active Directory lists a user's groups.
    pub authorization_bytes: usize,
    key: Key,
}

impl Issuer {
    /// With a random key of version 1.
    pub fn new(service: PrincipalName, kind: EncryptionType, random: Random<'_>) -> Self {
        Self { service, version: 1, authorization_bytes: 0, key: Key::random(kind, random) }
    }

    /// The content of a keytab with these keys.
    pub fn keytab(issuers: &[&Self]) -> Vec<u8> {
        let counted = |bytes: &[u8]| [&(bytes.len() as u16).to_be_bytes(), bytes].concat();
        let mut file = MAGIC.to_vec();
        for Self { service, version, key, .. } in issuers {
            let mut entry = (service.components.len() as u16).to_be_bytes().to_vec();
            entry.extend(
                [&service.realm].into_iter().chain(&service.components).flat_map(|it| counted(it.as_bytes())),
            );
            entry.extend([0, 0, 0, 1, 0, 0, 0, 0, *version as u8, 0, key.kind().0 as u8]);
            entry.extend(counted(key.expose()));
            entry.extend(version.to_be_bytes());
            file.extend((entry.len() as u32).to_be_bytes());
            file.extend(entry);
        }
        file
    }

    /// A ticket of `client`.
    pub fn issue(&self, client: &PrincipalName, validity: Range<TimestampMs>, random: Random<'_>) -> Ticket {
        let key = Key::random(self.key.kind(), random);
        let groups = Typed { kind: 128, value: messages::octets(&vec![0; self.authorization_bytes]) };
        let part = Kind::TicketPart.encode(&TicketPart {
            flags: messages::flags(0),
            key: Typed::from_key(&key),
            realm: Text(client.realm.clone()),
            client: Name::from_principal(client),
            transited: Typed { kind: 1, value: messages::octets(&[]) },
            authenticated: messages::time(validity.start),
            start: None,
            end: messages::time(validity.end),
            renewable_until: None,
            addresses: None,
            authorization: Any::new(Tag::Sequence, messages::encode(&groups)).ok(),
        });
        let client = client.clone();
        let service = self.service.clone();
        Ticket { client, service, expires_at: validity.end, key, sealed: self.seal(&part, random) }
    }

    /// Changes what is encrypted in a ticket of this issuer.
    pub fn alter(&self, ticket: &mut Ticket, change: impl FnOnce(&mut [u8]), random: Random<'_>) {
        let sealed = Kind::Ticket.decode::<SealedTicket>(&messages::encode(&ticket.sealed));
        let mut part =
            sealed.and_then(|it| it.part.open(&self.key, Usage::Ticket)).expect("it issued the ticket");
        change(&mut part);
        ticket.sealed = self.seal(&part, random);
    }

    fn seal(&self, part: &[u8], random: Random<'_>) -> Any {
        let key_version = Some(self.version.into());
        Kind::Ticket.around(&messages::encode(&SealedTicket {
            version: VERSION,
            realm: Text(self.service.realm.clone()),
            service: Name::from_principal(&self.service),
            part: Encrypted { key_version, ..Encrypted::seal(&self.key, Usage::Ticket, part, random) },
        }))
    }
}
