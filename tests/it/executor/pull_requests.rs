//! Pull request plans: the merge into the base, and the effect that lets an approval carry over.

use easy_ext::ext;
use plumbline_core::formats::inputs::InputSpec;
use plumbline_core::formats::protocol::{
    Effect, EffectSettings, FailureKind, Merge, OUTDATED_BASE, RunCommand,
};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished};
use plumbline_test_support::git::git;
use uuid::Uuid;

use super::variables::variable;

const HEAD_REF: &str = "refs/pull/7/head";
const KEY: &str = "effect-key-never-shown";

#[ext(PullRequestsExt)]
impl ExecutorFixture {
    /// Commits `head` in a pull request and `base` on `main`, and asks for a plan of their merge.
    pub(crate) fn open_pull_request(&mut self, head: &[(&str, &str)], base: &[(&str, &str)]) {
        git(&self.repo(), &["checkout", "--quiet", "--detach"]);
        self.bundle.source.commit = Some(self.commit(head));
        git(&self.repo(), &["update-ref", HEAD_REF, "HEAD"]);
        git(&self.repo(), &["checkout", "--quiet", "main"]);
        self.bundle.merge = Some(Merge { base_commit: self.commit(base), head_ref: HEAD_REF.into() });
        self.bundle.command = RunCommand::Plan;
    }

    /// Merges the pull request, and asks for an apply run of the merge commit.
    pub(crate) fn merge_pull_request(&mut self) {
        git(&self.repo(), &["merge", "--quiet", "--no-edit", HEAD_REF]);
        (self.bundle.merge, self.bundle.source.commit) = (None, None);
        (self.bundle.command, self.bundle.run_id) = (RunCommand::Apply, Uuid::now_v7().into());
    }

    pub(crate) fn ask_for_effect(&mut self) {
        let inputs = InputSpec {
            kind: self.bundle.kind,
            working_dir: ".".into(),
            var_files: Vec::new(),
            trigger_paths: Vec::new(),
            nested: Vec::new(),
        };
        self.bundle.effect = Some(EffectSettings { key: KEY.into(), target: "account".into(), inputs });
    }
}

pub(super) fn effect_of(planned: &Finished) -> Effect {
    let effect = planned.fake.told().plan_done.clone().and_then(|done| done.effect);
    effect.unwrap_or_else(|| panic!("no effect: {}", planned.fake.all_logs()))
}

/// The names of the parts in which two different effects differ.
pub(super) fn differences<'a>(one: &Effect, other: &'a Effect) -> Vec<&'a str> {
    assert_ne!(one.digest, other.digest);
    let differing = other.parts.iter().filter(|(name, digest)| one.parts.get(*name) != Some(*digest));
    differing.map(|(name, _)| name.as_str()).collect()
}

async fn permanent_error(world: &ExecutorFixture) -> String {
    let finished = world.run().await;
    let failed = finished.fake.told().failed.clone().expect("the run failed");
    assert_eq!(failed.kind, FailureKind::Permanent, "{}", failed.error);
    failed.error
}

#[tokio::test]
async fn a_pull_request_has_the_effect_of_its_merge_commit_until_something_else_changes() {
    let stack = r#"
variable "password" { sensitive = true }
resource "terraform_data" "head" { input = [var.password, path.cwd] }
"#;
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    world.secret("password", "hunter2-hunter2");
    world.ask_for_effect();
    world.open_pull_request(&[("main.tf", stack)], &[("base.tf", r#"resource "terraform_data" "base" {}"#)]);

    let planned = world.run().await;
    let reviewed = effect_of(&planned);
    let reported = planned.fake.told().steps.iter().find_map(|(_, report)| report.commit.clone());
    assert_eq!(reported, world.bundle.source.commit);
    assert!(
        ["terraform_data.base", "terraform_data.head"].iter().all(|one| reviewed.parts.contains_key(*one))
    );
    assert!(!world.executor_log().contains(KEY));

    world.merge_pull_request();
    assert_eq!(effect_of(&world.run().await), reviewed);

    world.commit(&[("script.sh", "true")]);
    world.bundle.variables[0].value = "hunter3-hunter3".into();
    world.bundle.environment_variables.push(variable("REGION", "west", false, false));
    world.bundle.options.parallelism = Some(1);
    world.bundle.effect.as_mut().unwrap().target = "another account".into();
    let expected = [
        "cloud target",
        "environment variables",
        "files",
        "options",
        "resource changes",
        "terraform_data.head",
        "variables",
    ];
    assert_eq!(differences(&reviewed, &effect_of(&world.run().await)), expected);
}

#[tokio::test]
async fn a_pull_request_is_neither_planned_for_an_apply_nor_applied_on_a_base_with_outdated_inputs() {
    let resource = |name: &str| format!(r#"resource "terraform_data" "{name}" {{}}"#);
    let mut world = ExecutorFixture::with(&[("app/main.tf", ""), ("app/old.tf", ""), ("shared/main.tf", "")]);
    world.ask_for_effect();
    world.bundle.source.working_dir = "app".into();
    world.bundle.effect.as_mut().unwrap().inputs.working_dir = "app".into();
    world.open_pull_request(&[("app/b.tf", r#"module "shared" { source = "../shared" }"#)], &[]);
    world.bundle.command = RunCommand::Apply;
    let unrelated = world.commit(&[("README.md", "Not an input")]);
    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    let approved = world.approve(&planned);
    let apply = async || {
        approved.told().nonce = None;
        world.start_against(approved.clone()).finish().await
    };

    // Only the pull request makes the module an input.
    for path in ["app/a.tf", "shared/a.tf"] {
        world.commit(&[(path, &resource("a"))]);
        let refused = apply().await;
        let error = refused.fake.told().failed.take().expect("the apply failed").error;
        assert!(error.contains(OUTDATED_BASE), "{path}: {error}");
        assert!(refused.fake.told().notices.notices.iter().any(|notice| notice.code == "outdated_base"));
        git(&world.repo(), &["reset", "--quiet", "--hard", &unrelated]);
    }
    git(&world.repo(), &["rm", "--quiet", "app/old.tf"]);
    world.commit(&[]);
    assert!(permanent_error(&world).await.contains(OUTDATED_BASE));

    git(&world.repo(), &["reset", "--quiet", "--hard", &unrelated]);
    let applied = apply().await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
}

#[tokio::test]
async fn a_conflict_far_from_the_merge_base_names_ten_files_and_ignores_merge_drivers() {
    let names: Vec<String> = (10..22).map(|number| format!("{number}.tf")).collect();
    let files = |text: &'static str| names.iter().map(|name| (name.as_str(), text)).collect::<Vec<_>>();
    let mut world = ExecutorFixture::with(&[(".gitattributes", "* merge=union\n")]);
    world.open_pull_request(&files("# head\n"), &files("# base\n"));
    for _ in 0..16 {
        git(&world.repo(), &["commit", "--quiet", "--allow-empty", "-m", "later"]);
    }
    world.bundle.merge.as_mut().unwrap().base_commit = world.commit(&[]);

    let finished = world.run().await;

    let told = finished.fake.told();
    let failed = told.failed.as_ref().expect("the run failed");
    let error = &failed.error;
    assert_eq!(failed.kind, FailureKind::Permanent, "{error}");
    assert!(told.notices.notices.iter().any(|notice| notice.code == "merge_conflict"));
    assert!(error.contains(r#"conflicts with main in "10.tf", "11.tf""#), "{error}");
    assert!(error.contains(r#""19.tf" and 2 more; merge or rebase"#), "{error}");
}

#[tokio::test]
async fn a_head_that_is_unrelated_or_missing_fails_permanently() {
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    world.open_pull_request(&[("head.tf", "")], &[]);
    let unrelated = git(&world.repo(), &["commit-tree", "-m", "unrelated", "HEAD^{tree}"]);
    git(&world.repo(), &["update-ref", HEAD_REF, &unrelated]);
    for (head, expected) in
        [(unrelated, "no history in common"), ("1".repeat(40), "no longer in the repository")]
    {
        world.bundle.source.commit = Some(head);
        let error = permanent_error(&world).await;
        assert!(error.contains(expected), "{error}");
    }
}
