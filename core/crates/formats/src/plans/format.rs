//! The layout of Terraform's plan JSON: which keys belong to the format and which were chosen by users.
//!
//! The meaning of a key follows from its position alone. An output called `after` or a variable called `sensitive` is a
//! name, whatever the same word means elsewhere in the format.

/// A position in the plan JSON. The items of an array have the position of the array.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// The whole document.
    Plan,
    /// `prior_state`.
    State,
    /// `planned_values`, or the values of a state.
    StateValues,
    /// Any other object whose keys all belong to the format, such as a resource, a module or an invocation.
    Record,
    /// What happens to a resource or an output: `actions`, `before`, `after` and their marks.
    Change,
    /// An output in [`Part::StateValues`].
    Output,
    /// The value of a root module variable.
    Variable,
    /// `configuration`.
    Configuration,
    /// A provider block.
    Provider,
    /// A module, module call, resource, variable or output in the configuration.
    Declaration,
    /// One expression, or a nested block of expressions.
    Expression,
    /// A map from user-chosen names to parts of one kind.
    Named(&'static Part),
    /// The value of a resource or an output. Every key below it is user data.
    Value,
    /// A value that a user wrote: a constant, a default, or an input variable.
    Literal,
    /// Marks or a type. It repeats the keys of a value, without the data.
    Shape,
}

impl Part {
    /// The position of the member `key` of an object at this position.
    pub(super) fn child(self, key: &str) -> Self {
        match (self, key) {
            (Self::Value | Self::Literal | Self::Shape, _) => self,
            (Self::Named(part), _) => *part,

            (Self::Plan, "variables") => Self::Named(&Self::Variable),
            (Self::Plan, "output_changes") => Self::Named(&Self::Change),
            (Self::Plan, "prior_state") => Self::State,
            (Self::Plan, "configuration") => Self::Configuration,
            (Self::Plan, "planned_values") | (Self::State, "values") => Self::StateValues,
            (Self::StateValues, "outputs") => Self::Named(&Self::Output),
            (Self::Record, "change") => Self::Change,

            // `manifests` holds the rendered objects of a Helm plan, and `message` the text of a failed check.
            (Self::Plan, "manifests")
            | (Self::Output, "value")
            | (Self::Record, "value" | "values" | "config_values" | "identity" | "message")
            | (Self::Change, "before" | "after" | "before_identity" | "after_identity" | "importing") => {
                Self::Value
            }
            (Self::Output, "type")
            | (Self::Record, "sensitive_values" | "config_sensitive" | "config_unknown")
            | (Self::Change, "before_sensitive" | "after_sensitive" | "after_unknown") => Self::Shape,
            (Self::Variable, "value")
            | (Self::Declaration, "default")
            | (Self::Expression, "constant_value") => Self::Literal,

            (Self::Configuration, "provider_config") => Self::Named(&Self::Provider),
            (Self::Declaration, "variables" | "outputs" | "module_calls") => Self::Named(&Self::Declaration),
            (Self::Provider | Self::Declaration, "expressions") => Self::Named(&Self::Expression),
            (Self::Declaration, "expression" | "count_expression" | "for_each_expression")
            | (Self::Expression, _) => Self::Expression,
            (Self::Configuration | Self::Declaration, _) => Self::Declaration,

            _ => Self::Record,
        }
    }

    /// Whether this is user data, not a part of the format.
    pub(super) fn is_data(self) -> bool {
        matches!(self, Self::Value | Self::Literal)
    }
}
