//! What can go wrong with a schedule, on the wire.

use axum::http::StatusCode;
use plumbline_core::delivery::schedules::ScheduleError;

use super::Problem;
use crate::etag;

impl From<ScheduleError> for Problem {
    fn from(error: ScheduleError) -> Self {
        let sentence = error.to_string();
        let conflict = |slug, title, detail: String| Self::new(StatusCode::CONFLICT, slug, title, detail);
        match error {
            ScheduleError::NotFound(what) => Self::not_found(what),
            ScheduleError::NotGranted => {
                Self::new(StatusCode::FORBIDDEN, "forbidden", "Permission denied", sentence)
            }
            ScheduleError::Invalid(error) => error.into(),
            ScheduleError::Exists => conflict("schedule-exists", "The schedule already exists", sentence),
            ScheduleError::TooMany(_) => conflict("too-many-schedules", "Too many schedules", sentence),
            ScheduleError::VersionMismatch { actual } => etag::changed_to(actual),
            ScheduleError::Access(error) => error.into(),
            ScheduleError::Db(error) => error.into(),
        }
    }
}
