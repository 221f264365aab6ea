//! Rendered manifests: one text with many YAML documents, as Helm prints and keeps it.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use super::objects::{Object, ObjectKey, Part};
use super::secrets::{InvalidSecret, check, settled, texts, values};
use crate::text_files;
use crate::yaml::{self, Dialect};

/// The largest manifest that is read, in bytes.
const MANIFEST_BYTES_MAX: usize = 32 << 20;
/// The most objects that a release may have.
const OBJECTS_MAX: usize = 10_000;

/// Shorter values of Secrets are shown where else they stand.
const SECRET_BYTES_MIN: usize = 12;
/// What Helm writes between documents.
const SEPARATOR: &str = "\n---\n";
const SOURCE: &str = "# Source: ";

/// Why a manifest cannot be used. Never quotes it: it may hold secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// Over a limit.
    #[error("the manifest is too large: the limit is 32 MiB and 10,000 objects")]
    TooLarge,
    /// Not text.
    #[error("the manifest is not UTF-8")]
    NotText,
    /// Not YAML, or YAML that no object can be made of.
    #[error("{place} is not valid YAML for Kubernetes{line}")]
    NotYaml {
        /// Which template, or which document.
        place: String,
        /// The line, if known, and the cause.
        line: String,
    },
    /// Something without a kind or a name.
    #[error("{0} has an object without apiVersion, kind or metadata.name")]
    Nameless(String),
    /// Two objects that are the same one.
    #[error("{key} is defined twice: in {first} and in {second}")]
    Twice {
        /// Which one.
        key: Box<ObjectKey>,
        /// Where it is first.
        first: String,
        /// Where it is again.
        second: String,
    },
}

/// The objects of a manifest, in Helm's order. They may hold secrets.
#[derive(Clone, Default)]
pub struct Manifest {
    objects: Vec<Object>,
}

impl Manifest {
    /// Reads what `helm template`, `helm get manifest` or `helm get hooks` prints. Objects that name no namespace are
    /// taken to be in `namespace`.
    pub fn parse(bytes: &[u8], namespace: &str) -> Result<Self, ManifestError> {
        if bytes.len() > MANIFEST_BYTES_MAX {
            return Err(ManifestError::TooLarge);
        }
        let text = text_files::decode(bytes).map_err(|_| ManifestError::NotText)?;
        let mut parser = yaml::Reader::new(Dialect::Helm);
        let mut reader = Reader { namespace, places: BTreeMap::new(), objects: Vec::new() };
        let mut template = None;
        for (document, at) in documents(&text).into_iter().zip(1..) {
            // Helm names a file from `crds` once, however many documents it has.
            template =
                document.lines().find_map(|line| line.strip_prefix(SOURCE)).map(str::trim).or(template);
            let place = template.map_or_else(|| format!("document {at}"), str::to_owned);
            reader.take(read(&mut parser, document, &place)?, template, &place)?;
        }
        Ok(Self { objects: reader.objects })
    }

    /// Reads the manifest and the hooks in the JSON output of `helm upgrade`.
    pub fn of_release(json: &[u8], namespace: &str) -> Result<Self, ManifestError> {
        #[derive(Deserialize)]
        struct Release {
            #[serde(default)]
            manifest: String,
            hooks: Option<Vec<Hook>>,
        }
        #[derive(Deserialize)]
        struct Hook {
            path: String,
            manifest: String,
        }
        let unreadable = |_| ManifestError::NotYaml { place: "Helm's output".into(), line: String::new() };
        let release: Release = serde_json::from_slice(json).map_err(unreadable)?;
        let hooks = release.hooks.into_iter().flatten();
        let hooks = hooks.map(|hook| format!("---\n{SOURCE}{}\n{}\n", hook.path, hook.manifest));
        Self::parse([release.manifest].into_iter().chain(hooks).collect::<String>().as_bytes(), namespace)
    }

    /// Puts the objects from the `crds` directories of another render first, where Helm installs them.
    pub fn add_definitions(&mut self, from: &Self) {
        self.objects.splice(..0, from.definitions().cloned());
    }

    /// Removes the namespace from the keys of objects that the cluster says are cluster-scoped.
    pub fn set_cluster_scoped(&mut self, is_cluster_scoped: impl Fn(&Object) -> bool) {
        for object in self.objects.iter_mut().filter(|object| is_cluster_scoped(object)) {
            object.key.namespace = None;
        }
    }

    /// Makes null fields mean "not set", not "reset", in dry runs.
    pub fn ignore_nulls(&mut self) {
        self.objects.iter_mut().for_each(|object| object.with_nulls = None);
    }

    /// The Secrets among objects that were read from the cluster.
    pub fn of_secrets(live: &[Value], namespace: &str) -> Self {
        let secrets = live.iter().filter(|body| body["kind"] == "Secret");
        Self { objects: secrets.filter_map(|body| Object::new(body.clone(), None, namespace)).collect() }
    }

    /// Every object.
    pub fn objects(&self) -> &[Object] {
        &self.objects
    }

    /// Every object, to be edited.
    pub fn objects_mut(&mut self) -> &mut [Object] {
        &mut self.objects
    }

    /// Edits the objects in the text of a manifest. A document keeps its text unless `edit` returns true for one of its
    /// objects. An edited `List` is split, because Helm ignores annotations inside one.
    pub fn rewrite(
        text: &str,
        namespace: &str,
        edit: impl Fn(&mut Object) -> bool,
    ) -> Result<String, ManifestError> {
        let mut written = Vec::new();
        for document in text.split(SEPARATOR) {
            let mut objects = Self::parse(format!("{document}\n").as_bytes(), namespace)?.objects;
            if objects.iter_mut().map(&edit).filter(|is_edited| *is_edited).count() == 0 {
                written.push(document.to_owned());
                continue;
            }
            // The comment also keeps Helm from reading the whole text as JSON.
            written.extend(objects.iter().map(|Object { template, body, .. }| {
                format!("{SOURCE}{}\n{body}\n", template.as_deref().unwrap_or_default())
            }));
        }
        Ok(written.join(SEPARATOR))
    }

    /// What is installed, changed and removed with the release.
    pub fn resources(&self) -> impl DoubleEndedIterator<Item = &Object> {
        self.objects.iter().filter(|object| object.part == Part::Resource)
    }

    /// Without the objects that only `helm test` creates.
    #[must_use]
    pub fn without_tests(&self) -> Self {
        let mut manifest = self.clone();
        manifest.objects.retain(|object| object.part != Part::Test);
        manifest
    }

    /// The objects from the `crds` directories of the chart and its subcharts.
    pub fn definitions(&self) -> impl Iterator<Item = &Object> {
        self.objects.iter().filter(|object| object.part == Part::Definition)
    }

    /// The values of all Secrets, in the clear: what logs must not show. Without short ones, which are often ordinary
    /// words that stand everywhere: users, databases, hosts.
    pub fn secret_values(&self) -> Vec<String> {
        let values = self.secrets().flat_map(|secret| values(&settled(secret)));
        values.filter(|value| value.len() >= SECRET_BYTES_MIN).collect()
    }

    /// The values of all Secrets, of any length, in the clear and in base64: what the output of `helm` must not show.
    pub fn secret_texts(&self) -> Vec<String> {
        self.secrets().flat_map(|secret| texts(&secret.body)).collect()
    }

    /// Refuses the first Secret whose data the API server would reject. Tests are not installed, so they are skipped.
    pub fn check_secrets(&self) -> Result<(), InvalidSecret> {
        self.secrets().filter(|secret| secret.part != Part::Test).try_for_each(check)
    }

    fn secrets(&self) -> impl Iterator<Item = &Object> {
        self.objects.iter().filter(|object| object.key.is_secret())
    }
}

struct Reader<'a> {
    namespace: &'a str,
    places: BTreeMap<ObjectKey, String>,
    objects: Vec<Object>,
}

impl Reader<'_> {
    /// Takes an object, or all objects of a list. A template may render nothing.
    fn take(&mut self, mut body: Value, template: Option<&str>, place: &str) -> Result<(), ManifestError> {
        if body.is_null() || body.as_object().is_some_and(Map::is_empty) {
            return Ok(());
        }
        let is_list = body.get("kind").and_then(Value::as_str).is_some_and(|kind| kind.ends_with("List"));
        let items = match body.get_mut("items") {
            Some(Value::Array(items)) if is_list => std::mem::take(items),
            _ => vec![body],
        };
        for item in items {
            let object = Object::new(item, template, self.namespace);
            self.add(object.ok_or_else(|| ManifestError::Nameless(place.to_owned()))?, place)?;
        }
        Ok(())
    }

    fn add(&mut self, object: Object, place: &str) -> Result<(), ManifestError> {
        if self.objects.len() == OBJECTS_MAX {
            return Err(ManifestError::TooLarge);
        }
        // A hook may make, and remove, what is made again for good.
        if object.part == Part::Resource
            && let Some(first) = self.places.insert(object.key.clone(), place.to_owned())
        {
            return Err(ManifestError::Twice { key: Box::new(object.key), first, second: place.to_owned() });
        }
        self.objects.push(object);
        Ok(())
    }
}

/// Splits where a line begins with `---`, as Kubernetes does: one bad document can then be named.
fn documents(text: &str) -> Vec<&str> {
    let is_end = |line: &str| {
        line.strip_prefix("---").is_some_and(|rest| rest.is_empty() || rest.starts_with(char::is_whitespace))
    };
    let mut found = Vec::new();
    let (mut begin, mut at) = (0, 0);
    for line in text.split_inclusive('\n') {
        if is_end(line) {
            found.push(&text[begin..at]);
            // What follows the dashes on their line belongs to the next document.
            begin = at + 3;
        }
        at += line.len();
    }
    found.push(&text[begin..]);
    found
}

/// Reads into JSON, where the last of two equal keys wins: Kubernetes reads charts so, and some of them rely on it.
fn read(parser: &mut yaml::Reader, document: &str, place: &str) -> Result<Value, ManifestError> {
    let value = parser.document(document.as_bytes()).and_then(|node| node.to_helm_json(Dialect::Helm));
    value.map_err(|error| {
        let line = error.line().map(|line| format!(" (line {line})")).unwrap_or_default();
        ManifestError::NotYaml { place: place.to_owned(), line: format!("{line}: {}", error.problem()) }
    })
}
