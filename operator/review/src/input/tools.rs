//! The annotations that change how Flux, Argo CD and Helm apply and prune an object.

use super::Entry;

/// A tool that applies and prunes manifests. Each honours only its own annotations.
///
/// Where a function takes `None`, the tool is not known, and every tool's annotations count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tool {
    /// Flux's `Kustomization`.
    Flux,
    /// Argo CD, whether it renders with Kustomize or with Helm.
    ArgoCd,
    /// Argo CD, when the `Application` itself is deleted, and takes its resources along.
    ArgoCdCascade,
    /// Helm, also when a `HelmRelease` of Flux runs it.
    Helm,
}

impl Tool {
    /// The name in messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::Flux => "Flux",
            Self::ArgoCd | Self::ArgoCdCascade => "Argo CD",
            Self::Helm => "Helm",
        }
    }

    fn may_be(self, tool: Option<Self>) -> bool {
        // Manifests alone never show that their `Application` is deleted.
        match (self, tool) {
            (Self::ArgoCdCascade, None) => false,
            (_, None) => true,
            (_, Some(tool)) => tool == self,
        }
    }
}

impl Entry {
    /// The tool that an annotation or label instructs to keep the object when it leaves the
    /// manifests.
    pub(crate) fn keeping_tool(&self, tool: Option<Tool>) -> Option<&'static str> {
        let is_kept_by = |candidate| match candidate {
            Tool::Flux => {
                self.has_flux_setting("prune", "disabled") || self.has_flux_setting("reconcile", "disabled")
            }
            // Argo CD reads Helm's policy as `Delete=false`, which does not stop a prune.
            Tool::ArgoCd => self.has_sync_option("Prune=false"),
            Tool::ArgoCdCascade => self.has_sync_option("Delete=false") || self.has_helm_keep(),
            Tool::Helm => self.has_helm_keep(),
        };
        let mut candidates = [Tool::Flux, Tool::ArgoCd, Tool::ArgoCdCascade, Tool::Helm].into_iter();
        candidates.find(|candidate| candidate.may_be(tool) && is_kept_by(*candidate)).map(Tool::name)
    }

    /// Whether Argo CD deletes and creates the object instead of updating it.
    pub(crate) fn is_forced_by_argo_cd(&self, tool: Option<Tool>) -> bool {
        Tool::ArgoCd.may_be(tool) && self.has_sync_option("Force=true")
    }

    /// Whether the tool deletes the object before it runs it again as a hook. Argo CD runs Helm's hooks too.
    pub(crate) fn is_hook(&self, tool: Option<Tool>) -> bool {
        let is_helm_hook = self.annotation("helm.sh/hook").is_some();
        let is_argo_cd_hook = self.annotation("argocd.argoproj.io/hook").is_some_and(|hook| hook != "Skip");
        (is_helm_hook && tool != Some(Tool::Flux)) || (is_argo_cd_hook && Tool::ArgoCd.may_be(tool))
    }

    /// Whether Flux deletes and creates the object when the API server refuses its update.
    pub(crate) fn is_forced_by_flux(&self, tool: Option<Tool>) -> bool {
        Tool::Flux.may_be(tool) && self.has_flux_setting("force", "enabled")
    }

    /// The object's Argo CD sync wave. Argo CD finishes one wave before it starts the next, and
    /// prunes the highest first. To the other tools, all objects are in wave 0.
    pub(crate) fn sync_wave(&self, tool: Option<Tool>) -> i64 {
        let has_waves = Tool::ArgoCd.may_be(tool) || Tool::ArgoCdCascade.may_be(tool);
        let wave = self.annotation("argocd.argoproj.io/sync-wave").filter(|_| has_waves);
        wave.and_then(|wave| wave.trim().parse().ok()).unwrap_or(0)
    }

    fn has_helm_keep(&self) -> bool {
        self.annotation("helm.sh/resource-policy") == Some("keep")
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
