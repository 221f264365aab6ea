//! The changes that are made to a module before conftest reads it. None of them moves a line.
//!
//! Relocation puts a whole policy below `data.<root>`: its package clauses and every use of `data` get the same prefix.
//! Rego reaches other packages only through `data`, so the policy keeps its meaning and cannot name anything outside its
//! root. A module for which that argument does not hold is not relocated.

use std::ops::Range;

use crate::syntax::Module;
use crate::tokens::Kind;

/// A range of bytes and its replacement.
pub(crate) type Edit = (Range<usize>, String);

pub(crate) fn can_relocate(module: &Module<'_>) -> bool {
    // A bare `data` may be a local variable, and `import x.data` declares one.
    let is_plain = |at: usize| matches!(module.attached(at), "." | "[");
    let declares_data = (module.body + 1..module.tokens.len()).any(|at| {
        module.before(at) == "import" && module.path(at).0.pop().flatten().as_deref() == Some("data")
    });
    // conftest itself defines `data.conftest`.
    let reads_conftest = |path: &Vec<Option<String>>| {
        path.first().is_none_or(|first| first.as_deref().is_none_or(|first| first == "conftest"))
    };
    // `rego.metadata.chain()` returns the package's path.
    let reads_own_path = module.mentions("metadata") && module.mentions("chain");
    module.package.first().is_some_and(|first| first != "data")
        && module.roots("data").all(is_plain)
        && !declares_data
        && !module.data_paths.iter().any(reads_conftest)
        && !reads_own_path
        && !module.has_template()
        && !calls_schemas(module)
}

pub(crate) fn relocate(module: &Module<'_>, root: &str) -> Vec<Edit> {
    let uses = module.roots("data").map(|at| replace(module, at..at + 1, format!("data.{root}")));
    uses.chain([replace(module, 1..2, format!("{root}[\"{}\"]", module.text(1)))]).collect()
}

/// Lets conftest read a v1 module in v0 mode, by importing the keywords that it uses. v0 mode then accepts both versions.
pub(crate) fn import_keywords(module: &Module<'_>) -> Vec<Edit> {
    let imports = |path: &'static [&'static str]| module.roots("import").find(|at| module.has(at + 1, path));
    if let Some(at) = imports(&["rego", ".", "v1"]) {
        // Only v0 mode refuses the two together.
        let both =
            imports(&["future", "."]).map(|_| replace(module, at + 1..at + 4, "future.keywords".into()));
        return both.into_iter().collect();
    }
    let is_keyword = |word: &&str| {
        let is_builtin = |at: &usize| *word == "contains" && module.attached(*at) == "(";
        let mut uses = module.roots(word).filter(|at| !is_builtin(at)).peekable();
        uses.peek().is_some() && !uses.any(|at| is_name(module, at))
    };
    let keywords = ["contains", "every", "if", "in"].into_iter().filter(is_keyword);
    let text: String = keywords.map(|word| format!(" import future.keywords.{word}")).collect();
    let end = module.body.checked_sub(1).map(|last| module.tokens[last].end());
    end.map(|end| (end..end, text)).into_iter().collect()
}

/// Whether a word that is a keyword in v1 stands where only a name can, as v0 allows.
fn is_name(module: &Module<'_>, at: usize) -> bool {
    if module.text(at) == "every" {
        return !matches!(module.text(at + 2), "in" | ",") || module.tokens[at + 1].kind != Kind::Word;
    }
    // The other keywords follow a complete term.
    let Some(before) = at.checked_sub(1).map(|at| module.tokens[at]) else { return true };
    let starts_line = module.file.text[before.end()..module.tokens[at].start].contains('\n');
    before.kind == Kind::Sign && !matches!(before.text, ")" | "]" | "}" | ".")
        || matches!(before.text, "not" | "some" | "default")
        || starts_line && matches!(module.attached(at), "(" | "[")
        || matches!(module.text(at + 1), ":" | "=" | "," | ")" | "]" | ".")
}

/// Whether the definition that starts at this token adds to a set: `deny contains x` or `deny[x] {`.
pub(crate) fn defines_set(module: &Module<'_>, at: usize) -> bool {
    let (path, end) = module.path(at);
    match path.len() {
        0 => module.text(end) == "contains",
        1 => module.attached(at) == "[" && module.text(end) == "{",
        _ => false,
    }
}

pub(crate) fn calls_schemas(module: &Module<'_>) -> bool {
    SCHEMA_FUNCTIONS.iter().any(|name| module.mentions(name))
}

/// These load `$ref` targets from files and the network, whatever the capabilities say.
pub(crate) const SCHEMA_FUNCTIONS: [&str; 2] = ["match_schema", "verify_schema"];

/// Redirects the schema functions to the wrappers in `package`. `None` if the module could get around the wrappers.
pub(crate) fn guard_schemas(module: &Module<'_>, package: &str) -> Option<Vec<Edit>> {
    let is_call = |at: &usize| SCHEMA_FUNCTIONS.iter().any(|name| module.has(at + 1, &[".", name, "("]));
    let calls: Vec<usize> = module.roots("json").filter(is_call).collect();
    let mentions = module
        .tokens
        .iter()
        .filter(|token| SCHEMA_FUNCTIONS.contains(&token.string().as_deref().unwrap_or(token.text)));
    // `with` could replace the functions that the wrappers use.
    let mocks = module.roots("with").any(|at| !matches!(module.text(at + 1), "input" | "data"));
    let is_safe = mentions.count() == calls.len() && !mocks && !module.has_template();
    is_safe.then(|| calls.iter().map(|at| replace(module, *at..at + 1, format!("data.{package}"))).collect())
}

pub(crate) fn replace(module: &Module<'_>, tokens: Range<usize>, text: String) -> Edit {
    (module.tokens[tokens.start].start..module.tokens[tokens.end - 1].end(), text)
}

pub(crate) fn apply(module: &Module<'_>, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|(range, _)| (range.start, range.end));
    let (source, mut text, mut done) = (&module.file.text, String::new(), 0);
    for (range, replacement) in edits {
        text.extend([&source[done..range.start], &replacement]);
        done = range.end;
    }
    text + &source[done..]
}
