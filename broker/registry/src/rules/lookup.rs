//! Finds the version of a subject that has a schema, however it is written.

use aws_lc_rs::digest::{SHA256, digest};
use schemas::{DEPENDENCIES_MAX, Schema, SchemaType, TEXT_BYTES_MAX};

use super::contract::{self, Contract};
use super::resolve::parse;
use super::settings::Settings;
use super::{SchemaRequest, VersionId, version, versions};
use crate::error::{ApiError, Result, code};
use crate::store::{Content, Reference, State, Version};
use crate::subject;

/// The schema of a request, parsed.
pub(super) struct Candidate {
    pub schema: Schema,
    /// The text that would be stored.
    pub text: String,
    pub references: Vec<Reference>,
    pub contract: Contract,
    is_normalized: bool,
}

fn hash(text: &str) -> [u8; 32] {
    digest(&SHA256, text.as_bytes()).as_ref().try_into().expect("SHA-256 has 32 bytes")
}

impl Candidate {
    /// A request without a text changes only the metadata or the rules of `previous`.
    pub fn new(
        state: &State,
        subject: &str,
        request: &SchemaRequest,
        is_normalized: bool,
        previous: Option<&Content>,
    ) -> Result<Self> {
        let contract = Contract::checked(request.metadata.clone(), request.rule_set.clone())?;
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
        for reference in references.iter_mut().filter(|reference| reference.version == -1) {
            let (subject, _) = reference.key(subject::split(subject).0);
            reference.version =
                version(state, &subject, VersionId::Latest, false).map_or(-1, |latest| latest.number);
        }
        let schema = parse(state, subject, kind, text, &references)?;
        if is_normalized {
            references.sort();
            references.dedup();
        }
        let text = if is_normalized { schema.normalized() } else { schema.canonical() };
        Ok(Self { schema, text, references, contract, is_normalized })
    }

    /// The further checks of a schema that is new.
    pub fn validate(&self, settings: &Settings) -> Result<()> {
        // Formatting can make a text longer than the request's, and it must be possible to parse it again.
        if self.text.len() > TEXT_BYTES_MAX {
            return Err(ApiError::invalid_schema(format!(
                "once formatted it exceeds the limit of {TEXT_BYTES_MAX} bytes; move parts of it into references"
            )));
        }
        if settings.config.get("validateNewSchemas") == Some(&false.into()) {
            return Ok(());
        }
        self.schema.validate().map_err(|error| {
            ApiError::invalid_schema(format!(
                "{error} (validateNewSchemas=false in the config skips this check)"
            ))
        })
    }

    /// The newest of `versions` that has this schema and one of `contracts`.
    pub fn find<'a>(
        &self,
        state: &State,
        subject: &str,
        versions: &[&'a Version],
        contracts: &[&Contract],
    ) -> Option<&'a Version> {
        let own_hash = hash(&self.text);
        // Another registry, or another release, may have formatted the stored text differently.
        let has_text = |content: &Content| {
            let forms = || {
                let schema = parse(state, subject, content.kind, &content.text, &content.references).ok()?;
                Some(Box::new([hash(&schema.canonical()), hash(&schema.normalized())]))
            };
            *content.text == self.text
                || content
                    .forms
                    .get_or_init(forms)
                    .as_ref()
                    .is_some_and(|forms| forms[usize::from(self.is_normalized)] == own_hash)
        };
        let has_references = |content: &Content| {
            let (own, other) = (&self.references, &content.references);
            own.len() == other.len() && own.iter().all(|reference| other.contains(reference))
        };
        let mut alike = versions.iter().rev().copied().filter(|version| {
            version.content.kind == self.schema.kind()
                && has_references(&version.content)
                && contracts.iter().any(|contract| contract.is_that_of(&version.content))
        });
        alike
            .clone()
            .find(|version| *version.content.text == self.text)
            .or_else(|| alike.find(|version| has_text(&version.content)))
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
    let find = |is_normalized| {
        let candidate = Candidate::new(state, subject, request, is_normalized, None)?;
        let completed = candidate.contract.completed(&settings.config, latest, 0, false);
        let find = |contract| candidate.find(state, subject, &versions, &[contract]);
        Ok(find(&candidate.contract).or_else(|| find(&completed)))
    };
    let is_normalized = normalize || settings.normalizes();
    let found = match find(is_normalized)? {
        // The order of JSON keys is an accident of the client's library. In Protobuf's text, order is the author's.
        None if !is_normalized && (!request.is_protobuf() || request.is_descriptor()) => find(true)?,
        found => found,
    };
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
        properties.iter().all(|(name, value)| {
            contract::property(version.content.metadata.as_deref(), name).is_some_and(|found| found == value)
        })
    };
    versions(state, subject, with_deleted)?.into_iter().rfind(has_all).ok_or_else(ApiError::schema_not_found)
}
