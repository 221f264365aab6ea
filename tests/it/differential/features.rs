//! Combines features of Terraform, OpenTofu and Terragrunt into the stack `app`.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};

use super::releases;

/// Every command prints one word with this prefix, by way of `trace.sh`.
pub const TRACE: &str = "ran:";
/// Stands for the settings of the backend, which differ between the two sides.
pub const BACKEND: &str = "BACKEND";
const MODULE: &str = r#"
variable "v" { default = "default" }
variable "w" { default = "default" }
variable "up" { default = "none" }
variable "nothing" { default = "default" }
module "inner" { source = "./inner" }
resource "terraform_data" "it" { triggers_replace = [var.v, var.w, var.up, var.nothing, terraform.workspace] }
output "v" { value = var.v }
"#;

#[derive(Default)]
pub struct Configuration {
    pub features: Vec<&'static str>,
    pub tool: &'static str,
    pub is_unit: bool,
    pub is_managed: bool,
    /// Applied in this order.
    pub commands: Vec<&'static str>,
    /// By path below the configuration's directory.
    pub files: Vec<(String, String)>,
    /// Whether the files of [`Self::is_ignored`] are stored with the workspace, and not committed.
    has_ignored_files: bool,
    pub environment: Vec<(&'static str, &'static str)>,
    pub var_files: Vec<&'static str>,
    pub terraform_workspace: Option<&'static str>,
    /// The Terraform workspace that a hook selects.
    pub selected_workspace: Option<&'static str>,
    /// Listed differences: the run of a command stops with an error that has this text.
    pub stops: Vec<(&'static str, &'static str)>,
    /// Terraform variables of the workspace.
    pub variables: Vec<(&'static str, &'static str)>,
    /// An option of the apply, as the tool spells it.
    pub option: &'static str,
    pub stack: Option<Stack>,
    pub module: Vec<(&'static str, &'static str)>,
    /// Added to `main.tf`.
    pub code: String,
    pub unit: String,
    terraform_block: String,
    pub inputs: String,
}

/// A Terragrunt stack file generates the unit.
#[derive(Clone, Copy)]
pub struct Stack {
    /// Whether the unit is generated below `.terragrunt-stack`.
    pub is_hidden: bool,
    /// Whether a copy of the unit with earlier values is committed.
    pub has_stale_copy: bool,
}

pub type Feature = (&'static str, fn(&mut Configuration));

const OF_ANY: &[Feature] = &[
    ("TF_VAR", |it| it.environment.push(("TF_VAR_w", "environment"))),
    ("terraform.tfvars", |it| it.module.push(("terraform.tfvars", "w = \"tfvars\"\n"))),
    ("auto.tfvars.json", |it| it.module.push(("a.auto.tfvars.json", r#"{"w": "auto"}"#))),
    ("override", |it| it.module.push(("override.tf", "variable \"w\" { default = \"override\" }\n"))),
    ("tf.json", |it| {
        it.module.push(("more.tf.json", r#"{"output": {"json": {"value": "${terraform.workspace}"}}}"#))
    }),
    ("fileset", |it| {
        it.module.push(("files.tf", "output \"files\" { value = fileset(path.module, \"*.tf\") }\n"))
    }),
    ("tofu file", |it| {
        it.tool = "tofu";
        it.module.push(("more.tofu", "resource \"terraform_data\" \"tofu\" {}\n"));
    }),
    ("provisioners", |it| {
        let resource = "resource \"terraform_data\" \"seed\" {\nprovisioner \"local-exec\" { command = \"sh trace.sh ${var.v}\" }\n\
                        provisioner \"local-exec\" {\nwhen = destroy\ncommand = \"sh trace.sh gone\"\n}\n}\n";
        it.module.push(("seed.tf", resource));
    }),
];

const OF_ROOTS: &[Feature] = &[("var file", |it| {
    it.module.push(("prod.tfvars", "v = \"file\"\nw = \"file\"\n"));
    it.var_files.push("prod.tfvars");
})];

const OF_UNITS: &[Feature] = &[
    ("null input", |it| it.inputs += "nothing = null\n"),
    ("TG_ variable", |it| {
        it.environment.push(("TG_ENVIRONMENT", "live"));
        it.inputs += "w = get_env(\"TG_ENVIRONMENT\")\n";
    }),
    ("generate", |it| {
        it.unit += "generate \"more\" {\npath = \"generated.tf\"\nif_exists = \"overwrite\"\n\
                    contents = \"output \\\"generated\\\" { value = ${run_cmd(\"echo\", \"7\")} }\"\n}\n";
    }),
    ("arguments", |it| {
        it.arguments("all", "get_terraform_commands_that_need_vars()", "[\"-var\", \"w=argument\"]");
        it.arguments("slow", "[\"apply\"]", "[\"-parallelism=1\"]");
    }),
    ("ordered hooks", |it| {
        for (kind, name) in [("before", "z"), ("before", "a"), ("after", "y"), ("after", "b")] {
            it.hook(kind, name, &["init", "plan", "apply", "destroy"], "sh trace.sh $TF_VAR_v", "");
        }
    }),
    ("hook that names the command", |it| {
        it.hook(
            "after",
            "named",
            &["plan", "apply", "destroy"],
            "sh trace.sh ${get_terraform_command()}",
            "",
        );
        it.inputs += "unused = uuid()\n";
    }),
    ("guard of the apply", |it| {
        it.hook("before", "guard", &["plan", "apply"], "false", "if = get_terraform_command() == \"apply\"");
    }),
    ("plan file", |it| {
        it.arguments("out", "[\"plan\"]", "[\"-out=tfplan\"]");
        let script = "sh trace.sh $(TOOL show -json tfplan | grep -c '.create.')";
        it.hook("after", "show", &["plan"], script, "");
        it.hook("before", "show", &["apply"], script, "");
    }),
    ("hook that validates", |it| {
        it.hook("before", "validate", &["plan"], "TOOL validate && sh trace.sh", "")
    }),
    ("hook that writes code", |it| {
        it.hook("before", "write", &["plan"], "echo 'output written { value = 1 }' >written.tf", "")
    }),
    ("hook that reads outputs", |it| {
        it.hook("after", "read", &["apply"], "sh trace.sh $(TOOL output -raw v)", "")
    }),
    ("failing hook", |it| it.hook("after", "fail", &["apply"], "false", "")),
    ("hook that selects a workspace", |it| {
        (it.is_managed, it.terraform_workspace, it.selected_workspace) = (false, None, Some("blue"));
        it.hook(
            "before",
            "select",
            &["plan", "apply", "destroy"],
            "TOOL workspace select -or-create blue",
            "",
        );
    }),
    ("hook that writes values late", |it| {
        it.hook("before", "late", &["apply"], "echo v = 7 >late.auto.tfvars", "");
        it.stops.push(("apply", "wrote late.auto.tfvars"));
    }),
    ("hook that writes a var file", |it| {
        let (file, kind) =
            ("${get_terragrunt_dir()}/written.tfvars", if it.is_managed { "optional" } else { "required" });
        it.hook("before", "values", &["plan", "apply", "destroy"], &format!("echo v = 8 >{file}"), "");
        it.arguments(
            "written",
            "get_terraform_commands_that_need_vars()",
            &format!("[]\n{kind}_var_files = [\"{file}\"]"),
        );
        it.stops.push(("apply", "wrote the optional var file"));
    }),
    ("prevent_destroy", |it| it.unit += "prevent_destroy = true\n"),
    ("exclude", |it| {
        let command = it.commands[it.commands.len() - 1];
        it.unit += &format!("exclude {{\nif = true\nno_run = true\nactions = [\"{command}\"]\n}}\n");
        it.stops.push((command, "exclude block covers"));
    }),
    ("input of the apply", |it| {
        it.inputs += "by = get_terraform_command() == \"apply\"\n";
        it.stops.push(("apply", "inputs.by"));
    }),
    ("arguments of the apply", |it| {
        it.arguments("late", "[\"apply\"]", "[\"-var=v=late\"]");
        it.stops.push(("apply", "extra_arguments \"late\""));
    }),
];

impl Configuration {
    /// The first configuration that has this feature, without its other features.
    pub fn with_only(feature: &str) -> Self {
        let mut all = (0..1_000).map(|seed| Self::generate(seed, |name| name == feature));
        all.find(|it| !it.features.is_empty()).expect("the name of a feature")
    }

    pub fn generate(seed: u64, is_wanted: impl Fn(&str) -> bool) -> Self {
        let random = &mut StdRng::seed_from_u64(seed);
        let (is_unit, has_dependency, has_source) =
            (random.random_bool(0.75), random.random_bool(0.3), random.random());
        let mut it = Self {
            tool: if random.random_bool(0.3) { "tofu" } else { "terraform" },
            is_unit,
            is_managed: random.random(),
            commands: if random.random_bool(0.3) { vec!["apply", "destroy"] } else { vec!["apply"] },
            terraform_workspace: random.random_bool(0.4).then_some("prod"),
            ..Self::default()
        };
        let mut features = Vec::from_iter(OF_ANY.sample(random, 3));
        features.extend(if is_unit { OF_UNITS } else { OF_ROOTS }.sample(random, 3));
        let add = |it: &mut Self, features: Vec<&Feature>| {
            for (name, add) in features.into_iter().filter(|(name, _)| is_wanted(name)) {
                it.features.push(name);
                add(it);
            }
        };
        add(&mut it, features);
        // An earlier feature can change the tool.
        let is_tofu = it.tool == "tofu";
        let mut recent = Vec::from_iter(releases::OF_BOTH.sample(random, 3));
        recent.extend(if is_tofu { releases::OF_TOFU } else { releases::OF_TERRAFORM }.sample(random, 2));
        if is_unit {
            recent.extend(releases::OF_TERRAGRUNT.sample(random, 2));
        } else if !is_tofu && random.random_bool(0.25) {
            recent.push(&releases::INVOKE);
        }
        add(&mut it, recent);
        if is_unit && has_dependency && is_wanted("dependency") {
            it.features.push("dependency");
            it.unit +=
                "dependency \"net\" {\nconfig_path = \"TOP/../net\"\nmock_outputs = { vpc = \"mock\" }\n}\n";
            it.inputs += "up = dependency.net.outputs.vpc\n";
        }
        if it.stack.is_none() && seed % 2 == 1 && is_wanted("ignored files") {
            it.features.push("ignored files");
            it.has_ignored_files = true;
        }
        it.write(is_unit && has_source);
        it
    }

    /// `prod.tfvars` stays committed, and must still override the ignored var files.
    pub fn is_ignored(&self, path: &str) -> bool {
        let names = ["/terraform.tfvars", "/a.auto.tfvars.json", "/override.tf", "/backend.tf"];
        self.has_ignored_files && names.iter().any(|name| path.ends_with(name))
    }

    /// The working directory, below the configuration's directory.
    pub fn directory(&self) -> &'static str {
        if self.stack.is_some_and(|stack| stack.is_hidden) { ".terragrunt-stack/app" } else { "app" }
    }

    fn write(&mut self, has_source: bool) {
        if self.stack.is_some() {
            releases::input(self, "stacked", "values.age");
        }
        let (main, top) =
            (format!("{MODULE}{}", self.code), if self.directory() == "app" { ".." } else { "../.." });
        let directory = if has_source { "module" } else { "app" };
        let trace = format!("echo {TRACE}$TG_CTX_HOOK_NAME:$TG_CTX_COMMAND:$1\n");
        let fixed = [
            ("main.tf", main.as_str()),
            ("inner/main.tf", "resource \"terraform_data\" \"it\" {}\n"),
            ("trace.sh", &trace),
        ];
        self.files.extend(
            self.module
                .iter()
                .chain(&fixed)
                .map(|(name, text)| (format!("{directory}/{name}"), (*text).to_owned())),
        );
        let Self { unit, terraform_block, inputs, .. } = &self;
        let source = if has_source { "source = \"TOP/module\"" } else { "" };
        self.files.push(if self.is_unit {
            let text = format!(
                "{unit}terraform {{\n{source}\n{terraform_block}}}\ninputs = {{\nv = \"input\"\n{inputs}}}\n"
            );
            (
                "app/terragrunt.hcl".into(),
                text.replace("TOOL", self.tool).replace("TOP", top) + &remote_state(BACKEND),
            )
        } else {
            ("app/backend.tf".into(), format!("terraform {{\nbackend \"s3\" {{\n{BACKEND}}}\n}}\n"))
        });
        if let Some(stack) = self.stack {
            self.move_to_stack(stack);
        }
    }

    fn move_to_stack(&mut self, Stack { is_hidden, has_stale_copy }: Stack) {
        let directory = self.directory();
        let mut copy = vec![(format!("{directory}/terragrunt.values.hcl"), "age = \"old\"\n".to_owned())];
        for (path, text) in self.files.iter_mut().filter(|(path, _)| path.starts_with("app/")) {
            copy.push((path.replacen("app", directory, 1), text.clone()));
            *path = path.replacen("app", "catalog", 1);
        }
        self.files.extend(copy.into_iter().filter(|_| has_stale_copy));
        let text = format!(
            "unit \"app\" {{\nsource = \"./catalog\"\npath = \"app\"\nno_dot_terragrunt_stack = {}\nvalues = {{ age = \"new\" }}\n}}\n",
            !is_hidden
        );
        self.files.push(("terragrunt.stack.hcl".into(), text));
    }

    fn hook(&mut self, kind: &str, name: &str, commands: &[&str], script: &str, more: &str) {
        self.terraform_block += &format!(
            "{kind}_hook \"{name}\" {{\ncommands = {commands:?}\nexecute = [\"sh\", \"-c\", \"{script}\"]\n{more}\n}}\n"
        );
    }

    pub fn arguments(&mut self, name: &str, commands: &str, arguments: &str) {
        self.terraform_block +=
            &format!("extra_arguments \"{name}\" {{\ncommands = {commands}\narguments = {arguments}\n}}\n");
    }
}

pub fn remote_state(settings: &str) -> String {
    format!(
        "remote_state {{\nbackend = \"s3\"\ngenerate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n\
         config = {{\n{settings}}}\n}}\n"
    )
}
