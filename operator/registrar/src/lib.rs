//! Reads and changes the subjects of `KafkaSchema` resources, for the operator, `ottla up` and `ottla schemas check`.
//!
//! Invariant: carries out the plan of [`plan::kinds::schemas`], parses no schema, and never deletes one permanently.

mod observe;

use std::time::Duration;

pub use observe::{Observed, observe};
use plan::kinds::schemas::{LevelChange, LiveSubject, ManagedSchema, Registered, SchemaError};
use plan::kinds::users::UserRegistry;
use registry_client::{Config, Error, Registry, Setting, code};

/// Longer than the registry waits for its brokers, so that its own error arrives.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// The registry of one cluster, with every right.
pub struct Registrar {
    registry: Registry,
    link: Option<String>,
}

impl Registrar {
    /// `keystore` has the key and certificate of the cluster's nodes in PEM format, for a registry with TLS. `link` is
    /// the id of the mirror link whose standby the cluster is.
    pub fn new(
        registry: &UserRegistry,
        keystore: Option<&str>,
        link: Option<String>,
    ) -> Result<Self, SchemaError> {
        let lookup = |key: &str| match key {
            "schema.registry.ssl.keystore.key" => keystore.map(str::to_owned),
            "schema.registry.ssl.truststore.certificates" => Some(registry.certificates.clone()),
            _ => None,
        };
        let registry = Config::read(Some(&registry.url), &lookup, CALL_TIMEOUT).and_then(Registry::new);
        Ok(Self { registry: registry.map_err(failure)?, link })
    }

    /// The registry of an external cluster. `ca` has the certificates to trust, and `login` is `USER:PASSWORD`.
    pub fn external(url: &str, ca: Option<&str>, login: Option<&str>) -> Result<Self, SchemaError> {
        let lookup = |key: &str| match key {
            "basic.auth.user.info" => login.map(str::to_owned),
            "schema.registry.ssl.truststore.certificates" => ca.map(str::to_owned),
            _ => None,
        };
        let registry = Config::read(Some(url), &lookup, CALL_TIMEOUT).and_then(Registry::new);
        Ok(Self { registry: registry.map_err(failure)?, link: None })
    }

    /// What the registry has of the resource's subject.
    pub async fn describe(&self, schema: &ManagedSchema) -> Result<LiveSubject, SchemaError> {
        Ok(observe(&self.registry, schema, &[]).await.map_err(failure)??.live)
    }

    /// Whether the subject has a version that is not deleted.
    pub async fn has_versions(&self, subject: &str) -> Result<bool, SchemaError> {
        match self.registry.versions(subject, /* deleted */ false).await {
            Err(error) if error.is_not_found() => Ok(false),
            versions => Ok(!versions.map_err(failure)?.is_empty()),
        }
    }

    /// Names the program and the [resource](plan::objects::attribution) of the following changes, for the audit log.
    pub fn attribute_to(&mut self, program: &str, resource: &str) {
        self.registry.set_user_agent(format!("{program} {resource}"));
    }

    /// Gives the subject the resource's level and text, unless it has them.
    pub async fn update(&self, schema: &ManagedSchema) -> Result<Registered, SchemaError> {
        let registry = &self.registry;
        let subject = schema.subject();
        let observed = observe(registry, schema, &[]).await.map_err(failure)?;
        let Observed { request, live, .. } =
            observed.map_err(|failure| failure.on_standby(self.link.as_deref()))?;
        let change = schema.next(&live, self.link.as_deref())?;
        let write = async {
            match change {
                Some(LevelChange::Set(level)) => {
                    registry
                        .set(Setting::Compatibility, Some(subject), level.name(), /* force */ false)
                        .await?
                }
                Some(LevelChange::Remove) => registry.unset_level(subject).await?,
                None => {}
            }
            match live.registered {
                Some(registered) => Ok(registered),
                None => {
                    observe::registered(registry, subject, registry.register(subject, &request).await?).await
                }
            }
        };
        write.await.map_err(failure)
    }

    /// Soft-deletes the subject, if it exists.
    pub async fn delete_subject(&self, schema: &ManagedSchema) -> Result<(), SchemaError> {
        if let Some(link) = &self.link {
            return Err(SchemaError::Standby(link.clone()));
        }
        if let Some(alias) = self.registry.subject_config(schema.subject()).await.map_err(failure)?.alias() {
            return Err(SchemaError::Alias(alias));
        }
        match self.registry.delete(schema.subject(), None, /* permanent */ false).await {
            Err(error) if !error.is_not_found() => Err(failure(error)),
            _ => Ok(()),
        }
    }
}

/// What an error of the registry means for a resource.
pub fn failure(error: Error) -> SchemaError {
    let text = error.to_string();
    match error {
        Error::Refused { status: 401, .. } => SchemaError::Unauthorized,
        // The `error_code` is 409 or 40901, depending on the registry's release.
        Error::Refused { status: 409, message, .. } => SchemaError::Incompatible(message),
        Error::Refused { code: code::INVALID_SCHEMA, message, .. } => SchemaError::Invalid(message),
        Error::Refused { code: code::NOT_PERMITTED, message, .. } => SchemaError::ReadOnly(message),
        Error::Refused { code: code::REFERENCED, .. } => SchemaError::Referenced,
        Error::Refused { status: 404 | 408 | 429 | 500.., .. } => SchemaError::Transient(text),
        Error::Refused { .. } | Error::Unusable(_) => SchemaError::Refused(text),
        Error::Config(_) | Error::Unreachable { .. } | Error::Timeout { .. } | Error::Malformed { .. } => {
            SchemaError::Unreachable(text)
        }
    }
}
