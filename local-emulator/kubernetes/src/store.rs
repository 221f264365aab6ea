//! All objects, in memory and in the journal, and the latest changes for those who watch.
//!
//! One lock orders everything: a closure that is given the contents sees and makes a consistent whole. Objects are never
//! changed in place, so that readers may keep them.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::journal::{Entry, Journal};

/// Changes that watches may still ask for. Who is further behind lists anew.
const CHANGES_MAX: usize = 2000;
/// What these changes may take together.
const CHANGES_BYTES_MAX: u64 = 32 << 20;

/// Where an object lies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Key {
    /// `deployments.apps`.
    pub resource: String,
    /// Empty for what is in no namespace.
    pub namespace: String,
    pub name: String,
}

/// What happened to one object.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    pub revision: u64,
    pub key: Key,
    /// The object as it is now, or as it was when it was removed.
    pub object: Arc<Value>,
    pub previous: Option<Arc<Value>>,
    pub is_removal: bool,
    bytes: u64,
}

/// The objects and their history, behind the lock.
pub(crate) struct Contents {
    objects: BTreeMap<Key, Arc<Value>>,
    revision: u64,
    changes: VecDeque<Change>,
    changes_bytes: u64,
    journal: Journal,
}

/// The shared store.
pub(crate) struct Store {
    contents: Mutex<Contents>,
    revision: watch::Sender<u64>,
}

impl Store {
    /// Reads the journal at this path, or begins one.
    pub(crate) fn open(journal: &Path) -> std::io::Result<Self> {
        let (mut objects, mut revision) = (BTreeMap::new(), 0);
        let journal = Journal::open(journal, |entry| {
            revision = entry.revision;
            match (entry.key, entry.object) {
                (Some(key), Some(object)) => drop(objects.insert(key, Arc::new(object))),
                (Some(key), None) => drop(objects.remove(&key)),
                (None, _) => {}
            }
        })?;
        let mut contents =
            Contents { objects, revision, changes: VecDeque::new(), changes_bytes: 0, journal };
        contents.shorten_journal()?;
        Ok(Self { contents: Mutex::new(contents), revision: watch::Sender::new(revision) })
    }

    /// Runs the closure under the lock, and tells those who watch if it changed anything.
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut Contents) -> T) -> T {
        let mut contents = self.lock();
        let outcome = work(&mut contents);
        let revision = contents.revision;
        self.revision.send_if_modified(|known| std::mem::replace(known, revision) != revision);
        outcome
    }

    /// Resolves whenever something changed.
    pub(crate) fn subscribe(&self) -> watch::Receiver<u64> {
        self.revision.subscribe()
    }

    fn lock(&self) -> MutexGuard<'_, Contents> {
        // Every single change is whole: a panic between two leaves nothing half-made.
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Contents {
    pub(crate) fn revision(&self) -> u64 {
        self.revision
    }

    pub(crate) fn get(&self, key: &Key) -> Option<&Arc<Value>> {
        self.objects.get(key)
    }

    /// The objects of a resource, of one namespace or of all, ordered by namespace and name.
    pub(crate) fn list<'a>(
        &'a self,
        resource: &'a str,
        namespace: Option<&'a str>,
    ) -> impl Iterator<Item = (&'a Key, &'a Arc<Value>)> {
        let first = Key {
            resource: resource.to_owned(),
            namespace: namespace.unwrap_or_default().to_owned(),
            name: String::new(),
        };
        self.objects.range(first..).take_while(move |(key, _)| {
            key.resource == resource && namespace.is_none_or(|namespace| key.namespace == namespace)
        })
    }

    /// Every object, whatever it is.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&Key, &Arc<Value>)> {
        self.objects.iter()
    }

    /// Keeps the object under a new revision.
    pub(crate) fn put(&mut self, key: Key, mut object: Value) -> std::io::Result<Arc<Value>> {
        let revision = self.revision + 1;
        object["metadata"]["resourceVersion"] = json!(revision.to_string());
        let object = Arc::new(object);
        let bytes = self.journal.append(&Entry { revision, key: Some(&key), object: Some(&*object) })?;
        let previous = self.objects.insert(key.clone(), Arc::clone(&object));
        self.remember(Change {
            revision,
            key,
            object: Arc::clone(&object),
            previous,
            is_removal: false,
            bytes,
        });
        Ok(object)
    }

    /// Removes the object; nothing happens if there is none.
    pub(crate) fn remove(&mut self, key: &Key) -> std::io::Result<()> {
        let Some(previous) = self.objects.get(key).cloned() else { return Ok(()) };
        let revision = self.revision + 1;
        self.journal.append(&Entry { revision, key: Some(key), object: None })?;
        self.objects.remove(key);
        let mut object = Value::clone(&previous);
        object["metadata"]["resourceVersion"] = json!(revision.to_string());
        let bytes = object.to_string().len() as u64;
        self.remember(Change {
            revision,
            key: key.clone(),
            object: Arc::new(object),
            previous: Some(previous),
            is_removal: true,
            bytes,
        });
        Ok(())
    }

    /// What happened after a revision, in order; `None` if that is no longer known.
    pub(crate) fn changes_after(&self, revision: u64) -> Option<impl Iterator<Item = &Change>> {
        let oldest = self.changes.front().map_or(self.revision + 1, |change| change.revision);
        (revision + 1 >= oldest && revision <= self.revision)
            .then(|| self.changes.iter().skip_while(move |change| change.revision <= revision))
    }

    fn remember(&mut self, change: Change) {
        self.revision = change.revision;
        self.changes_bytes += change.bytes;
        self.changes.push_back(change);
        while self.changes.len() > CHANGES_MAX || self.changes_bytes > CHANGES_BYTES_MAX {
            let Some(oldest) = self.changes.pop_front() else { break };
            self.changes_bytes -= oldest.bytes;
        }
        if self.journal.is_long()
            && let Err(error) = self.shorten_journal()
        {
            // The long one is whole and goes on growing.
            tracing::warn!(%error, "the journal of the local Kubernetes API could not be shortened");
        }
    }

    fn shorten_journal(&mut self) -> std::io::Result<()> {
        let revision = self.revision;
        let first = Entry { revision, key: None, object: None };
        let objects = self.objects.iter().map(|(key, object)| Entry {
            revision,
            key: Some(key),
            object: Some(&**object),
        });
        self.journal.rewrite(std::iter::once(first).chain(objects))
    }
}
