//! A change of an object that the operator does not create.

use crate::ObjectId;
use crate::objects::object::Patch;

/// A patch of a PVC or a pod that the StatefulSet controller created.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectChange {
    /// The object.
    pub id: ObjectId,
    /// What changes.
    pub patch: Patch,
}
