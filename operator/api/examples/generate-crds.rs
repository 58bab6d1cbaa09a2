//! Generates `crds/` from the types: `cargo run --example generate-crds`.

use std::path::Path;

use anyhow::Context;

fn main() -> anyhow::Result<()> {
    let dir =
        Path::new(&std::env::var("CARGO_MANIFEST_DIR").context("run this with cargo")?).join("../../crds");
    std::fs::create_dir_all(&dir)?;

    for crd in ottla_api::crds() {
        let name = crd["metadata"]["name"].as_str().unwrap_or_default();
        let text = format!(
            "# Generated from the types in operator/api: cargo run --example generate-crds\n{}",
            ottla_api::to_yaml(&crd)?
        );
        std::fs::write(dir.join(format!("{name}.yaml")), text)?;
    }
    Ok(())
}
