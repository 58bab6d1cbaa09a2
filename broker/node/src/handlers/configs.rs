//! DescribeConfigs, AlterConfigs, IncrementalAlterConfigs, ListConfigResources.

use std::time::Duration;

use controller::config::{ConfigEntry, ConfigSource, NodeConfigs, documentation};
use controller::{ConfigChange, ReceivingNode};
use env::Env;
use image::{ConfigResourceType, MetadataImage};
use model::{ErrorCode, validate_topic_name};
use wire::describe_configs_request::DescribeConfigsResource;
use wire::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use wire::list_config_resources_response::ConfigResource;
use wire::{
    AlterConfigsRequest, AlterConfigsResponse, DescribeConfigsRequest, DescribeConfigsResponse,
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, ListConfigResourcesRequest,
    ListConfigResourcesResponse,
};
use wire::{alter_configs_response, incremental_alter_configs_response};

use super::audit::Trail;
use super::policy_support::with_controllers;
use super::response_size::{COPY_COUNT, REPEAT_COUNT_MAX, RESULT_BYTES, at_most};
use super::{Call, loggers, privileged_users};
use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::replicas::fetchers_per_leader;

/// The first ListConfigResources that asks for other kinds than client metrics.
const LIST_BY_TYPE_VERSION: i16 = 1;
/// How long a committed change may take to reach a healthy node.
const METADATA_DELAY: Duration = Duration::from_millis(600);
const TOO_MANY_RESOURCES: &str =
    "the response would exceed the node's memory limit; describe fewer resources in one request";
/// The kinds of resources that have a configuration.
const KINDS: [ConfigResourceType; 5] = [
    ConfigResourceType::Topic,
    ConfigResourceType::Broker,
    ConfigResourceType::BrokerLogger,
    ConfigResourceType::ClientMetrics,
    ConfigResourceType::Group,
];

pub(crate) async fn describe<E: Env>(
    call: Call<E>,
    request: DescribeConfigsRequest,
) -> DescribeConfigsResponse {
    let image = call.image();
    // One unknown resource type fails the whole request.
    let unknown_type =
        request.resources.iter().map(|resource| resource.resource_type).find(|id| !is_kind(*id));
    let mut is_within_limit = at_most(REPEAT_COUNT_MAX);
    let resources = request.resources.iter().filter(|resource| {
        is_within_limit((resource.resource_type, &resource.resource_name, &resource.configuration_keys))
    });

    // Any name is a group with a configuration, so only the size of the results bounds the response.
    let bytes_max = call.node().config.memory.response_bytes_max;
    let mut size_bytes = request.resources.len() * RESULT_BYTES;
    let results = resources.map(|resource| {
        let found = match unknown_type {
            Some(id) => Err((ErrorCode::InvalidRequest, format!("unknown config resource type {id}"))),
            None if size_bytes > bytes_max => {
                Err((ErrorCode::PolicyViolation, TOO_MANY_RESOURCES.to_owned()))
            }
            None => entries(call.node(), &image, resource).map(|mut entries| {
                entries.extend(privileged_users::describe(&call, resource));
                entries
            }),
        };

        let (entries, error) = match found {
            Ok(entries) => (entries, (ErrorCode::None, String::new())),
            Err(error) => (Vec::new(), error),
        };
        let keys = resource.configuration_keys.as_ref().filter(|keys| !keys.is_empty());
        let requested =
            entries.into_iter().filter(|entry| keys.is_none_or(|keys| keys.contains(&entry.name)));
        let mut configs: Vec<_> = requested
            .map(|entry| {
                let kind = ConfigResourceType::from_id(resource.resource_type);
                let doc = entry.doc.filter(|_| request.include_documentation);
                ConfigEntry { doc: doc.map(|doc| documentation(kind, &entry.name, doc)), ..entry }
            })
            .map(|entry| described(entry, request.include_synonyms))
            .collect();
        configs.shrink_to_fit();
        size_bytes += configs.iter().map(memory_bytes).sum::<usize>();
        DescribeConfigsResult {
            error_code: error.0.code(),
            error_message: Some(error.1),
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
            configs,
        }
    });
    DescribeConfigsResponse { results: results.collect(), ..DescribeConfigsResponse::default() }
}

/// The memory that a config takes until its response is encoded.
fn memory_bytes(config: &DescribeConfigsResourceResult) -> usize {
    let length = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    let of_synonyms: usize =
        config.synonyms.iter().map(|other| other.name.len() + length(&other.value)).sum();
    let text_bytes = config.name.len() + length(&config.value) + length(&config.documentation) + of_synonyms;
    size_of_val(config)
        + config.synonyms.capacity() * size_of::<DescribeConfigsSynonym>()
        + text_bytes * COPY_COUNT
}

fn entries<E: Env>(
    node: &NodeContext<E>,
    image: &MetadataImage,
    resource: &DescribeConfigsResource,
) -> Result<Vec<ConfigEntry>, (ErrorCode, String)> {
    let configs: NodeConfigs<'_> = node.configs(image);
    let name = &resource.resource_name;
    let invalid = |message: String| (ErrorCode::InvalidRequest, message);
    match ConfigResourceType::from_id(resource.resource_type) {
        ConfigResourceType::Topic => {
            validate_topic_name(name)
                .map_err(|error| (ErrorCode::InvalidTopicException, error.to_string()))?;
            if image.topic(name).is_none() {
                return Err((ErrorCode::UnknownTopicOrPartition, String::new()));
            }
            Ok(configs.describe_topic(name))
        }
        ConfigResourceType::Broker if name.is_empty() => Ok(configs.describe_cluster_default()),
        ConfigResourceType::Broker => {
            check_is_this_broker(node, name)?;
            Ok(configs.describe_broker().into_iter().map(|entry| with_derived_default(node, entry)).collect())
        }
        ConfigResourceType::ClientMetrics => {
            if name.is_empty() {
                return Err(invalid("the client metrics subscription name must not be empty".to_owned()));
            }
            Ok(configs.describe_client_metrics(name))
        }
        ConfigResourceType::Group => {
            if name.is_empty() {
                return Err(invalid("the group name must not be empty".to_owned()));
            }
            Ok(configs.describe_group(name))
        }
        ConfigResourceType::BrokerLogger => {
            check_is_this_broker(node, name)?;
            Ok(loggers::describe(node))
        }
        other => Err(invalid(format!("resource type {} cannot be described", other.id()))),
    }
}

/// Replaces Kafka's default by the one that follows from the node's memory limit.
fn with_derived_default<E: Env>(node: &NodeContext<E>, mut entry: ConfigEntry) -> ConfigEntry {
    let Some(default) = node.config.memory.derived_defaults.get(entry.name.as_str()) else { return entry };
    for synonym in entry.synonyms.iter_mut().filter(|synonym| synonym.source == ConfigSource::Default) {
        synonym.value = Some(default.clone());
    }
    if entry.source == ConfigSource::Default {
        entry.value = Some(default.clone());
    }
    entry
}

/// Whether resources of this type have a configuration.
fn is_kind(id: i8) -> bool {
    KINDS.contains(&ConfigResourceType::from_id(id))
}

fn check_is_this_broker<E: Env>(node: &NodeContext<E>, name: &str) -> Result<(), (ErrorCode, String)> {
    let own = node.config.node_id;
    match name.parse::<i32>() {
        Ok(id) if id == own.0 => Ok(()),
        Ok(id) => Err((
            ErrorCode::InvalidRequest,
            format!(
                "broker {own} cannot describe the configuration of broker {id}; send the request to that broker"
            ),
        )),
        Err(_) => Err((ErrorCode::InvalidRequest, format!("'{name}' is not a broker id"))),
    }
}

fn described(entry: ConfigEntry, with_synonyms: bool) -> DescribeConfigsResourceResult {
    let synonyms = entry.synonyms.into_iter().filter(|_| with_synonyms);
    // Kafka leaves the documentation of a logger at the field's default, which is not null.
    let documentation = match entry.source {
        ConfigSource::DynamicBrokerLogger => Some(""),
        _ => entry.doc,
    };
    DescribeConfigsResourceResult {
        name: entry.name,
        value: entry.value,
        read_only: entry.read_only,
        config_source: entry.source as i8,
        is_sensitive: entry.sensitive,
        synonyms: synonyms
            .map(|synonym| DescribeConfigsSynonym {
                name: synonym.name,
                value: synonym.value,
                source: synonym.source as i8,
            })
            .collect(),
        config_type: entry.kind.map_or(0, |kind| kind as i8),
        documentation: documentation.map(str::to_owned),
    }
}

/// The result for each resource, in order: `local_result` where it has one, and otherwise the controller's.
async fn collect_results<R, A>(
    trail: &Trail,
    resources: Vec<R>,
    local_result: impl Fn(&R) -> Option<A>,
    forward: impl AsyncFnOnce(Vec<R>) -> Vec<A>,
) -> Vec<A> {
    let own: Vec<Option<A>> = resources.iter().map(local_result).collect();
    trail.note_local_resources(own.iter().map(Option::is_some));

    let others: Vec<R> =
        resources.into_iter().zip(&own).filter(|(_, own)| own.is_none()).map(|(other, _)| other).collect();
    let decided = if others.is_empty() { Vec::new() } else { forward(others).await };
    let mut decided = decided.into_iter();
    own.into_iter().filter_map(|own| own.or_else(|| decided.next())).collect()
}

pub(crate) async fn alter<E: Env>(call: Call<E>, request: AlterConfigsRequest) -> AlterConfigsResponse {
    type Resource = wire::alter_configs_request::AlterConfigsResource;
    let result = |resource: &Resource, (error_code, error_message)| {
        alter_configs_response::AlterConfigsResourceResponse {
            error_code,
            error_message,
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
        }
    };
    let local_result = |resource: &Resource| {
        Some(result(
            resource,
            call.local_refusal(resource.resource_type, &resource.resource_name, &resource.configs)?,
        ))
    };
    let validate_only = request.validate_only;

    let is_refused = |resource: &Resource| {
        call.local_refusal(resource.resource_type, &resource.resource_name, &resource.configs).is_some()
    };
    if request.resources.iter().any(is_refused) {
        call.await_earlier_changes().await;
    }

    let responses = collect_results(&call.trail, request.resources, local_result, async |resources| {
        let request = AlterConfigsRequest { resources, validate_only };
        let changes = request.resources.iter().flat_map(|resource| &resource.configs);
        let quorum = call.quorum_for_policies(changes.map(ConfigChange::from));
        let decided = call.decide(&request, |context| {
            with_controllers(context, quorum, |context| controller::decide_alter_configs(context, &request))
        });
        match decided.await {
            Ok(decided) => decided.responses,
            Err(error) => {
                let failure = (error.code().code(), Some(error.to_string()));
                request.resources.iter().map(|resource| result(resource, failure.clone())).collect()
            }
        }
    });
    AlterConfigsResponse { responses: responses.await, ..AlterConfigsResponse::default() }
}

pub(crate) async fn alter_incrementally<E: Env>(
    call: Call<E>,
    request: IncrementalAlterConfigsRequest,
) -> IncrementalAlterConfigsResponse {
    type Resource = wire::incremental_alter_configs_request::AlterConfigsResource;
    let result = |resource: &Resource, (error_code, error_message)| {
        incremental_alter_configs_response::AlterConfigsResourceResponse {
            error_code,
            error_message,
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
        }
    };
    let validate_only = request.validate_only;
    let is_logger = |resource: &Resource| resource.resource_type == ConfigResourceType::BrokerLogger.id();
    let own_id = call.node().config.node_id.0;
    let is_own_logger =
        |resource: &&Resource| is_logger(resource) && resource.resource_name.parse() == Ok(own_id);
    let is_repeated = request.resources.iter().filter(is_own_logger).count() > 1;
    let local_result = |resource: &Resource| {
        let own = if is_logger(resource) {
            loggers::alter(&call, resource, is_repeated, validate_only)
        } else {
            call.local_refusal(resource.resource_type, &resource.resource_name, &resource.configs)?
        };
        Some(result(resource, own))
    };

    let is_refused = |resource: &Resource| {
        call.local_refusal(resource.resource_type, &resource.resource_name, &resource.configs).is_some()
    };
    if request.resources.iter().any(is_refused) {
        call.await_earlier_changes().await;
    }

    let responses = collect_results(&call.trail, request.resources, local_result, async |resources| {
        let request = IncrementalAlterConfigsRequest { resources, validate_only };
        let changes = request.resources.iter().flat_map(|resource| &resource.configs);
        let quorum = call.quorum_for_policies(changes.map(ConfigChange::from));
        let decided = call.decide(&request, |context| {
            with_controllers(context, quorum, |context| {
                controller::decide_incremental_alter_configs(context, &request)
            })
        });
        match decided.await {
            Ok(decided) => decided.responses,
            Err(error) => {
                let failure = (error.code().code(), Some(error.to_string()));
                request.resources.iter().map(|resource| result(resource, failure.clone())).collect()
            }
        }
    });
    IncrementalAlterConfigsResponse {
        responses: responses.await,
        ..IncrementalAlterConfigsResponse::default()
    }
}

impl<E: Env> Call<E> {
    /// Lets the client's previous change reach this node, because the next one may be valid only after it.
    async fn await_earlier_changes(&self) {
        if !self.raft().is_active() {
            self.node().env.sleep(METADATA_DELAY).await;
        }
    }

    /// The error with which this node refuses a config change, without the controller.
    fn local_refusal<'a, C>(
        &self,
        resource_type: i8,
        name: &str,
        changes: &'a [C],
    ) -> Option<(i16, Option<String>)>
    where
        ConfigChange<'a>: From<&'a C>,
    {
        // The broker that forwarded it has checked it.
        if self.is_forwarded {
            return None;
        }

        if let Err(error) = self.check_policies_are_known(changes.iter().map(ConfigChange::from)) {
            return Some(error.fields());
        }

        let image = self.image();
        let node = ReceivingNode {
            configs: self.node().configs(&image),
            log_dirs: &self.node().config.log_dirs,
            working_dir: &self.node().config.working_dir,
            is_controller: self.peer.listener.role == ListenerRole::Controller,
            fetcher_count: fetchers_per_leader(self.node(), &image),
        };
        node.refusal(resource_type, name, changes.iter().map(ConfigChange::from))
    }
}

/// The resources that have a configuration (KIP-1142); version 0 knew client metrics only.
pub(crate) async fn list_resources<E: Env>(
    call: Call<E>,
    request: ListConfigResourcesRequest,
) -> ListConfigResourcesResponse {
    use ConfigResourceType as Type;
    let requested: Vec<Type> =
        match (call.version() >= LIST_BY_TYPE_VERSION, request.resource_types.is_empty()) {
            (false, _) => vec![Type::ClientMetrics],
            (true, true) => KINDS.to_vec(),
            (true, false) => request.resource_types.iter().map(|id| Type::from_id(*id)).collect(),
        };

    if requested.iter().any(|kind| !KINDS.contains(kind)) {
        return ListConfigResourcesResponse {
            error_code: ErrorCode::UnsupportedVersion.code(),
            ..ListConfigResourcesResponse::default()
        };
    }

    let image = call.image();
    let mut config_resources = Vec::new();
    let mut is_first = at_most(1);
    for kind in requested.into_iter().filter(|kind| is_first(kind.id())) {
        let names: Vec<String> = match kind {
            Type::Topic => image.topics.by_name.keys().map(ToString::to_string).collect(),
            Type::Broker | Type::BrokerLogger => {
                image.cluster.brokers.keys().map(ToString::to_string).collect()
            }
            _ => {
                let set = image.configs.keys().filter(|resource| resource.kind == kind);
                set.map(|resource| resource.name.clone()).collect()
            }
        };
        config_resources.extend(
            names.into_iter().map(|resource_name| ConfigResource { resource_name, resource_type: kind.id() }),
        );
    }

    ListConfigResourcesResponse { config_resources, ..ListConfigResourcesResponse::default() }
}
