//! Writes the CAs and certificates of a cluster's secured listeners.

use env::Env;
use plan::Reason;
use plan::cluster::{Concern, Facts, Problem};
use plan::{Kind, ObjectId};

use super::pass::{problem, remove, write};
use super::{Worker, observe};
use crate::catalog::Key;

/// Enough to store a CA's next state, to store what follows from it, and to record the time. The rest is left to the next
/// reconciliation.
const STEP_COUNT_MAX: usize = 6;

/// Brings the Secrets of the listeners up to date, and puts them into `facts`. Returns what is in the way.
pub(super) async fn reconcile<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
) -> kube::Result<Vec<Problem>> {
    let context = &worker.context;
    let mut unreadable = Vec::new();
    let (certificates, secrets) =
        plan::cluster::certificate_ids(facts).into_iter().partition(|id| id.kind == Kind::Certificate);
    facts.objects.extend(observe::named_objects(context, key, secrets).await?);
    match observe::named_objects(context, key, certificates).await {
        Ok(found) => facts.objects.extend(found),
        // cert-manager's API may be absent or forbidden. Writes name the version that was read, so none overwrites anything.
        Err(kube::Error::Api(status)) if [403, 404].contains(&status.code) => {}
        Err(error) => unreadable.push(problem("cert-manager Certificates", &error).of(Concern::Certificates)),
    }
    let mut problems = Vec::new();
    for _ in 0..STEP_COUNT_MAX {
        let step = plan::cluster::certificate_step(facts);
        problems = step.problems;
        for id in &step.deletions {
            problems
                .extend(remove(worker, key, facts, id).await.err().map(|error| write_problem(id, &error)));
        }
        let mut has_written = false;
        for (id, wanted) in &step.objects {
            match write(worker, key, facts, id, wanted).await {
                Ok(has_changed) => has_written |= has_changed,
                Err(error) => problems.insert(0, write_problem(id, &error)),
            }
        }
        if !has_written {
            break;
        }
    }
    problems.extend(unreadable);
    Ok(problems)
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
    problem.of(Concern::Certificates)
}
