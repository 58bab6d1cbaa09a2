//! A cluster that runs beside Strimzi's in its namespace, and then takes its clients over.
//!
//! Applying it changes nothing of Strimzi's: it has another name, copies the CAs, and only prepares the bootstrap Services.

use api::FileError;
use serde_json::{Value, json};

use crate::field::{Field, Source, object};
use crate::metadata;

/// The fields of a listener that fix an address which only one cluster can have.
const FIXED_ADDRESSES: [&str; 2] = ["nodePort", "loadBalancerIP"];

/// The names of Strimzi's cluster and of the one that follows it.
#[derive(Clone, Copy)]
pub(crate) struct Succession<'a> {
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
}

impl<'a> Succession<'a> {
    /// The succession of the only cluster in `sources`, of which there is at least one.
    pub(crate) fn new(sources: &'a [Source], to: &'a str) -> Result<Self, FileError> {
        let mut clusters = sources.iter().filter_map(|source| match source.strimzi_kind()? {
            "Kafka" => Some((source, source.name())),
            "KafkaTopic" | "KafkaUser" => Some((source, metadata::cluster_label(source)?)),
            _ => None,
        });

        let Some((first, from)) = clusters.next() else {
            return Err(sources[0]
                .error_at("", "--successor needs the cluster that it follows: add its Kafka with -f"));
        };
        if let Some((source, other)) = clusters.find(|(_, name)| *name != from) {
            let message = format!(
                "--successor follows one cluster, but the input has {from} and {other}: import each by itself"
            );
            return Err(source.error_at("metadata", message));
        }
        if from == to {
            let message = format!(
                "the pods and Secrets of two clusters named {to} would collide: give --successor another name"
            );
            return Err(first.error_at("metadata", message));
        }
        Ok(Self { from, to })
    }

    /// The fields of the spec that keep the clients' address and CAs. Removes from the converted `listeners` the addresses
    /// that stay with Strimzi's Services.
    pub(crate) fn keep_clients(self, kafka: &Source, listeners: &mut Value) -> Value {
        let listeners = listeners.as_array_mut().map_or(&mut [][..], Vec::as_mut_slice);
        let spec = kafka.root().get("spec");
        self.note_safeguards(kafka);

        let mut services = Vec::new();
        for original in spec.get("kafka").get("listeners").items() {
            let name = &original.peek()["name"];
            let Some(listener) = listeners.iter_mut().find(|listener| listener["name"] == *name) else {
                continue;
            };

            let service =
                self.bootstrap_service(&original, listener).filter(|service| !services.contains(service));
            services.extend(service);
        }

        let mut authorities = Vec::new();
        for (role, field, secret, is_used) in [
            ("listener", "clusterCa", "cluster-ca", listeners.iter().any(uses_cluster_ca)),
            ("clients", "clientsCa", "clients-ca", listeners.iter().any(uses_clients_ca)),
        ] {
            if is_used {
                authorities.push((role, self.imported_ca(&spec.get(field), secret)));
            } else {
                spec.get(field).omit();
            }
        }

        object([("bootstrapServices", services.into()), ("certificateAuthorities", object(authorities))])
    }

    fn note_safeguards(self, kafka: &Source) {
        let Self { from, to } = self;
        kafka.root().get("metadata").get("name").changed(format!(
            "the cluster is named {to}, and gets the clients of {from} when you set its bootstrapServices to Active; first \
             pause Strimzi (strimzi.io/pause-reconciliation), stop the Deployment {from}-entity-operator, and remove the owner \
             references from those Services, the CAs' Secrets and the users' Secrets (docs/migrate/step-by-step.md)"
        ));

        let prefix = kafka.root().get("spec").get("entityOperator").get("userOperator").get("secretPrefix");
        if prefix.exists() {
            prefix.needs_edit(
                "a KafkaUser adopts only the Secret of its own name: add this prefix to each metadata.name, and keep the \
                 user's name in spec.userName",
            );
        }
    }

    fn bootstrap_service(self, original: &Field<'_>, listener: &mut Value) -> Option<Value> {
        if has_fixed_broker_addresses(listener) {
            original.get("name").needs_edit(
                "Strimzi's brokers still have the addresses that this listener fixes: give the new brokers other hosts, \
                 node ports or load balancer addresses",
            );
        }

        match listener["type"].as_str()? {
            "internal" => {
                Some(json!({"name": format!("{}-kafka-bootstrap", self.from), "state": "Prepared"}))
            }
            "nodeport" | "loadbalancer" | "cluster-ip" => {
                if let Some(bootstrap) = listener.get_mut("bootstrap").and_then(Value::as_object_mut) {
                    bootstrap.retain(|field, _| !FIXED_ADDRESSES.contains(&field.as_str()));
                    original.get("configuration").get("bootstrap").changed(
                        "Strimzi's Service keeps its address, and the new cluster's own gets another one: remove any \
                         annotation that claims the same address or DNS name",
                    );
                }

                let name = listener["name"].as_str()?;
                let service = format!("{}-kafka-{name}-bootstrap", self.from);
                Some(json!({"name": service, "listener": name, "state": "Prepared"}))
            }
            _ => {
                original.get("type").needs_edit(
                    "only Services are taken over, not Ingresses or routes: use another bootstrap.host while Strimzi's \
                     exists, and set the old one after you have deleted it",
                );
                None
            }
        }
    }

    fn imported_ca(self, settings: &Field<'_>, secret: &str) -> Value {
        if settings.peek()["type"].as_str().is_some_and(|kind| kind.starts_with("cert-manager")) {
            settings.needs_edit(
                "Strimzi has no key of this CA: name its issuer's Secret in spec.certificateAuthorities",
            );
        } else {
            settings.dropped("the CA is imported, and replaced 28 days before it expires; a KafkaUser has validityDays and renewalDays");
        }

        let secret = format!("{}-{secret}", self.from);
        json!({"ca": {"secretName": format!("{secret}-cert")}, "privateKey": {"secretName": secret}})
    }
}

/// Whether the cluster's CA signs the certificate of a converted listener.
pub(crate) fn uses_cluster_ca(listener: &Value) -> bool {
    listener["tls"] == true && listener["certificate"]["secretName"].is_null()
}

/// Whether a converted listener authenticates clients by their certificates.
pub(crate) fn uses_clients_ca(listener: &Value) -> bool {
    listener["authentication"]["type"] == "tls"
}

fn has_fixed_broker_addresses(listener: &Value) -> bool {
    let is_fixed =
        |broker: &Value| FIXED_ADDRESSES.iter().chain(&["host"]).any(|field| !broker[field].is_null());
    let template = listener["advertised"]["host"].as_str();

    // The new pods have other names.
    template.is_some_and(|host| !host.contains("{nodePodName}"))
        || listener["brokers"].as_array().is_some_and(|brokers| brokers.iter().any(is_fixed))
}
