//! ACLs and quotas as `KafkaUser`s.
//!
//! A resource owns all ACLs of its principal or none, and likewise its quotas, so each is declared only if it is
//! complete. No resource declares a password.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, QuotaEntity, Sasl, Standing};
use env::machine::Machine;
use model::ErrorCode;
use plan::kinds::unmanaged::user_of;
use plan::kinds::users::existing;
use security::acl::{Acl, AclFilter};
use security::{Principal, service_account};
use serde_json::{Value, json};

use super::{Manifest, Omissions};

type Quotas = BTreeMap<String, f64>;

/// What Kafka has for one user, apart from passwords.
#[derive(Default)]
pub(super) struct User {
    pub(super) acls: BTreeSet<Acl>,
    pub(super) quotas: Quotas,
}

pub(super) async fn read(
    client: &Client<Machine>,
    excluded: &[String],
    declared: &BTreeSet<String>,
    omissions: &mut Omissions,
) -> Vec<Manifest> {
    let acls = match client.describe_stored_acls(&AclFilter::default()).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(BTreeMap::new()),
        acls => acls,
    };
    let mut acls = omissions.read("the ACLs", "Describe on the cluster", acls).unwrap_or_default();
    acls.retain(|acl, _| !user_of(acl).is_some_and(|name| declared.contains(name)));

    let suspended = acls.iter().filter(|(_, standing)| **standing == Standing::Suspended);
    for principal in BTreeSet::from_iter(suspended.map(|(acl, _)| &acl.principal)) {
        omissions.notes.push(format!(
            "the ACLs of {principal} are suspended since a restore, and may have been revoked: applying its resource puts \
             them in force"
        ));
    }
    let (group_acls, acls): (BTreeSet<Acl>, _) =
        acls.into_keys().partition(|acl| acl.principal.starts_with("Group:"));

    let quotas = client.describe_client_quotas().await;
    let quotas = omissions.read("the quotas", "DescribeConfigs on the cluster", quotas).unwrap_or_default();

    let passwords = client.describe_scram_credentials().await;
    let mut passwords = omissions
        .read("which users have passwords", "Describe on the cluster", passwords)
        .unwrap_or_default();

    let mut users = by_user(acls, quotas, omissions);
    users.retain(|name, _| !declared.contains(name));
    passwords.retain(|name, _| !declared.contains(name));
    for name in excluded {
        let name = name.strip_prefix("User:").unwrap_or(name);
        let had_password = passwords.remove(name).is_some();
        let effect = if users.remove(name).is_some() || had_password {
            "is excluded"
        } else {
            "of --exclude-user was not found"
        };
        omissions.notes.push(format!("User:{name} {effect}"));
    }

    if let Some(Sasl::Plain { user, .. } | Sasl::Scram { user, .. }) = &client.config().connection.sasl {
        users.remove(user);
        passwords.remove(user);
        omissions
            .notes
            .push(format!("User:{user} is this login, and gets no resource that could lock it out"));
    } else if !users.is_empty() && excluded.is_empty() {
        omissions
            .notes
            .push("the principal of this login is not known: leave it out with --exclude-user".to_owned());
    }

    for name in super_users(client).await {
        if users.remove(&name).is_some() {
            omissions.left_out.push(format!(
                "the ACLs and quotas of User:{name}: it is a super user, which a KafkaUser can own only with \
                 spec.authorization.allowSuperUserResources"
            ));
        }
    }

    for (name, credentials) in passwords {
        let mechanisms = Vec::from_iter(credentials.keys().map(ToString::to_string)).join(", ");
        omissions.notes.push(format!(
            "User:{name} keeps its password ({mechanisms}), which Kafka does not reveal: before a move, give it to a \
             KafkaUser in spec.authentication.password"
        ));
    }

    let mut manifests =
        Vec::from_iter(users.iter().filter_map(|(name, user)| manifest(name, user, omissions)));
    manifests.extend(group_manifests(group_acls, omissions));
    manifests
}

pub(super) fn group_manifests(acls: BTreeSet<Acl>, omissions: &mut Omissions) -> Vec<Manifest> {
    let mut groups = BTreeMap::<Principal, User>::new();
    for acl in acls {
        let group = Principal::parse(&acl.principal).expect("it starts with Group:");
        groups.entry(group).or_default().acls.insert(acl);
    }

    let manifest = |(group, parts): (&Principal, &User)| {
        let bare = Manifest::user(group.name(), json!({"principalType": "Group"}));
        with_parts(bare, group, parts, omissions)
    };
    groups.iter().filter_map(manifest).collect()
}

/// The super users, as far as they are revealed. Only Ottla does that, and only to a login that may alter the cluster.
async fn super_users(client: &Client<Machine>) -> BTreeSet<String> {
    let metadata = client.refresh().await.ok();
    let Some(broker) = metadata.and_then(|metadata| metadata.brokers.keys().next().copied()) else {
        return BTreeSet::new();
    };
    client.describe_privileged_users(broker).await.unwrap_or_default().super_users
}

fn by_user(
    acls: BTreeSet<Acl>,
    quotas: BTreeMap<QuotaEntity, Quotas>,
    omissions: &mut Omissions,
) -> BTreeMap<String, User> {
    let mut users = BTreeMap::<String, User>::new();
    for acl in acls {
        if let Some(name) = acl.principal.strip_prefix("User:").filter(|name| !existing::is_reserved(name)) {
            users.entry(name.to_owned()).or_default().acls.insert(acl);
        } else {
            omissions.left_out.push(format!("the ACL '{acl}': no KafkaUser can have this principal"));
        }
    }

    for (entity, rates) in quotas {
        let name = entity.0.values().flatten().find(|name| entity == QuotaEntity::user(name));
        if let Some(name) = name.filter(|name| !existing::is_reserved(name)) {
            users.entry(name.clone()).or_default().quotas = rates;
        } else {
            let rates = Vec::from_iter(rates.iter().map(|(key, rate)| format!("{key}={rate}"))).join(", ");
            omissions.left_out.push(format!(
                "the quotas of {entity} ({rates}): a KafkaUser has only those of one named user"
            ));
        }
    }
    users
}

/// The resource of a user; `None` if it could declare nothing.
pub(super) fn manifest(name: &str, user: &User, omissions: &mut Omissions) -> Option<Manifest> {
    // A cluster that accepts ServiceAccounts reserves the name, and an external one refuses the type `service-account`.
    if name.starts_with(service_account::PREFIX) {
        omissions.left_out.push(format!(
            "the ACLs and quotas of User:{name}: only a KafkaUser of the type service-account, in the ServiceAccount's \
             namespace, can have them"
        ));
        return None;
    }

    with_parts(bare_manifest(name), &Principal::user(name), user, omissions)
}

/// Adds the ACLs and the quotas to a resource that only names their principal.
fn with_parts(
    bare: Manifest,
    principal: &Principal,
    user: &User,
    omissions: &mut Omissions,
) -> Option<Manifest> {
    let bare = omissions.accept(principal.as_str(), bare)?;

    let mut manifest = bare.clone();
    let mut declare = |noun: &str, field: &str, value: Result<Value, String>| {
        let subject = format!("all {noun} of {principal}");
        let mut extended = manifest.clone();
        match value {
            Ok(value) => extended.spec[field] = value,
            Err(part) => {
                return omissions.left_out.push(format!("{subject}: a KafkaUser cannot express {part}"));
            }
        }
        if let Some(extended) = omissions.accept(&subject, extended) {
            manifest = extended;
        }
    };

    if !user.acls.is_empty() {
        let rules = existing::rules(&user.acls, principal).map_err(|acl| format!("'{acl}'"));
        declare("ACLs", "authorization", rules.map(|rules| json!({"type": "simple", "acls": rules})));
    }
    if !user.quotas.is_empty() {
        declare("quotas", "quotas", existing::quotas(&user.quotas).map(|quotas| json!(quotas)));
    }
    (manifest.spec != bare.spec).then_some(manifest)
}

/// A plain common name gets the type `tls-external`, the only one that can later become `tls`.
fn bare_manifest(name: &str) -> Manifest {
    let with_certificate =
        |common_name| Manifest::user(common_name, json!({"authentication": {"type": "tls-external"}}));
    let manifest =
        name.strip_prefix("CN=").map(with_certificate).filter(|manifest| manifest.refusal().is_none());
    manifest.unwrap_or_else(|| Manifest::user(name, json!({})))
}
