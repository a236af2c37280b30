//! A policy's effect at one site: its figures, a diagram of its reach, and its warnings.

use crate::pages::parts;
use crate::prelude::*;

/// The names that an opened group lists.
const MEMBERS_MAX: usize = 500;

pub(super) fn figures(review: &Value) -> Html {
    let change = |before: &str, after: &str| html! { span.muted { (before) " → " } (after) };
    let answered = review["blocked_answered"].number();
    let (blocked_note, blocked_tone) = match (review["blocked"].number(), answered) {
        (0, _) => ("In the recorded traffic".to_owned(), Tone::Neutral),
        (_, 0) => ("None of them got a reply".to_owned(), Tone::Neutral),
        _ => (format!("{} were in use", ui::number(answered)), Tone::Critical),
    };
    let of = |part: &Value, whole: &Value| {
        html! { (ui::number(part.number())) small { " of " (ui::number(whole.number())) } }
    };
    let is_short = review["days"].number() < review["recommended_days"].number();
    html! { div.stats {
        @if review["hosts_before"].is_number() {
            @let [before, after] = ["hosts_before", "hosts_after"].map(|name| ui::number(review[name].number()));
            (ui::stat("Hosts with access", change(&before, &after), "Before and after", Tone::Neutral, None))
            (ui::stat("Internet access", ui::label(review["internet"].text()), "In either direction", Tone::Neutral, None))
        }
        @let blocked = ui::stat("Connections blocked", of(&review["blocked"], &review["flows"]), &blocked_note, blocked_tone, None);
        @if answered > 0 { a.stat-link href="#in-use" { (blocked) } } @else { (blocked) }
        @if is_short {
            (ui::stat("Days tested", of(&review["days"], &review["recommended_days"]), "May lack rare traffic", Tone::Medium, None))
        } @else {
            (ui::stat("Days tested", review["days"].number(), "Of recorded traffic", Tone::Neutral, None))
        }
    } }
}

fn groups(review: &Value, side: &str, title: &str) -> Html {
    let own: Vec<_> = review["groups"].items().iter().filter(|one| one["side"] == side).collect();
    html! { div.(side) {
        h3 { (title) }
        @if own.is_empty() { p.muted { "No host" } }
        @for group in own {
            @let members = group["members"].items();
            details.learned[group["learned"].flag()].wide-open[group["wide_open"].flag()] {
                summary {
                    b { (group["title"].text()) }
                    small { @if group["learned"].flag() { "Seen: " } (group["detail"].text()) }
                    @if group["wide_open"].flag() { small { (ui::badge(Tone::Critical, "Open to ransomware")) } }
                    @if !group["place"].text().is_empty() { small { (group["place"].text()) } }
                }
                ul tabindex="0" {
                    @for name in members.iter().take(MEMBERS_MAX) { li { (name.text()) } }
                    @if members.len() > MEMBERS_MAX { li { "and " (members.len() - MEMBERS_MAX) " more" } }
                }
            }
        }
    } }
}

/// Each warning as a line that opens. Like ones share a line.
fn cautions(page: &Page, review: &Value) -> Html {
    let kinds = review["cautions"].items().chunk_by(|one, next| one["kind"] == next["kind"]);
    let limits = review["limits"].items().len() as u64;
    html! { div.cautions {
        @for like in kinds {
            @let texts = html! { @for one in like { p { (page.prose(one["text"].text())) } } };
            @if like[0]["severe"].flag() { (ui::notice(Tone::Critical, like[0]["headline"].text(), texts)) }
            @else { details { summary { (like[0]["headline"].text()) } (texts) } }
        }
        @if limits > 0 {
            details {
                summary { "The simulation has " (ui::plural(limits, "limit")) }
                (parts::bullets(page, &page.all_prose(&review["limits"])))
            }
        }
    } }
}

/// The devices and offenders by name, and the working connections that the rules block.
fn subjects(page: &Page, review: &Value) -> Html {
    let list = |items: &[Value], show: &dyn Fn(&Value) -> Html| {
        html! { ul.names tabindex="0" {
            @for one in items.iter().take(MEMBERS_MAX) { li { (show(one)) } }
            @if items.len() > MEMBERS_MAX { li { "and " (items.len() - MEMBERS_MAX) " more" } }
        } }
    };
    let text = |one: &Value| html! { (page.prose(one.text())) };
    let devices = review["subjects"].items();
    html! {
        @if !review["offenders"].items().is_empty() { p { "Blocks " strong { (review["offenders"].plain()) } " in both directions, open connections included." } }
        @if !review["in_use"].items().is_empty() { div #in-use { h3 { "In use, and blocked by these rules" } (list(review["in_use"].items(), &text)) } }
        @if !devices.is_empty() {
            details open[review["groups"].items().is_empty()] {
                summary { "Applies to " (ui::plural(devices.len() as u64, "device")) }
                (list(devices, &ui::device_link))
            }
        }
    }
}

pub(super) fn card(page: &Page, policy: &Value, review: &Value) -> Html {
    let title = format!("With these rules at {}", page.site_title(review["site"].text()));
    let count = policy["definition"]["entries"].items().len() as u64;
    let rules = html! { a href=(super::policy::link(page, policy, "review")) { (ui::plural(count, "rule")) } };
    ui::card_with(
        &title,
        rules,
        html! {
            @if !review["groups"].items().is_empty() {
                div.reach {
                    (groups(review, "inbound", "May be reached by"))
                    div.devices {
                        (ui::class_icon(policy["class"].text()))
                        b { (ui::plural(review["devices"].number(), "device")) }
                        span { (super::policy::subjects(policy)) }
                        @if review["life_support"].flag() && policy["networks"].items().is_empty() { span { "Life support" } }
                    }
                    (groups(review, "outbound", "May reach"))
                    (groups(review, "cut-off", "Cut off from"))
                }
            }
            (subjects(page, review))
            (cautions(page, review))
        },
    )
}
