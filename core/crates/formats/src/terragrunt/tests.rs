use std::collections::BTreeMap;

use super::*;

struct Repository<'f>(&'f BTreeMap<&'f str, Result<File, String>>);

impl<'f> Files<'f> for Repository<'f> {
    fn exists(&mut self, path: &str) -> bool {
        self.0.keys().any(|file| *file == path || file.starts_with(&format!("{path}/")))
    }

    fn read(&mut self, path: &str) -> Result<&'f File, String> {
        self.0.get(path).ok_or("missing")?.as_ref().map_err(String::clone)
    }
}

/// Evaluates `live/prod/app`.
fn evaluate(own: &str, others: &[(&str, &str)]) -> Unit {
    let own = [("live/prod/app/terragrunt.hcl", own)];
    let files = own.iter().chain(others).map(|(path, text)| (*path, File::parse(text.as_bytes())));
    Unit::evaluate(&mut Repository(&files.collect()), "live/prod/app")
}

fn shown<T: ToString>(items: impl IntoIterator<Item = T>) -> Vec<String> {
    items.into_iter().map(|item| item.to_string()).collect()
}

#[test]
fn a_source_is_evaluated_as_far_as_it_is_known() {
    let others = [
        ("root.hcl", "locals {\n base = \"${get_parent_terragrunt_dir()}/modules\"\n}\n"),
        ("live/prod/env.hcl", "locals {\n name = basename(get_terragrunt_dir())\n}\n"),
    ];
    let head = "include \"root\" {\n path = find_in_parent_folders(\"root.hcl\")\n}\n\
                locals {\n name = local.env.name\n env = read_terragrunt_config(find_in_parent_folders(\"env.hcl\")).locals\n}\n";
    let cases: [(&str, &[&str], &[&str]); 12] = [
        (r#"get_env("STAGE", "dev") == "dev" ? "../lib//m" : null"#, &["live/prod/lib/m"], &[]),
        (r#""../../..//modules/app""#, &["modules/app"], &[]),
        (r#""${include.root.locals.base}//${local.name}""#, &["modules/prod"], &[]),
        (r#""${get_path_to_repo_root()}/m/${path_relative_to_include()}""#, &["m/live/prod/app"], &[]),
        (r#"format("%s/m", dirname(find_in_parent_folders("env.hcl")))"#, &["live/prod/m"], &[]),
        (r#"local.name == "prod" ? "./a" : "./b""#, &["live/prod/app/a"], &[]),
        (r#"try(local.env.absent, merge(local.env, { name = "../m" }).name)"#, &["live/prod/m"], &[]),
        (r#""${get_repo_root()}/modules/${get_env("KIND", "app")}""#, &["modules/*", "modules/app"], &[]),
        (r#"run_cmd("source")"#, &["*"], &[]),
        (r#""git::../../..//modules/app?ref=${file("ref")}""#, &[], &["//modules/app"]),
        (r#""git@example.com:acme/m.git//a?ref=${get_env("TAG")}""#, &[], &["git@example.com:acme/m.git//a"]),
        (
            r#"get_env("CI") == "" ? "../m" : "tfr:///acme/m/aws?version=1""#,
            &["live/prod/m"],
            &["tfr:///acme/m/aws"],
        ),
    ];
    for (source, modules, remote) in cases {
        let unit = evaluate(&format!("{head}terraform {{\n source = {source}\n}}\n"), &others);
        assert_eq!(shown(&unit.modules), modules, "{source}");
        assert_eq!(shown(&unit.remote_sources), remote, "{source}");
        assert!(unit.problems.is_empty(), "{source}: {:?}", unit.problems);
    }
}

#[test]
fn dependencies_are_merged_with_those_of_includes() {
    let common = r#"
        dependency "vpc" { config_path = "../vpc" }
        dependency "db" { config_path = "../old-db" }
        dependency "cache" { config_path = "../cache" }
        dependencies { paths = [for name in ["iam"] : "../${name}"] }
    "#;
    let own = r#"
        include { path = "../../common.hcl" }
        dependency "db" { config_path = "${get_terragrunt_dir()}/../db/terragrunt.hcl" }
        dependency "cache" { enabled = false }
        dependency "dns" { config_path = "../../${get_env("STAGE")}/dns" }
        dependency "other" { config_path = "../../../../other" }
    "#;
    let unit = evaluate(own, &[("live/common.hcl", common)]);
    assert_eq!(
        Vec::from_iter(unit.dependencies.iter().map(|(path, reads_outputs)| (path.as_str(), *reads_outputs))),
        [("live/prod/db", true), ("live/prod/iam", false), ("live/prod/vpc", true)]
    );
    assert_eq!(
        shown(&unit.unresolved),
        [
            "a path in dependency `other` leaves the repository",
            "the path live/*dns in dependency `dns` is computed"
        ]
    );
    assert_eq!(unit.variables, BTreeMap::from([("STAGE".to_owned(), true)]));
}

#[test]
fn a_configuration_that_cannot_be_evaluated_is_named_with_the_reason() {
    let chain = String::from_iter((0..200).map(|at| format!("a{at} = local.a{}\n", at + 1)));
    let chain = format!("locals {{\n{chain}}}\n");
    for (own, problem) in [
        ("a = = 1\n", "live/prod/app/terragrunt.hcl cannot be read: invalid HCL at line 1"),
        (
            "include { path = \"../broken.hcl\" }\n",
            "live/prod/broken.hcl cannot be read: invalid HCL at line 1",
        ),
        (
            "include { path = find_in_parent_folders() }\n",
            "live/prod/app/terragrunt.hcl includes a file that is not in the repository",
        ),
        (
            "a = read_terragrunt_config(\"../${get_env(\"A\")}.hcl\")\n",
            "live/prod/app/terragrunt.hcl reads the configuration live/prod/*.hcl, whose path is computed",
        ),
        ("terraform { source = local.absent }\n", "`terraform.source` cannot be evaluated"),
        (chain.as_str(), "the configuration is too large or too deeply nested to evaluate"),
    ] {
        assert_eq!(shown(evaluate(own, &[("live/prod/broken.hcl", "a = = 1\n")]).problems), [problem]);
    }
}

#[test]
fn cycles_end() {
    let own = "locals {\n a = local.b\n b = local.a\n c = read_terragrunt_config(\"terragrunt.hcl\")\n}\n";
    assert_eq!(shown(evaluate(own, &[]).reads), ["live/prod/app/terragrunt.hcl"]);
}
