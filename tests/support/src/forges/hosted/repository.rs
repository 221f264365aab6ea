//! The bare Git repository of a fake forge, changed with plumbing commands.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use crate::forges::{Files, MergeStyle};
use crate::git::{git, try_git};

/// The first path of the repository on every fake, and its path on disk.
pub const PROJECT: &str = "acme/infra";
/// Branches of forks are hidden, so their commits are advertised only under the refs of pull requests.
const CONFIG: &str = "[uploadpack]\nallowFilter = true\nallowAnySHA1InWant = true\nhideRefs = refs/forks\n\
                      [http]\nreceivepack = false\n";

pub struct Repository {
    root: tempfile::TempDir,
}

/// A commit as push events list it.
pub struct Pushed {
    pub sha: String,
    pub tree: String,
    pub message: String,
    changes: Vec<String>,
}

impl Pushed {
    /// The paths with a status letter of `git diff`: `A`, `M` or `D`.
    pub fn paths(&self, status: char) -> Vec<&str> {
        self.changes.iter().filter_map(|line| line.strip_prefix(status)).map(str::trim_start).collect()
    }
}

impl Repository {
    pub fn create() -> Self {
        let repository = Self { root: tempfile::tempdir().unwrap() };
        std::fs::create_dir_all(repository.path()).unwrap();
        repository.git(&["init", "--quiet", "--bare", "--template=", "--initial-branch=main"]);
        let config = std::fs::File::options().append(true).open(repository.path().join("config"));
        config.unwrap().write_all(CONFIG.as_bytes()).unwrap();
        repository
    }

    /// The directory to serve.
    pub fn root(&self) -> &Path {
        self.root.path()
    }

    /// Writes a commit without moving a branch.
    pub fn commit(&self, parent: Option<&str>, message: &str, files: &Files<'_>) -> String {
        let data = |text: &str| format!("data {}\n{text}\n", text.len());
        let mut stream = format!(
            "commit refs/forks/scratch\nmark :1\ncommitter Dev <dev@example.com> now\n{}",
            data(message)
        );
        stream.extend(parent.map(|parent| format!("from {parent}\n")));
        stream.extend(files.iter().map(|(path, content)| match content {
            Some(content) => format!("M 100644 inline {path}\n{}", data(content)),
            None => format!("D {path}\n"),
        }));
        stream.push_str("\nget-mark :1\n");
        self.run(&["fast-import", "--quiet", "--force", "--date-format=now"], &stream).unwrap()
    }

    /// Moves a ref; `None` deletes it.
    pub fn set_ref(&self, name: &str, sha: Option<&str>) {
        match sha {
            Some(sha) => self.git(&["update-ref", name, sha]),
            None => self.git(&["update-ref", "-d", name]),
        };
    }

    /// `None` if the commits conflict.
    pub fn merged_tree(&self, base: &str, head: &str) -> Option<String> {
        self.run(&["merge-tree", "--write-tree", base, head], "").ok()
    }

    /// The non-empty text files of a commit or tree, by path.
    pub fn files(&self, tree: &str) -> BTreeMap<String, String> {
        let mut files = BTreeMap::<String, String>::new();
        for line in self.git(&["grep", "--null", "-e", "", tree]).lines() {
            let (path, text) = line[tree.len() + 1..].split_once('\0').unwrap();
            files.entry(path.into()).or_default().extend([text, "\n"]);
        }
        files
    }

    /// Writes the commits of a merge and returns the last.
    pub fn merge(&self, base: &str, head: &str, style: MergeStyle) -> String {
        let write = |merged: &str, parents: &[&str]| {
            let tree = self.merged_tree(base, merged).expect("the pull request has no conflicts");
            self.git(&[&["commit-tree", tree.as_str(), "-m", "Merge a pull request"][..], parents].concat())
        };
        match style {
            MergeStyle::Commit => write(head, &["-p", base, "-p", head]),
            MergeStyle::Squash => write(head, &["-p", base]),
            MergeStyle::Rebase => (self.log(base, head).iter())
                .fold(base.to_owned(), |parent, commit| write(&commit.sha, &["-p", &parent])),
        }
    }

    /// The commits of `after` that `before` lacks, oldest first.
    pub fn log(&self, before: &str, after: &str) -> Vec<Pushed> {
        let range = format!("{before}..{after}");
        let format = "--format=%x00%H%n%T%n%s";
        let log =
            self.git(&["log", "--reverse", "--topo-order", "--name-status", "--no-renames", format, &range]);
        let read = |entry: &str| {
            let mut lines = entry.lines().map(str::to_owned);
            let [sha, tree, message] = [(); 3].map(|()| lines.next().unwrap());
            Pushed { sha, tree, message, changes: lines.collect() }
        };
        log.split('\0').skip(1).map(read).collect()
    }

    /// The branches that contain a commit; `None` if it does not exist.
    pub fn branches_with(&self, sha: &str) -> Option<Vec<String>> {
        let names = self.run(&["branch", "--format=%(refname:short)", &format!("--contains={sha}")], "");
        Some(names.ok()?.lines().map(str::to_owned).collect())
    }

    fn path(&self) -> PathBuf {
        self.root().join(format!("{PROJECT}.git"))
    }

    fn git(&self, arguments: &[&str]) -> String {
        git(&self.path(), arguments)
    }

    fn run(&self, arguments: &[&str], input: &str) -> Result<String, String> {
        try_git(&self.path(), arguments, input)
    }
}
