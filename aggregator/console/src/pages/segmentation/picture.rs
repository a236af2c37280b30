//! A policy's effect at one site: its figures, a diagram of its reach, and its warnings.

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::review::SiteReview;

use crate::pages::parts;
use crate::prelude::*;

/// The names that an opened group lists.
const MEMBERS_MAX: usize = 500;

pub(super) fn figures(review: &SiteReview) -> Html {
    let change = |before: usize, after: usize| html! { span.muted { (ui::number(before)) " → " } (ui::number(after)) };
    let answered = review.blocked_answered;
    let (blocked_note, blocked_tone) = match (review.blocked, answered) {
        (0, _) => ("In the recorded traffic".to_owned(), Tone::Neutral),
        (_, 0) => ("None of them got a reply".to_owned(), Tone::Neutral),
        _ => (format!("{} were in use", ui::number(answered)), Tone::Critical),
    };
    let of =
        |part: u64, whole: u64| html! { (ui::number(part)) small { " of " (ui::number(whole)) } };
    let is_short = review.days < review.recommended_days;
    html! { div.stats {
        @if let (Some(before), Some(after), Some(internet)) = (review.hosts_before, review.hosts_after, review.internet) {
            (ui::stat("Hosts with access", change(before, after), "Before and after", Tone::Neutral, None))
            (ui::stat("Internet access", ui::label(internet.as_str()), "In either direction", Tone::Neutral, None))
        }
        @let blocked = ui::stat("Connections blocked", of(review.blocked, review.flows), &blocked_note, blocked_tone, None);
        @if answered > 0 { a.stat-link href="#in-use" { (blocked) } } @else { (blocked) }
        @if is_short {
            (ui::stat("Days tested", of(review.days, review.recommended_days), "May lack rare traffic", Tone::Medium, None))
        } @else {
            (ui::stat("Days tested", review.days, "Of recorded traffic", Tone::Neutral, None))
        }
    } }
}

fn groups(review: &SiteReview, side: &str, title: &str) -> Html {
    let own: Vec<_> = review.groups.iter().filter(|one| one.side == side).collect();
    html! { div.(side) {
        h3 { (title) }
        @if own.is_empty() { p.muted { "No host" } }
        @for group in own {
            @let members = &group.members;
            details.learned[group.learned].wide-open[group.wide_open] {
                summary {
                    b { (group.title) }
                    small { @if group.learned { "Seen: " } (group.detail) }
                    @if group.wide_open { small { (ui::badge(Tone::Critical, "Open to ransomware")) } }
                    @if !group.place.is_empty() { small { (group.place) } }
                }
                ul tabindex="0" {
                    @for name in members.iter().take(MEMBERS_MAX) { li { (name) } }
                    @if members.len() > MEMBERS_MAX { li { "and " (members.len() - MEMBERS_MAX) " more" } }
                }
            }
        }
    } }
}

/// Each warning as a line that opens. Like ones share a line.
fn cautions(page: &Page, review: &SiteReview) -> Html {
    let kinds = review.review.cautions.chunk_by(|one, next| one.kind == next.kind);
    let limits = review.limits.len();
    html! { div.cautions {
        @for like in kinds {
            @let texts = html! { @for one in like { p { (page.prose(&one.text)) } } };
            @if like[0].severe { (ui::notice(Tone::Critical, &like[0].headline, texts)) }
            @else { details { summary { (like[0].headline) } (texts) } }
        }
        @if limits > 0 {
            details {
                summary { "The simulation has " (ui::plural(limits, "limit")) }
                (parts::bullets(page, &page.all_prose(&review.limits)))
            }
        }
    } }
}

fn names<T>(items: &[T], show: impl Fn(&T) -> Html) -> Html {
    html! { ul.names tabindex="0" {
        @for one in items.iter().take(MEMBERS_MAX) { li { (show(one)) } }
        @if items.len() > MEMBERS_MAX { li { "and " (items.len() - MEMBERS_MAX) " more" } }
    } }
}

/// The devices and offenders by name, and the working connections that the rules block.
fn subjects(page: &Page, review: &SiteReview) -> Html {
    let devices = &review.subjects;
    html! {
        @if !review.offenders.is_empty() { p { "Blocks " strong { (review.offenders.join(", ")) } " in both directions, open connections included." } }
        @if !review.in_use.is_empty() { div #in-use { h3 { "In use, and blocked by these rules" } (names(&review.in_use, |text| html! { (page.prose(text)) })) } }
        @if !devices.is_empty() {
            details open[review.groups.is_empty()] {
                summary { "Applies to " (ui::plural(devices.len(), "device")) }
                (names(devices, |one| ui::device_link(Some(one.id), &one.name)))
            }
        }
    }
}

pub(super) fn card(page: &Page, policy: &PolicyView, review: &SiteReview) -> Html {
    let title = format!("With these rules at {}", page.site_title(&review.site));
    let count = super::policy::entries(policy).len();
    let rules = html! { a href=(super::policy::link(page, policy, "review")) { (ui::plural(count, "rule")) } };
    ui::card_with(
        &title,
        rules,
        html! {
            @if !review.groups.is_empty() {
                div.reach {
                    (groups(review, "inbound", "May be reached by"))
                    div.devices {
                        (ui::class_icon(policy.class.text()))
                        b { (ui::plural(review.devices, "device")) }
                        span { (super::policy::subjects(policy)) }
                        @if review.life_support && policy.networks.is_empty() { span { "Life support" } }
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
