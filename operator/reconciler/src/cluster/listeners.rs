//! Writes the CAs and certificates of a cluster's secured listeners.

use env::Env;
use plan::Reason;
use plan::cluster::{CertificateStep, Concern, Facts, Problem};
use plan::{Kind, ObjectId};

use super::Worker;
use super::write::{problem, remove, write};
use crate::catalog::Key;

/// Enough to store a CA's next state, to store what follows from it, and to record the time. The rest is left to the next
/// reconciliation.
const STEP_COUNT_MAX: usize = 6;

/// Carries out `step` and the steps that follow from it, and puts the written objects into `facts`. Returns whether any
/// object changed, and the problems that remain.
pub(super) async fn store<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    step: CertificateStep,
) -> (bool, Vec<Problem>) {
    let mut first = Some(step);
    let mut has_changed = false;
    let mut problems = Vec::new();
    for _ in 0..STEP_COUNT_MAX {
        let step = first.take().unwrap_or_else(|| plan::cluster::certificate_step(facts));
        problems = step.problems;
        for id in &step.deletions {
            match remove(worker, key, facts, id).await {
                Ok(()) => has_changed = true,
                Err(error) => problems.push(write_problem(id, &error)),
            }
        }

        let mut has_written = false;
        for (id, desired) in &step.objects {
            match write(worker, key, facts, id, desired).await {
                Ok(is_new) => has_written |= is_new,
                Err(error) => problems.insert(0, write_problem(id, &error)),
            }
        }

        if !has_written {
            break;
        }
        has_changed = true;
    }
    (has_changed, problems)
}

fn write_problem(id: &ObjectId, error: &kube::Error) -> Problem {
    let problem = match error {
        kube::Error::Api(status) if id.kind == Kind::Certificate && status.code == 404 => {
            let message = format!(
                "cannot create {id}, because the API server has no cert-manager.io/v1: install cert-manager, or remove \
                 issuerRef from the listener"
            );
            Problem::stalled(Reason::CertManagerMissing, message)
        }
        _ => problem(&id.to_string(), error),
    };
    problem.concerning(Concern::Certificates)
}
