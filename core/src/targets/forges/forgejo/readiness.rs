//! What keeps a pull request on Forgejo or Gitea from being applied. Their API reports the verdict of branch protection
//! only in response to a merge, so the rule is read and evaluated here.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::responses::{Pull, PullReview, Statuses};
use super::{Forgejo, globs};
use crate::formats::text::percent_encode;
use crate::targets::forges::obstacles::{self, Check, Review};
use crate::targets::forges::{ForgeError, ForgePullRequest, wire};

const NOT_MERGEABLE: &str = "it has merge conflicts, or the Git host has not finished checking for them";

#[derive(Deserialize)]
struct Branch {
    protected: bool,
    /// Empty unless the caller administers the repository.
    effective_branch_protection_name: String,
    required_approvals: usize,
    enable_status_check: bool,
    status_check_contexts: Option<Vec<String>>,
}

/// Allowlists need no field: the forge marks the reviews that count as official. Rejections always block.
#[derive(Default, Deserialize)]
struct Protection {
    required_approvals: usize,
    dismiss_stale_approvals: bool,
    #[serde(default)]
    ignore_stale_approvals: bool,
    block_on_official_review_requests: bool,
    block_on_outdated_branch: bool,
    protected_file_patterns: String,
    enable_status_check: bool,
    status_check_contexts: Option<Vec<String>>,
}

impl Forgejo {
    pub(super) async fn find_obstacles(
        &self,
        pull: &ForgePullRequest,
        own_prefix: &str,
        required_checks_only: bool,
    ) -> Result<Vec<String>, ForgeError> {
        let sha = wire::commit_id(&pull.head_sha)?;
        let current = self.pull(pull.number).await?;
        if current.head.sha != sha {
            return Ok(vec![obstacles::HEAD_CHANGED.into()]);
        }
        let mut found: Vec<String> = Vec::new();
        if !current.mergeable {
            found.push(if pull.is_draft { "it is a draft" } else { NOT_MERGEABLE }.into());
        }
        let rule = obstacles::known(self.protection(&pull.base_branch).await, &mut found)?;
        let is_known = rule.is_some();
        let rule = rule.unwrap_or_default();
        found.extend(self.review_obstacles(pull, &current, &rule).await?);
        if rule.block_on_outdated_branch && current.merge_base != current.base.sha {
            found.push(obstacles::BEHIND.into());
        }
        let files = obstacles::known(self.protected_files(&current, &rule).await, &mut found)?;
        found.extend(files.flatten());

        let path = format!("{}/commits/{sha}/status", self.repository);
        let mut checks = self.http.all_in::<Statuses, Check>(&path).await?;
        let is_checked = rule.enable_status_check;
        let required = rule.status_check_contexts.filter(|_| is_checked).unwrap_or_default();
        // A rule that requires checks but names none requires all of them.
        let requires_all = !is_known || (is_checked && required.is_empty());
        obstacles::require(&mut checks, &required, required_checks_only && !requires_all, |pattern, name| {
            globs::matches(pattern, name, &[])
        });
        found.extend(obstacles::of_checks(&checks, own_prefix));
        Ok(found)
    }

    async fn protection(&self, branch: &str) -> Result<Protection, ForgeError> {
        let path = format!("{}/branches/{}", self.repository, percent_encode(branch));
        let branch: Branch = self.http.get(&path).await?;
        if !branch.protected {
            return Ok(Protection::default());
        }
        let name = percent_encode(&branch.effective_branch_protection_name);
        if name.is_empty() {
            // The review rules that only an administrator can read are assumed to be on.
            return Ok(Protection {
                required_approvals: branch.required_approvals,
                ignore_stale_approvals: true,
                block_on_official_review_requests: true,
                enable_status_check: branch.enable_status_check,
                status_check_contexts: branch.status_check_contexts,
                ..Protection::default()
            });
        }
        self.http.get(&format!("{}/branch_protections/{name}", self.repository)).await
    }

    async fn review_obstacles(
        &self,
        pull: &ForgePullRequest,
        current: &Pull,
        rule: &Protection,
    ) -> Result<Vec<String>, ForgeError> {
        let path = format!("{}/pulls/{}/reviews", self.repository, pull.number);
        let listed: Vec<PullReview> = self.http.all(&path).await?;
        let equivalent = self.equivalent_heads(current, &listed).await?;
        let is_current = |review: &PullReview| equivalent.contains(&review.commit_id);
        let counts_stale = !rule.ignore_stale_approvals && !rule.dismiss_stale_approvals;
        let approvals = listed.iter().filter(|review| review.is_official_approval());
        let given = approvals.filter(|review| counts_stale || (!review.stale && is_current(review))).count();
        let is_awaited = listed.iter().any(PullReview::is_official_request);

        let reviews = listed.into_iter().filter_map(|review| {
            let is_at_head = is_current(&review);
            Some(Review { is_at_head, ..review.into_model(&pull.head_sha)? })
        });
        let mut found = obstacles::of_reviews(&Vec::from_iter(reviews), &pull.author);
        let needed = rule.required_approvals;
        if given < needed && (found.is_empty() || needed > 1) {
            found.push(format!("it has {given} of the {needed} approvals that its target branch requires"));
        }
        if rule.block_on_official_review_requests && is_awaited {
            found.push("a requested reviewer or code owner has not reviewed it".into());
        }
        Ok(found)
    }

    /// The head, and the approved commits that make the same change. The forge marks reviews as stale some time after
    /// a push, and nothing shows when it has done so. A review that is not stale is therefore verified.
    async fn equivalent_heads(
        &self,
        pull: &Pull,
        reviews: &[PullReview],
    ) -> Result<BTreeSet<String>, ForgeError> {
        let mut kept: BTreeSet<String> = (reviews.iter())
            .filter(|review| review.is_official_approval() && !review.stale)
            .map(|review| review.commit_id.clone())
            .collect();
        kept.remove(&pull.head.sha);
        let mut heads = BTreeSet::from([pull.head.sha.clone()]);
        for commit in kept {
            match self.is_same_change(pull, &commit).await {
                Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                    tracing::warn!(error = %why, "failed to compare a reviewed commit with the head");
                }
                is_same => heads.extend(is_same?.then_some(commit)),
            }
        }
        Ok(heads)
    }

    async fn protected_files(&self, pull: &Pull, rule: &Protection) -> Result<Option<String>, ForgeError> {
        let patterns = rule.protected_file_patterns.to_lowercase();
        if patterns.trim().is_empty() {
            return Ok(None);
        }
        let changes = self.changes(&pull.merge_base, &pull.head.sha).await?;
        let protected = changes.paths().filter(|path| {
            patterns.split(';').any(|one| globs::matches(one.trim(), &path.to_lowercase(), &['.', '/']))
        });
        let protected: BTreeSet<&str> = protected.collect();
        Ok(obstacles::names(&protected).map(|names| format!("it changes protected files: {names}")))
    }
}
