//! The traffic picture: rows connect to columns, colour shows the concern and size the volume.

use wardmesh_model::inventory::flows::CellView;

use super::traffic::group;
use crate::prelude::*;

/// Rows, and columns.
const GROUPS_MAX: usize = 24;

/// What matters about the traffic between two groups, the gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Concern {
    FromInternet,
    Administration,
    PatientDataInClear,
    ToInternet,
    PatientDataEncrypted,
    Other,
}

impl Concern {
    const ALL: [Self; 6] = [
        Self::FromInternet,
        Self::Administration,
        Self::PatientDataInClear,
        Self::ToInternet,
        Self::PatientDataEncrypted,
        Self::Other,
    ];

    pub(super) fn applies_to(self, pair: &CellView) -> bool {
        match self {
            Self::FromInternet => pair.from == "external" && pair.to != "external" && pair.answered,
            Self::Administration => !pair.administration.is_empty(),
            Self::ToInternet => pair.to == "external",
            Self::PatientDataInClear => !pair.patient_data_in_clear.is_empty(),
            Self::PatientDataEncrypted => !pair.encrypted_patient_data.is_empty(),
            Self::Other => true,
        }
    }

    pub(super) fn gravest(pair: &CellView) -> Self {
        Self::ALL.into_iter().find(|concern| concern.applies_to(pair)).unwrap_or(Self::Other)
    }

    const fn shown(self) -> (&'static str, Tone) {
        match self {
            Self::FromInternet => ("Opened from the internet", Tone::Critical),
            Self::Administration => ("Remote administration", Tone::High),
            Self::ToInternet => ("Internet access", Tone::Info),
            Self::PatientDataInClear => ("Patient data in clear", Tone::Medium),
            Self::PatientDataEncrypted => ("Patient data, encrypted", Tone::Good),
            Self::Other => ("Other", Tone::Neutral),
        }
    }

    /// A badge for each concern of a pair.
    pub(super) fn badges(pair: &CellView) -> Html {
        let own = Self::ALL
            .into_iter()
            .filter(|concern| *concern != Self::Other && concern.applies_to(pair));
        html! { @for (label, tone) in own.map(Self::shown) { (ui::badge(tone, label)) " " } }
    }
}

pub(super) fn lacks_reply(pair: &CellView) -> bool {
    !pair.answered && !matches!(pair.to.as_str(), "broadcast" | "multicast")
}

/// The groups at one end of the pairs. Those of the first pairs are drawn, by name.
fn axis<'a>(pairs: &[&'a CellView], end: fn(&CellView) -> &str) -> Vec<&'a str> {
    let mut seen = std::collections::BTreeSet::new();
    let mut names: Vec<_> =
        pairs.iter().map(|pair| end(pair)).filter(|name| seen.insert(*name)).collect();
    let drawn = names.len().min(GROUPS_MAX);
    names[..drawn].sort_by_key(|name| (*name != "external", *name));
    names
}

/// `pairs` has the gravest first. `link` leads to a pair's hosts, or nowhere on paper.
pub(super) fn draw(
    page: &Page,
    pairs: &[&CellView],
    link: impl Fn(&CellView) -> Option<Link>,
) -> Html {
    let (clients, servers) = (axis(pairs, |pair| &pair.from), axis(pairs, |pair| &pair.to));
    let largest = pairs.iter().map(|pair| pair.totals.bytes).max().unwrap_or_default();
    let dot = |pair: &CellView| {
        let (bytes, (concern, tone)) = (pair.totals.bytes, Concern::gravest(pair).shown());
        // One step for each factor of ten below the largest.
        let radius = 12 - 2 * (largest / bytes.max(1)).max(1).ilog10().min(4);
        let name = format!(
            "{} to {}: {concern}, {}",
            group(page, &pair.from),
            group(page, &pair.to),
            ui::bytes(bytes)
        );
        let dot = html! { svg.(tone) viewBox="-14 -14 28 28" role="img" aria-label=(name) { title { (name) } circle.hollow[lacks_reply(pair)] r=(radius) {} } };
        html! { @if let Some(link) = link(pair) { a href=(link) { (dot) } } @else { (dot) } }
    };
    html! {
        ul.legend {
            @for (label, tone) in Concern::ALL.map(Concern::shown) { li.signal.(tone) { (label) } }
            li.muted { "Larger is more traffic. A ring got no reply." }
            @if clients.len().max(servers.len()) > GROUPS_MAX { li.muted { "Only " (GROUPS_MAX) " rows and columns are drawn, the gravest first." } }
        }
        div.scroll tabindex="0" role="group" aria-label="Traffic matrix" {
            table.matrix {
                thead { tr { td {} @for server in servers.iter().take(GROUPS_MAX) { th scope="col" { span { (group(page, server)) } } } } }
                tbody { @for client in clients.iter().take(GROUPS_MAX) {
                    @let own: Vec<_> = pairs.iter().filter(|pair| pair.from == *client).collect();
                    tr {
                        th scope="row" { (group(page, client)) }
                        @for server in servers.iter().take(GROUPS_MAX) { td { @if let Some(pair) = own.iter().find(|pair| pair.to == *server) { (dot(pair)) } } }
                    }
                } }
            }
        }
    }
}
