//! `spec.rack.clientZones` and `spec.bucketTransport`, which keep traffic within zones, and their rules.

use model::Subnet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::KafkaClusterSpec;
use super::listener_rules::is_cidr;
use super::remote_storage::{NOT_A_BUCKET_URL, bucket_url_cel, directory, is_bucket_url};
use super::rules::is_label_key;
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// How the brokers find the zones of clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClientZones {
    /// Subnets whose zones are known. They take precedence over what the Nodes show.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["cidr"]))]
    pub subnets: Vec<ZoneSubnet>,
}

/// A subnet of clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("x-kubernetes-validations" = validations(SUBNET, &[])))]
pub struct ZoneSubnet {
    /// The addresses, such as `10.0.16.0/20`.
    #[schemars(length(min = 1, max = 43))]
    pub cidr: String,
    /// The zone: a value of the label `topologyKey`.
    #[schemars(length(min = 1, max = 63))]
    pub zone: String,
}

/// The bucket that carries records to followers in other zones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("x-kubernetes-validations" = validations(TRANSPORT, &[])))]
pub struct BucketTransport {
    /// Another bucket in the store of `remoteStorage`, with the same credentials. Use one without versioning or soft
    /// deletion. Defaults to `remoteStorage.url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub url: Option<String>,
}

impl BucketTransport {
    /// The path of a `file:` URL: an absolute one, or a name.
    pub fn directory(&self) -> Option<&str> {
        directory(self.url.as_deref()?)
    }
}

impl KafkaClusterSpec {
    /// Whether the brokers get a table of their clients' zones.
    pub fn detects_client_zones(&self) -> bool {
        self.rack.as_ref().is_some_and(|rack| rack.client_zones.is_some() || self.bucket_transport.is_some())
    }

    /// The valid entries of `rack.clientZones.subnets`.
    pub fn declared_client_zones(&self) -> model::zones::ClientZones {
        let mut table = model::zones::ClientZones::default();
        for ZoneSubnet { cidr, zone } in self.zone_subnets() {
            if let Some(subnet) = parse_cidr(cidr) {
                table.insert(subnet, zone);
            }
        }
        table
    }

    fn zone_subnets(&self) -> &[ZoneSubnet] {
        let zones = self.rack.as_ref().and_then(|rack| rack.client_zones.as_ref());
        zones.map_or(&[], |zones| &zones.subnets)
    }

    /// The URLs of the transport's own bucket and of `remoteStorage`.
    fn bucket_urls(&self) -> Option<(&str, &str)> {
        Some((self.bucket_transport.as_ref()?.url.as_deref()?, &self.remote_storage.as_ref()?.url))
    }
}

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[
    Rule {
        field: "bucketTransport",
        message: "the brokers need zones: set spec.rack, such as {topologyKey: topology.kubernetes.io/zone}",
        cel: "!has(self.bucketTransport) || has(self.rack)",
        holds: |spec| spec.bucket_transport.is_none() || spec.rack.is_some(),
    },
    Rule {
        field: "bucketTransport",
        message: "the brokers need a store and its credentials: set spec.remoteStorage",
        cel: "!has(self.bucketTransport) || has(self.remoteStorage)",
        holds: |spec| spec.bucket_transport.is_none() || spec.remote_storage.is_some(),
    },
    Rule {
        field: "bucketTransport.url",
        message: "use another bucket with the scheme of spec.remoteStorage.url, or remove this field to share that bucket",
        cel: "!has(self.bucketTransport) || !has(self.bucketTransport.url) || !has(self.remoteStorage) || \
              self.bucketTransport.url != self.remoteStorage.url && \
              self.bucketTransport.url.startsWith('s3:') == self.remoteStorage.url.startsWith('s3:') && \
              self.bucketTransport.url.startsWith('gs:') == self.remoteStorage.url.startsWith('gs:') && \
              self.bucketTransport.url.startsWith('azure:') == self.remoteStorage.url.startsWith('azure:')",
        holds: |spec| {
            spec.bucket_urls().is_none_or(|(own, remote)| {
                let agree_on = |scheme: &str| own.starts_with(scheme) == remote.starts_with(scheme);
                own != remote && ["s3:", "gs:", "azure:"].into_iter().all(agree_on)
            })
        },
    },
];

const TRANSPORT: &[Rule<BucketTransport>] = &[Rule {
    field: "url",
    message: NOT_A_BUCKET_URL,
    cel: concat!("!has(self.url) || ", bucket_url_cel!()),
    holds: |transport| transport.url.as_deref().is_none_or(is_bucket_url),
}];

const SUBNET: &[Rule<ZoneSubnet>] = &[
    Rule {
        field: "cidr",
        message: "use an address and a prefix length, such as 10.0.16.0/20 or 2001:db8::/64",
        cel: "isCIDR(self.cidr)",
        holds: |subnet| parse_cidr(&subnet.cidr).is_some(),
    },
    Rule {
        field: "zone",
        message: "use a value of the label spec.rack.topologyKey, such as eu-west-1a",
        cel: "self.zone.matches('^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$')",
        // A label's value has the syntax of a key without a domain.
        holds: |subnet| is_label_key(&subnet.zone) && !subnet.zone.contains('/'),
    },
];

/// Adds the violations of both fields.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    if let Some(transport) = &spec.bucket_transport {
        check(TRANSPORT, "spec.bucketTransport", transport, violations);
    }
    for (index, subnet) in spec.zone_subnets().iter().enumerate() {
        check(SUBNET, &format!("spec.rack.clientZones.subnets[{index}]"), subnet, violations);
    }
}

fn parse_cidr(text: &str) -> Option<Subnet> {
    if is_cidr(text) { text.parse().ok() } else { None }
}
