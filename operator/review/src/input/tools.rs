//! The annotations that change how Flux, Argo CD and Helm apply and prune an object.

use super::Entry;

impl Entry {
    /// The tool that an annotation or label instructs to keep the object when it leaves the
    /// manifests.
    pub(crate) fn keeping_tool(&self) -> Option<&'static str> {
        if self.has_flux_setting("prune", "disabled") || self.has_flux_setting("reconcile", "disabled") {
            Some("Flux")
        } else if self.has_sync_option("Prune=false") {
            Some("Argo CD")
        } else if self.annotation("helm.sh/resource-policy") == Some("keep") {
            Some("Helm")
        } else {
            None
        }
    }

    /// Whether Argo CD deletes and creates the object instead of updating it.
    pub(crate) fn is_forced_by_argo_cd(&self) -> bool {
        self.has_sync_option("Force=true")
    }

    pub(crate) fn is_hook(&self) -> bool {
        self.annotation("helm.sh/hook").is_some()
            || self.annotation("argocd.argoproj.io/hook").is_some_and(|hook| hook != "Skip")
    }

    /// Whether Flux deletes and creates the object when the API server refuses its update.
    pub(crate) fn is_forced_by_flux(&self) -> bool {
        self.has_flux_setting("force", "enabled")
    }

    /// The object's Argo CD sync wave. Argo CD finishes one wave before it starts the next, and
    /// prunes the highest first.
    pub(crate) fn sync_wave(&self) -> i64 {
        self.annotation("argocd.argoproj.io/sync-wave").and_then(|wave| wave.trim().parse().ok()).unwrap_or(0)
    }

    fn has_sync_option(&self, option: &str) -> bool {
        let options = self.annotation("argocd.argoproj.io/sync-options").unwrap_or_default();
        options.split(',').any(|given| given.trim() == option)
    }

    fn has_flux_setting(&self, name: &str, value: &str) -> bool {
        let key = format!("kustomize.toolkit.fluxcd.io/{name}");
        let given = ["annotations", "labels"].map(|map| self.object["metadata"][map][&key].as_str());
        given.into_iter().flatten().any(|given| given.eq_ignore_ascii_case(value))
    }
}
