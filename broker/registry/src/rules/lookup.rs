//! Finds the version of a subject that has a schema, however it is written.

use schemas::{DEPENDENCIES_MAX, Schema, SchemaType, TEXT_BYTES_MAX};

use super::contract::{self, Contract};
use super::resolve::{parse, target};
use super::settings::Settings;
use super::{SchemaRequest, versions};
use crate::error::{ApiError, Result, code};
use crate::store::{Content, Metadata, Reference, State, Version};
use crate::subject;

/// The schema of a request, parsed.
pub(super) struct Candidate {
    pub schema: Schema,
    /// The text that would be stored.
    pub text: String,
    pub references: Vec<Reference>,
    pub contract: Contract,
    pub is_normalized: bool,
    pub is_descriptor: bool,
    /// A lookup ignores differences in order, for which a registration adds a version.
    pub is_lookup: bool,
}

/// Why a schema is normalized.
#[derive(Clone, Copy)]
pub(super) struct Normalize {
    pub by_client: bool,
    pub by_config: bool,
}

impl Candidate {
    /// A request without a text changes only the metadata or the rules of `previous`.
    pub fn new(
        state: &State,
        subject: &str,
        request: &SchemaRequest,
        normalize: Normalize,
        previous: Option<&Content>,
    ) -> Result<Self> {
        let is_normalized = normalize.by_client || normalize.by_config;
        let contract = Contract {
            metadata: request.metadata.as_ref().map(contract::metadata).transpose()?,
            rule_set: request.rule_set.as_ref().map(contract::rule_set).transpose()?,
        };
        let has_contract = contract != Contract::default();
        let (kind, text, mut references) =
            match (request.schema.as_deref().filter(|text| !text.trim().is_empty()), previous) {
                (Some(text), _) => {
                    let kind = request
                        .schema_type
                        .as_deref()
                        .filter(|name| !name.is_empty())
                        .map_or(Some(SchemaType::Avro), SchemaType::from_name);
                    let kind = kind.ok_or_else(|| {
                        ApiError::invalid_schema("schemaType must be AVRO, JSON or PROTOBUF")
                    })?;
                    (kind, text, request.references.clone().unwrap_or_default())
                }
                (None, Some(previous)) if has_contract => {
                    (previous.kind, &*previous.text, previous.references.clone())
                }
                (None, _) => return Err(ApiError::new(code::INVALID_SCHEMA, "Empty schema")),
            };

        if text.len() > TEXT_BYTES_MAX || references.len() > DEPENDENCIES_MAX {
            let message = format!(
                "The schema exceeds the limit of {TEXT_BYTES_MAX} bytes or {DEPENDENCIES_MAX} references; split it by references"
            );
            return Err(ApiError::new(code::TOO_LARGE, message));
        }

        for reference in &mut references {
            reference.version = target(state, subject::split(subject).0, reference).1;
        }

        let mut schema = parse(state, subject, kind, text, &references)?;
        if normalize.by_client {
            schema.set_normalized_by_client();
        }
        if is_normalized {
            references.sort_by(|a, b| (&a.subject, a.version).cmp(&(&b.subject, b.version)));
            references.dedup();
        }

        let text = if is_normalized { schema.normalized() } else { schema.canonical() };
        Ok(Self {
            schema,
            text,
            references,
            contract,
            is_normalized,
            is_descriptor: request.is_descriptor(),
            is_lookup: false,
        })
    }

    /// The further checks of a schema that is new.
    pub fn validate(&self, settings: &Settings) -> Result<()> {
        // Formatting can make a text longer than the request's, and it must be possible to parse it again.
        if self.text.len() > TEXT_BYTES_MAX {
            return Err(ApiError::invalid_schema(format!(
                "once formatted it exceeds the limit of {TEXT_BYTES_MAX} bytes; move parts of it into references"
            )));
        }

        if settings.get("validateNewSchemas") == Some(false) {
            return Ok(());
        }

        self.schema.validate().map_err(|error| {
            ApiError::invalid_schema(format!(
                "{error} (validateNewSchemas=false in the config skips this check)"
            ))
        })
    }
}

/// `POST /subjects/{subject}`.
pub fn by_schema(
    state: &State,
    settings: &Settings,
    subject: &str,
    request: &SchemaRequest,
    normalize: bool,
    with_deleted: bool,
) -> Result<Version> {
    let versions = versions(state, subject, with_deleted)?;
    let latest = versions.last().map(|version| &*version.content);
    let normalize = Normalize { by_client: normalize, by_config: settings.normalizes() };
    let mut candidate = Candidate::new(state, subject, request, normalize, None)?;
    let completed = candidate.contract.completed(&settings.config, latest, 0, /* names_version */ false);

    // What a registration would find comes first.
    let found = [false, true].into_iter().find_map(|is_lookup| {
        candidate.is_lookup = is_lookup;
        let find = |contract| candidate.find(state, subject, &versions, &[contract]);
        find(&candidate.contract).or_else(|| (completed != candidate.contract).then(|| find(&completed))?)
    });
    found.cloned().ok_or_else(ApiError::schema_not_found)
}

/// `GET /subjects/{subject}/metadata`: the newest version whose metadata has all `properties`.
pub fn by_metadata<'a>(
    state: &'a State,
    subject: &str,
    properties: &[(&str, &str)],
    with_deleted: bool,
) -> Result<&'a Version> {
    let has_all = |version: &&Version| {
        let metadata: Metadata =
            version.content.metadata.as_ref().and_then(|json| json.read()).unwrap_or_default();
        properties
            .iter()
            .all(|(name, value)| metadata.properties.get(*name).is_some_and(|found| found == value))
    };
    versions(state, subject, with_deleted)?.into_iter().rfind(has_all).ok_or_else(ApiError::schema_not_found)
}
