//! `KafkaSchema` under `ottla up`, and `ottla schemas check -f`.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use super::LIMIT;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::up::Up;

/// Edits the example, in which `orders-value` refers to `money`. Each start does what the check has predicted.
pub(super) fn lifecycle(context: &Context) -> Result<()> {
    let dir = context.scratch("schemas")?;
    let first = std::fs::read_to_string(context.root().join("examples/schemas.yaml"))?;
    let widened = first.replace("\"int\"", "\"long\"");
    let broken = widened.replace(r#""id", "type": "long""#, r#""id", "type": "string""#);
    let up = start(context, &dir, &first)?;
    expect(&up, "/schemas", ["money 1 Ready", "orders-value 1 Ready"])?;
    for (manifest, exit, shown) in [
        (&first, 0, "orders-value: already registered as version 1"),
        (&widened, 0, "orders-value: compatible; it would be version 2"),
        (&first.replace("money", "price"), 0, "price: a new subject"),
        (&first.replace("\"int\"", "\"string\""), 3, "money: incompatible"),
        (&broken, 3, "TYPE_MISMATCH"),
        (&broken.replace("BACKWARD_TRANSITIVE", "NONE"), 0, "orders-value: compatible"),
        (&first.replace("\"int\"", "\"integer\""), 3, "not a valid AVRO schema"),
        (
            &first.replace("subject: money", "subject: money, version: 2"),
            3,
            "no version 2 of subject 'money'",
        ),
        (&first.replace("subject: money", "subject: orders-value"), 3, "leads back"),
        (&first.replace("schema: |", "schema:"), 1, "write '|' after the key"),
        (&first.replace("name: money", "name: orders-value"), 1, "a second KafkaSchema"),
    ] {
        let check = Ottla::new(context)?.words("schemas check -f -").input(manifest);
        let output =
            check.args(["--schema-registry", &up.text("/schemaRegistry/url")?]).limit(LIMIT).output()?;
        let text = output.text();
        ensure!(
            output.status.code() == Some(exit) && text.contains(shown),
            "not {exit} with '{shown}': {text}"
        );
    }
    up.stop(Signal::INT)?;

    let refusal = start(context, &dir, &broken).err().context("an incompatible schema was accepted")?;
    ensure!(format!("{refusal:#}").contains("TYPE_MISMATCH"), "{refusal:#}");

    let up = start(context, &dir, &first.replace("compatibility: BACKWARD_TRANSITIVE", ""))?;
    expect(&up, "/schemas", ["money 1 OlderVersion", "orders-value 2 Ready"])?;
    let url = up.text("/schemaRegistry/url")?;
    let level =
        up.ottla(&["schemas", "compatibility", "orders-value", "--schema-registry", &url], "")?.stdout;
    ensure!(
        level.contains("BACKWARD") && !level.contains("TRANSITIVE"),
        "the level was not removed: {level}"
    );
    up.stop(Signal::INT)
}

/// The link has nothing to copy, so the standby's registry itself would take the write.
pub(super) fn standby(context: &Context) -> Result<()> {
    let dir = context.scratch("schemas")?;
    let clusters = std::fs::read_to_string(context.root().join("e2e/programs/registry/standby.yaml"))?;
    let secured = "type: internal, tls: true, authentication: {type: scram-sha-512}";
    let manifest = clusters.replace("type: internal", secured)
        + "---\n{apiVersion: ottla.dev/v1alpha1, kind: KafkaSchema, metadata: {name: any}, \
           spec: {cluster: standby, type: JSON, schema: '{}'}}\n";
    for (state, expected) in [("Mirroring", "any null RegistryReadOnly"), ("FailedOver", "any 1 Ready")] {
        let up = start(context, &dir, &manifest.replace("Mirroring", state))?;
        expect(&up, "/clusters/1/schemas", [expected])?;
        up.stop(Signal::INT)?;
    }
    Ok(())
}

fn start(context: &Context, dir: &Path, manifest: &str) -> Result<Up> {
    let file = dir.join("cluster.yaml");
    std::fs::write(&file, manifest)?;
    Up::start(context, &file, &dir.join("data"))
}

/// Checks the subject, version and reason of each schema in a list of the summary.
fn expect<const N: usize>(up: &Up, list: &str, expected: [&str; N]) -> Result<()> {
    for (index, expected) in expected.into_iter().enumerate() {
        let field = |name: &str| up.text(&format!("{list}/{index}/{name}"));
        let found = [field("subject")?, field("version")?, field("reason")?].join(" ");
        ensure!(found == expected, "the summary has '{found}', not '{expected}'");
    }
    Ok(())
}
