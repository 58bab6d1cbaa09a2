//! Schemas in responses. Strict clients fail on a field that they do not know, so each has only the fields that it
//! must have, unless the client accepts more.

use std::borrow::Cow;
use std::sync::Arc;

use ::schemas::SchemaType;
use serde::Serialize;

use super::call::Call;
use crate::error::Result;
use crate::log::View;
use crate::rules;
use crate::store::{Content, Json, Reference, Version};
use crate::subject;

/// A schema, with as much about its version as the route has.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SchemaReply<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    guid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_type: Option<&'static str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    references: Cow<'a, [Reference]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<&'a Json>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule_set: Option<&'a Json>,
    pub schema: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_id: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ts: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted: Option<bool>,
}

impl Call {
    pub fn version_reply<'a>(&self, subject: &'a str, version: &'a Version) -> SchemaReply<'a> {
        let content = &version.content;
        let mut references = Cow::from(&content.references);
        if self.query("referenceFormat") == Some("qualified") {
            for reference in references.to_mut() {
                reference.subject = subject::qualify(subject::split(subject).0, &reference.subject);
            }
        }

        let is_written = self.accepts_unknown && version.timestamp != 0;
        SchemaReply {
            subject: Some(subject),
            version: Some(version.number),
            id: Some(version.id),
            guid: self.accepts_unknown.then(|| content.guid_text()),
            schema_type: (self.accepts_unknown || content.kind != SchemaType::Avro)
                .then(|| content.kind.name()),
            references,
            metadata: content.metadata.as_ref(),
            rule_set: content.rule_set.as_ref(),
            schema: &content.text,
            max_id: None,
            ts: is_written.then_some(version.timestamp),
            deleted: is_written.then_some(version.is_deleted),
        }
    }

    /// The text of a schema of `subject` in the form that the query's `format` names, if that is another.
    pub async fn formatted(
        &self,
        view: &Arc<View>,
        subject: &str,
        content: &Arc<Content>,
    ) -> Result<Option<String>> {
        self.formatted_as(self.query("format"), view, subject, content).await
    }

    /// Like [`Call::formatted`], whatever the query says.
    pub async fn formatted_as(
        &self,
        format: Option<&str>,
        view: &Arc<View>,
        subject: &str,
        content: &Arc<Content>,
    ) -> Result<Option<String>> {
        let Some(format) = format.filter(|format| !format.is_empty() && content.kind != SchemaType::Json)
        else {
            return Ok(None);
        };

        let format = format.to_owned();
        let subject = subject.to_owned();
        let content = Arc::clone(content);
        let work = move |state: &_| {
            Ok(rules::parse(state, &subject, content.kind, &content.text, &content.references)?
                .formatted(&format))
        };
        self.app.log.compute(view, work).await
    }
}
