//! Messages about service instances and rollouts.

use super::outages::time;
use super::{Message, displayable, heading};
use crate::delivery::notifications::{Event, InstanceFacts, InstanceFailure, ServiceNotice};
use crate::formats::actions::{Action, InstanceAction, Subject};
use crate::formats::links;

impl Message {
    /// What happened to an instance or to a service's rollout.
    pub(crate) fn of_service(notice: &ServiceNotice, public_url: &str) -> Self {
        let (icon, heading) = heading(notice.event);
        let service = &notice.service_type;
        let Some(instance) = notice.instance.as_ref().filter(|_| notice.event != Event::RolloutHalted) else {
            let cause = notice.instance.as_ref().map(|instance| ("Instance", instance.name.clone()));
            return Self {
                icon,
                title: format!("{heading}: {service}"),
                facts: [("Service", service.clone())].into_iter().chain(cause).collect(),
                note: Some(format!(
                    "Run `plumb fleet status` for the cause. Fix the catalog, then run `plumb fleet resume {service}`."
                )),
                quote: None,
                link: ("Open Plumbline", links::home(public_url)),
            };
        };
        let heading = match instance.failure {
            None | Some(InstanceFailure::Provision) => heading,
            Some(InstanceFailure::Upgrade) => "Instance upgrade failed",
            Some(InstanceFailure::Resize) => "Instance resize failed",
            Some(InstanceFailure::Down) => "Instance down",
        };
        let facts = [
            ("Service", Some(service.clone())),
            ("Size", Some(instance.size.clone())),
            ("Business unit", Some(notice.business_unit.clone())),
            ("Endpoint", instance.endpoint.clone()),
            ("Expires", instance.expires_at.map(time)),
        ];
        Self {
            icon,
            title: format!("{heading}: {}", instance.name),
            facts: facts.into_iter().filter_map(|(name, value)| Some((name, displayable(&value?)))).collect(),
            note: next_step(notice.event, instance),
            quote: instance.error.as_deref().map(displayable).filter(|quote| !quote.trim().is_empty()),
            link: ("View instance", links::instance(public_url, instance.id)),
        }
    }
}

fn next_step(event: Event, instance: &InstanceFacts) -> Option<String> {
    let short = crate::formats::text::short_id(instance.id.0);
    let command =
        |operation, arguments| Action::instance(&short, operation, arguments).command(&Subject::default());
    match instance.failure {
        Some(InstanceFailure::Resize) => Some("The instance returns to its previous size.".to_owned()),
        Some(_) => Some(format!("To install it again, run `{}`.", command(InstanceAction::Retry, &[]))),
        None => (event == Event::InstanceExpiring).then(|| {
            format!(
                "It is deleted when it expires. To keep it, run `{}`.",
                command(InstanceAction::Edit, &["TTL"])
            )
        }),
    }
}
