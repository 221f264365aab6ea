//! Adapts a Terragrunt file to a run, in which Terragrunt never reaches the real `init`, `plan` or `apply`.
//!
//! `terragrunt render` then evaluates the file for the command in [`VARIABLE`], and hooks that need an initialized directory
//! are left to the executor. Line numbers stay, and so does the meaning of the file when its outputs are read.

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::Block;
use hcl_edit::visit::{Visit, visit_block, visit_expr};

use crate::configurations::parse_native;

/// The environment variable with the command to render for, and its arguments, separated by spaces.
pub const VARIABLE: &str = "PLUMBLINE_TERRAGRUNT_COMMAND";
/// Precedes the command of a hook that Terragrunt must not run.
pub const DEFERRED: &str = "plumbline-";

/// Each function, and the part of [`VARIABLE`] that it returns.
const FUNCTIONS: [(&str, &str); 2] = [("get_terraform_command", "[0]"), ("get_terraform_cli_args", "")];

/// Whether the file may call a function that returns the command.
pub fn are_read(text: &str) -> bool {
    FUNCTIONS.iter().any(|(name, _)| text.split(name).skip(1).any(|rest| rest.trim_start().starts_with('(')))
}

/// The adapted text. `None` if it needs no change.
pub fn adapt(text: &str) -> Result<Option<String>, String> {
    if !are_read(text) && !text.contains("_hook") {
        return Ok(None);
    }
    let mut insertions = Insertions::default();
    match parse_native(text) {
        Ok(body) => insertions.visit_body(&body),
        Err(reason) if are_read(text) => return Err(reason),
        // Terragrunt reports the syntax error, or runs the hooks itself.
        Err(_) => {}
    }
    insertions.0.sort_by_key(|(at, _)| *at);
    let mut adapted = text.to_owned();
    for (at, inserted) in insertions.0.iter().rev() {
        adapted.insert_str(*at, inserted);
    }
    Ok((!insertions.0.is_empty()).then_some(adapted))
}

#[derive(Default)]
struct Insertions(Vec<(usize, String)>);

impl Insertions {
    fn enclose(&mut self, expression: &Expression, before: String, after: String) {
        if let Some(span) = expression.span() {
            // An expression is visited before its parts, which may start or end where it does.
            self.0.push((span.start, before));
            self.0.insert(0, (span.end, after));
        }
    }
}

impl Visit for Insertions {
    fn visit_block(&mut self, block: &Block) {
        let deferred = match block.ident.as_str() {
            "after_hook" => Some("init"),
            "before_hook" => Some("plan"),
            _ => None,
        };
        let program =
            block.body.get_attribute("execute").and_then(|it| it.value.as_array()?.get(0)?.as_str());
        // Terragrunt gives this program arguments of its own.
        let deferred = deferred.filter(|_| program != Some("tflint"));
        if let Some((command, attribute)) = deferred.zip(block.body.get_attribute("commands")) {
            let is_due =
                format!(r#"one == "{command}" && contains(["plan", "render"], get_terraform_command())"#);
            let after = format!(r#") : {is_due} ? "{DEFERRED}{command}" : one]"#);
            self.enclose(&attribute.value, "[for one in (".into(), after);
        }
        visit_block(self, block);
    }

    fn visit_expr(&mut self, expression: &Expression) {
        let called = expression.as_func_call().map(|call| call.name.name.as_str());
        if let Some((_, part)) = FUNCTIONS.iter().find(|(name, _)| called == Some(name)) {
            let before = format!(
                r#"(get_terraform_command() == "render" ? split(" ", get_env("{VARIABLE}", "")){part} : "#
            );
            self.enclose(expression, before, ")".into());
        }
        visit_expr(self, expression);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_adapted_wherever_they_are_evaluated_and_lines_keep_their_numbers() {
        let text = "# é get_terraform_command()\na = \"get_terraform_command() ${get_terraform_command()}\"\n\
                    b = <<-EOT\n    é\n    ${get_terraform_command()}\n  EOT\nc = get_terraform_cli_args()[0]\n\
                    d = \"x\" != get_terraform_command() && get_terraform_command() != \"y\"\n\
                    terraform {\n  before_hook \"h\" { commands = get_terraform_cli_args() }\n}\n";
        let adapted = adapt(text).unwrap().unwrap();
        parse_native(&adapted).unwrap();
        assert_eq!(adapted.lines().count(), text.lines().count());
        assert_eq!(adapted.matches("[0] : get_terraform_command())").count(), 4, "{adapted}");
        assert_eq!(adapted.matches(") : get_terraform_cli_args())").count(), 2, "{adapted}");
    }

    #[test]
    fn other_files_and_the_tflint_hook_are_left_alone() {
        let lint = "terraform {\nbefore_hook \"h\" {\ncommands = [\"plan\"]\nexecute = [\"tflint\"]\n}\n}\n";
        for text in [lint, "a = get_terraform_commands_that_need_vars()\n", "before_hook {"] {
            assert_eq!(adapt(text), Ok(None), "{text}");
        }
        assert!(adapt("a = get_terraform_command() {").is_err());
    }
}
