//! A campaign as an SVG timeline with one lane for each site.

use wardmesh_common::id::SiteId;
use wardmesh_model::detection::findings::FindingView;

use crate::prelude::*;

const LANE_HEIGHT: usize = 46;
/// The time axis, in percent of the width. Site names stand to its left.
const AXIS: (f64, f64) = (30.0, 94.0);

/// A site's activity, in seconds since the campaign began.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lane<'a> {
    from: u64,
    to: u64,
    pub(super) site: &'a str,
}

/// The sites in the order that the campaign reached them.
pub(super) fn lanes<'a>(campaign: &'a FindingView, members: &[FindingView]) -> Vec<Lane<'a>> {
    let offset = |Time(time)| time.since(campaign.first_seen.0).as_secs();
    let end = offset(campaign.last_seen);
    let lane = |site: &'a SiteId| {
        let own = members.iter().filter(|member| member.sites == std::slice::from_ref(site));
        let onset = campaign.detail.get(&format!("at.{site}")).and_then(|at| at.parse().ok());
        let first = onset.map(Time).or_else(|| own.clone().map(|member| member.first_seen).min());
        let from = offset(first?);
        let last = own.map(|member| member.last_seen).max();
        Some(Lane { from, to: last.map_or(from, offset).min(end).max(from), site: site.as_str() })
    };
    let mut lanes: Vec<_> = campaign.sites.iter().filter_map(lane).collect();
    lanes.sort_unstable();
    lanes
}

/// A round number of seconds that divides `span` into at most six steps.
fn tick(span: u64) -> u64 {
    let round =
        [10, 60, 300, 900, 3600, 3 * 3600, 6 * 3600].into_iter().find(|step| span <= step * 6);
    round.unwrap_or_else(|| span.div_ceil(6 * 86_400) * 86_400)
}

pub(super) fn draw(page: &Page, campaign: &FindingView, members: &[FindingView]) -> Html {
    let lanes = lanes(campaign, members);
    let span = lanes.iter().map(|lane| lane.to).max().unwrap_or_default().max(1);
    let step = tick(span);
    let steps = span.div_ceil(step);
    let x = |seconds: u64| {
        format!("{:.2}%", AXIS.0 + (AXIS.1 - AXIS.0) * seconds as f64 / (steps * step) as f64)
    };
    let y = |index: usize| index * LANE_HEIGHT + LANE_HEIGHT / 2;
    let bottom = lanes.len() * LANE_HEIGHT;
    let names: Vec<_> = lanes.iter().map(|lane| page.site_title(lane.site)).collect();
    let missing = campaign.sites.len() - lanes.len();
    html! {
        svg.lanes.critical height=(bottom + 22) role="img" aria-label={ "Timeline: first " (names.join(", then ")) } {
            @for (index, name) in names.iter().enumerate() {
                rect y=(index * LANE_HEIGHT + 2) width="100%" height=(LANE_HEIGHT - 4) rx="6" {}
                // The inner viewport clips a long name.
                svg width={ (AXIS.0 - 2.0) "%" } { text.site x="12" y=(y(index) + 4) { (name) } }
            }
            @for at in (0..=steps).map(|index| index * step) {
                line.gridline x1=(x(at)) x2=(x(at)) y2=(bottom) {}
                text x=(x(at)) y=(bottom + 16) { @if at == 0 { "Start" } @else { "+" (ui::duration(at)) } }
            }
            @for (index, lane) in lanes.iter().enumerate() {
                @if let Some(next) = lanes.get(index + 1) { line.hop x1=(x(lane.from)) y1=(y(index)) x2=(x(next.from)) y2=(y(index + 1)) {} }
                line.activity x1=(x(lane.from)) x2=(x(lane.to)) y1=(y(index)) y2=(y(index)) {}
                circle cx=(x(lane.from)) cy=(y(index)) r="11" {}
                text.order x=(x(lane.from)) y=(y(index) + 4) { (index + 1) }
            }
        }
        @if missing > 0 { p.muted { "The timeline leaves out " (ui::plural(missing, "later site")) "." } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::described::completed;

    #[test]
    fn lanes_follow_the_onsets_and_end_with_the_campaign() {
        let at = |minute: u8| format!("2026-03-02T12:{minute:02}:00Z");
        let campaign = json!({ "sites": ["a", "b", "c"], "first_seen": at(1), "last_seen": at(9), "detail": { "at.a": at(5), "at.b": at(1) } });
        let member = json!({ "sites": ["c"], "first_seen": at(7), "last_seen": at(30) });
        let expected = [(0, 0, "b"), (240, 240, "a"), (360, 480, "c")]
            .map(|(from, to, site)| Lane { from, to, site });
        assert_eq!(
            lanes(&completed("Finding", campaign), &[completed("Finding", member)]),
            expected
        );
    }

    #[test]
    fn ticks_are_round_and_few() {
        assert_eq!([1, 180, 361, 86_400, 60 * 86_400].map(tick), [10, 60, 300, 21_600, 864_000]);
    }
}
