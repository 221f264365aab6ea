//! What can go wrong with a promotion, on the wire.

use axum::http::StatusCode;
use plumbline_core::delivery::promotions::PromotionError;

use super::Problem;

impl From<PromotionError> for Problem {
    fn from(error: PromotionError) -> Self {
        let sentence = error.to_string();
        let conflict = |slug, title| Self::new(StatusCode::CONFLICT, slug, title, sentence.clone());
        match error {
            PromotionError::OutsideChain { environment, .. } => Self::new(
                StatusCode::BAD_REQUEST,
                "not-promoted",
                "The environment is not in the promotion chain",
                sentence,
            )
            .with("environment", environment),
            PromotionError::LastEnvironment { environment } => {
                conflict("last-environment", "There is no next environment").with("environment", environment)
            }
            PromotionError::NothingApplied(_) => conflict("nothing-applied", "There is nothing to promote"),
            PromotionError::Ambiguous { environment } => {
                conflict("target-ambiguous", "Several target workspaces match")
                    .with("environment", environment)
            }
            PromotionError::Invalid(error) => error.into(),
            PromotionError::Workspace(error) => error.into(),
            PromotionError::Variable(error) => error.into(),
            PromotionError::Run(error) => error.into(),
            PromotionError::Access(error) => error.into(),
            PromotionError::Db(error) => error.into(),
        }
    }
}
