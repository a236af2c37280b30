//! Checks the sites, classes and rules that terms name, and follows the devices that they name.

use std::collections::BTreeSet;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::RULES;
use wardmesh_domain::state::detection::views::Listing;

use crate::inventory::device_search::{Attribute, Filter, UNKNOWN};
use crate::lists::language::{Context, Mistake, Term, Test, Type};
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, QueryApi};

/// The terms of a stored query, for the names in them.
pub fn stored_terms(listing: Listing, query: &str) -> Vec<Term> {
    let filters =
        url::form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name == "filter");
    let context = Context::new(Timestamp::from_parts(u32::MAX.into(), 0), None).ok();
    filters
        .filter_map(|(_, text)| super::schema(listing)?.terms(&text, context.as_ref()?).ok())
        .flatten()
        .collect()
}

impl View<'_> {
    /// Refuses a misspelt site, which a negation would hide. A site beyond the caller's scope is refused alike.
    pub fn check_sites(&self, terms: &[Term]) -> Result<(), Mistake> {
        let own = Vec::from_iter(self.sites().map(|site| site.id.as_str()));
        let is_known = |name: &&str| {
            own.iter()
                .chain(&[UNKNOWN, "none", super::people::ALL_SITES])
                .any(|site| site.eq_ignore_ascii_case(name))
        };
        terms.iter().try_for_each(|term| {
            match term.named(Type::Site).find(|name| !is_known(name)) {
                Some(name) => Err(Mistake::new(
                    term.position,
                    format!("'{name:.80}' is none of your sites: {:.400}", own.join(", ")),
                )),
                None => Ok(()),
            }
        })
    }

    /// Makes the ID of a merged device match the device that it has become.
    pub fn follow_merges(&self, terms: &mut [Term]) {
        for term in terms {
            let named = term.named(Type::Text).chain(term.named(Type::Device));
            let wholes = named.filter_map(|text| {
                Some(self.whole_of(text.parse().ok()?).to_string()).filter(|whole| whole != text)
            });
            let further = Vec::from_iter(wholes.map(Test::Is));
            term.tests.extend(further);
        }
    }
}

impl QueryApi {
    /// The classes of the packs, and those that the caller's devices have.
    pub async fn known_classes(&self, requester: &Requester) -> Result<BTreeSet<String>, Error> {
        let packs = self.packs(requester).await?;
        let classes = self.look_up(requester, move |index| {
            let counts = index.select(&Filter::default()).counts(&[Attribute::Class]);
            let used =
                counts.into_iter().flat_map(|(class, _)| class).filter(|class| !class.is_empty());
            packs.knowledge.class_names().chain(used).chain([UNKNOWN]).map(str::to_owned).collect()
        });
        classes.await
    }

    /// Refuses a misspelt class or rule in a filter that acts unseen. Its negation would select every row.
    pub async fn check_keywords(
        &self,
        requester: &Requester,
        terms: &[Term],
        pointer: &str,
    ) -> Result<(), Error> {
        for term in terms {
            let known = match term.name().rsplit('.').next() {
                Some("class") => self.known_classes(requester).await?,
                Some("rule") => {
                    RULES.iter().flat_map(|rule| rule.names()).map(ToString::to_string).collect()
                }
                _ => continue,
            };
            let mut named = term.named(Type::Keyword).chain(term.named(Type::Rule));
            if let Some(value) =
                named.find(|value| !known.contains(&value.to_lowercase().replace(' ', "-")))
            {
                return Err(Error::field(
                    pointer,
                    format!("'{value:.80}' is not valid for {}", term.name()),
                ));
            }
        }
        Ok(())
    }
}
