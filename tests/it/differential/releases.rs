//! Features of recent releases: Terraform 1.12 to 1.15, OpenTofu 1.8 to 1.11, and Terragrunt up to 1.0. Any of them can be
//! combined.

use super::features::{Configuration, Feature, Stack};

pub const OF_BOTH: &[Feature] = &[
    ("variable in a module source", |it| {
        let body = if it.tool == "terraform" { "const = true" } else { "" };
        it.code += &format!("variable \"head\" {{ {body} }}\nvariable \"tail\" {{ {body} }}\n");
        it.code +=
            "locals { path = \"./${var.head}${var.tail}\" }\nmodule \"chosen\" { source = local.path }\n";
        if it.is_unit {
            it.inputs += "head = \"in\"\n";
            it.environment.push(("TF_VAR_tail", "ner"));
        } else {
            it.module.push(("head.tfvars", "head = \"in\"\ntail = \"overridden\"\n"));
            it.var_files.push("head.tfvars");
            it.variables.push(("tail", "ner"));
        }
    }),
    ("ephemeral variable", |it| {
        it.code += "variable \"fleeting\" { ephemeral = true }\n";
        it.environment.push(("TF_VAR_fleeting", "brief"));
    }),
    ("deprecation", |it| {
        it.module.push((
            "old/main.tf",
            "variable \"a\" { deprecated = \"no\" }\noutput \"b\" {\nvalue = var.a\ndeprecated = \"no\"\n}\n",
        ));
        it.code += "module \"old\" {\nsource = \"./old\"\na = 1\n}\n\
                    resource \"terraform_data\" \"old\" { triggers_replace = module.old.b }\n";
    }),
    ("short circuit", |it| {
        it.code +=
            "locals { absent = null }\noutput \"short\" { value = local.absent == null || local.absent.on }\n"
    }),
    ("validation across variables", |it| {
        it.code += "variable \"checked\" {\ndefault = 1\nvalidation {\ncondition = var.checked != var.v\nerror_message = \"Equal.\"\n}\n}\n";
    }),
    (
        "import",
        |it| it.code += "import {\nto = terraform_data.imported\nid = \"known\"\n}\nresource \"terraform_data\" \"imported\" {}\n",
    ),
    ("test file", |it| it.module.push(("main.tftest.hcl", "run \"plan\" { command = plan }\n"))),
];

pub const OF_TERRAFORM: &[Feature] = &[
    // Terraform compares the results of the plan and the apply.
    ("file functions", |it| {
        it.code += "output \"read\" { value = [filemd5(\"trace.sh\"), fileexists(\"tfplan.absent\")] }\n"
    }),
    ("typed output", |it| {
        it.code += "output \"typed\" {\ntype = list(string)\nvalue = convert([2, 1], set(number))\n}\n"
    }),
    ("query file", |it| it.module.push(("main.tfquery.hcl", "locals { queried = true }\n"))),
    ("ephemeral resource in Terraform", ephemeral_resource),
    ("action", |it| {
        // Commands are compared in order.
        let earlier = if it.features.contains(&"provisioners") { "terraform_data.seed" } else { "" };
        action(it, "triggered");
        it.code += &format!(
            "resource \"terraform_data\" \"trigger\" {{\ndepends_on = [{earlier}]\nlifecycle {{\naction_trigger {{\n\
             events = [after_create]\nactions = [action.local_command.triggered]\n}}\n}}\n}}\n"
        );
    }),
];

pub const OF_TOFU: &[Feature] = &[
    ("ephemeral resource in OpenTofu", ephemeral_resource),
    ("enabled", |it| {
        for is_enabled in [true, false] {
            it.code += &format!(
                "resource \"terraform_data\" \"is_{is_enabled}\" {{\nlifecycle {{ enabled = {is_enabled} }}\n}}\n"
            );
        }
    }),
    ("provider for_each", |it| {
        it.code += "provider \"local\" {\nalias = \"each\"\nfor_each = toset([\"a\"])\n}\n\
                    data \"local_file\" \"each\" {\nprovider = local.each[\"a\"]\nfilename = \"trace.sh\"\n}\n";
    }),
    ("tofu file that replaces a tf file", |it| {
        it.module.push(("twin.tf", "output \"twin\" { value = \"tf\" }\n"));
        it.module.push(("twin.tofu", "output \"twin\" { value = element([\"tf\", \"tofu\"], -1) }\n"));
    }),
    ("removed block", |it| {
        it.code += "removed {\nfrom = terraform_data.gone\nlifecycle { destroy = false }\n}\n"
    }),
    ("-exclude", |it| it.option = "-exclude=module.inner"),
];

/// Such a run applies nothing else, so the generator rarely chooses it.
pub const INVOKE: Feature = ("-invoke", |it| {
    action(it, "invoked");
    it.option = "-invoke=action.local_command.invoked";
});

/// A later stack replaces an earlier one.
pub const OF_TERRAGRUNT: &[Feature] = &[
    ("stack", |it| it.stack = Some(Stack { is_hidden: true, has_stale_copy: false })),
    ("stack without a hidden directory", |it| {
        it.stack = Some(Stack { is_hidden: false, has_stale_copy: false })
    }),
    ("stale copy of a stack", |it| it.stack = Some(Stack { is_hidden: true, has_stale_copy: true })),
    ("long number", |it| input(it, "long", "9007199254740993")),
    ("escaped interpolation", |it| input(it, "escaped", "\"$${x}\"")),
    ("feature flag", |it| {
        it.unit += "feature \"flag\" { default = \"on\" }\n";
        input(it, "flagged", "feature.flag.value");
    }),
    ("constraint_check", |it| input(it, "satisfied", "constraint_check(\"1.2.3\", \">= 1.2\")")),
    ("plugin cache", |it| {
        it.arguments(
            "cache",
            "[\"init\", \"plan\"]",
            "[]\nenv_vars = { TF_PLUGIN_CACHE_DIR = get_env(\"HOME\") }",
        )
    }),
];

fn ephemeral_resource(it: &mut Configuration) {
    it.code += "ephemeral \"local_command\" \"opened\" { command = \"true\" }\n";
}

fn action(it: &mut Configuration, name: &str) {
    it.code += &format!(
        "action \"local_command\" \"{name}\" {{\nconfig {{\ncommand = \"sh\"\narguments = [\"trace.sh\", \"{name}\"]\n}}\n}}\n"
    );
}

/// An input of the unit, which reaches the state as an output.
pub fn input(it: &mut Configuration, name: &str, expression: &str) {
    it.inputs += &format!("{name} = {expression}\n");
    it.code += &format!("variable \"{name}\" {{}}\noutput \"{name}\" {{ value = var.{name} }}\n");
}
