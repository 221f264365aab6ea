//! The notification events and channels that settings can name.

use serde::{Deserialize, Serialize};

use crate::text::words;

words! {
    /// What a channel can be told of.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Event {
        /// A plan waits for a person.
        AwaitingApproval => "awaiting_approval",
        /// A plan without changes was approved by nobody, as its run had asked.
        AutoApproved => "auto_approved",
        /// A run did not work.
        Failed => "failed",
        /// A run has changed what it was to change.
        Applied => "applied",
        /// A run was withdrawn, refused or not approved in time.
        Cancelled => "cancelled",
        /// The real world is not as the state says, and was at the last look.
        Drifted => "drifted",
        /// A service instance was installed.
        InstanceReady => "instance_ready",
        /// An instance is down, or its installation, upgrade or resize failed permanently.
        InstanceFailed => "instance_failed",
        /// An instance's TTL is about to expire.
        InstanceExpiring => "instance_expiring",
        /// A failed upgrade halted a service's rollout.
        RolloutHalted => "rollout_halted",
    } with lists
}

words! {
    /// Where messages go. The words are the names of the integrations that set them up.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Channel {
        /// A channel in Slack, by a bot or an incoming webhook.
        Slack => "slack",
        /// A channel in Microsoft Teams.
        Teams => "teams",
        /// Mail.
        Smtp => "smtp",
        /// A program of the unit's own.
        #[serde(rename = "notification")]
        Webhook => "notification",
    } with lists
}
