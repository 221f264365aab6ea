//! Where in a resource a difference is, and whether Terraform must replace the resource because of it.

use std::fmt;

use serde_json::Value;

const INDEX_DIGITS_MAX: usize = 10;

/// One step into a value.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(in super::super) enum Step<'a> {
    /// Into an object.
    Name(&'a str),
    /// Into a list, from 0.
    At(usize),
}

/// The way to the place that is looked at.
pub(in super::super) struct Trail<'a> {
    /// The place of the text in which this value was found, if it is JSON inside a text.
    above: String,
    steps: Vec<Step<'a>>,
    /// For each step, the name to show instead of a list position.
    labels: Vec<Option<&'a str>>,
    replace_paths: &'a [Value],
    /// Whether the whole text forces a replacement.
    is_forced: bool,
}

impl<'a> Trail<'a> {
    pub(in super::super) fn new(replace_paths: &'a [Value]) -> Self {
        Self { above: String::new(), steps: Vec::new(), labels: Vec::new(), replace_paths, is_forced: false }
    }

    /// For the JSON inside the text at this place.
    pub(super) fn below<'b>(&self) -> Trail<'b> {
        let is_forced = self.forces_replacement();
        Trail {
            above: self.to_string(),
            steps: Vec::new(),
            labels: Vec::new(),
            replace_paths: &[],
            is_forced,
        }
    }

    pub(in super::super) fn push(&mut self, step: Step<'a>) {
        self.steps.push(step);
        self.labels.push(None);
    }

    /// Steps into a list item that is shown by its name.
    pub(super) fn push_named(&mut self, at: usize, name: &'a str) {
        self.steps.push(Step::At(at));
        self.labels.push(Some(name));
    }

    pub(super) fn pop(&mut self) {
        self.steps.pop();
        self.labels.pop();
    }

    /// The attribute of the resource itself that this place is in.
    pub(super) fn first_name(&self) -> Option<&'a str> {
        match self.steps.first() {
            Some(Step::Name(name)) => Some(name),
            Some(Step::At(_)) | None => None,
        }
    }

    /// Whether this place, something around it or something in it forces a replacement.
    pub(super) fn forces_replacement(&self) -> bool {
        let meets = |path: &Value| {
            let path = path.as_array().map(Vec::as_slice).unwrap_or_default();
            !path.is_empty()
                && path.iter().zip(&self.steps).all(|(wanted, step)| match step {
                    Step::Name(name) => wanted.as_str() == Some(name),
                    Step::At(at) => wanted.as_u64() == u64::try_from(*at).ok(),
                })
        };
        self.is_forced || self.replace_paths.iter().any(meets)
    }
}

impl fmt::Display for Trail<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.above)?;
        for (at, (step, label)) in self.steps.iter().zip(&self.labels).enumerate() {
            let is_first = at == 0 && self.above.is_empty();
            match step {
                Step::At(at) => match label {
                    Some(name) if is_plain(name) => write!(f, "[{name}]")?,
                    Some(name) => write!(f, "[{name:?}]")?,
                    None => write!(f, "[{at}]")?,
                },
                Step::Name(name) if !is_plain(name) => write!(f, "[{name:?}]")?,
                Step::Name(name) if is_first => f.write_str(name)?,
                Step::Name(name) => write!(f, ".{name}")?,
            }
        }
        Ok(())
    }
}

/// A sort key for paths and addresses that puts `[2]` before `[10]`.
pub(in super::super) fn numeric_order(path: &str) -> String {
    let mut key = String::with_capacity(path.len());
    for part in path.split_inclusive('[') {
        let digits = part.bytes().take_while(u8::is_ascii_digit).count();
        if part[digits..].starts_with(']') {
            key.extend((digits..INDEX_DIGITS_MAX).map(|_| '0'));
        }
        key += part;
    }
    key
}

fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-')
}
