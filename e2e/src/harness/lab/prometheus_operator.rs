//! The CRDs of the Prometheus Operator, which the chart's monitoring objects need.

use anyhow::Result;

use crate::harness::lab::Lab;
use crate::harness::toolchains::go;

const PROMETHEUS_OPERATOR: &str = "github.com/prometheus-operator/prometheus-operator@v0.85.0";

pub fn install_prometheus_crds(lab: &Lab) -> Result<()> {
    let crds = go::module(PROMETHEUS_OPERATOR)?.join("example/prometheus-operator-crd");
    for plural in ["podmonitors", "prometheusrules"] {
        let file = crds.join(format!("monitoring.coreos.com_{plural}.yaml"));
        lab.kubectl(&["apply", "--server-side", "-f", &file.display().to_string()])?;
        lab.wait(&format!("crd/{plural}.monitoring.coreos.com"), "condition=Established")?;
    }
    Ok(())
}
