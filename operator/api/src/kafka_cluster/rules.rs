//! The validation rules of a `KafkaCluster`, in the order of its fields. Simple bounds are attributes of the types.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::LazyLock;

use serde_json::Value;

use super::{
    KafkaClusterSpec, ListenerType, Pool, Rack, Rebalance, Resources, Role, Window, config_rules, kerberos,
    listener_rules, schema_registry, security_rules, storage,
};
use crate::quantity::{cel_at_least, cel_text, thousandths};
use crate::rule::{Change, Rule, Transition, check, unsupported, validations};
use crate::schema::{schema_of, schema_violations};
use crate::{ConfigValue, KafkaCluster, Violation};

/// The names of Services and pods are built from these names, and are limited to 63 characters.
pub(crate) const CLUSTER: &[Rule<KafkaCluster>] = &[
    Rule {
        field: "metadata.name",
        message: "use at most 40 lower-case letters, digits and '-', starting with a letter: Services are named after it",
        cel: "self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')",
        holds: |cluster| {
            let name = &cluster.metadata.name;
            name.len() <= 40 && is_label(name) && name.starts_with(|first: char| first.is_ascii_lowercase())
        },
    },
    Rule {
        field: "spec.pools",
        message: "the cluster name and a pool name have more than 51 characters together: shorten one",
        cel: "self.spec.pools.all(pool, size(self.metadata.name) + size(pool.name) <= 51)",
        holds: |cluster| {
            cluster.spec.pools.iter().all(|pool| cluster.metadata.name.len() + pool.name.len() <= 51)
        },
    },
];

const SPEC: &[Rule<KafkaClusterSpec>] = &[
    Rule {
        field: "pools",
        message: "no pool has the broker role: add it to at least one pool",
        cel: "self.pools.exists(pool, 'broker' in pool.roles)",
        holds: |spec| spec.pools.iter().any(|pool| pool.roles.contains(&Role::Broker)),
    },
    Rule {
        field: "pools",
        message: "the KRaft quorum needs 1, 3 or 5 nodes with the controller role: change the replicas or roles of a pool; \
                  for more brokers, add a pool to spec.pools, such as {name: brokers, roles: [broker], replicas: 1, \
                  firstNodeId: 100, storage: {size: 10Gi}}",
        cel: "self.pools.filter(pool, 'controller' in pool.roles).map(pool, pool.replicas).sum() in [1, 3, 5]",
        holds: |spec| {
            let controllers = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Controller));
            [1, 3, 5].contains(&controllers.map(|pool| pool.replicas).sum())
        },
    },
    Rule {
        field: "pools",
        message: "the node IDs of two pools overlap: change the firstNodeId of one of them",
        cel: "self.pools.all(one, self.pools.exists_one(other, other.firstNodeId < one.firstNodeId + one.replicas && \
              one.firstNodeId < other.firstNodeId + other.replicas))",
        holds: |spec| {
            spec.pools.iter().enumerate().all(|(index, one)| {
                let one = node_ids(one);
                let before = &spec.pools[..index];
                !before.iter().map(node_ids).any(|other| other.start < one.end && one.start < other.end)
            })
        },
    },
    Rule {
        field: "listeners",
        message: "two listeners have the same port: give each listener its own port",
        cel: "self.listeners.all(one, self.listeners.exists_one(other, other.port == one.port))",
        holds: |spec| {
            let ports: BTreeSet<u16> = spec.listeners.iter().map(|listener| listener.port).collect();
            ports.len() == spec.listeners.len()
        },
    },
    Rule {
        field: "listeners",
        message: "no listener is of type internal: add one, for clients inside the Kubernetes cluster",
        cel: "self.listeners.exists(listener, listener.type == 'internal')",
        holds: |spec| spec.listeners.iter().any(|listener| listener.kind == ListenerType::Internal),
    },
    Rule {
        field: "image",
        message: "invalid image reference: use a form such as registry.example.com/ottla:0.1.0",
        cel: "!has(self.image) || self.image.matches('^[A-Za-z0-9._/:@-]+$')",
        holds: |spec| {
            let mut characters = spec.image.iter().flat_map(|image| image.chars());
            characters.all(|c| c.is_ascii_alphanumeric() || "._/:@-".contains(c))
        },
    },
    Rule {
        field: "fencedBroker",
        message: "no broker has this node ID: use the number at the end of the broker's pod name",
        cel: "!has(self.fencedBroker) || self.pools.exists(pool, 'broker' in pool.roles && \
              pool.firstNodeId <= self.fencedBroker && self.fencedBroker < pool.firstNodeId + pool.replicas)",
        holds: |spec| {
            let mut brokers = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
            spec.fenced_broker.is_none_or(|id| brokers.any(|pool| node_ids(pool).contains(&id.into())))
        },
    },
    Rule {
        field: "fencedBroker",
        message: "this broker is also the only controller and cannot be fenced: scale to three controllers first",
        cel: "!has(self.fencedBroker) || self.pools.exists(pool, 'controller' in pool.roles && \
              (pool.replicas > 1 || pool.firstNodeId != self.fencedBroker))",
        holds: |spec| {
            let mut controllers = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Controller));
            spec.fenced_broker
                .is_none_or(|id| controllers.any(|pool| pool.replicas > 1 || pool.first_node_id != id))
        },
    },
];

fn node_ids(pool: &Pool) -> Range<i64> {
    i64::from(pool.first_node_id)..i64::from(pool.first_node_id) + i64::from(pool.replicas)
}

const SPEC_CHANGES: &[Transition<KafkaClusterSpec>] = &[Transition {
    field: "pools",
    message: "a pool reuses the node IDs of an existing pool, whose volumes hold data: give it another \
                  firstNodeId, or restore the old pool name",
    cel: "self.pools.all(pool, oldSelf.pools.all(old, old.name == pool.name || \
              pool.firstNodeId >= old.firstNodeId + old.replicas || old.firstNodeId >= pool.firstNodeId + pool.replicas))",
    holds: |change| {
        change.new.pools.iter().all(|pool| {
            let ids = node_ids(pool);
            let others = change.old.pools.iter().filter(|old| old.name != pool.name);
            others.map(node_ids).all(|taken| ids.start >= taken.end || taken.start >= ids.end)
        })
    },
}];

pub(super) const POOL: &[Rule<Pool>] = &[Rule {
    field: "name",
    message: "use lower-case letters, digits and '-', starting and ending with a letter or digit",
    cel: "self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
    holds: |pool| is_label(&pool.name),
}];

pub(super) const POOL_CHANGES: &[Transition<Pool>] = &[
    Transition {
        field: "firstNodeId",
        message: "firstNodeId is immutable, because volumes are tied to node IDs: restore the previous value",
        cel: "self.firstNodeId == oldSelf.firstNodeId",
        holds: |change| change.new.first_node_id == change.old.first_node_id,
    },
    Transition {
        field: "roles",
        message: unsupported!("changing the roles of an existing pool is", "restore the previous roles"),
        cel: "size(self.roles) == size(oldSelf.roles) && self.roles.all(role, role in oldSelf.roles)",
        holds: |change| {
            change.new.roles.len() == change.old.roles.len()
                && change.new.roles.iter().all(|role| change.old.roles.contains(role))
        },
    },
];

pub(super) const RESOURCES: &[Rule<Resources>] = &[Rule {
    field: "requests",
    message: "a request is larger than its limit: raise the limit",
    cel: concat!(
        "!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) || ",
        cel_at_least!("self.limits[name]", "self.requests[name]"),
        ")"
    ),
    holds: |resources| {
        resources.requests.iter().all(|(name, request)| {
            let limit = resources.limits.get(name).and_then(|limit| thousandths(&limit.to_string()));
            limit.is_none_or(|limit| thousandths(&request.to_string()).is_none_or(|request| request <= limit))
        })
    },
}];

/// Adds the violations of the requests and limits at `path`.
pub(crate) fn check_resources(path: &str, resources: &Resources, violations: &mut Vec<Violation>) {
    check(RESOURCES, path, resources, violations);
    check(AMOUNTS, &format!("{path}.requests"), &resources.requests, violations);
    check(AMOUNTS, &format!("{path}.limits"), &resources.limits, violations);
}

type Amounts = BTreeMap<String, ConfigValue>;

pub(super) const AMOUNTS: &[Rule<Amounts>] = &[
    Rule {
        field: "",
        message: "only cpu and memory can be set",
        cel: "self.all(name, name in ['cpu', 'memory'])",
        holds: |amounts| amounts.keys().all(|name| ["cpu", "memory"].contains(&name.as_str())),
    },
    Rule {
        field: "",
        message: "use quantities, as in {cpu: 500m, memory: 2Gi}",
        cel: concat!(
            "self.all(name, ",
            cel_text!("self[name]"),
            ".matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))"
        ),
        holds: |amounts| amounts.values().all(|amount| thousandths(&amount.to_string()).is_some()),
    },
    Rule {
        field: "",
        message: "less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?",
        cel: concat!("!('memory' in self) || ", cel_at_least!("self['memory']", constant "32Mi")),
        holds: |amounts| {
            let memory = amounts.get("memory").and_then(|memory| thousandths(&memory.to_string()));
            memory.is_none_or(|memory| memory >= (32 << 20) * 1000)
        },
    },
];

pub(super) const RACK: &[Rule<Rack>] = &[Rule {
    field: "topologyKey",
    message: "invalid label key: use a label of the Kubernetes nodes, such as topology.kubernetes.io/zone",
    cel: "self.topologyKey.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?\
          [A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$') && self.topologyKey.indexOf('/') <= 253",
    holds: |rack| is_label_key(&rack.topology_key),
}];

pub(super) const WINDOW: &[Rule<Window>] = &[
    Rule {
        field: "cron",
        message: "use five fields, as in '0 2 * * sat' for every Saturday at 02:00",
        cel: "self.cron.matches('^[^ ]+( [^ ]+){4}$')",
        holds: |window| {
            window.cron.split(' ').count() == 5 && window.cron.split(' ').all(|field| !field.is_empty())
        },
    },
    Rule {
        field: "duration",
        message: "use at least ten minutes, as in 90m or 4h",
        cel: "self.duration.matches('^([1-9][0-9]{1,3}m|[1-9][0-9]{0,3}h)$')",
        holds: |window| window.minutes().is_some(),
    },
];

pub(super) const REBALANCE: &[Rule<Rebalance>] = &[Rule {
    field: "bytesPerSecond",
    message: "the replication throttle must be at least 1Mi per second: is the unit missing, as in 50Mi?",
    cel: "!isQuantity(string(self.bytesPerSecond)) || \
          quantity(string(self.bytesPerSecond)).compareTo(quantity('1Mi')) >= 0",
    holds: |rebalance| rebalance.bytes_per_second.bytes() >= 1 << 20,
}];

/// The schema of a cluster's spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaClusterSpec>);

/// Validates a cluster.
pub(crate) fn violations(cluster: &KafkaCluster) -> Vec<Violation> {
    let spec = &cluster.spec;
    let mut found = schema_violations(&SCHEMA, "spec", spec);
    let violations = &mut found;
    check(CLUSTER, "", cluster, violations);
    check(SPEC, "spec", spec, violations);
    if let Some(rack) = &spec.rack {
        check(RACK, "spec.rack", rack, violations);
    }

    check(REBALANCE, "spec.rebalance", &spec.rebalance, violations);
    for (index, window) in spec.changes.windows.iter().enumerate() {
        check(WINDOW, &format!("spec.changes.windows[{index}]"), window, violations);
    }

    config_rules::check_config(spec, violations);
    for (index, pool) in spec.pools.iter().enumerate() {
        let path = format!("spec.pools[{index}]");
        check(POOL, &path, pool, violations);
        storage::check_storage(&format!("{path}.storage"), &pool.storage, violations);
        if let Some(metadata) = &pool.storage.metadata {
            violations.extend(metadata.claim_violations(&format!("{path}.storage.metadata")));
        }
        if let Some(template) = &pool.template {
            violations.extend(template.metadata_violations(&format!("{path}.template")));
        }
        if let Some(resources) = &pool.resources {
            let path = format!("{path}.resources");
            check_resources(&path, resources, violations);
        }
    }

    for (path, metadata) in [
        ("spec.inheritedMetadata", &spec.inherited_metadata),
        ("spec.services", &spec.services),
        ("spec.serviceAccount", &spec.service_account),
    ] {
        violations.extend(metadata.iter().flat_map(|metadata| metadata.violations(path)));
    }

    let metrics_peers = spec.network_policy.iter().flat_map(|policy| policy.metrics_peers.iter().flatten());
    for (index, peer) in metrics_peers.enumerate() {
        check(listener_rules::PEER, &format!("spec.networkPolicy.metricsPeers[{index}]"), peer, violations);
    }

    listener_rules::check_listeners(cluster, violations);
    security_rules::check_spec(spec, violations);
    super::bootstrap_service::check_spec(spec, violations);
    kerberos::check_spec(spec, violations);
    super::service_accounts::check_spec(spec, violations);
    super::sign_in::check_spec(spec, violations);
    super::audit::check_spec(spec, violations);
    super::remote_storage::check_spec(spec, violations);
    super::restore::check_spec(spec, violations);
    super::zones::check_spec(spec, violations);
    schema_registry::check_spec(spec, violations);
    super::check_policies(&spec.topic_policies, violations);
    found
}

/// Validates an update of a cluster.
pub(crate) fn transition_violations(cluster: &Change<'_, KafkaCluster>) -> Vec<Violation> {
    let mut violations = cluster.violations(storage::BOUND_STORAGE_CHANGES, "");
    violations.extend(cluster.part(|cluster| &cluster.spec).violations(SPEC_CHANGES, "spec"));

    for (index, pool) in kept_pools(cluster) {
        let path = format!("spec.pools[{index}]");
        violations.extend(pool.violations(POOL_CHANGES, &path));

        let storage = pool.part(|pool| &pool.storage);
        violations.extend(storage.violations(storage::STORAGE_CHANGES, &format!("{path}.storage")));
    }
    violations
}

/// The pools that both sides have, each with its new index and its entry of `status.pools`.
pub(super) fn kept_pools<'a>(
    cluster: &Change<'a, KafkaCluster>,
) -> impl Iterator<Item = (usize, Change<'a, Pool>)> {
    let statuses = cluster.status.and_then(|status| status["pools"].as_array());

    cluster.new.spec.pools.iter().enumerate().filter_map(move |(index, new)| {
        let old = cluster.old.spec.pools.iter().find(|old| old.name == new.name)?;
        let status = statuses.into_iter().flatten().find(|status| status["name"] == new.name);
        Some((index, Change { old, new, status }))
    })
}

/// Whether `name` is an RFC 1123 label, apart from its length.
pub(super) fn is_label(name: &str) -> bool {
    let inside = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !name.is_empty() && name.bytes().all(inside) && !name.starts_with('-') && !name.ends_with('-')
}

/// Whether `key` is a Kubernetes label key: an optional DNS prefix, and a name of at most 63 characters.
pub(crate) fn is_label_key(key: &str) -> bool {
    let (domain, name) = key.split_once('/').map_or((None, key), |(domain, name)| (Some(domain), name));
    let is_end = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    let name = name.as_bytes();
    let inside = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.".contains(byte);
    domain.is_none_or(|domain| domain.len() <= 253 && domain.split('.').all(is_label))
        && name.len() <= 63
        && name.iter().all(inside)
        && is_end(name.first())
        && is_end(name.last())
}

/// The CEL rules of the spec.
pub(super) fn spec_validations() -> Vec<Value> {
    [
        validations(SPEC, SPEC_CHANGES),
        validations(schema_registry::SPEC, &[]),
        validations(kerberos::SPEC, &[]),
        validations(super::service_accounts::SPEC, &[]),
        validations(super::restore::SPEC, &[]),
        validations(super::bootstrap_service::SPEC, &[]),
        validations(super::zones::SPEC, &[]),
    ]
    .concat()
}
