//! Reading and building Secrets.

use k8s_openapi::api::core::v1::Secret;

use crate::ObjectId;
use crate::cluster::build::secrets::opaque_secret;
use crate::cluster::live::ownership;
use crate::cluster::{Facts, Problem};
use crate::object::TypedObject;

/// The live object, if there is one; a problem if the cluster must not write it.
pub(super) fn writable<'a, T: TypedObject>(
    facts: &'a Facts,
    id: &ObjectId,
) -> Result<Option<&'a T>, Problem> {
    ownership::conflict(facts, id).map_or_else(|| Ok(facts.objects.get(id).and_then(T::of)), Err)
}

/// A Secret of the cluster.
pub(in crate::cluster) fn secret(
    facts: &Facts,
    id: &ObjectId,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Secret {
    opaque_secret(&facts.cluster, id.name.clone(), data)
}
