//! The software bill of materials in CycloneDX, with the components of `cargo-sbom`.
//!
//! It has neither a time nor a serial number, so that the same sources give the same packages.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::platform::Library;
use super::{CrateId, id_of, tool};
use crate::harness::context::Context;
use crate::harness::packaging::dist::VERSION;
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;

pub fn document(context: &Context, linked: &BTreeSet<CrateId>, libraries: &[Library]) -> Result<String> {
    let mut sbom = tool(context, "cargo-sbom", "0.10.0", &[])?;
    sbom.args(["--output-format", "cyclone_dx_json_1_6"]);
    let output = process::run("cargo-sbom", &mut sbom, BUILD_LIMIT)?.success("cargo-sbom")?;
    let workspace: Value = serde_json::from_str(&output.stdout)?;

    let known = workspace["components"].as_array().context("cargo-sbom lists no components")?;
    let known: BTreeMap<CrateId, &Value> =
        known.iter().map(|component| (id_of(component), component)).collect();

    let mut components = Vec::new();
    for id in linked {
        let component = known.get(id).with_context(|| format!("cargo-sbom does not list {id:?}"))?;
        components.push(Value::clone(component));
    }
    for Library { name, version, licence, .. } in libraries {
        components.push(json!({"type": "library", "name": name, "version": version, "licenses": [{"expression": licence}]}));
    }

    let ottla = json!({"type": "application", "name": "ottla", "version": VERSION, "licenses": [{"expression": "Apache-2.0"}]});
    let document = json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {"component": ottla},
        "components": components,
    });
    Ok(serde_json::to_string_pretty(&document)?)
}
