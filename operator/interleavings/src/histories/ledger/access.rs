//! Who may read which topic: access widens only where it was stated, and what was revoked stays revoked.
//!
//! A commit that names a topic in a user's ACL states that permission. Any other way to gain it, such as a wildcard, a
//! removed DENY or authorization that is no longer enforced, needs an `access` line in the plan.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::{Ledger, Millis};
use crate::histories::finding::Symptom;
use crate::histories::site::USER_GROUP;

/// The result of every known password, and what Kubernetes has for the users.
#[derive(Debug, Default)]
pub struct AccessView {
    pub logins: Vec<Login>,
    /// The users that have a `KafkaUser`, even one that is being deleted.
    pub declared: BTreeMap<String, DeclaredUser>,
    /// The topics that the logins tried to read.
    pub topics: BTreeSet<String>,
}

#[derive(Debug)]
pub struct Login {
    pub user: String,
    pub password: String,
    /// The topics that it may read; `None` if the password is refused.
    pub readable: Option<BTreeSet<String>>,
}

#[derive(Debug, Default)]
pub struct DeclaredUser {
    /// The password in its Secret.
    pub password: Option<String>,
    /// The topics that the manifests let it read.
    pub readable: BTreeSet<String>,
    /// Whether its status and its cluster's say that the manifests are in effect.
    pub is_ready: bool,
}

/// A password or a delegation token that the intruder has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leak {
    pub user: String,
    /// `None` for a password.
    pub token_id: Option<String>,
    pub secret: String,
}

impl fmt::Display for Leak {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.token_id.is_some() { "token" } else { "password" };
        write!(f, "the leaked {kind} of {}", self.user)
    }
}

#[derive(Default)]
pub(super) struct Access {
    /// The users and topics for which reading was stated or announced, and not revoked since.
    permitted: BTreeSet<(String, String)>,
    /// Those that were permitted before.
    revoked: BTreeSet<(String, String)>,
    /// The passwords that have been accepted.
    accepted: BTreeSet<String>,
    /// The passwords that have been refused after that.
    refused: BTreeSet<String>,
    /// The passwords whose users have had no resource at the last audit, each with its user.
    removed: BTreeMap<String, String>,
    /// The leaks whose users have been removed. They stay here if the user returns.
    cured: Vec<Leak>,
}

impl Ledger {
    /// A commit or an administrator states, or a plan announces, that a user may read a topic.
    pub fn permit(&mut self, user: &str, topic: &str) {
        self.access.permitted.insert((user.to_owned(), topic.to_owned()));
    }

    /// The user of these leaks has been removed from Git. They must never log in again, to any cluster.
    pub fn revoke_leaks(&mut self, leaks: &[Leak]) {
        self.access.cured.extend_from_slice(leaks);
    }

    pub fn cured_leaks(&self) -> Vec<Leak> {
        self.access.cured.clone()
    }

    /// Rule 4, for a leak that is cured.
    pub fn judge_leak(&mut self, leak: &Leak, is_accepted: bool) {
        self.count("logins with a leak", 1);
        if is_accepted && self.access.cured.contains(leak) {
            self.access.cured.retain(|cured| cured != leak);
            self.report(Symptom::NotRevoked, format!("{leak} logs in after its user was removed"));
        }
    }

    /// A user's resource is gone, so the operator has finished with it. From now on none of its passwords may work.
    pub fn remove_password(&mut self, user: &str, password: &str) {
        self.access.removed.insert(password.to_owned(), user.to_owned());
    }

    /// A commit declares a user again. Whether a former password may work is then up to the audits.
    pub fn declare_user(&mut self, user: &str) {
        self.access.removed.retain(|_, removed| removed != user);
    }

    /// The users and passwords that must not log in at any moment.
    pub fn removed_passwords(&self) -> Vec<(String, String)> {
        self.access.removed.iter().map(|(password, user)| (user.clone(), password.clone())).collect()
    }

    /// Rule 4, for a login between two audits.
    pub fn judge_removed_password(&mut self, user: &str, password: &str, is_accepted: bool) {
        self.count("logins at any moment", 1);
        if is_accepted && self.access.removed.remove(password).is_some() {
            self.report(Symptom::NotRevoked, format!("a password of the removed user {user} logs in"));
        }
    }

    /// Rules 4 and 5.
    pub fn judge_access(&mut self, now: Millis, view: &AccessView) {
        for login in &view.logins {
            let declared = view.declared.get(&login.user);
            let is_current = declared.is_some_and(|user| user.password.as_ref() == Some(&login.password));

            self.check_password_stays_revoked(login, is_current);
            self.check_status(now, view, login, is_current);
            if is_current {
                self.check_permissions(view, login);
            }
        }
        self.count("logins", view.logins.len());

        // The group's stand-in needs no login, so only the others show that a refused fetch is recognised.
        let is_restricted = |login: &&Login| {
            login.user != USER_GROUP
                && login.readable.as_ref().is_some_and(|readable| *readable != view.topics)
        };
        self.count("logins with a denied topic", view.logins.iter().filter(is_restricted).count());
    }

    fn check_password_stays_revoked(&mut self, login: &Login, is_current: bool) {
        let Login { user, password, readable } = login;
        let Some(readable) = readable else {
            if self.access.accepted.contains(password) {
                self.access.refused.insert(password.clone());
            }
            return;
        };

        self.access.accepted.insert(password.clone());
        if self.access.refused.remove(password) && !is_current {
            let message =
                format!("a password of {user} that was refused logs in again, and reads {readable:?}");
            self.report(Symptom::RevokedAccessReturns, message);
        }
    }

    fn check_permissions(&mut self, view: &AccessView, login: &Login) {
        let Some(readable) = &login.readable else { return };
        let user = &login.user;

        for topic in &view.topics {
            let permission = (user.clone(), topic.clone());
            if !readable.contains(topic) {
                let is_declared = view.declared[user].readable.contains(topic);
                if !is_declared && self.access.permitted.remove(&permission) {
                    self.access.revoked.insert(permission);
                }
            } else if self.access.permitted.insert(permission.clone()) {
                if self.access.revoked.contains(&permission) {
                    let message = format!("{user} reads {topic} again, after that permission was revoked");
                    self.report(Symptom::RevokedAccessReturns, message);
                } else {
                    let message = format!("{user} reads {topic}, which no ACL names and no plan announced");
                    self.report(Symptom::AccessWidened, message);
                }
            }
        }
    }

    /// A user that is `Ready` has exactly its password and permissions, and a user without a resource has no password.
    fn check_status(&mut self, now: Millis, view: &AccessView, login: &Login, is_current: bool) {
        let Login { user, password, readable } = login;
        let declared = view.declared.get(user);

        let is_replaced = declared.is_none_or(|declared| declared.is_ready && !is_current);
        let still_works = (is_replaced && readable.is_some())
            .then(|| format!("a password of {user} has worked although it was removed or replaced"));
        if let Some(message) = self.lasting_doubt(now, Symptom::NotRevoked, password, still_works) {
            self.report(Symptom::NotRevoked, message);
        }

        let expected = declared.filter(|it| it.is_ready && is_current).map(|it| &it.readable & &view.topics);
        let differs = expected.filter(|expected| readable.as_ref() != Some(expected));
        let differs =
            differs.map(|expected| format!("{user} has been Ready, and reads {readable:?} for {expected:?}"));
        self.doubt(now, Symptom::ReadyUserDiffers, password, differs);
    }
}
