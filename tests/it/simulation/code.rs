//! The code of a stack: a few items, each in a file of its own.

use std::collections::BTreeMap;

use super::operations::STACKS;

/// Something in a configuration that can change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Item {
    /// A resource that always exists.
    Service,
    /// A resource that comes and goes.
    Cache,
    /// A resource with deletion protection, which is on (1) or off (0).
    Database,
    /// A resource of an unknown provider, which comes and goes.
    Widget,
    /// A resource that holds data, and comes and goes.
    Bucket,
    /// A resource whose input is the variable `size`.
    Setting,
    /// A resource whose input is the output of the upstream workspace.
    Upstream,
    /// A Terragrunt hook that runs during the apply.
    Hook,
    /// A setting that the executor ignores, and reports in a notice.
    Notice,
    Comment,
}

impl Item {
    /// `None` for an item that is not a resource.
    pub fn resource_type(self) -> Option<&'static str> {
        match self {
            Self::Service | Self::Cache | Self::Setting | Self::Upstream => Some("terraform_data"),
            Self::Database => Some("aws_db_instance"),
            Self::Bucket => Some("aws_s3_bucket"),
            Self::Widget => Some("acme_widget"),
            Self::Hook | Self::Notice | Self::Comment => None,
        }
    }

    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    pub fn address(self) -> String {
        format!("{}.{}", self.resource_type().expect("only resources have addresses"), self.name())
    }
}

/// The value of an item.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Value {
    /// `None` if the item is absent.
    pub content: Option<u32>,
    /// Identifies the edit that wrote the content.
    pub edit: u32,
    /// The same, until a merge chooses that edit for the tracked branch and gives it a new version.
    pub version: u32,
}

impl Value {
    pub fn new(content: Option<u32>, version: u32) -> Self {
        Self { content, edit: version, version }
    }

    /// Content that no other edit has.
    pub fn unique(version: u32) -> Self {
        Self::new(Some(version), version)
    }
}

pub type Values = BTreeMap<Item, Value>;

/// The directory of a stack at one commit.
#[derive(Clone, Debug)]
pub struct Code {
    pub values: Values,
    /// Identifies the newest change of the tracked branch that this code contains. Later changes have higher numbers.
    pub revision: u32,
}

/// The code of every stack.
pub type Tree = [Code; STACKS.len()];

impl Code {
    pub fn initial() -> Self {
        use Item::{Bucket, Cache, Comment, Database, Hook, Notice, Service, Widget};
        let present = [Service, Database].map(|item| (item, Value::unique(1)));
        let absent = [Cache, Bucket, Widget, Hook, Notice, Comment].map(|item| (item, Value::default()));
        Self { values: present.into_iter().chain(absent).collect(), revision: 0 }
    }

    pub fn edit(&mut self, item: Item, version: u32) {
        let old = self.values[&item].content;
        let content = match item {
            Item::Service | Item::Setting | Item::Upstream | Item::Comment => Some(version),
            Item::Cache | Item::Bucket | Item::Widget | Item::Hook | Item::Notice => {
                old.is_none().then_some(version)
            }
            Item::Database => old.map(|is_protected| 1 - is_protected),
        };
        self.values.insert(item, Value::new(content, version));
    }

    /// The path and text of an item's file. Every edit changes the text.
    pub fn file(&self, stack: usize, item: Item) -> (String, String) {
        let (name, version) = (item.name(), self.values[&item].edit);
        (format!("{}/{name}.tf", STACKS[stack]), format!("locals {{ {name} = {version} }}\n"))
    }
}
