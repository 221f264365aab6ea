//! Terragrunt's own functions, and the functions that read files.

use super::UNIT_FILE;

use super::configs::{Evaluator, TEXT_BYTES_MAX};
use super::paths::{PathPattern, absolute, parent, relative};
use super::scopes::Scope;
use crate::evaluation::{Context, Progress, ROOT, UNKNOWN, Value, builtins, evaluate_template};

/// Expressions that are evaluated for one `templatefile` call.
const TEMPLATE_STEPS_MAX: usize = 1000;
const WORD_ENDS: [char; 11] = [' ', '\t', '\n', '"', '\'', ';', '=', '(', ')', '|', '&'];

impl<'f> Evaluator<'f, '_> {
    pub(super) fn call(&mut self, scope: &Scope<'f>, name: &str, arguments: &[Value]) -> Value {
        let here = scope.directory.as_str();
        let from_parent = |path: &dyn Fn(&str) -> String| {
            let label = arguments.first().map(Value::as_text);
            let parents = scope.parents.iter().filter(|(own, _)| label.is_none_or(|label| label == own));
            match Value::either(parents.map(|(_, directory)| Value::text(path(directory)))) {
                Value::Error if scope.parents.is_empty() => Value::text(path(here)),
                Value::Error => Value::unknown(),
                value => value,
            }
        };
        match (name, arguments) {
            ("get_repo_root", _) => Value::text(ROOT),
            ("get_terragrunt_dir", _) => Value::text(absolute(here)),
            ("get_original_terragrunt_dir", _) => Value::text(absolute(self.directory)),
            ("get_path_to_repo_root", _) => Value::text(relative(here, "")),
            ("get_path_from_repo_root", _) => Value::text(relative("", here)),
            ("get_parent_terragrunt_dir", _) => from_parent(&absolute),
            ("path_relative_to_include", _) => from_parent(&|directory| relative(directory, here)),
            ("path_relative_from_include", _) => from_parent(&|directory| relative(here, directory)),
            ("find_in_parent_folders", _) => {
                Value::combine(arguments, |arguments| self.find(here, arguments))
            }
            ("abspath", [_]) => Value::combine(arguments, |path| match path[0].as_text() {
                path if path.starts_with(['/', UNKNOWN]) => Value::text(path),
                path => Value::text(format!("{}/{path}", absolute(self.directory))),
            }),
            ("get_env", [name, default @ ..]) => self.get_env(name, default.first()),
            ("read_terragrunt_config", [path, default @ ..]) => {
                Value::combine(std::slice::from_ref(path), |path| {
                    match (self.read_config(scope, path[0].as_text()), default) {
                        (Value::Error, [default]) => default.clone(),
                        (value, _) => value,
                    }
                })
            }
            ("run_cmd", _) => {
                self.unit.provisions.add_command(arguments, "run_cmd");
                arguments.iter().for_each(|argument| self.add_command(here, argument));
                Value::unknown()
            }
            ("fileset", [directory, _]) => {
                for directory in directory.texts() {
                    self.add_read(parent(&scope.file), &format!("{directory}/{UNKNOWN}"));
                }
                Value::unknown()
            }
            ("mark_glob_as_read", [.., glob]) => {
                for start in glob.texts().filter_map(|glob| glob.split(['*', '?', '[', '{']).next()) {
                    self.add_read(here, &format!("{start}{UNKNOWN}"));
                }
                Value::unknown()
            }
            ("sops_decrypt_file" | "read_tfvars_file" | "mark_as_read", [path]) => {
                path.texts().for_each(|path| self.add_read(here, path));
                if name == "mark_as_read" { path.clone() } else { Value::unknown() }
            }
            // Unlike Terragrunt's functions, Terraform's start at the file that calls them.
            (_, [path, rest @ ..]) if name.starts_with("file") || name == "templatefile" => {
                path.texts().for_each(|path| self.add_read(parent(&scope.file), path));
                let path = path.known().and_then(|path| PathPattern::new(parent(&scope.file), path));
                let path = path.as_ref().and_then(PathPattern::known).map(|path| self.source_of(path));
                let mut text = || self.files.text(path.as_ref()?);
                let content = match (name, rest) {
                    ("file", []) => text().map(Value::text),
                    ("templatefile", [variables]) => text().and_then(|text| render(&text, variables)),
                    _ => None,
                };
                content.unwrap_or_else(Value::unknown)
            }
            _ => builtins::call(name, arguments),
        }
    }

    pub(super) fn add_read(&mut self, directory: &str, path: &str) {
        self.unit.reads.extend(PathPattern::new(directory, path));
    }

    /// Records each word of a command that can name a file. A word that starts or ends with an unknown part is more likely
    /// to be another argument.
    pub(super) fn add_command(&mut self, directory: &str, command: &Value) {
        for word in command.texts().flat_map(|text| text.split(WORD_ENDS)) {
            if word.contains(['/', '.']) && !word.starts_with(['-', UNKNOWN]) && !word.ends_with(UNKNOWN) {
                self.add_read(directory, word);
            }
        }
    }

    fn find(&mut self, mut directory: &str, arguments: &[&Value]) -> Value {
        let name = arguments.first().map_or(UNIT_FILE, |name| name.as_text());
        let fallback = arguments.get(1).map_or(Value::Error, |fallback| (*fallback).clone());
        if name.contains(UNKNOWN) {
            return Value::either([Value::text(format!("{UNKNOWN}/{name}")), fallback]);
        }
        while !directory.is_empty() {
            directory = parent(directory);
            let path = PathPattern::new(directory, name);
            if let Some(path) = path.as_ref().and_then(PathPattern::known).filter(|path| self.exists(path)) {
                return Value::text(absolute(path));
            }
        }
        // The usual way to find the root of a checkout.
        if name == ".git" { Value::text(absolute(name)) } else { fallback }
    }
}

fn render(template: &str, variables: &Value) -> Option<Value> {
    let template = crate::configurations::parse_template(template).ok()?;
    let mut progress = Progress::limited(TEMPLATE_STEPS_MAX, TEXT_BYTES_MAX);
    progress.keeps_alternatives = false;
    Some(Value::text(evaluate_template(&mut Template { variables, progress }, &template).as_text()))
}

/// The variables of `templatefile`.
struct Template<'v> {
    variables: &'v Value,
    progress: Progress,
}

impl Context for Template<'_> {
    fn progress(&mut self) -> &mut Progress {
        &mut self.progress
    }

    fn lookup(&mut self, root: &str, name: Option<&str>) -> Value {
        match (self.variables.get(root), name) {
            (None | Some(Value::Error), _) => Value::unknown(),
            (Some(value), Some(name)) => value.index(&Value::text(name)),
            (Some(value), None) => value.clone(),
        }
    }
}
