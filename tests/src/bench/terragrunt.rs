//! The plan of a Terragrunt unit, against Terragrunt by hand.

use std::path::PathBuf;

use anyhow::Context as _;

use crate::harness::{Report, median};
use crate::plan_runs::{COMMIT, RESOURCES, Shell};
use crate::server::Server;

const ROUNDS: usize = 15;
const UNIT: &str = "terraform {\n  source = \"../module\"\n}\ninputs = { name = \"unit\" }\n";
const CREATE: &str = r#""$PLUMB" workspace create unit --environment dev --repo-url "$REPOSITORY" --dir unit \
    --terragrunt --state-mode managed"#;
const BY_HAND: &str = r#"git clone -q --depth 1 "$REPOSITORY" clone && cd clone/unit && export TG_TF_PATH=terraform &&
    "$PLUMBLINE_TEST_TERRAGRUNT" plan -input=false -out=tfplan && "$PLUMBLINE_TEST_TERRAGRUNT" show -json tfplan"#;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let program = std::env::var_os("PLUMBLINE_TEST_TERRAGRUNT").map(PathBuf::from);
    let program = program.context("PLUMBLINE_TEST_TERRAGRUNT is not set; `make bench` sets it")?;
    let tools = program.parent().and_then(|directory| directory.to_str()).context("a UTF-8 directory")?;
    let options = ["--wakes", "once", "--scan", "off"];
    let server = Server::start_with(&options, &[("PLUMBLINE_TOOL_DIRS", tools)]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    shell.run(&stack, "mkdir module unit && mv main.tf module").await?;
    std::fs::write(stack.join("module/variables.tf"), "variable \"name\" {}\n")?;
    std::fs::write(stack.join("unit/terragrunt.hcl"), UNIT)?;
    shell.run(&stack, &format!("{COMMIT} && {CREATE}")).await?;

    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        ours.push(shell.run(&stack, r#""$PLUMB" run plan unit"#).await?);
        theirs.push(shell.run(tempfile::tempdir()?.path(), BY_HAND).await?);
    }
    report.at_most(
        &format!(
            "`plumb run plan` of a Terragrunt unit against clone + plan + show by hand, {RESOURCES} resources"
        ),
        "× by hand",
        1.35,
        median(ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs)),
        format!("{:.3} s; {:.3} s by hand", median(ours), median(theirs)),
    );
    Ok(())
}
