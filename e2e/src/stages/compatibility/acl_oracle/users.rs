//! The users of the ACL matrix: one for each resource type, operation, pattern and effect. Because every set of ACLs
//! has its own principal, all of them exist at once.

use crate::harness::clients::probe::Acl;

const CLUSTER_NAME: &str = "kafka-cluster";
const RESOURCE_TYPES: [(&str, i8); 4] =
    [("topic", Acl::TOPIC), ("group", Acl::GROUP), ("cluster", Acl::CLUSTER), ("txn", Acl::TRANSACTIONAL_ID)];
/// Each operation with its code, and the resource types on which some API requires or implies it.
const OPERATIONS: [(&str, i8, &[&str]); 12] = [
    ("all", 2, &["topic", "group", "cluster", "txn"]),
    ("read", 3, &["topic", "group"]),
    ("write", 4, &["topic", "txn"]),
    ("create", 5, &["topic", "cluster"]),
    ("delete", 6, &["topic", "group"]),
    ("alter", 7, &["topic", "cluster"]),
    ("describe", 8, &["topic", "group", "cluster", "txn"]),
    ("clusteraction", 9, &["cluster"]),
    ("describeconfigs", 10, &["topic", "group", "cluster"]),
    ("alterconfigs", 11, &["topic", "group", "cluster"]),
    ("idempotentwrite", 12, &["cluster"]),
    ("twophasecommit", 15, &[]),
];
const PATTERNS: [&str; 3] = ["literal", "prefixed", "wildcard"];
/// `only` allows the operation and nothing else. `allow` adds every right on the other resource types, for APIs that
/// check two. `deny` takes the operation from a user who has every right.
const EFFECTS: [&str; 3] = ["only", "allow", "deny"];

/// A principal and its ACLs.
pub(super) struct User {
    pub(super) name: String,
    pub(super) acls: Vec<Acl>,
}

/// The whole matrix, or a sample with one pattern and effect for each operation that has a meaning on a resource type.
pub(super) fn generate(is_whole: bool) -> Vec<User> {
    let mut users = fixed();
    let mut sampled = 0;
    for (type_name, resource_type) in RESOURCE_TYPES {
        for (operation_name, operation, meaningful_on) in OPERATIONS {
            let mut variants: Vec<(&str, &str)> =
                PATTERNS.into_iter().flat_map(|pattern| EFFECTS.map(|effect| (pattern, effect))).collect();
            // Kafka accepts no other name for the cluster.
            variants.retain(|(pattern, _)| resource_type != Acl::CLUSTER || *pattern != "wildcard");

            if !is_whole {
                if !meaningful_on.contains(&type_name) {
                    continue;
                }
                variants = vec![variants[sampled % variants.len()]];
                sampled += 1;
            }

            for (pattern, effect) in variants {
                let name = format!("{effect}-{operation_name}-{pattern}-{type_name}");
                let mut acls = everything(&name);
                acls.retain(|acl| {
                    effect == "deny" || effect == "allow" && acl.resource_type != resource_type
                });
                acls.extend(resource_names(resource_type, pattern, &name).iter().map(|resource| Acl {
                    is_prefix: pattern == "prefixed",
                    is_allowed: effect != "deny",
                    ..Acl::allow(&name, operation, resource_type, resource)
                }));
                users.push(User { name, acls });
            }
        }
    }
    users
}

/// Begins the name of a user who logs in to Apache Kafka as itself, and to Ottla as a user without ACLs who is in the
/// groups `<name>.0` and `<name>.1`. `AclMatrix.java` has it too.
pub(super) const MEMBER_PREFIX: &str = "member-";

/// A copy of every fifth of `users` whose ACLs are also dealt out to its two groups.
pub(super) fn members(users: &[User]) -> Vec<User> {
    let member = |user: &User| {
        let name = format!("{MEMBER_PREFIX}{}", user.name);
        let mut acls = Vec::new();
        for (index, acl) in user.acls.iter().enumerate() {
            let acl = Acl { name: acl.name.replace(&user.name, &name), ..acl.clone() };
            acls.push(Acl { principal: format!("User:{name}"), ..acl.clone() });
            acls.push(Acl { principal: format!("Group:{name}.{}", index % 2), ..acl });
        }
        User { name, acls }
    };
    users.iter().step_by(5).map(member).collect()
}

/// The names that `matrix.yaml` expects a pattern to have.
fn resource_names(resource_type: i8, pattern: &str, user: &str) -> Vec<String> {
    match (resource_type, pattern) {
        (Acl::CLUSTER, _) => vec![CLUSTER_NAME.to_owned()],
        (_, "wildcard") => vec!["*".to_owned()],
        (_, "prefixed") => vec!["ord".to_owned()],
        _ => ["", "-missing", "-doomed", &format!("-{user}")].map(|suffix| format!("orders{suffix}")).into(),
    }
}

fn everything(user: &str) -> Vec<Acl> {
    let name = |resource_type| if resource_type == Acl::CLUSTER { CLUSTER_NAME } else { "*" };
    RESOURCE_TYPES
        .map(|(_, resource_type)| Acl::allow(user, Acl::ALL, resource_type, name(resource_type)))
        .into()
}

/// The extremes, ACLs for single hosts, denials that cancel a user's only permission, and a typical consumer.
fn fixed() -> Vec<User> {
    let user = |name: &str, acls: &dyn Fn(Acl) -> Vec<Acl>| User {
        name: name.to_owned(),
        acls: everything(name).into_iter().flat_map(acls).collect(),
    };
    let cancelled = |name: &str, is_prefix, denied: &str| {
        let allow = Acl::allow(name, Acl::WRITE, Acl::TOPIC, "orders");
        let deny = Acl { is_prefix, is_allowed: false, name: denied.to_owned(), ..allow.clone() };
        User { name: name.to_owned(), acls: vec![allow, deny] }
    };
    vec![
        user("nothing", &|_| Vec::new()),
        user("everything", &|acl| vec![acl]),
        user("allow-host", &|acl| vec![Acl { host: "127.0.0.1", ..acl }]),
        user("allow-other-host", &|acl| vec![Acl { host: "127.0.0.2", ..acl }]),
        user("deny-host", &|acl| vec![acl.clone(), Acl { host: "127.0.0.1", is_allowed: false, ..acl }]),
        cancelled("cancelled-by-name", false, "orders"),
        cancelled("cancelled-by-prefix", true, "ord"),
        User {
            name: "prefix-reader".to_owned(),
            acls: [Acl::TOPIC, Acl::GROUP]
                .map(|kind| Acl { is_prefix: true, ..Acl::allow("prefix-reader", Acl::READ, kind, "ord") })
                .into(),
        },
    ]
}
