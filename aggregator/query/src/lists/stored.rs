//! Stores the queries of groups and views so that they keep their members when a field is redefined.
//!
//! A query that tests a redefined field is stored with a mark. One without the mark is older, and is read with the
//! field's former meaning. No stored query is rewritten, so old backups and logs need no migration.

use url::form_urlencoded;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::views::Listing;

use crate::Error;
use crate::view::View;

/// No older query has this parameter: an unknown one is refused.
const MARK: &str = "&fields=2";

/// A stored query in today's fields.
pub fn from_stored(listing: Listing, stored: &str) -> String {
    match stored.strip_suffix(MARK) {
        Some(query) => query.to_owned(),
        None => with_former_fields(listing, stored).unwrap_or_else(|| stored.to_owned()),
    }
}

/// `None` if the query tests no redefined field.
fn with_former_fields(listing: Listing, query: &str) -> Option<String> {
    let schema = super::schema(listing)?;
    let mut rewritten = form_urlencoded::Serializer::new(String::new());
    let mut is_changed = false;
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        let former = if name == "filter" { schema.with_former_fields(&value) } else { None };
        is_changed |= former.is_some();
        rewritten.append_pair(&name, former.as_deref().unwrap_or(&value));
    }
    is_changed.then(|| rewritten.finish())
}

impl View<'_> {
    /// A checked query as it is stored. [`from_stored`] reverses this.
    pub fn to_stored(&self, listing: Listing, query: &str) -> Result<String, Error> {
        if with_former_fields(listing, query).is_none() {
            return Ok(query.to_owned());
        }
        self.needs_feature(Feature::FieldsInEffect)
            .map_or_else(|| Ok(format!("{query}{MARK}")), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unmarked_term_on_a_redefined_field_reads_the_label() {
        let cases = [
            (Listing::Devices, "life_support:yes site:a", "life_support_label:yes site:a"),
            (Listing::Devices, "-Life-Support:no,yes", "-life_support_label:no,yes"),
            (
                Listing::Devices,
                "criticality:>=high no:\"life_support\"",
                "criticality_label:>=high no:life_support_label",
            ),
            (
                Listing::Connections,
                "server.criticality:high -has:client.life_support",
                "server.criticality_label:high -has:client.life_support_label",
            ),
            (Listing::Findings, "device.life_support:yes", "device.life_support_label:yes"),
            (
                Listing::Devices,
                "field.criticality:high vital:yes",
                "field.criticality:high vital:yes",
            ),
            (Listing::Findings, "device.field.criticality:a", "device.field.criticality:a"),
            (
                Listing::Devices,
                "\"life_support:yes\" tag:criticality",
                "\"life_support:yes\" tag:criticality",
            ),
        ];
        let query = |filter| {
            let pairs = [("filter", filter), ("columns", "criticality")];
            form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
        };
        for (listing, older, read) in cases {
            assert_eq!(from_stored(listing, &query(older)), query(read));
            assert_eq!(from_stored(listing, &(query(older) + MARK)), query(older));
        }
    }
}
