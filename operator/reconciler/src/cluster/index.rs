//! The names of each cluster's objects, as the watches have reported them.
//!
//! For a list with a label selector, the API server reads all objects of that kind in the namespace. With the names, a
//! reconciliation gets only its own. The index can be stale, so it holds no contents, and a reconciliation that has used
//! it observes again before it changes anything.

use std::collections::{BTreeMap, BTreeSet};

use kube::api::{ObjectMeta, PartialObjectMeta};
use kube::runtime::watcher::Event;
use parking_lot::Mutex;
use plan::objects::labels::CLUSTER;
use plan::{Kind, ObjectId};

use crate::catalog::Key;
use crate::watch::Update;

/// The kinds whose objects are found by the cluster's label.
pub(super) const LABELLED_KINDS: [Kind; 4] =
    [Kind::Service, Kind::PersistentVolumeClaim, Kind::StatefulSet, Kind::PodDisruptionBudget];
/// The label that tells the operator's objects from those of other owners.
const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
const OPERATOR: &str = "ottla-operator";
/// Getting an object costs the API server about as much as scanning this many.
const SCANNED_PER_GET: usize = 10;
/// So few objects are got by name in any namespace.
const FEW_OBJECTS: usize = 4;

/// Which objects of a namespace a reconciliation reads.
#[derive(Clone, Copy, Debug)]
pub(super) enum Selection {
    /// Those with the cluster's label.
    Labelled,
    /// Those that the operator does not manage.
    Foreign,
}

impl Selection {
    pub(super) fn label_selector(self, cluster: &Key) -> String {
        match self {
            Selection::Labelled => format!("{CLUSTER}={}", cluster.name),
            Selection::Foreign => format!("{MANAGED_BY}!={OPERATOR}"),
        }
    }
}

/// The objects of [`LABELLED_KINDS`].
pub(super) struct ObjectIndex {
    /// The watched namespaces; empty if one watch covers all.
    namespaces: Vec<String>,
    /// By kind and the index of the watch.
    watches: Mutex<BTreeMap<(Kind, usize), Watched>>,
}

#[derive(Default)]
struct Watched {
    /// By namespace and name.
    objects: BTreeMap<String, BTreeMap<String, Labels>>,
    is_listed: bool,
    /// Whether the watch has failed since its last event.
    is_failing: bool,
}

struct Labels {
    cluster: Option<String>,
    is_foreign: bool,
}

impl ObjectIndex {
    pub(super) fn new(namespaces: &[String]) -> Self {
        Self { namespaces: namespaces.to_vec(), watches: Mutex::default() }
    }

    /// Records an update of the watch with the index `source`.
    pub(super) fn record(&self, kind: Kind, source: usize, update: &Update<PartialObjectMeta>) {
        if !LABELLED_KINDS.contains(&kind) {
            return;
        }

        let mut watches = self.watches.lock();
        let watched = watches.entry((kind, source)).or_default();
        watched.is_failing = matches!(update, Update::Failed);

        match update {
            Update::Event(Event::Init) => *watched = Watched::default(),
            Update::Event(Event::InitApply(object) | Event::Apply(object)) => {
                watched.insert(&object.metadata)
            }
            Update::Event(Event::Delete(object)) => watched.remove(&object.metadata),
            Update::Event(Event::InitDone) => watched.is_listed = true,
            Update::Failed => {}
        }
    }

    /// The selected objects of a kind. `None` if they are unknown, or if a list is cheaper than getting each.
    pub(super) fn select(
        &self,
        kind: Kind,
        selection: Selection,
        cluster: &Key,
    ) -> Option<BTreeSet<ObjectId>> {
        let source = self.namespaces.iter().position(|name| *name == cluster.namespace).unwrap_or(0);
        let watches = self.watches.lock();
        let watched =
            watches.get(&(kind, source)).filter(|watched| watched.is_listed && !watched.is_failing)?;
        let Some(objects) = watched.objects.get(&cluster.namespace) else { return Some(BTreeSet::new()) };

        let selected = objects.iter().filter(|(_, labels)| match selection {
            Selection::Labelled => labels.cluster.as_ref() == Some(&cluster.name),
            Selection::Foreign => labels.is_foreign,
        });
        let ids: BTreeSet<ObjectId> = selected.map(|(name, _)| ObjectId::new(kind, name)).collect();

        let count_max = FEW_OBJECTS.max(objects.len() / SCANNED_PER_GET);
        (ids.len() <= count_max).then_some(ids)
    }
}

impl Watched {
    fn insert(&mut self, metadata: &ObjectMeta) {
        let ObjectMeta { namespace: Some(namespace), name: Some(name), labels, .. } = metadata else {
            return;
        };
        let label = |key: &str| labels.as_ref()?.get(key);
        let labels = Labels {
            cluster: label(CLUSTER).cloned(),
            is_foreign: label(MANAGED_BY).is_none_or(|manager| manager != OPERATOR),
        };

        self.objects.entry(namespace.clone()).or_default().insert(name.clone(), labels);
    }

    fn remove(&mut self, metadata: &ObjectMeta) {
        let ObjectMeta { namespace: Some(namespace), name: Some(name), .. } = metadata else { return };
        let Some(objects) = self.objects.get_mut(namespace) else { return };

        objects.remove(name);
        if objects.is_empty() {
            self.objects.remove(namespace);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const KIND: Kind = Kind::PodDisruptionBudget;

    fn object(name: &str, labels: Value) -> PartialObjectMeta {
        serde_json::from_value(json!({"metadata": {"namespace": "shop", "name": name, "labels": labels}}))
            .unwrap()
    }

    fn own(name: &str, cluster: &str) -> PartialObjectMeta {
        object(name, json!({CLUSTER: cluster, MANAGED_BY: OPERATOR}))
    }

    fn names(index: &ObjectIndex, selection: Selection) -> Option<Vec<String>> {
        let cluster = Key { namespace: "shop".to_owned(), name: "demo".to_owned() };
        Some(index.select(KIND, selection, &cluster)?.into_iter().map(|id| id.name).collect())
    }

    #[test]
    fn names_follow_labels_and_deletions() {
        let index = ObjectIndex::new(&[]);
        let record = |event| index.record(KIND, 0, &Update::Event(event));
        record(Event::InitDone);

        for name in ["kept", "moved", "deleted"] {
            record(Event::Apply(own(name, "demo")));
        }
        record(Event::Apply(own("moved", "other")));
        record(Event::Delete(own("deleted", "demo")));
        record(Event::Apply(object("web", json!({}))));

        assert_eq!(names(&index, Selection::Labelled).unwrap(), ["kept"]);
        assert_eq!(names(&index, Selection::Foreign).unwrap(), ["web"]);
    }

    #[test]
    fn nothing_is_known_while_the_watch_of_the_namespace_lists_or_fails() {
        let index = ObjectIndex::new(&["other".to_owned(), "shop".to_owned()]);
        let after = |source, update| {
            index.record(KIND, source, &update);
            names(&index, Selection::Labelled).map(|names| names.len())
        };

        assert_eq!(after(0, Update::Event(Event::InitDone)), None);
        assert_eq!(after(1, Update::Event(Event::InitApply(own("first", "demo")))), None);
        assert_eq!(after(1, Update::Event(Event::InitDone)), Some(1));
        assert_eq!(after(1, Update::Failed), None);
        assert_eq!(after(1, Update::Event(Event::Init)), None);
        assert_eq!(after(1, Update::Event(Event::InitDone)), Some(0));
    }
}
