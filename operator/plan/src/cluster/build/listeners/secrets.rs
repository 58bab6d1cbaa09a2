//! Reading and building Secrets.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Secret;

use crate::cluster::build::services::opaque_secret;
use crate::cluster::compare::ownership;
use crate::cluster::{Facts, Owner, Problem, owner};
use crate::object::TypedObject;
use crate::{Kind, ObjectId};

pub(super) fn secret_id(name: impl Into<String>) -> ObjectId {
    ObjectId::new(Kind::Secret, name)
}

/// The live object, if there is one; a problem if the cluster must not write it.
pub(super) fn writable<'a, T: TypedObject>(
    facts: &'a Facts,
    id: &ObjectId,
) -> Result<Option<&'a T>, Problem> {
    let Some(live) = facts.objects.get(id) else { return Ok(None) };
    match owner(facts, live) {
        Owner::Us => Ok(T::of(live)),
        Owner::Former => Err(ownership::waiting_for_deletion(facts, id)),
        Owner::Other => Err(ownership::name_taken(facts, id, live)),
    }
}

/// The entries that are text.
pub(super) fn entries(secret: &Secret) -> BTreeMap<String, String> {
    let data = secret.data.iter().flatten();
    data.filter_map(|(key, value)| Some((key.clone(), String::from_utf8(value.0.clone()).ok()?))).collect()
}

/// A Secret of the cluster.
pub(super) fn secret(
    facts: &Facts,
    id: &ObjectId,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Secret {
    opaque_secret(&facts.cluster, id.name.clone(), data)
}
