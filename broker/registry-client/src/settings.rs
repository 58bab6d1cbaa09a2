//! The calls for compatibility levels and modes.

use http_client::Method;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value, json};

use crate::api::encode;
use crate::http::printable;
use crate::{Error, Registry, code};

/// A setting of the registry that a subject can override.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    /// The compatibility level, such as `BACKWARD`.
    Compatibility,
    /// The mode, such as `READWRITE`.
    Mode,
}

impl Setting {
    fn path(self, subject: Option<&str>) -> String {
        let root = if self == Self::Mode { "/mode" } else { "/config" };
        subject.map_or(root.to_owned(), |subject| format!("{root}/{}", encode(subject)))
    }
}

/// The config that a subject has of its own.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct SubjectConfig {
    /// Its compatibility level.
    #[serde(rename = "compatibilityLevel")]
    pub level: Option<String>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl SubjectConfig {
    /// The subject to which the registry redirects the requests for this one.
    pub fn alias(&self) -> Option<String> {
        self.others.get("alias")?.as_str().filter(|alias| !alias.is_empty()).map(printable)
    }
}

impl Registry {
    /// A subject's own config, which is empty if it has none.
    pub async fn subject_config(&self, subject: &str) -> Result<SubjectConfig, Error> {
        match self.get(&Setting::Compatibility.path(Some(subject))).await {
            Err(error) if is_unset(&error) => Ok(SubjectConfig::default()),
            config => config,
        }
    }

    /// Removes a subject's own level, and keeps the rest of its config. In a registry that can remove only a whole
    /// config, such a subject gets a copy of the level that it would inherit.
    pub async fn unset_level(&self, subject: &str) -> Result<(), Error> {
        let setting = Setting::Compatibility;
        if self.subject_config(subject).await?.others.is_empty() {
            return self.unset(setting, subject).await;
        }

        let removal = Some(json!({"compatibility": null}));
        match self.transport.call(Method::PUT, &setting.path(Some(subject)), removal).await {
            Err(Error::Refused { status: 422, .. }) => {}
            removed => return removed.map(|IgnoredAny| ()),
        }

        let context = subject.strip_prefix(":.").and_then(|rest| rest.split_once(':'));
        let context = context.map(|(context, _)| format!(":.{context}:"));
        let inherited = self.setting(setting, context.as_deref(), /* inherits */ true).await?;
        self.set(setting, Some(subject), inherited.as_deref().unwrap_or("BACKWARD"), /* force */ false).await
    }

    /// The registry's value of a setting, or the subject's own value, which it may not have unless it `inherits`.
    pub async fn setting(
        &self,
        setting: Setting,
        subject: Option<&str>,
        inherits: bool,
    ) -> Result<Option<String>, Error> {
        let target = setting.path(subject) + if inherits { "?defaultToGlobal=true" } else { "" };
        let key = if setting == Setting::Mode { "mode" } else { "compatibilityLevel" };
        match self.get::<Value>(&target).await {
            Ok(response) => Ok(response[key].as_str().map(printable)),
            Err(error) if is_unset(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Changes a setting. `force` allows the mode `IMPORT` although there are schemas.
    pub async fn set(
        &self,
        setting: Setting,
        subject: Option<&str>,
        value: &str,
        force: bool,
    ) -> Result<(), Error> {
        let body =
            if setting == Setting::Mode { json!({"mode": value}) } else { json!({"compatibility": value}) };
        let target = setting.path(subject) + if force { "?force=true" } else { "" };
        self.transport.call(Method::PUT, &target, Some(body)).await.map(|IgnoredAny| ())
    }

    /// Removes a subject's own value of a setting, if it has one.
    pub async fn unset(&self, setting: Setting, subject: &str) -> Result<(), Error> {
        match self.transport.call::<IgnoredAny>(Method::DELETE, &setting.path(Some(subject)), None).await {
            Err(error) if !is_unset(&error) => Err(error),
            _ => Ok(()),
        }
    }
}

fn is_unset(error: &Error) -> bool {
    matches!(error.code(), Some(code::SUBJECT_NOT_FOUND | code::LEVEL_NOT_SET | code::MODE_NOT_SET))
}
