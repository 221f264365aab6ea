//! The files in which version managers pin Terraform, OpenTofu and Terragrunt: one file for each tool, as in tfenv, or one
//! for all tools, as in mise and asdf.

use std::collections::BTreeMap;

use toml::{Table, Value};

use crate::text_files;

/// The files of mise and asdf, relative to the directory that they apply to. Earlier files take precedence.
pub(crate) const SHARED_FILES: [&str; 7] = [
    "mise.toml",
    ".mise.toml",
    "mise/config.toml",
    ".mise/config.toml",
    ".config/mise.toml",
    ".config/mise/config.toml",
    ".tool-versions",
];
const OWN_FILES: [(&str, &str); 3] = [
    ("terraform", ".terraform-version"),
    ("tofu", ".opentofu-version"),
    ("terragrunt", ".terragrunt-version"),
];

/// The files that can pin `terraform`, `tofu` or `terragrunt` in one directory. Earlier files take precedence.
pub fn files_of(tool: &str) -> impl Iterator<Item = &'static str> {
    OWN_FILES.into_iter().filter(move |(name, _)| *name == tool).map(|(_, file)| file).chain(SHARED_FILES)
}

/// Whether [`pinned_tool`] needs the content of the file at this repository path.
pub fn is_file(path: &str) -> bool {
    SHARED_FILES
        .iter()
        .filter_map(|name| path.strip_suffix(name))
        .any(|rest| rest.is_empty() || rest.ends_with('/'))
}

/// `terraform` or `tofu`, if the nearest directory that pins either pins only one. `read` takes repository paths.
pub fn pinned_tool<'a>(mut directory: &str, read: impl Fn(&str) -> Option<&'a [u8]>) -> Option<&'static str> {
    loop {
        let pins = |tool: &&str| {
            files_of(tool).any(|name| {
                read(format!("{directory}/{name}").trim_start_matches('/')).is_some_and(|bytes| {
                    !is_file(name) || parse(name, bytes).is_ok_and(|versions| versions.contains_key(tool))
                })
            })
        };
        match Vec::from_iter(["terraform", "tofu"].into_iter().filter(pins))[..] {
            [tool] => return Some(tool),
            [] if !directory.is_empty() => {
                directory = directory.rsplit_once('/').map_or("", |(parent, _)| parent)
            }
            _ => return None,
        }
    }
}

/// The version of each tool in a file, as written. An error never quotes the file, which can also set secrets.
pub fn parse(name: &str, bytes: &[u8]) -> Result<BTreeMap<&'static str, String>, String> {
    let text = text_files::decode(bytes).map_err(|error| error.to_string())?;
    let mut lines = text
        .split(['\n', '\r'])
        .filter_map(|line| line.split('#').next())
        .map(str::trim)
        .filter(|line| !line.is_empty());
    if let Some((tool, _)) = OWN_FILES.into_iter().find(|(_, file)| name.ends_with(file)) {
        return Ok(BTreeMap::from_iter(lines.next().map(|line| (tool, line.to_owned()))));
    }
    if name.ends_with(".tool-versions") {
        return versions(
            lines.map(str::split_whitespace).filter_map(|mut words| Some((words.next()?, words.next()))),
        );
    }
    // A fault in a file that is about other tools must not stop a run.
    if !OWN_FILES.iter().any(|(tool, _)| text.contains(tool)) {
        return Ok(BTreeMap::new());
    }
    let file = text.parse::<Table>().map_err(|error| {
        let before = text.bytes().take(error.span().map_or(0, |span| span.start));
        format!("line {} is not valid TOML", before.filter(|byte| *byte == b'\n').count() + 1)
    })?;
    let tools = file.get("tools").and_then(Value::as_table).into_iter().flatten();
    versions(tools.map(|(name, value)| (name.as_str(), mise_version(value))))
}

fn versions<'a>(
    entries: impl Iterator<Item = (&'a str, Option<&'a str>)>,
) -> Result<BTreeMap<&'static str, String>, String> {
    let mut found = BTreeMap::new();
    for (name, version) in entries {
        // mise also accepts a backend and its package, such as `aqua:hashicorp/terraform[option=value]`.
        let package = name.split('[').next().and_then(|name| name.rsplit([':', '/']).next());
        let tool = match package {
            Some("terraform") => "terraform",
            Some("opentofu" | "tofu") => "tofu",
            Some("terragrunt") => "terragrunt",
            _ => continue,
        };
        let version = version.ok_or_else(|| format!("the entry for {tool} has no version string"))?;
        let version = if version == "system" { "latest" } else { version.trim_start_matches("prefix:") };
        found.entry(tool).or_insert_with(|| version.to_owned());
    }
    Ok(found)
}

/// Of several versions, the first is on the `PATH`.
fn mise_version(value: &Value) -> Option<&str> {
    match value {
        Value::Array(all) => mise_version(all.first()?),
        Value::Table(options) => options.get("version").or(options.get("prefix"))?.as_str(),
        other => other.as_str(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_notation_gives_the_version() {
        for (name, text) in [
            (".opentofu-version", "# pinned\n1.9\n"),
            (".tool-versions", "\u{feff}terraform-docs 1\r\n# opentofu 1\r\n opentofu\t1.9 1.8 # two\r\n"),
            ("mise.toml", "[env]\nterraform = 'x'\n[tools]\nopentofu = 'prefix:1.9'"),
            ("mise.toml", "tools.'aqua:opentofu/opentofu' = ['1.9', '1.8']"),
            ("mise.toml", "[tools.opentofu]\nversion = '1.9'"),
        ] {
            assert_eq!(parse(name, text.as_bytes()), Ok([("tofu", "1.9".into())].into()), "{text}");
        }
    }

    #[test]
    fn a_fault_counts_only_in_a_file_that_names_a_tool() {
        assert_eq!(
            parse("mise.toml", b"[tools]\nterraform = 1.9.8").unwrap_err(),
            "line 2 is not valid TOML"
        );
        assert!(parse("mise.toml", b"[tools]\nterraform = 1.10").is_err());
        assert!(parse("mise.toml", b"[tools]\nnode = 1.9.8").unwrap().is_empty());
    }

    #[test]
    fn the_nearest_directory_that_pins_a_tool_decides() {
        let files = BTreeMap::from([
            ("mise.toml", "tools.opentofu = '1'"),
            ("a/.tool-versions", "nodejs 22"),
            ("b/.terraform-version", ""),
            ("c/.tool-versions", "terraform 1\nopentofu 1"),
        ]);
        let tool = |directory| pinned_tool(directory, |path| Some(files.get(path)?.as_bytes()));
        assert_eq!(["", "a/x", "b/x", "c"].map(tool), [Some("tofu"), Some("tofu"), Some("terraform"), None]);
    }
}
