//! The objects for OpenShift and cert-manager. Neither runs here: CRDs stand in for their APIs, the scenario assigns hosts
//! and admits Routes, and no client connects.

use anyhow::{Result, ensure};
use serde_json::json;

use super::cluster::{containers, manifest, wait_reason};
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::secure::CERTIFICATE_CRD;

const ROUTES: [&str; 2] = ["c-external-bootstrap", "c-external-0"];
const HOSTS: &str = "bootstrap: {host: k.test}, advertised: {host: 'k{nodeId}.test'}";

/// As in OpenShift, the operator cannot change a host.
const ROUTE_CRD: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: routes.route.openshift.io}
spec:
  group: route.openshift.io
  scope: Namespaced
  names: {kind: Route, plural: routes}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [to, tls]
            properties:
              host: {type: string, x-kubernetes-validations: [{rule: self == oldSelf}]}
              to: {type: object, properties: {kind: {type: string}, name: {type: string}, weight: {type: integer, default: 100}}}
              port: {type: object, properties: {targetPort: {x-kubernetes-int-or-string: true}}}
              tls: {type: object, properties: {termination: {type: string, enum: [passthrough]}}}
";

pub fn run(lab: &Lab) -> Result<()> {
    lab.apply(&manifest(1, "type: route", ""))?;
    wait_reason(lab, "RouteApiMissing")?;
    lab.apply(ROUTE_CRD)?;
    wait_reason(lab, "WaitingForRouter")?;

    assigned_hosts(lab)?;
    let before = containers(lab)?;
    given_hosts(lab)?;
    passthrough_ingress(lab)?;
    certificate_subject(lab)?;
    ensure!(containers(lab)? == before, "a container has restarted{}", lab.describe());
    Ok(())
}

fn assigned_hosts(lab: &Lab) -> Result<()> {
    for name in ROUTES {
        let patch = json!({"spec": {"host": format!("{name}.apps.test")}});
        lab.kubectl(&["patch", &route(name), "--type=merge", "-p", &patch.to_string()])?;
    }
    admit(lab, "True", "")?;
    ensure_addresses(lab, "c-external-bootstrap.apps.test:443", "c-external-0.apps.test:443")
}

fn given_hosts(lab: &Lab) -> Result<()> {
    lab.apply(&manifest(1, &format!("type: route, {HOSTS}"), ""))?;
    wait_reason(lab, "WaitingForRouter")?;
    lab.wait(&route(ROUTES[1]), "jsonpath={.spec.host}=k0.test")?;

    admit(lab, "False", "HostAlreadyClaimed")?;
    wait_reason(lab, "RouteNotAdmitted")?;
    admit(lab, "True", "")?;
    ensure_addresses(lab, "k.test:443", "k0.test:443")
}

fn passthrough_ingress(lab: &Lab) -> Result<()> {
    let ingress = "ingress: {annotations: {route.openshift.io/termination: passthrough}}";
    lab.apply(&manifest(1, &format!("type: ingress, {HOSTS}, {ingress}"), ""))?;
    wait_reason(lab, "Ready")?;

    let spec = &lab.get("ingress/c-external-0")?["spec"];
    let path = &spec["rules"][0]["http"]["paths"][0];
    let is_accepted =
        path["path"].is_null() && path["pathType"] == "ImplementationSpecific" && spec["tls"] == json!([{}]);
    ensure!(is_accepted, "OpenShift makes no Route of {spec}");
    ensure!(lab.find(&route(ROUTES[1]))?.is_none(), "the Route of the previous type is still there");
    Ok(())
}

fn certificate_subject(lab: &Lab) -> Result<()> {
    lab.apply(CERTIFICATE_CRD)?;
    lab.wait("crd/certificates.cert-manager.io", "condition=Established")?;
    let certificate = "certificate: {issuerRef: {name: vault}, subject: {organizations: [Example]}}";
    lab.apply(&manifest(1, &format!("type: ingress, {HOSTS}, {certificate}"), ""))?;
    wait_reason(lab, "WaitingForCertificate")?;

    let spec = &lab.get("certificates.cert-manager.io/c-external-tls")?["spec"];
    ensure!(
        spec["commonName"] == "k.test" && spec["subject"]["organizations"][0] == "Example",
        "unexpected subject in {spec}"
    );
    Ok(())
}

fn admit(lab: &Lab, status: &str, reason: &str) -> Result<()> {
    let conditions = [json!({"type": "Admitted", "status": status, "reason": reason})];
    let patch =
        json!({"status": {"ingress": [{"routerName": "default", "conditions": conditions}]}}).to_string();
    for name in ROUTES {
        lab.kubectl(&["patch", &route(name), "--subresource=status", "--type=merge", "-p", &patch])?;
    }
    Ok(())
}

fn ensure_addresses(lab: &Lab, bootstrap: &str, broker: &str) -> Result<()> {
    let listener = &wait_reason(lab, "Ready")?["status"]["listeners"][1];
    ensure!(
        listener["bootstrap"] == bootstrap && listener["missingNames"].is_null(),
        "expected {bootstrap} and no missing names in {listener}"
    );

    let pod = lab.get("pod/c-nodes-0")?;
    let placement = text(&pod, "/metadata/annotations/ottla.dev~1placement");
    ensure!(placement.contains(broker), "expected {broker} in {placement}");
    Ok(())
}

fn route(name: &str) -> String {
    format!("routes.route.openshift.io/{name}")
}
