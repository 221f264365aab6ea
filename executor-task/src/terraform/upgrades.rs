//! The commands that only a rehearsal runs.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use plumbline_state_proxy::StateProxy;

use super::Terraform;
use crate::child::Output;
use crate::diagnostics::terraform::Diagnostics;
use crate::error::StepError;
use crate::logs::Log;
use crate::tools::{self, Tool};
use crate::{cli_config, environment};

impl Terraform<'_> {
    /// Installs the providers that another directory requires. It gets no state, variable files or cloud credentials.
    pub(crate) async fn install_providers(&self, log: &Log, directory: &Path) -> Result<(), StepError> {
        let session = self.session;
        let other = Self {
            session,
            directory: directory.to_owned(),
            tool: self.tool.clone(),
            has_modules: AtomicBool::new(false),
            record: None,
            workflow: Box::default(),
        };
        let args = ["init", "-input=false", "-no-color", "-backend=false"].map(String::from).to_vec();
        let environment = [environment::fast_start(), environment::for_init(&session.bundle)?].concat();
        let environment = environment::complete(session, environment);
        let diagnostics = Diagnostics::new(session, log, "init");
        let init = Box::pin(other.run_in(&session.stop, &diagnostics, Output::Log, args, environment, true));
        let ended = Box::pin(cli_config::with_provider_cache(session, log, directory, init)).await?;
        ended.require_success("terraform init")
    }

    /// Continues with the other tool, which then holds the present one.
    pub(crate) fn swap_tool(&mut self, other: &mut Tool) -> Result<(), StepError> {
        std::mem::swap(&mut self.tool, other);
        self.has_modules.store(false, Ordering::Relaxed);
        tools::add_to_path(self.session, &self.tool.name, &self.tool.path)
    }

    /// `init` after another tool's, whose record of the backend may have another schema. It downloads no modules.
    pub(crate) async fn init_again(&self, log: &Log, proxy: &StateProxy) -> Result<(), StepError> {
        self.run_init(log, &["-get=false", "-reconfigure"], proxy).await
    }
}
