//! Redacts the texts of [`Effects`], and makes them fit in a request to `callback`.

use serde::Serialize;

use crate::effects::{ENTRIES_MAX, Effects};
use crate::plans::Scrub;
use crate::plans::diff::cut;
use crate::text::is_displayable;

const NAME_CHARS_MAX: usize = 500;
const COMMAND_CHARS_MAX: usize = 4_000;
/// Size of each of the four lists as JSON. The request also holds a drift report, and may have 1 MiB.
const LIST_BYTES_MAX: usize = 80 << 10;

pub(super) fn fit(mut effects: Effects, scrub: Scrub<'_>) -> Effects {
    let clean = |text: &mut String, chars_max: usize| {
        let shown = cut(scrub(text).as_deref().unwrap_or(text), chars_max);
        *text = shown.replace("\r\n", "\n").replace(|character| !is_displayable(character), "\u{fffd}");
    };
    let name = |text: &mut String| clean(text, NAME_CHARS_MAX);
    let commands = keep(&mut effects.commands, |command| {
        [&mut command.resource_type, &mut command.source].into_iter().for_each(name);
        command.text.iter_mut().for_each(|text| clean(text, COMMAND_CHARS_MAX));
    });
    let cautions = keep(&mut effects.cautions, |caution| {
        [&mut caution.resource_type, &mut caution.address]
            .into_iter()
            .chain(&mut caution.attribute)
            .for_each(name);
    });
    let types = keep(&mut effects.types, |changed| {
        changed.attributes.iter_mut().flatten().chain([&mut changed.resource_type]).for_each(name);
    });
    effects.omitted = u32::try_from(commands + cautions + types).unwrap_or(u32::MAX);
    // A deposed object has the address of its successor.
    effects.addresses.dedup();
    effects.has_more_addresses = keep(&mut effects.addresses, name) > 0;
    effects
}

/// Keeps the first entries that fit once they are cleaned, and returns how many others there were.
fn keep<T: Serialize>(entries: &mut Vec<T>, clean: impl Fn(&mut T)) -> usize {
    let (total, mut bytes) = (entries.len(), 0);
    entries.truncate(ENTRIES_MAX);
    entries.retain_mut(|entry| {
        clean(entry);
        bytes += serde_json::json!(entry).to_string().len();
        bytes <= LIST_BYTES_MAX
    });
    total - entries.len()
}
