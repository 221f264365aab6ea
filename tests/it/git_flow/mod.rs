//! Pushes and pull requests, from the webhook delivery to the apply.

mod forge;
mod functions;
mod harness;
mod terraform;

mod auto_apply;
mod before_merge;
mod carry_over;
mod commands;
mod dependencies;
mod directory_rules;
mod effects;
mod everyday;
mod grants;
mod merge_rules;
mod notices;
mod outdated_bases;
mod polling;
mod pull_requests;
mod pushes;
mod replans;
mod reviews;
mod run_lists;
mod schedules;
mod stacks;
mod statuses;
mod vendors;
