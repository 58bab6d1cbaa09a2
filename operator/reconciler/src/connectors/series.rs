//! Exports each connector's status as metrics. It has its own watch, because a resource that is deleted without a
//! finalizer is never reconciled again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use env::Env;
use futures::StreamExt;
use kube::runtime::watcher::{Config, Event};

use super::{Connectors, Resource};
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::Kind;
use crate::resources::RawResource;
use crate::watch::{self, Update};

pub(super) async fn follow<E: Env>(context: &Arc<Context<E>>) {
    let series = &context.metrics.connectors;
    let mut events = watch::all(context, Connectors::NAME, &Connectors::api_resource(), Config::default());
    // For each watch: the `KafkaConnect` of each connector, and the connectors that a new list has not had yet.
    let mut watches = BTreeMap::<usize, (BTreeMap<Key, String>, BTreeSet<Key>)>::new();
    while let Some((source, update)) = events.next().await {
        let Update::<RawResource>::Event(event) = update else { continue };
        let (known, unlisted) = watches.entry(source).or_default();
        let mut gone = BTreeSet::new();
        match event {
            Event::Init => *unlisted = known.keys().cloned().collect(),
            Event::InitDone => gone = std::mem::take(unlisted),
            Event::Delete(raw) => gone.extend(
                raw.metadata
                    .namespace
                    .zip(raw.metadata.name)
                    .map(|(namespace, name)| Key { namespace, name }),
            ),
            Event::Apply(raw) | Event::InitApply(raw) => {
                let Some(Resource { key, object, .. }) = Resource::from_raw(raw) else { continue };
                unlisted.remove(&key);
                let before = known.insert(key.clone(), object.spec.connect.clone());
                if let Some(connect) = before.filter(|connect| *connect != object.spec.connect) {
                    series.set(&key, &connect, None);
                }
                series.set(&key, &object.spec.connect, Some(&object).filter(|it| !it.is_deleting));
            }
        }

        for (key, connect) in gone.iter().filter_map(|key| known.remove_entry(key)) {
            series.set(&key, &connect, None);
        }
    }
}
