//! The volumes of a pool, and their validation rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rule::{Rule, Transition, check, validations};
use crate::{ExtraMetadata, Quantity, Violation};

/// Persistent storage of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(STORAGE, STORAGE_CHANGES)))]
pub struct Storage {
    /// Size of each PersistentVolumeClaim (PVC). It can be increased if the StorageClass allows volume
    /// expansion, but not decreased.
    pub size: Quantity,
    /// Name of the StorageClass. If not set, the default StorageClass is used. Immutable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class: Option<String>,
    /// Number of PVCs per node (JBOD). Each is a separate log directory, and the node's partitions are
    /// distributed across them. Immutable.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 16))]
    pub volumes: u8,
    /// Labels and annotations of the PVCs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<ExtraMetadata>,
    /// Expands a PVC automatically when it is nearly full. The StorageClass must allow volume expansion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_expand: Option<AutoExpand>,
}

/// Automatic expansion of the PVCs of a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AutoExpand {
    /// The size beyond which a PVC is not expanded.
    pub max_size: Quantity,
}

const fn one() -> u8 {
    1
}

/// The default of one volume is not serialized, so that the hashes of plans approved before the field existed stay valid.
fn is_one(count: &u8) -> bool {
    *count == 1
}

const STORAGE: &[Rule<Storage>] = &[Rule {
    field: "size",
    message: "a volume must be at least 64Mi: is the unit missing, as in 10Gi?",
    cel: "!isQuantity(string(self.size)) || quantity(string(self.size)).compareTo(quantity('64Mi')) >= 0",
    holds: |storage| storage.size.bytes() >= 64 << 20,
}];

const STORAGE_CHANGES: &[Transition] = &[
    Transition {
        field: "size",
        message: "volumes cannot shrink: use the previous size or a larger one",
        cel: "!isQuantity(string(self.size)) || !isQuantity(string(oldSelf.size)) || \
              quantity(string(self.size)).compareTo(quantity(string(oldSelf.size))) >= 0",
    },
    Transition {
        field: "class",
        message: "the storage class is immutable: restore the previous value",
        cel: "has(self.class) == has(oldSelf.class) && (!has(self.class) || self.class == oldSelf.class)",
    },
    Transition {
        field: "volumes",
        message: "the number of volumes is immutable: add a pool with the new number, then remove this pool",
        cel: "(has(self.volumes) ? self.volumes : 1) == (has(oldSelf.volumes) ? oldSelf.volumes : 1)",
    },
];

/// Adds the violations of the storage at `path`.
pub(super) fn check_storage(path: &str, storage: &Storage, violations: &mut Vec<Violation>) {
    check(STORAGE, path, storage, violations);
}
