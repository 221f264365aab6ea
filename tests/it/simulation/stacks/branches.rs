//! What users do with the stack's code.

use plumbline_test_support::forges::{Host as _, MAIN, MergeStyle, NewPull};

use super::stories::{Act, Change};
use crate::simulation::operations::User;
use crate::simulation::pulls::PullStatus::{self, Closed, Merged, Open};
use crate::simulation::world::World;

/// The stack at one commit. Each move has a place of its own.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Code {
    pub place: u32,
    pub size: u32,
}

#[derive(Clone, Copy)]
pub struct Pull {
    pub number: i64,
    pub status: PullStatus,
    branch: u32,
    fork: Option<Code>,
    changed: Option<Code>,
    head: Option<Code>,
}

impl Code {
    pub fn directory(self) -> String {
        format!("dev/v{}/shop", self.place)
    }
}

impl Pull {
    /// The stack after merging one of its commits. The outer `None` is a conflict.
    pub fn merged(self, base: Option<Code>, head: Option<Code>) -> Option<Option<Code>> {
        fn merge<T: PartialEq>([fork, base, head]: [T; 3]) -> Option<T> {
            if head == fork { Some(base) } else { (base == fork || base == head).then_some(head) }
        }
        merge([self.fork, base, head]).or_else(|| {
            let sides = [self.fork?, base?, head?];
            Some(Some(Code {
                place: merge(sides.map(|one| one.place))?,
                size: merge(sides.map(|one| one.size))?,
            }))
        })
    }

    pub fn is_withdrawn(self) -> bool {
        self.status == Closed || self.head == self.fork
    }

    /// The destination of a move that has not reached the tracked branch.
    pub fn destination(self) -> Option<String> {
        let is_pending = self.status != Merged || self.is_withdrawn();
        (is_pending && self.fork?.place != self.changed?.place).then_some(self.changed?.directory())
    }
}

impl World<'_> {
    /// `None` if there is nothing to act on, here and below.
    pub(super) async fn open_change(&mut self, change: Change) -> Option<()> {
        let (version, fork) = (self.next_version(), self.stack.main);
        let head = match change {
            Change::Add => fork.is_none().then_some(Some(self.stack.last))?,
            Change::Edit => Some(Code { size: version, ..fork? }),
            Change::Move => Some(Code { place: version, ..fork? }),
            Change::Remove => fork.map(|_| None)?,
        };
        let branch = format!("stack-{version}");
        self.commit_stack(&branch, fork, head).await;
        let number =
            self.repository.forge.open(NewPull { author: &User::Ann.login(), ..NewPull::of(&branch) }).await;
        self.stack.pulls.insert(0, Pull { number, status: Open, branch: version, fork, changed: head, head });
        Some(())
    }

    pub(super) async fn push_stack(&mut self) -> Option<()> {
        let code = Some(Code { size: self.next_version(), ..self.stack.main? });
        self.commit_stack(MAIN, self.stack.main, code).await;
        self.stack.main = code;
        Some(())
    }

    pub(super) async fn change_pull(&mut self, act: Act) -> Option<()> {
        let (mut pull, forge) = (*self.stack.pulls.first()?, &self.repository.forge);
        match (act, pull.status) {
            (Act::TakeBack, Open) => {
                let head = if pull.is_withdrawn() { pull.changed } else { pull.fork };
                self.commit_stack(&format!("stack-{}", pull.branch), pull.head, head).await;
                pull.head = head;
            }
            (Act::Close, Open) => {
                forge.close(pull.number).await;
                pull.status = Closed;
            }
            (Act::Reopen, Closed) => {
                forge.reopen(pull.number);
                pull.status = Open;
            }
            (Act::Merge, Open) => {
                // After a move, an addition at the previous place would be a second stack.
                let has_addition =
                    self.stack.pulls.iter().any(|one| one.fork.is_none() && one.status != Merged);
                let code = pull
                    .merged(self.stack.main, pull.head)
                    .filter(|_| !has_addition || pull.destination().is_none())?;
                let style =
                    if pull.branch.is_multiple_of(2) { MergeStyle::Commit } else { MergeStyle::Squash };
                self.stack.commits.insert(forge.merge(&User::Ben.login(), pull.number, style).await, code);
                (self.stack.main, self.stack.last, pull.status) =
                    (code, code.unwrap_or(self.stack.last), Merged);
            }
            _ => return None,
        }
        self.stack.pulls[0] = pull;
        Some(())
    }

    async fn commit_stack(&mut self, branch: &str, old: Option<Code>, new: Option<Code>) {
        let text = new.map(|Code { size, .. }| {
            format!("resource \"terraform_data\" \"service\" {{\n  input = {size}\n}}\n")
        });
        let [from, to] = [old, new].map(|code| code.map(|code| format!("{}/main.tf", code.directory())));
        let mut files = Vec::from_iter(to.as_deref().map(|path| (path, text.as_deref())));
        files.extend(from.as_deref().filter(|_| from != to).map(|path| (path, None)));
        // Keeps the commits of equal changes distinct.
        let note = format!("notes/{branch}.txt");
        files.push((&note, Some(branch)));
        let id = self.repository.forge.commit(&User::Ann.login(), branch, &files).await;
        self.stack.commits.insert(id, new);
    }
}
