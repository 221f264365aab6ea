//! The statuses of an instance and the moves between them. SQL guards are derived from this table.

use crate::formats::text::words;

words! {
    /// Lifecycle status of an instance.
    InstanceStatus {
        /// Provisioning has been requested but has not started.
        Requested => "requested",
        /// The instance is being installed.
        Provisioning => "provisioning",
        /// The instance is installed and ready to use.
        Ready => "ready",
        /// The instance is being deleted.
        Deleting => "deleting",
        /// The instance has been deleted.
        Deleted => "deleted",
        /// Provisioning failed. The instance can be retried or deleted.
        Failed => "failed",
    }
}

impl InstanceStatus {
    /// Every status.
    pub const ALL: [Self; 6] =
        [Self::Requested, Self::Provisioning, Self::Ready, Self::Deleting, Self::Deleted, Self::Failed];

    /// Where an instance may go from here. An empty slice is the end.
    pub fn next(self) -> &'static [Self] {
        match self {
            Self::Requested => &[Self::Provisioning, Self::Failed],
            Self::Provisioning => &[Self::Ready, Self::Failed],
            // To failed: its release has vanished.
            Self::Ready => &[Self::Deleting, Self::Failed],
            Self::Failed => &[Self::Provisioning, Self::Deleting],
            // Never to failed: somebody must go on removing what may still be there and cost money.
            Self::Deleting => &[Self::Deleting, Self::Deleted],
            Self::Deleted => &[],
        }
    }

    /// Whether the move is legal.
    pub(crate) fn may_become(self, to: Self) -> bool {
        self.next().contains(&to)
    }

    /// The words of every status that may become this one: the SQL guard `status = ANY($n)`.
    pub fn sources(self) -> Vec<&'static str> {
        Self::ALL.into_iter().filter(|from| from.may_become(self)).map(Self::as_str).collect()
    }
}
