//! The chart and the examples as GitOps tools use them.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{apply_twice, file};
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::packaging::dist;
use crate::harness::{wait, yaml};

fn documents(yaml: &str) -> Result<Vec<Value>> {
    Ok(yaml::documents(yaml)?.into_iter().filter(Value::is_object).collect())
}

pub fn fleet(lab: &Lab) -> Result<()> {
    let root = lab.context.root();
    let examples = lab.context.root().join("examples/gitops");
    for (environment, replicas) in [("development", 1), ("staging", 3), ("production", 3)] {
        let dir = examples.join("fleet").join(environment);
        let namespace = format!("kafka-{environment}");
        // A dry run does not create the namespace of the other objects.
        lab.kubectl(&["create", "namespace", &namespace])?;
        let arguments =
            ["apply", "--server-side", "--dry-run=server", "-o", "json", "-k", &dir.display().to_string()];
        let list: Value = serde_json::from_str(&lab.in_namespace(&namespace).kubectl(&arguments)?)?;
        let pool = &list["items"][1]["spec"]["pools"][0];
        ensure!(pool["replicas"] == replicas && pool["roles"] == json!(["broker", "controller"]), "{list}");
    }

    for example in ["argocd/applications.yaml", "flux/ottla.yaml"] {
        for object in documents(&fs::read_to_string(examples.join(example))?)? {
            let paths = [
                "/spec/source/path",
                "/spec/template/spec/source/path",
                "/spec/chart/spec/chart",
                "/spec/path",
            ];
            for path in paths.map(|pointer| text(&object, pointer).replace("{{environment}}", "staging")) {
                ensure!(root.join(&path).is_dir(), "{example} names {path}, which does not exist");
            }

            let values = object.pointer("/spec/values").or(object.pointer("/spec/source/helm/valuesObject"));
            if let Some(values) = values {
                // Only the packaged chart knows the tag that the install guide pushes.
                let version = concat!(env!("CARGO_PKG_VERSION"), "-");
                ensure!(
                    text(values, "/image/tag").starts_with(version),
                    "{example} needs image.tag: {version}HASH"
                );
                lab.helm(&["template", "ottla", &lab.chart(), "--values", &file(lab, &values.to_string())?])?;
            }
        }
    }

    lab.kubectl(&["create", "configmap", "argocd-cm"])?;
    let patch = examples.join("argocd/health-checks.yaml").display().to_string();
    lab.kubectl(&["patch", "configmap", "argocd-cm", "--patch-file", &patch])?;

    let data = lab.get("configmap/argocd-cm")?["data"].take();
    ensure!(data == documents(&fs::read_to_string(&patch)?)?[0]["data"], "argocd-cm has {data}");
    Ok(())
}

pub fn subchart(lab: &Lab) -> Result<()> {
    let parent = lab.context.scratch("parent")?;
    fs::create_dir(parent.join("charts"))?;
    dist::package_chart(lab.context, env!("CARGO_PKG_VERSION"), &parent.join("charts"))?;
    let dependencies = ["blue", "greenOperator"]
        .map(|alias| json!({"name": "ottla", "version": "*", "alias": alias, "condition": format!("{alias}.enabled")}));
    let chart =
        json!({"apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": dependencies});
    fs::write(parent.join("Chart.yaml"), chart.to_string())?;
    let values = json!({"global": {"team": "a"}, "blue": {"enabled": true}, "greenOperator": {"crds": {"enabled": false}}});
    fs::write(parent.join("values.yaml"), values.to_string())?;
    let render =
        |values: &str| lab.helm(&["template", "platform", &parent.display().to_string(), "--set", values]);

    let both = render("greenOperator.enabled=true")?;
    let objects = documents(&both)?;
    let mut names = BTreeSet::new();
    for object in &objects {
        let name = format!("{}/{}", text(object, "/kind"), text(object, "/metadata/name"));
        ensure!(names.insert(name.clone()), "two objects are named {name}");
    }
    ensure!(
        names.contains("Deployment/platform-blue") && names.contains("Deployment/platform-greenoperator"),
        "{names:?}"
    );
    let selectors =
        objects.iter().filter(|one| one["kind"] == "Service").map(|one| one["spec"]["selector"].to_string());
    ensure!(selectors.collect::<BTreeSet<_>>().len() == 2, "the Services select the same pods");
    lab.kubectl(&["apply", "--dry-run=server", "-f", &file(lab, &both)?])?;
    let none = documents(&render("blue.enabled=false,greenOperator.enabled=false")?)?;
    ensure!(none.is_empty(), "disabled subcharts rendered {none:?}");
    Ok(())
}

pub fn own_objects(lab: &Lab) -> Result<()> {
    let render = |values: Value| {
        lab.helm(&["template", "own", &lab.chart(), "--values", &file(lab, &values.to_string())?])
    };
    let spread =
        json!({"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule"});
    let variable = json!({"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}});
    let rendered = render(json!({
        "crds": {"enabled": false},
        "console": {"enabled": true, "signIn": [{"issuer": "https://id.example.com/a", "namespaces": ["shop", "lab"]}]},
        "commonLabels": {"team": "data", "tier": "all", "app.kubernetes.io/name": "other"},
        "podLabels": {"tier": "pod"},
        "extraEnv": [variable],
        "livenessProbe": {"failureThreshold": 12},
        // As after an upgrade with --reuse-values.
        "readinessProbe": null,
        "topologySpreadConstraints": [spread],
        "podDisruptionBudget": {"enabled": true},
    }))?;
    lab.kubectl(&["apply", "--server-side", "--dry-run=server", "-f", &file(lab, &rendered)?])?;

    let objects = documents(&rendered)?;
    for object in &objects {
        let labels = &object["metadata"]["labels"];
        ensure!(labels["team"] == "data" && labels["app.kubernetes.io/name"] != "other", "{object}");
    }

    let find = |kind: &str| {
        let found = objects.iter().find(|it| it["kind"] == kind && it["metadata"]["name"] == "own-ottla");
        found.with_context(|| format!("the chart has no {kind} of the operator"))
    };
    let pod = &find("Deployment")?["spec"]["template"];
    let selector = &find("PodDisruptionBudget")?["spec"]["selector"];
    for (pointer, expected) in [
        ("/metadata/labels/team", &json!("data")),
        ("/metadata/labels/tier", &json!("pod")),
        ("/metadata/labels/ottla.dev~1operator", &selector["matchLabels"]["ottla.dev/operator"]),
        ("/spec/containers/0/livenessProbe/failureThreshold", &json!(12)),
        ("/spec/containers/0/livenessProbe/timeoutSeconds", &json!(10)),
        ("/spec/containers/0/readinessProbe/timeoutSeconds", &json!(5)),
        ("/spec/topologySpreadConstraints/0/labelSelector", selector),
    ] {
        ensure!(pod.pointer(pointer) == Some(expected), "{pointer} is not {expected}: {pod}");
    }
    let env = pod["spec"]["containers"][0]["env"].as_array().context("the operator has no environment")?;
    ensure!(env.contains(&variable), "the environment is {env:?}");

    for namespace in ["shop", "lab"] {
        let grant = format!("--allow-sign-in={namespace}=https://id.example.com/a");
        ensure!(rendered.contains(&grant), "the console does not get {grant}");
    }

    let repeated = render(json!({"extraEnv": [{"name": "OTTLA_LOG", "value": "debug"}]}));
    let error = repeated.err().context("extraEnv may repeat a variable of the chart")?;
    ensure!(format!("{error:#}").contains("extraEnv sets OTTLA_LOG"), "{error:#}");
    Ok(())
}

pub fn roles(lab: &Lab) -> Result<()> {
    for (role, writes) in [("view", false), ("edit", true), ("admin", true)] {
        lab.kubectl(&["create", "rolebinding", role, "--clusterrole", role, "--user", role])?;
        let can =
            |request: &[&str]| lab.kubectl(&[&["auth", "can-i", "--as", role], request].concat()).is_ok();
        for kind in [
            "kafkaclusters",
            "kafkatopics",
            "kafkausers",
            "kafkamirrorlinks",
            "kafkaexternalclusters",
            "kafkagroups",
            "kafkaschemas",
            "kafkaconnects",
            "kafkaconnectors",
        ] {
            wait::until_slowly(&format!("{role} to list {kind}"), LIMIT, || {
                Ok(can(&["list", kind]).then_some(()))
            })?;
            ensure!(can(&["create", kind]) == writes, "the role {role} is wrong about creating {kind}");
        }

        ensure!(!can(&["patch", "kafkausers", "--subresource=status"]), "the role {role} can write a status");
    }
    Ok(())
}

/// It takes over fields of the stage's release, so no Helm command may follow.
pub fn applied_twice(lab: &Lab) -> Result<()> {
    let home = lab.in_namespace(NAMESPACE);
    let generation = || home.get("deployment/ottla").map(|found| found["metadata"]["generation"].clone());
    home.install(&["--reset-values"])?;
    let before = generation()?;
    home.install(&[])?;
    ensure!(generation()? == before, "a repeated helm upgrade changed the Deployment");
    apply_twice(&home, &file(lab, &home.helm(&["template", "ottla", &home.chart()])?)?)
}
