//! Finding an instance by its name, release name, ID or short ID.

use anyhow::bail;
use plumbline_core::orchestration::names::ShortIdMatch;
use uuid::Uuid;

use super::view::Instance;
use crate::api::routes;
use crate::app::App;
use crate::short_ids;

/// Deleted instances are searched only if no other instance matches, because their names can be used again.
pub(super) async fn find_id(app: &App, text: &str) -> anyhow::Result<Uuid> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    // A name such as `facade` can also be the end of another instance's ID.
    let mut found = short_ids::find(app, text, &["instance"]).await?;
    for status in [None, Some("deleted")] {
        let call =
            app.client.call(routes::LIST_INSTANCES, []).query("name", Some(text)).query("status", status);
        for instance in call.all::<Instance>().await? {
            let id = instance.id.parse()?;
            let description =
                format!("{} (release {}, {})", instance.name(), instance.release_name, instance.status);
            found.retain(|other| other.id != id);
            found.push(ShortIdMatch { id, kind: "instance".into(), description });
        }
        if let Some(id) = short_ids::only(text, &found)? {
            return Ok(id);
        }
    }
    bail!("no instance has the name or short ID {text:?}; list the instances with `plumb instance list`")
}
