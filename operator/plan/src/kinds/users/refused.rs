//! A cluster's list of refused certificates: one hexadecimal serial number on each line, and `#` starts a comment.
//!
//! The list is one ConfigMap, which all namespaces share. So that no tenant can fill it, the lines of another namespace
//! than the cluster's never take more bytes than they leave free. From half of that on, the namespace gets no new
//! certificates, which keeps the other half for revoking those that it has.

use std::collections::{BTreeMap, BTreeSet};

use api::IssuedCertificate;
use jiff::{SignedDuration, Timestamp};
pub use security::certificate::Serial;

/// The limit of a ConfigMap's data.
const LIST_BYTES_MAX: usize = 1 << 20;
/// Precedes the tenant in the comment of a line that the operator wrote.
const TENANT: &str = " of namespace ";
/// Precedes the expiry in the comment of a line that the operator wrote.
const EXPIRES: &str = " expires ";
/// Precedes the principal in the comment of a line that is removed if its user returns with its cluster.
const SUSPENDED: &str = "suspended: ";
/// An expired certificate stays listed for this long, for brokers whose clocks are behind.
const CLOCK_SKEW: SignedDuration = SignedDuration::from_hours(24);

/// The list, without those of the operator's lines that have expired.
#[derive(Clone, Debug, Default)]
pub struct RefusedList {
    text: String,
    serials: BTreeSet<Serial>,
    bytes_by_tenant: BTreeMap<String, usize>,
}

impl RefusedList {
    /// Reads a list. Lines without a serial number are kept.
    pub fn parse(text: &str, now: Timestamp) -> Self {
        let mut list = Self::default();
        for line in text.lines() {
            let comment = line.split_once('#').and_then(|(_, comment)| comment.rsplit_once(EXPIRES));
            if !comment.is_some_and(|(_, time)| has_expired(time, now)) {
                let tenant = comment.and_then(|(user, _)| user.rsplit_once(TENANT));
                list.push(line, tenant.map(|(_, tenant)| tenant));
            }
        }
        list.serials = Serial::parse_list(&list.text).0;
        list
    }

    /// The text to store.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether the list has this hexadecimal serial number.
    pub fn contains(&self, serial: &str) -> bool {
        Serial::parse(serial).is_some_and(|serial| self.serials.contains(&serial))
    }

    /// Adds a principal's certificate. Returns false if that would exceed the share of its [tenant](super::KafkaUser::tenant).
    pub fn add(&mut self, principal: &str, tenant: Option<&str>, certificate: &IssuedCertificate) -> bool {
        let IssuedCertificate { serial_number, not_after, .. } = certificate;
        let Some(serial) = Serial::parse(serial_number).filter(|serial| !self.serials.contains(serial))
        else {
            return true;
        };

        let owner = tenant.map(|tenant| format!("{TENANT}{tenant}")).unwrap_or_default();
        let line = format!("{serial_number} # {principal}{owner}{EXPIRES}{not_after}")
            .replace(char::is_control, " ");
        if tenant.is_some_and(|tenant| self.bytes_of(tenant) + 2 * (line.len() + 1) > self.free_bytes()) {
            return false;
        }

        self.push(&line, tenant);
        self.serials.insert(serial);
        true
    }

    /// Like [`Self::add`], for a user that has [left with its cluster](super::departure).
    pub fn suspend(
        &mut self,
        principal: &str,
        tenant: Option<&str>,
        certificate: &IssuedCertificate,
    ) -> bool {
        self.add(&format!("{SUSPENDED}{principal}"), tenant, certificate)
    }

    /// Removes the line that [`Self::suspend`] has added for a certificate. A revocation is never removed.
    pub fn reinstate(&mut self, principal: &str, serial_number: &str, now: Timestamp) {
        let start = format!("{serial_number} # {SUSPENDED}{principal} ");
        let others = Vec::from_iter(self.text.lines().filter(|line| !line.starts_with(&start)));
        *self = Self::parse(&others.join("\n"), now);
    }

    /// Adds the lines of another list that have a serial number which this one lacks.
    pub fn merge(&mut self, other: &Self) {
        for line in other.text.lines() {
            let serials = Serial::parse_list(line).0;
            if !serials.is_subset(&self.serials) {
                self.push(line, None);
                self.serials.extend(serials);
            }
        }
    }

    /// Whether a tenant may get certificates that it could then revoke.
    pub(super) fn allows_issuing(&self, tenant: &str) -> bool {
        2 * self.bytes_of(tenant) <= self.free_bytes()
    }

    fn push(&mut self, line: &str, tenant: Option<&str>) {
        self.text.extend([line, "\n"]);
        if let Some(tenant) = tenant {
            *self.bytes_by_tenant.entry(tenant.to_owned()).or_default() += line.len() + 1;
        }
    }

    fn bytes_of(&self, tenant: &str) -> usize {
        self.bytes_by_tenant.get(tenant).copied().unwrap_or_default()
    }

    fn free_bytes(&self) -> usize {
        LIST_BYTES_MAX.saturating_sub(self.text.len())
    }
}

/// Whether no broker accepts a certificate that is valid until this time, in RFC 3339.
pub(super) fn has_expired(not_after: &str, now: Timestamp) -> bool {
    not_after.parse().is_ok_and(|not_after: Timestamp| now.duration_since(not_after) > CLOCK_SKEW)
}
