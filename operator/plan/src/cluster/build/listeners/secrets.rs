//! Reading and building Secrets.

use api::Listener;
use k8s_openapi::api::core::v1::Secret;

use crate::cluster::build::secrets::opaque_secret;
use crate::cluster::live::listeners::secret_id;
use crate::cluster::live::ownership;
use crate::cluster::{Facts, Problem};
use crate::objects::object::TypedObject;
use crate::{ObjectId, Reason};

/// The live object, if there is one; a problem if the cluster must not write it.
pub(super) fn writable<'a, T: TypedObject>(
    facts: &'a Facts,
    id: &ObjectId,
) -> Result<Option<&'a T>, Problem> {
    ownership::conflict(facts, id).map_or_else(|| Ok(facts.objects.get(id).and_then(T::from_object)), Err)
}

/// A Secret that a listener names, and that the operator does not write.
pub(super) fn named_by<'a>(facts: &'a Facts, listener: &Listener, name: &str) -> Result<&'a Secret, Problem> {
    facts.objects.get(&secret_id(name)).and_then(Secret::from_object).ok_or_else(|| {
        let message = format!(
            "listener {} needs Secret {name}, which does not exist: create it in the cluster's namespace",
            listener.name
        );
        Problem::stalled(Reason::SecretNotFound, message)
    })
}

/// A Secret of the cluster.
pub(in crate::cluster) fn secret(
    facts: &Facts,
    id: &ObjectId,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Secret {
    opaque_secret(&facts.cluster, id.name.clone(), data)
}
