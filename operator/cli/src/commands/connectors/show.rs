//! `list`, `describe` and `plugins`.

use admin::objects::text;
use plan::kinds::connectors::{Config, Instance, Live, summary};
use serde_json::json;

use super::Query;
use super::target::Session;
use crate::terminal::failure::{self, CommandError, CommandResult};
use crate::terminal::output::{self, Format, Row, View};

/// Text from the workers on one line, safe for a terminal.
pub fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

fn view(rows: Vec<Row>) -> View {
    View {
        kind: "Connector",
        columns: &["NAME", "CONNECT", "TYPE", "STATE", "TASKS", "FAILED"],
        wide_columns: &["MANAGED", "CLASS"],
        rows,
    }
}

fn row(session: &Session, live: &Live) -> Row {
    let name = &live.info.name;
    let tasks = live.tasks();
    let class = live.config().remove("connector.class");
    let [running, failed] =
        ["RUNNING", "FAILED"].map(|state| tasks.iter().filter(|it| it.state == state).count());
    let cells = [
        name,
        &session.name,
        live.info.kind.as_deref().unwrap_or("-"),
        live.state(),
        &format!("{running}/{}", tasks.len()),
        &failed.to_string(),
        &live.is_managed().to_string(),
        class.as_deref().unwrap_or("-"),
    ];

    let json = json!({
        "name": name, "connect": session.name, "type": live.info.kind, "class": class, "managed": live.is_managed(),
        "state": live.state(), "taskCount": tasks.len(), "runningTasks": running, "failedTasks": failed,
    });
    Row { name: printable(name), cells: cells.map(printable).into(), json }
}

/// Prints the rows of the workers that responded, and then fails if any did not.
fn print_all(mut view: View, results: Vec<Result<Vec<Row>, CommandError>>, query: &Query) -> CommandResult {
    let count = results.len();
    let mut failures = Vec::new();
    for result in results {
        view.rows.extend(result.map_err(|failure| failures.push(failure)).unwrap_or_default());
    }
    if failures.len() < count {
        output::print(&view, query.output)?;
    }
    let last = failures.pop();
    failures.iter().for_each(failure::print);
    last.map_or(Ok(0), Err)
}

pub async fn list(query: &Query) -> CommandResult {
    let mut results = Vec::new();
    for session in query.target.sessions().await? {
        results.push(async { connector_rows(&session?).await }.await);
    }
    print_all(view(Vec::new()), results, query)
}

async fn connector_rows(session: &Session) -> Result<Vec<Row>, CommandError> {
    let mut listed = session.call(|| session.client.list()).await?;
    for name in session.call(|| session.client.names()).await? {
        if !listed.contains_key(&name) {
            listed.extend(session.call(|| session.client.get(&name)).await?.map(|live| (name, live)));
        }
    }
    listed.values_mut().for_each(|live| session.mark_lost(live));
    Ok(listed.values().map(|live| row(session, live)).collect())
}

pub async fn describe(name: &str, has_traces: bool, query: &Query) -> CommandResult {
    let (session, mut live) = query.target.find(name).await?;
    session.mark_lost(&mut live);
    let described = |it: &Instance| {
        let trace = it.trace.as_ref().map(|trace| session.redactor.redact(trace));
        let error = trace.map(|trace| if has_traces { trace } else { summary(&trace) });
        json!({"id": it.id, "state": it.state, "worker": it.worker_id, "error": error})
    };

    let connector = live.status.as_ref().map(|status| described(&status.connector)).unwrap_or_default();
    let tasks: Vec<_> = live.tasks().iter().map(described).collect();
    let config: Config =
        live.config().into_iter().map(|(key, value)| (key, session.redactor.redact(&value))).collect();
    let mut row = row(&session, &live);
    for (key, value) in [
        ("worker", &connector["worker"]),
        ("error", &connector["error"]),
        ("tasks", &json!(tasks)),
        ("config", &json!(config)),
    ] {
        row.json[key] = value.clone();
    }

    output::print(&view(vec![row]), query.output)?;
    if matches!(query.output.output, Format::Table | Format::Wide) {
        let mut lines = vec![String::new()];
        let connector = live.status.as_ref().map(|_| ("connector".to_owned(), &connector));
        for (label, part) in
            connector.into_iter().chain(tasks.iter().map(|task| (format!("task {}", task["id"]), task)))
        {
            lines.push(format!(
                "{label:<12}{:<13}{}",
                text(&part["state"]),
                part["worker"].as_str().unwrap_or("-")
            ));
            lines.extend(part["error"].as_str().unwrap_or_default().lines().map(|line| format!("  {line}")));
        }

        lines.push(String::new());
        lines.extend(config.iter().map(|(key, value)| format!("{key}={value}")));
        output::write(&lines.iter().map(|line| printable(line) + "\n").collect::<String>())?;
    }

    Ok(if live.has("FAILED") { failure::DIFFERENT } else { 0 })
}

pub async fn plugins(all: bool, query: &Query) -> CommandResult {
    let mut results = Vec::new();
    for session in query.target.sessions().await? {
        results.push(async { plugin_rows(&session?, all).await }.await);
    }
    let columns = &["CLASS", "CONNECT", "TYPE", "VERSION"];
    print_all(View { kind: "ConnectPlugin", columns, wide_columns: &[], rows: Vec::new() }, results, query)
}

async fn plugin_rows(session: &Session, all: bool) -> Result<Vec<Row>, CommandError> {
    let plugins = session.call(|| session.client.plugins(all)).await?;
    let rows = plugins.iter().map(|it| Row {
        name: printable(&it.class),
        cells: [&it.class, &session.name, &it.kind, it.version.as_deref().unwrap_or("-")]
            .map(printable)
            .into(),
        json: json!({"class": it.class, "connect": session.name, "type": it.kind, "version": it.version}),
    });
    Ok(rows.collect())
}
