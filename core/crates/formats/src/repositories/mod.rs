//! Validation of repository URLs, host addresses, refs and working directories.

mod addresses;
mod commits;
mod directories;
mod links;
mod networks;
mod refs;
mod repo_url;

pub use addresses::may_reach;
pub use commits::commit_subject;
pub use directories::check_working_dir;
pub use links::CodeLinks;
pub use networks::{InvalidNetwork, PrivateNetworks};
pub use refs::{check_branch, is_commit_id};
pub use repo_url::{LocalRepos, RepoUrl, Transport};
