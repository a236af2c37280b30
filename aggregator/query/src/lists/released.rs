//! Translates the released parameters of saved views and console addresses into terms. Stored queries are never rewritten.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::time::{Timestamp, span};
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_inventory::annotations::field_name;

use crate::Error;
use crate::format::{deadline, time};
use crate::inventory::device_filter;
use crate::lists::language::{former_field, quoted};
use crate::parameters::{Parameters, StoredQuery, moment_of};

const OF_EVERY_LIST: [&str; 6] = ["filter", "sort", "group", "columns", "tz", "site"];
const OF_FINDINGS: [&str; 8] =
    ["device", "rule", "severity", "status", "assignee", "verdict", "q", "since"];
const OF_CONNECTIONS: [&str; 8] = ["by", "from", "to", "peer", "port", "since", "start", "end"];

#[derive(Default)]
pub(super) struct Translated {
    pub(super) terms: Vec<String>,
    /// The parameters that every list takes.
    pub(super) pairs: Vec<(String, String)>,
    /// The list's default filter does not apply.
    pub(super) replaces_default: bool,
}

/// Unlike the list, a view of devices without a `filter` has only seen devices by default.
pub(crate) fn with_default_seen(listing: Listing, query: &str) -> String {
    let chooses = url::form_urlencoded::parse(query.as_bytes())
        .any(|(name, _)| name == "filter" || name == "seen");
    if listing == Listing::Devices && !chooses {
        format!("{query}&seen=true")
    } else {
        query.to_owned()
    }
}

/// The start of a period as a term has it. A span stays relative.
fn since(name: &str, text: &str, now: Timestamp) -> Result<String, Error> {
    let start = moment_of(name, text, now)?;
    let length = text.trim_start_matches('-');
    Ok(if span(length).is_some() { format!("<{length}") } else { format!(">={start}") })
}

impl Translated {
    pub(super) fn of(listing: Listing, query: &str, now: Timestamp) -> Result<Self, Error> {
        let released = match listing {
            Listing::Devices => device_filter::names(),
            Listing::Findings => OF_FINDINGS.to_vec(),
            Listing::Connections => OF_CONNECTIONS.to_vec(),
            _ => Vec::new(),
        };
        let stored = StoredQuery::parse(query, &[&OF_EVERY_LIST, &released[..]].concat())?;
        let trimmed = stored
            .parameters()
            .0
            .iter()
            .map(|(name, value)| (name.clone(), value.trim().to_owned()));
        let (pairs, others): (Vec<_>, Vec<_>) = trimmed
            .filter(|(_, value)| !value.is_empty())
            .partition(|(name, _)| OF_EVERY_LIST.contains(&&**name));
        let mut translated = Self { pairs, ..Self::default() };
        if Parameters(&translated.pairs).all("site").count() > 1 {
            let sites = translated.take("site");
            translated.add("site", sites.iter().map(|site| quoted(site)));
        }
        match listing {
            Listing::Devices => translated.devices(&Parameters(&others), now)?,
            Listing::Findings => translated.findings(&Parameters(&others), now)?,
            Listing::Connections => translated.connections(&Parameters(&others), now)?,
            _ => {}
        }
        Ok(translated)
    }

    fn add(&mut self, field: &str, values: impl IntoIterator<Item = String>) {
        let values = Vec::from_iter(values).join(",");
        self.terms.extend((!values.is_empty()).then(|| format!("{field}:{values}")));
    }

    fn has(&self, name: &str) -> bool {
        self.pairs.iter().any(|(own, _)| own == name)
    }

    fn take(&mut self, name: &str) -> Vec<String> {
        self.pairs.extract_if(.., |(own, _)| own == name).map(|(_, value)| value).collect()
    }

    fn devices(&mut self, parameters: &Parameters<'_>, now: Timestamp) -> Result<(), Error> {
        device_filter::read(parameters, now)?;
        for name in device_filter::names() {
            let values = Vec::from_iter(parameters.all(name));
            let Some(&first) = values.first() else { continue };
            match name {
                "seen" if first == "any" => {}
                "seen" | "end_of_life" => {
                    self.add(if first == "true" { "has" } else { "no" }, [name.to_owned()])
                }
                "class" | "model" | "firmware" if values.contains(&"known") => {
                    self.add("has", (!values.contains(&"unknown")).then(|| name.to_owned()));
                }
                "vital" => {
                    let field = if first == "true" { "life_support" } else { "-life_support" };
                    self.add(field, ["yes".to_owned()]);
                }
                "listed" | "external" => {
                    self.add(name, [if first == "true" { "yes" } else { "no" }.to_owned()])
                }
                "risk" => self.add(
                    name,
                    values.iter().map(|text| {
                        text.parse::<u8>()
                            .map_or_else(|_| text.replace('-', ".."), |least| format!(">={least}"))
                    }),
                ),
                "seen_since" | "first_seen_since" => {
                    self.add(name.trim_end_matches("_since"), [since(name, first, now)?])
                }
                "not_seen_since" => {
                    let recent = since(name, first, now)?;
                    match parameters.one("seen")? {
                        Some("any" | "false") => self.add("-seen", [recent]),
                        _ => self.add("seen", [recent.replace('<', ">").replace(">=", "<")]),
                    }
                    self.add(
                        "service_state",
                        parameters
                            .all("service_state")
                            .next()
                            .is_none()
                            .then(|| "in-service".to_owned()),
                    );
                }
                "support_ends_by" => {
                    let length =
                        Some(first.trim_start_matches('+')).filter(|text| span(text).is_some());
                    let deadline = deadline(first, now).map(|at| time(at).to_string());
                    let end = length.map(str::to_owned).or(deadline);
                    self.add("support_ends", end.map(|end| format!("<={end}")));
                }
                "field" => {
                    let mut fields = BTreeMap::<_, Vec<_>>::new();
                    for (own, value) in values.iter().filter_map(|text| text.split_once('=')) {
                        fields
                            .entry(field_name(own).unwrap_or_default())
                            .or_default()
                            .push(quoted(value.trim()));
                    }
                    fields
                        .into_iter()
                        .for_each(|(own, values)| self.add(&format!("field.{own}"), values));
                }
                _ => self.add(former_field(name).unwrap_or(name), values.into_iter().map(quoted)),
            }
        }
        let is_by_age = parameters.one("first_seen_since")?.is_some()
            || Parameters(&self.pairs).all("sort").any(|key| key.ends_with("first_seen"));
        if is_by_age && !self.has("columns") {
            self.pairs
                .push(("columns".to_owned(), super::DEVICES.columns.replace("seen", "first_seen")));
        }
        Ok(())
    }

    fn findings(&mut self, parameters: &Parameters<'_>, now: Timestamp) -> Result<(), Error> {
        // A search looks through resolved findings too.
        self.replaces_default =
            ["status", "q", "verdict"].iter().any(|name| parameters.all(name).next().is_some());
        for name in ["device", "rule", "severity", "status", "assignee", "verdict"] {
            let values = parameters.all(name).filter(|value| (name, *value) != ("status", "any"));
            self.add(
                name,
                values.map(|value| quoted(if value == "none" { "unknown" } else { value })),
            );
        }
        self.add(
            "active",
            parameters.one("since")?.map(|text| since("since", text, now)).transpose()?,
        );
        self.terms.extend(parameters.one("q")?.map(quoted));
        let has_filter = self.has("filter");
        for (_, key) in self.pairs.iter_mut().filter(|(name, _)| name == "sort") {
            match key.as_str() {
                "newest" => "-raised".clone_into(key),
                "severity" if !has_filter => "-severity".clone_into(key),
                _ => {}
            }
        }
        Ok(())
    }

    fn connections(&mut self, parameters: &Parameters<'_>, now: Timestamp) -> Result<(), Error> {
        let axis = parameters.one("by")?.filter(|axis| *axis != "class");
        let group = |name: &str| {
            quoted(&axis.map_or_else(|| name.to_owned(), |axis| format!("{axis}={name}")))
        };
        for end in ["from", "to"] {
            self.add(end, parameters.all(end).map(group));
        }
        // Without a filter, `group` names a group of the matrix.
        if !self.has("filter") {
            let either = self.take("group");
            self.add("either", either.iter().map(|name| group(name)));
        }
        match parameters.one("peer")? {
            Some(ip) if ip.parse::<IpAddr>().is_ok() => self.add("host.ip", [ip.to_owned()]),
            name => {
                self.add("domain", name.map(|name| format!("{}*", quoted(&format!("*{name}")))))
            }
        }
        self.add("port", parameters.all("port").map(quoted));
        let period =
            match (parameters.one("start")?, parameters.one("end")?, parameters.one("since")?) {
                (None, None, Some("all")) => Some(">=2000-01-01".to_owned()),
                (None, None, start) => start.map(|text| since("since", text, now)).transpose()?,
                (Some(start), None, _) => Some(format!(">={start}")),
                (None, Some(end), _) => Some(format!("<={end}")),
                (Some(start), Some(end), _) => Some(format!("{start}..{end}")),
            };
        self.add("time", period);
        Ok(())
    }
}
