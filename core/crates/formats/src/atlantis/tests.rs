//! Files as Atlantis reads them.

use super::{Config, Inputs, ProjectLink};
use crate::text_files::in_every_encoding;
use crate::workspaces::Tool;

fn parse(text: &str) -> Config {
    Config::parse(text.as_bytes()).unwrap()
}

/// The inputs of a project in `stacks/app` with more keys, in a repository that has every file outside `env/`.
fn inputs(keys: &str, rest: &str) -> Inputs {
    let config = parse(&format!(
        "version: 3\nprojects:\n- {{name: shop, dir: stacks/app, workspace: prod, {keys}}}\n{rest}"
    ));
    config.inputs(&config.projects[0], "stacks/app", "main", |file| !file.starts_with("env/"))
}

fn plan(steps: &str) -> Inputs {
    inputs("workflow: w", &format!("workflows:\n  w:\n    plan:\n      steps: {steps}\n"))
}

#[test]
fn anchors_and_merge_keys_give_the_same_projects_in_every_encoding() {
    let text = "---\n# é\nversion: \"2\"\nprojects:\n  - &base\n    dir: ./app/ \n    terraform_version: 1.10\n    \
                terraform_distribution: opentofu\n  - <<: *base\n    workspace: no\n    terraform_version: v1.5.7\n    \
                autoplan: {enabled: off}";
    for bytes in in_every_encoding(text) {
        let config = Config::parse(&bytes).unwrap();
        let projects = config.projects.iter();
        let read = projects
            .map(|it| (it.dir.as_str(), it.workspace(), it.tool_version(), it.is_autoplan_disabled()));
        assert_eq!(
            Vec::from_iter(read),
            [("app", "default", Some("1.10.0"), false), ("app", "no", Some("1.5.7"), true)]
        );
        assert_eq!(config.projects[1].tool(), Some(Tool::Tofu));
    }
}

#[test]
fn a_malformed_file_is_an_error_with_its_line() {
    let cases = [
        ("version: 4\n", 1),
        ("version: 3\nprojects:\n\t- dir: a\n", 3),
        ("version: 3\nprojects:\n- dir: a\n- name: b\n", 4),
        ("version: 3\nprojects:\n- dir: ../a\n", 3),
        ("version: 3\nprojects:\n- dir: a\n  dir: b\n", 4),
        ("version: 3\nprojects:\n- dir: a\n  terraform_version: ~> 1.5\n", 4),
        ("version: 3\nprojects:\n- dir: a\n  branch: main\n", 4),
        ("version: 3\nprojects:\n- dir: a\n  depends_on: b\n", 4),
        ("version: 3\nworkflows:\n  w:\n    plan:\n      steps:\n      - init\n      - plna\n", 7),
        (
            "version: 3\nworkflows:\n  w:\n    plan:\n      steps:\n      - plan:\n        extra_args: [a]\n",
            6,
        ),
    ];
    for (text, line) in cases {
        assert_eq!(Config::parse(text.as_bytes()).err().and_then(|error| error.line()), Some(line), "{text}");
    }
}

#[test]
fn var_files_are_found_in_arguments_scripts_and_variables() {
    let cases = [
        "[init, {plan: {extra_args: [-var-file=a.tfvars, --var-file, ./prod.tfvars]}}]",
        "[{plan: {extra_args: ['-var-file a.tfvars', '-var-file=\"$DIR/${WORKSPACE}.tfvars\"']}}]",
        "[{run: \"# it's first\\nterraform plan -var-file a.tfvars \\\\\\n -var-file=$WORKSPACE.tfvars | tee log\"}]",
        "[{env: {name: E, value: prod}}, {run: {command: 'tofu plan -var-file=a.tfvars -var-file=$E.tfvars'}}]",
        "[{env: {name: TF_CLI_ARGS_plan, value: -var-file=a.tfvars -var-file=prod.tfvars}}, plan]",
    ];
    for steps in cases {
        assert_eq!(plan(steps).var_files, ["a.tfvars", "prod.tfvars"], "{steps}");
    }
    assert_eq!(plan(cases[0]).notes, [""; 0]);
}

#[test]
fn an_entry_of_extra_args_is_one_argument_unless_it_was_written_for_a_shell() {
    let cases: [(&[&str], &str, bool); 9] = [
        (&["-var", "a=Platform Team"], "Platform Team", true),
        (&["-var=a=https://example.com/?b=1&c=2"], "https://example.com/?b=1&c=2", true),
        (&[r#"-var=a=["10.0.0.0/16"]"#], r#"["10.0.0.0/16"]"#, true),
        (&[r#"-var=a=[\"10.0.0.0/16\"]"#], r#"["10.0.0.0/16"]"#, true),
        (&["-var", "a='b c'"], "b c", true),
        (&["-var='a=b c'"], "b c", false),
        (&["-var a=b"], "b", false),
        (&["-lock=false -var=a=b"], "b", false),
        (&["-var", "a=$WORKSPACE"], "prod", false),
    ];
    for (entries, value, has_note) in cases {
        let steps = serde_json::json!([{ "plan": { "extra_args": entries } }]);
        let config = parse(&format!(
            "version: 3\nprojects: [{{dir: app, workspace: prod, workflow: w}}]\nworkflows: {{w: {{plan: {{steps: {steps}}}}}}}"
        ));
        let found = config.inputs(&config.projects[0], "app", "main", |_| false);
        assert_eq!(found.values.variables["a"].0, value, "{entries:?}");
        assert_eq!(found.notes.iter().any(|note| note.contains("extra_args")), has_note, "{entries:?}");
    }
}

#[test]
fn the_steps_of_other_stages_are_not_read() {
    let found =
        inputs("workflow: w", "workflows: {w: {state_list: {steps: [init, state_list, {later: 1}]}}}");
    assert_eq!(found.notes, ["workflow `w` has the stage state_list, which is not translated"]);
}

#[test]
fn argument_variables_count_with_their_value_at_the_plan() {
    let set = |name: &str, file: &str| format!("{{env: {{name: {name}, value: -var-file={file}}}}}");
    let (a, b, all) = (set("TF_CLI_ARGS_plan", "a"), set("TF_CLI_ARGS_plan", "b"), set("TF_CLI_ARGS", "c"));
    for (steps, expected) in [
        (format!("[{a}, {b}, plan]"), &["b"][..]),
        (format!("[plan, {a}]"), &[]),
        (format!("[{all}, {a}, {{plan: {{extra_args: [-var-file=d]}}}}]"), &["a", "c", "d"]),
        (format!("[{a}, {{run: ./ci.sh}}]"), &["a"]),
        (format!("[{a}, {{run: tofu plan -var-file=d}}, {{run: tofu show plan}}]"), &["a", "d"]),
    ] {
        assert_eq!(plan(&steps).var_files, expected, "{steps}");
    }
    let apply_only = format!("workflows: {{w: {{apply: {{steps: [{all}, apply]}}}}}}");
    assert_eq!(inputs("workflow: w", &apply_only).var_files, [""; 0]);
}

#[test]
fn the_var_files_of_different_plans_are_not_combined() {
    let found =
        plan("[{run: 'if test -f x; then tofu plan -var-file=dev; else tofu plan -var-file=prod; fi'}]");
    assert_eq!(found.var_files, [""; 0]);
    assert!(found.notes.iter().any(|note| note.contains("plans with different var files")));
    assert_eq!(plan("[{run: 'tofu plan -var-file=a || tofu plan -var-file=a; echo plan'}]").var_files, ["a"]);
}

#[test]
fn only_the_built_in_plan_step_adds_the_file_of_the_workspace() {
    let config = parse(
        "version: 3\nprojects: [{dir: a, workspace: prod}, {dir: a, workspace: prod, workflow: w}]\n\
         workflows: {w: {plan: {steps: [{run: make}]}}}",
    );
    let files = config.projects.iter().map(|project| config.inputs(project, "a", "main", |_| true).var_files);
    assert_eq!(Vec::from_iter(files), [vec!["env/prod.tfvars"], vec![]]);
}

#[test]
fn everything_else_in_a_workflow_is_named_without_its_values() {
    let found = plan(
        "[{env: {name: KEY, value: hush}}, {init: {extra_args: [-backend-config=token=hush, -no-color]}}, \
         {run: 'A=hush terramate plan -var x=$HUSH -var-file=$OTHER -var-file env/gone.tfvars'}]",
    );
    assert_eq!(
        found.notes,
        [
            "workflow `w` replaces or omits the plan step; Plumbline runs a plain plan",
            "workflow `w` runs `terramate`, which Plumbline does not run; see hooks",
            "workflow `w` sets KEY, which is not translated; add environment variables",
            "workflow `w` passes `-backend-config`, `-var x`, which is not translated",
            "workflow `w` passes a var file whose path is computed or absolute; write a relative path, or add it to the workspace with --var-file",
            "the var file env/gone.tfvars is not in the repository; plans fail until it is added",
        ]
    );
    assert!(inputs("workflow: central", "").notes[0].contains("defined on the Atlantis server"));
}

#[test]
fn a_workflow_that_only_runs_terragrunt_needs_no_note() {
    let found = plan(
        "[{env: {name: TG_TF_PATH, command: which tofu}}, {run: 'terragrunt run --non-interactive -- plan -out $PLANFILE'}]",
    );
    assert_eq!(found.notes, [""; 0]);
}

#[test]
fn keys_with_an_effect_are_listed_and_the_others_are_not() {
    let config =
        parse("version: 3\nautomerge: false\nparallel_plan: false\nprojcts: []\nworkflows: {old: }\n");
    assert_eq!(
        config.notes,
        [
            "`parallel_plan` is not translated: workspaces plan in parallel",
            "unknown key `projcts`; the nearest known key is `projects` (line 4)",
            "workflow `old` is not translated: no project names it",
        ]
    );
    let notes = inputs("plan_requirements: [], apply_requirements: [approved]", "").notes;
    assert_eq!(notes, ["`apply_requirements` is not translated: use approval rules and branch protection"]);
}

#[test]
fn when_modified_becomes_paths_from_the_root() {
    let patterns =
        "['*.tf', '**/*.tfvars', ./sql/*.sql, '../../modules/**.tf', ../x.json, '!../y', ../../../z]";
    let found = inputs(&format!("autoplan: {{when_modified: {patterns}}}"), "");
    assert_eq!(found.trigger_paths, ["stacks/app/sql/*.sql", "modules/**/*.tf", "stacks/x.json"]);
    assert!(found.notes[0].contains("no exclusions") && found.notes[1].contains("outside the repository"));
}

#[test]
fn branch_patterns_match_as_regular_expressions_or_are_reported() {
    let cases = [
        ("/main/", "domain-x", true),
        ("/^main$/", "domain", false),
        ("/^(dev|main)$/", "main", true),
        ("/^dev$|^main$/", "develop", false),
        (r"/^release\/.+/", "release/1", true),
        ("/^main.+/", "main", false),
        ("/.*/", "a/b", true),
    ];
    for (pattern, branch, is_match) in cases {
        let config = parse(&format!("version: 3\nprojects: [{{dir: a, branch: '{pattern}'}}]"));
        assert_eq!(config.projects[0].other_branches(branch).is_none(), is_match, "{pattern}");
        assert_eq!(config.inputs(&config.projects[0], "a", branch, |_| false).notes, [""; 0], "{pattern}");
    }
    assert!(inputs(r"branch: '/v\d+/'", "").notes[0].contains("was not evaluated"));
}

#[test]
fn unlisted_directories_follow_autodiscover() {
    assert!(parse("version: 3").discovers("a"));
    assert!(!parse("version: 3\nprojects: [{dir: b}]").discovers("a"));
    let config =
        parse("version: 3\nprojects: [{dir: b}]\nautodiscover: {mode: enabled, ignore_paths: [old/**]}");
    assert_eq!(["a", "old", "old/x"].map(|path| config.discovers(path)), [true, false, false]);
}

#[test]
fn only_an_unused_backend_config_has_a_note() {
    for (arguments, file, notes) in [
        ("-backend-config=./$WORKSPACE.hcl", Some("prod.hcl"), 0),
        ("-backend-config, a.hcl", Some("a.hcl"), 0),
        ("-backend-config=a.hcl, -backend-config=key=b", Some("a.hcl"), 0),
        ("-backend-config=a.hcl, -backend-config=key=$PULL_NUM", Some("a.hcl"), 1),
        ("-backend-config=key=a, -backend-config=key=b", None, 1),
        ("-backend-config=a.hcl, -backend-config=b.hcl", None, 1),
        ("-backend-config=env/gone.hcl", None, 1),
    ] {
        let config = parse(&format!(
            "version: 3\nprojects: [{{dir: a, workspace: prod, workflow: w}}]\n\
             workflows: {{w: {{plan: {{steps: [{{init: {{extra_args: [{arguments}]}}}}, plan]}}}}}}"
        ));
        let exists = |file: &str| ["prod.hcl", "a.hcl", "b.hcl"].contains(&file);
        let found = config.inputs(&config.projects[0], "a", "main", exists);
        assert_eq!((found.backend_file.as_deref(), found.notes.len()), (file, notes), "{arguments}");
    }
}

#[test]
fn literal_values_and_the_state_are_translated_without_a_note() {
    let plan = |steps: &str| {
        let config = parse(&format!(
            "version: 3\nprojects: [{{dir: stacks/app, workspace: prod, workflow: w}}]\nworkflows: {{w: {{plan: {{steps: {steps}}}}}}}"
        ));
        config.inputs(&config.projects[0], "stacks/app", "main", |file| ["a", "b.hcl"].contains(&file))
    };
    let found = plan(
        "[{env: {name: TF_VAR_size, value: $2}}, {env: {name: TF_WORKSPACE, value: eu}}, \
         {init: {extra_args: [-backend-config=key=$REPO_REL_DIR.tfstate]}}, \
         {plan: {extra_args: [-var, tier=gold, -var-file=a, '-var=\"env=$WORKSPACE x\"']}}]",
    );
    assert_eq!((found.notes, found.workspace.as_str()), (Vec::new(), "eu"));
    assert_eq!(found.backend_settings["key"], "stacks/app.tfstate");
    assert_eq!(found.values.environment["TF_VAR_size"], "$2");
    assert_eq!(found.values.variables["tier"], ("gold".into(), vec!["a".to_owned()]));
    assert_eq!(found.values.variables["env"], ("prod x".into(), Vec::new()));

    let found =
        plan("[{run: 'terraform init -backend-config b.hcl; TF_VAR_a=1 TF_VAR_b=$(date) terraform plan'}]");
    assert_eq!((found.backend_file.as_deref(), found.values.environment.len()), (Some("b.hcl"), 1));
    assert!(found.notes.iter().any(|note| note.contains("passes TF_VAR_b")), "{:?}", found.notes);
    let found = plan("[{env: {name: TF_VAR_a, value: 1.10}}, {plan: {extra_args: [-var, b=$X]}}]");
    assert_eq!(Vec::from_iter(found.values.computed), ["a", "b"]);
}

#[test]
fn a_workspace_gets_the_values_of_its_project_or_else_of_its_last_workflow() {
    let link = ProjectLink {
        name: Some("shop".into()),
        workspace: "default".into(),
        branch: "main".into(),
        workflow: Some("gold".into()),
        variables: ["tier".to_owned()].into(),
    };
    let workflow =
        |name| format!("{name}: {{plan: {{steps: [{{plan: {{extra_args: [-var, tier={name}]}}}}]}}}}");
    for (projects, expected) in [
        ("{name: shop, dir: a, workflow: silver}", Some("silver")),
        ("{name: shop, dir: a}", None),
        ("{name: other, dir: a, workflow: silver}", Some("gold")),
    ] {
        let workflows = ["gold", "silver"].map(workflow).join(", ");
        let config = parse(&format!("version: 3\nprojects: [{projects}]\nworkflows: {{{workflows}}}"));
        let values = config.inputs_of(&link, "a", |_| false).unwrap().1.values;
        assert_eq!(values.variables.get("tier").map(|(tier, _)| tier.as_str()), expected, "{projects}");
    }
}
