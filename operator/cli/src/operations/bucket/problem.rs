//! What a broker reports as wrong with its access to the bucket.

use client::{ClientError, RemoteProblem, RemoteStorage};

/// Why a broker cannot be said to have a working bucket, if it cannot.
pub fn broker_problem(response: &Result<RemoteStorage, ClientError>) -> Option<RemoteProblem> {
    let report = match response {
        Err(error) => return problem("Unknown", error),
        Ok(RemoteStorage::Unsupported) => {
            return problem("Unsupported", "it is Apache Kafka, or Ottla before 0.3.0");
        }
        Ok(RemoteStorage::NoBucket) => {
            return problem(
                "NoBucket",
                "it has no bucket; set spec.remoteStorage, or ottla.remote.url on every node",
            );
        }
        Ok(RemoteStorage::Bucket(report)) => report,
    };
    let Some(bucket) = &report.bucket else {
        return problem("Unknown", "the state of its bucket needs the permission Describe on the cluster");
    };
    match bucket.problem.as_ref().or(bucket.first_partition_problem.as_ref()) {
        Some(found) => Some(found.clone()),
        None if !bucket.is_checked => problem("Unknown", "its first check of the bucket has not ended"),
        None if bucket.partition_problem_count > 0 => {
            problem("Unknown", "a topic on which you lack the permission Describe has a problem")
        }
        None if !report.is_enabled => problem(
            "NotEnabled",
            format_args!("once every node has the bucket, run: {}", controller::ENABLE_REMOTE_COMMAND),
        ),
        None => None,
    }
}

pub fn problem(reason: &str, message: impl ToString) -> Option<RemoteProblem> {
    Some(RemoteProblem { reason: reason.to_owned(), message: message.to_string() })
}
