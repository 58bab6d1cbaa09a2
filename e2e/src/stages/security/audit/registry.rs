//! The events of a schema registry that checks its callers with the brokers.

use std::fs;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::process::Command;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::{ALL_EVENTS, LIMIT, MARK, is_complete};
use crate::harness::broker::Broker;
use crate::harness::broker::audit::{self, has_fields};
use crate::harness::broker::listeners::PASSWORD;
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::process::Process;
use crate::harness::tally::Checks;
use crate::harness::wait::eventually;

const REGISTER: &str = "POST /subjects/orders-value/versions";

/// Returns the registry's audit log.
pub(super) fn run(context: &Context, broker: &Broker, checks: &mut Checks) -> Result<String> {
    let port = Port::reserve()?;
    let properties = broker.volume().file("registry.properties");
    let (events_key, events) = ALL_EVENTS;
    let settings = format!(
        "listeners=http://127.0.0.1:{}\nkafkastore.bootstrap.servers={}\nauthentication.all.listeners=true\n{events_key}={events}\n",
        port.number(),
        broker.bootstrap()
    );
    fs::write(&properties, settings)?;

    let log = broker.volume().file("registry.log");
    let mut registry =
        Process::spawn("registry", Command::new(context.registry()?).arg("--config").arg(properties), &log)?;
    checks.check("the registry's callers", call_registry(&port));
    registry.stop(LIMIT)?;

    let events = audit::events(&fs::read_to_string(log)?)?;
    let requests = Value::from_iter(events.iter().filter(|event| event["class_uid"] == 6003).cloned());
    checks.that(
        "the registry records its writes and denials",
        has_fields(&requests, &expected_events()),
        &requests,
    );
    checks.check("the registry's lines have no gap", is_complete(&events));
    Ok(events.iter().map(|event| format!("{event}\n")).collect())
}

fn call_registry(port: &Port) -> Result<()> {
    eventually("the registry", || request(port, "admin", "GET /subjects", &json!({}), 200))?;

    let schema = json!({"schema": json!({"type": "string", "doc": MARK}).to_string()});
    request(port, "admin", REGISTER, &schema, 200)?;
    // The second registration changes nothing.
    request(port, "admin", REGISTER, &schema, 200)?;
    request(port, "admin", REGISTER, &json!({"schema": r#""int""#}), 409)?;

    let config = json!({"compatibility": "NONE", "defaultMetadata": {"properties": {"key": MARK}}});
    request(port, "admin", "PUT /config/orders-value", &config, 200)?;
    request(port, "guest", "DELETE /subjects/orders-value", &json!({}), 403)?;
    request(port, "admin", "DELETE /subjects/orders-value", &json!({}), 200)
}

fn expected_events() -> Value {
    json!([
        {
            "actor": {"user": {"name": "User:admin"}, "app_name": "deploy"},
            "src_endpoint": {"ip": "127.0.0.1"},
            "api": {"operation": "POST /subjects/{subject}/versions"},
            "resources": [{"type": "subject", "name": "orders-value", "data": {"version 1": {"from": null, "to": "id 1"}}}],
        },
        {"status_id": 2, "status_code": "40901"},
        {"resources": [{"data": {"compatibilityLevel": {"to": "NONE"}, "defaultMetadata": {"to": "[hidden]"}}}]},
        {"metadata": {"log_name": "Denials"}, "actor": {"user": {"name": "User:guest"}}, "activity_id": 4},
        {"status_id": 1, "activity_id": 4, "resources": [{"data": {"soft_deleted_up_to_version": "1"}}]},
    ])
}

fn request(port: &Port, user: &str, method_and_path: &str, body: &Value, expected_status: u16) -> Result<()> {
    let credentials = BASE64_STANDARD.encode(format!("{user}:{PASSWORD}"));
    let body = body.to_string();
    let request = format!(
        "{method_and_path} HTTP/1.0\r\nAuthorization: Basic {credentials}\r\nUser-Agent: deploy\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );

    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port.number()))?;
    stream.set_read_timeout(Some(LIMIT))?;
    stream.write_all(request.as_bytes())?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    ensure!(
        response.starts_with(&format!("HTTP/1.0 {expected_status} ")),
        "{method_and_path} returned: {response}"
    );
    Ok(())
}
