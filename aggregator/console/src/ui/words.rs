//! Numbers, times and identifiers as people read them.

use maud::ToHtml;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording;
pub(crate) use wardmesh_common::wording::{bytes, label, rule_name, sentence};

use crate::prelude::*;

/// A number with thousands separators.
pub(crate) fn number(value: u64) -> String {
    match value {
        ..1000 => value.to_string(),
        _ => format!("{},{:03}", number(value / 1000), value % 1000),
    }
}

/// A count with a noun that has a regular plural.
pub(crate) fn plural(count: u64, noun: &str) -> String {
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

/// The day of a date or a time, such as `1 Mar 2026`.
pub(crate) fn date(value: &Value) -> String {
    wording::date(value.text()).unwrap_or_else(|| value.plain())
}

pub(crate) fn timestamp(value: &Value) -> Option<Timestamp> {
    value.text().parse().ok()
}

/// An RFC 3339 time in UTC. `shell.js` converts it to the browser's time zone.
pub(crate) fn time(value: &Value) -> Html {
    let Some(minute) = wording::minute(value.text()) else { return or_dash(value.text()) };
    html! { time datetime=(value.text()) title=(value.text()) data-local { (minute) } }
}

/// A time relative to that of the page's data, such as `5 min ago`.
pub(crate) fn ago(page: &Page, value: &Value) -> Html {
    let (Some(now), Some(then)) = (timestamp(&page.sites["meta"]["as_of"]), timestamp(value))
    else {
        return time(value);
    };
    let text = match (now.since(then).as_secs(), then.since(now).as_secs()) {
        (..60, ..60) => "just now".to_owned(),
        (0, ahead) => format!("in {}", duration(ahead)),
        (past, _) => format!("{} ago", duration(past)),
    };
    html! { time datetime=(value.text()) title=(value.text()) { (text) } }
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

/// The most recognisable name of a device or host.
pub(crate) fn device_name(device: &Value) -> &str {
    let members = [
        "display_name",
        "name",
        "hostnames",
        "ae_titles",
        "asset_tag",
        "serial",
        "ip",
        "ips",
        "mac",
        "macs",
        "device",
        "id",
    ];
    let mut names = members.iter().map(|member| device[member].or(device[member][0].text()));
    names.find(|name| !name.is_empty()).unwrap_or("Unknown device")
}

/// The causes behind one factor of a risk score.
pub(crate) fn risk_reason(reason: &Value) -> String {
    with_dates(reason["display_detail"].or(reason["detail"].text()))
}

pub(crate) fn remedy_title(remedy: &Value) -> String {
    with_dates(remedy["display_title"].text())
}

/// A policy stores its warnings as text, in which a rule has its identifier.
pub(crate) fn policy_warning(text: &str) -> String {
    let named = text.split_once("(open ").and_then(|(before, rest)| {
        let (rule, after) = rest.split_once(" finding)")?;
        Some(format!("{before}(open “{}” finding){after}", rule_name(rule)))
    });
    sentence(named.as_deref().unwrap_or(text))
}

fn with_dates(text: &str) -> String {
    sentence(&wardmesh_common::wording::prose(text, |_| None))
}
