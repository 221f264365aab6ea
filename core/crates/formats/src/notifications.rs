//! The notification events and channels that settings can name.

use serde::{Deserialize, Serialize};

macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident => $word:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* #[serde(rename = $word)] $variant,)*
        }

        impl $name {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];
            /// The words for them, in the same order.
            pub const WORDS: &[&str] = &[$($word,)*];

            /// The word in settings and on the wire.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $word,)* }
            }
        }
    };
}

words! {
    /// What a channel can be told of.
    Event {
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
    }
}

words! {
    /// Where messages go. The words are the names of the integrations that set them up.
    Channel {
        /// A channel in Slack, by a bot or an incoming webhook.
        Slack => "slack",
        /// A channel in Microsoft Teams.
        Teams => "teams",
        /// Mail.
        Smtp => "smtp",
        /// A program of the unit's own.
        Webhook => "notification",
    }
}
