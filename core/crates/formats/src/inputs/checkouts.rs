//! The files on disk that a root module names, with those of the local modules that it calls.

use std::collections::BTreeSet;
use std::path::Path;

use super::globs;
use super::reads::{Base, reads};
use super::sources::Code;
use crate::configurations::read_files;
use crate::variables::ignored_files::locate;

/// Those of `candidates` that `tool` loads or that the code names. A directory that it names does not count for the files in
/// it. Paths start at `root`.
pub fn files_read<'c>(
    tool: &str,
    root: &Path,
    directory: &str,
    candidates: &'c [String],
) -> BTreeSet<&'c str> {
    let (mut found, mut seen) = (BTreeSet::new(), BTreeSet::new());
    let mut pending = Vec::from_iter(locate(directory, "."));
    while let Some(module) = pending.pop() {
        if !seen.insert(module.clone()) {
            continue;
        }
        let files = read_files(tool, &root.join(&module), root).unwrap_or_default().0;
        let parse = |(name, bytes): &(String, Vec<u8>)| match name.ends_with(".json") {
            true => Code::parse_json(bytes),
            false => Code::parse_native(bytes),
        };
        let code = Vec::from_iter(files.iter().filter_map(parse));
        pending.extend(code.iter().flat_map(|one| &one.sources).filter_map(|source| locate(&module, source)));
        let mut named = Vec::from_iter(files.iter().map(|(name, _)| (locate(&module, name), None)));
        for read in reads(&Vec::from_iter(code.iter().map(Code::strings))) {
            let base = if read.base == Base::Module { &module } else { directory };
            let pattern =
                (!read.pattern.is_empty()).then(|| globs::matcher(&read.pattern).unwrap_or_default());
            named.push((locate(base, &read.path), pattern));
        }
        let is_named = |file: &&str| {
            named.iter().any(|(path, pattern)| match (path, pattern) {
                (Some(path), None) => path == file,
                (Some(path), Some(pattern)) => {
                    Path::new(file).strip_prefix(path).is_ok_and(|rest| pattern.is_match(rest))
                }
                (None, _) => false,
            })
        };
        found.extend(candidates.iter().map(String::as_str).filter(is_named));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_counts_if_it_is_loaded_or_named_but_not_for_being_in_the_directory() {
        let scratch = tempfile::tempdir().unwrap();
        let root = scratch.path().canonicalize().unwrap();
        let main = "module \"db\" {\n source = \"../db\"\n a = file(\"../secrets.yaml\")\n b = fileset(path.module, \"keys/*.pub\")\n}";
        let called = "locals {\n a = file(\"${path.module}/salt\")\n}\noutput \"a\" {\n value = local.a\n}";
        for (path, text) in [("app/main.tf", main), ("app/override.tf", ""), ("db/main.tf", called)] {
            std::fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            std::fs::write(root.join(path), text).unwrap();
        }
        let read = ["app/keys/a.pub", "app/override.tf", "db/salt", "secrets.yaml"];
        let others = ["app/keys/a", "app/notes.txt", "app/secrets.yaml", "other/override.tf"];
        let candidates = [read, others].concat().into_iter().map(String::from).collect::<Vec<_>>();
        assert_eq!(files_read("terraform", &root, "app", &candidates), BTreeSet::from(read));
    }
}
