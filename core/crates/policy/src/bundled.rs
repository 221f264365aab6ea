//! The policies that come with Plumbline.

use crate::{Policy, Severity, SourceFile};

macro_rules! file {
    ($name:literal) => {
        ($name, include_str!(concat!("../bundled/", $name)))
    };
}

/// Each is a policy of its own, so that an error in one leaves the others.
const POLICIES: [(&str, [(&str, &str); 2]); 5] = [
    ("bundled/buckets", [file!("buckets.rego"), file!("buckets_test.rego")]),
    ("bundled/destroy", [file!("destroy.rego"), file!("destroy_test.rego")]),
    ("bundled/encryption", [file!("encryption.rego"), file!("encryption_test.rego")]),
    ("bundled/tags", [file!("tags.rego"), file!("tags_test.rego")]),
    ("bundled/wildcards", [file!("wildcards.rego"), file!("wildcards_test.rego")]),
];

/// What they import.
const SHARED: [(&str, &str); 4] =
    [file!("documents.rego"), file!("documents_test.rego"), file!("plans.rego"), file!("plans_test.rego")];

/// All of them, with their unit tests.
pub fn bundled(severity: Severity) -> Vec<Policy> {
    let policy = |(name, own): &(&str, [(&str, &str); 2])| {
        let files = own.iter().chain(&SHARED);
        let files = files.map(|(path, text)| SourceFile { path: (*path).into(), text: (*text).into() });
        Policy { name: (*name).into(), severity, files: files.collect() }
    };
    POLICIES.iter().map(policy).collect()
}
