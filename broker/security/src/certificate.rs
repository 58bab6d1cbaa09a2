//! The identity in a client's certificate, and lists of refused certificates.

use std::collections::BTreeSet;
use std::fmt::{self, Write};

use x509_parser::asn1_rs::{Tag, ToDer};
use x509_parser::prelude::{AttributeTypeAndValue, FromDer, X509Certificate};

/// The attributes for which Java prints a keyword.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// A certificate's serial number, in upper-case hexadecimal without leading zeros.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Serial(String);

impl Serial {
    /// Reads hexadecimal digits, which may be separated by colons or follow `0x` or `serial=`, as OpenSSL prints them.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.trim_start_matches("serial=").trim_start_matches("0x").replace(':', "");
        let is_valid = !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        let significant = Some(digits.trim_start_matches('0')).filter(|digits| !digits.is_empty());
        is_valid.then(|| Self(significant.unwrap_or("0").to_ascii_uppercase()))
    }

    /// Reads the first word of each line; `#` starts a comment. Also returns the numbers of the lines that do not start with a
    /// serial number, which must not keep the others from being refused.
    pub fn parse_list(text: &str) -> (BTreeSet<Self>, Vec<usize>) {
        let mut serials = BTreeSet::new();
        let mut invalid_lines = Vec::new();
        for (index, line) in text.lines().enumerate() {
            match line.split('#').next().and_then(|line| line.split_whitespace().next()).map(Self::parse) {
                Some(Some(serial)) => drop(serials.insert(serial)),
                Some(None) => invalid_lines.push(index + 1),
                None => {}
            }
        }
        (serials, invalid_lines)
    }
}

impl fmt::Display for Serial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What identifies the holder of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateIdentity {
    /// The distinguished name as Java prints it (RFC 2253), which is what ACLs and mapping rules see.
    pub subject: String,
    /// The serial number.
    pub serial: Serial,
}

impl CertificateIdentity {
    /// Reads a certificate in DER. It verifies nothing.
    pub fn parse(der: &[u8]) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(der).ok()?;
        let names = certificate
            .subject()
            .iter()
            .map(|name| Some(name.iter().map(attribute).collect::<Option<Vec<_>>>()?.join("+")));
        let mut names: Vec<String> = names.collect::<Option<_>>()?;
        names.reverse();
        Some(Self { subject: names.join(","), serial: Serial::parse(&certificate.raw_serial_as_string())? })
    }
}

fn attribute(attribute: &AttributeTypeAndValue<'_>) -> Option<String> {
    let oid = attribute.attr_type().to_id_string();
    let value = attribute.attr_value();
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == oid).map(|(_, keyword)| *keyword);
    let text = match value.tag() {
        Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::GeneralString => {
            String::from_utf8(value.data.to_vec()).ok()
        }
        Tag::TeletexString => Some(value.data.iter().copied().map(char::from).collect()),
        Tag::BmpString => {
            char::decode_utf16(value.data.as_chunks().0.iter().copied().map(u16::from_be_bytes))
                .collect::<Result<_, _>>()
                .ok()
        }
        _ => None,
    };
    if let (Some(keyword), Some(text)) = (keyword, text) {
        return Some(format!("{keyword}={}", escape(&text)));
    }

    let mut printed = format!("{}=#", keyword.unwrap_or(&oid));
    value.to_der_vec().ok()?.iter().try_for_each(|byte| write!(printed, "{byte:02x}")).ok()?;
    Some(printed)
}

fn escape(text: &str) -> String {
    let is_blank = |character| matches!(character, ' ' | '\r');
    let inner = text.len() - text.trim_start_matches(is_blank).len()..text.trim_end_matches(is_blank).len();
    let mut escaped = String::new();
    for (index, character) in text.char_indices() {
        match character {
            '\0' => escaped.push_str("\\00"),
            _ if ",=+<>#;\"\\".contains(character) || !inner.contains(&index) => {
                escaped.extend(['\\', character])
            }
            _ => escaped.push(character),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, KeyPair};

    use super::*;

    #[test]
    fn the_subject_is_printed_as_java_prints_it() {
        let mut params = CertificateParams::default();
        params.serial_number = Some(vec![0x00, 0x8f, 0x01].into());
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::OrganizationName, " Shop, Inc.");
        params.distinguished_name.push(DnType::CommonName, "zoë");
        let email = DnType::CustomDnType(vec![1, 2, 840, 113_549, 1, 9, 1]);
        params.distinguished_name.push(email, DnValue::Ia5String("a@b".try_into().unwrap()));
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let identity = CertificateIdentity::parse(certificate.der()).unwrap();
        assert_eq!(identity.subject, r"1.2.840.113549.1.9.1=#1603614062,CN=zoë,O=\ Shop\, Inc.");
        assert_eq!(identity.serial.to_string(), "8F01");
    }

    #[test]
    fn serial_numbers_are_read_as_tools_print_them() {
        let list = Serial::parse_list(
            "# refused\r\nshop\nserial=008F01\r\n00:8f:01 # the same\n\n0x8f01 lost laptop\n",
        );
        assert_eq!(list, (BTreeSet::from([Serial("8F01".to_owned())]), vec![2]));
    }
}
