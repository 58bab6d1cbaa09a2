//! Configs and modes. A subject inherits those of its context, and a context the global ones.

use serde::Deserialize;
use serde_json::Value;

use super::contract::Contract;
use super::{Decision, compatibility};
use crate::error::{ApiError, Result, code};
use crate::store::{Change, Config, Key, Mode, Scope, State};
use crate::subject::{self, DEFAULT_CONTEXT};

const LEVEL: &str = "compatibilityLevel";
const ALIAS: &str = "alias";

/// The config and mode that apply to a scope.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Its own fields, and those that it inherits.
    pub config: Config,
    /// Its mode.
    pub mode: Mode,
}

impl Settings {
    /// The settings of a scope in a registry whose level is `default_level` unless one is set.
    pub fn of(state: &State, default_level: &str, scope: Option<&str>) -> Self {
        let context =
            scope.map(|subject| subject::split(subject).0).filter(|context| *context != DEFAULT_CONTEXT);
        let scopes: [Scope; 3] =
            [None, context.map(|context| subject::join(context, "")), scope.map(str::to_owned)];
        let mut config = Config::from_iter([(LEVEL.to_owned(), default_level.into())]);
        config.extend(
            scopes
                .iter()
                .filter_map(|scope| state.config(scope))
                .flatten()
                .map(|(name, value)| (name.clone(), value.clone())),
        );
        let mut modes = scopes.iter().filter_map(|scope| state.mode(scope));
        let mode = modes.clone().find(|mode| *mode == Mode::ReadOnlyOverride).or(modes.next_back());
        Self { config, mode: mode.unwrap_or(Mode::ReadWrite) }
    }

    /// The compatibility level. One that is unknown counts as the strictest.
    pub fn level(&self) -> &'static str {
        compatibility::level(self.config[LEVEL].as_str().unwrap_or_default()).unwrap_or("FULL_TRANSITIVE")
    }

    pub(super) fn normalizes(&self) -> bool {
        self.config.get("normalize") == Some(&Value::Bool(true))
    }

    pub(super) fn require_writable(&self, name: &str) -> Result<()> {
        match self.mode {
            Mode::ReadOnly | Mode::ReadOnlyOverride => {
                Err(ApiError::not_permitted(format!("Subject {name} is in read-only mode")))
            }
            Mode::ReadWrite | Mode::Import => Ok(()),
        }
    }
}

/// The subject that `subject` is an alias of, or else itself.
pub fn resolve_alias(state: &State, subject: String) -> String {
    let scope = Some(subject.clone());
    let alias =
        state.config(&scope).and_then(|config| config.get(ALIAS)?.as_str()).filter(|alias| !alias.is_empty());
    alias.map(|alias| subject::qualify(subject::split(&subject).0, alias)).unwrap_or(subject)
}

fn name(scope: &Scope) -> &str {
    scope.as_deref().unwrap_or("(global)")
}

/// `PUT /config`. It changes the fields of the request, and returns them.
pub fn set_config(state: &State, settings: &Settings, scope: &Scope, request: &Config) -> Decision<Config> {
    subject::validate(name(scope), true)?;
    let mut config = state.config(scope).cloned().unwrap_or_default();
    let mut accepted = Config::new();
    for (field, value) in request {
        let refuse =
            |reason: &str| Err(ApiError::not_permitted(format!("The config field {field} {reason}")));
        let mut value = value.clone();
        match (field.as_str(), &value) {
            ("compatibility", Value::Null) => continue,
            ("compatibility", level) => {
                value = compatibility::level(level.as_str().unwrap_or_default())?.into()
            }
            (ALIAS, Value::String(_)) if scope.is_none() => return refuse("needs a subject"),
            ("validateFields", Value::Bool(true)) => return refuse("is not supported; omit it"),
            ("compatibilityPolicy", Value::String(policy)) if policy != "STRICT" => {
                return refuse("can only be STRICT");
            }
            (ALIAS | "compatibilityGroup" | "compatibilityPolicy", Value::String(_) | Value::Null) => {}
            (
                "normalize" | "validateFields" | "validateRules" | "validateNewSchemas",
                Value::Bool(_) | Value::Null,
            ) => {}
            ("defaultMetadata" | "overrideMetadata" | "defaultRuleSet" | "overrideRuleSet", Value::Null) => {}
            ("defaultMetadata" | "overrideMetadata", _) => {
                drop(Contract::checked(Some(value.clone()), None)?)
            }
            ("defaultRuleSet" | "overrideRuleSet", _) => drop(Contract::checked(None, Some(value.clone()))?),
            (
                ALIAS
                | "compatibilityGroup"
                | "compatibilityPolicy"
                | "normalize"
                | "validateFields"
                | "validateRules"
                | "validateNewSchemas",
                _,
            ) => {
                return refuse("has a value of the wrong type");
            }
            _ => continue,
        }
        config.insert(if field == "compatibility" { LEVEL } else { field }.to_owned(), value.clone());
        accepted.insert(field.clone(), value);
    }
    if accepted.is_empty() {
        compatibility::level("")?;
    }
    settings.require_writable(name(scope))?;
    config.retain(|_, value| !value.is_null());
    accepted.retain(|_, value| !value.is_null());
    let change = (state.config(scope) != Some(&config)).then(|| Change::Config(scope.clone(), config));
    Ok((change.into_iter().collect(), accepted))
}

/// `GET /config`.
pub fn config(state: &State, settings: &Settings, scope: &Scope, inherits: bool) -> Result<Config> {
    match state.config(scope) {
        _ if inherits || scope.is_none() => Ok(settings.config.clone()),
        Some(own) => Ok(own.clone()),
        None => Err(ApiError::new(
            code::NO_SUBJECT_CONFIG,
            format!("Subject '{}' does not have subject-level compatibility configured", name(scope)),
        )),
    }
}

/// `DELETE /config`; returns the config that it had.
pub fn delete_config(state: &State, settings: &Settings, scope: &Scope) -> Decision<Config> {
    let previous =
        config(state, settings, scope, false).map_err(|_| ApiError::subject_not_found(name(scope)))?;
    settings.require_writable(name(scope))?;
    Ok((
        state.config(scope).map(|_| Change::Remove(Key::Config(scope.clone()))).into_iter().collect(),
        previous,
    ))
}

/// `PUT /mode`.
pub fn set_mode(
    state: &State,
    settings: &Settings,
    scope: &Scope,
    request: &Value,
    is_forced: bool,
) -> Decision<Mode> {
    subject::validate(name(scope), true)?;
    let text = request["mode"].as_str().map(str::to_ascii_uppercase).filter(|text| text != "FORWARD");
    let mode = Mode::deserialize(Value::from(text));
    let mode = mode.map_err(|_| {
        ApiError::new(
            code::INVALID_MODE,
            "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, and IMPORT.",
        )
    })?;
    let mut changes = Vec::new();
    if mode == Mode::Import && settings.mode != Mode::Import && !is_forced {
        if state.subjects_in(scope).any(|(_, versions)| versions.iter().any(|version| !version.is_deleted)) {
            return Err(ApiError::not_permitted(
                "Cannot import since found existing subjects; add force=true to import beside them",
            ));
        }
        // As in Confluent's registry, an import starts without the soft-deleted schemas, whose ids it may need.
        let deleted = state.soft_deleted(scope);
        for (subject, number) in &deleted {
            let is_outside = |(referrer, version): &(&str, &crate::store::Version)| {
                deleted.binary_search(&((*referrer).into(), version.number)).is_err()
            };
            if state.referrers(subject, *number).any(|referrer| is_outside(&referrer)) {
                super::delete::require_unreferenced(state, subject, *number, true, None)?;
            }
        }
        changes.extend(deleted.first().map(|_| Change::MaxIds));
        changes.extend(
            deleted.iter().map(|(subject, number)| Change::Remove(Key::Schema(subject.to_string(), *number))),
        );
    }
    changes.extend((state.mode(scope) != Some(mode)).then(|| Change::Mode(scope.clone(), mode)));
    Ok((changes, mode))
}

/// `GET /mode`.
pub fn mode(state: &State, settings: &Settings, scope: &Scope, inherits: bool) -> Result<Mode> {
    let mode = if inherits || scope.is_none() { Some(settings.mode) } else { state.mode(scope) };
    mode.ok_or_else(|| {
        ApiError::new(
            code::NO_SUBJECT_MODE,
            format!("Subject '{}' does not have subject-level mode configured", name(scope)),
        )
    })
}

/// `DELETE /mode`; returns the mode that it had.
pub fn delete_mode(state: &State, settings: &Settings, scope: &Scope) -> Decision<Mode> {
    let previous =
        mode(state, settings, scope, false).map_err(|_| ApiError::subject_not_found(name(scope)))?;
    Ok((state.mode(scope).map(|_| Change::Remove(Key::Mode(scope.clone()))).into_iter().collect(), previous))
}
