//! Every `plumb` command in the documents and in messages exists, and those of fenced blocks and actions are complete.

use std::ffi::OsString;

use clap::Command;
use plumbline_core::formats::actions::{Action, InstanceAction, Subject};
use plumbline_core::formats::forges::COMMENT_VERBS;
use plumbline_test_sources::documents::documents;
use plumbline_test_sources::{root, shipped_sources};
use serde_json::{Value, json};

/// The arguments of each `plumb` call in a line of shell, up to the end of that call.
fn calls(code: &str) -> impl Iterator<Item = &str> {
    code.match_indices("plumb ")
        .filter(move |(at, _)| {
            !code[..*at].ends_with(|c: char| c.is_ascii_alphanumeric() || c == '-' || c == '/')
        })
        .map(move |(at, name)| &code[at + name.len()..])
        .filter_map(|rest| rest.split([';', '(', ')', '#', '&']).next()?.split(" | ").next())
}

/// The first subcommand or flag in `arguments` that `plumb` does not have.
fn unknown_word<'a>(plumb: &Command, arguments: &'a str) -> Option<&'a str> {
    let mut command = plumb;
    let mut words = arguments.split_whitespace().map(|word| word.trim_matches(['[', ']', ',']));
    while let Some(word) = words.next().filter(|word| !matches!(*word, "--" | "||")) {
        let has_workspace =
            command.get_positionals().any(|argument| argument.get_id().as_str().starts_with("workspace"));
        if has_workspace && matches!(word, "-w" | "--workspace") {
            continue;
        }
        if let Some(flag) = word.strip_prefix("--") {
            let name = flag.split(['=', '|']).next()?;
            let Some(argument) = command.get_arguments().find(|argument| {
                argument.get_long() == Some(name)
                    || argument.get_all_aliases().unwrap_or_default().contains(&name)
            }) else {
                return Some(word);
            };
            // The value of a global flag is not a subcommand.
            if command.has_subcommands() && argument.get_action().takes_values() && !flag.contains('=') {
                words.next();
            }
        } else if let [b'-', letter @ (b'a'..=b'z' | b'A'..=b'Z')] = word.as_bytes() {
            if !command.get_arguments().any(|argument| argument.get_short() == Some(char::from(*letter))) {
                return Some(word);
            }
        } else if command.has_subcommands() {
            // After a placeholder or a list of alternatives, the command is unknown.
            if !word.chars().all(|c| c.is_ascii_lowercase() || c == '-') {
                return None;
            }
            match command.find_subcommand(word) {
                Some(subcommand) => command = subcommand,
                None if has_workspace => {}
                None => return Some(word),
            }
        }
    }
    None
}

#[test]
fn every_command_and_flag_that_a_document_shows_exists() {
    let mut plumb = plumbline_cli::command();
    plumb.build();
    let unknown = |code: &str| calls(code).find_map(|call| unknown_word(&plumb, call)).map(str::to_owned);
    for (code, expected) in [
        ("plumb --business-unit all state quarantine list WORKSPACE --json -q | jq --raw-output", None),
        ("plumb tf WORKSPACE -- plan --anything", None),
        ("plumb state versions -w WORKSPACE", None),
        ("plumb state burn", Some("burn")),
        ("plumb whoami && plumb run list --burn=1", Some("--burn=1")),
        ("plumb run list -Z", Some("-Z")),
    ] {
        assert_eq!(unknown(code).as_deref(), expected, "{code}");
    }
    let mut shown = 0;
    let mut wrong = Vec::new();
    for document in documents() {
        for code in &document.code {
            shown += calls(code).count();
            wrong.extend(unknown(code).map(|word| format!("{}: {word} in {code}", document.name)));
        }
    }
    assert!(wrong.is_empty(), "unknown commands or flags: {wrong:#?}");
    assert!(shown > 100, "only {shown} commands were found");
}

/// The words of each command in a line of shell. A substitution is a command of its own, unless it is quoted.
fn shell_commands(line: &str) -> Vec<Vec<String>> {
    let (mut commands, mut outer, mut words) = (Vec::new(), Vec::new(), Vec::new());
    let (mut word, mut quote) = (None::<String>, None::<char>);
    for c in line.chars().chain([';']) {
        match c {
            _ if quote == Some(c) => quote = None,
            _ if quote.is_some() => word.get_or_insert_default().push(c),
            '\'' | '"' => (quote, word) = (Some(c), Some(word.unwrap_or_default())),
            '#' if word.is_none() => break,
            ' ' => words.extend(word.take()),
            '(' => outer.push((std::mem::take(&mut words), word.take())),
            ')' | ';' | '|' | '&' | '<' | '>' => {
                words.extend(word.take().filter(|last| c != '>' || last != "2"));
                commands.push(std::mem::take(&mut words));
                if c == ')' {
                    (words, word) = outer.pop().unwrap_or_default();
                }
            }
            _ => word.get_or_insert_default().push(c),
        }
    }
    // A quoted word can continue on the next line.
    words.extend(word);
    commands.push(words);
    commands
}

/// Examples have placeholders such as `RUN`.
fn with_any_values(command: Command) -> Command {
    let any = clap::builder::ValueParser::string;
    command
        .mut_args(|arg| if arg.get_action().takes_values() { arg.value_parser(any()) } else { arg })
        .mut_subcommands(with_any_values)
}

/// For each `plumb` call in the fenced blocks of a text, its usage error if it has one.
fn usage_errors(plumb: &Command, text: &str) -> Vec<Option<String>> {
    let text = text.replace("\\\n", " ").replace("<(", "$(");
    let lines = text.split("```").skip(1).step_by(2).flat_map(str::lines);
    let is_prefix =
        |word: &String| word.contains('=') || ["$", "-", "run:", "if", "then", "do"].contains(&word.as_str());
    let mut errors = Vec::new();
    for words in lines.flat_map(shell_commands) {
        let line = words.join(" ");
        let words = Vec::from_iter(words.into_iter().skip_while(is_prefix).map(OsString::from));
        if words.first().is_some_and(|program| program == "plumb") && !line.contains('…') {
            let error =
                plumbline_cli::parse(|| plumb.clone(), &words).err().filter(|error| error.use_stderr());
            errors.push(error.map(|error| format!("{line}\n{error}")));
        }
    }
    errors
}

#[test]
fn every_command_in_a_fenced_block_parses() {
    let plumb = with_any_values(plumbline_cli::command());
    for (line, is_valid) in [
        ("plumb approve $(cat id) --comment 'a | b' 2>log # fine", true),
        ("cat file | A=b plumb run list \\\n web", true),
        ("$ plumb lock web", false),
        ("id=$(plumb run show RUN extra)", false),
    ] {
        let errors = usage_errors(&plumb, &format!("```sh\n{line}\n```"));
        assert!(errors.len() == 1 && errors[0].is_none() == is_valid, "{line}: {errors:?}");
    }
    let (mut shown, mut wrong) = (0, Vec::new());
    for document in documents() {
        let text = std::fs::read_to_string(root().join(&document.name)).unwrap();
        let errors = usage_errors(&plumb, &text);
        shown += errors.len();
        wrong.extend(errors.into_iter().flatten().map(|error| format!("{}: {error}", document.name)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(shown > 20, "only {shown} commands were found");
}

/// An action of each kind from its schema, with all of its Booleans set alike.
fn sample(schemas: &Value, schema: &Value, switch: bool) -> Value {
    if let Some(name) = schema["$ref"].as_str() {
        return sample(schemas, &schemas[name.rsplit('/').next().unwrap()], switch);
    }
    match schema["type"].as_str() {
        _ if schema["enum"].is_array() => schema["enum"][0].clone(),
        Some("object") => {
            let fields = schema["properties"].as_object().unwrap().iter();
            fields.map(|(name, field)| (name.clone(), sample(schemas, field, switch))).collect()
        }
        Some("array") => json!([sample(schemas, &schema["items"], switch)]),
        Some("boolean") => json!(switch),
        Some("string") => json!("it's a; $(name)"),
        _ => Value::Null,
    }
}

#[test]
fn the_commands_of_every_action_parse() {
    let document: Value =
        serde_json::from_slice(&std::fs::read(root().join("docs/openapi.json")).unwrap()).unwrap();
    let schemas = &document["components"]["schemas"];
    let mut actions = Vec::new();
    for (schema, switch) in schemas["RemedyAction"]["oneOf"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|one| [(one, false), (one, true)])
    {
        let mut action = sample(schemas, schema, switch);
        // These are words of the command, not values.
        let words =
            json!({ "option": "dir", "cloud": "aws", "command": "plan", "arguments": ["--unprotect"] });
        action.as_object_mut().unwrap().extend(words.as_object().unwrap().clone());
        action["variable"]["is_environment"] = (!switch).into();
        actions.push(serde_json::from_value::<Action>(action).unwrap());
    }
    for (operation, arguments) in [
        (InstanceAction::Edit, &["TTL"][..]),
        (InstanceAction::Update, &["--unset", "a.b"]),
        (InstanceAction::Update, &["--input", "NAME=VALUE"]),
        (InstanceAction::Retry, &[]),
        (InstanceAction::Refresh, &[]),
        (InstanceAction::Delete, &[]),
        (InstanceAction::CancelDeletion, &[]),
        (InstanceAction::Withdraw, &[]),
        (InstanceAction::RemoveHold, &[]),
    ] {
        actions.push(Action::instance("db", operation, arguments));
    }
    actions.extend(["gcp", "azure"].map(|cloud| Action::LinkAccount {
        cloud: cloud.into(),
        account: "ID".into(),
        profile: None,
        is_registered: false,
        is_linked: false,
    }));
    let (plumb, subject) = (with_any_values(plumbline_cli::command()), Subject::default());
    for action in actions.iter().filter(|action| !action.is_comment(&subject)) {
        let remedy = action.remedy("Advice.", &subject).replace("'\\''", "");
        let lines = Vec::from_iter(remedy.split('`').skip(1).step_by(2)).join("\n");
        let errors = usage_errors(&plumb, &format!("```\n{lines}\n```"));
        assert!(errors.iter().all(Option::is_none), "{action:?}: {errors:?}");
        assert!(
            !errors.is_empty() || matches!(action, Action::LinkAccount { is_linked: true, .. }),
            "{action:?}"
        );
    }
}

/// Errors, and warnings that a response shows once, name their commands in the text.
#[test]
fn every_command_and_flag_in_a_message_exists() {
    let mut plumb = plumbline_cli::command();
    plumb.build();
    let mut wrong = Vec::new();
    for (path, code) in ["core", "functions", "executor-task/src"].into_iter().flat_map(shipped_sources) {
        let code = Vec::from_iter(code.split("\\\n").map(str::trim_start)).concat();
        let commands = code.split('`').filter_map(|quoted| quoted.strip_prefix("plumb "));
        let is_comment = |command: &&str| COMMENT_VERBS.split(' ').any(|verb| command.starts_with(verb));
        let unknown = commands
            .filter(|command| !is_comment(command) && !command.contains(['"', '\n']))
            .filter_map(|command| {
                unknown_word(&plumb, command)
                    .filter(|word| !word.contains('{'))
                    .map(|word| format!("{word} in {command}"))
            });
        wrong.extend(unknown.map(|problem| format!("{}: {problem}", path.display())));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
