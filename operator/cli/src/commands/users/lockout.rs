//! Whether deleting a user's passwords locks the nodes or the administrators out of the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, ClientError, PrivilegedUsers, ScramCredentials};
use env::machine::Machine;
use security::sasl::Mechanism;
use security::scram::ScramMechanism;

use crate::terminal::failure::note;

/// How long one broker may take to name its users. A broker that is down must not prevent a deletion.
const BROKER_LIMIT: Duration = Duration::from_secs(2);

/// The consequences of deleting the passwords of `user`, or `only` one. Fails only if the cluster cannot be reached.
pub(super) async fn warnings(
    client: &Client<Machine>,
    user: &str,
    only: Option<ScramMechanism>,
) -> Result<Vec<String>, ClientError> {
    let brokers = client.refresh().await?.brokers.keys().copied().collect::<Vec<_>>();
    let mut privileged = PrivilegedUsers::default();
    let mut failures = Vec::new();
    for broker in &brokers {
        match env::timeout(client.env(), BROKER_LIMIT, client.describe_privileged_users(*broker)).await {
            Some(Ok(users)) => {
                privileged.super_users.extend(users.super_users);
                privileged.node_logins.extend(users.node_logins);
            }
            Some(Err(error)) => failures.push(error.to_string()),
            None => failures.push(format!("broker {broker} did not respond within {BROKER_LIMIT:?}")),
        }
    }

    let unchecked = |reason: &dyn std::fmt::Display| {
        note(&format!(
            "warning: cannot check whether {user} is the nodes' own user or the last super user ({reason}); continuing"
        ));
        Vec::new()
    };
    if let Some(reason) = failures.first().filter(|_| failures.len() == brokers.len()) {
        return Ok(unchecked(reason));
    }
    if !privileged.super_users.contains(user) && !privileged.node_logins.iter().any(|(_, name)| name == user)
    {
        return Ok(Vec::new());
    }

    Ok(match client.describe_scram_credentials().await {
        Ok(credentials) => consequences(&privileged, &credentials, user, only),
        Err(error) => unchecked(&error),
    })
}

fn consequences(
    privileged: &PrivilegedUsers,
    credentials: &BTreeMap<String, ScramCredentials>,
    user: &str,
    only: Option<ScramMechanism>,
) -> Vec<String> {
    let mechanisms = credentials.get(user).into_iter().flat_map(|credentials| credentials.keys().copied());
    let (deleted, kept): (Vec<_>, Vec<_>) =
        mechanisms.partition(|each| only.is_none_or(|only| only == *each));
    let loses_all = !deleted.is_empty() && kept.is_empty();
    let is_lost = |login: &Mechanism| match login {
        Mechanism::Scram(mechanism) => deleted.contains(mechanism),
        Mechanism::Gssapi => false,
        // PLAIN is verified against either credential.
        _ => loses_all,
    };

    let mut warnings = Vec::new();
    if privileged.node_logins.iter().any(|(login, name)| name == user && is_lost(login)) {
        warnings.push(format!(
            "the nodes log in to each other as user {user}, and the cluster stops working without this password; \
             first give them another user in sasl.jaas.config"
        ));
    }

    let super_users = privileged.super_users.iter().filter(|name| credentials.contains_key(*name));
    if loses_all && super_users.eq([user]) {
        warnings.push(format!(
            "user {user} is the last super user with a SCRAM password, so you may be unable to administer the cluster; \
             first give another one a password with: ottla users set NAME"
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use ScramMechanism::{Sha256, Sha512};

    use super::*;

    /// Whether the deletion locks out the nodes, and whether it locks out the super users `admin` and `ops`.
    fn check(login: Mechanism, users: &[&str], user: &str, only: Option<ScramMechanism>) -> [bool; 2] {
        let privileged = PrivilegedUsers {
            super_users: ["admin", "ops"].map(str::to_owned).into(),
            node_logins: [(login, "node".to_owned())].into(),
        };
        let credentials =
            users.iter().map(|user| ((*user).to_owned(), [(Sha256, 4096), (Sha512, 4096)].into()));
        let warnings = consequences(&privileged, &credentials.collect(), user, only).concat();
        ["the nodes log in", "the last super user"].map(|text| warnings.contains(text))
    }

    #[test]
    fn only_the_password_that_the_nodes_use_locks_them_out() {
        let scram = Mechanism::Scram(Sha512);
        for (login, user, only, expected) in [
            (scram, "node", None, true),
            (scram, "node", Some(Sha512), true),
            (scram, "node", Some(Sha256), false),
            (scram, "shop", None, false),
            (Mechanism::Plain, "node", None, true),
            (Mechanism::Plain, "node", Some(Sha512), false),
        ] {
            assert_eq!(
                check(login, &["node", "shop"], user, only),
                [expected, false],
                "{login} {user} {only:?}"
            );
        }
        assert_eq!(check(scram, &[], "node", None), [false, false], "there is nothing to delete");
    }

    #[test]
    fn a_super_user_is_the_last_if_no_other_has_a_password() {
        let is_last = |users, only| check(Mechanism::Plain, users, "admin", only)[1];
        assert!(is_last(&["admin", "shop"], None));
        assert!(!is_last(&["admin", "ops"], None));
        assert!(!is_last(&["admin"], Some(Sha256)));
        assert!(!is_last(&["ops"], None));
    }
}
