//! Enough of the shell's syntax to find the programs and arguments of a workflow step. Nothing is executed.

use std::collections::BTreeMap;

const EXPANDED_BYTES_MAX: usize = 4096;

/// The commands of a script, each as its words without quotes.
pub(super) fn commands(script: &str) -> Vec<Vec<String>> {
    let (mut commands, mut words, mut word) = (Vec::new(), Vec::new(), String::new());
    let mut quote = None;
    let mut rest = script.chars().chain(['\n']);
    while let Some(character) = rest.next() {
        match (character, quote) {
            (_, Some(open)) if character == open => quote = None,
            ('\\', None | Some('"')) => word.extend(rest.next().filter(|escaped| *escaped != '\n')),
            ('"' | '\'', None) => quote = Some(character),
            ('#', None) if word.is_empty() => {
                rest.find(|skipped| *skipped == '\n');
                commands.push(std::mem::take(&mut words));
            }
            (' ' | '\t' | '\n' | ';' | '|' | '&', None) => {
                words.extend(Some(std::mem::take(&mut word)).filter(|word| !word.is_empty()));
                if !matches!(character, ' ' | '\t') {
                    commands.push(std::mem::take(&mut words));
                }
            }
            _ => word.push(character),
        }
    }
    // An open quote or a final backslash consumes the last line break.
    words.extend(Some(word).filter(|word| !word.is_empty()));
    commands.push(words);
    commands.retain(|words| !words.is_empty());
    commands
}

/// The arguments of one entry of `extra_args`, and whether Terraform could also have got others.
///
/// Atlantis passes an entry as one argument, but passed it through a shell before 0.48. So an entry is split only if it was
/// written for a shell.
pub(super) fn arguments(entry: &str) -> (Vec<String>, bool) {
    let split = commands(entry).concat();
    let (flag, argument) = match entry.strip_prefix('-') {
        Some(rest) => rest.trim_start_matches('-').split_once('=').unwrap_or((rest, "")),
        None => ("", entry),
    };
    let has_next_flag = if matches!(flag, "" | "var") { " -var" } else { " -" };
    // As one argument, Terraform would reject these.
    let needs_shell = flag.contains(char::is_whitespace)
        || argument.starts_with(['"', '\''])
        || argument.contains(has_next_flag);
    if needs_shell || split.is_empty() || split == [entry.trim()] {
        return (split, false);
    }
    let value = argument.split_once('=').map_or("", |(_, value)| value);
    let is_quoted = split.len() == 1
        && ['"', '\''].iter().any(|quote| value.starts_with(*quote) && value.ends_with(*quote));
    let is_escaped = value.contains("\\\"") && !value.replace("\\\"", "").contains('"');
    (if is_quoted || is_escaped { split } else { vec![entry.to_owned()] }, true)
}

/// Replaces `$NAME` and `${NAME}`. `None` if the text depends on anything else.
pub(super) fn expand(text: &str, environment: &BTreeMap<String, String>) -> Option<String> {
    if text.contains('`') || text.contains("{{") {
        return None;
    }
    let mut pieces = text.split('$');
    let mut expanded = pieces.next()?.to_owned();
    for piece in pieces {
        let end = piece.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(piece.len());
        let (name, rest) = match piece.strip_prefix('{') {
            Some(braced) => braced.split_once('}')?,
            None => piece.split_at(end),
        };
        expanded.push_str(environment.get(name)?);
        expanded.push_str(rest);
        // Variables that refer to each other could double in size with each step.
        if expanded.len() > EXPANDED_BYTES_MAX {
            return None;
        }
    }
    Some(expanded)
}

/// The program that a command runs; `None` for an assignment or a part of a control structure.
pub(super) fn program(words: &[String]) -> Option<&str> {
    let is_prefix =
        |word: &&String| word.contains('=') || ["if", "then", "else", "elif", "do"].contains(&word.as_str());
    let word = words.iter().find(|word| !is_prefix(word))?.split('$').next()?;
    let is_name = word.starts_with(|c: char| c.is_ascii_alphabetic() || "./".contains(c))
        && word.chars().all(|c| c.is_ascii_alphanumeric() || "./-_".contains(c));
    (is_name && !["fi", "for", "done", "set", "export"].contains(&word)).then_some(word)
}
