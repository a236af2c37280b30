//! Numbers, times and identifiers as people read them.

use maud::ToHtml;
use wardmesh_common::wording;
pub(crate) use wardmesh_common::wording::{bytes, label, rule_name, sentence};
use wardmesh_model::detection::findings::FindingHost;
use wardmesh_model::inventory::device_row::RiskReason;

use crate::prelude::*;

/// An unsigned number of any width.
pub(crate) trait Count: Copy {
    fn wide(self) -> u64;
}

macro_rules! counts {
    ($($type:ty),*) => {$(
        impl Count for $type {
            fn wide(self) -> u64 {
                self.try_into().unwrap_or(u64::MAX)
            }
        }
    )*};
}

counts!(u8, u16, u32, u64, usize);

/// A number with thousands separators.
pub(crate) fn number(value: impl Count) -> String {
    let value = value.wide();
    match value {
        ..1000 => value.to_string(),
        _ => format!("{},{:03}", number(value / 1000), value % 1000),
    }
}

/// A count with a noun that has a regular plural.
pub(crate) fn plural(count: impl Count, noun: &str) -> String {
    let count = count.wide();
    match noun.strip_suffix('y').filter(|stem| !stem.ends_with(['a', 'e', 'o'])) {
        _ if count == 1 => format!("1 {noun}"),
        _ if noun == "person" => format!("{} people", number(count)),
        Some(stem) => format!("{} {stem}ies", number(count)),
        None if noun.ends_with('s') || noun.ends_with("ch") => {
            format!("{} {noun}es", number(count))
        }
        None => format!("{} {noun}s", number(count)),
    }
}

/// A span in its largest useful unit.
pub(crate) fn duration(seconds: u64) -> String {
    match seconds {
        ..60 => format!("{seconds} s"),
        60..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => plural(seconds / 86_400, "day"),
    }
}

/// The day of a date that the API has as text, such as `1 Mar 2026`.
pub(crate) fn date(text: &str) -> String {
    wording::date(text).unwrap_or_else(|| text.to_owned())
}

/// The day of a time, such as `1 Mar 2026`, or `""`.
pub(crate) fn day(time: impl Into<Option<Time>>) -> String {
    time.into().map_or_default(|time| date(&time.to_string()))
}

/// A time in UTC, or a dash. `shell.js` converts it to the browser's time zone.
pub(crate) fn time(time: impl Into<Option<Time>>) -> Html {
    time.into().map_or_else(|| or_dash(""), |time| written_time(&time.to_string()))
}

/// The same for a cell or a detail that has its time as text.
pub(crate) fn written_time(text: &str) -> Html {
    let Some(minute) = wording::minute(text) else { return or_dash(text) };
    html! { time datetime=(text) title=(text) data-local { (minute) } }
}

/// A time relative to that of the page's data, such as `5 min ago`, or a dash.
pub(crate) fn ago(page: &Page, time: impl Into<Option<Time>>) -> Html {
    time.into().map_or_else(|| or_dash(""), |then| relative(page.sites.meta.as_of, then))
}

fn relative(Time(now): Time, then: Time) -> Html {
    let text = match (now.since(then.0).as_secs(), then.0.since(now).as_secs()) {
        (..60, ..60) => "just now".to_owned(),
        (0, ahead) => format!("in {}", duration(ahead)),
        (past, _) => format!("{} ago", duration(past)),
    };
    html! { time datetime=(then) title=(then) { (text) } }
}

/// The rendered value, unless it is empty.
pub(crate) fn non_empty(value: impl ToHtml) -> Option<Html> {
    let text = value.to_html().into_string();
    (!text.is_empty()).then(|| Html::from_already_escaped(text))
}

/// The value, or a dash if it is empty.
pub(crate) fn or_dash(value: impl ToHtml) -> Html {
    non_empty(value).unwrap_or_else(|| html! { span.muted { "–" } })
}

/// The first of a device's names that is not empty.
pub(crate) fn first_name<'a>(names: &[&'a str]) -> &'a str {
    names.iter().copied().find(|name| !name.is_empty()).unwrap_or("Unknown device")
}

/// The most recognisable name of a host.
pub(crate) fn host_name(host: &FindingHost) -> String {
    let id = host.device.map_or_default(|id| id.to_string());
    first_name(&[host.name.text(), host.ip.text(), host.mac.text(), &id]).to_owned()
}

/// The causes behind one factor of a risk score.
pub(crate) fn risk_reason(reason: &RiskReason) -> String {
    with_dates(reason.display_detail.or_text(&reason.detail))
}

/// A policy stores its warnings as text, in which a rule has its identifier.
pub(crate) fn policy_warning(text: &str) -> String {
    let named = text.split_once("(open ").and_then(|(before, rest)| {
        let (rule, after) = rest.split_once(" finding)")?;
        Some(format!("{before}(open “{}” finding){after}", rule_name(rule)))
    });
    sentence(named.as_deref().unwrap_or(text))
}

/// A sentence of the API with readable dates.
pub(crate) fn with_dates(text: &str) -> String {
    sentence(&wardmesh_common::wording::prose(text, |_| None))
}
