//! The directions in which a value can change for the worse.

use serde_json::Value;

use super::measures::{self, is_one_of, is_set, is_stopped, numbers, switch, text};
use crate::plans::risk::{documents, is_hidden, items, loses_word};

/// How a harmful change of an attribute looks.
#[derive(Clone, Copy)]
pub(super) enum Condition {
    /// It differs in any way.
    Differs,
    /// It had no value, and gets one.
    Added,
    /// It had a value, and gets another or none.
    Changed,
    /// The same, except for numbers and switches.
    Repointed,
    /// A text is replaced by another.
    Replaced,
    /// It had a value, and the new one is sensitive or unknown.
    Opaque,
    /// Both values match one of these patterns.
    Stays(&'static str),
    /// A text loses a word that matches this pattern.
    Loses(&'static str),
    /// A text gains a word that matches one of these patterns.
    Gains(&'static str),
    /// A JSON filter loses a value, or gets another condition.
    MatchesLess,
    /// A word of an enumeration is replaced by another, or a switch that was explicitly off goes on.
    Switches,
    /// A name, path or address is replaced.
    RefersElsewhere,
    /// A schedule skips a unit: a daily one runs by the minute, for example, or an hourly one monthly.
    Reschedules,
    /// A text named production, and now names a test environment.
    LeavesProduction,
    /// It had a value, and gets none.
    Removed,
    /// It gets one of these values, in lower case and with `*` for any characters. `(any)` is a literal `*`.
    Becomes(&'static str),
    /// A switch goes off.
    Off,
    /// A switch that was off or unset goes on.
    On,
    /// The same for a switch that is on by default, so that it counts only if it was explicitly off.
    BackOn,
    /// A number falls. A negative one is no limit.
    Falls,
    /// A lifetime is set for the first time, or falls.
    Expires,
    /// A number falls to 0, to 1, or below half, or was -1 for no limit.
    Shrinks,
    /// A number falls to a fifth or less.
    Plummets,
    /// A number grows by at least this factor.
    Grows(f64),
    /// A word is replaced by a weaker one.
    Weakens,
    /// A word is replaced by a stronger one.
    Tightens,
    /// A machine type has less than half the size.
    Smaller,
    /// An older version of TLS is accepted.
    OlderTls,
    /// An engine's version changes by more than a patch release.
    Upgrades,
    /// A container image becomes `latest`, or is that of a data store and gets another major version.
    RiskyImage,
    /// A dotted version gets another major number, or falls.
    Leaps,
    /// A policy document allows less, or denies more.
    Narrows,
}

impl Condition {
    /// Whether the change is harmful. `None` if the condition does not apply to such values, so that a later rule decides.
    pub(super) fn holds(self, before: &Value, after: &Value) -> Option<bool> {
        let only_if = |holds: bool| holds.then_some(true);
        let (was, is) = (switch(before), switch(after));
        match self {
            Self::Differs => Some(true),
            Self::Added => only_if(!is_set(before) && is_set(after)),
            Self::Changed => only_if(is_set(before) && text(before) != text(after)),
            Self::Repointed => only_if(self.may_hold(before)),
            Self::Replaced => only_if(self.may_hold(before) && is_set(after)),
            Self::Opaque => None,
            Self::Stays(words) => only_if([before, after].iter().all(|side| is_one_of(words, &text(side)))),
            Self::Loses(pattern) => Some(loses_word(pattern, before.as_str()?, after.as_str()?)),
            Self::Gains(words) => {
                let (old, new) = (text(before), text(after));
                only_if(words.split_ascii_whitespace().any(|word| loses_word(word, &new, &old)))
            }
            Self::MatchesLess => {
                let (old, new) = (before.as_str().filter(|old| !old.is_empty())?, after.as_str()?);
                let keys = |filter: &str| filter.matches("\":").count();
                Some(loses_word("*", old, new) || keys(old) != keys(new))
            }
            Self::Switches => {
                only_if((was, is) == (Some(false), Some(true)) || measures::is_other_word(before, after))
            }
            Self::RefersElsewhere => only_if(measures::is_other_name(before, after)),
            Self::Reschedules => {
                let [old, new] = [before, after].map(|side| measures::schedule_unit(&text(side)));
                only_if(old?.abs_diff(new?) > 1)
            }
            Self::LeavesProduction => only_if(measures::leaves_production(&text(before), &text(after))),
            Self::Removed => only_if(is_set(before) && !is_set(after)),
            Self::Becomes(words) => {
                only_if(is_one_of(words, &text(after).replace('*', "(any)")) && text(before) != text(after))
            }
            Self::Off if is == Some(true) => Some(false),
            Self::Off => only_if(was == Some(true) || (was.is_none() && is_stopped(after))),
            Self::On if is == Some(true) || after == "1" => Some(was != Some(true)),
            Self::BackOn if is == Some(true) => Some(was == Some(false)),
            Self::On | Self::BackOn => was.or(is).map(|_| false),
            Self::Falls => numbers(before, after).map(|[old, new]| new >= 0.0 && (new < old || old < 0.0)),
            Self::Expires => Some(match numbers(before, after) {
                Some([old, new]) => new > 0.0 && (old <= 0.0 || new < old),
                None => is_set(after) && after != -1,
            }),
            Self::Shrinks => numbers(before, after).map(|[old, new]| {
                new >= 0.0 && (old == -1.0 || (new < old && (new * 2.0 < old || new == 1.0)))
            }),
            Self::Plummets => {
                numbers(before, after).map(|[old, new]| new >= 0.0 && new < old && new * 5.0 <= old)
            }
            Self::Grows(factor) => {
                numbers(before, after).and_then(|[old, new]| only_if(old > 0.0 && new >= old * factor))
            }
            Self::Weakens => measures::is_weaker(&text(before), &text(after)),
            Self::Tightens => only_if(!measures::is_weaker(&text(before), &text(after))?),
            Self::Smaller if is_set(before) && is_set(after) => {
                let sizes = measures::machine_size(&text(before)).zip(measures::machine_size(&text(after)));
                Some(sizes.is_some_and(|(old, new)| new * 2.0 < old))
            }
            Self::OlderTls if is_set(before) && is_set(after) => {
                Some(measures::tls_version(&text(after)) < measures::tls_version(&text(before)))
            }
            Self::Smaller | Self::OlderTls => None,
            Self::Upgrades => Self::Changed.holds(before, after).map(|_| !measures::is_patch(before, after)),
            Self::RiskyImage => only_if(measures::is_risky_image(&text(before), &text(after))),
            Self::Leaps => {
                let (old, new) = measures::version(before).zip(measures::version(after))?;
                Some(new[0] != old[0] || new < old)
            }
            Self::Narrows => {
                let [old, new] = [before, after].map(|side| side.as_str().filter(|text| !text.is_empty()));
                [old, new]
                    .into_iter()
                    .flatten()
                    .any(documents::is_policy)
                    .then(|| documents::narrows(old, new))
            }
        }
    }

    /// Whether a value that is sensitive, or unknown until the apply, can be harmful in place of this one.
    pub(super) fn may_hold(self, before: &Value) -> bool {
        let is_number = numbers(before, before).is_some();
        let if_visible = match self {
            Self::Differs => true,
            Self::Added => !is_set(before),
            Self::Changed
            | Self::Opaque
            | Self::Removed
            | Self::Smaller
            | Self::OlderTls
            | Self::Upgrades => is_set(before),
            Self::Repointed | Self::Replaced => is_set(before) && !is_number && switch(before).is_none(),
            Self::Becomes(_) => is_set(before) && !before.is_array(),
            Self::Expires => is_number || before.is_null(),
            Self::Off => switch(before) == Some(true),
            Self::On | Self::BackOn => switch(before) == Some(false),
            Self::Falls | Self::Shrinks | Self::Plummets | Self::Grows(_) => is_number,
            Self::Leaps => measures::version(before).is_some(),
            Self::Weakens | Self::Narrows => false,
            Self::RefersElsewhere => return items(before).iter().any(measures::is_reference),
            // These need both values.
            Self::Stays(_)
            | Self::Loses(_)
            | Self::Gains(_)
            | Self::MatchesLess
            | Self::Switches
            | Self::Reschedules
            | Self::Tightens
            | Self::LeavesProduction
            | Self::RiskyImage => return false,
        };
        if_visible || is_hidden(before)
    }
}
