//! Plans and statuses of a connector over time.

use api::ConnectorState::{Paused, Running, Stopped};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::*;
use crate::Reason;

const WORKER: &str = "w-0:8083";

struct Case {
    connector: ManagedConnector,
    workers: Workers,
    live: Option<Live>,
    second: i64,
}

impl Case {
    /// A resource without a status, whose connector runs with two tasks.
    fn new() -> Self {
        let resource = json!({
            "apiVersion": api::API_VERSION, "kind": "KafkaConnector", "metadata": {"name": "orders"},
            "spec": {"connect": "cdc", "class": "A", "config": {"port": 5432, "on": true, "password": "${secret:/secrets/db:pw}"}},
        });
        let connector = ManagedConnector::declared(&serde_json::from_value(resource).unwrap());
        let workers = Workers {
            ready: [WORKER.to_owned()].into(),
            secrets: [("db".to_owned(), Some(["pw".to_owned()].into())), ("new".to_owned(), None)].into(),
            secrets_directory: "/secrets".to_owned(),
            user: Some("app".to_owned()),
            ..Workers::default()
        };

        let config = json!({
            "name": "orders", "connector.class": "A", "tasks.max": "1", "ottla.owner": "KafkaConnector/orders",
            "port": "5432", "on": "true", "password": "${secret:/secrets/db:pw}",
        });
        let live =
            serde_json::from_value(json!({"info": {"name": "orders", "config": config, "type": "source"}}))
                .unwrap();
        let mut case = Self { connector, workers, live, second: 0 };
        case.report("RUNNING", &["RUNNING"; 2], "");
        case
    }

    fn ready() -> Self {
        let mut case = Self::new();
        assert_eq!(case.after(0), (vec![], Reason::ConnectorChanging));
        assert_eq!(case.after(10), (vec![], Reason::Ready));
        case
    }

    fn live(&mut self) -> &mut Live {
        self.live.as_mut().unwrap()
    }

    fn report(&mut self, state: &str, tasks: &[&str], trace: &str) {
        let instance = |(id, state): (i32, &&str)| Instance {
            id,
            state: (*state).to_owned(),
            worker_id: Some(WORKER.to_owned()),
            trace: (*state == "FAILED").then(|| trace.to_owned()),
        };
        self.live().info.tasks = vec![serde::de::IgnoredAny; tasks.len()];
        self.live().status = Some(LiveStatus {
            connector: instance((0, &state)),
            tasks: (0..).zip(tasks).map(instance).collect(),
        });
    }

    fn edit(&mut self) -> &mut KafkaConnectorSpec {
        self.connector.generation += 1;
        &mut self.connector.spec
    }

    fn set(&mut self, key: &str, value: &str) {
        self.edit().config.insert(key.to_owned(), serde_json::from_value(Value::from(value)).unwrap());
    }

    fn after(&mut self, seconds: i64) -> (Vec<Step>, Reason) {
        self.second += seconds;
        let now = Timestamp::from_second(self.second).unwrap();
        let plan = self.connector.plan(self.live.as_ref(), &self.workers, now);
        let outcome = self.connector.outcome(self.live.as_ref(), &self.workers, &plan, None, now);
        self.connector.status = outcome.status;
        (plan.steps, outcome.verdict.reason)
    }

    fn status(&self) -> String {
        json!(self.connector.status).to_string()
    }
}

#[test]
fn an_unchanged_connector_gets_no_request_and_keeps_its_status() {
    let mut case = Case::ready();
    let before = case.status();
    assert_eq!(case.after(1000), (vec![], Reason::Ready));
    assert_eq!(case.status(), before);
    case.live = None;
    assert_eq!(case.after(10), (vec![Step::Create], Reason::ConnectorChanging));
}

#[test]
fn states_just_after_a_change_are_not_believed() {
    let mut case = Case::ready();
    case.set("port", "1");
    assert_eq!(case.after(1), (vec![Step::Configure], Reason::ConnectorChanging));
    assert_eq!(case.after(3), (vec![], Reason::ConnectorChanging));
}

#[test]
fn ready_needs_every_task_on_a_worker_that_runs() {
    let mut case = Case::ready();
    case.workers.recent = std::mem::take(&mut case.workers.ready);
    assert_eq!(case.after(10).1, Reason::ConnectorChanging);
    assert_eq!(case.connector.status.running_tasks, Some(0));

    case.workers.ready = case.workers.recent.clone();
    assert_eq!(case.after(10).1, Reason::ConnectorChanging, "it is back, but has no tasks yet");
    case.workers.recent.clear();
    assert_eq!(case.after(10).1, Reason::Ready);

    case.live().status.as_mut().unwrap().tasks.pop();
    assert_eq!(case.after(10).1, Reason::ConnectorChanging);
    case.report("RUNNING", &[], "");
    assert_eq!(case.after(10).1, Reason::NoTasks);
}

#[test]
fn restarts_back_off_until_the_connector_has_recovered() {
    let mut case = Case::ready();
    case.report("RUNNING", &["RUNNING", "FAILED"], "x");
    let restarts = (0..1000).filter(|_| {
        let (steps, reason) = case.after(1);
        assert_eq!(reason, Reason::ConnectorFailed);
        steps == [Step::RestartFailed]
    });
    assert_eq!(restarts.collect::<Vec<_>>(), [0, 10, 30, 70, 150, 310, 610, 910]);

    case.report("RUNNING", &["RUNNING"], "");
    assert_eq!((case.after(10).1, case.connector.status.restarts), (Reason::Ready, Some(8)));
    assert_eq!((case.after(600).1, case.connector.status.restarts), (Reason::Ready, None));

    case.connector.spec.auto_restart = false;
    case.report("FAILED", &[], "x");
    assert_eq!(case.after(10), (vec![], Reason::ConnectorFailed));
}

#[test]
fn a_clock_that_steps_back_does_not_postpone_a_restart() {
    let mut case = Case::ready();
    case.report("RUNNING", &["FAILED"], "x");
    assert_eq!(case.after(1).0, [Step::RestartFailed]);
    assert_eq!(case.after(-3600).0, [Step::RestartFailed]);
    assert_eq!(case.after(1).0, []);
}

#[test]
fn a_failed_connector_with_an_invalid_config_can_be_stopped() {
    let mut case = Case::ready();
    case.report("FAILED", &["FAILED"], "x");
    case.set("password", "${secret:/secrets/other:pw}");
    case.edit().state = Stopped;
    assert_eq!(case.after(1).0, [Step::Set(Stopped)]);
    case.report("STOPPED", &[], "");
    case.edit().state = Running;
    assert_eq!(case.after(1).0, []);
    case.set("password", "");
    assert_eq!(case.after(1).0, [Step::Configure, Step::Set(Running)]);
}

#[test]
fn paused_and_stopped_are_neither_stalled_nor_reconciling() {
    for (state, reported, tasks) in [(Paused, "PAUSED", &["PAUSED"][..]), (Stopped, "STOPPED", &[])] {
        let mut case = Case::ready();
        case.edit().state = state;
        assert_eq!(case.after(1).0, [Step::Set(state)]);
        case.report(reported, tasks, "");
        assert_eq!(case.after(10).0, []);
        let conditions =
            case.connector.status.conditions.iter().map(|it| format!("{}={}", it.kind, it.status));
        assert_eq!(conditions.collect::<Vec<_>>(), ["Ready=False", "Paused=True"]);
    }
}

#[test]
fn a_foreign_connector_changes_only_when_it_is_adopted() {
    let mut case = Case::new();
    case.live().info.config.insert(OWNER_KEY.to_owned(), Some("KafkaConnector/copied".to_owned()));
    case.edit().state = Stopped;
    assert_eq!(case.after(0), (vec![], Reason::ConnectorExists));
    assert_eq!(case.connector.status.connector_name, None);
    case.edit().adopt = true;
    assert_eq!(case.after(1).0, [Step::Set(Stopped), Step::Configure]);
}

#[test]
fn a_placeholder_that_cannot_be_resolved_is_named_and_not_sent() {
    for (value, expected) in [
        ("${secret:/secrets/other:pw}", "cannot read Secret 'other'"),
        ("a${secret:/secrets/db:pw}${secret:/secrets/db:user}", "no key 'user'"),
        ("${secret:/secrets/new:pw}", "until every worker has Secret 'new'"),
        ("${secret:db:pw}", "write the placeholder"),
        ("${secret:/secrets/db:pw", "write the placeholder"),
    ] {
        let mut case = Case::ready();
        case.set("url", value);
        assert_eq!(case.after(1).0, []);
        assert!(case.status().contains(expected), "{}", case.status());
    }
}

#[test]
fn an_error_has_its_root_cause_and_names_a_missing_right() {
    let trace = "a.b.ConnectException: send failed\n\tat a.B.c(B.java:1)\nCaused by: a.TopicAuthorizationException: \
                 Not authorized to access topics: [shop.orders]\n\t... 3 more\n";
    let expected = "ConnectException: send failed; caused by TopicAuthorizationException: Not authorized to access topics: [shop.orders]";
    assert_eq!(summary(trace), expected);
    let mut case = Case::ready();
    case.report("RUNNING", &["FAILED"], trace);
    assert_eq!(case.after(1).1, Reason::MissingRights);
    assert!(case.status().contains("on topic 'shop.orders' to spec.authorization.acls of KafkaUser 'app'"));
}

#[test]
fn no_password_reaches_the_status_even_after_its_rotation() {
    let mut case = Case::ready();
    case.workers.redactor.add("zq 1/é\n");
    case.connector.status.password_keys = vec!["pin".to_owned()];

    for (key, value) in [
        ("pin", "zq2"),
        ("api.key", "zq3"),
        ("url", "db://me:zq4@host/x"),
        ("sasl.jaas.config", "M password=\"zq 5\";"),
    ] {
        case.set(key, value);
    }

    let trace = "zq 1/é zq+1%2F%C3%A9 zq2 ZQ3 zq4 zq 5 jdbc:x://h?password=zq6&ssl=on https://a:zq@zq7@h jdbc:oracle:thin:a/zq8@h:1";
    case.report("FAILED", &["FAILED"], trace);
    for _ in 0..2 {
        case.after(1);
        assert!(
            case.status().contains("&ssl=on") && !case.status().to_lowercase().contains("zq"),
            "{}",
            case.status()
        );
        case.workers.redactor = Redactor::default();
    }

    assert_eq!(case.connector.status.warnings.len(), 4);
}

#[test]
fn placeholders_and_addresses_are_no_passwords() {
    for text in [
        "db://me:${secret:/secrets/db:pw}@host",
        "M password=\"${secret:/secrets/db:pw}\";",
        "db://${env:USER}:${env:PW}@host",
        "jdbc:sqlserver://host:1433;user=me@corp",
        "http://host:80?mail=me@corp",
    ] {
        assert_eq!(Redactor::default().redact(text), text);
    }
}

#[test]
fn properties_files_and_tokens_are_hidden_but_no_user_name() {
    let data = [("user", "connect"), ("db.properties", "db_user=connect\ndb_pass=zq11")];
    let data = data.map(|(key, value)| (key.to_owned(), value.into())).into();
    let mut redactor = Redactor::default();
    redactor.add_secret(&crate::objects::secret::Secret { data, ..Default::default() });
    let redacted = redactor.redact("ConnectException: zq11, Authorization: Bearer zq22");
    assert_eq!(redacted, "ConnectException: [hidden], Authorization: Bearer [hidden]");
}

#[test]
fn a_placeholder_of_an_unknown_provider_causes_a_warning() {
    let mut case = Case::ready();
    case.workers.providers.insert("env".to_owned());
    case.set("a", "${env:A}-${topic}");
    case.set("b", "${secrets:db:password}");
    case.after(1);
    assert!(matches!(&case.connector.status.warnings[..], [only] if only.starts_with("spec.config.b ")));
}

#[test]
fn each_value_of_the_annotation_restarts_once() {
    let mut case = Case::ready();
    for (value, step) in [
        ("2026-06-01T10:00:00Z", Step::Restart(RestartScope::All)),
        ("failed:1", Step::Restart(RestartScope::Failed)),
        ("task-1:again", Step::Restart(RestartScope::Task(1))),
        ("task-2", Step::SkipRestart(RestartScope::Task(2))),
    ] {
        case.connector.request = Some(value.to_owned());
        assert_eq!(case.after(10), (vec![step], Reason::ConnectorChanging));

        // A GitOps tool may remove the annotation, and add it again.
        for request in [Some(value), None, Some(value)] {
            case.connector.request = request.map(str::to_owned);
            assert_eq!(case.after(10), (vec![], Reason::Ready));
        }
    }
}

#[test]
fn a_request_does_not_restart_a_new_or_stopped_connector() {
    let mut case = Case::new();
    let created = case.live.take();
    case.connector.request = Some("1".to_owned());
    assert_eq!(case.after(0).0, [Step::Create]);
    case.live = created;
    assert_eq!(case.after(10), (vec![], Reason::Ready));

    case.edit().state = Stopped;
    case.report("STOPPED", &[], "");
    case.connector.request = Some("2".to_owned());
    assert_eq!(case.after(10).0, [Step::SkipRestart(RestartScope::All)]);
}

#[test]
fn only_an_existing_connector_selects_the_workers() {
    let mut case = Case::ready();
    assert!(case.status().contains(r#""ottla.dev/connect=cdc,ottla.dev/connector="#));

    case.connector.status.selector = Some("ottla.dev/connect=cdc".to_owned());
    case.after(10);
    assert_eq!(case.connector.status.selector.as_deref(), Some("ottla.dev/connect=cdc"));
}
