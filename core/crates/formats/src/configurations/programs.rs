//! The programs that a command starts. Only their names are returned, because arguments can hold credentials.

use super::templates::UNKNOWN;

/// Words after which a shell still expects a command.
const PREFIXES: [&str; 14] = [
    "if", "then", "else", "elif", "do", "while", "until", "!", "{", "time", "exec", "env", "sudo", "command",
];
/// Shell builtins, and the programs of the standard executor image.
const AVAILABLE: &str = "[ [[ } : awk aws base64 basename break cat cd chmod continue cp curl cut date diff dirname done echo exit \
    export false fi find for git grep gunzip gzip head jq ln local ls md5sum mkdir mktemp mv openssl printf pwd read return rm \
    rmdir scp sed seq set sha256sum sleep sort ssh ssh-keygen tail tar tee terraform terragrunt test timeout tofu touch tr trap \
    true uniq unset unzip wait wc which";
/// They are in the image too, but can start anything.
const INTERPRETERS: [&str; 9] = ["sh", "bash", "make", "python3", ".", "source", "eval", "xargs", "case"];
const NAME_BYTES_MAX: usize = 40;

/// A program that a stack starts, and that the standard executor image may lack.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Program {
    /// A program that is not in the image.
    Missing(String),
    /// A script, or a command that cannot be evaluated.
    Unknown,
}

impl Program {
    /// The program that the first word of a command names. `None` if the image has it.
    pub fn named(word: &str) -> Option<Self> {
        let system =
            ["/bin/", "/usr/bin/", "/usr/local/bin/"].iter().find_map(|path| word.strip_prefix(path));
        let name = system.unwrap_or(word);
        if AVAILABLE.split(' ').any(|known| known == name) {
            return None;
        }
        let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.len() <= NAME_BYTES_MAX
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        Some(if is_name && !INTERPRETERS.contains(&name) {
            Self::Missing(name.into())
        } else {
            Self::Unknown
        })
    }

    /// The programs of an argument list, given the text at each index.
    pub(crate) fn of_arguments(argument: impl Fn(&str) -> Option<String>) -> Vec<Self> {
        let first = argument("0").unwrap_or_else(|| UNKNOWN.into());
        match argument("2") {
            Some(script) if is_shell(&first) && argument("1").as_deref() == Some("-c") => {
                Self::of_shell(&script)
            }
            _ => Vec::from_iter(Self::named(&first)),
        }
    }

    /// The programs of a shell command.
    pub fn of_shell(script: &str) -> Vec<Self> {
        let (words, is_complete) = first_words(script);
        words
            .iter()
            .filter_map(|word| Self::named(word))
            .chain((!is_complete).then_some(Self::Unknown))
            .collect()
    }
}

/// The first word of each command, and whether all of the script was understood.
pub(super) fn first_words(script: &str) -> (Vec<String>, bool) {
    // The lines of a here-document, and the names of functions, would be taken for programs.
    let end = ["<<", "()", "case ", "function "].iter().filter_map(|mark| script.find(mark)).min();
    let end = end.map(|end| script[..end].rfind('\n').unwrap_or(0));
    let commands = commands(&script[..end.unwrap_or(script.len())]);
    let first_words = commands.iter().filter_map(|words| {
        words.iter().find(|word| !PREFIXES.contains(&word.as_str()) && !word.contains('='))
    });
    (first_words.cloned().collect(), end.is_none())
}

pub(super) fn is_shell(program: &str) -> bool {
    matches!(program.rsplit('/').next(), Some("sh" | "bash"))
}

/// The words of each simple command.
fn commands(script: &str) -> Vec<Vec<String>> {
    let (mut commands, mut words, mut word) = (Vec::new(), Vec::new(), String::new());
    let (mut quote, mut previous) = (None, ' ');
    let mut characters = script.chars().chain(['\n']);
    while let Some(character) = characters.next() {
        match (quote, character) {
            (None | Some('"'), '\\') => word.extend(characters.next().filter(|next| *next != '\n')),
            (Some(open), _) if open == character => quote = None,
            (None, '"' | '\'') => quote = Some(character),
            (None, '&') if previous == '>' => word.push(character),
            (None, ' ' | '\t') => words.extend((!word.is_empty()).then(|| std::mem::take(&mut word))),
            (None, '#') if word.is_empty() => {
                characters.find(|next| *next == '\n');
                commands.push(std::mem::take(&mut words));
            }
            (None, '\n' | ';' | '|' | '&' | '(') => {
                words.extend((!word.is_empty()).then(|| std::mem::take(&mut word)));
                commands.push(std::mem::take(&mut words));
            }
            (None, ')') => {}
            _ => word.push(character),
        }
        previous = character;
    }
    commands
}

#[cfg(test)]
mod tests {
    use super::Program;

    #[test]
    fn a_shell_command_names_the_programs_that_the_image_lacks() {
        for (script, expected) in [
            ("cd app && docker build . | tee log 2>&1", "docker"),
            ("TOKEN=hush kubectl apply \\\n  --wait # or curl\necho 'a; b'", "kubectl"),
            ("if true; then ID=$(az account show); fi", "az"),
            ("./deploy.sh; bash other.sh", "? ?"),
            ("yq .\ncat <<END\nprose\nEND", "yq ?"),
            ("rm -rf build", ""),
        ] {
            let names = Program::of_shell(script).into_iter().map(|program| match program {
                Program::Missing(name) => name,
                Program::Unknown => "?".into(),
            });
            assert_eq!(Vec::from_iter(names).join(" "), expected, "{script}");
        }
    }
}
