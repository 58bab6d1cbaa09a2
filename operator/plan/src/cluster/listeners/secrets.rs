//! Reading and building Secrets.

use std::collections::BTreeMap;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Map, Value, json};

use crate::cluster::names::labels;
use crate::cluster::{Facts, Owner, Problem, owner, ownership};
use crate::{Kind, ObjectId};

pub(super) fn secret_id(name: impl Into<String>) -> ObjectId {
    ObjectId::new(Kind::Secret, name)
}

/// The live object, if there is one; a problem if the cluster must not write it.
pub(super) fn writable<'a>(facts: &'a Facts, id: &ObjectId) -> Result<Option<&'a Value>, Problem> {
    let Some(live) = facts.objects.get(id) else { return Ok(None) };
    match owner(facts, live) {
        Owner::Us => Ok(Some(live)),
        Owner::Former => Err(ownership::waiting_for_deletion(facts, id)),
        Owner::Other => Err(ownership::name_taken(facts, id, live)),
    }
}

/// The value of a key.
pub(super) fn bytes(secret: &Value, key: &str) -> Option<Vec<u8>> {
    BASE64_STANDARD.decode(secret["data"][key].as_str()?).ok()
}

/// The entries that are text.
pub(super) fn entries(secret: &Value) -> BTreeMap<String, String> {
    let keys = secret["data"].as_object().into_iter().flat_map(Map::keys);
    keys.filter_map(|key| Some((key.clone(), String::from_utf8(bytes(secret, key)?).ok()?))).collect()
}

/// A Secret of the cluster.
pub(super) fn secret(
    facts: &Facts,
    id: &ObjectId,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Value {
    let encoded = data.into_iter().map(|(key, value)| (key.into(), json!(BASE64_STANDARD.encode(value))));
    json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": id.name, "labels": labels(&facts.cluster)},
        "type": "Opaque",
        "data": encoded.collect::<Map<String, Value>>(),
    })
}
