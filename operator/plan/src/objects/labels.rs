//! The labels, annotations and field managers that more than one kind reads or writes.

/// The label with the cluster's name.
pub const CLUSTER: &str = "ottla.dev/cluster";

/// The label with the link's name.
pub const LINK: &str = "ottla.dev/mirror-link";

/// The label, with the value `true`, of a Secret whose keys a link may send to any address.
pub const CREDENTIALS_LABEL: &str = "ottla.dev/mirror-credentials";

/// The label, with its value, of the objects that the operator writes.
pub(crate) const MANAGED_BY: (&str, &str) = ("app.kubernetes.io/managed-by", "ottla-operator");

/// On a `KafkaCluster`: a new value requests a rolling restart. On a pod: any value requests a restart of that pod.
pub const RESTART: &str = "ottla.dev/restart";

/// The flag of the kubectl commands that Ottla runs or suggests. Flux removes what kubectl's own field managers have set.
pub const FIELD_MANAGER_FLAG: &str = "--field-manager=ottla-cli";
