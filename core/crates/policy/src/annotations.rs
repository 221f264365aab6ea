//! Settings in `# METADATA` comments, such as `custom: {severity: block|warn|info}`.

use crate::Severity;
use crate::syntax::Module;

/// The severity that one annotation sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Annotation<'p> {
    pub(crate) severity: Severity,
    /// `rule`, `document`, `package` or `subpackages`, if it is given.
    pub(crate) scope: Option<&'p str>,
}

/// The annotations directly before a token. Other severities than ours, such as `HIGH`, are meant for other tools.
pub(crate) fn before<'p>(module: &Module<'p>, at: usize) -> Vec<Annotation<'p>> {
    let annotation = |block: Vec<&'p str>| {
        let severity = match custom(&block, "severity")? {
            "block" => Severity::Block,
            "warn" => Severity::Warn,
            "info" => Severity::Info,
            _ => return None,
        };
        Some(Annotation { severity, scope: field(&block, "scope").map(|(value, _)| scalar(value)) })
    };
    blocks(module, at).into_iter().filter_map(annotation).collect()
}

/// A custom setting in the annotation of the module's package clause.
pub(crate) fn of_package<'p>(module: &Module<'p>, key: &str) -> Option<&'p str> {
    blocks(module, 0).iter().find_map(|block| custom(block, key))
}

fn blocks<'p>(module: &Module<'p>, at: usize) -> Vec<Vec<&'p str>> {
    let at = if module.before(at) == "default" { at - 1 } else { at };
    let from = at.checked_sub(1).map_or(0, |before| module.tokens[before].end());
    let mut lines = module.file.text[from..module.tokens[at].start].lines();
    let mut blocks = Vec::new();
    while lines.any(|line| line.strip_prefix('#').is_some_and(|text| text.trim() == "METADATA")) {
        blocks.push(lines.by_ref().map_while(|line| line.strip_prefix('#')).collect());
    }
    blocks
}

fn custom<'p>(block: &[&'p str], key: &str) -> Option<&'p str> {
    let (inline, nested) = field(block, "custom")?;
    let entries: Vec<&str> = match inline.trim_start().strip_prefix('{') {
        Some(flow) => {
            [flow].iter().chain(&nested).flat_map(|line| line.split([',', '}'])).map(str::trim).collect()
        }
        None => nested,
    };
    Some(scalar(field(&entries, key)?.0))
}

/// The rest of the line of a key in a YAML mapping, and the lines that are nested below it.
fn field<'p>(lines: &[&'p str], key: &str) -> Option<(&'p str, Vec<&'p str>)> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let mut lines = lines.iter().copied().filter(|line| !scalar(line).is_empty()).peekable();
    let level = indent(lines.peek()?);
    let value = lines.find_map(|line| {
        line.split_once(':').filter(|(name, _)| indent(line) == level && scalar(name) == key)
    })?;
    Some((value.1, lines.take_while(|line| indent(line) > level).collect()))
}

fn scalar(text: &str) -> &str {
    text.split(" #").next().unwrap_or(text).trim().trim_matches(['"', '\''])
}
