//! The volumes of a pool, and their validation rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules::kept_pools;
use crate::quantity::{cel_at_least, cel_text, thousandths};
use crate::rule::{Change, Rule, Transition, check, validations};
use crate::{ExtraMetadata, KafkaCluster, Pool, Quantity, Violation};

/// Persistent storage of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(STORAGE, STORAGE_CHANGES)))]
pub struct Storage {
    /// Size of each PersistentVolumeClaim (PVC). It can be increased if the StorageClass allows volume
    /// expansion. It can be decreased only to the size that the PVCs have (`status.pools[].boundSize`).
    /// The minimum is 64Mi.
    pub size: Quantity,
    /// Name of the StorageClass. If not set, the default StorageClass is used. It can be changed only while
    /// no PVC of the pool is bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class: Option<String>,
    /// Name of the VolumeAttributesClass of the PVCs, which sets parameters such as IOPS. A change restarts no
    /// pod. If it is removed, existing PVCs keep their class. Needs Kubernetes 1.34, or its feature gate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub volume_attributes_class_name: Option<String>,
    /// Number of PVCs per node (JBOD). Each is a separate log directory, and the node's partitions are
    /// distributed across them. Defaults to 1. Immutable.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 16))]
    pub volumes: u8,
    /// Labels and annotations of the PVCs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<ExtraMetadata>,
    /// Expands a broker's PVC by half when it is 80% full, and before replicas are copied to it that would
    /// fill it that far. The StorageClass must allow volume expansion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_expand: Option<AutoExpand>,
    /// Replaces a local volume that has become empty, or whose Kubernetes Node was deleted, if other nodes have all of its
    /// data. `{}` enables it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_replace: Option<AutoReplace>,
}

/// Automatic replacement of the lost local volumes of a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AutoReplace {
    /// How long the Node must stay deleted, or the volume empty. A machine that returns with its data in this time keeps it.
    #[serde(default = "ten_minutes")]
    #[schemars(range(min = 10, max = 604_800))]
    pub after_seconds: u32,
}

/// Automatic expansion of the PVCs of a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AutoExpand {
    /// The size beyond which a PVC is not expanded.
    pub max_size: Quantity,
}

const fn ten_minutes() -> u32 {
    600
}

const fn one() -> u8 {
    1
}

/// The default of one volume is not serialized, so that the hashes of plans approved before the field existed stay valid.
fn is_one(count: &u8) -> bool {
    *count == 1
}

const STORAGE: &[Rule<Storage>] = &[
    Rule {
        field: "size",
        message: "a volume must be at least 64Mi: is the unit missing, as in 10Gi?",
        cel: cel_at_least!("self.size", constant "64Mi"),
        holds: |storage| storage.size.bytes() >= 64 << 20,
    },
    Rule {
        field: "autoExpand.maxSize",
        message: "the maximum is smaller than storage.size: raise it",
        cel: concat!("!has(self.autoExpand) || ", cel_at_least!("self.autoExpand.maxSize", "self.size")),
        holds: |storage| {
            storage.auto_expand.as_ref().is_none_or(|limit| limit.max_size.bytes() >= storage.size.bytes())
        },
    },
];

/// Rules of the whole resource, because only the status says whether a size or a class has taken effect.
pub(crate) const BOUND_STORAGE_CHANGES: &[Transition<KafkaCluster>] = &[
    Transition {
        field: "spec.pools",
        message: "volumes cannot shrink: use the previous storage.size, or at least the size that the pool's PVCs have \
                  (status.pools[].boundSize)",
        cel: concat!(
            "self.spec.pools.all(pool, oldSelf.spec.pools.all(old, old.name != pool.name || ",
            cel_at_least!("pool.storage.size", "old.storage.size"),
            " || has(oldSelf.status) && has(oldSelf.status.pools) && oldSelf.status.pools.exists(live, \
             live.name == pool.name && has(live.boundSize) && isQuantity(live.boundSize) && quantity(",
            cel_text!("pool.storage.size"),
            ").compareTo(quantity(live.boundSize)) >= 0)))"
        ),
        holds: |change| kept_pools(change).all(|(_, pool)| allows_size(&pool)),
    },
    Transition {
        field: "spec.pools",
        message: "the storage class is immutable once a PVC of the pool is bound: restore the previous storage.class, \
                  and add a pool with the new class to move the data",
        cel: "self.spec.pools.all(pool, oldSelf.spec.pools.all(old, old.name != pool.name || \
              has(pool.storage.class) == has(old.storage.class) && \
              (!has(pool.storage.class) || pool.storage.class == old.storage.class) || \
              has(oldSelf.status) && has(oldSelf.status.pools) && oldSelf.status.pools.exists(live, \
              live.name == pool.name && (has(live.boundSize) && live.boundSize == '0' || \
              has(live.boundClass) && has(pool.storage.class) && live.boundClass == pool.storage.class))))",
        holds: |change| kept_pools(change).all(|(_, pool)| allows_class(&pool)),
    },
];

fn allows_size(pool: &Change<'_, Pool>) -> bool {
    let size = pool.new.storage.size.bytes();
    let bound_size = pool.status_text("boundSize").and_then(thousandths);

    size >= pool.old.storage.size.bytes() || bound_size.is_some_and(|bound| u128::from(size) * 1000 >= bound)
}

fn allows_class(pool: &Change<'_, Pool>) -> bool {
    let class = pool.new.storage.class.as_deref();
    let is_unbound = pool.status_text("boundSize") == Some("0");
    let is_bound_class = class.is_some() && class == pool.status_text("boundClass");

    class == pool.old.storage.class.as_deref() || is_unbound || is_bound_class
}

pub(super) const STORAGE_CHANGES: &[Transition<Storage>] = &[Transition {
    field: "volumes",
    message: "the number of volumes is immutable: add a pool with the new number, then remove this pool",
    cel: "(has(self.volumes) ? self.volumes : 1) == (has(oldSelf.volumes) ? oldSelf.volumes : 1)",
    holds: |change| change.new.volumes == change.old.volumes,
}];

/// Adds the violations of the storage at `path`.
pub(super) fn check_storage(path: &str, storage: &Storage, violations: &mut Vec<Violation>) {
    check(STORAGE, path, storage, violations);
}
