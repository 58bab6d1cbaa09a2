//! Generates the chart's copies of the CRDs in `crds/` and of the operator's permissions in
//! `operator/reconciler/rbac.yaml`, because Helm reads nothing outside the chart.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// The annotations with which Argo CD and Flux keep a CRD that is no longer in Git.
const NO_PRUNE: [&str; 2] = [
    "argocd.argoproj.io/sync-options: Prune=false,Delete=false",
    "kustomize.toolkit.fluxcd.io/prune: disabled",
];

fn root() -> PathBuf {
    PathBuf::from("..")
}

/// Rewrites a stale generated file, and fails.
fn ensure_fresh(path: &Path, expected: &str) {
    if fs::read_to_string(path).ok().as_deref() != Some(expected) {
        fs::write(path, expected).unwrap();
        panic!("{} was stale and has been regenerated: review and commit it", path.display());
    }
}

/// The chart installs and upgrades the current CRDs, and keeps them when it is uninstalled or pruned.
#[test]
fn crds_are_up_to_date() {
    let templates = root().join("charts/ottla/templates");
    let mut expected = BTreeSet::new();
    for entry in fs::read_dir(root().join("crds")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).unwrap();
        assert!(!text.contains("{{"), "{name} would be changed by Helm");

        for annotation in NO_PRUNE {
            assert!(text.contains(&format!("\n    {annotation}\n")), "{name} lacks {annotation}");
        }

        let annotations = "\nmetadata:\n  annotations:\n";
        assert_eq!(text.matches(annotations).count(), 1, "{name} must contain one CRD");
        let kept = text.replace(annotations, &format!("{annotations}    helm.sh/resource-policy: keep\n"));
        let template = format!(
            "{{{{- /* Made of crds/{name} by e2e/tests/chart.rs. */}}}}\n{{{{- if include \"ottla.installsCrds\" . }}}}\n{kept}{{{{- end }}}}\n"
        );
        let name = format!("crd-{name}");
        ensure_fresh(&templates.join(&name), &template);
        expected.insert(name);
    }

    let all = fs::read_dir(templates).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let found: BTreeSet<String> = all.filter(|name| name.starts_with("crd-")).collect();
    assert_eq!(found, expected);
}

/// `rbac.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Permissions {
    /// The rules in the watched namespaces.
    watched: Vec<Rule>,
    /// The rules for Kubernetes nodes.
    nodes: Vec<Rule>,
    /// The rules in the operator's own namespace.
    own: Vec<Rule>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Rule {
    api_groups: Vec<String>,
    resources: Vec<String>,
    verbs: Vec<String>,
}

fn permissions() -> Permissions {
    let text = fs::read_to_string(root().join("operator/reconciler/rbac.yaml")).unwrap();
    serde_saphyr::from_str(&text).unwrap()
}

#[test]
fn rbac_rules_are_up_to_date() {
    let Permissions { watched, nodes, own } = permissions();
    let mut template =
        "{{- /* Made of operator/reconciler/rbac.yaml by e2e/tests/chart.rs. */}}\n".to_owned();
    for (name, rules) in [("watched", watched), ("nodes", nodes), ("own", own)] {
        let rules = serde_saphyr::to_string(&rules).unwrap();
        template += &format!("{{{{- define \"ottla.rules.{name}\" -}}}}\n{rules}{{{{- end }}}}\n");
    }
    ensure_fresh(&root().join("charts/ottla/templates/_rules.tpl"), &template);
}

/// A compromised operator must not be able to escalate its permissions, impersonate, exec into pods, or list all Secrets.
#[test]
fn the_operator_has_least_privilege() {
    const DELETED: [&str; 17] = [
        "kafkausers",
        "deployments",
        "services",
        "poddisruptionbudgets",
        "persistentvolumeclaims",
        "statefulsets",
        "pods",
        "leases",
        "certificates",
        "networkpolicies",
        "ingresses",
        "tlsroutes",
        "tcproutes",
        "routes",
        "endpointslices",
        // Only to change their owner under OwnerReferencesPermissionEnforcement.
        "secrets",
        "serviceaccounts",
    ];
    let Permissions { watched, nodes, own } = permissions();
    for Rule { api_groups, resources, verbs } in watched.iter().chain(&nodes).chain(&own) {
        let all = || api_groups.iter().chain(resources).chain(verbs);
        assert!(!all().any(|word| word.contains('*')), "a wildcard: {resources:?}");
        for verb in ["escalate", "bind", "impersonate", "deletecollection"] {
            assert!(!verbs.iter().any(|known| known == verb), "{verb} {resources:?}");
        }

        assert!(!api_groups.iter().any(|group| group == "rbac.authorization.k8s.io"), "{resources:?}");
        for resource in resources {
            let subresource = resource.split_once('/').map_or("status", |(_, name)| name);
            assert!(["status", "eviction", "custom-host"].contains(&subresource), "{resource}");
            let lists_all = verbs.iter().any(|verb| verb == "list" || verb == "watch");
            assert!(resource != "secrets" || !lists_all, "all secrets can be read");
            let deletes = verbs.iter().any(|verb| verb == "delete");
            assert!(!deletes || DELETED.contains(&resource.as_str()), "{resource} can be deleted");
        }
    }
}
