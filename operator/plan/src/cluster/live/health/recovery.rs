//! What the brokers report of the backup and of a restore: the conditions `BackupReady` and `Restored`.

use api::{BackupStatus, ClusterState, Condition, PointRequestState, RemoteStorage, RestoreStatus};

use super::Finding;
use super::bucket::DETAIL_BYTES_MAX;
use crate::Reason;
use crate::cluster::live::{point_requests, remote, restore};
use crate::cluster::{Facts, Problem};

/// The condition that says whether the newest recovery point is recent and intact.
pub(in crate::cluster) const BACKUP_READY: &str = "BackupReady";
/// The condition that says whether the restore is complete.
pub(in crate::cluster) const RESTORED: &str = "Restored";
/// What a drill says about itself.
pub(in crate::cluster) const DRILL: &str =
    "this cluster is a drill: it only reads the bucket, and makes no backups";

/// The reports of all brokers together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProbedRecovery {
    /// The newest recovery point.
    pub point: Option<BackupStatus>,
    /// Whether the next one is overdue; `None` if that is unknown, or the backup is off.
    pub is_overdue: Option<bool>,
    /// Whether no point was verified for too long.
    pub is_verification_overdue: bool,
    /// Why the next one is not complete, or what is wrong with the newest.
    pub backup_problem: Option<RecoveryProblem>,
    /// `None` unless a restore created the cluster.
    pub restore: Option<RestoreStatus>,
    /// What the restore waits for.
    pub restore_problem: Option<RecoveryProblem>,
    /// Whether `ifBackupExists` has found no backup.
    pub has_started_empty: bool,
}

/// A problem that a broker reports. A store's errors of one reason are equal, because each has other request ids.
#[derive(Clone, Debug, Eq)]
pub struct RecoveryProblem {
    /// `None` for normal waiting, and for a reason of a newer broker.
    reason: Option<Reason>,
    pub(in crate::cluster) message: String,
}

impl RecoveryProblem {
    /// From a broker's reason and message.
    pub fn new(reason: &str, message: &str) -> Self {
        Self {
            reason: Reason::parse(reason),
            message: message[..message.floor_char_boundary(DETAIL_BYTES_MAX)].to_owned(),
        }
    }
}

impl PartialEq for RecoveryProblem {
    fn eq(&self, other: &Self) -> bool {
        self.reason == other.reason
            && (self.message == other.message || self.reason.is_some_and(affects_store))
    }
}

fn affects_store(reason: Reason) -> bool {
    matches!(
        reason,
        Reason::BucketUnreachable
            | Reason::BucketAccessDenied
            | Reason::BucketNotFound
            | Reason::InvalidBucketCredentials
    )
}

fn needs_intervention(reason: Reason) -> bool {
    !matches!(reason, Reason::BucketUnreachable | Reason::RecoveryPointDelayed | Reason::Restoring)
}

/// A `False` finding, with the problem's reason if it has one. A store's error keeps its first message.
fn failure(
    facts: &Facts,
    kind: &str,
    reason: Reason,
    text: String,
    problem: Option<&RecoveryProblem>,
) -> Finding {
    let Some(problem) = problem else { return Finding::new(false, reason, text) };
    let reason = problem.reason.unwrap_or(reason);
    let same = facts.status.conditions.iter().find(|it| {
        affects_store(reason)
            && it.kind == kind
            && it.reason == reason.as_str()
            && it.message.starts_with(&text)
    });

    Finding::new(
        false,
        reason,
        same.map_or_else(|| format!("{text}: {}", problem.message), |it| it.message.clone()),
    )
}

/// Whether the spec has a backup, and the cluster is no drill.
pub(in crate::cluster) fn makes_backups(facts: &Facts) -> bool {
    facts.cluster.spec.has_backup() && restore::status(facts).is_none_or(|restore| !restore.drill)
}

/// For `status.backup`.
pub(in crate::cluster) fn backup_status(facts: &Facts) -> Option<BackupStatus> {
    restore::backup_and_restore_report(facts)
        .map_or(&facts.status.backup, |it| &it.point)
        .clone()
        .filter(|_| makes_backups(facts))
}

fn backup(facts: &Facts) -> Finding {
    if remote::feature_level(facts) == Some(0) {
        let message =
            format!("nothing is backed up until you set {}: 2 in spec.features", RemoteStorage::FEATURE);
        return Finding::new(false, Reason::RemoteStorageNotEnabled, message);
    }
    if restore::unfinished(facts).is_some() {
        return Finding::new(None, Reason::Restoring, "the backup begins when the restore is complete");
    }

    let probed = restore::backup_and_restore_report(facts).cloned().unwrap_or_default();
    if let Some(finding) = lack_at_stop(facts).or_else(|| backup_failure(facts, &probed)) {
        return finding;
    }

    if probed.is_overdue.is_none() {
        return Finding::new(None, Reason::NotProbed, "no broker reports a running backup");
    }
    let Some(point) = probed.point else {
        return Finding::new(None, Reason::NoRecoveryPoint, "the first recovery point is not complete yet");
    };

    let warning = point.warning.map(|warning| format!(", but {warning}")).unwrap_or_default();
    Finding::new(true, Reason::AsWanted, format!("the recovery point in status.backup is recent{warning}"))
}

/// What the backup of a stopped cluster lacks.
fn lack_at_stop(facts: &Facts) -> Option<Finding> {
    let request = point_requests::stored_before_stop(facts)?;
    let reason = match request.state {
        PointRequestState::Pending | PointRequestState::Complete => return None,
        PointRequestState::Incomplete => Reason::RecoveryPointIncomplete,
        PointRequestState::Failed => Reason::StoppedWithoutBackup,
    };
    Some(Finding::new(false, reason, format!("{}; keep the PVCs", request.message?)))
}

fn backup_failure(facts: &Facts, probed: &ProbedRecovery) -> Option<Finding> {
    let since = |time: Option<&String>| time.map(|time| format!(" since {time}")).unwrap_or_default();
    let point = probed.point.as_ref();
    let problem = probed.backup_problem.as_ref();

    if probed.is_overdue == Some(true) {
        let text = format!("no recovery point has been completed{}", since(point.map(|it| &it.point_time)));
        return Some(failure(facts, BACKUP_READY, Reason::RecoveryPointDelayed, text, problem));
    }
    if let Some(reason) = problem.and_then(|it| it.reason).filter(|reason| needs_intervention(*reason)) {
        return Some(failure(facts, BACKUP_READY, reason, "the backup has a problem".to_owned(), problem));
    }
    if probed.is_verification_overdue {
        let since = since(point.and_then(|it| it.verified_point_time.as_ref()));
        let message = format!("no recovery point{since} has been verified; run `ottla backups verify`");
        return Some(Finding::new(false, Reason::RecoveryPointNotVerified, message));
    }
    None
}

fn progress(facts: &Facts, restore: &RestoreStatus) -> Finding {
    let mut text = format!("the restore is in phase {}", restore.phase);
    if let Some((done, all)) = restore.restored_partitions.zip(restore.partitions) {
        text += &format!(", with {done} of {all} partitions");
    }

    match restore::backup_and_restore_report(facts) {
        _ if facts.cluster.spec.state == ClusterState::Stopped => {
            text += "; set spec.state to Running to continue it"
        }
        None => text += "; waiting for a broker to report its progress",
        Some(_) => {}
    }

    failure(
        facts,
        RESTORED,
        Reason::Restoring,
        text,
        restore::backup_and_restore_report(facts).and_then(|it| it.restore_problem.as_ref()),
    )
}

fn restored(facts: &Facts) -> Option<Finding> {
    let Some(restore) = restore::status(facts) else {
        if facts.cluster.spec.restore.as_ref()?.if_backup_exists {
            return None;
        }
        let message = "spec.restore has no effect, because this cluster was created without it: remove the field, and \
                       restore into a new KafkaCluster with new volumes";
        return Some(Finding::new(false, Reason::RestoreIgnored, message));
    };

    let warning = restore.warning.as_ref().map(|warning| format!(", but {warning}")).unwrap_or_default();
    let complete = format!("the restore is complete{warning}");

    // Only a drill that is told to take the bucket over has a problem after its restore.
    let problem = restore::backup_and_restore_report(facts).and_then(|it| it.restore_problem.as_ref());
    if restore.is_complete() && restore.drill && problem.is_some() {
        let text = "the restore is complete, but has not taken the bucket over".to_owned();
        return Some(failure(facts, RESTORED, Reason::Restoring, text, problem));
    }

    Some(match (restore.is_complete(), restore.drill) {
        (false, _) => progress(facts, &restore),
        (true, true) => Finding::new(true, Reason::RestoreDrill, format!("{complete}; {DRILL}")),
        (true, false) => Finding::new(true, Reason::RestoreComplete, complete),
    })
}

/// Why an unfinished restore keeps the cluster from being ready.
pub(in crate::cluster) fn restore_problem(facts: &Facts) -> Option<Problem> {
    let Finding { reason, message, .. } = progress(facts, &restore::unfinished(facts)?);
    Some(Problem { is_stalled: needs_intervention(reason), ..Problem::transient(reason, message) })
}

/// Those of the two conditions that the cluster has.
pub(in crate::cluster) fn recovery_conditions(facts: &Facts) -> impl Iterator<Item = Condition> {
    let findings = [(BACKUP_READY, makes_backups(facts).then(|| backup(facts))), (RESTORED, restored(facts))];
    findings.into_iter().filter_map(|(kind, it)| {
        Some(it?.condition(kind, &facts.status.conditions, facts.generation, &facts.now))
    })
}
