//! Compares success, the commands that ran, the state and a second plan.
//!
//! By hand, a user runs `plan`, and then `apply` or `destroy`.

use std::path::Path;

use futures::StreamExt as _;
use plumbline_test_support::executor::providers::{local_provider_mirror, newer_terraform_directory};
use serde_json::{Value, json};

use super::features::{BACKEND, Configuration, TRACE, remote_state};
use crate::emulator::estates::buckets::{ACCOUNT, Bucket};
use crate::emulator::estates::terragrunt::{terragrunt, with};
use crate::emulator::estates::{Estate, installed};

/// Chosen so that few configurations have most features.
const SEEDS: [u64; 14] = [1, 2, 4, 5, 7, 15, 20, 23, 45, 49, 51, 56, 218, 251];
const NET: &str = "output \"vpc\" { value = \"vpc-of-${terraform.workspace}\" }\n";

#[derive(Debug, PartialEq)]
struct Outcome {
    is_success: bool,
    commands: Vec<String>,
    tfstate: Vec<Value>,
}

struct Sides {
    bucket: Bucket,
    estate: Estate,
    /// The user's checkout, with the tools in `bin`.
    laptop: tempfile::TempDir,
    _mirror: tempfile::TempDir,
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_has_the_result_of_the_users_own_command() {
    let Some(sides) = Sides::start().await else { return };
    let seeds = plumbline_test_support::soak::operations()
        .map_or(SEEDS.to_vec(), |count| (plumbline_test_support::soak::seed(0)..).take(count).collect());
    let configurations: Vec<(u64, Configuration)> = match std::env::var("PLUMBLINE_TEST_FEATURES") {
        Ok(names) => (0..).zip(names.split(',').map(Configuration::with_only)).collect(),
        Err(_) => seeds.into_iter().map(|seed| (seed, Configuration::generate(seed, |_| true))).collect(),
    };
    let compare = async |(seed, it): (u64, Configuration)| {
        let compared = sides.compare(seed, &it).await;
        let (Ok(result) | Err(result)) = &compared;
        println!(
            "seed {seed} ({} {:?}, managed: {}, {:?}): {result}",
            it.tool, it.terraform_workspace, it.is_managed, it.features
        );
        compared.is_err().then_some(seed)
    };
    let results: Vec<Option<u64>> = futures::stream::iter(configurations)
        .map(|one| Box::pin(compare(one)))
        .buffer_unordered(3)
        .collect()
        .await;
    let failed = Vec::from_iter(results.into_iter().flatten());
    assert!(
        failed.is_empty(),
        "seeds {failed:?} differ; repeat one with: make soak WHAT=differential OPERATIONS=1 SEED=N"
    );
    sides.estate.stop().await;
}

impl Sides {
    /// Both sides read the upstream unit `net`, which has two Terraform workspaces.
    async fn start() -> Option<Self> {
        let (terragrunt, tofu) = (terragrunt()?, installed("PLUMBLINE_TEST_TOFU")?);
        let (bucket, laptop) = (Bucket::start().await?, tempfile::tempdir().unwrap());
        let mirror = local_provider_mirror()?;
        let installation = format!(
            "provider_installation {{\nfilesystem_mirror {{ path = {} }}\n}}\n",
            json!(mirror.path())
        );
        write(&laptop.path().join("cli.tfrc"), &installation);
        let unit = remote_state(&bucket.settings("net"));
        let files = [("net/main.tf", NET), ("net/terragrunt.hcl", unit.as_str())];
        let adjust = |options: &mut plumbline_emulator::Options| {
            with(&terragrunt)(options);
            options.provider_mirror = Some(mirror.path().to_owned());
            options.tool_dirs.push(tofu.with_file_name(""));
        };
        let estate = bucket.adjusted(&files, adjust).await;
        estate.plumb(&format!("var set AWS_ENDPOINT_URL {} --env", bucket.url), 0).await;
        files.iter().for_each(|(path, text)| write(&laptop.path().join(path), text));
        std::fs::create_dir(laptop.path().join("bin")).unwrap();
        for program in [terragrunt, tofu, newer_terraform_directory().join("terraform")] {
            std::os::unix::fs::symlink(
                &program,
                laptop.path().join("bin").join(program.file_name().unwrap()),
            )
            .unwrap();
        }
        let sides = Self { bucket, estate, laptop, _mirror: mirror };
        let apply = "TG_TF_PATH=terraform terragrunt apply -auto-approve";
        sides.shell("net", &format!("{apply} && TF_WORKSPACE=prod {apply} && rm -r .terragrunt-cache")).await;
        Some(sides)
    }

    /// What happened, or the difference.
    async fn compare(&self, seed: u64, it: &Configuration) -> Result<String, String> {
        let name = format!("c{seed}");
        self.prepare(&name, it).await;
        let mut before = Vec::new();
        for command in &it.commands {
            let ((expected, printed), (found, error)) =
                (self.by_hand(&name, it, command).await, self.by_run(&name, it, command).await);
            let stops = Vec::from_iter(it.stops.iter().filter(|(stopped, _)| stopped == command));
            if stops.iter().any(|(_, why)| error.contains(why)) && found.tfstate == before {
                return Ok(format!("{command} stops as listed"));
            }
            let is_protected = error.contains("prevent_destroy") && !expected.is_success;
            if is_protected
                && expected.commands.starts_with(&found.commands)
                && expected.commands != found.commands
                && found.tfstate == before
            {
                return Ok(format!("{command} is refused before some hooks, as listed"));
            }
            if expected != found {
                return Err(format!(
                    "{command} DIFFERS\nby hand: {expected:?}\nthe run: {found:?}\nits error: {error}\n{printed}"
                ));
            }
            if !found.is_success {
                // Anything else would be a broken generator, with which both sides fail alike.
                let is_intended =
                    ["\"guard\"", "\"fail\"", "prevent_destroy"].iter().any(|cause| error.contains(cause));
                return if is_intended {
                    Ok(format!("{command} fails alike"))
                } else {
                    Err(format!("{error}\n{printed}"))
                };
            }
            if *command == "apply" {
                self.compare_second_plan(&name, it).await?;
            }
            before = found.tfstate;
        }
        Ok(format!("{} equal", it.commands.join(" and ")))
    }

    async fn compare_second_plan(&self, name: &str, it: &Configuration) -> Result<(), String> {
        let program = if it.is_unit { "terragrunt run --no-auto-init --" } else { it.tool };
        let printed = self.script(name, it, &format!("{program} plan -detailed-exitcode -lock=false")).await;
        let run = self.estate.json(&format!("run plan {name}")).await;
        let code = if run["has_changes"] == true { " 2\n" } else { " 0\n" };
        if run["status"] == "planned" && printed.ends_with(code) {
            return Ok(());
        }
        Err(format!("the second plan DIFFERS\nthe run: {} {}\n{printed}", run["plan_summary"], run["error"]))
    }

    async fn prepare(&self, name: &str, it: &Configuration) {
        let files = |side: &str| {
            let settings = self.bucket.settings(&format!("{side}-{name}"));
            Vec::from_iter(
                it.files
                    .iter()
                    .map(|(path, text)| (format!("{name}/{path}"), text.replace(BACKEND, &settings))),
            )
        };
        files("hand").iter().for_each(|(path, text)| write(&self.laptop.path().join(path), text));
        if it.stack.is_some() {
            self.shell(name, &format!("TG_TF_PATH={} terragrunt stack generate", it.tool)).await;
        }
        let (ignored, committed): (Vec<_>, Vec<_>) =
            files("run").into_iter().partition(|(path, _)| it.is_ignored(path));
        self.estate
            .commit(&Vec::from_iter(committed.iter().map(|(path, text)| (path.as_str(), text.as_str()))));

        let (mode, start) = if it.is_managed { ("managed", "adopt") } else { ("external", "accept-backend") };
        let mut options = vec![format!("{ACCOUNT} --tool {} --state-mode {mode}", it.tool)];
        // About half of the configurations plan twice, which must change no result.
        options.push(format!("--early-diff {}", name.ends_with(['1', '3', '5', '7', '9'])));
        options.extend(it.is_unit.then(|| "--terragrunt".to_owned()));
        options.extend(it.terraform_workspace.map(|name| format!("--terraform-workspace {name}")));
        options.extend(it.var_files.iter().map(|file| format!("--var-file {file}")));
        self.estate.create_in(name, &format!("{name}/{}", it.directory()), &options.join(" ")).await;
        for (path, text) in ignored {
            let file = self.laptop.path().join("ignored").join(&path);
            write(&file, &text);
            let store = format!("workspace file set {name} {} --as ../../{path}", file.display());
            self.estate.plumb(&store, 0).await;
        }
        self.estate.plumb(&format!("workspace {start} {name} --start-empty"), 0).await;
        for (key, value) in &it.variables {
            self.estate.plumb(&format!("var set {key} {value} --workspace {name}"), 0).await;
        }
        for (key, value) in &it.environment {
            self.estate.plumb(&format!("var set {key} {value} --env --workspace {name}"), 0).await;
        }
    }

    /// Also returns the output.
    async fn by_hand(&self, name: &str, it: &Configuration, command: &str) -> (Outcome, String) {
        let (tool, (mode, option)) =
            (it.tool, if command == "destroy" { ("-destroy", "") } else { ("", it.option) });
        let script = if it.is_unit {
            // A run initializes exactly once. Terragrunt would skip that with a cache, and repeat it without a provider.
            format!(
                "rm -rf .terragrunt-cache && terragrunt run -- plan {mode} {option} && \
                 terragrunt run --no-auto-init -- {command} -auto-approve {option}"
            )
        } else {
            format!("{tool} init {} && {tool} {command} -auto-approve {option}", variable_arguments(it))
        };
        let printed = self.script(name, it, &script).await;
        let tfstate = self.stored(&format!("hand-{name}"), it).await;
        (Outcome::new(printed.ends_with(" 0\n"), &printed, &tfstate), printed)
    }

    /// Runs commands in the working directory, the last with the variables. The output ends with the exit code.
    async fn script(&self, name: &str, it: &Configuration, commands: &str) -> String {
        let named = it.terraform_workspace.map(|name| ("TF_WORKSPACE", name));
        let exports =
            Vec::from_iter(it.environment.iter().chain(&named).map(|(key, value)| format!("{key}={value}")))
                .join(" ");
        let (tool, variables) = (it.tool, variable_arguments(it));
        let script = format!(
            "export TG_TF_PATH={tool} {exports}; {{ {commands} -no-color {variables}; }} 2>&1; echo \" $?\""
        );
        self.shell(&format!("{name}/{}", it.directory()), &script).await
    }

    /// Also returns the run's error.
    async fn by_run(&self, name: &str, it: &Configuration, command: &str) -> (Outcome, String) {
        let option = if command == "apply" { it.option.replacen('-', "--", 1) } else { String::new() };
        let mut run = self.estate.json(&format!("run {command} {name} {option}")).await;
        let id = run["id"].as_str().expect("the run starts").to_owned();
        if run["status"] == "awaiting_approval" {
            run = self.estate.json(&format!("approve {id} --yes")).await;
        }
        let late =
            run["notices"].as_array().unwrap().iter().find(|notice| notice["code"] == "post_apply_failed");
        let error = late.map_or(&run["error"], |notice| &notice["summary"]).as_str().unwrap_or_default();
        let tfstate = match it.is_managed {
            true => self.estate.json(&format!("state pull {name}")).await,
            false => self.stored(&format!("run-{name}"), it).await,
        };
        let log = self.estate.plumb(&format!("run logs {id}"), 0).await;
        (Outcome::new(run["status"] == "applied" && late.is_none(), &log, &tfstate), error.to_owned())
    }

    async fn stored(&self, key: &str, it: &Configuration) -> Value {
        let prefix = it.terraform_workspace.or(it.selected_workspace).map(|name| format!("env:/{name}/"));
        self.bucket.find(&(prefix.unwrap_or_default() + key)).await.unwrap_or_default()
    }

    async fn shell(&self, directory: &str, script: &str) -> String {
        let home = self.laptop.path();
        let settings = format!(
            "HOME='{0}' TF_CLI_CONFIG_FILE='{0}/cli.tfrc' PATH='{0}/bin':\"$PATH\" TG_NO_COLOR=true TG_NON_INTERACTIVE=true",
            home.display()
        );
        self.bucket.locally(&home.join(directory), &format!("export {settings}; {script}")).await
    }
}

impl Outcome {
    fn new(is_success: bool, printed: &str, tfstate: &Value) -> Self {
        let commands =
            printed.split_whitespace().filter(|word| word.starts_with(TRACE)).map(str::to_owned).collect();
        // IDs are random.
        let resource = |one: &Value| {
            json!([one["module"], one["name"], one["instances"][0]["attributes"]["triggers_replace"]])
        };
        let resources = tfstate["resources"].as_array().into_iter().flatten().map(resource);
        let outputs = tfstate["outputs"].as_object().into_iter().flatten().map(|output| json!(output));
        Self { is_success, commands, tfstate: resources.chain(outputs).collect() }
    }
}

fn variable_arguments(it: &Configuration) -> String {
    let files = it.var_files.iter().map(|file| format!("-var-file={file}"));
    Vec::from_iter(files.chain(it.variables.iter().map(|(key, value)| format!("-var={key}={value}"))))
        .join(" ")
}

fn write(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}
