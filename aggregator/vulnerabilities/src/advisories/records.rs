//! Converts the records of NVD 2.0, CVE JSON 5 and OSV into the form that the cluster stores.
//!
//! ```text
//! file ─► archive ─► one record's JSON ─► nvd, cve_list or osv ─► CveRecord ─► sweep (filter and account)
//! ```

pub mod archive;
mod cve_list;
mod list;
mod makers;
mod nvd;
pub mod osv;
pub mod products;
pub mod sweep;
#[cfg(test)]
mod tests;
mod unanalysed;
pub(crate) mod unreadable;

use serde::Deserialize;
use serde::de::IgnoredAny;
use wardmesh_common::time::Timestamp;
pub use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Origin};
use wardmesh_domain::state::vulnerabilities::records::{Form, Product, Span};
use wardmesh_files::json_text;

use crate::recalls::abridged;

/// Characters that are kept of a description.
const SUMMARY_MAX: usize = 500;

/// A smaller record cannot exceed the limits on JSON values, so it is not scanned for them.
const SCANNED_FROM_BYTES: usize = 1 << 20;

/// The members that tell the formats apart, in the forms that records of any of them may have.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Probe {
    cve: Option<IgnoredAny>,
    cve_metadata: Option<IgnoredAny>,
    id: Option<IgnoredAny>,
    modified: Option<IgnoredAny>,
    last_modified: Option<IgnoredAny>,
}

/// The layout of a record's JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// `{"cve": {…}}`, as in NVD's feeds and API pages.
    NvdItem,
    /// The inner object alone, as mirrors of NVD keep it.
    NvdBare,
    CveList,
    Osv,
}

impl Layout {
    fn of(json: &str) -> Option<Self> {
        match serde_json::from_str(json).ok().filter(|_| json.trim_start().starts_with('{'))? {
            Probe { cve_metadata: Some(_), .. } => Some(Self::CveList),
            Probe { id: Some(_), last_modified: Some(_), .. } => Some(Self::NvdBare),
            Probe { id: Some(_), modified: Some(_), .. } => Some(Self::Osv),
            Probe { cve: Some(_), .. } => Some(Self::NvdItem),
            _ => None,
        }
    }
}

/// Reads one record. Without a `layout`, its members decide.
pub fn read(json: &str, layout: Option<Layout>) -> Result<CveRecord, String> {
    if json.len() > SCANNED_FROM_BYTES {
        json_text(json.as_bytes()).map_err(|cause| cause.to_string())?;
    }
    let layout = layout.or_else(|| Layout::of(json));
    let record = match layout.ok_or("not a record of NVD, the CVE List or OSV")? {
        Layout::NvdItem => serde_json::from_str(json).map(|item: nvd::Item| item.cve.record()),
        Layout::NvdBare => serde_json::from_str(json).map(nvd::Cve::record),
        Layout::CveList => serde_json::from_str(json).map(cve_list::Document::record),
        Layout::Osv => serde_json::from_str(json).map(|one: osv::Document| Ok(one.record())),
    };
    let mut record = record.map_err(|cause| format!("{:.200}", cause.to_string()))??;
    if record.origin != Origin::Osv && wardmesh_domain::advisory::cve(&record.id).is_none() {
        return Err(format!("'{:.40}' is not a CVE ID", record.id));
    }
    if record.is_withdrawn {
        record.configurations.clear();
    }
    let exploited_as = record.exploited_as().map(str::to_owned);
    let links = Vec::from_iter(record.links().map(str::to_owned));
    record.configurations.retain(|one| !one.products.is_empty());
    links.iter().for_each(|address| record.add_link(address));
    exploited_as.iter().for_each(|name| record.mark_exploited(name));
    makers::add_described(&mut record);
    unanalysed::add_described(&mut record);
    Ok(record)
}

#[derive(Deserialize)]
struct Description {
    #[serde(default)]
    lang: String,
    value: String,
}

/// Whether a source's text can be shown as the address of a page.
pub(crate) fn is_link(text: &str) -> bool {
    let is_web = text.starts_with("https://") || text.starts_with("http://");
    is_web && text.len() <= 300 && text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// The English description, or else the first.
fn summary(descriptions: &[Description]) -> String {
    let best = descriptions.iter().min_by_key(|one| !one.lang.starts_with("en"));
    best.map(|one| abridged(&one.value, SUMMARY_MAX)).unwrap_or_default()
}

/// Reads a time of RFC 3339. NVD and some numbering authorities leave out the zone, which is UTC.
pub fn time(text: &str) -> Option<Timestamp> {
    text.parse().or_else(|_| format!("{text}Z").parse()).ok()
}

pub(crate) fn span(form: Form, from: &str, to: &str) -> Span {
    // NVD has bounds such as `6.46.5:`.
    let bound = |text: &str| text.trim().trim_end_matches(':').into();
    Span { form, from: bound(from), to: bound(to), is_unaffected: false }
}

/// Adds a product to a list, or its spans to an entry of the same product.
fn merge(products: &mut Vec<Product>, new: Product) {
    // Entries of one product are nearly always adjacent, and the search stays linear.
    let mut recent = products.iter_mut().rev().take(16);
    match recent.find(|one| one.key == new.key && one.scope == new.scope) {
        Some(known) => {
            let is_repeated = new.spans.len() == 1 && known.spans.last() == new.spans.last();
            known.spans.extend(new.spans.into_iter().filter(|_| !is_repeated));
        }
        None => products.push(new),
    }
}
