//! The logins and ALLOW ACLs that no resource has claimed, and that are not in force until a request states them again.
//!
//! Each stays in the metadata, and has a mark in the configs of a name that no topic can have.

use std::collections::BTreeSet;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use model::Uuid;

use crate::{ConfigResource, MetadataImage, ScramCredential};

const ACL_PREFIX: &str = "acl/";
const SCRAM_PREFIX: &str = "scram/";

/// Something that can be suspended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Suspendable<'a> {
    /// The ACL with this id.
    Acl(Uuid),
    /// The SCRAM credential of a mechanism's code and a user.
    Credential(i8, &'a str),
    /// The client certificates of a user.
    Certificates(&'a str),
}

impl Suspendable<'_> {
    /// The name of its mark in [`ConfigResource::suspensions`].
    pub fn key(self) -> String {
        match self {
            Self::Acl(id) => format!("{ACL_PREFIX}{id}"),
            Self::Credential(mechanism, user) => format!("{SCRAM_PREFIX}{mechanism}/{user}"),
            Self::Certificates(user) => format!("certificates/{user}"),
        }
    }
}

impl ConfigResource {
    /// The resource with the marks of what is suspended.
    pub fn suspensions() -> Self {
        Self::topic("ottla:suspended")
    }
}

impl MetadataImage {
    /// Whether it has a mark.
    pub fn is_suspended(&self, subject: Suspendable<'_>) -> bool {
        self.configs
            .get(&ConfigResource::suspensions())
            .is_some_and(|marks| marks.contains_key(&subject.key()))
    }

    /// The SCRAM credentials with which a client can log in.
    pub fn credentials_in_force(&self) -> OrdMap<(i8, String), ScramCredential> {
        let mut credentials = self.scram.clone();
        let marks = self.config(&ConfigResource::suspensions());
        let from_first = marks.range(SCRAM_PREFIX.to_owned()..);
        for subject in from_first.map_while(|(key, _)| key.strip_prefix(SCRAM_PREFIX)) {
            if let Some((mechanism, user)) = subject.split_once('/')
                && let Ok(mechanism) = mechanism.parse()
            {
                credentials.remove(&(mechanism, user.to_owned()));
            }
        }
        credentials
    }

    /// The ids of the ACLs that were created, deleted, suspended or put in force since `before`.
    pub fn changed_acls(&self, before: &MetadataImage) -> BTreeSet<Uuid> {
        let mut ids = BTreeSet::from_iter(before.acls.diff(&self.acls).map(|change| *changed_key(&change)));

        let old_marks = before.config(&ConfigResource::suspensions());
        let new_marks = self.config(&ConfigResource::suspensions());
        for change in old_marks.diff(&new_marks) {
            ids.extend(changed_key(&change).strip_prefix(ACL_PREFIX).and_then(|id| id.parse::<Uuid>().ok()));
        }
        ids
    }
}

fn changed_key<'a, K, V>(change: &DiffItem<'a, 'a, K, V>) -> &'a K {
    match change {
        DiffItem::Add(key, _) | DiffItem::Remove(key, _) | DiffItem::Update { new: (key, _), .. } => key,
    }
}
