//! The validation of additional labels and annotations. CEL cannot bound the length of map keys, so these rules exist only
//! in Rust: the operator reports them in the status, and `ottla up` when it reads a file.

use super::{ExtraMetadata, PodTemplate};
use crate::Violation;
use crate::kafka_cluster::is_label_key;

/// The limit on the keys and values of all annotations. Kubernetes allows 256 KiB, which the operator's own share.
const ANNOTATION_BYTES_MAX: usize = 64 << 10;

/// The labels that the operator and Kubernetes' controllers set, and select by.
const OWN_LABELS: [&str; 7] = [
    "app.kubernetes.io/name",
    "app.kubernetes.io/instance",
    "app.kubernetes.io/managed-by",
    "apps.kubernetes.io/pod-index",
    "statefulset.kubernetes.io/pod-name",
    "controller-revision-hash",
    "pod-template-hash",
];

/// The beginnings of the PVC annotations that bind a volume, or keep GitOps tools from deleting it.
const OWN_CLAIM_ANNOTATIONS: [&str; 6] = [
    "pv.kubernetes.io/",
    "volume.kubernetes.io/",
    "volume.beta.kubernetes.io/",
    "argocd.argoproj.io/compare-options",
    "argocd.argoproj.io/sync-options",
    "kustomize.toolkit.fluxcd.io/prune",
];

const RESERVED: &str = "this key is set by Ottla or by Kubernetes: remove it, or use another key";
const INVALID_KEY: &str = "invalid key: use at most 63 letters, digits, '-', '_' and '.', starting and ending with a \
                           letter or digit, optionally after a DNS name and '/'";
const INVALID_VALUE: &str = "invalid label value: use at most 63 letters, digits, '-', '_' and '.', starting and ending \
                             with a letter or digit, or use an annotation";

impl ExtraMetadata {
    /// The violations of the labels and annotations at `path`.
    pub fn violations(&self, path: &str) -> Vec<Violation> {
        let key_error = |key: &str| match key {
            _ if key.starts_with("ottla.dev/") => Some(RESERVED),
            _ => (!is_label_key(key)).then_some(INVALID_KEY),
        };
        let labels = self.labels.iter().filter_map(|(key, value)| {
            let is_value = value.is_empty() || !value.contains('/') && is_label_key(value);
            let error = key_error(key).or(OWN_LABELS.contains(&key.as_str()).then_some(RESERVED));
            Some(Violation::new(
                format!("{path}.labels.{key}"),
                error.or((!is_value).then_some(INVALID_VALUE))?,
            ))
        });

        // Kubernetes ignores the case of an annotation's prefix.
        let annotations = self.annotations.keys().filter_map(|key| {
            Some(Violation::new(format!("{path}.annotations.{key}"), key_error(&key.to_ascii_lowercase())?))
        });
        let mut violations: Vec<Violation> = labels.chain(annotations).collect();
        let bytes: usize = self.annotations.iter().map(|(key, value)| key.len() + value.len()).sum();
        if bytes > ANNOTATION_BYTES_MAX {
            let message =
                format!("the annotations have {bytes} bytes: shorten them to {ANNOTATION_BYTES_MAX}");
            violations.push(Violation::new(format!("{path}.annotations"), message));
        }
        violations
    }

    /// The entries that have no violation.
    #[must_use]
    pub fn valid_entries(&self) -> Self {
        let violations = self.violations("");
        let is_valid = |path: &str| violations.iter().all(|violation| violation.path != path);

        let mut valid = self.clone();
        valid.labels.retain(|key, _| is_valid(&format!(".labels.{key}")));
        valid
            .annotations
            .retain(|key, _| is_valid(".annotations") && is_valid(&format!(".annotations.{key}")));
        valid
    }

    /// The entries without the annotations that bind a PVC or protect it from pruning.
    #[must_use]
    pub fn for_pvcs(&self) -> Self {
        let mut allowed = self.clone();
        allowed.annotations.retain(|key, _| !OWN_CLAIM_ANNOTATIONS.iter().any(|own| key.starts_with(own)));
        allowed
    }

    /// Like [`Self::violations`], for the metadata of PVCs.
    pub(crate) fn claim_violations(&self, path: &str) -> Vec<Violation> {
        let is_own = |key: &&String| OWN_CLAIM_ANNOTATIONS.iter().any(|own| key.starts_with(own));
        let own = self.annotations.keys().filter(is_own);
        let own = own.map(|key| Violation::new(format!("{path}.annotations.{key}"), RESERVED));
        self.violations(path).into_iter().chain(own).collect()
    }
}

impl PodTemplate {
    /// The violations of the metadata of the template at `path`. The operator checks its `spec` against the pod.
    pub fn metadata_violations(&self, path: &str) -> Vec<Violation> {
        self.metadata.iter().flat_map(|metadata| metadata.violations(&format!("{path}.metadata"))).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn errors(metadata: Value) -> Vec<String> {
        let metadata: ExtraMetadata = serde_json::from_value(metadata).unwrap();
        metadata.claim_violations("m").iter().map(ToString::to_string).collect()
    }

    #[test]
    fn invalid_and_reserved_keys_are_refused_by_name() {
        let valid = json!({
            "labels": {"team": "", "example.com/a_b": "A.b-1", "app.kubernetes.io/part-of": "shop"},
            "annotations": {"Example.com/note": "any\ntext"},
        });
        assert_eq!(errors(valid), [""; 0]);
        for (metadata, expected) in [
            (json!({"labels": {"a b": "c"}}), "m.labels.a b: invalid key"),
            (json!({"labels": {"a": "b/c"}}), "m.labels.a: invalid label value"),
            (json!({"labels": {"a": "b".repeat(64)}}), "m.labels.a: invalid label value"),
            (json!({"labels": {"ottla.dev/pool": "x"}}), "m.labels.ottla.dev/pool: this key is set"),
            (json!({"labels": {"app.kubernetes.io/name": "x"}}), "m.labels.app.kubernetes.io/name: this key"),
            (json!({"annotations": {"a/b/c": ""}}), "m.annotations.a/b/c: invalid key"),
            (json!({"annotations": {"ottla.dev/formed": ""}}), "m.annotations.ottla.dev/formed: this key"),
            (
                json!({"annotations": {"pv.kubernetes.io/x": ""}}),
                "m.annotations.pv.kubernetes.io/x: this key",
            ),
            (
                json!({"annotations": {"a": "b".repeat(64 << 10)}}),
                "m.annotations: the annotations have 65537",
            ),
        ] {
            let errors = errors(metadata);
            assert!(errors.len() == 1 && errors[0].starts_with(expected), "{expected}: {errors:?}");
        }
    }
}
