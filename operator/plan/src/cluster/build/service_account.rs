//! The name of the pods' ServiceAccount.
//!
//! It is the cluster's name, unless another owner has a ServiceAccount of that name: Helm gives the operator's own the name
//! of the release. The pods must not run under that identity.

use crate::cluster::names::fallback_account;
use crate::cluster::{Facts, Owner, owner};
use crate::objects::object::Object;
use crate::{Kind, ObjectId};

/// Makes the planned objects use the [`fallback_account`] if the cluster's name is taken, or was taken before.
pub(in crate::cluster) fn avoid_conflict(facts: &Facts, objects: &mut [Object]) {
    let usual = &facts.cluster.metadata.name;
    let fallback = fallback_account(&facts.cluster);
    let live = facts.objects.get(&ObjectId::new(Kind::ServiceAccount, usual));
    if live.is_none_or(|live| owner(facts, live) != Owner::Other) && facts.own(&fallback).is_none() {
        return;
    }

    for object in objects {
        let name = match object {
            Object::ServiceAccount(account) => account.metadata.name.as_mut(),
            Object::StatefulSet(set) => {
                set.spec.as_mut().and_then(|set| set.template.spec.as_mut()?.service_account_name.as_mut())
            }
            _ => None,
        };
        if let Some(name) = name.filter(|name| **name == *usual) {
            name.clone_from(&fallback.name);
        }
    }
}
