//! Carries out the plan of one `KafkaConnector`.

use jiff::Timestamp;
use plan::kinds::connectors::{
    Config, ConnectorError, ConnectorOutcome, Live, ManagedConnector, Plan, RestartScope, Step, Workers,
};

use crate::{Connect, Error};

impl From<Error> for ConnectorError {
    fn from(error: Error) -> Self {
        match error {
            Error::Refused { status: 404 | 409, .. } => ConnectorError::Busy,
            Error::Refused { status: 400..500, message } => ConnectorError::Refused(message),
            Error::Refused { message, .. } if message.contains("rebalance is expected") => {
                ConnectorError::Busy
            }
            error => ConnectorError::Unavailable(error.to_string()),
        }
    }
}

impl Connect {
    /// Makes the connector match its resource. `listed` is its entry in [`Connect::list`].
    pub async fn reconcile(
        &self,
        connector: &ManagedConnector,
        listed: Option<&Live>,
        workers: &Workers,
        clock: impl Fn() -> Timestamp,
    ) -> ConnectorOutcome {
        let mut connector = connector.clone();
        let observed_at = clock();
        let live = match self.observe(&mut connector, listed).await {
            Ok(live) => live,
            Err(error) => {
                return connector.outcome(None, workers, &Plan::default(), Some(&error.into()), clock());
            }
        };
        let plan = connector.plan(live.as_ref(), workers, observed_at);
        let failure = self.carry_out(&connector, &plan, &connector.config(workers)).await.err();

        // A change begins to settle when its steps end. Without steps, the status uses the plan's time, so that both agree on
        // whether an earlier change has settled.
        let now = if plan.steps.is_empty() { observed_at } else { clock() };
        connector.outcome(live.as_ref(), workers, &plan, failure.as_ref(), now)
    }

    /// Deletes the connector of a resource, unless it is someone else's.
    pub async fn release(&self, connector: &ManagedConnector) -> Result<(), Error> {
        match self.get(&connector.name).await? {
            Some(live) if connector.owns(&live) => self.delete(&connector.name).await,
            _ => Ok(()),
        }
    }

    /// Makes no request for a connector that is listed and unchanged.
    async fn observe(
        &self,
        connector: &mut ManagedConnector,
        listed: Option<&Live>,
    ) -> Result<Option<Live>, Error> {
        if connector.current_spec_applied_at().is_none() {
            connector.status.password_keys = self.password_keys(&connector.spec.class).await?;
        }
        match listed {
            Some(live) => Ok(Some(live.clone())),
            None => self.get(&connector.name).await,
        }
    }

    async fn carry_out(
        &self,
        connector: &ManagedConnector,
        plan: &Plan,
        config: &Config,
    ) -> Result<(), ConnectorError> {
        let name = &connector.name;
        for step in &plan.steps {
            if matches!(step, Step::Create | Step::Configure) {
                self.check(&connector.spec.class, config).await?;
            }
            match step {
                Step::Create => self.create(name, config, connector.spec.state).await?,
                Step::Configure => self.configure(name, config).await?,
                Step::Set(state) => self.set_state(name, *state).await?,
                Step::RestartFailed | Step::Restart(RestartScope::Failed) => {
                    self.restart(name, /* only_failed */ true).await?
                }
                Step::Restart(RestartScope::All) => self.restart(name, /* only_failed */ false).await?,
                Step::Restart(RestartScope::Task(id)) => self.restart_task(name, *id).await?,
                Step::SkipRestart(_) => {}
            }
        }
        Ok(())
    }

    async fn check(&self, class: &str, config: &Config) -> Result<(), ConnectorError> {
        let failure = match self.validate(class, config).await {
            Ok(errors) if errors.is_empty() => return Ok(()),
            Ok(errors) => ConnectorError::Invalid(errors),
            // A plugin whose validation throws an exception causes a 500, as a timeout does.
            Err(Error::Refused { status: 400 | 404 | 500, message }) if !message.contains("timed out") => {
                ConnectorError::Refused(message)
            }
            Err(error) => return Err(error.into()),
        };

        let mut installed: Vec<_> = self
            .plugins(/* includes_other_plugins */ false)
            .await?
            .into_iter()
            .map(|plugin| plugin.class)
            .collect();
        installed.dedup();

        let is_named = |full: &String| {
            let simple = full.rsplit(['.', '$']).next().unwrap_or_default();
            [full, simple, simple.trim_end_matches("Connector")].contains(&class)
        };
        Err(if installed.iter().any(is_named) { failure } else { ConnectorError::UnknownClass(installed) })
    }
}
