//! Configs and modes. A subject inherits those of its context, and a context those of `:.__GLOBAL:`.

use serde::de::DeserializeOwned;

use super::{Decision, compatibility, contract};
use crate::coerce;
use crate::error::{ApiError, Result, code};
use crate::store::{Change, Config, Json, Key, Mode, Scope, State};
use crate::subject::{self, DEFAULT_CONTEXT, GLOBAL_SCOPE};

const LEVEL: &str = "compatibilityLevel";
/// What a request to change the level calls it.
const REQUESTED_LEVEL: &str = "compatibility";
const ALIAS: &str = "alias";

/// The config and mode that apply to a scope.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Its own fields, and those that it inherits.
    pub config: Config,
    /// Its mode.
    pub mode: Mode,
    default_level: Json,
}

impl Settings {
    /// The settings of a scope in a registry whose level is `default_level` unless one is set.
    pub fn for_scope(state: &State, default_level: &str, scope: Option<&str>) -> Self {
        let context =
            scope.map(|subject| subject::split(subject).0).filter(|context| *context != DEFAULT_CONTEXT);
        let scopes: [Scope; 3] = [
            Some(GLOBAL_SCOPE.to_owned()),
            context.map(|context| subject::join(context, "")),
            scope.map(str::to_owned),
        ];

        let default_level = Json::from_value(&default_level);
        let mut config = Config::from_iter([(LEVEL.to_owned(), default_level.clone())]);
        config.extend(
            scopes
                .iter()
                .filter_map(|scope| state.config(scope))
                .flatten()
                .map(|(name, value)| (name.clone(), value.clone())),
        );

        let mut modes = scopes.iter().filter_map(|scope| state.mode(scope));
        let mode = modes.clone().find(|mode| *mode == Mode::ReadOnlyOverride).or(modes.next_back());
        Self { config, mode: mode.unwrap_or(Mode::ReadWrite), default_level }
    }

    pub(super) fn get<T: DeserializeOwned>(&self, field: &str) -> Option<T> {
        self.config.get(field)?.read()
    }

    /// The compatibility level. One that is unknown counts as the strictest.
    pub fn level(&self) -> &'static str {
        compatibility::level(&self.get::<String>(LEVEL).unwrap_or_default()).unwrap_or("FULL_TRANSITIVE")
    }

    pub(super) fn normalizes(&self) -> bool {
        self.get("normalize") == Some(true)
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
    let alias = state
        .config(&scope)
        .and_then(|config| config.get(ALIAS)?.read::<String>())
        .filter(|alias| !alias.is_empty());
    alias.map(|alias| subject::qualify(subject::split(&subject).0, &alias)).unwrap_or(subject)
}

fn name(scope: &Scope) -> &str {
    scope.as_deref().unwrap_or("(global)")
}

/// Whether a scope has settings even if none are set.
fn has_defaults(scope: &Scope) -> bool {
    scope.as_deref().is_none_or(|scope| scope == GLOBAL_SCOPE)
}

/// `PUT /config`. It changes the fields of the request, removes those that are null, and returns all.
pub fn set_config(state: &State, settings: &Settings, scope: &Scope, request: &Config) -> Decision<Config> {
    subject::validate(name(scope), /* may_be_context */ true)?;
    let mut accepted = Config::new();
    for (field, sent) in request {
        let stored_name = if field == REQUESTED_LEVEL { LEVEL } else { field };
        accepted.extend(config_value(scope, field, sent)?.map(|value| (stored_name.to_owned(), value)));
    }

    // Such a request has most likely misspelled the level's field.
    if accepted.is_empty() && !request.is_empty() {
        compatibility::level("")?;
    }

    settings.require_writable(name(scope))?;
    let before = state.config(scope).cloned().unwrap_or_default();
    let mut config = before.clone();
    config.extend(accepted);
    config.retain(|_, value| !value.is_null());

    let change = (before != config).then(|| Change::Config(scope.clone(), config.clone()));
    let level = config.remove(LEVEL);
    config.extend(level.map(|level| (REQUESTED_LEVEL.to_owned(), level)));
    Ok((change.into_iter().collect(), config))
}

/// A field of a request as it is stored; `None` if a config has no such field.
fn config_value(scope: &Scope, field: &str, sent: &Json) -> Result<Option<Json>> {
    let refusal = |reason: &str| ApiError::not_permitted(format!("The config field {field} {reason}"));
    let input = || serde_json::Deserializer::from_str(sent.text());
    let text = || coerce::optional_text(&mut input()).map_err(|_| refusal("must be a string"));
    let flag = || coerce::optional_flag(&mut input()).map_err(|_| refusal("must be true or false"));
    Ok(Some(match field {
        REQUESTED_LEVEL
        | "compatibilityPolicy"
        | "defaultMetadata"
        | "overrideMetadata"
        | "defaultRuleSet"
        | "overrideRuleSet"
            if sent.is_null() =>
        {
            sent.clone()
        }
        REQUESTED_LEVEL => {
            Json::from_value(&compatibility::level(&sent.read::<String>().unwrap_or_default())?)
        }
        "compatibilityPolicy" if text()?.is_some_and(|policy| policy.eq_ignore_ascii_case("STRICT")) => {
            Json::from_value(&"STRICT")
        }
        "compatibilityPolicy" => return Err(refusal("can only be STRICT")),
        ALIAS if scope.is_none() && !sent.is_null() => return Err(refusal("needs a subject")),
        ALIAS | "aliasForDeks" | "compatibilityGroup" => Json::from_value(&text()?),
        "validateFields" if flag()? == Some(true) => return Err(refusal("is not supported; omit it")),
        "normalize" | "validateFields" | "validateRules" | "validateNewSchemas" => Json::from_value(&flag()?),
        "defaultMetadata" | "overrideMetadata" => contract::metadata(sent)?,
        "defaultRuleSet" | "overrideRuleSet" => contract::rule_set(sent)?,
        _ => return Ok(None),
    }))
}

/// `GET /config`. It always has a level.
pub fn config(state: &State, settings: &Settings, scope: &Scope, inherits: bool) -> Result<Config> {
    let level = |level: &Json| [(LEVEL.to_owned(), level.clone())].into_iter();
    match state.config(scope) {
        _ if inherits => Ok(settings.config.clone()),
        Some(own) => Ok(level(&settings.config[LEVEL]).chain(own.clone()).collect()),
        None if has_defaults(scope) => Ok(level(&settings.default_level).collect()),
        None => Err(ApiError::new(
            code::NO_SUBJECT_CONFIG,
            format!("Subject '{}' does not have subject-level compatibility configured", name(scope)),
        )),
    }
}

/// `DELETE /config`; returns the config that it had.
pub fn delete_config(state: &State, settings: &Settings, scope: &Scope) -> Decision<Config> {
    let previous = config(state, settings, scope, /* inherits */ false)
        .map_err(|_| ApiError::subject_not_found(name(scope)))?;
    settings.require_writable(name(scope))?;
    Ok((
        state.config(scope).map(|_| Change::Remove(Key::Config(scope.clone()))).into_iter().collect(),
        previous,
    ))
}

/// `PUT /mode`. The mode null removes it.
pub fn set_mode(
    state: &State,
    settings: &Settings,
    scope: &Scope,
    request: &Config,
    is_forced: bool,
) -> Decision<Option<Mode>> {
    subject::validate(name(scope), /* may_be_context */ true)?;
    if request.get("mode").is_some_and(Json::is_null) {
        return Ok((mode_removals(state, [scope]), None));
    }

    let text = request.get("mode").and_then(Json::read::<String>).map(|text| text.to_ascii_uppercase());
    let mode: Mode = Json::from_value(&text.filter(|text| text != "FORWARD")).read().ok_or_else(|| {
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
                super::delete::require_unreferenced(
                    state, subject, *number, /* is_permanent */ true, None,
                )?;
            }
        }

        changes.extend(deleted.first().map(|_| Change::MaxIds));
        changes.extend(
            deleted.iter().map(|(subject, number)| Change::Remove(Key::Schema(subject.to_string(), *number))),
        );
    }

    changes.extend((state.mode(scope) != Some(mode)).then(|| Change::Mode(scope.clone(), mode)));
    Ok((changes, Some(mode)))
}

/// `GET /mode`.
pub fn mode(state: &State, settings: &Settings, scope: &Scope, inherits: bool) -> Result<Mode> {
    let own = state.mode(scope).or(has_defaults(scope).then_some(Mode::ReadWrite));
    let mode = if inherits { Some(settings.mode) } else { own };
    mode.ok_or_else(|| {
        ApiError::new(
            code::NO_SUBJECT_MODE,
            format!("Subject '{}' does not have subject-level mode configured", name(scope)),
        )
    })
}

/// The subjects with a mode of their own in `scope`, if that is a context.
pub fn modes_below(state: &State, scope: &Scope) -> Vec<Scope> {
    let context = subject::split(scope.as_deref().unwrap_or_default());
    let is_below = |other: &&Scope| {
        *other != scope && (subject::split(other.as_deref().unwrap_or_default()).0, "") == context
    };
    state.mode_scopes().filter(is_below).cloned().collect()
}

/// `DELETE /mode`, which if it is recursive also deletes the modes `below`. Returns the mode that it had.
pub fn delete_mode(
    state: &State,
    settings: &Settings,
    scope: &Scope,
    below: Option<&[Scope]>,
) -> Decision<Option<Mode>> {
    let previous = mode(state, settings, scope, /* inherits */ false).ok();
    if previous.is_none() && below.is_none() {
        return Err(ApiError::subject_not_found(name(scope)));
    }
    Ok((mode_removals(state, below.into_iter().flatten().chain([scope])), previous))
}

fn mode_removals<'a>(state: &State, scopes: impl IntoIterator<Item = &'a Scope>) -> Vec<Change> {
    let scopes = scopes.into_iter().filter(|scope| state.mode(scope).is_some());
    scopes.map(|scope| Change::Remove(Key::Mode(scope.clone()))).collect()
}
