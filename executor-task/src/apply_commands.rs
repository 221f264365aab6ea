//! Finds the commands that an apply runs and its plan does not show.

use plumbline_formats::configurations::{Provisioners, read_files};
use plumbline_formats::plans::Sources;

use crate::configuration::Configuration;
use crate::error::StepError;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::terragrunt::Record;
use crate::{hooks, links, modules};

/// The hooks and provisioners of a Terraform workspace. Call it before the plan, while no provider has changed a file.
pub(crate) fn of_terraform(
    session: &Session,
    configuration: Option<&Configuration>,
    terraform: &Terraform<'_>,
) -> Result<Sources, StepError> {
    let (root, directory) = (&session.layout.repo, terraform.directory());
    let mut called = vec![(String::new(), directory.to_owned())];
    for record in modules::records(directory)?.into_iter().filter(|record| !record.key.is_empty()) {
        called.extend(links::resolve(&directory.join(&record.dir), root)?.map(|path| (record.key, path)));
    }
    let mut provisioners = Provisioners::default();
    for (key, path) in called {
        let (files, _) = read_files(terraform.tool_name(), &path, root)
            .map_err(StepError::machine("failed to read a module"))?;
        provisioners.add_module(&key, &files);
    }
    let mut hooks = hooks::apply_commands(configuration);
    hooks.extend(terraform.record().into_iter().flat_map(Record::apply_commands));
    Ok(Sources { hooks, provisioners, early: None })
}
