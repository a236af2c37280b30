//! Reads the parameters that every list takes.

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::views::Listing;

use super::released::Translated;
use crate::Error;
use crate::lists::language::{Context, Mistake, Path, Schema, Sort, Term, quoted};
use crate::parameters::Parameters;
use crate::view::View;

/// A cursor holds one key for each.
const SORT_KEYS_MAX: usize = 2;
const GROUP_FIELDS_MAX: usize = 2;

const COLUMNS_MAX: usize = 64;

#[derive(Clone, Debug)]
pub enum Want {
    /// The rows after a cursor's key, which is empty for the first page.
    Page { after: Vec<u8>, limit: usize },
    /// Terms that complete a text.
    Suggestions(String),
    /// The keys of all rows, and the first rows that are not among some sorted keys.
    Keys { known: Vec<u128>, limit: usize },
}

#[derive(Clone, Debug)]
pub struct ListQuery {
    pub(super) listing: Listing,
    pub(super) schema: &'static Schema,
    pub(super) context: Context,
    pub terms: Vec<Term>,
    /// The console's site picker, which is no part of the filter.
    pub site: Option<SiteId>,
    pub(super) sort: Vec<Sort>,
    pub(super) group: Vec<Path>,
    pub(super) columns: Vec<Path>,
    /// Further fields that each row has.
    pub(super) extra: Vec<Path>,
    pub(super) is_nested: bool,
    pub(super) want: Want,
}

fn at_most<T>(name: &str, limit: usize, items: Result<Vec<T>, String>) -> Result<Vec<T>, Error> {
    match items {
        Ok(items) if items.len() > limit => {
            Err(Error::parameter(name, format!("takes at most {limit} fields")))
        }
        other => other.map_err(|cause| Error::parameter(name, cause)),
    }
}

impl ListQuery {
    /// The query of a saved view.
    pub fn stored(
        view: &View<'_>,
        listing: Listing,
        query: &str,
        want: Want,
    ) -> Result<Self, Error> {
        let pairs = [("query".to_owned(), super::with_default_seen(listing, query))];
        Self::read(view, listing, &Parameters(&pairs), view.at(), want)
    }

    /// A parameter replaces its namesake within `query`.
    pub fn read(
        view: &View<'_>,
        listing: Listing,
        parameters: &Parameters<'_>,
        now: Timestamp,
        want: Want,
    ) -> Result<Self, Error> {
        let schema = super::schema(listing).ok_or_else(|| Error::no_such("list", listing))?;
        let stored = Translated::of(listing, parameters.one("query")?.unwrap_or_default(), now)?;
        let joined = |name, separator| {
            let mut values = [parameters.0, &stored.pairs]
                .into_iter()
                .map(|pairs| Vec::from_iter(Parameters(pairs).all(name)));
            values.find(|all| !all.is_empty()).map(|all| all.join(separator))
        };
        let mut context = Context::new(now, joined("tz", ",").as_deref())
            .map_err(|cause| Error::parameter("tz", cause))?;
        context.sites =
            view.sites().map(|site| (site.id.to_string(), site.title.clone())).collect();

        let filter = joined("filter", " ")
            .unwrap_or_else(|| if stored.replaces_default { "" } else { schema.filter }.to_owned());
        let own = schema.terms(&filter, &context).map_err(Error::from)?;
        view.check_sites(&own)?;
        let mut terms = schema
            .translated_terms(&stored.terms.join(" "), &context)
            .map_err(|mistake| Error::parameter("query", mistake.message))?;
        terms.extend(own);
        view.follow_merges(&mut terms);
        if listing == Listing::Connections && terms.iter().all(|term| term.name() != "time") {
            terms.extend(schema.terms(super::connections::PERIOD, &context)?);
        }

        let sort = joined("sort", ",").unwrap_or_else(|| schema.sort.to_owned());
        let mut columns = at_most(
            "columns",
            COLUMNS_MAX,
            schema.paths(joined("columns", ",").as_deref().unwrap_or(schema.columns)),
        )?;
        // The column that names a row comes first.
        let first = at_most(
            "columns",
            1,
            schema.paths(schema.columns.split(',').next().unwrap_or_default()),
        )?;
        columns.retain(|column| !first.contains(column));
        Ok(Self {
            listing,
            schema,
            context,
            terms,
            site: joined("site", ",")
                .map(|site| site.parse())
                .transpose()
                .map_err(|cause| Error::parameter("site", cause))?,
            sort: at_most(
                "sort",
                SORT_KEYS_MAX,
                sort.split(',').map(|key| schema.sort_key(key.trim())).collect(),
            )?,
            group: at_most(
                "group",
                GROUP_FIELDS_MAX,
                schema.paths(&joined("group", ",").unwrap_or_default()),
            )?,
            columns: [first, columns].concat(),
            extra: at_most(
                "with",
                COLUMNS_MAX,
                schema.paths(&joined("with", ",").unwrap_or_default()),
            )?,
            is_nested: parameters.read("nested")?.unwrap_or(false),
            want,
        })
    }

    /// The terms that cells decide, with that of the site picker. The period of connections decides what is read instead.
    pub(super) fn all_terms(&self) -> Vec<Term> {
        let site = self.site.iter().flat_map(|site| {
            self.schema.terms(&format!("site:{}", quoted(site.as_str())), &self.context)
        });
        self.terms
            .iter()
            .filter(|term| term.name() != "time")
            .cloned()
            .chain(site.flatten())
            .collect()
    }

    fn paths(&self) -> impl Iterator<Item = &Path> {
        let sorted = self.sort.iter().map(|key| &key.path);
        self.terms
            .iter()
            .filter_map(Term::path)
            .chain(sorted)
            .chain(&self.group)
            .chain(&self.columns)
            .chain(&self.extra)
    }

    /// Whether it reads a field. One that is slow to fill may otherwise stay empty.
    pub(super) fn uses(&self, field: &str) -> bool {
        self.paths().chain(&self.suggested_field()).any(|path| path.name == field)
    }

    pub(super) fn needs_devices(&self) -> bool {
        let searches_devices = matches!(self.listing, Listing::Exposures | Listing::WorkUnits);
        searches_devices || self.paths().chain(&self.suggested_field()).any(Path::needs_devices)
    }
}

impl From<Mistake> for Error {
    fn from(mistake: Mistake) -> Self {
        Self::parameter("filter", mistake)
    }
}
