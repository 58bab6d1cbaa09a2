//! Repackages parts of key material as PKCS#12 without a MAC, so that `p12_keystore` reads them.

use pkcs8::der::asn1::{Any, AnyRef, ObjectIdentifier};
use pkcs8::der::{self, Decode, Encode, Tag};
use pkcs12::cms::content_info::ContentInfo;
use pkcs12::pfx::{Pfx, Version};
use pkcs12::safe_bag::SafeBag;

const DATA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.7.1");

/// An archive with only this encrypted PKCS#8 key.
pub(super) fn with_key(encrypted: &[u8]) -> der::Result<Vec<u8>> {
    let bag_id = pkcs12::PKCS_12_PKCS8_KEY_BAG_OID;
    archive(&vec![SafeBag { bag_id, bag_value: encrypted.to_vec(), bag_attributes: None }])
}

/// What can be read from a store without its password.
pub(super) struct Unencrypted {
    /// An archive with the certificates that are not encrypted.
    pub(super) archive: Vec<u8>,
    /// Whether the store has nothing else.
    pub(super) is_whole: bool,
}

pub(super) fn unencrypted_certificates(store: &[u8]) -> der::Result<Unencrypted> {
    let mut certificates = Vec::new();
    let mut is_whole = true;
    for safe in Vec::<ContentInfo>::from_der(Pfx::from_der(store)?.auth_safe.content.value())? {
        if safe.content_type != DATA {
            is_whole = false;
            continue;
        }
        for bag in Vec::<SafeBag>::from_der(safe.content.value())? {
            if bag.bag_id != pkcs12::PKCS_12_CERT_BAG_OID {
                is_whole = false;
                continue;
            }
            // Decoding keeps the value's outer tag, and encoding adds one.
            let bag_value = AnyRef::from_der(&bag.bag_value)?.value().to_vec();
            certificates.push(SafeBag { bag_value, ..bag });
        }
    }

    Ok(Unencrypted { archive: archive(&certificates)?, is_whole })
}

fn archive(bags: &impl Encode) -> der::Result<Vec<u8>> {
    let data = |bytes: Vec<u8>| {
        Any::new(Tag::OctetString, bytes).map(|content| ContentInfo { content_type: DATA, content })
    };
    let auth_safe = data(vec![data(bags.to_der()?)?].to_der()?)?;
    Pfx { version: Version::V3, auth_safe, mac_data: None }.to_der()
}
