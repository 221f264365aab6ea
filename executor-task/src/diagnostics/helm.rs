//! The notices of one call of Helm 3 or 4, from its masked standard error.

use plumbline_formats::notices::{HELM_ERROR, HELM_WARNING, Notice};
use plumbline_formats::releases::{ChartSource, ReleaseSettings};

use super::{Directories, between, leading_number, unexplained};
use crate::child::Ended;

/// A longer message may be cut in the summary, so the detail repeats it.
const SHORT_BYTES_MAX: usize = 500;
const SCHEMA_VIOLATION: &str = "values don't meet the specifications of the schema";
/// Words of an error, and its remedy.
const REMEDIES: [(&str, &str); 9] = [
    ("nil pointer evaluating", "Set the missing value in a values file, or guard it in the template."),
    ("Chart.yaml file is missing", NO_CHART),
    ("unable to detect chart", NO_CHART),
    ("missing in charts/ directory", DEPENDENCY),
    ("is out of sync with the dependencies file", "Run `helm dependency update` and commit Chart.lock."),
    ("no chart name found", NOT_PUBLISHED),
    ("no chart version found", NOT_PUBLISHED),
    ("ensure CRDs are installed first", UNKNOWN_KIND),
    ("error validating data: the server could not find", UNKNOWN_KIND),
];
const DEPENDENCY: &str = "Correct the dependency in Chart.yaml, or commit it in charts/.";
const UNKNOWN_KIND: &str =
    "Correct the apiVersion and kind of the chart's objects, or install their CRDs first.";
const NO_CHART: &str = "Set helm.chart in plumbline.yaml to the directory that contains Chart.yaml.";
const NOT_PUBLISHED: &str = "Check helm.chart and helm.version in plumbline.yaml.";
const UPDATE_ADVICE: &str = " (try 'helm repo update')";
/// Warnings about the executor, not about the release.
const NOISE: [&str; 2] = ["Kubernetes configuration file is", "found symbolic link in path"];

/// Where the chart and the values come from.
pub(crate) struct Sources<'a> {
    pub(crate) directories: Directories,
    /// Unknown in an apply, which has only the package.
    pub(crate) settings: Option<&'a ReleaseSettings>,
}

/// The warnings of a call.
pub(crate) fn warnings<'a>(sources: &'a Sources<'_>, output: &'a str) -> impl Iterator<Item = Notice> + 'a {
    let before_error = output.lines().take_while(|line| !line.starts_with("Error: "));
    let texts =
        before_error.filter_map(warning).filter(|text| !NOISE.iter().any(|noise| text.contains(noise)));
    texts.map(|text| {
        // Helm appends the value that it ignores, in parentheses.
        let summary = text.split(" (").next().unwrap_or_default();
        let notice = Notice::warning(HELM_WARNING, sources.shown(summary));
        if summary == text { notice } else { notice.detail(sources.shown(&text)) }
    })
}

/// The error of a call that failed. If Helm reported one, it is recorded as the cause.
pub(crate) fn error(sources: &Sources<'_>, command: &str, ended: &mut Ended, output: &str) -> Notice {
    let start =
        output.rfind("\nError: ").map(|at| at + 1).or_else(|| output.starts_with("Error: ").then_some(0));
    let Some(start) = start.filter(|_| ended.signal.is_none()) else {
        return unexplained(command, ended, &sources.shown(output));
    };
    let whole = output[start + "Error: ".len()..].split("\n\nUse --debug flag").next().unwrap_or_default();
    let whole = sources.shown(whole.trim());
    // "1 error occurred:" has its cause on the next line, and Helm 4 prints a template's trace on several.
    let paragraph = whole.split("\n\n").next().unwrap_or_default();
    let message = Vec::from_iter(paragraph.split_whitespace()).join(" ");
    let message = ["UPGRADE FAILED: ", "INSTALLATION FAILED: "]
        .iter()
        .fold(message.as_str(), |message, prefix| message.strip_prefix(prefix).unwrap_or(message));
    let mut notice = sources.locate(message).unwrap_or_else(|| failure(message));
    let known = REMEDIES.iter().find(|(words, _)| whole.contains(words)).map(|(_, remedy)| *remedy);
    let remedy = if command == "helm dependency" && known.is_none_or(|known| known == NOT_PUBLISHED) {
        Some(DEPENDENCY)
    } else {
        known
    };
    notice.remedy = notice.remedy.or_else(|| remedy.map(str::to_owned));
    ended.cause = Some(notice.headline());
    let says_all = notice.summary == message && whole == paragraph && whole.len() <= SHORT_BYTES_MAX;
    if says_all { notice } else { notice.detail(whole) }
}

fn failure(summary: &str) -> Notice {
    Notice::error(HELM_ERROR, summary)
}

/// Helm 3 and 4 and the Kubernetes client each have their own format.
fn warning(line: &str) -> Option<String> {
    let unquoted = |text: &str| {
        let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
        strings.next().and_then(Result::ok).unwrap_or_else(|| text.to_owned())
    };
    let text = if let Some((_, rest)) = line.split_once("level=WARN msg=") {
        unquoted(rest)
    } else if let Some((_, rest)) = line.split_once(" warnings.go:") {
        unquoted(rest.split_once("] ")?.1)
    } else {
        let marks = ["WARNING: ", "Warning: ", "warning: "];
        marks.iter().find_map(|mark| line.split_once(mark))?.1.to_owned()
    };
    Some(text.trim_start_matches("Warning: ").to_owned())
}

impl Sources<'_> {
    /// A text in which the values files and the chart repository have the names that the user gave them.
    fn shown(&self, text: &str) -> String {
        let values = self.settings.iter().flat_map(|settings| &settings.values).enumerate();
        let package = self.directories.generated.join("package");
        let named = values.fold(text.to_owned(), |text, (number, path)| {
            text.replace(&format!("{}/values-{number:02}.yaml", package.display()), path)
        });
        // Helm knows the chart's repository by a number, and its index was downloaded just now.
        let repository = match self.settings.map(|settings| &settings.chart) {
            Some(ChartSource::Repository { url, .. }) => url,
            _ => "the chart repository",
        };
        let named = named.replace(" in 0 index.", &format!(" in {repository}")).replace(UPDATE_ADVICE, "");
        self.directories.strip(&named)
    }

    /// The notice of an error that names a file.
    fn locate(&self, message: &str) -> Option<Notice> {
        if message.starts_with(SCHEMA_VIOLATION) {
            let remedy = "Correct the values files that plumbline.yaml lists, or the chart's values.yaml.";
            return Some(failure("the values do not match the chart's values.schema.json").remedy(remedy));
        }
        let reason = message.rsplit_once("yaml: ").map_or(message, |(_, reason)| reason);
        let numbered = reason.strip_prefix("line ").and_then(leading_number);
        if let Some(template) = between(message, "YAML parse error on ", ": ") {
            // The line is one of the rendered template.
            let reason = numbered
                .map_or_else(|| format!(": {reason}"), |(line, rest)| format!(" at its line {line}{rest}"));
            return Some(
                failure(&format!("the rendered template is invalid YAML{reason}"))
                    .at(self.template(template), None),
            );
        }
        let own = between(message, "cannot load ", ": ")
            .map(|name| self.in_chart(name).unwrap_or_else(|| name.into()));
        if let Some(file) = own.or_else(|| between(message, "failed to parse ", ": ").map(str::to_owned))
            && message.contains("YAML")
        {
            let reason = numbered.map_or(reason, |(_, rest)| rest.trim_start_matches(": "));
            return Some(
                failure(&format!("invalid YAML: {reason}")).at(file, numbered.map(|(line, _)| line)),
            );
        }
        // The last position is the innermost of nested templates.
        let (template, line, rest) =
            message.match_indices("/templates/").filter_map(|(at, _)| position(message, at)).last()?;
        let summary = match rest.split_once(" at <").and_then(|(_, rest)| rest.split_once(">: ")) {
            Some((expression, reason)) => format!("{reason}, at {expression}"),
            None => rest.trim_start_matches([')', ':', ' ']).to_owned(),
        };
        Some(failure(&summary).at(self.template(template), line))
    }

    /// Helm's name of a template starts with the chart's name. It stays if the file is not in the repository.
    fn template(&self, name: &str) -> String {
        name.split_once('/').and_then(|(_, path)| self.in_chart(path)).unwrap_or_else(|| name.to_owned())
    }

    fn in_chart(&self, path: &str) -> Option<String> {
        let ChartSource::Directory(chart) = &self.settings?.chart else { return None };
        let path =
            if matches!(chart.as_str(), "" | ".") { path.to_owned() } else { format!("{chart}/{path}") };
        self.directories.repository.join(&path).exists().then_some(path)
    }
}

/// The `FILE:LINE` or `FILE:LINE:COLUMN` around a byte of a message, and what follows it.
fn position(message: &str, at: usize) -> Option<(&str, u32, &str)> {
    let start = message[..at].rfind([' ', '(', '"']).map_or(0, |before| before + 1);
    let (file, rest) = message[start..].split_once(':').filter(|(file, _)| !file.contains([' ', '"']))?;
    let (line, rest) = leading_number(rest)?;
    let rest = rest.strip_prefix(':').and_then(leading_number).map_or(rest, |(_, rest)| rest);
    Some((file, line, rest))
}
