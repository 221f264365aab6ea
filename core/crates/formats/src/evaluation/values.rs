//! Values of which only a part is known.

use std::collections::BTreeMap;
use std::rc::Rc;

/// Stands for any text inside a [`Value::Text`].
pub(crate) const UNKNOWN: char = '\0';
/// Alternatives of one value. More make it unknown.
pub(crate) const OPTIONS_MAX: usize = 32;
/// The absolute path of the checkout, whose name and depth are unknown.
pub(crate) const ROOT: &str = "/\u{1}";
const ITEMS_MAX: usize = 1024;

pub(crate) type Members = BTreeMap<String, Value>;

#[derive(Clone, Debug)]
pub(crate) enum Value {
    /// Also a number. [`UNKNOWN`] alone is a value of any type.
    Text(String),
    Bool(bool),
    Null,
    List(Rc<[Value]>),
    /// An open map may have further members.
    Map {
        members: Rc<Members>,
        is_open: bool,
    },
    /// One of several values, none of which is an `Either`.
    Either(Rc<[Value]>),
    /// The tool would fail here, unless `try` catches it.
    Error,
}

impl Value {
    pub(crate) fn unknown() -> Self {
        Self::Text(UNKNOWN.into())
    }

    pub(crate) fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    /// An unknown text with a name, by which [`split_symbol`] finds it in the texts that are built from it.
    pub(crate) fn symbol(name: &str) -> Self {
        Self::Text(format!("{UNKNOWN}\u{2}{name}\u{3}"))
    }

    pub(crate) fn list(items: Vec<Self>) -> Self {
        if items.len() > ITEMS_MAX { Self::unknown() } else { Self::List(items.into()) }
    }

    pub(crate) fn map(members: Members, is_open: bool) -> Self {
        Self::Map { members: Rc::new(members), is_open }
    }

    pub(crate) fn either(values: impl IntoIterator<Item = Self>) -> Self {
        let mut options: Vec<Self> = Vec::new();
        for value in values {
            for option in value.options() {
                if options.len() <= OPTIONS_MAX && !options.iter().any(|other| other.is_same(option)) {
                    options.push(option.clone());
                }
            }
        }
        match options.len() {
            0 => Self::Error,
            1 => options.remove(0),
            2..=OPTIONS_MAX => Self::Either(options.into()),
            _ => Self::unknown(),
        }
    }

    /// Calls `function` with each combination of the arguments' alternatives that has no error.
    pub(crate) fn combine(arguments: &[Self], mut function: impl FnMut(&[&Self]) -> Self) -> Self {
        let count = arguments.iter().fold(1usize, |count, one| count.saturating_mul(one.options().len()));
        if count > OPTIONS_MAX {
            return Self::unknown();
        }
        Self::either((0..count).map(|mut rest| {
            let chosen = Vec::from_iter(arguments.iter().map(|argument| {
                let options = argument.options();
                let option = &options[rest % options.len()];
                rest /= options.len();
                option
            }));
            if chosen.iter().any(|one| matches!(one, Self::Error)) { Self::Error } else { function(&chosen) }
        }))
    }

    pub(crate) fn options(&self) -> &[Self] {
        match self {
            Self::Either(options) => options,
            _ => std::slice::from_ref(self),
        }
    }

    /// The value as a part of a template.
    pub(crate) fn as_text(&self) -> &str {
        match self {
            Self::Text(text) => text,
            Self::Bool(true) => "true",
            Self::Bool(false) => "false",
            Self::List(_) | Self::Map { .. } | Self::Either(_) | Self::Null | Self::Error => "\0",
        }
    }

    /// The text, if all of it is known.
    pub(crate) fn known(&self) -> Option<&str> {
        Some(self.as_text()).filter(|text| !text.contains(UNKNOWN))
    }

    /// Every text that the value, or an item of the list, can be.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        let items = self.options().iter().flat_map(|option| match option {
            Self::List(items) => &items[..],
            _ => std::slice::from_ref(option),
        });
        items
            .flat_map(Self::options)
            .filter(|one| !matches!(one, Self::Null | Self::Error))
            .map(Self::as_text)
    }

    /// A member that is certain to exist.
    pub(crate) fn get(&self, name: &str) -> Option<&Self> {
        match self {
            Self::Map { members, .. } => members.get(name),
            _ => None,
        }
    }

    /// The members that are certain to exist.
    pub(crate) fn members(&self) -> impl Iterator<Item = (&String, &Self)> {
        let members = if let Self::Map { members, .. } = self { Some(members) } else { None };
        members.into_iter().flat_map(|members| members.iter())
    }

    /// `self[key]`. An unknown key selects any member.
    pub(crate) fn index(&self, key: &Self) -> Self {
        Self::combine(&[self.clone(), key.clone()], |pair| match (pair[0], pair[1].known()) {
            (Self::Map { members, is_open }, Some(key)) => {
                members.get(key).cloned().unwrap_or(if *is_open { Self::unknown() } else { Self::Error })
            }
            (Self::Map { members, is_open: false }, None) => {
                Self::either(members.values().cloned().chain([Self::Error]))
            }
            (Self::List(items), Some(key)) => {
                key.parse().ok().and_then(|at: usize| items.get(at).cloned()).unwrap_or(Self::Error)
            }
            (Self::Null, _) => Self::Error,
            (Self::List(items), None) => Self::either(items.iter().cloned().chain([Self::Error])),
            _ => Self::unknown(),
        })
    }

    /// Collections are not compared: they can share members, which makes a comparison exponential.
    fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Text(one), Self::Text(other)) => one == other,
            (Self::Bool(one), Self::Bool(other)) => one == other,
            (Self::Error, Self::Error) | (Self::Null, Self::Null) => true,
            _ => false,
        }
    }
}

/// Splits the text after an [`UNKNOWN`] into the name of its symbol and the rest. `None` if it is not a symbol.
pub(crate) fn split_symbol(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix('\u{2}')?.split_once('\u{3}')
}
