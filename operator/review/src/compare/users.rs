//! What a user gains and loses. The ACLs are those that the operator would store, so a narrowed grant counts too.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use api::UserAuthenticationType::{ScramSha256, ScramSha512};
use plan::kinds::users::ManagedUser;
use security::acl::{
    Acl, Authorizer, AuthorizerConfig, Decision, Operation, PatternType, Permission, ResourceType, WILDCARD,
};
use security::{Principal, Requester};

use super::{Fleets, Lines, Pair, external};
use crate::Reason;
use crate::check::granted_acls;
use crate::input::Entry;

const ACLS: &str = "spec.authorization.acls";

pub(super) fn creation(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let Some(user) = lines.entry.user() else { return };
    let cluster = fleets.new.cluster_for(lines.entry);
    if lines.is_refused() {
        return;
    }

    if user.spec.adopt {
        let message = "adopts the principal if it exists, and replaces the credentials, ACLs and quotas that the spec declares";
        lines.add(Reason::DependsOnLiveState, "spec.adopt", message);
    } else {
        lines.add(Reason::Created, "", "is created");
    }

    if cluster.is_some_and(|cluster| cluster.grants.super_users.contains(&user.principal_name())) {
        lines.add(Reason::PermissionWidened, "", "is a super user, and may do everything");
    }
    add_acl_changes(&user, &Pair { old: BTreeSet::new(), new: granted_acls(&user, cluster) }, lines);
}

pub(super) fn update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(users) = entries.and_then(Entry::user) else { return };
    let sides = users.as_ref().zip(fleets.zip(entries).map(|(fleet, entry)| fleet.cluster_for(entry)));
    let keeps_all = external::keeps(fleets, entries.new, api::Deletable::Users);

    let is_denied =
        sides.map(|(user, cluster)| cluster.is_some_and(|cluster| user.denial(&cluster.grants).is_some()));
    if is_denied.new && !is_denied.old {
        if keeps_all {
            lines.add(
                Reason::NotRevoked,
                "spec",
                "is no longer granted, but keeps its credentials, ACLs and quotas",
            );
            return;
        }
        lines.add(
            Reason::UserRevoked,
            "spec",
            "is no longer granted, and loses its credentials, ACLs and quotas",
        );
        return;
    }

    let mut acls = sides.map(|(user, cluster)| granted_acls(user, cluster));
    if keeps_all {
        for acl in acls.old.difference(&acls.new) {
            let message = format!(
                "keeps its ACL for {:?} on {}, and stalls: its external cluster does not allow the deletion",
                acl.operation,
                resource_name(acl)
            );
            lines.add(Reason::NotRevoked, ACLS, message);
        }
        acls.new.extend(acls.old.iter().cloned());
    }
    add_acl_changes(&users.new, &acls, lines);
    lines.explain(ACLS);

    let quotas = sides.and_then(|(user, cluster)| Some(user.effective_quotas(&cluster?.grants)));
    if quotas.is_some_and(|quotas| quotas.differs()) && !lines.is_unexplained("spec.quotas") {
        lines.add(Reason::Changed, "spec.quotas", "its quotas follow the new maxQuotas of its namespace");
    }

    if keeps_all {
        add_kept_parts(users.as_ref(), lines);
    }

    for name in fleets.changed_secret_keys(entries.new, users.new.spec.password_ref()) {
        lines.add(
            Reason::CredentialsChanged,
            "",
            format!("its password in Secret '{name}' changes or is removed"),
        );
    }
}

/// Explains the password and the quotas that leave the spec, and stay in an external cluster.
fn add_kept_parts(users: Pair<&ManagedUser>, lines: &mut Lines<'_>) {
    const CAUSE: &str = "its external cluster does not allow the deletion";

    let types = users.map(|user| user.spec.authentication_type());
    if types.differs() && matches!(types.old, Some(ScramSha256 | ScramSha512)) {
        lines.add(
            Reason::NotRevoked,
            "spec.authentication",
            format!("its previous password stays valid: {CAUSE}"),
        );
    }

    let quotas = users.map(|user| serde_json::json!(user.spec.quotas));
    for (name, _) in
        quotas.old.as_object().into_iter().flatten().filter(|(name, _)| quotas.new[name].is_null())
    {
        lines.add(
            Reason::Changed,
            &format!("spec.quotas.{name}"),
            format!("keeps its quota {name}: {CAUSE}"),
        );
    }
}

fn add_acl_changes(user: &ManagedUser, acls: &Pair<BTreeSet<Acl>>, lines: &mut Lines<'_>) {
    let mut before = Allowed::new(&acls.old);
    let mut after = Allowed::new(&acls.new);
    let requester = Requester::new(Principal::user(&user.principal_name()), Ipv4Addr::LOCALHOST.into());
    let narrow = NarrowAcls::new(&acls.old);

    let removed = acls.old.difference(&acls.new).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionWidened, "is no longer denied", acl),
        _ if after.covers(&requester, acl) => (Reason::Changed, "keeps, through another ACL,", acl),
        _ => (Reason::PermissionLost, "loses", acl),
    });
    let added = acls.new.difference(&acls.old).map(|acl| match acl.permission {
        Permission::Deny => (Reason::PermissionLost, "is denied", acl),
        _ if is_wide(acl) => (Reason::PermissionWidened, "gains", acl),
        _ if narrow.is_widened_by(acl) && !before.covers(&requester, acl) => {
            (Reason::PermissionWidened, "gains", acl)
        }
        _ => (Reason::Changed, "gains", acl),
    });

    // One line has all operations on a resource.
    let mut grouped: BTreeMap<(String, &str), (Reason, Vec<String>)> = BTreeMap::new();
    for (reason, verb, acl) in removed.chain(added) {
        let (worst, operations) = grouped.entry((resource_name(acl), verb)).or_insert((reason, Vec::new()));
        if reason.class() < worst.class() {
            *worst = reason;
        }
        operations.push(format!("{:?}", acl.operation));
    }
    for ((resource, verb), (reason, operations)) in grouped {
        lines.add(reason, ACLS, format!("{verb} {} on {resource}", operations.join(", ")));
    }
}

/// Asks the broker's authorizer what a set of ACLs allows. Denials get their own lines, and are left out.
pub(crate) struct Allowed<'a> {
    acls: &'a BTreeSet<Acl>,
    /// An authorizer with the ACLs of each host, built once: building one for each ACL takes quadratic time.
    by_host: BTreeMap<String, Authorizer>,
}

impl<'a> Allowed<'a> {
    pub(crate) fn new(acls: &'a BTreeSet<Acl>) -> Self {
        Self { acls, by_host: BTreeMap::new() }
    }

    /// Whether these ACLs allow all that `other` allows.
    pub(crate) fn covers(&mut self, requester: &Requester, other: &Acl) -> bool {
        if self.by_host.is_empty() {
            for acl in self.acls.iter().filter(|acl| acl.permission == Permission::Allow) {
                let authorizer = self.by_host.entry(acl.host.clone());
                let authorizer = authorizer.or_insert_with(|| Authorizer::new(AuthorizerConfig::default()));
                authorizer.insert(&Acl { host: WILDCARD.to_owned(), ..acl.clone() });
            }
        }

        // Only a pattern that is at least as wide matches a name with this ending.
        let ending = if other.pattern_type == PatternType::Prefixed { "\0" } else { "" };
        let name = format!("{}{ending}", other.resource_name);

        let operations = if other.operation == Operation::All {
            other.resource_type.operations()
        } else {
            &[other.operation]
        };
        operations.iter().all(|operation| {
            let mut authorizers =
                [WILDCARD, &other.host].into_iter().filter_map(|host| self.by_host.get(host));
            authorizers.any(|authorizer| {
                authorizer.authorize(requester, *operation, other.resource_type, &name) == Decision::Allowed
            })
        })
    }
}

/// The permissions that a user had, sorted so that those below a prefix are found without a scan.
pub(crate) struct NarrowAcls<'a>(BTreeMap<(ResourceType, &'a str), Vec<&'a Acl>>);

impl<'a> NarrowAcls<'a> {
    pub(crate) fn new(acls: &'a BTreeSet<Acl>) -> Self {
        let mut by_name: BTreeMap<_, Vec<&Acl>> = BTreeMap::new();
        for acl in acls.iter().filter(|acl| acl.permission == Permission::Allow) {
            by_name.entry((acl.resource_type, acl.resource_name.as_str())).or_default().push(acl);
        }
        Self(by_name)
    }

    /// Whether `added` extends one of them to more names or to every host, or to deleting and altering. A permission
    /// on another resource, or `Write` beside `Read`, is an ordinary addition.
    pub(crate) fn is_widened_by(&self, added: &'a Acl) -> bool {
        let name = added.resource_name.as_str();
        let is_prefix = added.pattern_type == PatternType::Prefixed;
        let is_destructive = matches!(
            added.operation,
            Operation::All | Operation::Delete | Operation::Alter | Operation::AlterConfigs
        );

        let following = self.0.range((added.resource_type, name)..);
        let matched = following.take_while(|((resource_type, other), _)| {
            *resource_type == added.resource_type
                && if is_prefix { other.starts_with(name) } else { *other == name }
        });
        matched.flat_map(|(_, acls)| acls).any(|old| {
            let has_more_names =
                is_prefix && (old.pattern_type != added.pattern_type || old.resource_name != name);
            let has_more_hosts = added.host == WILDCARD && old.host != WILDCARD;
            is_destructive || has_more_names || has_more_hosts
        })
    }
}

pub(crate) fn is_wide(acl: &Acl) -> bool {
    is_wildcard(acl) || matches!(acl.resource_type, ResourceType::Cluster | ResourceType::User)
}

fn is_wildcard(acl: &Acl) -> bool {
    acl.pattern_type == PatternType::Literal && acl.resource_name == WILDCARD
}

/// Describes an ACL's resource, such as `topic payments`, `every group`, or `topics that start with
/// shop. from 10.0.0.1`.
pub(crate) fn resource_name(acl: &Acl) -> String {
    let kind = acl.resource_type.name().to_lowercase().replace('_', " ");
    let resource = if acl.resource_type == ResourceType::Cluster {
        "the cluster".to_owned()
    } else if is_wildcard(acl) {
        format!("every {kind}")
    } else if acl.pattern_type == PatternType::Prefixed {
        format!("{kind}s that start with {}", acl.resource_name)
    } else {
        format!("{kind} {}", acl.resource_name)
    };

    if acl.host == WILDCARD { resource } else { format!("{resource} from {}", acl.host) }
}
