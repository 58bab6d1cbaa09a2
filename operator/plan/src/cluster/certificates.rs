//! By what the nodes of a cluster, and the operator, know each other.
//!
//! All of them show the same certificate. An authority has signed it that signs nothing else, since its key is thrown away
//! as soon as it has; so whoever shows it is of the cluster, and names need not be looked at. New certificates therefore
//! always come with a new authority, by steps at each of which everybody believes whatever anybody shows:
//!
//! 1. The new authority is believed beside the old one.
//! 2. Once all nodes do, its certificate is shown instead of the old one.
//! 3. Once all nodes do that, the old authority is not believed any more.
//!
//! Only what nobody believes any more, since it has expired, is replaced at once.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use render::CertificateFiles;

use super::Facts;
use super::names::{NEXT_VALID_UNTIL, Names, RENEW_CERTIFICATES, VALID_UNTIL};
use super::services::opaque_secret;
use crate::object::{ObjectExt, secret_bytes, string_map};
use crate::{Kind, ObjectId};

/// A certificate that nobody has yet. All texts are PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    /// A private key and its certificate.
    pub keystore: String,
    /// The certificate of the authority that signed it.
    pub authority: String,
    /// Until when they are valid, in RFC 3339.
    pub valid_until: String,
}

/// How long before its end a certificate is replaced: about half of its time.
const RENEWED_BEFORE: SignedDuration = SignedDuration::from_hours(24 * 185);

/// What the nodes of a cluster show and believe. All texts are PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificates {
    /// What they show: a private key and its certificate.
    pub keystore: String,
    /// The authority that signed it, and another one while certificates change.
    pub authorities: Vec<String>,
    /// Until when that is valid, in RFC 3339.
    pub valid_until: String,
    /// What they will show once all believe the last of the authorities, and until when.
    pub next: Option<(String, String)>,
    /// The word that asked for them last ([`RENEW_CERTIFICATES`]).
    pub asked: Option<String>,
}

/// What comes next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Nothing for now.
    None,
    /// New certificates are due: see [`Certificates::renewed`].
    Renew,
    /// The old ones have expired: see [`Certificates::first`].
    Replace,
    /// Once all nodes take a connection by this, [`Certificates::advanced`].
    Ask {
        /// What the one who connects shows.
        keystore: String,
        /// The authorities that he believes.
        truststore: String,
    },
}

impl Certificates {
    /// Those of a cluster that has none yet.
    pub fn first(issued: Issued, asked: Option<String>) -> Self {
        let Issued { keystore, authority, valid_until } = issued;
        Self { keystore, authorities: vec![authority], valid_until, next: None, asked }
    }

    /// Those that are kept in the cluster's Secret.
    pub fn kept(facts: &Facts) -> Option<Self> {
        let id = ObjectId::new(Kind::Secret, Names(&facts.cluster).certificates());
        let secret = facts.own_as::<Secret>(&id)?;
        let data = |key: &str| {
            String::from_utf8(secret_bytes(secret, key)?.to_vec()).ok().filter(|text| !text.is_empty())
        };
        /// Begins each certificate of a file.
        const BEGIN: &str = "-----BEGIN";
        let authorities = data(TRUSTSTORE)?;
        let authorities = authorities.split(BEGIN).skip(1).map(|rest| format!("{BEGIN}{rest}"));
        Some(Self {
            keystore: data(KEYSTORE)?,
            authorities: authorities.collect(),
            // Where the time is lost, new ones are due.
            valid_until: secret.annotation(VALID_UNTIL).unwrap_or_default().to_owned(),
            next: data(NEXT_KEYSTORE)
                .map(|next| (next, secret.annotation(NEXT_VALID_UNTIL).unwrap_or_default().to_owned())),
            asked: secret.annotation(RENEW_CERTIFICATES).map(str::to_owned),
        })
    }

    /// All authorities that are believed.
    pub fn truststore(&self) -> String {
        self.authorities.concat()
    }

    /// Whether a change to new ones is under way.
    pub fn are_changing(&self) -> bool {
        self.authorities.len() > 1
    }

    /// What comes next at the time `now`, when the resource asks for new ones by the word `asked`.
    pub fn step(&self, now: &str, asked: Option<&String>) -> Step {
        let time = |text: &str| text.parse::<Timestamp>().ok();
        let left = time(now).zip(time(&self.valid_until)).map(|(now, end)| end.duration_since(now));
        if left.is_some_and(|left| !left.is_positive()) {
            return Step::Replace;
        }
        if let Some((next, _)) = &self.next {
            return Step::Ask { keystore: next.clone(), truststore: self.truststore() };
        }
        if let [_, .., newest] = &self.authorities[..] {
            return Step::Ask { keystore: self.keystore.clone(), truststore: newest.clone() };
        }
        let is_due = left.is_none_or(|left| left <= RENEWED_BEFORE);
        let is_asked = asked.is_some() && asked != self.asked.as_ref();
        if is_due || is_asked { Step::Renew } else { Step::None }
    }

    /// With new ones, which are believed from now on and shown later.
    pub fn renewed(mut self, issued: Issued, asked: Option<String>) -> Self {
        self.authorities.push(issued.authority);
        Self { next: Some((issued.keystore, issued.valid_until)), asked, ..self }
    }

    /// After all nodes have taken what [`Step::Ask`] says.
    pub fn advanced(mut self) -> Self {
        match self.next.take() {
            Some((keystore, valid_until)) => Self { keystore, valid_until, ..self },
            None => Self { authorities: self.authorities.split_off(self.authorities.len() - 1), ..self },
        }
    }
}

/// The files that pods see, and what they do not see yet.
pub(super) const KEYSTORE: &str = CertificateFiles::KEYSTORE;
pub(super) const TRUSTSTORE: &str = CertificateFiles::TRUSTSTORE;
const NEXT_KEYSTORE: &str = "next-node.pem";

/// The Secret that keeps them.
pub(super) fn secret(facts: &Facts) -> Option<Secret> {
    let (cluster, certificates) = (&facts.cluster, facts.certificates.as_ref()?);
    let truststore = certificates.truststore();
    let mut data = vec![(KEYSTORE, &certificates.keystore), (TRUSTSTORE, &truststore)];
    let mut annotations = vec![(VALID_UNTIL, certificates.valid_until.as_str())];
    if let Some((next, valid_until)) = &certificates.next {
        data.push((NEXT_KEYSTORE, next));
        annotations.push((NEXT_VALID_UNTIL, valid_until));
    }
    annotations.extend(certificates.asked.as_deref().map(|asked| (RENEW_CERTIFICATES, asked)));
    let mut secret = opaque_secret(cluster, Names(cluster).certificates(), data);
    secret.metadata.annotations = Some(string_map(annotations));
    Some(secret)
}

/// Whether the API server has some: pods cannot begin without, and those of neighbouring steps believe each other.
pub(super) fn are_stored(facts: &Facts) -> bool {
    Certificates::kept(facts).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn issued(name: &str, valid_until: &str) -> Issued {
        let pem = |what: &str| format!("-----BEGIN {what}-----\n{name}\n-----END {what}-----\n");
        Issued { keystore: pem("KEY"), authority: pem("CERTIFICATE"), valid_until: valid_until.to_owned() }
    }

    /// What one shows, everybody believes, at each step; also who has not heard of the last one.
    #[test]
    fn certificates_change_without_a_moment_of_disbelief() {
        let (first, second) = (issued("a", "2026-12-31T00:00:00Z"), issued("b", "2027-06-30T00:00:00Z"));
        let before = Certificates::first(first.clone(), None);
        assert_eq!(before.step("2026-06-28T23:59:59Z", None), Step::None);
        assert_eq!(before.step("2026-06-29T00:00:00Z", None), Step::Renew);

        let mut steps = vec![before.clone(), before.renewed(second.clone(), None)];
        let now = "2026-06-29T00:00:01Z";
        while let Step::Ask { keystore, truststore } = steps.last().unwrap().step(now, None) {
            let last = steps.last().unwrap().clone();
            // Only who has taken this step can be asked that way.
            let earlier = &steps[steps.len() - 2];
            assert!(!earlier.truststore().contains(&second.authority) || earlier.keystore != keystore);
            assert!(last.truststore().contains(&truststore));
            steps.push(last.advanced());
        }
        assert_eq!(*steps.last().unwrap(), Certificates::first(second.clone(), None));
        assert_eq!(steps.len(), 4);
        let authority_of =
            |shown: &str| if *shown == *first.keystore { &first } else { &second }.authority.clone();
        for pair in steps.windows(2) {
            for (one, other) in [(&pair[0], &pair[1]), (&pair[1], &pair[0])] {
                assert!(other.truststore().contains(&authority_of(&one.keystore)), "{one:?} to {other:?}");
            }
        }
    }

    #[test]
    fn a_new_word_asks_once() {
        let word = |text: &str| Some(text.to_owned());
        let certificates = Certificates::first(issued("a", "2026-12-31T00:00:00Z"), word("1"));
        let step = |asked: Option<String>| certificates.step("2026-01-01T00:00:00Z", asked.as_ref());
        assert_eq!([step(None), step(word("1")), step(word("2"))], [Step::None, Step::None, Step::Renew]);
    }

    /// Whoever was away for so long would wait for ever until all nodes take what they do not believe.
    #[test]
    fn what_has_expired_is_replaced_at_once() {
        let certificates = Certificates::first(issued("a", "2026-12-31T00:00:00Z"), None);
        let changing = certificates.clone().renewed(issued("b", "2027-12-31T00:00:00Z"), None);
        for certificates in [certificates, changing] {
            assert_eq!(certificates.step("2026-12-31T00:00:00Z", None), Step::Replace);
        }
    }
}
