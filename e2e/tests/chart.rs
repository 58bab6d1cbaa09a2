//! What the chart takes from elsewhere, since Helm reads nothing outside of it: the definitions in `crds/`, and the
//! operator's rights in `operator/reconciler/rbac.yaml`.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

fn root() -> PathBuf {
    PathBuf::from("..")
}

/// Writes a generated file that is not as it should be, and complains.
fn ensure_fresh(path: &Path, wanted: &str) {
    if fs::read_to_string(path).ok().as_deref() != Some(wanted) {
        fs::write(path, wanted).unwrap();
        panic!("{} was stale and has been written anew: look at it and commit it", path.display());
    }
}

/// Goal: the chart installs today's definitions, upgrades them with itself, and leaves them when it goes.
#[test]
fn definitions_are_fresh() {
    let templates = root().join("charts/ottla/templates");
    let mut wanted = BTreeSet::new();
    for entry in fs::read_dir(root().join("crds")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).unwrap();
        assert!(!text.contains("{{"), "{name} would be changed by Helm");
        let metadata = "\nmetadata:\n";
        assert_eq!(text.matches(metadata).count(), 1, "{name} has one definition");
        let kept = text.replace(metadata, "\nmetadata:\n  annotations:\n    helm.sh/resource-policy: keep\n");
        let template = format!(
            "{{{{- /* Made of crds/{name} by e2e/tests/chart.rs. */}}}}\n{{{{- if .Values.crds.enabled }}}}\n{kept}{{{{- end }}}}\n"
        );
        let name = format!("crd-{name}");
        ensure_fresh(&templates.join(&name), &template);
        wanted.insert(name);
    }
    let all = fs::read_dir(templates).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let found: BTreeSet<String> = all.filter(|name| name.starts_with("crd-")).collect();
    assert_eq!(found, wanted);
}

/// `rbac.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rights {
    /// In the namespaces whose resources count.
    watched: Vec<Rule>,
    /// Of all Kubernetes nodes.
    nodes: Vec<Rule>,
    /// In the operator's own namespace.
    own: Vec<Rule>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Rule {
    api_groups: Vec<String>,
    resources: Vec<String>,
    verbs: Vec<String>,
}

fn rights() -> Rights {
    let text = fs::read_to_string(root().join("operator/reconciler/rbac.yaml")).unwrap();
    serde_yaml::from_str(&text).unwrap()
}

#[test]
fn rights_are_fresh() {
    let Rights { watched, nodes, own } = rights();
    let mut template =
        "{{- /* Made of operator/reconciler/rbac.yaml by e2e/tests/chart.rs. */}}\n".to_owned();
    for (name, rules) in [("watched", watched), ("nodes", nodes), ("own", own)] {
        let rules = serde_yaml::to_string(&rules).unwrap();
        template += &format!("{{{{- define \"ottla.rules.{name}\" -}}}}\n{rules}{{{{- end }}}}\n");
    }
    ensure_fresh(&root().join("charts/ottla/templates/_rules.tpl"), &template);
}

/// Goal: whoever breaks into the operator has no more than it needs: no rights to give itself more, to act as somebody
/// else, to run things in pods, or to read all secrets.
#[test]
fn rights_are_few() {
    const DELETED: [&str; 9] = [
        "kafkausers",
        "deployments",
        "services",
        "poddisruptionbudgets",
        "persistentvolumeclaims",
        "statefulsets",
        "pods",
        "leases",
        "certificates",
    ];
    let Rights { watched, nodes, own } = rights();
    for Rule { api_groups, resources, verbs } in watched.iter().chain(&nodes).chain(&own) {
        let all = || api_groups.iter().chain(resources).chain(verbs);
        assert!(!all().any(|word| word.contains('*')), "a wildcard: {resources:?}");
        for verb in ["escalate", "bind", "impersonate", "deletecollection"] {
            assert!(!verbs.iter().any(|known| known == verb), "{verb} {resources:?}");
        }
        assert!(!api_groups.iter().any(|group| group == "rbac.authorization.k8s.io"), "{resources:?}");
        for resource in resources {
            let subresource = resource.split_once('/').map_or("status", |(_, name)| name);
            assert!(["status", "eviction"].contains(&subresource), "{resource}");
            let lists_all = verbs.iter().any(|verb| verb == "list" || verb == "watch");
            assert!(resource != "secrets" || !lists_all, "all secrets can be read");
            let deletes = verbs.iter().any(|verb| verb == "delete");
            assert!(!deletes || DELETED.contains(&resource.as_str()), "{resource} can be deleted");
        }
    }
}
