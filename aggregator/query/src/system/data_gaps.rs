//! The periods for which sites lack data, as every answer that can say "none" names them.

use serde::Serialize;
use wardmesh_common::wording::{self, counted};
use wardmesh_domain::state::sensing::periods::{Cause, DataGap};

use crate::ToSchema;
use crate::format::{time, time_of};

/// Sites that a sentence names.
const SITES_MAX: usize = 5;

/// A period for which a site lacks data, so that an answer says nothing about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct PeriodWithoutData {
    /// Site ID.
    pub site: String,
    /// Start; null for all earlier time.
    pub from: Option<String>,
    /// End.
    pub until: String,
    /// `not-begun` before the site's first event, `not-seen` for an outage or a blind mirror, or
    /// `incomplete` if only some data is missing, as after a full spool.
    pub cause: &'static str,
}

impl From<DataGap> for PeriodWithoutData {
    fn from(DataGap { site, from, until, cause }: DataGap) -> Self {
        Self {
            site: site.to_string(),
            from: time_of(from),
            until: time(until),
            cause: cause.as_str(),
        }
    }
}

impl PeriodWithoutData {
    /// Whether it interrupts a site's history, and does not precede it.
    pub fn is_interruption(&self) -> bool {
        self.cause != Cause::NotBegun.as_str()
    }
}

/// The interruptions among some periods, with each site's latest one. `None` if there are none.
pub(crate) fn in_words(periods: &[PeriodWithoutData]) -> Option<String> {
    let all = Vec::from_iter(periods.iter().filter(|one| one.is_interruption()));
    let sites = Vec::from_iter(all.chunk_by(|one, next| one.site == next.site));
    let each = sites.iter().take(SITES_MAX).filter_map(|own| {
        let (latest, earlier) = own.split_last()?;
        let from = wording::minute(latest.from.as_deref()?)?;
        let more = match earlier.len() {
            0 => String::new(),
            count => format!(" and in {}", counted(count as u64, "earlier period")),
        };
        Some(format!("at {} from {from} to {}{more}", latest.site, wording::minute(&latest.until)?))
    });
    let others = sites.len().saturating_sub(SITES_MAX) as u64;
    let others = (others > 0).then(|| format!("at {}", counted(others, "more site")));
    Some(Vec::from_iter(each.chain(others)).join("; ")).filter(|words| !words.is_empty())
}
