//! Reports the modules and providers that `init` installed. If they cannot be reported, the run continues and the usage is
//! unknown.

use plumbline_formats::protocol::batches::BatchedReport;
use plumbline_formats::protocol::usage::UsageReport;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::modules::MANIFEST;
use crate::session::Session;
use crate::terraform::Terraform;

const MANIFEST_BYTES_MAX: u64 = 16 << 20;

/// Call it before the plan, whose providers could change the manifest.
pub(crate) async fn report(
    session: &Session,
    terraform: &Terraform<'_>,
    lock_file: Option<&[u8]>,
    log: &Log,
) -> Result<(), StepError> {
    let unit_source = terraform.record().and_then(|record| record.remote_source.as_deref());
    let report = read(terraform, lock_file)
        .map(|report| report.with_unit_source(unit_source))
        .and_then(|report| report.cleaned(|text| session.secrets.redact_text(text)));
    let report = match report {
        Ok(report) => report,
        Err(reason) => {
            log.line(&format!("Module usage is not reported: {reason}. The run continues"));
            return Ok(());
        }
    };
    session.callback.backlog.report(BatchedReport::Usage(report)).await
}

pub(crate) fn read(terraform: &Terraform<'_>, lock_file: Option<&[u8]>) -> Result<UsageReport, String> {
    read_left_by_child(&terraform.path(MANIFEST), MANIFEST_BYTES_MAX)
        .ok()
        .and_then(|manifest| UsageReport::read(manifest.as_deref(), lock_file))
        .ok_or_else(|| "modules.json or the dependency lock file cannot be read".to_owned())
}
