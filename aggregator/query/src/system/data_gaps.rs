//! The periods for which sites lack data, as every answer that can say "none" names them.

use wardmesh_common::wording::{self, counted};
use wardmesh_domain::state::sensing::periods::DataGap;
use wardmesh_model::system::data_gaps::PeriodWithoutData;

use crate::format::{time, time_of};

/// Sites that a sentence names.
const SITES_MAX: usize = 5;

pub(crate) fn period_without_data(
    DataGap { site, from, until, cause }: DataGap,
) -> PeriodWithoutData {
    PeriodWithoutData { site: site.clone(), from: time_of(from), until: time(until), cause }
}

/// The interruptions among some periods, with each site's latest one. `None` if there are none.
pub(crate) fn in_words(periods: &[PeriodWithoutData]) -> Option<String> {
    let all = Vec::from_iter(periods.iter().filter(|one| one.is_interruption()));
    let sites = Vec::from_iter(all.chunk_by(|one, next| one.site == next.site));
    let each = sites.iter().take(SITES_MAX).filter_map(|own| {
        let (latest, earlier) = own.split_last()?;
        let from = wording::minute_of(latest.from?.0);
        let more = match earlier.len() {
            0 => String::new(),
            count => format!(" and in {}", counted(count as u64, "earlier period")),
        };
        let until = wording::minute_of(latest.until.0);
        Some(format!("at {} from {from} to {until}{more}", latest.site))
    });
    let others = sites.len().saturating_sub(SITES_MAX) as u64;
    let others = (others > 0).then(|| format!("at {}", counted(others, "more site")));
    Some(Vec::from_iter(each.chain(others)).join("; ")).filter(|words| !words.is_empty())
}
