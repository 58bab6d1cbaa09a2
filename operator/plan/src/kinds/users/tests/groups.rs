//! Resources that hold the ACLs of an identity provider's group.

use super::*;
use crate::Reason;

const READ: &str = "{resource: {type: topic, name: shop.orders}, operations: [Read]}";

fn group(namespace: &str, name: &str) -> ManagedUser {
    user(namespace, "shop.oncall", &format!("principalType: Group, userName: '{name}', {}", acls(READ)))
}

#[test]
fn a_group_has_only_acls_and_says_if_no_listener_reads_groups() {
    let mut world = World::new(group("kafka", "/shop/équipe"));
    assert_eq!(world.reconcile(), ("Ready", None));
    world.assert_settled();

    assert!(world.acls()[0].contains("Group:/shop/équipe "), "{:?}", world.acls());
    assert!(!world.acls()[0].contains("User:") && world.secrets.is_empty());
    assert!(world.plan().unwrap().verdict.message.contains("has a groupsClaim"));

    let login = api::from_yaml("{type: oauth, groupsClaim: [groups]}").unwrap();
    world.cluster.listeners[0].spec.authentication = Some(login);
    assert!(!world.plan().unwrap().verdict.message.contains("groupsClaim"));
}

#[test]
fn a_tenant_cannot_declare_a_group_even_within_its_prefix() {
    let world = World::new(group("shop", "shop.oncall"));
    assert_eq!(world.user.denial(&world.grants).unwrap().reason, Reason::NotGranted);
}

#[test]
fn a_user_whose_name_starts_like_a_group_stays_a_user() {
    let mut world = World::new(user("kafka", "app", &format!("userName: 'Group:ops', {}", acls(READ))));
    assert_eq!(world.reconcile(), ("Ready", None));
    assert!(world.acls()[0].contains("User:Group:ops "), "{:?}", world.acls());

    world.user.spec = group("kafka", "ops").spec;
    assert_eq!(world.plan().unwrap_err().reason, Reason::NotPossible);
    assert_eq!(world.user.principal().as_str(), "User:Group:ops", "a deletion must remove what it owns");
}
