//! The name under which a cluster owns its bucket: the UID of the `KafkaCluster` that first ran on its PVCs.
//!
//! The name tells a cluster from copies of its volumes, which have the same metadata. A `KafkaCluster` that is applied again
//! has a new UID, but no other cluster can run on its PVCs. So each PVC records the name together with its own UID, which
//! no restored or copied PVC has.

use super::pvcs;
use crate::cluster::Facts;
use crate::objects::object::ObjectExt;

/// On a PVC: the owner's name, a slash, and the PVC's UID.
pub(in crate::cluster) const BUCKET_OWNER: &str = "ottla.dev/bucket-owner";

/// For `ottla.remote.owner`.
pub(in crate::cluster) fn name(facts: &Facts) -> String {
    let name = pvcs::all(facts).find_map(|pvc| {
        let (name, pvc_uid) = pvc.object.annotation(BUCKET_OWNER)?.split_once('/')?;
        (pvc_uid == pvc.object.uid()).then_some(name)
    });
    name.unwrap_or(&facts.uid).to_owned()
}
