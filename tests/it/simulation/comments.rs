//! What users do in a pull request: they post commands, and follow the next step of Plumbline's comment (property 7).

use std::collections::BTreeSet;

use plumbline_test_support::forges::{BOB, Host as _, Verdict};
use uuid::Uuid;

use super::coverage::Event;
use super::executor::Stage;
use super::operations::{Action, Operation, Outcome, Selection, User, Word, Workspace};
use super::policies::Right;
use super::pulls::{Posted, PullStatus};
use super::world::World;

/// How the comment labels the runs that are not the pull request's own.
const ROLES: [&str; 4] = [" (revert)", " (dependent)", " (later change)", " (blocking run)"];

/// What a comment asks for.
pub enum Step {
    Post(Word, String),
    Review,
    /// Closes a pull request that has conflicts instead.
    Merge,
    AwaitPlans,
}

impl World<'_> {
    /// Posts a command in the stack's newest pull request, even if it is not offered or the comment is out of date.
    pub async fn comment(&mut self, operation: Operation, word: Word, selection: Selection) -> Outcome {
        let Some(number) = self.pulls_of(operation.workspace).pop() else { return Outcome::Skipped };
        let comment = &self.model.pulls[&number].comment;
        let code = offered_code(comment);
        let shows = |texts: &[&str]| texts.iter().any(|text| comment.contains(text)).then_some("");
        let argument = match word {
            Word::Approve | Word::Apply | Word::Reject => code,
            // A pull request that affects no workspace has no comment.
            Word::Plan if comment.is_empty() && !self.queue.has_short_task => Some(""),
            Word::Plan => shows(&["\nCommit "]),
            Word::Retry => shows(&["**failed**", "**rejected**", "**cancelled**"]),
            Word::Cancel => shows(&["| waiting", "| planning", "| awaiting approval"]),
            Word::Unlock => shows(&["**Held:**"]),
        };
        let Some(argument) = argument else { return Outcome::Skipped };
        let name = |workspace: Workspace| self.model.policies.labels[&workspace].name;
        let own = name(operation.workspace);
        let options = match selection {
            Selection::All => String::new(),
            Selection::Name => format!("-p {own}"),
            Selection::List => format!("-p {own} -p {}", operation.workspace.dependent().map_or(own, name)),
            Selection::Glob => format!("-p {}*", &own[..1]),
        };
        let text = format!("plumb {} {argument} {options}", word.text());
        let outcome = self.post(operation.user, number, word, &text).await;
        let is_narrowed = outcome == Outcome::Done && selection != Selection::All;
        self.model.events.extend(is_narrowed.then_some(Event::AcceptedWithOptions));
        outcome
    }

    /// Takes the next step of the stack's oldest pull request that has one.
    pub async fn follow_comment(&mut self, operation: Operation) -> Outcome {
        let mut pulls = self.pulls_of(operation.workspace).into_iter();
        let found = pulls.find_map(|number| Some((number, self.step_of(number, operation.user)?)));
        let Some((number, step)) = found.filter(|_| !self.queue.has_short_task) else {
            return Outcome::Skipped;
        };
        let (epoch, pull) = (self.model.epoch(), self.model.pull(number));
        pull.followed.insert((operation.user, pull.comment.clone(), epoch));
        match step {
            Step::Post(word, text) => self.post_offered(operation, number, word, &text).await,
            Step::Review => {
                self.repository.forge.review(BOB, number, Verdict::Approve).await;
                self.deliver().await;
                Outcome::Done
            }
            Step::Merge => self.use_forge(Operation { action: Action::MergePull, ..operation }).await,
            Step::AwaitPlans => self.sweep().await,
        }
    }

    /// `None` if the comment asks for nothing, or for what the user has just done.
    pub fn step_of(&self, number: i64, user: User) -> Option<Step> {
        let pull = &self.model.pulls[&number];
        let next = next_step(&pull.comment);
        // `prod` is not opted in on purpose, so users merge without its plan.
        let lacks_opt_in = next.starts_with("Resolve what is listed as not planned");
        let step = if next.starts_with("Merge ")
            || (pull.status == PullStatus::Open
                && (lacks_opt_in || self.repository.has_conflicts(pull.stack)))
        {
            Step::Merge
        } else if next.starts_with("This pull request cannot be applied yet") {
            Step::Review
        } else if next.starts_with("Wait for the new plans") {
            Step::AwaitPlans
        } else {
            let command = between(next, "\nplumb ", "\n")?;
            let word = Word::ALL.into_iter().find(|word| command.starts_with(&word.text()))?;
            Step::Post(word, format!("plumb {command}"))
        };
        (!pull.followed.contains(&(user, pull.comment.clone(), self.model.epoch()))).then_some(step)
    }

    async fn post_offered(&mut self, operation: Operation, number: i64, word: Word, text: &str) -> Outcome {
        let (Operation { user, workspace, .. }, pull) = (operation, &self.model.pulls[&number]);
        // A state write makes plans stale at once, but comments are updated when the apply ends.
        let is_writing = self.executors.iter().any(|one| matches!(one.stage, Stage::Complete(_)));
        let (before, is_overtaken) = (pull.comment.clone(), pull.is_overtaken || is_writing);
        let outcome = self.post(user, number, word, text).await;
        let (policies, after) = (&self.model.policies, self.model.pulls[&number].comment.clone());
        let has_rights =
            |one| policies.may(user, one, Right::Apply) && policies.may(user, one, Right::Approve);
        // `post` has compared this refusal with the authors.
        let is_excluded = refuses_author(&after, user);
        let is_entitled = Workspace::all().filter(|one| !one.is_prod).all(has_rights) && !is_excluded;
        let holds = outcome == Outcome::Done || !is_entitled || is_overtaken;
        let details = || format!("{user:?}: {text}\n{before}\n{after}");
        self.model.require(holds, "7: an offered command is accepted", workspace, details);
        self.model.events.extend((outcome == Outcome::Done).then_some(Event::AcceptedAsOffered));
        outcome
    }

    /// Earlier tasks finish first, so that all that happens afterwards is due to the command.
    async fn post(&mut self, user: User, number: i64, word: Word, text: &str) -> Outcome {
        let runs = self.named_runs(&self.model.pulls[&number].comment, text);
        self.settle().await;
        let unfinished = self.model.runs.iter().filter(|(_, run)| !run.progress.is_finished);
        let mut cancelled = Vec::from_iter(unfinished.map(|(id, _)| *id));
        let mut plans = runs.iter().map(|id| &self.model.runs[id]).filter(|run| run.plan.is_some());
        let is_excluded = plans.any(|run| self.model.is_excluded_author(run, user));
        self.model.posted = Some(Posted { user, word, workspaces: self.selected(text), runs });
        let id = self.repository.forge.comment(&user.login(), number, text).await;
        self.deliver().await;
        self.observe().await;
        self.settle().await;

        cancelled.retain(|id| word == Word::Cancel && self.model.runs[id].progress.is_cancelled());
        for id in cancelled {
            self.model.commanded(id);
        }
        for workspace in Workspace::all() {
            if word == Word::Unlock && self.model.permits(workspace, Right::Apply) {
                self.model.history(workspace).holder.take_if(|holder| *holder == number);
            }
        }
        self.model.posted = None;
        if self.repository.forge.reactions(id).await.is_empty() {
            let comment = &self.model.pulls[&number].comment;
            assert!(comment.contains("> Reply to"), "{text} has neither a reaction nor a reply: {comment}");
            let holds = is_excluded || !refuses_author(comment, user);
            self.require_of(number, holds, "10: a command excludes only the predicted authors");
            return Outcome::Refused;
        }
        self.model.events.push(Event::Accepted(word));
        Outcome::Done
    }

    pub async fn settle(&mut self) {
        while Box::pin(self.work()).await == Outcome::Done {
            self.observe().await;
        }
    }

    /// The runs in the comment's table that the command's code stands for.
    fn named_runs(&self, comment: &str, command: &str) -> BTreeSet<Uuid> {
        let role_in = |text: &str| ROLES.into_iter().find(|role| text.contains(role));
        let is_own = own_code(comment).is_some_and(|code| command.contains(code));
        let role = role_in(next_step(comment)).filter(|_| !is_own);
        let links = comment.lines().filter(|line| line.starts_with("| ")).flat_map(|line| line.split('['));
        let links = links.filter(|link| role_in(link) == role);
        let ids = links.filter_map(|link| between(link, "/runs/", ")")?.parse::<Uuid>().ok());
        // After an unsuccessful apply before the merge, the code stands for its plan again.
        let plan_of = |id| self.model.earlier_plans(id).pop().filter(|_| self.model.runs[&id].mutates());
        ids.flat_map(|id| plan_of(id).into_iter().chain([id])).collect()
    }

    fn selected(&self, command: &str) -> BTreeSet<Workspace> {
        let values = Vec::from_iter(command.split(" -").skip(1).map(|option| option[1..].trim()));
        let matches = |workspace: &Workspace, value: &str| {
            let name = self.model.policies.labels[workspace].name;
            value.strip_suffix('*').map_or(value == name, |prefix| name.starts_with(prefix))
                || value == self.workspaces[workspace].to_string()
        };
        let all = self.workspaces.keys().copied();
        all.filter(|one| values.is_empty() || values.iter().any(|value| matches(one, value))).collect()
    }

    /// Oldest first.
    fn pulls_of(&self, workspace: Workspace) -> Vec<i64> {
        let pulls =
            self.model.pulls.iter().filter(|(_, pull)| !workspace.is_prod && pull.stack == workspace.stack);
        pulls.map(|(number, _)| *number).collect()
    }
}

pub fn offered_code(comment: &str) -> Option<&str> {
    between(next_step(comment), "\nplumb approve ", "\n").or(own_code(comment))
}

fn next_step(comment: &str) -> &str {
    comment.rsplit_once("**Next:** ").map_or("", |(_, step)| step)
}

fn refuses_author(comment: &str, user: User) -> bool {
    let reply = between(comment, &format!("> Reply to `{}`", user.login()), "\n");
    reply.is_some_and(|reply| reply.contains("your own run"))
}

fn own_code(comment: &str) -> Option<&str> {
    between(comment, "Plan code: `", "`")
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}
