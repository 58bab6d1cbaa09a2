//! The rules of a `KafkaCluster`, in order of its fields. Bounds stand at the types.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::LazyLock;

use serde_json::Value;

use super::{
    KafkaClusterSpec, Listener, ListenerAuthenticationType, ListenerType, Pool, Rack, Rebalance, Resources,
    Role, Storage, Window, security_rules,
};
use crate::quantity::thousandths;
use crate::rule::{Rule, Transition, check, not_built, validation, validations};
use crate::schema::{misfits, schema_of};
use crate::{ConfigValue, KafkaCluster, Violation};

/// Names of Services and pods are made of these, and have at most 63 characters.
pub(crate) const CLUSTER: &[Rule<KafkaCluster>] = &[
    Rule {
        field: "metadata.name",
        message: "use at most 40 lower-case letters, digits and '-', a letter first: Services are named after it",
        cel: "self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')",
        holds: |cluster| {
            let name = &cluster.metadata.name;
            name.len() <= 40 && is_label(name) && name.starts_with(|first: char| first.is_ascii_lowercase())
        },
    },
    Rule {
        field: "spec.pools",
        message: "the names of the cluster and of a pool have more than 51 characters together: shorten one",
        cel: "self.spec.pools.all(pool, size(self.metadata.name) + size(pool.name) <= 51)",
        holds: |cluster| {
            cluster.spec.pools.iter().all(|pool| cluster.metadata.name.len() + pool.name.len() <= 51)
        },
    },
];

const SPEC: &[Rule<KafkaClusterSpec>] = &[
    Rule {
        field: "pools",
        message: "no pool has the role broker: add it to one, somebody has to keep the records",
        cel: "self.pools.exists(pool, 'broker' in pool.roles)",
        holds: |spec| spec.pools.iter().any(|pool| pool.roles.contains(&Role::Broker)),
    },
    Rule {
        field: "pools",
        message: "the nodes with the role controller vote on the cluster's metadata, which needs 1, 3 or 5 of them",
        cel: "self.pools.filter(pool, 'controller' in pool.roles).map(pool, pool.replicas).sum() in [1, 3, 5]",
        holds: |spec| {
            let controllers = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Controller));
            [1, 3, 5].contains(&controllers.map(|pool| pool.replicas).sum())
        },
    },
    Rule {
        field: "pools",
        message: "two pools have a node id in common: give one of them another firstNodeId",
        cel: "self.pools.all(one, self.pools.exists_one(other, other.firstNodeId < one.firstNodeId + one.replicas && \
              one.firstNodeId < other.firstNodeId + other.replicas))",
        holds: |spec| {
            spec.pools.iter().enumerate().all(|(index, one)| {
                let (one, before) = (node_ids(one), &spec.pools[..index]);
                !before.iter().map(node_ids).any(|other| other.start < one.end && one.start < other.end)
            })
        },
    },
    Rule {
        field: "listeners",
        message: "two listeners have the same port: give each its own",
        cel: "self.listeners.all(one, self.listeners.exists_one(other, other.port == one.port))",
        holds: |spec| {
            let ports: BTreeSet<u16> = spec.listeners.iter().map(|listener| listener.port).collect();
            ports.len() == spec.listeners.len()
        },
    },
    Rule {
        field: "listeners",
        message: "no listener is of type internal: add one, brokers use it among themselves",
        cel: "self.listeners.exists(listener, listener.type == 'internal')",
        holds: |spec| spec.listeners.iter().any(|listener| listener.kind == ListenerType::Internal),
    },
    Rule {
        field: "config",
        message: not_built!("settings of one listener (listener.name.…) are", "remove them"),
        cel: "!has(self.config) || self.config.all(key, !key.startsWith('listener.name.'))",
        holds: |spec| !spec.config.keys().any(|key| key.starts_with("listener.name.")),
    },
    Rule {
        field: "image",
        message: "this is not the name of an image: write it as in registry.example.com/ottla:0.1.0",
        cel: "!has(self.image) || self.image.matches('^[A-Za-z0-9._/:@-]+$')",
        holds: |spec| {
            let mut characters = spec.image.iter().flat_map(|image| image.chars());
            characters.all(|c| c.is_ascii_alphanumeric() || "._/:@-".contains(c))
        },
    },
    Rule {
        field: "fencedBroker",
        message: "no broker has this id: use the number that the name of its pod ends in",
        cel: "!has(self.fencedBroker) || self.pools.exists(pool, 'broker' in pool.roles && \
              pool.firstNodeId <= self.fencedBroker && self.fencedBroker < pool.firstNodeId + pool.replicas)",
        holds: |spec| {
            let mut brokers = spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
            spec.fenced_broker.is_none_or(|id| brokers.any(|pool| node_ids(pool).contains(&id.into())))
        },
    },
    Rule {
        field: "fencedBroker",
        message: "this broker is the only controller too, and no other can do without it: have three controllers first",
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

const SPEC_CHANGES: &[Transition] = &[Transition {
    field: "pools",
    message: "a pool has node ids of another one that was there before, whose volumes have data: give it another \
                  firstNodeId, or the old name",
    cel: "self.pools.all(pool, oldSelf.pools.all(old, old.name == pool.name || \
              pool.firstNodeId >= old.firstNodeId + old.replicas || old.firstNodeId >= pool.firstNodeId + pool.replicas))",
}];

/// Keys that follow from the rest of the resource, and what to do instead.
const OWNED_KEYS: &[(&str, &str)] = &[
    ("process.roles", "use spec.pools[].roles"),
    ("node.id", "use spec.pools[].firstNodeId"),
    ("broker.id", "use spec.pools[].firstNodeId"),
    ("listeners", "use spec.listeners"),
    ("advertised.listeners", "use spec.listeners"),
    ("listener.security.protocol.map", "use spec.listeners"),
    ("inter.broker.listener.name", "remove it"),
    ("security.inter.broker.protocol", "remove it"),
    ("early.start.listeners", "remove it"),
    ("controller.listener.names", "remove it"),
    ("controller.quorum.voters", "remove it"),
    ("controller.quorum.bootstrap.servers", "remove it"),
    ("controller.quorum.auto.join.enable", "use spec.pools[].replicas"),
    ("log.dirs", "use spec.pools[].storage"),
    ("log.dir", "use spec.pools[].storage"),
    ("metadata.log.dir", "use spec.pools[].storage"),
    ("cordoned.log.dirs", "use spec.pools[].replicas"),
    ("broker.rack", "use spec.rack"),
    ("ottla.http.listener", "remove it"),
    ("authorizer.class.name", "use spec.authorization"),
    ("super.users", "use spec.authorization.superUsers"),
    ("allow.everyone.if.no.acl.found", "use spec.authorization.enforce"),
    ("ottla.authorizer.enforce", "use spec.authorization.enforce"),
    ("ottla.internal.listeners", "remove it"),
];

pub(super) const POOL: &[Rule<Pool>] = &[Rule {
    field: "name",
    message: "use lower-case letters, digits and '-', neither first nor last",
    cel: "self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
    holds: |pool| is_label(&pool.name),
}];

pub(super) const POOL_CHANGES: &[Transition] = &[
    Transition {
        field: "firstNodeId",
        message: "a node's id cannot be changed, its volume belongs to it: use the old one",
        cel: "self.firstNodeId == oldSelf.firstNodeId",
    },
    Transition {
        field: "roles",
        message: not_built!("other roles for nodes that are there are", "use the old ones"),
        cel: "size(self.roles) == size(oldSelf.roles) && self.roles.all(role, role in oldSelf.roles)",
    },
];

pub(super) const STORAGE: &[Rule<Storage>] = &[Rule {
    field: "size",
    message: "less than 64Mi is no volume for a broker: is the unit missing, as in 10Gi?",
    cel: "!isQuantity(string(self.size)) || quantity(string(self.size)).compareTo(quantity('64Mi')) >= 0",
    holds: |storage| storage.size.bytes() >= 64 << 20,
}];

pub(super) const STORAGE_CHANGES: &[Transition] = &[
    Transition {
        field: "size",
        message: "volumes can grow, not shrink: use the old size or more",
        cel: "!isQuantity(string(self.size)) || !isQuantity(string(oldSelf.size)) || \
              quantity(string(self.size)).compareTo(quantity(string(oldSelf.size))) >= 0",
    },
    Transition {
        field: "class",
        message: "a volume cannot change its storage class: use the old one",
        cel: "has(self.class) == has(oldSelf.class) && (!has(self.class) || self.class == oldSelf.class)",
    },
    Transition {
        field: "volumes",
        message: "the nodes of a pool keep their number of volumes: add a pool with the new one, and remove this one",
        cel: "(has(self.volumes) ? self.volumes : 1) == (has(oldSelf.volumes) ? oldSelf.volumes : 1)",
    },
];

pub(super) const RESOURCES: &[Rule<Resources>] = &[Rule {
    field: "requests",
    message: "a request is larger than its limit: raise the limit",
    cel: "!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) || \
          !isQuantity(string(self.requests[name])) || !isQuantity(string(self.limits[name])) || \
          quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)",
    holds: |resources| {
        resources.requests.iter().all(|(name, request)| {
            let limit = resources.limits.get(name).and_then(|limit| thousandths(&limit.to_string()));
            limit.is_none_or(|limit| thousandths(&request.to_string()).is_none_or(|request| request <= limit))
        })
    },
}];

/// Adds the rules that the requests and limits at `path` break.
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
        cel: "self.all(name, string(self[name]).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))",
        holds: |amounts| amounts.values().all(|amount| thousandths(&amount.to_string()).is_some()),
    },
    Rule {
        field: "",
        message: "less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?",
        cel: "!('memory' in self) || !isQuantity(string(self['memory'])) || \
              quantity(string(self['memory'])).compareTo(quantity('32Mi')) >= 0",
        holds: |amounts| {
            let memory = amounts.get("memory").and_then(|memory| thousandths(&memory.to_string()));
            memory.is_none_or(|memory| memory >= (32 << 20) * 1000)
        },
    },
];

pub(super) const LISTENER: &[Rule<Listener>] = &[
    Rule {
        field: "name",
        message: "use lower-case letters and digits, a letter first",
        cel: "self.name.matches('^[a-z][a-z0-9]*$')",
        holds: |listener| {
            let name = &listener.name;
            name.starts_with(|first: char| first.is_ascii_lowercase())
                && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        },
    },
    Rule {
        field: "name",
        message: "'controller' and 'replication' are the nodes' own listeners: use another name",
        cel: "!(self.name in ['controller', 'replication'])",
        holds: |listener| !["controller", "replication"].contains(&listener.name.as_str()),
    },
    Rule {
        field: "port",
        message: "9090, 9091, 9404 and 9405 are Ottla's own ports: use another one",
        cel: "!(self.port in [9090, 9091, 9404, 9405])",
        holds: |listener| ![9090, 9091, 9404, 9405].contains(&listener.port),
    },
    Rule {
        field: "type",
        message: not_built!("listeners of this type are", "use internal or nodeport"),
        cel: "self.type in ['internal', 'nodeport']",
        holds: |listener| matches!(listener.kind, ListenerType::Internal | ListenerType::NodePort),
    },
    Rule {
        field: "certificate",
        message: "a certificate is used only with TLS: set tls: true, or remove the field",
        cel: "self.tls || !has(self.certificate)",
        holds: |listener| listener.tls || listener.certificate.is_none(),
    },
    Rule {
        field: "authentication",
        message: "client certificates need TLS: set tls: true",
        cel: "self.tls || !has(self.authentication) || self.authentication.type != 'tls'",
        holds: |listener| {
            listener.tls || listener.authentication_type() != Some(ListenerAuthenticationType::Tls)
        },
    },
];

pub(super) const RACK: &[Rule<Rack>] = &[Rule {
    field: "topologyKey",
    message: "this is no name of a label: use one that the Kubernetes nodes have, as in topology.kubernetes.io/zone",
    cel: "self.topologyKey.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?\
          [A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$') && self.topologyKey.indexOf('/') <= 253",
    holds: |rack| is_label_key(&rack.topology_key),
}];

pub(super) const WINDOW: &[Rule<Window>] = &[
    Rule {
        field: "cron",
        message: "use five fields, as in '0 2 * * sat' for every Saturday at two",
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
    message: "with less than 1Mi a second partitions hardly move: is the unit missing, as in 50Mi?",
    cel: "!isQuantity(string(self.bytesPerSecond)) || \
          quantity(string(self.bytesPerSecond)).compareTo(quantity('1Mi')) >= 0",
    holds: |rebalance| rebalance.bytes_per_second.bytes() >= 1 << 20,
}];

/// The schema of a cluster's spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaClusterSpec>);

/// The rules that a cluster breaks.
pub(crate) fn violations(cluster: &KafkaCluster) -> Vec<Violation> {
    let spec = &cluster.spec;
    let mut broken = misfits(&SCHEMA, "spec", spec);
    let violations = &mut broken;
    check(CLUSTER, "", cluster, violations);
    check(SPEC, "spec", spec, violations);
    if let Some(rack) = &spec.rack {
        check(RACK, "spec.rack", rack, violations);
    }
    check(REBALANCE, "spec.rebalance", &spec.rebalance, violations);
    for (index, window) in spec.changes.windows.iter().enumerate() {
        check(WINDOW, &format!("spec.changes.windows[{index}]"), window, violations);
    }
    for (key, advice) in OWNED_KEYS.iter().filter(|(key, _)| spec.config.contains_key(*key)) {
        violations.push(Violation::new(format!("spec.config.{key}"), owned(advice)));
    }
    for (index, pool) in spec.pools.iter().enumerate() {
        let path = format!("spec.pools[{index}]");
        check(POOL, &path, pool, violations);
        check(STORAGE, &format!("{path}.storage"), &pool.storage, violations);
        if let Some(resources) = &pool.resources {
            let path = format!("{path}.resources");
            check_resources(&path, resources, violations);
        }
    }
    for (index, listener) in spec.listeners.iter().enumerate() {
        check(LISTENER, &format!("spec.listeners[{index}]"), listener, violations);
    }
    security_rules::check_spec(spec, violations);
    broken
}

fn owned(advice: &str) -> String {
    format!("this key is set by Ottla: {advice}")
}

/// As Kubernetes names things.
pub(super) fn is_label(name: &str) -> bool {
    let inside = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !name.is_empty() && name.bytes().all(inside) && !name.starts_with('-') && !name.ends_with('-')
}

/// As labels are named: at most 63 characters, and a domain of somebody's before them, if there is one.
fn is_label_key(key: &str) -> bool {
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

/// The rules of a spec with those of its keys.
pub(super) fn spec_validations() -> Vec<Value> {
    let owned_key = |(key, advice): &(&str, &str)| {
        let cel = format!("!has(self.config) || !('{key}' in self.config)");
        validation(&format!("config['{key}']"), &owned(advice), &cel)
    };
    let mut all = validations(SPEC, SPEC_CHANGES);
    all.extend(validations(security_rules::SPEC, &[]));
    all.extend(OWNED_KEYS.iter().map(owned_key));
    all
}
