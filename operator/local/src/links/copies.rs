//! Waits until the links have their copies, or report why not.

use std::net::SocketAddr;
use std::time::Duration;

use api::mirror_worker::{Reason, Report, TopicState};
use env::{Env, machine::Machine};
use futures::future::join_all;
use model::Instant;

use super::ReadyLink;

/// How long all links together may take.
const WAIT_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Fills in what each link has achieved by `deadline`, or after [`WAIT_MAX`].
pub(crate) async fn wait_for_copies(env: &Machine, links: &mut [ReadyLink], deadline: Instant) {
    let deadline = deadline.min(env.now() + WAIT_MAX);
    let wait = async |link: &mut ReadyLink| {
        let addresses: Vec<SocketAddr> = link.workers.iter().map(|worker| worker.http).collect();
        let mut report = Report::default();
        let poll = async {
            loop {
                if let Some(fetched) = mirroring::fetch_report(env, addresses.clone(), "").await.report {
                    report = fetched;
                }
                if is_settled(&report) {
                    break;
                }
                env.sleep(POLL_INTERVAL).await;
            }
        };
        env::timeout(env, deadline.saturating_since(env.now()), poll).await;
        link.copies = Some(copy_count(&report));
        link.problems = problems(&report);
    };
    join_all(links.iter_mut().filter(|link| !link.workers.is_empty()).map(wait)).await;
}

/// The topics that have no copy yet or are being promoted, and no problem that says why.
fn pending(report: &Report) -> Vec<&str> {
    let has_problem =
        |name: &String| report.problems.iter().any(|problem| problem.topic.as_ref() == Some(name));
    let pending = report.topics.iter().filter(|(name, topic)| {
        matches!(topic.state, TopicState::Pending | TopicState::Promoting) && !has_problem(name)
    });
    pending.map(|(name, _)| name.as_str()).collect()
}

fn is_settled(report: &Report) -> bool {
    report.problems.iter().any(|problem| problem.topic.is_none())
        || report.is_current && pending(report).is_empty()
}

fn copy_count(report: &Report) -> usize {
    let states = report.topics.values().map(|topic| topic.state);
    states.filter(|state| !matches!(state, TopicState::Pending | TopicState::Failed)).count()
}

/// One line for each reason why copies are missing.
fn problems(report: &Report) -> Vec<String> {
    let mut lines: Vec<String> =
        report.problems.iter().map(|problem| format!("{:?}: {}", problem.reason, problem.message)).collect();
    let empty = report.warnings.iter().filter(|warning| warning.reason == Reason::NoTopics);
    lines.extend(empty.map(|warning| format!("{:?}: {}", warning.reason, warning.message)));

    if !is_settled(report) {
        let what = match pending(report)[..] {
            [] => "the workers have not compared the topics yet".to_owned(),
            [name] => format!("topic {name} has no copy yet, or is being promoted"),
            [name, ref others @ ..] => {
                format!("topic {name} and {} more have no copy yet, or are being promoted", others.len())
            }
        };
        lines.push(format!("{what}; the link keeps running, and 'ottla mirror status' shows its progress"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use api::mirror_worker::{Problem, TopicReport};

    use super::*;

    #[test]
    fn the_wait_ends_when_every_topic_has_a_copy_or_a_reason() {
        for (is_current, state, problem, expected, line) in [
            (true, TopicState::Mirroring, None, true, ""),
            (false, TopicState::Mirroring, None, false, "the workers have not"),
            (true, TopicState::Pending, None, false, "topic t has no copy"),
            (true, TopicState::Pending, Some(Some("other")), false, "topic t has no copy"),
            (true, TopicState::Pending, Some(Some("t")), true, "TargetRefused: why"),
            (false, TopicState::Pending, Some(None), true, "TargetRefused: why"),
        ] {
            let problem = problem.map(|topic: Option<&str>| Problem {
                reason: Reason::TargetRefused,
                topic: topic.map(str::to_owned),
                partition: None,
                message: "why".to_owned(),
            });
            let topics = [("t".to_owned(), TopicReport { state, ..TopicReport::default() })].into();
            let report =
                Report { is_current, topics, problems: Vec::from_iter(problem), ..Report::default() };
            assert_eq!(is_settled(&report), expected, "{report:?}");
            assert!(problems(&report).pop().unwrap_or_default().starts_with(line), "{report:?}");
        }
    }
}
