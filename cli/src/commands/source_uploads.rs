//! Uploads of uncommitted code: `--local-dir` of a run, and a workspace's `--uploads`.

mod archive;
mod files;
mod ignore_rules;
mod roots;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::io::{BufRead as _, BufReader, Seek as _};
use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::digest::{Sha256Digest, Sha256Hasher};
use plumbline_core::formats::protocol::Presigned;
use plumbline_core::formats::uploads::BRANCH;
use serde::Deserialize;
use serde_json::json;

use self::roots::{Selection, Target};
use crate::api::routes;
use crate::app::App;
use crate::output::{bytes, plain};

/// Shown in place of the branch and commit of a run.
const LABEL: &str = "Uncommitted code";

#[derive(Deserialize)]
struct Created {
    id: String,
    put: Presigned,
}

/// An upload, as a run or a deployment names it.
#[derive(Deserialize)]
pub(super) struct Upload {
    id: String,
    workspace_id: String,
    status: String,
    sha256: Option<String>,
    uploaded_by: Option<String>,
}

impl Upload {
    /// [`LABEL`] with the digest.
    pub(super) fn label(&self) -> String {
        label(self.sha256.as_deref().unwrap_or("unknown"))
    }
}

/// The fields of a run that describe its upload.
#[derive(Default, Deserialize)]
pub(super) struct RunUpload {
    upload: Option<Upload>,
    triggered_by: Option<String>,
    triggered_by_name: Option<String>,
}

impl RunUpload {
    /// What a reviewer must know of the code. `None` for a run of a commit.
    pub(super) fn describe(&self, run_id: &str) -> Option<String> {
        let upload = self.upload.as_ref()?;
        // A destroy or a repeated run can use the upload of another user.
        let name = self.triggered_by_name.clone().filter(|_| upload.uploaded_by == self.triggered_by);
        let name = name.or_else(|| upload.uploaded_by.as_ref().map(|id| format!("user {id}")));
        let by = name.map(|name| format!(", uploaded by {name}")).unwrap_or_default();
        let next = match upload.status.as_str() {
            "uploaded" => format!("Download it: plumb run download {run_id} source -o code.tar.gz"),
            _ => "It was deleted after its retention period.".to_owned(),
        };
        Some(format!("{}{by}\n{next}", upload.label()))
    }
}

/// [`LABEL`] with a digest.
pub(super) fn label(sha256: &str) -> String {
    format!("{LABEL}, sha256 {sha256}")
}

/// A run's branch, or [`LABEL`].
pub(super) fn branch_label(branch: String) -> String {
    if branch == BRANCH { LABEL.to_owned() } else { branch }
}

/// Packs a directory for a run with this command and uploads it. Returns the upload's ID.
pub(super) async fn send_directory(
    app: &App,
    workspace_id: &str,
    command: &str,
    directory: &Path,
) -> anyhow::Result<String> {
    let mut target: Target = app.client.call(routes::GET_WORKSPACE, [workspace_id]).send().await?.read()?;
    if target.require_uploads(command).is_err() {
        // The refusal has a command, in which the name alone may be ambiguous.
        target.name = app.argument(workspace_id, &target.name).await;
        target.require_uploads(command)?;
    }
    let progress = app.screen.progress();
    progress.now("packing the directory");
    let Selection { root, files, omitted } = roots::select(directory, &target)?;
    let archive = archive::pack(&root, &files)?;
    progress.line(&format!(
        "Uploading {} files of {} ({} compressed). The run works in {}.",
        files.len(),
        root.display(),
        bytes(i64::try_from(archive.metadata()?.len())?),
        target.tf_working_dir
    ));
    if !omitted.is_empty() {
        // Printed even with --quiet: without one of them, the plan can destroy resources.
        let list = omitted.join(", ");
        progress.aside(|| eprintln!("Not uploaded, so the run does not read them: {}", plain(&list)));
    }
    progress.now("uploading");
    send(app, workspace_id, &archive).await
}

/// Uploads a gzipped tar file and returns the upload's ID. The server checks the file against its digest.
pub(crate) async fn send(app: &App, workspace_id: &str, archive: &File) -> anyhow::Result<String> {
    let sha256 = digest(archive).context("cannot read the archive")?;
    let create = app.client.call(routes::CREATE_SOURCE_UPLOAD, [workspace_id]).body(json!({}));
    let Created { id, put } = create.send().await?.read()?;
    Box::pin(app.client.upload(&put, archive)).await?;
    let finish = app.client.call(routes::FINISH_SOURCE_UPLOAD, [workspace_id, &id]);
    finish.body(json!({ "sha256": sha256 })).send().await?;
    Ok(id)
}

/// Begins the download of a run's uncommitted code.
pub(super) async fn download(app: &App, run_id: &str) -> anyhow::Result<reqwest::Response> {
    let run: RunUpload = app.client.call(routes::GET_RUN, [run_id]).send().await?.read()?;
    let upload = run.upload.context("this run has no uncommitted code; `plumb run show` names its commit")?;
    app.client.call(routes::DOWNLOAD_SOURCE_UPLOAD, [&upload.workspace_id, &upload.id]).download().await
}

fn digest(mut file: &File) -> std::io::Result<Sha256Digest> {
    file.rewind()?;
    let (mut reader, mut hasher) = (BufReader::new(file), Sha256Hasher::default());
    loop {
        let chunk = reader.fill_buf()?;
        let length = chunk.len();
        if length == 0 {
            return Ok(hasher.finish());
        }
        hasher.update(chunk);
        reader.consume(length);
    }
}
