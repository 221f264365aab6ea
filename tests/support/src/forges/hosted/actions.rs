//! Changes to a fake forge, each with the refs, timestamps, system notes and webhook events that follow from it.

use plumbline_core::formats::forges::{ForgeKind, PullRequestStatus};
use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use super::model::{
    Check, Event, Model, NO_COMMIT, Note, NoteChange, Pipeline, PipelineKind, Pull, PullChange, Review,
    WrittenReview,
};
use crate::forges::{Files, MAIN, MergeStyle, NewPull, NewReview, Verdict, github, gitlab};

impl Model {
    /// Pushes a new commit on top of `parent`.
    pub fn commit(&mut self, pusher: &str, branch: &str, parent: &str, files: &Files<'_>) -> String {
        let message = format!("Change {}", self.next_id());
        let sha = self.git.commit(Some(parent), &message, files);
        self.push(pusher, branch, Some(&sha));
        sha
    }

    /// Moves a branch; `None` deletes it, which closes its pull requests.
    pub fn push(&mut self, pusher: &str, branch: &str, sha: Option<&str>) {
        let before = match sha {
            Some(sha) => self.branches.insert(branch.into(), sha.into()),
            None => self.branches.remove(branch),
        };
        if branch.contains(':') {
            self.git.set_ref(&format!("refs/forks/{}", branch.replace(':', "/")), sha);
        } else {
            self.git.set_ref(&format!("refs/heads/{branch}"), sha);
            self.announce_push(pusher, branch, before.as_deref(), sha);
        }
        let affected = |pull: &&Pull| pull.is_open() && (pull.head == branch || pull.base == branch);
        for pull in self.pulls.iter().filter(affected).cloned().collect::<Vec<_>>() {
            if sha.is_none() {
                self.change(pusher, pull.number, &PullChange::Closed);
            } else if pull.head == branch {
                self.change(pusher, pull.number, &PullChange::Pushed { before: pull.head_sha });
            } else {
                // A moved target branch changes mergeability, but not `updated_at`.
                self.refresh(pull.number);
            }
        }
    }

    pub fn open(&mut self, new: NewPull<'_>) -> i64 {
        let (number, now) = (i64::try_from(self.pulls.len()).unwrap() + 1, self.now());
        let author = self.account(new.author);
        self.pulls.push(Pull {
            number,
            title: new.title.into(),
            body: new.body.into(),
            status: PullRequestStatus::Open,
            is_draft: new.is_draft,
            author,
            head: new.head.into(),
            head_sha: String::new(),
            versions: Vec::new(),
            base: new.base.into(),
            base_sha: String::new(),
            stack: None,
            merged_tree: None,
            merge: None,
            reviews: Vec::new(),
            created_at: now,
            updated_at: now,
            closed_at: None,
        });
        self.change(new.author, number, &PullChange::Opened);
        number
    }

    pub fn change(&mut self, actor: &str, number: i64, change: &PullChange) {
        let (actor, now) = (self.account(actor), self.now());
        let pull = self.pull_mut(number);
        pull.updated_at = now;
        match change {
            PullChange::Closed => (pull.status, pull.closed_at) = (PullRequestStatus::Closed, Some(now)),
            PullChange::Merged => (pull.status, pull.closed_at) = (PullRequestStatus::Merged, Some(now)),
            PullChange::Reopened => (pull.status, pull.closed_at) = (PullRequestStatus::Open, None),
            PullChange::Ready => pull.is_draft = false,
            PullChange::Opened | PullChange::Pushed { .. } | PullChange::Retargeted { .. } => {}
        }
        if pull.is_open() {
            self.refresh(number);
        }
        let pull = self.pull(number).clone();
        self.announce(&actor, &Event::Pull(&pull, change));
    }

    pub fn merge(&mut self, merger: &str, number: i64, style: MergeStyle) -> String {
        let pull = self.pull(number).clone();
        assert!(pull.is_open() && !pull.is_draft, "pull request {number} cannot be merged");
        let sha = self.git.merge(&pull.base_sha, &pull.head_sha, style);
        if self.kind == ForgeKind::Gitlab && style == MergeStyle::Rebase {
            // GitLab rebases the source branch and then fast-forwards.
            self.push(merger, &pull.head, Some(&sha));
        }
        self.pull_mut(number).merge = Some((style, sha.clone()));
        self.change(merger, number, &PullChange::Merged);
        self.push(merger, &pull.base, Some(&sha));
        sha
    }

    pub fn review(&mut self, reviewer: &str, number: i64, verdict: Verdict) {
        let (id, author, created_at) = (self.next_id(), self.account(reviewer), self.now());
        let pull = self.pull_mut(number);
        let review =
            Review { id, author, verdict, is_dismissed: false, sha: pull.head_sha.clone(), created_at };
        pull.reviews.push(review.clone());
        pull.updated_at = created_at;
        let pull = pull.clone();
        self.announce(&review.author, &Event::Review(&pull, &review));
    }

    pub fn write_review(&mut self, reviewer: &str, number: i64, review: NewReview<'_>) {
        let author = self.account(reviewer);
        if self.kind == ForgeKind::Gitlab {
            // Submitting turns draft notes into ordinary ones.
            if !review.is_pending {
                self.comment(&author, number, review.summary);
                self.comment(&author, number, review.inline);
            }
            return;
        }
        let summary = self.new_note(&author, number, review.summary, false);
        // The same number for both, since GitHub's sequences are independent.
        let inline = Note { body: review.inline.into(), ..summary.clone() };
        let written = WrittenReview { summary, inline, is_pending: review.is_pending };
        if !review.is_pending {
            self.pull_mut(number).updated_at = written.summary.created_at;
            let deliveries = github::events::of_written_review(self, &written);
            self.outbox.extend(deliveries);
        }
        self.written_reviews.push(written);
    }

    pub fn start_pipeline(&mut self, number: i64, kind: PipelineKind) {
        let (id, pull) = (self.next_id(), self.pull(number).clone());
        let (sha, name, parents) = if kind == PipelineKind::MergedResults {
            let merged = self.git.merge(&pull.base_sha, &pull.head_sha, MergeStyle::Commit);
            (merged, "merge", vec![pull.base_sha, pull.head_sha])
        } else {
            (pull.head_sha, "head", Vec::new())
        };
        let git_ref = if kind == PipelineKind::Branch {
            pull.head
        } else {
            format!("refs/merge-requests/{number}/{name}")
        };
        let (context, state, branch) = ("test".into(), "success".into(), git_ref.clone());
        self.add_check(Check {
            sha: sha.clone(),
            context,
            state,
            branch,
            suite: id,
            is_run: true,
            ..Check::default()
        });
        let pipeline = Pipeline { kind, id, number, sha, git_ref, parents };
        let delivery = gitlab::events::of_pipeline(self, &pipeline);
        self.outbox.push(delivery);
        self.pipelines.push(pipeline);
    }

    /// Only GitHub announces this to a repository's webhooks.
    pub fn rename(&mut self, path: &str) {
        let former = std::mem::replace(&mut self.path, path.into());
        if self.kind == ForgeKind::Github {
            let delivery = github::events::of_rename(self, &former);
            self.outbox.push(delivery);
        }
        self.former_paths.push(former);
    }

    pub fn comment(&mut self, author: &Account, number: i64, body: &str) -> Note {
        let note = self.add_note(author, number, body, false);
        self.note_changed(&note, NoteChange::Created);
        note
    }

    pub fn edit_comment(&mut self, id: i64, body: &str) -> Note {
        let now = self.now();
        let note = self.note_mut(id);
        (note.body, note.updated_at, note.is_edited) = (body.into(), now, true);
        let note = note.clone();
        self.note_changed(&note, NoteChange::Edited);
        note
    }

    pub fn delete_comment(&mut self, id: i64) {
        let note = self.note_mut(id).clone();
        self.notes.retain(|other| other.id != id);
        self.note_changed(&note, NoteChange::Deleted);
    }

    /// Returns whether the reaction is new.
    pub fn react(&mut self, account: &Account, id: i64, name: &str) -> bool {
        let (reactions, reaction) = (&mut self.note_mut(id).reactions, (account.id, name.to_owned()));
        let is_new = !reactions.contains(&reaction);
        reactions.extend(is_new.then_some(reaction));
        is_new
    }

    pub fn add_check(&mut self, check: Check) -> Check {
        let check = Check { id: self.next_id(), created_at: self.now(), ..check };
        self.checks.push(check.clone());
        check
    }

    /// Creates a webhook, or overwrites the given settings of the one with this ID. `None` for an unknown ID.
    pub fn save_hook(&mut self, id: Option<&str>, settings: &Value) -> Option<Value> {
        let id = match id {
            Some(id) => id.parse().ok()?,
            None => {
                let id = self.next_id();
                self.hooks.push(json!({ "id": id }));
                id
            }
        };
        let hook = self.hooks.iter_mut().find(|hook| hook["id"] == id)?;
        *hook = super::server::join([hook.take(), settings.clone()]);
        Some(hook.clone())
    }

    fn refresh(&mut self, number: i64) {
        let pull = self.pull(number);
        let (head, base) = (self.branches[&pull.head].clone(), self.branches[&pull.base].clone());
        if head != pull.head_sha {
            self.git.set_ref(&self.kind.head_ref(number), Some(&head));
            let now = self.now();
            self.pull_mut(number).versions.push((head.clone(), now));
        }
        let merged_tree = self.git.merged_tree(&base, &head);
        let pull = self.pull_mut(number);
        (pull.head_sha, pull.base_sha, pull.merged_tree) = (head, base, merged_tree);
    }

    fn new_note(&mut self, author: &Account, number: i64, body: &str, is_system: bool) -> Note {
        let (id, now) = (self.next_id(), self.now());
        let (author, body, reactions) = (author.clone(), body.to_owned(), Vec::new());
        Note {
            id,
            number,
            author,
            body,
            is_system,
            is_edited: false,
            reactions,
            created_at: now,
            updated_at: now,
        }
    }

    pub(super) fn add_note(&mut self, author: &Account, number: i64, body: &str, is_system: bool) -> Note {
        let note = self.new_note(author, number, body, is_system);
        self.notes.push(note.clone());
        note
    }

    fn note_changed(&mut self, note: &Note, change: NoteChange) {
        let now = self.now();
        self.pull_mut(note.number).updated_at = now;
        self.announce(&note.author, &Event::Note(note, change));
    }

    fn announce_push(&mut self, pusher: &str, branch: &str, before: Option<&str>, after: Option<&str>) {
        let start = before.unwrap_or_else(|| self.branches[MAIN].as_str());
        let commits = after.map(|after| self.git.log(start, after)).unwrap_or_default();
        let is_forced = before.zip(after).is_some_and(|(old, new)| !self.git.log(new, old).is_empty());
        let (before, after) = (before.unwrap_or(NO_COMMIT), after.unwrap_or(NO_COMMIT));
        let pusher = self.account(pusher);
        self.announce(&pusher, &Event::Push { branch, before, after, is_forced, commits: &commits });
    }

    fn announce(&mut self, actor: &Account, event: &Event<'_>) {
        if self.kind == ForgeKind::Github {
            let delivery = github::events::delivery(self, actor, event);
            self.outbox.push(delivery);
            return;
        }
        if let Some((number, body)) = gitlab::events::system_note(event) {
            self.add_note(actor, number, &body, true);
        }
        let delivery = gitlab::events::delivery(self, actor, event);
        self.outbox.extend(delivery);
    }
}
