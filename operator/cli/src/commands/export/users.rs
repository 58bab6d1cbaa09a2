//! ACLs and quotas as `KafkaUser`s.
//!
//! A resource owns all ACLs of its principal or none, and likewise its quotas, so each is declared only if it is
//! complete, and allows no more than Kafka does now. No resource declares a password.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, QuotaEntity, Sasl, Standing};
use env::machine::Machine;
use model::ErrorCode;
use plan::kinds::unmanaged::user_of;
use plan::kinds::users::existing;
use security::acl::{Acl, AclFilter};
use security::{Principal, service_account};
use serde_json::{Value, json};

use super::denials::{self, Widening};
use super::{Manifest, Omissions};

type Quotas = BTreeMap<String, f64>;

/// What Kafka has for one user or group.
#[derive(Default)]
pub(super) struct User {
    pub(super) acls: BTreeSet<Acl>,
    pub(super) quotas: Quotas,
    /// The SCRAM mechanisms for which it has a password.
    pub(super) mechanisms: Vec<String>,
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

    let quotas = client.describe_client_quotas().await;
    let quotas = omissions.read("the quotas", "DescribeConfigs on the cluster", quotas).unwrap_or_default();

    let passwords = client.describe_scram_credentials().await;
    let passwords = omissions
        .read("which users have passwords", "Describe on the cluster", passwords)
        .unwrap_or_default();

    let mut users = by_principal(acls.keys(), quotas, omissions);
    for (name, credentials) in passwords {
        let mechanisms = credentials.keys().map(ToString::to_string).collect();
        users.entry(Principal::user(&name)).or_default().mechanisms = mechanisms;
    }
    for name in declared {
        users.remove(&Principal::user(name));
    }

    exclude(&mut users, excluded, omissions);
    leave_out_login(&mut users, client, excluded, omissions);
    for name in super_users(client).await {
        if users.remove(&Principal::user(&name)).is_some() {
            omissions.access_left_out.push(format!(
                "User:{name}: it is a super user, which a KafkaUser can own only with \
                 spec.authorization.allowSuperUserResources"
            ));
        }
    }
    leave_out_suspended(&mut users, &acls, omissions);

    manifests(&users, &acls.into_keys().collect(), omissions)
}

/// The resources of `users`. `acls` also has those of the principals that get no resource.
pub(super) fn manifests(
    users: &BTreeMap<Principal, User>,
    acls: &BTreeSet<Acl>,
    omissions: &mut Omissions,
) -> Vec<Manifest> {
    let mut manifests = BTreeMap::new();
    let mut with_acls = BTreeSet::new();
    for (principal, user) in users {
        let Some(manifest) = manifest(principal, user, omissions) else { continue };
        if !manifest.spec["authorization"].is_null() {
            with_acls.insert(principal.to_string());
        }
        manifests.insert(principal, manifest);
    }

    let widenings = denials::widenings(acls, &with_acls);
    for (principal, manifest) in &mut manifests {
        let Some(Widening { allow, deny }) = widenings.get(principal.as_str()) else { continue };
        omissions.access_left_out.push(format!(
            "all ACLs of {principal}: '{allow}' would allow more without '{deny}', which has no resource; add the same \
             DENY for {principal}, and export again"
        ));
        if let Some(spec) = manifest.spec.as_object_mut() {
            spec.remove("authorization");
        }
    }

    let declares_something = |manifest: &Manifest| {
        ["authorization", "quotas", "expectsPassword"].iter().any(|field| !manifest.spec[field].is_null())
    };
    manifests.into_values().filter(declares_something).collect()
}

fn by_principal<'a>(
    acls: impl Iterator<Item = &'a Acl>,
    quotas: BTreeMap<QuotaEntity, Quotas>,
    omissions: &mut Omissions,
) -> BTreeMap<Principal, User> {
    let mut users = BTreeMap::<Principal, User>::new();
    for acl in acls {
        match Principal::parse(&acl.principal).filter(|_| user_of(acl).is_some()) {
            Some(principal) => drop(users.entry(principal).or_default().acls.insert(acl.clone())),
            None => omissions.access_left_out.push(without_principal(acl)),
        }
    }

    for (entity, rates) in quotas {
        if let Some(name) = entity.0.values().flatten().find(|name| entity == QuotaEntity::user(name)) {
            users.entry(Principal::user(name)).or_default().quotas = rates;
        } else {
            let rates = Vec::from_iter(rates.iter().map(|(key, rate)| format!("{key}={rate}"))).join(", ");
            omissions.access_left_out.push(format!(
                "the quotas of {entity} ({rates}): a KafkaUser has only those of one named user"
            ));
        }
    }
    users
}

fn without_principal(acl: &Acl) -> String {
    format!("the ACL '{acl}': no KafkaUser can have this principal")
}

fn exclude(users: &mut BTreeMap<Principal, User>, excluded: &[String], omissions: &mut Omissions) {
    for name in excluded {
        let principal = Principal::user(name.strip_prefix("User:").unwrap_or(name));
        let effect = if users.remove(&principal).is_some() {
            "is excluded"
        } else {
            "of --exclude-user was not found"
        };
        omissions.notes.push(format!("{principal} {effect}"));
    }
}

fn leave_out_login(
    users: &mut BTreeMap<Principal, User>,
    client: &Client<Machine>,
    excluded: &[String],
    omissions: &mut Omissions,
) {
    let Some(Sasl::Plain { user, .. } | Sasl::Scram { user, .. }) = &client.config().connection.sasl else {
        if !users.is_empty() && excluded.is_empty() {
            let note = "the principal of this login is not known: leave it out with --exclude-user";
            omissions.notes.push(note.to_owned());
        }
        return;
    };

    let line = format!("User:{user} is this login, and gets no resource that could lock it out");
    let own = users.remove(&Principal::user(user)).unwrap_or_default();
    if own.acls.is_empty() && own.quotas.is_empty() {
        omissions.notes.push(line);
    } else {
        omissions.access_left_out.push(format!("{line}; to confirm that, add --exclude-user {user}"));
    }
}

/// A resource would put suspended ACLs in force, and they may have been revoked.
fn leave_out_suspended(
    users: &mut BTreeMap<Principal, User>,
    acls: &BTreeMap<Acl, Standing>,
    omissions: &mut Omissions,
) {
    for (principal, user) in users {
        if user.acls.iter().any(|acl| acls[acl] == Standing::Suspended) {
            user.acls.clear();
            omissions.access_left_out.push(format!(
                "all ACLs of {principal}: some are suspended, and may have been revoked; declare by hand those of \
                 `ottla acls list` that it may have"
            ));
        }
    }
}

/// The super users, as far as they are revealed. Only Ottla does that, and only to a login that may alter the cluster.
async fn super_users(client: &Client<Machine>) -> BTreeSet<String> {
    let metadata = client.refresh().await.ok();
    let Some(broker) = metadata.and_then(|metadata| metadata.brokers.keys().next().copied()) else {
        return BTreeSet::new();
    };
    client.describe_privileged_users(broker).await.unwrap_or_default().super_users
}

/// The resource of a user or group, with the parts that it can declare; `None` if the principal cannot have one.
fn manifest(principal: &Principal, user: &User, omissions: &mut Omissions) -> Option<Manifest> {
    let mut manifest = bare_manifest(principal, user, omissions)?;
    if !user.mechanisms.is_empty() {
        manifest.spec["expectsPassword"] = json!(true);
        omissions.notes.push(format!(
            "{principal} keeps its password ({}), which Kafka does not reveal: in another cluster, its resource needs \
             spec.authentication",
            user.mechanisms.join(", ")
        ));
    }

    let mut declare = |noun: &str, field: &str, value: Result<Value, String>| {
        let subject = format!("all {noun} of {principal}");
        let mut extended = manifest.clone();
        match value {
            Ok(value) => extended.spec[field] = value,
            Err(part) => {
                return omissions
                    .access_left_out
                    .push(format!("{subject}: a KafkaUser cannot express {part}"));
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
    Some(manifest)
}

/// The resource that only names the principal.
fn bare_manifest(principal: &Principal, user: &User, omissions: &mut Omissions) -> Option<Manifest> {
    let name = principal.name();
    if principal.is_group() {
        return omissions.accept(principal.as_str(), Manifest::user(name, json!({"principalType": "Group"})));
    }

    if existing::is_reserved(name) {
        omissions.access_left_out.extend(user.acls.iter().map(without_principal));
        if !user.quotas.is_empty() {
            omissions
                .access_left_out
                .push(format!("the quotas of {principal}: no KafkaUser can have this principal"));
        }
        return None;
    }

    // A cluster that accepts ServiceAccounts reserves the name, and an external one refuses the type `service-account`.
    if name.starts_with(service_account::PREFIX) {
        omissions.access_left_out.push(format!(
            "the ACLs and quotas of {principal}: only a KafkaUser of the type service-account, in the ServiceAccount's \
             namespace, can have them"
        ));
        return None;
    }

    // A plain common name gets the type `tls-external`, the only one that can later become `tls`.
    let common_name = name.strip_prefix("CN=").filter(|_| user.mechanisms.is_empty());
    let with_certificate = common_name
        .map(|common_name| Manifest::user(common_name, json!({"authentication": {"type": "tls-external"}})))
        .filter(|manifest| manifest.refusal().is_none());
    with_certificate.or_else(|| omissions.accept(principal.as_str(), Manifest::user(name, json!({}))))
}
