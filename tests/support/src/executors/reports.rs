//! Notices and cost estimates that the fake executor reports.

use http::{Method, StatusCode};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::protocol::ArtifactKind;
use serde_json::json;

use super::FakeExecutor;

impl FakeExecutor<'_> {
    /// Reports these notices for the first step of the attempt, without grouping them.
    pub async fn report_notices(&self, notices: &[Notice]) {
        let path = format!("steps/{}/notices", self.bundle.steps[0].position);
        let (status, answer) =
            self.call(Method::PUT, &path, json!({ "notices": notices, "notices_omitted": 0 })).await;
        assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    }

    /// Fails as Terraform does for an undeclared variable.
    pub async fn fail_with_diagnostic(&self) {
        let error = Notice::error("terraform_error", "Reference to undeclared input variable")
            .at("main.tf", 3)
            .detail("An input variable named sizee has not been declared.");
        self.report_notices(&[Notice::warning("terraform_warning", "Deprecated attribute"), error]).await;
        assert_eq!(self.fail("permanent", "terraform plan failed").await.0, StatusCode::NO_CONTENT);
    }

    /// Uploads and reports an estimate that saves 7.50 a month.
    pub async fn estimate_costs(&self) {
        let totals =
            json!({ "currency": "USD", "before": "10.00", "after": "2.50", "delta": "-7.50", "unpriced": 1 });
        let mut report = totals.clone();
        report["source"] = json!("a price catalog");
        report["resources"] = json!([
            { "address": "aws_instance.web", "before": "10.00", "after": "2.50", "delta": "-7.50", "remarks": [] },
            { "address": "aws_mq_broker.jobs", "reason": "no price", "remarks": [] },
        ]);
        let uploaded = self.upload(ArtifactKind::Costs, report.to_string().as_bytes()).await;
        assert_eq!(uploaded, StatusCode::NO_CONTENT);
        let done = json!({ "status": "succeeded", "summary": totals });
        assert_eq!(self.step(self.position(names::COST), done).await.0, StatusCode::NO_CONTENT);
    }
}
