//! What brokers know to be wrong with themselves, through Ottla's own API DescribeBrokerProblems.

use env::Env;
use model::NodeId;
use wire::{DescribeBrokerProblemsRequest, DescribeBrokerProblemsResponse};

use crate::client::Route;
use crate::{Client, ClientError};

/// A problem that a broker reports about itself.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BrokerProblem {
    /// The cause in CamelCase, for programs.
    pub reason: String,
    /// Whether clients fail because of it. Otherwise it is a warning.
    pub is_error: bool,
    /// What is wrong and what to do, without the broker's name.
    pub message: String,
}

impl<E: Env> Client<E> {
    /// A broker's own problems. Fails with [`ClientError::Unsupported`] if it is Apache Kafka or an older Ottla.
    pub async fn describe_broker_problems(&self, broker: NodeId) -> Result<Vec<BrokerProblem>, ClientError> {
        let check = |response: &DescribeBrokerProblemsResponse| {
            let subject = || format!("the problems of broker {broker}");
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        let request = |_| DescribeBrokerProblemsRequest::default();
        let response = self.call(Route::Broker(broker), i16::MAX, request, check).await?;

        let problems = response.problems.into_iter().map(|problem| BrokerProblem {
            reason: problem.reason,
            is_error: problem.is_error,
            message: problem.message,
        });
        Ok(problems.collect())
    }
}
