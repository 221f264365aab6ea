//! Why a step or the attempt did not work.

use plumbline_formats::protocol::FailureKind;

/// What ends a step early.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum StepError {
    /// The same would happen again.
    #[error("{0}")]
    Permanent(String),
    /// May work another time.
    #[error("{0}")]
    Transient(String),
    /// Told to stop.
    #[error("the run was cancelled")]
    Cancelled,
    /// The process got SIGTERM or SIGINT. Reported like a cancellation: the server knows whether there was one.
    #[error("the executor was interrupted by a stop signal")]
    Interrupted,
    /// The wall-clock limit of the attempt passed.
    #[error("the attempt timed out after {0} seconds")]
    TimedOut(u64),
    /// The pods of an instance were not ready within its timeout.
    #[error("{0}")]
    NotReady(String),
    /// Another attempt owns the task, or the server has ended this one: nothing may be reported any more.
    #[error("the attempt no longer owns its task: {0}")]
    Fenced(String),
}

impl StepError {
    /// What to report; `None` if nothing may be reported.
    pub(crate) fn kind(&self) -> Option<FailureKind> {
        match self {
            Self::Permanent(_) => Some(FailureKind::Permanent),
            Self::Transient(_) => Some(FailureKind::Transient),
            Self::Cancelled | Self::Interrupted => Some(FailureKind::Cancelled),
            Self::TimedOut(_) | Self::NotReady(_) => Some(FailureKind::TimedOut),
            Self::Fenced(_) => None,
        }
    }

    /// Whether the attempt must end, as opposed to one step having failed.
    pub(crate) fn is_stop(&self) -> bool {
        !matches!(self, Self::Permanent(_) | Self::Transient(_))
    }

    /// The same kind of failure with another message. A reason to stop stays as it is.
    pub(crate) fn reworded(self, message: impl FnOnce(String) -> String) -> Self {
        match self {
            Self::Permanent(cause) => Self::Permanent(message(cause)),
            Self::Transient(cause) => Self::Transient(message(cause)),
            Self::Cancelled | Self::Interrupted | Self::TimedOut(_) | Self::NotReady(_) | Self::Fenced(_) => {
                self
            }
        }
    }

    /// A failure of this machine: disk, processes.
    pub(crate) fn machine(what: &str) -> impl FnOnce(std::io::Error) -> Self {
        let what = what.to_owned();
        move |error| Self::Transient(format!("{what}: {error}"))
    }
}
